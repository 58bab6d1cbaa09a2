//! A connector as Kafka Connect's REST API reports it.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::config::{Config, OWNER_KEY, owner};

pub(super) const RUNNING: &str = "RUNNING";
pub(super) const PAUSED: &str = "PAUSED";
pub(super) const STOPPED: &str = "STOPPED";
pub(super) const FAILED: &str = "FAILED";
/// Not a state of Kafka Connect: what it reports was written by a worker that is gone.
pub(super) const UNKNOWN: &str = "UNKNOWN";

/// An entry of `GET /connectors?expand=info&expand=status`. It can contain passwords.
#[derive(Clone, Default, Deserialize)]
pub struct Live {
    /// What is stored.
    pub info: LiveInfo,
    /// What runs; `None` until a worker has started the connector.
    pub status: Option<LiveStatus>,
}

/// The stored part of a connector.
#[derive(Clone, Default, Deserialize)]
pub struct LiveInfo {
    /// Its name.
    pub name: String,
    /// Its config, with placeholders unresolved.
    pub config: BTreeMap<String, Option<String>>,
    /// One entry for each task that it should have.
    #[serde(default)]
    pub tasks: Vec<serde::de::IgnoredAny>,
    /// `source`, `sink` or `unknown`.
    #[serde(rename = "type")]
    pub kind: Option<String>,
}

/// The states that the workers last wrote.
#[derive(Clone, Default, Deserialize)]
pub struct LiveStatus {
    /// That of the connector itself.
    pub connector: Instance,
    /// Those of its tasks.
    #[serde(default)]
    pub tasks: Vec<Instance>,
}

/// The state of a connector or of one task.
#[derive(Clone, Default, Deserialize)]
pub struct Instance {
    /// The number of a task.
    #[serde(default)]
    pub id: i32,
    /// For example `RUNNING`.
    pub state: String,
    /// `HOST:PORT` of the worker that wrote the state.
    pub worker_id: Option<String>,
    /// The stack trace of a failure.
    pub trace: Option<String>,
}

impl Live {
    /// Its config, without the keys that are null.
    pub fn config(&self) -> Config {
        self.info.config.iter().filter_map(|(key, value)| Some((key.clone(), value.clone()?))).collect()
    }

    /// Whether a `KafkaConnector` wrote its config. A copy of that config under another name is not managed.
    pub fn is_managed(&self) -> bool {
        self.info.config.get(OWNER_KEY) == Some(&Some(owner(&self.info.name)))
    }

    /// The state of the connector itself.
    pub fn state(&self) -> &str {
        self.status.as_ref().map_or("UNASSIGNED", |status| &status.connector.state)
    }

    /// The tasks that it should have. A new task has no state yet, and a removed one may keep its state for a while.
    pub fn tasks(&self) -> Vec<Instance> {
        let task = |id| {
            let found = self.status.iter().flat_map(|status| &status.tasks).find(|task| task.id == id);
            found.cloned().unwrap_or_else(|| Instance {
                id,
                state: "UNASSIGNED".to_owned(),
                ..Instance::default()
            })
        };
        (0..).take(self.info.tasks.len()).map(task).collect()
    }

    /// Whether the connector or one of its tasks is in this state.
    pub fn has(&self, state: &str) -> bool {
        self.state() == state || self.tasks().iter().any(|task| task.state == state)
    }
}
