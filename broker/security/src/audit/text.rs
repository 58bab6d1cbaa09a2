//! Clients' text in a line of the audit log. It can neither end the line, nor control a terminal, nor make the line long.

use std::fmt::Write;

/// The most bytes that a name takes in a line.
pub(super) const NAME_BYTES_MAX: usize = 1024;
/// The most bytes that a value takes in a line.
pub(super) const VALUE_BYTES_MAX: usize = 4096;
/// The most bytes that a long value takes in further lines. A config value has at most 32 KiB, and fits even if all of it
/// is escaped.
pub(super) const LONG_VALUE_BYTES_MAX: usize = (32 << 10) * UNICODE_ESCAPE_BYTES;
/// How much of what two long values have in common precedes their first difference. Even escaped, it leaves room for that.
const CONTEXT_BYTES: usize = 512;

const ELLIPSIS: char = '…';
/// The length of an escape such as `\u001b`.
const UNICODE_ESCAPE_BYTES: usize = 6;

/// The text if it takes at most `bytes_max` in a line, and otherwise its beginning with an ellipsis.
pub(super) fn shortened(text: &str, bytes_max: usize) -> String {
    let mut size_bytes = 0;
    let mut kept_length = 0;
    for character in text.chars() {
        size_bytes += escaped_bytes(character);
        if size_bytes > bytes_max {
            return format!("{}{ELLIPSIS}", &text[..kept_length]);
        }
        if size_bytes + ELLIPSIS.len_utf8() <= bytes_max {
            kept_length += character.len_utf8();
        }
    }
    text.to_owned()
}

/// Two values as they fit into a line. If they differ, so do the results, because a long common beginning is left out.
pub(super) fn shortened_pair(from: &str, to: &str) -> [String; 2] {
    let common_length = from.bytes().zip(to.bytes()).take_while(|(old, new)| old == new).count();
    let has_hidden_change = from != to && common_length > CONTEXT_BYTES && (is_long(from) || is_long(to));
    if !has_hidden_change {
        return [from, to].map(|value| shortened(value, VALUE_BYTES_MAX));
    }

    let start = from.floor_char_boundary(common_length - CONTEXT_BYTES);
    [from, to].map(|value| shortened(&format!("{ELLIPSIS}{}", &value[start..]), VALUE_BYTES_MAX))
}

/// Whether a value must be shortened.
pub(super) fn is_long(value: &str) -> bool {
    size_bytes(value) > VALUE_BYTES_MAX
}

/// Splits the text into pieces of which each takes at most `bytes_max` in a line.
pub(super) fn pieces(text: &str, bytes_max: usize) -> Vec<&str> {
    let mut pieces = Vec::new();
    let mut start = 0;
    let mut size_bytes = 0;
    for (position, character) in text.char_indices() {
        if size_bytes + escaped_bytes(character) > bytes_max {
            pieces.push(&text[start..position]);
            start = position;
            size_bytes = 0;
        }
        size_bytes += escaped_bytes(character);
    }
    pieces.push(&text[start..]);
    pieces
}

/// The most bytes that the text takes in a line.
pub(super) fn size_bytes(text: &str) -> usize {
    text.chars().map(escaped_bytes).sum()
}

/// Escapes the characters that JSON allows in a string, but that terminals or some readers of lines act on.
pub(super) fn escape_remaining_controls(json: String) -> String {
    if !json.contains(is_control) {
        return json;
    }

    let mut escaped = String::with_capacity(json.len());
    for character in json.chars() {
        if is_control(character) {
            write!(escaped, "\\u{:04x}", u32::from(character)).expect("a string takes any text");
        } else {
            escaped.push(character);
        }
    }
    escaped
}

fn escaped_bytes(character: char) -> usize {
    match character {
        '"' | '\\' => 2,
        _ if is_control(character) => UNICODE_ESCAPE_BYTES,
        _ => character.len_utf8(),
    }
}

/// Whether it is a control character, a separator of lines or paragraphs, or a change of the writing direction.
fn is_control(character: char) -> bool {
    character.is_control() || matches!(character, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}
