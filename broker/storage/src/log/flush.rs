//! Flushing and closing a log.
//!
//! A flush starts under the log's lock, which fixes its files and end offset, runs without the lock, and finishes under
//! it. Records that are appended meanwhile are left to the next flush. The job makes these durable, in this order:
//!
//! 1. The batches, the indexes of sealed segments, and the transaction index of the active segment.
//! 2. New producer snapshots, and the leader epochs.
//! 3. The directory entries of new files.
//! 4. The [segment list](super::segment_list), which may name only durable segments.
//!
//! Only then does the recovery point advance.
//!
//! A failed fsync is never retried, because the kernel may have dropped the data and would report success the next time.
//! It fails the log instead. A flush that lacked disk space or file descriptors is repeated by the next one.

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
use crate::log_location::NamedFile;
use crate::offset_file::FLUSHED_OFFSET;

/// A flush in progress.
pub(crate) struct FlushJob<E: Env> {
    env: E,
    files: Vec<NamedFile<E>>,
    snapshots: Vec<PathBuf>,
    /// The path and the new contents of the leader epoch checkpoint, if it has changed.
    epochs: Option<(PathBuf, Bytes)>,
    dirs: Vec<PathBuf>,
    list: Option<ListUpdate<E>>,
    /// The log end offset when the flush began, which becomes the recovery point.
    end_offset: Offset,
    /// The log's directory, if it has a [`FLUSHED_OFFSET`] file.
    flushed_offset_dir: Option<PathBuf>,
    active_base: Offset,
    /// Whether `files` includes the transaction index of the active segment.
    has_transaction_index: bool,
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
        let unsynced = self.unsynced.union(self.syncing);
        if !self.has_flush_work(unsynced) {
            return Ok(None);
        }

        let mut files = self.unsynced_segment_files()?;
        // If a flushed marker is lost to corruption, the index is the record of its outcome.
        let transaction_index =
            if unsynced.transaction_index { self.write_active_transaction_index()? } else { None };
        let has_transaction_index = transaction_index.is_some();
        files.extend(transaction_index);

        // The transaction index is created with its first entry, later than the segment's other files.
        let active_base = self.active().base;
        let is_index_linked = self.linked_transaction_index == Some((active_base, self.generation));
        let has_new_files = unsynced.dir || (has_transaction_index && !is_index_linked);
        mistakes::inject!(FlushForgetsTheDirectory => let has_new_files = false);

        let dir = &self.location.dir;
        let mut dirs = Vec::new();
        if has_new_files {
            dirs.push(dir.clone());
        }
        if unsynced.parent
            && let Some(parent) = dir.parent()
        {
            dirs.push(parent.to_owned());
        }

        let job = FlushJob {
            env: self.env.clone(),
            files,
            snapshots: self.unsynced_snapshots(unsynced),
            epochs: unsynced.epochs.then(|| (dir.join(LeaderEpochs::FILE_NAME), self.epochs.to_file())),
            dirs,
            end_offset: self.log_end_offset,
            flushed_offset_dir: self.config.has_flush_policy().then(|| dir.clone()),
            active_base,
            has_transaction_index,
            generation: self.generation,
            locks: self.file_locks(),
            list: self.begin_listing(),
        };

        self.unsynced = Unsynced::default();
        self.syncing = unsynced;
        Ok(Some(job))
    }

    fn has_flush_work(&self, unsynced: Unsynced) -> bool {
        if !self.is_created {
            return false;
        }

        let has_new_records = self.recovery_point != self.log_end_offset;
        let has_rolled = self.unsynced_base != self.active().base;
        has_new_records || has_rolled || unsynced.dir || unsynced.epochs || self.has_unlisted_segments()
    }

    /// All files of the segments that were sealed since the last flush, and the log file of the active one. Recovery
    /// rebuilds the offset index and the time index of the active segment.
    fn unsynced_segment_files(&self) -> Result<Vec<NamedFile<E>>, StorageError> {
        let first = self.segments.partition_point(|segment| segment.base < self.unsynced_base);
        mistakes::inject!(FlushForgetsRolledSegments => let first = self.segments.len() - 1);

        let mut files = Vec::new();
        for segment in &self.segments[first..] {
            if segment.base == self.active().base {
                files.push(self.location.named_file(segment.base, FileKind::Log)?);
            } else {
                files.extend(segment.all_files(&self.location)?);
            }
        }
        Ok(files)
    }

    /// Writes the buffered entries of the active segment's transaction index. Returns its file, if it has one.
    fn write_active_transaction_index(&mut self) -> Result<Option<NamedFile<E>>, StorageError> {
        let active = self.segments.last_mut().expect("a log has a segment");
        active.transactions.write_pending(&self.location)?;
        if !active.transactions.has_file() {
            return Ok(None);
        }
        self.location.named_file(active.base, FileKind::AbortedTransactions).map(Some)
    }

    fn unsynced_snapshots(&self, unsynced: Unsynced) -> Vec<PathBuf> {
        let Some(oldest) = unsynced.snapshots_from else { return Vec::new() };
        let offsets = self.snapshots.range(oldest.max(self.unsynced_base)..);
        offsets.map(|offset| self.snapshot_path(*offset)).collect()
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

        if let Some(update) = &job.list
            && let Some(state) = flushed.list_state
        {
            self.finish_listing(update, state);
        }
        self.syncing = Unsynced::default();

        // The flushed records may have been truncated meanwhile; the next flush covers their replacements.
        if self.generation == job.generation {
            self.recovery_point = self.recovery_point.max(job.end_offset);
            mistakes::inject!(FlushCoversWhatCameMeanwhile => self.recovery_point = self.recovery_point.max(self.log_end_offset));
            self.unsynced_base = self.unsynced_base.max(job.active_base);
            self.last_flush = self.env.now();
            if job.has_transaction_index {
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
        self.active_mut().seal(&location)?;

        // A log that never had records is the same with and without a snapshot.
        let end = self.log_end_offset;
        let needs_snapshot = self.size_bytes() > 0 || self.snapshots.contains(&end);
        if needs_snapshot && self.intact_snapshot != Some(end) {
            self.write_snapshot(self.log_end_offset)?;
        }

        if let Some(mut job) = self.begin_flush()? {
            // A clean start does not rebuild the indexes of the active segment, so they must be durable too.
            job.files.extend(self.active().all_files(&location)?);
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
            // A snapshot that was removed meanwhile needs no fsync.
            match disk.open(path, OpenMode::Read) {
                Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
                Err(error) => return Err(StorageError::new("open", path, error)),
                Ok(file) => file.sync().await.map_err(failed_fsync(path))?,
            }
        }

        if let Some((path, contents)) = &self.epochs {
            // After any failure here, the next flush rewrites the whole file.
            let written = disk.write_atomic(path, contents.clone()).await;
            written.map_err(StorageError::during("write", path))?;
        }

        for dir in &self.dirs {
            disk.sync_dir(dir).await.map_err(failed_fsync(dir))?;
        }

        // These two files state that the data above is durable, so they come last.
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

/// An argument for `map_err` that makes the failure of an fsync fatal.
fn failed_fsync(path: &Path) -> impl FnOnce(io::Error) -> StorageError {
    move |error| {
        // Syncing a directory needs a file handle; without one, no fsync was attempted.
        let was_tried = !env::is_out_of_file_descriptors(&error);
        let error = StorageError::new("fsync", path, error);
        if was_tried { error.fatal() } else { error }
    }
}
