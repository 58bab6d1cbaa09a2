//! What a node does now and then, and the order in which it stops.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use futures::StreamExt;
use model::TopicPartition;
use storage::{Log, LogAccess, LogCheckpoint, OffsetCheckpoint, StorageError};

use crate::broker::Broker;
use crate::logs::checkpoints::Offsets;
use crate::logs::directories::Directory;
use crate::replicas::assignment::open_again;

/// How many logs are closed at the same time.
const CLOSE_CONCURRENCY: usize = 8;
/// How often it is tried to open the logs, and to checkpoint the cuts, that there was no room for.
const TRY_AGAIN_INTERVAL: Duration = Duration::from_secs(1);
/// How long the metadata log may take to say that this node leaves: it may wait for room on a full disk.
const LEAVE_LIMIT: Duration = Duration::from_secs(10);
/// How long the parts that hold a partition's log may take to let go of it.
const RELEASE_WAIT: Duration = Duration::from_millis(5);
const RELEASE_WAIT_COUNT_MAX: usize = 40;

impl<E: Env> Broker<E> {
    pub(crate) fn start_housekeeping(self: &Arc<Self>) {
        let config = &self.config;
        self.spawn("group-deadlines", Arc::clone(&self.groups).run_deadlines());
        self.spawn("flusher", Arc::clone(&self.flusher).run(Arc::clone(self)));
        self.spawn("in-sync", Arc::clone(self).keep_in_sync());
        self.spawn("longest-log", Arc::clone(self).find_longest_logs());
        self.spawn("heartbeat", Arc::clone(self).keep_in_touch());
        self.spawn("directories", Arc::clone(self).report_directories());
        if self.log_dirs.all.len() > 1 {
            self.spawn("move-logs", Arc::clone(self).move_logs());
        }
        self.every("retention", config.retention_check_interval, |broker| async move {
            broker.apply_retention().await;
        });
        self.spawn("mend-logs", Arc::clone(self).mend_logs());
        if config.log_check_bytes_per_second > 0 {
            self.spawn("check-logs", Arc::clone(self).check_logs());
        }
        if let Some(cleaner) = config.cleaner {
            self.spawn("cleaner", Arc::clone(self).clean_logs(cleaner));
        }
        self.every("flush", config.flush_check_interval, |broker| async move { broker.flush_due().await });
        self.every("try-again", TRY_AGAIN_INTERVAL, |broker| async move {
            open_again(&broker).await;
            broker.checkpoint_waiting_cuts().await;
        });
        let expiry = config.producer_expiration_check_interval;
        self.every("producers", expiry, |broker| async move { broker.expire_producers() });
        let checkpoints = [
            (OffsetCheckpoint::HighWatermark, config.high_watermark_checkpoint_interval),
            (OffsetCheckpoint::RecoveryPoint, config.recovery_point_checkpoint_interval),
            (OffsetCheckpoint::LogStart, config.log_start_checkpoint_interval),
        ];
        for (which, interval) in checkpoints {
            let broker = Arc::clone(self);
            self.spawn("checkpoint", async move {
                loop {
                    broker.env.sleep(interval).await;
                    broker.checkpoint(which).await;
                }
            });
        }
    }

    fn every<F: Future<Output = ()> + Send + 'static>(
        self: &Arc<Self>,
        name: &'static str,
        interval: Duration,
        act: impl Fn(Arc<Self>) -> F + Send + 'static,
    ) {
        let broker = Arc::clone(self);
        self.spawn(name, async move {
            loop {
                broker.env.sleep(interval).await;
                act(Arc::clone(&broker)).await;
            }
        });
    }

    /// Removes segments that are too old or too many.
    async fn apply_retention(&self) {
        for partition in self.partitions.all() {
            let now = self.env.wall_clock();
            match storage::delete_old_segments(&self.env, &*partition, now).await {
                Ok(removal) if removal.is_empty() => {}
                Ok(removal) => {
                    let delay = Duration::from_millis(removal.delay_ms.max(0) as u64);
                    let env = self.env.clone();
                    self.spawn("remove-segments", async move {
                        env.sleep(delay).await;
                        if let Err(error) = removal.purge(env.disk()).await {
                            tracing::warn!(%error, "remove old segments; tried again at the next start");
                        }
                    });
                }
                // None, where its topic was deleted a moment ago.
                Err(error) => self.failure.read_failed(&partition, &error),
            }
        }
    }

    async fn flush_due(&self) {
        let now = self.env.wall_clock();
        for partition in self.partitions.all() {
            let end = partition.with(|log| log.is_flush_due(now).then(|| log.log_end_offset()));
            if let Some(end) = end
                && let Err(error) = partition.flush(&self.env, end).await
            {
                self.log_failed(&partition.at, &error);
            }
        }
    }

    fn expire_producers(&self) {
        let now = self.env.wall_clock();
        for partition in self.partitions.all() {
            partition.with(|log| log.remove_expired_producers(now));
        }
    }

    /// Writes what the logs say now, in all directories.
    pub(crate) async fn checkpoint(&self, which: OffsetCheckpoint) {
        for dir in &self.log_dirs.all {
            // It is in the log, and the next time may be better.
            let _ = self.try_checkpoint(dir, which).await;
        }
    }

    /// The same in one, for who cannot do without.
    pub(crate) async fn try_checkpoint(
        &self,
        dir: &Directory<E>,
        which: OffsetCheckpoint,
    ) -> Result<(), StorageError> {
        let offsets = || {
            let here = self.partitions.all().into_iter().filter_map(|partition| {
                let is_here = |log: &Log<E>| self.log_dirs.naming(log).any(|index| index == dir.index);
                let checkpoint = partition.with(|log| is_here(log).then(|| log.checkpoint()))?;
                Some((partition.at.clone(), checkpoint))
            });
            select(which, here)
        };
        self.write_checkpoint(dir, which, offsets).await
    }

    async fn write_checkpoint(
        &self,
        dir: &Directory<E>,
        which: OffsetCheckpoint,
        offsets: impl FnOnce() -> Offsets,
    ) -> Result<(), StorageError> {
        let with_unopened = |written: &Offsets| {
            // Before the partitions: one that is opened in between is listed there before it is taken out here.
            let unopened = self.unopened.all().into_iter();
            let mut kept: Offsets =
                unopened.filter_map(|at| written.get(&at).map(|offset| (at, *offset))).collect();
            kept.extend(offsets());
            kept
        };
        let written = dir.checkpoints.write(&dir.log_dir, which, with_unopened).await;
        written.inspect_err(|error| tracing::warn!(file = which.file_name(), %error, "write checkpoint"))
    }

    /// Leaves the cluster and closes all logs. Whether everything could be closed.
    pub(crate) async fn stop(self: Arc<Self>) -> bool {
        let mut is_clean = match env::timeout(&self.env, LEAVE_LIMIT, self.leave()).await {
            Some(Ok(())) => true,
            Some(Err(error)) if error.is_absence() => {
                tracing::info!(%error, "stop without leaving the cluster: there is nobody to ask, as when all nodes stop");
                true
            }
            Some(Err(error)) => {
                tracing::warn!(%error, "leave the cluster");
                false
            }
            None => {
                tracing::warn!(limit = ?LEAVE_LIMIT, "leave the cluster: the metadata log takes nothing");
                false
            }
        };
        self.groups.resign().await;
        self.end_tasks();
        // Logs that are being opened are closed too.
        drop(self.unopened.hold().await);
        self.flusher.clear();
        self.followers.clear();
        drop(self.waiting_cuts.take());
        let partitions = self.partitions.all();
        self.partitions.clear();
        let closing = futures::stream::iter(partitions).map(|partition| {
            let (env, log_dirs) = (self.env.clone(), &self.log_dirs);
            async move {
                partition.resign();
                storage::settled(&*partition).await;
                let (dirs, checkpoint) =
                    partition.with(|log| (log_dirs.naming(log).collect::<Vec<_>>(), log.checkpoint()));
                let at = (partition.at.clone(), dirs);
                let mut partition = partition;
                // A request that is being answered may hold it a moment longer.
                for _ in 0..RELEASE_WAIT_COUNT_MAX {
                    match Arc::try_unwrap(partition) {
                        Ok(partition) => return (at, checkpoint, Some(partition.into_log().close().await)),
                        Err(held) => partition = held,
                    }
                    env.sleep(RELEASE_WAIT).await;
                }
                (at, checkpoint, None)
            }
        });
        let closed: Vec<_> = closing.buffer_unordered(CLOSE_CONCURRENCY).collect().await;
        let mut checkpoints = vec![Vec::new(); self.log_dirs.all.len()];
        for ((at, dirs), checkpoint, closed) in closed {
            // One that was not closed keeps what it had: without it, the next start would find deleted records again.
            let checkpoint = match closed {
                Some(Ok(checkpoint)) => checkpoint,
                Some(Err(error)) => {
                    tracing::error!(partition = %at, %error, "close log");
                    is_clean = false;
                    checkpoint
                }
                None => {
                    tracing::warn!(partition = %at, "log is still in use");
                    is_clean = false;
                    checkpoint
                }
            };
            dirs.into_iter().for_each(|dir| checkpoints[dir].push((at.clone(), checkpoint)));
        }
        for (dir, checkpoints) in self.log_dirs.all.iter().zip(&checkpoints) {
            for which in OffsetCheckpoint::ALL {
                let offsets = || select(which, checkpoints.iter().cloned());
                is_clean &= self.write_checkpoint(dir, which, offsets).await.is_ok();
            }
        }
        for at in self.unopened.all() {
            tracing::warn!(partition = %at, "the log was never opened; the next start recovers all logs");
            is_clean = false;
        }
        self.metadata.stop();
        if let Err(error) = self.metadata.close().await {
            tracing::error!(%error, "close metadata log");
            is_clean = false;
        }
        for dir in &self.log_dirs.all {
            if is_clean && let Err(error) = dir.log_dir.write_clean_shutdown(self.epoch()).await {
                tracing::error!(%error, "mark the clean shutdown");
                is_clean = false;
            }
        }
        // What still holds the node holds the locks of its directories.
        for _ in 0..RELEASE_WAIT_COUNT_MAX {
            if Arc::strong_count(&self) == 1 {
                break;
            }
            self.env.sleep(RELEASE_WAIT).await;
        }
        is_clean
    }
}

fn select(which: OffsetCheckpoint, logs: impl Iterator<Item = (TopicPartition, LogCheckpoint)>) -> Offsets {
    let offsets = logs.filter_map(|(at, checkpoint)| {
        let offset = match which {
            OffsetCheckpoint::HighWatermark => checkpoint.high_watermark,
            OffsetCheckpoint::RecoveryPoint => checkpoint.recovery_point,
            OffsetCheckpoint::LogStart => checkpoint.log_start_offset,
            OffsetCheckpoint::Cleaner => checkpoint.first_dirty_offset,
        };
        // As Kafka: a log that starts at 0 needs no entry, nor does one that was never cleaned.
        let is_sparse = matches!(which, OffsetCheckpoint::LogStart | OffsetCheckpoint::Cleaner);
        (!is_sparse || offset.0 > 0).then_some((at, offset))
    });
    offsets.collect()
}
