//! The task that moves logs between the node's directories, one at a time (KIP-113).
//!
//! It copies `replica.alter.log.dirs.io.max.bytes.per.second` at most, and twice as much in each further round that it needs
//! for what was written meanwhile: a move ends however busy its partition is. One that fails for want of room is given up.

use std::sync::Arc;
use std::time::Duration;

use controller::config::ConfigValue;
use env::Env;
use storage::{LogError, OffsetCheckpoint, Relocation};

use super::{LogManager, LogOwner, create_files};
use crate::context::spawn_detached;

const RATE: &str = "replica.alter.log.dirs.io.max.bytes.per.second";
/// How often a move that waits looks whether it is still wanted, and how fast.
const LOOK_INTERVAL: Duration = Duration::from_secs(1);

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// Goes on until the node ends.
    pub(super) async fn move_logs(self: Arc<Self>) {
        loop {
            let Some((partition, to)) = self.next_move() else {
                self.dirs.move_due.notified().await;
                continue;
            };
            match self.move_log(&partition, to).await {
                Ok(()) | Err(LogError::NotLeader) => {}
                Err(LogError::Storage(error)) => {
                    tracing::warn!(partition = %partition.at(), %error, "the log stays in its directory");
                    self.failures.storage_failed(partition.at(), &error);
                    self.dirs.wanted.lock().remove(&partition.key());
                }
            }
        }
    }

    /// A log that shall be in another directory, and that one. What is asked for in vain, or no longer, is forgotten.
    fn next_move(&self) -> Option<(Arc<P>, usize)> {
        let (image, mut next) = (self.metadata.image(), None);
        self.dirs.wanted.lock().retain(|(topic_id, index), to| {
            let Some(partition) = self.table.by_id(*topic_id, *index) else {
                // A replica may come.
                return image.topic_by_id(*topic_id).is_some();
            };
            let is_elsewhere = partition.with(|log| self.dirs.of(log).index) != *to;
            if is_elsewhere {
                next.get_or_insert((partition, *to));
            }
            is_elsewhere
        });
        next
    }

    /// Moves a log, as long as that is wanted.
    async fn move_log(self: &Arc<Self>, partition: &Arc<P>, to: usize) -> Result<(), LogError> {
        let (from, dir) = (partition.with(|log| self.dirs.of(log).index), &self.dirs.all[to]);
        create_files(&self.node.env, partition).await?;
        let mut relocation = Relocation::begin(&**partition, partition.at(), &dir.log_dir).await;
        let caught_up = async {
            for which in OffsetCheckpoint::ALL {
                self.try_checkpoint(dir, which).await?;
            }
            let goes_on = |size_bytes, round_count| self.pace(partition, to, size_bytes, round_count);
            relocation.catch_up(&**partition, goes_on).await
        };
        let caught_up = caught_up.await;
        let (logs, partition) = (Arc::clone(self), Arc::clone(partition));
        spawn_detached(&self.node.env, "move-log", async move {
            let dirs = (&logs.dirs.all[from].log_dir, &logs.dirs.all[to].log_dir);
            let may = || logs.is_wanted_in(&partition, to) && !logs.node.is_stopping();
            let finished = match caught_up {
                Ok(true) => relocation.finish(&*partition, dirs, may).await,
                other => other.map(|_| None),
            };
            match &finished {
                Ok(Some(old)) => {
                    tracing::info!(partition = %partition.at(), dir = %dirs.1.path().display(), "moved log");
                    logs.dirs.report_due.notify_one();
                    // Who still reads it has its files open.
                    logs.remove_later(from, old.clone(), Duration::ZERO);
                }
                // Whatever is there, the next start sorts out.
                Err(LogError::Storage(error)) if !error.is_log_usable => {}
                _ => logs.remove_later(to, relocation.give_up(&*partition), Duration::ZERO),
            }
            finished.map(drop)
        })
        .await
    }

    fn is_wanted_in(&self, partition: &P, dir: usize) -> bool {
        self.dirs.wanted.lock().get(&partition.key()) == Some(&dir)
    }

    /// Waits as long as it may take to copy so much; whether the log shall still go there.
    async fn pace(&self, partition: &P, to: usize, size_bytes: u64, round_count: u32) -> bool {
        let mut left_bytes = size_bytes as f64;
        while self.is_wanted_in(partition, to) {
            let bytes_per_second = match self.node.configs(&self.metadata.image()).effective_broker(RATE) {
                Some(ConfigValue::Long(rate)) => rate.max(1) as f64 * f64::from(round_count).exp2(),
                _ => f64::MAX,
            };
            let seconds = left_bytes / bytes_per_second;
            let wait = Duration::from_secs_f64(seconds.min(LOOK_INTERVAL.as_secs_f64()));
            if !wait.is_zero() {
                self.node.env.sleep(wait).await;
            }
            if wait < LOOK_INTERVAL {
                return true;
            }
            left_bytes = (left_bytes - bytes_per_second * wait.as_secs_f64()).max(0.0);
        }
        false
    }
}
