//! JSON to Avro's binary encoding.
//!
//! The value of a union may be plain, or wrapped as `{"type": value}` as in Avro's JSON encoding. A
//! missing field takes its default. A date or time is a number, or a string in ISO 8601.

use super::decimal::Decimal;
use super::temporal::Temporal;
use super::{Avro, Primitive, Record, Shape, Type, TypeId};
use crate::codec::{check_size, write_varint};
use crate::json::{Json, Object};
use crate::{Invalid, NESTING_MAX, RECORD_BYTES_MAX, shorten};

/// The work for one record. Plain values in nested unions are matched by trial.
const STEPS_MAX: usize = RECORD_BYTES_MAX;

impl Avro {
    pub(crate) fn encode(&self, value: &Json, out: &mut Vec<u8>) -> Result<(), Invalid> {
        let mut writer = Writer { schema: self, out, steps: 0, reads_times: false };
        let start = writer.out.len();
        let mut result = writer.value(self.root, value, 1);

        // Only in a second pass, so that a union of a time and a string takes a string as a string.
        if result.is_err() && self.types.iter().any(|current| Temporal::from_type(current).is_some()) {
            writer.out.truncate(start);
            writer.steps = 0;
            writer.reads_times = true;
            result = writer.value(self.root, value, 1);
        }

        check_size(writer.out.len())?;
        result.map_err(|mismatch| {
            if writer.steps > STEPS_MAX {
                return Invalid::new(
                    "matching the value to the schema takes too long; write unions as {\"type\": value}",
                );
            }
            let path: Vec<_> = mismatch.path.into_iter().rev().collect();
            Invalid::new(format!("the value at /{} {}", path.join("/"), mismatch.problem))
        })
    }
}

struct Mismatch {
    /// The innermost segment is first.
    path: Vec<String>,
    problem: String,
}

impl Mismatch {
    fn new(problem: String) -> Self {
        Self { path: Vec::new(), problem }
    }

    fn expected(what: &str, value: &Json) -> Self {
        Self::new(format!("must be {what}, but is {}", value.brief()))
    }

    fn at(mut self, segment: &str) -> Self {
        self.path.push(shorten(segment, 100));
        self
    }
}

struct Writer<'a> {
    schema: &'a Avro,
    out: &'a mut Vec<u8>,
    steps: usize,
    /// Whether dates and times may be strings.
    reads_times: bool,
}

impl Writer<'_> {
    fn value(&mut self, id: TypeId, value: &Json, depth: usize) -> Result<(), Mismatch> {
        self.steps += 1 + value.as_str().map_or(0, |text| text.len() / 16);
        if depth > NESTING_MAX || self.steps > STEPS_MAX || self.out.len() > RECORD_BYTES_MAX {
            return Err(Mismatch::new(format!("is nested more than {NESTING_MAX} levels deep")));
        }

        let current = &self.schema.types[id];
        match (&current.shape, value) {
            (Shape::Union(branches), _) => self.union(branches, value, depth),
            (Shape::Record(record), Json::Object(object)) => self.record(record, object, depth),
            (Shape::Array(child), Json::Array(items)) => {
                self.count(items.len());
                for (index, item) in items.iter().enumerate() {
                    self.value(*child, item, depth + 1)
                        .map_err(|mismatch| mismatch.at(&index.to_string()))?;
                }
                self.out.extend((!items.is_empty()).then_some(0));
                Ok(())
            }
            (Shape::Map(child), Json::Object(object)) => {
                self.count(object.iter().len());
                for (key, item) in object.iter() {
                    self.steps += key.len() / 16;
                    self.sized(key.as_bytes());
                    self.value(*child, item, depth + 1).map_err(|mismatch| mismatch.at(key))?;
                }
                self.out.extend((object.iter().len() > 0).then_some(0));
                Ok(())
            }
            _ => self.scalar(current, value).ok_or_else(|| Mismatch::expected(&describe(current), value)),
        }
    }

    fn count(&mut self, count: usize) {
        write_varint(count as i64, self.out);
    }

    fn sized(&mut self, bytes: &[u8]) {
        if !self.schema.is_raw() {
            self.count(bytes.len());
        }
        self.out.extend(bytes);
    }

    fn record(&mut self, record: &Record, object: &Object, depth: usize) -> Result<(), Mismatch> {
        self.steps += object.iter().map(|(key, _)| 1 + key.len() / 16).sum::<usize>();
        if let Some((key, _)) = object.iter().find(|(key, _)| !record.positions.contains_key(*key)) {
            return Err(Mismatch::new("is not a field of the schema".to_owned()).at(key));
        }

        for field in &record.fields {
            let result = match object.get(&field.name).or(field.default.as_ref()) {
                Some(value) => self.value(field.type_id, value, depth + 1),
                None => Err(Mismatch::new("is missing, and the field has no default".to_owned())),
            };
            result.map_err(|mismatch| mismatch.at(&field.name))?;
        }
        Ok(())
    }

    fn union(&mut self, branches: &[TypeId], value: &Json, depth: usize) -> Result<(), Mismatch> {
        let schema = self.schema;
        self.steps += branches.len();
        let only = value
            .as_object()
            .filter(|object| object.iter().len() == 1)
            .and_then(|object| object.iter().next());
        let wrapped = only.and_then(|(key, inner)| {
            Some((branches.iter().position(|&id| schema.types[id].label() == key)?, inner))
        });
        let plain = (0..branches.len()).map(|index| (index, value));

        // Each form that decoding writes is tried first.
        let (before, after) = if schema.is_optional(branches) { (None, wrapped) } else { (wrapped, None) };
        let start = self.out.len();
        let mut deepest: Option<Mismatch> = None;
        for (index, value) in before.into_iter().chain(plain).chain(after) {
            self.out.truncate(start);
            self.count(index);
            let Err(mismatch) = self.value(branches[index], value, depth + 1) else { return Ok(()) };
            if self.steps > STEPS_MAX || self.out.len() > RECORD_BYTES_MAX || depth == NESTING_MAX {
                return Err(mismatch);
            }
            self.steps += 16;
            if mismatch.path.len() > deepest.as_ref().map_or(0, |deepest| deepest.path.len()) {
                deepest = Some(mismatch);
            }
        }

        Err(deepest.unwrap_or_else(|| {
            let names: Vec<_> = branches.iter().take(10).map(|&id| describe(&schema.types[id])).collect();
            Mismatch::expected(&names.join(" or "), value)
        }))
    }

    fn scalar(&mut self, current: &Type, value: &Json) -> Option<()> {
        match (&current.shape, value) {
            (Shape::Primitive(Primitive::Null), Json::Null) => {}
            (Shape::Primitive(Primitive::Boolean), Json::Bool(flag)) => self.out.push(u8::from(*flag)),
            (Shape::Primitive(Primitive::Int | Primitive::Long), Json::String(text)) if self.reads_times => {
                write_varint(Temporal::from_type(current)?.number(text)?, self.out)
            }
            (Shape::Primitive(Primitive::Int), _) => write_varint(value.number::<i32>()?.into(), self.out),
            (Shape::Primitive(Primitive::Long), _) => write_varint(value.number()?, self.out),
            (Shape::Primitive(Primitive::Float), _) => {
                self.out.extend(float(value)?.parse::<f32>().ok()?.to_le_bytes())
            }
            (Shape::Primitive(Primitive::Double), _) => {
                self.out.extend(float(value)?.parse::<f64>().ok()?.to_le_bytes())
            }
            (Shape::Primitive(Primitive::String), Json::String(text)) => self.sized(text.as_bytes()),
            (Shape::Primitive(Primitive::Bytes), _) => self.sized(&bytes(self.schema, current, value, None)?),
            (Shape::Fixed(size), _) => {
                let bytes = bytes(self.schema, current, value, Some(*size))?;
                self.steps += size / 16;
                self.out.extend(bytes);
            }
            (Shape::Enum(enumeration), Json::String(symbol)) => {
                self.count(*enumeration.positions.get(symbol)?)
            }
            _ => return None,
        }
        Some(())
    }
}

fn float(value: &Json) -> Option<&str> {
    match value {
        Json::Number(digits) => Some(digits),
        _ => value.as_str().filter(|text| ["NaN", "Infinity", "-Infinity"].contains(text)),
    }
}

fn bytes(schema: &Avro, current: &Type, value: &Json, size: Option<usize>) -> Option<Vec<u8>> {
    if let Json::Number(digits) = value {
        return Decimal::from_type(current)?.bytes(digits, size);
    }
    if let Some(decimal) = Decimal::from_type(current).filter(|_| schema.reads_quoted_decimals) {
        return decimal
            .bytes(value.as_str().filter(|it| it.ends_with(|last: char| last.is_ascii_digit()))?, size);
    }
    let bytes: Vec<u8> =
        value.as_str()?.chars().map(|character| u8::try_from(character).ok()).collect::<Option<_>>()?;
    size.is_none_or(|size| size == bytes.len()).then_some(bytes)
}

fn describe(current: &Type) -> String {
    if let Some(temporal) = Temporal::from_type(current) {
        return format!("a whole number or a string like {:?}", temporal.example());
    }
    match (&current.shape, Decimal::from_type(current)) {
        (Shape::Primitive(Primitive::Bytes) | Shape::Fixed(_), Some(Decimal { precision, scale })) => {
            format!("a decimal with at most {precision} digits, {scale} of them after the point")
        }
        (Shape::Primitive(Primitive::Null), _) => "null".to_owned(),
        (Shape::Primitive(Primitive::Bytes), _) => "a string of characters up to U+00FF".to_owned(),
        (Shape::Primitive(Primitive::Int) | Shape::Array(_), _) => format!("an {}", current.keyword()),
        (Shape::Fixed(size), _) => format!("a string of {size} characters up to U+00FF"),
        (Shape::Enum(_), _) => format!("a symbol of the enum {}", current.label()),
        (Shape::Record(_), _) => format!("an object for the record {}", current.label()),
        _ => format!("a {}", current.keyword()),
    }
}
