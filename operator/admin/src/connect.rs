//! Kafka Connect, as its three storage topics describe it.
//!
//! The workers keep every config, state and source offset in Kafka, and follow the config topic for requests to pause or
//! restart. Reading those topics needs no access to the REST API, so the brokers' ACLs decide who sees what. The formats
//! are those of Kafka's `KafkaConfigBackingStore`, `KafkaStatusBackingStore` and `OffsetStorageWriter`.

mod redacted;
mod table;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::Arc;

use client::{Client, ListedGroup, Metadata, ProducerRecord};
use env::Env;
use futures::lock::Mutex;
use model::PartitionIndex;
pub use plan::kinds::connectors::Live;
use plan::kinds::connectors::{Instance, LiveInfo, LiveStatus};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Value, json};

use crate::objects::{items, text};
use crate::unread::Unread;
pub use redacted::Redacted;
use table::Table;

const CONNECTOR_CONFIG: &str = "connector-";
const TASK_COUNT: &str = "commit-";
const CONNECTOR_STATUS: &str = "status-connector-";
const TASK_STATUS: &str = "status-task-";
/// The most tasks of one group of workers.
const TASK_COUNT_MAX: u64 = 100_000;

/// Whether a group's members are the workers of Kafka Connect.
pub fn is_worker_group(group: &ListedGroup) -> bool {
    group.protocol_type == "connect"
}

/// Where one group of workers keeps its state.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Storage {
    /// The workers' `group.id`.
    pub group: String,
    /// `config.storage.topic`.
    pub configs: String,
    /// `offset.storage.topic`.
    pub offsets: String,
    /// `status.storage.topic`.
    pub statuses: String,
}

impl Storage {
    /// From the status of a `KafkaConnect`, once it has one.
    pub fn from_resource(connect: &Value) -> Option<Self> {
        let [configs, offsets, statuses] = items(&connect["status"]["storageTopics"]) else { return None };
        Some(Self {
            group: connect["status"]["groupId"].as_str()?.to_owned(),
            configs: text(configs).to_owned(),
            offsets: text(offsets).to_owned(),
            statuses: text(statuses).to_owned(),
        })
    }

    /// The topics with the names that Ottla, Strimzi's examples or Kafka's sample configuration give them.
    pub fn by_convention(group: &str, metadata: &Metadata) -> Result<Self, Unread> {
        let mut prefixes = vec![format!("{group}."), format!("{group}-")];
        if group == "connect-cluster" {
            prefixes.push("connect-".to_owned());
        }

        let mut candidates = prefixes.iter().map(|prefix| Self {
            group: group.to_owned(),
            configs: format!("{prefix}configs"),
            offsets: format!("{prefix}offsets"),
            statuses: format!("{prefix}status"),
        });
        let exists = |topic: &String| metadata.topics.contains_key(topic);
        candidates.find(|storage| exists(&storage.configs) && exists(&storage.statuses)).ok_or_else(|| {
            Unread::Unsupported(format!(
                "no topics with names like {group}.configs and {group}.status are visible; use `ottla connectors`"
            ))
        })
    }
}

/// Reads connectors. A later call fetches only the new records, but always fetches, so a revoked permission counts.
#[derive(Default)]
pub struct Reader {
    tables: Mutex<BTreeMap<Storage, Arc<Mutex<Tables>>>>,
}

#[derive(Default)]
struct Tables {
    configs: Table,
    statuses: Table,
}

impl Reader {
    /// The connectors by name, with their passwords. A call that is cancelled keeps its progress.
    pub async fn connectors<E: Env>(
        &self,
        client: &Client<E>,
        storage: &Storage,
    ) -> Result<BTreeMap<String, Live>, Unread> {
        let tables = Arc::clone(self.tables.lock().await.entry(storage.clone()).or_default());
        let mut tables = tables.lock().await;
        tables.configs.catch_up(client, &storage.configs, &[CONNECTOR_CONFIG, TASK_COUNT]).await?;
        tables.statuses.catch_up(client, &storage.statuses, &[CONNECTOR_STATUS, TASK_STATUS]).await?;
        tables.connectors()
    }
}

impl Tables {
    fn connectors(&self) -> Result<BTreeMap<String, Live>, Unread> {
        let mut connectors = BTreeMap::new();
        let mut total_task_count = 0_u64;
        for name in self.configs.keys().filter_map(|key| key.strip_prefix(CONNECTOR_CONFIG)) {
            let stored = self.configs.get(&format!("{CONNECTOR_CONFIG}{name}"));
            // The workers also ignore a record without properties.
            let Ok(config) = BTreeMap::deserialize(&stored["properties"]) else { continue };

            let task_count = self.configs.get(&format!("{TASK_COUNT}{name}"))["tasks"].as_u64().unwrap_or(0);
            total_task_count = total_task_count.saturating_add(task_count);
            if total_task_count > TASK_COUNT_MAX {
                return Err(Unread::Unsupported(format!(
                    "there are more than {TASK_COUNT_MAX} tasks; use `ottla connectors`"
                )));
            }

            let tasks = vec![IgnoredAny; task_count as usize];
            let status = self.status(name, tasks.len());
            let info = LiveInfo { name: name.to_owned(), config, tasks, kind: None };
            connectors.insert(name.to_owned(), Live { info, status });
        }
        Ok(connectors)
    }

    fn status(&self, name: &str, task_count: usize) -> Option<LiveStatus> {
        let instance = |key: String| Instance::deserialize(self.statuses.get(&key)).ok();
        let task = |id| Some(Instance { id, ..instance(format!("{TASK_STATUS}{name}-{id}"))? });
        Some(LiveStatus {
            connector: instance(format!("{CONNECTOR_STATUS}{name}"))?,
            tasks: (0..).take(task_count).filter_map(task).collect(),
        })
    }
}

/// A source connector's offset in each of its source partitions, both as JSON text. Those in the connector's own topic
/// take precedence, as they do for its tasks.
pub async fn source_offsets<E: Env>(
    client: &Client<E>,
    storage: &Storage,
    live: &Live,
) -> Result<BTreeMap<String, String>, Unread> {
    let prefix = format!("[{},", json!(live.info.name));
    let mut topics = vec![storage.offsets.clone()];
    topics.extend(live.config().remove("offsets.storage.topic"));

    let mut offsets = BTreeMap::new();
    for topic in topics {
        let mut table = Table::default();
        table.catch_up(client, &topic, &[&prefix]).await?;
        for key in table.keys() {
            let partition = key[prefix.len()..].trim_end_matches(']');
            offsets.insert(partition.to_owned(), table.get(key).to_string());
        }
    }
    Ok(offsets)
}

/// What the workers can be requested to do with a connector.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Action {
    /// Restart it and all its tasks.
    Restart,
    /// Restart those of them that have failed.
    RestartFailed,
    /// Pause it.
    Pause,
    /// Run it again after a pause or a stop.
    Resume,
}

impl Action {
    /// The record that a worker writes for the same request to its REST API.
    pub fn record(self, storage: &Storage, connector: &str) -> ProducerRecord {
        let key = match self {
            Self::Restart | Self::RestartFailed => format!("restart-connector-{connector}"),
            Self::Pause | Self::Resume => format!("target-state-{connector}"),
        };
        let value = match self {
            Self::Restart => json!({"include-tasks": true, "only-failed": false}),
            Self::RestartFailed => json!({"include-tasks": true, "only-failed": true}),
            Self::Pause => json!({"state": "PAUSED", "state.v2": "PAUSED"}),
            Self::Resume => json!({"state": "STARTED", "state.v2": "STARTED"}),
        };

        ProducerRecord {
            topic: storage.configs.clone(),
            partition: Some(PartitionIndex(0)),
            key: Some(key.into()),
            value: Some(value.to_string().into()),
            headers: Vec::new(),
            timestamp: None,
        }
    }
}
