//! The producer state of a log, for idempotence and open transactions.
//!
//! Each producer id has its epoch and its last five batches, so that a retry is detected as a duplicate and gets the
//! original response. `check` validates a batch without changing anything. `apply` cannot fail, because it also rebuilds
//! the state from batches that are already in the log. Snapshot files hold the state at an offset (see
//! [`ProducerState::to_snapshot`]).
//!
//! A transaction opens with its producer's first transactional batch, and ends with a marker. It holds back the last stable
//! offset until that marker is below the high watermark, because the marker could still be truncated. A producer with an
//! open transaction is never evicted and never expires.

mod snapshot;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use model::{CoordinatorEpoch, Instant, Offset, ProducerEpoch, ProducerId, TimestampMs};
use records::{BatchHeader, ControlRecordType, EndTxnMarker, RecordViews};

use crate::aborted_transaction::AbortedTransaction;
use crate::error::AppendError;
use crate::transaction_marker::TransactionMarker;

pub use snapshot::SnapshotError;

/// How many batches per producer are kept for duplicate detection.
const BATCH_COUNT_MAX: usize = 5;
/// The maximum number of producers per log. A broker's leaders admit no more; otherwise the oldest are evicted.
pub const PRODUCER_COUNT_MAX: usize = 100_000;

/// One batch of a producer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProducedRange {
    /// The last sequence number.
    pub last_sequence: i32,
    /// The last offset.
    pub last_offset: Offset,
    /// The last offset minus the first.
    pub offset_delta: i32,
    /// The largest timestamp.
    pub timestamp: TimestampMs,
}

impl ProducedRange {
    /// The first offset.
    pub fn first_offset(&self) -> Offset {
        self.last_offset.plus(-i64::from(self.offset_delta))
    }

    fn first_sequence(&self) -> i32 {
        // Counts back over the wrap from 2^31-1 to 0.
        (i64::from(self.last_sequence) - i64::from(self.offset_delta)).rem_euclid(1 << 31) as i32
    }
}

/// One producer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProducerEntry {
    /// The producer's newest epoch.
    pub epoch: ProducerEpoch,
    /// The last batches in that epoch, oldest first; at most five.
    pub batches: VecDeque<ProducedRange>,
    /// The largest timestamp of the last batch or marker, from which the producer's expiry counts.
    pub last_timestamp: TimestampMs,
    /// The epoch of the transaction coordinator that wrote the last marker, -1 before the first.
    pub coordinator_epoch: CoordinatorEpoch,
    /// Where the open transaction starts, if there is one.
    pub transaction_first_offset: Option<Offset>,
    /// When idleness was first measured since the last batch or marker, or since the entry was loaded.
    idle_since: Option<Instant>,
}

impl ProducerEntry {
    fn new(epoch: ProducerEpoch) -> Self {
        Self {
            epoch,
            batches: VecDeque::new(),
            last_timestamp: TimestampMs::NONE,
            coordinator_epoch: CoordinatorEpoch(-1),
            transaction_first_offset: None,
            idle_since: None,
        }
    }

    fn check_epoch(&self, producer_id: ProducerId, batch_epoch: ProducerEpoch) -> Result<(), AppendError> {
        if batch_epoch < self.epoch {
            Err(AppendError::InvalidProducerEpoch { producer_id, batch_epoch, current_epoch: self.epoch })
        } else {
            Ok(())
        }
    }

    /// The earlier append of `batch`, if it is one of the last five.
    ///
    /// A transactional batch has an original only in the open transaction. A client that aborts without a new epoch can give
    /// other records the sequence numbers of a batch that it takes for lost, and would commit without them.
    fn find_duplicate(&self, batch: &BatchHeader) -> Option<ProducedRange> {
        let original = self.batches.iter().copied().find(|range| {
            range.first_sequence() == batch.base_sequence && range.last_sequence == batch.last_sequence()
        })?;
        mistakes::inject!(EndedTransactionHasOriginals => return Some(original));

        let is_in_open_transaction =
            self.transaction_first_offset.is_some_and(|first| first <= original.last_offset);
        (is_in_open_transaction || !batch.attributes.is_transactional()).then_some(original)
    }

    /// How long the producer has been idle at least. The first call after a batch or marker starts the measurement.
    pub(crate) fn measure_idleness(&mut self, now: Instant) -> Duration {
        now.saturating_since(*self.idle_since.get_or_insert(now))
    }

    /// The offset after the producer's last batch in this epoch.
    pub(crate) fn end_offset(&self) -> Option<Offset> {
        self.batches.back().map(|batch| batch.last_offset.plus(1))
    }

    /// Whether the producer has batches in this epoch, all before `end`.
    pub(crate) fn ends_by(&self, end: Offset) -> bool {
        self.end_offset().is_some_and(|own| own <= end)
    }

    /// Adds a batch, and allocates for no more batches than it keeps.
    fn push(&mut self, batch: ProducedRange) {
        if self.batches.len() == BATCH_COUNT_MAX {
            self.batches.pop_front();
        }
        self.batches.reserve_exact(1);
        self.batches.push_back(batch);
    }

    /// The sequence number of the producer's last record in this epoch, -1 for none.
    pub fn last_sequence(&self) -> i32 {
        self.batches.back().map_or(-1, |batch| batch.last_sequence)
    }
}

/// The producers of a log. An empty state allocates nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProducerState {
    /// Producer ids mostly arrive in ascending order, which leaves the nodes half empty. Boxes keep that waste small.
    producers: BTreeMap<ProducerId, Box<ProducerEntry>>,
    /// The first offset and the producer of each open transaction.
    open_transactions: BTreeSet<(Offset, ProducerId)>,
    /// The first offset of each transaction that has ended, with that of its marker, until the marker is committed.
    ended_transactions: BTreeMap<Offset, Offset>,
}

impl ProducerState {
    /// Validates the epoch and sequence number of a client's batch. `Some` is the earlier append of a duplicate: nothing
    /// is written, and the client gets the original offsets.
    pub fn check(&self, batch: &BatchHeader) -> Result<Option<ProducedRange>, AppendError> {
        mistakes::inject!(SequencesAreNotChecked => return Ok(None));
        if !batch.has_producer_id() {
            return Ok(None);
        }
        // An unknown producer may start at any sequence number, since its state may have expired or been deleted.
        let Some(entry) = self.producers.get(&batch.producer_id) else { return Ok(None) };
        entry.check_epoch(batch.producer_id, batch.producer_epoch)?;

        let is_same_epoch = batch.producer_epoch == entry.epoch;
        if is_same_epoch && let Some(original) = entry.find_duplicate(batch) {
            return Ok(Some(original));
        }

        // A new epoch starts at sequence number 0, and so does the batch after the largest sequence number.
        let last_sequence = if is_same_epoch { entry.last_sequence() } else { -1 };
        let expected = if last_sequence == i32::MAX { 0 } else { last_sequence + 1 };
        mistakes::inject!(SequenceGapIsAccepted if is_same_epoch && batch.base_sequence > expected => return Ok(None));
        if batch.base_sequence != expected {
            return Err(AppendError::OutOfOrderSequence {
                producer_id: batch.producer_id,
                first_sequence: batch.base_sequence,
                last_sequence,
            });
        }

        if entry.transaction_first_offset.is_some() && !batch.attributes.is_transactional() {
            return Err(AppendError::TransactionOpen { producer_id: batch.producer_id });
        }
        Ok(None)
    }

    /// Checks that the log knows no newer epoch of the producer.
    pub fn check_epoch(&self, id: ProducerId, epoch: ProducerEpoch) -> Result<(), AppendError> {
        self.get(id).map_or(Ok(()), |entry| entry.check_epoch(id, epoch))
    }

    /// Validates the producer epoch and the coordinator epoch of a marker. A repeated marker is valid.
    pub fn check_marker(&self, marker: &TransactionMarker) -> Result<(), AppendError> {
        let producer_id = marker.producer_id;
        let epoch = marker.producer_epoch;
        let Some(entry) = self.get(producer_id) else { return Ok(()) };
        entry.check_epoch(producer_id, epoch)?;

        // A marker with a bumped epoch ends a transaction of the previous epoch, so one that is open in the marker's own epoch
        // began later. The exception is the largest epoch, which cannot be bumped.
        if marker.has_bumped_epoch && epoch.0 < i16::MAX && self.is_in_transaction(producer_id, epoch) {
            return Err(AppendError::LateMarker { producer_id, epoch });
        }
        if marker.coordinator_epoch < entry.coordinator_epoch {
            return Err(AppendError::CoordinatorFenced {
                marker_epoch: marker.coordinator_epoch,
                current_epoch: entry.coordinator_epoch,
            });
        }
        Ok(())
    }

    /// Whether the producer has an open transaction in this epoch.
    pub fn is_in_transaction(&self, id: ProducerId, epoch: ProducerEpoch) -> bool {
        self.get(id).is_some_and(|entry| entry.epoch == epoch && entry.transaction_first_offset.is_some())
    }

    /// One producer, if it is known.
    pub fn get(&self, id: ProducerId) -> Option<&ProducerEntry> {
        self.producers.get(&id).map(Box::as_ref)
    }

    /// Whether the last record of the oldest open transaction has a timestamp before `time`.
    pub fn has_transaction_idle_since(&self, time: TimestampMs) -> bool {
        let oldest = self.open_transactions.first().and_then(|(_, id)| self.get(*id));
        oldest.is_some_and(|entry| entry.last_timestamp.0 > 0 && entry.last_timestamp < time)
    }

    /// Whether an earlier batch of the producer may be missing: `batch` is out of order, or its producer is unknown.
    pub fn may_leave_gap(&self, batch: &BatchHeader) -> bool {
        !self.producers.contains_key(&batch.producer_id)
            || matches!(self.check(batch), Err(AppendError::OutOfOrderSequence { .. }))
    }

    /// Applies a batch whose offsets are assigned. `body` is needed for control batches. Returns the transaction that the
    /// batch aborts, if any.
    pub fn apply(&mut self, batch: &BatchHeader, body: &[u8]) -> Option<AbortedTransaction> {
        if !batch.has_producer_id() {
            return None;
        }
        if batch.attributes.is_control() {
            return self.apply_marker(batch, body);
        }

        let entry = self.entry(batch.producer_id, batch.producer_epoch);
        entry.push(ProducedRange {
            last_sequence: batch.last_sequence(),
            last_offset: batch.last_offset(),
            offset_delta: batch.last_offset_delta,
            timestamp: batch.max_timestamp,
        });
        entry.last_timestamp = batch.max_timestamp;

        if batch.attributes.is_transactional() && entry.transaction_first_offset.is_none() {
            entry.transaction_first_offset = Some(batch.base_offset);
            self.open_transactions.insert((batch.base_offset, batch.producer_id));
        }
        None
    }

    /// A control batch ends a transaction when it holds a marker; others (of the quorum) have no producer.
    fn apply_marker(&mut self, batch: &BatchHeader, body: &[u8]) -> Option<AbortedTransaction> {
        let record = RecordViews::new(batch, body).next()?.ok()?;
        let kind = ControlRecordType::from_key(record.key?).ok()?;
        if !matches!(kind, ControlRecordType::Abort | ControlRecordType::Commit) {
            return None;
        }

        let entry = self.entry(batch.producer_id, batch.producer_epoch);
        entry.last_timestamp = record.timestamp;
        if let Some(Ok(marker)) = record.value.map(EndTxnMarker::from_value) {
            entry.coordinator_epoch = marker.coordinator_epoch;
        }

        let first_offset = entry.transaction_first_offset.take()?;
        let was_open = self.open_transactions.remove(&(first_offset, batch.producer_id));
        assert!(was_open, "a producer's open transaction did not hold back the last stable offset");
        self.ended_transactions.insert(first_offset, batch.last_offset());

        if kind == ControlRecordType::Commit {
            return None;
        }
        Some(AbortedTransaction {
            producer_id: batch.producer_id,
            first_offset,
            last_offset: batch.last_offset(),
            last_stable_offset: self.first_open_offset().unwrap_or(batch.next_offset()),
        })
    }

    /// Ends the transactions whose last batch is before `offset`. The cleaner has passed them, so they are not open.
    pub fn end_transactions_before(&mut self, offset: Offset) {
        for (id, first) in self.open_transactions() {
            let last = self.get(id).and_then(|entry| entry.batches.back());
            if last.map_or(first, |batch| batch.last_offset) < offset {
                self.set_transaction_start(id, None);
            }
        }
    }

    /// Moves the start of a producer's open transaction, or ends it without a marker.
    pub(crate) fn set_transaction_start(&mut self, id: ProducerId, first_offset: Option<Offset>) {
        let Some(entry) = self.producers.get_mut(&id) else { return };
        if let Some(old) = std::mem::replace(&mut entry.transaction_first_offset, first_offset) {
            self.open_transactions.remove(&(old, id));
        }
        if let Some(first_offset) = first_offset {
            self.open_transactions.insert((first_offset, id));
        }
    }

    /// The first offset of each open transaction.
    pub fn open_transactions(&self) -> BTreeMap<ProducerId, Offset> {
        self.open_transactions.iter().map(|(offset, id)| (*id, *offset)).collect()
    }

    /// Where the earliest open transaction starts.
    pub(crate) fn first_open_offset(&self) -> Option<Offset> {
        self.open_transactions.first().map(|(offset, _)| *offset)
    }

    /// Forgets the ended transactions whose markers are below `high_watermark`.
    pub fn commit(&mut self, high_watermark: Offset) {
        if !self.ended_transactions.is_empty() {
            self.ended_transactions.retain(|_, marker| *marker >= high_watermark);
        }
    }

    /// The entry of a producer, created or reset for `epoch` if necessary.
    fn entry(&mut self, id: ProducerId, epoch: ProducerEpoch) -> &mut ProducerEntry {
        if self.producers.len() >= PRODUCER_COUNT_MAX && !self.producers.contains_key(&id) {
            self.evict_oldest(PRODUCER_COUNT_MAX / 10);
        }

        let entry = self.producers.entry(id).or_insert_with(|| Box::new(ProducerEntry::new(epoch)));
        entry.idle_since = None;
        if entry.epoch != epoch {
            entry.epoch = epoch;
            entry.batches.clear();
        }
        entry
    }

    /// Evicts the producers without an open transaction that `is_evicted` selects. Returns their number.
    pub(crate) fn evict(&mut self, mut is_evicted: impl FnMut(&mut ProducerEntry) -> bool) -> usize {
        let before = self.producers.len();
        self.producers.retain(|_, entry| entry.transaction_first_offset.is_some() || !is_evicted(entry));
        before - self.producers.len()
    }

    /// Evicts the producers without an open transaction whose batches are all before `end`.
    pub fn evict_before(&mut self, end: Offset) {
        self.evict(|entry| entry.ends_by(end));
    }

    /// Evicts one producer, unless it has an open transaction.
    pub(crate) fn evict_one(&mut self, id: ProducerId) {
        if self.get(id).is_some_and(|entry| entry.transaction_first_offset.is_none()) {
            self.producers.remove(&id);
        }
    }

    /// Evicts up to `count` producers without an open transaction, in the order of their last batches. Returns their number.
    pub(crate) fn evict_oldest(&mut self, count: usize) -> usize {
        let closed = self.entries().filter(|(_, entry)| entry.transaction_first_offset.is_none());
        let mut oldest: Vec<_> = closed.map(|(id, entry)| (entry.end_offset(), id)).collect();
        oldest.sort_unstable();
        oldest.truncate(count);

        for (_, id) in &oldest {
            self.producers.remove(id);
        }
        oldest.len()
    }

    /// Forgets the batches before `offset`, and the producers that have only such batches and no open transaction.
    pub(crate) fn forget_before(&mut self, offset: Offset) {
        self.producers.retain(|_, entry| {
            let had_batches = !entry.batches.is_empty();
            entry.batches.retain(|batch| batch.last_offset >= offset);

            let has_lost_all_batches = had_batches && entry.batches.is_empty();
            !has_lost_all_batches || entry.transaction_first_offset.is_some()
        });
    }

    /// Forgets producers idle for `expiration_ms`, unless a transaction of theirs is open.
    pub fn remove_expired(&mut self, now: TimestampMs, expiration_ms: i64) {
        self.producers.retain(|_, entry| {
            // Without a timestamp, the idle time counts from now: forgetting the producer would let a retry in twice.
            if entry.last_timestamp.0 <= 0 {
                entry.last_timestamp = now;
            }
            entry.transaction_first_offset.is_some()
                || now.0.saturating_sub(entry.last_timestamp.0) < expiration_ms
        });
    }

    /// Where the earliest transaction starts that is open, or whose marker is not committed.
    pub fn first_unstable_offset(&self) -> Option<Offset> {
        let ended = self.ended_transactions.first_key_value().map(|(offset, _)| *offset);
        self.first_open_offset().into_iter().chain(ended).min()
    }

    /// The producers, by id.
    pub fn entries(&self) -> impl Iterator<Item = (ProducerId, &ProducerEntry)> {
        self.producers.iter().map(|(id, entry)| (*id, entry.as_ref()))
    }

    /// How many producers are known.
    pub fn len(&self) -> usize {
        self.producers.len()
    }

    /// Whether no producer is known.
    pub fn is_empty(&self) -> bool {
        self.producers.is_empty()
    }
}

#[cfg(test)]
mod tests;
