//! The result of reading one partition: its part of the response, and what it means for the wait of the fetch.

use std::sync::Arc;

use env::{Env, FileOf, Part};
use model::{ErrorCode, Instant, NodeId, Offset};
use replication::EpochEnd;
use storage::{AbortedTransaction, ReadError, ReadRequest, ReadSlice};
use wire::fetch_response::BatchReference;

use crate::replicas::peers::others_in_sync;
use crate::replicas::{Activity, Partition, PartitionFetch, ReplicaManager};

/// The result of reading one partition.
pub(crate) struct PartitionRead<E: Env> {
    /// `None` if the partition is not on this broker.
    pub(crate) partition: Option<Arc<Partition<E>>>,
    pub(crate) error: ErrorCode,
    pub(crate) high_watermark: Offset,
    pub(crate) last_stable_offset: Offset,
    pub(crate) log_start_offset: Offset,
    /// The epoch at which the client's log diverges from this one, and its end offset (KIP-320).
    pub(crate) diverging: Option<EpochEnd>,
    /// The replica that the client should read from instead, or [`NodeId::NONE`].
    pub(crate) preferred_replica: NodeId,
    /// The aborted transactions among the records, for `read_committed`. As in Kafka, it is an empty list for a partition
    /// that is not on this broker.
    pub(crate) aborted: Option<Vec<AbortedTransaction>>,
    pub(crate) parts: Vec<Part<FileOf<E>>>,
    pub(crate) size_bytes: u64,
    /// Whether a [filler](storage::is_filler) may be among the batches.
    pub(super) may_have_fillers: bool,
    /// The bytes that count towards `min_bytes`. A read that stops early at a limit, because only whole batches are
    /// returned, counts as much as Apache Kafka's response with a partial last batch.
    pub(crate) filled_bytes: u64,
    /// Whether the fetch responds now, even with less than `min_bytes`.
    pub(crate) ends_wait: bool,
    /// Where the next fetch continues; `None` if the log had nothing for this one.
    pub(super) end_offset: Option<Offset>,
    /// When the throttle that withholds the records may end.
    pub(super) throttled_until: Option<Instant>,
    /// Whether the records are in the bucket, and not downloaded yet.
    pub(super) is_downloading: bool,
    pub(crate) activity: Activity,
}

impl<E: Env> PartitionRead<E> {
    pub(super) fn failed(error: ErrorCode) -> Self {
        Self {
            partition: None,
            error,
            high_watermark: Offset::UNKNOWN,
            last_stable_offset: Offset::UNKNOWN,
            log_start_offset: Offset::UNKNOWN,
            diverging: None,
            preferred_replica: NodeId::NONE,
            aborted: None,
            parts: Vec::new(),
            size_bytes: 0,
            may_have_fillers: false,
            filled_bytes: 0,
            ends_wait: true,
            end_offset: None,
            throttled_until: None,
            is_downloading: false,
            activity: Activity::Active,
        }
    }

    /// Leaves the records out of the response.
    pub(crate) fn withhold_records(&mut self) {
        self.parts = Vec::new();
        self.size_bytes = 0;
        if let Some(aborted) = &mut self.aborted {
            aborted.clear();
        }
    }

    /// Replaces the records by references, if the follower holds the first batch. Returns those, and leaves the size of
    /// their batches in `size_bytes`.
    pub(crate) fn replace_by_references(
        &mut self,
        follower: NodeId,
        fetch: &PartitionFetch,
    ) -> Vec<BatchReference> {
        let Some(end) = self.end_offset.filter(|_| self.size_bytes > 0) else { return Vec::new() };
        let Some(mut locked) = self.partition.as_ref().and_then(|partition| partition.try_lock()) else {
            return Vec::new();
        };

        // The lock was released since the read. A note of a later epoch would bypass that read's check for divergence.
        let (references, size_bytes) =
            locked.notes.take_references(follower, fetch.current_leader_epoch, fetch.fetch_offset..end);
        if !references.is_empty() {
            self.parts = Vec::new();
            self.size_bytes = size_bytes;
        }
        references
    }

    /// The result for a partition that the client may not read. The fetch still waits for its other partitions.
    pub(super) fn denied(error: ErrorCode) -> Self {
        Self { aborted: Some(Vec::new()), ends_wait: false, ..Self::failed(error) }
    }

    /// The result of a read of the local log. It has no batches if the next records are not committed, or not flushed
    /// again after a crash.
    pub(super) fn from_log(request: &ReadRequest, LogRead { slice, aborted }: LogRead<E>) -> Self {
        let has_records = slice.size_bytes > 0;
        let stopped_early = has_records && slice.end_offset < request.upper_bound;
        let filled_bytes =
            if stopped_early { slice.size_bytes.max(request.bytes_max) } else { slice.size_bytes };

        // A corrupt header can hide records, so a read that should have found some is verified too.
        let expected_records = request.at_least_one && request.offset < request.upper_bound;
        let end_offset = if has_records || expected_records { Some(slice.end_offset) } else { None };

        Self {
            high_watermark: slice.high_watermark,
            last_stable_offset: slice.last_stable_offset,
            log_start_offset: slice.log_start_offset,
            aborted,
            parts: slice.parts,
            size_bytes: slice.size_bytes,
            may_have_fillers: slice.may_have_fillers,
            filled_bytes,
            ends_wait: slice.is_from_older_segment,
            end_offset,
            ..Self::failed(ErrorCode::None)
        }
    }
}

/// Batches of the local log.
pub(super) struct LogRead<E: Env> {
    pub(super) slice: ReadSlice<FileOf<E>>,
    /// The aborted transactions among the batches, for `read_committed`.
    pub(super) aborted: Option<Vec<AbortedTransaction>>,
}

/// Reports a failed read, which may start a repair, and returns the result for the client.
pub(super) fn failed_read<E: Env>(
    replicas: &ReplicaManager<E>,
    partition: &Partition<E>,
    error: &ReadError,
) -> PartitionRead<E> {
    replicas.logs.failures.read_failed(&partition.topic_partition, error);

    let is_repairable = matches!(error, ReadError::Corrupt { .. })
        && !others_in_sync(&replicas.node, &replicas.metadata.image(), partition).is_empty();
    if is_repairable {
        // Clients retry this error, unlike CORRUPT_MESSAGE.
        return PartitionRead::failed(ErrorCode::KafkaStorageError);
    }
    PartitionRead::failed(error.code())
}
