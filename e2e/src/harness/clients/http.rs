//! A minimal HTTP client for the health and metrics endpoints.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use anyhow::{Result, bail};

const LIMIT: Duration = Duration::from_secs(120);

/// Sends a GET request and returns the body. Fails unless the status is 200.
pub fn get(address: SocketAddr, path: &str) -> Result<String> {
    request(address, path, "HTTP/1.1")
}

/// Like [`get`], for a server that sends long responses in chunks unless the client speaks HTTP/1.0.
pub fn get_unchunked(address: SocketAddr, path: &str) -> Result<String> {
    request(address, path, "HTTP/1.0")
}

fn request(address: SocketAddr, path: &str, version: &str) -> Result<String> {
    let mut stream = TcpStream::connect_timeout(&address, LIMIT)?;
    stream.set_read_timeout(Some(LIMIT))?;
    write!(stream, "GET {path} {version}\r\nHost: {address}\r\nConnection: close\r\n\r\n")?;

    let mut response = String::new();
    stream.read_to_string(&mut response)?;
    match response.split_once("\r\n\r\n") {
        Some((head, body)) if head.starts_with(&format!("{version} 200 ")) => Ok(body.to_owned()),
        parts => {
            let first_line = |text: &str| text.lines().next().unwrap_or_default().to_owned();
            bail!(
                "GET {path} returned: {} {}",
                first_line(&response),
                first_line(parts.unwrap_or_default().1)
            )
        }
    }
}
