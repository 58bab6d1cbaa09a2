//! `KafkaConnect`: a group of Apache Kafka's Connect workers.

mod config_rules;
mod logging;
mod metrics;
mod rules;

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::config_value::{LongConfigValue, without_nulls};
use crate::rule::validations;
use crate::status::not_observed;
use crate::{Condition, ConfigValue, PodTemplate, Resources};
pub use config_rules::{CONNECT_CLIENT_PREFIXES, derived_connect_key, is_connection_key};
pub use logging::ConnectLogging;
pub use metrics::ConnectMetrics;
pub(crate) use rules::{CHANGES, CONNECT, SCHEMA, violations};

/// The repository of a Maven plugin that names none.
pub const MAVEN_CENTRAL: &str = "https://repo.maven.apache.org/maven2";

/// Desired state of a Kafka Connect cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = crate::template::misplaced::pod_fields)]
pub struct KafkaConnectSpec {
    /// Name of the `KafkaCluster` or `KafkaExternalCluster` that the workers use. Immutable once they have been
    /// created in a `KafkaCluster`.
    #[schemars(length(min = 1, max = 253))]
    pub cluster: String,
    /// Namespace of the `KafkaCluster`, if it differs from this resource's. The cluster must allow this
    /// resource's namespace in its `spec.topicNamespaces` or `spec.userNamespaces`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63))]
    pub cluster_namespace: Option<String>,
    /// Name of the `KafkaUser` in this namespace as which the workers and their connectors log in. Without
    /// it, they use a listener without authentication.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub user: Option<String>,
    /// Number of workers.
    #[serde(default = "one")]
    #[schemars(range(min = 0, max = 128))]
    pub replicas: u16,
    /// An image with Apache Kafka in `/opt/kafka`, and any plugins in `/opt/kafka/plugins`. Defaults to
    /// `apache/kafka` in the version that the operator had when the workers were created.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub image: Option<String>,
    /// Plugins that each worker installs when its pod starts. Entries with the same name share a directory
    /// and a class loader, as a connector and its JDBC driver must.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64), extend("x-kubernetes-list-type" = "atomic"))]
    pub plugins: Vec<ConnectPlugin>,
    /// Unless this is false, a small pod first tries to install the plugins and to pull the images, and
    /// running workers restart only if it succeeds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub check_plugins: Option<bool>,
    /// The workers' log levels. A change needs no restart.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub logging: Option<ConnectLogging>,
    /// The metrics of the workers and their tasks, such as throughput, errors and lag.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metrics: Option<ConnectMetrics>,
    /// The Secrets of this namespace that connectors may read, as `${secret:/secrets/NAME:KEY}`. A change of
    /// one restarts the workers.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64), inner(length(min = 1, max = 253)), extend("x-kubernetes-list-type" = "set"))]
    pub secrets: Vec<String>,
    /// Worker configuration, for example `value.converter`. Keys that the operator derives are refused.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty", deserialize_with = "without_nulls")]
    #[schemars(with = "BTreeMap<String, LongConfigValue>", extend("maxProperties" = 200))]
    pub config: BTreeMap<String, ConfigValue>,
    /// The workers' group. Defaults to `connect.NAMESPACE.NAME`. It and the three topics are immutable once
    /// the workers have been created.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 240))]
    pub group_id: Option<String>,
    /// The topic of the connectors' configs. Defaults to the group with the suffix `.configs`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 249))]
    pub config_storage_topic: Option<String>,
    /// The topic of the source connectors' offsets. Defaults to the group with the suffix `.offsets`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 249))]
    pub offset_storage_topic: Option<String>,
    /// The topic of the connectors' states. Defaults to the group with the suffix `.status`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 249))]
    pub status_storage_topic: Option<String>,
    /// CPU and memory requests and limits of each pod's `connect` container. The heap follows the memory
    /// limit, or else the request, which defaults to 1Gi.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<Resources>,
    /// The pods' ServiceAccount, for connectors that use a cloud's workload identity.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub service_account_name: Option<String>,
    /// Additions to the workers' pods, such as tolerations, variables or volumes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub template: Option<PodTemplate>,
    /// Labels and annotations of every object of the workers, in addition to those of a `KafkaCluster` in this
    /// namespace. A change restarts the workers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inherited_metadata: Option<crate::ExtraMetadata>,
    /// The workers' PodDisruptionBudget.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pod_disruption_budget: Option<crate::WorkerSwitch>,
    /// The NetworkPolicy that opens the workers' ports.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub network_policy: Option<crate::WorkerSwitch>,
}

const fn one() -> u16 {
    1
}

/// A plugin, from a URL, a Maven repository or an image.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(extend("x-kubernetes-validations" = validations(rules::PLUGIN, &[])))]
pub struct ConnectPlugin {
    /// The name of its directory, and in messages.
    #[schemars(length(min = 1, max = 63))]
    pub name: String,
    /// The HTTP or HTTPS URL of a `.tar.gz`, `.tar`, `.zip` or `.jar` file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 2048))]
    pub url: Option<String>,
    /// Maven coordinates, as `GROUP:ARTIFACT:VERSION[:TYPE[:CLASSIFIER]]`. A jar is installed with its
    /// runtime dependencies. With a classifier or another type, only that file is installed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub maven: Option<String>,
    /// The URLs of the Maven repositories to search, in order. Defaults to Maven Central, which is otherwise
    /// searched only if it is listed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 8), inner(length(max = 2048)), extend("x-kubernetes-list-type" = "atomic"))]
    pub repositories: Option<Vec<String>>,
    /// The SHA-256 of the file that `url` or `maven` names, in hexadecimal. It is optional with `maven`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 256))]
    pub sha256: Option<String>,
    /// Its SHA-512, instead of `sha256`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 256))]
    pub sha512: Option<String>,
    /// An image that contains the plugin. It needs no shell.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub image: Option<String>,
    /// The plugin's directory or file in that image.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 1024))]
    pub path: Option<String>,
}

/// Observed state of a `KafkaConnect`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct KafkaConnectStatus {
    /// The `metadata.generation` that this status is based on; -1 until the first reconciliation.
    #[serde(default = "not_observed")]
    pub observed_generation: i64,
    /// Status conditions. `Ready` is always present, `Reconciling` while a change is in progress, and
    /// `Stalled` when manual intervention is required.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"]))]
    pub conditions: Vec<Condition>,
    /// Number of worker pods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replicas: Option<i32>,
    /// Number of workers that are ready.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ready_replicas: Option<i32>,
    /// The label selector of the pods, for autoscalers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub selector: Option<String>,
    /// The image of new worker pods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub image: Option<String>,
    /// The URL of the REST API inside Kubernetes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
    /// The Secret whose `ca.crt`, `tls.crt` and `tls.key` a client of the REST API needs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rest_secret: Option<String>,
    /// The workers' group, once they have been created.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group_id: Option<String>,
    /// Their topics of configs, offsets and states.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub storage_topics: Vec<String>,
    /// The `KafkaExternalCluster` that has these topics. While it is set, `spec.cluster` can be changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external_cluster: Option<Box<crate::ExternalBinding>>,
}
