//! The repair of corrupt and lost segments from other replicas, or else from the bucket.
//!
//! If neither has the records, the segment stays as it is and the repair is retried. Corrupt records are removed only if the
//! topic allows data loss (`docs/decisions/0010`).

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use client::ClientError;
use controller::config::ConfigValue;
use env::Env;
use model::{Instant, NodeId, Offset};
use parking_lot::Mutex;
use storage::{LogAccess, RepairError, Unrecoverable};
use wire::fetch_request::{FetchPartition, FetchTopic};
use wire::{FetchRequest, Records};

use super::peers::{connect, others_in_sync};
use super::{Logs, Partition};
use crate::context::NodeContext;
use crate::logs::CorruptSegment;
use crate::raft::MetadataCache;

/// The backoff after a failed repair. It doubles, because each attempt reads a segment, and is capped so that a replica
/// that returns with the records is used soon.
const RETRY_MIN: Duration = Duration::from_secs(1);
const RETRY_MAX: Duration = Duration::from_secs(60);
/// The topic setting with which an operator accepts the loss of records.
const ACCEPTS_DATA_LOSS: &str = "unclean.leader.election.enable";
/// The size of one fetch, and how long it waits for the other replica to commit the records.
const COPY_BYTES_MAX: i32 = 1 << 20;
const COPY_WAIT_MAX: Duration = Duration::from_millis(500);
const COPY_COUNT_MAX: usize = 10;

/// Repairs the segments that were reported as corrupt.
pub(super) struct Repairer<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    logs: Arc<Logs<E>>,
    remote: Option<Arc<super::Remote<E>>>,
    /// For each segment, what its last repair found neither at a replica nor in the bucket.
    gaps: Mutex<BTreeMap<CorruptSegment, Gap>>,
}

#[derive(Clone)]
struct Gap {
    offsets: Range<Offset>,
    /// That of the log.
    generation: u64,
}

impl<E: Env> Repairer<E> {
    pub(super) fn new(
        node: &Arc<NodeContext<E>>,
        metadata: &Arc<MetadataCache>,
        logs: &Arc<Logs<E>>,
        remote: Option<Arc<super::Remote<E>>>,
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
        // The end and the length of each segment's backoff.
        let mut backoff: BTreeMap<CorruptSegment, (Instant, Duration)> = BTreeMap::new();
        loop {
            let now = self.node.env.now();
            if self.logs.failures.retries_repairs.swap(false, Ordering::Relaxed) {
                backoff.values_mut().for_each(|(until, _)| *until = now);
            }

            let is_due = |log: &CorruptSegment| backoff.get(log).is_none_or(|(until, _)| *until <= now);
            if let Some(corrupt) = self.logs.failures.next_corrupt_segment(is_due) {
                let has_waited = backoff.get(&corrupt).is_some_and(|(_, delay)| *delay == RETRY_MAX);
                if self.repair(&corrupt, has_waited).await {
                    self.logs.failures.on_repaired(&corrupt);
                    backoff.remove(&corrupt);
                    self.gaps.lock().remove(&corrupt);
                } else {
                    let delay =
                        backoff.get(&corrupt).map_or(RETRY_MIN, |(_, delay)| RETRY_MAX.min(*delay * 2));
                    backoff.insert(corrupt, (self.node.env.now() + delay, delay));
                }
                continue;
            }

            let backoff_elapsed = async {
                match backoff.values().map(|(until, _)| until).filter(|until| **until > now).min() {
                    Some(until) => self.node.env.sleep_until(*until).await,
                    None => std::future::pending().await,
                }
            };

            tokio::select! {
                biased;
                () = self.logs.failures.repair_due.notified() => {}
                () = backoff_elapsed => {}
            }
        }
    }

    /// Returns whether the repair is finished. `has_waited` means that other replicas have had time to provide the
    /// records.
    async fn repair(
        &self,
        CorruptSegment { topic_partition, segment }: &CorruptSegment,
        has_waited: bool,
    ) -> bool {
        // The partition may have been deleted or reassigned.
        let Some(partition) = self.logs.table.at(topic_partition) else { return true };
        if partition.with(|log| log.future().is_some()) {
            return false;
        }
        let accepts_loss = matches!(
            self.node.configs(&self.metadata.image()).topic_value(&topic_partition.topic, ACCEPTS_DATA_LOSS),
            Some(ConfigValue::Boolean(true))
        );
        let may_have_copy =
            !self.other_replicas(&partition).is_empty() || self.bucket_of(&partition).is_some();
        let unrecoverable = if accepts_loss && (has_waited || !may_have_copy) {
            Unrecoverable::SetAside
        } else {
            Unrecoverable::Keep
        };

        let repaired = self.rewrite(&partition, *segment, unrecoverable).await;
        // The repair may have found that other segments are lost too.
        self.logs.failures.queue_corrupt_segments(&*partition);
        match repaired {
            Ok(is_rewritten) => {
                if is_rewritten {
                    self.node.metrics.repaired_segments.add(1);
                    tracing::info!(partition = %topic_partition, segment = segment.0, "repaired a corrupt segment");
                }
                !partition.with(|log| {
                    log.corrupt_segments().contains(segment)
                        || log.lost_segments().any(|lost| lost == *segment)
                })
            }
            Err(RepairError::Log(error)) => {
                tracing::warn!(partition = %topic_partition, segment = segment.0, %error, "failed to repair a corrupt segment; retrying");
                self.logs.failures.read_failed(&partition.topic_partition, &error);
                false
            }
            // Just after a start. The next attempt can use the bucket.
            Err(RepairError::NoCopy { .. })
                if self.bucket_of(&partition).is_some_and(|it| !it.status().is_checked) =>
            {
                false
            }
            Err(error @ RepairError::NoCopy { .. }) => {
                let topic = &topic_partition.topic;
                tracing::error!(partition = %topic_partition, segment = segment.0, %error,
                    "failed to repair a corrupt segment; retrying. Start a broker that has a replica of these records, or \
                     accept their loss with `ottla configs set topic {topic} {ACCEPTS_DATA_LOSS}=true`; see \
                     docs/operations/repair-corrupt-records.md");
                false
            }
        }
    }

    /// Returns whether the segment was rewritten.
    async fn rewrite(
        &self,
        partition: &Partition<E>,
        segment: Offset,
        unrecoverable: Unrecoverable,
    ) -> Result<bool, RepairError> {
        let from_replicas = |offset| self.copy_from_replicas(partition, offset);
        let Some(remote) = self.bucket_of(partition) else {
            return storage::repair_segment(partition, segment, unrecoverable, from_replicas).await;
        };
        let from_bucket = |offset| async move {
            remote.copy(partition, offset).await.map_err(|error| format!("the bucket: {error}"))
        };
        let from_either = |offset| async move {
            match from_replicas(offset).await {
                Ok(batches) => Ok(batches),
                Err(reason) => from_bucket(offset).await.map_err(|error| format!("{reason}; {error}")),
            }
        };

        // The bucket often has all of a segment but its end. Each retry would download the rest in vain.
        let key = CorruptSegment { topic_partition: partition.topic_partition.clone(), segment };
        let gap = self.gaps.lock().get(&key).cloned();
        if let Some(Gap { offsets, generation }) = gap
            && unrecoverable == Unrecoverable::Keep
            && partition
                .with(|log| log.generation() == generation && offsets.start >= log.local_start_offset())
        {
            from_either(offsets.start).await.map_err(|reason| RepairError::NoCopy { offsets, reason })?;
        }

        // The bucket keeps records for days after compaction has removed them, so using it takes more work.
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
    fn bucket_of(&self, partition: &Partition<E>) -> Option<&super::Remote<E>> {
        self.remote.as_deref().filter(|_| partition.with(|log| log.config().is_in_bucket()))
    }

    /// All other replicas, including those on offline brokers.
    fn other_replicas(&self, partition: &Partition<E>) -> Vec<NodeId> {
        let image = self.metadata.image();
        let topic = image.topic_by_id(partition.topic_id);
        let registration = topic.and_then(|topic| topic.partitions.get(&partition.topic_partition.partition));
        let replicas = registration.into_iter().flat_map(|registration| &registration.replicas);
        replicas.filter(|id| **id != self.node.config.node_id).copied().collect()
    }

    /// Whole batches from `offset` on, from any replica that has them.
    async fn copy_from_replicas(&self, partition: &Partition<E>, offset: Offset) -> Result<Bytes, String> {
        let mut reason = "no other replica is online".to_owned();
        // A replica outside the ISR serves what it knows to be committed, which is enough for older records.
        let image = self.metadata.image();
        let in_sync = others_in_sync(&self.node, &image, partition);
        let mut sources = self.other_replicas(partition);
        sources.retain(|id| image.cluster.brokers.get(id).is_some_and(|broker| broker.is_active()));
        sources.sort_by_key(|id| !in_sync.contains(id));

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
        let request = FetchRequest {
            max_wait_ms: COPY_WAIT_MAX.as_millis() as i32,
            min_bytes: 1,
            topics: vec![topic],
            ..FetchRequest::default()
        };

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
