//! The keys of one listener: `listener.name.<listener>.<mechanism>.<key>` counts first, then `listener.name.<listener>.<key>`,
//! then `<key>`.

use std::fmt::Display;
use std::time::Duration;

use controller::config::broker_key;
use security::sasl::Mechanism;

use crate::config::ConfigError;
use crate::config::entries::Entries;

pub(super) struct ListenerKeys<'a> {
    entries: &'a Entries<'a>,
    pub(super) listener: &'a str,
    /// The most specific first.
    prefixes: Vec<String>,
}

impl<'a> ListenerKeys<'a> {
    pub(super) fn new(entries: &'a Entries<'a>, listener: &'a str) -> Self {
        Self { entries, listener, prefixes: vec![format!("listener.name.{}.", listener.to_lowercase())] }
    }

    pub(super) fn for_mechanism(&self, mechanism: Mechanism) -> Self {
        let prefix = format!("{}{}.", self.prefixes[0], mechanism.name().to_lowercase());
        Self { prefixes: [prefix].into_iter().chain(self.prefixes.clone()).collect(), ..*self }
    }

    /// The key with its most specific prefix.
    pub(super) fn full_name(&self, key: &str) -> String {
        format!("{}{key}", self.prefixes[0])
    }

    /// The name under which the key is given. A prefix may be in any case, so that a typo cannot leave a listener open.
    fn given_name(&self, key: &str) -> String {
        let find = |prefix: &String| {
            self.entries.properties.keys().find(|name| name.eq_ignore_ascii_case(&format!("{prefix}{key}")))
        };
        self.prefixes.iter().find_map(find).map_or(key, String::as_str).to_owned()
    }

    pub(super) fn jaas_file(&self) -> Option<&credentials::JaasFile> {
        self.entries.jaas_file.as_ref()
    }

    pub(super) fn is_own(&self, key: &str) -> bool {
        self.given_name(key) != key
    }

    /// The value as it was given, even if it is empty.
    pub(super) fn given(&self, key: &str) -> Option<String> {
        self.entries.given_text(&self.given_name(key))
    }

    /// The given value or else Kafka's default, unless it is empty.
    pub(super) fn text(&self, key: &str) -> Option<String> {
        self.given(key)
            .or_else(|| Some(broker_key(key)?.default_text()?.to_owned()))
            .filter(|value| !value.is_empty())
    }

    /// A count of `unit`; 0 if it is negative.
    pub(super) fn duration(&self, key: &str, unit: fn(u64) -> Duration) -> Duration {
        unit(self.text(key).and_then(|value| value.parse().ok()).unwrap_or(0))
    }

    /// A key that is false by default.
    pub(super) fn is_true(&self, key: &str) -> Result<bool, ConfigError> {
        self.text(key)
            .map_or(Ok(false), |value| value.to_lowercase().parse())
            .map_err(|_| self.error(key, "must be true or false"))
    }

    pub(super) fn error(&self, key: &str, reason: impl Display) -> ConfigError {
        let name = self.given_name(key);
        self.entries.error(&name, format!("{name}: {reason}"))
    }
}
