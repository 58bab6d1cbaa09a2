//! Lets a reader sleep while the rest of a request arrives. librdkafka sends a TLS record for about each message, and waking
//! up for each costs more than decrypting it.

use std::os::fd::{AsRawFd, RawFd};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use tokio::net::TcpStream;

use crate::machine::platform::{self, Accelerations};

/// Fewer bytes are not worth three system calls.
const AWAITED_BYTES_MIN: usize = 4 << 10;
/// Half of the smallest default buffer.
const AWAITED_BYTES_MAX: usize = 48 << 10;
/// The kernel delays its ACKs while nothing is read, which stalls a sender of very small packets.
pub(super) const WAIT_MAX: Duration = Duration::from_millis(1);
const RECORD_HEADER_BYTES: usize = 5;

/// `SO_RCVLOWAT` of a socket. Whoever uses it must keep that socket open.
#[derive(Debug)]
pub(super) struct LowWater {
    socket: RawFd,
    /// What rustls holds of an incomplete record.
    held_bytes: AtomicUsize,
}

/// Restores the default when it is dropped.
pub(super) struct Raised<'a> {
    mark: &'a LowWater,
    calls: &'static dyn Accelerations,
}

impl LowWater {
    pub(super) fn new(stream: &TcpStream) -> Self {
        Self { socket: stream.as_raw_fd(), held_bytes: AtomicUsize::new(0) }
    }

    /// Keeps the socket from being readable until `plain_bytes` may have arrived. Encrypted, they are never fewer.
    pub(super) fn raise(&self, plain_bytes: usize) -> Option<Raised<'_>> {
        let calls = platform::current().accelerations()?;
        let bytes =
            plain_bytes.saturating_sub(self.held_bytes.load(Ordering::Relaxed)).min(AWAITED_BYTES_MAX);
        let is_raised = bytes >= AWAITED_BYTES_MIN
            // What is still unacknowledged would count against the sender's congestion window.
            && calls.acknowledge_now(self.socket).is_ok()
            && calls.set_low_water(self.socket, bytes as i32).is_ok();
        is_raised.then(|| Raised { mark: self, calls })
    }
}

impl Drop for Raised<'_> {
    fn drop(&mut self) {
        // It cannot fail on a socket that has just accepted a higher value.
        let _ = self.calls.set_low_water(self.mark.socket, 1);
    }
}

/// Follows the boundaries of the TLS records that rustls is given.
#[derive(Debug, Default)]
pub(super) struct RecordPosition {
    offset: usize,
    /// The last two bytes of the header.
    length: u16,
}

impl RecordPosition {
    pub(super) fn advance(&mut self, mut bytes: &[u8], mark: &LowWater) {
        while let Some(&first) = bytes.first() {
            let is_header = self.offset < RECORD_HEADER_BYTES;
            if is_header {
                self.length = self.length << 8 | u16::from(first);
            }
            let size = RECORD_HEADER_BYTES + usize::from(self.length);
            let count = if is_header { 1 } else { bytes.len().min(size - self.offset) };
            self.offset = (self.offset + count) % size;
            bytes = &bytes[count..];
        }
        mark.held_bytes.store(self.offset, Ordering::Relaxed);
    }
}
