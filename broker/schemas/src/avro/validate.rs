//! The checks of a new schema: names and default values.

use super::{Avro, Primitive, Shape, TypeId};
use crate::json::Json;
use crate::{Invalid, NESTING_MAX};

/// The work of checking all defaults. A default can omit fields whose own defaults omit more.
const STEPS_MAX: usize = 2_000_000;

impl Avro {
    pub(crate) fn validate(&self) -> Result<(), Invalid> {
        let mut steps = 0;
        for current in &self.types[self.first_own..] {
            let Some(naming) = &current.naming else { continue };
            let name = &naming.name;
            check_name(&name.simple, || format!("the type {name}"))?;

            if !name.namespace.is_empty() {
                for part in name.namespace.split('.') {
                    check_name(part, || format!("the namespace {}", name.namespace))?;
                }
            }

            if let Shape::Enum(enumeration) = &current.shape {
                for symbol in &enumeration.symbols {
                    check_name(symbol, || format!("a symbol of the enum {name}"))?;
                }
            }

            let Shape::Record(record) = &current.shape else { continue };
            for field in &record.fields {
                check_name(&field.name, || format!("a field of the record {name}"))?;
                let Some(default) = &field.default else { continue };
                if self.is_valid_default(field.type_id, default, 0, &mut steps) {
                    continue;
                }

                let problem = if steps > STEPS_MAX {
                    "expands to too many values; simplify it".to_owned()
                } else {
                    format!(
                        "must have the type {}, but is {}",
                        self.types[field.type_id].label(),
                        default.brief()
                    )
                };
                return Err(Invalid::new(format!(
                    "the default of the field {} in {name} {problem}",
                    field.name
                )));
            }
        }
        Ok(())
    }

    fn is_valid_default(&self, id: TypeId, value: &Json, depth: usize, steps: &mut usize) -> bool {
        *steps += 1;
        if *steps > STEPS_MAX || depth > NESTING_MAX {
            return false;
        }

        let mut is_valid = |id: TypeId, value: &Json| self.is_valid_default(id, value, depth + 1, steps);
        match (&self.types[id].shape, value) {
            (Shape::Primitive(Primitive::Int), _) => value.number::<i32>().is_some(),
            (Shape::Primitive(Primitive::Long), _) => value.number::<i64>().is_some(),
            (Shape::Primitive(Primitive::Float | Primitive::Double), Json::String(text)) => {
                ["NaN", "Infinity", "-Infinity"].contains(&text.as_str())
            }
            (Shape::Primitive(Primitive::Null), Json::Null)
            | (Shape::Primitive(Primitive::Boolean), Json::Bool(_))
            | (Shape::Primitive(Primitive::Float | Primitive::Double), Json::Number(_))
            | (Shape::Primitive(Primitive::Bytes | Primitive::String), Json::String(_))
            | (Shape::Enum(_) | Shape::Fixed(_), Json::String(_)) => true,
            (Shape::Array(child), Json::Array(items)) => items.iter().all(|item| is_valid(*child, item)),
            (Shape::Map(child), Json::Object(object)) => {
                object.iter().all(|(_, item)| is_valid(*child, item))
            }
            (Shape::Union(branches), _) => branches.iter().any(|&branch| is_valid(branch, value)),
            (Shape::Record(record), Json::Object(object)) => record.fields.iter().all(|field| {
                let value = object.get(&field.name).or(field.default.as_ref());
                value.is_some_and(|value| is_valid(field.type_id, value))
            }),
            _ => false,
        }
    }
}

fn check_name(name: &str, owner: impl FnOnce() -> String) -> Result<(), Invalid> {
    let starts_well = name.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_');
    if starts_well && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_') {
        return Ok(());
    }
    Err(Invalid::new(format!(
        "the name \"{name}\" in {} is invalid; use letters, digits and underscores, and do not start with a digit",
        owner()
    )))
}
