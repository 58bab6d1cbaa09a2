//! Flushing and closing a log.
//!
//! A flush starts under the log's lock, which fixes its files and end offset, runs without the lock, and finishes under
//! it. Before it advances the recovery point, it makes durable: the batches, the indexes of inactive segments, the
//! transaction indexes, their directory entries, the leader epochs, and the segment list.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use env::{Disk, Env, File, OpenMode};
use model::{Instant, Offset};

use super::segment_list::{ListState, ListUpdate};
use super::{FileLocks, Log, LogCheckpoint, LogState, Unsynced};
use crate::error::{LogError, StorageError};
use crate::file_cache::FileKind;
use crate::leader_epochs::LeaderEpochs;
use crate::offset_file::FLUSHED_OFFSET;
use crate::segment::NamedFile;

/// A flush in progress.
pub(crate) struct FlushJob<E: Env> {
    env: E,
    files: Vec<NamedFile<E>>,
    snapshots: Vec<PathBuf>,
    epochs: Option<(PathBuf, Bytes)>,
    dirs: Vec<PathBuf>,
    list: Option<ListUpdate<E>>,
    end_offset: Offset,
    /// The log's directory, if it has a [`FLUSHED_OFFSET`] file.
    flushed_offset_dir: Option<PathBuf>,
    active_base: Offset,
    /// Whether it covers the transaction index of the active segment.
    has_aborted: bool,
    generation: u64,
    locks: Arc<FileLocks>,
}

/// The result of a flush.
pub(crate) struct Flushed {
    /// `None` if the flush did not touch the segment list.
    list_state: Option<ListState>,
}

impl<E: Env> Log<E> {
    /// Whether `flush.ms` requires a flush.
    pub fn is_flush_due(&self, now: Instant) -> bool {
        let elapsed_ms = now.saturating_since(self.last_flush).as_millis() as i64;
        self.recovery_point < self.log_end_offset && elapsed_ms >= self.config.flush_ms
    }

    /// Whether the records after the recovery point must be flushed before this replica counts as having them.
    pub fn needs_flush(&self) -> bool {
        self.unflushed_count() >= self.config.flush_messages || self.recovery_point < self.required_flush_end
    }

    /// Whether everything before `end` is durable. False for a failed or retired log, so that the caller's flush returns
    /// the error.
    pub(crate) fn is_flushed(&self, end: Offset) -> bool {
        self.check_mutable().is_ok() && self.recovery_point >= end
    }

    /// How many records a power loss could lose.
    pub fn unflushed_count(&self) -> i64 {
        self.log_end_offset.0 - self.recovery_point.0
    }

    /// Starts a flush up to the log end offset; `None` if there is nothing to flush. If it fails or is not finished, the
    /// next flush covers its work.
    pub(crate) fn begin_flush(&mut self) -> Result<Option<FlushJob<E>>, LogError> {
        self.check_mutable()?;
        let active_base = self.active().base;
        let is_flushed = self.recovery_point == self.log_end_offset && self.unsynced_base == active_base;
        let unsynced = self.unsynced.union(self.syncing);
        let has_other_work = unsynced.dir || unsynced.epochs || self.has_unlisted_segments();
        if !self.is_created || is_flushed && !has_other_work {
            return Ok(None);
        }
        let mut files = Vec::new();
        let first = self.segments.partition_point(|segment| segment.base < self.unsynced_base);
        mistakes::inject!(FlushForgetsRolledSegments => let first = self.segments.len() - 1);
        for segment in &self.segments[first..] {
            files.extend(segment.files_to_sync(&self.location, segment.base == active_base)?);
        }
        // If a flushed marker is lost to corruption, the index is the record of its outcome.
        let active = self.segments.last_mut().expect("a log has a segment");
        let has_aborted = unsynced.aborted && {
            active.transactions.write_pending(&self.location)?;
            active.transactions.has_file()
        };
        if has_aborted {
            let file = self.location.file(active_base, FileKind::AbortedTransactions)?;
            files.push((self.location.path(active_base, "txnindex"), file));
        }
        let dir = &self.location.dir;
        let parent = unsynced.parent.then(|| dir.parent().map(PathBuf::from)).flatten();
        let snapshots_from = unsynced.snapshots_from.unwrap_or(Offset(i64::MAX)).max(self.unsynced_base);
        let snapshots = self.snapshots.range(snapshots_from..).map(|offset| self.snapshot_path(*offset));
        let has_new_index =
            has_aborted && self.linked_transaction_index != Some((active_base, self.generation));
        let log_dir = (unsynced.dir || has_new_index).then(|| dir.clone());
        mistakes::inject!(FlushForgetsTheDirectory => let log_dir = None);
        let job = FlushJob {
            env: self.env.clone(),
            files,
            snapshots: snapshots.collect(),
            epochs: unsynced.epochs.then(|| (dir.join(LeaderEpochs::FILE_NAME), self.epochs.to_file())),
            dirs: log_dir.into_iter().chain(parent).collect(),
            end_offset: self.log_end_offset,
            flushed_offset_dir: self.config.has_flush_policy().then(|| dir.clone()),
            active_base,
            has_aborted,
            generation: self.generation,
            locks: self.file_locks(),
            list: self.begin_listing(),
        };
        self.unsynced = Unsynced::default();
        self.syncing = unsynced;
        Ok(Some(job))
    }

    /// Applies the result of a flush. After a failed fsync the state on disk is unknown, so the log rejects changes. An
    /// earlier failure, from a lack of disk space or file handles, may be retried.
    pub(crate) fn finish_flush(
        &mut self,
        job: &FlushJob<E>,
        result: Result<Flushed, StorageError>,
    ) -> Result<(), LogError> {
        if self.is_retired() {
            return Err(LogError::NotLeader);
        }
        let flushed = result.map_err(|error| self.handle_error(error))?;
        if let Some((update, state)) = job.list.as_ref().zip(flushed.list_state) {
            self.finish_listing(update, state);
        }
        self.syncing = Unsynced::default();
        // The flushed records may have been truncated meanwhile; the next flush covers their replacements.
        if self.generation == job.generation {
            self.recovery_point = self.recovery_point.max(job.end_offset);
            mistakes::inject!(FlushCoversWhatCameMeanwhile => self.recovery_point = self.recovery_point.max(self.log_end_offset));
            self.unsynced_base = self.unsynced_base.max(job.active_base);
            self.last_flush = self.env.now();
            if job.has_aborted {
                self.linked_transaction_index = Some((job.active_base, job.generation));
            }
        }
        self.assert_invariants();
        Ok(())
    }

    /// Seals and flushes all files. The caller writes the result to the checkpoint files before the clean shutdown
    /// marker. A log that was not written to since it was opened touches no file.
    pub async fn close(mut self) -> Result<LogCheckpoint, LogError> {
        self.check_mutable()?;
        if !self.is_created {
            return Ok(self.checkpoint());
        }
        if matches!(self.state, LogState::Truncating) {
            // The truncated batches are still in the files. Recovery finds them, but a clean start would not.
            let reason = std::io::Error::other("the truncation was interrupted");
            return Err(StorageError::new("truncate", &self.location.dir, reason).into());
        }
        let location = self.location.clone();
        self.active().seal(&location)?;
        // A log that never had records is the same with and without a snapshot.
        let end = self.log_end_offset;
        let needs_snapshot = self.size_bytes() > 0 || self.snapshots.contains(&end);
        if needs_snapshot && self.intact_snapshot != Some(end) {
            self.write_snapshot(self.log_end_offset)?;
        }
        if let Some(mut job) = self.begin_flush()? {
            job.files.extend(self.active().files_to_sync(&location, false)?);
            let flushed = job.run().await?;
            self.finish_flush(&job, Ok(flushed))?;
        }
        Ok(self.checkpoint())
    }
}

impl<E: Env> FlushJob<E> {
    /// Waits until everything is on disk. Stops early if the log is retired, since a flush may take long.
    pub async fn run(&self) -> Result<Flushed, StorageError> {
        let disk = self.env.disk();
        for (path, file) in &self.files {
            if self.locks.is_retired.load(Ordering::Relaxed) {
                return Ok(Flushed { list_state: None });
            }
            file.sync().await.map_err(failed_fsync(path))?;
        }
        for path in &self.snapshots {
            // One that was removed in the meantime needs no fsync.
            match disk.open(path, OpenMode::Read) {
                Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
                Err(error) => return Err(StorageError::new("open", path, error)),
                Ok(file) => file.sync().await.map_err(failed_fsync(path))?,
            }
        }
        if let Some((path, contents)) = &self.epochs {
            // After any failure here, the next flush rewrites the whole file.
            let written = disk.write_atomic(path, contents.clone()).await;
            written.map_err(StorageError::of("write", path))?;
        }
        for dir in &self.dirs {
            disk.sync_dir(dir).await.map_err(failed_fsync(dir))?;
        }
        if let Some(dir) = &self.flushed_offset_dir {
            FLUSHED_OFFSET.write(&self.env, dir, self.end_offset);
        }
        let list_state = match &self.list {
            Some(update) => Some(update.write().await?),
            None => None,
        };
        Ok(Flushed { list_state })
    }
}

fn failed_fsync(path: &Path) -> impl FnOnce(io::Error) -> StorageError {
    move |error| {
        // Syncing a directory needs a file handle; without one, no fsync was attempted.
        let was_tried = !env::is_out_of_file_descriptors(&error);
        let error = StorageError::new("fsync", path, error);
        if was_tried { error.fatal() } else { error }
    }
}
