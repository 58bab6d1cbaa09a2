//! Reads JSON text.

use super::{Json, Object};
use crate::{Invalid, NESTING_MAX};

/// The maximum length of a number, as in Java's parser.
const NUMBER_BYTES_MAX: usize = 1000;

/// Parses one JSON value.
pub(crate) fn parse(text: &str) -> Result<Json, Invalid> {
    Parser { text, position: 0, allows_comments: false }.document()
}

/// Parses one JSON value with `//` and `/* */` comments, which Java's Avro parser accepts.
pub(crate) fn parse_with_comments(text: &str) -> Result<Json, Invalid> {
    Parser { text, position: 0, allows_comments: true }.document()
}

struct Parser<'a> {
    text: &'a str,
    position: usize,
    allows_comments: bool,
}

impl<'a> Parser<'a> {
    fn document(mut self) -> Result<Json, Invalid> {
        let value = self.value(0)?;
        self.skip_space();
        if self.rest().is_empty() { Ok(value) } else { Err(self.expected("the end of the text")) }
    }

    fn rest(&self) -> &'a str {
        &self.text[self.position..]
    }

    fn expected(&self, what: &str) -> Invalid {
        let before = &self.text[..self.position];
        let line = before.matches('\n').count() + 1;
        let column = before.chars().rev().take_while(|&character| character != '\n').count() + 1;
        let found = self.rest().chars().next().map_or("the end of the text".to_owned(), |c| format!("{c:?}"));
        Invalid::new(format!("invalid JSON at line {line}, column {column}: expected {what}, found {found}"))
    }

    fn skip_space(&mut self) {
        loop {
            let mut rest = self.rest().trim_start_matches([' ', '\t', '\n', '\r']);
            self.position = self.text.len() - rest.len();
            if !self.allows_comments {
                return;
            }

            if rest.starts_with("//") {
                rest = rest.split_once('\n').map_or("", |(_, after)| after);
            } else if let Some((_, after)) = rest.strip_prefix("/*").and_then(|body| body.split_once("*/")) {
                rest = after;
            } else {
                return;
            }

            self.position = self.text.len() - rest.len();
        }
    }

    fn take(&mut self, token: &str) -> bool {
        self.skip_space();
        let is_next = self.rest().starts_with(token);
        if is_next {
            self.position += token.len();
        }
        is_next
    }

    fn value(&mut self, depth: usize) -> Result<Json, Invalid> {
        self.skip_space();
        match self.rest().as_bytes().first() {
            Some(b'[' | b'{') if depth == NESTING_MAX => Err(Invalid::too_deep("the JSON text is")),
            Some(b'[') => self.array(depth + 1),
            Some(b'{') => self.object(depth + 1),
            Some(b'"') => self.string().map(Json::String),
            Some(b'-' | b'0'..=b'9') => self.number(),
            _ if self.take("null") => Ok(Json::Null),
            _ if self.take("true") => Ok(Json::Bool(true)),
            _ if self.take("false") => Ok(Json::Bool(false)),
            _ => Err(self.expected("a value")),
        }
    }

    fn array(&mut self, depth: usize) -> Result<Json, Invalid> {
        self.position += 1;
        let mut items = Vec::new();
        while !self.take("]") {
            if !items.is_empty() && !self.take(",") {
                return Err(self.expected("',' or ']'"));
            }
            items.push(self.value(depth)?);
        }
        items.shrink_to_fit();
        Ok(Json::Array(items))
    }

    fn object(&mut self, depth: usize) -> Result<Json, Invalid> {
        self.position += 1;
        let mut members = Vec::new();
        while !self.take("}") {
            if !members.is_empty() && !self.take(",") {
                return Err(self.expected("',' or '}'"));
            }
            let key = self.string()?;
            if !self.take(":") {
                return Err(self.expected("':'"));
            }
            members.push((key, self.value(depth)?));
        }

        members.shrink_to_fit();
        Ok(Json::Object(Object::new(members)))
    }

    fn string(&mut self) -> Result<String, Invalid> {
        self.skip_space();
        if !self.rest().starts_with('"') {
            return Err(self.expected("a string in double quotes"));
        }
        let mut strings = serde_json::Deserializer::from_str(self.rest()).into_iter::<String>();
        let Some(Ok(text)) = strings.next() else {
            return Err(self.expected("a closed string with valid escapes and no control characters"));
        };
        self.position += strings.byte_offset();
        Ok(text)
    }

    fn number(&mut self) -> Result<Json, Invalid> {
        let rest = self.rest();
        let length = rest.bytes().take_while(|byte| b"0123456789+-.eE".contains(byte)).count();
        let digits = &rest[..length];
        if length > NUMBER_BYTES_MAX || serde_json::from_str::<serde::de::IgnoredAny>(digits).is_err() {
            return Err(self.expected("a valid number of at most 1000 characters"));
        }
        self.position += length;
        Ok(Json::Number(digits.to_owned()))
    }
}
