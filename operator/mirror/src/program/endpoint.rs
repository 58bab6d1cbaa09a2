//! The worker's HTTP endpoint: `/status`, `/metrics`, `/healthz` and `/readyz`.

use std::str::FromStr;
use std::sync::Arc;

use process::http::{self, Method, Request, Response, StatusCode};
use tokio::net::TcpListener;

use super::status::Status;
use super::{Exit, FatalError};

/// The value of `--http`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HttpAddress {
    /// The host to listen on; empty for all addresses.
    host: String,
    port: u16,
}

impl FromStr for HttpAddress {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (host, port) = text.rsplit_once(':').unwrap_or(("", text));
        let port = port.parse().map_err(|_| "write HOST:PORT, or :PORT for all addresses")?;
        Ok(Self { host: host.trim_start_matches('[').trim_end_matches(']').to_owned(), port })
    }
}

impl HttpAddress {
    pub async fn bind(&self) -> Result<TcpListener, FatalError> {
        let Self { host, port } = self;
        let bound = http::bind(host, *port).await;
        let (address, listener) =
            bound.and_then(|listener| Ok((listener.local_addr()?, listener))).map_err(|error| {
                FatalError::new(
                    Exit::Listen,
                    format!("cannot listen on {host}:{port}: {error}; change --http"),
                )
            })?;
        tracing::info!(%address, "serving HTTP");
        Ok(listener)
    }
}

/// Serves until the process exits.
pub async fn serve(listener: TcpListener, status: Arc<Status>) {
    let respond = move |request: Request, _| std::future::ready(respond(&request, &status));
    http::serve(listener, respond).await;
}

fn respond(request: &Request, status: &Status) -> Response {
    if request.method() != Method::GET {
        return http::text(StatusCode::METHOD_NOT_ALLOWED, "only GET is allowed\n");
    }
    match request.uri().path() {
        "/status" => http::json(format!("{}\n", serde_json::json!(status.report()))),
        "/metrics" => http::metrics(process::metrics::CONTENT_TYPE, status.metrics()),
        // Neither probe depends on a cluster: a restart would not help, and a rollout must finish
        // while the source is down.
        "/healthz" | "/readyz" => http::probe(None),
        _ => http::text(StatusCode::NOT_FOUND, "the paths are /status, /metrics, /healthz and /readyz\n"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_host_of_an_address_is_optional() {
        for (text, host) in [("localhost:80", "localhost"), ("[::1]:80", "::1"), (":80", ""), ("80", "")] {
            assert_eq!(text.parse(), Ok(HttpAddress { host: host.to_owned(), port: 80 }));
        }
        for text in ["", "localhost", "localhost:65536", "[::1]"] {
            assert!(text.parse::<HttpAddress>().is_err(), "{text}");
        }
    }
}
