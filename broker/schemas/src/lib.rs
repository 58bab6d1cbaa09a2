//! Avro, JSON Schema and Protobuf: parsing, canonical forms, compatibility, and records as JSON.
//!
//! Canonical forms and compatibility verdicts follow Confluent's schema registry. The crate uses no
//! network, disk or clock, and bounds the size, the nesting and the work of every input.

mod avro;
mod codec;
mod comparable;
mod comparison;
pub mod fuzzing;
mod json;
mod json_schema;
mod nesting;
mod protobuf;
mod template;

pub use codec::{
    Decoder, Encoder, Framed, KEY_SCHEMA_HEADER, RECORD_BYTES_MAX, SchemaId, VALUE_SCHEMA_HEADER,
};
pub use comparable::Rewrite;

/// The maximum size of a schema's text.
pub const TEXT_BYTES_MAX: usize = 1 << 20;

/// The maximum nesting of a schema or record: of its JSON text, and of its types when names and
/// `$ref`s are followed.
pub const NESTING_MAX: usize = 256;

/// The maximum number of references of a schema, including indirect ones.
pub const DEPENDENCIES_MAX: usize = 1000;

/// The maximum total size of the references of a schema, including indirect ones.
pub const DEPENDENCY_BYTES_MAX: usize = 8 << 20;

/// A schema language.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum SchemaType {
    /// Apache Avro, which the registry assumes if a request names no type.
    #[default]
    Avro,
    /// JSON Schema, drafts 4 to 2020-12.
    Json,
    /// Protocol Buffers, `proto2` and `proto3`.
    Protobuf,
}

impl SchemaType {
    /// The name in the registry's API.
    pub fn name(self) -> &'static str {
        match self {
            Self::Avro => "AVRO",
            Self::Json => "JSON",
            Self::Protobuf => "PROTOBUF",
        }
    }

    /// The type with exactly this name in the registry's API.
    pub fn from_name(name: &str) -> Option<Self> {
        [Self::Avro, Self::Json, Self::Protobuf].into_iter().find(|kind| kind.name() == name)
    }
}

/// A schema that another schema refers to.
#[derive(Clone, Copy, Debug)]
pub struct Dependency<'a> {
    /// The name of the reference: an Avro type name, a `$ref` or the path of an import.
    pub name: &'a str,
    /// The text of the referenced schema.
    pub text: &'a str,
}

/// What is wrong with a schema or record, and where.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Invalid(String);

impl Invalid {
    /// Messages quote the input, so their length is limited.
    fn new(message: impl AsRef<str>) -> Self {
        Self(shorten(message.as_ref(), 1000))
    }

    fn in_reference(self, name: &str) -> Self {
        Self::new(format!("the reference {name} is invalid: {self}"))
    }

    fn too_deep(what: &str) -> Self {
        Self::new(format!("{what} nested more than {NESTING_MAX} levels deep; use a flatter structure"))
    }
}

/// Replaces the middle of a text that is longer than `bytes_max` with an ellipsis.
fn shorten(text: &str, bytes_max: usize) -> String {
    if text.len() <= bytes_max {
        return text.to_owned();
    }
    let head = text.floor_char_boundary(bytes_max / 2);
    let tail = text.ceil_char_boundary(text.len() - bytes_max / 2);
    format!("{}...{}", &text[..head], &text[tail..])
}

/// A parsed schema, together with the schemas that it refers to.
#[derive(Debug)]
pub struct Schema(Language);

#[derive(Debug)]
enum Language {
    Avro(avro::Avro),
    Json(json_schema::JsonSchema),
    Protobuf(protobuf::Protobuf),
}

impl Schema {
    /// Parses a schema, leniently enough for everything that a registry has stored.
    ///
    /// `dependencies` are all direct and indirect references, each before the schemas that use it.
    pub fn parse(kind: SchemaType, text: &str, dependencies: &[Dependency<'_>]) -> Result<Self, Invalid> {
        check_sizes(text, dependencies)?;
        Ok(Self(match kind {
            SchemaType::Avro => Language::Avro(avro::Avro::parse(text, dependencies)?),
            SchemaType::Json => Language::Json(json_schema::JsonSchema::parse(text, dependencies)?),
            SchemaType::Protobuf => Language::Protobuf(protobuf::Protobuf::parse(text, dependencies)?),
        }))
    }

    /// Applies the further checks that a new schema must pass.
    pub fn validate(&self) -> Result<(), Invalid> {
        match &self.0 {
            Language::Avro(schema) => schema.validate()?,
            Language::Json(schema) => schema.validate()?,
            Language::Protobuf(schema) => schema.validate()?,
        }
        // The stored text can be longer than the request's, and must be readable again.
        check_sizes(&self.canonical(), &[])?;
        check_sizes(&self.normalized(), &[])
    }

    /// The language of the schema.
    pub fn kind(&self) -> SchemaType {
        match &self.0 {
            Language::Avro(_) => SchemaType::Avro,
            Language::Json(_) => SchemaType::Json,
            Language::Protobuf(_) => SchemaType::Protobuf,
        }
    }

    /// The text that the registry stores and returns. Parsing it gives the same text again.
    pub fn canonical(&self) -> String {
        match &self.0 {
            Language::Avro(schema) => schema.print(avro::Form::Canonical),
            Language::Json(schema) => schema.print(/* sorts_keys */ false),
            Language::Protobuf(schema) => schema.canonical(),
        }
    }

    /// The text for `?normalize=true`, without differences in order that have no meaning.
    pub fn normalized(&self) -> String {
        match &self.0 {
            Language::Avro(schema) => schema.print(avro::Form::Normalized),
            Language::Json(schema) => schema.print(/* sorts_keys */ true),
            Language::Protobuf(schema) => schema.normalized(),
        }
    }

    /// Whether this is a descriptor whose records would name other messages under `stored`, a text that compares as equal.
    pub fn is_misread_by(&self, stored: &str) -> bool {
        matches!(&self.0, Language::Protobuf(schema) if schema.is_descriptor_with_groups() && !schema.has_same_indexes(stored))
    }

    /// The text for `?format=`: `resolved` for Avro, `serialized` for Protobuf. `None` if the
    /// format does not apply to this schema.
    pub fn formatted(&self, format: &str) -> Option<String> {
        match (&self.0, format.to_ascii_lowercase().as_str()) {
            (Language::Avro(schema), "resolved") => Some(schema.print(avro::Form::Resolved)),
            (Language::Protobuf(schema), "serialized") => Some(schema.serialized()),
            _ => None,
        }
    }

    /// Why this schema cannot read what `writer` wrote; empty if it can. At most 100 messages,
    /// which call this schema "new" if `is_reader_new` and "old" otherwise.
    pub fn incompatibilities(&self, writer: &Schema, is_reader_new: bool) -> Vec<String> {
        let ages = comparison::Ages::new(is_reader_new);
        match (&self.0, &writer.0) {
            (Language::Avro(reader), Language::Avro(writer)) => reader.incompatibilities(writer, ages),
            (Language::Json(reader), Language::Json(writer)) => reader.incompatibilities(writer, ages),
            (Language::Protobuf(reader), Language::Protobuf(writer)) => {
                reader.incompatibilities(writer, ages)
            }
            _ => {
                let reader = self.kind().name();
                let writer = writer.kind().name();
                let description =
                    format!("The type of {{reader}} is {reader}, and that of {{writer}} is {writer}");
                vec![ages.message("SCHEMA_TYPE_CHANGED", &description, None)]
            }
        }
    }
}

fn check_sizes(text: &str, dependencies: &[Dependency<'_>]) -> Result<(), Invalid> {
    if text.len() > TEXT_BYTES_MAX {
        return Err(Invalid::new(format!(
            "the schema has {} bytes, and the limit is {TEXT_BYTES_MAX}; move parts of it into references",
            text.len()
        )));
    }

    let bytes: usize = dependencies.iter().map(|dependency| dependency.text.len()).sum();
    if dependencies.len() > DEPENDENCIES_MAX || bytes > DEPENDENCY_BYTES_MAX {
        return Err(Invalid::new(format!(
            "the schema has {} references with {bytes} bytes, and the limits are {DEPENDENCIES_MAX} \
             references and {DEPENDENCY_BYTES_MAX} bytes; remove some",
            dependencies.len()
        )));
    }
    Ok(())
}
