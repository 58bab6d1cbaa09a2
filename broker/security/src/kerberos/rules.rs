//! `sasl.kerberos.principal.to.local.rules`: from a Kerberos principal to a user's name.

use regex::Regex;

use super::PrincipalName;
use crate::mapping::{compile, replace};

/// The rules in order.
#[derive(Clone, Debug)]
pub struct NameRules(Vec<Rule>);

#[derive(Clone, Debug)]
enum Rule {
    Default,
    Format(Box<Format>),
}

#[derive(Clone, Debug)]
struct Format {
    component_count: usize,
    format: String,
    filter: Option<Regex>,
    /// The pattern, its replacement, and how many matches are replaced.
    substitution: Option<(Regex, String, usize)>,
    change_case: fn(&str) -> String,
}

impl Default for NameRules {
    fn default() -> Self {
        Self(vec![Rule::Default])
    }
}

impl NameRules {
    /// Parses a comma-separated list of `DEFAULT` and `RULE:[n:format](regex)s/from/to/g/L`.
    ///
    /// # Errors
    /// The first rule that is not valid, and why.
    pub fn parse(text: &str) -> Result<Self, String> {
        let rules = text.split(',').map(str::trim).zip(1..).map(|(rule, number)| match rule {
            "DEFAULT" => Ok(Rule::Default),
            _ => Format::parse(rule, number).map(|format| Rule::Format(Box::new(format))),
        });
        rules.collect::<Result<_, _>>().map(Self)
    }

    /// Whether a rule needs the default realm.
    pub fn has_default(&self) -> bool {
        self.0.iter().any(|rule| matches!(rule, Rule::Default))
    }

    /// The name that the first matching rule gives.
    ///
    /// # Errors
    /// Why the principal cannot log in.
    pub fn apply(&self, name: &PrincipalName, default_realm: &str) -> Result<String, String> {
        const KEY: &str = "sasl.kerberos.principal.to.local.rules";
        let is_simple = |part: &str| !part.is_empty() && !part.contains(['/', '@']);
        let parts: Vec<&str> =
            [&name.realm].into_iter().chain(&name.components).map(String::as_str).collect();
        if !matches!(parts.len(), 2 | 3) || !parts.iter().copied().all(is_simple) {
            return Err(format!("the principal {name} is neither name@REALM nor name/host@REALM"));
        }

        let first_match = self.0.iter().find_map(|rule| match rule {
            Rule::Default => Ok((name.realm == default_realm).then(|| parts[1].to_owned())).transpose(),
            Rule::Format(format) => format.apply(&parts).transpose(),
        });
        match first_match {
            Some(Ok(user)) if is_simple(&user) => Ok(user),
            Some(Ok(user)) => Err(format!(
                "{KEY} maps {name} to {user:?}; change the rule, because a name cannot be empty or have / or @"
            )),
            Some(Err(MissingGroup)) => Err(format!(
                "the rule of {KEY} for {name} has a $ that names no component or group; correct it"
            )),
            None => Err(format!("no rule of {KEY} matches {name}; add one for its realm")),
        }
    }
}

/// As in Kafka, such a rule is accepted, and fails the logins that reach it.
struct MissingGroup;

impl Format {
    fn parse(rule: &str, number: usize) -> Result<Self, String> {
        let malformed = || {
            format!(
                "rule {number} is neither DEFAULT nor RULE:[n:format](regex)s/from/to/ with an optional g, and /L or \
                 /U; a rule has no comma, and (regex) no inner parentheses"
            )
        };

        let (count, rest) =
            rule.strip_prefix("RULE:[").and_then(|rest| rest.split_once(':')).ok_or_else(malformed)?;
        let (format, mut rest) = rest.split_once(']').ok_or_else(malformed)?;
        let mut filter = None;
        let mut substitution = None;
        if let Some((pattern, after)) = rest.strip_prefix('(').and_then(|inner| inner.split_once(')')) {
            filter = Some(compile(pattern, number)?.whole);
            rest = after;
        }

        if let ["s", from, to, after] = rest.splitn(4, '/').collect::<Vec<_>>()[..] {
            let count = if after.starts_with('g') { usize::MAX } else { 1 };
            substitution = Some((compile(from, number)?.anywhere, to.to_owned(), count));
            rest = after.strip_prefix('g').unwrap_or(after);
        }

        let change_case = match rest.strip_prefix('/').unwrap_or(rest) {
            "" => str::to_owned,
            "L" => str::to_lowercase,
            "U" => str::to_uppercase,
            _ => return Err(malformed()),
        };
        let component_count = count.parse().map_err(|_| malformed())?;
        Ok(Self { component_count, format: format.to_owned(), filter, substitution, change_case })
    }

    /// `parts` are the realm and the components.
    fn apply(&self, parts: &[&str]) -> Result<Option<String>, MissingGroup> {
        if parts.len() - 1 != self.component_count {
            return Ok(None);
        }

        let mut pieces = self.format.split('$');
        let mut name = pieces.next().unwrap_or_default().to_owned();
        for piece in pieces {
            let (index, text) = piece.split_at(piece.bytes().take_while(u8::is_ascii_digit).count());
            name += index.parse().ok().and_then(|index: usize| parts.get(index)).ok_or(MissingGroup)?;
            name += text;
        }

        if self.filter.as_ref().is_some_and(|filter| !filter.is_match(&name)) {
            return Ok(None);
        }

        if let Some((pattern, replacement, count)) =
            self.substitution.as_ref().filter(|it| it.0.is_match(&name))
        {
            check_groups(pattern, replacement).ok_or(MissingGroup)?;
            name = replace(pattern, &name, replacement, *count);
        }
        Ok(Some((self.change_case)(&name)))
    }
}

/// `None` for a replacement that Java rejects.
fn check_groups(pattern: &Regex, replacement: &str) -> Option<()> {
    let mut characters = replacement.chars();
    while let Some(special) = characters.find(|character| matches!(character, '\\' | '$')) {
        let exists = match (special, characters.next()?) {
            ('\\', _) => true,
            (_, '{') => {
                let (group, _) = characters.as_str().split_once('}')?;
                pattern.capture_names().any(|name| name == Some(group))
            }
            (_, digit) => (digit.to_digit(10)? as usize) < pattern.captures_len(),
        };
        exists.then_some(())?;
    }
    Some(())
}
