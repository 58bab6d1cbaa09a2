//! What stays of a batch, by Apache Kafka's rules.
//!
//! - A record goes when its key has a newer one, or when it belongs to an aborted transaction.
//! - A tombstone (a record without a value) stays until its batch's delete horizon, which the first cleaning that leaves it
//!   sets `delete.retention.ms` ahead: whoever reads the log from its start within that time learns of the deletion. So
//!   does the marker of a transaction of which nothing else is left.
//! - Of the last batch of each producer the header stays in any case, for its sequence number, and of the last batch of a
//!   segment, for where the log goes on.
//!
//! Offsets never change.

use std::borrow::Cow;
use std::collections::BTreeMap;

use bytes::Bytes;
use model::{Offset, ProducerId, TimestampMs};
use records::{
    BatchBuilder, BatchError, BatchHeader, Compression, DECOMPRESSED_BYTES_MAX, RecordView, RecordViews,
};

use super::offset_map::OffsetMap;
use super::transactions::{Marker, PassedTransactions};
use crate::aborted_transaction::AbortedTransaction;
use crate::log::LastBatch;

/// What stays of a batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Kept {
    Nothing,
    /// The batch as it was.
    All,
    /// This batch instead of it.
    Less(Bytes),
}

/// See the module. Batches are passed in their order.
pub(crate) struct BatchFilter<'a> {
    /// The newest records of keys, among those before `keys_end`.
    pub keys: &'a OffsetMap,
    pub keys_end: Offset,
    pub transactions: PassedTransactions,
    pub last_batches: &'a BTreeMap<ProducerId, LastBatch>,
    pub now: TimestampMs,
    pub delete_retention_ms: i64,
}

impl BatchFilter<'_> {
    /// What stays of the batch, which ends a segment if `is_last`; and the aborted transaction that stays with it.
    pub fn filter(
        &mut self,
        batch: &BatchHeader,
        body: &[u8],
        is_last: bool,
    ) -> Result<(Kept, Option<AbortedTransaction>), BatchError> {
        let horizon = batch.delete_horizon();
        let is_past_horizon = horizon.is_some_and(|horizon| horizon <= self.now);
        let mut listed = None;
        let mut is_spent_marker = false;
        let drops_all = if batch.attributes.is_control() {
            match self.transactions.pass_marker(batch, body) {
                Marker::Needed(aborted) => listed = aborted,
                Marker::Spent => is_spent_marker = true,
            }
            is_spent_marker && is_past_horizon
        } else {
            self.transactions.pass_records(batch)
        };
        let keeps_header = is_last || self.is_last_of_producer(batch);
        let kept = match drops_all {
            true => None,
            false => self.keep_records(batch, body, is_spent_marker, is_past_horizon)?,
        };
        let kept = match kept {
            Some(kept) => kept,
            None if !keeps_header => Kept::Nothing,
            None if batch.record_count == 0 => Kept::All,
            None => Kept::Less(Bytes::copy_from_slice(&batch.without_records())),
        };
        Ok((kept, listed))
    }

    /// The batch with the records that stay; `None` without any.
    fn keep_records(
        &self,
        batch: &BatchHeader,
        body: &[u8],
        is_spent_marker: bool,
        is_past_horizon: bool,
    ) -> Result<Option<Kept>, BatchError> {
        let records = decompressed(batch, body)?;
        let mut kept = Vec::new();
        let mut has_tombstones = false;
        for record in RecordViews::new(batch, &records).map(ascending(batch)) {
            let record = record?;
            let stays = batch.attributes.is_control()
                || record.offset >= self.keys_end
                || record.key.is_some_and(|key| {
                    let is_newest = self.keys.get(key).is_none_or(|newest| record.offset >= newest);
                    mistakes::inject!(CleanerDropsTheNewestRecord if self.keys.get(key) == Some(record.offset) => let is_newest = false);
                    is_newest && (record.value.is_some() || !is_past_horizon)
                });
            if stays {
                has_tombstones |= record.value.is_none();
                kept.push(record);
            }
        }
        if kept.is_empty() {
            return Ok(None);
        }
        let wants_horizon = (has_tombstones || is_spent_marker) && batch.delete_horizon().is_none();
        if kept.len() == batch.record_count as usize && !wants_horizon {
            return Ok(Some(Kept::All));
        }
        let horizon = match wants_horizon {
            true => Some(TimestampMs(self.now.0.saturating_add(self.delete_retention_ms))),
            false => batch.delete_horizon(),
        };
        let mut builder = BatchBuilder::remainder_of(batch, horizon)?;
        kept.iter().for_each(|record| builder.push_view(record));
        Ok(Some(Kept::Less(builder.build())))
    }

    /// Whether the batch says how its producer goes on; a marker does where it is all that is known of one.
    fn is_last_of_producer(&self, batch: &BatchHeader) -> bool {
        let last = self.last_batches.get(&batch.producer_id).filter(|_| batch.has_producer_id());
        last.is_some_and(|last| match last.last_offset {
            Some(last_offset) => batch.last_offset() == last_offset,
            None => batch.attributes.is_control() && batch.producer_epoch == last.epoch,
        })
    }
}

/// Refuses records whose offsets are not those of their batch in their order: producers may have sent them, as long as the
/// log was not compacted.
pub(super) fn ascending<'a>(
    batch: &BatchHeader,
) -> impl FnMut(Result<RecordView<'a>, BatchError>) -> Result<RecordView<'a>, BatchError> {
    let (mut next, last, mut index) = (batch.base_offset, batch.last_offset(), 0);
    move |record| {
        let record = record?;
        if record.offset < next || record.offset > last {
            return Err(BatchError::Record { index, problem: "its offset is out of order" });
        }
        (next, index) = (record.offset.plus(1), index + 1);
        Ok(record)
    }
}

/// The records of a batch, in their order and not compressed.
pub(super) fn decompressed<'a>(batch: &BatchHeader, body: &'a [u8]) -> Result<Cow<'a, [u8]>, BatchError> {
    match batch.attributes.compression()? {
        Compression::None => Ok(Cow::Borrowed(body)),
        codec => codec.decompress(body, DECOMPRESSED_BYTES_MAX).map(Cow::Owned),
    }
}
