//! The repair of corrupt and lost segments from other replicas, or else from the bucket.
//!
//! One task repairs the reported segments, one at a time. The crate `storage` rewrites a segment, and this module supplies
//! the records that it cannot read there. If no source has them, the segment stays as it is, and the repair is retried
//! with a growing backoff.
//!
//! Corrupt records are given up only if the topic allows data loss (`docs/decisions/0010`). If a copy may exist, that
//! also waits until the backoff has reached its maximum, so that a restarting replica has time to return.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use client::ClientError;
use controller::config::{TopicSetting, topic_settings};
use env::Env;
use model::{Instant, NodeId, Offset};
use parking_lot::Mutex;
use storage::{LogAccess, RepairError, Unrecoverable};
use wire::fetch_request::{FetchPartition, FetchTopic};
use wire::{FetchRequest, Records};

use super::backoff::Backoff;
use super::peers::{connect, is_active, others_in_sync};
use super::{Logs, Partition, Remote};
use crate::context::NodeContext;
use crate::logs::CorruptSegment;
use crate::raft::MetadataCache;

/// The backoff after a failed repair. It doubles, because each attempt reads a segment, and is capped so that a replica
/// that returns with the records is used soon.
const RETRY_MIN: Duration = Duration::from_secs(1);
const RETRY_MAX: Duration = Duration::from_secs(60);
/// The topic setting with which an operator accepts the loss of records.
const ACCEPTS_DATA_LOSS: TopicSetting<bool> = topic_settings::UNCLEAN_LEADER_ELECTION_ENABLE;
/// The size of one fetch, and how long it waits for the other replica to commit the records.
const COPY_BYTES_MAX: i32 = 1 << 20;
const COPY_WAIT_MAX: Duration = Duration::from_millis(500);
/// How many empty responses of one replica end an attempt to copy from it.
const COPY_COUNT_MAX: usize = 10;

/// Repairs the segments that were reported as corrupt.
pub(super) struct Repairer<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    logs: Arc<Logs<E>>,
    remote: Option<Arc<Remote<E>>>,
    /// For each segment, what its last repair found neither at a replica nor in the bucket.
    gaps: Mutex<BTreeMap<CorruptSegment, Gap>>,
}

/// Offsets of which no source had a copy.
#[derive(Clone)]
struct Gap {
    offsets: Range<Offset>,
    /// The generation of the log in which they were missing.
    generation: u64,
}

/// Whether a segment needs another attempt.
enum RepairProgress {
    Finished,
    Unfinished,
}

impl<E: Env> Repairer<E> {
    pub(super) fn new(
        node: &Arc<NodeContext<E>>,
        metadata: &Arc<MetadataCache>,
        logs: &Arc<Logs<E>>,
        remote: Option<Arc<Remote<E>>>,
    ) -> Self {
        Self {
            node: Arc::clone(node),
            metadata: Arc::clone(metadata),
            logs: Arc::clone(logs),
            remote,
            gaps: Mutex::default(),
        }
    }

    /// Repairs corrupt segments, one at a time.
    pub(super) async fn run(self) {
        let failures = &self.logs.failures;
        let mut backoffs = BTreeMap::<CorruptSegment, Backoff>::new();

        loop {
            let now = self.node.env.now();
            if failures.retries_repairs.swap(false, Ordering::Relaxed) {
                for backoff in backoffs.values_mut() {
                    backoff.until = now;
                }
            }

            let is_due =
                |corrupt: &CorruptSegment| backoffs.get(corrupt).is_none_or(|backoff| backoff.is_over(now));
            let Some(corrupt) = failures.next_corrupt_segment(is_due) else {
                self.wait_for_work(Backoff::next_end(backoffs.values(), now)).await;
                continue;
            };

            let last_backoff = backoffs.remove(&corrupt);
            match self.repair(&corrupt, last_backoff.as_ref()).await {
                RepairProgress::Finished => {
                    failures.on_repaired(&corrupt);
                    self.gaps.lock().remove(&corrupt);
                }
                RepairProgress::Unfinished => {
                    let backoff = Backoff::after_failure(
                        last_backoff.as_ref(),
                        RETRY_MIN..=RETRY_MAX,
                        self.node.env.now(),
                    );
                    backoffs.insert(corrupt, backoff);
                }
            }
        }
    }

    async fn wait_for_work(&self, next_retry: Option<Instant>) {
        let retry_due = async {
            match next_retry {
                Some(time) => self.node.env.sleep_until(time).await,
                None => std::future::pending().await,
            }
        };

        tokio::select! {
            biased;
            () = self.logs.failures.repair_due.notified() => {}
            () = retry_due => {}
        }
    }

    /// Makes one attempt.
    async fn repair(&self, corrupt: &CorruptSegment, last_backoff: Option<&Backoff>) -> RepairProgress {
        let segment = corrupt.segment;
        let Some(partition) = self.logs.table.at(&corrupt.topic_partition) else {
            // The partition was deleted or reassigned.
            return RepairProgress::Finished;
        };
        let is_moving_between_dirs = partition.with(|log| log.future().is_some());
        if is_moving_between_dirs {
            return RepairProgress::Unfinished;
        }

        let unrecoverable = self.loss_policy(&partition, last_backoff);
        let result = self.rewrite(&partition, segment, unrecoverable).await;
        // The repair may have found that other segments are lost too.
        self.logs.failures.queue_corrupt_segments(&*partition);

        let is_rewritten = match result {
            Ok(is_rewritten) => is_rewritten,
            Err(error) => {
                self.report_failure(&partition, segment, error);
                return RepairProgress::Unfinished;
            }
        };
        if is_rewritten {
            self.node.metrics.repaired_segments.add(1);
            tracing::info!(partition = %corrupt.topic_partition, segment = segment.0, "repaired a corrupt segment");
        }

        let needs_repair = partition.with(|log| {
            log.corrupt_segments().contains(&segment) || log.lost_segments().any(|lost| lost == segment)
        });
        if needs_repair { RepairProgress::Unfinished } else { RepairProgress::Finished }
    }

    /// What this attempt does with corrupt records of which it finds no copy.
    fn loss_policy(&self, partition: &Partition<E>, last_backoff: Option<&Backoff>) -> Unrecoverable {
        let image = self.metadata.image();
        let accepts_loss =
            self.node.configs(&image).topic_value(&partition.topic_partition.topic, ACCEPTS_DATA_LOSS);

        let may_have_copy =
            !self.other_replicas(partition).is_empty() || self.bucket_for(partition).is_some();
        let has_waited = last_backoff.is_some_and(|backoff| backoff.delay == RETRY_MAX);
        if accepts_loss && (has_waited || !may_have_copy) {
            Unrecoverable::SetAside
        } else {
            Unrecoverable::Keep
        }
    }

    fn report_failure(&self, partition: &Partition<E>, segment: Offset, error: RepairError) {
        let topic_partition = &partition.topic_partition;
        match error {
            RepairError::Log(error) => {
                tracing::warn!(partition = %topic_partition, segment = segment.0, %error,
                    "failed to repair a corrupt segment; retrying");
                self.logs.failures.read_failed(&partition.topic_partition, &error);
            }
            RepairError::NoCopy { .. } => {
                // Just after a start, the bucket is not usable yet. The next attempt may find the records there.
                if self.bucket_for(partition).is_some_and(|remote| !remote.ownership.status().is_checked) {
                    return;
                }

                let topic = &topic_partition.topic;
                tracing::error!(partition = %topic_partition, segment = segment.0, %error,
                    "failed to repair a corrupt segment; retrying. Start a broker that has a replica of these records, or \
                     accept their loss with `ottla configs set topic {topic} {ACCEPTS_DATA_LOSS}=true`; see \
                     docs/operations/repair-corrupt-records.md");
            }
        }
    }

    /// Repairs a segment from the sources that its partition has. Returns whether it was rewritten.
    async fn rewrite(
        &self,
        partition: &Partition<E>,
        segment: Offset,
        unrecoverable: Unrecoverable,
    ) -> Result<bool, RepairError> {
        let from_replicas = |offset| self.copy_from_replicas(partition, offset);
        let Some(remote) = self.bucket_for(partition) else {
            return storage::repair_segment(partition, segment, unrecoverable, from_replicas).await;
        };

        let from_bucket = |offset| async move {
            remote.reads.copy(partition, offset).await.map_err(|error| format!("the bucket: {error}"))
        };
        let from_either = |offset| async move {
            match from_replicas(offset).await {
                Ok(batches) => Ok(batches),
                Err(reason) => from_bucket(offset).await.map_err(|error| format!("{reason}; {error}")),
            }
        };

        // The bucket often has all of a segment but its end. Try the offsets that were missing last time first, so
        // that a retry does not download the rest in vain.
        let key = CorruptSegment { topic_partition: partition.topic_partition.clone(), segment };
        let gap = self.gaps.lock().get(&key).cloned();
        if let Some(Gap { offsets, generation }) = gap
            && unrecoverable == Unrecoverable::Keep
            && partition
                .with(|log| log.generation() == generation && offsets.start >= log.local_start_offset())
        {
            from_either(offsets.start).await.map_err(|reason| RepairError::NoCopy { offsets, reason })?;
        }

        // The bucket keeps records for days after compaction has removed them and their tombstones. So a compacted log
        // tries the replicas alone first. If it needs the bucket, it also takes the later cleaned segments from there, so
        // that no record returns without its tombstone.
        if partition.with(|log| log.config().cleanup_policy.compact) {
            match storage::repair_segment(partition, segment, Unrecoverable::Keep, from_replicas).await {
                Err(RepairError::NoCopy { .. }) => {}
                repaired => return repaired,
            }

            match storage::recopy_cleaned_segments(partition, segment, from_bucket).await {
                Ok(true) => {}
                Err(RepairError::NoCopy { .. }) if unrecoverable == Unrecoverable::SetAside => {
                    return storage::repair_segment(partition, segment, unrecoverable, from_replicas).await;
                }
                unfinished => return unfinished,
            }
        }

        let repaired = storage::repair_segment(partition, segment, unrecoverable, from_either).await;
        if let Err(RepairError::NoCopy { offsets, .. }) = &repaired {
            let gap = Gap { offsets: offsets.clone(), generation: partition.with(|log| log.generation()) };
            self.gaps.lock().insert(key, gap);
        }
        repaired
    }

    /// The remote storage, if the partition is tiered or backed up.
    fn bucket_for(&self, partition: &Partition<E>) -> Option<&Remote<E>> {
        let remote = self.remote.as_deref()?;
        let is_in_bucket = partition.with(|log| log.config().is_in_bucket());
        if is_in_bucket { Some(remote) } else { None }
    }

    /// All other replicas, including those on offline brokers.
    fn other_replicas(&self, partition: &Partition<E>) -> Vec<NodeId> {
        let image = self.metadata.image();
        let Some(registration) = image.partition(partition.topic_id, partition.topic_partition.partition)
        else {
            return Vec::new();
        };
        registration.replicas.iter().copied().filter(|id| *id != self.node.config.node_id).collect()
    }

    /// Whole batches from `offset` on, from any replica that has them.
    async fn copy_from_replicas(&self, partition: &Partition<E>, offset: Offset) -> Result<Bytes, String> {
        // In-sync replicas come first. Any other serves what it knows to be committed, which is enough for older records.
        let image = self.metadata.image();
        let in_sync = others_in_sync(&self.node, &image, partition);
        let mut sources = self.other_replicas(partition);
        sources.retain(|id| is_active(&image, *id));
        sources.sort_by_key(|id| !in_sync.contains(id));

        let mut reason = "no other replica is online".to_owned();
        for source in sources {
            match self.copy_from(source, partition, offset).await {
                Ok(bytes) => return Ok(bytes),
                Err(error) => reason = format!("broker {source}: {error}"),
            }
        }
        Err(reason)
    }

    /// Fetches as a consumer, because followers also serve consumer fetches.
    async fn copy_from(
        &self,
        source: NodeId,
        partition: &Partition<E>,
        offset: Offset,
    ) -> Result<Bytes, ClientError> {
        let request = copy_request(partition, offset);
        let connection = connect(&self.node, &self.metadata, source).await?;

        for _ in 0..COPY_COUNT_MAX {
            let response = connection.request(&request, self.node.config.request_timeout).await?;
            for data in response.responses.into_iter().flat_map(|topic| topic.partitions) {
                ClientError::check(|| format!("fetch {}", partition.topic_partition), data.error_code, None)?;
                if let Some(Records::Bytes(bytes)) = data.records
                    && !bytes.is_empty()
                {
                    return Ok(bytes);
                }
            }
        }

        Err(ClientError::NotAvailable(format!("no committed records at offset {offset}")))
    }
}

fn copy_request<E: Env>(partition: &Partition<E>, offset: Offset) -> FetchRequest {
    let fetch = FetchPartition {
        partition: partition.topic_partition.partition.0,
        fetch_offset: offset.0,
        partition_max_bytes: COPY_BYTES_MAX,
        ..FetchPartition::default()
    };

    let topic = FetchTopic {
        topic: partition.topic_partition.topic.clone(),
        topic_id: partition.topic_id,
        partitions: vec![fetch],
    };
    FetchRequest {
        max_wait_ms: COPY_WAIT_MAX.as_millis() as i32,
        min_bytes: 1,
        topics: vec![topic],
        ..FetchRequest::default()
    }
}
