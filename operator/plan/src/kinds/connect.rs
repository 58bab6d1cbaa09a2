//! The workers of a `KafkaConnect`: their configuration, their permissions, their Kubernetes objects and their restarts.

mod check;
mod config;
mod external;
mod inputs;
mod live;
mod objects;
mod pod;
mod rest;
mod rights;
mod secret_names;
mod state_topics;
mod status;
mod storage;
#[cfg(test)]
mod tests;

use api::{Condition, KafkaConnectSpec, KafkaConnectStatus};

use crate::rules::managed::{Managed, ManagedSpec, ManagedStatus};
pub use config::{Settings, heap_options, properties};
pub use external::StorageTopic;
pub use inputs::{Inputs, listed_secret};
pub use live::Live;

/// A `KafkaConnect` resource.
pub type ManagedConnect = Managed<KafkaConnectSpec, KafkaConnectStatus>;

/// The label with the name of the `KafkaConnect`.
pub const CONNECT: &str = "ottla.dev/connect";
/// The port of the workers' REST API.
pub const REST_PORT: u16 = 8083;
/// In a pod, each listed Secret is a directory below this one.
pub const SECRETS_DIRECTORY: &str = "/secrets";

impl ManagedSpec for KafkaConnectSpec {
    fn cluster(&self) -> &str {
        &self.cluster
    }

    fn cluster_namespace(&self) -> Option<&str> {
        self.cluster_namespace.as_deref()
    }
}

impl ManagedStatus for KafkaConnectStatus {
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

impl ManagedConnect {
    /// The workers' group. A namespace has no dots, so two resources never derive the same one.
    pub fn group_id(&self) -> String {
        let namespace = if self.namespace.is_empty() { "default" } else { &self.namespace };
        self.spec.group_id.clone().unwrap_or_else(|| format!("connect.{namespace}.{}", self.name))
    }

    /// The topics of configs, offsets and states.
    pub fn storage_topics(&self) -> [String; 3] {
        self.spec.storage_topics(&self.group_id())
    }

    /// The label selector of the workers' pods.
    pub fn selector(&self) -> String {
        format!("{CONNECT}={}", self.name)
    }

    /// The name of the workers' StatefulSet, headless Service, PDB and NetworkPolicy, and usually of their Secret.
    pub fn workers_name(&self) -> String {
        format!("{}-connect", self.name)
    }

    /// The name of the Service of the REST API, and usually of the Secret for its clients.
    pub fn rest_name(&self) -> String {
        format!("{}-connect-api", self.name)
    }

    /// What it shares with another `KafkaConnect` of its cluster, which would merge the two or corrupt their state.
    pub fn shared_with(&self, other: &Self) -> Option<String> {
        let topic = self.storage_topics().into_iter().find(|topic| other.storage_topics().contains(topic));
        let group = Some(self.group_id()).filter(|group| *group == other.group_id());
        group
            .map(|group| format!("the group '{group}'"))
            .or(topic.map(|topic| format!("the topic '{topic}'")))
    }
}
