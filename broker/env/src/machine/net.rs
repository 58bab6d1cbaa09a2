//! TCP of the machine.
//!
//! Sending: what is in memory goes by `sendmsg` with many buffers. A small range of a file is read into memory and goes
//! along with its neighbours; a large one goes by `sendfile`, chunk by chunk, and never passes through memory of ours.
//! Before a chunk is sent it is made sure that it is in the page cache, since `sendfile` would let the worker wait for
//! the disk. Over TLS all of it passes through memory.

use std::collections::BTreeMap;
use std::io::{self, IoSlice};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use rustix::io::Errno;
use rustix::net::{SendAncillaryBuffer, SendFlags};
use tokio::io::Interest;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};

use super::disk::MachineFile;
use super::resolver::Resolver;
use super::tls::{Tls, TlsReader, TlsWriter};
use crate::{Conn, ConnReader, ConnWriter, File, Listener, Net, Part};

/// File ranges below this are read into memory: one system call less, and one packet with the frame's header.
const SENDFILE_BYTES_MIN: u64 = 32 * 1024;

/// How much of a file is made sure to be cached, and sent, at once.
const SENDFILE_CHUNK_BYTES: u64 = 1024 * 1024;

/// How many bytes of small file ranges are held in memory before they are sent.
pub(super) const GATHERED_BYTES_MAX: usize = 256 * 1024;

/// How many buffers go into one system call.
const BUFFERS_MAX: usize = 64;

#[cfg(test)]
tokio::task_local! {
    /// Whether the task's last `sendmsg` had `MSG_MORE`, which lets the kernel hold the bytes back.
    pub(super) static IS_CORKED: std::cell::Cell<bool>;
}

/// The TCP of this machine.
#[derive(Clone, Debug, Default)]
pub struct MachineNet {
    /// What protects that which listens and connects.
    pub(super) tls: Option<Arc<Tls>>,
    /// What protects the listeners of these names, and connections to them.
    pub(super) listeners: Arc<BTreeMap<String, Arc<Tls>>>,
    /// Resolves every host name; tokio would do that on the threads that wait for the disk.
    pub(super) resolver: Arc<Resolver>,
}

impl Net<MachineFile> for MachineNet {
    type Conn = MachineConn;
    type Listener = MachineListener;

    async fn listen(&self, host: &str, port: u16) -> io::Result<MachineListener> {
        let listener = if host.is_empty() {
            // One socket for both families where the machine has both.
            match TcpListener::bind((Ipv6Addr::UNSPECIFIED, port)).await {
                Err(error) if error.kind() != io::ErrorKind::AddrInUse => {
                    TcpListener::bind((Ipv4Addr::UNSPECIFIED, port)).await?
                }
                bound => bound?,
            }
        } else {
            TcpListener::bind(&self.resolver.resolve(host, port).await?[..]).await?
        };
        Ok(MachineListener { listener, tls: self.tls.clone() })
    }

    async fn connect(&self, host: &str, port: u16) -> io::Result<MachineConn> {
        let addresses = self.resolver.resolve(host, port).await?;
        let (stream, peer_addr) = prepared(TcpStream::connect(&addresses[..]).await?)?;
        let stream = match &self.tls {
            None => Stream::Plain(stream),
            Some(tls) => Stream::Tls(tls.connect(host, stream).await?),
        };
        Ok(MachineConn { stream, peer_addr })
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
            match self.listener.accept().await.and_then(|(stream, _)| prepared(stream)) {
                // The other side gave up before we came to it.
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
                    let stream = match &self.tls {
                        None => Stream::Plain(stream),
                        Some(tls) => Stream::Tls(tls.accept(stream)?),
                    };
                    return Ok(MachineConn { stream, peer_addr });
                }
            }
        }
    }
}

/// An open connection.
#[derive(Debug)]
pub struct MachineConn {
    stream: Stream,
    peer_addr: SocketAddr,
}

#[derive(Debug)]
enum Stream {
    Plain(TcpStream),
    Tls((TlsReader, TlsWriter)),
}

/// A connection that sends at once what it is given, and its other side.
fn prepared(stream: TcpStream) -> io::Result<(TcpStream, SocketAddr)> {
    stream.set_nodelay(true)?;
    let peer_addr = canonical(stream.peer_addr()?);
    Ok((stream, peer_addr))
}

/// The address as IPv4 where a socket of both families shows it as mapped into IPv6.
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
        match self.stream {
            Stream::Plain(stream) => {
                let (reader, writer) = stream.into_split();
                (MachineReader(Reader::Plain(reader)), MachineWriter(Writer::Plain(writer)))
            }
            Stream::Tls((reader, writer)) => {
                (MachineReader(Reader::Tls(reader)), MachineWriter(Writer::Tls(writer)))
            }
        }
    }
}

/// The incoming direction.
#[derive(Debug)]
pub struct MachineReader(Reader);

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
        // What is always readable must still leave the thread to others at times.
        tokio::task::coop::consume_budget().await;
        let half = match &mut self.0 {
            Reader::Plain(half) => half,
            Reader::Tls(reader) => return reader.read(buffer).await,
        };
        loop {
            half.readable().await?;
            match half.try_read_buf(buffer) {
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
                read => return read,
            }
        }
    }

    async fn handshake(&mut self) -> io::Result<()> {
        match &mut self.0 {
            Reader::Plain(_) => Ok(()),
            Reader::Tls(reader) => reader.handshake().await,
        }
    }

    fn peer_certificate(&self) -> Option<&[u8]> {
        match &self.0 {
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
        let mut gathered_from_files = 0;
        let mut parts = parts.into_iter().peekable();
        while let Some(part) = parts.next() {
            // What is sent with this flag waits in the kernel for what follows: never for the last part.
            let flags = if parts.peek().is_some() { SendFlags::MORE } else { SendFlags::empty() };
            match part {
                Part::Bytes(bytes) => gathered.push(bytes),
                Part::File { file, position, size_bytes } if size_bytes < SENDFILE_BYTES_MIN => {
                    gathered.push(read_range(&file, position, size_bytes as usize).await?);
                    gathered_from_files += size_bytes as usize;
                    if gathered_from_files >= GATHERED_BYTES_MAX {
                        self.send_bytes(&gathered, flags).await?;
                        gathered.clear();
                        gathered_from_files = 0;
                    }
                }
                Part::File { file, position, size_bytes } => {
                    self.send_bytes(&gathered, SendFlags::MORE).await?;
                    gathered.clear();
                    gathered_from_files = 0;
                    self.send_file(&file, position, size_bytes).await?;
                }
            }
        }
        self.send_bytes(&gathered, SendFlags::empty()).await
    }
}

impl MachineWriter {
    /// Sends the buffers in order; the last bytes carry `last_flags`.
    async fn send_bytes(&mut self, buffers: &[Bytes], last_flags: SendFlags) -> io::Result<()> {
        let mut slices: Vec<IoSlice<'_>> = buffers.iter().map(|bytes| IoSlice::new(bytes)).collect();
        let mut slices = &mut slices[..];
        let stream: &TcpStream = match &mut self.0 {
            Writer::Plain(half) => OwnedWriteHalf::as_ref(half),
            Writer::Tls(writer) => return writer.send(slices, !last_flags.contains(SendFlags::MORE)).await,
        };
        IoSlice::advance_slices(&mut slices, 0);
        while !slices.is_empty() {
            let batch = &slices[..slices.len().min(BUFFERS_MAX)];
            let more = if batch.len() < slices.len() { SendFlags::MORE } else { last_flags };
            let flags = SendFlags::NOSIGNAL | more;
            #[cfg(test)]
            let _ = IS_CORKED.try_with(|is_corked| is_corked.set(flags.contains(SendFlags::MORE)));
            let sent = stream
                .async_io(Interest::WRITABLE, || {
                    uninterrupted(|| {
                        rustix::net::sendmsg(stream, batch, &mut SendAncillaryBuffer::default(), flags)
                    })
                })
                .await?;
            IoSlice::advance_slices(&mut slices, sent);
        }
        Ok(())
    }

    /// Sends the range, without passing it through memory of ours where nothing is to be done to it.
    async fn send_file(&mut self, file: &MachineFile, position: u64, size_bytes: u64) -> io::Result<()> {
        let end = position + size_bytes;
        let mut at = position;
        let stream: &TcpStream = match &mut self.0 {
            Writer::Plain(half) => OwnedWriteHalf::as_ref(half),
            Writer::Tls(writer) => {
                while at < end {
                    let size_bytes = (end - at).min(GATHERED_BYTES_MAX as u64);
                    let bytes = read_range(file, at, size_bytes as usize).await?;
                    writer.send(&mut [IoSlice::new(&bytes)], false).await?;
                    at += size_bytes;
                }
                return Ok(());
            }
        };
        while at < end {
            let chunk_end = end.min(at + SENDFILE_CHUNK_BYTES);
            if !file.is_cached(at, chunk_end - at)? {
                file.read_ahead(at, chunk_end - at).await?;
            }
            while at < chunk_end {
                let wanted = (chunk_end - at) as usize;
                let sent = stream
                    .async_io(Interest::WRITABLE, || {
                        let mut from = at;
                        uninterrupted(|| {
                            rustix::fs::sendfile(stream, &**file.handle(), Some(&mut from), wanted)
                        })
                    })
                    .await?;
                if sent == 0 {
                    return Err(io::Error::new(
                        io::ErrorKind::UnexpectedEof,
                        "the file was cut while it was sent",
                    ));
                }
                at += sent as u64;
            }
        }
        Ok(())
    }
}

/// A small range of a file, in memory.
async fn read_range(file: &MachineFile, position: u64, size_bytes: usize) -> io::Result<Bytes> {
    let mut buffer = BytesMut::zeroed(size_bytes);
    let read = match file.read_cached_at(&mut buffer, position)? {
        Some(count) => {
            buffer.truncate(count);
            buffer.freeze()
        }
        None => file.read_at(position, size_bytes).await?,
    };
    if read.len() < size_bytes {
        return Err(io::Error::new(io::ErrorKind::UnexpectedEof, "the file was cut while it was sent"));
    }
    Ok(read)
}

/// Repeats a system call that a signal cut short.
fn uninterrupted<T>(mut call: impl FnMut() -> rustix::io::Result<T>) -> io::Result<T> {
    loop {
        match call() {
            Err(Errno::INTR) => {}
            result => return Ok(result?),
        }
    }
}
