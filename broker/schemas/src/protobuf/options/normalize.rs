//! Gives options an order and a form that do not depend on how they were written.

use std::cell::RefCell;
use std::collections::{BTreeMap, HashMap};

use prost_types::field_descriptor_proto::Label;
use prost_types::{FieldDescriptorProto, UninterpretedOption};

use super::{Value, name};
use crate::protobuf::symbols::SymbolId;
use crate::protobuf::{Protobuf, tokens};

/// Whether a field is repeated, and its type unless that is a scalar.
type Shape = (bool, Option<SymbolId>);

pub(in crate::protobuf) struct Normalizer<'a> {
    schema: &'a Protobuf,
    /// The fields, by name, of the messages that options have used.
    fields: RefCell<HashMap<SymbolId, HashMap<&'a str, &'a FieldDescriptorProto>>>,
}

impl<'a> Normalizer<'a> {
    pub(in crate::protobuf) fn new(schema: &'a Protobuf) -> Self {
        Self { schema, fields: RefCell::default() }
    }

    /// Sorted names and values: extensions have their full names, and the parts of one message are merged.
    pub(in crate::protobuf) fn options(
        &self,
        options: &[UninterpretedOption],
        scope: SymbolId,
    ) -> Vec<(String, Value)> {
        let symbols = &self.schema.symbols;
        let mut entries = Vec::new();
        for option in options {
            let (Some(value), Some((first, path))) = (Value::from_option(option), option.name.split_first())
            else {
                continue;
            };

            let id = symbols.resolve_extension(scope, &first.name_part).filter(|_| first.is_extension);
            let head = match id {
                Some(id) => format!("({})", symbols.full_name(id)),
                None if path.iter().any(|part| part.is_extension) => super::part_name(first),
                None => {
                    entries.push((name(option), value, None));
                    continue;
                }
            };
            let path = path.iter().map(|part| self.key(&part.name_part, part.is_extension, scope));
            entries.push((head, value.nested_in(path.collect()), id.and_then(|id| symbols.extension(id))));
        }

        entries.sort_by(|a, b| sort_key(&a.0).cmp(sort_key(&b.0)));
        let mut merged: Vec<(String, Value, Option<Shape>)> = Vec::new();
        for (name, value, shape) in entries {
            match (merged.last_mut(), value) {
                (Some((last, Value::Message(fields), Some((false, _)))), Value::Message(more))
                    if *last == name =>
                {
                    fields.extend(more)
                }
                (_, value) => merged.push((name, value, shape)),
            }
        }

        merged.into_iter().map(|(name, value, shape)| (name, self.value(value, shape, scope))).collect()
    }

    /// The normalized value of the option `name`, which has one part.
    pub(in crate::protobuf) fn option(&self, name: &str, value: Value, scope: SymbolId) -> Value {
        self.value(value, self.extension(name.trim_matches(['(', ')']), scope), scope)
    }

    /// The name of a field or an extension inside a value.
    pub(in crate::protobuf) fn key(&self, name: &str, is_extension: bool, scope: SymbolId) -> String {
        let symbols = &self.schema.symbols;
        match is_extension.then(|| symbols.resolve_extension(scope, name)) {
            Some(Some(id)) => format!("[{}]", symbols.full_name(id)),
            Some(None) => format!("[{}]", name.trim_start_matches('.')),
            None => name.to_owned(),
        }
    }

    /// Sorts fields, merges the parts of a single message, and lists the values of a repeated field.
    fn value(&self, value: Value, shape: Option<Shape>, scope: SymbolId) -> Value {
        let Value::Message(fields) = value else { return value.map_scalars(&plain_number) };
        let mut by_name: BTreeMap<String, Vec<Value>> = BTreeMap::new();
        for (name, value) in fields {
            let key = self.key(name.trim_matches(['[', ']']), name.starts_with('['), scope);
            by_name.entry(key).or_default().extend(value.into_items());
        }

        let fields = by_name.into_iter().filter_map(|(name, items)| {
            let shape = if name.starts_with('[') {
                self.extension(name.trim_matches(['[', ']']), scope)
            } else {
                shape.and_then(|(_, message)| self.field(message?, &name))
            };
            let mut values = Vec::new();
            for item in items {
                match (values.last_mut(), item, shape) {
                    (Some(Value::Message(fields)), Value::Message(more), Some((false, _))) => {
                        fields.extend(more)
                    }
                    (_, item, _) => values.push(item),
                }
            }

            let mut values: Vec<_> =
                values.into_iter().map(|value| self.value(value, shape, scope)).collect();
            Some((name, if values.len() > 1 { Value::List(values) } else { values.pop()? }))
        });
        Value::Message(fields.collect())
    }

    fn extension(&self, name: &str, scope: SymbolId) -> Option<Shape> {
        self.schema.symbols.extension(self.schema.symbols.resolve_extension(scope, name)?)
    }

    fn field(&self, id: SymbolId, name: &str) -> Option<Shape> {
        let (message, _) = self.schema.message(id)?;
        let by_name = || message.field.iter().map(|field| (field.name(), field)).collect();
        let field = *self.fields.borrow_mut().entry(id).or_insert_with(by_name).get(name)?;
        Some((field.label() == Label::Repeated, self.schema.symbols.resolve_type(id, field.type_name())))
    }
}

/// Options are sorted by the first part of their names.
pub(in crate::protobuf) fn sort_key(name: &str) -> &str {
    name.trim_start_matches('(').split(')').next().unwrap_or_default()
}

/// Writes `2.0` as `2`, and `1e3` as `1000`, where that is a valid integer.
fn plain_number(text: String) -> String {
    match tokens::float(&text) {
        Some(value) if value.abs() < 1e18 && text != "-0.0" => value.to_string(),
        Some(value) => format!("{value:?}"),
        None => text,
    }
}
