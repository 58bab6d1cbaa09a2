//! The formatters and deserializers of `kafka-console-consumer`.

use std::fmt::Write;

use bytes::Bytes;
use model::TopicPartition;
use records::{Record, TimestampType};

use super::commit::Commit;
use crate::compat::scripts::Error;
use crate::compat::scripts::connection::Settings;
use crate::compat::scripts::java::decimal;

/// How a record is printed.
pub enum Formatter {
    Fields(Box<Fields>),
    Nothing,
    /// The commits in `__consumer_offsets`, as Kafka 4 prints them.
    OffsetsAsJson,
    /// The same as Kafka 3 prints them.
    OffsetsAsText,
}

/// The properties of `DefaultMessageFormatter`.
pub struct Fields {
    /// The names in [`FIELDS`] that are printed.
    printed: Vec<&'static str>,
    separator: String,
    line_separator: String,
    headers_separator: String,
    null: String,
    /// For keys, values and headers.
    deserializers: [Option<Deserializer>; 3],
}

const FIELDS: [&str; 8] =
    ["timestamp", "partition", "offset", "delivery", "epoch", "headers", "key", "value"];

/// Converts bytes to text; `None` if they have the wrong size.
type Deserializer = fn(&[u8]) -> Option<String>;

fn deserializer(class: &str) -> Option<Deserializer> {
    Some(
        match class.strip_prefix("org.apache.kafka.common.serialization.")?.strip_suffix("Deserializer")? {
            "String" | "UUID" => |bytes| Some(String::from_utf8_lossy(bytes).into_owned()),
            "Short" => |bytes| Some(i16::from_be_bytes(bytes.try_into().ok()?).to_string()),
            "Integer" => |bytes| Some(i32::from_be_bytes(bytes.try_into().ok()?).to_string()),
            "Long" => |bytes| Some(i64::from_be_bytes(bytes.try_into().ok()?).to_string()),
            "Float" => |bytes| Some(decimal(f32::from_be_bytes(bytes.try_into().ok()?))),
            "Double" => |bytes| Some(decimal(f64::from_be_bytes(bytes.try_into().ok()?))),
            "Boolean" => |bytes| matches!(bytes, [0 | 1]).then(|| (bytes[0] == 1).to_string()),
            "Bytes" => |bytes| {
                Some(bytes.iter().fold(String::new(), |mut text, byte| {
                    let _ = if (b' '..=b'~').contains(byte) && *byte != b'\\' {
                        write!(text, "{}", char::from(*byte))
                    } else {
                        write!(text, "\\x{byte:02X}")
                    };
                    text
                }))
            },
            _ => return None,
        },
    )
}

impl Formatter {
    pub fn read(class: Option<&str>, settings: &mut Settings) -> Result<Self, Error> {
        let Some(class) = class else { return Fields::read(settings) };
        match class
            .strip_prefix("org.apache.kafka.tools.consumer.")
            .or(class.strip_prefix("kafka.tools."))
            .unwrap_or(class)
        {
            "DefaultMessageFormatter" | "LoggingMessageFormatter" => Fields::read(settings),
            "NoOpMessageFormatter" => Ok(Self::Nothing),
            "OffsetsMessageFormatter" => Ok(Self::OffsetsAsJson),
            "kafka.coordinator.group.GroupMetadataManager$OffsetsMessageFormatter" => Ok(Self::OffsetsAsText),
            _ => Err(Error::usage(format!(
                "--formatter {class} is not supported, because Java classes cannot be loaded; ottla dump-log decodes the internal topics"
            ))),
        }
    }

    /// The output for a record, or why it cannot be deserialized.
    pub fn format(
        &self,
        partition: &TopicPartition,
        record: &Record,
        timestamp_type: TimestampType,
    ) -> Result<Vec<u8>, String> {
        match self {
            Self::Fields(fields) => fields.format(partition, record, timestamp_type),
            Self::Nothing => Ok(Vec::new()),
            Self::OffsetsAsJson | Self::OffsetsAsText => {
                let commit = Commit::decode(record)
                    .map_err(|error| format!("not a record of __consumer_offsets: {error}"))?;
                let text = commit.map(|commit| {
                    if matches!(self, Self::OffsetsAsJson) { commit.json() } else { commit.text() }
                });
                Ok(text.unwrap_or_default().into_bytes())
            }
        }
    }
}

impl Fields {
    fn read(settings: &mut Settings) -> Result<Formatter, Error> {
        let form = "Kafka's String, Long, Integer, Short, Double, Float, Boolean, UUID, Bytes or ByteArray deserializer";
        let read = |class: &str| match class {
            // Java prints the array's identity, such as `[B@1b6d3586`; the bytes are more useful.
            "org.apache.kafka.common.serialization.ByteArrayDeserializer" => Some(None),
            _ => deserializer(class).map(Some),
        };

        let [key, value, headers] = ["key", "value", "headers"]
            .map(|part| settings.parsed(&format!("{part}.deserializer"), form, read).map(Option::flatten));
        let printed = FIELDS
            .into_iter()
            .filter(|name| settings.is_true(&format!("print.{name}")).unwrap_or(*name == "value"))
            .collect();
        let mut text = |key, default: &str| settings.text(key).unwrap_or_else(|| default.to_owned());
        Ok(Formatter::Fields(Box::new(Self {
            printed,
            separator: text("key.separator", "\t"),
            line_separator: text("line.separator", "\n"),
            headers_separator: text("headers.separator", ","),
            null: text("null.literal", "null"),
            deserializers: [key?, value?, headers?],
        })))
    }

    fn format(
        &self,
        partition: &TopicPartition,
        record: &Record,
        timestamp_type: TimestampType,
    ) -> Result<Vec<u8>, String> {
        let [keys, values, headers] = self.deserializers;
        let bytes = |bytes: &Option<Bytes>, deserializer: Option<Deserializer>| match (bytes, deserializer) {
            (None, _) => Ok(self.null.clone().into_bytes()),
            (Some(bytes), None) => Ok(bytes.to_vec()),
            (Some(bytes), Some(read)) => read(bytes)
                .map(String::into_bytes)
                .ok_or(format!("the deserializer cannot read data of size {}", bytes.len())),
        };

        let field = |name: &&str| match *name {
            "timestamp" => Ok(format!("{timestamp_type:?}:{}", record.timestamp.0).into_bytes()),
            "partition" => Ok(format!("Partition:{}", partition.partition).into_bytes()),
            "offset" => Ok(format!("Offset:{}", record.offset).into_bytes()),
            // Kafka's script never passes these two to its formatter.
            "delivery" => Ok(b"Delivery:NOT_PRESENT".to_vec()),
            "epoch" => Ok(b"Epoch:NOT_PRESENT".to_vec()),
            "headers" if record.headers.is_empty() => Ok(b"NO_HEADERS".to_vec()),
            "headers" => {
                let pairs = record
                    .headers
                    .iter()
                    .map(|header| Ok([&header.key[..], b":", &bytes(&header.value, headers)?].concat()));
                pairs
                    .collect::<Result<Vec<_>, String>>()
                    .map(|pairs| pairs.join(self.headers_separator.as_bytes()))
            }
            "key" => bytes(&record.key, keys),
            _ => bytes(&record.value, values),
        };

        let mut line =
            self.printed.iter().map(field).collect::<Result<Vec<_>, _>>()?.join(self.separator.as_bytes());
        if !self.printed.is_empty() {
            line.extend(self.line_separator.as_bytes());
        }
        Ok(line)
    }
}
