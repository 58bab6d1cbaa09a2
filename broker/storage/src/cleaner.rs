//! The log cleaner, which keeps the newest record of each key in a compacted log.
//!
//! A pass works as in Apache Kafka:
//!
//! 1. The dirty part is flushed and read to build the offset map. If the map fills up, the pass covers the log only up to
//!    there, and the next pass continues, whatever the dirty ratio is by then.
//! 2. All segments up to there are rewritten without superseded records (see [`batch_filter`]), and small ones are
//!    merged. Older segments come first, so a tombstone is never removed before the records that it deletes.
//! 3. Each new segment replaces the old ones atomically (see [`crate::log`]'s `replacement`).
//!
//! The active segment, uncommitted records and open transactions are never cleaned. Retention leaves the log alone
//! during a pass. Reads, appends and truncation do not wait for it: a pass stops if its segments change. It also stops at
//! a corrupt batch, before that segment is replaced.

mod batch_filter;
mod offset_map;
mod pace;
mod transactions;

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use env::{Env, File};
use model::Offset;
use records::{BatchError, BatchHeader, DECOMPRESSED_BYTES_MAX, RecordStream};

use self::batch_filter::{BatchFilter, Retained};
use self::offset_map::{GROUP_SIZE, OffsetMap};
pub use self::pace::CleanerPace;
use self::pace::Throttler;
use self::transactions::CleanedTransactions;
use crate::access::{LogAccess, attempt, flush};
use crate::batch_scanner::{BatchScanner, Scanned};
use crate::config::LogConfig;
use crate::error::{ReadError, StorageError};
use crate::leader_epochs::LeaderEpochs;
use crate::log::{
    CleaningRound, SourceSegment, commit_cleaned, drop_cleaned, finish_committed, unlist_segments,
};
use crate::segment::{AppendedBatch, LogLocation, Segment};

/// How much is written at once.
const WRITE_BYTES: usize = 256 * 1024;

/// The resource limits of the log cleaner.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct CleanerConfig {
    /// `log.cleaner.dedupe.buffer.size`: memory for keys, 24 bytes each.
    pub key_bytes_max: u64,
    /// `log.cleaner.io.max.bytes.per.second`, read and written.
    pub io_bytes_per_second_max: f64,
}

impl Default for CleanerConfig {
    /// Kafka's defaults.
    fn default() -> Self {
        Self { key_bytes_max: 128 << 20, io_bytes_per_second_max: f64::MAX }
    }
}

/// Runs one cleaning pass. Returns whether the first dirty offset advanced; it does not if the log changed meanwhile. If
/// the future is dropped, the log may have to be reopened before it is cleaned again.
///
/// All replicas have the records before `replicated_end`. Later tombstones and markers are retained, however old they are.
///
/// # Errors
/// [`ReadError::Corrupt`] if a batch is corrupt, or decompresses to more than [`records::DECOMPRESSED_BYTES_MAX`]. After
/// any error, including [`ReadError::OutOfMemory`], the log is unchanged, unless it has [failed](crate::Log::failure).
pub async fn clean<E: Env>(
    env: &E,
    log: &impl LogAccess<E>,
    config: &CleanerConfig,
    replicated_end: Offset,
) -> Result<bool, ReadError> {
    let pace = CleanerPace::new(config.io_bytes_per_second_max);
    clean_at_pace(env, log, config.key_bytes_max, pace, replicated_end).await
}

/// Like [`clean`], at a rate that the caller can change during the pass.
pub async fn clean_at_pace<E: Env>(
    env: &E,
    log: &impl LogAccess<E>,
    key_bytes_max: u64,
    pace: Arc<CleanerPace>,
    replicated_end: Offset,
) -> Result<bool, ReadError> {
    let locks = log.with(|log| log.file_locks());
    let _rewriting = locks.rewriting.lock().await;
    let now = env.wall_clock();
    let Some(mut round) = attempt(log, |log, pages| log.begin_cleaning(now, pages)).await? else {
        return Ok(false);
    };
    flush(log, round.committed_end).await?;
    let mut throttler = Throttler::new(env, pace);
    let Some((keys, keys_end)) = build_offset_map(log, &round, key_bytes_max, &mut throttler).await? else {
        return Ok(false);
    };
    let last_batches = std::mem::take(&mut round.last_batches);
    let mut filter = BatchFilter {
        keys: &keys,
        keys_end,
        transactions: CleanedTransactions::new(&round.aborted, round.segments[0].base),
        last_batches: &last_batches,
        now,
        replicated_end,
        delete_retention_ms: round.config.delete_retention_ms,
        buffer_bytes_max: round.config.memory.buffer_bytes_max,
    };
    let count = round.segments.partition_point(|segment| segment.base < keys_end);
    let segments = std::mem::take(&mut round.segments);
    for sources in groups(&segments[..count], &round.config) {
        match clean_group(log, &round, sources, &mut filter, &mut throttler).await? {
            Some(generation) => round.generation = generation,
            None => return Ok(false),
        }
    }
    log.with(|log| log.mark_cleaned(keys_end, round.end, round.generation));
    Ok(true)
}

/// Builds the offset map of the dirty part. Also returns the offset up to which the map is complete.
async fn build_offset_map<E: Env>(
    log: &impl LogAccess<E>,
    round: &CleaningRound<E>,
    key_bytes_max: u64,
    throttler: &mut Throttler<E>,
) -> Result<Option<(OffsetMap, Offset)>, ReadError> {
    let offset_count = (round.end.0 - round.first_dirty.0).unsigned_abs();
    let seeds = [round.env.random_u64(), round.env.random_u64()];
    let mut keys = OffsetMap::new(offset_count, key_bytes_max, seeds);
    let clean_count = round.segments.partition_point(|source| source.end <= round.first_dirty);
    let dirty = &round.segments[clean_count..];
    let mut transactions = CleanedTransactions::new(&round.aborted, dirty[0].base);
    let mut group = Vec::with_capacity(GROUP_SIZE);
    for source in dirty {
        let Some(file) = log.with(|log| log.source(source.base, round.generation))? else { return Ok(None) };
        let mut batches = SourceBatches::new(round, source, &*file);
        while let Some((batch, body)) = batches.next(throttler).await? {
            if batch.attributes.is_control() {
                transactions.on_control_batch(&batch, &body);
                continue;
            }
            if transactions.on_data_batch(&batch) {
                continue;
            }
            let mut read_bytes = 0_usize;
            let mapped =
                RecordStream::new(&batch, &body, round.config.memory.buffer_bytes_max).and_then(|records| {
                    records.visit(|record| {
                        read_bytes += record.key.map_or(0, <[u8]>::len) + record.value.map_or(0, <[u8]>::len);
                        if group.len() == GROUP_SIZE {
                            keys.put_all(&group)?;
                            group.clear();
                        }
                        let key = record.key.filter(|_| record.offset >= round.first_dirty);
                        group.extend(key.map(|key| keys.entry(key, record.offset)));
                        Ok(())
                    })
                });
            if let Err(end) =
                mapped.map_err(|error| batches.unreadable(error))?.and_then(|()| keys.put_all(&group))
            {
                return Ok(Some((keys, end)));
            }
            group.clear();
            throttler.throttle(read_bytes.saturating_sub(body.len())).await;
        }
    }
    Ok(Some((keys, round.end)))
}

/// Groups the segments that are merged into one.
fn groups<'a>(
    mut segments: &'a [SourceSegment],
    config: &LogConfig,
) -> impl Iterator<Item = &'a [SourceSegment]> {
    std::iter::from_fn(move || {
        let first = segments.first()?;
        let mut size_bytes = 0;
        let mut index_bytes = 0;
        let fitting = segments.iter().take_while(|segment| {
            size_bytes += segment.size_bytes;
            index_bytes += segment.index_bytes;
            size_bytes <= u64::from(config.segment_bytes)
                && index_bytes <= u64::from(config.segment_index_bytes)
                && i32::try_from(segment.end.0 - first.base.0).is_ok()
        });
        let (group, rest) = segments.split_at(fitting.count().max(1));
        segments = rest;
        Some(group)
    })
}

/// Cleans a group of segments into one. Returns the log's new generation, or `None` if the log changed meanwhile.
async fn clean_group<E: Env>(
    log: &impl LogAccess<E>,
    round: &CleaningRound<E>,
    sources: &[SourceSegment],
    filter: &mut BatchFilter<'_>,
    throttler: &mut Throttler<E>,
) -> Result<Option<u64>, ReadError> {
    let base = sources[0].base;
    let created = log.with(|log| log.create_cleaned(base)).map_err(non_fatal)?;
    let Some((location, mut cleaned)) = created else { return Ok(None) };
    let written = write_cleaned(log, round, sources, filter, (&location, &mut cleaned), throttler).await;
    let dir = &round.location.dir;
    let locks = log.with(|log| log.file_locks());
    // The swap would restart a derivation.
    let _deriving = locks.deriving.lock().await;
    swap_in(log, (&round.env, dir), (sources, round.generation), (&location, cleaned), written).await
}

/// Replaces `sources` by a rewritten segment, and returns the log's new generation. If the sources have changed since
/// `generation`, or the rewrite did not complete, the new segment is discarded.
pub(crate) async fn swap_in<E: Env, X: From<ReadError>>(
    log: &impl LogAccess<E>,
    (env, dir): (&E, &Path),
    (sources, generation): (&[SourceSegment], u64),
    (location, segment): (&LogLocation<E>, Segment),
    written: Result<bool, X>,
) -> Result<Option<u64>, X> {
    let base = segment.base;
    let locks = log.with(|log| log.file_locks());
    let _guard = locks.io.lock().await;
    // Retiring the log waits for this lock, so the directory still belongs to this log.
    let is_same = log.with(|log| log.has_sources(sources, generation));
    let replaced = match written {
        Ok(true) if is_same => match replace(log, (env, dir), sources, location, segment).await {
            Ok(generation) => Ok(Some(generation)),
            Err(error) => Err(error.into()),
        },
        written => written.map(|_| None),
    };
    location.files.close_log(location.log);
    if !matches!(replaced, Ok(Some(_)))
        && is_same
        && let Err(error) = drop_cleaned(env, dir, base).await
    {
        tracing::warn!(%error, "failed to remove an unused .cleaned segment; retrying at the next cleaning");
    }
    replaced
}

/// Writes and fsyncs the retained batches of `sources`. Returns false if the log changed meanwhile.
async fn write_cleaned<E: Env>(
    log: &impl LogAccess<E>,
    round: &CleaningRound<E>,
    sources: &[SourceSegment],
    filter: &mut BatchFilter<'_>,
    (location, cleaned): (&LogLocation<E>, &mut Segment),
    throttler: &mut Throttler<E>,
) -> Result<bool, ReadError> {
    let mut output = Output::default();
    let mut modified = None;
    for (index, source) in sources.iter().enumerate() {
        let Some(file) = log.with(|log| log.source(source.base, round.generation))? else { return Ok(false) };
        modified = modified.max(file.modified().ok());
        let mut batches = SourceBatches::new(round, source, &*file);
        while let Some((batch, body)) = batches.next(throttler).await? {
            let is_last = index + 1 == sources.len() && batches.is_at_end();
            let filtered = filter.filter(&batch, &body, is_last);
            let (kept, aborted) = filtered.map_err(|error| batches.unreadable(error))?;
            match kept {
                Retained::Nothing => {}
                Retained::All => output.push(&batch, &[&batch.to_bytes(), &body]),
                Retained::Rewritten(bytes) => {
                    let header = BatchHeader::parse(&bytes).expect("a batch that was built");
                    output.push(&header, &[&bytes]);
                }
            }
            if let Some(aborted) = aborted {
                cleaned.transactions.push(aborted);
            }
            if output.bytes.len() >= WRITE_BYTES {
                output.write(round, location, cleaned, throttler).await?;
            }
        }
    }
    output.write(round, location, cleaned, throttler).await?;
    cleaned.seal(location).map_err(non_fatal)?;
    // It is the age of records without timestamps. Where it cannot be set, they are retained for longer.
    if let Some(modified) = modified {
        let _ = cleaned.log_file(location)?.set_modified(modified);
    }
    for (path, file) in cleaned.files_to_sync(location, false)? {
        file.sync().await.map_err(StorageError::of("fsync", &path))?;
    }
    Ok(true)
}

/// Replaces `sources` by a cleaned segment, and returns the log's new generation. The caller holds the log's I/O lock.
async fn replace<E: Env>(
    log: &impl LogAccess<E>,
    (env, dir): (&E, &Path),
    sources: &[SourceSegment],
    location: &LogLocation<E>,
    cleaned: Segment,
) -> Result<u64, ReadError> {
    let base = cleaned.base;
    let merged = base.plus(1)..sources[sources.len() - 1].end;
    unlist_segments(log, |listed| merged.contains(&listed)).await?;
    commit_cleaned(env, dir, base).await.map_err(|error| log.with(|log| log.handle_error(error)))?;
    let (old, generation) = log.with(|log| {
        log.replace_segments(sources, location.log, cleaned);
        (log.replaced_files(sources), log.generation)
    });
    let renamed = finish_committed(env, dir, base, old).await;
    log.with(|log| log.finish_swap(base, renamed))?;
    Ok(generation)
}

/// Marks an error as non-fatal, because its file is not part of the log yet.
fn non_fatal(error: StorageError) -> StorageError {
    StorageError { is_log_usable: true, ..error }
}

/// The write buffer of a cleaned segment.
#[derive(Default)]
struct Output {
    bytes: Vec<u8>,
    batches: Vec<AppendedBatch>,
}

impl Output {
    fn push(&mut self, header: &BatchHeader, parts: &[&[u8]]) {
        self.batches.push(AppendedBatch::of(header));
        parts.iter().for_each(|part| self.bytes.extend_from_slice(part));
    }

    async fn write<E: Env>(
        &mut self,
        round: &CleaningRound<E>,
        location: &LogLocation<E>,
        cleaned: &mut Segment,
        throttler: &mut Throttler<E>,
    ) -> Result<(), ReadError> {
        if self.batches.is_empty() {
            return Ok(());
        }
        let buffers = &mut [std::io::IoSlice::new(&self.bytes)];
        cleaned.append(location, &round.config, &self.batches, buffers).map_err(non_fatal)?;
        round.env.settle().await;
        throttler.throttle(self.bytes.len()).await;
        self.bytes.clear();
        self.batches.clear();
        Ok(())
    }
}

/// Yields the verified batches of a segment.
struct SourceBatches<'a, F> {
    scanner: BatchScanner<'a, F>,
    path: PathBuf,
    base: Offset,
    /// The offsets that the remaining batches may have.
    offsets: Range<Offset>,
    epochs: &'a LeaderEpochs,
    /// Where the last batch starts, and where it ends.
    last: (u64, u64),
    size_bytes: u64,
}

impl<'a, F: File> SourceBatches<'a, F> {
    fn new<E: Env>(round: &'a CleaningRound<E>, source: &SourceSegment, file: &'a F) -> Self {
        Self {
            scanner: BatchScanner::new(file, 0, source.size_bytes, Some(Offset(0))),
            path: round.location.path(source.base, "log"),
            base: source.base,
            offsets: source.base..source.end,
            epochs: &round.epochs,
            last: (0, 0),
            size_bytes: source.size_bytes,
        }
    }

    async fn next<E: Env>(
        &mut self,
        throttler: &mut Throttler<E>,
    ) -> Result<Option<(BatchHeader, Bytes)>, ReadError> {
        match self.scanner.next().await.map_err(StorageError::of("read", &self.path))? {
            Scanned::Batch { header, body } => {
                self.last = (self.last.1, self.last.1 + header.size_bytes() as u64);
                // The CRC covers neither of these, and a wrong offset would make an old record replace a newer one.
                if !self.offsets.contains(&header.base_offset) || header.next_offset() > self.offsets.end {
                    let base = header.base_offset;
                    let next = self.offsets.start;
                    return Err(
                        self.corrupt(format!("a batch has base offset {base} where offset {next} is next"))
                    );
                }
                self.epochs.verify(&header).map_err(|reason| self.corrupt(reason))?;
                self.offsets.start = header.next_offset();
                throttler.throttle(header.size_bytes()).await;
                Ok(Some((header, body)))
            }
            Scanned::Torn { reason } => {
                self.last.0 = self.last.1;
                Err(self.corrupt(reason))
            }
            Scanned::End => Ok(None),
        }
    }

    /// Whether the last batch was the last one of the segment.
    fn is_at_end(&self) -> bool {
        self.last.1 == self.size_bytes
    }

    /// The error for the last batch, whose records cannot be read.
    fn unreadable(&self, error: BatchError) -> ReadError {
        match error {
            BatchError::TooLarge { limit_bytes, .. } if limit_bytes < DECOMPRESSED_BYTES_MAX => {
                ReadError::OutOfMemory { path: self.path.clone(), position: self.last.0, limit_bytes }
            }
            error => self.corrupt(error),
        }
    }

    fn corrupt(&self, reason: impl ToString) -> ReadError {
        let path = self.path.clone();
        let reason = reason.to_string();
        ReadError::Corrupt { path, segment: self.base, position: self.last.0, reason }
    }
}
