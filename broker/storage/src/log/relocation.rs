//! Moves a log to another log directory of its node while it is in use (KIP-113).
//!
//! Its files are copied unchanged into a `-future` directory, in rounds that each copy what was appended since the last.
//! Cleaning and repair are paused meanwhile. Once little is left, appends wait for these steps, which are safe against a
//! crash or power loss at any point:
//!
//! 1. The rest is copied, and the whole copy is made durable.
//! 2. The copy is renamed to the partition's name, which commits the move: of two directories with that name, a start
//!    keeps the one with the file [`SUPERSEDES_FILE_NAME`].
//! 3. The old directory is retired, and that file is removed.
//!
//! Nothing is written to the old directory, whose volume may be full. The in-memory state stays valid, because the files
//! are identical.

use std::collections::BTreeMap;
use std::io::{ErrorKind, IoSlice};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use env::{Disk, Env, File, OpenMode};
use model::{Offset, TopicPartition, Uuid};

use super::corruption::{CORRUPT_SUFFIX, SET_ASIDE_SUFFIX};
use super::retention::SUFFIXES;
use super::{Completion, Log, segment_list};
use crate::access::LogAccess;
use crate::disk_space::DiskSpace;
use crate::error::{LogError, StorageError};
use crate::file_cache::FileKind;
use crate::file_ops::{remove_if_exists, sync_dir};
use crate::leader_epochs::LeaderEpochs;
use crate::log_dir::{LogDir, PartitionDir, PartitionDirState};
use crate::log_location::{LogLocation, NamedFile, file_path};
use crate::offset_file::{EVICTED_PRODUCERS, FLUSHED_OFFSET};
use crate::{partition_metadata, small_file};

/// Marks a directory that replaces any other directory of the same partition.
pub(crate) const SUPERSEDES_FILE_NAME: &str = "supersedes";

/// How much is copied at once.
const CHUNK_BYTES: u64 = 256 << 10;
/// The most that appends wait for after the first round. The limit doubles with each further round.
const LAST_ROUND_BYTES_MAX: u64 = 1 << 20;

/// The copy of a log that is being moved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FutureLog {
    /// The destination log directory, whose checkpoints must also list the log.
    pub log_dir: PathBuf,
    /// The size of the batches that are copied.
    pub size_bytes: u64,
    /// Everything before this offset is copied.
    pub end_offset: Offset,
    /// Whether the final round is running, during which the log's files must not change.
    pub(super) is_taking_over: bool,
}

/// A move in progress. It ends with [`Relocation::finish`] or [`Relocation::abort`].
pub struct Relocation<E: Env> {
    env: E,
    partition: TopicPartition,
    future: PartitionDir,
    /// Where the copy is.
    dir: PathBuf,
    /// The free space of the destination.
    space: Arc<DiskSpace>,
    /// The number of bytes copied of each segment's files.
    copied: BTreeMap<Offset, BTreeMap<FileKind, u64>>,
}

/// A segment at the start of a round.
struct Original {
    offsets: Range<Offset>,
    /// Whether the segment's files have only grown since the last round.
    has_only_grown: bool,
    /// The files and their sizes.
    files: Vec<(FileKind, u64)>,
}

impl<E: Env> Relocation<E> {
    /// Starts moving a log to another directory, without copying anything yet. The log must [have its
    /// files](crate::create), and must not be moving already.
    pub async fn begin(log: &impl LogAccess<E>, partition: &TopicPartition, to: &LogDir<E>) -> Self {
        let (env, locks) = log.with(|log| {
            assert!(log.future.is_none(), "the log is already being moved");
            let log_dir = to.path().to_owned();
            let end_offset = log.local_start_offset();
            let future = FutureLog { log_dir, size_bytes: 0, end_offset, is_taking_over: false };
            log.future = Some(Box::new(future));
            (log.env.clone(), log.file_locks())
        });

        // Waits for a running cleaning or repair; no new one starts.
        drop(locks.rewriting.lock().await);

        let unique = Uuid::from_random(|| env.random_u64());
        let future = PartitionDir::retired(partition, PartitionDirState::Future, unique);
        let dir = to.path().join(&future.name);
        Self {
            env,
            partition: partition.clone(),
            future,
            dir,
            space: Arc::clone(to.space()),
            copied: BTreeMap::new(),
        }
    }

    /// Copies until little is left. After each chunk, `should_continue` is called with its size and the number of completed
    /// rounds. It may wait, to throttle the copy, or return false to stop it. Returns false if the copy was stopped.
    ///
    /// # Errors
    /// A storage error in either directory, or [`LogError::NotLeader`] for a retired log.
    pub async fn catch_up<F: Future<Output = bool> + Send>(
        &mut self,
        log: &impl LogAccess<E>,
        should_continue: impl Fn(u64, u32) -> F + Send + Sync,
    ) -> Result<bool, LogError> {
        self.env.disk().create_dir_all(&self.dir).await.map_err(StorageError::during("create", &self.dir))?;
        self.check_destination_space(log).await?;

        self.write_small(SUPERSEDES_FILE_NAME.as_ref(), &[]).await?;
        self.copy_small(log, partition_metadata::FILE_NAME.as_ref()).await?;
        // Only a repair sets bytes aside, so these files do not change during the move.
        self.copy_all_with_suffix(log, SET_ASIDE_SUFFIX).await?;

        let mut round_count = 0;
        loop {
            let round = self.round(log, |size_bytes| should_continue(size_bytes, round_count)).await?;
            if round == Completion::Interrupted {
                return Ok(false);
            }

            // The limit doubles with each round, so that the move ends under any steady load.
            let remaining_bytes = log.with(|log| self.remaining_bytes(log));
            if remaining_bytes >> round_count <= LAST_ROUND_BYTES_MAX {
                return Ok(true);
            }
            round_count += 1;
        }
    }

    /// Fails if the log does not fit into the destination. Trying would fill the volume for the logs that are already on it.
    async fn check_destination_space(&self, log: &impl LogAccess<E>) -> Result<(), StorageError> {
        let usage = self.env.disk().usage(&self.dir).await;
        let usage = usage.map_err(StorageError::during("get the disk usage of", &self.dir))?;

        if self.space.is_full()
            || self.space.usable_for_records(usage.usable_bytes) < log.with(|log| log.size_bytes())
        {
            return Err(StorageError::new("copy a log to", &self.dir, ErrorKind::StorageFull.into()));
        }
        Ok(())
    }

    /// The number of log bytes that the next round would copy.
    fn remaining_bytes(&self, log: &Log<E>) -> u64 {
        let left = log.segments.iter().map(|segment| {
            if !segment.has_only_grown {
                return segment.size_bytes;
            }
            let copied_bytes = self.copied.get(&segment.base).and_then(|files| files.get(&FileKind::Log));
            segment.size_bytes - copied_bytes.unwrap_or(&0)
        });
        left.sum()
    }

    /// Switches the log to the copy that has [caught up](Relocation::catch_up), unless `is_allowed` returns false at the
    /// last moment. Returns the retired directory in `from`, which the caller removes. The future must not be dropped.
    ///
    /// # Errors
    /// As for [`Relocation::catch_up`]. The log stays in its directory, unless it has [failed](Log::failure).
    pub async fn finish(
        &mut self,
        log: &impl LogAccess<E>,
        from: &LogDir<E>,
        to: &LogDir<E>,
        is_allowed: impl FnOnce() -> bool + Send,
    ) -> Result<Option<PartitionDir>, LogError> {
        let locks = log.with(|log| log.file_locks());
        let _guard = locks.io.lock().await;
        log.with(|log| log.check_mutable())?;
        if !is_allowed() {
            return Ok(None);
        }

        match self.switch_directories(log, from, to).await {
            Ok(retired) => Ok(Some(retired)),
            Err(error) => Err(log.with(|log| {
                log.update_future(|future| future.is_taking_over = false);
                match error {
                    LogError::Storage(error) => log.handle_error(error).into(),
                    error => error,
                }
            })),
        }
    }

    /// Cancels the move. Returns the copy's directory, which the caller removes.
    pub fn abort(self, log: &impl LogAccess<E>) -> PartitionDir {
        log.with(|log| log.future = None);
        self.future
    }

    /// Makes appends wait, and runs the three steps. The caller holds the log's I/O lock.
    async fn switch_directories(
        &mut self,
        log: &impl LogAccess<E>,
        from: &LogDir<E>,
        to: &LogDir<E>,
    ) -> Result<PartitionDir, LogError> {
        // The marker of an earlier move into that directory must not reappear after a power loss.
        let old = from.partition_path(&self.partition);
        self.remove(&old.join(SUPERSEDES_FILE_NAME)).await?;
        self.sync_dir(&old).await.map_err(StorageError::fatal)?;

        log.with(|log| log.update_future(|future| future.is_taking_over = true));
        self.complete(log).await?;
        Ok(self.take_over(log, from, to).await?)
    }

    /// Copies the rest, and makes the whole copy durable (step 1).
    async fn complete(&mut self, log: &impl LogAccess<E>) -> Result<(), LogError> {
        self.round(log, |_| std::future::ready(true)).await?;

        let (snapshots, epochs) = log.with(|log| (log.snapshots.clone(), log.epochs.to_file()));
        for offset in snapshots.into_iter().filter(|offset| !self.copied.contains_key(offset)) {
            self.copy_small(log, &file_path(Path::new(""), offset, "snapshot")).await?;
        }
        for name in [segment_list::FILE_NAME, FLUSHED_OFFSET.name, EVICTED_PRODUCERS.name] {
            self.copy_small(log, name.as_ref()).await?;
        }
        self.copy_all_with_suffix(log, CORRUPT_SUFFIX).await?;
        self.write_small(LeaderEpochs::FILE_NAME.as_ref(), &epochs).await?;
        Ok(self.sync_dir(&self.dir).await?)
    }

    /// Commits the move and retires the old directory (steps 2 and 3). Errors are fatal while it is unknown which directory a
    /// start would use.
    async fn take_over(
        &self,
        log: &impl LogAccess<E>,
        from: &LogDir<E>,
        to: &LogDir<E>,
    ) -> Result<PartitionDir, StorageError> {
        let dir = to.partition_path(&self.partition);
        let marker = dir.join(SUPERSEDES_FILE_NAME);
        if let Err(error) = self.env.disk().rename(&self.dir, &dir).await {
            let error = StorageError::new("rename", &self.dir, error);
            return Err(if error.is_transient() { error } else { error.fatal() });
        }
        self.sync_dir(to.path()).await.map_err(StorageError::fatal)?;

        log.with(|log| {
            assert!(log.is_being_taken_over(), "appends were accepted after the last round of a move");
            log.close_files();
            // A new log id, so that readers of the old files do not cache them for this log.
            log.location =
                LogLocation { log: log.location.files.register_log(), dir, ..log.location.clone() };
            log.location.space = Arc::clone(to.space());
            log.future = None;
        });

        let retired = from.retire(&self.partition, PartitionDirState::Deleted).await;
        let retired = retired.map_err(|error| error.source.fatal())?;
        // If the marker stays, the next start or move removes it.
        let _ = self.remove(&marker).await;
        Ok(retired)
    }

    /// Brings the copy up to date, and makes it durable except for its directory entries.
    async fn round<F: Future<Output = bool> + Send>(
        &mut self,
        log: &impl LogAccess<E>,
        should_continue: impl Fn(u64) -> F + Send + Sync,
    ) -> Result<Completion, LogError> {
        let originals = log.with(Log::originals)?;
        self.remove_outdated_copies(&originals).await?;
        let kept_bytes = self.copied.values().filter_map(|files| files.get(&FileKind::Log)).sum();
        log.with(|log| log.update_future(|future| future.size_bytes = kept_bytes));

        for Original { offsets, files, .. } in originals {
            let base = offsets.start;
            if !self.copied.contains_key(&base) {
                self.copy_small(log, &file_path(Path::new(""), base, "snapshot")).await?;
            }

            for (kind, size_bytes) in files {
                let copied_bytes = self.copied.entry(base).or_default().insert(kind, size_bytes);
                if copied_bytes == Some(size_bytes) {
                    continue;
                }

                let range = copied_bytes.unwrap_or(0)..size_bytes;
                if self.copy(log, base, kind, range, &should_continue).await? == Completion::Interrupted {
                    return Ok(Completion::Interrupted);
                }
            }
            log.with(|log| log.update_future(|future| future.end_offset = offsets.end));
        }
        Ok(Completion::Finished)
    }

    /// Removes the copies of the segments that were deleted, or changed other than by appends.
    async fn remove_outdated_copies(&mut self, originals: &[Original]) -> Result<(), StorageError> {
        let has_only_grown = |base: &Offset| {
            let found = originals.binary_search_by_key(base, |original| original.offsets.start);
            found.is_ok_and(|index| originals[index].has_only_grown)
        };
        let outdated: Vec<_> = self.copied.extract_if(.., |base, _| !has_only_grown(base)).collect();

        for (base, _) in outdated {
            for path in SUFFIXES.map(|suffix| file_path(&self.dir, base, suffix)) {
                self.remove(&path).await?;
            }
        }
        Ok(())
    }

    /// Copies part of a segment's file. If the segment is truncated or deleted meanwhile, the next round handles it.
    async fn copy<F: Future<Output = bool> + Send>(
        &self,
        log: &impl LogAccess<E>,
        base: Offset,
        kind: FileKind,
        range: Range<u64>,
        should_continue: &(impl Fn(u64) -> F + Send + Sync),
    ) -> Result<Completion, LogError> {
        let path = file_path(&self.dir, base, kind.suffix());
        let copy =
            self.env.disk().open(&path, OpenMode::Create).map_err(StorageError::during("create", &path))?;

        for position in range.clone().step_by(CHUNK_BYTES as usize) {
            let Some((original, file)) = log.with(|log| log.original_file(base, kind))? else { break };
            let size_bytes = CHUNK_BYTES.min(range.end - position);
            let chunk = file.read_at(position, size_bytes as usize).await;
            let chunk = chunk.map_err(StorageError::during("read", &original))?;
            copy.write_at(&mut [IoSlice::new(&chunk)], position)
                .map_err(StorageError::during("write", &path))?;
            copy.start_write_back(position, size_bytes);
            self.env.settle().await;

            if kind == FileKind::Log {
                log.with(|log| log.update_future(|future| future.size_bytes += size_bytes));
            }
            if !should_continue(size_bytes).await {
                return Ok(Completion::Interrupted);
            }
        }

        copy.sync().await.map_err(StorageError::during("fsync", &path))?;
        Ok(Completion::Finished)
    }

    /// Copies a small file, if it exists.
    async fn copy_small(&self, log: &impl LogAccess<E>, name: &Path) -> Result<(), StorageError> {
        match small_file::read(&self.env, &log.with(|log| log.dir().join(name))).await? {
            Some(contents) => self.write_small(name, &contents).await,
            None => Ok(()),
        }
    }

    /// Copies files that the log does not keep track of, and that may be as large as a segment.
    async fn copy_all_with_suffix(&self, log: &impl LogAccess<E>, suffix: &str) -> Result<(), StorageError> {
        let dir = log.with(|log| log.dir().to_owned());
        let entries = self.env.disk().list(&dir).await.map_err(StorageError::during("list", &dir))?;

        for entry in entries {
            if Path::new(&entry.name).extension().is_some_and(|extension| extension == suffix) {
                self.copy_whole(&dir.join(&entry.name), &self.dir.join(&entry.name)).await?;
            }
        }
        Ok(())
    }

    async fn copy_whole(&self, from: &Path, to: &Path) -> Result<(), StorageError> {
        let original = match self.env.disk().open(from, OpenMode::Read) {
            // An administrator may remove set-aside bytes at any time.
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
            opened => opened.map_err(StorageError::during("open", from))?,
        };
        let size_bytes = original.size_bytes().map_err(StorageError::during("get the size of", from))?;
        let copy = self.env.disk().open(to, OpenMode::Create).map_err(StorageError::during("create", to))?;

        for position in (0..size_bytes).step_by(CHUNK_BYTES as usize) {
            let chunk_bytes = CHUNK_BYTES.min(size_bytes - position) as usize;
            let chunk =
                original.read_at(position, chunk_bytes).await.map_err(StorageError::during("read", from))?;
            copy.write_at(&mut [IoSlice::new(&chunk)], position)
                .map_err(StorageError::during("write", to))?;
        }
        copy.sync().await.map_err(StorageError::during("fsync", to))
    }

    async fn write_small(&self, name: &Path, contents: &[u8]) -> Result<(), StorageError> {
        let path = self.dir.join(name);
        let file =
            self.env.disk().open(&path, OpenMode::Create).map_err(StorageError::during("create", &path))?;
        file.write_at(&mut [IoSlice::new(contents)], 0).map_err(StorageError::during("write", &path))?;
        file.sync().await.map_err(StorageError::during("fsync", &path))
    }

    async fn remove(&self, path: &Path) -> Result<(), StorageError> {
        remove_if_exists(self.env.disk(), path).await
    }

    async fn sync_dir(&self, dir: &Path) -> Result<(), StorageError> {
        sync_dir(self.env.disk(), dir).await
    }
}

impl<E: Env> Log<E> {
    /// The copy of the log in another directory, while it moves there.
    pub fn future(&self) -> Option<&FutureLog> {
        self.future.as_deref()
    }

    /// Whether changes to the files must wait for the final round of a move.
    pub(super) fn is_being_taken_over(&self) -> bool {
        self.future().is_some_and(|future| future.is_taking_over)
    }

    fn update_future(&mut self, update: impl FnOnce(&mut FutureLog)) {
        if let Some(future) = &mut self.future {
            update(future);
        }
    }

    /// Describes the segments for a round, and starts watching them for changes other than appends.
    fn originals(&mut self) -> Result<Vec<Original>, LogError> {
        self.check_mutable()?;
        let originals = (0..self.segments.len()).map(|index| {
            let end = self.segment_end(index);
            let segment = &mut self.segments[index];
            let has_only_grown = std::mem::replace(&mut segment.has_only_grown, true);
            Original { offsets: segment.base..end, has_only_grown, files: segment.stored_sizes() }
        });
        Ok(originals.collect())
    }

    /// A file of a segment, and its path; `None` if it was changed other than by appends since the round started.
    fn original_file(&self, base: Offset, kind: FileKind) -> Result<Option<NamedFile<E>>, LogError> {
        self.check_mutable()?;
        let segment = &self.segments[self.segment_index(base)];
        if segment.base != base || !segment.has_only_grown {
            return Ok(None);
        }
        Ok(Some(self.location.named_file(base, kind)?))
    }
}
