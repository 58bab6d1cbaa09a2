//! A minimal HTTP server for probes and Prometheus.

use std::convert::Infallible;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http_body_util::Full;
use hyper::body::Incoming;
use hyper::header::{CONTENT_TYPE, HeaderValue};
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;

pub use hyper::{Method, StatusCode};

/// A request. Its body is never read.
pub type Request = hyper::Request<Incoming>;
/// A response with a fully buffered body.
pub type Response = hyper::Response<Full<Bytes>>;

/// The maximum number of concurrent connections; further ones wait in the listen backlog.
const CONNECTION_COUNT_MAX: usize = 16;
/// The maximum lifetime of a connection, so that idle connections cannot starve probes.
const CONNECTION_TIME_MAX: Duration = Duration::from_secs(5);
/// The backoff after `accept` fails, usually because the process is out of file descriptors.
const ACCEPT_RETRY: Duration = Duration::from_millis(100);

/// Binds `host` and `port`. As for a broker's listeners, an empty host and `0.0.0.0` stand for both IP families.
pub async fn bind(host: &str, port: u16) -> std::io::Result<TcpListener> {
    if host.is_empty() {
        return bind_all(port).await;
    }
    if host == "0.0.0.0"
        && let Ok(listener) = bind_all(port).await
    {
        return Ok(listener);
    }
    TcpListener::bind((host, port)).await
}

/// Binds `port` on all interfaces, with one dual-stack socket if the machine supports IPv6.
pub async fn bind_all(port: u16) -> std::io::Result<TcpListener> {
    match TcpListener::bind((Ipv6Addr::UNSPECIFIED, port)).await {
        Err(error) if error.kind() != std::io::ErrorKind::AddrInUse => {
            TcpListener::bind((Ipv4Addr::UNSPECIFIED, port)).await
        }
        bound => bound,
    }
}

/// Serves until the process exits, calling `respond` with each request and its peer address.
pub async fn serve<Fut: Future<Output = Response> + Send + 'static>(
    listener: TcpListener,
    respond: impl Fn(Request, SocketAddr) -> Fut + Send + Sync + 'static,
) {
    serve_with_timeout(listener, respond, CONNECTION_TIME_MAX).await;
}

async fn serve_with_timeout<Fut: Future<Output = Response> + Send + 'static>(
    listener: TcpListener,
    respond: impl Fn(Request, SocketAddr) -> Fut + Send + Sync + 'static,
    time_max: Duration,
) {
    let respond = Arc::new(respond);
    let slots = Arc::new(Semaphore::new(CONNECTION_COUNT_MAX));
    loop {
        let Ok(slot) = Arc::clone(&slots).acquire_owned().await else { return };
        match listener.accept().await {
            Ok((stream, peer)) => {
                let respond = Arc::clone(&respond);
                tokio::spawn(async move {
                    let connection = serve_connection(stream, peer, &*respond);
                    if tokio::time::timeout(time_max, connection).await.is_err() {
                        tracing::debug!(%peer, "closed an HTTP connection that timed out");
                    }
                    drop(slot);
                });
            }
            Err(error) => {
                tracing::warn!(%error, "failed to accept a connection for probes and metrics; retrying");
                tokio::time::sleep(ACCEPT_RETRY).await;
            }
        }
    }
}

async fn serve_connection<Fut: Future<Output = Response>>(
    stream: TcpStream,
    peer: SocketAddr,
    respond: &impl Fn(Request, SocketAddr) -> Fut,
) {
    let service = service_fn(|request| {
        let response = respond(request, peer);
        async { Ok::<_, Infallible>(response.await) }
    });
    let mut connection = hyper::server::conn::http1::Builder::new();
    connection.keep_alive(false);
    if let Err(error) = connection.serve_connection(TokioIo::new(stream), service).await {
        tracing::debug!(%error, %peer, "HTTP connection failed");
    }
}

/// A plain text response.
pub fn text(status: StatusCode, body: impl Into<Bytes>) -> Response {
    let mut response = Response::new(Full::new(body.into()));
    *response.status_mut() = status;
    response
}

/// The response to a probe: 200, or 503 with the reason for the failure.
pub fn probe(failure: Option<String>) -> Response {
    match failure {
        None => text(StatusCode::OK, "ok\n"),
        Some(reason) => text(StatusCode::SERVICE_UNAVAILABLE, format!("{reason}\n")),
    }
}

/// A metrics response in the Prometheus exposition format that `content_type` names.
pub fn metrics(content_type: &'static str, page: String) -> Response {
    with_content_type(content_type, page)
}

/// A JSON response.
pub fn json(document: String) -> Response {
    with_content_type("application/json", document)
}

fn with_content_type(content_type: &'static str, body: String) -> Response {
    let mut response = text(StatusCode::OK, body);
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
    response
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    #[tokio::test]
    async fn idle_connections_do_not_starve_probes() {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let address = listener.local_addr().unwrap();
        tokio::spawn(serve_with_timeout(listener, |_, _| async { probe(None) }, Duration::from_millis(50)));

        let mut idle = Vec::new();
        for _ in 0..CONNECTION_COUNT_MAX {
            idle.push(TcpStream::connect(address).await.unwrap());
        }

        let mut stream = TcpStream::connect(address).await.unwrap();
        stream.write_all(b"GET / HTTP/1.1\r\nHost: a\r\n\r\n").await.unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).await.unwrap();
        assert!(
            response.starts_with("HTTP/1.1 200 OK\r\n") && response.ends_with("\r\n\r\nok\n"),
            "{response}"
        );
    }
}
