//! Detects whether the bytes of a request are moving.
//!
//! Writes to a socket do not show that: the kernel accepts megabytes at once, and a slow link needs minutes for them.
//! So progress is what the peer has acknowledged or sent, by the kernel's counters.

use std::io;
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::pin::pin;
use std::time::Duration;

use env::machine::TcpTraffic;
use env::{BucketError, BucketFuture, TransferProgress};
use tokio::net::TcpStream;

const SAMPLE_INTERVAL: Duration = Duration::from_millis(250);

tokio::task_local! {
    /// The progress of the current request, which `object_store` cannot pass on to the HTTP client.
    static PROGRESS: TransferProgress;
}

/// A second descriptor of a connection's socket, because TLS and HTTP own the first.
#[derive(Debug)]
pub(super) struct SocketMeter(OwnedFd);

/// A request whose progress is that of all HTTP exchanges in it.
pub(super) fn track<'a, T>(
    request: impl Future<Output = Result<T, BucketError>> + Send + 'a,
) -> BucketFuture<'a, T> {
    BucketFuture::new(|progress| PROGRESS.scope(progress, request))
}

/// Reports progress of the current request, if it is tracked.
pub(super) fn advance() {
    let _ = PROGRESS.try_with(TransferProgress::advance);
}

impl SocketMeter {
    pub(super) fn new(stream: &TcpStream) -> io::Result<Self> {
        stream.as_fd().try_clone_to_owned().map(Self)
    }

    /// Awaits `transfer`, and reports the socket's traffic meanwhile as progress.
    pub(super) async fn watch<T>(&self, transfer: impl Future<Output = T>) -> T {
        let mut transfer = pin!(transfer);
        loop {
            let before = self.transferred_bytes();
            if let Ok(output) = tokio::time::timeout(SAMPLE_INTERVAL, &mut transfer).await {
                return output;
            }

            if self.transferred_bytes() != before {
                advance();
            }
        }
    }

    fn transferred_bytes(&self) -> Option<u64> {
        let traffic = TcpTraffic::read(self.0.as_raw_fd())?;
        Some(traffic.sent.acknowledged_bytes + traffic.received_bytes)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    #[cfg_attr(not(target_os = "linux"), ignore = "needs TCP_INFO")]
    async fn a_draining_send_buffer_is_progress() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let mut server = listener.accept().await.unwrap().0;
        let meter = SocketMeter::new(&client).unwrap();

        // The client fills the kernel's buffers, and then writes nothing more.
        client.writable().await.unwrap();
        while client.try_write(&[0; 64 << 10]).is_ok() {}
        client.shutdown().await.unwrap();

        let progress = TransferProgress::default();
        let drain = meter.watch(async {
            server.read_to_end(&mut Vec::new()).await.unwrap();
            while !progress.take() {
                tokio::task::yield_now().await;
            }
        });
        let noticed = tokio::time::timeout(Duration::from_secs(60), PROGRESS.scope(progress.clone(), drain));
        assert!(noticed.await.is_ok());
    }
}
