//! `ottla consume --decode`: keys and values as JSON, by the schemas that they name.

use std::collections::{BTreeMap, HashSet};

use admin::record_line::record_json;
use bytes::Bytes;
use model::TopicPartition;
use records::Record;
use registry_client::{Error, Registry, code};
use schemas::{Framed, KEY_SCHEMA_HEADER, SchemaId, VALUE_SCHEMA_HEADER};
use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Value, json};

use crate::terminal::failure::{CommandError, note};

const WARNINGS_MAX: usize = 10;
/// Registries count their ids up from 1, or from 100,001.
const USUAL_ID_MAX: u32 = 1 << 24;
/// The most ids that are remembered as unusable.
const UNUSABLE_MAX: usize = 100_000;

/// Decodes the records of one command.
pub struct Decoding {
    registry: Registry,
    /// Whether keys are printed. Otherwise their schemas are not fetched.
    has_keys: bool,
    /// Ids without a usable schema. Other data, such as a number, can also start with a zero byte.
    unusable: HashSet<SchemaId>,
    /// The doubtful schemas that were reported, and whether the data was taken for a number.
    guesses: HashSet<(SchemaId, bool)>,
    warnings: usize,
}

/// The schemas of the key and the value, where they were replaced with JSON.
#[derive(Clone, Copy, Default)]
pub struct Decoded([Option<SchemaId>; 2]);

impl Decoding {
    pub fn new(registry: Registry, has_keys: bool) -> Self {
        Self { registry, has_keys, unusable: HashSet::new(), guesses: HashSet::new(), warnings: 0 }
    }

    /// Replaces the key and value with JSON. What cannot be decoded stays as it is, with a warning; only a registry
    /// that fails is an error.
    pub async fn decode(
        &mut self,
        partition: &TopicPartition,
        record: &mut Record,
    ) -> Result<Decoded, CommandError> {
        let mut decoded = Decoded::default();
        let parts =
            [(&mut record.key, "key", KEY_SCHEMA_HEADER), (&mut record.value, "value", VALUE_SCHEMA_HEADER)];
        for ((data, part, header), schema) in
            parts.into_iter().zip(&mut decoded.0).skip(usize::from(!self.has_keys))
        {
            let header = record
                .headers
                .iter()
                .rfind(|other| other.key == header)
                .and_then(|header| header.value.as_deref());
            let (Some(bytes), is_key) = (data.as_deref(), part == "key") else { continue };
            let framed = self.registry.framed(bytes, header, &partition.topic, is_key).await;
            let Some(framed) = framed.filter(|framed| !self.unusable.contains(&framed.id)) else { continue };
            let place = || format!("the {part} at {partition}:{} with schema {}", record.offset, framed.id);

            match self.json(&framed, &format!("{}-{part}", partition.topic)).await {
                Ok(Ok(text)) => {
                    if self.accepts(&framed, &partition.topic, is_key, place).await {
                        *schema = Some(framed.id);
                        *data = Some(Bytes::from(text));
                    }
                }
                Ok(Err(reason)) => {
                    self.warn(&format!("cannot decode {}, so it is printed as it is: {reason}", place()))
                }
                Err(error) => {
                    let failure = CommandError::from(error);
                    return Err(CommandError {
                        message: format!("cannot decode {}: {}", place(), failure.message),
                        ..failure
                    });
                }
            }
        }
        Ok(decoded)
    }

    /// Whether data that matches its schema is printed as JSON. Warns if that is a guess.
    async fn accepts(
        &mut self,
        framed: &Framed<'_>,
        topic: &str,
        is_key: bool,
        place: impl Fn() -> String,
    ) -> bool {
        let Some(doubt) = self.registry.doubt(framed, topic, is_key).await else { return true };
        let is_number = self.registry.is_likely_number(framed, topic, is_key).await;
        if self.guesses.insert((framed.id, is_number)) {
            note(&if is_number {
                format!(
                    "warning: did not decode {}: the schema is not registered for this part of this topic, and 8 bytes \
                     are more likely a number. Such data is printed as it is. To decode it, register the schema \
                     under {topic}-{}",
                    place(),
                    if is_key { "key" } else { "value" }
                )
            } else {
                format!("warning: decoded {}. {doubt} This is reported once for each schema", place())
            });
        }
        !is_number
    }

    /// The inner error is about this record or its schema.
    async fn json(&mut self, framed: &Framed<'_>, subject: &str) -> Result<Result<String, String>, Error> {
        match self.registry.decoder(framed.id, subject).await {
            Ok(decoder) => Ok(decoder.decode(framed).map_err(|error| error.to_string())),
            Err(error) if matches!(error, Error::Unusable(_)) || is_missing(&error) => {
                if self.unusable.len() == UNUSABLE_MAX {
                    self.unusable.clear();
                }
                self.unusable.insert(framed.id);
                Ok(Err(error.to_string()))
            }
            Err(error) => Err(error),
        }
    }

    fn warn(&mut self, text: &str) {
        self.warnings += 1;
        if self.warnings <= WARNINGS_MAX {
            note(&format!("warning: {text}"));
        } else if self.warnings == WARNINGS_MAX + 1 {
            note("warning: more records cannot be decoded; they are printed as they are, without a warning");
        }
    }
}

/// Whether a value looks as a serializer with a registry writes it. The registry is not asked.
pub fn seems_to_have_schema(partition: &TopicPartition, record: &Record) -> bool {
    if record.headers.iter().any(|header| header.key == VALUE_SCHEMA_HEADER) {
        return true;
    }

    // Kafka's internal records and small Longs also start with a zero byte.
    let Some([0, rest @ ..]) = record.value.as_deref() else { return false };
    let id = rest.first_chunk().map(|bytes| u32::from_be_bytes(*bytes));
    !partition.topic.starts_with("__") && id.is_some_and(|id| (1..USUAL_ID_MAX).contains(&id))
}

/// Whether the registry lacks the schema or one of its references.
fn is_missing(error: &Error) -> bool {
    matches!(error.code(), Some(code::SCHEMA_NOT_FOUND | code::SUBJECT_NOT_FOUND | code::VERSION_NOT_FOUND))
}

impl Decoded {
    /// The record as JSON, with the decoded text embedded unchanged. `None` if nothing was decoded.
    pub fn json(self, partition: &TopicPartition, record: &Record, is_pretty: bool) -> Option<String> {
        if self.0 == [None, None] {
            return None;
        }

        let Value::Object(plain) = record_json(partition, record) else { return None };
        let mut fields = BTreeMap::new();
        for (name, value) in &plain {
            fields.insert(name.clone(), to_raw_value(value).ok()?);
        }

        for (part, id) in ["key", "value"].into_iter().zip(self.0) {
            let id = match id {
                Some(SchemaId::Id(id)) => json!(id),
                Some(guid) => json!(guid.to_string()),
                None => continue,
            };
            fields.insert(part.to_owned(), RawValue::from_string(plain[part].as_str()?.to_owned()).ok()?);
            fields.insert(format!("{part}SchemaId"), to_raw_value(&id).ok()?);
        }

        if is_pretty { serde_json::to_string_pretty(&fields) } else { serde_json::to_string(&fields) }.ok()
    }
}
