//! Replaces the segments whose files are lost while their log is open.
//!
//! A deleted file can be read for as long as it is in the file cache, so its batches are copied from there. Otherwise the
//! segment gets a [placeholder](super::missing). Either way, the new segment is swapped in like a cleaned one.

use std::collections::BTreeSet;
use std::io::IoSlice;

use env::{Disk, Env, File};
use model::Offset;

use super::missing::PLACEHOLDER;
use super::{Completion, Log, SourceSegment};
use crate::access::{LogAccess, flush_all};
use crate::config::LogConfig;
use crate::error::{ReadError, StorageError, is_media_error};
use crate::log_location::LogLocation;
use crate::segment::{AppendedBatch, Segment};
use crate::segment_swap::SegmentSwap;
use crate::verification::{IntactBatches, UnverifiedBatches};

/// How much of a corrupt segment is copied at once.
const COPY_BYTES: u64 = 64 << 10;

/// A sealed segment that lacks a file.
struct LostSegment<E: Env> {
    source: SourceSegment,
    generation: u64,
    /// The batches, if the log file is still open or only an index is lost.
    batches: Option<UnverifiedBatches<E>>,
}

/// The base offsets of the segments that lack a file. They need a [repair](crate::repair_segment).
pub async fn segments_without_files<E: Env>(log: &impl LogAccess<E>) -> Result<Vec<Offset>, StorageError> {
    // No file is renamed or removed meanwhile.
    let locks = log.with(|log| log.file_locks());
    let _guard = locks.io.lock().await;
    let mut expected = log.with(|log| log.expected_files());
    if expected.is_empty() {
        return Ok(Vec::new());
    }

    let env = log.with(|log| log.env.clone());
    let dir = log.with(|log| log.dir().to_owned());
    let entries = env.disk().list(&dir).await.map_err(StorageError::during("list", &dir))?;
    let names: BTreeSet<String> = entries.into_iter().map(|entry| entry.name).collect();

    expected.retain(|(base, suffix)| !names.contains(&format!("{:020}.{suffix}", base.0)));
    expected.dedup_by_key(|(base, _)| *base);
    Ok(expected.into_iter().map(|(base, _)| base).collect())
}

/// Gives every segment its files again, and returns whether any lacked one. The caller holds the log's rewriting lock.
pub(crate) async fn replace_lost_files<E: Env>(log: &impl LogAccess<E>) -> Result<bool, ReadError> {
    let bases = segments_without_files(log).await?;
    if bases.is_empty() {
        return Ok(false);
    }

    // The newest first: its records are the least likely to have a copy elsewhere.
    for base in bases.into_iter().rev() {
        if let Some(lost) = log.with(|log| log.seal_lost(base))? {
            lost.replace(log).await?;
        }
    }

    // Recovery would take an unflushed placeholder for a torn write.
    flush_all(log).await?;
    Ok(true)
}

impl<E: Env> Log<E> {
    /// The base offsets and suffixes of the files that must exist.
    fn expected_files(&self) -> Vec<(Offset, &'static str)> {
        if !self.is_created || self.check_mutable().is_err() {
            return Vec::new();
        }
        let files = self.segments.iter().flat_map(|segment| {
            segment.stored_sizes().into_iter().map(|(kind, _)| (segment.base, kind.suffix()))
        });
        files.collect()
    }

    /// Ends the appends to a segment that lacks a file. `None` if it need not or cannot be replaced now.
    fn seal_lost(&mut self, base: Offset) -> Result<Option<LostSegment<E>>, ReadError> {
        let index = self.segment_index(base);
        if !self.may_repair() || self.segments[index].base != base {
            return Ok(None);
        }

        let size_bytes = self.segments[index].size_bytes;
        let end = self.segment_end(index);
        if end == base {
            // The segment has no records, so new empty files replace it.
            self.segments[index] = Segment::create(&self.location, base)?;
            self.unsynced.dir = true;
            return Ok(None);
        }

        // Take the open file before the roll, whose new files could evict it from the cache.
        let batches = match self.unverified(index, 0..size_bytes) {
            Ok(batches) => Some(batches),
            Err(error) if error.lost_segment().is_some() => None,
            Err(error) => return Err(error.into()),
        };
        if self.is_active(index) {
            self.active_mut().abandon_files();
            self.roll()?;
        }

        if batches.is_some() {
            tracing::error!(dir = %self.location.dir.display(), segment = base.0,
                "a file of a segment is lost, but its records can still be read; writing the segment again");
        } else {
            self.report_lost(&(base..end));
        }
        let source = SourceSegment { base, end, size_bytes, index_bytes: 0 };
        Ok(Some(LostSegment { source, generation: self.generation, batches }))
    }
}

impl<E: Env> LostSegment<E> {
    async fn replace(&self, log: &impl LogAccess<E>) -> Result<(), ReadError> {
        let Some((location, mut segment)) = log.with(|log| log.create_cleaned(self.source.base))? else {
            return Ok(());
        };
        let env = log.with(|log| log.env.clone());
        let config = log.with(|log| log.config.clone());

        let written = self.write(&env, &config, &location, &mut segment).await;
        let swap = SegmentSwap {
            env: &env,
            sources: std::slice::from_ref(&self.source),
            generation: self.generation,
            location: &location,
        };
        swap.run(log, segment, written.map(|()| Completion::Finished)).await?;
        Ok(())
    }

    /// Writes the batches that can be read, and a placeholder for the others.
    async fn write(
        &self,
        env: &E,
        config: &LogConfig,
        location: &LogLocation<E>,
        segment: &mut Segment,
    ) -> Result<(), ReadError> {
        if let Some(batches) = &self.batches {
            copy_intact_batches(env, config, batches, location, segment).await?;
        }
        segment.seal(location)?;

        match &self.batches {
            Some(batches) => copy_unverified_rest(env, batches, location, segment).await?,
            None if self.source.size_bytes == 0 => {}
            None => segment.append_unverified(location, PLACEHOLDER)?,
        }

        segment.transactions.distrust();
        Ok(segment.sync_files(location).await?)
    }
}

/// Copies the batches up to the first corrupt one.
async fn copy_intact_batches<E: Env>(
    env: &E,
    config: &LogConfig,
    batches: &UnverifiedBatches<E>,
    location: &LogLocation<E>,
    segment: &mut Segment,
) -> Result<(), ReadError> {
    let mut batches = IntactBatches::new(batches).await?;
    loop {
        let (header, body) = match batches.next().await {
            Ok(Some(batch)) => batch,
            Ok(None) | Err(ReadError::Corrupt { .. }) => return Ok(()),
            Err(error) => return Err(error),
        };

        let head = header.to_bytes();
        let buffers = &mut [IoSlice::new(&head), IoSlice::new(&body)];
        segment.append(location, config, &[AppendedBatch::from_header(&header)], buffers)?;
        env.settle().await;
    }
}

/// Copies what follows a corrupt batch unchanged, so that the repair can salvage it.
async fn copy_unverified_rest<E: Env>(
    env: &E,
    batches: &UnverifiedBatches<E>,
    location: &LogLocation<E>,
    segment: &mut Segment,
) -> Result<(), StorageError> {
    for position in (segment.size_bytes..batches.size_bytes).step_by(COPY_BYTES as usize) {
        let size_bytes = COPY_BYTES.min(batches.size_bytes - position) as usize;
        let bytes = match batches.file.read_at(position, size_bytes).await {
            Ok(bytes) if !bytes.is_empty() => bytes,
            Err(error) if !is_media_error(&error) => {
                return Err(StorageError::new("read", &batches.path, error));
            }
            _ => PLACEHOLDER.into(),
        };
        segment.append_unverified(location, &bytes)?;
        env.settle().await;
    }
    Ok(())
}
