//! The regular expressions of subscriptions: RE2 syntax, matched against whole topic names in linear time.

use regex::bytes::{Regex, RegexBuilder};

/// The most memory that a compiled expression may take.
const COMPILED_BYTES_MAX: usize = 2 << 20;
/// The longest expression: it is part of a record key, whose strings have a 16-bit length.
const PATTERN_BYTES_MAX: usize = i16::MAX as usize;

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
        let pattern = expand_quotes(pattern);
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
    build(false).or_else(|_| build(true))
}

/// Replaces `\Q...\E`, which Java's `Pattern.quote` produces, with escaped text.
fn expand_quotes(pattern: &str) -> String {
    let mut expanded = String::with_capacity(pattern.len());
    let mut rest = pattern;
    while let Some((before, after)) = rest.split_once('\\') {
        expanded.push_str(before);
        if let Some(quoted) = after.strip_prefix('Q') {
            let (literal, after) = quoted.split_once("\\E").unwrap_or((quoted, ""));
            expanded.push_str(&regex::escape(literal));
            rest = after;
        } else {
            let mut chars = after.chars();
            expanded.push('\\');
            expanded.extend(chars.next());
            rest = chars.as_str();
        }
    }
    expanded + rest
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
            (r"(?i)\pL+", "Orders", true),
        ] {
            assert_eq!(TopicPattern::new(pattern).unwrap().matches(topic), is_match, "{pattern} on {topic}");
        }
    }

    #[test]
    fn invalid_expressions_are_rejected_in_one_line() {
        for pattern in
            ["[", "a)(b", "*", "(?=a)", r"(a)\1", "a\\", "((a{1000}){1000}){1000}", &"a".repeat(40_000)]
        {
            let error = TopicPattern::new(pattern).unwrap_err();
            assert!(!error.is_empty() && !error.contains('\n'), "{error}");
        }
    }
}
