//! Events in the Open Cybersecurity Schema Framework, as one JSON object a line.
//!
//! A line stays below [`LINE_BYTES_MAX`]. A resource with more data, or with a long value, continues in further lines, so
//! that a change cannot be hidden behind others.

use model::TimestampMs;
use serde_json::{Value as Json, json};

use super::repeats::Occurrences;
use super::{Action, AuditPolicy, Event, Lifecycle, Origin, Resource, Status, Value, text};
use crate::Groups;
use crate::sasl::Mechanism;

/// Container runtimes split longer lines.
pub const LINE_BYTES_MAX: usize = 16 << 10;
/// The part of a line for a resource's data. Any one entry fits into it.
const DATA_BYTES_MAX: usize = 10 << 10;
/// The part of a line for a piece of a long value. With its key, it takes less than [`DATA_BYTES_MAX`].
const PIECE_BYTES_MAX: usize = 8 << 10;
/// The punctuation of an entry, and its words `from`, `to` and `null`.
const ENTRY_SYNTAX_BYTES: usize = 32;

const VERSION: &str = "1.5.0";
const AUTHENTICATION: u32 = 3002;
const APPLICATION_LIFECYCLE: u32 = 6002;
const API_ACTIVITY: u32 = 6003;
const LOGON: u32 = 1;
const INFORMATIONAL: u32 = 1;
const KERBEROS_PROTOCOL: u32 = 2;
const OAUTH_PROTOCOL: u32 = 6;
/// The id of an authentication protocol that OCSF does not list.
const OTHER_PROTOCOL: u32 = 99;
/// The user of a failed login that names none. Every principal has a colon, so none has this name.
const UNKNOWN_USER: &str = "unknown";

/// Builds the objects of one event, or of the summary of its repeats, one at a time.
pub(super) fn for_each_object(event: &Event, repeats: Option<Occurrences>, write: &dyn Fn(Json)) {
    let mut object = action_fields(&event.action);
    object["metadata"]["log_name"] = json!(event.class.name());
    add_actor(&mut object, event);
    add_status(&mut object, &event.status);

    if let Some(Occurrences { count, first, last }) = repeats {
        object["count"] = json!(count);
        object["start_time"] = json!(first.0);
        object["end_time"] = json!(last.0);
    }

    match &event.action {
        Action::Request { resource, .. } if !resource.data.is_empty() => {
            write_parts(object, resource, &event.status, write)
        }
        Action::Request { .. } | Action::Login { .. } => write(object),
    }
}

/// The object for the start or stop of a program. It names the policy, because a restart is how that changes.
pub(super) fn lifecycle(step: Lifecycle, origin: &Origin, policy: &AuditPolicy) -> Json {
    let mut object = classified(APPLICATION_LIFECYCLE, step as u32);
    object["metadata"]["log_name"] = json!("Lifecycle");
    object["app"] =
        json!({"name": origin.program, "vendor_name": "Ottla", "version": env!("CARGO_PKG_VERSION")});
    add_status(&mut object, &Status::Success);

    let classes: Vec<_> = policy.classes.iter().map(|class| class.name()).collect();
    let excluded = Vec::from_iter(policy.excluded_principals.iter().map(String::as_str)).join(";");
    object["unmapped"]["events"] = json!(classes);
    object["unmapped"]["excluded_principals"] = json!(text::shortened(&excluded, DATA_BYTES_MAX));
    object
}

/// Adds the fields that every line has, and encodes the object without a line break.
pub(super) fn line(mut object: Json, origin: &Origin, sequence: u64, now: TimestampMs) -> String {
    object["time"] = json!(now.0);
    object["metadata"]["version"] = json!(VERSION);
    object["metadata"]["product"] = json!({"name": "Ottla", "vendor_name": "Ottla"});
    object["metadata"]["sequence"] = json!(sequence);

    if let Some((cluster_id, node_id)) = &origin.node {
        object["unmapped"]["cluster_id"] = json!(cluster_id);
        object["unmapped"]["node_id"] = json!(node_id.0);
    }
    text::escape_remaining_controls(object.to_string())
}

/// The most bytes that an entry of a resource's data takes in a line.
pub(super) fn entry_bytes(key: &str, value: &Value) -> usize {
    let optional_bytes = |value: &Option<String>| value.as_deref().map_or(0, text::size_bytes);
    let value_bytes = match value {
        Value::Fact(value) => text::size_bytes(value),
        Value::Requested(to) => optional_bytes(to),
        Value::Changed { from, to } => optional_bytes(from) + optional_bytes(to),
    };
    ENTRY_SYNTAX_BYTES + text::size_bytes(key) + value_bytes
}

fn classified(class_uid: u32, activity_id: u32) -> Json {
    json!({
        "category_uid": class_uid / 1000,
        "class_uid": class_uid,
        "activity_id": activity_id,
        "type_uid": class_uid * 100 + activity_id,
        "severity_id": INFORMATIONAL,
    })
}

fn action_fields(action: &Action) -> Json {
    match action {
        Action::Request { operation, activity, resource, metadata_offset } => {
            let mut object = classified(API_ACTIVITY, *activity as u32);
            object["api"] = json!({"operation": operation});
            object["resources"] = json!([{"type": resource.kind, "name": resource.name}]);
            if let Some(offset) = metadata_offset {
                object["unmapped"]["metadata_offset"] = json!(offset.0);
            }
            object
        }
        Action::Login { user, mechanism, listener, reason } => {
            let mut object = classified(AUTHENTICATION, LOGON);
            object["user"] = json!({"name": user.as_deref().unwrap_or(UNKNOWN_USER)});
            object["service"] = json!({"name": listener});
            object["auth_protocol"] = json!(mechanism);
            object["auth_protocol_id"] = json!(protocol_id(mechanism));
            if let Some(reason) = reason {
                object["status_detail"] = json!(reason);
            }
            object
        }
    }
}

fn protocol_id(mechanism: &str) -> u32 {
    match mechanism.parse() {
        Ok(Mechanism::Gssapi) => KERBEROS_PROTOCOL,
        Ok(Mechanism::OAuthBearer) => OAUTH_PROTOCOL,
        _ => OTHER_PROTOCOL,
    }
}

fn add_actor(object: &mut Json, Event { actor, .. }: &Event) {
    object["actor"]["user"]["name"] = json!(actor.principal);
    object["src_endpoint"]["ip"] = json!(actor.address.to_string());

    if let Some(client_id) = &actor.client_id {
        object["actor"]["app_name"] = json!(client_id);
    }
    if let Some(token_id) = &actor.token_id {
        object["actor"]["session"]["credential_uid"] = json!(token_id);
    }
    add_groups(object, &actor.groups);
}

/// Lists as many groups as fit into the line, and counts the others. They take the place of a delegation token's id,
/// which no session with groups has.
fn add_groups(object: &mut Json, groups: &Groups) {
    let mut listed = Vec::new();
    let mut size_bytes = 0;
    for group in groups.principals() {
        size_bytes += text::size_bytes(group.name()) + r#"{"name":""},"#.len();
        if size_bytes > text::NAME_BYTES_MAX {
            object["unmapped"]["omitted_groups"] = json!(groups.principals().len() - listed.len());
            break;
        }
        listed.push(json!({"name": group.name()}));
    }

    if !listed.is_empty() {
        object["actor"]["user"]["groups"] = listed.into();
    }
}

fn add_status(object: &mut Json, status: &Status) {
    let (status_id, status_code) = match status {
        Status::Unknown(code) => (0, code.as_str()),
        Status::Success => (1, "NONE"),
        Status::Failure(code) => (2, code.as_str()),
    };
    object["status_id"] = json!(status_id);
    object["status_code"] = json!(status_code);
}

/// Writes a copy of the object for each part of the resource's data, and then for each piece of its long values.
fn write_parts(mut object: Json, resource: &Resource, status: &Status, write: &dyn Fn(Json)) {
    let mut entry_counts = entries_per_part(resource);

    // Nothing has validated the data of a failed request, so it could fill the log.
    let has_failed = matches!(status, Status::Failure(_));
    if has_failed && entry_counts.len() > 1 {
        entry_counts.truncate(1);
        object["unmapped"]["omitted_entries"] = json!(resource.data.len() - entry_counts[0]);
    }
    let pieces = if has_failed { Vec::new() } else { long_value_pieces(resource) };

    let part_count = entry_counts.len() + pieces.len();
    let new_part = |index: usize, data: Json| {
        let mut part = object.clone();
        part["resources"][0]["data"] = data;
        if part_count > 1 {
            part["unmapped"]["part"] = json!(index + 1);
            part["unmapped"]["parts"] = json!(part_count);
        }
        part
    };

    let mut entries = resource.data.iter().map(|(key, value)| (key.clone(), entry_value(value)));
    for (index, &entry_count) in entry_counts.iter().enumerate() {
        write(new_part(index, entries.by_ref().take(entry_count).collect()));
    }

    // A piece is no entry of the data, where a client could replace it with a key of its choice.
    for (index, piece) in (entry_counts.len()..).zip(pieces) {
        let mut part = new_part(index, json!({}));
        part["unmapped"]["long_value"] = piece;
        write(part);
    }
}

fn long_value_pieces(resource: &Resource) -> Vec<Json> {
    let mut pieces = Vec::new();
    for (key, texts) in &resource.long_values {
        for (field, whole) in texts {
            let texts = text::pieces(whole, PIECE_BYTES_MAX).into_iter();
            pieces.extend(texts.map(|text| json!({"key": key, "field": field, "text": text})));
        }
    }
    pieces
}

fn entries_per_part(resource: &Resource) -> Vec<usize> {
    let mut entry_counts = Vec::new();
    let mut free_bytes = 0;
    for (key, value) in &resource.data {
        let size_bytes = entry_bytes(key, value);
        assert!(size_bytes <= DATA_BYTES_MAX, "a resource shortens its keys and values");

        match entry_counts.last_mut() {
            Some(entry_count) if size_bytes <= free_bytes => *entry_count += 1,
            _ => {
                entry_counts.push(1);
                free_bytes = DATA_BYTES_MAX;
            }
        }
        free_bytes -= size_bytes;
    }
    entry_counts
}

fn entry_value(value: &Value) -> Json {
    match value {
        Value::Fact(value) => json!(value),
        Value::Requested(to) => json!({"to": to}),
        Value::Changed { from, to } => json!({"from": from, "to": to}),
    }
}
