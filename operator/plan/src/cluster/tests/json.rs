//! The scenarios read and edit objects as JSON, in the form in which the API server sees them.

use std::ops::{Deref, DerefMut};

use serde_json::Value;

use crate::{Kind, Object};

pub(super) fn typed(kind: Kind, json: Value) -> Object {
    Object::from_json(kind, json).unwrap()
}

/// An object as JSON. Changes are stored in the object when the editor is dropped.
pub(super) struct Editor<'a> {
    object: &'a mut Object,
    json: Value,
}

impl<'a> Editor<'a> {
    pub(super) fn new(object: &'a mut Object) -> Self {
        Self { json: object.to_json(), object }
    }
}

impl Deref for Editor<'_> {
    type Target = Value;

    fn deref(&self) -> &Value {
        &self.json
    }
}

impl DerefMut for Editor<'_> {
    fn deref_mut(&mut self) -> &mut Value {
        &mut self.json
    }
}

impl Drop for Editor<'_> {
    fn drop(&mut self) {
        *self.object = typed(self.object.kind(), self.json.take());
    }
}

/// The string at a JSON pointer; empty if there is none.
pub(super) fn text<'a>(value: &'a Value, pointer: &str) -> &'a str {
    value.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}

/// The list at a JSON pointer; empty if there is none.
pub(super) fn list<'a>(value: &'a Value, pointer: &str) -> &'a [Value] {
    value.pointer(pointer).and_then(Value::as_array).map(Vec::as_slice).unwrap_or_default()
}

pub(super) fn annotation<'a>(object: &'a Value, name: &str) -> Option<&'a str> {
    object["metadata"]["annotations"][name].as_str()
}
