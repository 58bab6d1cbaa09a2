//! Other spellings of a JSON text. No value is converted, so numbers keep their digits.

use std::borrow::Cow;

use serde_json::value::RawValue;

use super::text::is_unprintable;

pub const PUNCTUATION: [char; 6] = ['{', '}', '[', ']', ',', ':'];

/// The text as one JSON value, which may follow a byte order mark.
pub fn parse(text: &str) -> Option<&RawValue> {
    serde_json::from_str(text.trim_start_matches('\u{feff}')).ok()
}

/// Quotes `NaN` and the infinities, which Python writes into objects and arrays although JSON has no such numbers.
pub fn with_finite_numbers(text: &str) -> Cow<'_, str> {
    let is_odd = |token: &str| matches!(token, "NaN" | "Infinity" | "-Infinity");
    if !text.starts_with(['{', '['])
        || !(text.contains("NaN") || text.contains("Infinity"))
        || !tokens(text).any(is_odd)
    {
        return Cow::Borrowed(text);
    }
    tokens(text).flat_map(|token| if is_odd(token) { ["\"", token, "\""] } else { ["", token, ""] }).collect()
}

/// The same JSON with only the escapes that it needs.
pub fn readable(json: &str) -> Cow<'_, str> {
    resolve(json, |character| !(matches!(character, '"' | '\\' | ..' ') || is_unprintable(character)))
}

/// Any text with all of JSON's escapes resolved.
pub fn unescaped(text: &str) -> Cow<'_, str> {
    resolve(text, |_| true)
}

fn resolve(text: &str, is_needed: fn(char) -> bool) -> Cow<'_, str> {
    let mut out = String::new();
    let mut rest = text;
    while let Some(position) = rest.find('\\') {
        out += &rest[..position];
        rest = &rest[position..];
        let found = escape(rest);
        let length = found.map_or(1, |(_, length)| length);
        match found {
            Some((character, _)) if is_needed(character) => out.push(character),
            _ => out += &rest[..length],
        }
        rest = &rest[length..];
    }

    if out.is_empty() { Cow::Borrowed(text) } else { Cow::Owned(out + rest) }
}

/// The character and the length of the escape that `text` starts with.
fn escape(text: &str) -> Option<(char, usize)> {
    let letter = text.as_bytes().get(1)?;
    if let Some(index) = b"\"\\/bfnrt".iter().position(|known| known == letter) {
        return Some((char::from(b"\"\\/\x08\x0c\n\r\t"[index]), 2));
    }
    let unit = |position: usize| {
        u16::from_str_radix(text.get(position..position + 6)?.strip_prefix("\\u")?, 16).ok()
    };
    let character = char::decode_utf16([0, 6].into_iter().map_while(unit)).next()?.ok()?;
    Some((character, 6 * character.len_utf16()))
}

/// The strings, other scalars and punctuation marks of a JSON text.
pub fn tokens(json: &str) -> impl Iterator<Item = &str> {
    let mut rest = json;
    std::iter::from_fn(move || {
        rest = rest.trim_start();
        let mut is_escaped = true;
        let ends_string = |byte: u8| {
            let is_end = byte == b'"' && !is_escaped;
            is_escaped = byte == b'\\' && !is_escaped;
            is_end
        };

        let length = match rest.chars().next()? {
            '"' => rest.bytes().position(ends_string).map(|position| position + 1),
            mark if PUNCTUATION.contains(&mark) => Some(1),
            _ => rest.find(|it: char| it.is_whitespace() || PUNCTUATION.contains(&it)),
        };
        let token;
        (token, rest) = rest.split_at(length.unwrap_or(rest.len()));
        Some(token)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_needless_escapes_are_resolved() {
        let json = r#""\ubd80 \ud83d\ude00 \/ \\u0041 \u0022 \n \u202e \ud83d""#;
        assert_eq!(readable(json), r#""부 😀 / \\u0041 \u0022 \n \u202e \ud83d""#);
        assert_eq!(unescaped(r#"\"a\" \é \"#), r#""a" \é \"#);
    }

    #[test]
    fn a_string_is_one_token() {
        let all: Vec<_> = tokens(r#" {"a, \"b\\" : [1.5e3,null]}"#).collect();
        assert_eq!(all, ["{", r#""a, \"b\\""#, ":", "[", "1.5e3", ",", "null", "]", "}"]);
    }
}
