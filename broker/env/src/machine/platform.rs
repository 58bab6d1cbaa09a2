//! The system calls that differ between Linux and other Unix systems, such as macOS.
//!
//! Both sets give the same data and the same durability; Linux's are faster. With `OTTLA_PORTABLE_CALLS=1`, a process on
//! Linux uses the portable set, which is how it is tested.

#[cfg(target_os = "linux")]
mod linux;
mod portable;

use std::fmt::Debug;
use std::fs::{File, OpenOptions};
use std::io::{self, IoSlice};
use std::os::fd::{BorrowedFd, RawFd};
use std::path::Path;

use rustix::fs::FlockOperation;
use rustix::io::Errno;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use super::TcpTraffic;

/// What the environment needs of an operating system, beyond POSIX.
pub(super) trait Platform: Sync {
    /// Fills `bytes`, which are at most 256, from the system's generator.
    fn fill_random(&self, bytes: &mut [u8]);

    /// The highest soft limit on open files that the system grants below this hard limit; `None` is unlimited.
    fn open_file_count_max(&self, hard_limit: Option<u64>) -> Option<u64>;

    /// Locks a file against other processes, Apache Kafka included, and against a second lock in this one. Fails with
    /// `WouldBlock` if it is held. Dropping the result releases it.
    fn lock(&self, path: &Path) -> io::Result<Box<dyn Debug + Send + Sync>>;

    /// One read from the page cache. Fails with `AGAIN` instead of waiting, and with `OPNOTSUPP` if the system cannot tell.
    fn read_no_wait(&self, file: &File, buffer: &mut [u8], position: u64) -> Result<usize, Errno>;

    /// The calls that only save time, if the system has them.
    fn accelerations(&self) -> Option<&dyn Accelerations>;

    /// One vectored write to a socket.
    fn send(&self, socket: BorrowedFd<'_>, buffers: &[IoSlice<'_>], flush: Flush) -> Result<usize, Errno>;

    /// The kernel's counters of a connection, if it reports them.
    fn tcp_traffic(&self, socket: RawFd) -> Option<TcpTraffic>;
}

/// Calls without which everything still works.
pub(super) trait Accelerations: Sync {
    /// Starts to load a range into the page cache.
    fn start_read_ahead(&self, file: &File, position: u64, size_bytes: u64) -> io::Result<()>;

    /// Starts to write a range to the disk. It blocks while the device's queue is full.
    fn start_write_back(&self, file: &File, position: i64, size_bytes: i64);

    /// Allocates blocks for a range, and keeps the file's length.
    fn preallocate(&self, file: &File, position: u64, size_bytes: u64) -> io::Result<()>;

    /// Sends a part of a range without a copy through user space, and returns its size.
    fn send_file(
        &self,
        socket: BorrowedFd<'_>,
        file: &File,
        position: u64,
        size_bytes: usize,
    ) -> Result<usize, Errno>;

    /// Acknowledges at once what a socket has received.
    fn acknowledge_now(&self, socket: RawFd) -> io::Result<()>;

    /// Keeps a socket from being readable until it has `size_bytes`.
    fn set_low_water(&self, socket: RawFd, size_bytes: i32) -> io::Result<()>;
}

/// When sent bytes must leave.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Flush {
    Now,
    /// More follows at once, so the kernel may hold them back to fill a packet.
    Later,
}

/// The calls that this process uses.
#[cfg(target_os = "linux")]
pub(super) fn current() -> &'static dyn Platform {
    use std::sync::LazyLock;

    static IS_PORTABLE: LazyLock<bool> =
        LazyLock::new(|| std::env::var_os("OTTLA_PORTABLE_CALLS").is_some_and(|value| value == "1"));
    if *IS_PORTABLE { &portable::Portable } else { &linux::Linux }
}

/// The calls that this process uses.
#[cfg(not(target_os = "linux"))]
pub(super) fn current() -> &'static dyn Platform {
    &portable::Portable
}

/// Raises the soft limit on file descriptors as far as the system allows, and returns the resulting limit. Every connection
/// and open log needs descriptors, and most systems' default is far too low.
pub fn raise_open_file_limit() -> usize {
    let as_count =
        |limit: Option<u64>| limit.and_then(|count| usize::try_from(count).ok()).unwrap_or(usize::MAX);

    let limit = getrlimit(Resource::Nofile);
    let highest = current().open_file_count_max(limit.maximum);
    if as_count(highest) > as_count(limit.current) {
        // If this fails, the process keeps the current limit.
        let _ = setrlimit(Resource::Nofile, Rlimit { current: highest, ..limit });
    }
    as_count(getrlimit(Resource::Nofile).current)
}

/// The effective user id of this process.
pub fn user_id() -> u32 {
    rustix::process::geteuid().as_raw()
}

fn open_lock_file(path: &Path) -> io::Result<File> {
    OpenOptions::new().read(true).write(true).create(true).truncate(false).open(path)
}

/// Takes a POSIX record lock, which is the kind that Apache Kafka takes.
fn take_record_lock(file: &File) -> io::Result<()> {
    match rustix::fs::fcntl_lock(file, FlockOperation::NonBlockingLockExclusive) {
        Err(Errno::ACCESS) => Err(Errno::AGAIN.into()),
        outcome => Ok(outcome?),
    }
}
