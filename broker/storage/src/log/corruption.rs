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
use crate::leader_epochs::LeaderEpochs;
use crate::salvage::{Bounds, CorruptRange, Piece, Salvage};
use crate::segment::{AppendedBatch, LogLocation, Segment};

/// The suffix of the empty file that marks a segment as corrupt.
pub(super) const CORRUPT_SUFFIX: &str = "corrupt";
/// The suffix of a file with the bytes of a corrupt range that was set aside.
pub(crate) const SET_ASIDE_SUFFIX: &str = "damaged";

/// What [`scan_past_corruption`] found.
pub(super) struct CorruptScan {
    pub scan: SegmentScan,
    /// The corrupt ranges that were kept.
    pub corrupt: Vec<CorruptRange>,
    /// Whether the segment ends with one of them, so that nothing may be appended to it.
    pub ends_corrupt: bool,
    /// Whether the scan ended at bytes that the disk failed to read, so that later records may exist.
    pub ends_unreadable: bool,
}

impl CorruptScan {
    pub fn intact(scan: SegmentScan) -> Self {
        Self { scan, corrupt: Vec::new(), ends_corrupt: false, ends_unreadable: false }
    }
}

/// Scans a segment like [`scan_segment`], but verifies every batch and keeps the corrupt ranges that start before
/// `kept_end`. The scan ends before the first batch that reaches `stop`.
pub(super) async fn scan_past_corruption<E: Env>(
    (location, config): (&LogLocation<E>, &LogConfig),
    bounds: Bounds<'_>,
    (kept_end, stop): (Offset, Offset),
    mut on_batch: impl FnMut(&BatchHeader, &Bytes),
) -> Result<CorruptScan, StorageError> {
    let path = location.path(bounds.base, "log");
    let scan = SegmentScan { segment: Segment::empty(bounds.base), next_offset: bounds.base, torn: None };
    let file = scan.segment.log_file(location)?;
    let mut found = CorruptScan::intact(scan);
    let mut pieces = Salvage::new(&*file, bounds);
    while let Some(piece) = pieces.next().await.map_err(StorageError::of("read", &path))? {
        let scan = &mut found.scan;
        match piece {
            Piece::Batch(header, _) if header.last_offset() >= stop => break,
            Piece::Batch(header, body) => {
                on_batch(&header, &body);
                if std::mem::take(&mut found.ends_corrupt) {
                    scan.segment.index_next_batch(header.base_offset);
                }
                scan.next_offset = header.next_offset();
                let batch = AppendedBatch::of(&header);
                scan.segment.add_batch(&batch, config);
            }
            Piece::Corrupt(corrupt) if corrupt.offsets.start >= kept_end => {
                found.ends_unreadable = corrupt.is_unreadable;
                scan.torn = Some(corrupt.reason);
                break;
            }
            Piece::Corrupt(mut corrupt) => {
                let reaches_beyond = corrupt.offsets.end > kept_end;
                corrupt.offsets.end = corrupt.offsets.end.min(kept_end);
                scan.segment.size_bytes = corrupt.bytes.end;
                scan.next_offset = corrupt.offsets.end;
                found.ends_corrupt = true;
                found.ends_unreadable = reaches_beyond && corrupt.is_unreadable;
                scan.torn = reaches_beyond.then(|| corrupt.reason.clone());
                found.corrupt.push(corrupt);
                if reaches_beyond {
                    break;
                }
            }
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
    let ScanRange { base, size_bytes, .. } = range;
    let end = Offset(i64::MAX);
    let epochs = &LeaderEpochs::default();
    let bounds = Bounds { base, size_bytes, end_offset: end, batch_end: None, epochs, epochs_end: base };
    let found = scan_past_corruption((location, config), bounds, (end, end), |_, _| {}).await?;
    Ok(SegmentScan { torn: scan.torn, ..found.scan })
}

impl<E: Env> Log<E> {
    /// The base offsets of the segments in which recovery or a truncation kept corrupt batches, until they are
    /// [repaired](crate::repair_segment). The producer state is incomplete meanwhile, so duplicates cannot be detected.
    pub fn corrupt_segments(&self) -> &BTreeSet<Offset> {
        &self.corrupt_segments
    }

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

    /// Returns the marker file, which the caller removes.
    pub(crate) fn unmark_corrupt(&mut self, base: Offset) -> PathBuf {
        self.corrupt_segments.remove(&base);
        self.location.path(base, CORRUPT_SUFFIX)
    }
}
