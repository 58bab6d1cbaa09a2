//! What all parts of this layer share: the node, its metadata and its partitions.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use controller::config::{BrokerSetting, SettingValue};
use env::Env;
use image::BackupKey;
use model::{Instant, TimestampMs};
use parking_lot::Mutex;
use remote::BackupClock;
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
    pub(super) clock: Mutex<Option<ClockReading>>,
}

/// The cluster's clock as this broker has last read it.
pub(super) struct ClockReading {
    clock: BackupClock,
    read_at: Instant,
    /// Whether it goes back to the metadata, and not only to this broker's wall clock.
    is_from_metadata: bool,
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

    /// The cluster's clock, advanced by the time since this broker has got it from the metadata.
    pub(crate) fn clock(&self) -> BackupClock {
        let image = self.metadata.image();
        let now = self.node.env.now();
        let wall_clock = self.node.env.wall_clock();
        let delay_ms = i64::try_from(self.delete_delay().as_millis()).unwrap_or(i64::MAX);

        // A cluster of 0.4.0 has no clock, but the time of its newest point.
        let stored = image.backup_value(BackupKey::Clock);
        let stored = stored
            .or_else(|| image.backup_value(BackupKey::PointTime).map(TimestampMs).map(BackupClock::new));

        let mut reading = self.clock.lock();
        let first =
            ClockReading { clock: BackupClock::new(wall_clock), read_at: now, is_from_metadata: false };
        let reading = reading.get_or_insert(first);

        // Whole milliseconds, so that frequent readings lose no time.
        let elapsed_ms = now.saturating_since(reading.read_at).as_millis() as u64;
        reading.read_at = reading.read_at + Duration::from_millis(elapsed_ms);
        reading.clock = reading.clock.advanced(elapsed_ms as i64, wall_clock, delay_ms);

        if let Some(stored) = stored
            && (!reading.is_from_metadata || stored.time > reading.clock.time)
        {
            *reading = ClockReading { clock: stored, read_at: now, is_from_metadata: true };
        }
        reading.clock
    }

    /// The time with which a stored one is compared before anything is deleted. No wrong wall clock makes it too late.
    pub(crate) fn expiry_time(&self) -> TimestampMs {
        mistakes::inject!(ExpiryTrustsTheWallClock => return self.node.env.wall_clock());
        self.clock().time.min(self.node.env.wall_clock())
    }

    /// The time to store as the start of a delay. No wrong wall clock makes it too early.
    pub(crate) fn timestamp(&self) -> TimestampMs {
        self.clock().time.max(self.node.env.wall_clock())
    }

    /// When the deletion delay that begins at `start` ends.
    pub(super) fn end_of_delay(&self, start: TimestampMs) -> TimestampMs {
        let delay_ms = i64::try_from(self.delete_delay().as_millis()).unwrap_or(i64::MAX);
        TimestampMs(start.0.saturating_add(delay_ms))
    }

    /// Whether the deletion delay has passed since then.
    pub(crate) fn has_delay_passed(&self, since: TimestampMs) -> bool {
        self.expiry_time().max(since) >= self.end_of_delay(since)
    }

    /// When an administrator last deleted points.
    pub(crate) fn erased_time(&self) -> Option<TimestampMs> {
        self.metadata.image().backup_value(BackupKey::ErasedTime).map(TimestampMs)
    }

    /// That time, until all that only those points have kept has left the bucket.
    pub(crate) fn running_erasure(&self) -> Option<TimestampMs> {
        let image = self.metadata.image();
        let ended = image
            .backup_text(BackupKey::ErasureEnd.name())
            .and_then(|text| text.lines().next()?.parse().ok());
        self.erased_time().filter(|erased| Some(erased.0) != ended)
    }

    /// How often a partition is swept whose points may have released objects.
    pub(crate) fn release_interval(&self) -> Duration {
        (self.delete_delay().min(self.config.sweep_interval) / 2).max(self.config.check_interval)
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
