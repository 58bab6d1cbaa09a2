//! Connections, and the paths and content types of all routes.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::http::header::{ACCEPT, CONTENT_TYPE, HeaderMap, HeaderValue};
use axum::http::{Request, StatusCode};
use axum::response::{IntoResponse, Response};
use env::machine::Tls;
use hyper::body::Incoming;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpListener;
use tokio::sync::{Semaphore, watch};
use tower::ServiceExt;

use super::App;
use super::call::{CONTENT_TYPES, Context};
use crate::error::ApiError;

/// Further connections wait in the listen backlog.
const CONNECTIONS_MAX: u32 = 4096;
/// How long a connection may wait for its next request.
const IDLE_LIMIT: Duration = Duration::from_secs(120);
/// The most bytes of a request's line and headers.
const HEAD_BYTES_MAX: usize = 64 << 10;
const ACCEPT_RETRY: Duration = Duration::from_millis(100);
/// How long the requests in progress may take at a shutdown.
const DRAIN_LIMIT: Duration = Duration::from_secs(10);

/// Serves the API until `stop`, and then finishes the requests in progress.
pub async fn serve(
    app: Arc<App>,
    listener: TcpListener,
    tls: Option<Arc<Tls>>,
    stop: impl Future<Output = ()>,
) {
    let (router, slots) = (super::router(app), Arc::new(Semaphore::new(CONNECTIONS_MAX as usize)));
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
            let (router, tls, stopped) = (router.clone(), tls.clone(), stopped.clone());
            tokio::spawn(async move {
                let _slot = slot;
                match tls {
                    None => connection(router, stream, stopped).await,
                    Some(tls) => match tls.wrap_accepted(stream).await {
                        Ok(stream) => connection(router, stream, stopped).await,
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

async fn connection(
    router: Router,
    stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
    mut stopped: watch::Receiver<bool>,
) {
    let service = hyper::service::service_fn(move |request| {
        let router = router.clone();
        async move { Ok::<_, Infallible>(respond(router, request).await) }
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

async fn respond(router: Router, request: Request<Incoming>) -> Response {
    let mut request = request.map(Body::new);
    let content_type = accepted_type(request.headers());
    let mut response = match content_type {
        None => StatusCode::NOT_ACCEPTABLE.into_response(),
        Some(_) => {
            normalize_path(&mut request);
            router.oneshot(request).await.unwrap_or_else(|never| match never {})
        }
    };
    // Clients parse every error, also that of an unknown route, as a registry's.
    let is_own = |kind: &HeaderValue| kind == CONTENT_TYPES[0];
    if !response.status().is_success() && !response.headers().get(CONTENT_TYPE).is_some_and(is_own) {
        let status = response.status();
        response = ApiError::new(status.as_u16().into(), format!("HTTP {status}")).into_response();
    }
    response
        .headers_mut()
        .insert(CONTENT_TYPE, HeaderValue::from_static(content_type.unwrap_or(CONTENT_TYPES[0])));
    response.headers_mut().insert("x-content-type-options", HeaderValue::from_static("nosniff"));
    response
}

/// The content type that the client prefers among ours.
fn accepted_type(headers: &HeaderMap) -> Option<&'static str> {
    let accept = headers
        .get(ACCEPT)
        .and_then(|value| value.to_str().ok())
        .filter(|text| !text.trim().is_empty())
        .unwrap_or("*/*");
    let ranges = accept.split(',').filter_map(|range| {
        let mut parts = range.split(';').map(str::trim);
        let own = match parts.next()? {
            range if range.starts_with('*') || range == "application/*" => CONTENT_TYPES[0],
            name => CONTENT_TYPES[..3].iter().find(|own| own.eq_ignore_ascii_case(name))?,
        };
        let quality = parts.find_map(|part| part.strip_prefix("q=")?.parse::<f32>().ok()).unwrap_or(1.0);
        Some((quality, own))
    });
    ranges.reduce(|best, next| if next.0 > best.0 { next } else { best }).map(|(_, own)| own)
}

/// Removes empty segments, and a prefix `/contexts/NAME`, which becomes the context of the request's subjects.
fn normalize_path(request: &mut Request<Body>) {
    let uri = request.uri().clone();
    let mut segments: Vec<&str> = uri.path().split('/').filter(|segment| !segment.is_empty()).collect();
    if let ["contexts", context, _, ..] = segments[..] {
        let context = percent_encoding::percent_decode_str(context).decode_utf8_lossy();
        request
            .extensions_mut()
            .insert(Context(format!(".{}", context.trim_matches(':').trim_start_matches('.'))));
        segments.drain(..2);
    }
    let query = uri.query().map(|query| format!("?{query}")).unwrap_or_default();
    if let Ok(uri) = format!("/{}{query}", segments.join("/")).parse() {
        *request.uri_mut() = uri;
    }
}
