//! The log cleaner, which keeps the newest record of each key in a compacted log.
//!
//! A pass works as in Apache Kafka:
//!
//! 1. The dirty part is flushed and read to build the offset map. If the map fills up, the pass covers the log only up to
//!    there, and the next pass continues, whatever the dirty ratio is by then.
//! 2. All segments up to there are rewritten without superseded records (see [`batch_filter`]), and small ones are
//!    merged. Older segments come first, so a tombstone is never removed before the records that it deletes.
//! 3. Each new segment replaces the old ones atomically (see [`crate::segment_swap`]).
//!
//! The active segment, uncommitted records and open transactions are never cleaned. Retention leaves the log alone
//! during a pass. Reads, appends and truncation do not wait for it: a pass stops if its segments change. It also stops at
//! a corrupt batch, before that segment is replaced.

mod batch_filter;
mod offset_map;
mod pace;
mod source_batches;
mod transactions;

use std::sync::Arc;

use env::{Env, File};
use model::Offset;
use records::{BatchError, BatchHeader, RecordStream};

use self::batch_filter::{BatchFilter, BatchPlace, Retained};
use self::offset_map::{Entry, GROUP_SIZE, OffsetMap};
pub use self::pace::CleanerPace;
use self::pace::Throttler;
use self::source_batches::SourceBatches;
use self::transactions::CleanedTransactions;
use crate::access::{LogAccess, attempt, flush};
use crate::config::LogConfig;
use crate::error::{ReadError, StorageError};
use crate::log::{CleaningRound, Completion, SourceSegment};
use crate::log_location::LogLocation;
use crate::segment::{AppendedBatch, Segment};
use crate::segment_swap::SegmentSwap;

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
    let Some(MappedKeys { keys, end: keys_end }) =
        build_offset_map(log, &round, key_bytes_max, &mut throttler).await?
    else {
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

/// The newest offset of each key in the dirty part.
struct MappedKeys {
    keys: OffsetMap,
    /// The map is complete up to this offset.
    end: Offset,
}

/// The result of adding the keys of one batch to the offset map.
enum MappedBatch {
    /// All keys were added. The keys and values had this size after decompression.
    Complete { record_bytes: usize },
    /// The map is full from the record at this offset on.
    FullAt(Offset),
}

/// Builds the offset map of the dirty part; `None` if the log changed meanwhile.
async fn build_offset_map<E: Env>(
    log: &impl LogAccess<E>,
    round: &CleaningRound<E>,
    key_bytes_max: u64,
    throttler: &mut Throttler<E>,
) -> Result<Option<MappedKeys>, ReadError> {
    let offset_count = (round.end.0 - round.first_dirty.0).unsigned_abs();
    let seeds = [round.env.random_u64(), round.env.random_u64()];
    let mut keys = OffsetMap::new(offset_count, key_bytes_max, seeds);

    let clean_count = round.segments.partition_point(|source| source.end <= round.first_dirty);
    let dirty = &round.segments[clean_count..];
    let mut transactions = CleanedTransactions::new(&round.aborted, dirty[0].base);
    let mut group = Vec::with_capacity(GROUP_SIZE);

    for source in dirty {
        let Some(file) = log.with(|log| log.source_file(source.base, round.generation))? else {
            return Ok(None);
        };
        let mut batches = SourceBatches::new(round, source, &*file);
        while let Some((batch, body)) = batches.next(throttler).await? {
            if batch.attributes.is_control() {
                transactions.on_control_batch(&batch, &body);
                continue;
            }
            // An aborted record must not supersede a committed one.
            let is_aborted = transactions.on_data_batch(&batch);
            if is_aborted {
                continue;
            }

            let mapped = map_batch(round, &batch, &body, &mut keys, &mut group);
            match mapped.map_err(|error| batches.unreadable(error))? {
                MappedBatch::FullAt(end) => return Ok(Some(MappedKeys { keys, end })),
                MappedBatch::Complete { record_bytes } => {
                    // The stored bytes were counted when they were read. This counts the work of decompressing them.
                    throttler.throttle(record_bytes.saturating_sub(body.len())).await;
                }
            }
        }
    }
    Ok(Some(MappedKeys { keys, end: round.end }))
}

/// Adds the keys of a batch's dirty records to the map. `group` is a buffer that is reused between batches.
fn map_batch<E: Env>(
    round: &CleaningRound<E>,
    batch: &BatchHeader,
    body: &[u8],
    keys: &mut OffsetMap,
    group: &mut Vec<Entry>,
) -> Result<MappedBatch, BatchError> {
    let records = RecordStream::new(batch, body, round.config.memory.buffer_bytes_max)?;
    group.clear();

    let mut record_bytes = 0;
    let visited = records.visit(|record| {
        record_bytes += record.key.map_or(0, <[u8]>::len) + record.value.map_or(0, <[u8]>::len);
        if group.len() == GROUP_SIZE {
            keys.put_all(group)?;
            group.clear();
        }
        if let Some(key) = record.key
            && record.offset >= round.first_dirty
        {
            group.push(keys.entry(key, record.offset));
        }
        Ok(())
    })?;

    match visited.and_then(|()| keys.put_all(group)) {
        Ok(()) => Ok(MappedBatch::Complete { record_bytes }),
        Err(offset) => Ok(MappedBatch::FullAt(offset)),
    }
}

/// Groups the segments that are merged into one.
fn groups<'a>(
    mut segments: &'a [SourceSegment],
    config: &LogConfig,
) -> impl Iterator<Item = &'a [SourceSegment]> {
    std::iter::from_fn(move || {
        if segments.is_empty() {
            return None;
        }

        // A segment that exceeds the limits by itself is a group of its own.
        let (group, rest) = segments.split_at(count_mergeable(segments, config).max(1));
        segments = rest;
        Some(group)
    })
}

/// How many of the first `segments` fit into one, even if none of their records is removed.
fn count_mergeable(segments: &[SourceSegment], config: &LogConfig) -> usize {
    let mut size_bytes = 0;
    let mut index_bytes = 0;
    for (index, segment) in segments.iter().enumerate() {
        size_bytes += segment.size_bytes;
        index_bytes += segment.index_bytes;

        let fits = size_bytes <= u64::from(config.segment_bytes)
            && index_bytes <= u64::from(config.segment_index_bytes)
            && i32::try_from(segment.end.0 - segments[0].base.0).is_ok();
        if !fits {
            return index;
        }
    }
    segments.len()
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
    let created = log.with(|log| log.create_cleaned(base)).map_err(StorageError::non_fatal)?;
    let Some((location, mut cleaned)) = created else { return Ok(None) };
    let written = write_cleaned(log, round, sources, filter, &location, &mut cleaned, throttler).await;

    // Wait for a running derivation, which the swap would restart.
    let locks = log.with(|log| log.file_locks());
    let _deriving = locks.deriving.lock().await;
    let swap = SegmentSwap { env: &round.env, sources, generation: round.generation, location: &location };
    swap.run(log, cleaned, written).await
}

/// Writes and fsyncs the retained batches of `sources`.
async fn write_cleaned<E: Env>(
    log: &impl LogAccess<E>,
    round: &CleaningRound<E>,
    sources: &[SourceSegment],
    filter: &mut BatchFilter<'_>,
    location: &LogLocation<E>,
    cleaned: &mut Segment,
    throttler: &mut Throttler<E>,
) -> Result<Completion, ReadError> {
    let mut output = WriteBuffer::default();
    let mut modified = None;
    for (index, source) in sources.iter().enumerate() {
        let Some(file) = log.with(|log| log.source_file(source.base, round.generation))? else {
            return Ok(Completion::Interrupted);
        };
        modified = modified.max(file.modified().ok());

        let mut batches = SourceBatches::new(round, source, &*file);
        while let Some((batch, body)) = batches.next(throttler).await? {
            let is_last = index + 1 == sources.len() && batches.is_at_end();
            let place = if is_last { BatchPlace::LastInSegment } else { BatchPlace::Inner };
            let filtered = filter.filter(&batch, &body, place).map_err(|error| batches.unreadable(error))?;

            match filtered.retained {
                Retained::Nothing => {}
                Retained::All => output.push(&batch, &[&batch.to_bytes(), &body]),
                Retained::Rewritten(bytes) => {
                    let header = BatchHeader::parse(&bytes).expect("a batch that was built");
                    output.push(&header, &[&bytes]);
                }
            }
            if let Some(aborted) = filtered.index_entry {
                cleaned.transactions.push(aborted);
            }

            if output.bytes.len() >= WRITE_BYTES {
                output.write(round, location, cleaned, throttler).await?;
            }
        }
    }

    output.write(round, location, cleaned, throttler).await?;
    cleaned.seal(location).map_err(StorageError::non_fatal)?;

    // The modification time is the age of records without timestamps. If it cannot be set, they are retained for longer.
    if let Some(modified) = modified {
        let _ = cleaned.log_file(location)?.set_modified(modified);
    }
    cleaned.sync_files(location).await?;
    Ok(Completion::Finished)
}

/// The write buffer of a cleaned segment.
#[derive(Default)]
struct WriteBuffer {
    bytes: Vec<u8>,
    batches: Vec<AppendedBatch>,
}

impl WriteBuffer {
    fn push(&mut self, header: &BatchHeader, parts: &[&[u8]]) {
        self.batches.push(AppendedBatch::from_header(header));
        for part in parts {
            self.bytes.extend_from_slice(part);
        }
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
        cleaned.append(location, &round.config, &self.batches, buffers).map_err(StorageError::non_fatal)?;
        round.env.settle().await;
        throttler.throttle(self.bytes.len()).await;

        self.bytes.clear();
        self.batches.clear();
        Ok(())
    }
}
