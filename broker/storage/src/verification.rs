//! Detects corrupt records.
//!
//! Batches that this process did not write are verified before they are first served, or by the scrub; the others on
//! [request](verify_again). A batch is intact if it can be read, its CRC is right, it does not overlap the next batch,
//! and its leader epoch is the one that the log has recorded: the CRC covers neither the base offset nor the epoch. See
//! [`crate::repair`] for what happens next.

use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

use bytes::Bytes;
use env::{Env, File, FileOf};
use model::Offset;
use records::BatchHeader;

use crate::access::{LogAccess, attempt};
use crate::batch_scanner::{BatchScanner, Scanned};
use crate::error::{ReadError, StorageError, is_media_error};
use crate::leader_epochs::LeaderEpochs;
use crate::log::{Reach, VerifiedBatches, derive_transactions, is_filler};

/// Whole batches of a segment that have not been verified.
#[derive(Debug)]
pub(crate) struct Unverified<F> {
    pub file: Arc<F>,
    pub path: PathBuf,
    /// The segment's base offset.
    pub base: Offset,
    /// Where the next segment begins, or the log ends.
    pub end_offset: Offset,
    /// Whether records are lost if the last batch ends before `end_offset`.
    pub must_reach_end: bool,
    pub size_bytes: u64,
    /// From one boundary between batches to another.
    pub range: Range<u64>,
    pub generation: u64,
    /// The leader epochs of the log.
    pub epochs: LeaderEpochs,
    /// Whether the read must be repeated once the batches are verified, for example because they precede the requested ones,
    /// and a corrupt header may have misled the search.
    pub repeats_read: bool,
}

/// Yields intact batches. Each is returned once the next one is found to be consistent with it, or corrupt itself.
pub(crate) struct IntactBatches<'a, F> {
    segment: &'a Unverified<F>,
    scanner: BatchScanner<'a, F>,
    /// The end of the batches that were returned.
    pub position: u64,
    next: Scanned,
}

impl<'a, F: File> IntactBatches<'a, F> {
    pub async fn new(segment: &'a Unverified<F>) -> Result<Self, StorageError> {
        let position = segment.range.start;
        let scanner = BatchScanner::new(&*segment.file, position, segment.size_bytes, Some(Offset(0)));
        let mut batches = Self { segment, scanner, position, next: Scanned::End };
        batches.scan().await?;
        Ok(batches)
    }

    /// Reads one batch ahead, and returns the one that was read ahead before.
    async fn scan(&mut self) -> Result<Scanned, StorageError> {
        let next = match self.scanner.next().await {
            Err(error) if is_media_error(&error) => Scanned::Torn { reason: error.to_string() },
            next => next.map_err(StorageError::during("read", &self.segment.path))?,
        };
        Ok(std::mem::replace(&mut self.next, next))
    }

    /// The next batch with its body; `None` at the segment's end.
    pub async fn next(&mut self) -> Result<Option<(BatchHeader, Bytes)>, ReadError> {
        let (header, body) = match self.scan().await? {
            Scanned::Batch { header, body } => (header, body),
            Scanned::Torn { reason } => return Err(self.corrupt(reason)),
            Scanned::End => return Ok(None),
        };

        self.check_offsets(&header)?;
        self.segment.epochs.verify(&header).map_err(|reason| self.corrupt(reason))?;
        self.position += header.size_bytes() as u64;
        Ok(Some((header, body)))
    }

    /// Checks that a batch starts within its segment, and ends where what follows it allows.
    fn check_offsets(&self, header: &BatchHeader) -> Result<(), ReadError> {
        let next_offset = match &self.next {
            Scanned::Batch { header, .. } => header.base_offset,
            Scanned::Torn { .. } | Scanned::End => self.segment.end_offset,
        };
        if header.base_offset < self.segment.base || next_offset < header.next_offset() {
            let first = header.base_offset;
            let last = header.last_offset();
            return Err(self.corrupt(format!("the next offset is {next_offset}, after {first} to {last}")));
        }

        if matches!(self.next, Scanned::End)
            && self.segment.must_reach_end
            && header.next_offset() < next_offset
        {
            return Err(self.corrupt(format!(
                "the file ends after offset {}, but the next segment starts at {next_offset}",
                header.last_offset()
            )));
        }
        Ok(())
    }

    fn corrupt(&self, reason: String) -> ReadError {
        let Unverified { path, base, .. } = self.segment;
        ReadError::Corrupt { path: path.clone(), segment: *base, position: self.position, reason }
    }
}

impl<F: File> Unverified<F> {
    /// Verifies batches until at least `bytes_max` bytes are verified, and returns their size. Returns `None` if the log
    /// changed meanwhile, so that they may no longer be part of it.
    pub async fn verify<E: Env>(
        &self,
        log: &impl LogAccess<E>,
        bytes_max: u64,
    ) -> Result<Option<u64>, ReadError> {
        let _scan = log.with(|log| log.config().memory.clone()).begin_scan().await;
        let start = self.range.start;
        let end = self.range.end.min(start.saturating_add(bytes_max));

        let mut batches = IntactBatches::new(self).await?;
        let mut corruption = None;
        let mut has_transactions = false;
        let mut has_fillers = false;
        while batches.position < end && corruption.is_none() {
            match batches.next().await {
                Ok(Some((header, _))) => {
                    has_transactions |= header.attributes.is_transactional();
                    has_fillers |= is_filler(&header);
                }
                Ok(None) => break,
                Err(error @ ReadError::Corrupt { .. }) => corruption = Some(error),
                Err(error) => return Err(error),
            }
        }

        let suspect = if corruption.is_some() { Some(batches.position..self.range.end) } else { None };
        let verified =
            VerifiedBatches { intact: start..batches.position, has_transactions, has_fillers, suspect };
        let is_log_unchanged = log.with(|log| log.mark_verified(self.base, verified, self.generation));
        if !is_log_unchanged {
            return Ok(None);
        }

        match corruption {
            Some(error) => Err(error),
            None => Ok(Some(batches.position - start)),
        }
    }
}

/// Verifies about `bytes_max` more bytes of the segment that [`Log::unverified_segment`](crate::Log::unverified_segment)
/// returned. Returns the number of bytes verified.
///
/// # Errors
/// [`ReadError::Corrupt`] if a batch is corrupt.
pub async fn scrub_segment<E: Env>(
    log: &impl LogAccess<E>,
    base: Offset,
    bytes_max: u64,
) -> Result<u64, ReadError> {
    match log.with(|log| log.unverified_in(base))? {
        Some(unverified) => Ok(unverified.verify(log, bytes_max).await?.unwrap_or_default()),
        None => Ok(0),
    }
}

/// Compares the transaction index of the segment that [`Log::underived_segment_from`](crate::Log::underived_segment_from)
/// returned with its batches, and so the transactions that are open at its end. Corrects what differs.
///
/// # Errors
/// [`ReadError::Corrupt`] if the segment must be [repaired](crate::repair_segment) first.
pub async fn scrub_transactions<E: Env>(log: &impl LogAccess<E>, base: Offset) -> Result<(), ReadError> {
    derive_transactions(log, base, Reach::WhileDifferent).await.map(drop)
}

/// Verifies the batches that a read of `size_bytes` at `offset` returns, even if this process has written or verified them.
///
/// # Errors
/// [`ReadError::Corrupt`] if one is corrupt or unreadable. Later reads of it fail too.
pub async fn verify_again<E: Env>(
    log: &impl LogAccess<E>,
    offset: Offset,
    size_bytes: u64,
) -> Result<(), ReadError> {
    for batches in attempt(log, |log, pages| log.batches_read(offset, size_bytes, pages)).await? {
        batches.verify(log, u64::MAX).await?;
    }
    Ok(())
}

/// [`Unverified`] with the file type of an environment.
pub(crate) type UnverifiedBatches<E> = Unverified<FileOf<E>>;
