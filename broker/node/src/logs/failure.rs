//! Disk errors, and what each of them leads to.
//!
//! A failed write or fsync stops the node, even if it has other log directories: the log's memory
//! and files may no longer agree, and a repeated fsync can succeed although the kernel has dropped
//! the data. Operations that fail for lack of disk space or file descriptors can be retried. A
//! segment that is corrupt, unreadable or lost is queued for repair.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use env::Env;
use model::{Offset, TopicPartition};
use parking_lot::Mutex;
use storage::{AppendError, LogError, ReadError, StorageError};
use tokio::sync::Notify;

use super::LogOwner;
use crate::context::{NodeContext, NodeFailure};

/// Collects the disk errors of a node, and decides which of them stop it.
pub(crate) struct DiskFailures<E: Env> {
    node: Arc<NodeContext<E>>,
    /// The number of transient errors so far.
    transient_count: AtomicU64,
    corrupt: Mutex<BTreeSet<CorruptSegment>>,
    /// Notified when a repair is due.
    pub(crate) repair_due: Notify,
    /// Whether failed repairs are to be retried without waiting for their backoff.
    pub(crate) retries_repairs: AtomicBool,
}

/// A corrupt segment of a partition.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct CorruptSegment {
    pub(crate) topic_partition: TopicPartition,
    /// The segment's base offset.
    pub(crate) segment: Offset,
}

impl<E: Env> DiskFailures<E> {
    pub(super) fn new(node: Arc<NodeContext<E>>) -> Self {
        Self {
            node,
            transient_count: Default::default(),
            corrupt: Default::default(),
            repair_due: Default::default(),
            retries_repairs: Default::default(),
        }
    }

    /// Handles a storage error. This is the only place that takes a log directory offline.
    pub(crate) fn storage_failed(&self, partition: &TopicPartition, error: &StorageError) {
        if let Some(segment) = error.unreadable_segment().or_else(|| error.lost_segment()) {
            return self.segment_failed(partition, segment, error);
        }
        if error.is_unreadable() {
            return tracing::error!(partition = %partition, %error, "failed to read a file of a partition; check the disk");
        }

        if error.is_transient() {
            let count = self.transient_count.fetch_add(1, Ordering::Relaxed) + 1;
            // Clients keep retrying, so log at exponentially growing intervals.
            if count.is_power_of_two() {
                let problem = if error.is_disk_full() {
                    "failed to write to the log directory, which may be full"
                } else {
                    "ran out of file descriptors; raise the process's limit (ulimit -n)"
                };
                tracing::warn!(partition = %partition, %error, count, "{problem}; clients get a retriable error");
            }
            return;
        }

        tracing::error!(partition = %partition, %error, "log directory failed; stopping the node. Check the disk");
        self.node.metrics.offline_log_dirs.set(1);
        let dir = self
            .node
            .config
            .log_dirs
            .iter()
            .find(|dir| error.path.starts_with(dir))
            .unwrap_or(&self.node.config.log_dirs[0]);
        self.node.fail(NodeFailure {
            message: format!("log directory {} failed: {error}", dir.display()),
            failed_path: Some(dir.clone()),
        });
    }

    /// Reports a failed append, if the disk caused it.
    pub(crate) fn append_failed(&self, partition: &TopicPartition, error: &AppendError) {
        match error {
            AppendError::Storage(error) => self.storage_failed(partition, error),
            AppendError::LogCorrupt(error) => self.read_failed(partition, error),
            _ => {}
        }
    }

    /// Reports a failed log operation, if the disk caused it.
    pub(crate) fn log_failed(&self, partition: &TopicPartition, error: &LogError) {
        if let LogError::Storage(error) = error {
            self.storage_failed(partition, error);
        }
    }

    /// Reports a failed read, if the disk or corruption caused it.
    pub(crate) fn read_failed(&self, partition: &TopicPartition, error: &ReadError) {
        match error {
            ReadError::Storage(error) => self.storage_failed(partition, error),
            ReadError::Corrupt { segment, .. } => self.segment_failed(partition, *segment, error),
            _ => {}
        }
    }

    /// Queues the segments in which recovery or a truncation kept corrupt batches, and those that are lost.
    pub(crate) fn queue_corrupt_segments(&self, partition: &impl LogOwner<E>) {
        for segment in partition.with(|log| log.corrupt_segments().clone()) {
            let reason =
                "the segment has corrupt records, and the partition rejects produce requests meanwhile";
            self.segment_failed(partition.topic_partition(), segment, &reason);
        }
        self.queue_lost_segments(
            partition.topic_partition(),
            partition.with(|log| log.lost_segments().collect()),
        );
    }

    /// Queues segments that have lost a file.
    pub(super) fn queue_lost_segments(&self, partition: &TopicPartition, segments: Vec<Offset>) {
        for segment in segments {
            self.segment_failed(partition, segment, &"a file of the segment is lost");
        }
    }

    fn segment_failed(&self, partition: &TopicPartition, segment: Offset, error: &dyn std::fmt::Display) {
        let mut corrupt = self.corrupt.lock();
        // Only the first failure is logged, because clients retry the read until the segment is
        // repaired.
        if corrupt.insert(CorruptSegment { topic_partition: partition.clone(), segment }) {
            self.node.metrics.corrupt_segments.set(corrupt.len() as i64);
            tracing::error!(partition = %partition, segment = segment.0, %error, "failed to read segment; repairing it");
            self.repair_due.notify_one();
        }
    }

    /// Makes failed repairs run again at once.
    pub(crate) fn retry_repairs(&self) {
        if !self.corrupt.lock().is_empty() {
            self.retries_repairs.store(true, Ordering::Relaxed);
            self.repair_due.notify_one();
        }
    }

    /// The first corrupt segment that matches `filter`.
    pub(crate) fn next_corrupt_segment(
        &self,
        filter: impl Fn(&CorruptSegment) -> bool,
    ) -> Option<CorruptSegment> {
        self.corrupt.lock().iter().find(|log| filter(log)).cloned()
    }

    /// Removes a segment that was repaired or deleted from the queue.
    pub(crate) fn on_repaired(&self, log: &CorruptSegment) {
        let mut corrupt = self.corrupt.lock();
        corrupt.remove(log);
        self.node.metrics.corrupt_segments.set(corrupt.len() as i64);
    }
}
