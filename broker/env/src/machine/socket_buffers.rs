//! The sizes of the buffers that each socket of this process may hold, in the kernel and in user space.

use std::io;
use std::sync::OnceLock;

use tokio::net::TcpSocket;

/// Kafka's default for `SO_RCVBUF` and `SO_SNDBUF`.
const KERNEL_BYTES: usize = 102_400;
const BACKLOG_DEFAULT: u32 = 1024;

static COPY_BYTES_MAX: OnceLock<usize> = OnceLock::new();
static SIZES: OnceLock<SocketSizes> = OnceLock::new();

/// The kernel's buffers for sockets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SocketSizes {
    /// `SO_RCVBUF` of accepted connections.
    pub receive: BufferSize,
    /// `SO_SNDBUF` of accepted connections.
    pub send: BufferSize,
    /// `SO_RCVBUF` of the connections that this process opens.
    pub outgoing_receive: BufferSize,
    /// How many connections may wait to be accepted.
    pub backlog: Option<usize>,
}

/// The size of one of the kernel's buffers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum BufferSize {
    /// Adaptive, unless the process [limits its buffers](limit_socket_buffers).
    #[default]
    Default,
    /// The system adapts it to the traffic.
    Adaptive,
    /// This many bytes.
    Fixed(usize),
}

impl BufferSize {
    fn fixed_bytes(self) -> Option<usize> {
        match self {
            Self::Default => COPY_BYTES_MAX.get().map(|_| KERNEL_BYTES),
            Self::Adaptive => None,
            Self::Fixed(bytes) => Some(bytes),
        }
    }
}

/// Sets the sizes for all later sockets. Only the first call counts.
pub fn set_socket_sizes(sizes: SocketSizes) {
    let _ = SIZES.set(sizes);
}

/// Keeps the buffers of all later sockets small, for a process with a low memory limit: the kernel's, which cgroup v2
/// charges to the process, do not grow by default, and at most `copy_bytes_max` are copied at a time. Only the first call
/// counts.
pub fn limit_socket_buffers(copy_bytes_max: usize) {
    let _ = COPY_BYTES_MAX.set(copy_bytes_max);
}

/// The size of a buffer that has `usual_bytes` without a limit.
pub(super) fn copy_bytes(usual_bytes: usize) -> usize {
    COPY_BYTES_MAX.get().map_or(usual_bytes, |max| usual_bytes.min(*max))
}

/// How many connections may wait to be accepted.
pub(super) fn backlog() -> u32 {
    sizes().backlog.and_then(|count| u32::try_from(count).ok()).unwrap_or(BACKLOG_DEFAULT)
}

/// Applies the configured sizes to a socket that is about to listen. Its connections inherit them.
pub(super) fn size_listening(socket: &TcpSocket) -> io::Result<()> {
    resize(socket, sizes().receive, sizes().send)
}

/// Applies the configured sizes to a socket that is about to connect.
pub(super) fn size_outgoing(socket: &TcpSocket) -> io::Result<()> {
    resize(socket, sizes().outgoing_receive, BufferSize::Default)
}

fn sizes() -> SocketSizes {
    SIZES.get().copied().unwrap_or_default()
}

/// This must precede the TCP handshake: afterwards, Linux can advertise more than the buffer holds and drops the excess,
/// so that the sender backs off for seconds and counts as stalled.
fn resize(socket: &TcpSocket, receive: BufferSize, send: BufferSize) -> io::Result<()> {
    if let Some(bytes) = receive.fixed_bytes() {
        rustix::net::sockopt::set_socket_recv_buffer_size(socket, bytes)?;
    }
    if let Some(bytes) = send.fixed_bytes() {
        rustix::net::sockopt::set_socket_send_buffer_size(socket, bytes)?;
    }
    Ok(())
}
