//! Uploads the last records of deleted topics, from the logs that this broker [keeps](crate::logs::KeptLog).
//!
//! Every in-sync replica keeps its log, and the metadata names one of them as the *uploader*, normally the last leader:
//!
//! 1. It opens the log, and takes all its records as committed, as a newly elected leader would.
//! 2. It ends each open transaction, because no record after one is uploaded. The result is in the metadata, so that it is
//!    the same in all partitions. The transaction's coordinator stores it there, or else the uploader stores an abort.
//! 3. It makes upload passes until the head has all records, and then removes the upload from the metadata.
//!
//! Then all keepers delete their logs. An uploader that lacks the log, or cannot use it, leaves the upload to the next
//! keeper. [`deleted_topics`](super::deleted_topics) gives up what takes too long.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use futures::FutureExt;
use futures::stream::{FuturesUnordered, StreamExt};
use image::{DeletedTopic, LastUpload, MetadataImage, TransactionResult};
use model::{Instant, LeaderEpoch, TopicPartition};
use storage::{LogAccess, OpenError, ProducedBatch, TransactionMarker};
use tokio::sync::Semaphore;

use super::{Backup, DUTY_INTERVAL, RETRY_BACKOFF};
use crate::logs::{KeptLog, PartitionKey};
use crate::remote::LastPass;
use crate::replicas::Partition;

/// How many logs are opened or uploaded at a time.
const CONCURRENT_PASSES: usize = 16;
const BACKOFF_MAX: Duration = Duration::from_secs(5);
/// How long an open transaction may take to end. One whose commit was acknowledged before the deletion must not be
/// aborted, so this covers the failover of its coordinator.
const TRANSACTION_PATIENCE: Duration = Duration::from_secs(15);
/// After this many failures in a row they are logged, and a log directory that is short of space gives the upload up.
const LASTING_FAILURE_COUNT: u32 = 6;

/// How an uploader's work on a partition has ended.
#[derive(Clone, Copy, PartialEq, Eq)]
enum UploadEnd {
    /// The bucket has all records.
    Complete,
    /// This broker cannot do it.
    Impossible,
    /// It is no longer this broker's to do.
    Withdrawn,
}

/// Why a step of an upload has failed.
enum StepError {
    /// It is tried again.
    Transient(String),
    /// No retry can succeed with this log.
    Permanent(String),
}

/// The upload of one partition.
struct Upload<'a> {
    key: PartitionKey,
    topic: &'a DeletedTopic,
    epoch: LeaderEpoch,
    /// When the transactions that are still open are aborted.
    abort_at: Instant,
    turns: &'a Semaphore,
}

impl<E: Env> Backup<E> {
    /// Runs on every broker, from when it has found all its kept logs.
    pub(super) async fn last_upload_loop(self: Arc<Self>) {
        let turns = Arc::new(Semaphore::new(CONCURRENT_PASSES));
        let mut running = FuturesUnordered::new();
        let mut busy = BTreeSet::new();
        let mut ended = BTreeMap::new();

        loop {
            self.release_logs(&busy);

            let image = self.metadata.image();
            ended.retain(|key, _| self.logs.is_keeper(&image, *key));
            for key in self.own_last_uploads(&image) {
                if !ended.contains_key(&key) && busy.insert(key) {
                    let upload = Arc::clone(&self).upload_partition(key, Arc::clone(&turns));
                    running
                        .push(self.node.spawn_with_output("last-upload", upload.map(move |end| (key, end))));
                }
            }
            self.report_ends(&image, &ended).await;
            drop(image);

            let mut next = tokio::select! {
                biased;
                Some(first) = running.next() => Some(first),
                () = self.node.env.sleep(DUTY_INTERVAL) => None,
            };
            while let Some((key, end)) = next {
                busy.remove(&key);
                if end != UploadEnd::Withdrawn {
                    ended.insert(key, end);
                }
                next = running.next().now_or_never().flatten();
            }
        }
    }

    /// The partitions whose uploader this broker is.
    pub(super) fn own_last_uploads(&self, image: &MetadataImage) -> Vec<PartitionKey> {
        let mut keys = Vec::new();
        for id in image.topics_with_last_uploads() {
            keys.extend(image.last_uploads(id).map(|(index, _)| (id, index)));
        }
        keys.retain(|key| self.is_uploader(image, *key));
        keys
    }

    fn is_uploader(&self, image: &MetadataImage, (id, index): PartitionKey) -> bool {
        let is_backed_up = |name| self.node.configs(image).backs_up_name(name);
        image.last_uploader(id, index) == Some(self.node.config.node_id)
            && image.deleted_topic_name(id).is_some_and(is_backed_up)
    }

    /// Deletes the kept logs that are no longer needed, and spare ones whose space is.
    fn release_logs(&self, busy: &BTreeSet<PartitionKey>) {
        // The image is read second, so that it has the deletion of each of these logs.
        let keys = self.logs.kept.keys();
        let image = self.metadata.image();

        for key in keys.into_iter().filter(|key| !busy.contains(key)) {
            let uploader = image.last_uploader(key.0, key.1);
            let is_spare = uploader.is_some_and(|uploader| uploader != self.node.config.node_id);
            if !self.logs.is_keeper(&image, key) || is_spare && self.logs.is_kept_on_low_space(key) {
                self.logs.release_kept(key);
            }
        }
    }

    /// Removes the complete uploads from the metadata, and this broker from the keepers of the others.
    async fn report_ends(&self, image: &MetadataImage, ended: &BTreeMap<PartitionKey, UploadEnd>) {
        let mut values = Vec::new();
        for (&(id, index), end) in ended {
            let Some(mut upload) = image.last_upload(id, index) else { continue };
            if *end == UploadEnd::Complete {
                upload.keepers.clear();
            } else {
                upload.keepers.retain(|keeper| *keeper != self.node.config.node_id);
                values.extend(upload.keepers.is_empty().then(|| DeletedTopic::lack_entry(id)));
            }
            values.push((LastUpload::key(id, index), upload.to_value()));
        }

        if let Err(problem) = self.send_values(image.restore_phase(), values).await {
            tracing::debug!(
                error = problem.detail,
                "failed to report the last uploads of deleted topics; retrying"
            );
        }
    }

    async fn upload_partition(self: Arc<Self>, key: PartitionKey, turns: Arc<Semaphore>) -> UploadEnd {
        let (id, index) = key;
        let image = self.metadata.image();
        let Some((topic, last_upload)) = image.deleted_topic(id).zip(image.last_upload(id, index)) else {
            // The description is being removed. The pause keeps the loop from spinning until the upload is too.
            self.node.env.sleep(DUTY_INTERVAL).await;
            return UploadEnd::Withdrawn;
        };
        drop(image);

        // The name is busy from before the deletion is published until the log is kept.
        let name = TopicPartition::new(&*topic.name, model::PartitionIndex(index));
        while self.logs.unopened.is_busy(&name) {
            self.node.env.sleep(RETRY_BACKOFF).await;
        }
        let Some(logs) = self.logs.kept.get(key) else {
            tracing::info!(partition = %name, topic_id = %id,
                "this broker has no log of a deleted topic's partition; leaving its last upload to another replica, if any");
            return UploadEnd::Impossible;
        };

        let abort_at = self.node.env.now() + TRANSACTION_PATIENCE;
        let upload = Upload { key, topic: &topic, epoch: last_upload.epoch, abort_at, turns: &turns };
        for log in &logs {
            let end = Box::pin(self.upload_log(&upload, &name, log)).await;
            if end != UploadEnd::Complete {
                return end;
            }
        }
        UploadEnd::Complete
    }

    /// Repeats [`Backup::upload_step`] until the upload ends. The log is closed afterwards.
    async fn upload_log(&self, upload: &Upload<'_>, name: &TopicPartition, kept: &KeptLog) -> UploadEnd {
        let topic_id = upload.topic.id;
        let mut opened = None;
        let mut failure_count = 0;

        let end = loop {
            if !self.is_uploader(&self.metadata.image(), upload.key) {
                break UploadEnd::Withdrawn;
            }

            let error = match self.upload_step(upload, name, kept, &mut opened).await {
                Ok(LastPass::Complete) => break UploadEnd::Complete,
                Ok(LastPass::Partial) => {
                    failure_count = 0;
                    continue;
                }
                Err(StepError::Transient(error)) => error,
                Err(StepError::Permanent(error)) => {
                    tracing::error!(partition = %name, %topic_id, error,
                        "failed to upload the last records of a deleted topic; leaving that to another replica, if any");
                    break UploadEnd::Impossible;
                }
            };

            failure_count += 1;
            if failure_count >= LASTING_FAILURE_COUNT && self.logs.is_kept_on_low_space(upload.key) {
                tracing::error!(partition = %name, %topic_id, error,
                    "failed to upload the last records of a deleted topic; deleting this replica of them, because the log \
                    directory needs the space");
                break UploadEnd::Impossible;
            }
            if failure_count == LASTING_FAILURE_COUNT {
                tracing::warn!(partition = %name, %topic_id, error, limit = ?self.last_upload_time_max(),
                    "failed to upload the last records of a deleted topic; keeping its log and retrying up to the limit");
            }
            self.node.env.sleep(BACKOFF_MAX.min(RETRY_BACKOFF * (1 << failure_count.min(8)))).await;
        };

        if let Some(partition) = &opened {
            storage::retire(partition).await;
        }
        end
    }

    /// Opens the log unless it is `opened`, and then works on its transactions or makes one pass.
    async fn upload_step(
        &self,
        upload: &Upload<'_>,
        name: &TopicPartition,
        kept: &KeptLog,
        opened: &mut Option<Partition<E>>,
    ) -> Result<LastPass, StepError> {
        let partition = match opened {
            Some(partition) => partition,
            None => {
                let _turn = upload.turns.acquire().await;
                let log = self.logs.open_kept(kept, upload.topic).await?;
                opened.insert(Partition::new(name.clone(), upload.topic.id, log, &Arc::default()))
            }
        };

        let open = partition.with(|log| remote::lost_markers(log.producers(), log.log_end_offset()));
        if !open.is_empty() {
            self.end_transactions(upload, partition, open).await?;
            self.node.env.sleep(RETRY_BACKOFF).await;
            return Ok(LastPass::Partial);
        }
        partition.with(|log| log.update_high_watermark(log.log_end_offset()));

        let _turn = upload.turns.acquire().await;
        let pass = self.remote.uploads.upload_last(partition, upload.epoch).await;
        pass.map_err(|error| {
            if error.kind.affects_one_partition() {
                StepError::Permanent(error.message)
            } else {
                StepError::Transient(error.message)
            }
        })
    }

    /// Appends the markers of the transactions that have a result, and asks for the abort of those that are overdue.
    async fn end_transactions(
        &self,
        upload: &Upload<'_>,
        partition: &Partition<E>,
        aborts: Vec<TransactionMarker>,
    ) -> Result<(), StepError> {
        let env = &self.node.env;
        let image = self.metadata.image();
        let config = partition.with(|log| Arc::clone(log.config()));

        let mut overdue = Vec::new();
        for abort in aborts {
            let Some(result) = image.transaction_result(upload.topic.id, abort.producer_id) else {
                if env.now() >= upload.abort_at {
                    overdue.push(TransactionResult::Abort.entry(upload.topic.id, abort.producer_id));
                }
                continue;
            };

            let marker = TransactionMarker { is_commit: result == TransactionResult::Commit, ..abort };
            let batch = ProducedBatch::marker(marker, &config, env.wall_clock())?;
            storage::append_as_leader(partition, &batch, || Some(upload.epoch)).await?;
        }

        let sent = self.send_values(image.restore_phase(), overdue).await;
        sent.map_err(|problem| StepError::Transient(problem.detail))
    }
}

impl From<OpenError> for StepError {
    fn from(error: OpenError) -> Self {
        let message = format!("failed to open its log: {error}");
        match error {
            OpenError::Storage(error) if error.is_transient() => Self::Transient(message),
            _ => Self::Permanent(message),
        }
    }
}

impl From<storage::AppendError> for StepError {
    fn from(error: storage::AppendError) -> Self {
        let message = format!("failed to end a transaction: {error}");
        match error {
            storage::AppendError::Storage(error) if error.is_transient() => Self::Transient(message),
            _ => Self::Permanent(message),
        }
    }
}
