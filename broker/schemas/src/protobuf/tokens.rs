//! Splits `.proto` text into tokens, and reads and writes its string literals.

use std::fmt::Write;

/// The length of the token, comment or space at the start of `text`. A dotted name is one token.
pub(super) fn length(text: &str) -> usize {
    let word = |text: &str| {
        text.bytes().take_while(|byte| byte.is_ascii_alphanumeric() || b"_.".contains(byte)).count()
    };
    if text.starts_with("//") {
        return text.find('\n').unwrap_or(text.len());
    }
    if let Some(body) = text.strip_prefix("/*") {
        return body.find("*/").map_or(text.len(), |end| end + 4);
    }
    if is_string(text) {
        return string_length(text);
    }

    let (token, rest) = text.split_at(word(text));
    let has_exponent = token.strip_suffix(['e', 'E']).is_some_and(|digits| number(digits).is_some());
    match rest.strip_prefix(['+', '-']) {
        Some(exponent) if has_exponent => token.len() + 1 + word(exponent),
        _ => text.ceil_char_boundary(token.len().max(1)),
    }
}

/// The tokens of a text, without comments and spaces.
pub(super) fn split(text: &str) -> impl Iterator<Item = &str> {
    let mut rest = text.trim_start_matches('\u{feff}');
    let all = std::iter::from_fn(move || {
        let token;
        (token, rest) = rest.split_at(length(rest));
        Some(token).filter(|token| !token.is_empty())
    });
    all.filter(|token| !is_comment(token) && !token.trim().is_empty())
}

pub(super) fn is_comment(token: &str) -> bool {
    token.starts_with("//") || token.starts_with("/*")
}

pub(super) fn is_string(token: &str) -> bool {
    token.starts_with(['"', '\''])
}

fn number(token: &str) -> Option<f64> {
    token.parse().ok().filter(|value: &f64| value.is_finite())
}

/// The value of a number that has a fraction or an exponent.
pub(super) fn float(token: &str) -> Option<f64> {
    number(token).filter(|_| token.contains(['.', 'e', 'E']))
}

/// The length of the string literal at the start of `text`. An unclosed one ends with its line.
pub(super) fn string_length(text: &str) -> usize {
    let bytes = text.as_bytes();
    let mut is_escaped = false;
    for (index, &byte) in bytes.iter().enumerate().skip(1) {
        if byte == b'\n' || (byte == bytes[0] && !is_escaped) {
            return index + 1;
        }
        is_escaped = byte == b'\\' && !is_escaped;
    }
    text.len()
}

/// A string literal. Valid UTF-8 is not escaped, because Java reads escapes as characters.
pub(super) fn quote(bytes: &[u8]) -> String {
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

/// How the escapes of a literal are read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Escapes {
    Protoc,
    /// As Confluent and Karapace: a number is a character, not a byte, and `\u` is the letter.
    Java,
}

/// The bytes of a literal. An unknown escape stands for its character, as in other registries.
pub(super) fn unquote(literal: &str, escapes: Escapes) -> Option<Vec<u8>> {
    let (mark, rest) = literal.split_at_checked(1)?;
    let mut rest = rest.strip_suffix(mark)?;
    let mut out = Vec::new();
    while let Some((before, after)) = rest.split_once('\\') {
        out.extend(before.bytes());
        let first = after.chars().next()?;
        let digits = |start: usize, count_max: usize, radix: u32| {
            let count =
                after[start..].chars().take(count_max).take_while(|digit| digit.is_digit(radix)).count();
            Some((u32::from_str_radix(&after[start..start + count], radix).ok()?, start + count))
        };

        let ((code, length), is_byte) = match (first, "abtnvfr".find(first)) {
            (_, Some(index)) => ((7 + index as u32, 1), false),
            ('0'..='7', _) => (digits(0, 3, 8)?, true),
            ('x' | 'X', _) => (digits(1, 2, 16)?, true),
            ('u', _) if escapes == Escapes::Protoc => (digits(1, 4, 16)?, false),
            ('U', _) if escapes == Escapes::Protoc => (digits(1, 8, 16)?, false),
            _ => ((first.into(), first.len_utf8()), false),
        };

        if is_byte && escapes == Escapes::Protoc {
            out.push(code.try_into().ok()?)
        } else {
            out.extend(char::from_u32(code)?.encode_utf8(&mut [0; 4]).bytes())
        }
        rest = &after[length..];
    }

    out.extend(rest.bytes());
    Some(out)
}

/// Adjacent literals as one, unless Java would then read another string.
pub(super) fn join_strings(literals: &[&str]) -> String {
    let read = |escapes| literals.iter().map(|literal| unquote(literal, escapes)).collect::<Option<Vec<_>>>();
    match (read(Escapes::Protoc), read(Escapes::Java)) {
        (Some(parts), Some(in_java)) if parts == in_java => quote(&parts.concat()),
        _ => literals.join(" "),
    }
}
