//! The value of an option, which for a message is in Protobuf's text format.

use std::collections::HashMap;
use std::fmt::Write;

use prost_types::UninterpretedOption;

use crate::protobuf::DEPTH_MAX;
use crate::protobuf::tokens::{self, Escapes, is_string, quote, string_length, unquote};

/// The value of an option, or of a field in it.
pub(in crate::protobuf) enum Value {
    /// A number, name or quoted string, as it is printed.
    Scalar(String),
    Message(Vec<(String, Value)>),
    List(Vec<Value>),
}

impl Value {
    /// `None` if the value is malformed or nested too deeply.
    pub(in crate::protobuf) fn from_option(option: &UninterpretedOption) -> Option<Self> {
        if let Some(text) = &option.aggregate_value {
            return Tokens { rest: text, keeps_escapes: false }.fields("", 1);
        }
        let scalar = (option.identifier_value.clone())
            .or_else(|| option.positive_int_value.map(|number| number.to_string()))
            .or_else(|| option.negative_int_value.map(|number| number.to_string()))
            .or_else(|| option.double_value.map(float))
            .or_else(|| option.string_value.as_deref().map(quote));
        scalar.map(Self::Scalar)
    }

    /// Reads tokens that are separated by spaces, and keeps their spelling.
    pub(in crate::protobuf) fn parse(text: &str) -> Option<Self> {
        let value = Tokens { rest: text, keeps_escapes: true }.value(1)?;
        // Java's parser ends a number at the sign of `1e+9`.
        Some(value.map_scalars(&|text| if is_string(&text) { text } else { text.replace('+', "") }))
    }

    /// The message that has this value at `path`.
    pub(in crate::protobuf) fn nested_in(self, path: Vec<String>) -> Self {
        path.into_iter().rev().fold(self, |value, name| Self::Message(vec![(name, value)]))
    }

    pub(super) fn into_items(self) -> Vec<Self> {
        if let Self::List(items) = self { items } else { vec![self] }
    }

    pub(in crate::protobuf) fn map_scalars(self, change: &dyn Fn(String) -> String) -> Self {
        match self {
            Self::Scalar(text) => Self::Scalar(change(text)),
            Self::List(items) => Self::List(items.into_iter().map(|item| item.map_scalars(change)).collect()),
            Self::Message(fields) => Self::Message(
                fields.into_iter().map(|(name, value)| (name, value.map_scalars(change))).collect(),
            ),
        }
    }

    /// Joins the values of a field that is set several times, at its first position.
    pub(in crate::protobuf) fn with_lists(self) -> Self {
        let fields = match self {
            Self::Scalar(_) => return self,
            Self::List(items) => return Self::List(items.into_iter().map(Self::with_lists).collect()),
            Self::Message(fields) => fields,
        };
        let mut joined = Vec::<(String, Self)>::new();
        let mut positions = HashMap::new();
        for (name, value) in fields {
            let position = *positions.entry(name.clone()).or_insert(joined.len());
            match joined.get_mut(position) {
                Some((_, first)) => {
                    let mut items = std::mem::replace(first, Self::List(Vec::new())).into_items();
                    items.extend(value.with_lists().into_items());
                    *first = Self::List(items);
                }
                None => joined.push((name, value.with_lists())),
            }
        }
        Self::Message(joined)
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

/// Tokens that are separated by spaces, which is how the parser stores a message value.
struct Tokens<'a> {
    rest: &'a str,
    keeps_escapes: bool,
}

impl<'a> Tokens<'a> {
    /// The next token; empty at the end.
    fn peek(&mut self) -> &'a str {
        self.rest = self.rest.trim_start_matches(' ');
        let length = if is_string(self.rest) {
            string_length(self.rest)
        } else {
            self.rest.find(' ').unwrap_or(self.rest.len())
        };
        &self.rest[..length]
    }

    fn next(&mut self) -> &'a str {
        let token = self.peek();
        self.rest = &self.rest[token.len()..];
        token
    }

    fn take(&mut self, token: &str) -> bool {
        self.peek() == token && self.next() == token
    }

    fn word(&mut self) -> Option<&'a str> {
        Some(self.next()).filter(|token| {
            token.starts_with(|first: char| {
                first.is_ascii_alphanumeric() || first == '_' || ("-.".contains(first) && token.len() > 1)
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
            // Confluent's normalization writes the name of an extension without brackets.
            let mut parts = vec![self.word()?];
            while self.take(".") {
                parts.push(self.word()?);
            }
            return Some(parts.join("."));
        }

        let mut name = format!("[{}", self.word()?);
        while !self.take("]") {
            let is_part = |token: &&str| {
                !token.is_empty()
                    && token.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_./".contains(&byte))
            };
            let token = Some(self.next()).filter(is_part)?;
            (name.ends_with(['.', '/']) != token.starts_with(['.', '/'])).then(|| name.push_str(token))?;
        }

        (!name.ends_with(['.', '/'])).then(|| name + "]")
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
        } else if is_string(self.peek()) {
            let literals: Vec<_> =
                std::iter::from_fn(|| is_string(self.peek()).then(|| self.next())).collect();
            if self.keeps_escapes {
                return Some(Value::Scalar(tokens::join_strings(&literals)));
            }
            let parts: Option<Vec<_>> =
                literals.iter().map(|literal| unquote(literal, Escapes::Protoc)).collect();
            Some(Value::Scalar(quote(&parts?.concat())))
        } else {
            let sign = if self.take("-") { "-" } else { "" };
            Some(Value::Scalar(format!("{sign}{}", self.word()?)))
        }
    }
}
