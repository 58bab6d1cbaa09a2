//! The HTTP client for identity providers, Kubernetes, schema registries, Kafka Connect and probes: one request on a
//! connection of its own, with the broker's TLS. It uses no proxy, and leaves timeouts and redirects to its caller.

use std::net::SocketAddr;

use bytes::Bytes;
use env::machine::{AddressTrial, Tls, connect_tcp};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::client::conn::http1::handshake;
pub use hyper::http::request::Builder as RequestBuilder;
pub use hyper::{Method, Request, Response, StatusCode, Uri, header};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{ToSocketAddrs, lookup_host};

/// Web firewalls refuse requests without one.
const AGENT: &str = concat!("ottla/", env!("CARGO_PKG_VERSION"));

/// A request that got no complete response.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Connecting or the TLS handshake failed, so nothing was sent.
    // The TLS layer names the setting of a Kafka client.
    #[error("{}", .0.to_string().replace("check security.protocol", "check the scheme of the URL"))]
    Connect(std::io::Error),
    /// The path or a header cannot be sent.
    #[error(transparent)]
    Request(#[from] hyper::http::Error),
    /// The connection broke, or the server does not speak HTTP.
    #[error("{}", with_causes(.0))]
    Protocol(#[from] hyper::Error),
    /// The connection broke after the response's header.
    #[error("{}", with_causes(.0))]
    Body(hyper::Error),
    /// The body is longer than this.
    #[error("the response exceeds the length limit of {0} bytes")]
    TooLarge(usize),
}

fn with_causes(error: &dyn std::error::Error) -> String {
    let causes = std::iter::successors(error.source(), |cause| cause.source());
    causes.fold(error.to_string(), |text, cause| format!("{text}: {cause}"))
}

trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// A connection on which nothing has been sent yet.
pub struct Connection {
    stream: Box<dyn Stream>,
    /// It passes with the header of the response.
    trial: AddressTrial,
}

impl Connection {
    /// Connects. `tls` comes with the name that the server's certificate must have.
    ///
    /// # Errors
    /// [`Error::Connect`].
    pub async fn open(address: impl ToSocketAddrs, tls: Option<(&Tls, &str)>) -> Result<Self, Error> {
        let addresses = lookup_host(address).await.map_err(Error::Connect)?.collect();
        let stream = connect_tcp(addresses).await.map_err(Error::Connect)?;

        let trial = AddressTrial::begin(stream.peer_addr().ok());
        let stream: Box<dyn Stream> = match tls {
            Some((tls, name)) => Box::new(tls.wrap(name, stream).await.map_err(Error::Connect)?),
            None => Box::new(stream),
        };
        Ok(Self { stream, trial })
    }

    /// Sends a request that has a `Host` header, and reads a body of at most `bytes_max`. The body of a redirect is empty, and
    /// so is that of an error status if it cannot be read.
    ///
    /// # Errors
    /// [`Error`]; no status is an error.
    pub async fn send(
        self,
        request: RequestBuilder,
        body: String,
        bytes_max: usize,
    ) -> Result<Response<Vec<u8>>, Error> {
        let request = request.header(header::USER_AGENT, AGENT).body(Full::<Bytes>::from(body))?;
        let (mut sender, connection) = handshake(TokioIo::new(self.stream)).await?;
        let response = async move {
            let mut response = sender.send_request(request).await?;
            self.trial.pass();
            let body = match response.status() {
                status if status.is_redirection() => Vec::new(),
                status if status.is_success() => read_body(&mut response, bytes_max).await?,
                _ => read_body(&mut response, bytes_max).await.unwrap_or_default(),
            };
            Ok(response.map(|_| body))
        };

        // The connection ends when the response is dropped, and its errors also reach the response.
        tokio::join!(response, connection).0
    }
}

/// Sends a request without a body or TLS to one of Ottla's own programs, such as a readiness probe.
///
/// # Errors
/// [`Error`]; no status is an error.
pub async fn send_plain(
    address: SocketAddr,
    request: RequestBuilder,
    bytes_max: usize,
) -> Result<Response<Vec<u8>>, Error> {
    let request = request.header(header::HOST, address.to_string());
    let connection = Connection::open(address, None).await?;
    connection.send(request, String::new(), bytes_max).await
}

/// The status in words, and where a redirect leads. A login and a query are left out, because they may hold secrets.
pub fn describe_status<B>(response: &Response<B>) -> String {
    let status = response.status();
    let reason = status.canonical_reason().unwrap_or_default();
    let location = response.headers().get(header::LOCATION).filter(|_| status.is_redirection());
    let location = location.and_then(|location| location.to_str().ok()).filter(|text| !text.contains('@'));
    match location.and_then(|text| text.split(['?', '#', ';']).next()).filter(|text| !text.is_empty()) {
        Some(location) => format!("{reason}, a redirect to {location:?}"),
        None => reason.to_owned(),
    }
}

async fn read_body(response: &mut Response<Incoming>, bytes_max: usize) -> Result<Vec<u8>, Error> {
    let framing = [header::CONTENT_LENGTH, header::TRANSFER_ENCODING];
    let ends_with_connection = !framing.iter().any(|name| response.headers().contains_key(name));
    let mut body = Vec::new();
    while let Some(frame) = response.body_mut().frame().await {
        let data = match frame {
            // Some servers close without TLS's `close_notify`. A truncated document is not valid JSON.
            Err(_) if ends_with_connection => break,
            frame => frame.map_err(Error::Body)?.into_data().unwrap_or_default(),
        };
        if body.len() + data.len() > bytes_max {
            return Err(Error::TooLarge(bytes_max));
        }
        body.extend_from_slice(&data);
    }
    Ok(body)
}
