//! Data that inline operations need but that is not in the page cache.
//!
//! Operations on a log run under its owner's lock and never wait for the disk. One that needs uncached bytes returns
//! [`Missing`] before it changes anything; its caller fetches them into [`Pages`] without the lock and retries. Fetched
//! bytes are read from here, so each attempt makes progress even if the kernel evicts them immediately.

use std::collections::VecDeque;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use env::{Disk, Env, File, OpenMode};
use model::Offset;
use parking_lot::Mutex;

use crate::error::{ReadError, StorageError, is_media_error};

/// The least that is fetched at once.
const PAGE_BYTES_MIN: usize = 64 * 1024;
/// How many fetched ranges are kept for one operation, which is more than any needs. The oldest are dropped first.
const PAGE_COUNT_MAX: usize = 256;

/// How many failed fetches an operation sees itself, which lets it rebuild each of a segment's two indexes.
const READ_ERROR_COUNT_MAX: usize = 2;

/// What must be fetched or repaired before an operation can continue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Missing {
    /// A range of a file.
    Bytes {
        /// The file.
        path: PathBuf,
        /// Where the range starts.
        position: u64,
        /// The length of the range.
        size_bytes: usize,
    },
    /// The indexes of the segment with this base offset, which are corrupt.
    Indexes(Offset),
    /// The transaction index of the segment with this base offset, which must be derived from its batches.
    Transactions(Offset),
    /// Whether the segment with this base offset has batches with an unset maximum timestamp.
    UnsetTimestamps(Offset),
    /// The log's files: they are created for its first record, and unavailable during the final round of a move.
    Files,
}

/// Bytes fetched for one operation.
#[derive(Debug, Default)]
pub struct Pages {
    pages: VecDeque<Page>,
    /// The generation of the log in which the pages were fetched.
    generation: u64,
    /// The last fetch if it failed, and its position; the next read there takes it.
    read_error: Mutex<Option<(u64, StorageError)>>,
    read_error_count: usize,
}

/// A fetched range of a file.
#[derive(Debug)]
struct Page {
    path: PathBuf,
    position: u64,
    bytes: Bytes,
}

impl Pages {
    /// Reads at `position`, fewer bytes than `buffer` only at the end of the file. `path` names the file.
    pub(crate) fn read(
        &self,
        file: &impl File,
        path: impl Fn() -> PathBuf,
        position: u64,
        buffer: &mut [u8],
    ) -> Result<usize, ReadError> {
        if !self.pages.is_empty()
            && let Some(size_bytes) = self.copy_fetched(&path(), position, buffer)
        {
            return Ok(size_bytes);
        }

        if self.read_error_count > 0
            && let Some((_, error)) = self
                .read_error
                .lock()
                .take_if(|(failed_position, error)| *failed_position == position && error.path == path())
        {
            return Err(error.into());
        }

        match file.read_cached_at(buffer, position) {
            Ok(Some(size_bytes)) => Ok(size_bytes),
            Err(source) if !is_media_error(&source) => Err(StorageError::new("read", &path(), source).into()),
            Ok(None) | Err(_) => {
                Err(ReadError::Missing(Missing::Bytes { path: path(), position, size_bytes: buffer.len() }))
            }
        }
    }

    fn copy_fetched(&self, path: &Path, position: u64, buffer: &mut [u8]) -> Option<usize> {
        let end = position + buffer.len() as u64;
        let page = self.pages.iter().find(|page| {
            page.path == path && page.position <= position && end <= page.position + page.bytes.len() as u64
        })?;

        let from = (position - page.position) as usize;
        buffer.copy_from_slice(&page.bytes[from..from + buffer.len()]);
        Some(buffer.len())
    }

    /// Forgets what was fetched before the log was last truncated.
    pub(crate) fn enter_generation(&mut self, generation: u64) {
        if self.generation != generation {
            self.pages.clear();
            self.generation = generation;
        }
    }

    /// Fetches a range of a file, waiting for the disk.
    pub(crate) async fn fetch<E: Env>(
        &mut self,
        env: &E,
        path: PathBuf,
        position: u64,
        size_bytes: usize,
    ) -> Result<(), StorageError> {
        let file = env.disk().open(&path, OpenMode::Read).map_err(StorageError::during("open", &path))?;
        let bytes = match file.read_at(position, size_bytes.max(PAGE_BYTES_MIN)).await {
            // The bad sector may be beyond the bytes that are needed.
            Err(error) if is_media_error(&error) => file.read_at(position, size_bytes).await,
            bytes => bytes,
        };

        // The operation gets to see a media error, because it can recover from an unreadable index.
        let bytes = match bytes.map_err(StorageError::during("read", &path)) {
            Err(error) if error.is_unreadable() && self.read_error_count < READ_ERROR_COUNT_MAX => {
                self.read_error_count += 1;
                *self.read_error.get_mut() = Some((position, error));
                return Ok(());
            }
            bytes => bytes?,
        };

        if self.pages.len() == PAGE_COUNT_MAX {
            self.pages.pop_front();
        }
        self.pages.push_back(Page { path, position, bytes });
        Ok(())
    }
}
