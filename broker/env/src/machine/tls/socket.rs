//! The socket below TLS. rustls reads about one record at a time; reading ahead saves most of those system calls.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::{Buf, BytesMut};
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt, ReadBuf};
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout_at};

use crate::machine::socket_buffers::copy_bytes;

const READ_AHEAD_BYTES: usize = 64 << 10;

/// Reads ahead while a large message arrives. A connection that waits holds no buffer.
#[derive(Debug)]
pub(super) struct Socket {
    stream: TcpStream,
    buffer: BytesMut,
    /// Whether the last read filled all that the caller offered, so that more is likely to follow.
    is_busy: bool,
}

impl Socket {
    pub(super) fn new(stream: TcpStream) -> Self {
        Self { stream, buffer: BytesMut::new(), is_busy: false }
    }

    /// Sends the end of the stream, and discards what arrives until the peer closes or `deadline` passes. A TLS 1.3 client
    /// writes before it learns that its certificate was rejected; a reset would fail that write and hide the alert.
    pub(super) async fn close_gracefully(mut self, deadline: Instant) {
        if self.stream.shutdown().await.is_ok() {
            let _ = timeout_at(deadline, tokio::io::copy(&mut self.stream, &mut tokio::io::sink())).await;
        }
    }

    fn read_ahead(&mut self) -> io::Result<()> {
        self.buffer.reserve(copy_bytes(READ_AHEAD_BYTES));
        let read = self.stream.try_read_buf(&mut self.buffer);
        if self.buffer.is_empty() {
            (self.buffer, self.is_busy) = (BytesMut::new(), false);
        }
        match read {
            Err(error) if error.kind() != io::ErrorKind::WouldBlock => Err(error),
            _ => Ok(()),
        }
    }
}

impl AsyncRead for Socket {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        out: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if self.is_busy && self.buffer.is_empty() {
            self.read_ahead()?;
        }
        if self.buffer.is_empty() {
            ready!(Pin::new(&mut self.stream).poll_read(context, out))?;
            self.is_busy = out.remaining() == 0;
        } else {
            let count = self.buffer.len().min(out.remaining());
            out.put_slice(&self.buffer[..count]);
            self.buffer.advance(count);
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Socket {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}
