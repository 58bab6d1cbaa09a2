//! The one list of the topics that hold state which nothing recreates.
//!
//! [`contents`] recognizes such a topic by its name alone, for the command line and the console. [`StateTopics`] also
//! knows the resources of a cluster, and so who owns each topic. Links and Connect add their own topics
//! to it. It decides what a `KafkaTopic` may do to one:
//!
//! - Only the owner's namespace and the cluster's may declare it.
//! - It is not deleted, stays compacted, and gets no more partitions.

pub(crate) mod names;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use api::Violation;
use api::mirror_worker::SCHEMAS_TOPIC;

use crate::Reason;
use crate::objects::topic::Topic;
use crate::objects::verdict::ResourceEvent;
use crate::rules::grants::Grants;
pub use names::{contents, likely_contents, reserved_contents};

/// The config that makes a topic keep the last record of each key.
pub const CLEANUP_POLICY: &str = "cleanup.policy";
/// The only value of [`CLEANUP_POLICY`] under which retention deletes no state.
pub const COMPACT: &str = "compact";

/// Owners raise this for their largest records, so a spec that omits it does not reset it.
const MESSAGE_BYTES_MAX: &str = "max.message.bytes";

/// The topics of one cluster that have an owner.
#[derive(Clone, Debug, Default)]
pub struct StateTopics {
    by_name: BTreeMap<String, StateTopic>,
}

/// A topic that holds the state of a schema registry, a `KafkaConnect` or a mirror link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StateTopic {
    /// The owner, as messages name it.
    pub(crate) owner: String,
    /// The owner's namespace; `None` for the cluster's.
    pub(crate) namespace: Option<String>,
    pub(crate) contents: &'static str,
    /// Whether Ottla chose the name. A name from a spec may be a mistake, and belong to an ordinary topic.
    pub(crate) has_reserved_name: bool,
    /// Whether the owner reads only partition 0.
    pub(crate) has_one_partition: bool,
}

impl StateTopics {
    /// The topics that are known without the cluster's other resources.
    pub fn for_cluster(grants: &Grants) -> Self {
        let mut topics = Self::default();
        if grants.has_registry {
            let schemas = StateTopic {
                owner: "the cluster's schema registry".to_owned(),
                namespace: None,
                contents: names::SCHEMAS,
                has_reserved_name: true,
                has_one_partition: true,
            };
            topics.by_name.insert(SCHEMAS_TOPIC.to_owned(), schemas);
        }
        topics
    }

    /// Gives a topic to an owner, unless an earlier one has it.
    pub(crate) fn add(&mut self, name: String, topic: StateTopic) {
        self.by_name.entry(name).or_insert(topic);
    }

    /// The topic with this name, if it has an owner.
    pub fn get(&self, name: &str) -> Option<StateTopic> {
        // The name says which link it is, also of one that runs from a file.
        let Some((link, contents)) = names::link_and_contents(name) else {
            return self.by_name.get(name).cloned();
        };

        Some(StateTopic {
            owner: format!("mirror link '{link}'"),
            namespace: link.split_once('.').map(|(namespace, _)| namespace.to_owned()),
            contents,
            has_reserved_name: true,
            has_one_partition: true,
        })
    }
}

impl StateTopic {
    /// The desired state with what the owner needs. `live` is the topic, if it exists.
    ///
    /// # Errors
    /// The desired state would lose the owner's records, or hide them from it.
    pub fn protect(&self, desired: &Topic, live: Option<&Topic>) -> Result<Topic, Violation> {
        // No owner uses such a topic, and compaction would delete the records of whoever does.
        let is_ordinary = !self.has_reserved_name && live.is_some_and(|live| !is_compacted(live));
        if is_ordinary {
            return Ok(desired.clone());
        }

        if desired.configs.contains_key(CLEANUP_POLICY) && !is_compacted(desired) {
            let advice = "retention would delete that state: set compact, or remove the key";
            return Err(self.violation("spec.config.cleanup.policy", advice));
        }

        let mut protected = desired.clone();
        let partition_count = live.map(|live| live.partition_count).or(self.has_one_partition.then_some(1));
        if let Some(count) = partition_count {
            if desired.requested_partitions().is_some_and(|requested| requested > count) {
                let advice = format!("more partitions would break the order of its records: set {count}");
                return Err(self.violation("spec.partitions", &advice));
            }
            protected.partition_count = desired.requested_partitions().unwrap_or(count);
        }

        protected.configs.entry(CLEANUP_POLICY.to_owned()).or_insert_with(|| COMPACT.to_owned());
        if let Some(value) = live.and_then(|live| live.configs.get(MESSAGE_BYTES_MAX)) {
            protected.configs.entry(MESSAGE_BYTES_MAX.to_owned()).or_insert_with(|| value.clone());
        }
        Ok(protected)
    }

    /// The event of a deleted resource, whose topic stays.
    pub fn kept_event(&self, topic: &str) -> ResourceEvent {
        let note = format!(
            "topic '{topic}' was not deleted with its KafkaTopic: it belongs to {}, and holds {}",
            self.owner, self.contents
        );
        ResourceEvent { is_warning: true, reason: Reason::TopicProtected, note }
    }

    fn violation(&self, path: &str, advice: &str) -> Violation {
        let message = format!("the topic belongs to {}, and holds {}; {advice}", self.owner, self.contents);
        Violation { path: path.to_owned(), message }
    }
}

/// The configs of `live` that `desired` omits and must not reset, because the topic's name says that it holds state. This
/// protects it while it has no owner, as when the schema registry is disabled.
pub fn kept_configs(name: &str, desired: &Topic, live: &Topic) -> BTreeMap<String, String> {
    if contents(name).is_none() {
        return BTreeMap::new();
    }
    configs_of_former_owner(desired, live)
}

/// The configs of `live` that `desired` omits, and that the topic's former owner needs when it returns.
pub fn configs_of_former_owner(desired: &Topic, live: &Topic) -> BTreeMap<String, String> {
    if !is_compacted(live) {
        return BTreeMap::new();
    }

    let mut kept = live.configs.clone();
    kept.retain(|key, _| {
        [CLEANUP_POLICY, MESSAGE_BYTES_MAX].contains(&key.as_str()) && !desired.configs.contains_key(key)
    });
    kept
}

fn is_compacted(topic: &Topic) -> bool {
    topic.configs.get(CLEANUP_POLICY).is_some_and(|policy| policy.trim() == COMPACT)
}
