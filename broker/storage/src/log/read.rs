//! Reading by offset, as file ranges, and by timestamp.

use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

use env::{Env, FileOf, Part};
use model::{Offset, TimestampMs};
use records::BatchHeader;

use super::{Log, LogState};
use crate::aborted_transaction::AbortedTransaction;
use crate::error::ReadError;
use crate::pages::Pages;
use crate::segment::Boundary;
use crate::verification::Unverified;

/// What to read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReadRequest {
    /// The first record wanted; the batch that holds it may start earlier.
    pub offset: Offset,
    /// No more bytes than this, except for the first batch.
    pub bytes_max: u64,
    /// Only batches before this offset: the high watermark, the last stable offset or the log's end.
    pub upper_bound: Offset,
    /// Whether the first batch is wanted even when it is larger than `bytes_max`.
    pub at_least_one: bool,
}

/// Consecutive whole batches.
#[derive(Debug)]
pub struct ReadSlice<F> {
    /// Their file ranges; empty if there are no batches.
    pub parts: Vec<Part<F>>,
    /// The length of all parts.
    pub size_bytes: u64,
    /// The base offset of the first batch.
    pub first_offset: Option<Offset>,
    /// Every batch that was read ends at or before this offset.
    pub end_offset: Offset,
    /// Whether they come from a segment before the active one: a fetch need not wait for more of them.
    pub is_from_older_segment: bool,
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
    /// Whether it may be used as it is. Otherwise [`crate::read`] must repeat the read.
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
        if self.is_retired() {
            return Err(ReadError::NotLeader);
        }
        let offset = request.offset;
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
        let mut slice = ReadSlice {
            parts: Vec::new(),
            size_bytes: 0,
            first_offset: None,
            end_offset: offset,
            is_from_older_segment: false,
            log_start_offset: self.log_start_offset,
            high_watermark: self.high_watermark,
            last_stable_offset: self.last_stable_offset(),
            log_end_offset: self.log_end_offset,
            unverified: None,
        };
        let upper_bound = request.upper_bound.min(self.log_end_offset);
        if offset >= upper_bound {
            return Ok(slice);
        }
        // If a segment's last batches were compacted away, the first batch at or after the offset is in a later segment.
        for index in self.segment_of(offset)..self.segments.len() {
            self.check_not_lost(index)?;
            let segment = &self.segments[index];
            let found = segment.batch_at_or_after(&self.location, pages, offset)?;
            // A corrupt header could wrongly suggest that no batch has the offset, or that the batch is beyond the upper
            // bound.
            let suspect_end = match found {
                Some((_, header)) if header.base_offset <= offset && header.last_offset() < upper_bound => {
                    None
                }
                Some((start, header)) => {
                    Some(Boundary::after(start, &header).position.min(segment.size_bytes))
                }
                None => Some(segment.size_bytes),
            };
            if let Some(end) = suspect_end
                && let Some(unverified) = self.unverified_to(index, pages, offset, end)?
            {
                slice.unverified = Some(Unverified { repeats_read: true, ..unverified });
                return Ok(slice);
            }
            let Some((start, header)) = found else { continue };
            if header.last_offset() >= upper_bound {
                return Ok(slice);
            }
            let first_end = Boundary::after(start, &header);
            let bytes_max = if self.env.buggify(20) { 1 } else { request.bytes_max };
            let limit = start.saturating_add(bytes_max);
            // Only whole batches. Kafka may send a partial last batch, which its client drops and fetches again.
            let end = if first_end.position < limit {
                let upper = self.upper_boundary(index, upper_bound, pages)?;
                segment.boundary_before(&self.location, pages, (start, &header), limit, upper)?
            } else if first_end.position == limit || request.at_least_one {
                first_end
            } else {
                return Ok(slice);
            };
            let size_bytes = end.position - start;
            let is_verified = segment.verified.contains(&(start..end.position));
            mistakes::inject!(OldBatchesAreReadUnchecked => let is_verified = true);
            if !is_verified {
                slice.unverified = self.unverified_to(index, pages, offset, end.position)?;
            }
            let file = segment.log_file(&self.location)?;
            slice.size_bytes = size_bytes;
            slice.parts.push(Part::File { file, position: start, size_bytes });
            slice.first_offset = Some(header.base_offset);
            slice.end_offset = end.offset;
            slice.is_from_older_segment = index + 1 < self.segments.len();
            self.segments[index].cache_read_end(end);
            return Ok(slice);
        }
        Ok(slice)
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
        if slice.first_offset.is_some_and(|first| self.segments[self.segment_of(first)].has_transactions) {
            let aborted = self.aborted_transactions(request.offset..slice.end_offset, pages)?;
            return Ok((slice, aborted));
        }
        // Verification shows whether the batches are transactional. If not, they need no transaction index.
        slice.unverified.iter_mut().for_each(|unverified| unverified.repeats_read = true);
        Ok((slice, Vec::new()))
    }

    /// The aborted transactions that may have records in a range of offsets.
    pub(super) fn aborted_transactions(
        &mut self,
        range: Range<Offset>,
        pages: &Pages,
    ) -> Result<Vec<AbortedTransaction>, ReadError> {
        let mut aborted = Vec::new();
        if range.is_empty() {
            return Ok(aborted);
        }
        let first = self.segment_of(range.start);
        let count = self.segments.len();
        for (index, segment) in self.segments.iter_mut().enumerate().skip(first) {
            let known_count = aborted.len();
            let has_all = segment.transactions.visit(&self.location, pages, range.start, |transaction| {
                if transaction.first_offset < range.end {
                    aborted.push(transaction);
                }
                transaction.last_stable_offset < range.end
            })?;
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
            if has_all || index + 1 < count && segment.transactions.stable_end >= range.end {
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
        let end_offset = self.segments.get(index + 1).map_or(self.log_end_offset, |next| next.base);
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
        for index in self.segment_of(from)..self.segments.len() {
            self.check_not_lost(index)?;
            let segment = &mut self.segments[index];
            if segment.largest(&self.location, pages)?.timestamp < timestamp.0 {
                continue;
            }
            let batch = segment.search_start_for_timestamp(&self.location, pages, timestamp.0, from)?;
            if let Some((position, header)) = batch {
                return Ok(Some(SearchRange {
                    end: segment.size_bytes,
                    first: self.found(index, position, header)?,
                    end_offset: self.segments.get(index + 1).map_or(self.log_end_offset, |next| next.base),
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
        let mut best = None;
        for index in 0..self.segments.len() {
            self.check_not_lost(index)?;
            let largest = self.segments[index].largest(&self.location, pages)?;
            if largest.timestamp >= 0 && best.is_none_or(|(_, timestamp, _)| largest.timestamp > timestamp) {
                best = Some((index, largest.timestamp, largest.offset));
            }
        }
        let Some((index, _, offset)) = best else { return Ok(None) };
        match self.segments[index].batch_at_or_after(&self.location, pages, offset)? {
            Some((position, header)) => self.found(index, position, header).map(Some),
            None => Ok(None),
        }
    }

    fn found(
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
