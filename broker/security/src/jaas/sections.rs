//! The text of a JAAS file: `<section> { <entry>; … };`, any number of times.

use std::collections::BTreeMap;

use super::{JaasEntry, Token, tokens};

/// The entries of a JAAS file, by the name of their section.
///
/// # Errors
/// What is wrong with the syntax, and on which line.
pub fn parse_sections(text: &str) -> Result<BTreeMap<String, Vec<JaasEntry>>, String> {
    let at = |line: usize, reason: &str| format!("line {line}: {reason}");
    let (tokens, lines) = tokens(text, /* is_file */ true).map_err(|(line, reason)| at(line, &reason))?;
    let line_of = |rest: &[Token]| lines[tokens.len() - rest.len()];
    let mut sections = BTreeMap::new();
    let mut rest = &tokens[..];
    while !rest.is_empty() {
        let line = line_of(rest);
        let [Token::Text(name), Token::Open, body @ ..] = rest else {
            return Err(at(line, "expected a section, such as KafkaClient { … }; comments start with //"));
        };

        rest = body;
        let mut entries = Vec::new();
        rest = loop {
            if let [Token::Close, Token::End, after @ ..] | [Token::Close, after @ ..] = rest {
                break after;
            }
            match rest.iter().enumerate().find(|(_, token)| !matches!(token, Token::Text(_) | Token::Equals))
            {
                Some((end, Token::End)) => {
                    let entry = JaasEntry::from_tokens(&rest[..=end]);
                    entries.push(
                        entry.map_err(|reason| format!("the entry on {}", at(line_of(rest), &reason)))?,
                    );
                    rest = &rest[end + 1..];
                }
                Some((end, Token::Close)) => {
                    return Err(at(line_of(&rest[end..]), "add a ';' after the last option, before the '}'"));
                }
                _ => {
                    return Err(at(
                        line,
                        "the section is not closed; end it with '};', and put every value in double quotes",
                    ));
                }
            }
        };
        if sections.insert(name.clone(), entries).is_some() {
            return Err(at(line, "an earlier section has the same name; merge the two"));
        }
    }
    Ok(sections)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sections_hold_several_entries_and_comments() {
        let text = "/* { */ a.KafkaServer{M required p=\"};//\"; // x\n N optional;};\n\"Client\" {}";
        let sections = parse_sections(text).unwrap();
        assert_eq!(sections.values().map(Vec::len).collect::<Vec<_>>(), [0, 2]);
        assert_eq!(sections["a.KafkaServer"][0].option("p"), Some("};//"));
    }

    #[test]
    fn a_brace_is_text_outside_a_file() {
        assert_eq!(JaasEntry::parse("M required p={a};").unwrap().option("p"), Some("{a}"));
    }

    #[test]
    fn errors_name_the_line_and_no_password() {
        for (text, expected) in [
            ("M required password=hunter2;", "line 1: expected a section"),
            ("A {\nM required password=hunter2\n};", "line 3: add a ';'"),
            ("A {\nM required password=\"hunter2;\n};", "line 2: a \" is not closed"),
            ("A {\nM required password=a hunter2;};", "line 2: the text after 'password'"),
            ("\nA { M required;", "line 2: the section is not closed"),
            ("A {};\nA {};", "line 2: an earlier section"),
        ] {
            let error = parse_sections(text).unwrap_err();
            assert!(error.contains(expected) && !error.contains("hunter2"), "{text}: {error}");
        }
    }
}
