//! Probes the readiness of this pod's broker through its HTTP port.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

/// How long the broker may take to respond: less than the default probe timeout of one second.
const RESPONSE_TIMEOUT: Duration = Duration::from_millis(800);
/// The number of bytes that are read from a response.
const RESPONSE_BYTES_MAX: u64 = 4096;

/// The HTTP endpoint of the broker.
#[derive(Clone, Copy, Debug)]
pub struct Broker {
    http: SocketAddr,
}

impl Broker {
    /// The broker that serves metrics and health checks on this port.
    pub fn new(http_port: u16) -> Self {
        Self { http: (Ipv4Addr::LOCALHOST, http_port).into() }
    }

    /// The reason why the broker is not ready; `None` if it is ready.
    pub async fn unready_reason(&self) -> Option<String> {
        match timeout(RESPONSE_TIMEOUT, get(self.http, "/readyz")).await {
            Ok(Ok(response)) => match response.split_once("\r\n\r\n") {
                Some((head, _)) if head.split(' ').nth(1) == Some("200") => None,
                Some((_, reason)) => Some(reason.trim().to_owned()),
                None => Some("the broker's response to /readyz is not valid HTTP".to_owned()),
            },
            Ok(Err(error)) => Some(format!("the broker does not respond to /readyz: {error}")),
            Err(_) => Some(format!(
                "the broker did not respond to /readyz within {} ms",
                RESPONSE_TIMEOUT.as_millis()
            )),
        }
    }
}

async fn get(address: SocketAddr, path: &str) -> io::Result<String> {
    let mut stream = TcpStream::connect(address).await?;
    let request = format!("GET {path} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).await?;
    let mut response = Vec::new();
    stream.take(RESPONSE_BYTES_MAX).read_to_end(&mut response).await?;
    Ok(String::from_utf8_lossy(&response).into_owned())
}
