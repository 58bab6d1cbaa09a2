//! An example value of an Avro schema.

use super::decimal::Decimal;
use super::temporal::Temporal;
use super::{Avro, Field, Primitive, Shape, TypeId};
use crate::json::{Json, Numbers, Style};
use crate::template::{Walk, object, quoted};

impl Avro {
    pub(crate) fn templates(&self) -> impl Iterator<Item = String> {
        Walk::attempts().filter_map(|mut walk| self.example(self.root, &mut walk))
    }

    fn example(&self, id: TypeId, walk: &mut Walk<TypeId>) -> Option<String> {
        let current = &self.types[id];
        let optional =
            |id, walk: &mut Walk<_>| walk.shows_optional().then(|| self.example(id, walk)).flatten();
        walk.value(id, |walk| {
            Some(match &current.shape {
                Shape::Primitive(Primitive::Bytes) | Shape::Fixed(_)
                    if Decimal::from_type(current).is_some() =>
                {
                    "0".into()
                }
                Shape::Primitive(Primitive::Null) => "null".into(),
                Shape::Primitive(Primitive::Boolean) => "false".into(),
                Shape::Primitive(Primitive::Int | Primitive::Long) => {
                    Temporal::from_type(current).map_or("0".into(), |temporal| quoted(&temporal.example()))
                }
                Shape::Primitive(Primitive::Float | Primitive::Double) => "0.0".into(),
                Shape::Primitive(Primitive::String)
                    if current.properties.text("logicalType") == Some("uuid") =>
                {
                    quoted("00000000-0000-0000-0000-000000000000")
                }
                Shape::Primitive(Primitive::String | Primitive::Bytes) => quoted(""),
                Shape::Fixed(size) => walk.spend(*size).map(|()| quoted(&"0".repeat(*size)))?,
                Shape::Enum(enumeration) => quoted(enumeration.symbols.first()?),
                Shape::Array(child) => format!("[{}]", optional(*child, walk).unwrap_or_default()),
                Shape::Map(child) => object(optional(*child, walk).map(|value| ("key", value))),
                Shape::Union(branches) => self.branch_example(branches, walk)?,
                Shape::Record(record) => {
                    let fields =
                        record.fields.iter().map(|it| Some((&it.name, self.field_example(it, walk)?)));
                    object(fields.collect::<Option<Vec<_>>>()?)
                }
            })
        })
    }

    /// A default is used unless it hides the field's structure. The last attempt has none, as one may be invalid.
    fn field_example(&self, field: &Field, walk: &mut Walk<TypeId>) -> Option<String> {
        let current = &self.types[field.type_id];
        let is_plain = Temporal::from_type(current).is_none() && Decimal::from_type(current).is_none();
        match &field.default {
            Some(default @ (Json::Bool(_) | Json::Number(_) | Json::String(_)))
                if is_plain && walk.shows_optional() =>
            {
                let text = default.to_text(Style { numbers: Numbers::Decimal, sorts_keys: false });
                walk.spend(text.len()).map(|()| text)
            }
            _ => self.example(field.type_id, walk),
        }
    }

    fn branch_example(&self, branches: &[TypeId], walk: &mut Walk<TypeId>) -> Option<String> {
        walk.spend(branches.len())?;
        let is_null = |id: &TypeId| matches!(self.types[*id].shape, Shape::Primitive(Primitive::Null));
        let null = branches.iter().any(is_null).then(|| "null".to_owned());
        if null.is_some() && !walk.shows_optional() {
            return null;
        }
        let example = branches.iter().filter(|id| !is_null(id)).find_map(|&id| {
            let value = self.example(id, walk)?;
            Some(if self.is_optional(branches) { value } else { object([(self.types[id].label(), value)]) })
        });
        example.or(null)
    }
}
