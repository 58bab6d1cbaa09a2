//! The paths and content types of all routes.

use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::http::header::{ACCEPT, CONTENT_TYPE, HeaderMap, HeaderValue};
use axum::http::{Request, StatusCode};
use axum::response::{IntoResponse, Response};
use env::machine::Tls;
use hyper::body::Incoming;
use tokio::net::TcpListener;
use tower::ServiceExt;

use super::App;
use super::call::{CONTENT_TYPES, Context};
use crate::error::ApiError;

/// Serves the API until `stop`, and then finishes the requests in progress.
pub async fn serve(
    app: Arc<App>,
    listener: TcpListener,
    tls: Option<Arc<Tls>>,
    stop: impl Future<Output = ()>,
) {
    let router = super::router(app);
    let handshake = tls.map(|tls| {
        move |stream| {
            let tls = Arc::clone(&tls);
            async move { tls.wrap_accepted(stream).await }
        }
    });
    process::api::serve(listener, handshake, move |request| respond(router.clone(), request), stop).await;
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
