//! Which events are recorded, as the config keys `ottla.audit.*` say.

use std::collections::BTreeSet;

use crate::{Principal, trim_like_java};

/// The key that lists the classes of events.
pub const EVENTS_KEY: &str = "ottla.audit.events";
/// The key that lists the principals whose successful logins and accesses are not recorded.
pub const EXCLUDED_PRINCIPALS_KEY: &str = "ottla.audit.exclude.principals";
/// The key that names a file to write to, instead of standard output.
pub const FILE_KEY: &str = "ottla.audit.file";

/// The value of [`EVENTS_KEY`] that switches the log off. An empty value does not, because an unset variable gives one.
const NO_CLASS: &str = "None";

/// A kind of event that can be switched on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum EventClass {
    /// An authorized request to change something other than by producing.
    Changes,
    /// A successful or failed login.
    Logins,
    /// An operation that no ACL allows.
    Denials,
    /// The first read or write of a topic on a connection.
    Access,
}

impl EventClass {
    /// All of them.
    pub const ALL: [Self; 4] = [Self::Changes, Self::Logins, Self::Denials, Self::Access];

    /// The name in configs and in events.
    pub fn name(self) -> &'static str {
        match self {
            Self::Changes => "Changes",
            Self::Logins => "Logins",
            Self::Denials => "Denials",
            Self::Access => "Access",
        }
    }
}

/// The events to record. The default is the changes of all principals.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AuditPolicy {
    /// The classes that are switched on.
    pub classes: BTreeSet<EventClass>,
    /// The principals whose successful logins and accesses are left out.
    pub excluded_principals: BTreeSet<String>,
}

/// An invalid value of an audit key.
#[derive(Debug, PartialEq, Eq)]
pub struct InvalidAuditPolicy {
    /// The key.
    pub key: &'static str,
    /// What is wrong with it, including its name.
    pub message: String,
}

impl Default for AuditPolicy {
    fn default() -> Self {
        Self { classes: [EventClass::Changes].into(), excluded_principals: BTreeSet::new() }
    }
}

impl AuditPolicy {
    /// Reads the policy from the keys for which `value` has one.
    ///
    /// # Errors
    /// If a value is invalid.
    pub fn read(value: &dyn Fn(&str) -> Option<String>) -> Result<Self, InvalidAuditPolicy> {
        let mut policy = Self::default();
        if let Some(text) = value(EVENTS_KEY) {
            policy.classes = parse_classes(&text)?;
        }
        if let Some(text) = value(EXCLUDED_PRINCIPALS_KEY) {
            policy.excluded_principals = parse_principals(&text)?;
        }
        Ok(policy)
    }
}

fn parse_classes(text: &str) -> Result<BTreeSet<EventClass>, InvalidAuditPolicy> {
    if text.trim().eq_ignore_ascii_case(NO_CLASS) {
        return Ok(BTreeSet::new());
    }

    let invalid = || InvalidAuditPolicy {
        key: EVENTS_KEY,
        message: format!(
            "{EVENTS_KEY} must list some of Changes, Logins, Denials and Access, separated by commas, or be \
             {NO_CLASS}, not '{}'",
            text.escape_debug()
        ),
    };

    let mut classes = BTreeSet::new();
    for name in text.split(',').map(str::trim).filter(|name| !name.is_empty()) {
        let class = EventClass::ALL.into_iter().find(|class| class.name().eq_ignore_ascii_case(name));
        classes.insert(class.ok_or_else(invalid)?);
    }

    if classes.is_empty() {
        return Err(invalid());
    }
    Ok(classes)
}

fn parse_principals(text: &str) -> Result<BTreeSet<String>, InvalidAuditPolicy> {
    let mut principals = BTreeSet::new();
    for entry in text.split(';').map(trim_like_java).filter(|entry| !entry.is_empty()) {
        // A certificate's subject has commas, so they cannot separate principals.
        let lists_several = entry.split(',').skip(1).any(|part| part.trim_start().starts_with("User:"));
        if Principal::parse(entry).is_none() || lists_several {
            let message = format!(
                "{EXCLUDED_PRINCIPALS_KEY} must list principals such as User:lag-exporter, separated by semicolons, \
                 not '{}'",
                entry.escape_debug()
            );
            return Err(InvalidAuditPolicy { key: EXCLUDED_PRINCIPALS_KEY, message });
        }
        principals.insert(entry.to_owned());
    }
    Ok(principals)
}
