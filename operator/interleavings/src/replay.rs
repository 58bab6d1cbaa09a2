//! The model against a real API server, which is asked everything that the model was asked in a run, and has to answer and to
//! tell its watches the same. No controllers may run beside it: what they do is among the calls.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use futures::{AsyncBufReadExt, StreamExt};
use serde_json::{Value, json};
use tokio::sync::mpsc;

use crate::api_server::{Answer, ApiServer, GONE, NAMESPACE};
use crate::call::{CLAIM, CLUSTER, Call, KINDS, Kind, LEASE, POD, SECRET, SET, TOPIC, Verb};
use crate::harness::Lab;
use crate::object::{fields, is_going, list, name, text};

/// How long a watch may take to tell the next change.
const WATCH_LIMIT: Duration = Duration::from_secs(30);
/// How many differences are told: most follow from the first.
const DIFFERENCE_COUNT_MAX: usize = 20;
/// Fields whose values each server makes up for itself.
const MADE_UP: [&str; 3] = ["uid", "resourceVersion", "namespace"];

/// Asks the model of a cluster that is as wanted for what runs come to seldom: writes that are meant for other objects and other
/// versions, and evictions beyond the budget.
pub fn ask_the_rare(lab: &Lab) {
    let ask = |verb, kind, name: &str, body| drop(lab.answer(&Call::new(verb, kind, name, body)));
    let other = lab.api.lock().history[0].object["metadata"]["resourceVersion"].clone();
    for wrong in [json!({"uid": "another"}), json!({"resourceVersion": other})] {
        let (patch, options) = (json!({"metadata": wrong, "status": {}}), json!({"preconditions": wrong}));
        for kind in [CLUSTER, TOPIC, CLAIM, POD, SET] {
            for name in [name(&lab.all(kind)[0]), "missing"] {
                ask(Verb::Merge, kind, name, patch.clone());
                ask(Verb::MergeStatus, kind, name, patch.clone());
                ask(Verb::Delete, kind, name, options.clone());
            }
        }
        for name in [name(&lab.all(SECRET)[0]), "missing"] {
            let mut secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": wrong});
            secret["metadata"]["name"] = name.into();
            ask(Verb::Apply, SECRET, name, secret);
        }
    }
    ask(Verb::Create, LEASE, "ottla-operator", json!({"metadata": {"name": "ottla-operator"}}));
    for (pod, options) in lab.all(POD).iter().zip([json!({"preconditions": {"uid": "another"}}), json!({})]) {
        ask(Verb::Evict, POD, name(pod), json!({"metadata": {"name": name(pod)}, "deleteOptions": options}));
    }
}

/// Replays what a model has recorded in a new namespace; how many calls that were.
pub async fn replay(model: &ApiServer, namespace: &str) -> Result<usize> {
    let mut config = kube::Config::infer().await.context("find Kubernetes")?;
    // Watches are refused until the server has begun to keep a kind's changes.
    let patient = kube::Client::try_from(config.clone())?;
    config.default_retry = false;
    let kube = kube::Client::try_from(config)?;
    let create = hyper::Request::post("/api/v1/namespaces");
    kube.request::<Value>(create.body(json!({"metadata": {"name": namespace}}).to_string().into())?).await?;
    let names = [(NAMESPACE.to_owned(), namespace.to_owned())].into();
    let mut real = Real { kube, patient, namespace: namespace.to_owned(), names };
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
        // A real one takes more steps for some changes.
        let mut last = None;
        for change in model.history.iter().filter(|change| change.kind == kind) {
            let expected = (change.how.to_owned(), name(&change.object).to_owned());
            while last.as_ref() != Some(&expected) {
                let event = next(&mut watch).await.with_context(|| format!("{expected:?}"))?;
                let told = (text(&event["type"]).to_owned(), name(&event["object"]).to_owned());
                let is_step = Some(&told) == last.as_ref() || (told.0 == "MODIFIED" && told.1 == expected.1);
                ensure!(
                    told == expected || is_step,
                    "a watch of {} tells {told:?}, not {expected:?}",
                    kind.plural
                );
                last = Some(told);
            }
        }
    }
    let expired = next(&mut real.watch(CLUSTER, 1).await?).await?;
    ensure!(expired["type"] == "ERROR" && expired["object"]["code"] == GONE, "an old watch tells {expired}");
    Ok(record.len())
}

async fn next(watch: &mut mpsc::UnboundedReceiver<String>) -> Result<Value> {
    let line = tokio::time::timeout(WATCH_LIMIT, watch.recv()).await.ok().flatten();
    Ok(serde_json::from_str(&line.context("a watch tells no more")?)?)
}

struct Real {
    kube: kube::Client,
    /// Asks again where it is told to.
    patient: kube::Client,
    namespace: String,
    /// What it calls that which the model has made up.
    names: BTreeMap<String, String>,
}

impl Real {
    async fn watch(&self, kind: Kind, after: u64) -> Result<mpsc::UnboundedReceiver<String>> {
        let request = Call::new(Verb::Watch(after), kind, "", Value::Null).to_http(&self.namespace);
        let mut lines = self.patient.request_stream(request).await?.lines().boxed();
        let (sender, receiver) = mpsc::unbounded_channel();
        tokio::spawn(async move {
            while let Some(Ok(line)) = lines.next().await {
                drop(sender.send(line));
            }
        });
        Ok(receiver)
    }

    async fn compare(&mut self, call: &Call, expected: &Answer) -> Result<()> {
        let mut call = call.clone();
        self.translate(&mut call.body);
        match (expected, self.kube.request::<Value>(call.to_http(&self.namespace)).await) {
            (Err(expected), Err(kube::Error::Api(status))) if status.code == *expected => Ok(()),
            (Ok(expected), Ok(real)) if call.verb == Verb::List => {
                let (expected, real) = (list(&expected["items"]), list(&real["items"]));
                ensure!(expected.len() == real.len(), "{} items, not {}", real.len(), expected.len());
                expected
                    .iter()
                    .zip(real)
                    .try_for_each(|(expected, real)| self.is_same(call.kind, expected, real))
            }
            (Ok(expected), Ok(real)) => {
                // What has become of an object that goes, the next look at it shows.
                let goes = call.verb == Verb::Delete || (call.is_write() && is_going(expected));
                if !goes {
                    return self.is_same(call.kind, expected, &real);
                }
                // Watches tell of this version, and who has heard them names it.
                let version = |object: &Value| text(&object["metadata"]["resourceVersion"]).to_owned();
                if call.kind == TOPIC {
                    self.names.insert(version(expected), version(&real));
                }
                Ok(())
            }
            (expected, real) => {
                bail!("the answer is {:?}, not {:?}", real.map(drop), expected.as_ref().map(drop))
            }
        }
    }

    /// A real object has defaults besides, but for where the operator keeps what it knows.
    fn is_same(&mut self, kind: Kind, expected: &Value, real: &Value) -> Result<()> {
        ensure!(is_going(expected) == is_going(real), "only one of them is being deleted");
        let own: &[&str] = if [CLUSTER, TOPIC].contains(&kind) { &["/spec", "/status"] } else { &["/data"] };
        for part in own.iter().chain(&["/metadata/annotations", "/metadata/labels"]) {
            let (expected, real) = (expected.pointer(part), real.pointer(part));
            ensure!(expected == real, "{part} is {real:?}, not {expected:?}");
        }
        // The items of a list do not say their kind.
        let mut parts =
            fields(expected).filter(|(field, _)| !["kind", "apiVersion"].contains(&field.as_str()));
        parts.try_for_each(|(field, expected)| self.has(field, expected, &real[field]))
    }

    /// Whether all of a field in the model is in the real one.
    fn has(&mut self, field: &str, expected: &Value, real: &Value) -> Result<()> {
        match expected {
            Value::Object(parts) => {
                let mut parts = parts.iter();
                parts
                    .try_for_each(|(part, value)| self.has(part, value, &real[part]))
                    .context(field.to_owned())?;
            }
            Value::Array(items) => {
                ensure!(items.len() == list(real).len(), "{field} is {real}, not {expected}");
                items.iter().zip(list(real)).try_for_each(|(item, real)| self.has(field, item, real))?;
            }
            // So a version changes exactly when the model's does.
            Value::String(ours) if MADE_UP.contains(&field) => match self.names.get(ours) {
                Some(known) => ensure!(real == known, "{field} has changed"),
                None => {
                    ensure!(self.names.values().all(|known| real != known), "{field} has not changed");
                    self.names.insert(ours.clone(), text(real).to_owned());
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
            match self.names.get(text(part)).filter(|_| MADE_UP.contains(&field.as_str())) {
                Some(real) => *part = real.as_str().into(),
                None => self.translate(part),
            }
        }
    }
}
