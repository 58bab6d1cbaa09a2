//! The HTTP endpoint: `/startupz` and `/readyz` for probes, `/metrics` for Prometheus. The broker's container says by
//! `POST /stopping` that it is about to stop, and asks by `GET /stoppable` whether it should wait for others.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use process::http::{Method, Response, StatusCode, probe, text};
use tokio::net::TcpListener;
use tokio::time::sleep;

use crate::broker::Broker;
use crate::safety::Cluster;
use crate::metrics;
use crate::volume::Volume;

/// How often a broker that is about to stop is asked whether it has begun to.
const STOP_INTERVAL: Duration = Duration::from_millis(50);

/// What the answers come from.
pub struct Endpoint {
    broker: Broker,
    cluster: Cluster,
    volumes: Vec<Volume>,
    /// The broker will be told to stop, but does not know yet.
    is_stopping: AtomicBool,
    /// What was logged last.
    was_ready: AtomicBool,
}

impl Endpoint {
    /// An endpoint for a pod with this broker, cluster and volumes.
    pub fn new(broker: Broker, cluster: Cluster, volumes: Vec<Volume>) -> Self {
        Self {
            broker,
            cluster,
            volumes,
            is_stopping: AtomicBool::new(false),
            was_ready: AtomicBool::new(false),
        }
    }

    /// Serves until the process ends.
    pub async fn serve(self: Arc<Self>, listener: TcpListener) {
        let respond = move |request: process::http::Request, peer| {
            let endpoint = Arc::clone(&self);
            async move { endpoint.respond(request.method(), request.uri().path(), peer).await }
        };
        process::http::serve(listener, respond).await;
    }

    async fn respond(self: Arc<Self>, method: &Method, path: &str, peer: SocketAddr) -> Response {
        match (method, path) {
            // The endpoint is there once the configuration is.
            (&Method::GET, "/startupz") => probe(None),
            (&Method::GET, "/readyz") => probe(self.unready_because().await),
            (&Method::GET, "/metrics") => {
                let is_ready = self.unready_because().await.is_none();
                let spaces =
                    self.volumes.iter().filter_map(|volume| Some((volume.number, volume.space().ok()?)));
                let page = metrics::page(is_ready, &spaces.collect::<Vec<_>>());
                process::http::metrics("text/plain; version=0.0.4; charset=utf-8", page)
            }
            (&Method::POST, "/stopping") if peer.ip().to_canonical().is_loopback() => {
                self.begin_stop();
                text(StatusCode::OK, "ok\n")
            }
            (&Method::GET, "/stoppable") if peer.ip().to_canonical().is_loopback() => {
                probe(match self.broker.unready_because().await {
                    // Nobody is served by it.
                    Some(_) => None,
                    None => self.cluster.must_stay_because().await,
                })
            }
            (_, "/stopping") => text(StatusCode::FORBIDDEN, "only the pod itself may POST this\n"),
            (_, "/startupz" | "/readyz" | "/metrics") => text(StatusCode::METHOD_NOT_ALLOWED, "only GET\n"),
            _ => text(StatusCode::NOT_FOUND, "there are /startupz, /readyz and /metrics\n"),
        }
    }

    async fn unready_because(&self) -> Option<String> {
        let reason = match self.is_stopping.load(Relaxed) {
            true => Some("the broker is about to stop".to_owned()),
            false => match self.broker.unready_because().await {
                None => self.cluster.lags_because().await,
                reason => reason,
            },
        };
        if self.was_ready.swap(reason.is_none(), Relaxed) != reason.is_none() {
            match &reason {
                None => tracing::info!("the broker is ready"),
                Some(reason) => tracing::info!(reason, "the broker is not ready"),
            }
        }
        reason
    }

    /// Not ready from now on; once the broker has its SIGTERM it says so itself. What it says counts again from then,
    /// since its container is also stopped alone, to be started again, when it fails its liveness probe.
    fn begin_stop(self: Arc<Self>) {
        if self.is_stopping.swap(true, Relaxed) {
            return;
        }
        tracing::info!("the broker is about to stop");
        tokio::spawn(async move {
            while self.broker.unready_because().await.is_none() {
                sleep(STOP_INTERVAL).await;
            }
            self.is_stopping.store(false, Relaxed);
        });
    }
}
