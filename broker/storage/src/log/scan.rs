//! Scans the batches of segments, for recovery and to rebuild derived state.
//!
//! A scan builds the segment's indexes as it goes, and stops at the first bytes that do not continue the segment. It reads
//! one batch ahead, because a corrupt offset shows only in comparison with the following batch.

use bytes::Bytes;
use env::Env;
use model::Offset;
use records::BatchHeader;

use crate::batch_scanner::{BatchScanner, Scanned};
use crate::config::LogConfig;
use crate::error::StorageError;
use crate::log_location::LogLocation;
use crate::segment::{AppendedBatch, Segment};

/// What a scan of a segment found.
pub(crate) struct SegmentScan {
    /// The scanned part of the segment, with indexes.
    pub segment: Segment,
    /// The offset after the last batch.
    pub next_offset: Offset,
    /// Why the remaining bytes are not a batch of this segment, if any remain.
    pub torn: Option<String>,
}

/// Which part of a segment to scan, and how.
#[derive(Clone, Copy)]
pub(crate) struct ScanRange {
    pub base: Offset,
    pub size_bytes: u64,
    /// The scan ends before the first batch that has a record at or after this offset.
    pub end_offset: Offset,
    /// The CRC is verified for batches that have a record at or after this offset.
    pub verify_from: Option<Offset>,
    /// Whether it is also verified for transactional batches and markers.
    pub verifies_transactions: bool,
}

impl ScanRange {
    /// All batches of `segment`, unverified.
    pub fn for_segment(segment: &Segment) -> Self {
        Self::headers(segment.base, segment.size_bytes)
    }

    /// All batches of a segment, unverified.
    pub fn headers(base: Offset, size_bytes: u64) -> Self {
        Self {
            base,
            size_bytes,
            end_offset: Offset(i64::MAX),
            verify_from: None,
            verifies_transactions: false,
        }
    }
}

/// Scans a segment from its start; `on_batch` sees each batch (with its body if it was read).
///
/// An unverified header may be corrupt, and a log that ends where such a header says may end within one of its leader's
/// batches. So unless the header's record count matches its offsets, its CRC is verified anyway in three cases: the next
/// batch overlaps it, invalid bytes follow it, or the segment ends before `verify_from`.
pub(crate) async fn scan_segment<E: Env>(
    location: &LogLocation<E>,
    config: &LogConfig,
    range: ScanRange,
    mut on_batch: impl FnMut(&BatchHeader, &Bytes),
) -> Result<SegmentScan, StorageError> {
    let path = location.path(range.base, "log");
    let mut segment = Segment::empty(range.base);
    let file = segment.log_file(location)?;

    let mut next_offset = range.base;
    let mut scanner = BatchScanner::new(&*file, 0, range.size_bytes, range.verify_from);
    if range.verifies_transactions {
        scanner = scanner.verifying_transactions();
    }

    let mut next = scanner.next().await.map_err(StorageError::during("read", &path))?;
    let torn = loop {
        let (header, body) = match next {
            Scanned::Batch { header, body } => (header, body),
            Scanned::Torn { reason } => break Some(reason),
            Scanned::End => break None,
        };
        let relative_offset = header.last_offset().0.saturating_sub(range.base.0);
        if header.base_offset < next_offset || i32::try_from(relative_offset).is_err() {
            break Some(out_of_order(&header, next_offset));
        }

        next = scanner.next().await.map_err(StorageError::during("read", &path))?;
        let offset_count = i64::from(header.last_offset_delta) + 1;
        // The CRC does not cover the base offset. This batch's is corrupt if it overlaps the following batch, but would fit
        // between that and the previous one.
        if let Scanned::Batch { header: following, .. } = &next
            && following.base_offset < header.next_offset()
            && following.base_offset >= next_offset.plus(offset_count)
        {
            break Some(out_of_order(following, header.next_offset()));
        }

        if is_suspect(&header, &next, range.verify_from) && i64::from(header.record_count) != offset_count {
            let mut again = BatchScanner::new(&*file, segment.size_bytes, range.size_bytes, Some(range.base));
            if let Scanned::Torn { reason } =
                again.next().await.map_err(StorageError::during("read", &path))?
            {
                break Some(reason);
            }
        }

        if header.last_offset() >= range.end_offset {
            break None;
        }
        on_batch(&header, &body);
        next_offset = header.next_offset();
        let batch = AppendedBatch::from_header(&header);
        segment.add_batch(&batch, config);
    };
    Ok(SegmentScan { segment, next_offset, torn })
}

/// Whether what follows a batch suggests that its last offset is corrupt: the three cases of [`scan_segment`].
fn is_suspect(header: &BatchHeader, following: &Scanned, verify_from: Option<Offset>) -> bool {
    match following {
        Scanned::Batch { header: following, .. } => following.base_offset < header.next_offset(),
        Scanned::Torn { .. } => verify_from.is_none_or(|from| header.next_offset() < from),
        Scanned::End => verify_from.is_some_and(|from| header.next_offset() < from),
    }
}

fn out_of_order(header: &BatchHeader, next_offset: Offset) -> String {
    format!("offset {} follows offset {}", header.base_offset, next_offset.plus(-1))
}
