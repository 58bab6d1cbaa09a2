//! Lookups by timestamp. The indexes give the start under the log's lock; the batches are scanned without it, once.

use std::sync::Arc;

use env::{Env, FileOf};
use model::{Offset, TimestampMs};

use crate::access::{LogAccess, attempt};
use crate::batch_scanner::{BatchScanner, Scanned};
use crate::error::{ReadError, StorageError, TimestampedOffset};
use crate::large_records::first_record;
use crate::log::{FoundBatch, SearchRange};

/// Finds the first record with this timestamp or a later one. The caller discards a result that its client may not see.
pub async fn offset_for_timestamp<E: Env>(
    log: &impl LogAccess<E>,
    timestamp: TimestampMs,
) -> Result<Option<TimestampedOffset>, ReadError> {
    let mut from = Offset(0);
    loop {
        let range = attempt(log, |log, pages| log.find_timestamp(timestamp, from, pages)).await?;
        let Some(range) = range else { return Ok(None) };
        let found = search(log, &range, timestamp).await;

        if log.with(|log| log.generation) != range.generation {
            // The search may have read bytes that were truncated or replaced, so it starts over.
            from = Offset(0);
        } else if matches!(found, Ok(None)) && range.end_offset > from {
            from = range.end_offset;
        } else {
            return found;
        }
    }
}

async fn search<E: Env>(
    log: &impl LogAccess<E>,
    SearchRange { first, end, .. }: &SearchRange<FileOf<E>>,
    timestamp: TimestampMs,
) -> Result<Option<TimestampedOffset>, ReadError> {
    let mut batches = BatchScanner::new(&*first.file, first.position, *end, None);
    let mut position = first.position;
    loop {
        let header = match batches.next().await.map_err(StorageError::during("read", &first.path))? {
            Scanned::Batch { header, .. } => header,
            Scanned::End => return Ok(None),
            Scanned::Torn { reason } => {
                return Err(ReadError::Corrupt {
                    path: first.path.clone(),
                    segment: first.segment,
                    position,
                    reason,
                });
            }
        };

        if header.max_timestamp >= timestamp || header.has_unset_max_timestamp() {
            let batch = FoundBatch {
                file: Arc::clone(&first.file),
                path: first.path.clone(),
                position,
                header,
                ..*first
            };
            // No record matches if the header's timestamp is later than theirs, or if the log starts after them.
            let is_match = |record_time, offset| record_time >= timestamp && offset >= first.log_start_offset;
            let record = first_record(log, &batch, is_match).await?;
            if record.is_some() {
                return Ok(record);
            }
        }
        position += header.size_bytes() as u64;
    }
}

/// The first record that has the largest timestamp of the log.
pub async fn max_timestamp_offset<E: Env>(
    log: &impl LogAccess<E>,
) -> Result<Option<TimestampedOffset>, ReadError> {
    match attempt(log, |log, pages| log.find_max_timestamp(pages)).await? {
        Some(batch) => {
            first_record(log, &batch, |timestamp, _| timestamp == batch.header.indexed_timestamp()).await
        }
        None => Ok(None),
    }
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use env::machine::Machine;
    use model::LeaderEpoch;
    use parking_lot::Mutex;
    use records::BatchBuilder;

    use super::*;
    use crate::{FileCache, LogConfig, OpenLog, ProducedBatch};

    /// Appends `count` batches of one timestamp and a later one, reopens the log, and finds the later one.
    async fn find_last(env: Machine, dir: PathBuf, segment_bytes: u32, count: i64) -> Option<Offset> {
        let config = Arc::new(LogConfig { segment_bytes, ..LogConfig::default() });
        let open = |recovery_point| {
            OpenLog {
                env: env.clone(),
                files: FileCache::new(&env, 8),
                dir: dir.clone(),
                config: Arc::clone(&config),
                is_clean: true,
                recovery_point,
                log_start_offset: Offset(0),
                high_watermark: Offset(0),
                first_dirty_offset: Offset(0),
            }
            .open()
        };

        let log = Mutex::new(open(Offset(0)).await.unwrap());
        let value = vec![7; segment_bytes.min(48 << 10) as usize * 2 / 3];
        for timestamp in (0..=count).map(|index| TimestampMs(1 + index / count)) {
            let mut builder = BatchBuilder::new();
            builder.push(timestamp, None, Some(&value), &[]);
            let batch = ProducedBatch::validate(&builder.build(), 9, &config, timestamp).unwrap();
            crate::append_as_leader(&log, &batch, || Some(LeaderEpoch(0))).await.unwrap();
            // One flush of all segments would exceed the usual limit of 1,024 open files.
            crate::flush_all(&log).await.unwrap();
        }

        let recovery_point = log.into_inner().close().await.unwrap().recovery_point;
        let log = Mutex::new(open(recovery_point).await.unwrap());
        offset_for_timestamp(&log, TimestampMs(2)).await.unwrap().map(|record| record.offset)
    }

    /// On tmpfs, and outside Linux, no read is known to be cached.
    /// The time index has no entry between batches of one timestamp.
    #[test]
    fn a_lookup_passes_any_number_of_uncached_batches_and_segments() {
        let one_large_segment = (1 << 30, 700);
        let many_small_segments = (1 << 10, 1200);
        for (segment_bytes, count) in [one_large_segment, many_small_segments] {
            let parent = if cfg!(target_os = "linux") { "/dev/shm".into() } else { std::env::temp_dir() };
            let dir = tempfile::tempdir_in(parent).unwrap();
            let path = dir.path().join("t-0");
            let found = env::machine::run(1, |env| find_last(env, path, segment_bytes, count)).unwrap();
            assert_eq!(found, Some(Offset(count)));
        }
    }
}
