//! Rewrites a Java pattern so that the `regex` crate matches the same text. In Java, `\w`, `\d`, `\s`, `\b`, `\p{Alpha}`
//! and `(?i)` know only ASCII unless a flag says otherwise, so a look-alike letter must not match them.

use std::fmt::Write;

const POSIX_CLASSES: [&str; 13] = [
    "Alnum", "Alpha", "ASCII", "Blank", "Cntrl", "Digit", "Graph", "Lower", "Print", "Punct", "Space",
    "Upper", "XDigit",
];

/// The flags that differ. Each holds until the end of its group.
#[derive(Clone, Copy, Default)]
struct Flags {
    ignores_case: bool,
    has_unicode_case: bool,
    has_unicode_classes: bool,
    dot_matches_all: bool,
}

pub(super) fn translate(java: &str) -> String {
    let mut pattern = String::new();
    let mut rest = java;
    let mut flags = Flags::default();
    let mut outer_flags = Vec::new();
    while let Some(character) = rest.chars().next() {
        if let Some(quoted) = rest.strip_prefix(r"\Q") {
            let (text, after) = quoted.split_once(r"\E").unwrap_or((quoted, ""));
            text.chars().for_each(|it| pattern += &atom(&regex::escape(&it.to_string()), flags));
            rest = after;
            continue;
        }

        let (token, after) = rest.split_at(token_length(rest));
        rest = after;
        match character {
            '(' => {
                if !token.ends_with(')') {
                    outer_flags.push(flags);
                }
                pattern += &open_group(token, &mut flags);
            }
            ')' => {
                flags = outer_flags.pop().unwrap_or_default();
                pattern += token;
            }
            '.' if !flags.dot_matches_all => pattern += r"[^\n\r\x{85}\x{2028}\x{2029}]",
            '[' => pattern += &atom(&class(token, flags), flags),
            '\\' => pattern += &escape(token, flags),
            _ => pattern += &atom(token, flags),
        }
    }
    pattern
}

/// The length of the escape, class, opening of a group or character at the start.
fn token_length(text: &str) -> usize {
    let until = |ends: &[char]| text.find(ends).map_or(text.len(), |end| end + 1);
    let characters = |count: usize| text.chars().take(count).map(char::len_utf8).sum();
    match text.as_bytes() {
        [b'\\', b'p' | b'P' | b'x', b'{', ..] => until(&['}']),
        [b'\\', b'p' | b'P', ..] => characters(3),
        [b'\\', b'x', ..] => characters(4),
        [b'\\', b'u', ..] => characters(6),
        [b'\\', ..] => characters(2),
        [b'(', b'?', ..] => until(&[':', ')', '>', '=', '!']),
        [b'[', ..] => {
            let mut depth = 0;
            let mut is_escaped = false;
            for (index, byte) in text.bytes().enumerate() {
                let is_first = text[..text.floor_char_boundary(index)].trim_end_matches('^') == "[";
                match byte {
                    b'[' if !is_escaped => depth += 1,
                    b']' if !is_escaped && !is_first && depth == 1 => return index + 1,
                    b']' if !is_escaped && !is_first => depth -= 1,
                    _ => {}
                }
                is_escaped = byte == b'\\' && !is_escaped;
            }
            text.len()
        }
        _ => characters(1),
    }
}

fn open_group(token: &str, flags: &mut Flags) -> String {
    let Some(letters) = token.strip_prefix("(?").and_then(|rest| rest.strip_suffix([':', ')'])) else {
        return token.to_owned();
    };

    let (on, off) = letters.split_once('-').unwrap_or((letters, ""));
    for (letter, is_on) in on.chars().map(|it| (it, true)).chain(off.chars().map(|it| (it, false))) {
        match letter {
            'i' => flags.ignores_case = is_on,
            's' => flags.dot_matches_all = is_on,
            'u' => flags.has_unicode_case = is_on,
            'U' => {
                flags.has_unicode_classes = is_on;
                flags.has_unicode_case = is_on;
            }
            _ => {}
        }
    }

    // Both letters mean something else to `regex`, where Unicode stays on.
    let [on, off] = [on, off].map(|letters| letters.replace(['u', 'U'], ""));
    format!("(?u{on}{}{off}{}", if off.is_empty() { "" } else { "-" }, &token[token.len() - 1..])
}

fn class(token: &str, flags: Flags) -> String {
    let mut class = String::new();
    let mut rest = token;
    while let Some(start) = rest.find('\\') {
        let (escaped, after) = rest[start..].split_at(token_length(&rest[start..]));
        let _ =
            write!(class, "{}{}", &rest[..start], escape(escaped, Flags { ignores_case: false, ..flags }));
        rest = after;
    }
    class + rest
}

fn escape(token: &str, flags: Flags) -> String {
    let name = match token {
        r"\<" | r"\>" => return token[1..].to_owned(),
        r"\Z" => return r"\z".to_owned(),
        r"\h" => return r"[\t\p{Zs}\x{180e}]".to_owned(),
        r"\H" => return r"[^\t\p{Zs}\x{180e}]".to_owned(),
        _ if flags.has_unicode_classes => return token.to_owned(),
        r"\b" | r"\B" => return format!("(?-u:{token})"),
        r"\w" | r"\W" => "word",
        r"\d" | r"\D" => "digit",
        r"\s" | r"\S" => "space",
        _ => {
            let name = token.get(3..token.len() - 1).filter(|name| POSIX_CLASSES.contains(name));
            let Some(name) = name else { return token.to_owned() };
            name
        }
    };
    let negation = if token.as_bytes()[1].is_ascii_uppercase() { "^" } else { "" };
    atom(&format!("[[:{negation}{}:]]", name.to_lowercase()), flags)
}

/// Limits the case folding of a character or class to ASCII.
fn atom(text: &str, flags: Flags) -> String {
    let has_letters = text.chars().any(char::is_alphabetic);
    let matches_only_ascii =
        text.is_ascii() && !["^", r"\p", r"\P", r"\x", r"\u"].iter().any(|it| text.contains(it));
    match (flags.ignores_case && !flags.has_unicode_case && has_letters, matches_only_ascii) {
        (true, true) => format!("(?-u:{text})"),
        (true, false) if !text.starts_with('[') => format!("(?-i:{text})"),
        _ => text.to_owned(),
    }
}
