//! Reads an audit log, and compares it with the metadata log as Apache Kafka's `DumpLogSegments` reads that.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::Volume;
use crate::harness::context::Context;

/// Whether a line of a program's two output streams is an audit event.
pub fn is_event(line: &str) -> bool {
    line.contains(r#""class_uid":"#)
}

/// The events among the complete lines of a program's output.
pub fn events(output: &str) -> Result<Vec<Value>> {
    let lines = output.split_inclusive('\n').filter(|line| line.ends_with('\n') && is_event(line));
    lines.map(|line| serde_json::from_str(line).with_context(|| format!("not JSON: {line}"))).collect()
}

/// Whether `found` has all fields of `expected`, at any depth.
pub fn has_fields(found: &Value, expected: &Value) -> bool {
    match (found, expected) {
        (Value::Object(found), Value::Object(expected)) => expected
            .iter()
            .all(|(key, expected)| found.get(key).is_some_and(|found| has_fields(found, expected))),
        (Value::Array(found), Value::Array(expected)) => {
            found.len() == expected.len()
                && found.iter().zip(expected).all(|(found, expected)| has_fields(found, expected))
        }
        _ => found == expected,
    }
}

/// Checks that each administrative record in the metadata log of a single node has exactly one successful event.
pub fn check_against_metadata(context: &Context, volume: &Volume, events: &[Value]) -> Result<()> {
    let mut by_offset = BTreeMap::<Option<i64>, Vec<&Value>>::new();
    for event in
        events.iter().filter(|event| event["status_id"] == 1 && event["metadata"]["log_name"] == "Changes")
    {
        by_offset
            .entry(event["unmapped"]["metadata_offset"].as_i64())
            .or_default()
            .push(&event["resources"][0]);
    }
    let matching_count = |offset: Option<i64>, expected: &Value| {
        by_offset.get(&offset).into_iter().flatten().filter(|resource| has_fields(resource, expected)).count()
    };

    let mut acls = BTreeMap::new();
    let mut checked_count = 0;
    for (batch_offset, record) in records_after_startup(context, volume)? {
        let Some(expected) = expected_resource(&record, &mut acls) else { continue };

        let mut count = matching_count(Some(batch_offset), &expected);
        // An automatic creation has no offset, and is found by its topic's id.
        if record["type"] == "TOPIC_RECORD" {
            count += matching_count(None, &expected);
        }
        ensure!(
            count == 1,
            "{count} events have {expected}, for the record {record} of batch {batch_offset}"
        );
        checked_count += 1;
    }

    ensure!(checked_count > 0, "the metadata log has no administrative record");
    println!("  {checked_count} administrative records have one audit event each");
    Ok(())
}

/// The records from the broker's registration on, each with the first offset of its batch.
fn records_after_startup(context: &Context, volume: &Volume) -> Result<Vec<(i64, Value)>> {
    let segment = volume.partition("__cluster_metadata", 0).join(format!("{:020}.log", 0));
    let arguments = ["--cluster-metadata-decoder", "--files", &segment.to_string_lossy()];
    let dump = context
        .kafka()?
        .tool("org.apache.kafka.tools.DumpLogSegments", &arguments)?
        .success("DumpLogSegments")?;

    let mut records = Vec::new();
    let mut batch_offset = 0;
    for line in dump.stdout.lines().skip_while(|line| !line.contains("REGISTER_BROKER_RECORD")) {
        if let Some(header) = line.strip_prefix("baseOffset: ") {
            batch_offset = header.split(' ').next().unwrap_or_default().parse()?;
        } else if let Some((_, payload)) = line.split_once(" payload: ") {
            records.push((batch_offset, serde_json::from_str(payload).with_context(|| line.to_owned())?));
        }
    }
    Ok(records)
}

/// The fields of the resource in a record's event; `None` if nodes write such records on their own.
fn expected_resource(record: &Value, acls: &mut BTreeMap<String, Value>) -> Option<Value> {
    let data = &record["data"];
    let text = |field: &str| data[field].as_str().unwrap_or_default();

    Some(match record["type"].as_str()? {
        "TOPIC_RECORD" if model::is_internal_topic(text("name")) => return None,
        "CONFIG_RECORD" if model::is_internal_topic(text("resourceName")) => return None,
        "TOPIC_RECORD" | "REMOVE_TOPIC_RECORD" => {
            json!({"type": "topic", "data": {"topic_id": text("topicId")}})
        }
        "CONFIG_RECORD" => {
            let name = if text("resourceName").is_empty() { "<default>" } else { text("resourceName") };
            json!({"name": name, "data": {text("name"): {}}})
        }
        "ACCESS_CONTROL_ENTRY_RECORD" => {
            acls.entry(text("id").to_owned()).or_insert(acl_resource(data)).clone()
        }
        "REMOVE_ACCESS_CONTROL_ENTRY_RECORD" => acls.remove(text("id")).unwrap_or_default(),
        "CLIENT_QUOTA_RECORD" => {
            json!({"type": "client-quota", "name": quota_entity(data), "data": {text("key"): {}}})
        }
        "USER_SCRAM_CREDENTIAL_RECORD" | "REMOVE_USER_SCRAM_CREDENTIAL_RECORD" => {
            json!({"type": "scram-credential", "name": format!("User:{}", text("name"))})
        }
        "DELEGATION_TOKEN_RECORD" | "REMOVE_DELEGATION_TOKEN_RECORD" => {
            json!({"type": "delegation-token", "name": text("tokenId")})
        }
        "FEATURE_LEVEL_RECORD" => json!({"type": "feature", "name": text("name")}),
        "UNREGISTER_BROKER_RECORD" => json!({"type": "broker", "name": data["brokerId"].to_string()}),
        _ => return None,
    })
}

fn acl_resource(data: &Value) -> Value {
    use security::acl::{Operation, PatternType, Permission, ResourceType};
    let code = |field: &str| data[field].as_i64().unwrap_or_default() as i8;

    json!({"type": "acl", "name": data["principal"], "data": {
        "permission": Permission::from_code(code("permissionType")).name(),
        "operation": Operation::from_code(code("operation")).name(),
        "resource_type": ResourceType::from_code(code("resourceType")).name(),
        "pattern_type": PatternType::from_code(code("patternType")).name(),
        "resource_name": data["resourceName"],
        "host": data["host"],
    }})
}

fn quota_entity(data: &Value) -> String {
    let part = |part: &Value| {
        format!(
            "{}={}",
            part["entityType"].as_str().unwrap_or_default(),
            part["entityName"].as_str().unwrap_or("<default>")
        )
    };
    let mut parts: Vec<_> = data["entity"].as_array().into_iter().flatten().map(part).collect();
    parts.sort();
    parts.join(",")
}
