//! What the conversion needs to know from the broker and the operator.

use api::{AnyResource, Violation};

/// What a config key applies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// `spec.config` of a `KafkaCluster`.
    Broker,
    /// `spec.config` of a `KafkaTopic`.
    Topic,
}

/// What a broker does with a config.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Support {
    /// It applies the value, or refuses it.
    Read,
    /// It ignores the key.
    Ignored,
    /// It ignores the key, and the value is Kafka's default.
    IgnoredDefault,
    /// It has no such key.
    Unknown,
}

/// The validation that follows that of the API server.
pub trait Checks {
    /// What a broker does with this key and value.
    fn support(&self, scope: Scope, key: &str, value: &str) -> Support;

    /// What the operator, a broker or a mirror worker would refuse, each with the index of its resource.
    fn refusals(&self, resources: &[AnyResource]) -> Vec<(usize, Violation)>;
}
