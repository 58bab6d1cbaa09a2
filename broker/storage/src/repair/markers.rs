//! The lost transaction markers that a repair writes into the holes of a segment.

use std::ops::Range;
use std::path::Path;

use bytes::Bytes;
use model::Offset;
use records::BatchHeader;

use crate::log::{LostMarker, Outcome};

/// The markers that are not written yet, by offset, each with its batch.
pub(super) struct LostMarkers(Vec<(LostMarker, BatchHeader, Bytes)>);

impl LostMarkers {
    pub fn new(lost: Vec<(LostMarker, BatchHeader, Bytes)>) -> Self {
        Self(lost)
    }

    pub fn has_hole_at(&self, offset: Offset) -> bool {
        self.0.iter().any(|(marker, ..)| marker.hole.offsets.contains(&offset))
    }

    /// Notes that no replica has `offsets`, so that their unknown outcomes stay unknown.
    pub fn give_up(&mut self, offsets: &Range<Offset>) {
        for (LostMarker { hole, .. }, ..) in &mut self.0 {
            hole.is_corrupt &= hole.offsets.end <= offsets.start || offsets.end <= hole.offsets.start;
        }
    }

    /// Forgets the marker that `batch` is.
    pub fn on_batch(&mut self, batch: &BatchHeader) {
        if batch.attributes.is_control() && batch.record_count > 0 {
            self.0.retain(|(marker, ..)| {
                marker.producer_id != batch.producer_id || !marker.hole.offsets.contains(&batch.base_offset)
            });
        }
    }

    /// The batch of the next marker that belongs among the `free` offsets of the segment at `path`.
    pub fn take_within(&mut self, free: Range<Offset>, path: &Path) -> Option<(BatchHeader, Bytes)> {
        let offset_of = |marker: &LostMarker| marker.offset.max(free.start);
        let position = self.0.iter().position(|(marker, ..)| {
            let is_decided = marker.outcome != Outcome::Unknown || !marker.hole.is_corrupt;
            is_decided && offset_of(marker) < free.end.min(marker.hole.offsets.end)
        })?;
        let (marker, header, body) = self.0.remove(position);
        let file = path.display();
        let offset = offset_of(&marker);
        let producer_id = marker.producer_id.0;
        match marker.outcome {
            Outcome::Unknown => tracing::error!(%file, offset = offset.0, producer_id,
                "a transaction marker may be among the lost records, and its outcome is unknown; aborting the transaction, \
                 so read_committed consumers skip its records before this offset"),
            outcome => tracing::warn!(%file, offset = offset.0, producer_id, ?outcome,
                "a transaction marker is among the lost records; writing its outcome again"),
        }
        Some((BatchHeader { base_offset: offset, ..header }, body))
    }
}
