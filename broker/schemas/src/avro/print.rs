//! Writes a schema as Java's `Schema.toString()` does.

use std::collections::HashSet;

use super::{Avro, Field, Name, Naming, Primitive, Shape, Type, TypeId};
use crate::json::{Json, Numbers, Object, Style, write_string};

/// The logical types that Java knows. Normalization puts their attributes first.
const LOGICAL_TYPES: [&str; 13] = [
    "decimal",
    "big-decimal",
    "uuid",
    "date",
    "duration",
    "time-millis",
    "time-micros",
    "timestamp-millis",
    "timestamp-micros",
    "timestamp-nanos",
    "local-timestamp-millis",
    "local-timestamp-micros",
    "local-timestamp-nanos",
];

/// A text form of a schema.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Form {
    /// Referenced types appear by name.
    Canonical,
    /// As `Canonical`, with properties and aliases sorted.
    Normalized,
    /// Referenced types are defined where they are first used.
    Resolved,
    /// Both resolved and normalized.
    Comparable,
}

impl Avro {
    pub(crate) fn print(&self, form: Form) -> String {
        let known = if matches!(form, Form::Resolved | Form::Comparable) { 0 } else { self.first_own };
        let mut printer = Printer {
            schema: self,
            style: Style {
                numbers: Numbers::Double,
                sorts_keys: matches!(form, Form::Normalized | Form::Comparable),
            },
            known,
            defined: HashSet::new(),
            out: String::new(),
        };
        printer.any(self.root, "");
        printer.out
    }
}

struct Printer<'a> {
    schema: &'a Avro,
    style: Style,
    /// The types before this one appear by name.
    known: TypeId,
    defined: HashSet<&'a Name>,
    out: String,
}

impl<'a> Printer<'a> {
    fn any(&mut self, id: TypeId, namespace: &str) {
        let current = &self.schema.types[id];
        if let Some(naming) = &current.naming {
            if id < self.known || !self.defined.insert(&naming.name) {
                write_string(&relative(&naming.name, namespace), &mut self.out);
            } else {
                self.definition(current, naming, namespace);
            }
            return;
        }
        match &current.shape {
            Shape::Union(branches) => self.list(branches, |printer, &branch| printer.any(branch, namespace)),
            Shape::Primitive(primitive) if current.properties.iter().len() == 0 => {
                write_string(primitive.name(), &mut self.out);
            }
            shape => {
                self.open("type", current.keyword());
                if let Shape::Array(child) | Shape::Map(child) = shape {
                    self.key(if matches!(shape, Shape::Array(_)) { "items" } else { "values" });
                    self.any(*child, namespace);
                }
                self.type_properties(&current.properties);
                self.out.push('}');
            }
        }
    }

    fn definition(&mut self, current: &'a Type, naming: &Naming, enclosing: &str) {
        let namespace = &*naming.name.namespace;
        let is_error = matches!(&current.shape, Shape::Record(record) if record.is_error);
        self.open("type", if is_error { "error" } else { current.keyword() });
        self.text("name", Some(&naming.name.simple));
        self.text("namespace", (namespace != enclosing).then_some(namespace));
        self.text("doc", naming.doc.as_deref().filter(|doc| !(self.style.sorts_keys && doc.is_empty())));

        match &current.shape {
            Shape::Record(record) => {
                self.key("fields");
                self.list(&record.fields, |printer, field| printer.field(field, namespace));
            }
            Shape::Enum(enumeration) => {
                self.key("symbols");
                self.list(&enumeration.symbols, |printer, symbol| write_string(symbol, &mut printer.out));
                self.text("default", enumeration.default.as_deref());
            }
            Shape::Fixed(size) => {
                self.key("size");
                self.out.push_str(&size.to_string());
            }
            _ => {}
        }

        self.type_properties(&current.properties);
        let mut aliases: Vec<_> = naming.aliases.iter().collect();
        if self.style.sorts_keys {
            aliases.sort();
        }

        // A leading dot keeps an alias in the null namespace.
        let alias = |alias: &Name| {
            if alias.namespace.is_empty() && !namespace.is_empty() {
                format!(".{alias}")
            } else {
                relative(alias, namespace)
            }
        };
        self.aliases(&aliases.into_iter().map(alias).collect::<Vec<_>>());
        self.out.push('}');
    }

    fn field(&mut self, field: &Field, namespace: &str) {
        self.open("name", &field.name);
        self.key("type");
        self.any(field.type_id, namespace);
        self.text("doc", field.doc.as_deref());
        if let Some(default) = &field.default {
            self.value("default", default);
        }

        self.text("order", field.order);
        let mut aliases = field.aliases.clone();
        if self.style.sorts_keys {
            aliases.sort();
        }

        self.aliases(&aliases);
        self.properties(&field.properties, &[]);
        self.out.push('}');
    }

    fn aliases(&mut self, aliases: &[String]) {
        if !aliases.is_empty() {
            self.key("aliases");
            self.list(aliases, |printer, alias| write_string(alias, &mut printer.out));
        }
    }

    fn type_properties(&mut self, properties: &Object) {
        let first: &[&str] = match properties.text("logicalType") {
            Some("decimal") => &["logicalType", "precision", "scale"],
            Some(name) if LOGICAL_TYPES.contains(&name) => &["logicalType"],
            _ => &[],
        };
        self.properties(properties, first);
    }

    /// When normalizing, the keys in `first` precede the others.
    fn properties(&mut self, properties: &Object, first: &[&str]) {
        let mut members: Vec<_> = properties.iter().collect();
        if self.style.sorts_keys {
            members.sort_by_key(|&(key, _)| (!first.contains(&key), key));
        }
        for (key, value) in members {
            self.value(key, value);
        }
    }

    fn list<T>(&mut self, items: &[T], mut write: impl FnMut(&mut Self, &T)) {
        self.out.push('[');
        for (index, item) in items.iter().enumerate() {
            self.out.push_str(if index == 0 { "" } else { "," });
            write(self, item);
        }
        self.out.push(']');
    }

    fn open(&mut self, key: &str, text: &str) {
        self.out.push('{');
        write_string(key, &mut self.out);
        self.out.push(':');
        write_string(text, &mut self.out);
    }

    fn key(&mut self, key: &str) {
        self.out.push(',');
        write_string(key, &mut self.out);
        self.out.push(':');
    }

    fn text(&mut self, key: &str, text: Option<&str>) {
        if let Some(text) = text {
            self.key(key);
            write_string(text, &mut self.out);
        }
    }

    fn value(&mut self, key: &str, value: &Json) {
        self.key(key);
        value.write(self.style, &mut self.out);
    }
}

/// The name as it is written inside `namespace`.
fn relative(name: &Name, namespace: &str) -> String {
    let is_keyword = Primitive::from_name(&name.simple).is_some()
        || ["record", "enum", "array", "map", "union", "fixed"].contains(&name.simple.as_str());
    if *name.namespace == *namespace && !is_keyword { name.simple.clone() } else { name.to_string() }
}
