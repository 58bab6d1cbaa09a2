//! The settings of tiered storage, and of a restore.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use env::Bucket;

/// A node's bucket, and how it is used.
#[derive(Clone, Debug)]
pub struct RemoteConfig {
    /// `ottla.remote.url`.
    pub bucket: Arc<dyn Bucket>,
    /// `ottla.remote.owner`.
    pub owner: String,
    /// `ottla.remote.takeover.generation`: the cluster takes over a bucket whose generation is lower.
    pub takeover_generation: u32,
    /// `ottla.remote.delete.delay.ms`: how long recovery points, deleted topics and truncated objects are kept.
    pub delete_delay: Duration,
    /// `ottla.remote.memory.bytes`, for downloads, uploads and cached indexes together.
    pub memory_bytes: usize,
    /// The size of a full object, if the memory allows it.
    pub object_bytes_max: usize,
    /// How many entries move from a head to a page at once.
    pub page_entry_count: usize,
    /// How long a request may be silent.
    pub request_timeout: Duration,
    /// How often the owner is read, and deleted topics are looked for.
    pub check_interval: Duration,
    /// How often a leader looks for objects that its head does not name.
    pub sweep_interval: Duration,
    /// `ottla.remote.backup.at.shutdown`.
    pub backs_up_at_shutdown: bool,
    /// `None` without `ottla.restore.point`.
    pub restore: Option<RestoreConfig>,
}

/// How a new cluster is restored from the bucket.
#[derive(Clone, Debug)]
pub struct RestoreConfig {
    /// `ottla.restore.point`.
    pub point: remote::PointChoice,
    /// `ottla.restore.takeover`.
    pub takes_over: bool,
    /// `ottla.restore.exact`: whether the records after the point are left out.
    pub is_exact: bool,
    /// `ottla.restore.until`: the time at which the restore ends. It replaces `point` and `is_exact`.
    pub until: Option<model::TimestampMs>,
    /// `ottla.restore.if.backup.exists`: without a backup the cluster starts empty, and with one it takes the bucket over
    /// once its owner is gone.
    pub is_conditional: bool,
    /// `ottla.restore.topics`; empty for all.
    pub topics: BTreeSet<String>,
    /// `ottla.restore.exclude.topics`.
    pub excluded_topics: BTreeSet<String>,
    /// `ottla.restore.brokers`; 0 for the point's highest replication factor.
    pub broker_count: usize,
}

impl RestoreConfig {
    /// Whether it is no drill.
    pub(crate) fn takes_bucket(&self) -> bool {
        self.takes_over || self.is_conditional
    }

    /// A drill with all topics.
    pub fn new(point: remote::PointChoice) -> Self {
        Self {
            point,
            takes_over: false,
            is_exact: false,
            until: None,
            is_conditional: false,
            topics: BTreeSet::new(),
            excluded_topics: BTreeSet::new(),
            broker_count: 0,
        }
    }
}

impl RemoteConfig {
    /// The defaults.
    pub fn new(bucket: Arc<dyn Bucket>) -> Self {
        Self {
            bucket,
            owner: String::new(),
            takeover_generation: 0,
            delete_delay: Duration::from_hours(24),
            memory_bytes: 128 << 20,
            object_bytes_max: 16 << 20,
            page_entry_count: 256,
            request_timeout: Duration::from_secs(30),
            check_interval: Duration::from_secs(60),
            sweep_interval: Duration::from_hours(24),
            backs_up_at_shutdown: false,
            restore: None,
        }
    }

    pub(crate) fn download_bytes(&self) -> usize {
        self.memory_bytes / 2
    }

    pub(crate) fn upload_bytes(&self) -> usize {
        self.memory_bytes / 8 * 3
    }

    pub(crate) fn cache_bytes(&self) -> usize {
        self.memory_bytes / 8
    }

    pub(crate) fn object_bytes(&self) -> u64 {
        self.object_bytes_max.min(self.upload_bytes() / 2) as u64
    }

    /// At most what a consumer fetches of one partition by default.
    pub(crate) fn block_bytes(&self) -> u64 {
        (self.object_bytes() / 4).clamp(1, 1 << 20)
    }
}
