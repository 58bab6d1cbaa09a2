//! Builds a data object of unchanged batches, without copying them.

use bytes::Bytes;
use model::{Offset, TimestampMs};
use records::BatchHeader;
use storage::{AbortedTransaction, LeaderEpochs, ProducerState, TransactionMarker};

use crate::codec::{FormatError, require};
use crate::footer::scan;
use crate::{Block, Entry, Footer, Writer};

/// What the next object continues from.
#[derive(Clone, Debug, Default)]
pub struct EndState {
    /// The batches before this offset are applied.
    pub offset: Offset,
    /// The producers there.
    pub producers: ProducerState,
    /// Includes the transactions that are open there and were aborted later.
    pub aborted: Vec<AbortedTransaction>,
}

/// The markers for the transactions that a log has open although they began before `uploaded_end`. Only records below the
/// last stable offset are uploaded, so these have ended, and no coordinator will send their markers again.
///
/// All are aborted, even those that the original log has committed. Their last records may be lost with the marker, and a
/// commit would show a part of a transaction as the whole.
pub fn lost_markers(producers: &ProducerState, uploaded_end: Offset) -> Vec<TransactionMarker> {
    let markers = producers.entries().filter_map(|(producer_id, entry)| {
        entry.transaction_first_offset.filter(|first| *first < uploaded_end)?;
        Some(TransactionMarker {
            producer_id,
            producer_epoch: entry.epoch,
            coordinator_epoch: entry.coordinator_epoch,
            is_commit: false,
            has_bumped_epoch: false,
        })
    });
    markers.collect()
}

/// Whether the first batch at or after `offset` is not as it was appended there.
pub fn shows_compaction(header: &BatchHeader, offset: Offset) -> bool {
    header.base_offset > offset
        || header.record_count <= header.last_offset_delta
        || header.delete_horizon().is_some()
}

/// An object in progress.
pub struct ObjectBuilder {
    entry: Entry,
    parts: Vec<Bytes>,
    blocks: Vec<Block>,
    state: EndState,
    now: TimestampMs,
    is_compacted: bool,
}

/// An object to store.
pub struct BuiltObject {
    /// For the head.
    pub entry: Entry,
    /// Its content.
    pub parts: Vec<Bytes>,
    /// The state at its end.
    pub state: EndState,
}

impl ObjectBuilder {
    /// `state` is that at `start`, or at the end of the object that this one replaces.
    pub fn new(start: Offset, state: EndState, (writer, random): (Writer, u64), now: TimestampMs) -> Self {
        let entry = Entry {
            start,
            end: start,
            writer,
            random,
            data_bytes: 0,
            footer_bytes: 0,
            snapshot_bytes: 0,
            max_timestamp: TimestampMs::NONE,
            retained_from: TimestampMs::NONE,
            created: now,
            last_crc: 0,
        };
        Self { entry, parts: Vec::new(), blocks: Vec::new(), state, now, is_compacted: false }
    }

    /// The offset after its batches.
    pub fn end(&self) -> Offset {
        self.entry.end
    }

    /// Whether the log cleaner may have removed or changed something among its batches.
    pub fn is_compacted(&self) -> bool {
        self.is_compacted
    }

    /// The size of its batches.
    pub fn size_bytes(&self) -> u64 {
        self.entry.data_bytes
    }

    /// Verifies the next batches, which end by `end`, and adds them as one block. After an error the builder is unusable.
    pub fn push(
        &mut self,
        batches: Bytes,
        end: Offset,
        aborted: &[AbortedTransaction],
        epochs: &LeaderEpochs,
    ) -> Result<(), FormatError> {
        let Self { entry, state, now, is_compacted, .. } = self;
        let before = *entry;
        let mut max_timestamp = TimestampMs::NONE;
        let crc = scan(&batches, |header, body| {
            // The CRC covers neither the offset nor the epoch.
            let follows = header.base_offset >= entry.end || entry.end == entry.start;
            let is_in_range = header.base_offset < end && (entry.end..end).contains(&header.last_offset());
            require(follows && is_in_range, "the offset of a batch is out of order")?;
            epochs.verify(header).map_err(FormatError)?;
            if header.last_offset() >= state.offset {
                state.aborted.extend(state.producers.apply(header, body));
            }

            max_timestamp = max_timestamp.max(header.indexed_timestamp());
            if header.has_unset_max_timestamp() {
                entry.retained_from = *now;
            }

            *is_compacted |= shows_compaction(header, entry.end);
            entry.end = header.next_offset();
            entry.last_crc = header.crc;
            Ok(())
        })?;
        state.producers.commit(entry.end);
        state.aborted.extend(aborted);
        entry.data_bytes += batches.len() as u64;
        entry.max_timestamp = entry.max_timestamp.max(max_timestamp);

        let offsets = before.end..entry.end;
        let bytes = before.data_bytes..entry.data_bytes;
        self.blocks.push(Block { offsets, bytes, max_timestamp, crc });
        self.parts.push(batches);
        Ok(())
    }

    /// `None` if it has no new batch.
    pub fn finish(self, producer_expiration_ms: i64) -> Option<BuiltObject> {
        let Self { mut entry, mut parts, blocks, mut state, now, .. } = self;
        if entry.end <= state.offset.max(entry.start) {
            return None;
        }

        state.offset = entry.end;
        state.producers.remove_expired(now, producer_expiration_ms);
        state.aborted.retain(|it| it.overlaps(&(entry.start..entry.end)));
        state.aborted.sort_by_key(|it| (it.last_offset, it.first_offset));
        state.aborted.dedup_by_key(|it| it.last_offset);

        let footer = Footer { blocks, aborted: state.aborted.clone() }.encode(entry.random);
        let snapshot = state.producers.to_snapshot();
        entry.footer_bytes = footer.len() as u32;
        entry.snapshot_bytes = snapshot.len() as u32;
        entry.retained_from =
            if entry.max_timestamp.0 < 0 { now } else { entry.retained_from.max(entry.max_timestamp) };
        parts.extend([footer, snapshot]);
        Some(BuiltObject { entry, parts, state })
    }
}
