//! Reads a schema file, and infers its type.

use std::path::Path;

use clap::ValueEnum;
use schemas::{SchemaType, TEXT_BYTES_MAX};
use serde_json::Value;

use crate::operations::reassignment::file::read_text_up_to;
use crate::terminal::failure::CommandError;

/// The value of `--type`.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum TypeArg {
    Avro,
    Json,
    Protobuf,
}

/// The type and text of a schema. `-` is standard input.
pub fn read(path: &Path, chosen: Option<TypeArg>) -> Result<(SchemaType, String), CommandError> {
    let name = if path == Path::new("-") { "standard input".into() } else { path.to_string_lossy() };
    let invalid = |reason: String| CommandError::new(format!("{name}: {reason}"), "");
    // In UTF-32, a text has four times the bytes. The registry checks the size of the text.
    let text = read_text_up_to(path, 4 * TEXT_BYTES_MAX as u64).map_err(invalid)?;
    if text.trim().is_empty() {
        return Err(invalid("the schema is empty".to_owned()));
    }

    let kind = match chosen {
        Some(TypeArg::Avro) => SchemaType::Avro,
        Some(TypeArg::Json) => SchemaType::Json,
        Some(TypeArg::Protobuf) => SchemaType::Protobuf,
        None => infer(path, &text).map_err(|reason| {
            CommandError::usage(
                format!("{name}: {reason}; add --type avro, --type json or --type protobuf"),
                "",
            )
        })?,
    };

    if kind == SchemaType::Json && is_registry_response(&text) {
        return Err(invalid(
            "this is a request or response of a registry; save only the text in its \"schema\"".to_owned(),
        ));
    }
    Ok((kind, text))
}

fn infer(path: &Path, text: &str) -> Result<SchemaType, &'static str> {
    match path.extension().unwrap_or_default().to_string_lossy().to_lowercase().as_str() {
        "avsc" | "avro" => Ok(SchemaType::Avro),
        "proto" => Ok(SchemaType::Protobuf),
        "json" if is_avro(text) => Err("the extension means JSON Schema, but the content looks like Avro"),
        "json" => Ok(SchemaType::Json),
        _ => Err("the type cannot be inferred without the extension .avsc, .json or .proto"),
    }
}

fn is_avro(text: &str) -> bool {
    serde_json::from_str::<Value>(text).is_ok_and(|json| {
        json.is_array()
            || json.is_string()
            || matches!(json["type"].as_str(), Some("record" | "enum" | "fixed" | "map"))
    })
}

/// Such a document is also a JSON Schema, which accepts every value.
fn is_registry_response(text: &str) -> bool {
    serde_json::from_str::<Value>(text).is_ok_and(|json| {
        let has_keywords =
            ["$schema", "type", "properties"].iter().any(|keyword| json.get(keyword).is_some());
        (json["schema"].is_string() && !has_keywords) || json["kind"] == "SchemaList"
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_type_is_inferred_unless_it_is_doubtful() {
        let dir = tempfile::tempdir().unwrap();
        for (name, content, expected) in [
            ("a.AVSC", "\u{feff}\"int\"\r\n", "AVRO \"int\"\n"),
            ("a.proto", "message M {}", "PROTOBUF message M {}"),
            ("a.json", "{\"type\":\"string\"}", "JSON {\"type\":\"string\"}"),
            ("a.json", "{\"type\":\"record\"}", "looks like Avro; add --type"),
            ("a.json", "{\"schema\":\"{}\"}", "request or response of a registry"),
            ("a.txt", "{}", "cannot be inferred"),
            ("a.proto", " \n", "the schema is empty"),
        ] {
            let path = dir.path().join(name);
            std::fs::write(&path, content).unwrap();
            let outcome = read(&path, None)
                .map_or_else(|failure| failure.message, |(kind, text)| format!("{} {text}", kind.name()));
            assert!(outcome.contains(expected), "{name}: {outcome}");
        }
    }
}
