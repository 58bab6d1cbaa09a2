//! The custom resources of `ottla.dev/v1alpha1`: types, defaults, validation, and the manifest reader.
//!
//! Invariant: a feature that is not implemented is rejected by a rule that says so, never ignored. The same rules apply
//! on Kubernetes and under `ottla up`.

mod balancing;
mod config_value;
mod crd;
mod file;
mod kafka_cluster;
mod kafka_connect;
mod kafka_connector;
mod kafka_external_cluster;
mod kafka_group;
pub mod kafka_mirror_link;
mod kafka_schema;
mod kafka_topic;
mod kafka_user;
pub mod mirror_worker;
mod quantity;
mod recovery_point;
mod resource;
#[cfg(test)]
mod resources_page;
mod rule;
mod schema;
mod status;
mod template;
mod transition;
mod unbuilt;
mod violation;
mod yaml;

pub use balancing::*;
pub use config_value::ConfigValue;
pub use crd::crds;
pub use file::*;
pub use kafka_cluster::*;
pub use kafka_connect::{
    CONNECT_CLIENT_PREFIXES, ConnectLogging, ConnectMetrics, ConnectPlugin, KafkaConnectSpec,
    KafkaConnectStatus, MAVEN_CENTRAL, derived_connect_key, is_connection_key,
};
pub use kafka_connector::{ConnectorState, ConnectorTask, KafkaConnectorSpec, KafkaConnectorStatus};
pub use kafka_external_cluster::{
    Deletable, ExternalBinding, ExternalMode, ExternalRegistry, KafkaExternalCluster,
    KafkaExternalClusterSpec, KafkaExternalClusterStatus,
};
pub use kafka_group::{KafkaGroupSpec, KafkaGroupStatus};
pub use kafka_schema::{Compatibility, KafkaSchemaSpec, KafkaSchemaStatus, SchemaReference, SchemaType};
pub use kafka_topic::{Drift, DriftMode, KafkaTopicSpec, TopicRestore};
pub use kafka_user::{
    AclOperation, AclPatternType, AclResource, AclResourceType, AclRule, AclRuleType, IssuedCertificate,
    KafkaUserSpec, KafkaUserStatus, Password, PasswordSource, PrincipalType, Rate, SecretKeyRef,
    SecretMetadata, SecretTemplate, UserAuthentication, UserAuthenticationType, UserAuthorization,
    UserAuthorizationType, UserPart, UserQuotas, UserTemplate,
};
pub use quantity::{InvalidQuantity, Quantity, thousandths};
pub use resource::{
    API_VERSION, AnyResource, KafkaCluster, KafkaConnect, KafkaConnector, KafkaGroup, KafkaMirrorLink,
    KafkaSchema, KafkaTopic, KafkaUser, ObjectMeta, Resource,
};
pub use status::*;
pub use template::*;
#[expect(deprecated, reason = "released programs may name it")]
pub use unbuilt::Unbuilt;
pub use violation::Violation;
pub use yaml::{from_yaml, to_yaml};
