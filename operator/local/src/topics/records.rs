//! What the data directory remembers of the manifests' topics, in place of the finalizers and statuses of Kubernetes.

use std::collections::{BTreeMap, BTreeSet};

use api::{ConfigValue, Drift, KafkaTopicStatus};
use client::Metadata;
use plan::kinds::topics::{LiveTopic, ManagedTopic};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::data_dir::State;
use crate::resources::Topic;

/// By topic name. Directories of 0.5.0 and earlier have only the names, in [`State::topics`].
pub(crate) type TopicRecords = BTreeMap<String, TopicRecord>;

/// A topic that a manifest has declared.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct TopicRecord {
    /// Its id, once it has been seen in Kafka.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) topic_id: Option<String>,
    /// The namespace and name of the resource that declares it.
    #[serde(skip_serializing_if = "Option::is_none")]
    resource: Option<String>,
    /// Whether it has left the manifest.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_retained: bool,
    /// The spec that was applied last. Only a spec that sets `drift` needs that.
    #[serde(skip_serializing_if = "Option::is_none")]
    applied_spec: Option<Value>,
}

/// How a declared topic has belonged to earlier manifests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Claim {
    /// The last manifest has declared it with the same resource.
    Owner,
    /// Its resource has left the manifest or was renamed, or it has come with a restored cluster. It may be taken back.
    Former,
    /// No manifest has declared it.
    Stranger,
}

impl State {
    /// The claim on the topic's name, or on `live` if that has it.
    pub(super) fn claim(&self, topic: &Topic, live: Option<&LiveTopic>) -> Claim {
        let name = topic.resource.topic_name();
        if !self.topics.contains(name) {
            return if self.restore.is_some() { Claim::Former } else { Claim::Stranger };
        }

        let is_renamed =
            |record: &TopicRecord| record.resource.as_ref().is_some_and(|it| *it != resource_key(topic));
        let Some(record) = self.topic_records.get(name).filter(|it| it.is_retained || is_renamed(it)) else {
            return Claim::Owner;
        };
        let is_replaced = record.topic_id.as_ref().zip(live).is_some_and(|(id, live)| *id != live.id);
        if is_replaced { Claim::Stranger } else { Claim::Former }
    }

    /// The id of the topic that a manifest has last had under this name.
    pub(super) fn topic_id(&self, name: &str) -> Option<&String> {
        self.topic_records.get(name)?.topic_id.as_ref()
    }

    /// A topic of the manifest as the operator would see its resource.
    pub(super) fn resource(&self, topic: &Topic, live: Option<&LiveTopic>) -> ManagedTopic {
        let mut resource = topic.resource.clone();
        let name = topic.resource.topic_name();

        // A topic with state may need more than its spec has.
        resource.spec.partitions = topic.desired.partition_count;
        for (key, value) in &topic.desired.configs {
            resource.spec.config.insert(key.clone(), ConfigValue::Text(value.clone()));
        }

        resource.has_finalizer = self.claim(topic, live) == Claim::Owner;
        if resource.has_finalizer {
            let applied = self.topic_records.get(name).and_then(|record| record.applied_spec.as_ref());
            let is_applied = applied.is_some() && applied == applied_spec(topic).as_ref();
            resource.status = KafkaTopicStatus {
                topic_id: self.topic_id(name).or(live.map(|live| &live.id)).cloned(),
                applied_generation: is_applied.then_some(resource.generation),
                ..KafkaTopicStatus::default()
            };
        }
        resource
    }

    /// The names and records with which the topics of `desired` are the manifest's, before any is created or changed.
    pub(super) fn with_claims(&self, desired: &BTreeMap<String, Topic>) -> (BTreeSet<String>, TopicRecords) {
        let names: BTreeSet<String> = self.topics.iter().chain(desired.keys()).cloned().collect();
        let record = |name: &String| {
            let record = self.topic_records.get(name).cloned().unwrap_or_default();
            let resource = desired.get(name).map(resource_key);
            (name.clone(), TopicRecord { is_retained: resource.is_none(), resource, ..record })
        };
        let records = names.iter().map(record).collect();
        (names, records)
    }

    /// The names and records once `desired` is applied. A deleted topic is remembered only if a backup may have it.
    pub(super) fn with_applied(
        &self,
        desired: &BTreeMap<String, Topic>,
        existing: &Metadata,
        has_backup: bool,
    ) -> (BTreeSet<String>, TopicRecords) {
        let (_, mut records) = self.with_claims(desired);
        records
            .retain(|name, _| desired.contains_key(name) || existing.topics.contains_key(name) || has_backup);

        for (name, record) in &mut records {
            let live_id = existing.topics.get(name).map(|topic| topic.id.to_string());
            match desired.get(name) {
                Some(topic) => {
                    record.topic_id = live_id;
                    record.applied_spec = applied_spec(topic);
                }
                None => record.topic_id = record.topic_id.take().or(live_id),
            }
        }
        (records.keys().cloned().collect(), records)
    }
}

fn resource_key(topic: &Topic) -> String {
    format!("{}/{}", topic.resource.namespace, topic.resource.name)
}

fn applied_spec(topic: &Topic) -> Option<Value> {
    let spec = &topic.resource.spec;
    (spec.drift != Drift::default()).then(|| serde_json::json!(spec))
}
