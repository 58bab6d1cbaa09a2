//! The network: streams of bytes between nodes.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use bytes::{Bytes, BytesMut};

/// The network as one node sees it. Clones share it. `F` is the file type, since files are sent without a copy.
pub trait Net<F>: Clone + Send + Sync + 'static {
    /// An open connection.
    type Conn: Conn<F>;
    /// An open listening socket.
    type Listener: Listener<Self::Conn>;

    /// Listens on `host` (a name, an address, or empty for all interfaces) and `port` (0 for any free port).
    fn listen(&self, host: &str, port: u16) -> impl Future<Output = io::Result<Self::Listener>> + Send {
        self.listen_for(IpFamilies::Both, host, port)
    }

    /// Like [`Net::listen`], with a choice of what `0.0.0.0` and `::` mean.
    fn listen_for(
        &self,
        families: IpFamilies,
        host: &str,
        port: u16,
    ) -> impl Future<Output = io::Result<Self::Listener>> + Send;

    /// Connects to the first address of `host` that accepts. The caller sets the time limit.
    fn connect(&self, host: &str, port: u16) -> impl Future<Output = io::Result<Self::Conn>> + Send;

    /// The IP addresses of `host`. Without DNS, it must be an address itself.
    fn resolve(&self, host: &str) -> impl Future<Output = io::Result<Vec<IpAddr>>> + Send {
        std::future::ready(host.parse().map(|address| vec![address]).map_err(io::Error::other))
    }
}

/// Which connections a socket on a wildcard address accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IpFamilies {
    /// IPv4 and IPv6, as in Java.
    Both,
    /// Those of the address's own family, because another socket has the same port in the other (KIP-797).
    Own,
}

/// A listening socket.
pub trait Listener<C>: Send + 'static {
    /// The address it listens on.
    fn local_addr(&self) -> io::Result<SocketAddr>;

    /// The next connection.
    fn accept(&mut self) -> impl Future<Output = io::Result<C>> + Send;
}

/// A connection, before it is split into its two directions. Dropping both halves closes it.
pub trait Conn<F>: Send + 'static {
    /// The incoming direction.
    type Reader: ConnReader;
    /// The outgoing direction.
    type Writer: ConnWriter<F>;

    /// The peer's address.
    fn peer_addr(&self) -> SocketAddr;

    /// The two directions, for use by separate tasks.
    fn split(self) -> (Self::Reader, Self::Writer);
}

/// The incoming direction of a connection.
pub trait ConnReader: Send + 'static {
    /// Waits for at least one byte, and appends the received bytes to `buffer`, up to its spare capacity. Returns 0 if
    /// the peer closed the connection or there is no spare capacity. Cancel-safe.
    fn read(&mut self, buffer: &mut BytesMut) -> impl Future<Output = io::Result<usize>> + Send;

    /// Says that the peer will send this many more bytes without waiting for a response. The next read may then wait about a
    /// millisecond for them.
    fn expect_bytes(&mut self, _count: usize) {}

    /// How far the outgoing direction has got, if the system reports it. The reader has this method because the writer is
    /// busy for as long as a write takes.
    fn send_progress(&self) -> Option<SendProgress> {
        None
    }

    /// Completes the TLS handshake of an accepted connection, which the first read does otherwise. Cancel-safe.
    fn handshake(&mut self) -> impl Future<Output = io::Result<()>> + Send {
        async { Ok(()) }
    }

    /// The verified TLS certificate of a client, in DER, once the handshake is complete.
    fn peer_certificate(&self) -> Option<&[u8]> {
        None
    }
}

/// What has become of the bytes written to a connection. Writes do not show that: the kernel accepts megabytes at once,
/// and a slow line needs minutes for them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SendProgress {
    /// How many the peer has acknowledged since the connection was opened.
    pub acknowledged_bytes: u64,
    /// Whether others are still on their way.
    pub has_backlog: bool,
}

/// The outgoing direction of a connection.
pub trait ConnWriter<F>: Send + 'static {
    /// Sends all of `parts` in order. Not cancel-safe: a dropped call may have sent any prefix, and the connection
    /// must be closed.
    fn write(&mut self, parts: Vec<Part<F>>) -> impl Future<Output = io::Result<()>> + Send;
}

/// A piece of an outgoing frame: bytes in memory, or a file range that can be sent without a copy.
#[derive(Debug)]
pub enum Part<F> {
    /// Bytes in memory.
    Bytes(Bytes),
    /// `size_bytes` of `file` from `position`. The whole range must exist.
    File {
        /// The file, kept open until it is sent.
        file: Arc<F>,
        /// Where the range starts.
        position: u64,
        /// The length of the range.
        size_bytes: u64,
    },
}

impl<F> Part<F> {
    /// The length of this piece.
    pub fn size_bytes(&self) -> u64 {
        match self {
            Part::Bytes(bytes) => bytes.len() as u64,
            Part::File { size_bytes, .. } => *size_bytes,
        }
    }
}

impl<F> Clone for Part<F> {
    fn clone(&self) -> Self {
        match self {
            Part::Bytes(bytes) => Part::Bytes(bytes.clone()),
            Part::File { file, position, size_bytes } => {
                Part::File { file: Arc::clone(file), position: *position, size_bytes: *size_bytes }
            }
        }
    }
}
