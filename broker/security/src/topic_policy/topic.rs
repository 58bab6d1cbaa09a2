//! A topic as policies see it, and what the special values of its configs mean.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::RangeInclusive;

/// The topic configs that partition reassignments set. No policy restricts them.
pub const THROTTLE_KEYS: [&str; 2] =
    ["leader.replication.throttled.replicas", "follower.replication.throttled.replicas"];

/// The keys for which a negative value is unlimited.
pub(super) const RETENTION_KEYS: [&str; 4] =
    ["retention.ms", "retention.bytes", "local.retention.ms", "local.retention.bytes"];

/// The local retention that stands for the total retention.
const TOTAL_RETENTION: i64 = -2;

/// A topic with its defaults resolved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Topic {
    /// The topic's name.
    pub name: String,
    /// The number of partitions.
    pub partitions: Sourced<i64>,
    /// The fewest and the most replicas of a partition. During a reassignment, its target counts.
    pub replicas: Sourced<RangeInclusive<i64>>,
    /// The effective values of [`super::Policies::config_names`]. A key that is absent is not checked.
    pub configs: BTreeMap<String, Sourced<String>>,
}

/// An effective value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sourced<T> {
    /// The value.
    pub value: T,
    /// Where the value comes from.
    pub source: Source,
}

/// Where an effective value comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// The topic has its own value.
    Topic,
    /// A broker config, or the built-in default.
    Default,
}

impl Topic {
    /// A topic with its own counts, and no configs yet.
    pub fn new(name: &str, partitions: i64, replicas: i64) -> Self {
        Self {
            name: name.to_owned(),
            partitions: Sourced { value: partitions, source: Source::Topic },
            replicas: Sourced { value: replicas..=replicas, source: Source::Topic },
            configs: BTreeMap::new(),
        }
    }

    /// The effective value of a key; empty if it is not known.
    pub(super) fn value(&self, key: &str) -> &str {
        self.configs.get(key).map_or("", |sourced| &sourced.value)
    }

    /// The other key whose value the brokers use in place of this key's, and that value.
    pub(super) fn substitute(&self, key: &str) -> Option<(&String, &Sourced<String>)> {
        let substitute = self.configs.get_key_value(substitute_key(key)?)?;
        if RETENTION_KEYS.contains(&key) && self.configs.get(key)?.value.trim().parse() != Ok(TOTAL_RETENTION)
        {
            return None;
        }
        Some(substitute)
    }
}

impl fmt::Display for Source {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Source::Topic => "set on the topic",
            Source::Default => "the cluster's default",
        })
    }
}

/// The key that can take the place of `key`.
pub(super) fn substitute_key(key: &str) -> Option<&'static str> {
    match key {
        "local.retention.ms" => Some("retention.ms"),
        "local.retention.bytes" => Some("retention.bytes"),
        "segment.bytes" => Some("internal.segment.bytes"),
        _ => None,
    }
}
