//! Compares the model with a real API server. The real server receives every request of a run, and must return the same
//! responses and watch events. It must run no controllers, because their requests are among those replayed.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use futures::{AsyncBufReadExt, StreamExt};
use serde_json::{Value, json};
use tokio::sync::mpsc;

use crate::api_server::{ApiResult, ApiServer, GONE, NAMESPACE};
use crate::call::{CLUSTER, Call, KINDS, Kind, LEASE, POD, PVC, SECRET, STATEFUL_SET, TOPIC, Verb};
use crate::harness::Harness;
use crate::object::{fields, is_terminating, list, name, text};

/// How long to wait for the next watch event.
const WATCH_LIMIT: Duration = Duration::from_secs(30);
/// How many differences are reported. Most follow from the first.
const DIFFERENCE_COUNT_MAX: usize = 20;
/// Fields whose values each server generates.
const GENERATED: [&str; 3] = ["uid", "resourceVersion", "namespace"];

/// Sends requests that runs rarely make to the model of a converged cluster: writes with a wrong UID or resource version,
/// and evictions that violate the PDB.
pub fn send_rare_requests(harness: &Harness) {
    let send = |verb, kind, name: &str, body| drop(harness.handle(&Call::new(verb, kind, name, body)));
    let other = harness.api.lock().history[0].object["metadata"]["resourceVersion"].clone();
    for wrong in [json!({"uid": "another"}), json!({"resourceVersion": other})] {
        let patch = json!({"metadata": wrong, "status": {}});
        let options = json!({"preconditions": wrong});
        for kind in [CLUSTER, TOPIC, PVC, POD, STATEFUL_SET] {
            for name in [name(&harness.all(kind)[0]), "missing"] {
                send(Verb::Merge, kind, name, patch.clone());
                send(Verb::MergeStatus, kind, name, patch.clone());
                send(Verb::Delete, kind, name, options.clone());
            }
        }

        for name in [name(&harness.all(SECRET)[0]), "missing"] {
            let mut secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": wrong});
            secret["metadata"]["name"] = name.into();
            send(Verb::Apply, SECRET, name, secret);
        }
    }

    send(Verb::Create, LEASE, "ottla-operator", json!({"metadata": {"name": "ottla-operator"}}));
    for (pod, options) in
        harness.all(POD).iter().zip([json!({"preconditions": {"uid": "another"}}), json!({})])
    {
        send(Verb::Evict, POD, name(pod), json!({"metadata": {"name": name(pod)}, "deleteOptions": options}));
    }
}

/// Replays the recorded calls in a new namespace, and returns their number.
pub async fn replay(model: &ApiServer, namespace: &str) -> Result<usize> {
    let mut config = kube::Config::infer().await.context("failed to load the kubeconfig")?;
    // Watches are rejected until the server has initialised the watch cache of their kind.
    let retrying = kube::Client::try_from(config.clone())?;
    config.default_retry = false;

    let kube = kube::Client::try_from(config)?;
    let create = hyper::Request::post("/api/v1/namespaces");
    kube.request::<Value>(create.body(json!({"metadata": {"name": namespace}}).to_string().into())?).await?;

    let generated = [(NAMESPACE.to_owned(), namespace.to_owned())].into();
    let mut real = RealServer { kube, retrying, namespace: namespace.to_owned(), generated };
    let mut watches = Vec::new();
    for kind in KINDS {
        watches.push((kind, real.watch(kind, 0).await?));
    }

    let record = model.record.as_deref().context("nothing was recorded")?;
    let mut differences = Vec::new();
    for (index, (call, expected)) in record.iter().enumerate() {
        if let Err(error) = real.compare(call, expected).await {
            differences.push(format!("call {index}, {call}: {error:#}"));
        }
    }

    differences.truncate(DIFFERENCE_COUNT_MAX);
    ensure!(differences.is_empty(), "{}", differences.join("\n  "));
    for (kind, mut watch) in watches {
        // A real API server makes some changes in several steps.
        let mut last = None;
        for change in model.history.iter().filter(|change| change.kind == kind) {
            let expected = (change.event_type.to_owned(), name(&change.object).to_owned());
            while last.as_ref() != Some(&expected) {
                let event = next(&mut watch).await.with_context(|| format!("{expected:?}"))?;
                let received = (text(&event["type"]).to_owned(), name(&event["object"]).to_owned());
                let is_step = Some(&received) == last.as_ref()
                    || (received.0 == "MODIFIED" && received.1 == expected.1);
                ensure!(
                    received == expected || is_step,
                    "the watch on {} sent {received:?}, not {expected:?}",
                    kind.plural
                );
                last = Some(received);
            }
        }
    }

    let expired = next(&mut real.watch(CLUSTER, 1).await?).await?;
    ensure!(
        expired["type"] == "ERROR" && expired["object"]["code"] == GONE,
        "an expired watch sent {expired}"
    );
    Ok(record.len())
}

async fn next(watch: &mut mpsc::UnboundedReceiver<String>) -> Result<Value> {
    let line = tokio::time::timeout(WATCH_LIMIT, watch.recv()).await.ok().flatten();
    Ok(serde_json::from_str(&line.context("the watch sent no further event")?)?)
}

struct RealServer {
    kube: kube::Client,
    /// A client that retries when the server asks it to.
    retrying: kube::Client,
    namespace: String,
    /// Maps each value that the model generated to the real server's.
    generated: BTreeMap<String, String>,
}

impl RealServer {
    async fn watch(&self, kind: Kind, after: u64) -> Result<mpsc::UnboundedReceiver<String>> {
        let request = Call::new(Verb::Watch(after), kind, "", Value::Null).to_http(&self.namespace);
        let mut lines = self.retrying.request_stream(request).await?.lines().boxed();
        let (sender, receiver) = mpsc::unbounded_channel();
        tokio::spawn(async move {
            while let Some(Ok(line)) = lines.next().await {
                drop(sender.send(line));
            }
        });
        Ok(receiver)
    }

    async fn compare(&mut self, call: &Call, expected: &ApiResult) -> Result<()> {
        let mut call = call.clone();
        self.translate(&mut call.body);
        match (expected, self.kube.request::<Value>(call.to_http(&self.namespace)).await) {
            (Err(expected), Err(kube::Error::Api(status))) if status.code == *expected => Ok(()),
            (Ok(expected), Ok(real)) if call.verb == Verb::List => {
                let expected = list(&expected["items"]);
                let real = list(&real["items"]);
                ensure!(expected.len() == real.len(), "{} items, not {}", real.len(), expected.len());
                expected
                    .iter()
                    .zip(real)
                    .try_for_each(|(expected, real)| self.check_same(call.kind, expected, real))
            }
            (Ok(expected), Ok(real)) => {
                // The next read of a deleted object shows its outcome.
                let is_deleted = call.verb == Verb::Delete || (call.is_write() && is_terminating(expected));
                if !is_deleted {
                    return self.check_same(call.kind, expected, &real);
                }
                // Watches report this resource version, and later requests refer to it.
                let version = |object: &Value| text(&object["metadata"]["resourceVersion"]).to_owned();
                if call.kind == TOPIC {
                    self.generated.insert(version(expected), version(&real));
                }
                Ok(())
            }
            (expected, real) => {
                bail!("the response is {:?}, not {:?}", real.map(drop), expected.as_ref().map(drop))
            }
        }
    }

    /// Compares two objects. The real one may have additional defaults, except in the fields that hold the operator's
    /// state.
    fn check_same(&mut self, kind: Kind, expected: &Value, real: &Value) -> Result<()> {
        ensure!(is_terminating(expected) == is_terminating(real), "only one of them is being deleted");
        let own: &[&str] = if [CLUSTER, TOPIC].contains(&kind) { &["/spec", "/status"] } else { &["/data"] };
        for part in own.iter().chain(&["/metadata/annotations", "/metadata/labels"]) {
            // The API server stores no empty map.
            let [expected, real] = [expected, real]
                .map(|it| it.pointer(part).filter(|it| it.as_object().is_none_or(|map| !map.is_empty())));
            ensure!(expected == real, "{part} is {real:?}, not {expected:?}");
        }

        // List items have no kind.
        let mut parts =
            fields(expected).filter(|(field, _)| !["kind", "apiVersion"].contains(&field.as_str()));
        parts.try_for_each(|(field, expected)| self.check_contains(field, expected, &real[field]))
    }

    /// Checks that the real field contains everything in the model's.
    fn check_contains(&mut self, field: &str, expected: &Value, real: &Value) -> Result<()> {
        match expected {
            Value::Object(parts) => {
                let mut parts = parts.iter();
                parts
                    .try_for_each(|(part, value)| self.check_contains(part, value, &real[part]))
                    .context(field.to_owned())?;
            }
            Value::Array(items) => {
                ensure!(items.len() == list(real).len(), "{field} is {real}, not {expected}");
                items
                    .iter()
                    .zip(list(real))
                    .try_for_each(|(item, real)| self.check_contains(field, item, real))?;
            }
            // This checks that a resource version changes exactly when the model's does.
            Value::String(ours) if GENERATED.contains(&field) => match self.generated.get(ours) {
                Some(known) => ensure!(real == known, "{field} has changed"),
                None => {
                    ensure!(self.generated.values().all(|known| real != known), "{field} has not changed");
                    self.generated.insert(ours.clone(), text(real).to_owned());
                }
            },
            _ if field.ends_with("Timestamp") => ensure!(real.is_string(), "there is no {field}"),
            _ => ensure!(
                expected == real || (real.is_null() && *expected == 0),
                "{field} is {real}, not {expected}"
            ),
        }
        Ok(())
    }

    fn translate(&self, value: &mut Value) {
        value.as_array_mut().into_iter().flatten().for_each(|item| self.translate(item));
        for (field, part) in value.as_object_mut().into_iter().flatten() {
            match self.generated.get(text(part)).filter(|_| GENERATED.contains(&field.as_str())) {
                Some(real) => *part = real.as_str().into(),
                None => self.translate(part),
            }
        }
    }
}
