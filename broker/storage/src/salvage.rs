//! Walks a corrupt segment and separates its intact batches from the corrupt ranges between them.
//!
//! A corrupt header hides where the next batch starts, so the walk searches for it byte by byte. A candidate must have a
//! valid CRC, and offsets that fit both the batch before it and the header after it.
//!
//! Some corrupt ranges can be turned back into their batch without another replica; see [`restore`].

mod restore;

use std::io;
use std::ops::{Range, RangeInclusive};

use bytes::Bytes;
use env::File;
use model::Offset;
use records::{BATCH_HEADER_SIZE_BYTES, BatchHeader};

use crate::batch_scanner::{BatchScanner, Scanned};
use crate::error::is_media_error;
use crate::leader_epochs::LeaderEpochs;

pub(crate) use restore::restore_batch;

/// How far the search skips after a read error. The distance doubles while the errors continue.
const SKIP_BYTES_MIN: u64 = 512;
const SKIP_BYTES_MAX: u64 = 16 << 20;
/// The sizes of a transaction marker, whose timestamp delta grows when it gets a delete horizon.
pub(crate) const MARKER_BYTES: RangeInclusive<u64> = 78..=87;

/// What is known about a segment without reading it.
#[derive(Clone, Copy)]
pub(crate) struct Bounds<'a> {
    pub base: Offset,
    pub size_bytes: u64,
    /// No batch of the segment reaches beyond this offset.
    pub end_offset: Offset,
    /// An offset at which a batch is known to end.
    pub batch_end: Option<Offset>,
    /// The leader epochs, which are reliable before `epochs_end`.
    pub epochs: &'a LeaderEpochs,
    pub epochs_end: Offset,
}

impl Bounds<'static> {
    /// The bounds of a segment of which only the name and the size of its file are known.
    pub fn for_file(base: Offset, size_bytes: u64) -> Self {
        static NO_EPOCHS: LeaderEpochs = LeaderEpochs::EMPTY;
        Self {
            base,
            size_bytes,
            end_offset: Offset(i64::MAX),
            batch_end: None,
            epochs: &NO_EPOCHS,
            epochs_end: base,
        }
    }
}

/// Bytes that are not intact batches.
#[derive(Clone, Debug)]
pub(crate) struct CorruptRange {
    pub bytes: Range<u64>,
    /// From the end of the previous intact batch to the start of the next one, or to [`Bounds::end_offset`].
    pub offsets: Range<Offset>,
    pub reason: String,
    /// Whether the disk failed to read some of the bytes.
    pub is_unreadable: bool,
}

/// The next part of a segment.
pub(crate) enum Piece {
    /// An intact batch: its header and body.
    Batch(BatchHeader, Bytes),
    Corrupt(CorruptRange),
}

/// What was found at a position.
enum Candidate {
    /// An intact batch that continues the segment.
    Intact(BatchHeader, Bytes),
    Invalid {
        reason: String,
    },
}

/// Yields the pieces of a segment in order.
pub(crate) struct Salvage<'a, F> {
    scanner: BatchScanner<'a, F>,
    bounds: Bounds<'a>,
    position: u64,
    next_offset: Offset,
    /// Whether a read has failed since the last piece.
    has_read_error: bool,
    /// Whether offsets that are missing before [`Bounds::end_offset`] are a corrupt range, which has no bytes.
    pub must_reach_end: bool,
}

impl<'a, F: File> Salvage<'a, F> {
    pub fn new(file: &'a F, bounds: Bounds<'a>) -> Self {
        let scanner = BatchScanner::new(file, 0, bounds.size_bytes, Some(Offset(i64::MIN)));
        Self {
            scanner,
            bounds,
            position: 0,
            next_offset: bounds.base,
            has_read_error: false,
            must_reach_end: false,
        }
    }

    /// The next piece; `None` at the end of the segment. Fails only for errors that are not the medium's.
    pub async fn next(&mut self) -> io::Result<Option<Piece>> {
        let start = self.position;
        if start >= self.bounds.size_bytes {
            return Ok(self.take_missing_end().map(Piece::Corrupt));
        }

        self.has_read_error = false;
        let reason = match self.batch_at(start).await? {
            Candidate::Intact(header, body) => {
                self.position += header.size_bytes() as u64;
                self.next_offset = header.next_offset();
                return Ok(Some(Piece::Batch(header, body)));
            }
            Candidate::Invalid { reason } => reason,
        };

        let (position, offset) = self.search(start + 1).await?;
        assert!(position > start, "a corrupt range within the file has at least one byte");
        let corrupt = CorruptRange {
            bytes: start..position,
            offsets: self.next_offset..offset,
            reason,
            is_unreadable: self.has_read_error,
        };
        self.position = position;
        self.next_offset = offset;
        Ok(Some(Piece::Corrupt(corrupt)))
    }

    /// The offsets that the segment must have after the end of its file, if any. They are returned only once.
    fn take_missing_end(&mut self) -> Option<CorruptRange> {
        let offsets = self.next_offset..self.bounds.end_offset;
        self.next_offset = offsets.end;
        if !self.must_reach_end || offsets.is_empty() {
            return None;
        }

        Some(CorruptRange {
            bytes: self.position..self.position,
            offsets,
            reason: "the file ends too early".to_owned(),
            is_unreadable: false,
        })
    }

    /// The batch at `position` if it is intact and continues the segment, or why it does not.
    async fn batch_at(&mut self, position: u64) -> io::Result<Candidate> {
        self.scanner.seek(position);
        let (header, body) = match self.scanner.next().await {
            Ok(Scanned::Batch { header, body }) => (header, body),
            Ok(Scanned::Torn { reason }) => return Ok(Candidate::Invalid { reason }),
            Ok(Scanned::End) => return Ok(Candidate::Invalid { reason: "the segment ends".to_owned() }),
            Err(error) if is_media_error(&error) => {
                self.has_read_error = true;
                return Ok(Candidate::Invalid { reason: error.to_string() });
            }
            Err(error) => return Err(error),
        };

        // The CRC is right. Check the fields that it does not cover.
        if !self.fits(&header) || self.has_moved(position, &header).await? {
            let base = header.base_offset;
            let next = self.next_offset;
            let reason = format!("a batch has base offset {base} where offset {next} is next");
            return Ok(Candidate::Invalid { reason });
        }
        if header.base_offset < self.bounds.epochs_end
            && let Err(reason) = self.bounds.epochs.verify(&header)
        {
            return Ok(Candidate::Invalid { reason });
        }
        Ok(Candidate::Intact(header, body))
    }

    /// Whether the offsets of a batch are possible at this place.
    fn fits(&self, header: &BatchHeader) -> bool {
        let last = header.base_offset.0.saturating_add(i64::from(header.last_offset_delta));
        header.base_offset >= self.next_offset
            && header.last_offset_delta >= 0
            && last < self.bounds.end_offset.0
            && i32::try_from(last - self.bounds.base.0).is_ok()
    }

    /// Whether a batch's base offset is corrupt: it follows a gap, and what comes after it fits only if there is no gap.
    async fn has_moved(&mut self, position: u64, header: &BatchHeader) -> io::Result<bool> {
        if header.base_offset == self.next_offset {
            return Ok(false);
        }

        let end_without_gap = self.next_offset.plus(i64::from(header.last_offset_delta) + 1);
        let following = self.header_at(position + header.size_bytes() as u64).await?;
        Ok(match following {
            Some(following) => (end_without_gap..header.next_offset()).contains(&following.base_offset),
            None => self.bounds.batch_end == Some(end_without_gap),
        })
    }

    /// The position and base offset of the first intact batch from `position` on, or the end of the segment.
    async fn search(&mut self, mut position: u64) -> io::Result<(u64, Offset)> {
        let mut skip_bytes = SKIP_BYTES_MIN;
        while position + BATCH_HEADER_SIZE_BYTES as u64 <= self.bounds.size_bytes {
            let header = match self.scanner.header_at(position).await {
                Ok(header) => header,
                Err(error) if is_media_error(&error) => {
                    self.has_read_error = true;
                    position = (position + 1).next_multiple_of(skip_bytes);
                    skip_bytes = SKIP_BYTES_MAX.min(skip_bytes * 2);
                    continue;
                }
                Err(error) => return Err(error),
            };
            skip_bytes = SKIP_BYTES_MIN;

            if let Some(header) = header
                && self.fits(&header)
                && self.is_continued(position, &header).await?
                && matches!(self.batch_at(position).await?, Candidate::Intact(..))
            {
                return Ok((position, header.base_offset));
            }
            position += 1;
        }
        Ok((self.bounds.size_bytes, self.bounds.end_offset))
    }

    /// Whether what follows a candidate confirms it. A record's value, or a misdirected write, may hold a whole batch.
    async fn is_continued(&mut self, position: u64, header: &BatchHeader) -> io::Result<bool> {
        let end = position + header.size_bytes() as u64;
        if end == self.bounds.size_bytes || self.bounds.batch_end == Some(header.next_offset()) {
            return Ok(true);
        }
        Ok(self.header_at(end).await?.is_some_and(|following| following.base_offset >= header.next_offset()))
    }

    async fn header_at(&mut self, position: u64) -> io::Result<Option<BatchHeader>> {
        match self.scanner.header_at(position).await {
            Err(error) if is_media_error(&error) => Ok(None),
            header => header,
        }
    }
}
