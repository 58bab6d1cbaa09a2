//! The value of a version's record.

use std::sync::Arc;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use schemas::SchemaType;
use serde::{Deserialize, Serialize};

use super::record::parse;
use super::{Content, Json, Metadata, Origin, Reference, RuleSet, Version, Written, digest};

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct SchemaValue {
    #[serde(skip_deserializing)]
    subject: String,
    #[serde(skip_deserializing)]
    version: i32,
    id: i32,
    #[serde(skip_serializing_if = "Option::is_none")]
    md5: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    schema_type: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    references: Option<Vec<Reference>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    metadata: Option<Json>,
    #[serde(skip_serializing_if = "Option::is_none")]
    rule_set: Option<Json>,
    schema: Box<str>,
    #[serde(default)]
    deleted: Option<bool>,
}

pub(super) fn decode(number: i32, bytes: &[u8], written: Written) -> Result<Version, String> {
    let value: SchemaValue = parse(bytes)?;
    let kind = value.schema_type.as_deref().map_or(Some(SchemaType::Avro), SchemaType::from_name);
    let kind = kind.ok_or("the schema type is not AVRO, JSON or PROTOBUF")?;
    let origin = match (kind, written.is_by_ottla) {
        (SchemaType::Protobuf, true) if value.md5.is_none() => Origin::Shortened,
        (_, true) => Origin::Ottla,
        (SchemaType::Protobuf, _) if value.md5.is_none() && is_karapaces(bytes, &value.schema) => {
            Origin::Karapace
        }
        _ => Origin::Other,
    };

    let metadata = value.metadata.clone().map(Json::conformed::<Metadata>);
    let rule_set = value.rule_set.map(Json::conformed::<RuleSet>);
    let content = Content::new(kind, value.schema, value.references.unwrap_or_default(), metadata, rule_set);
    let guid = match value.md5.and_then(|text| BASE64_STANDARD.decode(text).ok()?.try_into().ok()) {
        Some(guid) => guid,
        None if content.metadata == value.metadata => content.digest,
        // The headers of records have the GUID of the metadata as it was stored.
        None => digest::compute(
            &content.text,
            &content.references,
            value.metadata.as_ref(),
            content.rule_set.as_ref(),
        ),
    };
    let content = Arc::new(Content { guid, origin, ..content });
    let is_deleted = value.deleted.unwrap_or(false);
    Ok(Version { number, id: value.id, is_deleted, timestamp: written.timestamp, content })
}

/// Only Karapace writes the type after the schema, and the entry of a map without its option.
fn is_karapaces(value: &[u8], text: &str) -> bool {
    let value = str::from_utf8(value).unwrap_or_default();
    let is_entry = |body: &str| {
        body.lines().next().is_some_and(|line| line.starts_with("    ") && line.ends_with(" key = 1;"))
    };
    value.find("\"schemaType\":") > value.find("\"schema\":") || text.split("Entry {\n").skip(1).any(is_entry)
}

pub(super) fn encode(subject: String, version: &Version) -> String {
    let content = &version.content;
    // Releases differ in the GUID of a schema with rules. In Protobuf, it tells the origins apart.
    let has_own_guid = content.rule_set.is_some()
        || content.guid != content.digest
        || (content.kind == SchemaType::Protobuf && content.origin == Origin::Ottla);
    let value = SchemaValue {
        subject,
        version: version.number,
        id: version.id,
        md5: has_own_guid.then(|| BASE64_STANDARD.encode(content.guid)),
        schema_type: (content.kind != SchemaType::Avro).then(|| content.kind.name().to_owned()),
        references: Some(content.references.clone()).filter(|references| !references.is_empty()),
        metadata: content.metadata.clone(),
        rule_set: content.rule_set.clone(),
        schema: content.text.clone(),
        deleted: Some(version.is_deleted),
    };
    serde_json::to_string(&value).expect("the value has only strings as keys")
}
