//! Moving a log to another directory of its node while it is in use (KIP-113).
//!
//! Its files are copied as they are, into a directory whose name ends in `-future`, in rounds: each takes what has come since
//! the last. Cleaning and mending rest meanwhile. Once little is left, appends wait for these steps, between any two of
//! which the process or the power may go:
//!
//! 1. The rest is copied, and all of the copy is made durable.
//! 2. The copy gets the partition's name. From now on it counts: of two directories with that name, a start keeps the one
//!    with the file [`SUPERSEDES_FILE_NAME`].
//! 3. The old directory is retired, and that file goes.
//!
//! Nothing is written in the old directory, whose volume may be full.
//! What is in memory stays as it is: the files are the same.

use std::collections::BTreeMap;
use std::io::{ErrorKind, IoSlice};
use std::ops::Range;
use std::path::{Path, PathBuf};

use env::{Disk, Env, File, OpenMode};
use model::{Offset, TopicPartition, Uuid};

use super::Log;
use super::retention::{SUFFIXES, ignore_missing};
use crate::access::LogAccess;
use crate::error::{LogError, StorageError};
use crate::file_cache::FileKind;
use crate::leader_epochs::LeaderEpochs;
use crate::log_dir::{LogDir, PartitionDir, PartitionDirState};
use crate::segment::{NamedFile, Place, file_path, suffix_of};
use crate::{partition_metadata, small_file};

/// Says that this directory takes the place of another one of the partition's name, if there is one.
pub(crate) const SUPERSEDES_FILE_NAME: &str = "supersedes";

/// How much is copied at once.
const PIECE_BYTES: u64 = 256 << 10;
/// How much appends may have to wait for after the first round; twice as much after each further one.
const LAST_ROUND_BYTES_MAX: u64 = 1 << 20;

/// The copy of a log that is being moved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FutureLog {
    /// The log directory that it is in. Its checkpoints have to name the log too.
    pub log_dir: PathBuf,
    /// The bytes of its batches.
    pub size_bytes: u64,
    /// It has all that is before this offset.
    pub end_offset: Offset,
    /// Whether nothing may change the log's files, since the last of them is being copied.
    pub(super) is_taking_over: bool,
}

/// A move that was begun: see the module. It ends by [`Relocation::finish`], or by [`Relocation::give_up`].
pub struct Relocation<E: Env> {
    env: E,
    at: TopicPartition,
    future: PartitionDir,
    /// Where the copy is.
    dir: PathBuf,
    /// How much there is of each segment's files.
    copied: BTreeMap<Offset, BTreeMap<FileKind, u64>>,
}

/// A segment at the start of a round.
struct Original {
    offsets: Range<Offset>,
    /// Whether its files have only grown since the last round.
    is_known: bool,
    files: Vec<(FileKind, u64)>,
}

impl<E: Env> Relocation<E> {
    /// Makes a log one that moves to another directory; nothing is there yet. It [has its files](crate::create), and no other
    /// move.
    pub async fn begin(log: &impl LogAccess<E>, at: &TopicPartition, to: &LogDir<E>) -> Self {
        let (env, gate) = log.with(|log| {
            assert!(log.future.is_none(), "a log moves twice at once");
            let (log_dir, end_offset) = (to.path().to_owned(), log.log_start_offset);
            let future = FutureLog { log_dir, size_bytes: 0, end_offset, is_taking_over: false };
            log.future = Some(Box::new(future));
            (log.env.clone(), log.file_gate())
        });
        // No other begins to write segments anew.
        drop(gate.rewriting.lock().await);
        let unique = Uuid::from_random(|| env.random_u64());
        let future = PartitionDir::retired(at, PartitionDirState::Future, unique);
        let dir = to.path().join(&future.name);
        Self { env, at: at.clone(), future, dir, copied: BTreeMap::new() }
    }

    /// Copies until little is left. After each piece `goes_on` is told its size and how many rounds were before: it may wait, and
    /// may say that the copy is not wanted any more. Whether it is.
    ///
    /// # Errors
    /// Of either directory, and [`LogError::NotLeader`] for a log that is over.
    pub async fn catch_up<F: Future<Output = bool> + Send>(
        &mut self,
        log: &impl LogAccess<E>,
        goes_on: impl Fn(u64, u32) -> F + Send + Sync,
    ) -> Result<bool, LogError> {
        self.env.disk().create_dir_all(&self.dir).await.map_err(StorageError::of("create", &self.dir))?;
        let usage = self.env.disk().usage(&self.dir).await.map_err(StorageError::of("look at", &self.dir))?;
        if usage.usable_bytes < log.with(|log| log.size_bytes()) {
            // To try would leave no room for the logs that are there.
            return Err(StorageError::new("copy a log to", &self.dir, ErrorKind::StorageFull.into()).into());
        }
        self.write_small(SUPERSEDES_FILE_NAME.as_ref(), &[]).await?;
        self.copy_small(log, partition_metadata::FILE_NAME.as_ref()).await?;
        let mut round_count = 0;
        loop {
            if !self.round(log, |size_bytes| goes_on(size_bytes, round_count)).await? {
                return Ok(false);
            }
            if log.with(|log| self.left_bytes(log)) >> round_count <= LAST_ROUND_BYTES_MAX {
                return Ok(true);
            }
            round_count += 1;
        }
    }

    /// How much of batches the next round would copy.
    fn left_bytes(&self, log: &Log<E>) -> u64 {
        let left = log.segments.iter().map(|segment| {
            let copied = self.copied.get(&segment.base).filter(|_| segment.has_only_grown);
            segment.size_bytes - copied.and_then(|files| files.get(&FileKind::Log)).unwrap_or(&0)
        });
        left.sum()
    }

    /// Makes the copy that has [caught up](Relocation::catch_up) the log, unless `may` says in the last moment that it shall
    /// not. Answers what is left of the log in the directory `from`, to be removed. Has to be waited for to its end.
    ///
    /// # Errors
    /// As those of [`Relocation::catch_up`]. The log is where it was, unless it has [failed](Log::failure).
    pub async fn finish(
        &mut self,
        log: &impl LogAccess<E>,
        (from, to): (&LogDir<E>, &LogDir<E>),
        may: impl FnOnce() -> bool + Send,
    ) -> Result<Option<PartitionDir>, LogError> {
        let gate = log.with(|log| log.file_gate());
        let _turn = gate.turn.lock().await;
        log.with(|log| log.check_changeable())?;
        if !may() {
            return Ok(None);
        }
        let old = from.partition_path(&self.at);
        let taken_over = async {
            // That of its own move there must not come back with the power.
            self.remove(&old.join(SUPERSEDES_FILE_NAME)).await?;
            self.sync_dir(&old).await.map_err(StorageError::fatal)?;
            log.with(|log| log.future.iter_mut().for_each(|future| future.is_taking_over = true));
            self.complete(log).await?;
            Ok(self.take_over(log, (from, to)).await?)
        };
        match taken_over.await {
            Ok(retired) => Ok(Some(retired)),
            Err(error) => Err(log.with(|log| {
                log.future.iter_mut().for_each(|future| future.is_taking_over = false);
                match error {
                    LogError::Storage(error) => log.note_failure(error).into(),
                    error => error,
                }
            })),
        }
    }

    /// Leaves the log where it is. Answers the copy, to be removed.
    pub fn give_up(self, log: &impl LogAccess<E>) -> PartitionDir {
        log.with(|log| log.future = None);
        self.future
    }

    /// Step 1.
    async fn complete(&mut self, log: &impl LogAccess<E>) -> Result<(), LogError> {
        self.round(log, |_| std::future::ready(true)).await?;
        let (snapshots, epochs) = log.with(|log| (log.snapshots.clone(), log.epochs.to_file()));
        for offset in snapshots.into_iter().filter(|offset| !self.copied.contains_key(offset)) {
            self.copy_small(log, &file_path(Path::new(""), offset, "snapshot")).await?;
        }
        self.write_small(LeaderEpochs::FILE_NAME.as_ref(), &epochs).await?;
        Ok(self.sync_dir(&self.dir).await?)
    }

    /// Steps 2 and 3. Who does not know which directory a start would take may not append to either.
    async fn take_over(
        &self,
        log: &impl LogAccess<E>,
        (from, to): (&LogDir<E>, &LogDir<E>),
    ) -> Result<PartitionDir, StorageError> {
        let dir = to.partition_path(&self.at);
        let mark = dir.join(SUPERSEDES_FILE_NAME);
        if let Err(error) = self.env.disk().rename(&self.dir, &dir).await {
            let error = StorageError::new("rename", &self.dir, error);
            return Err(if error.is_transient() { error } else { error.fatal() });
        }
        self.sync_dir(to.path()).await.map_err(StorageError::fatal)?;
        log.with(|log| {
            log.close_files();
            // Another number: who still reads the old files does not open them for the log.
            log.place = Place { log: log.place.files.register_log(), dir, ..log.place.clone() };
            log.future = None;
        });
        let retired = from.retire(&self.at, PartitionDirState::Deleted).await;
        let retired = retired.map_err(|error| error.source.fatal())?;
        // If it stays, the next start or move takes it.
        let _ = self.remove(&mark).await;
        Ok(retired)
    }

    /// Makes the copy what the segments are now, for good but for the names. False when it was not to go on.
    async fn round<F: Future<Output = bool> + Send>(
        &mut self,
        log: &impl LogAccess<E>,
        goes_on: impl Fn(u64) -> F + Send + Sync,
    ) -> Result<bool, LogError> {
        let originals = log.with(Log::originals)?;
        let is_known = |base: &Offset| {
            let found = originals.binary_search_by_key(base, |original| original.offsets.start);
            found.is_ok_and(|index| originals[index].is_known)
        };
        let outdated: Vec<_> = self.copied.extract_if(.., |base, _| !is_known(base)).collect();
        for (base, _) in outdated {
            for path in SUFFIXES.map(|suffix| file_path(&self.dir, base, suffix)) {
                self.remove(&path).await?;
            }
        }
        let kept_bytes = self.copied.values().filter_map(|files| files.get(&FileKind::Log)).sum();
        log.with(|log| log.future.iter_mut().for_each(|future| future.size_bytes = kept_bytes));

        for Original { offsets, files, .. } in originals {
            let base = offsets.start;
            if !self.copied.contains_key(&base) {
                self.copy_small(log, &file_path(Path::new(""), base, "snapshot")).await?;
            }
            for (kind, size_bytes) in files {
                let before = self.copied.entry(base).or_default().insert(kind, size_bytes);
                let range = before.unwrap_or(0)..size_bytes;
                if before != Some(size_bytes) && !self.copy(log, (base, kind), range, &goes_on).await? {
                    return Ok(false);
                }
            }
            log.with(|log| log.future.iter_mut().for_each(|future| future.end_offset = offsets.end));
        }
        Ok(true)
    }

    /// Copies part of a segment's file. Of one that is cut meanwhile, or goes, the next round hears.
    async fn copy<F: Future<Output = bool> + Send>(
        &self,
        log: &impl LogAccess<E>,
        (base, kind): (Offset, FileKind),
        range: Range<u64>,
        goes_on: &(impl Fn(u64) -> F + Send + Sync),
    ) -> Result<bool, LogError> {
        let path = file_path(&self.dir, base, suffix_of(kind));
        let copy =
            self.env.disk().open(&path, OpenMode::Create).map_err(StorageError::of("create", &path))?;
        for position in range.clone().step_by(PIECE_BYTES as usize) {
            let Some((original, file)) = log.with(|log| log.original_file(base, kind))? else { break };
            let size_bytes = PIECE_BYTES.min(range.end - position);
            let piece = file.read_at(position, size_bytes as usize).await;
            let piece = piece.map_err(StorageError::of("read", &original))?;
            copy.write_at(&mut [IoSlice::new(&piece)], position).map_err(StorageError::of("write", &path))?;
            copy.start_write_back(position, size_bytes);
            self.env.settle().await;
            if kind == FileKind::Log {
                log.with(|log| log.future.iter_mut().for_each(|future| future.size_bytes += size_bytes));
            }
            if !goes_on(size_bytes).await {
                return Ok(false);
            }
        }
        copy.sync().await.map_err(StorageError::of("fsync", &path))?;
        Ok(true)
    }

    /// Copies a file that is written as a whole, if it is there.
    async fn copy_small(&self, log: &impl LogAccess<E>, name: &Path) -> Result<(), StorageError> {
        match small_file::read(&self.env, &log.with(|log| log.dir().join(name))).await? {
            Some(contents) => self.write_small(name, &contents).await,
            None => Ok(()),
        }
    }

    async fn write_small(&self, name: &Path, contents: &[u8]) -> Result<(), StorageError> {
        let path = self.dir.join(name);
        let file =
            self.env.disk().open(&path, OpenMode::Create).map_err(StorageError::of("create", &path))?;
        file.write_at(&mut [IoSlice::new(contents)], 0).map_err(StorageError::of("write", &path))?;
        file.sync().await.map_err(StorageError::of("fsync", &path))
    }

    async fn remove(&self, path: &Path) -> Result<(), StorageError> {
        ignore_missing(self.env.disk().remove_file(path).await).map_err(StorageError::of("remove", path))
    }

    async fn sync_dir(&self, dir: &Path) -> Result<(), StorageError> {
        self.env.disk().sync_dir(dir).await.map_err(StorageError::of("fsync", dir))
    }
}

impl<E: Env> Log<E> {
    /// The copy of the log in another directory, while it moves there.
    pub fn future(&self) -> Option<&FutureLog> {
        self.future.as_deref()
    }

    /// Whether who would change a file has to wait for the turn at them.
    pub(super) fn is_being_taken_over(&self) -> bool {
        self.future().is_some_and(|future| future.is_taking_over)
    }

    fn originals(&mut self) -> Result<Vec<Original>, LogError> {
        self.check_changeable()?;
        let originals = (0..self.segments.len()).map(|index| {
            let (end, segment) = (self.end_of(index), &mut self.segments[index]);
            let is_known = std::mem::replace(&mut segment.has_only_grown, true);
            Original { offsets: segment.base..end, is_known, files: segment.stored_sizes() }
        });
        Ok(originals.collect())
    }

    /// A file of a segment, and its path; `None` when it is not what it was at the start of the round.
    fn original_file(&self, base: Offset, kind: FileKind) -> Result<Option<NamedFile<E>>, LogError> {
        self.check_changeable()?;
        let segment = &self.segments[self.segment_of(base)];
        if segment.base != base || !segment.has_only_grown {
            return Ok(None);
        }
        Ok(Some((self.place.path(base, suffix_of(kind)), self.place.file(base, kind)?)))
    }
}
