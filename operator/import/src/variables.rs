//! Flux's `${VARIABLE}`s. They stay in the result, and get stand-ins only while it is validated.

use std::collections::BTreeSet;

use serde_json::Value;

/// The keys of the result whose values are integers.
pub(crate) const INTEGER_KEYS: [&str; 5] = ["nodePort", "partitions", "port", "replicas", "tasksMax"];

/// The number of nodes that is assumed for a pool whose variable has no default.
pub(crate) const ASSUMED_NODES: i32 = 3;

/// One `${NAME}`, `${NAME:=default}` or `${NAME:-default}` in a text.
struct Variable<'a> {
    before: &'a str,
    name: &'a str,
    default: Option<&'a str>,
    after: &'a str,
}

/// A resource whose variables are replaced, so that the rest of it can be validated.
pub(crate) struct StandIn {
    pub(crate) resource: Value,
    /// The paths of the replaced values. No refusal may rest on them.
    paths: BTreeSet<String>,
}

/// The first variable of a text. Neither `$${NAME}` nor a config provider's `${env:NAME}` is one.
fn first(text: &str) -> Option<Variable<'_>> {
    text.match_indices("${").find_map(|(start, opening)| {
        let before = &text[..start];
        let inside = &text[start + opening.len()..];
        let rest = inside
            .trim_start_matches(|character: char| character == '_' || character.is_ascii_alphanumeric());
        let name = &inside[..inside.len() - rest.len()];
        if name.is_empty() || before.ends_with('$') {
            return None;
        }

        if let Some(after) = rest.strip_prefix('}') {
            return Some(Variable { before, name, default: None, after });
        }
        let (default, after) =
            rest.strip_prefix(":=").or_else(|| rest.strip_prefix(":-"))?.split_once('}')?;
        Some(Variable { before, name, default: Some(default), after })
    })
}

pub(crate) fn has_variable(value: &Value) -> bool {
    value.as_str().and_then(first).is_some()
}

/// Whether a text is one variable and nothing else, with a number as its default if it has one.
pub(crate) fn is_number(text: &str) -> bool {
    first(text).is_some_and(|variable| {
        let has_number = variable.default.is_none_or(|default| default.parse::<i32>().is_ok());
        variable.before.is_empty() && variable.after.is_empty() && has_number
    })
}

/// The text with each variable replaced by its default, or else by a word that is valid in names.
pub(crate) fn substituted(mut text: &str) -> String {
    let mut result = String::new();
    while let Some(Variable { before, name, default, after }) = first(text) {
        result += before;
        result += &default.map_or_else(|| name.to_ascii_lowercase().replace('_', ""), str::to_owned);
        text = after;
    }
    result + text
}

impl StandIn {
    pub(crate) fn new(resource: &Value) -> Self {
        let mut paths = BTreeSet::new();
        let resource = replaced(resource, "", &mut paths).unwrap_or_default();
        Self { resource, paths }
    }

    /// Whether the value at `path`, or an item of that list, is a stand-in.
    pub(crate) fn stands_in_at(&self, path: &str) -> bool {
        let is_item = |own: &str| {
            own.strip_suffix(']').and_then(|own| own.rsplit_once('[')).is_some_and(|(list, _)| list == path)
        };
        self.paths.iter().any(|own| own == path || is_item(own))
    }

    /// Whether the number of a pool's nodes is a stand-in.
    pub(crate) fn assumes_nodes(&self) -> bool {
        self.paths.iter().any(|path| path.starts_with("spec.pools[") && path.ends_with("].replicas"))
    }
}

/// The value with stand-ins; `None` for an optional field that is left out.
fn replaced(value: &Value, path: &str, paths: &mut BTreeSet<String>) -> Option<Value> {
    /// Far above the ports that people choose.
    const FIRST_PORT: usize = 60_000;

    match value {
        Value::Object(fields) => {
            let fields = fields.iter().filter_map(|(key, field)| {
                let path = if path.is_empty() { key.clone() } else { format!("{path}.{key}") };
                Some((key.clone(), replaced(field, &path, paths)?))
            });
            Some(Value::Object(fields.collect()))
        }
        Value::Array(items) => {
            let items = items.iter().enumerate();
            Some(
                items
                    .filter_map(|(index, item)| replaced(item, &format!("{path}[{index}]"), paths))
                    .collect(),
            )
        }
        Value::String(text) if has_variable(value) => {
            paths.insert(path.to_owned());
            match path.rsplit('.').next().unwrap_or_default() {
                _ if path.starts_with("spec.config.") => None,
                "replicas" if path.starts_with("spec.pools[") => {
                    Some(substituted(text).parse().unwrap_or(ASSUMED_NODES).into())
                }
                "port" => Some((FIRST_PORT + paths.len()).into()),
                "size" => Some("1Gi".into()),
                "cpu" | "memory" => None,
                key if INTEGER_KEYS.contains(&key) => None,
                _ => Some(substituted(text).into()),
            }
        }
        _ => Some(value.clone()),
    }
}
