//! Tests of the schema languages, through the crate's API.

mod avro;
mod json_schema;
mod limits;
mod protobuf;
mod protobuf_forms;
mod random;
mod records;
mod templates;

use ottla_schemas::{Dependency, Invalid, Schema, SchemaType};

type References<'a> = &'a [(&'a str, &'a str)];

fn try_parse(kind: SchemaType, text: &str, references: References<'_>) -> Result<Schema, Invalid> {
    let dependencies: Vec<_> = references.iter().map(|&(name, text)| Dependency { name, text }).collect();
    Schema::parse(kind, text, &dependencies)
}

/// A schema that may be registered.
fn valid(kind: SchemaType, text: &str, references: References<'_>) -> Schema {
    let schema = try_parse(kind, text, references).and_then(|schema| schema.validate().map(|()| schema));
    schema.unwrap_or_else(|error| panic!("{error}\n{text}"))
}

/// Why a schema may not be registered.
fn refusal(kind: SchemaType, text: &str) -> String {
    let result = try_parse(kind, text, &[]).and_then(|schema| schema.validate());
    result.err().unwrap_or_else(|| panic!("accepted: {text:.300}")).to_string()
}

/// The `errorType` and path of each incompatibility, separated by commas.
fn verdict(reader: &Schema, writer: &Schema) -> String {
    let messages = reader.incompatibilities(writer, true);
    let summaries = messages.iter().map(|message| {
        let quoted: Vec<_> = message.split('\'').collect();
        format!("{} {}", quoted[1], quoted[4])
    });
    summaries.collect::<Vec<_>>().join(", ")
}

/// Checks rows of writer, reader and verdict. `complete` makes a schema of a cell.
fn check_verdicts(kind: SchemaType, complete: fn(&str) -> String, rows: &[(&str, &str, &str)]) {
    for (writer, reader, expected) in rows {
        let [old, new] = [writer, reader].map(|text| valid(kind, &complete(text), &[]));
        assert_eq!(verdict(&new, &old), *expected, "from {writer} to {reader}");
        assert_eq!(verdict(&new, &new), "", "{reader} with itself");
    }
}

/// JSON from text with single quotes.
fn json(text: &str) -> String {
    text.replace('\'', "\"")
}

#[test]
fn types_have_their_api_names() {
    for name in ["AVRO", "JSON", "PROTOBUF"] {
        assert_eq!(SchemaType::from_name(name).map(SchemaType::name), Some(name));
    }
    assert_eq!(SchemaType::from_name("avro"), None);
}

#[test]
fn different_languages_are_incompatible() {
    let avro = valid(SchemaType::Avro, "\"string\"", &[]);
    let json = valid(SchemaType::Json, "{}", &[]);
    assert_eq!(
        json.incompatibilities(&avro, false),
        [
            "{errorType:'SCHEMA_TYPE_CHANGED', description:'The type of the old schema is JSON, and that of the new schema is AVRO'}"
        ]
    );
}
