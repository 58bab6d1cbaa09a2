//! The log cleaner: of the records of a compacted log it keeps the newest of each key.
//!
//! A pass over a log goes as in Apache Kafka:
//!
//! 1. What was written since the last pass is flushed, and read, to learn where the newest record of each key is. When that
//!    is more than the map has room for, the pass ends there, and another one goes on behind it.
//! 2. All segments up to there are written anew without what has a newer record (see [`batch_filter`]), several small ones
//!    as one. Older segments come first: a tombstone never goes before what it deletes.
//! 3. Each new segment takes the place of the old ones as a whole (see [`crate::log`]'s `replacement`).
//!
//! The active segment, and what is not committed or belongs to an open transaction, is never touched. A log that is read,
//! written, truncated or removed meanwhile knows nothing of it: what has changed under a pass ends it. So does a damaged
//! batch, before anything of its segment is replaced.

mod batch_filter;
mod offset_map;
mod transactions;

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::Duration;

use bytes::Bytes;
use env::{Env, File};
use model::{Instant, Offset};
use records::{BatchHeader, PAUSE_BYTES, RecordViews};

use self::batch_filter::{BatchFilter, Kept, ascending, decompressed};
use self::offset_map::OffsetMap;
use self::transactions::PassedTransactions;
use crate::access::{LogAccess, attempt, flush};
use crate::batch_scanner::{BatchScanner, Scanned};
use crate::config::LogConfig;
use crate::error::{ReadError, StorageError};
use crate::leader_epochs::LeaderEpochs;
use crate::log::{CleaningRound, SourceSegment, commit_cleaned, drop_cleaned, finish_committed};
use crate::segment::{AppendedBatch, Place, Segment};

/// How much is written at once.
const WRITE_BYTES: usize = 256 * 1024;

/// What the log cleaner may use.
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

/// Makes one pass over a log. Whether more of it is clean than before; not if it has changed meanwhile. A call that is not
/// waited for to its end may leave a log that must be opened again before it is cleaned again.
///
/// # Errors
/// [`ReadError::Corrupt`] for a log that cannot be cleaned: a batch is damaged, or decompresses to more than
/// [`records::DECOMPRESSED_BYTES_MAX`]. It is as it was, and so it is after other errors, unless it
/// [failed](crate::Log::failure).
pub async fn clean<E: Env>(
    env: &E,
    log: &impl LogAccess<E>,
    config: &CleanerConfig,
) -> Result<bool, ReadError> {
    let gate = log.with(|log| log.file_gate());
    let _rewriting = gate.rewriting.lock().await;
    let now = env.wall_clock();
    let Some(mut round) = attempt(log, |log, pages| log.begin_cleaning(now, pages)).await? else {
        return Ok(false);
    };
    flush(log, round.committed_end).await?;
    let mut pace = Pace::new(env, config);
    let Some((keys, keys_end)) = map_keys(log, &round, config, &mut pace).await? else { return Ok(false) };
    let last_batches = std::mem::take(&mut round.last_batches);
    let mut filter = BatchFilter {
        keys: &keys,
        keys_end,
        transactions: PassedTransactions::new(&round.aborted, round.segments[0].base),
        last_batches: &last_batches,
        now,
        delete_retention_ms: round.config.delete_retention_ms,
    };
    let count = round.segments.partition_point(|segment| segment.base < keys_end);
    let segments = std::mem::take(&mut round.segments);
    for sources in groups(&segments[..count], &round.config) {
        match clean_group(log, &round, sources, &mut filter, &mut pace).await? {
            Some(generation) => round.generation = generation,
            None => return Ok(false),
        }
    }
    log.with(|log| log.note_cleaned(keys_end, round.generation));
    Ok(true)
}

/// Where the newest records of keys are in the dirty part of a log, and up to where that is known.
async fn map_keys<E: Env>(
    log: &impl LogAccess<E>,
    round: &CleaningRound<E>,
    config: &CleanerConfig,
    pace: &mut Pace<E>,
) -> Result<Option<(OffsetMap, Offset)>, ReadError> {
    let offset_count = (round.end.0 - round.first_dirty.0).unsigned_abs();
    let seeds = [round.env.random_u64(), round.env.random_u64()];
    let mut keys = OffsetMap::new(offset_count, config.key_bytes_max, seeds);
    let clean_count = round.segments.partition_point(|source| source.end <= round.first_dirty);
    let dirty = &round.segments[clean_count..];
    let mut transactions = PassedTransactions::new(&round.aborted, dirty[0].base);
    for source in dirty {
        let Some(file) = log.with(|log| log.source(source.base, round.generation))? else { return Ok(None) };
        let mut batches = SourceBatches::new(round, source, &*file);
        while let Some((batch, body)) = batches.next(pace).await? {
            if batch.attributes.is_control() {
                transactions.pass_marker(&batch, &body);
                continue;
            }
            if transactions.pass_records(&batch) {
                continue;
            }
            let records = decompressed(&batch, &body).map_err(|error| batches.corrupt(error))?;
            pace.spend(records.len() - body.len().min(records.len())).await;
            for record in RecordViews::new(&batch, &records).map(ascending(&batch)) {
                let record = record.map_err(|error| batches.corrupt(error))?;
                if let Some(key) = record.key.filter(|_| record.offset >= round.first_dirty)
                    && !keys.put(key, record.offset)
                {
                    return Ok(Some((keys, record.offset)));
                }
            }
        }
    }
    Ok(Some((keys, round.end)))
}

/// Segments that are to become one each.
fn groups<'a>(
    mut segments: &'a [SourceSegment],
    config: &LogConfig,
) -> impl Iterator<Item = &'a [SourceSegment]> {
    std::iter::from_fn(move || {
        let first = segments.first()?;
        let (mut size_bytes, mut index_bytes) = (0, 0);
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

/// Makes one segment of several. The log's generation after that, unless it has changed meanwhile.
async fn clean_group<E: Env>(
    log: &impl LogAccess<E>,
    round: &CleaningRound<E>,
    sources: &[SourceSegment],
    filter: &mut BatchFilter<'_>,
    pace: &mut Pace<E>,
) -> Result<Option<u64>, ReadError> {
    let base = sources[0].base;
    let created = log.with(|log| log.create_cleaned(base)).map_err(harmless)?;
    let Some((place, mut cleaned)) = created else { return Ok(None) };
    let written = write_cleaned(log, round, sources, filter, (&place, &mut cleaned), pace).await;
    let dir = &round.place.dir;
    take_in(log, (&round.env, dir), (sources, round.generation), (&place, cleaned), written).await
}

/// Puts a segment that was written anew in the place of its sources, if they are as they were in this generation; else, or
/// where there is nothing to put, its files go. The log's generation after that.
pub(crate) async fn take_in<E: Env, X: From<ReadError>>(
    log: &impl LogAccess<E>,
    (env, dir): (&E, &Path),
    (sources, generation): (&[SourceSegment], u64),
    (place, segment): (&Place<E>, Segment),
    written: Result<bool, X>,
) -> Result<Option<u64>, X> {
    let base = segment.base;
    let gate = log.with(|log| log.file_gate());
    let _turn = gate.turn.lock().await;
    // Whoever wants the log to be over waits for its turn: until then its directory is its own.
    let is_same = log.with(|log| log.has_sources(sources, generation));
    let replaced = match written {
        Ok(true) if is_same => match replace(log, (env, dir), sources, place, segment).await {
            Ok(generation) => Ok(Some(generation)),
            Err(error) => Err(error.into()),
        },
        written => written.map(|_| None),
    };
    place.files.close_log(place.log);
    if !matches!(replaced, Ok(Some(_)))
        && is_same
        && let Err(error) = drop_cleaned(env, dir, base).await
    {
        tracing::warn!(%error, "remove a segment that is not used; tried again at the next cleaning");
    }
    replaced
}

/// Writes what stays of the sources, for good. Whether all of them were still there.
async fn write_cleaned<E: Env>(
    log: &impl LogAccess<E>,
    round: &CleaningRound<E>,
    sources: &[SourceSegment],
    filter: &mut BatchFilter<'_>,
    (place, cleaned): (&Place<E>, &mut Segment),
    pace: &mut Pace<E>,
) -> Result<bool, ReadError> {
    let mut output = Output::default();
    for (index, source) in sources.iter().enumerate() {
        let Some(file) = log.with(|log| log.source(source.base, round.generation))? else { return Ok(false) };
        let mut batches = SourceBatches::new(round, source, &*file);
        while let Some((batch, body)) = batches.next(pace).await? {
            let is_last = index + 1 == sources.len() && batches.is_at_end();
            let filtered = filter.filter(&batch, &body, is_last);
            let (kept, aborted) = filtered.map_err(|error| batches.corrupt(error))?;
            match kept {
                Kept::Nothing => {}
                Kept::All => output.push(&batch, &[&batch.to_bytes(), &body]),
                Kept::Less(bytes) => {
                    let header = BatchHeader::parse(&bytes).expect("a batch that was built");
                    output.push(&header, &[&bytes]);
                }
            }
            if let Some(aborted) = aborted {
                cleaned.note_aborted(aborted);
            }
            if output.bytes.len() >= WRITE_BYTES {
                output.write(round, place, cleaned, pace).await?;
            }
        }
    }
    output.write(round, place, cleaned, pace).await?;
    cleaned.seal(place).map_err(harmless)?;
    for (path, file) in cleaned.files_to_sync(place, false)? {
        file.sync().await.map_err(StorageError::of("fsync", &path))?;
    }
    Ok(true)
}

/// Puts a cleaned segment in the place of its sources. The log's generation after that. The caller has the turn.
async fn replace<E: Env>(
    log: &impl LogAccess<E>,
    (env, dir): (&E, &Path),
    sources: &[SourceSegment],
    place: &Place<E>,
    cleaned: Segment,
) -> Result<u64, ReadError> {
    let base = cleaned.base;
    commit_cleaned(env, dir, base).await.map_err(|error| log.with(|log| log.note_failure(error)))?;
    let (old, generation) = log.with(|log| {
        log.replace_segments(sources, place.log, cleaned);
        (log.replaced_files(sources), log.generation)
    });
    let renamed = finish_committed(env, dir, base, old).await;
    log.with(|log| log.settle_cleaned(base, renamed))?;
    Ok(generation)
}

/// An error of a file that is not the log's yet.
fn harmless(error: StorageError) -> StorageError {
    StorageError { is_log_usable: true, ..error }
}

/// Batches that are to be written.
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
        place: &Place<E>,
        cleaned: &mut Segment,
        pace: &mut Pace<E>,
    ) -> Result<(), ReadError> {
        if self.batches.is_empty() {
            return Ok(());
        }
        let buffers = &mut [std::io::IoSlice::new(&self.bytes)];
        cleaned.append(place, &round.config, &self.batches, buffers).map_err(harmless)?;
        round.env.settle().await;
        pace.spend(self.bytes.len()).await;
        self.bytes.clear();
        self.batches.clear();
        Ok(())
    }
}

/// The batches of a segment, each checked.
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
            path: round.place.path(source.base, "log"),
            base: source.base,
            offsets: source.base..source.end,
            epochs: &round.epochs,
            last: (0, 0),
            size_bytes: source.size_bytes,
        }
    }

    async fn next<E: Env>(&mut self, pace: &mut Pace<E>) -> Result<Option<(BatchHeader, Bytes)>, ReadError> {
        match self.scanner.next().await.map_err(StorageError::of("read", &self.path))? {
            Scanned::Batch { header, body } => {
                self.last = (self.last.1, self.last.1 + header.size_bytes() as u64);
                // The CRC covers neither of these, and a wrong offset would make an old record replace a newer one.
                if !self.offsets.contains(&header.base_offset) || header.next_offset() > self.offsets.end {
                    let (base, next) = (header.base_offset, self.offsets.start);
                    return Err(
                        self.corrupt(format!("a batch has base offset {base} where offset {next} is next"))
                    );
                }
                self.epochs.verify(&header).map_err(|reason| self.corrupt(reason))?;
                self.offsets.start = header.next_offset();
                pace.spend(header.size_bytes()).await;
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

    fn corrupt(&self, reason: impl ToString) -> ReadError {
        let (path, reason) = (self.path.clone(), reason.to_string());
        ReadError::Corrupt { path, segment: self.base, position: self.last.0, reason }
    }
}

/// Keeps to the bytes that the cleaner may read and write in a second, and lets others run in between.
struct Pace<E: Env> {
    env: E,
    bytes_per_second_max: f64,
    started: Instant,
    spent_bytes: u64,
    unpaused_bytes: usize,
}

impl<E: Env> Pace<E> {
    fn new(env: &E, config: &CleanerConfig) -> Self {
        Self {
            env: env.clone(),
            bytes_per_second_max: config.io_bytes_per_second_max,
            started: env.now(),
            spent_bytes: 0,
            unpaused_bytes: 0,
        }
    }

    async fn spend(&mut self, size_bytes: usize) {
        /// However slow it is to be, it goes on within a day.
        const WAIT_SECONDS_MAX: f64 = 86_400.0;
        self.spent_bytes += size_bytes as u64;
        self.unpaused_bytes += size_bytes;
        if self.unpaused_bytes < PAUSE_BYTES {
            return;
        }
        self.unpaused_bytes = 0;
        records::pause().await;
        let seconds = (self.spent_bytes as f64 / self.bytes_per_second_max).min(WAIT_SECONDS_MAX);
        let due = self.started + Duration::from_secs_f64(seconds);
        if due > self.env.now() {
            self.env.sleep_until(due).await;
        }
    }
}
