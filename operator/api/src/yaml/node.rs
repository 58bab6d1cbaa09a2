//! A document as a tree of values that know their lines.

use std::sync::Arc;

use serde_json::{Map, Value};

use crate::schema::field_path;

/// A value of a document. Clones share their content, so an alias takes no memory of its own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Node {
    /// The line that it starts on, from 1.
    pub(crate) line: u64,
    pub(crate) content: Content,
}

/// What a [`Node`] holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Content {
    Null,
    Boolean(bool),
    Number(serde_json::Number),
    String(Arc<str>),
    Sequence(Arc<[Node]>),
    /// In the order of the file, with merge keys expanded. Of equal keys the last one applies.
    Mapping(Arc<[Entry]>),
}

/// A key of a mapping and its value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Entry {
    pub(crate) key: Arc<str>,
    /// The line of the key.
    pub(crate) line: u64,
    pub(crate) value: Node,
    /// Whether a merge key (`<<`) brought it in.
    pub(crate) is_merged: bool,
}

/// What becomes of the keys whose value is null.
#[derive(Clone, Copy, PartialEq, Eq)]
enum NullValues {
    Kept,
    Dropped,
}

impl Node {
    pub(crate) fn is_null(&self) -> bool {
        self.content == Content::Null
    }

    pub(crate) fn as_str(&self) -> Option<&str> {
        if let Content::String(text) = &self.content { Some(text) } else { None }
    }

    /// The entries of a mapping; none for any other value.
    pub(crate) fn entries(&self) -> &[Entry] {
        if let Content::Mapping(entries) = &self.content { entries } else { &[] }
    }

    /// The items of a sequence; none for any other value.
    pub(crate) fn items(&self) -> &[Node] {
        if let Content::Sequence(items) = &self.content { items } else { &[] }
    }

    /// The value of a key, unless it is missing or null.
    pub(crate) fn get(&self, key: &str) -> Option<&Node> {
        let entry = self.entries().iter().rfind(|entry| &*entry.key == key);
        entry.map(|entry| &entry.value).filter(|value| !value.is_null())
    }

    /// The line of the field at `path`, such as `spec.pools[0].replicas`, or else of the nearest enclosing field.
    pub(crate) fn line_of(&self, mut path: &str) -> u64 {
        let mut node = self;
        let mut line = self.line;
        while let Some((inner, inner_line, rest)) = node.step(path) {
            node = inner;
            line = inner_line;
            path = rest.strip_prefix('.').unwrap_or(rest);
        }
        line
    }

    /// The value without the keys whose entries `is_removed` selects by their paths. `path` is the value's own.
    pub(crate) fn without(&self, path: &str, is_removed: &dyn Fn(&str) -> bool) -> Node {
        let content = match &self.content {
            Content::Sequence(items) => {
                let items = items.iter().enumerate();
                Content::Sequence(
                    items
                        .map(|(index, item)| item.without(&format!("{path}[{index}]"), is_removed))
                        .collect(),
                )
            }
            Content::Mapping(entries) => {
                let kept = entries.iter().filter_map(|entry| {
                    let path = field_path(path, &entry.key);
                    (!is_removed(&path))
                        .then(|| Entry { value: entry.value.without(&path, is_removed), ..entry.clone() })
                });
                Content::Mapping(kept.collect())
            }
            scalar => scalar.clone(),
        };
        Node { line: self.line, content }
    }

    /// The value with the scalars that `replacement` has for some paths. `path` is the value's own.
    pub(crate) fn with_scalars(&self, path: &str, replacement: &dyn Fn(&str) -> Option<Content>) -> Node {
        let content = replacement(path).unwrap_or_else(|| match &self.content {
            Content::Sequence(items) => {
                let replace = |(index, item): (usize, &Node)| {
                    item.with_scalars(&format!("{path}[{index}]"), replacement)
                };
                Content::Sequence(items.iter().enumerate().map(replace).collect())
            }
            Content::Mapping(entries) => {
                let replace = |entry: &Entry| Entry {
                    value: entry.value.with_scalars(&field_path(path, &entry.key), replacement),
                    ..entry.clone()
                };
                Content::Mapping(entries.iter().map(replace).collect())
            }
            scalar => scalar.clone(),
        });
        Node { line: self.line, content }
    }

    /// The child that `path` starts with, its line, and the rest of the path.
    fn step<'a>(&self, path: &'a str) -> Option<(&Node, u64, &'a str)> {
        if let Content::Sequence(items) = &self.content {
            let (index, rest) = path.strip_prefix('[')?.split_once(']')?;
            return items.get(index.parse::<usize>().ok()?).map(|item| (item, item.line, rest));
        }
        // Config keys contain dots, so the longest key that fits is the one meant.
        let candidates = self.entries().iter().filter_map(|entry| {
            let rest = path.strip_prefix(&*entry.key)?;
            (rest.is_empty() || rest.starts_with(['.', '['])).then_some((&entry.value, entry.line, rest))
        });
        candidates.max_by_key(|(.., rest)| path.len() - rest.len())
    }

    /// Converts the value to JSON. A key whose value is null is left out, as the API server drops it.
    pub(crate) fn to_json(&self) -> Value {
        self.convert(NullValues::Dropped)
    }

    /// Converts the value to JSON as it is written.
    pub(super) fn to_exact_json(&self) -> Value {
        self.convert(NullValues::Kept)
    }

    fn convert(&self, nulls: NullValues) -> Value {
        match &self.content {
            Content::Null => Value::Null,
            Content::Boolean(value) => Value::Bool(*value),
            Content::Number(number) => Value::Number(number.clone()),
            Content::String(text) => Value::String(text.to_string()),
            Content::Sequence(items) => items.iter().map(|item| item.convert(nulls)).collect(),
            Content::Mapping(entries) => {
                let fields = entries.iter().map(|entry| (entry.key.to_string(), entry.value.convert(nulls)));
                let mut fields: Map<String, Value> = fields.collect();
                if nulls == NullValues::Dropped {
                    fields.retain(|_, value| !value.is_null());
                }
                Value::Object(fields)
            }
        }
    }
}
