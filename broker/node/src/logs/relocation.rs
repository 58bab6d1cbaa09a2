//! The task that moves logs between the node's directories, one at a time (KIP-113).
//!
//! The copy is throttled to `replica.alter.log.dirs.io.max.bytes.per.second`. The rate doubles with each further round
//! that catches up with new appends, so that a move finishes however busy its partition is. A move is aborted if the disk
//! is full.

use std::sync::Arc;
use std::time::Duration;

use controller::config::broker_settings;
use env::Env;
use storage::{LogError, OffsetCheckpoint, Relocation};

use super::remove::Remains;
use super::{LogManager, LogOwner, create_files};
use crate::context::spawn_detached;

/// How often a throttled move checks whether it was cancelled or the rate has changed.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// Carries out the requested moves, until the node stops.
    pub(super) async fn move_logs(self: Arc<Self>) {
        loop {
            let Some((partition, to)) = self.next_move() else {
                self.dirs.move_due.notified().await;
                continue;
            };
            match self.move_log(&partition, to).await {
                Ok(()) | Err(LogError::NotLeader) => {}
                Err(LogError::Storage(error)) => {
                    tracing::warn!(partition = %partition.topic_partition(), %error,
                        "failed to move the log to another log directory; the move is cancelled");
                    self.failures.storage_failed(partition.topic_partition(), &error);
                    self.dirs.requested_dirs.lock().remove(&partition.key());
                }
            }
        }
    }

    /// The next log to move, and its destination. Drops the requests that are fulfilled or whose topic was deleted.
    fn next_move(&self) -> Option<(Arc<P>, usize)> {
        let image = self.metadata.image();
        let mut next = None;
        self.dirs.requested_dirs.lock().retain(|(topic_id, index), to| {
            let Some(partition) = self.table.by_id(*topic_id, *index) else {
                // The replica may be assigned to this broker later.
                return image.topic_by_id(*topic_id).is_some();
            };
            let is_elsewhere = partition.try_with(|log| self.dirs.containing(log).index) != Some(*to);
            if is_elsewhere {
                next.get_or_insert((partition, *to));
            }
            is_elsewhere
        });
        next
    }

    /// Moves a log, unless the move is cancelled meanwhile.
    async fn move_log(self: &Arc<Self>, partition: &Arc<P>, to: usize) -> Result<(), LogError> {
        super::responsive(&self.node.env, &**partition).await;
        let from = partition.with(|log| self.dirs.containing(log).index);
        let dir = &self.dirs.all[to];
        if from == to {
            // The log was stalled when it was chosen, so `next_move` could not see that it is
            // already there.
            return Ok(());
        }

        create_files(&self.node.env, partition).await?;
        let mut relocation = Relocation::begin(&**partition, partition.topic_partition(), &dir.log_dir).await;
        let caught_up = async {
            // The destination's checkpoints must list the log before the copy can replace it.
            // Otherwise a restart would find the log there without its offsets, and records before
            // its log start offset would reappear.
            for which in OffsetCheckpoint::ALL {
                self.try_checkpoint(dir, which, &[partition.key()]).await?;
            }
            let throttle = |size_bytes, round_count| {
                dir.log_dir.space().count_written(size_bytes);
                self.pace(partition, to, size_bytes, round_count)
            };
            relocation.catch_up(&**partition, throttle).await
        };

        let caught_up = caught_up.await;
        let logs = Arc::clone(self);
        let partition = Arc::clone(partition);
        spawn_detached(&self.node.env, "move-log", async move {
            let source = &logs.dirs.all[from].log_dir;
            let destination = &logs.dirs.all[to].log_dir;
            let may_finish = || logs.is_requested_in(&partition, to) && !logs.node.is_stopping();
            let finished = match caught_up {
                Ok(true) => relocation.finish(&*partition, source, destination, may_finish).await,
                other => other.map(|_| None),
            };

            match &finished {
                Ok(Some(old)) => {
                    tracing::info!(partition = %partition.topic_partition(), dir = %destination.path().display(),
                        "moved log to another log directory");
                    logs.dirs.report_due.notify_one();
                    // The old directory is renamed already. It can be deleted without a delay,
                    // because reads in progress have its files open.
                    let size_bytes = partition.with(|log| log.size_bytes());
                    logs.remove_later(
                        from,
                        old.clone(),
                        Remains::new(&logs.dirs.all[from], size_bytes, Duration::ZERO),
                    );
                }
                // The log has failed, and the copy may already have replaced it. Both stay on disk,
                // and the next start removes the one that is superseded.
                Err(LogError::Storage(error)) if !error.is_log_usable => {}
                _ => logs.remove_later(to, relocation.abort(&*partition), Arc::default()),
            }
            finished.map(drop)
        })
        .await
    }

    fn is_requested_in(&self, partition: &P, dir: usize) -> bool {
        self.dirs.requested_dirs.lock().get(&partition.key()) == Some(&dir)
    }

    /// Waits as long as the throttle requires for `size_bytes`. Returns whether the move is still requested, and its
    /// destination is not full.
    async fn pace(&self, partition: &P, to: usize, size_bytes: u64, round_count: u32) -> bool {
        let mut remaining_bytes = size_bytes as f64;
        while self.is_requested_in(partition, to) && !self.dirs.all[to].log_dir.space().is_full() {
            let rate = self
                .node
                .configs(&self.metadata.image())
                .broker_value(broker_settings::REPLICA_ALTER_LOG_DIRS_IO_MAX_BYTES_PER_SECOND);
            let bytes_per_second = rate.max(1) as f64 * f64::from(round_count).exp2();
            let seconds = remaining_bytes / bytes_per_second;
            let wait = Duration::from_secs_f64(seconds.min(CHECK_INTERVAL.as_secs_f64()));
            if !wait.is_zero() {
                self.node.env.sleep(wait).await;
            }
            if wait < CHECK_INTERVAL {
                return true;
            }

            remaining_bytes = (remaining_bytes - bytes_per_second * wait.as_secs_f64()).max(0.0);
        }
        false
    }
}
