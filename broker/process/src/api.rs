//! An HTTP server for an API: persistent connections, optional TLS, and a graceful stop.

use std::convert::Infallible;
use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

use hyper::body::{Body, Incoming};
use hyper::{Request, Response};
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, watch};

/// Further connections wait in the listen backlog.
const CONNECTIONS_MAX: u32 = 4096;
/// How long a connection may wait for its next request.
const IDLE_LIMIT: Duration = Duration::from_secs(120);
/// The most bytes of a request's line and headers.
const HEAD_BYTES_MAX: usize = 64 << 10;
const ACCEPT_RETRY: Duration = Duration::from_millis(100);
/// How long the requests in progress may take at a shutdown.
const DRAIN_LIMIT: Duration = Duration::from_secs(10);

/// Serves until `stop`, and then finishes the requests in progress. With a `handshake`, connections use TLS, and
/// what it returns about the client is an extension of each request. So is the client's `SocketAddr`. The future of a
/// request is dropped when its client disconnects.
pub async fn serve<Handshake, Stream, Peer, ExitError, Reply, Content>(
    listener: TcpListener,
    handshake: Option<impl Fn(TcpStream) -> Handshake + Clone + Send + 'static>,
    respond: impl Fn(Request<Incoming>) -> Reply + Clone + Send + Sync + 'static,
    stop: impl Future<Output = ()>,
) where
    Handshake: Future<Output = Result<(Stream, Peer), ExitError>> + Send,
    Stream: AsyncRead + AsyncWrite + Send + Unpin + 'static,
    Peer: Clone + Send + Sync + 'static,
    ExitError: Display + Send,
    Reply: Future<Output = Response<Content>> + Send + 'static,
    Content: Body<Data: Send, Error: std::error::Error + Send + Sync> + Send + 'static,
{
    let slots = Arc::new(Semaphore::new(CONNECTIONS_MAX as usize));
    let (stopping, stopped) = watch::channel(false);
    let accept = async {
        while let Ok(slot) = Arc::clone(&slots).acquire_owned().await {
            let (stream, peer) = match listener.accept().await {
                Ok(accepted) => accepted,
                Err(error) => {
                    tracing::warn!(%error, "failed to accept a connection; retrying");
                    tokio::time::sleep(ACCEPT_RETRY).await;
                    continue;
                }
            };

            // Without it responses are only slower.
            let _ = stream.set_nodelay(true);
            let respond = respond.clone();
            let respond = move |mut request: Request<Incoming>| {
                request.extensions_mut().insert(peer);
                respond(request)
            };
            let handshake = handshake.clone();
            let stopped = stopped.clone();
            tokio::spawn(async move {
                let _slot = slot;
                match handshake {
                    None => connection(respond, stream, stopped).await,
                    Some(handshake) => match handshake(stream).await {
                        Ok((stream, client)) => {
                            let respond = move |mut request: Request<Incoming>| {
                                request.extensions_mut().insert(client.clone());
                                respond(request)
                            };
                            connection(respond, stream, stopped).await
                        }
                        Err(error) => {
                            tracing::debug!(%peer, %error, "TLS handshake failed; the URL must start with https")
                        }
                    },
                }
            });
        }
    };
    tokio::select! {
        () = accept => {}
        () = stop => {}
    }
    drop(listener);
    stopping.send_replace(true);
    if tokio::time::timeout(DRAIN_LIMIT, slots.acquire_many(CONNECTIONS_MAX)).await.is_err() {
        tracing::warn!("stopping although requests are in progress");
    }
}

async fn connection<Reply, Content>(
    respond: impl Fn(Request<Incoming>) -> Reply,
    stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
    mut stopped: watch::Receiver<bool>,
) where
    Reply: Future<Output = Response<Content>>,
    Content: Body<Error: std::error::Error + Send + Sync> + 'static,
{
    let service = hyper::service::service_fn(move |request| {
        let response = respond(request);
        async move { Ok::<_, Infallible>(response.await) }
    });
    let mut builder = hyper::server::conn::http1::Builder::new();
    builder.timer(TokioTimer::new()).header_read_timeout(IDLE_LIMIT).max_buf_size(HEAD_BYTES_MAX);

    let mut connection = std::pin::pin!(builder.serve_connection(TokioIo::new(stream), service));
    let result = tokio::select! {
        result = connection.as_mut() => result,
        () = async { drop(stopped.wait_for(|is_stopped| *is_stopped).await) } => {
            connection.as_mut().graceful_shutdown();
            connection.await
        }
    };
    if let Err(error) = result {
        tracing::debug!(%error, "HTTP connection failed");
    }
}
