//! Protobuf messages to and from their standard JSON mapping, and the indexes that name a message.

use std::io;

use prost::Message;
use prost_reflect::{
    Cardinality, DynamicMessage, FileDescriptor, MessageDescriptor, ReflectMessage, SerializeOptions, Value,
};
use serde_json::ser::Formatter;

use super::{Protobuf, ROOT_NAME};
use crate::Invalid;
use crate::codec::{DECODED_BYTES_MAX, read_varint, write_varint};

/// The maximum nesting of a decoded message. The decoder's own limit starts anew in each `Any`.
const JSON_DEPTH_MAX: usize = 64;

/// The messages of a compiled file.
#[derive(Debug)]
pub(crate) struct Messages(FileDescriptor);

impl Messages {
    pub(crate) fn new(schema: &Protobuf) -> Result<Self, Invalid> {
        let file =
            schema.link_for_records()?.get_file_by_name(ROOT_NAME).filter(|file| file.messages().len() > 0);
        file.map(Self).ok_or_else(|| Invalid::new("the Protobuf schema defines no message"))
    }

    /// Whether the file defines a message with this full name.
    pub(crate) fn has(&self, name: &str) -> bool {
        self.0.parent_pool().get_message_by_name(name).is_some_and(|message| message.parent_file() == self.0)
    }

    /// Reads message indexes: their number, then the position of the message at each level. A
    /// single zero stands for the first message.
    pub(crate) fn by_indexes(&self, input: &mut &[u8]) -> Result<MessageDescriptor, Invalid> {
        let count = read_varint(input)?;
        let mut message = if count == 0 { self.0.messages().next() } else { None };
        for _ in 0..count {
            let index = usize::try_from(read_varint(input)?).unwrap_or(usize::MAX);
            message = match &message {
                Some(outer) => outer.child_messages().nth(index),
                None => self.0.messages().nth(index),
            };
            if message.is_none() {
                break;
            }
        }

        message.ok_or_else(|| {
            Invalid::new("the message indexes of the data name no message of the Protobuf schema")
        })
    }

    /// Finds a message, by default the first, and appends its indexes.
    pub(crate) fn by_name(
        &self,
        name: Option<&str>,
        out: &mut Vec<u8>,
    ) -> Result<MessageDescriptor, Invalid> {
        let named = |name: &str| {
            let names = [format!("{}.{name}", self.0.package_name()), name.to_owned()];
            let mut found = names.iter().filter_map(|name| self.0.parent_pool().get_message_by_name(name));
            found.find(|message| message.parent_file() == self.0)
        };
        let message = name.map_or_else(|| self.0.messages().next(), named).ok_or_else(|| {
            let known: Vec<_> = self.0.messages().map(|message| message.name().to_owned()).collect();
            Invalid::new(format!(
                "the schema has no message {}; it has {}",
                name.unwrap_or_default(),
                known.join(", ")
            ))
        })?;

        // The path alternates between a field number of the descriptor and an index.
        let indexes: Vec<_> =
            message.path().iter().skip(1).step_by(2).map(|&index| i64::from(index)).collect();
        if indexes != [0] {
            write_varint(indexes.len() as i64, out);
        }

        indexes.into_iter().for_each(|index| write_varint(index, out));
        Ok(message)
    }
}

/// The message as JSON, with the fields that have their default value.
pub(crate) fn decode(described: MessageDescriptor, bytes: &[u8]) -> Result<String, Invalid> {
    let name = described.full_name().to_owned();
    let invalid =
        |error: &dyn std::error::Error| Invalid::new(format!("the data is not a valid {name}: {error}"));
    let message = DynamicMessage::decode(described, bytes).map_err(|error| invalid(&error))?;
    let mut serializer = serde_json::Serializer::with_formatter(LimitedText(Vec::new()), LimitedDepth(0));
    let options = SerializeOptions::new().skip_default_fields(false);
    message.serialize_with_options(&mut serializer, &options).map_err(|error| invalid(&error))?;
    String::from_utf8(serializer.into_inner().0).map_err(|error| invalid(&error))
}

pub(crate) fn encode(described: &MessageDescriptor, text: &str, out: &mut Vec<u8>) -> Result<(), Invalid> {
    let message =
        DynamicMessage::deserialize(described.clone(), &mut serde_json::Deserializer::from_str(text))
            .map_err(|error| {
                Invalid::new(format!("the value is not a valid {}: {error}", described.full_name()))
            })?;
    check_required(&message)?;
    out.extend(message.encode_to_vec());
    Ok(())
}

fn check_required(message: &DynamicMessage) -> Result<(), Invalid> {
    let described = message.descriptor();
    let mut required = described.fields().filter(|field| field.cardinality() == Cardinality::Required);
    if let Some(field) = required.find(|field| !message.has_field(field)) {
        return Err(Invalid::new(format!("the required field {} is missing", field.full_name())));
    }
    for (_, value) in message.fields() {
        let values = value.as_list().unwrap_or(std::slice::from_ref(value)).iter();
        let entries = value.as_map().into_iter().flat_map(|map| map.values());
        values.chain(entries).filter_map(Value::as_message).try_for_each(check_required)?;
    }
    Ok(())
}

struct LimitedText(Vec<u8>);

impl io::Write for LimitedText {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.0.len() > DECODED_BYTES_MAX {
            return Err(io::Error::other(format!("it exceeds {DECODED_BYTES_MAX} bytes as JSON")));
        }
        self.0.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

struct LimitedDepth(usize);

impl Formatter for LimitedDepth {
    fn begin_object<W: ?Sized + io::Write>(&mut self, writer: &mut W) -> io::Result<()> {
        self.0 += 1;
        if self.0 > JSON_DEPTH_MAX {
            return Err(io::Error::other(format!("it is nested more than {JSON_DEPTH_MAX} levels deep")));
        }
        writer.write_all(b"{")
    }

    fn end_object<W: ?Sized + io::Write>(&mut self, writer: &mut W) -> io::Result<()> {
        self.0 -= 1;
        writer.write_all(b"}")
    }
}
