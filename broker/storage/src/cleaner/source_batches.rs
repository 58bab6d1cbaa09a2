//! Reads the batches that the cleaner works on, and verifies each. A rewritten batch gets a new CRC, which would hide any
//! corruption that was not noticed here.

use std::ops::Range;
use std::path::PathBuf;

use bytes::Bytes;
use env::{Env, File};
use model::Offset;
use records::{BatchError, BatchHeader, DECOMPRESSED_BYTES_MAX};

use super::pace::Throttler;
use crate::batch_scanner::{BatchScanner, Scanned};
use crate::error::{ReadError, StorageError};
use crate::leader_epochs::LeaderEpochs;
use crate::log::{CleaningRound, SourceSegment};

/// Yields the verified batches of a segment.
pub(super) struct SourceBatches<'a, F> {
    scanner: BatchScanner<'a, F>,
    path: PathBuf,
    base: Offset,
    /// The offsets that the remaining batches may have.
    offsets: Range<Offset>,
    epochs: &'a LeaderEpochs,
    /// The positions of the batch that was read last.
    last: Range<u64>,
    size_bytes: u64,
}

impl<'a, F: File> SourceBatches<'a, F> {
    pub fn new<E: Env>(round: &'a CleaningRound<E>, source: &SourceSegment, file: &'a F) -> Self {
        Self {
            scanner: BatchScanner::new(file, 0, source.size_bytes, Some(Offset(0))),
            path: round.location.path(source.base, "log"),
            base: source.base,
            offsets: source.base..source.end,
            epochs: &round.epochs,
            last: 0..0,
            size_bytes: source.size_bytes,
        }
    }

    /// The next batch with its body; `None` at the end of the segment.
    pub async fn next<E: Env>(
        &mut self,
        throttler: &mut Throttler<E>,
    ) -> Result<Option<(BatchHeader, Bytes)>, ReadError> {
        match self.scanner.next().await.map_err(StorageError::during("read", &self.path))? {
            Scanned::Batch { header, body } => {
                self.last = self.last.end..self.last.end + header.size_bytes() as u64;
                self.check_header(&header)?;
                self.offsets.start = header.next_offset();

                throttler.throttle(header.size_bytes()).await;
                Ok(Some((header, body)))
            }
            Scanned::Torn { reason } => {
                self.last.start = self.last.end;
                Err(self.corrupt(reason))
            }
            Scanned::End => Ok(None),
        }
    }

    /// Checks the base offset and the leader epoch, which the CRC does not cover. A wrong offset would make an old record
    /// replace a newer one.
    fn check_header(&self, header: &BatchHeader) -> Result<(), ReadError> {
        if !self.offsets.contains(&header.base_offset) || header.next_offset() > self.offsets.end {
            let base = header.base_offset;
            let next = self.offsets.start;
            return Err(self.corrupt(format!("a batch has base offset {base} where offset {next} is next")));
        }
        self.epochs.verify(header).map_err(|reason| self.corrupt(reason))
    }

    /// Whether the last batch was the last one of the segment.
    pub fn is_at_end(&self) -> bool {
        self.last.end == self.size_bytes
    }

    /// The error for the last batch, whose records cannot be read.
    pub fn unreadable(&self, error: BatchError) -> ReadError {
        match error {
            BatchError::TooLarge { limit_bytes, .. } if limit_bytes < DECOMPRESSED_BYTES_MAX => {
                ReadError::OutOfMemory { path: self.path.clone(), position: self.last.start, limit_bytes }
            }
            error => self.corrupt(error),
        }
    }

    fn corrupt(&self, reason: impl ToString) -> ReadError {
        let path = self.path.clone();
        let reason = reason.to_string();
        ReadError::Corrupt { path, segment: self.base, position: self.last.start, reason }
    }
}
