//! Makes text that other users have written safe to print.

/// Whether a character can move the cursor, start an escape sequence or reorder text.
pub fn is_unsafe(c: char) -> bool {
    c.is_control()
        || matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// A text on one line, with spaces for its control characters.
pub fn printable(text: &str) -> String {
    text.replace(is_unsafe, " ")
}

/// Equivalent JSON without unsafe characters. JSON itself escapes only the control characters below the space.
pub fn printable_json(json: &str) -> String {
    let mut escaped = String::with_capacity(json.len());
    for c in json.chars() {
        if c != '\n' && is_unsafe(c) {
            escaped += &format!("\\u{:04x}", u32::from(c));
        } else {
            escaped.push(c);
        }
    }
    escaped
}
