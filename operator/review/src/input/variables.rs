//! Values that are not final: a `${VAR}` that Flux or envsubst will substitute, and what SOPS has encrypted.
//!
//! They are reported as unknown, never as mistakes, and the rest of their resource is still reviewed if it can be read.

use std::collections::{BTreeMap, BTreeSet};

use api::{FileError, Place, Reading};
use serde_json::{Value, json};

use super::{Kind, is_within};

/// Which names in `${…}` count as variables.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Names {
    All,
    /// Only names in upper case, because connectors have placeholders of their own, such as
    /// `${topic}`.
    UpperCase,
}

/// The unresolved values in a resource's name, namespace and spec, by their paths.
pub(super) fn unresolved_values(kind: Kind, object: &Value) -> BTreeMap<String, String> {
    let names = if matches!(kind, Kind::Connector | Kind::Schema) { Names::UpperCase } else { Names::All };

    let mut paths = BTreeMap::new();
    for field in ["name", "namespace"] {
        collect(&object["metadata"][field], format!("metadata.{field}"), Names::All, &mut paths);
    }
    for (field, value) in object["spec"].as_object().into_iter().flatten() {
        let names = if matches!(field.as_str(), "config" | "schema") { names } else { Names::All };
        collect(value, format!("spec.{field}"), names, &mut paths);
    }
    paths
}

/// Corrects a reading for the `unresolved` values: their errors are dropped, and so are optional fields that are invalid
/// because of them.
pub(super) fn read_around(place: &Place, unresolved: &BTreeSet<String>, reading: Reading) -> Reading {
    let is_at_unresolved = |error: &FileError| {
        let Some(field) = &error.field else { return false };
        !error.message.starts_with("unknown field") && unresolved.iter().any(|path| is_within(path, field))
    };
    let (excused, errors): (Vec<_>, Vec<_>) = reading.errors.into_iter().partition(is_at_unresolved);

    // An invalid name is never dropped, because without it a resource would stand for another
    // object.
    let is_name = |path: &str| {
        ["metadata.name", "spec.topicName", "spec.userName", "spec.subject", "spec.groupId"].contains(&path)
    };
    let mut invalid: BTreeSet<String> = excused.into_iter().filter_map(|error| error.field).collect();
    invalid.retain(|path| unresolved.contains(path) && !is_name(path));
    if invalid.is_empty() {
        return Reading { resource: reading.resource, errors };
    }

    // A required field cannot be dropped, and without the resource nothing else in it would be reviewed.
    let mut placeholders = BTreeMap::new();
    for path in &invalid {
        placeholders.extend(placeholder(path, placeholders.len()).map(|value| (path.clone(), value)));
    }
    invalid.retain(|path| !placeholders.contains_key(path));

    let corrected = place.with_values(&placeholders).without(&invalid).read();
    Reading { resource: corrected.and_then(|reading| reading.resource).or(reading.resource), errors }
}

/// A valid stand-in for a required size or number. `count` makes those differ that must be unique.
///
/// The path stays unresolved, so no line and no error may rest on this value.
fn placeholder(path: &str, count: usize) -> Option<Value> {
    /// Far above the ports and node ids that people choose.
    const FIRST_UNUSED: usize = 60_000;

    let (list, rest) = path.split_once('[')?;
    let (_, field) = rest.split_once("].")?;
    match (list, field) {
        ("spec.pools", "storage.size") => Some(json!("1Gi")),
        ("spec.pools", "replicas") => Some(json!(3)),
        ("spec.pools", "firstNodeId") => Some(json!(FIRST_UNUSED + count * 100)),
        ("spec.listeners", "port") => Some(json!(FIRST_UNUSED + count)),
        _ => None,
    }
}

fn collect(value: &Value, path: String, names: Names, paths: &mut BTreeMap<String, String>) {
    /// The longest path that is followed. No field has a longer one, and longer ones would cost
    /// time for each value.
    const PATH_BYTES_MAX: usize = 1000;

    match value {
        _ if path.len() > PATH_BYTES_MAX => {}
        Value::String(text) if text.starts_with("ENC[") || has_variable(text, names) => {
            paths.insert(path, text.clone());
        }
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                collect(item, format!("{path}[{index}]"), names, paths);
            }
        }
        Value::Object(fields) => {
            for (key, field) in fields {
                collect(field, format!("{path}.{key}"), names, paths);
            }
        }
        _ => {}
    }
}

/// Finds `${NAME}`, `${NAME:=default}` and `${NAME:-default}`, but neither `$${NAME}` nor a provider's `${secret:…}`.
fn has_variable(text: &str, names: Names) -> bool {
    let is_in_name = |character: char| {
        let is_other_case = names == Names::UpperCase && character.is_ascii_lowercase();
        character == '_' || (character.is_ascii_alphanumeric() && !is_other_case)
    };

    text.match_indices("${").any(|(start, opening)| {
        let inside = &text[start + opening.len()..];
        let after_name = inside.trim_start_matches(is_in_name);

        let is_escaped = text[..start].ends_with('$');
        let has_name = after_name.len() < inside.len();
        !is_escaped && has_name && ["}", ":=", ":-"].iter().any(|end| after_name.starts_with(end))
    })
}
