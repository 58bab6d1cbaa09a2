//! The lost transaction markers that a repair writes into the holes of a segment.
//!
//! A marker is dropped if another replica provides the original. One with a known outcome is written otherwise. One with an
//! unknown outcome aborts its transaction, so it is written only once the records of its hole are given up.

use std::ops::Range;
use std::path::Path;

use bytes::Bytes;
use model::Offset;
use records::BatchHeader;

use crate::log::{LostMarker, RebuiltMarker, TransactionOutcome};

/// The markers that are not written yet, by offset, each with its batch.
pub(super) struct LostMarkers(Vec<RebuiltMarker>);

impl LostMarkers {
    pub fn new(lost: Vec<RebuiltMarker>) -> Self {
        Self(lost)
    }

    /// Whether `offset` is in the hole of a marker that is not written yet.
    pub fn has_hole_at(&self, offset: Offset) -> bool {
        self.0.iter().any(|RebuiltMarker { marker, .. }| marker.hole.offsets.contains(&offset))
    }

    /// Notes that no replica has `offsets`, so that their unknown outcomes stay unknown.
    pub fn give_up(&mut self, offsets: &Range<Offset>) {
        for rebuilt in &mut self.0 {
            let hole = &mut rebuilt.marker.hole;
            let overlaps = offsets.start < hole.offsets.end && hole.offsets.start < offsets.end;
            if overlaps {
                hole.is_corrupt = false;
            }
        }
    }

    /// Forgets a lost marker if `batch` is its original.
    pub fn on_batch(&mut self, batch: &BatchHeader) {
        if batch.attributes.is_control() && batch.record_count > 0 {
            self.0.retain(|RebuiltMarker { marker, .. }| {
                marker.producer_id != batch.producer_id || !marker.hole.offsets.contains(&batch.base_offset)
            });
        }
    }

    /// The batch of the next marker that belongs among the `free` offsets of the segment at `path`.
    pub fn take_within(&mut self, free: Range<Offset>, path: &Path) -> Option<(BatchHeader, Bytes)> {
        let earliest_offset = |marker: &LostMarker| marker.offset.max(free.start);
        let position = self.0.iter().position(|RebuiltMarker { marker, .. }| {
            let is_decided = marker.outcome != TransactionOutcome::Unknown || !marker.hole.is_corrupt;
            is_decided && earliest_offset(marker) < free.end.min(marker.hole.offsets.end)
        })?;
        let RebuiltMarker { marker, header, body } = self.0.remove(position);

        let file = path.display();
        let offset = earliest_offset(&marker);
        let producer_id = marker.producer_id.0;
        match marker.outcome {
            TransactionOutcome::Unknown => tracing::error!(%file, offset = offset.0, producer_id,
                "a transaction marker may be among the lost records, and its outcome is unknown; aborting the transaction, \
                 so read_committed consumers skip its records before this offset"),
            outcome => tracing::warn!(%file, offset = offset.0, producer_id, ?outcome,
                "a transaction marker is among the lost records; writing its outcome again"),
        }
        Some((BatchHeader { base_offset: offset, ..header }, body))
    }
}
