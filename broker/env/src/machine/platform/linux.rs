//! Linux's system calls.

use std::ffi::c_int;
use std::fmt::Debug;
use std::fs::File;
use std::io::{self, IoSlice, IoSliceMut};
use std::num::NonZeroU64;
use std::os::fd::{AsRawFd, BorrowedFd, RawFd};
use std::path::Path;

use rustix::fs::{Advice, FallocateFlags, FlockOperation};
use rustix::io::{Errno, ReadWriteFlags};
use rustix::net::{SendAncillaryBuffer, SendFlags};
use rustix::rand::GetRandomFlags;

use super::{Accelerations, Flush, Platform, TcpTraffic, open_lock_file, take_record_lock};
use crate::SendProgress;

pub(super) struct Linux;

impl Platform for Linux {
    fn fill_random(&self, bytes: &mut [u8]) {
        let filled = rustix::rand::getrandom(&mut *bytes, GetRandomFlags::empty());
        assert_eq!(filled, Ok(bytes.len()), "getrandom fills the buffer");
    }

    fn open_file_count_max(&self, hard_limit: Option<u64>) -> Option<u64> {
        hard_limit
    }

    /// A record lock does not exclude its own process, and an `flock` does.
    fn lock(&self, path: &Path) -> io::Result<Box<dyn Debug + Send + Sync>> {
        let file = open_lock_file(path)?;
        rustix::fs::flock(&file, FlockOperation::NonBlockingLockExclusive)?;
        take_record_lock(&file)?;
        Ok(Box::new(file))
    }

    fn read_no_wait(&self, file: &File, buffer: &mut [u8], position: u64) -> Result<usize, Errno> {
        rustix::io::preadv2(file, &mut [IoSliceMut::new(buffer)], position, ReadWriteFlags::NOWAIT)
    }

    fn accelerations(&self) -> Option<&dyn Accelerations> {
        Some(self)
    }

    fn send(&self, socket: BorrowedFd<'_>, buffers: &[IoSlice<'_>], flush: Flush) -> Result<usize, Errno> {
        let flags = match flush {
            Flush::Now => SendFlags::NOSIGNAL,
            Flush::Later => SendFlags::NOSIGNAL | SendFlags::MORE,
        };
        rustix::net::sendmsg(socket, buffers, &mut SendAncillaryBuffer::default(), flags)
    }

    #[allow(unsafe_code)]
    fn tcp_traffic(&self, socket: RawFd) -> Option<TcpTraffic> {
        // SAFETY: `tcp_info` consists of integers.
        let mut info: libc::tcp_info = unsafe { std::mem::zeroed() };
        let mut size = size_of_val(&info) as libc::socklen_t;
        let pointer = (&raw mut info).cast();

        // SAFETY: the kernel writes at most `size` bytes to `info`.
        let result =
            unsafe { libc::getsockopt(socket, libc::IPPROTO_TCP, libc::TCP_INFO, pointer, &raw mut size) };
        // An emulator may fill only the first field.
        if result != 0 || size as usize <= std::mem::offset_of!(libc::tcp_info, tcpi_notsent_bytes) {
            return None;
        }

        let has_backlog = info.tcpi_unacked > 0 || info.tcpi_notsent_bytes > 0;
        let sent = SendProgress { acknowledged_bytes: info.tcpi_bytes_acked, has_backlog };
        Some(TcpTraffic { sent, received_bytes: info.tcpi_bytes_received })
    }
}

impl Accelerations for Linux {
    fn start_read_ahead(&self, file: &File, position: u64, size_bytes: u64) -> io::Result<()> {
        Ok(rustix::fs::fadvise(file, position, NonZeroU64::new(size_bytes), Advice::WillNeed)?)
    }

    fn start_write_back(&self, file: &File, position: i64, size_bytes: i64) {
        // SAFETY: a system call on an open descriptor, without pointers. Its failure only costs the early start.
        #[allow(unsafe_code)]
        unsafe {
            libc::sync_file_range(file.as_raw_fd(), position, size_bytes, libc::SYNC_FILE_RANGE_WRITE);
        }
    }

    fn preallocate(&self, file: &File, position: u64, size_bytes: u64) -> io::Result<()> {
        Ok(rustix::fs::fallocate(file, FallocateFlags::KEEP_SIZE, position, size_bytes)?)
    }

    fn send_file(
        &self,
        socket: BorrowedFd<'_>,
        file: &File,
        mut position: u64,
        size_bytes: usize,
    ) -> Result<usize, Errno> {
        rustix::fs::sendfile(socket, file, Some(&mut position), size_bytes)
    }

    fn acknowledge_now(&self, socket: RawFd) -> io::Result<()> {
        set_option(socket, libc::IPPROTO_TCP, libc::TCP_QUICKACK, 1)
    }

    fn set_low_water(&self, socket: RawFd, size_bytes: i32) -> io::Result<()> {
        set_option(socket, libc::SOL_SOCKET, libc::SO_RCVLOWAT, size_bytes)
    }
}

fn set_option(socket: RawFd, level: c_int, option: c_int, value: c_int) -> io::Result<()> {
    let pointer = (&raw const value).cast();
    let size = size_of_val(&value) as libc::socklen_t;
    // SAFETY: the kernel only reads `value`, which outlives the call. rustix lacks `SO_RCVLOWAT`.
    #[allow(unsafe_code)]
    let result = unsafe { libc::setsockopt(socket, level, option, pointer, size) };
    if result == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
}
