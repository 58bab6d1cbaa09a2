//! Removing logs: those of deleted topics and reassigned replicas, and strays found at startup.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::TopicPartition;
use storage::{LogDir, PartitionDir, PartitionDirState, RetireError, StorageError, read_partition_metadata};

use super::{Directory, LogManager, LogOwner};

/// Deletes the unopened log of a topic that was deleted while this node was down.
pub(super) async fn delete_now<E: Env>(log_dir: &LogDir<E>, at: &TopicPartition) -> Result<(), StorageError> {
    tracing::info!(partition = %at, "deleting the log of a deleted topic, because the log directory needs the space");
    let retired = log_dir.retire(at, PartitionDirState::Deleted).await.map_err(|error| error.source)?;
    log_dir.remove(&retired).await
}

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// Renames the directories of logs that were taken out of the table, and deletes their files later.
    pub(crate) async fn remove(self: &Arc<Self>, opened: Vec<Arc<P>>, unopened: Vec<TopicPartition>) {
        let mut retiring = Vec::new();
        for partition in opened {
            storage::retire(&*partition).await;
            self.dirs.requested_dirs.lock().remove(&partition.key());
            let (dir, delay_ms) =
                partition.with(|log| (self.dirs.of(log), log.config().file_delete_delay_ms));
            // Decided before any of them is deleted, or the first to free space would delay the others.
            let delay_ms = if dir.log_dir.space().is_low() { 0 } else { delay_ms };
            retiring.push((partition.at().clone(), dir, delay_ms));
        }
        for at in unopened {
            retiring.extend(self.dirs.all.iter().map(|dir| (at.clone(), dir, 0)));
        }
        for (at, home, delay_ms) in &retiring {
            let renamed = match home.log_dir.retire(at, PartitionDirState::Deleted).await {
                Ok(retired) => Some(retired),
                // The log was never opened, or never had a record.
                Err(RetireError { source, .. }) if source.source.kind() == io::ErrorKind::NotFound => None,
                Err(RetireError { source, renamed }) => {
                    self.failures.storage_failed(at, &source);
                    renamed
                }
            };
            if let Some(dir) = renamed {
                self.remove_later(home.index, dir, Duration::from_millis(*delay_ms.max(&0) as u64));
            }
        }
        let removed: BTreeSet<TopicPartition> = retiring.into_iter().map(|(at, ..)| at).collect();
        for dir in &self.dirs.all {
            if let Err(error) = dir.checkpoints.forget(&dir.log_dir, &removed).await {
                tracing::warn!(%error,
                    "failed to remove deleted partitions from the checkpoint files; retrying before their names are \
                    reused");
            }
        }
    }

    /// Deletes a renamed partition directory from the log directory with this index, after `delay` or once its space is
    /// needed.
    pub(super) fn remove_later(self: &Arc<Self>, index: usize, dir: PartitionDir, delay: Duration) {
        let logs = Arc::clone(self);
        self.node.spawn("remove-partition", async move {
            logs.delay_deletion(index, delay).await;
            if let Err(error) = logs.dirs.all[index].log_dir.remove(&dir).await {
                tracing::warn!(dir = %dir.name, %error, "failed to delete a partition directory; retrying at the next start");
            }
        });
    }

    /// Renames the logs that are not assigned to this node as strays, and removes those of deleted topics. Restarts
    /// interrupted moves into this directory.
    pub(crate) async fn set_strays_aside(self: &Arc<Self>, Directory { index, log_dir, .. }: &Directory<E>) {
        // A log that is being opened has a directory but is not in the table yet.
        let _exclusive = self.unopened.hold().await;
        let contents = match log_dir.list().await {
            Ok(contents) => contents,
            Err(error) => {
                return tracing::warn!(%error,
                    "failed to list a log directory; skipping the cleanup of stray and deleted logs until the next \
                    start");
            }
        };
        for name in contents.unknown {
            tracing::warn!(log_dir = %log_dir.path().display(), %name,
                "ignoring a directory whose name is not that of a partition");
        }
        for dir in contents.partitions {
            match dir.state {
                PartitionDirState::Deleted => self.remove_later(*index, dir, Duration::ZERO),
                PartitionDirState::Future => match self.table.at(&dir.partition) {
                    Some(partition) if partition.with(|log| log.has_files()) => {
                        self.dirs.requested_dirs.lock().insert(partition.key(), *index);
                        self.remove_later(*index, dir, Duration::ZERO);
                    }
                    // It may be all that is left of a partition.
                    _ => {
                        tracing::warn!(dir = %dir.name,
                            "found an incomplete copy from a move between log directories, but not its source log; keeping \
                            it because it may have the only remaining records")
                    }
                },
                PartitionDirState::Current
                    if self.table.at(&dir.partition).is_none() && !self.unopened.contains(&dir.partition) =>
                {
                    let path = log_dir.partition_path(&dir.partition);
                    let topic_id = read_partition_metadata(&self.node.env, &path).await.ok().flatten();
                    if self.must_delete_stray(log_dir, topic_id) {
                        if let Err(error) = delete_now(log_dir, &dir.partition).await {
                            self.failures.storage_failed(&dir.partition, &error);
                        }
                        continue;
                    }
                    match log_dir.retire(&dir.partition, PartitionDirState::Stray).await {
                        Ok(stray) => {
                            tracing::warn!(partition = %dir.partition, dir = %stray.name,
                                "found a log that is not assigned to this broker; renamed it as a stray. Delete the \
                                directory if it is not needed");
                        }
                        Err(error) => {
                            tracing::warn!(partition = %dir.partition, %error,
                                "failed to rename a log that is not assigned to this broker as a stray; retrying at the \
                                next start")
                        }
                    }
                }
                _ => {}
            }
        }
    }
}
