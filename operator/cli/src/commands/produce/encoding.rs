//! Encodes keys and values with schemas from a registry.

use std::collections::BTreeMap;

use bytes::Bytes;
use clap::Args;
use client::ProducerRecord;
use local::shell::quote;
use registry_client::{Registry, Version, code};
use schemas::{Encoder, KEY_SCHEMA_HEADER, SchemaId, VALUE_SCHEMA_HEADER};
use serde_json::value::RawValue;

use crate::session::connect::Connect;
use crate::session::registry::{RegistryUrl, about, split_version};
use crate::terminal::failure::CommandError;

/// The options that choose schemas.
#[derive(Debug, Args)]
pub struct SchemaArgs {
    /// Read values as JSON and encode them with a schema: latest or @VERSION of TOPIC-value, SUBJECT[@VERSION], or id:ID
    #[arg(long, value_name = "SCHEMA")]
    value_schema: Option<Choice>,
    /// The same for keys, with the subject TOPIC-key
    #[arg(long, value_name = "SCHEMA")]
    key_schema: Option<Choice>,
    /// The Protobuf message of values [default: the schema's first]
    #[arg(long, value_name = "NAME", requires = "value_schema")]
    value_message: Option<String>,
    /// The Protobuf message of keys [default: the schema's first]
    #[arg(long, value_name = "NAME", requires = "key_schema")]
    key_message: Option<String>,
    #[command(flatten)]
    registry: RegistryUrl,
}

/// The value of `--value-schema` or `--key-schema`.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Choice {
    Id(i32),
    /// Without a subject, it is the topic's.
    Version(Option<String>, Version),
}

impl std::str::FromStr for Choice {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if let Some(id) = text.strip_prefix("id:") {
            return id.parse().map(Self::Id).map_err(|_| "write an id as id:7".to_owned());
        }
        if text.parse::<i64>().is_ok() {
            return Err(format!("write a version as @{text}, and an id as id:{text}"));
        }
        let (subject, version) = split_version(if text == "latest" { "" } else { text })?;
        Ok(Self::Version((!subject.is_empty()).then(|| subject.to_owned()), version))
    }
}

/// The encoders of one command; each is absent if its part of a record has no schema.
#[derive(Default)]
pub struct Encoders {
    key: Option<Encoder>,
    value: Option<Encoder>,
}

impl SchemaArgs {
    pub fn has_value_schema(&self) -> bool {
        self.value_schema.is_some()
    }

    /// Fetches the chosen schemas. Without any, the registry is not contacted.
    pub async fn encoders(&self, connect: &Connect, topic: &str) -> Result<Encoders, CommandError> {
        let mut encoders = Encoders::default();
        for (encoder, choice, message, part) in [
            (&mut encoders.key, &self.key_schema, &self.key_message, "key"),
            (&mut encoders.value, &self.value_schema, &self.value_message, "value"),
        ] {
            if let Some(choice) = choice {
                let registry = self.registry.client(connect).await?;
                let fetched = fetch(&registry, choice, &format!("{topic}-{part}"), message.as_deref()).await;
                *encoder = Some(fetched.map_err(|failure| CommandError {
                    message: format!("--{part}-schema: {}", failure.message),
                    ..failure
                })?);
            }
        }
        Ok(encoders)
    }
}

async fn fetch(
    registry: &Registry,
    choice: &Choice,
    default: &str,
    message: Option<&str>,
) -> Result<Encoder, CommandError> {
    let stored = match choice {
        Choice::Id(id) => registry.schema(SchemaId::Id(*id), Some(default)).await?,
        Choice::Version(subject, version) => {
            let subject = subject.as_deref().unwrap_or(default);
            registry.version(subject, *version, /* deleted */ false).await.map_err(|error| {
                match error.code() {
                    Some(code::SUBJECT_NOT_FOUND) => CommandError::new(
                        error.to_string(),
                        format!("ottla schemas register {} FILE", quote(subject)),
                    ),
                    _ => about(subject)(error),
                }
            })?
        }
    };
    let id = stored.id.ok_or_else(|| CommandError::new("the registry's response has no schema id", ""))?;
    Encoder::new(registry.resolve(&stored).await?, id, message)
        .map_err(|error| CommandError::new(format!("schema {id}: {error}"), ""))
}

impl Encoders {
    /// Replaces the key and value that have a schema with their exact text in a line of `--input json`, where a
    /// string is otherwise unquoted and a long number rounded.
    pub fn take_json(&self, line: &[u8], record: &mut ProducerRecord) -> Result<(), String> {
        for (encoder, data, part) in
            [(&self.key, &mut record.key, "key"), (&self.value, &mut record.value, "value")]
        {
            if encoder.is_none() || data.is_none() {
                continue;
            }
            let fields: BTreeMap<String, &RawValue> =
                serde_json::from_slice(line).map_err(|error| format!("not JSON: {error}"))?;
            if fields.get(&format!("{part}Encoding")).is_some_and(|encoding| encoding.get() != "null") {
                return Err(format!(
                    "the {part} is base64, but --{part}-schema needs JSON; consume the records with --decode"
                ));
            }
            *data = fields.get(part).map(|text| Bytes::from(text.get().to_owned()));
        }
        Ok(())
    }

    /// Encodes the JSON in a record's key and value. A null key or value stays null.
    pub fn encode(&self, record: &mut ProducerRecord) -> Result<(), String> {
        for (encoder, data, part, header) in [
            (&self.key, &mut record.key, "key", KEY_SCHEMA_HEADER),
            (&self.value, &mut record.value, "value", VALUE_SCHEMA_HEADER),
        ] {
            let (Some(encoder), Some(data)) = (encoder, data) else { continue };
            let text = std::str::from_utf8(data)
                .map_err(|_| format!("the {part} is not UTF-8, but --{part}-schema needs JSON"))?;
            *data = encoder
                .encode(text)
                .map_err(|error| format!("the {part} does not match its schema: {error}"))?
                .into();
            // A header from the record's source would override the id in the data.
            record.headers.retain(|other| other.key != header);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_schema_is_chosen_by_subject_version_or_id() {
        let subject = |name: &str, version| Choice::Version(Some(name.to_owned()), version);
        for (text, expected) in [
            ("latest", Choice::Version(None, Version::Latest)),
            ("@2", Choice::Version(None, Version::Number(2))),
            ("id:7", Choice::Id(7)),
            ("a@b", subject("a@b", Version::Latest)),
            ("latest@latest", subject("latest", Version::Latest)),
            (":.context:s@3", subject(":.context:s", Version::Number(3))),
        ] {
            assert_eq!(text.parse(), Ok(expected));
        }
        for ambiguous in ["7", "id:x", "s@0"] {
            assert!(ambiguous.parse::<Choice>().is_err(), "{ambiguous}");
        }
    }
}
