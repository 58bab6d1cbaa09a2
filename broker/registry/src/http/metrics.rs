//! Counts requests, and serves the probes and metrics.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use axum::extract::{MatchedPath, Request, State};
use axum::middleware::Next;
use axum::response::Response;
use client::FailureStreak;
use parking_lot::Mutex;
use process::http::{self, StatusCode};
use process::metrics::{self, Text};

use super::App;

/// How often the topic is read without a request.
const FOLLOW_INTERVAL: Duration = Duration::from_secs(2);

/// The number and total time of requests, by route and status.
#[derive(Default)]
pub struct Requests(Mutex<BTreeMap<(String, u16), (u64, Duration)>>);

pub async fn count(State(app): State<Arc<App>>, request: Request, next: Next) -> Response {
    let is_known = matches!(request.method().as_str(), "GET" | "POST" | "PUT" | "DELETE");
    let path = request.extensions().get::<MatchedPath>().filter(|_| is_known);
    let route =
        path.map_or_else(|| "other".to_owned(), |path| format!("{} {}", request.method(), path.as_str()));
    let started = Instant::now();
    let response = next.run(request).await;
    let mut requests = app.requests.0.lock();
    let (count, time) = requests.entry((route, response.status().as_u16())).or_default();
    *count += 1;
    *time += started.elapsed();
    response
}

impl App {
    /// Loads the topic, and then follows it while there are no requests.
    pub async fn follow(&self) {
        let started = Instant::now();
        let mut is_loaded = false;
        let mut is_failing = false;
        let mut streak = FailureStreak::default();
        loop {
            match self.log.read().await {
                Ok(view) if !is_loaded => {
                    let (subjects, versions) = view.state.counts();
                    let load_ms = started.elapsed().as_millis() as u64;
                    tracing::info!(subjects, versions, skipped = view.skipped_count, load_ms, "ready");
                    is_loaded = true;
                    is_failing = false;
                }
                Ok(_) if is_failing => {
                    tracing::info!(topic = self.log.topic(), "reading the topic again");
                    is_failing = false;
                }
                Ok(_) => {}
                Err(error) => {
                    let is_lasting =
                        streak.record_failure(model::Instant::from_origin(started.elapsed())).is_some();
                    if !is_failing || is_lasting {
                        tracing::warn!(error = error.message, "failed to read the topic; retrying");
                    }
                    is_failing = true;
                }
            }

            self.is_topic_readable.store(!is_failing, Ordering::Relaxed);
            self.logins.iter().for_each(super::Logins::expire);
            tokio::time::sleep(FOLLOW_INTERVAL).await;
        }
    }

    /// Responds on the port for probes and metrics. A replica stays ready without its brokers, since it still serves
    /// the ids that it knows.
    pub fn observe(&self, path: &str) -> http::Response {
        match path {
            "/healthz" => http::probe(None),
            "/readyz" => http::probe(
                self.log
                    .last_view()
                    .is_none()
                    .then(|| format!("topic {} is not loaded yet", self.log.topic())),
            ),
            "/metrics" => http::metrics(metrics::CONTENT_TYPE, self.metrics()),
            _ => http::text(StatusCode::NOT_FOUND, "this port has /healthz, /readyz and /metrics\n"),
        }
    }

    fn metrics(&self) -> String {
        let mut page = Text::default();
        let view = self.log.last_view().unwrap_or_default();
        let (subjects, versions) = view.state.counts();
        let is_readable = self.is_topic_readable.load(Ordering::Relaxed);
        page.gauge(
            "ottla_registry_topic_readable",
            "Whether the last attempt to read the topic to its end succeeded.",
        )
        .sample(&[], u8::from(is_readable));
        page.gauge("ottla_registry_topic_offset", "The offset up to which the topic is read.")
            .sample(&[], view.position);
        page.gauge("ottla_registry_subjects", "Subjects, including soft-deleted ones.").sample(&[], subjects);
        page.gauge("ottla_registry_versions", "Versions of all subjects, including soft-deleted ones.")
            .sample(&[], versions);
        page.gauge("ottla_registry_skipped_records", "Records of the topic that cannot be read.")
            .sample(&[], view.skipped_count);
        page.counter(
            "ottla_registry_write_conflicts_total",
            "Writes that were decided again because another replica wrote first.",
        )
        .sample(&[], self.log.conflicts());
        page.counter(
            "ottla_audit_dropped_events_total",
            "Lines of the audit log that were lost, because its output was blocked or failed.",
        )
        .sample(&[], self.audit.dropped_count());

        let mut family =
            page.summary("ottla_registry_request_duration_seconds", "Requests by route and HTTP status.");
        for ((route, status), (count, time)) in self.requests.0.lock().iter() {
            let labels: [(&str, &dyn std::fmt::Display); 2] = [("route", route), ("status", status)];
            family.count(&labels, count).sum(&labels, time.as_secs_f64());
        }
        page.into_string()
    }
}
