//! The leader's checks of transactional batches and markers (KIP-890).
//!
//! The first batch of a transaction in a partition is appended only after the transaction coordinator has confirmed that
//! the partition belongs to the transaction. Otherwise no marker would ever follow, and the last stable offset would never
//! advance. The transaction may also end between that confirmation and the append. A marker with a bumped epoch then fences
//! the batch; for other markers, the log remembers their offsets and compares them with the batch's [`VerificationGuard`].

use std::collections::BTreeMap;
use std::time::Duration;

use env::Env;
use model::{Instant, LeaderEpoch, Offset, ProducerEpoch, ProducerId};

use super::Log;
use crate::error::AppendError;
use crate::produced_batch::ProducedBatch;
use crate::transaction_marker::TransactionMarker;

/// How long a marker is remembered: far longer than a request to the transaction coordinator may take.
const MARKER_MEMORY: Duration = Duration::from_mins(10);

/// Why a transactional batch may be appended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TransactionCheck {
    /// The producer's transaction must be open in this log.
    Open,
    /// The coordinator has confirmed the partition since the guard was issued.
    Verified(VerificationGuard),
    /// `transaction.partition.verification.enable` is off.
    Disabled,
}

/// When a transactional producer gets a new epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EpochBump {
    /// Only when it is initialized or fenced, so that its transactions share an epoch.
    PerSession,
    /// At the end of each transaction (`transaction.version` 2).
    PerTransaction,
}

/// The state of a log before its leader sent a request to the transaction coordinator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct VerificationGuard {
    leader_epoch: LeaderEpoch,
    log_end_offset: Offset,
    epoch_bump: EpochBump,
}

/// For each producer, the offset and time of its last marker that does not fence late batches by its epoch.
#[derive(Debug, Default)]
pub(super) struct RecentMarkers(BTreeMap<ProducerId, RecentMarker>);

#[derive(Debug)]
struct RecentMarker {
    offset: Offset,
    written: Instant,
}

impl RecentMarkers {
    /// Whether the producer has a marker at or after `offset`.
    fn has_marker_from(&self, producer_id: ProducerId, offset: Offset) -> bool {
        self.0.get(&producer_id).is_some_and(|marker| marker.offset >= offset)
    }

    pub(super) fn forget(&mut self, producer_id: ProducerId) {
        self.0.remove(&producer_id);
    }

    pub(super) fn remove_expired(&mut self, now: Instant) {
        self.0.retain(|_, marker| now.saturating_since(marker.written) < MARKER_MEMORY);
    }
}

impl<E: Env> Log<E> {
    /// Prepares a transactional append as leader of `leader_epoch`. Returns `None` if the producer's transaction is open in
    /// this log. Otherwise the caller must verify the partition with the coordinator, and attach the guard to the batch.
    ///
    /// # Errors
    /// `InvalidProducerEpoch` if the log knows a newer epoch of the producer.
    pub fn begin_verification(
        &self,
        (producer_id, producer_epoch): (ProducerId, ProducerEpoch),
        leader_epoch: LeaderEpoch,
        epoch_bump: EpochBump,
    ) -> Result<Option<VerificationGuard>, AppendError> {
        self.producers.check_epoch(producer_id, producer_epoch)?;
        if self.producers.is_in_transaction(producer_id, producer_epoch) {
            return Ok(None);
        }
        Ok(Some(VerificationGuard { leader_epoch, log_end_offset: self.log_end_offset, epoch_bump }))
    }

    /// Checks that a transactional data batch continues an open transaction, or may begin one.
    pub(super) fn check_transaction(
        &mut self,
        batch: &ProducedBatch,
        leader_epoch: LeaderEpoch,
    ) -> Result<(), AppendError> {
        let producer_id = batch.header.producer_id;
        let producer_epoch = batch.header.producer_epoch;
        if !batch.header.has_producer_id() || self.producers.is_in_transaction(producer_id, producer_epoch) {
            return Ok(());
        }

        self.producers.check_epoch(producer_id, producer_epoch)?;
        let guard = match batch.transaction_check {
            TransactionCheck::Open => return Err(AppendError::TransactionNotOpen { producer_id }),
            TransactionCheck::Disabled => return Ok(()),
            TransactionCheck::Verified(guard) => guard,
        };

        // Another leader may have appended a marker meanwhile.
        if guard.leader_epoch != leader_epoch {
            return Err(AppendError::NotLeader);
        }
        if self.recent_markers.has_marker_from(producer_id, guard.log_end_offset) {
            // Brokers before Kafka 4.2 do not say whether they bumped the epoch, so the marker may belong to the previous
            // transaction. The retry adds the partition again.
            return Err(if guard.epoch_bump == EpochBump::PerTransaction {
                AppendError::TransactionEnding { producer_id }
            } else {
                AppendError::TransactionNotOpen { producer_id }
            });
        }
        self.check_forgotten_markers(producer_id, guard.log_end_offset)?;

        // A new epoch starts at sequence 0, even if the log does not know the producer.
        let first_sequence = batch.header.base_sequence;
        if guard.epoch_bump == EpochBump::PerTransaction
            && first_sequence != 0
            && self.producers.get(producer_id).is_none()
        {
            return Err(AppendError::OutOfOrderSequence { producer_id, first_sequence, last_sequence: -1 });
        }
        Ok(())
    }

    /// Notes a marker that is about to be appended, for the verifications that are in progress.
    pub(super) fn remember_marker(&mut self, marker: &TransactionMarker) {
        let recent = RecentMarker { offset: self.log_end_offset, written: self.env.now() };
        self.recent_markers.0.insert(marker.producer_id, recent);
    }
}
