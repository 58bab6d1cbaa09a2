//! The value of an option, which for a message is in Protobuf's text format.

use std::collections::BTreeMap;
use std::fmt::Write;

use prost_types::UninterpretedOption;

use crate::protobuf::DEPTH_MAX;
use crate::protobuf::source::string_length;

/// The value of an option, or of a field in it.
pub(in crate::protobuf) enum Value {
    /// A number, name or quoted string, as it is printed.
    Scalar(String),
    Message(Vec<(String, Value)>),
    List(Vec<Value>),
}

impl Value {
    /// `None` if the value is malformed or nested too deeply.
    pub(super) fn of(option: &UninterpretedOption) -> Option<Self> {
        if let Some(text) = &option.aggregate_value {
            return Tokens(text).fields("", 1);
        }
        let scalar = (option.identifier_value.clone())
            .or_else(|| option.positive_int_value.map(|number| number.to_string()))
            .or_else(|| option.negative_int_value.map(|number| number.to_string()))
            .or_else(|| option.double_value.map(float))
            .or_else(|| option.string_value.as_deref().map(quote));
        scalar.map(Self::Scalar)
    }

    /// Sorts fields, joins repeated ones in a list, and unwraps lists of one value.
    pub(super) fn normalized(self) -> Self {
        let Self::Message(fields) = self else { return self };
        let mut by_name: BTreeMap<String, Vec<Self>> = BTreeMap::new();
        for (name, value) in fields {
            let values = if let Self::List(items) = value { items } else { vec![value] };
            by_name.entry(name).or_default().extend(values.into_iter().map(Self::normalized));
        }
        let fields = by_name.into_iter().filter_map(|(name, mut values)| match values.len() {
            0 | 1 => Some((name, values.pop()?)),
            _ => Some((name, Self::List(values))),
        });
        Self::Message(fields.collect())
    }

    /// Appends the value to a line that is indented by `depth` levels.
    pub(in crate::protobuf) fn write(&self, depth: usize, out: &mut String) {
        let (brackets, members): (_, Vec<_>) = match self {
            Self::Scalar(text) => return out.push_str(text),
            Self::Message(fields) => {
                (['{', '}'], fields.iter().map(|(name, value)| (Some(name), value)).collect())
            }
            Self::List(items) => (['[', ']'], items.iter().map(|item| (None, item)).collect()),
        };
        out.push(brackets[0]);
        for (index, (name, value)) in members.into_iter().enumerate() {
            out.push_str(if index == 0 { "\n" } else { ",\n" });
            out.push_str(&"  ".repeat(depth + 1));
            if let Some(name) = name {
                _ = write!(out, "{name}: ");
            }
            value.write(depth + 1, out);
        }
        _ = write!(out, "\n{}{}", "  ".repeat(depth), brackets[1]);
    }
}

fn float(value: f64) -> String {
    format!("{value:?}").to_ascii_lowercase()
}

/// A string literal. Valid UTF-8 is not escaped, because Java reads escapes as characters.
pub(in crate::protobuf) fn quote(bytes: &[u8]) -> String {
    let mut out = String::from('"');
    for chunk in bytes.utf8_chunks() {
        for character in chunk.valid().chars() {
            match character {
                '"' | '\'' | '\\' | '\n' | '\r' | '\t' => out.extend(character.escape_default()),
                '\0'..' ' => _ = write!(out, "\\{:03o}", u32::from(character)),
                _ => out.push(character),
            }
        }
        for byte in chunk.invalid() {
            _ = write!(out, "\\{byte:03o}");
        }
    }
    out + "\""
}

/// Appends the bytes of a literal as the parser or [`quote`] wrote it.
fn unquote(literal: &str, out: &mut Vec<u8>) -> Option<()> {
    let mut rest = literal.get(1..literal.len() - 1)?;
    while let Some((before, after)) = rest.split_once('\\') {
        out.extend(before.bytes());
        let (byte, length) = match after.bytes().next()? {
            b'n' => (b'\n', 1),
            b'r' => (b'\r', 1),
            b't' => (b'\t', 1),
            b'x' => (u8::from_str_radix(after.get(1..3)?, 16).ok()?, 3),
            b'0'..=b'3' => (u8::from_str_radix(after.get(..3)?, 8).ok()?, 3),
            other => (other, 1),
        };
        out.push(byte);
        rest = after.get(length..)?;
    }
    out.extend(rest.bytes());
    Some(())
}

/// Tokens that are separated by spaces, which is how the parser stores a message value.
struct Tokens<'a>(&'a str);

impl<'a> Tokens<'a> {
    /// The next token; empty at the end.
    fn peek(&mut self) -> &'a str {
        self.0 = self.0.trim_start_matches(' ');
        let length = if self.0.starts_with('"') {
            string_length(self.0)
        } else {
            self.0.find(' ').unwrap_or(self.0.len())
        };
        &self.0[..length]
    }

    fn next(&mut self) -> &'a str {
        let token = self.peek();
        self.0 = &self.0[token.len()..];
        token
    }

    fn take(&mut self, token: &str) -> bool {
        self.peek() == token && self.next() == token
    }

    fn word(&mut self) -> Option<&'a str> {
        Some(self.next()).filter(|token| {
            token.starts_with(|first: char| {
                first.is_ascii_alphanumeric() || first == '_' || (first == '-' && token.len() > 1)
            })
        })
    }

    fn fields(&mut self, end: &str, depth: usize) -> Option<Value> {
        let mut fields = Vec::new();
        while !self.take(end) {
            let name = self.name()?;
            self.take(":");
            fields.push((name, self.value(depth + 1)?));
            _ = self.take(",") || self.take(";");
        }
        Some(Value::Message(fields))
    }

    /// The name of a field, or of an extension in brackets.
    fn name(&mut self) -> Option<String> {
        if !self.take("[") {
            return self.word().map(str::to_owned);
        }
        let mut name = format!("[{}", self.word()?);
        while !self.take("]") {
            name.push_str(Some(self.next()).filter(|token| [".", "/"].contains(token))?);
            name.push_str(self.word()?);
        }
        Some(name + "]")
    }

    fn value(&mut self, depth: usize) -> Option<Value> {
        if depth > DEPTH_MAX {
            None
        } else if self.take("{") {
            self.fields("}", depth)
        } else if self.take("<") {
            self.fields(">", depth)
        } else if self.take("[") {
            let mut items = Vec::new();
            while !self.take("]") {
                items.push(self.value(depth + 1).filter(|item| !matches!(item, Value::List(_)))?);
                self.take(",");
            }
            Some(Value::List(items))
        } else if self.peek().starts_with('"') {
            let mut bytes = Vec::new();
            while self.peek().starts_with('"') {
                unquote(self.next(), &mut bytes)?;
            }
            Some(Value::Scalar(quote(&bytes)))
        } else {
            let sign = if self.take("-") { "-" } else { "" };
            Some(Value::Scalar(format!("{sign}{}", self.word()?)))
        }
    }
}
