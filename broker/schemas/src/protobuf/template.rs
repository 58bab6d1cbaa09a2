//! An example of a Protobuf message, in its JSON mapping.

use prost_reflect::{Cardinality, FieldDescriptor, Kind, MessageDescriptor};

use crate::template::{Walk, object, quoted};

pub(crate) fn templates(described: &MessageDescriptor) -> impl Iterator<Item = String> {
    Walk::attempts().filter_map(|mut walk| message(described, &mut walk))
}

fn message(described: &MessageDescriptor, walk: &mut Walk<MessageDescriptor>) -> Option<String> {
    match described.full_name().strip_prefix("google.protobuf.") {
        Some("Any") => None,
        Some("Timestamp") => Some(quoted("1970-01-01T00:00:00Z")),
        Some("Duration") => Some(quoted("0s")),
        Some("FieldMask" | "Value") => Some(quoted("")),
        Some("Struct") => Some("{}".into()),
        Some("ListValue") => Some("[]".into()),
        Some(name) if name.ends_with("Value") && described.fields().len() == 1 => {
            walk.value(described.clone(), |walk| value(&described.get_field(1)?.kind(), walk))
        }
        _ => walk.value(described.clone(), |walk| fields(described, walk)),
    }
}

fn fields(described: &MessageDescriptor, walk: &mut Walk<MessageDescriptor>) -> Option<String> {
    let mut members = Vec::new();
    let mut chosen = std::collections::HashSet::new();
    for field in described.fields() {
        walk.spend(1)?;
        let oneof = field.containing_oneof().map(|oneof| oneof.name().to_owned());
        if field.cardinality() == Cardinality::Required {
            members.push((field.json_name().to_owned(), member(&field, walk)?));
        } else if walk.shows_optional()
            && oneof.as_ref().is_none_or(|name| !chosen.contains(name))
            && let Some(text) = member(&field, walk)
        {
            members.push((field.json_name().to_owned(), text));
            chosen.extend(oneof);
        }
    }
    Some(object(members))
}

fn member(field: &FieldDescriptor, walk: &mut Walk<MessageDescriptor>) -> Option<String> {
    match field.kind() {
        Kind::Message(entry) if field.is_map() => {
            let key = match entry.map_entry_key_field().kind() {
                Kind::String => "key",
                Kind::Bool => "false",
                _ => "0",
            };
            Some(object(value(&entry.map_entry_value_field().kind(), walk).map(|text| (key, text))))
        }
        kind if field.is_list() => Some(format!("[{}]", value(&kind, walk).unwrap_or_default())),
        kind => value(&kind, walk),
    }
}

fn value(kind: &Kind, walk: &mut Walk<MessageDescriptor>) -> Option<String> {
    let text = match kind {
        Kind::Message(described) => return message(described, walk),
        Kind::Enum(described) => quoted(described.default_value().name()),
        Kind::String | Kind::Bytes => quoted(""),
        Kind::Bool => "false".into(),
        Kind::Float | Kind::Double => "0.0".into(),
        _ => "0".into(),
    };
    walk.spend(text.len()).map(|()| text)
}
