//! Damaged records: what a disk gives back is not always what was written to it.
//!
//! What this process has not written itself it checks once, before anybody gets it or in the background. A batch is intact
//! when its checksum is right and it does not overlap with the next one: checksums do not cover a batch's own offset. A
//! damaged segment is written anew, with the records of another replica from where the damage begins; only then the old
//! one goes.

use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

use bytes::Bytes;
use env::{Env, File, FileOf};
use model::{LeaderEpoch, Offset};
use records::{BatchHeader, Batches};

use crate::access::LogAccess;
use crate::batch_scanner::{BatchScanner, Scanned};
use crate::cleaner::take_in;
use crate::error::{ReadError, StorageError};
use crate::index_file::entries;
use crate::log::{MendingRound, SourceSegment};
use crate::segment::{AppendedBatch, Place, Segment};
use crate::small_file;

/// Whole batches of a segment that are not known to be intact.
#[derive(Debug)]
pub(crate) struct Unchecked<F> {
    pub file: Arc<F>,
    pub path: PathBuf,
    /// The segment's base offset.
    pub base: Offset,
    /// Where the next segment begins, or the log ends.
    pub end_offset: Offset,
    pub size_bytes: u64,
    /// From one boundary between batches to another.
    pub range: Range<u64>,
    pub generation: u64,
    /// Whether they are before the ones that are read, and one that is damaged may have led too far.
    pub is_on_the_way: bool,
}

/// Intact batches, each as soon as the next one agrees with it, or is damaged itself.
struct IntactBatches<'a, F> {
    segment: &'a Unchecked<F>,
    scanner: BatchScanner<'a, F>,
    /// Where the batches end that were given out.
    position: u64,
    next: Scanned,
}

impl<'a, F: File> IntactBatches<'a, F> {
    async fn new(segment: &'a Unchecked<F>) -> Result<Self, StorageError> {
        let position = segment.range.start;
        let scanner = BatchScanner::new(&*segment.file, position, segment.size_bytes, Some(Offset(0)));
        let mut batches = Self { segment, scanner, position, next: Scanned::End };
        batches.scan().await?;
        Ok(batches)
    }

    async fn scan(&mut self) -> Result<Scanned, StorageError> {
        let next = self.scanner.next().await.map_err(StorageError::of("read", &self.segment.path))?;
        Ok(std::mem::replace(&mut self.next, next))
    }

    /// The next batch with its body; `None` at the segment's end.
    async fn next(&mut self) -> Result<Option<(BatchHeader, Bytes)>, ReadError> {
        let (header, body) = match self.scan().await? {
            Scanned::Batch { header, body } => (header, body),
            Scanned::Torn { reason } => return Err(self.corrupt(reason)),
            Scanned::End => return Ok(None),
        };
        let next_offset = match &self.next {
            Scanned::Batch { header, .. } => header.base_offset,
            Scanned::Torn { .. } | Scanned::End => self.segment.end_offset,
        };
        if header.base_offset < self.segment.base || next_offset < header.next_offset() {
            let (first, last) = (header.base_offset, header.last_offset());
            return Err(self.corrupt(format!("the next offset is {next_offset}, after {first} to {last}")));
        }
        self.position += header.size_bytes() as u64;
        Ok(Some((header, body)))
    }

    fn corrupt(&self, reason: String) -> ReadError {
        let Unchecked { path, base, .. } = self.segment;
        ReadError::Corrupt { path: path.clone(), segment: *base, position: self.position, reason }
    }
}

impl<F: File> Unchecked<F> {
    /// Checks batches from the first one on until they have `bytes_max` or more. How many bytes they had; `None` when the log
    /// was changed meanwhile, and they may be none of its batches any more.
    pub async fn check<E: Env>(
        &self,
        log: &impl LogAccess<E>,
        bytes_max: u64,
    ) -> Result<Option<u64>, ReadError> {
        let start = self.range.start;
        let end = self.range.end.min(start.saturating_add(bytes_max));
        let mut batches = IntactBatches::new(self).await?;
        let mut checked = Ok(());
        while batches.position < end && checked.is_ok() {
            match batches.next().await {
                Ok(Some(_)) => {}
                Ok(None) => break,
                Err(error @ ReadError::Corrupt { .. }) => checked = Err(error),
                Err(error) => return Err(error),
            }
        }
        let is_same = log.with(|log| log.note_checked(self.base, start..batches.position, self.generation));
        match is_same {
            true => checked.map(|()| Some(batches.position - start)),
            false => Ok(None),
        }
    }
}

/// Checks the next `bytes_max` bytes or so of the segment that [`Log::unchecked_segment`](crate::Log::unchecked_segment) has
/// named. How many bytes were checked.
///
/// # Errors
/// [`ReadError::Corrupt`] where a batch is damaged.
pub async fn check_segment<E: Env>(
    log: &impl LogAccess<E>,
    base: Offset,
    bytes_max: u64,
) -> Result<u64, ReadError> {
    match log.with(|log| log.unchecked_in(base))? {
        Some(unchecked) => Ok(unchecked.check(log, bytes_max).await?.unwrap_or_default()),
        None => Ok(0),
    }
}

/// Why a damaged segment is as it was.
#[derive(Debug, thiserror::Error)]
pub enum MendError {
    /// Of the log.
    #[error(transparent)]
    Log(#[from] ReadError),
    /// There are no other records to take.
    #[error("{0}")]
    NoCopy(String),
}

impl From<StorageError> for MendError {
    fn from(error: StorageError) -> Self {
        MendError::Log(error.into())
    }
}

/// Writes the segment that holds `at` anew from where it is damaged on, if it is, with what `copy` gets: the batches of
/// another replica from an offset on, as far as they are committed. Whether it was; one of a log that moves is left alone.
///
/// # Errors
/// [`MendError`]. The log is as it was, unless it [failed](crate::Log::failure).
pub async fn mend_segment<E: Env, C: Future<Output = Result<Bytes, String>> + Send>(
    log: &impl LogAccess<E>,
    at: Offset,
    copy: impl Fn(Offset) -> C + Send + Sync,
) -> Result<bool, MendError> {
    let gate = log.with(|log| log.file_gate());
    let _rewriting = gate.rewriting.lock().await;
    let Some(round) = log.with(|log| log.begin_mending(at))? else { return Ok(false) };
    let Some((place, mut mended)) = log.with(|log| log.create_cleaned(round.source.base))? else {
        return Ok(false);
    };
    let written = write_mended(&round, (&place, &mut mended), copy).await;
    let MendingRound { env, dir, source, unchecked, .. } = &round;
    let generation = unchecked.generation;
    let sources = (std::slice::from_ref(source), generation);
    let is_mended = take_in(log, (env, dir), sources, (&place, mended), written).await?.is_some();
    if is_mended {
        // What was copied may not be as clean as what was there.
        log.with(|log| log.note_dirty(source.base));
    }
    Ok(is_mended)
}

/// Writes the intact batches of a segment, and those of the other replica behind them, once there are any. Whether there was
/// any damage.
async fn write_mended<E: Env, C: Future<Output = Result<Bytes, String>> + Send>(
    round: &MendingRound<E>,
    (place, mended): (&Place<E>, &mut Segment),
    copy: impl Fn(Offset) -> C + Send + Sync,
) -> Result<bool, MendError> {
    let SourceSegment { base, end, .. } = round.source;
    let mut append = |header: &BatchHeader, body: &[u8]| {
        let batch = AppendedBatch {
            last_offset: header.last_offset(),
            max_timestamp: header.max_timestamp.0,
            size_bytes: header.size_bytes() as u64,
        };
        let head = header.to_bytes();
        let buffers = &mut [std::io::IoSlice::new(&head), std::io::IoSlice::new(body)];
        // An error of a file that is not the log's yet.
        let appended = mended.append(place, &round.config, &[batch], buffers);
        appended.map_err(|error| StorageError { is_log_usable: true, ..error })
    };
    let mut next = base;
    let mut batches = IntactBatches::new(&round.unchecked).await?;
    let damage = loop {
        match batches.next().await {
            Ok(Some((header, _))) => next = header.next_offset(),
            Ok(None) => return Ok(false),
            Err(ReadError::Corrupt { reason, position, .. }) => break (position, reason),
            Err(error) => return Err(error.into()),
        }
    };
    let path = &round.unchecked.path;
    tracing::warn!(path = %path.display(), position = damage.0, reason = damage.1, offset = next.0, "a segment is damaged");
    let mut copied = copy(next).await.map_err(MendError::NoCopy)?;
    let mut batches = IntactBatches::new(&round.unchecked).await?;
    while batches.position < damage.0
        && let Some((header, body)) = batches.next().await?
    {
        append(&header, &body)?;
        round.env.settle().await;
    }
    'copied: loop {
        let from = next;
        for batch in Batches::new(&copied) {
            let no_copy = |reason: String| MendError::NoCopy(format!("offset {next}: {reason}"));
            let batch = batch.map_err(|error| no_copy(error.to_string()))?;
            batch.verify_crc().map_err(|error| no_copy(error.to_string()))?;
            if batch.header.base_offset >= end {
                break 'copied;
            }
            if batch.header.base_offset < next || batch.header.next_offset() > end {
                return Err(no_copy(format!("a batch begins at {}", batch.header.base_offset)));
            }
            append(&batch.header, &batch.bytes[records::BATCH_HEADER_SIZE_BYTES..])?;
            round.env.settle().await;
            next = batch.header.next_offset();
        }
        if next == from {
            return Err(MendError::NoCopy(format!("there is nothing at offset {next}")));
        }
        if next == end {
            break;
        }
        copied = copy(next).await.map_err(MendError::NoCopy)?;
    }
    // The other replica's cleaner may have left nothing up to here. Recovery takes a hole between segments for the log's end,
    // but for one that is too large for a segment. A batch for the last offset alone closes it: epochs, and other replicas' logs,
    // may end anywhere in the hole.
    if next < end && i32::try_from(end.0 - 1 - base.0).is_ok() {
        let last = end.plus(-1);
        let epoch = round.epochs.epoch_of(last).unwrap_or(LeaderEpoch::NONE);
        append(&BatchHeader::of_removed(last, epoch), &[])?;
    }
    let path = path.with_extension("txnindex");
    let aborted = small_file::read(&round.env, &path).await?.unwrap_or_default();
    entries(base, &aborted).into_iter().for_each(|aborted| mended.note_aborted(aborted));
    mended.seal(place)?;
    for (path, file) in mended.files_to_sync(place, false)? {
        file.sync().await.map_err(StorageError::of("fsync", &path))?;
    }
    Ok(true)
}

/// As a log has its files open.
pub(crate) type UncheckedOf<E> = Unchecked<FileOf<E>>;
