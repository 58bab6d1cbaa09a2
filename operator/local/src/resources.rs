//! What a file asks for: one cluster and its topics, which fit together.

use std::collections::BTreeMap;
use std::path::PathBuf;

use api::{
    AnyResource, Changes, ClusterState, DeletionPolicy, Drift, FileError, KafkaCluster, KafkaTopic, Place,
    Rebalance, read_documents,
};

use crate::UpError;

/// Where the resources come from.
#[derive(Clone, Debug)]
pub enum Input {
    /// A manifest file.
    File(PathBuf),
    /// A manifest that is built into the program.
    Text {
        /// What error messages call it, in place of a file name.
        name: &'static str,
        /// Its YAML.
        text: &'static str,
    },
}

/// The resources of a file.
#[derive(Debug)]
pub(crate) struct Resources {
    /// The cluster.
    pub(crate) cluster: KafkaCluster,
    /// Where the cluster is written.
    pub(crate) place: Place,
    /// Its topics by their names in Kafka.
    pub(crate) topics: BTreeMap<String, Topic>,
}

/// A topic as it shall be.
#[derive(Debug)]
pub(crate) struct Topic {
    pub(crate) wanted: plan::topics::Topic,
    /// The fields of its spec that say something to a Kubernetes only.
    pub(crate) without_meaning: Vec<&'static str>,
    /// Where it is written.
    pub(crate) place: Place,
}

impl Resources {
    /// Reads and validates a manifest.
    ///
    /// # Errors
    /// It cannot be read, or what is wrong in it.
    pub(crate) fn read(input: &Input) -> Result<Self, UpError> {
        let file = match input {
            Input::File(file) => file,
            Input::Text { name, text } => return Self::parse(name, text).map_err(UpError::File),
        };
        let name = file.display().to_string();
        let text = std::fs::read_to_string(file).map_err(|error| {
            UpError::other(format!("cannot read {name}: {error}"), format!("ls -l {name}"))
        })?;
        Self::parse(&name, &text).map_err(UpError::File)
    }

    pub(crate) fn parse(name: &str, text: &str) -> Result<Self, Vec<FileError>> {
        let mut clusters: Vec<(KafkaCluster, Place)> = Vec::new();
        let mut topics: Vec<(KafkaTopic, Place)> = Vec::new();
        for document in read_documents(name, text)? {
            match document.resource {
                AnyResource::KafkaCluster(cluster) => clusters.push((cluster, document.place)),
                AnyResource::KafkaTopic(topic) => topics.push((topic, document.place)),
            }
        }
        if let Some((_, second)) = clusters.get(1) {
            return Err(vec![second.error_at("kind", "there is a second KafkaCluster: give each a file")]);
        }
        let Some((cluster, place)) = clusters.pop() else {
            let place = topics.first().map(|(_, place)| place);
            let error =
                place.map(|place| place.error_at("kind", "there is no KafkaCluster in this file: add one"));
            return Err(error.into_iter().collect());
        };
        let mut resources = Resources { cluster, place, topics: BTreeMap::new() };
        let mut errors = Vec::new();
        for (topic, place) in topics {
            match resources.checked(topic, place) {
                Ok((name, topic)) => drop(resources.topics.insert(name, topic)),
                Err(error) => errors.push(error),
            }
        }
        if errors.is_empty() { Ok(resources) } else { Err(errors) }
    }

    /// A topic that fits the cluster and the topics before it.
    fn checked(&self, topic: KafkaTopic, place: Place) -> Result<(String, Topic), FileError> {
        let cluster = &self.cluster.metadata.name;
        let name = topic.topic_name().to_owned();
        if topic.spec.cluster != *cluster {
            let message =
                format!("there is no KafkaCluster '{}' in this file, only '{cluster}'", topic.spec.cluster);
            return Err(place.error_at("spec.cluster", message));
        }
        let path = if topic.spec.topic_name.is_some() { "spec.topicName" } else { "metadata.name" };
        if self.topics.contains_key(&name) {
            return Err(place.error_at(path, format!("there is a second topic '{name}'")));
        }
        if let Some(other) = self.topics.keys().find(|other| model::topic_names_collide(other, &name)) {
            let message =
                format!("'{name}' and '{other}' differ in '.' and '_' only, which Kafka refuses: rename one");
            return Err(place.error_at(path, message));
        }
        let broker_count = self.cluster.broker_count();
        if let Some(replicas) = topic.spec.replicas
            && i64::from(replicas) > i64::from(broker_count)
        {
            let message =
                format!("{replicas} replicas are asked for; the cluster's brokers are {broker_count}");
            return Err(place.error_at("spec.replicas", message));
        }
        let spec = &topic.spec;
        // Here a topic that is there already is always taken over, as it is nobody else's, and stays when it leaves the file.
        let without_meaning = [
            ("clusterNamespace", spec.cluster_namespace.is_some()),
            ("adopt", spec.adopt),
            ("drift", spec.drift != Drift::default()),
            ("deletionPolicy", spec.deletion_policy == DeletionPolicy::Retain),
        ];
        let without_meaning =
            without_meaning.into_iter().filter(|(_, is_set)| *is_set).map(|(field, _)| field);
        let topic = Topic { wanted: spec.into(), without_meaning: without_meaning.collect(), place };
        Ok((name, topic))
    }

    /// The fields that say something to a Kubernetes only.
    pub(crate) fn fields_without_meaning(&self) -> Vec<String> {
        let mut fields = Vec::new();
        if self.cluster.metadata.namespace.is_some() {
            fields.push("metadata.namespace".to_owned());
        }
        for (index, pool) in self.cluster.spec.pools.iter().enumerate() {
            fields.push(format!("spec.pools[{index}].storage.size"));
            if pool.storage.class.is_some() {
                fields.push(format!("spec.pools[{index}].storage.class"));
            }
            if pool.storage.volumes > 1 {
                fields.push(format!("spec.pools[{index}].storage.volumes"));
            }
            if pool.resources.is_some() {
                fields.push(format!("spec.pools[{index}].resources"));
            }
        }
        let listeners = 0..self.cluster.spec.listeners.len();
        fields.extend(listeners.map(|index| format!("spec.listeners[{index}].type")));
        if self.cluster.spec.rack.is_some() {
            fields.push("spec.rack".to_owned());
        }
        if self.cluster.spec.deletion_policy == DeletionPolicy::Delete {
            fields.push("spec.deletionPolicy".to_owned());
        }
        let spec = &self.cluster.spec;
        let of_cluster = [
            ("image", spec.image.is_some()),
            ("features", !spec.features.is_empty()),
            ("fencedBroker", spec.fenced_broker.is_some()),
            ("topicNamespaces", !spec.topic_namespaces.is_empty()),
            ("changes", spec.changes != Changes::default()),
            ("rebalance", spec.rebalance != Rebalance::default()),
            ("paused", spec.paused),
            ("state", spec.state != ClusterState::default()),
        ];
        fields.extend(
            of_cluster.iter().filter(|(_, is_set)| *is_set).map(|(field, _)| format!("spec.{field}")),
        );
        for (name, topic) in &self.topics {
            fields.extend(topic.without_meaning.iter().map(|field| format!("spec.{field} of topic {name}")));
        }
        fields
    }
}

#[cfg(test)]
pub(crate) mod tests;
