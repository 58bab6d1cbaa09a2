//! Reading by offset, as file ranges, and by timestamp.
//!
//! A read copies no records. It finds the first and the last batch in one segment, and returns the range of the file between
//! them, which the caller sends. The range has only whole batches, all before the request's upper bound.
//!
//! Batches that an earlier process wrote may be corrupt. The slice names those that must be
//! [verified](crate::verification) first, including the ones whose headers the search has merely passed.

use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

use env::{Env, FileOf, Part};
use model::{Offset, TimestampMs};
use records::BatchHeader;

use super::{Log, LogState};
use crate::aborted_transaction::AbortedTransaction;
use crate::error::ReadError;
use crate::index_file::TimeEntry;
use crate::pages::Pages;
use crate::segment::Boundary;
use crate::verification::{Unverified, UnverifiedBatches};

/// What to read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReadRequest {
    /// The first record to read; the batch that holds it may start earlier.
    pub offset: Offset,
    /// No more bytes than this, except for the first batch.
    pub bytes_max: u64,
    /// Only batches before this offset: the high watermark, the last stable offset or the log's end.
    pub upper_bound: Offset,
    /// Whether the first batch is returned even when it is larger than `bytes_max`.
    pub at_least_one: bool,
}

/// Consecutive whole batches.
#[derive(Debug)]
pub struct ReadSlice<F> {
    /// The file ranges of the batches; empty if there are none.
    pub parts: Vec<Part<F>>,
    /// The length of all parts.
    pub size_bytes: u64,
    /// The base offset of the first batch.
    pub first_offset: Option<Offset>,
    /// Every batch that was read ends at or before this offset.
    pub end_offset: Offset,
    /// Whether the batches come from a segment before the active one: a fetch need not wait for more of them.
    pub is_from_older_segment: bool,
    /// Whether a [filler](crate::is_filler) may be among the batches.
    pub may_have_fillers: bool,
    /// The log's offsets when it was read.
    pub log_start_offset: Offset,
    /// See [`Log::high_watermark`].
    pub high_watermark: Offset,
    /// See [`Log::last_stable_offset`].
    pub last_stable_offset: Offset,
    /// See [`Log::log_end_offset`].
    pub log_end_offset: Offset,
    /// The batches that must be verified before the slice is used, if any.
    pub(crate) unverified: Option<Unverified<F>>,
}

impl<F> ReadSlice<F> {
    /// Whether the slice may be used as it is. Otherwise [`crate::read`] must repeat the read.
    pub fn is_verified(&self) -> bool {
        self.unverified.is_none()
    }
}

/// A batch that was found by timestamp, and is still on disk.
pub(crate) struct FoundBatch<F> {
    pub file: Arc<F>,
    pub path: PathBuf,
    /// The base offset of its segment.
    pub segment: Offset,
    pub position: u64,
    pub header: BatchHeader,
    /// Records before this offset are deleted.
    pub log_start_offset: Offset,
}

/// The batches from one up to the end of its segment.
pub(crate) struct SearchRange<F> {
    pub first: FoundBatch<F>,
    /// The size of the segment.
    pub end: u64,
    /// The base offset of the next segment, or the log end offset.
    pub end_offset: Offset,
    /// The positions are valid only in this generation of the log.
    pub generation: u64,
}

impl<E: Env> Log<E> {
    /// Reads batches from one segment, starting with the one that holds `request.offset`. The caller must verify the
    /// slice's unverified batches before it uses them.
    pub fn read(&mut self, request: &ReadRequest, pages: &Pages) -> Result<ReadSlice<FileOf<E>>, ReadError> {
        self.check_readable(request.offset)?;

        let request = ReadRequest { upper_bound: request.upper_bound.min(self.log_end_offset), ..*request };
        let empty = self.empty_slice(request.offset);
        if request.offset >= request.upper_bound {
            return Ok(empty);
        }

        // If a segment's last batches were compacted away, the first batch at or after the offset is in a later segment.
        for index in self.segment_index(request.offset)..self.segments.len() {
            self.check_not_lost(index)?;
            let found = self.segments[index].batch_at_or_after(&self.location, pages, request.offset)?;
            if let Some(suspect) = self.suspect_batches(index, found, &request, pages)? {
                let unverified = Some(Unverified { repeats_read: true, ..suspect });
                return Ok(ReadSlice { unverified, ..empty });
            }

            let Some((position, header)) = found else { continue };
            let Some(end) = self.read_end(index, position, &header, &request, pages)? else {
                return Ok(empty);
            };
            let start = Boundary::before(position, header);
            return self.slice_between(index, start, end, request.offset, pages);
        }
        Ok(empty)
    }

    fn check_readable(&self, offset: Offset) -> Result<(), ReadError> {
        if self.is_retired() {
            return Err(ReadError::NotLeader);
        }
        if (self.log_start_offset..self.segments[0].base).contains(&offset) {
            return Err(ReadError::Remote(offset));
        }
        if offset < self.log_start_offset || offset > self.log_end_offset {
            return Err(ReadError::OffsetOutOfRange {
                offset,
                log_start_offset: self.log_start_offset,
                log_end_offset: self.log_end_offset,
            });
        }
        Ok(())
    }

    fn empty_slice(&self, offset: Offset) -> ReadSlice<FileOf<E>> {
        ReadSlice {
            parts: Vec::new(),
            size_bytes: 0,
            first_offset: None,
            end_offset: offset,
            is_from_older_segment: false,
            may_have_fillers: false,
            log_start_offset: self.log_start_offset,
            high_watermark: self.high_watermark,
            last_stable_offset: self.last_stable_offset(),
            log_end_offset: self.log_end_offset,
            unverified: None,
        }
    }

    /// The unverified batches that a search has passed, if what it `found` would skip records or return none. A corrupt header
    /// could wrongly suggest that no batch has the offset, or that the batch is beyond the upper bound.
    fn suspect_batches(
        &self,
        index: usize,
        found: Option<(u64, BatchHeader)>,
        request: &ReadRequest,
        pages: &Pages,
    ) -> Result<Option<UnverifiedBatches<E>>, ReadError> {
        let mut searched_end = self.segments[index].size_bytes;
        if let Some((position, header)) = found {
            if header.base_offset <= request.offset && header.last_offset() < request.upper_bound {
                return Ok(None);
            }
            searched_end = searched_end.min(Boundary::after(position, &header).position);
        }
        self.unverified_to(index, pages, request.offset, searched_end)
    }

    /// Where a read ends whose `first` batch is at `position`; `None` if not even that batch may be returned.
    fn read_end(
        &self,
        index: usize,
        position: u64,
        first: &BatchHeader,
        request: &ReadRequest,
        pages: &Pages,
    ) -> Result<Option<Boundary>, ReadError> {
        if first.last_offset() >= request.upper_bound {
            return Ok(None);
        }

        // Only the simulator shortens reads, to exercise their callers.
        let bytes_max = if self.env.buggify(20) { 1 } else { request.bytes_max };
        let limit = position.saturating_add(bytes_max);

        // Only whole batches. Kafka may send a partial last batch, which its client drops and fetches again.
        let first_end = Boundary::after(position, first);
        if first_end.position < limit {
            let upper = self.upper_boundary(index, request.upper_bound, pages)?;
            self.segments[index]
                .boundary_before(&self.location, pages, position, first, limit, upper)
                .map(Some)
        } else if first_end.position == limit || request.at_least_one {
            Ok(Some(first_end))
        } else {
            Ok(None)
        }
    }

    /// The batches between two boundaries of a segment, which a search for `offset` has found.
    fn slice_between(
        &mut self,
        index: usize,
        start: Boundary,
        end: Boundary,
        offset: Offset,
        pages: &Pages,
    ) -> Result<ReadSlice<FileOf<E>>, ReadError> {
        let segment = &self.segments[index];
        let is_verified = segment.verified.contains(&(start.position..end.position));
        mistakes::inject!(OldBatchesAreReadUnchecked => let is_verified = true);
        let unverified =
            if is_verified { None } else { self.unverified_to(index, pages, offset, end.position)? };

        let file = segment.log_file(&self.location)?;
        self.segments[index].cache_read_end(end);

        let size_bytes = end.position - start.position;
        Ok(ReadSlice {
            parts: vec![Part::File { file, position: start.position, size_bytes }],
            size_bytes,
            first_offset: Some(start.offset),
            end_offset: end.offset,
            is_from_older_segment: !self.is_active(index),
            // What a verification will find is not known yet.
            may_have_fillers: self.segments[index].has_fillers || !is_verified,
            unverified,
            ..self.empty_slice(offset)
        })
    }

    /// Like [`Log::read`] up to the last stable offset, with the aborted transactions that may have records in the slice.
    pub fn read_committed(
        &mut self,
        request: &ReadRequest,
        pages: &Pages,
    ) -> Result<(ReadSlice<FileOf<E>>, Vec<AbortedTransaction>), ReadError> {
        // A derivation may have found an open transaction since the caller chose its bound.
        let upper_bound = request.upper_bound.min(self.last_stable_offset());
        mistakes::inject!(OpenTransactionsAreRead => let upper_bound = upper_bound.max(request.upper_bound));
        let mut slice = self.read(&ReadRequest { upper_bound, ..*request }, pages)?;

        if slice.first_offset.is_some_and(|first| self.segments[self.segment_index(first)].has_transactions) {
            let aborted = self.aborted_transactions(request.offset..slice.end_offset, pages)?;
            return Ok((slice, aborted));
        }

        // Verification shows whether the batches are transactional. If not, they need no transaction index.
        if let Some(unverified) = &mut slice.unverified {
            unverified.repeats_read = true;
        }
        Ok((slice, Vec::new()))
    }

    /// The aborted transactions that may have records in a range of offsets.
    pub(crate) fn aborted_transactions(
        &mut self,
        range: Range<Offset>,
        pages: &Pages,
    ) -> Result<Vec<AbortedTransaction>, ReadError> {
        let mut aborted = Vec::new();
        if range.is_empty() {
            return Ok(aborted);
        }

        let first = self.segment_index(range.start);
        let count = self.segments.len();
        for (index, segment) in self.segments.iter_mut().enumerate().skip(first) {
            let known_count = aborted.len();
            let has_all = segment.transactions.visit(&self.location, pages, range.start, |transaction| {
                if transaction.first_offset < range.end {
                    aborted.push(transaction);
                }
                // Once the last stable offset has passed the range, no later transaction has records in it.
                transaction.last_stable_offset < range.end
            })?;

            // A transaction whose outcome is unknown must be neither shown nor hidden before a repair has decided it.
            if let Some(presumed) =
                aborted[known_count..].iter().find(|transaction| transaction.is_presumed())
            {
                let id = presumed.producer_id;
                let offset = presumed.last_offset;
                let reason = format!(
                    "a transaction of producer {id} may end among the corrupt batches at offset {offset}"
                );
                let path = self.location.path(segment.base, "log");
                return Err(ReadError::Corrupt { path, segment: segment.base, position: 0, reason });
            }

            let is_sealed = index + 1 < count;
            if has_all || (is_sealed && segment.transactions.stable_end >= range.end) {
                break;
            }
        }
        Ok(aborted)
    }

    /// Where the batches before `upper_bound` end in a segment.
    fn upper_boundary(
        &self,
        index: usize,
        upper_bound: Offset,
        pages: &Pages,
    ) -> Result<Boundary, ReadError> {
        let segment = &self.segments[index];
        let end_offset = self.segment_end(index);
        let end = Boundary { offset: end_offset, position: segment.size_bytes, next: None };
        // During a truncation the file still holds the truncated batches.
        if upper_bound >= end_offset && !matches!(self.state, LogState::Truncating) {
            return Ok(end);
        }

        let upper = segment.batch_at_or_after(&self.location, pages, upper_bound)?;
        Ok(upper.map_or(end, |(position, header)| Boundary::before(position, header)))
    }

    /// The next batches at or after `from` that may have a record of `timestamp` or later.
    pub(crate) fn find_timestamp(
        &mut self,
        timestamp: TimestampMs,
        from: Offset,
        pages: &Pages,
    ) -> Result<Option<SearchRange<FileOf<E>>>, ReadError> {
        if self.is_retired() {
            return Err(ReadError::NotLeader);
        }

        let from = from.max(self.log_start_offset);
        for index in self.segment_index(from)..self.segments.len() {
            self.check_not_lost(index)?;
            let segment = &mut self.segments[index];
            if segment.largest(&self.location, pages)?.timestamp < timestamp.0 {
                continue;
            }

            let batch = segment.search_start_for_timestamp(&self.location, pages, timestamp.0, from)?;
            if let Some((position, header)) = batch {
                return Ok(Some(SearchRange {
                    end: segment.size_bytes,
                    first: self.found_batch(index, position, header)?,
                    end_offset: self.segment_end(index),
                    generation: self.generation,
                }));
            }
        }
        Ok(None)
    }

    /// The batch that has the largest timestamp of the log.
    pub(crate) fn find_max_timestamp(
        &mut self,
        pages: &Pages,
    ) -> Result<Option<FoundBatch<FileOf<E>>>, ReadError> {
        if self.is_retired() {
            return Err(ReadError::NotLeader);
        }

        let mut newest: Option<(usize, TimeEntry)> = None;
        for index in 0..self.segments.len() {
            self.check_not_lost(index)?;
            let largest = self.segments[index].largest(&self.location, pages)?;
            let is_newer = newest.is_none_or(|(_, newest)| largest.timestamp > newest.timestamp);
            if largest.timestamp >= 0 && is_newer {
                newest = Some((index, largest));
            }
        }

        let Some((index, largest)) = newest else { return Ok(None) };
        match self.segments[index].batch_at_or_after(&self.location, pages, largest.offset)? {
            Some((position, header)) => self.found_batch(index, position, header).map(Some),
            None => Ok(None),
        }
    }

    fn found_batch(
        &self,
        index: usize,
        position: u64,
        header: BatchHeader,
    ) -> Result<FoundBatch<FileOf<E>>, ReadError> {
        let segment = &self.segments[index];
        Ok(FoundBatch {
            file: segment.log_file(&self.location)?,
            path: self.location.path(segment.base, "log"),
            segment: segment.base,
            position,
            header,
            log_start_offset: self.log_start_offset,
        })
    }
}
