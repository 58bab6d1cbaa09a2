//! The sizes of the buffers that each socket of this process may hold, in the kernel and in user space.

use std::sync::OnceLock;

use tokio::net::{TcpListener, TcpStream};

/// Kafka's default for `SO_RCVBUF` and `SO_SNDBUF`.
const KERNEL_BYTES: usize = 102_400;

static COPY_BYTES_MAX: OnceLock<usize> = OnceLock::new();
static SIZES: OnceLock<SocketSizes> = OnceLock::new();

/// The kernel's buffers for sockets. `None` leaves a size to the system, which adapts it to the traffic.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SocketSizes {
    /// `SO_RCVBUF` of accepted connections.
    pub receive_bytes: Option<usize>,
    /// `SO_SNDBUF` of accepted connections.
    pub send_bytes: Option<usize>,
    /// `SO_RCVBUF` of the connections that this process opens.
    pub outgoing_receive_bytes: Option<usize>,
    /// How many connections may wait to be accepted.
    pub backlog: Option<usize>,
}

/// This process's side of a connection.
#[derive(Clone, Copy)]
pub(super) enum Side {
    Accepting,
    Connecting,
}

/// Sets the sizes for all later sockets. Only the first call counts.
pub fn set_socket_sizes(sizes: SocketSizes) {
    let _ = SIZES.set(sizes);
}

/// Keeps the buffers of all later sockets small, for a process with a low memory limit: the kernel's, which cgroup v2
/// charges to the process, do not grow, and at most `copy_bytes_max` are copied at a time. Only the first call counts.
pub fn limit_socket_buffers(copy_bytes_max: usize) {
    let _ = COPY_BYTES_MAX.set(copy_bytes_max);
}

/// The size of a buffer that has `usual_bytes` without a limit.
pub(super) fn copy_bytes(usual_bytes: usize) -> usize {
    COPY_BYTES_MAX.get().map_or(usual_bytes, |max| usual_bytes.min(*max))
}

/// Applies the configured sizes, or else the limit if there is one, to a new connection.
pub(super) fn apply(stream: &TcpStream, side: Side) -> std::io::Result<()> {
    let (sizes, limit) =
        (SIZES.get().copied().unwrap_or_default(), COPY_BYTES_MAX.get().map(|_| KERNEL_BYTES));
    let (receive_bytes, send_bytes) = match side {
        Side::Accepting => (sizes.receive_bytes, sizes.send_bytes),
        Side::Connecting => (sizes.outgoing_receive_bytes, None),
    };
    if let Some(bytes) = receive_bytes.or(limit) {
        rustix::net::sockopt::set_socket_recv_buffer_size(stream, bytes)?;
    }
    if let Some(bytes) = send_bytes.or(limit) {
        rustix::net::sockopt::set_socket_send_buffer_size(stream, bytes)?;
    }
    Ok(())
}

/// Applies the configured backlog to a socket that is listening already.
pub(super) fn apply_backlog(listener: &TcpListener) -> std::io::Result<()> {
    let Some(count) = SIZES.get().and_then(|sizes| sizes.backlog) else { return Ok(()) };
    Ok(rustix::net::listen(listener, i32::try_from(count).unwrap_or(i32::MAX))?)
}
