//! The regular expressions of subscriptions: RE2 syntax, matched against whole topic names in linear time.

use regex::bytes::{Regex, RegexBuilder};

/// The most memory that a compiled expression may take.
const COMPILED_BYTES_MAX: usize = 2 << 20;
/// The longest expression: it is part of a record key, whose strings have a 16-bit length.
const PATTERN_BYTES_MAX: usize = i16::MAX as usize;
/// The longest expression with Unicode, in which one case-insensitive class can take milliseconds to compile.
const UNICODE_PATTERN_BYTES_MAX: usize = 512;

/// A compiled `SubscribedTopicRegex`.
#[derive(Clone, Debug)]
pub struct TopicPattern(Regex);

impl TopicPattern {
    /// Compiles an expression.
    ///
    /// # Errors
    /// What is wrong with it, in one line.
    pub fn new(pattern: &str) -> Result<Self, String> {
        if pattern.len() > PATTERN_BYTES_MAX {
            return Err(format!("it is longer than {PATTERN_BYTES_MAX} bytes"));
        }
        let pattern = translate(pattern);
        // Compiled alone first, because the anchors would balance the parentheses of `a)(b`.
        let compiled = compile(&pattern).and_then(|_| compile(&format!("^(?:{pattern})$")));
        compiled.map(Self).map_err(|error| {
            let text = error.to_string();
            text.lines().last().unwrap_or_default().trim_start_matches("error: ").to_owned()
        })
    }

    /// Whether the whole name matches.
    pub fn matches(&self, topic: &str) -> bool {
        self.0.is_match(topic.as_bytes())
    }
}

/// Topic names are ASCII, and ASCII classes are far smaller. Unicode is only needed to parse classes such as `\pL`.
fn compile(pattern: &str) -> Result<Regex, regex::Error> {
    let build = |unicode| RegexBuilder::new(pattern).unicode(unicode).size_limit(COMPILED_BYTES_MAX).build();
    build(false)
        .or_else(|error| if pattern.len() <= UNICODE_PATTERN_BYTES_MAX { build(true) } else { Err(error) })
}

/// Rewrites what RE2 and the `regex` crate read differently. Malformed input stays malformed.
fn translate(mut rest: &str) -> String {
    let mut translated = String::with_capacity(rest.len());
    while !rest.is_empty() {
        if let Some(quoted) = rest.strip_prefix("\\Q") {
            // Java's `Pattern.quote` produces this.
            let (literal, after) = quoted.split_once("\\E").unwrap_or((quoted, ""));
            translated.push_str(&regex::escape(literal));
            rest = after;
            continue;
        }
        match next_token(&mut rest) {
            "[" => translate_class(&mut rest, &mut translated),
            "{" if !starts_with_repetition(rest) => translated.push_str("\\{"),
            token => translated.push_str(token),
        }
    }
    translated
}

/// Translates a character class after its `[`. RE2 has no nested classes or set operations, and a `-` that forms no range
/// is a literal, as in `[\w-.]`.
fn translate_class(rest: &mut &str, translated: &mut String) {
    let push = |translated: &mut String, token: &str| {
        if token.starts_with('\\') {
            translated.push_str(token)
        } else {
            translated.push_str(&regex::escape(token))
        }
    };
    translated.push('[');
    if rest.starts_with('^') {
        translated.push_str(next_token(rest));
    }

    let mut is_first = true;
    while !rest.is_empty() {
        if !std::mem::take(&mut is_first) && rest.starts_with(']') {
            translated.push_str(next_token(rest));
            return;
        }

        if let Some(named) = rest.strip_prefix("[:") {
            let name = named.bytes().take_while(|byte| byte.is_ascii_lowercase() || *byte == b'^').count();
            if let Some(after) = named[name..].strip_prefix(":]") {
                translated.push_str(&rest[..rest.len() - after.len()]);
                *rest = after;
                continue;
            }
        }

        let first = next_token(rest);
        push(translated, first);
        let is_class = matches!(first.as_bytes(), [b'\\', letter, ..] if b"dDsSwWpP".contains(letter));
        if !is_class && rest.starts_with('-') && !rest.starts_with("-]") {
            translated.push_str(next_token(rest));
            push(translated, next_token(rest));
        }
    }
}

/// Takes one character or one escape sequence.
fn next_token<'a>(rest: &mut &'a str) -> &'a str {
    let text = *rest;
    let length = match text.as_bytes() {
        [b'\\', b'p' | b'P' | b'x', b'{', ..] => text.find('}').map_or(text.len(), |end| end + 1),
        [b'\\', b'x', ..] => 4,
        [b'\\', b'p' | b'P', ..] => 3,
        [b'\\', ..] => 2,
        _ => 1,
    };
    let (token, after) = text.split_at(text.ceil_char_boundary(length));
    *rest = after;

    // The crate reads these two as word boundaries.
    if matches!(token, "\\<" | "\\>") { &token[1..] } else { token }
}

/// Whether the text after a `{` is `n}`, `n,}` or `n,m}`. Any other brace is a literal.
fn starts_with_repetition(text: &str) -> bool {
    let is_digit = |character: char| character.is_ascii_digit();
    let after = text.trim_start_matches(is_digit);
    let after = after.strip_prefix(',').map_or(after, |max| max.trim_start_matches(is_digit));
    text.starts_with(is_digit) && after.starts_with('}')
}

#[cfg(test)]
mod tests {
    use super::TopicPattern;

    #[test]
    fn whole_names_match() {
        for (pattern, topic, is_match) in [
            ("orders-.*", "orders-eu", true),
            ("orders", "orders-eu", false),
            ("a|ab", "ab", true),
            ("(^a$)|(^b.*)", "bc", true),
            (r"\Qa.b\E\d+", "a.b12", true),
            (r"\Qa.b", "axb", false),
            (r"\\Q|x", "x", true),
            (r"\w{1,249}", "orders", true),
            (r"[\w-.]+", "orders-eu.1", true),
            (r"[a-c-x]+", "b-x", true),
            (r"[a-c-x]", "d", false),
            (r"[\x61-\x63_-]+", "b_-", true),
            ("[a&&b]", "a", true),
            ("[[a]b", "ab", true),
            ("[]a][^]a]", "ab", true),
            ("[[:alpha:]-]+", "a-b", true),
            ("a{2}b{1,}c{0,1}", "aab", true),
            ("{tenant}|a", "a", true),
            (r"\<a", "a", false),
            (r"\p{Ll}{2}", "ab", true),
            (r"(?i)\pL+", "Orders", true),
        ] {
            assert_eq!(TopicPattern::new(pattern).unwrap().matches(topic), is_match, "{pattern} on {topic}");
        }
    }

    #[test]
    fn invalid_expressions_are_rejected_in_one_line() {
        for pattern in [
            "[",
            "[a-",
            "[b-a]",
            "\\p{",
            "a)(b",
            "*",
            "(?=a)",
            r"(a)\1",
            "a\\",
            "((a{1000}){1000}){1000}",
            &"a".repeat(40_000),
            &r"(?i)\p{Any}".repeat(50),
        ] {
            let error = TopicPattern::new(pattern).unwrap_err();
            assert!(!error.is_empty() && !error.contains('\n'), "{error}");
        }
    }
}
