//! A record as a line of JSON.

use base64::prelude::{BASE64_STANDARD, Engine};
use model::TopicPartition;
use records::Record;
use serde_json::{Map, Value, json};

/// A record in the format that `ottla produce --input json` reads. Bytes that are not UTF-8 are base64-encoded.
pub fn record_json(partition: &TopicPartition, record: &Record) -> Value {
    let mut fields = Map::new();
    fields.insert("topic".to_owned(), json!(partition.topic));
    fields.insert("partition".to_owned(), json!(partition.partition.0));
    fields.insert("offset".to_owned(), json!(record.offset.0));
    fields.insert("timestamp".to_owned(), json!(record.timestamp.0));
    put_bytes(&mut fields, "key", record.key.as_deref());
    put_bytes(&mut fields, "value", record.value.as_deref());

    let header = |header: &records::Header| {
        let mut fields = Map::new();
        fields.insert("key".to_owned(), json!(String::from_utf8_lossy(&header.key)));
        put_bytes(&mut fields, "value", header.value.as_deref());
        Value::Object(fields)
    };
    fields.insert("headers".to_owned(), record.headers.iter().map(header).collect());
    Value::Object(fields)
}

/// Adds `bytes` as text, or as base64 with a `{name}Encoding` field.
pub fn put_bytes(fields: &mut Map<String, Value>, name: &str, bytes: Option<&[u8]>) {
    let value = match bytes.map(|bytes| (bytes, std::str::from_utf8(bytes))) {
        None => Value::Null,
        Some((_, Ok(text))) => json!(text),
        Some((bytes, Err(_))) => {
            fields.insert(format!("{name}Encoding"), json!("base64"));
            json!(BASE64_STANDARD.encode(bytes))
        }
    };
    fields.insert(name.to_owned(), value);
}
