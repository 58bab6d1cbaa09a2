//! Validates values against a schema.

use std::error::Error;
use std::sync::Arc;

use jsonschema::{Draft, Retrieve, Uri, Validator};
use serde_json::Value;

use super::{Document, JsonSchema, Kind, NodeId};
use crate::json::{Numbers, Style};
use crate::{Invalid, NESTING_MAX};

/// The maximum number of subschemas that apply to one value. `allOf` and `$ref` can double it with
/// each level.
const EXPANSION_MAX: usize = 100_000;

/// Each repair compiles the schema again.
const REPAIRS_MAX: usize = 200;

impl JsonSchema {
    pub(crate) fn validator(&self) -> Result<Validator, Invalid> {
        self.check_keywords()?;
        let mut expansions = vec![None; self.nodes.len()];
        if (0..self.nodes.len()).any(|id| self.expansion(id, 0, &mut expansions) > EXPANSION_MAX) {
            return Err(Invalid::new(format!(
                "the JSON schema applies more than {EXPANSION_MAX} subschemas to one value, or a $ref leads \
                 back to itself; simplify its allOf, anyOf, oneOf and $ref"
            )));
        }

        let mut root = value(&self.documents[0])?;
        let references =
            self.documents[1..].iter().map(|document| Ok((document.name.clone(), value(document)?)));
        let references = References(references.collect::<Result<_, Invalid>>()?);
        let mut draft = match Draft::Draft7.detect(&root) {
            known @ (Draft::Draft4 | Draft::Draft6 | Draft::Draft201909 | Draft::Draft202012) => known,
            _ => Draft::Draft7,
        };
        if let Some(object) = root.as_object_mut() {
            object.remove("$schema");
        }

        let mut repairs = 0..REPAIRS_MAX;
        loop {
            let options = jsonschema::options().with_draft(draft).with_retriever(references.clone());
            let error = match options.build(&root) {
                Ok(validator) => return Ok(validator),
                Err(error) => error,
            };
            let path = error.instance_path().to_string();

            if repairs.next().and_then(|_| repair(&mut root, &path, &mut draft)).is_none() {
                let path = path.trim_start_matches('/');
                return Err(Invalid::new(format!(
                    "the JSON schema cannot be compiled at /{path}: {error}; register a corrected version"
                )));
            }
        }
    }

    fn expansion(&self, id: NodeId, depth: usize, known: &mut [Option<usize>]) -> usize {
        let kind = &self.nodes[id].kind;
        let children = match (known[id], kind) {
            (Some(size), _) => return size,
            _ if depth > NESTING_MAX => return usize::MAX,
            (_, Kind::Object(object)) => object.dependent_schemas.values().copied().collect(),
            (_, Kind::Array(_)) => Vec::new(),
            _ => kind.children(),
        };
        known[id] = Some(usize::MAX);

        let size = children
            .into_iter()
            .fold(1, |size: usize, child| size.saturating_add(self.expansion(child, depth + 1, known)));
        known[id] = Some(size);
        size
    }
}

/// Rewrites the keyword at `path` if the specification forbids it, but registries accept it and its meaning is clear.
fn repair(root: &mut Value, path: &str, draft: &mut Draft) -> Option<()> {
    let (parent, keyword) = path.rsplit_once('/')?;
    let object = root.pointer_mut(parent)?.as_object_mut()?;
    match (keyword, object.get_mut(keyword)?) {
        ("title" | "description" | "examples" | "$comment", _) => object.remove(keyword).map(drop),
        ("required", Value::Array(names)) if names.is_empty() => object.remove(keyword).map(drop),
        ("exclusiveMinimum" | "exclusiveMaximum", Value::Bool(_)) => {
            (std::mem::replace(draft, Draft::Draft4) != Draft::Draft4).then_some(())
        }
        // In `[\w-.]`, Java and Python read the hyphen as itself.
        ("pattern", Value::String(pattern)) => {
            let escape =
                |text: String, class| text.replace(&format!("\\{class}-"), &format!("\\{class}\\x2d"));
            let escaped = "wdsWDS".chars().fold(pattern.clone(), escape);
            (std::mem::replace(pattern, escaped) != *pattern).then_some(())
        }
        _ => None,
    }
}

fn value(document: &Document) -> Result<Value, Invalid> {
    let text = document.json.to_text(Style { numbers: Numbers::Decimal, sorts_keys: false });
    serde_json::from_str(&text)
        .map_err(|error| Invalid::new(format!("the JSON schema cannot be compiled: {error}")))
}

/// The only source of other documents: the schema's references, by name.
#[derive(Clone)]
struct References(Arc<[(String, Value)]>);

impl Retrieve for References {
    fn retrieve(&self, uri: &Uri<String>) -> Result<Value, Box<dyn Error + Send + Sync>> {
        let uri = uri.as_str();
        let matching = self.0.iter().filter(|(name, document)| {
            let before = uri.strip_suffix(name.trim_start_matches(['.', '/']));
            before.is_some_and(|before| before.is_empty() || before.ends_with('/')) || document["$id"] == uri
        });
        let best = matching.max_by_key(|(name, _)| name.len());
        best.map(|(_, document)| document.clone())
            .ok_or_else(|| "the schema has no reference of this name".into())
    }
}

/// Checks JSON text against a schema.
pub(crate) fn check_value(validator: &Validator, text: &str) -> Result<(), Invalid> {
    let value: Value =
        serde_json::from_str(text).map_err(|error| Invalid::new(format!("invalid JSON: {error}")))?;
    validator.validate(&value).map_err(|error| {
        let path = error.instance_path().to_string();
        Invalid::new(format!("the value at /{} violates the schema: {error}", path.trim_start_matches('/')))
    })
}
