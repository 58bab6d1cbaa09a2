//! The control batch that commits or aborts a transaction in one partition.

use bytes::Bytes;
use model::{CoordinatorEpoch, ProducerEpoch, ProducerId, TimestampMs};
use records::{BatchBuilder, ControlRecordType, EndTxnMarker};

/// A marker that a transaction coordinator or an administrator wants appended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TransactionMarker {
    /// The producer whose transaction ends.
    pub producer_id: ProducerId,
    /// Its epoch from now on.
    pub producer_epoch: ProducerEpoch,
    /// The epoch of the coordinator. A marker of an older coordinator than the producer's last one is rejected.
    pub coordinator_epoch: CoordinatorEpoch,
    /// Whether the transaction commits; otherwise it aborts.
    pub is_commit: bool,
    /// Whether the epoch was bumped to end the transaction, as `transaction.version` 2 always does (KIP-1228).
    pub has_bumped_epoch: bool,
}

impl TransactionMarker {
    /// The control batch, at offset 0.
    pub fn to_batch(self, now: TimestampMs) -> Bytes {
        let mut builder =
            BatchBuilder::control().producer(self.producer_id, self.producer_epoch, -1).transactional(true);
        let kind = if self.is_commit { ControlRecordType::Commit } else { ControlRecordType::Abort };
        let value = EndTxnMarker { coordinator_epoch: self.coordinator_epoch }.to_value();
        builder.push_control(kind, now, &value);
        builder.build()
    }
}
