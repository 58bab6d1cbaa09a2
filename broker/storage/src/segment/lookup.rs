//! Finds batches in a segment, by offset, timestamp or position.
//!
//! The indexes are sparse. A lookup takes the last index entry before its target, and walks the batch headers from there.
//! Most fetches start where an earlier one ended, so the last few such positions are cached and need no index.
//!
//! Index files have no checksum. An offset index entry is therefore compared with the batch that it points to, and an
//! index that is wrong, missing or too short yields [`Missing::Indexes`], which makes the caller rebuild it. No CRC is
//! checked here; see [`crate::verification`].

use std::io;
use std::sync::atomic::Ordering::Relaxed;

use env::{Env, File, FileOf};
use model::Offset;
use records::{BATCH_HEADER_SIZE_BYTES, BatchHeader};

use super::{AppendedBatch, NO_LARGEST, ONLY_GAPS, Segment};
use crate::error::ReadError;
use crate::file_cache::FileKind;
use crate::index_file::{OffsetEntry, Stored, TimeEntry};
use crate::log_location::LogLocation;
use crate::pages::{Missing, Pages};

/// How many bytes are read at once when searching for a batch header.
const SEARCH_WINDOW_BYTES: usize = 4096;
/// If fewer batches than this fit into a read, walking their headers is cheaper than an index lookup.
const FEW_BATCHES: u64 = 5;
/// How many read end positions a segment caches.
const READ_END_COUNT_MAX: usize = 4;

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

impl Segment {
    /// Reads what [`Segment::should_roll`] and [`Segment::append`] need from the files of a segment that existed when the
    /// log was opened.
    pub fn load<E: Env>(&mut self, location: &LogLocation<E>, pages: &Pages) -> Result<(), ReadError> {
        self.largest(location, pages)?;

        if self.first_timestamp.is_none() && self.size_bytes > 0 {
            let first =
                self.find_batch(location, pages, 0, |_, header| !AppendedBatch::from_header(header).is_gap)?;
            self.first_timestamp = Some(first.map_or(ONLY_GAPS, |(_, header)| header.indexed_timestamp().0));
        }
        Ok(())
    }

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
        self.find_batch(location, pages, start, |_, header| header.last_offset() >= offset)
    }

    /// The timestamp of the first batch that has one, from the boundary `start` on.
    pub fn first_timestamp_from<E: Env>(
        &self,
        location: &LogLocation<E>,
        pages: &Pages,
        start: u64,
    ) -> Result<Option<i64>, ReadError> {
        let found = self.find_batch(location, pages, start, |_, header| header.indexed_timestamp().0 >= 0)?;
        Ok(found.map(|(_, header)| header.indexed_timestamp().0))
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

    /// Where a read ends: at the last boundary that is neither after `end` nor after the position `limit`. The read's first
    /// batch, which is before both, has `first_header` and starts at `first_position`.
    pub fn boundary_before<E: Env>(
        &self,
        location: &LogLocation<E>,
        pages: &Pages,
        first_position: u64,
        first_header: &BatchHeader,
        limit: u64,
        end: Boundary,
    ) -> Result<Boundary, ReadError> {
        if limit >= end.position {
            return Ok(end);
        }

        // Walk the headers while only a few batches remain. The next ones are probably as large as the last one.
        let mut boundary = Boundary::after(first_position, first_header);
        let mut batch_bytes = first_header.size_bytes() as u64;
        while limit - boundary.position < FEW_BATCHES * batch_bytes {
            let Some(header) = self.header_at(location, pages, boundary.position)? else { return Ok(end) };
            let next = Boundary::after(boundary.position, &header);
            if next.position > limit {
                return Ok(Boundary::before(boundary.position, header));
            }
            boundary = next;
            batch_bytes = header.size_bytes() as u64;
        }

        // Many batches remain, so skip most of them with the index.
        let indexed = self.indexed_start(location, pages, |entry| u64::from(entry.position) <= limit)?;
        let from = indexed.max(boundary.position);
        let following = self.find_batch(location, pages, from, |position, header| {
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

    /// Remembers the header of the last batch for the readers that had reached the end of the segment before it.
    pub fn cache_appended_header(&mut self, header: BatchHeader) {
        let position = self.size_bytes - header.size_bytes() as u64;
        if let Some(end) = self.read_ends.iter_mut().find(|end| end.position == position) {
            end.next = Some(header);
        }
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
            segment.check_offset_index(stored)?;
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

    /// Checks on first use that the last entry of the offset index points into the log file.
    fn check_offset_index(&self, stored: &Stored<'_, impl File>) -> Result<(), ReadError> {
        if self.is_index_checked.load(Relaxed) {
            return Ok(());
        }

        // Entries come after some batches, so a position is never 0.
        let valid_positions = 1..self.size_bytes;
        let last = self.index.last(self.base, stored)?;
        if !last.is_some_and(|last| valid_positions.contains(&u64::from(last.position))) {
            return Err(ReadError::Missing(Missing::Indexes(self.base)));
        }

        self.is_index_checked.store(true, Relaxed);
        Ok(())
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

    /// The first batch at or after the boundary `start` whose position and header match `predicate`.
    fn find_batch<E: Env>(
        &self,
        location: &LogLocation<E>,
        pages: &Pages,
        start: u64,
        predicate: impl Fn(u64, &BatchHeader) -> bool,
    ) -> Result<Option<(u64, BatchHeader)>, ReadError> {
        self.find_batch_in::<E, SEARCH_WINDOW_BYTES>(location, pages, start, predicate)
    }

    /// Like [`Segment::find_batch`], and reads `WINDOW_BYTES` at once.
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
                let read_bytes = (self.size_bytes - position).min(WINDOW_BYTES as u64) as usize;
                window_start = position;
                window_bytes = pages.read(&*file, path, position, &mut window[..read_bytes])? as u64;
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

        let path = || location.path(self.base, kind.suffix());
        let stored = Stored { file: &*file, path: &path, pages };
        search(self, &stored).map_err(|error| match error {
            ReadError::Corrupt { .. } => ReadError::Missing(Missing::Indexes(self.base)),
            error => error,
        })
    }
}
