//! Closing all logs at shutdown, and marking the directories as cleanly shut down.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use env::Env;
use futures::StreamExt;
use model::TopicPartition;
use storage::LogCheckpoint;

use super::{LogManager, LogOwner, is_directory_stalled};

/// How many logs are closed at the same time.
const CLOSE_CONCURRENCY: usize = 8;
/// How long, and how often, to wait for the tasks that still hold a log or the directories.
const RELEASE_WAIT: Duration = Duration::from_millis(5);
const RELEASE_ATTEMPTS: usize = 40;
/// How long to wait for a log's running disk calls.
const STALL_WAIT_MAX: Duration = Duration::from_secs(5);

/// The last offsets of a log, and the indexes of the directories whose checkpoints list it.
struct Closed {
    topic_partition: TopicPartition,
    dirs: Vec<usize>,
    checkpoint: LogCheckpoint,
    is_clean: bool,
}

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// Closes all logs and writes their checkpoints, once nothing appends or opens logs. Returns whether all of it succeeded.
    pub(crate) async fn close(&self) -> bool {
        self.flusher.clear();
        let partitions = self.table.all();
        self.table.clear();

        let count = partitions.len();
        let has_stalled = AtomicBool::new(false);
        let closing =
            futures::stream::iter(partitions).map(|partition| self.close_log(partition, &has_stalled));
        let closed: Vec<_> = closing.buffer_unordered(CLOSE_CONCURRENCY).collect().await;
        let closed: Vec<Closed> = closed.into_iter().flatten().collect();

        let mut is_clean = closed.len() == count && closed.iter().all(|log| log.is_clean);
        for dir in &self.dirs.all {
            let entries: Vec<_> = closed
                .iter()
                .map(|log| (&log.topic_partition, log.dirs.contains(&dir.index).then_some(log.checkpoint)))
                .collect();
            let writing = dir.checkpoints.write_last(&dir.log_dir, &entries);
            is_clean &= if has_stalled.load(Ordering::Relaxed) {
                env::timeout(&self.node.env, STALL_WAIT_MAX, writing).await.unwrap_or(false)
            } else {
                writing.await
            };
        }

        for topic_partition in self.unopened.all() {
            tracing::warn!(partition = %topic_partition, "the log was never opened; the next start recovers all logs");
            is_clean = false;
        }
        is_clean
    }

    /// Closes one log. Returns `None` for a stalled log, which keeps its last checkpoint. After the
    /// first such log, the others get only a short wait, or a failed disk would delay the shutdown
    /// by `STALL_WAIT_MAX` for each of its logs.
    async fn close_log(&self, mut partition: Arc<P>, has_stalled: &AtomicBool) -> Option<Closed> {
        let env = &self.node.env;
        let topic_partition = partition.topic_partition().clone();
        let ready = async {
            while partition.try_with(|log| is_directory_stalled(log)) != Some(false) {
                env.sleep(RELEASE_WAIT).await;
            }
            storage::wait_for_file_io(&*partition).await;
        };

        let limit = if has_stalled.load(Ordering::Relaxed) { RELEASE_WAIT } else { STALL_WAIT_MAX };
        if env::timeout(env, limit, ready).await.is_none() {
            has_stalled.store(true, Ordering::Relaxed);
            tracing::warn!(partition = %topic_partition,
                "failed to close the log because its disk does not respond; the next start recovers all logs");
            return None;
        }

        // A log that is not closed keeps these offsets. Without them, deleted records would reappear at the next start.
        let (dirs, checkpoint) =
            partition.with(|log| (self.dirs.checkpoint_dirs(log).collect(), log.checkpoint()));
        let unclosed = Closed { topic_partition, dirs, checkpoint, is_clean: false };

        // A request in progress may hold the partition a moment longer.
        for _ in 0..RELEASE_ATTEMPTS {
            partition = match Arc::try_unwrap(partition) {
                Ok(partition) => match partition.into_log().close().await {
                    Ok(checkpoint) => return Some(Closed { checkpoint, is_clean: true, ..unclosed }),
                    Err(error) => {
                        tracing::error!(partition = %unclosed.topic_partition, %error,
                            "failed to close the log; the next start recovers all logs");
                        return Some(unclosed);
                    }
                },
                Err(held) => held,
            };
            env.sleep(RELEASE_WAIT).await;
        }

        tracing::warn!(partition = %unclosed.topic_partition,
            "failed to close the log because it is still in use; the next start recovers all logs");
        Some(unclosed)
    }

    /// Writes the markers that let the next start skip recovery. Returns whether all were written.
    ///
    /// Call this only after [`LogManager::close`] has succeeded. With a marker beside an unflushed
    /// log, a power loss would go unnoticed: the next start would not recover the log, and the
    /// controller would still count on all of its records.
    pub(crate) async fn mark_clean_shutdown(&self) -> bool {
        for dir in &self.dirs.all {
            if let Err(error) = dir.log_dir.write_clean_shutdown(self.node.epoch()).await {
                tracing::error!(%error, "failed to write the clean shutdown marker; the next start recovers all logs");
                return false;
            }
        }
        true
    }

    /// Waits briefly for the last tasks that hold the manager, and with it the locks of the directories.
    pub(crate) async fn release(self: Arc<Self>) {
        for _ in 0..RELEASE_ATTEMPTS {
            if Arc::strong_count(&self) == 1 {
                break;
            }
            self.node.env.sleep(RELEASE_WAIT).await;
        }
    }
}
