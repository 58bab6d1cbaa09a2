//! Runs the real operator, one process after another, and injects faults between it and the API server.

use std::convert::Infallible;
use std::future::{pending, poll_fn};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use bytes::Bytes;
use clap::Parser;
use env::Env;
use futures::stream::{self, BoxStream, Stream, StreamExt};
use http_body_util::StreamBody;
use hyper::Request;
use hyper::body::Frame;
use reconciler::{Context, Options};
use serde_json::{Value, json};
use tokio::sync::{Notify, oneshot};

use crate::api_server::{ApiResult, CONFLICT, GONE, NAMESPACE, NOT_FOUND};
use crate::call::{Call, KINDS, LEASE, STATEFUL_SET, Verb};
use crate::desired::RACK_LABEL;
use crate::harness::Harness;
use crate::invariants;
use crate::object::{has_label, ordinal, ordinals};

type Response = hyper::Response<StreamBody<BoxStream<'static, Result<Frame<Bytes>, Infallible>>>>;

/// The name of the counter of killed operator processes.
pub const INTERLEAVINGS: &str = "interleavings";
/// The simulated host of the operator.
pub const HOST: &str = "operator";

/// Restarts the operator whenever it exits, forever.
pub async fn run(harness: &Arc<Harness>) -> Infallible {
    let host = harness.world.host(HOST);
    let mut pod_count = 0;
    loop {
        // Usually the container restarts in the same pod. A new pod has to wait for the lease.
        pod_count += u32::from(harness.one_in(20));
        let arguments = format!(
            "ottla-operator --image=ottla:0 --namespaces={NAMESPACE} --lease-namespace={NAMESPACE} --name=operator-{pod_count}"
        );
        let options = Options::parse_from(arguments.split(' '));
        let connection = Connection::new(harness);
        let process = with_tokio(async {
            let connection = Arc::clone(&connection);
            let service = tower::service_fn(move |request| Arc::clone(&connection).respond(request));
            let kube = kube::Client::new(service, NAMESPACE);
            // The simulator has no TLS.
            let context = Context::new(host.boot(), |env, _| env.clone(), kube.clone(), kube, options);
            reconciler::run(context, pending()).await
        });

        tokio::select! {
            biased;
            () = connection.killed() => harness.count(INTERLEAVINGS),
            _ = process => harness.count("lost leases"),
        }
        tracing::info!(at = ?harness.world.now().since_origin(), "the operator process exited");
        host.kill();
        harness.pause(100..1000).await;
    }
}

/// Polls a future together with the tokio task through which `kube` sends its requests.
async fn with_tokio<T>(future: impl Future<Output = T>) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().expect("a runtime");
    let mut future = pin!(future);
    let combined = poll_fn(|context| {
        let _entered = runtime.enter();
        let poll = future.as_mut().poll(context);
        runtime.block_on(tokio::task::yield_now());
        poll
    });
    combined.await
}

/// One operator process's connection to the API server.
struct Connection {
    harness: Arc<Harness>,
    /// The calls until the process is killed. Writes are counted separately, because they are rare and matter most.
    calls_left: AtomicI64,
    writes_left: AtomicI64,
    kill: Notify,
}

impl Connection {
    fn new(harness: &Arc<Harness>) -> Arc<Self> {
        // Some processes run for long: a successor would find a missed event at startup, and hide that it was missed.
        let (calls_max, writes_max) =
            if harness.one_in(30) { (3000, 100) } else { (harness.choose(&[60, 300]), 4) };
        let draw = |range| AtomicI64::new(harness.draw(range) as i64);
        Arc::new(Self {
            harness: Arc::clone(harness),
            calls_left: draw(0..calls_max),
            writes_left: draw(0..writes_max),
            kill: Notify::new(),
        })
    }

    /// Completes during a call, or a moment later, between two requests to brokers.
    async fn killed(&self) {
        self.kill.notified().await;
        if self.harness.one_in(2) {
            self.harness.pause(0..40).await;
        }
    }

    fn spend(&self, left: &AtomicI64) {
        if self.harness.injects_faults.load(Ordering::Relaxed) && left.fetch_sub(1, Ordering::Relaxed) == 0 {
            self.kill.notify_one();
        }
    }

    /// Whether to inject a fault that has a probability of 1 in `one_in`.
    fn injects(&self, fault: &'static str, one_in: u64) -> bool {
        let happens = self.harness.injects_faults.load(Ordering::Relaxed) && self.harness.one_in(one_in);
        if happens {
            self.harness.count(fault);
        }
        happens
    }

    async fn delay(&self, fault: &'static str, one_in: u64) {
        self.harness.pause(if self.injects(fault, one_in) { 200..5000 } else { 1..4 }).await;
    }

    async fn respond(self: Arc<Self>, request: Request<kube::client::Body>) -> kube::Result<Response> {
        let (head, body) = request.into_parts();
        let Some(call) = Call::from_http(&head, &body.collect_bytes().await?) else {
            // The operator may read its namespace, the nodes and the discovery, and is not allowed to create events.
            return Ok(unary_response(match head.uri.path().rsplit_once('/') {
                Some(("/api/v1/namespaces", NAMESPACE)) => Ok(Arc::new(self.namespace())),
                Some(("/api/v1/nodes", node)) => Ok(Arc::new(self.node(ordinal(node)))),
                Some(("/api/v1", "nodes")) => Ok(Arc::new(self.nodes())),
                Some(("/apis/ottla.dev", "v1alpha1")) => Ok(Arc::new(discovery())),
                _ => Err(403),
            }));
        };

        self.harness.count("calls");
        self.spend(&self.calls_left);
        if self.harness.forbids.lock()(&call) {
            self.harness.count("forbidden calls");
            return Ok(unary_response(Err(403)));
        }
        if let Verb::Watch(after) = call.verb {
            return Ok(response(200, self.watch(call, after as usize)));
        }

        // A request that was sent arrives even if its sender has been killed.
        let (sender, result) = oneshot::channel();
        let connection = Arc::clone(&self);
        self.harness.env.spawn("call", async move { drop(sender.send(connection.deliver(call).await)) });
        Ok(unary_response(result.await.expect("the API server never stops")))
    }

    fn node(&self, ordinal: i32) -> Value {
        let rack = ordinal % self.harness.rack_count.load(Ordering::Relaxed);
        json!({
            "metadata": {"labels": {RACK_LABEL: rack.to_string()}},
            "spec": {"podCIDRs": [format!("172.16.{ordinal}.0/24")]},
        })
    }

    /// A Node for each pod that should exist, as an autoscaler would provide.
    fn nodes(&self) -> Value {
        let sets = self.harness.all(STATEFUL_SET);
        let nodes = sets.iter().flat_map(|set| ordinals(set)).map(|ordinal| self.node(ordinal));
        json!({"metadata": {}, "items": nodes.collect::<Value>()})
    }

    fn namespace(&self) -> Value {
        if self.harness.is_namespace_terminating.load(Ordering::Relaxed) {
            json!({"metadata": {"deletionTimestamp": "2026-01-01T00:00:00Z"}, "status": {"phase": "Terminating"}})
        } else {
            json!({"metadata": {}})
        }
    }

    async fn deliver(&self, call: Call) -> ApiResult {
        let rarely = if call.is_write() { 40 } else { 400 };
        self.delay("late calls", rarely).await;
        if call.is_write() && call.kind != LEASE && self.injects("writes of the dead", 40) {
            self.kill.notify_one();
            self.harness.pause(0..10_000).await;
        }
        if self.injects("failed calls", rarely) {
            return Err(500);
        }

        let before = self.harness.get(call.kind, &call.name);
        let creates =
            before.is_none() && matches!(call.verb, Verb::Create | Verb::Apply) && call.kind != LEASE;
        if creates && self.harness.is_namespace_terminating.load(Ordering::Relaxed) {
            return Err(403);
        }

        let result = self.harness.handle(&call);
        match &result {
            Ok(after) if call.is_write() && call.kind != LEASE => {
                if self.harness.checks_invariants {
                    invariants::check_write(&self.harness, &call, before.as_deref(), after);
                }
                if before.as_ref() != Some(after) {
                    self.spend(&self.writes_left);
                }
            }
            Err(CONFLICT) => self.harness.count("conflicts"),
            _ => {}
        }

        self.delay("stale answers", 200).await;
        if self.injects("lost answers", rarely) {
            return Err(504);
        }

        result.map(
            |object| if call.verb == Verb::Evict { Arc::new(json!({"status": "Success"})) } else { object },
        )
    }

    /// Streams watch events, some of them late, until the watch expires with `410 Gone`.
    fn watch(self: Arc<Self>, call: Call, after: usize) -> impl Stream<Item = String> {
        stream::unfold(Some((self, call, after)), |state| async move {
            let (connection, call, mut after) = state?;
            let change = loop {
                let Some(change) = connection.harness.api.lock().history.get(after).cloned() else {
                    connection.harness.change().await;
                    continue;
                };
                after += 1;
                if change.kind == call.kind && has_label(&change.object, &call.name) {
                    break change;
                }
            };
            connection.delay("stale watches", 10).await;

            if connection.injects("expired watches", 5)
                || connection.harness.expire_next_watch.swap(false, Ordering::Relaxed)
            {
                return Some((format!("{}\n", json!({"type": "ERROR", "object": error_status(GONE)})), None));
            }

            let event = format!("{{\"type\": \"{}\", \"object\": {}}}\n", change.event_type, change.object);
            Some((event, Some((connection, call, after))))
        })
    }
}

/// Ottla's kinds, as the API server lists them while no CRD is being deleted.
fn discovery() -> Value {
    let verbs = ["create", "delete", "get", "list", "patch", "update", "watch"];
    let resources = KINDS.into_iter().filter(|kind| kind.is_custom()).map(|kind| {
        json!({"name": kind.plural, "singularName": "", "namespaced": true, "kind": kind.name, "verbs": verbs})
    });
    json!({"groupVersion": api::API_VERSION, "resources": resources.collect::<Value>()})
}

fn error_status(code: u16) -> Value {
    let reason = match code {
        NOT_FOUND => "NotFound",
        CONFLICT => "Conflict",
        GONE => "Expired",
        _ => "",
    };
    json!({"kind": "Status", "status": "Failure", "code": code, "reason": reason, "message": format!("HTTP {code}")})
}

fn unary_response(result: ApiResult) -> Response {
    let (status, body) =
        result.map_or_else(|code| (code, Arc::new(error_status(code))), |object| (200, object));
    response(status, stream::iter([body.to_string()]))
}

fn response(status: u16, parts: impl Stream<Item = String> + Send + 'static) -> Response {
    let body = StreamBody::new(parts.map(|text| Ok(Frame::data(text.into()))).boxed());
    hyper::Response::builder().status(status).body(body).expect("a status")
}
