//! Plans the changes that make a topic match its spec, for both `ottla up` and the operator.
//!
//! Partitions are added, the replication factor is changed, and configs are set; a topic config that is not in the spec
//! is reset. A lower partition count is rejected before anything is changed. The copy of a mirror link keeps what the link
//! may have set, and a topic keeps its [inherited] configs.

mod adoption;
mod copy;
mod external;
pub mod external_policies;
pub mod inherited;
pub mod previous;
mod protection;
mod recorded_owner;
mod refusals;
mod resource;
pub mod restore;
mod retention_hold;
mod risks;

use api::Violation;
use model::ErrorCode;

use crate::objects::topic::Topic;
use crate::rules::tiering;
pub use adoption::DefaultConfigs;
pub use copy::CopyOf;
pub use resource::{FINALIZER, LiveTopic, ManagedTopic, TopicAction, drifted, ready};
pub use risks::{RISK_KEYS, Risk, risks};

/// One change to an existing topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Change {
    /// Add partitions.
    Grow {
        /// The current partition count.
        from: i32,
        /// The desired partition count.
        to: i32,
    },
    /// Change the replication factor.
    Resize {
        /// The current replication factor; `None` if the partitions differ.
        from: Option<i16>,
        /// The desired replication factor.
        to: i16,
    },
    /// Set a config.
    Set {
        /// The key.
        key: String,
        /// The value.
        value: String,
        /// The previous value.
        was: Option<String>,
    },
    /// Reset a config to its default.
    Reset {
        /// The key.
        key: String,
        /// The previous value.
        was: String,
    },
}

impl Change {
    /// Why the change is impossible in a cluster with this many brokers, if it is.
    pub fn refusal(&self, brokers: usize) -> Option<Violation> {
        let Change::Resize { to, .. } = self else { return None };
        let message = format!("{to} replicas need as many brokers, and the cluster has {brokers}");
        let is_too_many = usize::try_from(*to).is_ok_and(|to| to > brokers);
        is_too_many.then(|| Violation { path: "spec.replicas".to_owned(), message })
    }

    /// Describes the change for a message. `source` names where the spec comes from, such as "the file".
    pub fn describe(&self, source: &str) -> String {
        match self {
            Change::Grow { from, to } => format!("grown from {} to {to}", partitions(*from)),
            Change::Resize { from: None, to } => format!("replicas of all partitions set to {to}"),
            Change::Resize { from: Some(from), to } => format!("replicas set to {to} (were {from})"),
            Change::Set { key, value, was: None } => format!("{key} set to {value}"),
            Change::Set { key, value, was: Some(was) } => format!("{key} set to {value} (was {was})"),
            Change::Reset { key, was } => {
                format!("{key}={was} is not in {source}, and reset to the default")
            }
        }
    }
}

/// A partition count, worded for messages.
pub fn partitions(count: i32) -> String {
    if count == 1 { "1 partition".to_owned() } else { format!("{count} partitions") }
}

/// The changes that turn `live` into `desired`.
///
/// # Errors
/// If a change is impossible. The topic must then be left unchanged.
pub fn changes(desired: &Topic, live: &Topic) -> Result<Vec<Change>, Violation> {
    let has = live.partition_count;
    let wants = desired.requested_partitions().unwrap_or(live.partition_count);
    if wants < has {
        let message = format!(
            "the topic has {has} partitions, which can grow but not shrink to {wants}: set {has} or more, or remove the field"
        );
        return Err(Violation { path: "spec.partitions".to_owned(), message });
    }

    tiering::check_disabling(desired, live)?;
    let mut changes = Vec::new();
    if wants > has {
        changes.push(Change::Grow { from: has, to: wants });
    }

    if let Some(to) =
        desired.replication_factor.filter(|_| desired.replication_factor != live.replication_factor)
    {
        changes.push(Change::Resize { from: live.replication_factor, to });
    }

    for (key, value) in &desired.configs {
        let was = live.configs.get(key);
        if !was.is_some_and(|was| is_same_value(value, was)) {
            changes.push(Change::Set { key: key.clone(), value: value.clone(), was: was.cloned() });
        }
    }

    let undesired = live.configs.iter().filter(|(key, _)| !desired.configs.contains_key(*key));
    // Keep the throttle configs of a running reassignment.
    for (key, was) in undesired.filter(|(key, _)| !key.ends_with(".replication.throttled.replicas")) {
        changes.push(Change::Reset { key: key.clone(), was: was.clone() });
    }
    Ok(changes)
}

/// Whether a config has the desired value. Brokers normalise values, `05` to `5` and `delete, compact` to
/// `delete,compact`; treating those as differences would set them again forever.
fn is_same_value(desired: &str, live: &str) -> bool {
    let is_boolean = |text: &str| text.eq_ignore_ascii_case("true") || text.eq_ignore_ascii_case("false");
    let is_same = |(desired, live): (&str, &str)| {
        let desired = desired.trim();
        let live = live.trim();
        let numbers = (desired.parse::<i64>(), live.parse::<i64>());
        let fractions = (desired.parse::<f64>(), live.parse::<f64>());
        match (numbers, fractions) {
            (_, _) if desired == live => true,
            ((Ok(desired), Ok(live)), _) => desired == live,
            (_, (Ok(desired), Ok(live))) => desired == live,
            _ => is_boolean(desired) && desired.eq_ignore_ascii_case(live),
        }
    };
    let parts = |text: &str| text.split(',').count();
    parts(desired) == parts(live) && desired.split(',').zip(live.split(',')).all(is_same)
}

/// Attributes a broker's error message to the spec field that caused it.
pub fn refused_by_kafka(desired: &Topic, code: ErrorCode, message: Option<&str>) -> Violation {
    let message = match message {
        Some(message) if !message.is_empty() => message.to_owned(),
        _ => code.to_string(),
    };
    let path = match code {
        ErrorCode::InvalidConfig => {
            let named = desired.configs.keys().filter(|key| message.contains(key.as_str()));
            // A message about `local.retention.ms` also contains `retention.ms`, so take the longest match.
            match named.max_by_key(|key| key.len()) {
                Some(key) => format!("spec.config.{key}"),
                None => "spec.config".to_owned(),
            }
        }
        ErrorCode::InvalidPartitions => "spec.partitions".to_owned(),
        ErrorCode::InvalidReplicationFactor => "spec.replicas".to_owned(),
        ErrorCode::InvalidTopicException => "spec.topicName".to_owned(),
        _ => "spec".to_owned(),
    };
    Violation { path, message }
}

#[cfg(test)]
mod tests;
