//! Clients' text in a line of the audit log. It can neither end the line, nor control a terminal, nor make the line long.

use std::fmt::Write;

/// The most bytes that a name takes in a line.
pub(super) const NAME_BYTES_MAX: usize = 1024;
/// The most bytes that a value takes in a line.
pub(super) const VALUE_BYTES_MAX: usize = 4096;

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
