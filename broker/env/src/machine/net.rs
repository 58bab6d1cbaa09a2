//! TCP sockets of the machine.
//!
//! In-memory parts are sent by vectored `sendmsg`. A small file range is read into memory and sent with its neighbours. A
//! large one is sent by `sendfile` in chunks, without a copy through user space. Each chunk is first loaded into the page
//! cache, because `sendfile` would otherwise block the worker on the disk. With TLS, or on a system without
//! `sendfile`, every range is read into memory, in pieces.

use std::collections::BTreeMap;
use std::io::{self, IoSlice};
use std::net::SocketAddr;
use std::os::fd::{AsFd, AsRawFd, RawFd};
use std::sync::Arc;

use bytes::{Buf, Bytes, BytesMut};
use rustix::io::Errno;
use tokio::io::{AsyncReadExt, Interest};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Handle;

use super::address_order::AddressTrial;
use super::disk::MachineFile;
use super::platform::{self, Accelerations, Flush};
use super::resolver::Resolver;
use super::socket_buffers::{self, copy_bytes};
use super::tcp::{self, TcpTraffic};
use super::threads::registering_with;
use super::tls::{Tls, TlsReader, TlsWriter};
use crate::{Conn, ConnReader, ConnWriter, File, IpFamilies, Listener, Net, Part, SendProgress};

/// Smaller file ranges are read into memory, which saves a system call and shares a packet with the frame header.
const SENDFILE_BYTES_MIN: u64 = 32 * 1024;

/// How much of a file is loaded into the page cache and sent at a time.
const SENDFILE_CHUNK_BYTES: u64 = 1024 * 1024;

/// How many bytes of file ranges are held in memory before they are sent.
pub(super) const GATHERED_BYTES_MAX: usize = 256 * 1024;
/// The same with TLS, which holds an encrypted copy too.
pub(super) const TLS_GATHERED_BYTES_MAX: usize = GATHERED_BYTES_MAX / 2;

/// The maximum number of buffers in one system call.
const BUFFERS_MAX: usize = 64;

#[cfg(test)]
tokio::task_local! {
    /// Whether the task's last `sendmsg` had `MSG_MORE`, which lets the kernel hold the bytes back.
    pub(super) static IS_CORKED: std::cell::Cell<bool>;
}

/// The network of this machine.
#[derive(Clone, Debug, Default)]
pub struct MachineNet {
    /// The TLS settings for listening and connecting, if any.
    pub(super) tls: Option<Arc<Tls>>,
    /// The TLS settings of each named listener, also used for connections to it.
    pub(super) listeners: Arc<BTreeMap<String, Arc<Tls>>>,
    /// Resolves every host name; tokio would do that on the blocking threads of the disk.
    pub(super) resolver: Arc<Resolver>,
    /// The runtime that polls new sockets; `None` for that of the task which creates them.
    pub(super) runtime: Option<Handle>,
}

impl Net<MachineFile> for MachineNet {
    type Conn = MachineConn;
    type Listener = MachineListener;

    async fn listen_for(&self, families: IpFamilies, host: &str, port: u16) -> io::Result<MachineListener> {
        let host = if host.is_empty() { "0.0.0.0" } else { host };
        let addresses = self.resolver.resolve(host, port).await?;
        let listening = async { tcp::listen(&addresses, families) };
        let listener = registering_with(self.runtime.as_ref(), listening).await?;
        Ok(MachineListener { listener, tls: self.tls.clone() })
    }

    async fn resolve(&self, host: &str) -> io::Result<Vec<std::net::IpAddr>> {
        Ok(self.resolver.resolve(host, 0).await?.iter().map(SocketAddr::ip).collect())
    }

    async fn connect(&self, host: &str, port: u16) -> io::Result<MachineConn> {
        let addresses = self.resolver.resolve(host, port).await?;
        let has_alternatives = addresses.len() > 1;
        let connecting = tcp::connect(addresses, socket_buffers::size_outgoing);
        let stream = registering_with(self.runtime.as_ref(), connecting).await?;

        let socket = stream.as_raw_fd();
        let address = stream.peer_addr()?;
        let unproven = has_alternatives.then_some(address);
        let trial = AddressTrial::begin(unproven);
        let stream = match &self.tls {
            None => Stream::Plain(stream),
            Some(tls) => Stream::Tls(tls.connect(host, stream).await?),
        };
        trial.pass();

        Ok(MachineConn { stream, socket, peer_addr: canonical(address), unproven })
    }
}

/// A listening socket.
#[derive(Debug)]
pub struct MachineListener {
    listener: TcpListener,
    tls: Option<Arc<Tls>>,
}

impl Listener<MachineConn> for MachineListener {
    fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(canonical(self.listener.local_addr()?))
    }

    async fn accept(&mut self) -> io::Result<MachineConn> {
        loop {
            match self.listener.accept().await.and_then(|(stream, _)| configure_stream(stream)) {
                // The peer closed the connection before it was accepted.
                Err(error)
                    if matches!(
                        error.kind(),
                        io::ErrorKind::ConnectionAborted
                            | io::ErrorKind::ConnectionReset
                            | io::ErrorKind::NotConnected
                            | io::ErrorKind::InvalidInput
                    ) => {}
                Err(error) => return Err(error),
                Ok((stream, peer_addr)) => {
                    let socket = stream.as_raw_fd();
                    let stream = match &self.tls {
                        None => Stream::Plain(stream),
                        Some(tls) => Stream::Tls(tls.accept(stream)?),
                    };
                    return Ok(MachineConn { stream, socket, peer_addr, unproven: None });
                }
            }
        }
    }
}

/// An open connection.
#[derive(Debug)]
pub struct MachineConn {
    stream: Stream,
    socket: RawFd,
    peer_addr: SocketAddr,
    unproven: Option<SocketAddr>,
}

#[derive(Debug)]
enum Stream {
    Plain(TcpStream),
    Tls((TlsReader, TlsWriter)),
}

/// Sets `TCP_NODELAY`, and returns the stream with its peer address.
fn configure_stream(stream: TcpStream) -> io::Result<(TcpStream, SocketAddr)> {
    stream.set_nodelay(true)?;
    let peer_addr = canonical(stream.peer_addr()?);
    Ok((stream, peer_addr))
}

/// Converts an IPv4-mapped IPv6 address from a dual-stack socket to IPv4.
fn canonical(addr: SocketAddr) -> SocketAddr {
    SocketAddr::new(addr.ip().to_canonical(), addr.port())
}

impl Conn<MachineFile> for MachineConn {
    type Reader = MachineReader;
    type Writer = MachineWriter;

    fn peer_addr(&self) -> SocketAddr {
        self.peer_addr
    }

    fn split(self) -> (MachineReader, MachineWriter) {
        let (half, writer) = match self.stream {
            Stream::Plain(stream) => {
                let (reader, writer) = stream.into_split();
                (Reader::Plain(reader), Writer::Plain(writer))
            }
            Stream::Tls((reader, writer)) => (Reader::Tls(reader), Writer::Tls(writer)),
        };
        (MachineReader { half, socket: self.socket, unproven: self.unproven }, MachineWriter(writer))
    }
}

/// The incoming direction.
#[derive(Debug)]
pub struct MachineReader {
    half: Reader,
    /// The descriptor that `half` keeps open.
    socket: RawFd,
    /// The peer's address until the first read, if its name has others.
    unproven: Option<SocketAddr>,
}

#[derive(Debug)]
enum Reader {
    Plain(OwnedReadHalf),
    Tls(TlsReader),
}

impl ConnReader for MachineReader {
    async fn read(&mut self, buffer: &mut BytesMut) -> io::Result<usize> {
        if buffer.len() == buffer.capacity() {
            return Ok(0);
        }
        // A socket that is always readable must still yield to other tasks.
        tokio::task::coop::consume_budget().await;

        let trial = AddressTrial::begin(self.unproven.take());
        let count = match &mut self.half {
            // After a short read, this waits without first trying another.
            Reader::Plain(half) => half.read_buf(buffer).await?,
            Reader::Tls(reader) => reader.read(buffer).await?,
        };
        if count > 0 {
            trial.pass();
        }
        Ok(count)
    }

    fn send_progress(&self) -> Option<SendProgress> {
        TcpTraffic::read(self.socket).map(|traffic| traffic.sent)
    }

    fn expect_bytes(&mut self, count: usize) {
        // Without TLS, clients write a request at once.
        if let Reader::Tls(reader) = &mut self.half {
            reader.expect_bytes(count);
        }
    }

    async fn handshake(&mut self) -> io::Result<()> {
        match &mut self.half {
            Reader::Plain(_) => Ok(()),
            Reader::Tls(reader) => reader.handshake().await,
        }
    }

    fn peer_certificate(&self) -> Option<&[u8]> {
        match &self.half {
            Reader::Plain(_) => None,
            Reader::Tls(reader) => reader.peer_certificate(),
        }
    }
}

/// The outgoing direction.
#[derive(Debug)]
pub struct MachineWriter(Writer);

#[derive(Debug)]
enum Writer {
    Plain(OwnedWriteHalf),
    Tls(TlsWriter),
}

impl ConnWriter<MachineFile> for MachineWriter {
    async fn write(&mut self, parts: Vec<Part<MachineFile>>) -> io::Result<()> {
        let mut gathered: Vec<Bytes> = Vec::with_capacity(parts.len());
        let is_tls = matches!(self.0, Writer::Tls(_));
        let gathered_bytes_max =
            copy_bytes(if is_tls { TLS_GATHERED_BYTES_MAX } else { GATHERED_BYTES_MAX }) as u64;
        let zero_copy = if is_tls { None } else { platform::current().accelerations() };

        let mut gathered_from_files = 0;
        let mut parts = parts.into_iter().peekable();
        while let Some(part) = parts.next() {
            match (part, zero_copy) {
                (Part::Bytes(bytes), _) => gathered.push(bytes),
                (Part::File { file, position, size_bytes }, Some(calls))
                    if size_bytes >= SENDFILE_BYTES_MIN =>
                {
                    self.send_bytes(&gathered, Flush::Later).await?;
                    gathered.clear();
                    gathered_from_files = 0;
                    self.send_file(calls, &file, position, size_bytes).await?;
                }
                (Part::File { file, position, size_bytes }, _) => {
                    let mut cursor = position;
                    let end = position + size_bytes;
                    while cursor < end {
                        let size_bytes = (end - cursor).min(gathered_bytes_max - gathered_from_files);
                        gathered.push(read_range(&file, cursor, size_bytes as usize).await?);
                        cursor += size_bytes;
                        gathered_from_files += size_bytes;

                        if gathered_from_files == gathered_bytes_max {
                            let is_end = cursor == end && parts.peek().is_none();
                            self.send_bytes(&gathered, if is_end { Flush::Now } else { Flush::Later })
                                .await?;
                            gathered.clear();
                            gathered_from_files = 0;
                        }
                    }
                }
            }
        }

        self.send_bytes(&gathered, Flush::Now).await
    }
}

impl MachineWriter {
    /// Sends the buffers in order; `last_flush` applies to the last bytes.
    async fn send_bytes(&mut self, buffers: &[Bytes], last_flush: Flush) -> io::Result<()> {
        let mut slices: Vec<IoSlice<'_>> = buffers.iter().map(|bytes| IoSlice::new(bytes)).collect();
        let mut slices = &mut slices[..];
        let stream: &TcpStream = match &mut self.0 {
            Writer::Plain(half) => OwnedWriteHalf::as_ref(half),
            Writer::Tls(writer) => return writer.send(slices, last_flush == Flush::Now).await,
        };
        IoSlice::advance_slices(&mut slices, 0);

        while !slices.is_empty() {
            let batch = &slices[..slices.len().min(BUFFERS_MAX)];
            let flush = if batch.len() < slices.len() { Flush::Later } else { last_flush };
            #[cfg(test)]
            let _ = IS_CORKED.try_with(|is_corked| is_corked.set(flush == Flush::Later));
            let sent = stream
                .async_io(Interest::WRITABLE, || {
                    retry_on_eintr(|| platform::current().send(stream.as_fd(), batch, flush))
                })
                .await?;
            IoSlice::advance_slices(&mut slices, sent);
        }
        Ok(())
    }

    /// Sends the range without a copy through user space.
    async fn send_file(
        &mut self,
        calls: &'static dyn Accelerations,
        file: &MachineFile,
        position: u64,
        size_bytes: u64,
    ) -> io::Result<()> {
        let end = position + size_bytes;
        let mut cursor = position;
        let Writer::Plain(half) = &self.0 else { unreachable!("with TLS, file ranges are read into memory") };
        let stream: &TcpStream = half.as_ref();
        while cursor < end {
            let chunk_end = end.min(cursor + SENDFILE_CHUNK_BYTES);
            if !file.is_cached(cursor, chunk_end - cursor)? {
                file.read_ahead(calls, cursor, chunk_end - cursor).await?;
            }
            while cursor < chunk_end {
                let requested = (chunk_end - cursor) as usize;
                let sent = stream
                    .async_io(Interest::WRITABLE, || {
                        retry_on_eintr(|| {
                            file.inline(|file| calls.send_file(stream.as_fd(), file, cursor, requested))
                        })
                    })
                    .await?;

                if sent == 0 {
                    return Err(io::Error::new(
                        io::ErrorKind::UnexpectedEof,
                        "the file was truncated while it was being sent",
                    ));
                }
                cursor += sent as u64;
            }
        }
        Ok(())
    }
}

/// Reads a file range into memory.
async fn read_range(file: &MachineFile, position: u64, size_bytes: usize) -> io::Result<Bytes> {
    // rustls copies the bytes behind a record header in a buffer that is aligned like this one. On AMD's Zen 3, glibc copies
    // 15 times slower if the target lies a few bytes further into its page than the source.
    const TLS_HEADER_BYTES: usize = 5;

    let mut buffer = BytesMut::zeroed(TLS_HEADER_BYTES + size_bytes);
    buffer.advance(TLS_HEADER_BYTES);
    let read = match file.read_cached_at(&mut buffer, position)? {
        Some(count) => {
            buffer.truncate(count);
            buffer.freeze()
        }
        None => file.read_at(position, size_bytes).await?,
    };

    if read.len() < size_bytes {
        return Err(io::Error::new(
            io::ErrorKind::UnexpectedEof,
            "the file was truncated while it was being sent",
        ));
    }
    Ok(read)
}

/// Retries a system call that a signal interrupted.
fn retry_on_eintr<T>(mut call: impl FnMut() -> rustix::io::Result<T>) -> io::Result<T> {
    loop {
        match call() {
            Err(Errno::INTR) => {}
            result => return Ok(result?),
        }
    }
}
