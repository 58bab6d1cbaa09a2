//! One segment of a log: its log file, offset index, time index and transaction index.
//!
//! A segment tracks offsets, positions and timestamps; its log ensures that batches are valid and in order. All calls run
//! inline. Those that read return [`ReadError::Missing`] if the bytes are not in the page cache.

use std::collections::VecDeque;
use std::fmt::Write;
use std::io::{self, IoSlice};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use env::{Env, File, FileOf};
use model::{Offset, TimestampMs};
use records::{BATCH_HEADER_SIZE_BYTES, BatchHeader};

use crate::aborted_transaction::AbortedTransaction;
use crate::config::LogConfig;
use crate::disk_space::{DiskSpace, NEW_SEGMENT_BYTES, ReserveAccess};
use crate::error::{ReadError, StorageError};
use crate::file_cache::{FileCache, FileKind};
use crate::index_file::{Entry, IndexFile, OffsetEntry, Stored, TimeEntry};
use crate::leader_epochs::LeaderEpochs;
use crate::pages::{Missing, Pages};
use crate::transaction_index::TransactionIndex;
use crate::verification::{Unverified, UnverifiedOf};
use crate::verified_ranges::VerifiedRanges;

/// How many bytes are read at once when searching for a batch header.
const SEARCH_WINDOW_BYTES: usize = 4096;
/// Disk space is preallocated once this much was appended to a segment.
const RESERVE_AFTER_BYTES: u64 = 1024 * 1024;
/// The largest preallocation step; smaller steps double.
const RESERVE_STEP_BYTES_MAX: u64 = 16 * 1024 * 1024;
/// From this size on, XFS allocates up to as much again behind a file that is written beyond its allocated space.
const SPECULATION_BYTES_MIN: u64 = 64 * 1024;
/// If fewer batches than this fit into a read, walking their headers is cheaper than an index lookup.
const FEW_BATCHES: u64 = 5;
/// How many read end positions a segment caches.
const READ_END_COUNT_MAX: usize = 4;
/// Write-back is started in steps of this size, so that writers never hit the kernel's dirty page limit. Partitions with
/// equal traffic reach a step together, so larger ones come as a burst.
const WRITE_BACK_STEP_BYTES: u64 = 2 * 1024 * 1024;

/// The directory of a log's files, and their place in the file cache.
pub(crate) struct LogLocation<E: Env> {
    pub files: Arc<FileCache<E>>,
    pub log: u64,
    pub dir: PathBuf,
    /// The temporary suffix of the file names, while the files are not part of the log.
    pub temporary_suffix: &'static str,
    /// The free space of the log directory, and how much of its reserve appends may use.
    pub space: Arc<DiskSpace>,
    pub reserve_access: ReserveAccess,
}

impl<E: Env> Clone for LogLocation<E> {
    fn clone(&self) -> Self {
        Self {
            files: Arc::clone(&self.files),
            log: self.log,
            dir: self.dir.clone(),
            temporary_suffix: self.temporary_suffix,
            space: Arc::clone(&self.space),
            reserve_access: self.reserve_access,
        }
    }
}

impl<E: Env> LogLocation<E> {
    pub fn path(&self, base: Offset, suffix: &str) -> PathBuf {
        let mut path = file_path(&self.dir, base, suffix);
        path.as_mut_os_string().push(self.temporary_suffix);
        path
    }

    pub fn file(&self, base: Offset, kind: FileKind) -> Result<Arc<FileOf<E>>, StorageError> {
        self.files.get((self.log, base, kind), || self.path(base, suffix_of(kind)))
    }

    pub fn create(&self, base: Offset, kind: FileKind) -> Result<Arc<FileOf<E>>, StorageError> {
        let path = self.path(base, suffix_of(kind));
        // Files with a temporary name are pinned, because they cannot be reopened by path.
        self.files.create((self.log, base, kind), &path, !self.temporary_suffix.is_empty())
    }
}

/// The maximum length of a segment file's name.
const NAME_BYTES_MAX: usize = 48;

/// `<dir>/<20-digit offset>.<suffix>`.
pub(crate) fn file_path(dir: &Path, base: Offset, suffix: &str) -> PathBuf {
    let mut name = String::with_capacity(NAME_BYTES_MAX);
    write!(name, "{:020}.{suffix}", base.0).expect("writing to a String cannot fail");
    let mut path = PathBuf::with_capacity(dir.as_os_str().len() + NAME_BYTES_MAX);
    path.extend([dir, Path::new(&name)]);
    path
}

pub(crate) fn suffix_of(kind: FileKind) -> &'static str {
    match kind {
        FileKind::Log => "log",
        FileKind::OffsetIndex => "index",
        FileKind::TimeIndex => "timeindex",
        FileKind::AbortedTransactions => "txnindex",
    }
}

/// An open file and its path.
pub(crate) type NamedFile<E> = (PathBuf, Arc<FileOf<E>>);

/// What a segment must know of a batch that is appended to it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AppendedBatch {
    pub last_offset: Offset,
    pub max_timestamp: i64,
    pub has_unset_max_timestamp: bool,
    /// Whether it only spans offsets: it has neither records nor a timestamp.
    pub is_gap: bool,
    pub is_transactional: bool,
    pub size_bytes: u64,
}

impl AppendedBatch {
    pub fn of(header: &BatchHeader) -> Self {
        Self {
            last_offset: header.last_offset(),
            max_timestamp: header.indexed_timestamp().0,
            has_unset_max_timestamp: header.has_unset_max_timestamp(),
            is_gap: header.record_count == 0 && header.max_timestamp.0 < 0,
            is_transactional: header.attributes.is_transactional(),
            size_bytes: header.size_bytes() as u64,
        }
    }
}

/// A boundary between two batches: those before `position` end before `offset`, and the others do not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Boundary {
    pub offset: Offset,
    pub position: u64,
    /// The header of the next batch, if it was read.
    pub next: Option<BatchHeader>,
}

impl Boundary {
    /// The boundary before the batch at `position`.
    pub fn before(position: u64, header: BatchHeader) -> Self {
        Self { offset: header.base_offset, position, next: Some(header) }
    }

    /// The boundary after the batch at `position`.
    pub fn after(position: u64, header: &BatchHeader) -> Self {
        Self { offset: header.next_offset(), position: position + header.size_bytes() as u64, next: None }
    }
}

/// The in-memory state of a segment.
#[derive(Debug)]
pub(crate) struct Segment {
    pub base: Offset,
    pub size_bytes: u64,
    /// Where the last reads ended, which is where most reads start. Valid until the file is truncated.
    read_ends: VecDeque<Boundary>,
    /// The batches that need no verification before they are read.
    pub verified: VerifiedRanges,
    /// Set by a move that copies the files, and cleared by every change other than an append.
    pub has_only_grown: bool,
    /// Whether a batch has an unset maximum timestamp, so that records may be newer than the time index says. `None`
    /// until the batches that existed when the log was opened have been scanned.
    pub has_unset_timestamps: Option<bool>,
    /// Whether a transactional batch is among those that this process has written, scanned or verified.
    pub has_transactions: bool,
    pub transactions: TransactionIndex,
    index: IndexFile<OffsetEntry>,
    time_index: IndexFile<TimeEntry>,
    /// Whether the offset index was found plausible since the log was opened.
    is_index_checked: AtomicBool,
    /// The largest timestamp of all batches, once it is known.
    largest: Option<TimeEntry>,
    /// The maximum timestamp of the first batch, once it is known.
    first_timestamp: Option<i64>,
    /// The last timestamp in the time index, as far as `largest` is known.
    indexed_timestamp: i64,
    bytes_since_index_entry: u64,
    appended_bytes: u64,
    reserved_bytes: u64,
    /// Whether the file system may have allocated space behind the last batch by itself.
    may_have_speculation: bool,
    written_back_bytes: u64,
}

/// The first timestamp of a segment that has only [gaps](AppendedBatch::is_gap), which do not start its age.
const ONLY_GAPS: i64 = i64::MIN;

const NO_LARGEST: TimeEntry = TimeEntry { timestamp: -1, offset: Offset(-1) };

impl Segment {
    /// An empty segment.
    pub fn empty(base: Offset) -> Self {
        Self::existing(base, [0; 4])
    }

    /// A segment that exists with files of these sizes: batches, offset index, time index, aborted transactions.
    pub fn existing(base: Offset, sizes: [u64; 4]) -> Self {
        let [size_bytes, index_bytes, time_index_bytes, aborted_bytes] = sizes;
        Self {
            base,
            size_bytes,
            read_ends: VecDeque::new(),
            verified: VerifiedRanges::default(),
            has_only_grown: false,
            has_unset_timestamps: (size_bytes == 0).then_some(false),
            index: IndexFile::new(index_bytes),
            time_index: IndexFile::new(time_index_bytes),
            has_transactions: false,
            transactions: TransactionIndex::new(base, size_bytes, aborted_bytes),
            is_index_checked: AtomicBool::new(index_bytes == 0),
            largest: (size_bytes == 0).then_some(NO_LARGEST),
            first_timestamp: None,
            indexed_timestamp: -1,
            bytes_since_index_entry: 0,
            appended_bytes: 0,
            reserved_bytes: size_bytes,
            may_have_speculation: false,
            written_back_bytes: size_bytes,
        }
    }

    /// Creates the files of an empty segment, and truncates existing ones. The log file is created last, because the
    /// segment exists only once that file does.
    pub fn create<E: Env>(location: &LogLocation<E>, base: Offset) -> Result<Self, StorageError> {
        for kind in [FileKind::OffsetIndex, FileKind::TimeIndex, FileKind::Log] {
            let file = location.create(base, kind)?;
            let of =
                |source| StorageError::new("create", &location.path(base, suffix_of(kind)), source).fatal();
            if file.size_bytes().map_err(of)? != 0 {
                file.set_size(0).map_err(of)?;
            }
        }
        location.space.count_written(NEW_SEGMENT_BYTES);
        Ok(Self::empty(base))
    }

    pub fn log_file<E: Env>(&self, location: &LogLocation<E>) -> Result<Arc<FileOf<E>>, StorageError> {
        location.file(self.base, FileKind::Log)
    }

    /// The batches in `range`, for verification. `end_offset` is the next segment's base offset, or the log end offset.
    pub fn unverified<E: Env>(
        &self,
        location: &LogLocation<E>,
        range: Range<u64>,
        end_offset: Offset,
        (generation, epochs): (u64, &LeaderEpochs),
    ) -> Result<UnverifiedOf<E>, StorageError> {
        Ok(Unverified {
            file: self.log_file(location)?,
            path: location.path(self.base, "log"),
            base: self.base,
            end_offset,
            size_bytes: self.size_bytes,
            range,
            generation,
            epochs: epochs.clone(),
            must_reach_end: false,
            repeats_read: false,
        })
    }

    /// The range from where the search for `offset` starts up to `end`, unless it is verified.
    pub fn unverified_to<E: Env>(
        &self,
        location: &LogLocation<E>,
        pages: &Pages,
        offset: Offset,
        end: u64,
    ) -> Result<Option<Range<u64>>, ReadError> {
        if self.verified.first_gap(end).is_none() {
            return Ok(None);
        }
        let range = self.search_start(location, pages, offset)?..end;
        Ok(Some(range).filter(|range| !range.is_empty() && !self.verified.contains(range)))
    }

    /// The position from which a search for `offset` walks through the batches.
    pub fn search_start<E: Env>(
        &self,
        location: &LogLocation<E>,
        pages: &Pages,
        offset: Offset,
    ) -> Result<u64, ReadError> {
        self.indexed_start(location, pages, |entry| entry.last_offset <= offset)
    }

    /// The modification time of the log file.
    pub fn modified<E: Env>(&self, location: &LogLocation<E>) -> Result<TimestampMs, StorageError> {
        let modified = self.log_file(location)?.modified();
        modified.map_err(|source| StorageError::new("stat", &location.path(self.base, "log"), source))
    }

    /// The files that a flush must sync: only the log file of the `active` segment, and otherwise the indexes too.
    pub fn files_to_sync<E: Env>(
        &self,
        location: &LogLocation<E>,
        active: bool,
    ) -> Result<Vec<NamedFile<E>>, StorageError> {
        let all = [FileKind::Log, FileKind::OffsetIndex, FileKind::TimeIndex, FileKind::AbortedTransactions];
        let count = if active { 1 } else { 3 + usize::from(self.transactions.has_file()) };
        let open = |kind: &FileKind| {
            Ok((location.path(self.base, suffix_of(*kind)), location.file(self.base, *kind)?))
        };
        all[..count].iter().map(open).collect()
    }

    /// The segment's files and their valid sizes.
    pub fn stored_sizes(&self) -> Vec<(FileKind, u64)> {
        let mut sizes = vec![
            (FileKind::Log, self.size_bytes),
            (FileKind::OffsetIndex, self.index.stored_bytes()),
            (FileKind::TimeIndex, self.time_index.stored_bytes()),
        ];
        sizes.extend(
            self.transactions
                .has_file()
                .then(|| (FileKind::AbortedTransactions, self.transactions.stored_bytes())),
        );
        sizes
    }

    /// The size of the larger index.
    pub fn index_bytes(&self) -> u64 {
        self.index.size_bytes().max(self.time_index.size_bytes())
    }

    /// The largest timestamp, if it has been read.
    pub fn known_largest_timestamp(&self) -> Option<i64> {
        self.largest.map(|largest| largest.timestamp)
    }

    /// The maximum timestamp of the first batch, if the segment is loaded.
    pub fn first_timestamp(&self) -> Option<i64> {
        self.first_timestamp
    }

    // Rolling and appending.

    /// Reads what [`Segment::should_roll`] and [`Segment::append`] need from the files of a segment that existed when the
    /// log was opened.
    pub fn load<E: Env>(&mut self, location: &LogLocation<E>, pages: &Pages) -> Result<(), ReadError> {
        self.largest(location, pages)?;
        if self.first_timestamp.is_none() && self.size_bytes > 0 {
            let first = self.find_batch(location, pages, 0, |header| !AppendedBatch::of(header).is_gap)?;
            self.first_timestamp = Some(first.map_or(ONLY_GAPS, |(_, header)| header.indexed_timestamp().0));
        }
        Ok(())
    }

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
        let is_aged = age_ms > config.segment_ms_max().saturating_sub(jitter_ms).max(0);
        self.size_bytes + batch.size_bytes > u64::from(config.segment_bytes)
            || (self.size_bytes > 0 && is_aged)
            || self.is_index_full(config)
            || i32::try_from(batch.last_offset.0 - self.base.0).is_err()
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
        if self.index.wants_write() {
            self.write_indexes(location)?;
        }
        if self.transactions.wants_write() {
            self.transactions.write_pending(location)?;
        }
        let file = self.log_file(location)?;
        let size_bytes: u64 = batches.iter().map(|batch| batch.size_bytes).sum();
        if !location.temporary_suffix.is_empty() && location.reserve_access != ReserveAccess::All {
            // Compaction frees space, so it goes on in a full log directory.
            location.space.check(ReserveAccess::Half, size_bytes, &location.dir)?;
        }
        location.space.count_written(size_bytes);
        self.reserve(&*file, &location.space, config, size_bytes);
        if let Err(source) = file.write_at(buffers, self.size_bytes) {
            self.reserved_bytes = self.size_bytes;
            let error = StorageError::new("append to", &location.path(self.base, "log"), source);
            return Err(if file.set_size(self.size_bytes).is_ok() { error } else { error.fatal() });
        }
        self.verified.insert(self.size_bytes..self.size_bytes + size_bytes);
        for batch in batches {
            self.add_batch(batch, config);
        }
        self.appended_bytes += size_bytes;
        // Whole steps only: the next append would wait for the last page on some devices, and dirty it again.
        let complete_bytes = self.size_bytes - self.size_bytes % WRITE_BACK_STEP_BYTES;
        if complete_bytes > self.written_back_bytes {
            file.start_write_back(self.written_back_bytes, complete_bytes - self.written_back_bytes);
            self.written_back_bytes = complete_bytes;
        }
        Ok(())
    }

    /// Appends bytes that may not be batches. Nothing may be appended to the segment after them, other than more of them.
    pub fn append_unverified<E: Env>(
        &mut self,
        location: &LogLocation<E>,
        bytes: &[u8],
    ) -> Result<(), StorageError> {
        let written = self.log_file(location)?.write_at(&mut [IoSlice::new(bytes)], self.size_bytes);
        written.map_err(StorageError::of("write", &location.path(self.base, "log")))?;
        self.size_bytes += bytes.len() as u64;
        Ok(())
    }

    /// Accounts for a batch at the end of the segment, and indexes it.
    pub fn add_batch(&mut self, batch: &AppendedBatch, config: &LogConfig) {
        if self.first_timestamp.is_none_or(|first| first == ONLY_GAPS) {
            self.first_timestamp = Some(if batch.is_gap { ONLY_GAPS } else { batch.max_timestamp });
        }
        if batch.has_unset_max_timestamp {
            self.has_unset_timestamps = Some(true);
        }
        self.has_transactions |= batch.is_transactional;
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

    fn index_largest(&mut self) {
        if let Some(largest) = self.largest
            && largest.timestamp > self.indexed_timestamp
        {
            self.time_index.push(largest);
            self.indexed_timestamp = largest.timestamp;
        }
    }

    fn reserve(&mut self, file: &impl File, space: &DiskSpace, config: &LogConfig, size_bytes: u64) {
        let needed = self.size_bytes + size_bytes;
        if needed <= self.reserved_bytes {
            return;
        }
        let step = self.appended_bytes.min(RESERVE_STEP_BYTES_MAX);
        let reserved_bytes = if config.preallocate {
            u64::from(config.segment_bytes)
        } else if self.appended_bytes >= RESERVE_AFTER_BYTES {
            (needed + step).min(u64::from(config.segment_bytes))
        } else {
            needed
        };
        let mut extra_bytes = reserved_bytes.saturating_sub(needed);
        if extra_bytes == 0 || !space.may_preallocate(extra_bytes) {
            if needed < SPECULATION_BYTES_MIN || space.may_preallocate(needed) {
                self.may_have_speculation |= needed >= SPECULATION_BYTES_MIN;
                return;
            }
            // The volume cannot spare what the file system would take, so allocate little more than the write needs.
            extra_bytes = needed.next_multiple_of(SPECULATION_BYTES_MIN) - needed;
        }
        space.count_written(extra_bytes);
        self.reserved_bytes = needed + extra_bytes;
        file.reserve(self.reserved_bytes);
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
        self.has_only_grown = false;
        scanned.index_largest();
        for (kind, size_bytes) in [
            (FileKind::OffsetIndex, scanned.index.size_bytes()),
            (FileKind::TimeIndex, scanned.time_index.size_bytes()),
        ] {
            let path = location.path(self.base, suffix_of(kind));
            location
                .create(self.base, kind)?
                .set_size(size_bytes)
                .map_err(StorageError::of("truncate", &path))?;
        }
        scanned.write_indexes(location)?;
        self.index = scanned.index;
        self.is_index_checked = AtomicBool::new(true);
        self.time_index = scanned.time_index;
        self.largest = scanned.largest;
        self.has_unset_timestamps = scanned.has_unset_timestamps;
        self.has_transactions |= scanned.has_transactions;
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
        self.log_file(location)?.set_size(size_bytes).map_err(StorageError::of("truncate", &path))?;
        self.size_bytes = size_bytes;
        self.read_ends.clear();
        self.verified.truncate(size_bytes);
        self.reserved_bytes = size_bytes;
        self.written_back_bytes = self.written_back_bytes.min(size_bytes);
        Ok(())
    }

    // Lookups.

    /// The largest timestamp and the last offset of the first batch that has it; timestamp -1 when there is none.
    pub fn largest<E: Env>(
        &mut self,
        location: &LogLocation<E>,
        pages: &Pages,
    ) -> Result<TimeEntry, ReadError> {
        if let Some(largest) = self.largest {
            return Ok(largest);
        }
        let last = self.in_index(location, pages, FileKind::TimeIndex, |segment, stored| {
            segment.time_index.last(segment.base, stored)
        })?;
        if last.is_none() {
            // Earlier releases did not index batches whose maximum timestamp is unset.
            match self.header_at(location, pages, 0) {
                Ok(Some(first)) if first.has_unset_max_timestamp() => {
                    return Err(ReadError::Missing(Missing::Indexes(self.base)));
                }
                Ok(_) | Err(ReadError::Corrupt { .. }) => {}
                Err(error) => return Err(error),
            }
        }
        let largest = last.unwrap_or(NO_LARGEST);
        self.largest = Some(largest);
        self.indexed_timestamp = largest.timestamp;
        Ok(largest)
    }

    /// The position and header of the batch that holds `offset`, or of the first one after it.
    pub fn batch_at_or_after<E: Env>(
        &self,
        location: &LogLocation<E>,
        pages: &Pages,
        offset: Offset,
    ) -> Result<Option<(u64, BatchHeader)>, ReadError> {
        if let Some(end) = self.read_ends.iter().find(|end| end.offset == offset) {
            let header = match end.next {
                None => self.header_at(location, pages, end.position)?,
                header => header,
            };
            return Ok(header.map(|header| (end.position, header)));
        }
        let start = self.search_start(location, pages, offset)?;
        self.find_batch(location, pages, start, |header| header.last_offset() >= offset)
    }

    /// The batch from `offset` on at which a search for `timestamp` starts. The time index has no entry between batches
    /// of one timestamp, so the search may be long.
    pub fn search_start_for_timestamp<E: Env>(
        &self,
        location: &LogLocation<E>,
        pages: &Pages,
        timestamp: i64,
        offset: Offset,
    ) -> Result<Option<(u64, BatchHeader)>, ReadError> {
        // Every batch up to and including that of this entry is older than `timestamp`.
        let entry = self.in_index(location, pages, FileKind::TimeIndex, |segment, stored| {
            segment.time_index.find(segment.base, stored, |entry| entry.timestamp < timestamp)
        })?;
        let from = entry.map_or(offset, |entry| entry.offset.max(offset));
        self.batch_at_or_after(location, pages, from)
    }

    /// The last boundary up to `end` and the position `limit`. The batch `first`, at its position, is before both.
    pub fn boundary_before<E: Env>(
        &self,
        location: &LogLocation<E>,
        pages: &Pages,
        first: (u64, &BatchHeader),
        limit: u64,
        end: Boundary,
    ) -> Result<Boundary, ReadError> {
        if limit >= end.position {
            return Ok(end);
        }
        let mut boundary = Boundary::after(first.0, first.1);
        let mut batch_bytes = first.1.size_bytes() as u64;
        // The next batches are probably as large as the last one.
        while limit - boundary.position < FEW_BATCHES * batch_bytes {
            let Some(header) = self.header_at(location, pages, boundary.position)? else { return Ok(end) };
            let next = Boundary::after(boundary.position, &header);
            if next.position > limit {
                return Ok(Boundary::before(boundary.position, header));
            }
            boundary = next;
            batch_bytes = header.size_bytes() as u64;
        }
        let indexed = self.indexed_start(location, pages, |entry| u64::from(entry.position) <= limit)?;
        let from = indexed.max(boundary.position);
        let following = self.find_batch_at(location, pages, from, |position, header| {
            position + header.size_bytes() as u64 > limit
        })?;
        Ok(following.map_or(end, |(position, header)| Boundary::before(position, header)))
    }

    /// Remembers where a read ended.
    pub fn cache_read_end(&mut self, end: Boundary) {
        self.read_ends.retain(|known| known.offset != end.offset);
        if self.read_ends.len() == READ_END_COUNT_MAX {
            self.read_ends.pop_front();
        }
        self.read_ends.push_back(end);
    }

    /// The position of the last index entry for which `is_before` holds, or 0. The entry is checked against the batch
    /// there.
    fn indexed_start<E: Env>(
        &self,
        location: &LogLocation<E>,
        pages: &Pages,
        is_before: impl Fn(&OffsetEntry) -> bool,
    ) -> Result<u64, ReadError> {
        let entry = self.in_index(location, pages, FileKind::OffsetIndex, |segment, stored| {
            if !segment.is_index_checked.load(Relaxed) {
                // Entries come after some batches, so a position is never 0.
                let last = segment.index.last(segment.base, stored)?;
                if !last.is_some_and(|last| (1..segment.size_bytes).contains(&u64::from(last.position))) {
                    return Err(ReadError::Missing(Missing::Indexes(segment.base)));
                }
                segment.is_index_checked.store(true, Relaxed);
            }
            segment.index.find(segment.base, stored, is_before)
        })?;
        let Some(entry) = entry else { return Ok(0) };
        let position = u64::from(entry.position);
        match self.header_at(location, pages, position) {
            Ok(Some(header)) if header.base_offset <= entry.last_offset => Ok(position),
            Ok(_) | Err(ReadError::Corrupt { .. }) => Err(ReadError::Missing(Missing::Indexes(self.base))),
            Err(error) => Err(error),
        }
    }

    /// The header of the batch at `position`, a boundary; `None` at the segment's end.
    fn header_at<E: Env>(
        &self,
        location: &LogLocation<E>,
        pages: &Pages,
        position: u64,
    ) -> Result<Option<BatchHeader>, ReadError> {
        let found =
            self.find_batch_in::<E, BATCH_HEADER_SIZE_BYTES>(location, pages, position, |_, _| true)?;
        Ok(found.map(|(_, header)| header))
    }

    /// The first batch at or after the boundary `start` that matches `predicate`.
    fn find_batch<E: Env>(
        &self,
        location: &LogLocation<E>,
        pages: &Pages,
        start: u64,
        predicate: impl Fn(&BatchHeader) -> bool,
    ) -> Result<Option<(u64, BatchHeader)>, ReadError> {
        self.find_batch_at(location, pages, start, |_, header| predicate(header))
    }

    fn find_batch_at<E: Env>(
        &self,
        location: &LogLocation<E>,
        pages: &Pages,
        start: u64,
        predicate: impl Fn(u64, &BatchHeader) -> bool,
    ) -> Result<Option<(u64, BatchHeader)>, ReadError> {
        self.find_batch_in::<E, SEARCH_WINDOW_BYTES>(location, pages, start, predicate)
    }

    /// Reads `WINDOW_BYTES` at once.
    fn find_batch_in<E: Env, const WINDOW_BYTES: usize>(
        &self,
        location: &LogLocation<E>,
        pages: &Pages,
        start: u64,
        predicate: impl Fn(u64, &BatchHeader) -> bool,
    ) -> Result<Option<(u64, BatchHeader)>, ReadError> {
        let path = || location.path(self.base, "log");
        let file = self.log_file(location)?;
        let mut window = [0; WINDOW_BYTES];
        let mut window_start = 0;
        let mut window_bytes = 0;
        let mut position = start;
        while position < self.size_bytes {
            let corrupt =
                |reason: String| ReadError::Corrupt { path: path(), segment: self.base, position, reason };
            let header_end = position + BATCH_HEADER_SIZE_BYTES as u64;
            if header_end > self.size_bytes {
                return Err(corrupt("the segment ends within a batch header".to_owned()));
            }
            if window_bytes == 0 || header_end > window_start + window_bytes {
                let wanted = (self.size_bytes - position).min(WINDOW_BYTES as u64) as usize;
                window_start = position;
                window_bytes = pages.read(&*file, path, position, &mut window[..wanted])? as u64;
                if window_bytes < BATCH_HEADER_SIZE_BYTES as u64 {
                    return Err(corrupt("the file is shorter than its segment".to_owned()));
                }
            }
            let from = (position - window_start) as usize;
            let header = BatchHeader::parse(&window[from..from + BATCH_HEADER_SIZE_BYTES])
                .map_err(|error| corrupt(error.to_string()))?;
            if position + header.size_bytes() as u64 > self.size_bytes {
                return Err(corrupt(format!(
                    "the segment ends within a batch of {} bytes",
                    header.size_bytes()
                )));
            }
            if predicate(position, &header) {
                return Ok(Some((position, header)));
            }
            position += header.size_bytes() as u64;
        }
        Ok(None)
    }

    /// Runs `search` on an index. An index that is missing or has shrunk must be rebuilt.
    fn in_index<E: Env, T>(
        &self,
        location: &LogLocation<E>,
        pages: &Pages,
        kind: FileKind,
        search: impl FnOnce(&Segment, &Stored<'_, FileOf<E>>) -> Result<T, ReadError>,
    ) -> Result<T, ReadError> {
        let file = location.file(self.base, kind).map_err(|error| match error.source.kind() {
            io::ErrorKind::NotFound => ReadError::Missing(Missing::Indexes(self.base)),
            _ => error.into(),
        })?;
        let path = || location.path(self.base, suffix_of(kind));
        let stored = Stored { file: &*file, path: &path, pages };
        search(self, &stored).map_err(|error| match error {
            ReadError::Corrupt { .. } => ReadError::Missing(Missing::Indexes(self.base)),
            error => error,
        })
    }
}
