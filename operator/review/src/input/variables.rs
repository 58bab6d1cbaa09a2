//! Values that are not final: a `${VAR}` that Flux or envsubst will substitute, and what SOPS has encrypted.
//!
//! They are reported as unknown, never as mistakes, and the rest of their resource is still reviewed if it can be read.

use std::collections::BTreeSet;

use api::{FileError, Place, Reading};
use serde_json::Value;

use super::{Kind, is_within};

/// Which names in `${…}` count as variables.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Names {
    All,
    /// Only names in upper case, because connectors have placeholders of their own, such as
    /// `${topic}`.
    UpperCase,
}

/// The paths of the unresolved values in a resource's name, namespace and spec.
pub(super) fn unresolved_paths(kind: Kind, object: &Value) -> BTreeSet<String> {
    let names = if matches!(kind, Kind::Connector | Kind::Schema) { Names::UpperCase } else { Names::All };

    let mut paths = BTreeSet::new();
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

    let without_them = place.without(&invalid).read().and_then(|reading| reading.resource);
    Reading { resource: without_them.or(reading.resource), errors }
}

fn collect(value: &Value, path: String, names: Names, paths: &mut BTreeSet<String>) {
    /// The longest path that is followed. No field has a longer one, and longer ones would cost
    /// time for each value.
    const PATH_BYTES_MAX: usize = 1000;

    match value {
        _ if path.len() > PATH_BYTES_MAX => {}
        Value::String(text) if text.starts_with("ENC[") || has_variable(text, names) => {
            paths.insert(path);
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
