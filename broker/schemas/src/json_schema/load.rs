//! Builds the graph of subschemas that the root reaches, from a work list and without recursion.

use std::collections::{HashMap, HashSet, VecDeque};
use std::rc::Rc;

use super::references::{self, Index, Located};
use super::{Criterion, Document, Kind, Node, NodeId, is_modern};
use crate::json::{Json, Numbers, Object, Style};
use crate::{Invalid, shorten};

const NODES_MAX: usize = 200_000;

const TYPES: [&str; 7] = ["array", "boolean", "integer", "null", "number", "object", "string"];

/// The keywords that imply a type in a schema that does not declare it.
const IMPLIED_TYPES: [(&str, &[&str]); 4] = [
    ("array", &["items", "additionalItems", "minItems", "maxItems", "uniqueItems", "contains"]),
    (
        "object",
        &[
            "properties",
            "required",
            "minProperties",
            "maxProperties",
            "dependencies",
            "patternProperties",
            "additionalProperties",
            "propertyNames",
        ],
    ),
    ("number", &["minimum", "maximum", "multipleOf", "exclusiveMinimum", "exclusiveMaximum"]),
    ("string", &["minLength", "maxLength", "pattern", "format"]),
];
const MODERN_IMPLIED_TYPES: [(&str, &[&str]); 2] = [
    ("array", &["prefixItems", "unevaluatedItems"]),
    ("object", &["dependentRequired", "dependentSchemas", "unevaluatedProperties"]),
];

const BY_VALUE: Style = Style { numbers: Numbers::ByValue, sorts_keys: true };

/// The nodes, of which the first is the root, and the first problem that was found.
pub(super) fn load(documents: &[Document]) -> Result<(Vec<Node>, Option<Invalid>), Invalid> {
    let mut loader = Loader {
        documents,
        index: Index::new(documents)?,
        nodes: Vec::new(),
        ids: HashMap::new(),
        pending: VecDeque::new(),
        document: 0,
        is_modern: false,
        path: "".into(),
        problem: None,
    };
    loader.enqueue((&documents[0].json, 0), "#");

    while let Some((id, (json, document), path)) = loader.pending.pop_front() {
        if loader.nodes.len() > NODES_MAX {
            return Err(Invalid::new(format!(
                "the schema has more than {NODES_MAX} subschemas; simplify it"
            )));
        }
        loader.document = document;
        loader.path = path;
        loader.is_modern = is_modern(&documents[0].json) || is_modern(&documents[document].json);
        loader.nodes[id] = loader.node(json);
    }
    Ok((loader.nodes, loader.problem))
}

pub(super) struct Loader<'a> {
    documents: &'a [Document],
    index: Index<'a>,
    nodes: Vec<Node>,
    ids: HashMap<*const Json, NodeId>,
    pending: VecDeque<(NodeId, Located<'a>, Rc<str>)>,
    /// The document, dialect and path of the subschema that is being loaded.
    document: usize,
    pub(super) is_modern: bool,
    path: Rc<str>,
    problem: Option<Invalid>,
}

impl<'a> Loader<'a> {
    fn enqueue(&mut self, located: Located<'a>, path: &str) -> NodeId {
        *self.ids.entry(located.0).or_insert_with(|| {
            self.pending.push_back((self.nodes.len(), located, shorten(path, 200).into()));
            self.nodes.push(Node::default());
            self.nodes.len() - 1
        })
    }

    /// The node of a subschema of the current schema.
    pub(super) fn child(&mut self, json: &'a Json, segment: impl std::fmt::Display) -> NodeId {
        self.enqueue((json, self.document), &format!("{}/{segment}", self.path))
    }

    fn add(&mut self, kind: Kind) -> NodeId {
        self.nodes.push(Node { kind, ..Node::default() });
        self.nodes.len() - 1
    }

    fn report(&mut self, message: impl FnOnce(&str) -> String) {
        if self.problem.is_none() {
            let problem = Invalid::new(message(&self.path));
            let name = &self.documents[self.document].name;
            self.problem = Some(if self.document == 0 { problem } else { problem.in_reference(name) });
        }
    }

    /// The value of a keyword. One that `read` refuses is reported, and treated as absent.
    pub(super) fn keyword<T>(
        &mut self,
        object: &'a Object,
        keyword: &str,
        expected: &str,
        read: impl FnOnce(&'a Json) -> Option<T>,
    ) -> Option<T> {
        let json = object.get(keyword)?;
        let value = read(json);
        if value.is_none() {
            self.report(|path| {
                format!("\"{keyword}\" at {path} must be {expected}, but is {}", json.brief())
            });
        }
        value
    }

    fn node(&mut self, json: &'a Json) -> Node {
        let Json::Object(object) = json else {
            if !matches!(json, Json::Bool(_)) {
                self.report(|path| {
                    format!("the schema at {path} must be an object or a boolean, but is {}", json.brief())
                });
            }
            return Node {
                kind: if *json == Json::Bool(false) { Kind::False } else { Kind::Empty },
                ..Node::default()
            };
        };

        let mut kinds: Vec<Kind> = self.reference(object).into_iter().collect();
        // Before 2019-09, the keywords beside a `$ref` have no effect.
        if kinds.is_empty() || self.is_modern {
            self.applicators(object, &mut kinds);
            self.types(object, &mut kinds);
        }

        let kind = match kinds.len() {
            0 | 1 => kinds.pop().unwrap_or_default(),
            _ => Kind::Combined(Criterion::All, kinds.into_iter().map(|kind| self.add(kind)).collect()),
        };
        Node {
            kind,
            has_default: object.get("default").is_some(),
            is_connect_bytes: object.text("connect.type") == Some("bytes"),
        }
    }

    fn reference(&mut self, object: &'a Object) -> Option<Kind> {
        self.keyword(object, "$ref", "a string", Json::as_str);
        let reference = references::reference(object)?.as_str()?;
        if let Some(target) = self.index.resolve(object, reference) {
            return Some(Kind::Reference(self.enqueue(target, reference)));
        }

        if !reference.split_once("://").is_some_and(|(_, rest)| rest.starts_with("json-schema.org/")) {
            self.report(|path| {
                format!(
                    "the $ref \"{reference}\" at {path} is not in the schema or its references, and is \
                     never fetched; correct it, or register that schema and add a reference to it"
                )
            });
        }

        Some(Kind::Unresolved(reference.to_owned()))
    }

    fn applicators(&mut self, object: &'a Object, kinds: &mut Vec<Kind>) {
        if let Some(values) = self.keyword(object, "enum", "an array", Json::as_array) {
            kinds.push(Kind::Enum(values.iter().map(|value| value.to_text(BY_VALUE)).collect()));
        }

        for criterion in [Criterion::All, Criterion::Any, Criterion::One] {
            let keyword = criterion.keyword();
            let Some(items) = self.keyword(object, keyword, "an array of schemas", Json::as_array) else {
                continue;
            };
            // A repeated branch counts once. Only flat ones are compared, which takes linear time.
            let mut seen = HashSet::new();
            let branches = items.iter().enumerate().filter(|&(_, item)| !is_flat(item) || seen.insert(item));
            let branches = branches.map(|(index, item)| self.child(item, format_args!("{keyword}/{index}")));
            kinds.push(Kind::Combined(criterion, branches.collect()));
        }

        kinds.extend(object.get("not").map(|json| Kind::Not(self.child(json, "not"))));
        kinds.extend(object.get("const").map(|value| Kind::Const(value.to_text(BY_VALUE))));
        let conditions: Vec<_> =
            ["if", "then", "else"].iter().filter_map(|key| Some(self.child(object.get(key)?, key))).collect();
        if !conditions.is_empty() {
            kinds.push(Kind::Conditional(conditions));
        }
    }

    fn types(&mut self, object: &'a Object, kinds: &mut Vec<Kind>) {
        let expected = "array, boolean, integer, null, number, object or string, or an array of these names";
        let declared = self.keyword(object, "type", expected, |json| {
            let names = json.as_array().unwrap_or(std::slice::from_ref(json)).iter();
            let mut names: Vec<_> =
                names.map(|name| name.as_str().filter(|name| TYPES.contains(name))).collect::<Option<_>>()?;
            let mut seen = HashSet::new();
            names.retain(|&name| seen.insert(name));
            Some((names, json.as_array().is_some()))
        });

        let (names, is_list) = declared.unwrap_or_default();
        let typed: Vec<_> = names.iter().map(|name| self.typed(name, object)).collect();
        if is_list {
            kinds
                .push(Kind::Combined(Criterion::Any, typed.into_iter().map(|kind| self.add(kind)).collect()));
        } else {
            kinds.extend(typed);
        }

        for (name, keywords) in IMPLIED_TYPES {
            let modern = MODERN_IMPLIED_TYPES.iter().filter(|(other, _)| self.is_modern && *other == name);
            let mut keywords = keywords.iter().chain(modern.flat_map(|(_, keywords)| *keywords));
            let is_declared = names.contains(&name) || (name == "number" && names.contains(&"integer"));
            if !is_declared && keywords.any(|keyword| object.get(keyword).is_some()) {
                kinds.push(self.typed(name, object));
            }
        }
    }
}

fn is_flat(json: &Json) -> bool {
    let is_scalar = |json: &Json| !matches!(json, Json::Array(_) | Json::Object(_));
    json.as_object().map_or(is_scalar(json), |object| object.iter().all(|(_, value)| is_scalar(value)))
}
