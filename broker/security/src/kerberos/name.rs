//! The names of Kerberos principals.

use std::fmt::{self, Write};

const TICKET_GRANTING: &str = "krbtgt";
/// How much of a name is shown. A peer chooses names before its login.
const SHOWN_CHARACTERS_MAX: usize = 600;

/// A name such as `kafka/broker-0.example.com@EXAMPLE.COM`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PrincipalName {
    pub(super) components: Vec<String>,
    pub(super) realm: String,
}

impl PrincipalName {
    /// Reads `name/instance@REALM`. A backslash makes the next character part of a component.
    ///
    /// # Errors
    /// It is malformed, or has no realm and there is no default.
    pub fn parse(text: &str, default_realm: Option<&str>) -> Result<Self, String> {
        let malformed =
            || format!("{text:?} is not a Kerberos principal; write name@REALM or name/host@REALM");
        let mut components = Vec::new();
        let mut current = String::new();
        let mut has_realm = false;
        let mut characters = text.trim().chars();
        while let Some(character) = characters.next() {
            match character {
                '\\' => current.push(characters.next().ok_or_else(malformed)?),
                '/' | '@' if has_realm => return Err(malformed()),
                '/' | '@' => {
                    components.push(std::mem::take(&mut current));
                    has_realm = character == '@';
                }
                _ => current.push(character),
            }
        }

        if components.iter().chain([&current]).any(|part| part.is_empty() || part.contains(char::is_control))
        {
            return Err(malformed());
        }
        if has_realm {
            return Ok(Self { components, realm: current });
        }

        components.push(current);
        let realm =
            default_realm.ok_or_else(|| format!("the principal {text:?} has no realm; add @REALM"))?;
        Ok(Self { components, realm: realm.to_owned() })
    }

    /// The principal for which a client of `host` requests a ticket.
    pub fn service(service: &str, host: &str, realm: &str) -> Self {
        let host = host.trim_matches(['[', ']']).trim_end_matches('.').to_ascii_lowercase();
        Self { components: vec![service.to_owned(), host], realm: realm.to_owned() }
    }

    /// The service that grants the tickets of realm `target`, as realm `issuer` knows it.
    pub fn ticket_granting(target: &str, issuer: &str) -> Self {
        Self { components: vec![TICKET_GRANTING.to_owned(), target.to_owned()], realm: issuer.to_owned() }
    }

    /// The first component: the user, or the service name.
    pub fn primary(&self) -> &str {
        self.components.first().map_or("", String::as_str)
    }

    /// The realm.
    pub fn realm(&self) -> &str {
        &self.realm
    }

    pub(super) fn is_ticket_granting(&self) -> bool {
        self.primary() == TICKET_GRANTING
    }

    /// Compares as Active Directory and Java's keytabs do, without regard to case.
    pub fn matches(&self, other: &Self) -> bool {
        self.realm.eq_ignore_ascii_case(&other.realm)
            && self.components.len() == other.components.len()
            && self
                .components
                .iter()
                .zip(&other.components)
                .all(|(own, other)| own.eq_ignore_ascii_case(other))
    }
}

impl fmt::Display for PrincipalName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let escape = |part: &String| part.replace('\\', r"\\").replace('/', r"\/").replace('@', r"\@");
        let components: Vec<_> = self.components.iter().take(SHOWN_CHARACTERS_MAX).map(escape).collect();
        let text = format!("{}@{}", components.join("/"), escape(&self.realm));
        text.chars().take(SHOWN_CHARACTERS_MAX).try_for_each(|character| {
            if character.is_control() {
                write!(f, "{}", character.escape_default())
            } else {
                f.write_char(character)
            }
        })
    }
}
