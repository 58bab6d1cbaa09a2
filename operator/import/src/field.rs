//! Reads an object of the input, and keeps track of the fields that no conversion has used.

use std::cell::RefCell;
use std::collections::BTreeSet;

use api::{FileError, Place};
use serde_json::{Map, Value};

use crate::hints::{self, Hint};
use crate::{FieldOutcome, Note, variables};

/// The most keys of one mapping. Finding the line of a key takes time for each other key.
const KEYS_MAX: usize = 5000;

/// An object of the input.
pub(crate) struct Source {
    place: Place,
    json: Value,
    /// The addresses of the values that were converted, or named in a note, with all that they contain.
    used: RefCell<BTreeSet<usize>>,
    /// The addresses of the mappings and lists that a conversion has looked into.
    opened: RefCell<BTreeSet<usize>>,
    notes: RefCell<Vec<Note>>,
    /// The paths of the fields that were left out without an effect.
    omitted: RefCell<BTreeSet<String>>,
}

fn address(value: &Value) -> usize {
    std::ptr::from_ref(value).addr()
}

fn has_too_many_keys(value: &Value) -> bool {
    match value {
        Value::Object(fields) => fields.len() > KEYS_MAX || fields.values().any(has_too_many_keys),
        Value::Array(items) => items.iter().any(has_too_many_keys),
        _ => false,
    }
}

impl Source {
    pub(crate) fn new(place: Place) -> Result<Self, FileError> {
        let json = place.to_json();
        let source = Self {
            place,
            json,
            used: RefCell::default(),
            opened: RefCell::default(),
            notes: RefCell::default(),
            omitted: RefCell::default(),
        };

        if source.strimzi_kind().is_some() {
            if has_too_many_keys(&source.json) {
                let message =
                    format!("this object has a mapping with more than {KEYS_MAX} keys: remove some");
                return Err(source.error_at("", message));
            }
            source.place.check_spec()?;
        }
        Ok(source)
    }

    /// The object's kind, if its API group is Strimzi's.
    pub(crate) fn strimzi_kind(&self) -> Option<&str> {
        self.json["apiVersion"].as_str()?.starts_with("kafka.strimzi.io/").then(|| self.kind())
    }

    pub(crate) fn kind(&self) -> &str {
        self.json["kind"].as_str().unwrap_or_default()
    }

    pub(crate) fn name(&self) -> &str {
        self.json["metadata"]["name"].as_str().unwrap_or_default()
    }

    pub(crate) fn namespace(&self) -> &str {
        self.json["metadata"]["namespace"].as_str().unwrap_or_default()
    }

    pub(crate) fn root(&self) -> Field<'_> {
        Field { source: self, path: String::new(), value: &self.json }
    }

    pub(crate) fn error_at(&self, path: &str, message: impl Into<String>) -> FileError {
        self.place.error_at(path, message)
    }

    pub(crate) fn note(&self, outcome: FieldOutcome, path: &str, message: impl Into<String>) {
        self.notes.borrow_mut().push(Note { outcome, at: self.error_at(path, message) });
    }

    /// The notes by line, with one for each field that was not used.
    pub(crate) fn finish(&self) -> Vec<Note> {
        self.root().report_unused();
        let mut notes = self.notes.take();
        notes.sort_by(|a, b| {
            (a.at.line, &a.at.field, &a.at.message).cmp(&(b.at.line, &b.at.field, &b.at.message))
        });
        notes.dedup();
        notes
    }

    /// A line that lists what was left out without an effect. It is complete after [`Self::finish`].
    pub(crate) fn omissions(&self) -> Option<String> {
        let paths: Vec<String> = self.omitted.take().into_iter().collect();
        let FileError { file, line, .. } = self.error_at("", "");
        let kind = self.kind();
        let name = self.name();
        Some(match paths.first()?.as_str() {
            "" => format!("{file}:{line}: {kind} {name} is not a resource of Strimzi: keep it as it is"),
            _ => format!("{file}:{line}: not needed from {kind} {name}: {}", paths.join(", ")),
        })
    }
}

/// A field of a [`Source`]. A missing one has the value null.
#[derive(Clone)]
pub(crate) struct Field<'a> {
    source: &'a Source,
    path: String,
    value: &'a Value,
}

impl<'a> Field<'a> {
    pub(crate) fn exists(&self) -> bool {
        !self.value.is_null()
    }

    /// This field if it exists, and otherwise `other`.
    pub(crate) fn or(self, other: Self) -> Self {
        if self.exists() { self } else { other }
    }

    /// The value, which does not count as converted.
    pub(crate) fn peek(&self) -> &'a Value {
        self.value
    }

    /// Counts the field as converted.
    pub(crate) fn mark(&self) {
        self.source.used.borrow_mut().insert(address(self.value));
    }

    /// The value, which counts as converted.
    pub(crate) fn take(&self) -> Value {
        self.mark();
        self.value.clone()
    }

    /// The value if it is a string, which counts as converted.
    pub(crate) fn text(&self) -> Option<&'a str> {
        self.mark();
        self.expect(self.value.is_string(), "a string");
        self.value.as_str()
    }

    /// The value if it is a boolean or the text of one, which counts as converted.
    pub(crate) fn flag(&self) -> Option<bool> {
        self.mark();
        let flag =
            self.value.as_bool().or_else(|| self.value.as_str()?.trim().to_ascii_lowercase().parse().ok());
        self.expect(flag.is_some(), "true or false");
        flag
    }

    /// The value if it is an integer or the text of one, which counts as converted.
    pub(crate) fn integer(&self) -> Option<i32> {
        self.mark();
        let number = self.value.as_i64().and_then(|number| i32::try_from(number).ok());
        let number = number.or_else(|| self.value.as_str()?.trim().parse().ok());
        self.expect(number.is_some(), "an integer");
        number
    }

    /// Like [`Self::integer`], for a field that the result has unchanged, so that it can stay a `${VARIABLE}`.
    pub(crate) fn integer_or_variable(&self) -> Value {
        if self.value.as_str().is_some_and(variables::is_number) {
            self.take()
        } else {
            self.integer().into()
        }
    }

    fn expect(&self, holds: bool, expected: &str) {
        if !holds && variables::has_variable(self.value) {
            self.needs_edit(format!(
                "the result depends on the value of this variable: replace it with {expected}, and import it again"
            ));
        } else if self.exists() && !holds {
            self.needs_edit(format!("expected {expected}: correct the input, and import it again"));
        }
    }

    fn open(&self, holds: bool, expected: &str) {
        self.expect(holds, expected);
        self.source.opened.borrow_mut().insert(address(self.value));
    }

    pub(crate) fn get(&self, key: &str) -> Self {
        self.open(self.value.is_object(), "a mapping");
        let path = if self.path.is_empty() { key.to_owned() } else { format!("{}.{key}", self.path) };
        Self { source: self.source, path, value: &self.value[key] }
    }

    pub(crate) fn entries(&self) -> Vec<(&'a str, Self)> {
        self.open(self.value.is_object(), "a mapping");
        let keys = self.value.as_object().into_iter().flat_map(Map::keys);
        keys.map(|key| (key.as_str(), self.get(key))).collect()
    }

    pub(crate) fn items(&self) -> Vec<Self> {
        self.open(self.value.is_array(), "a list");
        let item =
            |(index, value)| Self { source: self.source, path: format!("{}[{index}]", self.path), value };
        self.value.as_array().into_iter().flatten().enumerate().map(item).collect()
    }

    /// A mapping with those of `keys` that exist, unchanged.
    pub(crate) fn copy(&self, keys: &[&str]) -> Value {
        object(keys.iter().map(|key| (*key, self.get(key).take())))
    }

    /// Notes that the field, if it exists, is left out.
    pub(crate) fn dropped(&self, reason: impl Into<String>) {
        if self.exists() {
            self.mark();
            self.source.note(FieldOutcome::Dropped, &self.path, reason);
        }
    }

    /// Leaves the field out, if it exists, without a note, because that changes no behaviour.
    pub(crate) fn omit(&self) {
        if self.exists() {
            self.mark();
            self.source.omitted.borrow_mut().insert(self.path.clone());
        }
    }

    /// Whether the field, or a field within it, has been read.
    pub(crate) fn is_read(&self) -> bool {
        let address = address(self.value);
        self.source.used.borrow().contains(&address) || self.source.opened.borrow().contains(&address)
    }

    /// Notes a difference. The field's own fields must still be converted.
    pub(crate) fn changed(&self, message: impl Into<String>) {
        self.source.note(FieldOutcome::Changed, &self.path, message);
    }

    /// Notes that the field is not converted, and that the result is incomplete without it.
    pub(crate) fn needs_edit(&self, message: impl Into<String>) {
        self.mark();
        self.source.note(FieldOutcome::NeedsEdit, &self.path, message);
    }

    fn report_unused(&self) {
        if !self.exists() || self.source.used.borrow().contains(&address(self.value)) {
            return;
        }
        let is_opened = self.source.opened.borrow().contains(&address(self.value));
        match self.value {
            Value::Object(_) if is_opened => {
                self.entries().iter().for_each(|(_, field)| field.report_unused())
            }
            Value::Array(_) if is_opened => self.items().iter().for_each(Self::report_unused),
            _ => match hints::for_field(self.source.kind(), &self.path, self.value) {
                Hint::NoEffect => self.omit(),
                Hint::Dropped(reason) => self.dropped(reason),
                Hint::NeedsEdit(advice) => self.needs_edit(advice),
            },
        }
    }
}

fn is_empty(value: &Value) -> bool {
    value.is_null()
        || value.as_array().is_some_and(Vec::is_empty)
        || value.as_object().is_some_and(Map::is_empty)
}

/// A mapping of the values that are not null or empty, or null if there are none.
pub(crate) fn object<'k>(fields: impl IntoIterator<Item = (&'k str, Value)>) -> Value {
    let fields = fields.into_iter().filter(|(_, value)| !is_empty(value));
    let fields: Map<String, Value> = fields.map(|(key, value)| (key.to_owned(), value)).collect();
    if fields.is_empty() { Value::Null } else { fields.into() }
}

/// The keys of all mappings; of equal keys, the last one.
pub(crate) fn merged(mappings: impl IntoIterator<Item = Value>) -> Value {
    let mut fields = Map::new();
    for mapping in mappings {
        if let Value::Object(more) = mapping {
            fields.extend(more);
        }
    }
    if fields.is_empty() { Value::Null } else { fields.into() }
}
