//! The logs of deleted topics that this broker keeps until the backup has their last records.
//!
//! A kept log is closed, and its directory has the name of any deleted one. So a new topic can take the name at once, and
//! Apache Kafka or an earlier release simply deletes it. Only the metadata says that it is kept, also after a restart.
//!
//! The checkpoint files have offsets by name, so a kept log has its own in a file of its directory.

use std::collections::BTreeMap;
use std::io::IoSlice;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use env::{Disk, Env, File, OpenMode};
use image::{ConfigResource, DeletedTopic, MetadataImage};
use model::{Offset, TopicPartition, Uuid};
use parking_lot::Mutex;
use storage::{
    Log, LogCheckpoint, LogConfig, OpenError, OpenLog, PartitionDir, PartitionDirState, StorageError,
    read_partition_metadata,
};

use super::remove::Remains;
use super::{Directory, LogManager, LogOwner, PartitionKey};

/// Has the recovery point, the log start offset and the first uncompacted offset.
const CHECKPOINT_FILE_NAME: &str = "deleted-checkpoint";

/// What this broker has of the partitions that wait for their last upload.
#[derive(Default)]
pub(crate) struct KeptLogs(Mutex<BTreeMap<PartitionKey, Vec<KeptLog>>>);

/// The directory of a kept log. A partition has a second one if a reassignment has just removed an earlier replica.
#[derive(Clone)]
pub(crate) struct KeptLog {
    /// The index of the log directory.
    home: usize,
    dir: PartitionDir,
    remains: Arc<Remains>,
}

impl KeptLogs {
    /// The partitions that this broker has had.
    pub(crate) fn keys(&self) -> Vec<PartitionKey> {
        self.0.lock().keys().copied().collect()
    }

    /// The logs of a partition. There are none if the bucket had all its records, and `None` if this broker lacks it.
    pub(crate) fn get(&self, key: PartitionKey) -> Option<Vec<KeptLog>> {
        self.0.lock().get(&key).cloned()
    }

    /// Notes that a partition needs no log, because the bucket has all its records.
    pub(super) fn add_uploaded(&self, key: PartitionKey) {
        self.0.lock().entry(key).or_default();
    }
}

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// Whether this broker is one of those that keep a partition for its last upload.
    pub(crate) fn is_keeper(&self, image: &MetadataImage, (topic_id, index): PartitionKey) -> bool {
        let upload = image.last_upload(topic_id, index);
        upload.is_some_and(|upload| upload.keepers.contains(&self.node.config.node_id))
    }

    /// Keeps a directory that was renamed as deleted if its partition waits for its last upload, and otherwise deletes it
    /// later. `checkpoint` is `None` if the directory has its offsets already, or if they are unknown.
    pub(super) async fn keep_or_remove(
        self: &Arc<Self>,
        log: (usize, PartitionDir, Arc<Remains>),
        checkpoint: Option<LogCheckpoint>,
    ) {
        let (home, dir, remains) = log;
        let kept = KeptLog { home, dir, remains };
        let Some(key) = self.awaited_key(&kept).await else {
            return self.remove_later(kept.home, kept.dir, kept.remains);
        };

        if let Some(checkpoint) = checkpoint {
            write_checkpoint(&self.node.env, &self.kept_path(&kept), checkpoint);
        }
        self.kept.0.lock().entry(key).or_default().push(kept);
    }

    /// Keeps the unopened log of a topic that was deleted while this node was down, if it waits for its last upload.
    /// Returns whether it does. This must precede the removal of the name from the checkpoint files.
    pub(super) async fn keep_unopened(
        &self,
        home: &Directory<E>,
        partition: &TopicPartition,
        topic_id: Option<Uuid>,
    ) -> Result<bool, StorageError> {
        let Some(topic_id) = topic_id else { return Ok(false) };
        let key = (topic_id, partition.partition.0);
        if !self.is_keeper(&self.metadata.image(), key) {
            return Ok(false);
        }

        let checkpoint = home.checkpoints.stored(partition).await;
        let renamed = home.log_dir.retire(partition, PartitionDirState::Deleted).await;
        let dir = renamed.map_err(|error| error.source)?;

        let kept = KeptLog { home: home.index, dir, remains: Arc::default() };
        write_checkpoint(&self.node.env, &self.kept_path(&kept), checkpoint);
        self.kept.0.lock().entry(key).or_default().push(kept);
        Ok(true)
    }

    /// Whether this directory is that of a kept log.
    pub(super) fn is_kept(&self, home: usize, dir: &PartitionDir) -> bool {
        let kept = self.kept.0.lock();
        kept.values().flatten().any(|log| log.home == home && log.dir.name == dir.name)
    }

    /// Whether a partition's kept logs take up space that their log directory is short of.
    pub(crate) fn is_kept_on_low_space(&self, key: PartitionKey) -> bool {
        let logs = self.kept.get(key).unwrap_or_default();
        logs.iter().any(|log| self.dirs.all[log.home].log_dir.space().is_low())
    }

    /// Lets a partition's kept logs be deleted. None of them may be open.
    pub(crate) fn release_kept(self: &Arc<Self>, key: PartitionKey) {
        let logs = self.kept.0.lock().remove(&key);
        for log in logs.unwrap_or_default() {
            self.remove_later(log.home, log.dir, log.remains);
        }
    }

    /// Opens a kept log as after a crash, because it was closed without a flush.
    pub(crate) async fn open_kept(&self, kept: &KeptLog, topic: &DeletedTopic) -> Result<Log<E>, OpenError> {
        let dir = self.kept_path(kept);
        let [recovery_point, log_start_offset, first_dirty_offset] =
            read_checkpoint(&self.node.env, &dir).await.unwrap_or_default();

        let log = OpenLog {
            env: self.node.env.clone(),
            files: Arc::clone(&self.files),
            dir,
            config: self.deleted_log_config(topic),
            is_clean: false,
            recovery_point,
            log_start_offset,
            high_watermark: log_start_offset,
            first_dirty_offset,
        };
        log.open().await
    }

    /// The settings that the topic had, with uploads and without retention.
    fn deleted_log_config(&self, topic: &DeletedTopic) -> Arc<LogConfig> {
        let mut image = MetadataImage::clone(&self.metadata.image());
        image.configs.insert(ConfigResource::topic(&*topic.name), topic.configs.clone().into());

        let mut config = Arc::unwrap_or_clone(self.topic_log_config(&image, &topic.name));
        config.backup_interval = Some(std::time::Duration::ZERO);
        config.retention_ms = None;
        config.retention_bytes = None;
        Arc::new(config)
    }

    /// The partition of a directory, if this broker keeps it.
    async fn awaited_key(&self, log: &KeptLog) -> Option<PartitionKey> {
        let image = self.metadata.image();
        // Most clusters have nothing to keep, and are spared the reading.
        image.topics_with_last_uploads().next()?;

        let topic_id = match read_partition_metadata(&self.node.env, &self.kept_path(log)).await {
            Ok(topic_id) => topic_id?,
            Err(error) => {
                tracing::warn!(dir = %log.dir.name, %error,
                    "failed to read the topic id of a deleted log; deleting it without a last upload");
                return None;
            }
        };
        let key = (topic_id, log.dir.partition.partition.0);
        self.is_keeper(&image, key).then_some(key)
    }

    fn kept_path(&self, log: &KeptLog) -> PathBuf {
        self.dirs.all[log.home].log_dir.path().join(&log.dir.name)
    }
}

/// It is not synced, and may fail on a full disk. Without it, the whole log is recovered from its first segment on.
fn write_checkpoint(env: &impl Env, dir: &Path, checkpoint: LogCheckpoint) {
    let LogCheckpoint { recovery_point, log_start_offset, first_dirty_offset, .. } = checkpoint;
    let text = format!("{} {} {}\n", recovery_point.0, log_start_offset.0, first_dirty_offset.0);

    let file = env.disk().open(&dir.join(CHECKPOINT_FILE_NAME), OpenMode::Create);
    if let Err(error) = file.and_then(|file| file.write_at(&mut [IoSlice::new(text.as_bytes())], 0)) {
        tracing::debug!(dir = %dir.display(), %error, "failed to write the offsets of a deleted log; recovering all of it");
    }
}

/// `None` if the file is missing, or was not written to its end.
async fn read_checkpoint(env: &impl Env, dir: &Path) -> Option<[Offset; 3]> {
    let bytes = env.disk().read(&dir.join(CHECKPOINT_FILE_NAME)).await.ok()?;
    let line = str::from_utf8(&bytes).ok()?.strip_suffix('\n')?;

    let offsets = line.split(' ').map(|number| number.parse().ok().map(Offset));
    offsets.collect::<Option<Vec<Offset>>>()?.try_into().ok()
}
