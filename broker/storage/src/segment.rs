//! One segment of a log: its log file, offset index, time index and transaction index.
//!
//! A segment tracks offsets, positions and timestamps; its log ensures that batches are valid and in order. Opening a
//! segment reads nothing. What it needs from its files is loaded on first use, and a call returns [`ReadError::Missing`]
//! if those bytes are not in the page cache.
//!
//! This file has the state. [`write`](mod@write) appends, seals and truncates, and [`lookup`] finds batches.

mod lookup;
mod write;

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use env::{Env, File, FileOf};
use model::{Offset, TimestampMs};
use records::BatchHeader;

use crate::disk_space::NEW_SEGMENT_BYTES;
use crate::error::{ReadError, StorageError};
use crate::file_cache::FileKind;
use crate::index_file::{IndexFile, OffsetEntry, TimeEntry};
use crate::log_location::{LogLocation, NamedFile};
use crate::pages::Pages;
use crate::transaction_index::TransactionIndex;
use crate::verified_ranges::VerifiedRanges;

pub(crate) use lookup::Boundary;

/// The first timestamp of a segment that has only [gaps](AppendedBatch::is_gap), which do not start its age.
const ONLY_GAPS: i64 = i64::MIN;

/// The largest timestamp of a segment in which no batch has one.
const NO_LARGEST: TimeEntry = TimeEntry { timestamp: -1, offset: Offset(-1) };

/// What a segment must know of a batch that is appended to it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AppendedBatch {
    pub last_offset: Offset,
    pub max_timestamp: i64,
    pub has_unset_max_timestamp: bool,
    /// Whether the batch only spans offsets: it has neither records nor a timestamp.
    pub is_gap: bool,
    /// Whether the batch is a [filler](crate::is_filler).
    pub is_filler: bool,
    pub is_transactional: bool,
    pub size_bytes: u64,
}

impl AppendedBatch {
    pub fn from_header(header: &BatchHeader) -> Self {
        Self {
            last_offset: header.last_offset(),
            max_timestamp: header.indexed_timestamp().0,
            has_unset_max_timestamp: header.has_unset_max_timestamp(),
            is_gap: header.record_count == 0 && header.max_timestamp.0 < 0,
            is_filler: crate::is_filler(header),
            is_transactional: header.attributes.is_transactional(),
            size_bytes: header.size_bytes() as u64,
        }
    }
}

/// Whether the time index accounts for the timestamps of all records in a segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TimeCoverage {
    /// The batches that existed when the log was opened have not been scanned.
    Unknown,
    /// No record is newer than the time index says.
    Complete,
    /// A batch's maximum timestamp is unset, so its records may be newer than the time index says.
    Partial,
}

/// The sizes of a segment's files; `None` for a file that does not exist.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct FileSizes {
    pub log: Option<u64>,
    pub offset_index: Option<u64>,
    pub time_index: Option<u64>,
    pub transaction_index: Option<u64>,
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
    pub time_coverage: TimeCoverage,
    /// Whether a transactional batch is among those that this process has written, scanned or verified.
    pub has_transactions: bool,
    /// The same for a [filler](crate::is_filler).
    pub has_fillers: bool,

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

    /// How much this process has appended. A segment without appends needs no sealing.
    appended_bytes: u64,
    /// The size of the log file including its preallocated space.
    reserved_bytes: u64,
    /// Whether the file system may have allocated space behind the last batch by itself.
    may_have_speculation: bool,
    /// The position up to which the kernel was told to start writing to the disk.
    written_back_bytes: u64,
}

impl Segment {
    /// An empty segment.
    pub fn empty(base: Offset) -> Self {
        Self::existing(base, FileSizes::default())
    }

    /// A segment whose files exist, and have not been read.
    pub fn existing(base: Offset, sizes: FileSizes) -> Self {
        let size_bytes = sizes.log.unwrap_or(0);
        let index_bytes = sizes.offset_index.unwrap_or(0);
        let is_empty = size_bytes == 0;

        Self {
            base,
            size_bytes,
            read_ends: VecDeque::new(),
            verified: VerifiedRanges::default(),
            has_only_grown: false,
            time_coverage: if is_empty { TimeCoverage::Complete } else { TimeCoverage::Unknown },
            index: IndexFile::new(index_bytes),
            time_index: IndexFile::new(sizes.time_index.unwrap_or(0)),
            has_transactions: false,
            has_fillers: false,
            transactions: TransactionIndex::new(base, size_bytes, sizes.transaction_index.unwrap_or(0)),
            is_index_checked: AtomicBool::new(index_bytes == 0),
            largest: if is_empty { Some(NO_LARGEST) } else { None },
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
            let fatal_error =
                |source| StorageError::new("create", &location.path(base, kind.suffix()), source).fatal();
            if file.size_bytes().map_err(fatal_error)? != 0 {
                file.set_size(0).map_err(fatal_error)?;
            }
        }

        location.space.count_written(NEW_SEGMENT_BYTES);
        Ok(Self::empty(base))
    }

    pub fn log_file<E: Env>(&self, location: &LogLocation<E>) -> Result<Arc<FileOf<E>>, StorageError> {
        location.file(self.base, FileKind::Log)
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
        if range.is_empty() || self.verified.contains(&range) {
            return Ok(None);
        }
        Ok(Some(range))
    }

    /// The modification time of the log file.
    pub fn modified<E: Env>(&self, location: &LogLocation<E>) -> Result<TimestampMs, StorageError> {
        let modified = self.log_file(location)?.modified();
        modified.map_err(|source| StorageError::new("stat", &location.path(self.base, "log"), source))
    }

    /// Opens the log file and all indexes.
    pub fn all_files<E: Env>(&self, location: &LogLocation<E>) -> Result<Vec<NamedFile<E>>, StorageError> {
        let mut files = Vec::new();
        for kind in [FileKind::Log, FileKind::OffsetIndex, FileKind::TimeIndex] {
            files.push(location.named_file(self.base, kind)?);
        }
        if self.transactions.has_file() {
            files.push(location.named_file(self.base, FileKind::AbortedTransactions)?);
        }
        Ok(files)
    }

    /// Waits until the files of a rewritten segment are durable. A segment that is part of a log is flushed with it instead.
    pub async fn sync_files<E: Env>(&self, location: &LogLocation<E>) -> Result<(), StorageError> {
        assert!(location.is_temporary(), "a failed fsync of the log's own files must fail the log");

        for (path, file) in self.all_files(location)? {
            file.sync().await.map_err(StorageError::during("fsync", &path))?;
        }
        Ok(())
    }

    /// The segment's files and their valid sizes.
    pub fn stored_sizes(&self) -> Vec<(FileKind, u64)> {
        let mut sizes = vec![
            (FileKind::Log, self.size_bytes),
            (FileKind::OffsetIndex, self.index.stored_bytes()),
            (FileKind::TimeIndex, self.time_index.stored_bytes()),
        ];
        if self.transactions.has_file() {
            sizes.push((FileKind::AbortedTransactions, self.transactions.stored_bytes()));
        }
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
}
