//! Removes passwords from what Connect's workers and their plugins report.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Range;

use crate::objects::secret::Secret;

const HIDDEN: &str = "[hidden]";
/// A shorter value is hidden only where it is a whole word.
const SUBSTRING_BYTES_MIN: usize = 4;
/// How the names of passwords end, in lower case and without separators.
const PASSWORD_NAMES: [&str; 16] = [
    "password",
    "passwd",
    "pwd",
    "passphrase",
    "secret",
    "token",
    "apikey",
    "secretkey",
    "accesskey",
    "accountkey",
    "privatekey",
    "keystorekey",
    "userkey",
    "tlskey",
    "userinfo",
    "credentials",
];

/// Hides known values, and whatever has the place of a password in a URL or after `password=`.
#[derive(Clone, Default)]
pub struct Redactor {
    /// In ASCII lower case.
    values: BTreeSet<String>,
}

impl fmt::Debug for Redactor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Redactor").finish_non_exhaustive()
    }
}

impl Redactor {
    /// Hides a value, each of its lines and the passwords within it, also as a URL or a quoted string has them.
    pub fn add(&mut self, value: &str) {
        let inner = embedded_passwords(value).into_iter().map(|range| &value[range]);
        let lines = value.lines().filter(|line| line.trim().len() >= SUBSTRING_BYTES_MIN);
        for part in lines.chain(inner).chain([value]).map(str::trim).filter(|part| !part.is_empty()) {
            let encode = |byte: u8| {
                if byte.is_ascii_alphanumeric() || b"-_.*".contains(&byte) {
                    char::from(byte).to_string()
                } else {
                    format!("%{byte:02x}")
                }
            };
            let encoded: String = part.bytes().map(encode).collect();
            let quoted = part.replace('\\', "\\\\").replace('"', "\\\"");
            let forms = [part, &encoded, &encoded.replace("%20", "+"), &quoted];
            self.values.extend(forms.map(str::to_ascii_lowercase));
        }
    }

    /// Hides the values of a Secret and of its properties files. A user's name, such as `postgres`, stays: it is a part
    /// of too many other words.
    pub fn add_secret(&mut self, secret: &Secret) {
        let is_user =
            |key: &str| ["user", "username"].iter().any(|end| key.to_ascii_lowercase().ends_with(end));
        for (key, bytes) in secret.data.iter().filter(|(key, _)| !is_user(key)) {
            str::from_utf8(bytes).into_iter().for_each(|value| self.add(value));
            let entries =
                key.ends_with(".properties").then(|| model::properties::parse(bytes).ok()).flatten();
            entries.iter().flatten().filter(|(key, _)| !is_user(key)).for_each(|(_, it)| self.add(&it.value));
        }
    }

    /// Hides the passwords and keys in a Secret of the operator. Its names and addresses stay readable.
    pub fn add_credentials(&mut self, secret: &Secret) {
        for (key, value) in &secret.data {
            let config = match model::properties::parse(value) {
                Ok(parsed) if key.ends_with(".properties") => {
                    parsed.into_iter().map(|(key, it)| (key, it.untrimmed)).collect()
                }
                _ => BTreeMap::from([(key.clone(), String::from_utf8_lossy(value).into_owned())]),
            };
            self.add_config(&config, &[]);
        }
    }

    /// Hides the literal passwords of a config. `password_keys` are those that its plugin declares.
    pub fn add_config(&mut self, config: &BTreeMap<String, String>, password_keys: &[String]) {
        for (key, value) in config {
            literal_passwords(key, value, password_keys.contains(key))
                .into_iter()
                .for_each(|it| self.add(it));
        }
    }

    /// `text` without passwords. Call it before a text is shortened, which could leave half of one.
    pub fn redact(&self, text: &str) -> String {
        Self::hide(text, self.find(text))
    }

    /// Where `text` has passwords.
    pub fn find(&self, text: &str) -> Vec<Range<usize>> {
        let lower = text.to_ascii_lowercase();
        let mut ranges = embedded_passwords(text);
        for value in &self.values {
            let found = lower.match_indices(value.as_str()).map(|(start, _)| start..start + value.len());
            ranges.extend(found.filter(|range| {
                value.len() >= SUBSTRING_BYTES_MIN
                    || !text[..range.start].ends_with(char::is_alphanumeric)
                        && !text[range.end..].starts_with(char::is_alphanumeric)
            }));
        }
        ranges
    }

    /// `text` without these ranges, which may overlap.
    pub fn hide(text: &str, mut ranges: Vec<Range<usize>>) -> String {
        ranges.sort_by_key(|range| range.start);
        let mut redacted = String::new();
        let mut end = 0;
        for range in ranges {
            if range.start >= end {
                redacted.extend([&text[end..range.start], HIDDEN]);
            }
            end = end.max(range.end);
        }
        redacted + &text[end..]
    }
}

fn is_password_name(name: &str) -> bool {
    let letters: String = name.chars().filter(char::is_ascii_alphanumeric).collect();
    let letters = letters.to_ascii_lowercase();
    PASSWORD_NAMES.iter().any(|end| letters.ends_with(end))
}

fn is_literal(value: &str) -> bool {
    let has_placeholder = value.split_once("${").is_some_and(|(_, rest)| rest.contains(':'));
    !has_placeholder && !matches!(value.trim(), "" | "true" | "false" | "null")
}

/// The passwords in one entry of a config.
pub(crate) fn literal_passwords<'a>(key: &str, value: &'a str, is_declared: bool) -> Vec<&'a str> {
    if (is_declared || is_password_name(key)) && is_literal(value) {
        let after_user = value.split_once(':').filter(|_| key.ends_with("user.info"));
        return after_user.map(|(_, password)| password).into_iter().chain([value]).collect();
    }
    embedded_passwords(value).into_iter().map(|range| &value[range]).collect()
}

/// Where `text` has `scheme://user:PASSWORD@`, Oracle's `:thin:user/PASSWORD@`, `Authorization: SCHEME PASSWORD`, or
/// `password=PASSWORD`.
fn embedded_passwords(text: &str) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    for (marker, separator, stop) in [("://", ':', '/'), (":thin:", '/', ':')] {
        for start in text.match_indices(marker).map(|(position, _)| position + marker.len()) {
            let authority =
                text[start..].split(|it: char| it.is_whitespace() || it == stop).next().unwrap_or_default();
            if let Some((login, _)) = authority.rsplit_once('@')
                && let Some(user) = login.find(separator)
                && !has_port_and_parameters(&login[user + 1..])
            {
                ranges.push(start + user + 1..start + login.len());
            }
        }
    }

    for (position, header) in text.to_ascii_lowercase().match_indices("authorization:") {
        let value = text[position + header.len()..].trim_start_matches(' ');
        let is_scheme = |word: &str| {
            ["basic", "bearer", "token", "apikey"].iter().any(|it| word.eq_ignore_ascii_case(it))
        };
        if let Some((_, token)) = value.split_once(' ').filter(|(scheme, _)| is_scheme(scheme)) {
            ranges.push(assigned_value(text, text.len() - token.len()));
        }
    }

    let mut end = 0;
    for (position, _) in text.match_indices('=') {
        let mut words =
            text[..position].trim_end().rsplit(|it: char| !it.is_ascii_alphanumeric() && !"._-".contains(it));
        if position >= end && words.next().is_some_and(is_password_name) {
            let range = assigned_value(text, position + 1);
            end = range.end;
            ranges.push(range);
        }
    }

    ranges.retain(|range| is_literal(&text[range.clone()]));
    ranges
}

/// Whether what follows a colon is like `1433;user=me`, whose `@` ends no password.
fn has_port_and_parameters(text: &str) -> bool {
    text.split_once([';', '?']).is_some_and(|(port, rest)| port.parse::<u16>().is_ok() && rest.contains('='))
}

/// The value that starts at `start`, without its quotes.
fn assigned_value(text: &str, start: usize) -> Range<usize> {
    let rest = text[start..].trim_start_matches(' ');
    let quote =
        rest.chars().next().filter(|it| "\"'{".contains(*it)).map(|it| if it == '{' { '}' } else { it });
    let start = text.len() - rest.len() + usize::from(quote.is_some());
    let mut is_escaped = false;
    let length = text[start..].find(|it: char| {
        let is_end =
            quote.map_or(it.is_whitespace() || "&;".contains(it), |quote| it == quote && !is_escaped);
        is_escaped = it == '\\' && !is_escaped;
        is_end
    });
    start..length.map_or(text.len(), |length| start + length)
}
