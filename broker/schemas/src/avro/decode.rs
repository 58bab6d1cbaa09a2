//! Avro's binary encoding to JSON text.
//!
//! The text is Avro's JSON encoding, except that a union of `null` and one other type is not wrapped
//! in an object, and that decimals are numbers.

use std::fmt::Write;

use super::decimal::Decimal;
use super::temporal::Temporal;
use super::{Avro, Primitive, Shape, Type, TypeId};
use crate::codec::{DECODED_BYTES_MAX, read_varint};
use crate::json::write_string;
use crate::{Invalid, NESTING_MAX};

impl Avro {
    pub(crate) fn decode(&self, input: &[u8], writes_times: bool) -> Result<String, Invalid> {
        let mut reader = Reader { schema: self, input, out: String::new(), writes_times };
        if self.is_raw() {
            reader.bytes(&self.types[self.root], input.len())?
        } else {
            reader.value(self.root, 1)?
        }
        match reader.input.len() {
            0 => Ok(reader.out),
            extra => Err(Invalid::new(format!("the data continues for {extra} bytes after the Avro value"))),
        }
    }

    /// Whether the whole schema is `bytes`. Confluent's serializers write such a value without its length.
    pub(super) fn is_raw(&self) -> bool {
        matches!(self.types[self.root].shape, Shape::Primitive(Primitive::Bytes))
    }

    /// Whether the union is `null` and at most one other type.
    pub(super) fn is_optional(&self, branches: &[TypeId]) -> bool {
        branches.len() <= 2
            && branches.iter().any(|&id| matches!(self.types[id].shape, Shape::Primitive(Primitive::Null)))
    }
}

struct Reader<'a> {
    schema: &'a Avro,
    input: &'a [u8],
    out: String,
    /// Whether dates and times are strings.
    writes_times: bool,
}

impl<'a> Reader<'a> {
    /// Every value adds to the text, so the limit on its size also limits the work.
    fn value(&mut self, id: TypeId, depth: usize) -> Result<(), Invalid> {
        if depth > NESTING_MAX || self.out.len() > DECODED_BYTES_MAX {
            return Err(Invalid::new(format!(
                "the Avro value is nested more than {NESTING_MAX} levels deep, or exceeds {DECODED_BYTES_MAX} bytes as JSON"
            )));
        }

        let current = &self.schema.types[id];
        match &current.shape {
            Shape::Primitive(primitive) => self.primitive(current, *primitive)?,
            Shape::Fixed(size) => self.bytes(current, *size)?,
            Shape::Enum(enumeration) => {
                write_string(self.choice(&enumeration.symbols, "enum symbol")?, &mut self.out)
            }
            Shape::Array(child) => self.blocks(['[', ']'], *child, depth)?,
            Shape::Map(child) => self.blocks(['{', '}'], *child, depth)?,
            Shape::Union(branches) => {
                let branch = *self.choice(branches, "union branch")?;
                let chosen = &self.schema.types[branch];
                if self.schema.is_optional(branches)
                    || matches!(chosen.shape, Shape::Primitive(Primitive::Null))
                {
                    return self.value(branch, depth + 1);
                }
                self.key('{', &chosen.label());
                self.value(branch, depth + 1)?;
                self.out.push('}');
            }
            Shape::Record(record) => {
                for (index, field) in record.fields.iter().enumerate() {
                    self.key(if index == 0 { '{' } else { ',' }, &field.name);
                    self.value(field.type_id, depth + 1)?;
                }
                self.out.push_str(if record.fields.is_empty() { "{}" } else { "}" });
            }
        }
        Ok(())
    }

    fn key(&mut self, before: char, key: &str) {
        self.out.push(before);
        write_string(key, &mut self.out);
        self.out.push(':');
    }

    fn choice<T>(&mut self, choices: &'a [T], what: &str) -> Result<&'a T, Invalid> {
        let index = read_varint(&mut self.input)?;
        let choice = usize::try_from(index).ok().and_then(|index| choices.get(index));
        choice.ok_or_else(|| {
            Invalid::new(format!("the data selects the {what} {index}, but the schema has {}", choices.len()))
        })
    }

    fn blocks(&mut self, [open, close]: [char; 2], child: TypeId, depth: usize) -> Result<(), Invalid> {
        self.out.push(open);
        let start = self.out.len();
        loop {
            let count = read_varint(&mut self.input)?;
            if count == 0 {
                self.out.push(close);
                return Ok(());
            }
            if count < 0 {
                // The size of the block in bytes.
                read_varint(&mut self.input)?;
            }

            for _ in 0..count.unsigned_abs() {
                if self.out.len() > start {
                    self.out.push(',');
                }
                if open == '{' {
                    self.string()?;
                    self.out.push(':');
                }
                self.value(child, depth + 1)?;
            }
        }
    }

    fn primitive(&mut self, current: &Type, primitive: Primitive) -> Result<(), Invalid> {
        match primitive {
            Primitive::Null => self.out.push_str("null"),
            Primitive::Boolean => {
                let [byte] = self.array()?;
                self.out.push_str(if byte == 0 { "false" } else { "true" });
            }
            Primitive::Int | Primitive::Long => {
                let number = read_varint(&mut self.input)?;
                match self.writes_times.then(|| Temporal::from_type(current)?.text(number)).flatten() {
                    Some(text) => write_string(&text, &mut self.out),
                    None => _ = write!(self.out, "{number}"),
                }
            }
            Primitive::Float => {
                let value = f32::from_le_bytes(self.array()?);
                self.float(&format!("{value:?}"));
            }
            Primitive::Double => {
                let value = f64::from_le_bytes(self.array()?);
                self.float(&format!("{value:?}"));
            }
            Primitive::String => self.string()?,
            Primitive::Bytes => {
                let length = self.length()?;
                self.bytes(current, length)?;
            }
        }
        Ok(())
    }

    fn float(&mut self, text: &str) {
        self.out.push_str(match text {
            "NaN" => "\"NaN\"",
            "inf" => "\"Infinity\"",
            "-inf" => "\"-Infinity\"",
            _ => text,
        });
    }

    fn string(&mut self) -> Result<(), Invalid> {
        let length = self.length()?;
        write_string(&String::from_utf8_lossy(self.take(length)?), &mut self.out);
        Ok(())
    }

    fn bytes(&mut self, current: &Type, length: usize) -> Result<(), Invalid> {
        let bytes = self.take(length)?;
        match Decimal::from_type(current).and_then(|decimal| decimal.text(bytes)) {
            Some(number) => self.out.push_str(&number),
            None => write_string(&bytes.iter().copied().map(char::from).collect::<String>(), &mut self.out),
        }
        Ok(())
    }

    fn length(&mut self) -> Result<usize, Invalid> {
        usize::try_from(read_varint(&mut self.input)?)
            .map_err(|_| Invalid::new("the data has a negative length"))
    }

    fn take(&mut self, length: usize) -> Result<&'a [u8], Invalid> {
        let left = self.input.len();
        let taken = self.input.split_off(..length);
        taken.ok_or_else(|| {
            Invalid::new(format!("the data is truncated: a value needs {length} bytes, and {left} are left"))
        })
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N], Invalid> {
        let mut array = [0; N];
        array.copy_from_slice(self.take(N)?);
        Ok(array)
    }
}
