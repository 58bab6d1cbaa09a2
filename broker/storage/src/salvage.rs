//! Walks a corrupt segment and separates its intact batches from the corrupt ranges between them.
//!
//! A corrupt header hides where the next batch starts, so the walk searches for it byte by byte. A candidate must have a
//! valid CRC, and offsets that fit both the batch before it and the header after it.

use std::io;
use std::ops::{Range, RangeInclusive};

use bytes::Bytes;
use env::File;
use model::{LeaderEpoch, Offset};
use records::{BATCH_HEADER_SIZE_BYTES, BatchHeader, verify_crc};

use crate::batch_scanner::{BatchScanner, Scanned};
use crate::error::is_media_error;
use crate::leader_epochs::LeaderEpochs;

/// How far the search skips after a read error. The distance doubles while the errors continue.
const SKIP_BYTES_MIN: u64 = 512;
const SKIP_BYTES_MAX: u64 = 16 << 20;
/// The largest batch whose header is restored; it is held in memory.
const RESTORED_BYTES_MAX: u64 = 128 << 20;
/// The sizes of a transaction marker, whose timestamp delta grows when it gets a delete horizon.
pub(crate) const MARKER_BYTES: RangeInclusive<u64> = 78..=87;
/// Where the fields that the CRC does not cover are in a batch header.
const LENGTH_FIELD: Range<usize> = 8..12;
const MAGIC_POSITION: usize = 16;
const MAGIC: u8 = 2;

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

/// Bytes that are not intact batches.
#[derive(Clone, Debug)]
pub(crate) struct CorruptRange {
    pub bytes: Range<u64>,
    /// From the end of the previous intact batch to the start of the next one, or to [`Bounds::end_offset`].
    pub offsets: Range<Offset>,
    pub reason: String,
    /// Whether the disk failed to read some of them.
    pub is_unreadable: bool,
}

/// The next part of a segment.
pub(crate) enum Piece {
    /// An intact batch: its header and body.
    Batch(BatchHeader, Bytes),
    Corrupt(CorruptRange),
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
            let offsets =
                std::mem::replace(&mut self.next_offset, self.bounds.end_offset)..self.bounds.end_offset;
            let missing = CorruptRange {
                bytes: start..start,
                offsets,
                reason: "the file ends too early".to_owned(),
                is_unreadable: false,
            };
            return Ok(
                (self.must_reach_end && !missing.offsets.is_empty()).then_some(Piece::Corrupt(missing))
            );
        }
        self.has_read_error = false;
        let reason = match self.batch_at(start).await? {
            Ok((header, body)) => {
                self.position += header.size_bytes() as u64;
                self.next_offset = header.next_offset();
                return Ok(Some(Piece::Batch(header, body)));
            }
            Err(reason) => reason,
        };
        let (position, offset) = self.search(start + 1).await?;
        self.position = position;
        let offsets = std::mem::replace(&mut self.next_offset, offset)..offset;
        let is_unreadable = self.has_read_error;
        Ok(Some(Piece::Corrupt(CorruptRange { bytes: start..position, offsets, reason, is_unreadable })))
    }

    /// The batch at `position` if it is intact and continues the segment, or why it does not.
    async fn batch_at(&mut self, position: u64) -> io::Result<Result<(BatchHeader, Bytes), String>> {
        self.scanner.seek(position);
        let (header, body) = match self.scanner.next().await {
            Ok(Scanned::Batch { header, body }) => (header, body),
            Ok(Scanned::Torn { reason }) => return Ok(Err(reason)),
            Ok(Scanned::End) => return Ok(Err("the segment ends".to_owned())),
            Err(error) if is_media_error(&error) => {
                self.has_read_error = true;
                return Ok(Err(error.to_string()));
            }
            Err(error) => return Err(error),
        };
        if !self.fits(&header) || self.has_moved(position, &header).await? {
            let base = header.base_offset;
            let next = self.next_offset;
            return Ok(Err(format!("a batch has base offset {base} where offset {next} is next")));
        }
        if header.base_offset < self.bounds.epochs_end
            && let Err(reason) = self.bounds.epochs.verify(&header)
        {
            return Ok(Err(reason));
        }
        Ok(Ok((header, body)))
    }

    /// Whether the offsets of a batch are possible at this place.
    fn fits(&self, header: &BatchHeader) -> bool {
        let last = header.base_offset.0.saturating_add(i64::from(header.last_offset_delta));
        header.base_offset >= self.next_offset
            && header.last_offset_delta >= 0
            && last < self.bounds.end_offset.0
            && i32::try_from(last - self.bounds.base.0).is_ok()
    }

    /// Whether a batch belongs into the hole before it: the CRC does not cover the base offset.
    async fn has_moved(&mut self, position: u64, header: &BatchHeader) -> io::Result<bool> {
        if header.base_offset == self.next_offset {
            return Ok(false);
        }
        let unmoved_end = self.next_offset.plus(i64::from(header.last_offset_delta) + 1);
        let following = self.header_at(position + header.size_bytes() as u64).await?;
        Ok(match following {
            Some(following) => (unmoved_end..header.next_offset()).contains(&following.base_offset),
            None => self.bounds.batch_end == Some(unmoved_end),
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
                && self.batch_at(position).await?.is_ok()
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

/// The batch that a corrupt range was, if its CRC proves it.
pub(crate) async fn restore_batch(
    file: &impl File,
    corrupt: &CorruptRange,
    epochs: &LeaderEpochs,
) -> Option<(BatchHeader, Bytes)> {
    match restore_header(file, corrupt, epochs).await {
        None => restore_marker(file, corrupt, epochs).await,
        restored => restored,
    }
}

/// The transaction marker that a corrupt range was, if one byte of it changed. The CRC of so few bytes identifies it.
async fn restore_marker(
    file: &impl File,
    corrupt: &CorruptRange,
    epochs: &LeaderEpochs,
) -> Option<(BatchHeader, Bytes)> {
    let size_bytes = corrupt.bytes.end - corrupt.bytes.start;
    if corrupt.is_unreadable || !MARKER_BYTES.contains(&size_bytes) {
        return None;
    }
    let mut bytes = file.read_at(corrupt.bytes.start, size_bytes as usize).await.ok()?.to_vec();
    let changes = (MAGIC_POSITION + 1..bytes.len()).flat_map(|at| (1..=u8::MAX).map(move |mask| (at, mask)));
    for (at, mask) in changes {
        bytes[at] ^= mask;
        if let Ok(header) = BatchHeader::parse(&bytes)
            && header.attributes.is_control()
            && header.size_bytes() == bytes.len()
            && verify_crc(&bytes).is_ok()
        {
            let fits = corrupt.offsets.contains(&header.base_offset) && header.last_offset_delta == 0;
            let is_marker = fits && header.attributes.is_transactional() && epochs.verify(&header).is_ok();
            return is_marker.then(|| (header, Bytes::from(bytes).slice(BATCH_HEADER_SIZE_BYTES..)));
        }
        bytes[at] ^= mask;
    }
    None
}

/// The batch that a corrupt range was, if only header fields outside the CRC changed: base offset, length, leader epoch or
/// magic byte. Its neighbours and the leader epochs give these fields, and the CRC proves the rest.
async fn restore_header(
    file: &impl File,
    corrupt: &CorruptRange,
    epochs: &LeaderEpochs,
) -> Option<(BatchHeader, Bytes)> {
    let size_bytes = corrupt.bytes.end - corrupt.bytes.start;
    if corrupt.is_unreadable || size_bytes > RESTORED_BYTES_MAX {
        return None;
    }
    let mut bytes = file.read_at(corrupt.bytes.start, size_bytes as usize).await.ok()?.to_vec();
    *bytes.get_mut(MAGIC_POSITION)? = MAGIC;
    // A torn write may follow a batch whose length is right.
    let stated = BatchHeader::parse(&bytes).ok().map(|header| header.size_bytes());
    match stated.filter(|size| bytes.get(..*size).is_some_and(|batch| verify_crc(batch).is_ok())) {
        Some(size_bytes) => bytes.truncate(size_bytes),
        None => {
            let length = (bytes.len() - LENGTH_FIELD.end) as i32;
            bytes[LENGTH_FIELD].copy_from_slice(&length.to_be_bytes());
        }
    }
    let mut header = BatchHeader::parse(&bytes).ok()?;
    verify_crc(&bytes).ok()?;
    // With a compaction hole beside the batch, its base offset is ambiguous.
    if corrupt.offsets.start.plus(i64::from(header.last_offset_delta) + 1) != corrupt.offsets.end {
        return None;
    }
    header.base_offset = corrupt.offsets.start;
    if header.leader_epoch != LeaderEpoch::NONE {
        header.leader_epoch = epochs.epoch_of(header.base_offset).unwrap_or(header.leader_epoch);
    }
    Some((header, Bytes::from(bytes).slice(BATCH_HEADER_SIZE_BYTES..)))
}
