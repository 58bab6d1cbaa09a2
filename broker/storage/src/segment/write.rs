//! Changes a segment: appending, indexing, preallocating, sealing and truncating.
//!
//! An append is one write at the end of the log file. If it fails, the file is truncated to its old size, so that no
//! partial batch stays. Index entries are buffered in memory, and the index files are complete only once the segment is
//! sealed. Recovery rebuilds them after a crash. Nothing here calls fsync.

use std::io::IoSlice;
use std::sync::atomic::AtomicBool;

use env::{Env, File};
use model::Offset;

use super::{AppendedBatch, NO_LARGEST, ONLY_GAPS, Segment, TimeCoverage};
use crate::aborted_transaction::AbortedTransaction;
use crate::config::LogConfig;
use crate::disk_space::{DiskSpace, ReserveAccess};
use crate::error::StorageError;
use crate::file_cache::FileKind;
use crate::index_file::{Entry, OffsetEntry, TimeEntry};
use crate::log_location::LogLocation;

/// Disk space is preallocated once this much was appended to a segment.
const RESERVE_AFTER_BYTES: u64 = 1024 * 1024;
/// The largest preallocation step; smaller steps double.
const RESERVE_STEP_BYTES_MAX: u64 = 16 * 1024 * 1024;
/// From this size on, XFS allocates up to as much again behind a file that is written beyond its allocated space.
const SPECULATION_BYTES_MIN: u64 = 64 * 1024;
/// Write-back is started in steps of this size, so that writers never hit the kernel's dirty page limit. Partitions with
/// equal traffic reach a step together, so larger ones come as a burst.
const WRITE_BACK_STEP_BYTES: u64 = 2 * 1024 * 1024;

impl Segment {
    /// Whether a batch needs a new segment. The segment must be loaded. If its first batch has no timestamp, its age is
    /// `active_ms`, the time since it was created or opened.
    pub fn should_roll(
        &self,
        batch: &AppendedBatch,
        config: &LogConfig,
        jitter_ms: i64,
        active_ms: impl FnOnce() -> i64,
    ) -> bool {
        let age_ms = match self.first_timestamp {
            None | Some(ONLY_GAPS) => 0,
            Some(first @ 0..) => batch.max_timestamp.saturating_sub(first),
            Some(_) => active_ms(),
        };
        let age_ms_max = config.segment_ms_max().saturating_sub(jitter_ms).max(0);

        let is_too_old = self.size_bytes > 0 && age_ms > age_ms_max;
        let is_too_large = self.size_bytes + batch.size_bytes > u64::from(config.segment_bytes);
        // The indexes store an offset in 32 bits, relative to the base offset.
        let overflows_offsets = i32::try_from(batch.last_offset.0 - self.base.0).is_err();
        is_too_large || is_too_old || self.is_index_full(config) || overflows_offsets
    }

    fn is_index_full(&self, config: &LogConfig) -> bool {
        let entry_count_max = |size_bytes: usize| config.segment_index_bytes / size_bytes as u32;
        // The last entry of the time index is kept for the one that is written when the segment is sealed.
        self.index.count() >= entry_count_max(OffsetEntry::SIZE_BYTES)
            || self.time_index.count() >= entry_count_max(TimeEntry::SIZE_BYTES).saturating_sub(1)
    }

    /// Appends batches in one write. After an error the segment is unchanged, unless truncating the partial write fails
    /// too; the log is then no longer [usable](StorageError::is_log_usable).
    pub fn append<E: Env>(
        &mut self,
        location: &LogLocation<E>,
        config: &LogConfig,
        batches: &[AppendedBatch],
        buffers: &mut [IoSlice<'_>],
    ) -> Result<(), StorageError> {
        let size_bytes: u64 = batches.iter().map(|batch| batch.size_bytes).sum();
        debug_assert_eq!(
            buffers.iter().map(|buffer| buffer.len() as u64).sum::<u64>(),
            size_bytes,
            "the buffers must hold exactly the batches"
        );

        // The entries of earlier batches are written first, so that nothing can fail once the new batches are in the file.
        if self.index.is_write_due() {
            self.write_indexes(location)?;
        }
        if self.transactions.is_write_due() {
            self.transactions.write_pending(location)?;
        }

        let file = self.log_file(location)?;
        if location.is_temporary() && location.reserve_access != ReserveAccess::All {
            // Compaction frees space, so it goes on in a full log directory.
            location.space.check(ReserveAccess::Half, size_bytes, &location.dir)?;
        }
        location.space.count_written(size_bytes);
        self.preallocate(&*file, &location.space, config, size_bytes);

        if let Err(source) = file.write_at(buffers, self.size_bytes) {
            self.reserved_bytes = self.size_bytes;
            let error = StorageError::new("append to", &location.path(self.base, "log"), source);
            let is_rolled_back = file.set_size(self.size_bytes).is_ok();
            return Err(if is_rolled_back { error } else { error.fatal() });
        }

        self.verified.insert(self.size_bytes..self.size_bytes + size_bytes);
        for batch in batches {
            self.add_batch(batch, config);
        }
        self.appended_bytes += size_bytes;

        self.start_write_back(&*file);
        Ok(())
    }

    /// Tells the kernel to start writing the appended bytes to the disk.
    fn start_write_back(&mut self, file: &impl File) {
        // Whole steps only: the next append would wait for the last page on some devices, and dirty it again.
        let complete_bytes = self.size_bytes - self.size_bytes % WRITE_BACK_STEP_BYTES;
        if complete_bytes > self.written_back_bytes {
            file.start_write_back(self.written_back_bytes, complete_bytes - self.written_back_bytes);
            self.written_back_bytes = complete_bytes;
        }
    }

    /// Appends bytes that may not be batches. No batch may be appended to the segment afterwards.
    pub fn append_unverified<E: Env>(
        &mut self,
        location: &LogLocation<E>,
        bytes: &[u8],
    ) -> Result<(), StorageError> {
        let written = self.log_file(location)?.write_at(&mut [IoSlice::new(bytes)], self.size_bytes);
        written.map_err(StorageError::during("write", &location.path(self.base, "log")))?;
        self.size_bytes += bytes.len() as u64;
        Ok(())
    }

    /// Accounts for a batch at the end of the segment, and indexes it.
    pub fn add_batch(&mut self, batch: &AppendedBatch, config: &LogConfig) {
        if self.first_timestamp.is_none_or(|first| first == ONLY_GAPS) {
            self.first_timestamp = Some(if batch.is_gap { ONLY_GAPS } else { batch.max_timestamp });
        }
        if batch.has_unset_max_timestamp {
            self.time_coverage = TimeCoverage::Partial;
        }
        self.has_transactions |= batch.is_transactional;
        self.has_fillers |= batch.is_filler;

        let largest = self.largest.get_or_insert(NO_LARGEST);
        if batch.max_timestamp > largest.timestamp {
            *largest = TimeEntry { timestamp: batch.max_timestamp, offset: batch.last_offset };
        }

        if self.bytes_since_index_entry > u64::from(config.index_interval_bytes) {
            let position = self.size_bytes as u32;
            self.index.push(OffsetEntry { last_offset: batch.last_offset, position });
            self.index_largest();
            self.bytes_since_index_entry = 0;
        }

        self.bytes_since_index_entry += batch.size_bytes;
        self.size_bytes += batch.size_bytes;
    }

    /// Adds an index entry for the next batch, so that reads reach it without passing the corrupt bytes before it.
    pub fn index_next_batch(&mut self, base_offset: Offset) {
        self.index.push(OffsetEntry { last_offset: base_offset, position: self.size_bytes as u32 });
        self.bytes_since_index_entry = 0;
    }

    /// Adds the largest timestamp to the time index, if it has grown since the last entry.
    fn index_largest(&mut self) {
        if let Some(largest) = self.largest
            && largest.timestamp > self.indexed_timestamp
        {
            self.time_index.push(largest);
            self.indexed_timestamp = largest.timestamp;
        }
    }

    /// Preallocates disk space before an append of `size_bytes`, as far as the volume can spare it.
    fn preallocate(&mut self, file: &impl File, space: &DiskSpace, config: &LogConfig, size_bytes: u64) {
        let needed_bytes = self.size_bytes + size_bytes;
        if needed_bytes <= self.reserved_bytes {
            return;
        }

        let desired_extra_bytes = self.desired_allocation(config, needed_bytes).saturating_sub(needed_bytes);
        let extra_bytes = if desired_extra_bytes > 0 && space.may_preallocate(desired_extra_bytes) {
            desired_extra_bytes
        } else if needed_bytes < SPECULATION_BYTES_MIN {
            return;
        } else if space.may_preallocate(needed_bytes) {
            // The file system may double the file's allocation by itself, and the volume can spare that.
            self.may_have_speculation = true;
            return;
        } else {
            // The volume cannot spare what the file system would take, so allocate little more than the write needs.
            needed_bytes.next_multiple_of(SPECULATION_BYTES_MIN) - needed_bytes
        };

        space.count_written(extra_bytes);
        self.reserved_bytes = needed_bytes + extra_bytes;
        file.reserve(self.reserved_bytes);
    }

    /// How much space a log file of `needed_bytes` should have. The more a segment was appended to, the more it gets.
    fn desired_allocation(&self, config: &LogConfig, needed_bytes: u64) -> u64 {
        let segment_bytes = u64::from(config.segment_bytes);
        if config.preallocate {
            return segment_bytes;
        }
        if self.appended_bytes < RESERVE_AFTER_BYTES {
            return needed_bytes;
        }

        let step_bytes = self.appended_bytes.min(RESERVE_STEP_BYTES_MAX);
        (needed_bytes + step_bytes).min(segment_bytes)
    }

    fn write_indexes<E: Env>(&mut self, location: &LogLocation<E>) -> Result<(), StorageError> {
        if self.index.has_pending() {
            let file = location.file(self.base, FileKind::OffsetIndex)?;
            self.index.write_pending(self.base, &*file, || location.path(self.base, "index"))?;
        }
        if self.time_index.has_pending() {
            let file = location.file(self.base, FileKind::TimeIndex)?;
            self.time_index.write_pending(self.base, &*file, || location.path(self.base, "timeindex"))?;
        }
        Ok(())
    }

    /// Completes the indexes and releases preallocated space, before the segment is rolled or its log is closed.
    pub fn seal<E: Env>(&mut self, location: &LogLocation<E>) -> Result<(), StorageError> {
        if self.appended_bytes == 0 {
            return Ok(());
        }

        self.index_largest();
        self.write_indexes(location)?;
        self.transactions.write_pending(location)?;
        self.release_preallocated(location)
    }

    /// Makes [`Segment::seal`] leave the files alone, because they are lost and will be replaced.
    pub fn abandon_files(&mut self) {
        self.appended_bytes = 0;
    }

    /// Releases the disk space that the segment or the file system has preallocated beyond the last batch.
    pub fn release_preallocated<E: Env>(&mut self, location: &LogLocation<E>) -> Result<(), StorageError> {
        if self.reserved_bytes > self.size_bytes || self.may_have_speculation {
            let file = self.log_file(location)?;
            file.set_size(self.size_bytes)
                .map_err(|source| StorageError::new("trim", &location.path(self.base, "log"), source))?;
            self.reserved_bytes = self.size_bytes;
            self.may_have_speculation = false;
        }
        Ok(())
    }

    /// Replaces the indexes by those that a scan has built in `scanned`, and writes them.
    pub fn install_indexes<E: Env>(
        &mut self,
        location: &LogLocation<E>,
        mut scanned: Segment,
    ) -> Result<(), StorageError> {
        assert_eq!(scanned.base, self.base, "index entries are relative to the base offset");
        self.has_only_grown = false;

        scanned.index_largest();
        for (kind, size_bytes) in [
            (FileKind::OffsetIndex, scanned.index.size_bytes()),
            (FileKind::TimeIndex, scanned.time_index.size_bytes()),
        ] {
            let path = location.path(self.base, kind.suffix());
            let file = location.create(self.base, kind)?;
            file.set_size(size_bytes).map_err(StorageError::during("truncate", &path))?;
        }
        scanned.write_indexes(location)?;

        self.index = scanned.index;
        self.is_index_checked = AtomicBool::new(true);
        self.time_index = scanned.time_index;
        self.largest = scanned.largest;
        self.time_coverage = scanned.time_coverage;
        self.has_transactions |= scanned.has_transactions;
        self.has_fillers |= scanned.has_fillers;
        self.first_timestamp = scanned.first_timestamp;
        self.indexed_timestamp = scanned.indexed_timestamp;
        self.bytes_since_index_entry = scanned.bytes_since_index_entry;
        Ok(())
    }

    /// Replaces the transaction index by the entries that were derived from the whole segment.
    pub fn install_aborted<E: Env>(
        &mut self,
        location: &LogLocation<E>,
        transactions: Vec<AbortedTransaction>,
    ) -> Result<(), StorageError> {
        self.has_only_grown = false;
        self.transactions.replace(location, transactions)
    }

    /// Truncates the log file, but not the indexes, to `size_bytes`.
    pub fn truncate<E: Env>(
        &mut self,
        location: &LogLocation<E>,
        size_bytes: u64,
    ) -> Result<(), StorageError> {
        self.has_only_grown = false;
        let path = location.path(self.base, "log");
        self.log_file(location)?.set_size(size_bytes).map_err(StorageError::during("truncate", &path))?;

        self.size_bytes = size_bytes;
        self.read_ends.clear();
        self.verified.truncate(size_bytes);
        self.reserved_bytes = size_bytes;
        self.written_back_bytes = self.written_back_bytes.min(size_bytes);
        Ok(())
    }
}
