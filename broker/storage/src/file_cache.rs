//! An LRU cache of the open files of all logs of a broker.
//!
//! An evicted file is reopened on demand, but never created by that: its path may belong to another log by then. Files
//! that are about to be renamed are pinned, so they stay open. A handle in use, such as by a fetch response that is being
//! sent, keeps its file open after eviction.
//!
//! All logs share one lock, so no file is opened or closed while it is held.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use env::{Disk, Env, FileOf, OpenMode};
use model::Offset;
use parking_lot::Mutex;

use crate::error::StorageError;

/// The default capacity of the cache.
pub const OPEN_FILE_COUNT_MAX_DEFAULT: usize = 8_000;

/// The last-use value that marks a pinned file.
const PINNED: u64 = u64::MAX;

/// How many files are evicted at once when the process is out of file handles.
const EVICTION_COUNT: usize = 16;

/// The kinds of files that are kept open.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum FileKind {
    Log,
    OffsetIndex,
    TimeIndex,
    AbortedTransactions,
}

/// Identifies a file by its log, its segment's base offset and its kind.
pub(crate) type FileKey = (u64, Offset, FileKind);

/// A bounded set of open files, shared by the logs of a broker.
pub struct FileCache<E: Env> {
    disk: E::Disk,
    open_file_count_max: usize,
    /// Lets the broker process one large batch at a time; see [`crate::large_records`].
    pub(crate) large_record_lock: Arc<tokio::sync::Mutex<()>>,
    state: Mutex<State<FileOf<E>>>,
}

struct State<F> {
    files: BTreeMap<FileKey, (Arc<F>, u64)>,
    /// The unpinned files by last use, oldest first.
    uses: BTreeMap<u64, FileKey>,
    next_use: u64,
    next_log: u64,
}

impl<E: Env> FileCache<E> {
    /// A cache that keeps at most `open_file_count_max` files open (at least one).
    pub fn new(env: &E, open_file_count_max: usize) -> Arc<Self> {
        let state = State { files: BTreeMap::new(), uses: BTreeMap::new(), next_use: 0, next_log: 0 };
        Arc::new(Self {
            disk: env.disk().clone(),
            open_file_count_max: open_file_count_max.max(1),
            large_record_lock: Arc::default(),
            state: Mutex::new(state),
        })
    }

    /// How many files are open; for metrics.
    pub fn open_file_count(&self) -> usize {
        self.state.lock().files.len()
    }

    /// Returns a new log id that is unique within this cache.
    pub(crate) fn register_log(&self) -> u64 {
        let mut state = self.state.lock();
        state.next_log += 1;
        state.next_log
    }

    /// Returns the cached file of `key`, or opens it at `path`, which must exist.
    pub(crate) fn get(
        &self,
        key: FileKey,
        path: impl FnOnce() -> PathBuf,
    ) -> Result<Arc<FileOf<E>>, StorageError> {
        if let Some(file) = self.state.lock().touch(key) {
            return Ok(file);
        }
        let path = path();
        let file = self.open(&path, OpenMode::Write)?;
        let mut state = self.state.lock();
        // Another thread may have opened it meanwhile; both handles refer to the same file.
        let closed = match state.touch(key) {
            Some(_) => None,
            None => state.insert(key, Arc::clone(&file), self.open_file_count_max),
        };
        drop(state);
        drop(closed);
        Ok(file)
    }

    /// Opens or creates the file at `path`, and replaces any cached file of `key`.
    pub(crate) fn create(
        &self,
        key: FileKey,
        path: &Path,
        is_pinned: bool,
    ) -> Result<Arc<FileOf<E>>, StorageError> {
        let file = self.open(path, OpenMode::Create)?;
        let mut state = self.state.lock();
        let replaced = state.close(key);
        let closed = match is_pinned {
            true => state.files.insert(key, (Arc::clone(&file), PINNED)).map(|(file, _)| file),
            false => state.insert(key, Arc::clone(&file), self.open_file_count_max),
        };
        drop(state);
        drop((replaced, closed));
        Ok(file)
    }

    /// Opens a file. If the process is out of file handles, the least recently used files are closed first.
    pub(crate) fn open(&self, path: &Path, mode: OpenMode) -> Result<Arc<FileOf<E>>, StorageError> {
        loop {
            match self.disk.open(path, mode) {
                Ok(file) => return Ok(Arc::new(file)),
                Err(error) if env::is_out_of_file_descriptors(&error) && self.close_oldest() => {}
                Err(error) => return Err(StorageError::new("open", path, error)),
            }
        }
    }

    /// Closes the least recently used files. Returns false if there were none.
    fn close_oldest(&self) -> bool {
        let mut state = self.state.lock();
        let keys: Vec<_> = state.uses.values().take(EVICTION_COUNT).copied().collect();
        let closed: Vec<_> = keys.into_iter().filter_map(|key| state.close(key)).collect();
        drop(state);
        !closed.is_empty()
    }

    /// Transfers the pinned files of a segment to another log. They stay pinned.
    pub(crate) fn move_pinned(&self, base: Offset, from_log: u64, to_log: u64) {
        let mut state = self.state.lock();
        for key in state.keys_of(segment_files(from_log, base)) {
            if let Some(file) = state.files.remove(&key) {
                state.files.insert((to_log, key.1, key.2), file);
            }
        }
    }

    /// Closes the files of a segment.
    pub(crate) fn close_segment(&self, log: u64, base: Offset) {
        self.close(segment_files(log, base));
    }

    /// Closes the files of a log.
    pub(crate) fn close_log(&self, log: u64) {
        let first = (log, Offset(i64::MIN), FileKind::Log);
        self.close(first..=(log, Offset(i64::MAX), FileKind::AbortedTransactions));
    }

    fn close(&self, keys: RangeInclusive<FileKey>) {
        let mut state = self.state.lock();
        let keys = state.keys_of(keys);
        let closed: Vec<_> = keys.into_iter().filter_map(|key| state.close(key)).collect();
        drop(state);
        drop(closed);
    }
}

fn segment_files(log: u64, base: Offset) -> RangeInclusive<FileKey> {
    (log, base, FileKind::Log)..=(log, base, FileKind::AbortedTransactions)
}

impl<F> State<F> {
    fn keys_of(&self, keys: RangeInclusive<FileKey>) -> Vec<FileKey> {
        self.files.range(keys).map(|(key, _)| *key).collect()
    }

    /// Returns the file if it is open, and marks it as used.
    fn touch(&mut self, key: FileKey) -> Option<Arc<F>> {
        let (file, last_use) = self.files.get_mut(&key)?;
        let file = Arc::clone(file);
        // It is usually the most recently used file already.
        if *last_use != PINNED && *last_use + 1 != self.next_use {
            let last_use = std::mem::replace(last_use, self.next_use);
            self.uses.remove(&last_use);
            self.mark_used(key);
        }
        Some(file)
    }

    /// Inserts a new file. Returns the evicted file, which the caller drops after releasing the lock.
    fn insert(&mut self, key: FileKey, file: Arc<F>, open_file_count_max: usize) -> Option<Arc<F>> {
        let oldest = if self.files.len() >= open_file_count_max { self.uses.first_key_value() } else { None };
        let closed = oldest.map(|(_, key)| *key).and_then(|key| self.close(key));
        self.files.insert(key, (file, self.next_use));
        self.mark_used(key);
        closed
    }

    fn mark_used(&mut self, key: FileKey) {
        self.uses.insert(self.next_use, key);
        self.next_use += 1;
    }

    fn close(&mut self, key: FileKey) -> Option<Arc<F>> {
        let (file, last_use) = self.files.remove(&key)?;
        self.uses.remove(&last_use);
        Some(file)
    }
}
