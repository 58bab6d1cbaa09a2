//! `ssl.principal.mapping.rules`: from a certificate's subject to a principal's name.

mod pattern;

use regex::{Captures, Regex, RegexBuilder};

/// The memory that one compiled pattern may take.
const PATTERN_BYTES_MAX: usize = 1 << 20;

/// The rules in order. Patterns are matched in linear time, so look-around and back-references are refused.
#[derive(Clone, Debug)]
pub struct MappingRules(Vec<Rule>);

#[derive(Clone, Debug)]
enum Rule {
    Default,
    Replace { whole: Regex, pattern: Regex, replacement: String, case: Option<char> },
}

impl Default for MappingRules {
    fn default() -> Self {
        Self(vec![Rule::Default])
    }
}

impl MappingRules {
    /// Parses a comma-separated list of `DEFAULT` and `RULE:pattern/replacement/[L|U]`.
    ///
    /// # Errors
    /// The first rule that is not valid, and why.
    pub fn parse(text: &str) -> Result<Self, String> {
        let is_separator = |character: char| character == ',' || character.is_whitespace();
        let mut rest = text.trim_start_matches(is_separator);
        let mut rules = Vec::new();
        while !rest.is_empty() {
            let number = rules.len() + 1;
            let malformed = || {
                format!(
                    "rule {number} is neither DEFAULT nor RULE:pattern/replacement/ with an optional L or U"
                )
            };

            if let Some(after) = rest.strip_prefix("DEFAULT") {
                rules.push(Rule::Default);
                rest = after;
            } else {
                let (pattern, after) =
                    rest.strip_prefix("RULE:").and_then(until_slash).ok_or_else(malformed)?;
                let (replacement, after) = until_slash(after).ok_or_else(malformed)?;
                let case = after.chars().next().filter(|case| matches!(case, 'L' | 'U'));
                let Compiled { anywhere: pattern, whole } = compile(pattern, number)?;
                rules.push(Rule::Replace { whole, pattern, replacement: replacement.to_owned(), case });
                rest = &after[usize::from(case.is_some())..];
            }

            if rest.starts_with(|next| !is_separator(next)) {
                return Err(malformed());
            }

            rest = rest.trim_start_matches(is_separator);
        }

        Ok(if rules.is_empty() { Self::default() } else { Self(rules) })
    }

    /// The name that the first matching rule gives; `None` if no rule matches the whole subject.
    pub fn apply(&self, subject: &str) -> Option<String> {
        self.0.iter().find_map(|rule| match rule {
            Rule::Default => Some(subject.to_owned()),
            Rule::Replace { whole, pattern, replacement, case } => whole.is_match(subject).then(|| {
                let name = replace(pattern, subject, replacement, usize::MAX);
                match case {
                    Some('L') => name.to_lowercase(),
                    Some(_) => name.to_uppercase(),
                    None => name,
                }
            }),
        })
    }
}

/// A Java pattern.
pub(crate) struct Compiled {
    pub(crate) anywhere: Regex,
    /// Matches only a whole text.
    pub(crate) whole: Regex,
}

pub(crate) fn compile(java: &str, rule_number: usize) -> Result<Compiled, String> {
    let build = |pattern: &str| {
        RegexBuilder::new(pattern).size_limit(PATTERN_BYTES_MAX).build().map_err(|error| {
            format!(
                "the pattern of rule {rule_number} is not supported: {}",
                error.to_string().lines().last().unwrap_or_default()
            )
        })
    };
    let pattern = pattern::translate(java);
    Ok(Compiled { anywhere: build(&pattern)?, whole: build(&format!("^(?:{pattern})$"))? })
}

/// Splits at the first slash that is not escaped.
fn until_slash(text: &str) -> Option<(&str, &str)> {
    let mut is_escaped = false;
    text.split_once(|character| {
        let is_end = character == '/' && !is_escaped;
        is_escaped = character == '\\' && !is_escaped;
        is_end
    })
}

/// Unlike `regex`, Java also replaces an empty match right after another match, so `.*` matches twice.
pub(crate) fn replace(pattern: &Regex, subject: &str, replacement: &str, count_max: usize) -> String {
    let mut name = String::new();
    let mut copied = 0;
    let mut next = Some(0);
    for _ in 0..count_max {
        let Some(groups) = next.and_then(|start| pattern.captures_at(subject, start)) else { break };
        let found = groups.get_match();
        name += &subject[copied..found.start()];
        name += &expand(replacement, &groups);
        copied = found.end();
        let after_one_character =
            subject[copied..].chars().next().map(|character| copied + character.len_utf8());
        next = if found.is_empty() { after_one_character } else { Some(copied) };
    }
    name + &subject[copied..]
}

/// Expands a replacement as Java does: `$12` is the longest group number that exists, and other `$` stay text.
fn expand(replacement: &str, groups: &Captures<'_>) -> String {
    let mut name = String::new();
    let mut rest = replacement;
    while let Some(character) = rest.chars().next() {
        rest = &rest[character.len_utf8()..];
        let digit_count = rest.bytes().take_while(u8::is_ascii_digit).take(4).count();
        let number = |length: usize| {
            rest[..length].parse().ok().filter(|group| *group < groups.len()).map(|group| (group, length))
        };
        let named = rest.strip_prefix('{').and_then(|inner| inner.split_once('}'));

        match (character, (1..=digit_count).rev().find_map(number), named) {
            ('$', Some((group, length)), _) => {
                name.push_str(groups.get(group).map_or("", |found| found.as_str()));
                rest = &rest[length..];
            }
            ('$', None, Some((group, after))) => {
                name.push_str(groups.name(group).map_or("", |found| found.as_str()));
                rest = after;
            }
            ('\\', ..) => {
                let mut characters = rest.chars();
                name.extend(characters.next());
                rest = characters.as_str();
            }
            _ => name.push(character),
        }
    }
    name
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rules_have_javas_semantics() {
        for (rules, subject, expected) in [
            ("", "CN=a", Some("CN=a")),
            ("RULE:^CN=(.*?),OU=Apps.*$/$1/L, DEFAULT", "CN=Shop,OU=Apps,O=x", Some("shop")),
            ("RULE:^CN=(.*?),OU=Apps.*$/$1/L,\n DEFAULT", "CN=Shop,O=x", Some("CN=Shop,O=x")),
            ("RULE:CN=(a{1,3})/$1_x/U", "CN=aa", Some("AA_X")),
            ("RULE:CN=(a)/$1/", "CN=a,O=b", None),
            ("RULE:CN=(a)/$12-$7/", "CN=a", Some("a2-$7")),
            (r"RULE:CN=(?<team>\w+)\/(\w+)/${team}\/\$$2/", "CN=a/b", Some("a/$b")),
            (r"RULE:CN=(\H+)\h\Z/$1/", "CN=a\u{a0}", Some("a")),
            ("RULE:.*/a/", "CN=b", Some("aa")),
            (r"RULE:CN=(\w+)/$1/", "CN=zoë", None),
            (r"RULE:(?U)CN=(\w+)/$1/", "CN=zoë", Some("zoë")),
            (r"RULE:CN=([\w.]+)\s*/$1/", "CN=admin\u{a0}", None),
            (r"RULE:CN=(\S+)/$1/", "CN=admin\u{a0}", Some("admin\u{a0}")),
            (r"RULE:CN=(\p{Lower}+)\d*/$1/", "CN=admin\u{661}", None),
            (r"RULE:CN=(\p{Lower}+)\d*/$1/", "CN=admin1", Some("admin")),
            ("RULE:CN=(admin).*/$1/", "CN=admin\u{2028}", None),
            ("RULE:(?s)CN=(admin).*/$1/", "CN=admin\u{2028}", Some("admin")),
            ("RULE:(?i)cn=(kafka[a-z]{1,2})/$1/L", "CN=KAFKAS", Some("kafkas")),
            ("RULE:(?i)cn=(kafka[a-z]?)/$1/L", "CN=\u{212a}afka", None),
            ("RULE:(?i)cn=(kafka[a-z]?)/$1/U", "CN=kafka\u{17f}", None),
            ("RULE:(?i)cn=(é[^,]+)/$1/", "CN=éë", Some("éë")),
            ("RULE:(?i)cn=(é)/$1/", "CN=É", None),
            ("RULE:(?iu)cn=(é)/$1/", "CN=É", Some("É")),
            (r"RULE:CN=(\Qa.b\E)\<[]x]/$1/", "CN=a.b<]", Some("a.b")),
        ] {
            assert_eq!(MappingRules::parse(rules).unwrap().apply(subject).as_deref(), expected, "{rules}");
        }
    }

    #[test]
    fn invalid_rules_are_named() {
        for (rules, expected) in [
            ("DEFAULT,RULE:a/b", "rule 2 is neither"),
            ("RULE:a/b/X", "rule 1 is neither"),
            ("RULE:(?=a)a/b/", "look-around"),
            ("RULE:a)|(b/c/", "not supported"),
        ] {
            assert!(MappingRules::parse(rules).unwrap_err().contains(expected), "{rules}");
        }
    }

    #[test]
    fn a_pattern_that_backtracks_in_java_ends() {
        let rules = MappingRules::parse("RULE:^CN=(a+)+$/$1/").unwrap();
        assert_eq!(rules.apply(&format!("CN={}!", "a".repeat(5000))), None);
    }
}
