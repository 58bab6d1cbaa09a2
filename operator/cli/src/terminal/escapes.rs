//! Backslash escapes in separators, which a shell passes on unchanged.

use std::convert::Infallible;

/// Replaces `\t`, `\n`, `\r`, `\0`, `\\`, `\x1f` (up to `\x7f`) and `\u001f`. Any other backslash stays.
pub fn unescape(mut text: &str) -> Result<String, Infallible> {
    let mut result = String::new();
    while let Some((before, rest)) = text.split_once('\\') {
        let code = |digits: usize| {
            let hex = rest.get(1..=digits).filter(|hex| hex.bytes().all(|byte| byte.is_ascii_hexdigit()))?;
            Some((char::from_u32(u32::from_str_radix(hex, 16).ok()?)?, 1 + digits))
        };
        let escape = match rest.chars().next() {
            Some('t') => Some(('\t', 1)),
            Some('n') => Some(('\n', 1)),
            Some('r') => Some(('\r', 1)),
            Some('0') => Some(('\0', 1)),
            Some('\\') => Some(('\\', 1)),
            Some('x') => code(2).filter(|(character, _)| character.is_ascii()),
            Some('u') => code(4),
            _ => None,
        };
        let (character, length) = escape.unwrap_or(('\\', 0));
        result.push_str(before);
        result.push(character);
        text = &rest[length..];
    }
    Ok(result + text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_escapes_are_replaced_and_other_backslashes_stay() {
        for (text, expected) in [
            (r"\t", "\t"),
            (r"a\r\n\0b", "a\r\n\0b"),
            (r"\x1f\u00e9", "\x1fé"),
            (r"\\t", r"\t"),
            (r"\", r"\"),
            (r"\|\xff\x1\ué", r"\|\xff\x1\ué"),
        ] {
            assert_eq!(unescape(text).as_deref(), Ok(expected), "{text}");
        }
    }
}
