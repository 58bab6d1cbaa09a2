//! Removing logs: those of deleted topics and reassigned replicas, and strays found at startup.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use env::Env;
use model::{Offset, TopicPartition};
use storage::{
    LogCheckpoint, LogDir, PartitionDir, PartitionDirState, StorageError, read_partition_metadata,
};

use super::{Directory, LogManager, LogOwner};

/// A log that nothing uses any more.
pub(crate) struct Retired {
    pub(crate) topic_partition: TopicPartition,
    /// The index of the log's directory; `None` if the log was never opened.
    dir: Option<usize>,
    remains: Arc<Remains>,
    /// The log's last offsets; `None` if it was never opened.
    checkpoint: Option<LogCheckpoint>,
    /// Whether the bucket has all its records, so that a last upload does not need it.
    is_uploaded: bool,
}

/// The files of a removed log. They count as reclaimable until this is dropped.
#[derive(Default)]
pub(super) struct Remains {
    /// How long the files are kept before they are deleted.
    delay: Duration,
    size_bytes: u64,
    reclaimable_bytes: Arc<AtomicU64>,
}

impl Remains {
    pub(super) fn new<E: Env>(dir: &Directory<E>, size_bytes: u64, delay: Duration) -> Arc<Self> {
        dir.reclaimable_bytes.fetch_add(size_bytes, Ordering::Relaxed);
        Arc::new(Self { delay, size_bytes, reclaimable_bytes: Arc::clone(&dir.reclaimable_bytes) })
    }
}

impl Drop for Remains {
    fn drop(&mut self) {
        self.reclaimable_bytes.fetch_sub(self.size_bytes, Ordering::Relaxed);
    }
}

impl Retired {
    pub(crate) fn unopened(partition: TopicPartition) -> Self {
        Self {
            topic_partition: partition,
            dir: None,
            remains: Arc::default(),
            checkpoint: None,
            is_uploaded: false,
        }
    }
}

/// Deletes the unopened log of a topic that was deleted while this node was down.
pub(super) async fn delete_now<E: Env>(
    log_dir: &LogDir<E>,
    partition: &TopicPartition,
) -> Result<(), StorageError> {
    tracing::info!(partition = %partition, "deleting the log of a deleted topic, because the log directory needs the space");
    let retired =
        log_dir.retire(partition, PartitionDirState::Deleted).await.map_err(|error| error.source)?;
    log_dir.remove(&retired).await
}

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// Ends all use of a log that was taken out of the table. This waits for its running fsync.
    pub(crate) async fn retire(&self, partition: &P) -> Retired {
        storage::retire(partition).await;
        self.dirs.requested_dirs.lock().remove(&partition.key());
        let (dir, delay_ms) =
            partition.with(|log| (self.dirs.containing(log), log.config().file_delete_delay_ms));
        // The delay is decided before any log is deleted. Otherwise the first deletion could end
        // the shortage of space, and the other logs would wait for their full delay.
        let delay_ms = if dir.log_dir.space().is_low() { 0 } else { delay_ms.max(0).unsigned_abs() };
        let remains =
            Remains::new(dir, partition.with(|log| log.size_bytes()), Duration::from_millis(delay_ms));

        let is_uploaded =
            partition.with(|log| log.uploaded().map_or(Offset(0), |it| it.end) >= log.log_end_offset());
        if is_uploaded && self.is_keeper(&self.metadata.image(), partition.key()) {
            self.kept.add_uploaded(partition.key());
        }
        Retired {
            topic_partition: partition.topic_partition().clone(),
            dir: Some(dir.index),
            remains,
            checkpoint: Some(partition.with(|log| log.checkpoint())),
            is_uploaded,
        }
    }

    /// Renames the directories of retired logs, with one fsync for all, and deletes their files later.
    pub(crate) async fn remove(self: &Arc<Self>, logs: &[Retired]) {
        // Directories are renamed by partition name, and a new topic may reuse that name.
        for Retired { topic_partition, .. } in logs {
            assert!(
                self.table.at(topic_partition).is_none(),
                "the directory of {topic_partition} is removed while a log of that name is open"
            );
        }

        let names: Vec<TopicPartition> = logs.iter().map(|log| log.topic_partition.clone()).collect();
        for home in &self.dirs.all {
            let mut renamed = Vec::new();
            for log in logs.iter().filter(|log| log.dir.is_none_or(|index| index == home.index)) {
                match home.log_dir.retire_without_sync(&log.topic_partition, PartitionDirState::Deleted).await
                {
                    Ok(dir) => renamed.push((dir, log)),
                    // The log was never opened, or never had a record.
                    Err(error) if error.source.kind() == io::ErrorKind::NotFound => {}
                    Err(error) => self.failures.storage_failed(&log.topic_partition, &error),
                }
            }

            if let Some((first, _)) = renamed.first()
                && let Err(error) = home.log_dir.sync().await
            {
                self.failures.storage_failed(&first.partition, &error);
            }

            // Files are deleted only after the fsync of the rename. Otherwise a power loss could
            // bring a directory back under its partition's name with some of its files missing.
            for (dir, log) in renamed {
                let remains = Arc::clone(&log.remains);
                if log.is_uploaded {
                    self.remove_later(home.index, dir, remains);
                } else {
                    self.keep_or_remove((home.index, dir, remains), log.checkpoint).await;
                }
            }
        }
        // The offsets are forgotten last. A crash must not leave a log under its name without its
        // log start offset.
        for dir in &self.dirs.all {
            if let Err(error) = dir.checkpoints.forget(&dir.log_dir, &names).await {
                tracing::warn!(%error,
                    "failed to remove deleted partitions from the checkpoint files; retrying before their names are \
                    reused");
            }
        }
    }

    /// Deletes a renamed partition directory from the log directory with this index, after its delay or once its space is
    /// needed.
    pub(super) fn remove_later(self: &Arc<Self>, index: usize, dir: PartitionDir, remains: Arc<Remains>) {
        let logs = Arc::clone(self);
        self.node.spawn("remove-partition", async move {
            let _deleting = logs.delay_deletion(index, remains.delay).await;
            if let Err(error) = logs.dirs.all[index].log_dir.remove(&dir).await {
                tracing::warn!(dir = %dir.name, %error, "failed to delete a partition directory; retrying at the next start");
            }
            drop(remains);
        });
    }

    /// Renames the logs that are not assigned to this node as strays, and removes those of deleted topics. Restarts
    /// interrupted moves into this directory.
    pub(crate) async fn set_strays_aside(self: &Arc<Self>, home: &Directory<E>) {
        // No log may begin to open meanwhile, or its directory could be renamed as a stray while it
        // is in use.
        let _exclusive = self.unopened.hold().await;
        self.review_directories(home).await;

        // The offsets go last, because a log that is kept for its last upload takes its own along.
        home.checkpoints.retain(|topic_partition| self.is_known(topic_partition)).await;
    }

    /// Whether a log with this name is open, or is to be opened.
    fn is_known(&self, topic_partition: &TopicPartition) -> bool {
        self.table.at(topic_partition).is_some()
            || self.unopened.contains(topic_partition)
            || self.unopened.is_busy(topic_partition)
    }

    async fn review_directories(self: &Arc<Self>, home: &Directory<E>) {
        let Directory { index, log_dir, .. } = home;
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
                PartitionDirState::Deleted if !self.is_kept(*index, &dir) => {
                    self.keep_or_remove((*index, dir, Arc::default()), /* checkpoint */ None).await;
                }
                PartitionDirState::Future => match self.table.at(&dir.partition) {
                    Some(partition) if partition.with(|log| log.has_files()) => {
                        self.dirs.requested_dirs.lock().insert(partition.key(), *index);
                        self.remove_later(*index, dir, Arc::default());
                    }
                    // The source of the move is missing or empty, so this copy may be all that is
                    // left of the partition.
                    _ => {
                        tracing::warn!(dir = %dir.name,
                            "found an incomplete copy from a move between log directories, but not its source log; keeping \
                            it because it may have the only remaining records")
                    }
                },
                PartitionDirState::Current if !self.is_known(&dir.partition) => {
                    let path = log_dir.partition_path(&dir.partition);
                    let topic_id = read_partition_metadata(&self.node.env, &path).await.ok().flatten();
                    match self.keep_unopened(home, &dir.partition, topic_id).await {
                        Ok(false) => {}
                        Ok(true) => continue,
                        Err(error) => {
                            self.failures.storage_failed(&dir.partition, &error);
                            continue;
                        }
                    }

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
