//! Opening a log: choosing its directory, recovering it, and handling failures.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use futures::{StreamExt, stream};
use image::{PartitionRegistration, TopicImage};
use model::{Offset, PartitionIndex, TopicPartition};
use storage::{
    FileError, Log, LogConfig, OpenError, OpenLog, PartitionDirState, ReserveAccess, RetireError,
    StorageError, read_partition_metadata, write_partition_metadata,
};

use super::checkpoints::Offsets;
use super::remove::delete_now;
use super::shutdown_state::Checkpointed;
use super::{LogManager, LogOwner, LogPlacement, ShutdownState};
use crate::context::{NodeFailure, spawn_detached};

/// How many logs are created at once.
const CREATE_CONCURRENCY: usize = 16;
/// The backoff for a log that could not be read. Each attempt may repeat its recovery.
const UNREADABLE_RETRY: Duration = Duration::from_secs(10);

/// A partition to open.
pub(crate) struct Opening {
    pub(crate) topic: Arc<TopicImage>,
    pub(crate) index: PartitionIndex,
    pub(crate) registration: Arc<PartitionRegistration>,
    pub(crate) config: Arc<LogConfig>,
    pub(crate) shutdown_state: Arc<ShutdownState>,
}

/// Why a log could not be opened.
#[derive(Debug, thiserror::Error)]
enum OpenFailure {
    #[error(transparent)]
    Log(#[from] OpenError),
    #[error(transparent)]
    File(#[from] FileError),
}

impl From<StorageError> for OpenFailure {
    fn from(error: StorageError) -> Self {
        OpenFailure::File(error.into())
    }
}

impl OpenFailure {
    /// Whether a retry may succeed.
    fn is_transient(&self) -> bool {
        self.storage_error().is_some_and(StorageError::is_transient)
    }

    fn storage_error(&self) -> Option<&StorageError> {
        match self {
            OpenFailure::Log(OpenError::Storage(error)) | OpenFailure::File(FileError::Storage(error)) => {
                Some(error)
            }
            _ => None,
        }
    }
}

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// Opens a log. After a failure it is listed as unopened, or the node stops.
    pub(crate) async fn open(&self, placement: &LogPlacement, opening: &Opening) -> Option<Log<E>> {
        let partition = TopicPartition::new(&*opening.topic.name, opening.index);
        match self.open_log(placement, &partition, opening).await {
            Ok(log) => Some(log),
            Err(failure) => {
                self.open_failed(&partition, opening, failure).await;
                None
            }
        }
    }

    async fn open_log(
        &self,
        placement: &LogPlacement,
        partition: &TopicPartition,
        opening: &Opening,
    ) -> Result<Log<E>, OpenFailure> {
        let assigned = opening.registration.directory_of(self.node.config.node_id);
        let home = placement.place(self, (partition, opening.topic.id), assigned).await?;
        let dir = home.log_dir.partition_path(partition);
        let on_disk = read_partition_metadata(&self.node.env, &dir).await?;
        let is_other_topic = on_disk.is_some_and(|id| id != opening.topic.id);
        mistakes::inject!(NewTopicTakesAnOldLog => let is_other_topic = false);
        let is_stray = is_other_topic && !self.keep_unopened(home, partition, on_disk).await?;
        if is_stray && self.must_delete_stray(&home.log_dir, on_disk) {
            delete_now(&home.log_dir, partition).await?;
        } else if is_stray {
            // The topic was deleted and created again while this node was down.
            let retired = home
                .log_dir
                .retire(partition, PartitionDirState::Stray)
                .await
                .map_err(|error| error.source)?;
            tracing::warn!(partition = %partition, dir = %retired.name,
                "found the log of an earlier topic with the same name; renamed it as a stray and starting an empty log. \
                Delete the stray directory if it is not needed");
        }

        // The checkpoints have offsets by topic name, so they are valid only for a directory with
        // this topic's id. For any other, they are removed before the id is written. After a crash
        // in the other order, the next start would apply an earlier topic's offsets to this log.
        let is_known = on_disk == Some(opening.topic.id);
        if !is_known {
            home.checkpoints.forget(&home.log_dir, std::slice::from_ref(partition)).await?;
        }

        let checkpointed = opening.shutdown_state.checkpointed.get(home.index).filter(|_| is_known);
        let offset = |select: fn(&Checkpointed) -> &Offsets| {
            checkpointed
                .and_then(|checkpointed| select(checkpointed).get(partition))
                .copied()
                .unwrap_or_default()
        };
        let log = OpenLog {
            env: self.node.env.clone(),
            files: Arc::clone(&self.files),
            dir: dir.clone(),
            config: Arc::clone(&opening.config),
            is_clean: opening.shutdown_state.is_clean,
            recovery_point: offset(|select| &select.recovery_points),
            log_start_offset: offset(|select| &select.log_starts),
            high_watermark: offset(|select| &select.high_watermarks),
            first_dirty_offset: offset(|select| &select.first_dirty_offsets),
        };

        let mut log = log.open().await?;
        // Internal topics may use half of the disk's reserve, so that consumers can go on reading
        // and committing offsets when all brokers are full.
        let access = if model::is_internal_topic(&partition.topic) {
            ReserveAccess::Half
        } else {
            ReserveAccess::None
        };
        log.set_space(Arc::clone(home.log_dir.space()), access);

        if !is_known && log.log_end_offset() == Offset(0) {
            log.set_topic(opening.topic.id);
        } else if !is_known {
            write_partition_metadata(&self.node.env, &dir, opening.topic.id).await?;
        }
        Ok(log)
    }

    async fn open_failed(&self, partition: &TopicPartition, opening: &Opening, failure: OpenFailure) {
        match failure {
            reason if reason.is_transient() => {
                if !self.unopened.insert(partition, opening.topic.id, &opening.shutdown_state) {
                    tracing::warn!(partition = %partition, %reason,
                        "failed to open the log for lack of disk space or file descriptors; this replica is offline until \
                        a retry succeeds");
                }
            }
            OpenFailure::Log(OpenError::Storage(error)) | OpenFailure::File(FileError::Storage(error))
                if error.is_unreadable() =>
            {
                let is_retry = self.unopened.insert(partition, opening.topic.id, &opening.shutdown_state);
                if is_retry && self.is_redundant(&opening.registration) {
                    return self.set_unreadable_aside(partition, &error).await;
                }
                self.unopened.delay_retry(partition, self.node.env.now() + UNREADABLE_RETRY);
                tracing::error!(partition = %partition, %error,
                "failed to open the log; this replica is offline until a retry succeeds. It is rebuilt once another broker \
                 leads the partition. If there is none, restore the file or move it out of the directory; see \
                 docs/operations/repair-corrupt-records.md");
            }
            reason => {
                tracing::error!(partition = %partition, %reason, "failed to open the log; stopping the node");
                let message = format!("log of {partition} cannot be opened: {reason}");
                self.node.fail(NodeFailure::caused_by(message, reason.storage_error()));
            }
        }
    }

    /// Whether another broker leads a partition, and this broker is in neither the ISR nor the
    /// eligible leader replicas (ELR). Only then may its log be replaced by an empty one: the
    /// controller could elect a member of either, which would lose the partition's records.
    fn is_redundant(&self, registration: &PartitionRegistration) -> bool {
        let own_id = self.node.config.node_id;
        self.node.is_registered_in(&self.metadata.image())
            && registration.is_available()
            && !registration.isr.contains(&own_id)
            && !registration.elr.contains(&own_id)
    }

    /// Renames the directory of a log that cannot be read, so that the next attempt opens an empty one.
    async fn set_unreadable_aside(&self, partition: &TopicPartition, error: &StorageError) {
        for home in self.dirs.all.iter().filter(|dir| error.path.starts_with(dir.log_dir.path())) {
            match home.log_dir.retire(partition, PartitionDirState::Stray).await {
                Ok(stray) => tracing::error!(partition = %partition, %error, dir = %stray.name,
                "failed to open the log; set its directory aside and replicating the partition from the leader. Delete \
                 that directory once the replica is in sync"),
                Err(RetireError { source, .. }) => self.failures.storage_failed(partition, &source),
            }
        }
    }

    /// Creates the files of logs that have none, concurrently because each waits for the disk. Errors are ignored here:
    /// the next append gets them again.
    pub(crate) async fn create_logs(&self, mut partitions: Vec<Arc<P>>) {
        partitions.retain(|partition| partition.try_with(|log| log.has_files()) == Some(false));
        let creating = partitions.into_iter().map(|partition| {
            let env = self.node.env.clone();
            async move { drop(create_files(&env, &partition).await) }
        });
        let creating: Vec<_> = creating.collect();
        stream::iter(creating).buffer_unordered(CREATE_CONCURRENCY).collect::<()>().await;
    }
}

/// Creates a log's files, unless it has them.
pub(crate) async fn create_files<E: Env>(
    env: &E,
    partition: &Arc<impl LogOwner<E>>,
) -> Result<(), StorageError> {
    create_files_with(env, partition, ReserveAccess::None).await
}

/// Like [`create_files`], for a write that may use `access` of the disk's reserve.
pub(crate) async fn create_files_with<E: Env>(
    env: &E,
    partition: &Arc<impl LogOwner<E>>,
    access: ReserveAccess,
) -> Result<(), StorageError> {
    if partition.with(|log| log.has_files()) {
        return Ok(());
    }
    partition.with(|log| log.check_space_with(access, 0))?;
    let partition = Arc::clone(partition);
    spawn_detached(env, "create-log", async move { storage::create(&*partition).await }).await
}
