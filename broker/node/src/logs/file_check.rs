//! The task that finds lost segment files before a read or a restart does, while the deleted file may still be open.

use std::sync::Arc;

use env::Env;

use super::stalls::LOG_WAIT_MAX;
use super::{LogManager, LogOwner};

/// How many partition directories are listed in each retention check interval.
const CHECKED_LOG_COUNT_MAX: usize = 100;

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// Checks the files of some logs in each interval, and of all logs in turn.
    pub(super) async fn file_check_loop(self: Arc<Self>) {
        let env = &self.node.env;
        let mut unchecked = Vec::new();
        loop {
            env.sleep(self.node.config.retention_check_interval).await;
            if unchecked.is_empty() {
                unchecked.extend(self.table.all().iter().map(|partition| partition.key()));
            }

            let due = unchecked.split_off(unchecked.len().saturating_sub(CHECKED_LOG_COUNT_MAX));
            for (topic_id, index) in due {
                if let Some(partition) = self.table.by_id(topic_id, index) {
                    env::timeout(env, LOG_WAIT_MAX, self.check_files(&partition)).await;
                }
            }
        }
    }

    async fn check_files(&self, partition: &Arc<P>) {
        if partition.try_with(|log| log.has_files()) != Some(true) {
            return;
        }

        match storage::segments_without_files(&**partition).await {
            Ok(segments) => self.failures.queue_lost_segments(partition.topic_partition(), segments),
            Err(error) => self.failures.storage_failed(partition.topic_partition(), &error),
        }

        // The segment list can lack segments after an upgrade, a roll by retention, or a full disk.
        // A flush adds them.
        if partition.try_with(|log| log.has_unlisted_segments()) == Some(true) {
            self.flush_soon(partition);
        }
    }
}
