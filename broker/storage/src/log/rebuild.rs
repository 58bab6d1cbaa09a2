//! Rebuilds the indexes of a segment when a lookup finds them corrupt.
//!
//! The segment is scanned without the log's lock, and the result is installed only if the segment is still the same.

use std::sync::Arc;

use env::Env;
use model::Offset;

use super::Log;
use super::corruption::scan_for_indexes;
use super::scan::{ScanRange, SegmentScan};
use crate::config::LogConfig;
use crate::error::StorageError;
use crate::log_location::LogLocation;

/// A rebuild in progress.
pub(crate) struct IndexRebuild<E: Env> {
    location: LogLocation<E>,
    config: Arc<LogConfig>,
    range: ScanRange,
    generation: u64,
}

impl<E: Env> Log<E> {
    /// Starts rebuilding the indexes of the segment at `base`; `None` if the segment is gone or the log is retired.
    pub(crate) fn begin_index_rebuild(&self, base: Offset) -> Option<IndexRebuild<E>> {
        if self.is_retired() {
            return None;
        }
        let segment = self.segments.iter().find(|segment| segment.base == base)?;
        tracing::warn!(path = %self.location.path(base, "index").display(), "an index is missing or corrupt; rebuilding the indexes of its segment");

        let range = ScanRange::headers(base, segment.size_bytes);
        let location = self.location.clone();
        let config = Arc::clone(&self.config);
        Some(IndexRebuild { location, config, range, generation: self.generation })
    }

    /// Installs the new indexes. If the segment was truncated or grew, or the log was moved or retired meanwhile, they
    /// are discarded and the next attempt starts over.
    pub(crate) fn finish_index_rebuild(
        &mut self,
        rebuild: &IndexRebuild<E>,
        scan: Result<SegmentScan, StorageError>,
    ) -> Result<(), StorageError> {
        if self.location.log != rebuild.location.log || self.is_being_taken_over() {
            return Ok(());
        }
        let scan = scan?;

        let Some(index) = self.find_segment(rebuild.range.base) else { return Ok(()) };
        let size_bytes = self.segments[index].size_bytes;
        let is_unchanged = size_bytes == rebuild.range.size_bytes && self.generation == rebuild.generation;
        if is_unchanged && !self.is_retired() {
            return self.segments[index].install_indexes(&self.location, scan.segment);
        }

        // Under a steady load, every scan of the active segment would be outdated when it ends. A roll stops its growth.
        let has_grown = size_bytes > rebuild.range.size_bytes;
        if has_grown && self.is_active(index) && self.check_writable().is_ok() {
            self.roll_at(self.log_end_offset)?;
        }
        Ok(())
    }
}

impl<E: Env> IndexRebuild<E> {
    /// Reads the segment.
    pub async fn run(&self) -> Result<SegmentScan, StorageError> {
        scan_for_indexes(&self.location, &self.config, self.range).await
    }
}
