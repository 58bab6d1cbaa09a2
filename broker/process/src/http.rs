//! The HTTP endpoint of a program: a few small answers, for probes and Prometheus.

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

/// A request; nobody reads its body.
pub type Request = hyper::Request<Incoming>;
/// An answer in one piece.
pub type Response = hyper::Response<Full<Bytes>>;

/// How many connections are served at once; further ones wait in the socket's queue.
const CONNECTION_COUNT_MAX: usize = 16;
/// How long one connection may take, so that silent ones do not keep probes out.
const CONNECTION_TIME_MAX: Duration = Duration::from_secs(5);
/// How long to wait before accepting again when the process has no file handle left.
const ACCEPT_RETRY: Duration = Duration::from_millis(100);

/// Binds a port of all addresses: by one socket for both families where the machine has both.
pub async fn bind_all(port: u16) -> std::io::Result<TcpListener> {
    match TcpListener::bind((Ipv6Addr::UNSPECIFIED, port)).await {
        Err(error) if error.kind() != std::io::ErrorKind::AddrInUse => {
            TcpListener::bind((Ipv4Addr::UNSPECIFIED, port)).await
        }
        bound => bound,
    }
}

/// Answers each request with what `respond` says to it and to its sender's address, until the process ends.
pub async fn serve<Answer: Future<Output = Response> + Send + 'static>(
    listener: TcpListener,
    respond: impl Fn(Request, SocketAddr) -> Answer + Send + Sync + 'static,
) {
    serve_within(listener, respond, CONNECTION_TIME_MAX).await;
}

async fn serve_within<Answer: Future<Output = Response> + Send + 'static>(
    listener: TcpListener,
    respond: impl Fn(Request, SocketAddr) -> Answer + Send + Sync + 'static,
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
                        tracing::debug!(%peer, "close slow http connection");
                    }
                    drop(slot);
                });
            }
            Err(error) => {
                tracing::warn!(%error, "accept http connection");
                tokio::time::sleep(ACCEPT_RETRY).await;
            }
        }
    }
}

async fn serve_connection<Answer: Future<Output = Response>>(
    stream: TcpStream,
    peer: SocketAddr,
    respond: &impl Fn(Request, SocketAddr) -> Answer,
) {
    let service = service_fn(|request| {
        let answer = respond(request, peer);
        async { Ok::<_, Infallible>(answer.await) }
    });
    let mut connection = hyper::server::conn::http1::Builder::new();
    connection.keep_alive(false);
    if let Err(error) = connection.serve_connection(TokioIo::new(stream), service).await {
        tracing::debug!(%error, %peer, "serve http connection");
    }
}

/// A plain text.
pub fn text(status: StatusCode, body: impl Into<Bytes>) -> Response {
    let mut response = Response::new(Full::new(body.into()));
    *response.status_mut() = status;
    response
}

/// What a probe is told: all is well, or why not.
pub fn probe(trouble: Option<String>) -> Response {
    match trouble {
        None => text(StatusCode::OK, "ok\n"),
        Some(reason) => text(StatusCode::SERVICE_UNAVAILABLE, format!("{reason}\n")),
    }
}

/// Metrics in Prometheus' text form, whose dialect is `content_type`.
pub fn metrics(content_type: &'static str, page: String) -> Response {
    typed(content_type, page)
}

/// A JSON document.
pub fn json(document: String) -> Response {
    typed("application/json", document)
}

fn typed(content_type: &'static str, body: String) -> Response {
    let mut response = text(StatusCode::OK, body);
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
    response
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    #[tokio::test]
    async fn silent_connections_do_not_keep_probes_out() {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let at = listener.local_addr().unwrap();
        tokio::spawn(serve_within(listener, |_, _| async { probe(None) }, Duration::from_millis(50)));
        let mut silent = Vec::new();
        for _ in 0..CONNECTION_COUNT_MAX {
            silent.push(TcpStream::connect(at).await.unwrap());
        }
        let mut stream = TcpStream::connect(at).await.unwrap();
        stream.write_all(b"GET / HTTP/1.1\r\nHost: a\r\n\r\n").await.unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).await.unwrap();
        assert!(answer.starts_with("HTTP/1.1 200 OK\r\n") && answer.ends_with("\r\n\r\nok\n"), "{answer}");
    }
}
