//! The broker defaults that decide what a topic keeps.
//!
//! The controller refuses a dynamic change of one that would delete records of a protected topic, but it never sees a
//! change of `server.properties`. So the operator and `ottla up` put such a change to it first, as a dynamic one.

use std::collections::BTreeMap;

use model::retention::{CleanupPolicy, is_shortened};

const CLEANUP_POLICY: &str = "log.cleanup.policy";
const RETENTION_MS: &str = "log.retention.ms";

/// The dynamic keys, each with Kafka's default.
const KEYS: [(&str, &str); 5] = [
    ("log.cleaner.delete.retention.ms", "86400000"),
    ("log.cleaner.min.compaction.lag.ms", "0"),
    (CLEANUP_POLICY, "delete"),
    ("log.retention.bytes", "-1"),
    (RETENTION_MS, "604800000"),
];

/// The keys that count without [`RETENTION_MS`], in that order, each with its unit in milliseconds.
const RETENTION_SYNONYMS: [(&str, i64); 2] =
    [("log.retention.minutes", 60_000), ("log.retention.hours", 3_600_000)];

/// The effective value of each of those defaults, by its dynamic key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RetentionDefaults(BTreeMap<String, String>);

impl RetentionDefaults {
    /// The defaults of a broker with these configs.
    pub fn from_config(config: &BTreeMap<String, String>) -> Self {
        let value = |(key, default): (&str, &str)| {
            let own = config.get(key).map(|value| value.trim().to_owned());
            let synonym = || (key == RETENTION_MS).then(|| retention_by_synonym(config)).flatten();
            (key.to_owned(), own.or_else(synonym).unwrap_or_else(|| default.to_owned()))
        };
        Self(KEYS.map(value).into())
    }

    /// The values that differ from those of `other`.
    pub fn differing_from(&self, other: &Self) -> BTreeMap<String, String> {
        let mut values = self.0.clone();
        values.retain(|key, value| other.0[key] != *value);
        values
    }

    /// Whether some topic could keep less than with the `old` defaults. That depends on the topic's own configs.
    pub fn may_keep_less_than(&self, old: &Self) -> bool {
        self.0.iter().any(|(key, new)| {
            let old = &old.0[key];
            if key == CLEANUP_POLICY {
                let added = CleanupPolicy::parse(new).added_to(CleanupPolicy::parse(old));
                return added.compact || added.delete;
            }
            old.parse().ok().zip(new.parse().ok()).is_some_and(|(old, new)| is_shortened(old, new))
        })
    }
}

fn retention_by_synonym(config: &BTreeMap<String, String>) -> Option<String> {
    RETENTION_SYNONYMS.iter().find_map(|(key, unit_ms)| {
        let count: i64 = config.get(*key)?.trim().parse().ok()?;
        Some(count.saturating_mul(*unit_ms).max(-1).to_string())
    })
}
