//! Typed access to validated entries: the configured value, or else Kafka's default.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

use controller::config::{BrokerSetting, ConfigKey, ConfigValue, SettingValue, broker_key};

use super::ConfigError;
use super::keys::{OWN_KEYS, UNSUPPORTED};
use crate::properties::Properties;

/// Entries that [`check`](super::keys::check) has accepted.
pub(super) struct Entries<'a> {
    pub(super) properties: &'a Properties,
    /// Defaults that replace Kafka's.
    pub(super) defaults: BTreeMap<&'static str, String>,
    /// Stands in for a missing `sasl.jaas.config`.
    pub(super) jaas_file: Option<credentials::JaasFile>,
}

impl<'a> Entries<'a> {
    pub(super) fn new(properties: &'a Properties) -> Self {
        Self { properties, defaults: BTreeMap::new(), jaas_file: None }
    }

    pub(super) fn is_given(&self, key: &str) -> bool {
        self.properties.contains_key(key)
    }

    /// Whether a key has Kafka's default value.
    pub(super) fn has_default(&self, key: &str) -> bool {
        self.value(key) == broker_key(key).and_then(ConfigKey::default_value)
    }

    pub(super) fn given(&self) -> BTreeMap<String, String> {
        self.properties.iter().map(|(key, entry)| (key.clone(), entry.value.clone())).collect()
    }

    /// The raw configured value.
    pub(super) fn given_text(&self, key: &str) -> Option<String> {
        self.properties.get(key).map(|entry| entry.value.clone())
    }

    /// An error that names the line of this key, if the key is set.
    pub(super) fn error(&self, key: &str, message: impl Into<String>) -> ConfigError {
        ConfigError::at(self.properties, key, message)
    }

    fn value(&self, name: &str) -> Option<ConfigValue> {
        let key = broker_key(name)?;
        match self.properties.get(name) {
            Some(entry) => Some(key.parse(&entry.value).expect("values are checked")),
            None => {
                self.defaults.get(name).and_then(|text| key.parse(text).ok()).or_else(|| key.default_value())
            }
        }
    }

    pub(super) fn get<T: SettingValue>(&self, setting: BrokerSetting<T>) -> T {
        let given = self.properties.get(setting.name()).map(|entry| entry.value.as_str());
        let own_default = self.defaults.get(setting.name()).map(String::as_str);
        setting.first_valid(given.into_iter().chain(own_default))
    }

    /// An integer of any width.
    pub(super) fn long<T: SettingValue + Into<i64>>(&self, setting: BrokerSetting<T>) -> i64 {
        self.get(setting).into()
    }

    /// The value of a key that Kafka does not have.
    pub(super) fn own_text(&self, key: &str) -> &str {
        match self.properties.get(key) {
            Some(entry) => &entry.value,
            None => OWN_KEYS.iter().find(|own| own.name == key).map_or("", |own| own.default),
        }
    }

    pub(super) fn own_boolean(&self, key: &str) -> Result<bool, ConfigError> {
        let value = self.own_text(key);
        value
            .to_lowercase()
            .parse()
            .map_err(|_| self.error(key, format!("{key} must be true or false, not '{value}'")))
    }

    pub(super) fn own_number(&self, key: &str, range: RangeInclusive<u64>) -> Result<u64, ConfigError> {
        let value = self.own_text(key);
        let message =
            || format!("{key} must be a number from {} to {}, not '{value}'", range.start(), range.end());
        value.parse().ok().filter(|number| range.contains(number)).ok_or_else(|| self.error(key, message()))
    }

    pub(super) fn own_positive(&self, key: &str) -> Result<u64, ConfigError> {
        let value = self.own_text(key);
        let number = value.parse::<u32>().ok().filter(|number| *number > 0).map(u64::from);
        number.ok_or_else(|| self.error(key, format!("{key} must be a positive integer, not '{value}'")))
    }

    /// A duration in milliseconds.
    pub(super) fn millis<T: SettingValue + Into<i64>>(
        &self,
        key: BrokerSetting<T>,
    ) -> Result<Duration, ConfigError> {
        u64::try_from(self.long(key))
            .map(Duration::from_millis)
            .map_err(|_| self.error(key.name(), format!("{key} must be at least 0")))
    }

    /// A duration in milliseconds; negative is "never".
    pub(super) fn millis_or_never<T: SettingValue + Into<i64>>(&self, key: BrokerSetting<T>) -> Duration {
        u64::try_from(self.long(key)).map_or(Duration::MAX, Duration::from_millis)
    }

    /// Rejects unsupported settings that would be unsafe to ignore.
    pub(super) fn reject_unsupported(&self) -> Result<(), ConfigError> {
        for (name, what) in UNSUPPORTED {
            let is_given = self.properties.get(*name).is_some_and(|entry| !entry.value.is_empty());
            if is_given && !self.has_default(name) {
                return Err(self.error(name, format!("{name}: {what} not supported; remove this key")));
            }
        }
        Ok(())
    }
}
