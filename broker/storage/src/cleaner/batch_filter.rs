//! Decides which records of a batch are retained, by Apache Kafka's rules.
//!
//! - A record is removed if its key has a newer record, or if it belongs to an aborted transaction.
//! - A tombstone (a record without a value) is retained until its batch's delete horizon, which the first cleaning sets
//!   `delete.retention.ms` ahead. A consumer that reads the whole log within that time sees the deletion. The same
//!   applies to the marker of a transaction that has no records left.
//! - Unlike in Kafka, a tombstone or marker that some replica lacks neither gets a delete horizon nor is removed. That
//!   replica would otherwise keep a deleted key, or an open transaction, for ever.
//! - The header of each producer's last batch is always retained, for its sequence number. So is the header of a
//!   segment's last batch, for the next offset.
//!
//! Offsets never change.

use std::collections::BTreeMap;
use std::convert::Infallible;

use bytes::Bytes;
use model::{Offset, ProducerId, TimestampMs};
use records::{BatchBuilder, BatchError, BatchHeader, RecordStream, StreamingBuilder};

use super::offset_map::{Entry, GROUP_SIZE, OffsetMap};
use super::transactions::{CleanedTransactions, Marker};
use crate::aborted_transaction::AbortedTransaction;
use crate::log::LastBatch;

/// What is retained of a batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Retained {
    Nothing,
    /// The unchanged batch.
    All,
    /// A rewritten batch.
    Rewritten(Bytes),
}

/// The decision about a batch.
pub(crate) struct Filtered {
    pub retained: Retained,
    /// The entry that the new segment's transaction index needs for this batch.
    pub index_entry: Option<AbortedTransaction>,
}

/// Where a batch is in the segment that the cleaner writes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum BatchPlace {
    Inner,
    LastInSegment,
}

/// The retained records of one batch.
#[derive(Default)]
struct Selection {
    /// One bit for each record.
    retained: Vec<u64>,
    retained_count: i32,
    has_tombstones: bool,
    /// The records that are still to be looked up.
    entries: Vec<Entry>,
    candidates: Vec<Candidate>,
}

#[derive(Clone, Copy)]
struct Candidate {
    /// The record's position in the batch.
    index: usize,
    is_tombstone: bool,
}

impl Selection {
    fn retain(&mut self, Candidate { index, is_tombstone }: Candidate) {
        self.retained.resize(self.retained.len().max(index / 64 + 1), 0);
        self.retained[index / 64] |= 1 << (index % 64);
        self.retained_count += 1;
        self.has_tombstones |= is_tombstone;
    }

    fn is_retained(&self, index: usize) -> bool {
        self.retained.get(index / 64).is_some_and(|bits| bits & (1 << (index % 64)) != 0)
    }

    /// Retains a record unless its key has a newer one. This takes effect at the latest with the next [`Selection::look_up`].
    fn retain_if_newest(&mut self, keys: &OffsetMap, entry: Entry, candidate: Candidate) {
        self.entries.push(entry);
        self.candidates.push(candidate);
        if self.entries.len() == GROUP_SIZE {
            self.look_up(keys);
        }
    }

    fn look_up(&mut self, keys: &OffsetMap) {
        let mut entries = std::mem::take(&mut self.entries);
        for (position, newest) in keys.get_all(&entries).enumerate() {
            let offset = entries[position].offset;
            let is_newest = newest.is_none_or(|newest| offset >= newest);
            mistakes::inject!(CleanerDropsTheNewestRecord if newest == Some(offset) => let is_newest = false);
            if is_newest {
                self.retain(self.candidates[position]);
            }
        }

        // Keep the allocation for the next group.
        entries.clear();
        self.entries = entries;
        self.candidates.clear();
    }
}

/// Filters batches, which must be passed in offset order.
pub(crate) struct BatchFilter<'a> {
    /// The newest records of keys, among those before `keys_end`.
    pub keys: &'a OffsetMap,
    pub keys_end: Offset,
    pub transactions: CleanedTransactions,
    pub last_batches: &'a BTreeMap<ProducerId, LastBatch>,
    pub now: TimestampMs,
    /// All replicas have the batches before this offset.
    pub replicated_end: Offset,
    pub delete_retention_ms: i64,
    /// See [`RecordStream::new`].
    pub buffer_bytes_max: usize,
}

impl BatchFilter<'_> {
    /// Decides what is retained of the next batch.
    pub fn filter(
        &mut self,
        batch: &BatchHeader,
        body: &[u8],
        place: BatchPlace,
    ) -> Result<Filtered, BatchError> {
        let mut index_entry = None;
        let records = if batch.attributes.is_control() {
            let marker = self.transactions.on_control_batch(batch, body);
            if let Marker::Needed(aborted) = marker {
                index_entry = aborted;
            }
            let has_expired = marker == Marker::Discardable && self.is_past_horizon(batch);
            if has_expired { None } else { self.retain_records(batch, body, Some(marker))? }
        } else {
            let is_aborted = self.transactions.on_data_batch(batch);
            if is_aborted { None } else { self.retain_records(batch, body, None)? }
        };

        let retained = records.unwrap_or_else(|| self.retain_header(batch, place));
        Ok(Filtered { retained, index_entry })
    }

    /// What remains of a batch that has no records left.
    fn retain_header(&self, batch: &BatchHeader, place: BatchPlace) -> Retained {
        let is_needed = place == BatchPlace::LastInSegment || self.is_last_of_producer(batch);
        if !is_needed {
            Retained::Nothing
        } else if batch.record_count == 0 {
            Retained::All
        } else {
            Retained::Rewritten(Bytes::copy_from_slice(&batch.without_records()))
        }
    }

    /// The batch with its retained records; `None` if there are none. `marker` is set for a control batch.
    fn retain_records(
        &self,
        batch: &BatchHeader,
        body: &[u8],
        marker: Option<Marker>,
    ) -> Result<Option<Retained>, BatchError> {
        let records = RecordStream::new(batch, body, self.buffer_bytes_max)?;
        let selection = self.select(batch, &records)?;
        if selection.retained_count == 0 {
            return Ok(None);
        }

        let expires = selection.has_tombstones || marker == Some(Marker::Discardable);
        let needs_horizon = expires && batch.delete_horizon().is_none() && self.is_replicated(batch);
        if selection.retained_count == batch.record_count && !needs_horizon {
            return Ok(Some(Retained::All));
        }

        let horizon = if needs_horizon {
            Some(TimestampMs(self.now.0.saturating_add(self.delete_retention_ms)))
        } else {
            batch.delete_horizon()
        };
        let mut builder = StreamingBuilder::new(BatchBuilder::remainder_of(batch, horizon)?);
        let mut index = 0_usize;
        let Ok(()) = records.visit(|record| {
            if selection.is_retained(index) {
                builder.push_view(&record);
            }
            index += 1;
            Ok::<(), Infallible>(())
        })?;
        Ok(Some(Retained::Rewritten(builder.build())))
    }

    /// Chooses the records of a batch that stay.
    fn select(&self, batch: &BatchHeader, records: &RecordStream<'_>) -> Result<Selection, BatchError> {
        let is_past_horizon = self.is_past_horizon(batch);

        let mut selection = Selection::default();
        let mut index = 0_usize;
        let Ok(()) = records.visit(|record| {
            let candidate = Candidate { index, is_tombstone: record.value.is_none() };
            let has_expired = candidate.is_tombstone && is_past_horizon;
            if batch.attributes.is_control() || record.offset >= self.keys_end {
                selection.retain(candidate);
            } else if let Some(key) = record.key
                && !has_expired
            {
                selection.retain_if_newest(self.keys, self.keys.entry(key, record.offset), candidate);
            }
            index += 1;
            Ok::<(), Infallible>(())
        })?;

        selection.look_up(self.keys);
        Ok(selection)
    }

    /// Whether the tombstones or the marker of a batch may be removed by now.
    fn is_past_horizon(&self, batch: &BatchHeader) -> bool {
        self.is_replicated(batch) && batch.delete_horizon().is_some_and(|horizon| horizon <= self.now)
    }

    fn is_replicated(&self, batch: &BatchHeader) -> bool {
        mistakes::inject!(CleanerDoesNotWaitForReplicas => return true);
        batch.last_offset() < self.replicated_end
    }

    /// Whether the producer's state depends on this batch. It depends on a marker if the producer has no other batch.
    fn is_last_of_producer(&self, batch: &BatchHeader) -> bool {
        if !batch.has_producer_id() {
            return false;
        }
        let Some(last) = self.last_batches.get(&batch.producer_id) else { return false };

        match last.last_offset {
            Some(last_offset) => batch.last_offset() == last_offset,
            None => batch.attributes.is_control() && batch.producer_epoch == last.epoch,
        }
    }
}
