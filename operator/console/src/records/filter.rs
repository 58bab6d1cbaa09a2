//! The text filter. It finds text as it is stored, and in every form in which a page shows it.

use regex::bytes::{Regex, RegexBuilder};

use super::decoded::Decoded;
use super::json_text::{self, PUNCTUATION};
use super::part::{Decoder, Part};
use super::text::{escaped, hexadecimal};
use crate::error::{Kind, Result};

/// Stands between the tokens of a JSON text, which cannot contain it.
const GAP: &str = "\u{1}";

pub struct Filter {
    pattern: Regex,
    layout: Layout,
    /// Whether it could match an escape such as `\x1b`, and whether it could match hexadecimal text.
    may_match: (bool, bool),
    /// Whether it applies to the key, the value and the headers.
    parts: [bool; 3],
}

/// How the spaces between JSON's tokens matter.
enum Layout {
    /// The text lies within one token.
    Irrelevant,
    /// A pattern for the tokens with [`GAP`] between them.
    Ignored(Regex),
    /// A regular expression is tried without spaces, and with one after each colon and comma.
    Tried,
}

impl Filter {
    /// Text is found in any case. A regular expression is taken as it is written.
    pub fn new(text: &str, part: &str, is_regex: bool) -> Result<Option<Self>> {
        let parts = ["key", "value", "headers"].map(|name| part.is_empty() || part == name);
        if parts == [false; 3] {
            return Err(
                Kind::Invalid.error("A filter applies to the key, the value, the headers, or all of them.")
            );
        }

        let compile = |pattern: &str| {
            let built = RegexBuilder::new(pattern).case_insensitive(!is_regex).size_limit(1 << 20).build();
            built.map_err(|error| Kind::Invalid.error(format!("The filter is not valid: {error}")))
        };
        let (pattern, layout) = if is_regex {
            (compile(text)?, Layout::Tried)
        } else if text.contains(PUNCTUATION) || text.trim() != text {
            (compile(&literal(text, ""))?, Layout::Ignored(compile(&literal(text, GAP))?))
        } else {
            (compile(&literal(text, ""))?, Layout::Irrelevant)
        };
        let is_hex = text.chars().all(|it| it.is_ascii_hexdigit() || it.is_whitespace());
        let may_match = (is_regex || text.contains('\\'), is_regex || is_hex);
        Ok((!text.is_empty()).then_some(Self { pattern, layout, may_match, parts }))
    }

    pub fn matches(&self, decoded: &Decoded) -> bool {
        let mut chosen = decoded
            .parts
            .iter()
            .zip(self.parts)
            .filter_map(|(part, is_chosen)| part.as_ref().filter(|_| is_chosen));
        let mut of_headers = decoded
            .record
            .headers
            .iter()
            .flat_map(|header| [Some(&header.key), header.value.as_ref()])
            .flatten();
        chosen.any(|part| self.finds(part))
            || self.parts[2] && of_headers.any(|bytes| self.finds(&Part::new(bytes, Decoder::Automatic)))
    }

    fn finds(&self, part: &Part) -> bool {
        let content = part.content();
        let has = |text: &str| self.pattern.is_match(text.as_bytes());
        let in_escapes = || {
            let stored = String::from_utf8_lossy(content);
            // JSON inside a string is escaped twice.
            let once = json_text::unescaped(&stored);
            has(&json_text::readable(&stored)) || has(&once) || has(&json_text::unescaped(&once))
        };

        self.pattern.is_match(content)
            || content.contains(&b'\\') && in_escapes()
            || self.may_match.0 && has(&escaped(content, usize::MAX).text)
            || self.may_match.1 && part.is_binary() && has(&hexadecimal(content, usize::MAX).text)
            || part.reading().is_some_and(|(_, value)| has(&value))
            || self.finds_in_tokens(part)
    }

    fn finds_in_tokens(&self, part: &Part) -> bool {
        let joined = |json: &str, after: fn(&str) -> &'static str| -> String {
            [""].into_iter().chain(json_text::tokens(json)).flat_map(|token| [token, after(token)]).collect()
        };

        // Also what is almost JSON: with an odd byte, with `NaN`, or truncated.
        let almost = || {
            let is_like = matches!(part.content().first(), Some(b'{' | b'['));
            is_like.then(|| json_text::readable(&String::from_utf8_lossy(part.content())).into_owned().into())
        };

        match &self.layout {
            Layout::Irrelevant => false,
            Layout::Ignored(pattern) => part
                .as_json()
                .or_else(almost)
                .is_some_and(|json| pattern.is_match(joined(&json, |_| GAP).as_bytes())),
            Layout::Tried => part.as_json().or_else(almost).is_some_and(|json| {
                let spaced = || joined(&json, |token| if matches!(token, ":" | ",") { " " } else { "" });
                self.pattern.is_match(joined(&json, |_| "").as_bytes())
                    || self.pattern.is_match(spaced().as_bytes())
            }),
        }
    }
}

/// The pattern for a text. Any white space matches any other, because a list and the filter's box both turn line
/// breaks into spaces. A `gap` counts as white space, and may stand beside punctuation.
fn literal(text: &str, gap: &str) -> String {
    let mut pattern = String::new();
    let space = format!(r"[\s{gap}]+");
    for character in text.chars() {
        let own = regex::escape(character.encode_utf8(&mut [0; 4]));
        match character {
            _ if character.is_whitespace() && pattern.ends_with(&space) => {}
            _ if character.is_whitespace() => pattern += &space,
            _ if PUNCTUATION.contains(&character) && !gap.is_empty() => {
                pattern += &format!("{gap}?{own}{gap}?")
            }
            _ => pattern += &own,
        }
    }
    pattern
}

#[cfg(test)]
mod tests {
    use super::*;

    fn finds(filter: &str, is_regex: bool, bytes: impl AsRef<[u8]>) -> bool {
        let part = Part::new(&bytes.as_ref().to_vec().into(), Decoder::Automatic);
        Filter::new(filter, "", is_regex).unwrap().unwrap().finds(&part)
    }

    #[test]
    fn a_filter_is_text_in_any_case_unless_it_is_an_expression() {
        assert!(finds("É.(", false, "xé.(") && !finds("a.c", false, "abc"));
        assert!(finds("^a.c$", true, "abc") && !finds("A", true, "a"));
        assert!(Filter::new("(", "", true).is_err() && Filter::new("a", "offset", false).is_err());
        assert!(Filter::new("", "", false).unwrap().is_none());
        assert!(finds(&", ".repeat(512), false, ", ".repeat(512)));
    }

    #[test]
    fn text_is_found_as_it_is_stored_and_as_it_is_shown() {
        let json = r#"{"city":"\ubd80\uc0b0", "tags" : [1,2],"said":"\"a\/b\"","inner":"{\"n\":\"\\u00e9\"}","at":"12:30"}"#;
        for filter in [
            "부산",
            r"\ubd80",
            r#""city": "부산""#,
            r#"산",   "tags": [     1,     2   ],"#,
            r#""tags":[1, 2]"#,
            r#"  "at""#,
            r#""a/b""#,
            r#"\"a/b\""#,
            "É",
        ] {
            assert!(finds(filter, false, json), "{filter}");
        }

        assert!(finds(r#""city": "부.""#, true, json) && finds(r#""tags":\[\d"#, true, json));
        assert!(
            !finds("12: 30", false, json) && !finds("부 산", false, json) && !finds("a, b", false, "a,b")
        );
        assert!(finds(r"K\xf6ln", false, b"K\xf6ln") && finds("one two", false, "one\r\n\ttwo"));
        assert!(finds(r#""id": 6"#, false, r#"{"id":6,"x":NaN}"#));
        assert!(finds("00 2a", false, 42_i64.to_be_bytes()) && finds("42", false, 42_i64.to_be_bytes()));
    }
}
