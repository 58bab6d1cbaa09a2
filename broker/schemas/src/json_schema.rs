//! JSON Schema, drafts 4 to 2020-12.
//!
//! Confluent's verdicts depend on how it groups keywords: each schema has one kind, and a schema
//! with keywords of several kinds is an `allOf` of them. The graph here has the same grouping.

mod compatibility;
mod content_model;
mod keywords;
mod load;
mod pattern;
mod references;
mod template;
mod validator;

use std::collections::{BTreeMap, BTreeSet};

pub(crate) use self::validator::check_value;
use crate::json::{self, Json, Numbers, Style};
use crate::{Dependency, Invalid, nesting};

/// An index into [`JsonSchema::nodes`].
type NodeId = usize;

/// A schema and its references, as a graph of subschemas.
#[derive(Debug)]
pub(crate) struct JsonSchema {
    /// The schema itself, then its references.
    documents: Vec<Document>,
    /// The first node is the root.
    nodes: Vec<Node>,
    /// The first invalid keyword or unresolved `$ref`. Only a new schema is refused for it.
    problem: Option<Invalid>,
}

#[derive(Debug)]
struct Document {
    /// The name of the reference; empty for the schema itself.
    name: String,
    json: Json,
}

#[derive(Debug, Default)]
struct Node {
    kind: Kind,
    has_default: bool,
    /// Kafka Connect marks bytes, whichever JSON type represents them.
    is_connect_bytes: bool,
}

#[derive(Debug, Default)]
enum Kind {
    /// Accepts every value.
    #[default]
    Empty,
    /// Accepts no value.
    False,
    Null,
    Boolean,
    String(Box<StringRules>),
    Number(Box<NumberRules>),
    Object(Box<ObjectRules>),
    Array(Box<ArrayRules>),
    /// The value, in a form in which equal values have equal text.
    Const(String),
    Enum(BTreeSet<String>),
    Combined(Criterion, Vec<NodeId>),
    Not(NodeId),
    /// `if`, `then` and `else`, which are not compared.
    Conditional(Vec<NodeId>),
    Reference(NodeId),
    /// A `$ref` to a meta-schema or to nothing.
    Unresolved(String),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Criterion {
    All,
    Any,
    One,
}

/// The values of keywords such as `maxLength` and `minimum`.
type Bounds = Vec<(&'static Bound, Option<f64>)>;

/// A keyword that limits a size or a number.
#[derive(Debug)]
struct Bound {
    keyword: &'static str,
    /// The start of the `errorType` of its changes.
    error_prefix: &'static str,
    is_upper: bool,
}

#[derive(Debug)]
struct StringRules {
    bounds: Bounds,
    pattern: Option<String>,
}

#[derive(Debug)]
struct NumberRules {
    bounds: Bounds,
    multiple_of: Option<f64>,
    is_integer: bool,
}

#[derive(Debug)]
struct ObjectRules {
    bounds: Bounds,
    properties: BTreeMap<String, NodeId>,
    pattern_properties: Vec<(String, NodeId)>,
    required: BTreeSet<String>,
    dependent_required: BTreeMap<String, BTreeSet<String>>,
    dependent_schemas: BTreeMap<String, NodeId>,
    rest: Rest,
    /// `propertyNames`, which is not compared.
    names: Option<NodeId>,
}

#[derive(Debug)]
struct ArrayRules {
    bounds: Bounds,
    items: Option<NodeId>,
    tuple: Vec<NodeId>,
    is_unique: bool,
    rest: Rest,
    /// `contains`, which is not compared.
    contains: Option<NodeId>,
}

/// What an object or tuple accepts beyond its listed members.
#[derive(Clone, Copy, Debug)]
struct Rest {
    additional: Additional,
    unevaluated: Option<NodeId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Additional {
    Allowed,
    Forbidden,
    Matching(NodeId),
}

impl JsonSchema {
    pub(crate) fn parse(text: &str, dependencies: &[Dependency<'_>]) -> Result<Self, Invalid> {
        let mut documents = vec![Document { name: String::new(), json: json::parse(text)? }];
        for dependency in dependencies {
            let json = json::parse(dependency.text).map_err(|error| error.in_reference(dependency.name))?;
            documents.push(Document { name: dependency.name.to_owned(), json });
        }
        let (nodes, problem) = load::load(&documents)?;
        nesting::check(nodes.len(), 0, &|id| nodes[id].kind.children())?;
        Ok(Self { documents, nodes, problem })
    }

    pub(crate) fn validate(&self) -> Result<(), Invalid> {
        self.check_keywords()?;
        let patterns = self.nodes.iter().flat_map(|node| match &node.kind {
            Kind::String(rules) => rules.pattern.iter().collect(),
            Kind::Object(rules) => rules.pattern_properties.iter().map(|(pattern, _)| pattern).collect(),
            _ => Vec::new(),
        });
        for text in patterns {
            pattern::check(text).map_err(|problem| Invalid::new(format!("the pattern {text:?} is not a regular expression for Java: {problem}; correct it, or escape the character")))?;
        }
        Ok(())
    }

    fn check_keywords(&self) -> Result<(), Invalid> {
        self.problem.clone().map_or(Ok(()), Err)
    }

    /// The text after a pass through a library that reads fractions as doubles.
    pub(crate) fn print_with_doubles(&self, sorts_keys: bool) -> String {
        self.documents[0].json.to_text(Style { numbers: Numbers::Double, sorts_keys })
    }

    pub(crate) fn print(&self, sorts_keys: bool) -> String {
        self.documents[0].json.to_text(Style { numbers: Numbers::Decimal, sorts_keys })
    }
}

impl Kind {
    fn children(&self) -> Vec<NodeId> {
        match self {
            Self::Combined(_, children) | Self::Conditional(children) => children.clone(),
            Self::Not(child) | Self::Reference(child) => vec![*child],
            Self::Object(object) => {
                let named = object.properties.values().chain(object.dependent_schemas.values()).copied();
                let patterns = object.pattern_properties.iter().map(|&(_, child)| child);
                named.chain(patterns).chain(object.rest.children()).chain(object.names).collect()
            }
            Self::Array(array) => {
                let listed = array.tuple.iter().copied().chain(array.items);
                listed.chain(array.rest.children()).chain(array.contains).collect()
            }
            _ => Vec::new(),
        }
    }
}

impl Rest {
    fn children(self) -> impl Iterator<Item = NodeId> {
        let additional = if let Additional::Matching(child) = self.additional { Some(child) } else { None };
        additional.into_iter().chain(self.unevaluated)
    }
}

impl Criterion {
    fn keyword(self) -> &'static str {
        match self {
            Self::All => "allOf",
            Self::Any => "anyOf",
            Self::One => "oneOf",
        }
    }
}

/// Whether a document declares draft 2019-09 or 2020-12. Without `$schema`, it is draft 7.
fn is_modern(document: &Json) -> bool {
    let dialect = document.as_object().and_then(|object| object.text("$schema"));
    dialect.is_some_and(|uri| uri.contains("/draft/2019-09/") || uri.contains("/draft/2020-12/"))
}
