//! The sizes of the buffers that each socket of this process may hold, in the kernel and in user space.

use std::io;
use std::net::SocketAddr;
use std::os::fd::AsFd;
use std::sync::OnceLock;

use tokio::net::{TcpListener, TcpSocket, TcpStream};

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

/// Applies the configured sizes to a socket that is listening already. Its connections inherit them.
pub(super) fn configure_listener(listener: &TcpListener) -> io::Result<()> {
    let sizes = SIZES.get().copied().unwrap_or_default();
    resize(listener, sizes.receive_bytes, sizes.send_bytes)?;
    let Some(count) = sizes.backlog else { return Ok(()) };
    Ok(rustix::net::listen(listener, i32::try_from(count).unwrap_or(i32::MAX))?)
}

/// Connects to the first address that accepts, with the configured sizes.
pub(super) async fn connect(addresses: &[SocketAddr]) -> io::Result<TcpStream> {
    let mut result = Err(io::Error::new(io::ErrorKind::InvalidInput, "the host has no address"));
    for address in addresses {
        result = connect_to(*address).await;
        if result.is_ok() {
            break;
        }
    }
    result
}

async fn connect_to(address: SocketAddr) -> io::Result<TcpStream> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    resize(&socket, SIZES.get().and_then(|sizes| sizes.outgoing_receive_bytes), None)?;
    socket.connect(address).await
}

/// Sets these sizes, or else the limit if there is one. This must precede the TCP handshake: afterwards, Linux can advertise
/// more than the buffer holds and drops the excess, so that the sender backs off for seconds and counts as stalled.
fn resize(socket: &impl AsFd, receive_bytes: Option<usize>, send_bytes: Option<usize>) -> io::Result<()> {
    let limit = COPY_BYTES_MAX.get().map(|_| KERNEL_BYTES);
    if let Some(bytes) = receive_bytes.or(limit) {
        rustix::net::sockopt::set_socket_recv_buffer_size(socket, bytes)?;
    }
    if let Some(bytes) = send_bytes.or(limit) {
        rustix::net::sockopt::set_socket_send_buffer_size(socket, bytes)?;
    }
    Ok(())
}
