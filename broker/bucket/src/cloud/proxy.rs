//! Tunnels through an HTTP proxy, with CONNECT. TLS runs inside the tunnel, so the proxy sees only the host's name.
//!
//! An error shows only the status of the proxy's response, because its text may quote the login.

use std::{fmt, io};

use base64::prelude::{BASE64_STANDARD, Engine};
use credentials::KeyError;
use env::{BucketError, BucketErrorKind};
use hyper::StatusCode;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use url::Url;

use super::error::unavailable;
use super::tcp::connect;
use crate::PROXY;

const RESPONSE_BYTES_MAX: usize = 16 << 10;

#[derive(Clone, Debug)]
pub(super) struct Proxy {
    pub(super) address: ProxyAddress,
    pub(super) login: Option<ProxyLogin>,
}

#[derive(Clone, Debug)]
pub(super) struct ProxyAddress {
    host: String,
    port: u16,
}

/// A user name and password, encoded for Basic authentication.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct ProxyLogin(String);

impl Proxy {
    /// Opens a connection to `host`, whose name the proxy resolves.
    pub(super) async fn tunnel(&self, host: &str, port: u16) -> Result<TcpStream, BucketError> {
        let proxy = format!("the proxy {}:{}", self.address.host, self.address.port);
        let mut stream = connect(&self.address.host, self.address.port)
            .await
            .map_err(|error| unavailable(format_args!("cannot connect to {proxy}: {error}")))?;

        let status = self
            .request_tunnel(&mut stream, &format!("{host}:{port}"))
            .await
            .map_err(|error| unavailable(format_args!("{proxy} opened no tunnel: {error}")))?;

        if status.is_success() {
            Ok(stream)
        } else if status == StatusCode::PROXY_AUTHENTICATION_REQUIRED {
            let reason = if self.login.is_some() { "refused the login" } else { "needs a login" };
            Err(BucketError::new(BucketErrorKind::InvalidCredentials, format!("{proxy} {reason}: {status}")))
        } else {
            Err(unavailable(format_args!("{proxy} refused the tunnel: {status}")))
        }
    }

    async fn request_tunnel(&self, stream: &mut TcpStream, target: &str) -> io::Result<StatusCode> {
        let mut request = format!("CONNECT {target} HTTP/1.1\r\nHost: {target}\r\n");
        if let Some(ProxyLogin(encoded)) = &self.login {
            request += &format!("Proxy-Authorization: Basic {encoded}\r\n");
        }
        request += "\r\n";
        stream.write_all(request.as_bytes()).await?;

        // Read single bytes, because what follows the headers belongs to the tunnel.
        let mut response = Vec::new();
        while !response.ends_with(b"\n\r\n") && !response.ends_with(b"\n\n") {
            if response.len() == RESPONSE_BYTES_MAX {
                return Err(io::Error::other("its response is too long"));
            }
            response.push(stream.read_u8().await?);
        }

        parse_status(&response).ok_or_else(|| io::Error::other("its response is not HTTP"))
    }
}

fn parse_status(response: &[u8]) -> Option<StatusCode> {
    let code = response.strip_prefix(b"HTTP/")?.split(u8::is_ascii_whitespace).nth(1)?;
    StatusCode::from_bytes(code).ok()
}

impl ProxyAddress {
    pub(super) fn parse(text: &str) -> Result<Self, KeyError> {
        if text.contains('@') {
            let reason = "must not contain a login; the proxy's credentials are a separate setting";
            return Err(KeyError::new(PROXY, reason));
        }

        let malformed = || KeyError::new(PROXY, "must be http://HOST:PORT, also for a store with HTTPS");
        let url = Url::parse(text).map_err(|_| malformed())?;
        if url.scheme() != "http" || url.path() != "/" || text.contains(['?', '#']) {
            return Err(malformed());
        }

        let host = url.host_str().ok_or_else(malformed)?;
        Ok(Self { host: host.to_owned(), port: url.port().unwrap_or(80) })
    }
}

impl ProxyLogin {
    pub(super) fn new(username: &str, password: &str) -> Self {
        Self(BASE64_STANDARD.encode(format!("{username}:{password}")))
    }
}

impl fmt::Debug for ProxyLogin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("[hidden]")
    }
}
