//! The system calls that every Unix has. Each read of a file goes to a blocking thread, and is copied to its socket.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::fs::{self, File, Metadata};
use std::io::{self, IoSlice};
use std::os::fd::{BorrowedFd, RawFd};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};

use rustix::io::Errno;

use super::{Accelerations, Flush, Platform, TcpTraffic, open_lock_file, take_record_lock};

/// `OPEN_MAX` of macOS. Its hard limit reads as unlimited, but a process gets only this many for certain.
const OPEN_FILE_COUNT_MAX: u64 = 10_240;

/// The files that this process has locked.
static LOCKED_FILES: Mutex<BTreeMap<FileId, File>> = Mutex::new(BTreeMap::new());

pub(super) struct Portable;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct FileId {
    device: u64,
    inode: u64,
}

/// An entry of [`LOCKED_FILES`].
#[derive(Debug)]
struct HeldLock(FileId);

impl Platform for Portable {
    fn fill_random(&self, bytes: &mut [u8]) {
        getrandom::fill(bytes).expect("the system has a random number generator");
    }

    fn open_file_count_max(&self, hard_limit: Option<u64>) -> Option<u64> {
        Some(hard_limit.unwrap_or(u64::MAX).min(OPEN_FILE_COUNT_MAX))
    }

    /// On macOS an `flock` and a record lock on one file exclude each other, even in one process. So a table takes the
    /// place of the `flock`.
    fn lock(&self, path: &Path) -> io::Result<Box<dyn Debug + Send + Sync>> {
        let mut locked = locked_files();

        // A locked file must not be opened again: closing any of its descriptors releases the record lock.
        if fs::metadata(path).is_ok_and(|metadata| locked.contains_key(&FileId::from(metadata))) {
            return Err(Errno::AGAIN.into());
        }

        let file = open_lock_file(path)?;
        take_record_lock(&file)?;

        let id = FileId::from(file.metadata()?);
        locked.insert(id, file);
        Ok(Box::new(HeldLock(id)))
    }

    fn read_no_wait(&self, _file: &File, _buffer: &mut [u8], _position: u64) -> Result<usize, Errno> {
        Err(Errno::OPNOTSUPP)
    }

    fn accelerations(&self) -> Option<&dyn Accelerations> {
        None
    }

    /// A closed peer is an error and not a signal, because Rust's runtime ignores SIGPIPE.
    fn send(&self, socket: BorrowedFd<'_>, buffers: &[IoSlice<'_>], _flush: Flush) -> Result<usize, Errno> {
        rustix::io::writev(socket, buffers)
    }

    fn tcp_traffic(&self, _socket: RawFd) -> Option<TcpTraffic> {
        None
    }
}

impl From<Metadata> for FileId {
    fn from(metadata: Metadata) -> Self {
        Self { device: metadata.dev(), inode: metadata.ino() }
    }
}

impl Drop for HeldLock {
    fn drop(&mut self) {
        // The file is closed while the table is held. Later, that could release the next holder's lock.
        let mut locked = locked_files();
        drop(locked.remove(&self.0));
    }
}

fn locked_files() -> MutexGuard<'static, BTreeMap<FileId, File>> {
    LOCKED_FILES.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unlimited_number_of_files_is_never_requested() {
        assert_eq!(Portable.open_file_count_max(None), Some(10_240));
        assert_eq!(Portable.open_file_count_max(Some(400)), Some(400));
    }
}
