//! Disks: files with positional reads and writes, and the directories that hold them.

use std::io::{self, IoSlice};
use std::path::Path;

use bytes::Bytes;
use model::TimestampMs;

/// Whether a call failed because the process or the system ran out of file descriptors (`EMFILE`, `ENFILE`). This is not
/// a disk failure.
pub fn is_out_of_file_descriptors(error: &io::Error) -> bool {
    // Linux's numbers; the standard library has no name for them.
    matches!(error.raw_os_error(), Some(23 | 24))
}

/// How [`Disk::open`] opens a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OpenMode {
    /// For reading; the file must exist.
    Read,
    /// For reading and writing; the file must exist.
    Write,
    /// For reading and writing; created when missing.
    Create,
}

/// One entry of a directory.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DirEntry {
    /// The file name, without the directory.
    pub name: String,
    /// Whether it is a directory.
    pub is_dir: bool,
    /// The length of a file; 0 for directories.
    pub size_bytes: u64,
}

/// The capacity and free space of the volume that holds a directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DiskUsage {
    /// The volume's size.
    pub total_bytes: u64,
    /// The free space available to this process.
    pub usable_bytes: u64,
}

/// The file system. Clones share it.
///
/// File contents survive a power loss up to the last [`File::sync`]; a directory entry survives after [`Disk::sync_dir`]
/// of its directory. Killing only the process loses no written data.
pub trait Disk: Clone + Send + Sync + 'static {
    /// An open file.
    type File: File;
    /// Held while this process owns a directory; released on drop or when the process exits.
    type Lock: Send + Sync + 'static;

    /// Opens a file. Inline.
    fn open(&self, path: &Path, mode: OpenMode) -> io::Result<Self::File>;

    /// How many inline calls are stuck on the volume of `path`.
    fn stalled_call_count(&self, _path: &Path) -> usize {
        0
    }

    /// Whether the simulator pretends that a stuck inline call holds the lock of the log in `dir`. It has only one thread,
    /// so no lock is ever found held there. Always false in production.
    fn simulates_stall(&self, _dir: &Path) -> bool {
        false
    }

    /// Tells the simulator that this task has blocked on the lock of the log in `dir`. During a
    /// [stall](Disk::simulates_stall), the task does not run again. Does nothing in production.
    fn simulate_blocking(&self, _dir: &Path) {}

    /// The entries of a directory, sorted by name.
    fn list(&self, dir: &Path) -> impl Future<Output = io::Result<Vec<DirEntry>>> + Send;

    /// Reads the whole file.
    fn read(&self, path: &Path) -> impl Future<Output = io::Result<Bytes>> + Send;

    /// Atomically replaces the file with `contents` (temporary file, fsync, rename, fsync of the directory). A crash
    /// leaves either the old or the new file, and the new one is durable once this returns. A crash may also leave the
    /// temporary file, which is `path` with the suffix `.tmp`.
    fn write_atomic(&self, path: &Path, contents: Bytes) -> impl Future<Output = io::Result<()>> + Send;

    /// Creates the directory and its parents; succeeds if it already exists.
    fn create_dir_all(&self, dir: &Path) -> impl Future<Output = io::Result<()>> + Send;

    /// Renames a file or directory, replacing any file at `to`.
    fn rename(&self, from: &Path, to: &Path) -> impl Future<Output = io::Result<()>> + Send;

    /// Removes a file; `NotFound` is an error.
    fn remove_file(&self, path: &Path) -> impl Future<Output = io::Result<()>> + Send;

    /// Removes a directory and its contents.
    fn remove_dir_all(&self, dir: &Path) -> impl Future<Output = io::Result<()>> + Send;

    /// Makes a directory's entries durable.
    fn sync_dir(&self, dir: &Path) -> impl Future<Output = io::Result<()>> + Send;

    /// Takes the exclusive lock file `path`; `WouldBlock` when another process holds it.
    fn lock(&self, path: &Path) -> impl Future<Output = io::Result<Self::Lock>> + Send;

    /// The disk usage of the volume that holds `dir`.
    fn usage(&self, dir: &Path) -> impl Future<Output = io::Result<DiskUsage>> + Send;
}

/// An open file. All positions are in bytes from its start.
pub trait File: Send + Sync + 'static {
    /// The file's length. Inline.
    fn size_bytes(&self) -> io::Result<u64>;

    /// The wall-clock time of the last modification. Inline.
    fn modified(&self) -> io::Result<TimestampMs>;

    /// Sets the time of the last modification. Inline.
    fn set_modified(&self, time: TimestampMs) -> io::Result<()>;

    /// Writes all of `buffers` at `position`, growing the file as needed. Inline. After an error any prefix may have
    /// been written.
    fn write_at(&self, buffers: &mut [IoSlice<'_>], position: u64) -> io::Result<()>;

    /// Reads at `position` from the page cache, without waiting for the disk. Inline. Returns `Ok(None)` if part of the
    /// range is not cached; otherwise the number of bytes read, which is short only at the end of the file.
    fn read_cached_at(&self, buffer: &mut [u8], position: u64) -> io::Result<Option<usize>>;

    /// Truncates or extends the file, and releases space preallocated beyond the new size. Inline.
    fn set_size(&self, size_bytes: u64) -> io::Result<()>;

    /// Preallocates space up to `size_bytes` without changing the file's length; only a hint. Inline.
    fn reserve(&self, size_bytes: u64);

    /// Starts writing back what was written in `position..position + size_bytes`; only a hint. Inline.
    fn start_write_back(&self, position: u64, size_bytes: u64);

    /// Reads up to `size_bytes` at `position`, fewer only at the end of the file.
    fn read_at(&self, position: u64, size_bytes: usize) -> impl Future<Output = io::Result<Bytes>> + Send;

    /// Makes all written data durable. After an error the unsynced bytes may be permanently lost: the caller must treat
    /// the file as corrupt, because a retry can succeed without writing them.
    fn sync(&self) -> impl Future<Output = io::Result<()>> + Send;
}
