//! Sets of names as ACLs can express them, and the smallest such set that covers a list of regular expressions.

use std::collections::BTreeSet;

use crate::rules::grants::has_prefix;

/// An ACL's resource name has at most 255 characters, and an alias may be put in front of it.
const NAME_BYTES_MAX: usize = 180;

/// A set of names.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Names {
    /// Those that start with this; all if it is empty.
    Prefix(String),
    /// Exactly this one.
    Literal(String),
}

impl Names {
    /// Covers every name that a regular expression matches as a whole.
    pub(super) fn from_regex(regex: &str) -> Self {
        if regex.contains('|') {
            return Names::Prefix(String::new());
        }

        let mut text = String::new();
        let mut rest = regex.strip_prefix('^').unwrap_or(regex);
        while text.len() < NAME_BYTES_MAX {
            let (byte, length) = match *rest.as_bytes() {
                [] | [b'$'] if !text.is_empty() => return Names::Literal(text),
                [b'\\', byte @ (b'.' | b'-'), ..] => (byte, 2),
                [b'[', b'.', b']', ..] => (b'.', 3),
                [byte, ..] if byte.is_ascii_alphanumeric() || b"_-".contains(&byte) => (byte, 1),
                _ => break,
            };
            rest = &rest[length..];

            // A repetition can leave the character out, also after a `+`, as in `a+?` and `a+*`.
            if rest.starts_with(['?', '*', '+', '{']) {
                break;
            }
            text.push(byte.into());
        }
        Names::Prefix(text)
    }

    /// The same names with `prefix` in front.
    pub(super) fn with_prefix(&self, prefix: &str) -> Self {
        match self {
            Names::Prefix(text) => Names::Prefix(format!("{prefix}{text}")),
            Names::Literal(text) => Names::Literal(format!("{prefix}{text}")),
        }
    }

    fn covers(&self, other: &Names) -> bool {
        let (Names::Prefix(text) | Names::Literal(text)) = other;
        self == other || matches!(self, Names::Prefix(prefix) if text.starts_with(prefix))
    }
}

/// Those of `desired` that start with one of `prefixes`, or all without them. No element covers another.
pub(super) fn within(
    desired: impl IntoIterator<Item = Names>,
    prefixes: Option<&[String]>,
) -> BTreeSet<Names> {
    let mut found = BTreeSet::new();
    for names in desired {
        let (Names::Prefix(text) | Names::Literal(text)) = &names;
        match prefixes.filter(|prefixes| !has_prefix(text, prefixes)) {
            None => drop(found.insert(names)),
            Some(prefixes) => {
                found.extend(
                    prefixes.iter().cloned().map(Names::Prefix).filter(|granted| names.covers(granted)),
                );
            }
        }
    }

    let is_redundant = |names: &Names| found.iter().any(|other| other != names && other.covers(names));
    found.iter().filter(|names| !is_redundant(names)).cloned().collect()
}
