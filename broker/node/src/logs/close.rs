//! Closing all logs at shutdown, and marking the directories as cleanly shut down.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use futures::StreamExt;
use storage::OffsetCheckpoint;

use super::checkpoints::select;
use super::{LogManager, LogOwner};

/// How many logs are closed at the same time.
const CLOSE_CONCURRENCY: usize = 8;
/// How long, and how often, to wait for the tasks that still hold a log or the directories.
const RELEASE_WAIT: Duration = Duration::from_millis(5);
const RELEASE_ATTEMPTS: usize = 40;

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// Closes all logs and writes their checkpoints, once nothing appends or opens logs. Returns whether all of it succeeded.
    pub(crate) async fn close(&self) -> bool {
        let mut is_clean = true;
        self.flusher.clear();
        let partitions = self.table.all();
        self.table.clear();
        let closing = futures::stream::iter(partitions).map(|partition| {
            let (env, log_dirs) = (self.node.env.clone(), &self.dirs);
            async move {
                storage::wait_for_file_io(&*partition).await;
                let (dirs, checkpoint) = partition
                    .with(|log| (log_dirs.checkpoint_dirs(log).collect::<Vec<_>>(), log.checkpoint()));
                let at = (partition.at().clone(), dirs);
                let mut partition = partition;
                // A request in progress may hold the partition a moment longer.
                for _ in 0..RELEASE_ATTEMPTS {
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
        let mut checkpoints = vec![Vec::new(); self.dirs.all.len()];
        for ((at, dirs), checkpoint, closed) in closed {
            // A log that was not closed keeps its offsets. Without them, deleted records would reappear at the next
            // start.
            let checkpoint = match closed {
                Some(Ok(checkpoint)) => checkpoint,
                Some(Err(error)) => {
                    tracing::error!(partition = %at, %error, "failed to close the log; the next start recovers all logs");
                    is_clean = false;
                    checkpoint
                }
                None => {
                    tracing::warn!(partition = %at,
                        "failed to close the log because it is still in use; the next start recovers all logs");
                    is_clean = false;
                    checkpoint
                }
            };
            dirs.into_iter().for_each(|dir| checkpoints[dir].push((at.clone(), checkpoint)));
        }
        for (dir, checkpoints) in self.dirs.all.iter().zip(&checkpoints) {
            for which in OffsetCheckpoint::ALL {
                let offsets = |_: &_| select(which, checkpoints.iter().cloned());
                is_clean &= self.write_checkpoint(dir, which, offsets).await.is_ok();
            }
        }
        for at in self.unopened.all() {
            tracing::warn!(partition = %at, "the log was never opened; the next start recovers all logs");
            is_clean = false;
        }
        is_clean
    }

    /// Writes the markers that let the next start skip recovery. Returns whether all were written.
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
