//! Finds the batches of a read by their headers alone, so that their records are sent without a copy.

use std::io;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use env::{File, Part};
use records::{BATCH_HEADER_SIZE_BYTES, BatchHeader};
use share::{Acquired, Batch};
use storage::AbortedTransaction;

/// After a batch below the first size, the next headers are read together in the second.
const SMALL_BATCH_BYTES: u64 = 2 << 10;
const WINDOW_BYTES: u64 = 32 << 10;

pub(super) struct Batches<F> {
    part: Part<F>,
    pub(super) batches: Vec<Batch>,
    /// Those of each batch within the part.
    bytes: Vec<Range<u64>>,
}

/// Up to `count` bytes from a position in the part on.
pub(super) async fn read<F: File>(part: &Part<F>, from: u64, count: u64) -> io::Result<Bytes> {
    match part {
        Part::Bytes(bytes) => Ok(bytes.slice(bytes.len().min(from as usize)..)),
        Part::File { file, position, size_bytes } => {
            let mut buffer = vec![0; count.min(size_bytes - from) as usize];
            match file.read_cached_at(&mut buffer, position + from)? {
                Some(count) if count == buffer.len() => Ok(buffer.into()),
                _ => file.read_at(position + from, buffer.len()).await,
            }
        }
    }
}

impl<F: File> Batches<F> {
    /// The first batches of `part`, up to the one that reaches the offset `end`.
    pub(super) async fn of(
        part: Part<F>,
        mut aborted: Vec<AbortedTransaction>,
        end: i64,
    ) -> io::Result<Self> {
        aborted.sort_by_key(|it| (it.producer_id, it.last_offset));
        let part_bytes = match &part {
            Part::Bytes(bytes) => bytes.len() as u64,
            Part::File { size_bytes, .. } => *size_bytes,
        };
        let mut this = Self { part, batches: Vec::new(), bytes: Vec::new() };
        let mut window = Bytes::new();
        let mut position = 0;
        let mut size_bytes = u64::MAX;
        let mut next_offset = i64::MIN;
        while position < part_bytes && next_offset < end {
            if window.len() < BATCH_HEADER_SIZE_BYTES {
                let count = if size_bytes < SMALL_BATCH_BYTES {
                    WINDOW_BYTES
                } else {
                    BATCH_HEADER_SIZE_BYTES as u64
                };
                window = read(&this.part, position, count).await?;
            }
            let header = BatchHeader::parse(&window).map_err(io::Error::other)?;
            size_bytes = header.size_bytes() as u64;
            if position + size_bytes > part_bytes || header.base_offset.0 < next_offset {
                return Err(io::Error::other("the header of a batch is corrupt"));
            }
            let next_abort = aborted.get(aborted.partition_point(|it| {
                (it.producer_id, it.last_offset) < (header.producer_id, header.base_offset)
            }));
            let is_aborted = header.attributes.is_transactional()
                && next_abort.is_some_and(|it| {
                    it.producer_id == header.producer_id && it.first_offset <= header.last_offset()
                });
            next_offset = header.next_offset().0;
            let is_skipped = is_aborted || header.attributes.is_control() || header.record_count == 0;
            this.batches.push(Batch { offsets: header.base_offset.0..next_offset, is_skipped });
            this.bytes.push(position..position + size_bytes);
            position = position + size_bytes;
            window = window.slice(window.len().min(size_bytes as usize)..);
        }
        Ok(this)
    }

    /// The batches that have acquired records, and their size.
    pub(super) fn with(&self, acquired: &[Acquired]) -> (Vec<Part<F>>, u64) {
        let mut ranges = Vec::<Range<u64>>::new();
        for (Batch { offsets, .. }, bytes) in self.batches.iter().zip(&self.bytes) {
            let next = acquired.get(acquired.partition_point(|it| it.offsets.end <= offsets.start));
            match ranges.last_mut() {
                _ if next.is_none_or(|it| it.offsets.start >= offsets.end) => {}
                Some(last) if last.end == bytes.start => last.end = bytes.end,
                _ => ranges.push(bytes.clone()),
            }
        }
        let parts = ranges.iter().map(|&Range { start, end }| match &self.part {
            // A slice would keep a whole downloaded block alive.
            Part::Bytes(bytes) => Part::Bytes(Bytes::copy_from_slice(&bytes[start as usize..end as usize])),
            Part::File { file, position, .. } => {
                Part::File { file: Arc::clone(file), position: position + start, size_bytes: end - start }
            }
        });
        (parts.collect(), ranges.iter().map(|range| range.end - range.start).sum())
    }
}
