//! The background tasks of the log manager, and the short periodic ones: retention, `flush.ms` and producer expiry.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use env::Env;
use storage::OffsetCheckpoint;

use super::{LogManager, LogOwner};
use crate::raft::{ControllerChannel, MetadataLog};

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// Starts the background tasks.
    pub(crate) fn start(self: &Arc<Self>, raft: Arc<MetadataLog<E>>, channel: Arc<ControllerChannel<E>>) {
        let (node, config) = (&self.node, &self.node.config);
        node.spawn("flusher", Arc::clone(self).flush_loop());
        node.spawn("stalls", Arc::clone(self).report_stalls());
        node.spawn("directories", Arc::clone(self).report_directories(channel));
        if self.dirs.all.len() > 1 {
            node.spawn("move-logs", Arc::clone(self).move_logs());
        }
        node.spawn("retention", Arc::clone(self).retention_loop());
        if config.scrub_bytes_per_second > 0 {
            node.spawn("scrub", Arc::clone(self).scrub_loop());
        }
        if let Some(cleaner) = config.cleaner {
            node.spawn("cleaner", Arc::clone(self).clean_logs(raft, cleaner));
        }
        node.spawn_periodic("flush", config.flush_check_interval, self, |logs| async move {
            logs.flush_due().await
        });
        let expiry = config.producer_expiration_check_interval;
        node.spawn_periodic("producers", expiry, self, |logs| async move { logs.expire_producers() });
        for (which, interval) in [
            (OffsetCheckpoint::HighWatermark, config.high_watermark_checkpoint_interval),
            (OffsetCheckpoint::RecoveryPoint, config.recovery_point_checkpoint_interval),
            (OffsetCheckpoint::LogStart, config.log_start_checkpoint_interval),
        ] {
            // A task for each directory, so that a stalled one does not hold up the others.
            for index in 0..self.dirs.all.len() {
                node.spawn_periodic("checkpoint", interval, self, move |logs| async move {
                    logs.checkpoint_responsive(&logs.dirs.all[index], which).await
                });
            }
        }
    }

    async fn retention_loop(self: Arc<Self>) {
        let interval = self.node.config.retention_check_interval;
        loop {
            env::timeout(&self.node.env, interval, self.dirs.retention_due.notified()).await;
            self.apply_retention().await;
        }
    }

    /// Deletes the segments that exceed the retention time or size.
    async fn apply_retention(self: &Arc<Self>) {
        for partition in self.responsive_logs() {
            let now = self.node.env.wall_clock();
            match storage::delete_old_segments(&self.node.env, &*partition, now).await {
                Ok(removal) if removal.is_empty() => {}
                Ok(removal) => {
                    let delay = Duration::from_millis(removal.delay_ms.max(0) as u64);
                    let (logs, dir) = (Arc::clone(self), partition.with(|log| self.dirs.of(log).index));
                    self.node.spawn("remove-segments", async move {
                        logs.delay_deletion(dir, delay).await;
                        if let Err(error) = removal.purge(logs.node.env.disk()).await {
                            tracing::warn!(%error, "failed to delete expired segment files; retrying at the next start");
                        }
                    });
                }
                // Not reported if the topic has just been deleted.
                Err(error) => self.failures.read_failed(partition.at(), &error),
            }
        }
    }

    async fn flush_due(&self) {
        if !self.has_timed_flushes.load(Ordering::Relaxed) {
            return;
        }
        let (env, now) = (&self.node.env, self.node.env.wall_clock());
        for partition in self.table.all() {
            let end = partition.try_with(|log| log.is_flush_due(now).then(|| log.log_end_offset()));
            if let Some(end) = end.flatten() {
                // A slow flush goes on by itself. A failure is reported, and the next check tries again.
                env::timeout(env, self.node.config.flush_check_interval, self.flush(&partition, end)).await;
            }
        }
    }

    fn expire_producers(&self) {
        let now = self.node.env.wall_clock();
        for partition in self.table.all() {
            partition.try_with(|log| log.remove_expired_producers(now));
        }
    }
}
