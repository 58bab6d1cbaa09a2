//! Opening a log: placing it in a directory, recovering it, and what happens when that fails.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use futures::{StreamExt, stream};
use image::{PartitionRegistration, TopicImage};
use model::{Offset, PartitionIndex, TopicPartition};
use storage::{
    FileError, Log, LogConfig, OpenError, OpenLog, PartitionDirState, RetireError, StorageError,
    read_partition_metadata, write_partition_metadata,
};

use super::boot::Checkpointed;
use super::checkpoints::Offsets;
use super::{Boot, LogManager, LogOwner, Placer};
use crate::context::spawn_detached;

/// How many logs are created at once.
const CREATE_CONCURRENCY: usize = 16;
/// How long a log that could not be read is left alone: each attempt may recover it again.
const UNREADABLE_RETRY: Duration = Duration::from_secs(10);

/// A partition to open.
pub(crate) struct Opening {
    pub(crate) topic: Arc<TopicImage>,
    pub(crate) index: PartitionIndex,
    pub(crate) registration: Arc<PartitionRegistration>,
    pub(crate) config: Arc<LogConfig>,
    pub(crate) boot: Arc<Boot>,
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
    /// Whether the same may succeed later.
    fn is_transient(&self) -> bool {
        match self {
            OpenFailure::Log(OpenError::Storage(error)) | OpenFailure::File(FileError::Storage(error)) => {
                error.is_transient()
            }
            _ => false,
        }
    }
}

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// Opens a log and adds its new owner to the table. After a failure the log is listed as unopened, or the node stops.
    pub(crate) async fn open(
        &self,
        placer: &Placer,
        opening: &Opening,
        new_owner: impl FnOnce(TopicPartition, Log<E>) -> P,
    ) -> Option<Arc<P>> {
        let at = TopicPartition::new(&*opening.topic.name, opening.index);
        match self.open_log(placer, &at, opening).await {
            Ok(log) => {
                let partition = Arc::new(new_owner(at.clone(), log));
                self.table.insert(at, opening.topic.id, Arc::clone(&partition));
                self.failures.queue_corrupt_segments(&*partition);
                Some(partition)
            }
            Err(failure) => {
                self.open_failed(&at, opening, failure).await;
                None
            }
        }
    }

    async fn open_log(
        &self,
        placer: &Placer,
        at: &TopicPartition,
        opening: &Opening,
    ) -> Result<Log<E>, OpenFailure> {
        let believed = opening.registration.directory_of(self.node.config.node_id);
        let home = placer.place(self, (at, opening.topic.id), believed).await?;
        let dir = home.log_dir.partition_path(at);
        let on_disk = read_partition_metadata(&self.node.env, &dir).await?;
        let is_of_another = on_disk.is_some_and(|id| id != opening.topic.id);
        mistakes::inject!(NewTopicTakesAnOldLog => let is_of_another = false);
        if is_of_another {
            // A topic of that name that was deleted and created again while this node was down.
            let retired =
                home.log_dir.retire(at, PartitionDirState::Stray).await.map_err(|error| error.source)?;
            tracing::warn!(partition = %at, dir = %retired.name, "set aside the log of another topic of this name");
        }
        let is_known = on_disk == Some(opening.topic.id);
        if !is_known {
            home.checkpoints.forget(&home.log_dir, &BTreeSet::from([at.clone()])).await?;
        }
        let checkpointed = opening.boot.checkpointed.get(home.index).filter(|_| is_known);
        let offset = |of: fn(&Checkpointed) -> &Offsets| {
            checkpointed.and_then(|checkpointed| of(checkpointed).get(at)).copied().unwrap_or_default()
        };
        let log = OpenLog {
            env: self.node.env.clone(),
            files: Arc::clone(&self.files),
            dir: dir.clone(),
            config: Arc::clone(&opening.config),
            is_clean: opening.boot.is_clean,
            recovery_point: offset(|of| &of.recovery_points),
            log_start_offset: offset(|of| &of.log_starts),
            high_watermark: offset(|of| &of.high_watermarks),
            first_dirty_offset: offset(|of| &of.first_dirty_offsets),
        };
        let mut log = log.open().await?;
        if !is_known && log.log_end_offset() == Offset(0) {
            log.set_topic(opening.topic.id);
        } else if !is_known {
            write_partition_metadata(&self.node.env, &dir, opening.topic.id).await?;
        }
        Ok(log)
    }

    async fn open_failed(&self, at: &TopicPartition, opening: &Opening, failure: OpenFailure) {
        match failure {
            reason if reason.is_transient() => {
                if !self.unopened.insert(at, opening.topic.id, &opening.boot) {
                    tracing::warn!(partition = %at, %reason, "the log is opened once there is room, or a file handle");
                }
            }
            OpenFailure::Log(OpenError::Storage(error)) | OpenFailure::File(FileError::Storage(error))
                if error.is_unreadable() =>
            {
                let is_retry = self.unopened.insert(at, opening.topic.id, &opening.boot);
                if is_retry && self.is_redundant(&opening.registration) {
                    return self.set_unreadable_aside(at, &error).await;
                }
                self.unopened.delay_retry(at, self.node.env.now() + UNREADABLE_RETRY);
                tracing::error!(partition = %at, %error,
                "failed to open the log; this replica is offline and retries. It is replicated anew once another broker \
                 leads the partition. If there is none, restore the file or move it out of the directory; see \
                 docs/operations/repair-corrupt-records.md");
            }
            reason => {
                tracing::error!(partition = %at, %reason, "open log");
                self.node.fail(format!("log of {at} cannot be opened: {reason}"));
            }
        }
    }

    /// Whether another broker leads a partition, and the controller does not count on this broker's records.
    fn is_redundant(&self, registration: &PartitionRegistration) -> bool {
        let own_id = self.node.config.node_id;
        self.node.is_registered_in(&self.metadata.image())
            && registration.is_served()
            && !registration.isr.contains(&own_id)
            && !registration.elr.contains(&own_id)
    }

    /// Renames the directory of a log that cannot be read, so that the next attempt opens an empty one.
    async fn set_unreadable_aside(&self, at: &TopicPartition, error: &StorageError) {
        for home in self.dirs.all.iter().filter(|dir| error.path.starts_with(dir.log_dir.path())) {
            match home.log_dir.retire(at, PartitionDirState::Stray).await {
                Ok(stray) => tracing::error!(partition = %at, %error, dir = %stray.name,
                "failed to open the log; set its directory aside and replicating the partition from the leader. Delete \
                 that directory once the replica is in sync"),
                Err(RetireError { source, .. }) => self.failures.storage_failed(at, &source),
            }
        }
    }

    /// Creates the files of logs that have none, several at once: each waits for the disk. What fails here fails again for
    /// who appends.
    pub(crate) async fn create_logs(&self, mut partitions: Vec<Arc<P>>) {
        partitions.retain(|partition| !partition.with(|log| log.has_files()));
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
    if partition.with(|log| log.has_files()) {
        return Ok(());
    }
    let partition = Arc::clone(partition);
    spawn_detached(env, "create-log", async move { storage::create(&*partition).await }).await
}
