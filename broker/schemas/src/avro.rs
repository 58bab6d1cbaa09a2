//! Avro schemas, with the behaviour of Avro's Java library.

mod compatibility;
mod decimal;
mod decode;
mod encode;
mod parse;
mod print;
mod template;
mod temporal;
mod validate;

use std::collections::HashMap;
use std::sync::Arc;

pub(crate) use print::Form;

use crate::json::{Json, Object};

/// An index into [`Avro::types`].
type TypeId = usize;

/// The maximum length of a full name. Every type repeats the name of its namespace.
const NAME_BYTES_MAX: usize = 1000;

/// A schema and its references, as a graph of types.
#[derive(Debug)]
pub(crate) struct Avro {
    types: Vec<Type>,
    root: TypeId,
    /// The types before this one are defined by references.
    first_own: TypeId,
    pub(crate) reads_quoted_decimals: bool,
}

#[derive(Debug)]
struct Type {
    shape: Shape,
    /// Set for records, enums and fixed types.
    naming: Option<Box<Naming>>,
    /// Attributes that Avro does not define, and logical types.
    properties: Object,
}

#[derive(Debug)]
enum Shape {
    Primitive(Primitive),
    Array(TypeId),
    Map(TypeId),
    Union(Vec<TypeId>),
    Record(Box<Record>),
    Enum(Box<Enum>),
    Fixed(usize),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Primitive {
    Null,
    Boolean,
    Int,
    Long,
    Float,
    Double,
    Bytes,
    String,
}

#[derive(Debug)]
struct Naming {
    name: Name,
    doc: Option<String>,
    aliases: Vec<Name>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
struct Name {
    /// Empty for the null namespace.
    namespace: Arc<str>,
    simple: String,
}

#[derive(Debug)]
struct Record {
    is_error: bool,
    fields: Vec<Field>,
    positions: HashMap<String, usize>,
}

#[derive(Debug)]
struct Field {
    name: String,
    type_id: TypeId,
    doc: Option<String>,
    default: Option<Json>,
    /// `None` for the default order, ascending.
    order: Option<&'static str>,
    aliases: Vec<String>,
    properties: Object,
}

#[derive(Debug)]
struct Enum {
    symbols: Vec<String>,
    positions: HashMap<String, usize>,
    default: Option<String>,
}

impl Avro {
    /// The full name of the schema's type.
    pub(crate) fn name(&self) -> String {
        self.types[self.root].label()
    }
}

impl Primitive {
    const NAMES: [(&str, Self); 8] = [
        ("null", Self::Null),
        ("boolean", Self::Boolean),
        ("int", Self::Int),
        ("long", Self::Long),
        ("float", Self::Float),
        ("double", Self::Double),
        ("bytes", Self::Bytes),
        ("string", Self::String),
    ];

    fn from_name(name: &str) -> Option<Self> {
        Self::NAMES.iter().find(|(known, _)| *known == name).map(|&(_, primitive)| primitive)
    }

    fn name(self) -> &'static str {
        Self::NAMES[self as usize].0
    }
}

impl Name {
    /// A name with a dot has its own namespace; any other is in `namespace`.
    fn new(text: &str, namespace: &Arc<str>) -> Self {
        match text.rsplit_once('.') {
            Some((namespace, simple)) => Self { namespace: namespace.into(), simple: simple.to_owned() },
            None => Self { namespace: Arc::clone(namespace), simple: text.to_owned() },
        }
    }
}

impl std::fmt::Display for Name {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let dot = if self.namespace.is_empty() { "" } else { "." };
        write!(formatter, "{}{dot}{}", self.namespace, self.simple)
    }
}

impl Type {
    /// The value of `type` in a definition, or `union`.
    fn keyword(&self) -> &'static str {
        match &self.shape {
            Shape::Primitive(primitive) => primitive.name(),
            Shape::Array(_) => "array",
            Shape::Map(_) => "map",
            Shape::Union(_) => "union",
            Shape::Record(_) => "record",
            Shape::Enum(_) => "enum",
            Shape::Fixed(_) => "fixed",
        }
    }

    /// What distinguishes the type from the other branches of a union.
    fn label(&self) -> String {
        self.naming.as_ref().map_or_else(|| self.keyword().to_owned(), |naming| naming.name.to_string())
    }

    fn children(&self) -> Vec<TypeId> {
        match &self.shape {
            Shape::Array(child) | Shape::Map(child) => vec![*child],
            Shape::Union(branches) => branches.clone(),
            Shape::Record(record) => record.fields.iter().map(|field| field.type_id).collect(),
            Shape::Primitive(_) | Shape::Enum(_) | Shape::Fixed(_) => Vec::new(),
        }
    }
}
