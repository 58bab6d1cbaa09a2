//! The real operator, process after process, and all that goes wrong between it and the API server.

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

use crate::api_server::{Answer, CONFLICT, GONE, NAMESPACE, NOT_FOUND};
use crate::call::{Call, LEASE, Verb};
use crate::invariants;
use crate::harness::Lab;
use crate::object::{has_label, ordinal};
use crate::desired::RACK_LABEL;

type Response = hyper::Response<StreamBody<BoxStream<'static, Result<Frame<Bytes>, Infallible>>>>;

/// The name under which processes that were cut off are counted.
pub const INTERLEAVINGS: &str = "interleavings";
/// Where they run.
pub const HOST: &str = "operator";

/// Runs one operator after the other, for ever.
pub async fn run(lab: &Arc<Lab>) -> Infallible {
    let host = lab.world.host(HOST);
    let mut pod_count = 0;
    loop {
        // Mostly its container starts again; another pod has to wait for the lease.
        pod_count += u32::from(lab.one_in(20));
        let arguments = format!(
            "ottla-operator --image=ottla:0 --namespaces={NAMESPACE} --lease-namespace={NAMESPACE} --name=operator-{pod_count}"
        );
        let options = Options::parse_from(arguments.split(' '));
        let line = Line::new(lab);
        let process = with_tokio(async {
            let line = Arc::clone(&line);
            let service = tower::service_fn(move |request| Arc::clone(&line).respond(request));
            let kube = kube::Client::new(service, NAMESPACE);
            // Nothing in a simulated world speaks TLS.
            let context = Context::new(host.boot(), |env, _| env.clone(), kube.clone(), kube, options);
            reconciler::run(context, pending()).await
        });
        tokio::select! {
            biased;
            () = line.death() => lab.count(INTERLEAVINGS),
            _ = process => lab.count("lost leases"),
        }
        tracing::info!(at = ?lab.world.now().since_origin(), "the operator is gone");
        host.kill();
        lab.pause(100..1000).await;
    }
}

/// Runs a future beside the task by which `kube` hands requests on, and for which it wants tokio.
async fn with_tokio<T>(future: impl Future<Output = T>) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().expect("a runtime");
    let mut future = pin!(future);
    let beside = poll_fn(|context| {
        let _entered = runtime.enter();
        let poll = future.as_mut().poll(context);
        runtime.block_on(tokio::task::yield_now());
        poll
    });
    beside.await
}

/// One process' connection to the API server.
struct Line {
    lab: Arc<Lab>,
    /// Until the process dies. Writes are counted apart, since they are few and it matters most there.
    calls_left: AtomicI64,
    writes_left: AtomicI64,
    dies: Notify,
}

impl Line {
    fn new(lab: &Arc<Lab>) -> Arc<Self> {
        // Some live long: what one has not heard of, the next would find at its start.
        let (calls_max, writes_max) = if lab.one_in(30) { (3000, 100) } else { (lab.choose(&[60, 300]), 4) };
        let draw = |range| AtomicI64::new(lab.draw(range) as i64);
        Arc::new(Self {
            lab: Arc::clone(lab),
            calls_left: draw(0..calls_max),
            writes_left: draw(0..writes_max),
            dies: Notify::new(),
        })
    }

    /// Comes with a call under way, or a moment later: between two questions to brokers.
    async fn death(&self) {
        self.dies.notified().await;
        if self.lab.one_in(2) {
            self.lab.pause(0..40).await;
        }
    }

    fn spend(&self, left: &AtomicI64) {
        if self.lab.is_rough.load(Ordering::Relaxed) && left.fetch_sub(1, Ordering::Relaxed) == 0 {
            self.dies.notify_one();
        }
    }

    /// Whether a fault happens now that does once in so many times.
    fn suffers(&self, fault: &'static str, one_in: u64) -> bool {
        let happens = self.lab.is_rough.load(Ordering::Relaxed) && self.lab.one_in(one_in);
        if happens {
            self.lab.count(fault);
        }
        happens
    }

    async fn travel(&self, fault: &'static str, one_in: u64) {
        self.lab.pause(if self.suffers(fault, one_in) { 200..5000 } else { 1..4 }).await;
    }

    async fn respond(self: Arc<Self>, request: Request<kube::client::Body>) -> kube::Result<Response> {
        let (head, body) = request.into_parts();
        let Some(call) = Call::from_http(&head, &body.collect_bytes().await?) else {
            // It may read its namespace and nodes, and has no rights for events.
            return Ok(whole(match head.uri.path().rsplit_once('/') {
                Some(("/api/v1/namespaces", NAMESPACE)) => Ok(Arc::new(json!({"metadata": {}}))),
                Some(("/api/v1/nodes", node)) => {
                    let rack = ordinal(node) % self.lab.rack_count.load(Ordering::Relaxed);
                    Ok(Arc::new(json!({"metadata": {"labels": {RACK_LABEL: rack.to_string()}}})))
                }
                _ => Err(403),
            }));
        };
        self.lab.count("calls");
        self.spend(&self.calls_left);
        if self.lab.forbids.lock()(&call) {
            self.lab.count("forbidden calls");
            return Ok(whole(Err(403)));
        }
        if let Verb::Watch(after) = call.verb {
            return Ok(response(200, self.watch(call, after as usize)));
        }
        // What is sent arrives, whether or not its sender is still there.
        let (sender, answer) = oneshot::channel();
        let line = Arc::clone(&self);
        self.lab.env.spawn("call", async move { drop(sender.send(line.carry(call).await)) });
        Ok(whole(answer.await.expect("the API server lives")))
    }

    async fn carry(&self, call: Call) -> Answer {
        let rarely = if call.is_write() { 40 } else { 400 };
        self.travel("late calls", rarely).await;
        if call.is_write() && call.kind != LEASE && self.suffers("writes of the dead", 40) {
            self.dies.notify_one();
            self.lab.pause(0..10_000).await;
        }
        if self.suffers("failed calls", rarely) {
            return Err(500);
        }
        let before = self.lab.get(call.kind, &call.name);
        let answer = self.lab.answer(&call);
        match &answer {
            Ok(after) if call.is_write() && call.kind != LEASE => {
                invariants::write(&self.lab, &call, before.as_deref(), after);
                if before.as_ref() != Some(after) {
                    self.spend(&self.writes_left);
                }
            }
            Err(CONFLICT) => self.lab.count("conflicts"),
            _ => {}
        }
        self.travel("stale answers", 200).await;
        if self.suffers("lost answers", rarely) {
            return Err(504);
        }
        answer.map(
            |object| if call.verb == Verb::Evict { Arc::new(json!({"status": "Success"})) } else { object },
        )
    }

    /// Changes, some of them late, until the watch is told that what it asks for is not kept any more.
    fn watch(self: Arc<Self>, call: Call, after: usize) -> impl Stream<Item = String> {
        stream::unfold(Some((self, call, after)), |state| async move {
            let (line, call, mut after) = state?;
            let change = loop {
                let Some(change) = line.lab.api.lock().history.get(after).cloned() else {
                    line.lab.change().await;
                    continue;
                };
                after += 1;
                if change.kind == call.kind && has_label(&change.object, &call.name) {
                    break change;
                }
            };
            line.travel("stale watches", 10).await;
            if line.suffers("expired watches", 5) || line.lab.expires.swap(false, Ordering::Relaxed) {
                return Some((format!("{}\n", json!({"type": "ERROR", "object": refusal(GONE)})), None));
            }
            let event = format!("{{\"type\": \"{}\", \"object\": {}}}\n", change.how, change.object);
            Some((event, Some((line, call, after))))
        })
    }
}

fn refusal(code: u16) -> Value {
    let reason = match code {
        NOT_FOUND => "NotFound",
        CONFLICT => "Conflict",
        GONE => "Expired",
        _ => "",
    };
    json!({"kind": "Status", "status": "Failure", "code": code, "reason": reason, "message": format!("HTTP {code}")})
}

fn whole(answer: Answer) -> Response {
    let (status, body) = answer.map_or_else(|code| (code, Arc::new(refusal(code))), |object| (200, object));
    response(status, stream::iter([body.to_string()]))
}

fn response(status: u16, parts: impl Stream<Item = String> + Send + 'static) -> Response {
    let body = StreamBody::new(parts.map(|text| Ok(Frame::data(text.into()))).boxed());
    hyper::Response::builder().status(status).body(body).expect("a status")
}
