//! Recovery and truncation of a segment that is corrupt in a part that must be kept.
//!
//! The corrupt bytes stay in the file and their offsets stay taken until the segment is
//! [repaired](crate::repair_segment). The producer state lacks the corrupt batches until then, so a marker file makes the
//! next process continue the repair.

use std::collections::BTreeSet;
use std::path::PathBuf;

use bytes::Bytes;
use env::{Disk, Env, OpenMode};
use model::Offset;
use records::BatchHeader;

use super::Log;
use super::scan::{ScanRange, SegmentScan, scan_segment};
use crate::config::LogConfig;
use crate::error::StorageError;
use crate::log_location::LogLocation;
use crate::salvage::{Bounds, CorruptRange, Piece, Salvage};
use crate::segment::{AppendedBatch, Segment};

/// The suffix of the empty file that marks a segment as corrupt.
pub(super) const CORRUPT_SUFFIX: &str = "corrupt";
/// The suffix of a file with the bytes of a corrupt range that was set aside.
pub(crate) const SET_ASIDE_SUFFIX: &str = "damaged";

/// What [`scan_past_corruption`] found.
pub(super) struct CorruptScan {
    pub scan: SegmentScan,
    /// The corrupt ranges that were kept.
    pub corrupt: Vec<CorruptRange>,
    /// Whether the segment ends with a corrupt range, so that nothing may be appended to it.
    pub ends_corrupt: bool,
    /// Whether the scan ended at bytes that the disk failed to read, so that later records may exist.
    pub ends_unreadable: bool,
}

impl CorruptScan {
    pub fn intact(scan: SegmentScan) -> Self {
        Self { scan, corrupt: Vec::new(), ends_corrupt: false, ends_unreadable: false }
    }

    fn add_batch(&mut self, header: &BatchHeader, config: &LogConfig) {
        if self.ends_corrupt {
            self.scan.segment.index_next_batch(header.base_offset);
            self.ends_corrupt = false;
        }
        self.scan.next_offset = header.next_offset();
        self.scan.segment.add_batch(&AppendedBatch::from_header(header), config);
    }

    /// Keeps the offsets of a corrupt range that are before `kept_end`. Any later ones are a torn write, which ends the scan.
    fn add_corrupt(&mut self, mut corrupt: CorruptRange, kept_end: Offset) {
        let is_kept = corrupt.offsets.start < kept_end;
        if !is_kept || corrupt.offsets.end > kept_end {
            self.scan.torn = Some(corrupt.reason.clone());
            self.ends_unreadable = corrupt.is_unreadable;
        }

        if is_kept {
            corrupt.offsets.end = corrupt.offsets.end.min(kept_end);
            self.scan.segment.size_bytes = corrupt.bytes.end;
            self.scan.next_offset = corrupt.offsets.end;
            self.ends_corrupt = true;
            self.corrupt.push(corrupt);
        }
    }
}

/// Where [`scan_past_corruption`] ends.
#[derive(Clone, Copy)]
pub(super) struct ScanLimits {
    /// Corrupt ranges are kept up to this offset.
    pub kept_end: Offset,
    /// The scan ends before the first batch that has a record at or after this offset.
    pub stop: Offset,
}

impl ScanLimits {
    /// The whole segment is scanned and kept.
    pub const NONE: Self = Self { kept_end: Offset(i64::MAX), stop: Offset(i64::MAX) };
}

/// Scans a segment like [`scan_segment`], but verifies every batch and continues after corrupt ranges.
pub(super) async fn scan_past_corruption<E: Env>(
    location: &LogLocation<E>,
    config: &LogConfig,
    bounds: Bounds<'_>,
    limits: ScanLimits,
    mut on_batch: impl FnMut(&BatchHeader, &Bytes),
) -> Result<CorruptScan, StorageError> {
    let path = location.path(bounds.base, "log");
    let scan = SegmentScan { segment: Segment::empty(bounds.base), next_offset: bounds.base, torn: None };
    let file = scan.segment.log_file(location)?;

    let mut found = CorruptScan::intact(scan);
    let mut pieces = Salvage::new(&*file, bounds);
    while found.scan.torn.is_none()
        && let Some(piece) = pieces.next().await.map_err(StorageError::during("read", &path))?
    {
        match piece {
            Piece::Batch(header, _) if header.last_offset() >= limits.stop => break,
            Piece::Batch(header, body) => {
                on_batch(&header, &body);
                found.add_batch(&header, config);
            }
            Piece::Corrupt(corrupt) => found.add_corrupt(corrupt, limits.kept_end),
        }
    }
    Ok(found)
}

/// Scans a whole segment to rebuild its indexes. They also cover the batches after a corrupt one: retention must see their
/// timestamps.
pub(super) async fn scan_for_indexes<E: Env>(
    location: &LogLocation<E>,
    config: &LogConfig,
    range: ScanRange,
) -> Result<SegmentScan, StorageError> {
    let scan = scan_segment(location, config, range, |_, _| {}).await?;
    if scan.torn.is_none() {
        return Ok(scan);
    }

    let bounds = Bounds::for_file(range.base, range.size_bytes);
    let found = scan_past_corruption(location, config, bounds, ScanLimits::NONE, |_, _| {}).await?;
    Ok(SegmentScan { torn: scan.torn, ..found.scan })
}

impl<E: Env> Log<E> {
    /// The base offsets of the segments in which recovery or a truncation kept corrupt batches, until they are
    /// [repaired](crate::repair_segment). The producer state is incomplete meanwhile, so duplicates cannot be detected.
    pub fn corrupt_segments(&self) -> &BTreeSet<Offset> {
        &self.corrupt_segments
    }

    /// Reports the corrupt `ranges` of the segment at `base`, and marks it for a repair if there are any.
    pub(super) fn mark_corrupt(&mut self, base: Offset, ranges: &[CorruptRange]) {
        for CorruptRange { bytes, offsets, reason, .. } in ranges {
            tracing::error!(file = %self.location.path(base, "log").display(), position = bytes.start,
                first_offset = offsets.start.0, last_offset = offsets.end.0 - 1, reason,
                "found corrupt records in a segment; keeping them and the later records for a repair");
            self.mark_producers_incomplete(base);
        }
    }

    /// Adds a segment to [`Log::corrupt_segments`].
    pub(super) fn mark_producers_incomplete(&mut self, base: Offset) {
        self.corrupt_segments.insert(base);
        // Without the marker, the next process finds the corruption when it reads or scrubs the segment.
        let _ = self.env.disk().open(&self.location.path(base, CORRUPT_SUFFIX), OpenMode::Create);
        self.unsynced.dir = true;
    }

    /// Removes a segment from [`Log::corrupt_segments`]. Returns its marker file, which the caller removes.
    pub(crate) fn unmark_corrupt(&mut self, base: Offset) -> PathBuf {
        self.corrupt_segments.remove(&base);
        self.location.path(base, CORRUPT_SUFFIX)
    }
}
