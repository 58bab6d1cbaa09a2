//! The task that applies retention to the logs that have changed, or whose oldest segment may have expired.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::TimestampMs;
use storage::OffsetCheckpoint;

use super::changes::Visits;
use super::stalls::LOG_WAIT_MAX;
use super::{LogManager, LogOwner};
use crate::context::Turn;

/// A log that waits for an expiry is visited at least this often, so that a deleted one is forgotten.
const VISIT_INTERVAL_MS_MAX: i64 = 24 * 3_600_000;

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    pub(super) async fn retention_loop(self: Arc<Self>) {
        let env = &self.node.env;
        let interval = self.node.config.retention_check_interval;
        let mut visits = Visits::default();
        let mut turn = Turn::default();
        let mut delay = self.node.config.first_retention_delay;
        loop {
            if env::timeout(env, delay.take().unwrap_or(interval), self.dirs.retention_due.notified())
                .await
                .is_some()
            {
                // Disk space is low. Retention may then delete more, even from logs that have not
                // changed.
                visits.repeat_all();
            }
            let now = env.wall_clock();
            for key in visits.take_due(&self.changed, now) {
                turn.step().await;
                let Some(partition) = self.table.by_id(key.0, key.1) else { continue };
                let is_applied = match partition.try_with(|log| log.has_files()) {
                    Some(true) => {
                        let applying = Arc::clone(&self).apply_retention(Arc::clone(&partition));
                        let applying = self.node.spawn_with_output("retention", applying);
                        env::timeout(env, LOG_WAIT_MAX, applying).await == Some(true)
                    }
                    Some(false) => continue,
                    None => false,
                };

                match partition.try_with(|log| log.earliest_expiry()).filter(|_| is_applied) {
                    Some(Some(time)) => {
                        visits.repeat_at(key, time.min(TimestampMs(now.0 + VISIT_INTERVAL_MS_MAX)))
                    }
                    Some(None) => {}
                    None => visits.repeat(key),
                }
            }
        }
    }

    /// Deletes the segments that exceed the retention time or size. Returns `false` if that must be tried again.
    pub(crate) async fn apply_retention(self: Arc<Self>, partition: Arc<P>) -> bool {
        let checkpoint = async {
            // A restart cannot infer the start of a tiered log from its first local segment, and
            // any topic may be tiered by then. So the new log start offset is checkpointed before
            // the files are renamed. A failure is ignored, because on a full disk only this
            // deletion frees the space for the checkpoint.
            if self.node.config.remote.is_some() {
                let dir = &self.dirs.all[partition.with(|log| self.dirs.containing(log).index)];
                let _ = self.try_checkpoint(dir, OffsetCheckpoint::LogStart, &[partition.key()]).await;
            }
        };
        let env = &self.node.env;
        match storage::delete_old_segments_after(env, &*partition, env.wall_clock(), checkpoint).await {
            Ok(removal) if removal.is_empty() => !removal.is_postponed,
            Ok(removal) => {
                let delay = Duration::from_millis(removal.delay_ms.max(0) as u64);
                let logs = Arc::clone(&self);
                let dir = partition.with(|log| self.dirs.containing(log).index);
                self.node.spawn("remove-segments", async move {
                    let _deleting = logs.delay_deletion(dir, delay).await;
                    if let Err(error) = removal.purge(logs.node.env.disk()).await {
                        tracing::warn!(%error, "failed to delete expired segment files; retrying at the next start");
                    }
                });
                true
            }
            Err(error) => {
                // `read_failed` ignores the error of a log whose topic has just been deleted.
                self.failures.read_failed(partition.topic_partition(), &error);
                false
            }
        }
    }
}
