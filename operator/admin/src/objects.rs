//! The Kubernetes objects that a summary is made of. They stay JSON, so that any version of the operator will do.

use serde_json::Value;

/// A list, or why it cannot be read. A user who may read only the cluster still gets its status.
pub type Listed = Result<Vec<Value>, String>;

/// One or more clusters, and the objects that may belong to them.
pub struct Objects {
    /// The `KafkaCluster`s and `KafkaExternalCluster`s.
    pub clusters: Vec<Value>,
    /// The pods of their nodes.
    pub pods: Listed,
    /// The `KafkaTopic`s.
    pub topics: Listed,
    /// The `KafkaUser`s.
    pub users: Listed,
    /// The `KafkaMirrorLink`s.
    pub links: Listed,
    /// The `KafkaGroup`s.
    pub groups: Listed,
    /// The `KafkaSchema`s.
    pub schemas: Listed,
    /// The `KafkaConnect`s.
    pub connects: Listed,
    /// The `KafkaConnector`s.
    pub connectors: Listed,
    /// Whether resources in other namespaces are missing, because they cannot be listed.
    pub lacks_other_namespaces: bool,
}

/// A string of a JSON object; empty if it is absent.
pub fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// A list of a JSON object; empty if it is absent.
pub fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// Whether a cluster is a `KafkaExternalCluster`.
pub fn is_external(cluster: &Value) -> bool {
    cluster["kind"] == "KafkaExternalCluster"
}

/// Whether a `KafkaConnector` names this `KafkaConnect`.
pub fn runs_on(connector: &Value, connect: &Value) -> bool {
    connector["spec"]["connect"] == connect["metadata"]["name"]
        && connector["metadata"]["namespace"] == connect["metadata"]["namespace"]
}

/// Whether `reference`, which is a part of `resource` with `cluster` and `clusterNamespace`, names `cluster`.
pub fn names_cluster(resource: &Value, reference: &Value, cluster: &Value) -> bool {
    let home = reference.get("clusterNamespace").unwrap_or(&resource["metadata"]["namespace"]);
    reference["cluster"] == cluster["metadata"]["name"] && *home == cluster["metadata"]["namespace"]
}
