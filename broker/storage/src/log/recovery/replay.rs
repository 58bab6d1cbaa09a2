//! Rebuilds the leader epochs and the producer state from the batches that recovery reads.
//!
//! A batch's CRC covers neither its base offset nor its leader epoch. The replay therefore also notes where these fields
//! look wrong, so that recovery does not take such a batch for verified.

use bytes::Bytes;
use model::{LeaderEpoch, Offset};
use records::BatchHeader;

use crate::leader_epochs::LeaderEpochs;
use crate::log::derivation::Derivation;

/// The state that recovery derives from the batches.
#[derive(Clone)]
pub(super) struct Replay<'a> {
    /// The contents of `leader-epoch-checkpoint`.
    pub stored_epochs: &'a LeaderEpochs,
    /// Everything before this offset is known to be flushed.
    pub flushed_end: Offset,
    /// Batches from this offset on are verified, and may exist only in the page cache.
    pub recovery_point: Offset,

    /// The producer and transaction state in the current segment.
    pub derivation: Derivation,
    /// The leader epochs up to the last batch.
    pub epochs: LeaderEpochs,
    /// The offset after the last batch.
    pub next_offset: Offset,
    /// The base offset of the last batch.
    pub last_base: Offset,

    /// The size of the current segment's batches that are before the recovery point.
    pub flushed_bytes: u64,
    /// Whether a batch would have ended at `flushed_end` without the gap before it, so that its base offset may be corrupt.
    pub skips_flushed_end: bool,
    /// Whether the leader epoch of some batch differs from `epochs`.
    pub has_epoch_conflict: bool,
}

impl Replay<'_> {
    /// Applies the next batch of the log.
    pub fn apply(&mut self, header: &BatchHeader, body: &Bytes) {
        self.derivation.apply(header, body);

        let previous_epoch = self.epochs.latest();
        // The file has the epochs of flushed batches, and the CRC does not protect those in their headers.
        if header.base_offset >= self.flushed_end || self.epochs.epoch_at(header.base_offset).is_none() {
            self.assign_epoch(header);
        }
        let has_lost_epoch = self.epochs.latest() < previous_epoch;
        self.has_epoch_conflict |= has_lost_epoch || self.epochs.verify(header).is_err();

        let end_without_gap = self.next_offset.plus(i64::from(header.last_offset_delta) + 1);
        self.skips_flushed_end |=
            end_without_gap == self.flushed_end && header.next_offset() > end_without_gap;

        self.last_base = header.base_offset;
        self.next_offset = header.next_offset();
        if header.last_offset() < self.recovery_point {
            self.flushed_bytes += header.size_bytes() as u64;
        }
    }

    fn assign_epoch(&mut self, header: &BatchHeader) {
        let epoch = header.leader_epoch;

        // Epochs never decrease, so either this batch or the previous one has a corrupt epoch. Verification finds it later.
        if self.epochs.latest() > Some(epoch) {
            if !self.is_previous_batch_outlier(epoch) {
                return;
            }
            self.epochs.truncate_to(self.last_base);
        }

        if self.epochs.latest() < Some(epoch) {
            self.assign_compacted_epochs(header);
        }
        self.epochs.assign(epoch, header.base_offset);
    }

    /// Whether only the previous batch has the latest epoch, and the epochs are in order if `next_epoch` replaces it.
    fn is_previous_batch_outlier(&self, next_epoch: LeaderEpoch) -> bool {
        let [.., (earlier_epoch, _), (_, latest_start)] = self.epochs.entries() else { return false };
        *latest_start == self.last_base && *earlier_epoch <= next_epoch
    }

    /// Assigns the epochs that begin in the gap before a batch. Only the file knows them, because their first batches were
    /// compacted away.
    fn assign_compacted_epochs(&mut self, header: &BatchHeader) {
        let gap = self.next_offset..header.base_offset;
        for &(epoch, start) in self.stored_epochs.entries() {
            let is_in_order = self.epochs.latest() < Some(epoch) && epoch <= header.leader_epoch;
            if gap.contains(&start) && is_in_order {
                self.epochs.assign(epoch, start);
            }
        }
    }
}
