//! Writes YAML that means the same to kubectl, which reads YAML 1.1, and to parsers of YAML 1.2.

use serde_json::{Map, Value};

use crate::variables;

/// The keys that come before the others, in this order.
const FIRST_KEYS: [&str; 14] = [
    "apiVersion",
    "kind",
    "name",
    "nodeId",
    "type",
    "metadata",
    "namespace",
    "cluster",
    "source",
    "target",
    "pools",
    "roles",
    "port",
    "listeners",
];

pub(crate) fn document(resource: &Value) -> String {
    let mut text = String::new();
    write(&mut text, resource, 0);
    text
}

/// Replaces whatever could end a line or a comment, or control a terminal, with an escape.
pub fn one_line(text: &str) -> String {
    let mut line = String::with_capacity(text.len());
    for character in text.chars() {
        match character {
            '\u{2028}' | '\u{2029}' | '\u{feff}' | '\u{fffd}'..='\u{ffff}' => line += &escape(character),
            _ if character.is_control() => line += &escape(character),
            _ => line.push(character),
        }
    }
    line
}

fn escape(character: char) -> String {
    format!("\\u{:04x}", u32::from(character))
}

/// Writes a value that starts at the end of `text`. Its other lines are indented by `indent`.
fn write(text: &mut String, value: &Value, indent: usize) {
    let start =
        |text: &mut String, index: usize| text.push_str(&" ".repeat(if index == 0 { 0 } else { indent }));
    match value {
        Value::Object(fields) if is_block(value) => {
            for (index, (key, inner)) in ordered(fields).into_iter().enumerate() {
                start(text, index);
                text.push_str(&string(key));
                let inner_indent = if inner.is_object() { indent + 2 } else { indent };
                text.push_str(&if is_block(inner) {
                    format!(":\n{}", " ".repeat(inner_indent))
                } else {
                    ": ".into()
                });

                // In quotes, the substituted number would be a string.
                match inner.as_str().filter(|inner| variables::is_number(inner)) {
                    Some(variable) if variables::INTEGER_KEYS.contains(&key.as_str()) => {
                        text.extend([variable, "\n"]);
                    }
                    _ => write(text, inner, inner_indent),
                }
            }
        }
        Value::Array(items) if is_block(value) => {
            for (index, item) in items.iter().enumerate() {
                start(text, index);
                text.push_str("- ");
                write(text, item, indent + 2);
            }
        }
        _ => text.extend([inline(value).as_str(), "\n"]),
    }
}

fn is_block(value: &Value) -> bool {
    match value {
        Value::Object(fields) => !fields.is_empty(),
        Value::Array(items) => items.iter().any(|item| item.is_object() || item.is_array()),
        _ => false,
    }
}

fn inline(value: &Value) -> String {
    match value {
        Value::String(text) => string(text),
        Value::Array(items) => format!("[{}]", items.iter().map(inline).collect::<Vec<_>>().join(", ")),
        other => other.to_string(),
    }
}

fn ordered(fields: &Map<String, Value>) -> Vec<(&String, &Value)> {
    let mut fields: Vec<_> = fields.iter().collect();
    fields.sort_by_key(|(key, _)| {
        (FIRST_KEYS.iter().position(|first| first == key).unwrap_or(usize::MAX), *key)
    });
    fields
}

/// A string without quotes if no parser can take it for anything else.
fn string(text: &str) -> String {
    const WORDS: [&str; 9] = ["y", "n", "yes", "no", "on", "off", "true", "false", "null"];
    let unit = text.trim_start_matches(|character: char| character.is_ascii_digit());
    let is_plain = text.starts_with(|first: char| first.is_ascii_alphabetic())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._/-".contains(&byte))
        && !WORDS.iter().any(|word| word.eq_ignore_ascii_case(text));
    if is_plain || ["Ki", "Mi", "Gi", "Ti", "m"].contains(&unit) {
        text.to_owned()
    } else {
        one_line(&Value::from(text).to_string())
    }
}
