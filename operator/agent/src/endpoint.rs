//! The HTTP endpoint: `/startupz` and `/readyz` for probes, `/metrics` for Prometheus. The broker container's preStop
//! hook announces a shutdown with `POST /stopping`, and polls `GET /stoppable` while other replicas have to catch up.
//! Both need the pod's [`stop_token`].

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use process::http::{Method, Response, StatusCode, probe, text};
use tokio::net::TcpListener;
use tokio::time::sleep;

use crate::broker::Broker;
use crate::metrics;
use crate::safety::SafetyChecks;
use crate::stop_token;
use crate::volume::Volume;

/// How often a broker that is about to stop is polled to see whether its shutdown has begun.
const STOP_INTERVAL: Duration = Duration::from_millis(50);

/// The state behind the HTTP endpoint.
pub struct Endpoint {
    broker: Broker,
    checks: SafetyChecks,
    volumes: Vec<Volume>,
    stop_token: String,
    /// The preStop hook has run, but the broker has not received SIGTERM yet.
    is_stopping: AtomicBool,
    /// The readiness that was last logged.
    was_ready: AtomicBool,
}

impl Endpoint {
    /// An endpoint for a pod with this broker and these volumes.
    pub fn new(broker: Broker, checks: SafetyChecks, volumes: Vec<Volume>, stop_token: String) -> Self {
        Self {
            broker,
            checks,
            volumes,
            stop_token,
            is_stopping: AtomicBool::new(false),
            was_ready: AtomicBool::new(false),
        }
    }

    /// Serves until the process ends.
    pub async fn serve(self: Arc<Self>, listener: TcpListener) {
        let respond = move |request: process::http::Request, peer: SocketAddr| {
            let endpoint = Arc::clone(&self);
            let token = request.headers().get(stop_token::HEADER);
            let is_own_pod = peer.ip().to_canonical().is_loopback()
                && token.is_some_and(|token| stop_token::matches(&self.stop_token, token.as_bytes()));
            async move { endpoint.respond(request.method(), request.uri().path(), is_own_pod).await }
        };
        process::http::serve(listener, respond).await;
    }

    async fn respond(self: Arc<Self>, method: &Method, path: &str, is_own_pod: bool) -> Response {
        match (method, path) {
            // The endpoint starts only after the configuration is written.
            (&Method::GET, "/startupz") => probe(None),
            (&Method::GET, "/readyz") => probe(self.unready_reason().await),
            (&Method::GET, "/metrics") => {
                let is_ready = self.unready_reason().await.is_none();
                let spaces =
                    self.volumes.iter().filter_map(|volume| Some((volume.number, volume.space().ok()?)));
                let page = metrics::page(is_ready, &spaces.collect::<Vec<_>>());
                process::http::metrics(process::metrics::CONTENT_TYPE, page)
            }
            (&Method::POST, "/stopping") if is_own_pod => {
                self.begin_stop();
                text(StatusCode::OK, "ok\n")
            }
            (&Method::GET, "/stoppable") if is_own_pod => {
                probe(match self.broker.unready_reason().await {
                    // A broker that is not ready serves no clients, so it may stop.
                    Some(_) => None,
                    None => self.checks.stop_blocker().await,
                })
            }
            (_, "/stopping" | "/stoppable") => {
                text(StatusCode::FORBIDDEN, "only this pod's preStop hook is allowed\n")
            }
            (_, "/startupz" | "/readyz" | "/metrics") => {
                text(StatusCode::METHOD_NOT_ALLOWED, "only GET is allowed\n")
            }
            _ => text(StatusCode::NOT_FOUND, "not found; the paths are /startupz, /readyz and /metrics\n"),
        }
    }

    async fn unready_reason(&self) -> Option<String> {
        let reason = if self.is_stopping.load(Relaxed) {
            Some("the broker is about to stop".to_owned())
        } else {
            match self.broker.unready_reason().await {
                None => self.checks.lag_reason().await,
                reason => reason,
            }
        };
        if self.was_ready.swap(reason.is_none(), Relaxed) != reason.is_none() {
            match &reason {
                None => tracing::info!("the broker is ready"),
                Some(reason) => tracing::info!(reason, "the broker is not ready"),
            }
        }
        reason
    }

    /// Reports the pod as not ready until the broker, after SIGTERM, does so itself. From then on the broker's own
    /// readiness counts again, because a failed liveness probe restarts only its container and not the agent.
    fn begin_stop(self: Arc<Self>) {
        if self.is_stopping.swap(true, Relaxed) {
            return;
        }
        tracing::info!("the broker is about to stop");
        tokio::spawn(async move {
            while self.broker.unready_reason().await.is_none() {
                sleep(STOP_INTERVAL).await;
            }
            self.is_stopping.store(false, Relaxed);
        });
    }
}
