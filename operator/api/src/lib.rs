//! The custom resources of `ottla.dev/v1alpha1`: types, defaults, validation, and files of them.
//!
//! Invariant: what is not built yet is refused by a rule that says so, never ignored; the same rules hold on
//! Kubernetes and on a laptop.

mod crd;
mod file;
mod kafka_cluster;
mod kafka_topic;
mod positions;
mod quantity;
mod resource;
mod rule;
mod schema;
mod status;
mod unbuilt;
mod violation;

pub use crd::crds;
pub use file::{Document, FileError, Place, read_documents};
pub use kafka_cluster::{
    Changes, ChangesMode, ClusterState, DeletionPolicy, KafkaClusterSpec, Listener, ListenerType, Pool, Rack,
    Rebalance, RebalanceMode, Resources, Role, Storage, Window,
};
pub use kafka_topic::{Drift, DriftMode, KafkaTopicSpec};
pub use quantity::{InvalidQuantity, Quantity};
pub use resource::{API_VERSION, AnyResource, ConfigValue, KafkaCluster, KafkaTopic, ObjectMeta, Resource};
pub use status::{
    Condition, FeatureStatus, KafkaClusterStatus, KafkaTopicStatus, ListenerStatus, MovesStatus, PlanStatus,
    PoolStatus, PreviewStatus, RestartStatus,
};
pub use unbuilt::Unbuilt;
pub use violation::Violation;
