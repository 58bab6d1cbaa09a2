//! The sizes of the buffers that each socket of this process may hold, in the kernel and in user space.

use std::sync::OnceLock;

use tokio::net::TcpStream;

/// Kafka's default for `SO_RCVBUF` and `SO_SNDBUF`.
const KERNEL_BYTES: usize = 102_400;

static COPY_BYTES_MAX: OnceLock<usize> = OnceLock::new();

/// Keeps the buffers of all later sockets small, for a process with a low memory limit: the kernel's, which cgroup v2
/// charges to the process, do not grow, and at most `copy_bytes_max` are copied at a time. Only the first call counts.
pub fn limit_socket_buffers(copy_bytes_max: usize) {
    let _ = COPY_BYTES_MAX.set(copy_bytes_max);
}

/// The size of a buffer that has `usual_bytes` without a limit.
pub(super) fn copy_bytes(usual_bytes: usize) -> usize {
    COPY_BYTES_MAX.get().map_or(usual_bytes, |max| usual_bytes.min(*max))
}

/// Applies the limit, if there is one, to a new connection.
pub(super) fn apply(stream: &TcpStream) -> std::io::Result<()> {
    if COPY_BYTES_MAX.get().is_some() {
        rustix::net::sockopt::set_socket_recv_buffer_size(stream, KERNEL_BYTES)?;
        rustix::net::sockopt::set_socket_send_buffer_size(stream, KERNEL_BYTES)?;
    }
    Ok(())
}
