//! What disks fail at. One that does not work stops the node, also where it has other log directories;
//! except that a full disk is waited out, and so is a lack of file handles. Damaged records are [mended](crate::mend).

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use env::Env;
use model::{Offset, TopicPartition, Uuid};
use parking_lot::Mutex;
use storage::{LogError, ReadError, StorageError};
use tokio::sync::{Notify, watch};

use crate::metrics::Metrics;
use crate::partition::Partition;

/// See the module. Whoever uses the disk tells it.
pub(crate) struct Failure {
    log_dirs: Vec<PathBuf>,
    metrics: Arc<Metrics>,
    /// How often the disk refused what it may take later.
    transient_count: AtomicU64,
    /// The first reason why the node must stop.
    reason: watch::Sender<Option<String>>,
    damaged: Mutex<BTreeSet<DamagedLog>>,
    /// There is another damaged log.
    pub(crate) damage: Notify,
}

/// A damaged segment of a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct DamagedLog {
    pub(crate) topic_id: Uuid,
    pub(crate) index: i32,
    /// The segment's base offset.
    pub(crate) segment: Offset,
}

impl Failure {
    pub(crate) fn new(log_dirs: Vec<PathBuf>, metrics: Arc<Metrics>) -> Self {
        let (damaged, damage) = Default::default();
        let reason = watch::Sender::new(None);
        Self { log_dirs, metrics, transient_count: AtomicU64::new(0), reason, damaged, damage }
    }

    /// The one place that turns a failed disk into an offline log directory.
    pub(crate) fn storage_failed(&self, at: &TopicPartition, error: &StorageError) {
        if error.is_transient() {
            let count = self.transient_count.fetch_add(1, Ordering::Relaxed) + 1;
            // Clients try again and again; ever fewer lines say so.
            if count.is_power_of_two() {
                tracing::warn!(partition = %at, %error, count, "the disk takes nothing now: clients are to try again");
            }
            return;
        }
        tracing::error!(partition = %at, %error, "log directory failed");
        self.metrics.offline_log_dirs.set(1);
        let dir = self.log_dirs.iter().find(|dir| error.path.starts_with(dir)).unwrap_or(&self.log_dirs[0]);
        self.fail(format!("log directory {} failed: {error}", dir.display()));
    }

    /// Takes note of why a log was not flushed; one whose topic is gone failed nobody.
    pub(crate) fn log_failed(&self, at: &TopicPartition, error: &LogError) {
        if let LogError::Storage(error) = error {
            self.storage_failed(at, error);
        }
    }

    /// Takes note of why a log could not be read.
    pub(crate) fn read_failed<E: Env>(&self, partition: &Partition<E>, error: &ReadError) {
        match error {
            ReadError::Storage(error) => self.storage_failed(&partition.at, error),
            ReadError::Corrupt { segment, .. } => {
                let (topic_id, index) = (partition.topic_id, partition.at.partition.0);
                // Clients try again and again.
                if self.damaged.lock().insert(DamagedLog { topic_id, index, segment: *segment }) {
                    tracing::error!(partition = %partition.at, %error, "read");
                    self.damage.notify_one();
                }
            }
            _ => {}
        }
    }

    /// Some damaged log that `is_wanted`.
    pub(crate) fn damaged_log(&self, is_wanted: impl Fn(&DamagedLog) -> bool) -> Option<DamagedLog> {
        self.damaged.lock().iter().find(|log| is_wanted(log)).copied()
    }

    /// A log is not damaged any more, or gone.
    pub(crate) fn mended(&self, log: DamagedLog) {
        self.damaged.lock().remove(&log);
    }

    /// Makes the node stop.
    pub(crate) fn fail(&self, reason: String) {
        self.reason.send_if_modified(|known| {
            let is_first = known.is_none();
            if is_first {
                *known = Some(reason);
            }
            is_first
        });
    }

    /// Ends with the reason once the node must stop.
    pub(crate) async fn failed(&self) -> String {
        let mut reason = self.reason.subscribe();
        // The guard must be gone before anything else is awaited: futures are to be `Send`.
        let reason = reason.wait_for(Option::is_some).await.ok().and_then(|reason| reason.clone());
        match reason {
            Some(reason) => reason,
            None => std::future::pending().await,
        }
    }
}
