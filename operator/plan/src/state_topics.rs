//! The one list of the topics that hold state which nothing recreates.
//!
//! [`contents`] recognizes such a topic by its name alone, for the command line and the console. [`StateTopics`] also
//! knows the resources of a cluster, and so who owns each topic. It decides what a `KafkaTopic` may do to one:
//!
//! - Only the owner's namespace and the cluster's may declare it.
//! - It is not deleted, stays compacted, and gets no more partitions.

mod names;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use api::kafka_mirror_link::Side;
use api::mirror_worker::{HEARTBEATS_TOPIC, SCHEMAS_TOPIC};
use api::{ConfigValue, Violation};

use crate::Reason;
use crate::connect::KafkaConnect;
use crate::links::KafkaMirrorLink;
use crate::managed::{Grants, ResourceEvent, Verdict, has_prefix};
use crate::topics::{KafkaTopic, Topic};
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
    owner: String,
    /// The owner's namespace; `None` for the cluster's.
    namespace: Option<String>,
    contents: &'static str,
    /// Whether Ottla chose the name. A name from a spec may be a mistake, and belong to an ordinary topic.
    has_reserved_name: bool,
    /// Whether the owner reads only partition 0.
    has_one_partition: bool,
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

    /// Adds the topics of all the cluster's `KafkaConnect`s. Of two that name one topic, it belongs to the one that gets
    /// workers.
    pub fn add_connects<'a>(
        &mut self,
        connects: impl IntoIterator<Item = &'a KafkaConnect>,
        grants: &Grants,
    ) {
        let mut connects = Vec::from_iter(connects);
        connects.sort_by_key(|connect| connect.precedence());

        for connect in connects {
            self.add_connect(connect, grants);
        }
    }

    fn add_connect(&mut self, connect: &KafkaConnect, grants: &Grants) {
        // Workers that exist keep running without a grant.
        let has_workers = connect.status.group_id.is_some();
        let has_taken_topic = connect.storage_topics().iter().any(|name| self.get(name).is_some());
        if !has_workers && (has_taken_topic || connect.check_grant(grants).is_err()) {
            return;
        }

        let prefixes = if connect.is_foreign() { grants.prefixes(&connect.namespace) } else { None };
        for (name, contents) in connect.storage_topics().into_iter().zip(names::CONNECT) {
            if prefixes.is_some_and(|prefixes| !has_prefix(&name, prefixes)) && !has_workers {
                continue;
            }
            self.by_name.entry(name).or_insert(StateTopic {
                owner: format!("KafkaConnect '{}'", connect.name),
                namespace: Some(connect.namespace.clone()),
                contents,
                has_reserved_name: false,
                has_one_partition: contents == names::CONNECTORS,
            });
        }
    }

    /// Adds MirrorMaker 2's topics of a link that has the cluster as this side.
    pub fn add_link(&mut self, link: &KafkaMirrorLink, side: Side, grants: &Grants) {
        let Ok(grant) = link.grant(side, grants) else { return };

        for name in link.mirror_maker2_topics(side) {
            let is_granted = grant.is_none_or(|grant| has_prefix(&name, &grant.prefixes));
            if !is_granted || name.ends_with(HEARTBEATS_TOPIC) {
                continue;
            }
            self.by_name.entry(name).or_insert(StateTopic {
                owner: format!("KafkaMirrorLink '{}'", link.name),
                namespace: Some(link.namespace.clone()),
                contents: names::MIRROR_MAKER,
                has_reserved_name: false,
                has_one_partition: false,
            });
        }
    }

    /// A resource as it is applied to its topic, which is `live` if it exists.
    ///
    /// Its `status.inheritedConfig` lists the configs that were added. Once that is stored, they outlast the owner.
    ///
    /// # Errors
    /// It may not declare the topic, or would harm it.
    pub fn protect_resource(
        &self,
        resource: &KafkaTopic,
        live: Option<&Topic>,
    ) -> Result<KafkaTopic, Verdict> {
        let name = resource.topic_name();
        let mut desired = Topic::from(&resource.spec);

        if let Some(topic) = self.get(name) {
            if let Some(denial) = topic.denial(resource) {
                return Err(denial);
            }
            desired = topic
                .protect(&desired, live)
                .map_err(|violation| Verdict::refused(Reason::TopicProtected, &violation))?;
        } else if let Some(live) = live {
            desired.configs.extend(kept_configs(name, &desired, live));
        }

        let mut protected = resource.clone();
        protected.spec.partitions = desired.partition_count;
        for (key, value) in desired.configs {
            if resource.spec.config.contains_key(&key) {
                continue;
            }
            if !resource.status.inherited_config.contains(&key) {
                protected.status.inherited_config.push(key.clone());
            }
            protected.spec.config.insert(key, ConfigValue::Text(value));
        }
        Ok(protected)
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
    /// Why a resource may not declare this topic, if it may not.
    pub fn denial(&self, resource: &KafkaTopic) -> Option<Verdict> {
        let is_beside_owner = self.namespace.as_ref() == Some(&resource.namespace);
        // Otherwise a team could take a topic from another one by naming it in a spec.
        let owned_it_first = resource.has_finalizer && !self.has_reserved_name;
        if is_beside_owner || !resource.is_foreign() || owned_it_first {
            return None;
        }

        let namespace = self.namespace.as_deref().unwrap_or(resource.cluster_namespace());
        let message = format!(
            "the topic '{}' belongs to {} in namespace '{namespace}', and holds {}: declare it in that namespace, or \
             use another spec.topicName",
            resource.topic_name(),
            self.owner,
            self.contents
        );
        Some(Verdict::stalled(Reason::TopicProtected, message))
    }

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
