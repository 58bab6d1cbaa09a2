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

use super::offset_map::OffsetMap;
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
        let retained = match drops_all {
            true => None,
            false => self.retain_records(batch, body, is_discardable_marker, is_past_horizon)?,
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
        // One bit for each record.
        let mut retained: Vec<u64> = Vec::new();
        let (mut index, mut retained_count, mut has_tombstones) = (0_usize, 0, false);
        let Ok(()) = records.visit(|record| {
            let is_retained = batch.attributes.is_control()
                || record.offset >= self.keys_end
                || record.key.is_some_and(|key| {
                    let is_newest = self.keys.get(key).is_none_or(|newest| record.offset >= newest);
                    mistakes::inject!(CleanerDropsTheNewestRecord if self.keys.get(key) == Some(record.offset) => let is_newest = false);
                    is_newest && (record.value.is_some() || !is_past_horizon)
                });
            retained.resize(index / 64 + 1, 0);
            if is_retained {
                has_tombstones |= record.value.is_none();
                retained[index / 64] |= 1 << (index % 64);
                retained_count += 1;
            }
            index += 1;
            Ok::<(), Infallible>(())
        })?;
        if retained_count == 0 {
            return Ok(None);
        }
        let wants_horizon = (has_tombstones || is_discardable_marker)
            && batch.delete_horizon().is_none()
            && self.is_replicated(batch);
        if retained_count == batch.record_count && !wants_horizon {
            return Ok(Some(Retained::All));
        }
        let horizon = match wants_horizon {
            true => Some(TimestampMs(self.now.0.saturating_add(self.delete_retention_ms))),
            false => batch.delete_horizon(),
        };
        let mut builder = StreamingBuilder::new(BatchBuilder::remainder_of(batch, horizon)?);
        let mut index = 0_usize;
        let Ok(()) = records.visit(|record| {
            if retained[index / 64] & (1 << (index % 64)) != 0 {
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
