//! What all parts of this layer share: the node, its metadata and its partitions.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use controller::config::{BrokerSetting, SettingValue};
use env::Env;
use image::BackupKey;
use model::TimestampMs;
use parking_lot::Mutex;
use storage::{Log, ReadError};

use crate::config::RemoteConfig;
use crate::context::NodeContext;
use crate::logs::{LogManager, LogOwner, PartitionKey};
use crate::raft::{MetadataCache, MetadataLog};
use crate::remote::RemoteError;

const DELETE_DELAY_KEY: &str = "ottla.remote.delete.delay.ms";

/// The node, and the settings of its bucket.
pub(crate) struct RemoteContext<E: Env> {
    pub(super) node: Arc<NodeContext<E>>,
    pub(super) raft: Arc<MetadataLog<E>>,
    pub(super) metadata: Arc<MetadataCache>,
    pub(crate) config: RemoteConfig,
}

impl<E: Env> RemoteContext<E> {
    /// The current value of a broker key that is a positive number.
    pub(crate) fn setting<T: SettingValue + Into<i64>>(&self, setting: BrokerSetting<T>) -> u64 {
        self.node.setting(&self.metadata.image(), setting)
    }

    /// Whether this is the unfenced broker with the lowest id, which works for the whole cluster.
    pub(crate) fn is_first_broker(&self) -> bool {
        let image = self.metadata.image();
        let first = image.cluster.brokers.values().find(|broker| !broker.fenced);
        first.is_some_and(|broker| broker.id == self.node.config.node_id)
    }

    /// The cluster's level of `ottla.remote.version`.
    pub(super) fn feature_level(&self) -> i16 {
        self.metadata.image().features.level(controller::REMOTE_FEATURE)
    }

    /// `ottla.remote.delete.delay.ms`. A restored cluster that does not set it has the original's, or it would expire the
    /// original's recovery points early.
    pub(crate) fn delete_delay(&self) -> Duration {
        if self.node.config.static_config.contains_key(DELETE_DELAY_KEY) {
            return self.config.delete_delay;
        }
        let original_ms = self.metadata.image().backup_value(BackupKey::RestoreDeleteDelay);
        original_ms.map_or(self.config.delete_delay, Duration::from_millis)
    }

    /// When the deletion delay that begins at `start` ends.
    pub(super) fn end_of_delay(&self, start: TimestampMs) -> TimestampMs {
        let delay_ms = i64::try_from(self.delete_delay().as_millis()).unwrap_or(i64::MAX);
        TimestampMs(start.0.saturating_add(delay_ms))
    }

    /// Whether the deletion delay has passed since then.
    pub(super) fn has_delay_passed(&self, since: TimestampMs) -> bool {
        self.node.expiry_time(self.delete_delay()).max(since) >= self.end_of_delay(since)
    }

    /// When an administrator last deleted points.
    pub(super) fn erased_time(&self) -> Option<TimestampMs> {
        self.metadata.image().backup_value(BackupKey::ErasedTime).map(TimestampMs)
    }
}

/// The broker's replicas.
pub(super) struct Partitions<E: Env, P> {
    pub(super) logs: Arc<LogManager<E, P>>,
    /// The partitions that need a pass although their logs have not changed.
    woken: Mutex<BTreeSet<PartitionKey>>,
}

impl<E: Env, P: LogOwner<E>> Partitions<E, P> {
    pub(super) fn new(logs: &Arc<LogManager<E, P>>) -> Self {
        Self { logs: Arc::clone(logs), woken: Mutex::default() }
    }

    /// Makes the schedule look at a partition.
    pub(super) fn wake(&self, partition: &P) {
        self.woken.lock().insert(partition.key());
    }

    /// The partitions that were woken since the last call.
    pub(super) fn take_woken(&self) -> BTreeSet<PartitionKey> {
        std::mem::take(&mut self.woken.lock())
    }

    /// Reports a failed read of the local log, which may start a repair.
    pub(super) fn read_failed(&self, partition: &P, error: &ReadError) -> RemoteError {
        self.logs.failures.read_failed(partition.topic_partition(), error);
        RemoteError::retry(error.to_string())
    }
}

/// Runs `operation` under the log's lock, unless that is stalled.
pub(super) fn with_log<E: Env, R>(
    partition: &impl LogOwner<E>,
    operation: impl FnOnce(&mut Log<E>) -> R,
) -> Result<R, RemoteError> {
    partition.try_with(operation).ok_or_else(|| RemoteError::retry("its disk does not respond"))
}
