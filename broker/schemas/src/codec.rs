//! Records in Confluent's wire format, to and from JSON text.

use std::fmt;

use crate::{Invalid, Language, Schema, SchemaType, avro, json, json_schema, protobuf};

/// The maximum size of a key or value that is encoded or decoded.
pub const RECORD_BYTES_MAX: usize = 8 << 20;

/// The maximum size of a decoded record. A few bytes can stand for many names and empty values.
pub(crate) const DECODED_BYTES_MAX: usize = 64 << 20;

/// The header that identifies the schema of a record's key, if the key itself does not.
pub const KEY_SCHEMA_HEADER: &str = "__key_schema_id";

/// The header that identifies the schema of a record's value, if the value itself does not.
pub const VALUE_SCHEMA_HEADER: &str = "__value_schema_id";

/// The magic byte and the id.
const ID_BYTES: usize = 5;

/// How a record names its schema.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum SchemaId {
    /// The id in one registry.
    Id(i32),
    /// The GUID, which is the same in every registry.
    Guid([u8; 16]),
}

impl fmt::Display for SchemaId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Id(id) => write!(formatter, "{id}"),
            Self::Guid(bytes) => bytes.iter().enumerate().try_for_each(|(index, byte)| {
                write!(formatter, "{}{byte:02x}", if [4, 6, 8, 10].contains(&index) { "-" } else { "" })
            }),
        }
    }
}

/// A key or value that names its schema.
#[derive(Clone, Copy, Debug)]
pub struct Framed<'a> {
    /// The schema that wrote the data.
    pub id: SchemaId,
    /// What follows the id in the header, if the id is in a header.
    header_rest: Option<&'a [u8]>,
    body: &'a [u8],
}

impl<'a> Framed<'a> {
    /// Reads the schema's id from the value of the schema header if there is one, and otherwise
    /// from the first five bytes of `data`. `None` if neither names a schema. Id 0 in the data names none:
    /// every small Long starts like that.
    pub fn new(data: &'a [u8], header: Option<&'a [u8]>) -> Option<Self> {
        if let Some((id, rest)) = header.and_then(split_id) {
            return Some(Self { id, header_rest: Some(rest), body: data });
        }
        let (id, body) = split_id(data).filter(|(id, _)| matches!(id, SchemaId::Id(1..)))?;
        Some(Self { id, header_rest: None, body })
    }

    /// Data that starts with id 0, for a caller that checks that the topic has such a schema.
    pub fn with_id_zero(data: &'a [u8]) -> Option<Self> {
        Some(Self { id: SchemaId::Id(0), header_rest: None, body: data.strip_prefix(&[0; ID_BYTES])? })
    }

    /// Whether the id is from a header, where it is no coincidence.
    pub fn is_named_by_header(&self) -> bool {
        self.header_rest.is_some()
    }

    /// The size of the key or value as it is stored.
    pub fn size(&self) -> usize {
        self.body.len() + if self.is_named_by_header() { 0 } else { ID_BYTES }
    }
}

fn split_id(bytes: &[u8]) -> Option<(SchemaId, &[u8])> {
    match bytes.split_first()? {
        (0, rest) => rest.split_first_chunk().map(|(id, rest)| (SchemaId::Id(i32::from_be_bytes(*id)), rest)),
        (1, rest) => rest.split_first_chunk().map(|(guid, rest)| (SchemaId::Guid(*guid), rest)),
        _ => None,
    }
}

/// Decodes the records of one schema to JSON.
#[derive(Debug)]
pub struct Decoder(Decoding);

#[derive(Debug)]
enum Decoding {
    Avro(avro::Avro),
    Json { title: Option<String> },
    Protobuf(protobuf::Messages),
}

impl Decoder {
    /// Fails for a Protobuf schema that cannot be compiled.
    pub fn new(schema: Schema) -> Result<Self, Invalid> {
        Ok(Self(match schema.0 {
            Language::Avro(schema) => Decoding::Avro(schema),
            Language::Json(schema) => Decoding::Json { title: schema.title().map(str::to_owned) },
            Language::Protobuf(schema) => Decoding::Protobuf(protobuf::Messages::new(&schema)?),
        }))
    }

    /// The data as JSON on one line. JSON data is not validated against its schema.
    pub fn decode(&self, framed: &Framed<'_>) -> Result<String, Invalid> {
        self.text(framed, /* writes_times */ false)
    }

    /// Like [`decode`](Self::decode), but Avro's dates and times are strings in ISO 8601.
    pub fn decode_readable(&self, framed: &Framed<'_>) -> Result<String, Invalid> {
        self.text(framed, /* writes_times */ true)
    }

    /// Whether `RecordNameStrategy` registers this schema under `name`.
    pub fn has_record(&self, name: &str) -> bool {
        match &self.0 {
            Decoding::Avro(schema) => schema.name() == name,
            Decoding::Json { title } => title.as_deref() == Some(name),
            Decoding::Protobuf(messages) => messages.has(name),
        }
    }

    /// The full name of the data's message, if the schema is Protobuf.
    pub fn message(&self, framed: &Framed<'_>) -> Option<String> {
        let Decoding::Protobuf(messages) = &self.0 else { return None };
        Some(messages.by_indexes(&mut framed.header_rest.unwrap_or(framed.body)).ok()?.full_name().to_owned())
    }

    fn text(&self, framed: &Framed<'_>, writes_times: bool) -> Result<String, Invalid> {
        let mut body = framed.body;
        check_size(body.len())?;
        match &self.0 {
            Decoding::Avro(schema) => schema.decode(body, writes_times),
            Decoding::Json { .. } => {
                let text = std::str::from_utf8(body)
                    .map_err(|_| Invalid::new("the JSON text is not valid UTF-8"))?;
                Ok(json::parse(text)?
                    .to_text(json::Style { numbers: json::Numbers::Decimal, sorts_keys: false }))
            }
            Decoding::Protobuf(messages) => {
                let message = match framed.header_rest {
                    Some(mut indexes) => messages.by_indexes(&mut indexes)?,
                    None => messages.by_indexes(&mut body)?,
                };
                protobuf::decode(message, body)
            }
        }
    }
}

/// Validates JSON against one schema, and encodes it.
#[derive(Debug)]
pub struct Encoder {
    /// The magic byte, the id and, for Protobuf, the message indexes.
    prefix: Vec<u8>,
    encoding: Encoding,
}

#[derive(Debug)]
enum Encoding {
    Avro(avro::Avro),
    Json(Box<jsonschema::Validator>, json_schema::JsonSchema),
    Protobuf(prost_reflect::MessageDescriptor),
}

impl Encoder {
    /// An encoder for the schema with this `id`. `message` names a Protobuf message, with or
    /// without its package; the default is the first one of the file.
    pub fn new(schema: Schema, id: i32, message: Option<&str>) -> Result<Self, Invalid> {
        if let Some(message) = message.filter(|_| schema.kind() != SchemaType::Protobuf) {
            let kind = schema.kind().name();
            return Err(Invalid::new(format!(
                "the message {message} was chosen, but the schema is {kind} and has no messages"
            )));
        }

        let mut prefix = [&[0][..], &id.to_be_bytes()].concat();
        let encoding = match schema.0 {
            Language::Avro(schema) => Encoding::Avro(schema),
            Language::Json(schema) => Encoding::Json(Box::new(schema.validator()?), schema),
            Language::Protobuf(schema) => {
                Encoding::Protobuf(protobuf::Messages::new(&schema)?.by_name(message, &mut prefix)?)
            }
        };
        Ok(Self { prefix, encoding })
    }

    /// Example JSON on one line, with optional fields unless they recur or make it too large.
    ///
    /// [`encode`](Self::encode) accepts it, unless the schema has no value within 48 levels and 1 MiB, or is a
    /// JSON schema whose conditions the example misses. It is then only something to start from.
    pub fn template(&self) -> String {
        let candidates: Vec<String> = match &self.encoding {
            Encoding::Avro(schema) => schema.templates().collect(),
            Encoding::Json(_, schema) => schema.templates(),
            Encoding::Protobuf(message) => protobuf::templates(message).collect(),
        };
        let accepted = candidates.iter().find(|text| self.encode(text).is_ok());
        accepted.or(candidates.first()).map_or("{}", String::as_str).to_owned()
    }

    /// Reads a string for an Avro decimal as its digits. In Avro's JSON encoding it holds the decimal's bytes.
    pub fn with_quoted_decimals(mut self) -> Self {
        if let Encoding::Avro(schema) = &mut self.encoding {
            schema.reads_quoted_decimals = true;
        }
        self
    }

    /// The key or value for this JSON text, with the schema's id in front.
    pub fn encode(&self, text: &str) -> Result<Vec<u8>, Invalid> {
        check_size(text.len())?;
        let value = json::parse(text)?;
        let mut out = self.prefix.clone();
        match &self.encoding {
            Encoding::Avro(schema) => schema.encode(&value, &mut out)?,
            Encoding::Json(validator, _) => {
                json_schema::check_value(validator, text)?;
                out.extend(text.trim().as_bytes());
            }
            Encoding::Protobuf(message) => protobuf::encode(message, text, &mut out)?,
        }
        Ok(out)
    }
}

pub(crate) fn check_size(bytes: usize) -> Result<(), Invalid> {
    if bytes > RECORD_BYTES_MAX {
        return Err(Invalid::new(format!(
            "the data is larger than {RECORD_BYTES_MAX} bytes, which is the limit with a schema"
        )));
    }
    Ok(())
}

/// Appends a zigzag varint, as Avro's integers and Protobuf's message indexes are written.
pub(crate) fn write_varint(value: i64, out: &mut Vec<u8>) {
    prost::encoding::encode_varint(((value << 1) ^ (value >> 63)).cast_unsigned(), out);
}

/// Reads a zigzag varint.
pub(crate) fn read_varint(input: &mut &[u8]) -> Result<i64, Invalid> {
    let zigzag = prost::encoding::decode_varint(input)
        .map_err(|_| Invalid::new("the data is truncated or has an invalid integer"))?;
    Ok((zigzag >> 1).cast_signed() ^ -(zigzag & 1).cast_signed())
}
