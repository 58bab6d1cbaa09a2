//! Finds the batches of a read by their headers alone, so that their records are sent without a copy.
//!
//! A read of the log returns a range of a file, or bytes from the bucket. A share fetch needs the offsets of each batch
//! in it to acquire records, and then sends only the batches in which it has acquired some.

use std::io;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use env::{File, Part};
use model::Offset;
use records::{BATCH_HEADER_SIZE_BYTES, BatchHeader};
use share::{Acquired, LogBatch};
use storage::AbortedTransaction;

/// After a batch below this size, more small ones are likely, and reading each header alone would be slow.
const SMALL_BATCH_BYTES: u64 = 2 << 10;
/// The size of a read that follows a small batch.
const READ_AHEAD_BYTES: u64 = 32 << 10;

/// The offsets and positions of the batches in a part of a log.
pub(super) struct BatchIndex<F> {
    part: Part<F>,
    pub(super) batches: Vec<LogBatch>,
    /// The bytes of `part` that each of `batches` takes.
    byte_ranges: Vec<Range<u64>>,
}

/// Runs of whole batches.
pub(super) struct SelectedBatches<F> {
    pub(super) parts: Vec<Part<F>>,
    pub(super) size_bytes: u64,
}

impl<F: File> BatchIndex<F> {
    /// Indexes the first batches of `part`, up to the one that reaches `end_offset`. Fails if a header is corrupt.
    pub(super) async fn scan(
        part: Part<F>,
        aborted: Vec<AbortedTransaction>,
        end_offset: Offset,
    ) -> io::Result<Self> {
        let aborted = AbortedTransactions::new(aborted);
        let part_bytes = match &part {
            Part::Bytes(bytes) => bytes.len() as u64,
            Part::File { size_bytes, .. } => *size_bytes,
        };
        let mut index = Self { part, batches: Vec::new(), byte_ranges: Vec::new() };

        let mut position = 0;
        // The bytes from `position` on that are already read.
        let mut buffer = Bytes::new();
        let mut follows_small_batch = false;
        let mut next_offset = Offset(i64::MIN);
        while position < part_bytes && next_offset < end_offset {
            if buffer.len() < BATCH_HEADER_SIZE_BYTES {
                let read_bytes =
                    if follows_small_batch { READ_AHEAD_BYTES } else { BATCH_HEADER_SIZE_BYTES as u64 };
                buffer = read_part(&index.part, position, read_bytes).await?;
            }

            let header = BatchHeader::parse(&buffer).map_err(io::Error::other)?;
            let batch_bytes = header.size_bytes() as u64;
            if position + batch_bytes > part_bytes || header.base_offset < next_offset {
                return Err(io::Error::other("the header of a batch is corrupt"));
            }

            next_offset = header.next_offset();
            let is_skipped =
                aborted.contain(&header) || header.attributes.is_control() || header.record_count == 0;
            index.batches.push(LogBatch { offsets: header.base_offset..next_offset, is_skipped });
            index.byte_ranges.push(position..position + batch_bytes);

            position += batch_bytes;
            buffer = buffer.slice(buffer.len().min(batch_bytes as usize)..);
            follows_small_batch = batch_bytes < SMALL_BATCH_BYTES;
        }
        Ok(index)
    }

    /// Whether no batch reaches beyond `offset`.
    pub(super) fn ends_by(&self, offset: Offset) -> bool {
        self.batches.iter().all(|batch| batch.offsets.end <= offset)
    }

    /// The batches that contain a record of `acquired`, whose ranges must ascend.
    pub(super) fn select(&self, acquired: &[Acquired]) -> SelectedBatches<F> {
        let mut runs = Vec::<Range<u64>>::new();
        for (batch, bytes) in self.batches.iter().zip(&self.byte_ranges) {
            if !has_acquired_record(batch, acquired) {
                continue;
            }
            match runs.last_mut() {
                Some(run) if run.end == bytes.start => run.end = bytes.end,
                _ => runs.push(bytes.clone()),
            }
        }

        SelectedBatches {
            parts: runs.iter().map(|run| self.extract(run.clone())).collect(),
            size_bytes: runs.iter().map(|run| run.end - run.start).sum(),
        }
    }

    fn extract(&self, Range { start, end }: Range<u64>) -> Part<F> {
        match &self.part {
            // A slice would keep a whole downloaded block alive.
            Part::Bytes(bytes) => Part::Bytes(Bytes::copy_from_slice(&bytes[start as usize..end as usize])),
            Part::File { file, position, .. } => {
                Part::File { file: Arc::clone(file), position: position + start, size_bytes: end - start }
            }
        }
    }
}

/// The bytes of `part` from the position `start` on. Of a file, at most `bytes_max` are read.
pub(super) async fn read_part<F: File>(part: &Part<F>, start: u64, bytes_max: u64) -> io::Result<Bytes> {
    match part {
        Part::Bytes(bytes) => Ok(bytes.slice(bytes.len().min(start as usize)..)),
        Part::File { file, position, size_bytes } => {
            let mut buffer = vec![0; bytes_max.min(size_bytes - start) as usize];
            let cached_bytes = file.read_cached_at(&mut buffer, position + start)?;
            if cached_bytes == Some(buffer.len()) {
                return Ok(buffer.into());
            }
            file.read_at(position + start, buffer.len()).await
        }
    }
}

fn has_acquired_record(batch: &LogBatch, acquired: &[Acquired]) -> bool {
    let earlier_count = acquired.partition_point(|range| range.offsets.end <= batch.offsets.start);
    acquired.get(earlier_count).is_some_and(|range| range.offsets.start < batch.offsets.end)
}

/// The aborted transactions of a read, sorted by producer and then by offset.
struct AbortedTransactions(Vec<AbortedTransaction>);

impl AbortedTransactions {
    fn new(mut transactions: Vec<AbortedTransaction>) -> Self {
        transactions.sort_by_key(|transaction| (transaction.producer_id, transaction.last_offset));
        Self(transactions)
    }

    fn contain(&self, batch: &BatchHeader) -> bool {
        if !batch.attributes.is_transactional() {
            return false;
        }

        // A producer's transactions do not overlap, so only the first that ends after the batch can contain it.
        let candidate = self.0.partition_point(|transaction| {
            (transaction.producer_id, transaction.last_offset) < (batch.producer_id, batch.base_offset)
        });
        self.0.get(candidate).is_some_and(|transaction| {
            transaction.producer_id == batch.producer_id && transaction.first_offset <= batch.last_offset()
        })
    }
}
