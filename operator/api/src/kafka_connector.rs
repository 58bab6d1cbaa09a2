//! `KafkaConnector`: one connector of a `KafkaConnect`.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::config_value::{LongConfigValue, without_nulls};
use crate::rule::Transition;
use crate::schema::{schema_of, schema_violations};
use crate::status::not_observed;
use crate::{Condition, ConfigValue, KafkaConnector, Violation};

/// Desired state of a connector. Its name in Kafka Connect is `metadata.name`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct KafkaConnectorSpec {
    /// Name of the `KafkaConnect` in this namespace that runs the connector. Immutable once the connector
    /// has been created.
    #[schemars(length(min = 1, max = 63))]
    pub connect: String,
    /// The connector's Java class, or its short name.
    #[schemars(length(min = 1, max = 512))]
    pub class: String,
    /// The most tasks that the connector may have.
    #[serde(default = "one")]
    #[schemars(range(min = 1, max = 1024))]
    pub tasks_max: i32,
    /// Whether the connector runs.
    #[serde(default)]
    pub state: ConnectorState,
    /// The connector's configuration. Write a password as `${secret:/secrets/NAME:KEY}`, with a Secret of
    /// the `KafkaConnect`'s `spec.secrets`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty", deserialize_with = "without_nulls")]
    #[schemars(with = "BTreeMap<String, LongConfigValue>", extend("maxProperties" = 1000))]
    pub config: BTreeMap<String, ConfigValue>,
    /// Whether a failed connector or task is restarted, with a growing backoff.
    #[serde(default = "yes")]
    pub auto_restart: bool,
    /// If true, the resource takes over an existing connector of the same name, and replaces its config.
    #[serde(default)]
    pub adopt: bool,
}

const fn one() -> i32 {
    1
}

const fn yes() -> bool {
    true
}

/// The desired state of a connector.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ConnectorState {
    /// Its tasks move records.
    #[default]
    Running,
    /// Its tasks exist, but move no records.
    Paused,
    /// It has no tasks, and its offsets can be changed.
    Stopped,
}

/// Observed state of a `KafkaConnector`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct KafkaConnectorStatus {
    /// The `metadata.generation` that this status is based on; -1 until the first reconciliation.
    #[serde(default = "not_observed")]
    pub observed_generation: i64,
    /// Status conditions. `Ready` is always present, `Reconciling` while a change is in progress, `Stalled`
    /// when manual intervention is required, and `Paused` once the connector is paused or stopped on request.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"]))]
    pub conditions: Vec<Condition>,
    /// The name of the connector, once this resource owns it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub connector_name: Option<String>,
    /// `source` or `sink`.
    #[serde(default, rename = "type", skip_serializing_if = "Option::is_none")]
    pub kind: Option<String>,
    /// The connector's state in Kafka Connect, such as `RUNNING` or `FAILED`. It and the tasks are absent
    /// while they are unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub state: Option<String>,
    /// Why the connector itself has failed, shortened and without the values of Secrets.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// A short checksum by which the operator recognizes the same error.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error_id: Option<i32>,
    /// Number of tasks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub task_count: Option<i32>,
    /// Number of tasks that run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub running_tasks: Option<i32>,
    /// The tasks.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub tasks: Vec<ConnectorTask>,
    /// A label selector, which autoscalers require. Tasks are not pods, so that of a new connector matches none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub selector: Option<String>,
    /// What deserves attention although it stops nothing, such as a password in the config.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub warnings: Vec<String>,
    /// The config keys that the plugin declares as passwords.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub password_keys: Vec<String>,
    /// When the operator last changed the connector, or found it again. `Ready` waits some seconds after that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_change_time: Option<String>,
    /// Number of automatic restarts since the config changed or the connector recovered. It sets the backoff.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restarts: Option<i32>,
    /// When the last of them was.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_restart_time: Option<String>,
    /// The last value of the annotation `ottla.dev/restart` that has been handled.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_restart_request: Option<String>,
}

/// One task of a connector.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ConnectorTask {
    /// Its number.
    pub id: i32,
    /// Its state in Kafka Connect, or `UNKNOWN` if its worker is gone.
    pub state: String,
    /// The worker that has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub worker: Option<String>,
    /// Why it has failed, shortened and without the values of Secrets.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// A short checksum by which the operator recognizes the same error.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error_id: Option<i32>,
}

pub(crate) const CHANGES: &[Transition<KafkaConnector>] = &[Transition {
    field: "spec.connect",
    message: "a connector cannot move to other workers: restore the previous value, or delete and create the KafkaConnector",
    cel: "self.spec.connect == oldSelf.spec.connect || !has(oldSelf.status) || !has(oldSelf.status.connectorName)",
    holds: |change| change.new.spec.connect == change.old.spec.connect || !change.status_has("connectorName"),
}];

/// The OpenAPI schema of the spec.
pub(crate) static SCHEMA: LazyLock<Value> = LazyLock::new(schema_of::<KafkaConnectorSpec>);

impl KafkaConnectorSpec {
    /// Validates the spec. The rules for config keys have no CEL, and only the workers know a connector's own keys.
    pub fn violations(&self) -> Vec<Violation> {
        let refused = self.config.keys().filter_map(|key| {
            let message = match key.as_str() {
                "name" => "a connector has the name of its resource: remove this key",
                "connector.class" => "Ottla sets this key: use spec.class",
                "tasks.max" => "Ottla sets this key: use spec.tasksMax",
                _ if key.ends_with("config.providers") => {
                    "a connector's own provider could read any file of the worker: use spec.secrets of the KafkaConnect"
                }
                _ => return None,
            };
            Some(Violation::new(format!("spec.config.{key}"), message))
        });
        schema_violations(&SCHEMA, "spec", self).into_iter().chain(refused).collect()
    }
}
