//! The plan for a `KafkaGroup`: which resource owns a group's configs, what to change, and the status.
//!
//! A resource changes nothing but configs. It has no finalizer and leaves them behind, because a group that loses its
//! dead-letter queue or its `share.auto.offset.reset` skips records.

mod dead_letters;
mod external;
mod ownership;
mod recorded_owner;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use api::{Condition, KafkaGroupSpec, KafkaGroupStatus};

use crate::Reason;
use crate::objects::verdict::{ResourceEvent, Verdict};
use crate::rules::managed::{Managed, ManagedSpec, ManagedStatus};
pub use dead_letters::{LiveQueue, QUEUE_ENABLE_KEY, QUEUE_TOPIC_KEY};

/// A `KafkaGroup` resource.
pub type ManagedGroup = Managed<KafkaGroupSpec, KafkaGroupStatus>;

/// Config values by their keys.
pub type Configs = BTreeMap<String, String>;

/// The new value of each key that changes; `None` resets it.
pub type ConfigChanges = BTreeMap<String, Option<String>>;

/// Marks a reconciliation after which the group has the spec's configs.
#[derive(Clone, Copy, Debug)]
pub struct Applied;

impl ManagedSpec for KafkaGroupSpec {
    fn cluster(&self) -> &str {
        &self.cluster
    }

    fn cluster_namespace(&self) -> Option<&str> {
        self.cluster_namespace.as_deref()
    }
}

impl ManagedStatus for KafkaGroupStatus {
    fn observed_generation(&self) -> i64 {
        self.observed_generation
    }

    fn conditions(&self) -> &[Condition] {
        &self.conditions
    }

    fn external_cluster(&self) -> Option<&api::ExternalBinding> {
        self.external_cluster.as_deref()
    }
}

impl ManagedGroup {
    /// The group's id in Kafka.
    pub fn group_id(&self) -> &str {
        self.spec.group_id.as_ref().unwrap_or(&self.name)
    }

    /// What turns `live`, the configs that are set on the group, into those of the spec.
    pub fn changes(&self, live: &Configs) -> ConfigChanges {
        let mut changes = ConfigChanges::new();
        for (key, value) in &self.spec.config {
            let value = value.to_string();
            if !live.get(key).is_some_and(|live| is_same_value(&value, live)) {
                changes.insert(key.clone(), Some(value));
            }
        }

        let unlisted = live.keys().filter(|key| !self.spec.config.contains_key(*key));
        changes.extend(unlisted.map(|key| (key.clone(), None)));
        changes
    }

    /// The event for changes that were made, if any.
    pub fn changed_event(&self, changes: &ConfigChanges) -> Option<ResourceEvent> {
        if changes.is_empty() {
            return None;
        }

        let note = format!("group '{}': {}", self.group_id(), describe(changes).join(", "));
        Some(ResourceEvent { is_warning: false, reason: Reason::GroupConfigured, note })
    }

    /// The verdict once the configs are applied. `queue` describes [`Self::dead_letter_topic`].
    pub fn verdict(&self, queue: Option<&LiveQueue>) -> Verdict {
        let problem = queue.and_then(LiveQueue::problem);
        problem.unwrap_or_else(|| {
            Verdict::ready(format!("the configs of group '{}' match the spec", self.group_id()))
        })
    }

    /// The status that reports `verdict`. `now` is in RFC 3339.
    pub fn status(&self, verdict: &Verdict, applied: Option<&Applied>, now: &str) -> KafkaGroupStatus {
        let is_owner = applied.is_some() || self.is_owner();
        KafkaGroupStatus {
            observed_generation: self.generation,
            conditions: verdict.conditions(&self.status.conditions, self.generation, now),
            group_id: is_owner.then(|| self.group_id().to_owned()),
            external_cluster: self.status.external_cluster.clone(),
        }
    }
}

fn describe(changes: &ConfigChanges) -> Vec<String> {
    let described = changes.iter().map(|(key, value)| match value {
        Some(value) => format!("set {key}={value}"),
        None => format!("reset {key}"),
    });
    described.collect()
}

/// Brokers describe a value as they have parsed it.
fn is_same_value(desired: &str, live: &str) -> bool {
    if matches!(live, "true" | "false") {
        return desired.trim().eq_ignore_ascii_case(live);
    }
    if let Ok(number) = live.parse::<i64>() {
        return desired.trim().parse() == Ok(number);
    }
    desired.split(',').map(str::trim).eq(live.split(',').map(str::trim))
}
