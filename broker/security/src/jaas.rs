//! The value of `sasl.jaas.config`: `<login module> <flag> <name>=<value> …;`. A JAAS file has sections of such entries.
//!
//! Errors name options but never show values, which are passwords.

mod sections;

use std::cell::Cell;
use std::collections::BTreeMap;
use std::iter::Peekable;

use crate::Secret;
pub use sections::parse_sections;

const FLAGS: [&str; 4] = ["required", "requisite", "sufficient", "optional"];
const FORM: &str = "the form is: <login module> required name=\"value\" …;";

/// One login module with its options.
#[derive(Clone, Debug, Default)]
pub struct JaasEntry {
    /// The class name.
    pub module: String,
    /// The options by name.
    pub options: BTreeMap<String, Secret>,
}

enum Token {
    Text(String),
    Equals,
    End,
    Open,
    Close,
}

impl JaasEntry {
    /// Parses exactly one entry. Values may be bare, or in single or double quotes with Java's escapes.
    ///
    /// # Errors
    /// What is wrong with the syntax.
    pub fn parse(text: &str) -> Result<Self, String> {
        let (tokens, _) = tokens(text, /* is_file */ false).map_err(|(_, reason)| reason)?;
        Self::from_tokens(&tokens)
    }

    fn from_tokens(tokens: &[Token]) -> Result<Self, String> {
        let [Token::Text(module), Token::Text(flag), rest @ ..] = tokens else {
            return Err(format!("it does not start with a login module and a flag; {FORM}"));
        };
        if !FLAGS.iter().any(|known| known.eq_ignore_ascii_case(flag)) {
            return Err(format!("the login module is not followed by 'required'; {FORM}"));
        }

        let mut entry = Self { module: module.clone(), options: BTreeMap::new() };
        let mut rest = rest;
        let mut last = flag;
        loop {
            match rest {
                [Token::End] => return Ok(entry),
                [Token::Text(name), Token::Equals, Token::Text(value), after @ ..] => {
                    entry.options.insert(name.clone(), value.into());
                    rest = after;
                    // After a stray quote, a part of a password looks like a name.
                    if ["username", "password", "clientId", "clientSecret"].contains(&name.as_str())
                        || name.starts_with("user_")
                    {
                        last = name;
                    }
                }
                [] => {
                    return Err(
                        "it does not end with ';'; if it spans several lines, end each but the last with \\"
                            .to_owned(),
                    );
                }
                [Token::End, ..] => {
                    return Err("text follows the ';'; only one login module is allowed".to_owned());
                }
                _ => {
                    return Err(format!(
                        "the text after '{last}' is not name=\"value\"; put every value in double quotes"
                    ));
                }
            }
        }
    }

    /// The class name without its package.
    pub fn module_name(&self) -> &str {
        self.module.rsplit('.').next().unwrap_or_default()
    }

    /// The value of an option.
    pub fn option(&self, name: &str) -> Option<&str> {
        self.options.get(name).map(Secret::expose)
    }

    /// The options whose names start with `prefix`, by the rest of the name.
    pub fn with_prefix<'a>(&'a self, prefix: &'a str) -> impl Iterator<Item = (&'a str, &'a Secret)> {
        self.options.iter().filter_map(move |(name, value)| Some((name.strip_prefix(prefix)?, value)))
    }
}

/// `value` in double quotes, such that this parser and Java's read it back unchanged.
pub fn quote(value: &str) -> String {
    let escaped = value.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n").replace('\r', "\\r");
    format!("\"{escaped}\"")
}

/// The tokens and the line of each, or a line and what is wrong there. Braces are tokens only in a file.
fn tokens(text: &str, is_file: bool) -> Result<(Vec<Token>, Vec<usize>), (usize, String)> {
    let current_line = Cell::new(1);
    let count_line =
        |character: &char| current_line.set(current_line.get() + usize::from(*character == '\n'));
    let mut characters = text.chars().inspect(count_line).peekable();
    let delimiters = if is_file { "=;\"'{}" } else { "=;\"'" };
    let mut tokens = Vec::new();
    let mut lines = Vec::new();
    while let Some(character) = characters.next() {
        let line = current_line.get();
        match character {
            '{' if is_file => tokens.push(Token::Open),
            '}' if is_file => tokens.push(Token::Close),
            '=' => tokens.push(Token::Equals),
            ';' => tokens.push(Token::End),
            '"' | '\'' => {
                tokens.push(Token::Text(quoted(&mut characters, character).map_err(|reason| (line, reason))?))
            }
            '“' | '”' | '‘' | '’' => {
                return Err((line, "it has typographic quotes; replace them with \"".to_owned()));
            }
            '/' if characters.next_if_eq(&'/').is_some() => {
                while characters.next_if(|next| *next != '\n').is_some() {}
            }
            '/' if characters.next_if_eq(&'*').is_some() => {
                while characters
                    .next()
                    .is_some_and(|next| next != '*' || characters.next_if_eq(&'/').is_none())
                {
                }
            }
            // A line continuation that reached us through an environment variable or a YAML block.
            '\\' if characters.peek().is_none_or(|next| next.is_whitespace()) => {}
            _ if character.is_whitespace() => {}
            _ => {
                let rest = std::iter::from_fn(|| {
                    characters.next_if(|next| !next.is_whitespace() && !delimiters.contains(*next))
                });
                tokens.push(Token::Text(std::iter::once(character).chain(rest).collect()));
            }
        }
        lines.resize(tokens.len(), line);
    }
    Ok((tokens, lines))
}

fn quoted(characters: &mut Peekable<impl Iterator<Item = char>>, quote: char) -> Result<String, String> {
    let unclosed = || format!("a {quote} is not closed");
    let mut value = String::new();
    loop {
        value.push(match characters.next().ok_or_else(unclosed)? {
            character if character == quote => return Ok(value),
            '\\' => match characters.next().ok_or_else(unclosed)? {
                first @ '0'..='7' => {
                    let digits = std::iter::from_fn(|| characters.next_if(|next| next.is_digit(8)));
                    let digits = std::iter::once(first).chain(digits.take(if first <= '3' { 2 } else { 1 }));
                    char::from(digits.fold(0, |code, digit| code * 8 + (digit as u8 - b'0')))
                }
                'a' => '\u{7}',
                'b' => '\u{8}',
                'f' => '\u{c}',
                'n' => '\n',
                'r' => '\r',
                't' => '\t',
                'v' => '\u{b}',
                other => other,
            },
            other => other,
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_are_read_as_kafka_users_write_them() {
        for text in [
            r#"a.b.PlainLoginModule required username="al ice" password="p;\"w\\";"#,
            "a.b.PlainLoginModule  REQUIRED\n\tusername = 'al ice'\r\n password='p;\"w\\\\' ; ",
            "a.b.PlainLoginModule required \\\n username=\"al\\40ice\" /* a*b */ // c\n password=\"p;\\\"w\\\\\";",
        ] {
            let entry = JaasEntry::parse(text).unwrap();
            assert_eq!(entry.module_name(), "PlainLoginModule");
            assert_eq!(
                (entry.option("username"), entry.option("password")),
                (Some("al ice"), Some("p;\"w\\")),
                "{text}"
            );
        }

        let entry = JaasEntry::parse("M required user_a-1=x.9 user_b=\"\";").unwrap();
        let users: Vec<_> =
            entry.with_prefix("user_").map(|(name, password)| (name, password.expose())).collect();
        assert_eq!(users, [("a-1", "x.9"), ("b", "")]);
    }

    #[test]
    fn errors_name_the_cause_and_no_password() {
        for (text, expected) in [
            ("", "does not start with a login module"),
            ("M password=\"hunter2\";", "not followed by 'required'"),
            ("M required password=\"hunter2\"", "does not end with ';'"),
            ("M required password=\"hunter2;", "is not closed"),
            ("M required password=“hunter2”;", "typographic quotes"),
            ("M required password=a hunter2;", "after 'password'"),
            ("M required password=\"a\"hunter2=\"b\"c;", "after 'password'"),
            ("M required; N required password=hunter2;", "only one login module"),
        ] {
            let error = JaasEntry::parse(text).unwrap_err();
            assert!(error.contains(expected) && !error.contains("hunter2"), "{text}: {error}");
        }
    }

    proptest::proptest! {
        #[test]
        fn a_quoted_value_is_read_back(value in "(?s).*") {
            let entry = JaasEntry::parse(&format!("M required password={};", quote(&value))).unwrap();
            assert_eq!(entry.option("password"), Some(value.as_str()));
        }
    }
}
