//! The HTTP endpoint: `/metrics` for Prometheus, `/healthz` and `/readyz` for probes.

use std::net::{Ipv6Addr, SocketAddr};
use std::sync::Arc;

use anyhow::Context as _;
use env::Env;
use process::http::{Method, Response, StatusCode, bind_all, metrics, probe, text};
use tokio::net::TcpListener;

use crate::context::Context;

/// Binds the endpoint. `[::]` means all addresses.
pub async fn bind(address: SocketAddr) -> anyhow::Result<TcpListener> {
    let listener = if address.ip() == Ipv6Addr::UNSPECIFIED {
        bind_all(address.port()).await
    } else {
        TcpListener::bind(address).await
    };
    let listener = listener.with_context(|| format!("failed to listen on {address}; check --http"))?;
    tracing::info!(address = %listener.local_addr()?, "serving metrics and health checks");
    Ok(listener)
}

/// Serves until the process exits.
pub async fn serve<E: Env>(listener: TcpListener, context: Arc<Context<E>>) {
    let respond = move |request: process::http::Request, _| {
        std::future::ready(respond(request.method(), request.uri().path(), &context))
    };
    process::http::serve(listener, respond).await;
}

fn respond<E: Env>(method: &Method, path: &str, context: &Context<E>) -> Response {
    if method != Method::GET {
        return text(StatusCode::METHOD_NOT_ALLOWED, "only GET is allowed\n");
    }
    match path {
        "/metrics" => {
            metrics("application/openmetrics-text; version=1.0.0; charset=utf-8", context.metrics.text())
        }
        // The operator has a single thread, so a reconciliation that blocks it prevents any response.
        "/healthz" => probe(context.supervisor.failure(context.env.now())),
        "/readyz" => {
            let is_started = context.metrics.is_started();
            probe((!is_started).then(|| "the API server has not responded yet".to_owned()))
        }
        _ => text(StatusCode::NOT_FOUND, "not found; the paths are /metrics, /healthz and /readyz\n"),
    }
}
