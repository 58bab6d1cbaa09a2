//! Derives the state of a segment that has holes: one pass finds the lost markers, and a second applies them.
//!
//! Not every gap in the offsets is a hole. The cleaner removes a marker only after the records of its transaction, so its
//! gaps hide nothing. A gap is a hole if its bytes are corrupt, if a repair has set them aside, or if the log was never
//! compacted there.

use std::collections::{BTreeSet, VecDeque};
use std::ops::Range;

use bytes::Bytes;
use env::{Env, File};
use model::Offset;
use records::{BATCH_HEADER_SIZE_BYTES, BatchHeader};

use super::lost_markers::{Evidence, Hole, LostMarker, OpenAt, RebuiltMarker, Survey, TransactionOutcome};
use super::{Derivation, Derived, IndexState, LogFiles, Span, is_filler};
use crate::aborted_transaction::AbortedTransaction;
use crate::error::StorageError;
use crate::file_cache::FileKind;
use crate::index_file::{Entry, entries};
use crate::log::missing::is_placeholder;
use crate::salvage::{CorruptRange, MARKER_BYTES, Piece, Salvage, restore_batch};
use crate::small_file;

/// A part of a segment.
enum Part {
    Batch(BatchHeader, Bytes),
    Hole(Hole),
}

impl<E: Env> LogFiles<E> {
    /// Whether offsets that are missing in `range` mean lost batches, and not compaction.
    pub(super) fn may_have_hole(&self, range: Range<Offset>) -> bool {
        if !self.may_be_compacted(range.start) {
            return true;
        }
        !range.is_empty() && self.set_aside.range(range).next().is_some()
    }

    /// Whether the cleaner may have removed batches at `offset`.
    pub(in crate::log) fn may_be_compacted(&self, offset: Offset) -> bool {
        self.config.cleanup_policy.compact || offset < self.first_dirty
    }

    /// Repeats a derivation that has skipped offsets.
    pub(super) async fn derive_across_holes(
        &self,
        span: &Span,
        first_pass: Derivation,
    ) -> Result<Derived, StorageError> {
        let evidence = self.evidence(span, &first_pass.certain_aborts).await?;
        let from = first_pass.from;
        let mut derivation = first_pass.restart();

        let mut survey = Survey::new(&evidence, from, derivation.producers.open_transactions().into_keys());
        self.visit_parts(span, from, |part| match part {
            Part::Batch(header, body) => survey.on_batch(&header, &body),
            Part::Hole(hole) => survey.on_hole(hole),
        })
        .await?;
        let mut markers = VecDeque::from(survey.finish(&self.location.path(span.base, "log")));

        let mut lost = Vec::new();
        self.visit_parts(span, from, |part| match part {
            Part::Batch(header, body) => derivation.apply(&header, &body),
            Part::Hole(hole) => {
                while let Some(marker) = markers.pop_front_if(|marker| marker.offset < hole.offsets.end) {
                    lost.extend(apply_lost(&mut derivation, marker));
                }
            }
        })
        .await?;
        Ok(Derived { producers: derivation.producers, aborted: derivation.aborted, lost })
    }

    /// Reads what was recorded about the transactions of a span. A complete index lists all of `certain_aborts`.
    async fn evidence(&self, span: &Span, certain_aborts: &[Offset]) -> Result<Evidence, StorageError> {
        let stored = self.stored_index(span.base).await?;
        let snapshot = match &span.live_transactions {
            Some(open) => Some(OpenAt { offset: span.end, transactions: open.clone() }),
            None => self.snapshot_within(span.base.plus(1)..span.end.plus(1)).await?,
        };

        let mut complete_end = expected_complete_end(span, stored.as_deref());
        let mut aborted: Vec<AbortedTransaction> = entries(span.base, &stored.unwrap_or_default());
        aborted.extend(&span.pending);

        // An index that lacks one entry may lack others too.
        let listed: BTreeSet<Offset> = aborted.iter().map(|entry| entry.last_offset).collect();
        if certain_aborts.iter().any(|offset| *offset < complete_end && !listed.contains(offset)) {
            complete_end = span.base;
        }

        // Without a snapshot, the next segment's index shows at least some transactions that were open at the end.
        let has_next_segment = self.segments.iter().any(|segment| segment.base == span.end);
        if snapshot.is_none() && has_next_segment {
            let next_index = self.stored_index(span.end).await?.unwrap_or_default();
            aborted.extend(entries::<AbortedTransaction>(span.end, &next_index));
        }

        Ok(Evidence { aborted, complete_end, snapshot })
    }

    /// The contents of a segment's `.txnindex`, empty if it has none; `None` if the disk cannot read it.
    pub(in crate::log) async fn stored_index(&self, base: Offset) -> Result<Option<Bytes>, StorageError> {
        match small_file::read(&self.env, &self.location.path(base, "txnindex")).await {
            Err(error) if error.is_unreadable() => Ok(None),
            stored => Ok(Some(stored?.unwrap_or_default())),
        }
    }

    /// Calls `on_part` for the batches and holes of a span from `from` on. A corrupt batch that can be restored is a batch.
    async fn visit_parts(
        &self,
        span: &Span,
        from: Offset,
        mut on_part: impl FnMut(Part),
    ) -> Result<(), StorageError> {
        let (path, file) = self.location.named_file(span.base, FileKind::Log)?;
        let bounds = span.bounds();
        let mut pieces = Salvage::new(&*file, bounds);

        // The end of the last part. A filler is not a part: its offsets belong to the gap that it closes.
        let mut parts_end = from;
        // The end of the last batch, including fillers.
        let mut batches_end = from;
        while parts_end < span.end
            && let Some(piece) = pieces.next().await.map_err(StorageError::during("read", &path))?
        {
            let (header, body) = match piece {
                Piece::Batch(header, body) => (header, body),
                Piece::Corrupt(mut corrupt) => {
                    corrupt.offsets.end = corrupt.offsets.end.min(span.end);
                    let Some(restored) = restore_batch(&*file, &corrupt, bounds.epochs).await else {
                        let offsets = parts_end..corrupt.offsets.end;
                        parts_end = parts_end.max(offsets.end);
                        if !has_only_records(&*file, &corrupt).await {
                            on_part(Part::Hole(Hole { offsets, is_corrupt: true, belongs_to_segment: true }));
                        }
                        continue;
                    };
                    restored
                }
            };

            batches_end = header.next_offset();
            if header.last_offset() >= span.end {
                // A truncation within a batch removes it whole.
                parts_end = span.end;
            } else if header.base_offset >= parts_end && !is_filler(&header) {
                if let Some(hole) = self.hole_in_gap(parts_end..header.base_offset) {
                    on_part(Part::Hole(hole));
                }
                parts_end = header.next_offset();
                on_part(Part::Batch(header, body));
            }
        }

        // A repair closes a hole at the end of a segment with a filler, so a segment without one has lost its end.
        let ends_early = parts_end.max(batches_end) < span.end && !span.is_partial;
        let offsets = parts_end..span.end;
        if ends_early && !self.may_be_compacted(parts_end) {
            on_part(Part::Hole(Hole { offsets, is_corrupt: true, belongs_to_segment: false }));
        } else if let Some(hole) = self.hole_in_gap(offsets) {
            on_part(Part::Hole(hole));
        }
        Ok(())
    }

    /// The hole that a gap between intact batches is, unless compaction explains it.
    fn hole_in_gap(&self, offsets: Range<Offset>) -> Option<Hole> {
        if offsets.is_empty() || !self.may_have_hole(offsets.clone()) {
            return None;
        }
        Some(Hole { offsets, is_corrupt: false, belongs_to_segment: true })
    }
}

/// The offset before which the `stored` transaction index of a span should list every abort marker.
fn expected_complete_end(span: &Span, stored: Option<&[u8]>) -> Offset {
    let has_whole_entries =
        stored.is_some_and(|bytes| bytes.len().is_multiple_of(AbortedTransaction::SIZE_BYTES));
    // If the log file was lost, the index may have been lost with it.
    if !has_whole_entries || is_placeholder(span.size_bytes) {
        return span.base;
    }

    match span.index {
        IndexState::Complete => span.end,
        IndexState::FlushedUpTo(flushed_end) => flushed_end,
        IndexState::Lost => span.base,
    }
}

/// Ends a transaction as its lost marker did, and returns the marker with its batch.
fn apply_lost(derivation: &mut Derivation, marker: LostMarker) -> Option<RebuiltMarker> {
    let producer = derivation.producers.get(marker.producer_id)?;
    let is_presumed = marker.outcome == TransactionOutcome::Unknown;
    let rebuilt = marker.rebuild(producer);

    if let Some(aborted) = derivation.producers.apply(&rebuilt.header, &rebuilt.body) {
        derivation.aborted.push(if is_presumed { aborted.presumed() } else { aborted });
    }
    Some(rebuilt)
}

/// Whether the lengths in a corrupt range still add up, and none is that of a marker. Any other field may be the corrupt one.
async fn has_only_records(file: &impl File, corrupt: &CorruptRange) -> bool {
    let mut position = corrupt.bytes.start;
    while position < corrupt.bytes.end {
        let head = file.read_at(position, BATCH_HEADER_SIZE_BYTES).await.unwrap_or_default();
        match BatchHeader::parse(&head) {
            Ok(header) if !MARKER_BYTES.contains(&(header.size_bytes() as u64)) => {
                position += header.size_bytes() as u64;
            }
            _ => return false,
        }
    }
    position == corrupt.bytes.end && !corrupt.bytes.is_empty()
}
