//! The task that cleans compacted logs, one at a time and the dirtiest first.
//!
//! When no log is dirty enough, it checks again every `log.cleaner.backoff.ms`, without reading files or holding memory.
//! A log that cannot be cleaned keeps all its records, and is retried after an hour.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::{Instant, Offset, Uuid};
use storage::{CleanerConfig, OffsetCheckpoint, ReadError};

use super::{LogManager, LogOwner};
use crate::raft::MetadataLog;

/// More frequent checks would find nothing new and keep a CPU busy.
const CHECK_INTERVAL_MIN: Duration = Duration::from_millis(10);

/// The backoff for a log that could not be cleaned.
const RETRY_BACKOFF: Duration = Duration::from_secs(3600);

/// The backoff for a log whose cleaned segment did not fit on the disk.
const DISK_FULL_BACKOFF: Duration = Duration::from_secs(10);

/// The logs that could not be cleaned, by topic id and partition, and the end of their backoff.
type Uncleanable = BTreeMap<(Uuid, i32), Instant>;

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    pub(super) async fn clean_logs(self: Arc<Self>, raft: Arc<MetadataLog<E>>, config: CleanerConfig) {
        let mut uncleanable = Uncleanable::new();
        loop {
            self.node.env.sleep(self.node.config.cleaner_interval.max(CHECK_INTERVAL_MIN)).await;
            uncleanable.retain(|_, until| *until > self.node.env.now());
            while let Some(partition) = self.dirtiest_log(&uncleanable).await {
                let replicated_end = replicated_end(&raft, &*partition);
                match storage::clean(&self.node.env, &*partition, &config, replicated_end).await {
                    Ok(true) => self.checkpoint(OffsetCheckpoint::Cleaner).await,
                    // The log has changed or was deleted meanwhile.
                    Ok(false) | Err(ReadError::NotLeader) => break,
                    // Another log may fit, and free the space for this one.
                    Err(ReadError::Storage(error)) if error.is_transient() && error.is_disk_full() => {
                        tracing::warn!(partition = %partition.at(), %error,
                            "failed to compact the log for lack of disk space; it keeps all its records, retrying later");
                        uncleanable.insert(partition.key(), self.node.env.now() + DISK_FULL_BACKOFF);
                    }
                    Err(ReadError::Storage(error)) => {
                        self.failures.storage_failed(partition.at(), &error);
                        break;
                    }
                    Err(error) => {
                        tracing::error!(partition = %partition.at(), %error,
                            "failed to compact the log; it keeps all its records, retrying in an hour");
                        self.failures.read_failed(partition.at(), &error);
                        uncleanable.insert(partition.key(), self.node.env.now() + RETRY_BACKOFF);
                    }
                }
            }
        }
    }

    /// The log with the largest dirty ratio, among those that are due for cleaning and are not being moved.
    async fn dirtiest_log(&self, uncleanable: &Uncleanable) -> Option<Arc<P>> {
        let now = self.node.env.wall_clock();
        let mut dirtiest = None;
        let mut ratio_max = 0.0;
        for partition in self.responsive_logs() {
            let is_cleanable =
                partition.with(|log| log.config().cleanup_policy.compact && log.future().is_none());
            if !is_cleanable || uncleanable.contains_key(&partition.key()) {
                continue;
            }
            match storage::dirtiness(&*partition, now).await {
                Ok(Some(dirt)) if dirt.is_due && dirt.ratio > ratio_max => {
                    ratio_max = dirt.ratio;
                    dirtiest = Some(partition);
                }
                Ok(_) => {}
                Err(error) => self.failures.read_failed(partition.at(), &error),
            }
        }
        dirtiest
    }
}

/// The offset up to which all replicas of a partition are known to have its records. Leader and followers clean their logs
/// independently and any of them may lead next, so each decides this from the metadata.
fn replicated_end<E: Env>(raft: &MetadataLog<E>, partition: &impl LogOwner<E>) -> Offset {
    // Read first: the high watermark passes a replica only after the metadata has removed it from the ISR.
    let high_watermark = partition.with(|log| log.high_watermark());
    let Some(image) = raft.current_image() else { return Offset(0) };
    let topic = image.topic_by_id(partition.key().0);
    let registration = topic.and_then(|topic| topic.partitions.get(&partition.at().partition));
    match registration.is_some_and(|it| it.replicas.iter().all(|replica| it.isr.contains(replica))) {
        true => high_watermark,
        false => Offset(0),
    }
}
