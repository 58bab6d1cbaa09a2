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
    /// Its position in the batch.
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

    /// Takes effect at the latest with the next [`Selection::look_up`].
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
    /// Returns what is retained of the batch, and the aborted transaction to index with it. `is_last` is true for the
    /// last batch of a segment.
    pub fn filter(
        &mut self,
        batch: &BatchHeader,
        body: &[u8],
        is_last: bool,
    ) -> Result<(Retained, Option<AbortedTransaction>), BatchError> {
        let horizon = batch.delete_horizon();
        let is_past_horizon = self.is_replicated(batch) && horizon.is_some_and(|horizon| horizon <= self.now);
        let mut aborted_entry = None;
        let mut is_discardable_marker = false;
        let drops_all = if batch.attributes.is_control() {
            match self.transactions.on_control_batch(batch, body) {
                Marker::Needed(aborted) => aborted_entry = aborted,
                Marker::Discardable => is_discardable_marker = true,
            }
            is_discardable_marker && is_past_horizon
        } else {
            self.transactions.on_data_batch(batch)
        };
        let keeps_header = is_last || self.is_last_of_producer(batch);
        let retained = if drops_all {
            None
        } else {
            self.retain_records(batch, body, is_discardable_marker, is_past_horizon)?
        };
        let retained = match retained {
            Some(retained) => retained,
            None if !keeps_header => Retained::Nothing,
            None if batch.record_count == 0 => Retained::All,
            None => Retained::Rewritten(Bytes::copy_from_slice(&batch.without_records())),
        };
        Ok((retained, aborted_entry))
    }

    /// The batch with its retained records; `None` if there are none.
    fn retain_records(
        &self,
        batch: &BatchHeader,
        body: &[u8],
        is_discardable_marker: bool,
        is_past_horizon: bool,
    ) -> Result<Option<Retained>, BatchError> {
        let records = RecordStream::new(batch, body, self.buffer_bytes_max)?;
        let mut selection = Selection::default();
        let mut index = 0_usize;
        let Ok(()) = records.visit(|record| {
            let candidate = Candidate { index, is_tombstone: record.value.is_none() };
            if batch.attributes.is_control() || record.offset >= self.keys_end {
                selection.retain(candidate);
            } else if let Some(key) = record.key.filter(|_| !(candidate.is_tombstone && is_past_horizon)) {
                selection.retain_if_newest(self.keys, self.keys.entry(key, record.offset), candidate);
            }
            index += 1;
            Ok::<(), Infallible>(())
        })?;
        selection.look_up(self.keys);
        let Selection { retained, retained_count, has_tombstones, .. } = selection;
        if retained_count == 0 {
            return Ok(None);
        }
        let wants_horizon = (has_tombstones || is_discardable_marker)
            && batch.delete_horizon().is_none()
            && self.is_replicated(batch);
        if retained_count == batch.record_count && !wants_horizon {
            return Ok(Some(Retained::All));
        }
        let horizon = if wants_horizon {
            Some(TimestampMs(self.now.0.saturating_add(self.delete_retention_ms)))
        } else {
            batch.delete_horizon()
        };
        let mut builder = StreamingBuilder::new(BatchBuilder::remainder_of(batch, horizon)?);
        let mut index = 0_usize;
        let Ok(()) = records.visit(|record| {
            if retained.get(index / 64).is_some_and(|bits| bits & (1 << (index % 64)) != 0) {
                builder.push_view(&record);
            }
            index += 1;
            Ok::<(), Infallible>(())
        })?;
        Ok(Some(Retained::Rewritten(builder.build())))
    }

    fn is_replicated(&self, batch: &BatchHeader) -> bool {
        mistakes::inject!(CleanerDoesNotWaitForReplicas => return true);
        batch.last_offset() < self.replicated_end
    }

    /// Whether the producer's state depends on this batch. It depends on a marker if the producer has no other batch.
    fn is_last_of_producer(&self, batch: &BatchHeader) -> bool {
        let last = self.last_batches.get(&batch.producer_id).filter(|_| batch.has_producer_id());
        last.is_some_and(|last| match last.last_offset {
            Some(last_offset) => batch.last_offset() == last_offset,
            None => batch.attributes.is_control() && batch.producer_epoch == last.epoch,
        })
    }
}
