//! Flushed records whose bytes are gone, because a segment file was shortened, emptied or deleted.
//!
//! Where the end of a log or a whole segment is missing, a placeholder that is no batch takes its place. It keeps the
//! offsets taken and is [repaired](crate::repair_segment) like any corrupt range. A sealed segment that merely ends too
//! early is found when it is [verified](crate::verification).

use std::ops::Range;

use env::{Disk, Env, File, OpenMode};
use model::Offset;

use super::Log;
use crate::batch_scanner::{BatchScanner, Scanned};
use crate::error::{ReadError, StorageError};
use crate::salvage::CorruptRange;

/// What stands in for missing records. It is shorter than any batch, so its size identifies it.
pub(super) const PLACEHOLDER: &[u8] = b"records are missing here\n";
/// An entry of the offset index ends with its position.
const POSITION_BYTES: usize = 4;

/// Whether a segment of this size has nothing but a placeholder.
pub(super) fn is_placeholder(size_bytes: u64) -> bool {
    size_bytes == PLACEHOLDER.len() as u64
}

impl<E: Env> Log<E> {
    /// The base offsets of the segments that have lost all their records, until they are [repaired](crate::repair_segment).
    pub fn lost_segments(&self) -> impl Iterator<Item = Offset> {
        self.segments().filter(|(_, size_bytes)| is_placeholder(*size_bytes)).map(|(base, _)| base)
    }

    /// Fails if a segment has lost records that are not deleted.
    pub(super) fn check_not_lost(&self, index: usize) -> Result<(), ReadError> {
        let segment = &self.segments[index];
        let end = self.segment_end(index);
        if !is_placeholder(segment.size_bytes) || end <= self.log_start_offset {
            return Ok(());
        }
        Err(ReadError::Corrupt {
            path: self.location.path(segment.base, "log"),
            segment: segment.base,
            position: 0,
            reason: format!("the file with offsets {} to {} was lost", segment.base, end.plus(-1)),
        })
    }

    pub(super) fn report_lost(&self, offsets: &Range<Offset>) {
        tracing::error!(file = %self.location.path(offsets.start, "log").display(),
            first_offset = offsets.start.0, last_offset = offsets.end.0 - 1,
            "a segment file is lost; reads of its records fail until it is repaired from another replica or the bucket");
    }

    /// Whether a hole in the offsets up to `end` would mean lost records, and not compaction.
    pub(super) fn must_reach(&self, base: Offset, end: Offset) -> bool {
        !self.config.cleanup_policy.compact && !self.is_compaction_gap(base, end)
    }

    /// Whether the active segment's intact batches end before `end`. Only those after the last index entry are read.
    pub(super) async fn ends_before(&self, end: Offset) -> bool {
        let active = self.active();
        let position = self.last_indexed_position().await.unwrap_or(0);

        // Not through the file cache: most partitions are not used soon after a start.
        let Ok(file) = self.env.disk().open(&self.location.path(active.base, "log"), OpenMode::Read) else {
            return false;
        };

        let mut batches = BatchScanner::new(&file, position, active.size_bytes, None);
        let mut next_offset = active.base;
        loop {
            match batches.next().await {
                Ok(Scanned::Batch { header, .. }) => next_offset = header.next_offset(),
                Ok(Scanned::End) => return next_offset < end,
                // That is corruption, which the first read reports.
                Ok(Scanned::Torn { .. }) | Err(_) => return false,
            }
        }
    }

    /// The position in the last entry of the active segment's offset index, if it can be read.
    async fn last_indexed_position(&self) -> Option<u64> {
        let active = self.active();
        let field_position = active.index_bytes().checked_sub(POSITION_BYTES as u64)?;

        let index = self.env.disk().open(&self.location.path(active.base, "index"), OpenMode::Read).ok()?;
        let field = index.read_at(field_position, POSITION_BYTES).await.ok()?;
        Some(u64::from(u32::from_be_bytes(*field.first_chunk()?)))
    }

    /// Puts a placeholder into every flushed segment that is empty although later ones follow at a higher offset.
    pub(super) fn mark_emptied_segments(&mut self) -> Result<(), StorageError> {
        for index in 0..self.segments.len() - 1 {
            let base = self.segments[index].base;
            let end = self.segments[index + 1].base;
            let is_needed = self.log_start_offset < end && end <= self.recovery_point;
            if self.segments[index].size_bytes == 0 && is_needed && self.must_reach(base, end) {
                self.mark_missing(index, base..end)?;
            }
        }
        Ok(())
    }

    /// Appends a placeholder for `offsets` to a segment.
    pub(super) fn mark_missing(&mut self, index: usize, offsets: Range<Offset>) -> Result<(), StorageError> {
        let segment = &mut self.segments[index];
        let base = segment.base;
        let start = segment.size_bytes;
        segment.append_unverified(&self.location, PLACEHOLDER)?;

        let reason = "they were flushed, but their file was shortened or deleted".to_owned();
        let bytes = start..segment.size_bytes;
        self.mark_corrupt(base, &[CorruptRange { bytes, offsets, reason, is_unreadable: false }]);
        Ok(())
    }
}
