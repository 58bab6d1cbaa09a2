//! Derives the state of a segment that has holes: one pass finds the lost markers, and a second applies them.

use std::collections::{BTreeSet, VecDeque};
use std::ops::Range;

use bytes::Bytes;
use env::{Env, File};
use model::Offset;
use records::{BATCH_HEADER_SIZE_BYTES, BatchHeader};

use super::lost_markers::{Evidence, Hole, LostMarker, Outcome, Survey};
use super::{Derivation, Derived, IndexState, LogFiles, Span, is_filler};
use crate::aborted_transaction::AbortedTransaction;
use crate::error::StorageError;
use crate::file_cache::FileKind;
use crate::index_file::{Entry, entries};
use crate::leader_epochs::LeaderEpochs;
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
        !self.may_be_compacted(range.start)
            || !range.is_empty() && self.set_aside.range(range).next().is_some()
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

    /// `abort_markers` are offsets that a complete index lists.
    async fn evidence(&self, span: &Span, abort_markers: &[Offset]) -> Result<Evidence, StorageError> {
        let stored = self.stored_index(span.base).await?;
        let snapshot = match &span.live {
            Some(open) => Some((span.end, open.clone())),
            None => self.snapshot_within(span.base.plus(1)..span.end.plus(1)).await?,
        };
        let is_whole =
            stored.as_ref().is_some_and(|bytes| bytes.len().is_multiple_of(AbortedTransaction::SIZE_BYTES));
        let complete_end = match span.index {
            // The index may have been lost with the log file.
            _ if is_placeholder(span.size_bytes) => span.base,
            IndexState::Complete if is_whole => span.end,
            IndexState::FlushedUpTo(flushed_end) if is_whole => flushed_end,
            _ => span.base,
        };
        let mut aborted = entries(span.base, &stored.unwrap_or_default());
        aborted.extend(&span.pending);
        let listed: BTreeSet<_> =
            aborted.iter().map(|entry: &AbortedTransaction| entry.last_offset).collect();
        let lacks_entries =
            abort_markers.iter().any(|offset| *offset < complete_end && !listed.contains(offset));
        let complete_end = if lacks_entries { span.base } else { complete_end };
        if snapshot.is_none() && self.segments.iter().any(|(base, _)| *base == span.end) {
            // It says where a transaction began that is aborted after this segment.
            aborted.extend(entries::<AbortedTransaction>(
                span.end,
                &self.stored_index(span.end).await?.unwrap_or_default(),
            ));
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
        let path = self.location.path(span.base, "log");
        let epochs = LeaderEpochs::default();
        let file = self.location.file(span.base, FileKind::Log)?;
        let mut pieces = Salvage::new(&*file, span.bounds(&epochs));
        // The end of the last part, and that of the last batch including fillers.
        let mut next = from;
        let mut reached = from;
        let gap = |offsets: Range<Offset>| {
            let is_hole = !offsets.is_empty() && self.may_have_hole(offsets.clone());
            is_hole.then_some(Part::Hole(Hole { offsets, is_corrupt: false, is_of_segment: true }))
        };
        while next < span.end
            && let Some(piece) = pieces.next().await.map_err(StorageError::of("read", &path))?
        {
            let (header, body) = match piece {
                Piece::Batch(header, body) => (header, body),
                Piece::Corrupt(mut corrupt) => {
                    corrupt.offsets.end = corrupt.offsets.end.min(span.end);
                    match restore_batch(&*file, &corrupt, &epochs).await {
                        Some(restored) => restored,
                        None => {
                            let offsets = next..corrupt.offsets.end;
                            next = next.max(offsets.end);
                            if !has_only_records(&*file, &corrupt).await {
                                on_part(Part::Hole(Hole { offsets, is_corrupt: true, is_of_segment: true }));
                            }
                            continue;
                        }
                    }
                }
            };
            reached = header.next_offset();
            if header.last_offset() >= span.end {
                // A truncation within a batch removes it whole.
                next = span.end;
            } else if header.base_offset >= next && !is_filler(&header) {
                gap(next..header.base_offset).into_iter().for_each(&mut on_part);
                next = header.next_offset();
                on_part(Part::Batch(header, body));
            }
        }
        // A repair closes a hole at the end of a segment with a filler, so a segment without one has lost its end.
        if next.max(reached) < span.end && !span.is_partial && !self.may_be_compacted(next) {
            on_part(Part::Hole(Hole { offsets: next..span.end, is_corrupt: true, is_of_segment: false }));
        } else {
            gap(next..span.end).into_iter().for_each(on_part);
        }
        Ok(())
    }
}

/// Ends a transaction as its lost marker did, and returns the marker with its batch.
fn apply_lost(derivation: &mut Derivation, marker: LostMarker) -> Option<(LostMarker, BatchHeader, Bytes)> {
    let (header, body) = marker.to_batch(derivation.producers.get(marker.producer_id)?);
    let aborted = derivation.producers.apply(&header, &body);
    let is_presumed = marker.outcome == Outcome::Unknown;
    derivation.aborted.extend(aborted.map(|aborted| if is_presumed { aborted.presumed() } else { aborted }));
    Some((marker, header, body))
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
