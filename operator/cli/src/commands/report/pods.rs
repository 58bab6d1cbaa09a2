//! Collects from pods: logs, metrics through `kubectl port-forward`, and the brokers' description through `kubectl exec`.

use std::collections::BTreeMap;

use admin::objects::{items, text};
use futures::{StreamExt, stream};
use review::redact::runs_ottla;
use serde_json::Value;

use super::collection::{Collection, LogWriter};
use super::{kafka, metrics};
use crate::session::kubectl::Kubectl;
use crate::session::port_forwards::PortForwards;
use crate::terminal::output::counted;

const PODS_MAX: usize = 100;
const LOG_TAIL: &str = "--tail=10000";
/// How many kubectl processes run at once.
const CONCURRENCY: usize = 6;
/// How many brokers of a cluster are tried for its description.
const ATTEMPTS_MAX: usize = 2;
/// A description takes several calls in a row, each of which may time out.
const CALLS_PER_DESCRIPTION: u32 = 6;
/// The agent writes this file in every broker's pod. It names the replication listener and the node's certificate.
const NODE_LOGIN: &str = "--command-config=/run/ottla/client.properties";
const METRICS_PORTS: [&str; 3] = ["ottla-metrics", "ottla-agent", "http"];

/// One file to get from a container.
struct Download<'a> {
    pod: &'a Value,
    container: &'a str,
    writer: LogWriter,
    part: Part,
}

#[derive(Clone, Copy)]
enum Part {
    Log,
    PreviousLog,
    Metrics { port: u16 },
}

/// Collects logs and metrics. If there are too many, those of the operator and of unready pods are kept.
pub async fn collect(kubectl: &Kubectl, mut pods: Vec<Value>, collection: &mut Collection) {
    pods.sort_by_key(|pod| (application(pod) != "ottla-operator", is_ready(pod)));
    if pods.len() > PODS_MAX {
        let what = format!("the logs and metrics of {}", counted(pods.len() - PODS_MAX, "pod"));
        collection.add_gap(&what, &format!("a report covers at most {PODS_MAX} pods"));
        pods.truncate(PODS_MAX);
    }

    let mut downloads: Vec<Download<'_>> = pods.iter().flat_map(|pod| downloads(pod, collection)).collect();
    downloads.sort_by_key(|download| matches!(download.part, Part::Metrics { .. }));

    let calls: Vec<_> = downloads.iter().map(|download| download.run(kubectl)).collect();
    let mut outcomes = stream::iter(calls).buffered(CONCURRENCY).zip(stream::iter(&downloads));
    while let Some((outcome, download)) = outcomes.next().await {
        let stem = stem(download.pod, download.container);
        match download.part {
            Part::Log => collection.add_log(&format!("{stem}.log"), download.writer, outcome),
            Part::PreviousLog => {
                collection.add_log(&format!("{stem}.previous.log"), download.writer, outcome)
            }
            Part::Metrics { .. } => collection.add_text(&format!("{stem}.metrics.txt"), outcome),
        }
    }
}

/// Has a broker of each cluster describe it. The `ottla` in its pod needs no credentials.
pub async fn describe_clusters(kubectl: &Kubectl, pods: &[Value], collection: &mut Collection) {
    const WHAT: &str = "the configs of brokers and topics";

    let mut clusters: BTreeMap<&str, Vec<&Value>> = BTreeMap::new();
    for pod in pods.iter().filter(|pod| label(pod, "ottla.dev/serves-clients") == "true") {
        clusters.entry(label(pod, "ottla.dev/cluster")).or_default().push(pod);
    }
    if clusters.is_empty() {
        collection.add_gap(WHAT, "no broker's pod was found; --bootstrap-server reads them without one");
    }

    for (cluster, mut brokers) in clusters {
        brokers.retain(|pod| container_status(pod, "broker")["state"]["running"].is_object());
        brokers.sort_by_key(|pod| !is_ready(pod));

        let mut outcome = Err("no broker is running".to_owned());
        for pod in brokers.into_iter().take(ATTEMPTS_MAX) {
            outcome = describe_in(kubectl, pod).await;
            if outcome.is_ok() {
                break;
            }
        }

        let dir = format!("kafka/{cluster}");
        match outcome {
            Ok(description) => kafka::add(&dir, &description, collection),
            Err(cause) => collection.add_gap(&format!("{dir}: {WHAT}"), &cause),
        }
    }
}

async fn describe_in(kubectl: &Kubectl, pod: &Value) -> Result<Value, String> {
    let name = text(&pod["metadata"]["name"]);
    let timeout = format!("--request-timeout={}ms", kubectl.request_timeout.as_millis());
    let arguments = [
        "exec",
        name,
        "--container=broker",
        "--",
        "ottla",
        "report",
        "--print-description",
        NODE_LOGIN,
        &timeout,
    ];

    let patient = Kubectl {
        request_timeout: kubectl.request_timeout.saturating_mul(CALLS_PER_DESCRIPTION),
        ..kubectl.clone()
    };
    let output = patient.run(&arguments).await.map_err(|failure| {
        format!(
            "{}; they need kubectl exec in a broker of 0.4.0 or later, or --bootstrap-server",
            failure.message
        )
    })?;
    serde_json::from_str(&output).map_err(|error| format!("ottla in pod {name} did not print JSON: {error}"))
}

fn downloads<'a>(pod: &'a Value, collection: &mut Collection) -> Vec<Download<'a>> {
    let mut downloads = Vec::new();
    for spec in items(&pod["spec"]["initContainers"]).iter().chain(items(&pod["spec"]["containers"])) {
        let container = text(&spec["name"]);
        let writer = if application(pod) == "ottla-connect" && container == "connect" {
            LogWriter::Connect
        } else if runs_ottla(spec) {
            LogWriter::Ottla
        } else {
            collection.add_gap(
                &stem(pod, container),
                "the container is not Ottla's, so its log could hold any secret",
            );
            continue;
        };

        let status = container_status(pod, container);
        if status.is_null() {
            collection.add_gap(&stem(pod, container), "the container has not been created");
            continue;
        }

        let mut parts = vec![Part::Log];
        if status["lastState"]["terminated"].is_object() {
            parts.push(Part::PreviousLog);
        }
        let port =
            METRICS_PORTS.iter().find_map(|name| named(&spec["ports"], name)?["containerPort"].as_u64());
        parts.extend(port.and_then(|port| port.try_into().ok()).map(|port| Part::Metrics { port }));
        downloads.extend(parts.into_iter().map(|part| Download { pod, container, writer, part }));
    }
    downloads
}

impl Download<'_> {
    async fn run(&self, kubectl: &Kubectl) -> Result<String, String> {
        let metadata = &self.pod["metadata"];
        let kubectl = Kubectl { namespace: Some(text(&metadata["namespace"]).to_owned()), ..kubectl.clone() };
        let pod = format!("pod/{}", text(&metadata["name"]));

        let mut arguments = vec!["logs", &pod, "--container", self.container, LOG_TAIL];
        match self.part {
            Part::Log => {}
            Part::PreviousLog => arguments.push("--previous"),
            Part::Metrics { port } => return self.scrape(kubectl, &pod, port).await,
        }
        kubectl.run(&arguments).await.map_err(|failure| failure.message)
    }

    async fn scrape(&self, kubectl: Kubectl, pod: &str, port: u16) -> Result<String, String> {
        if !container_status(self.pod, self.container)["state"]["running"].is_object() {
            return Err("the container is not running".to_owned());
        }

        let limit = kubectl.request_timeout;
        let forwards = PortForwards::new(kubectl);
        let forwarded = tokio::time::timeout(limit, forwards.local_port(pod.to_owned(), port)).await;
        let local_port =
            forwarded.map_err(|_| format!("kubectl port-forward did not start within {limit:?}"))??;
        metrics::scrape(local_port, limit).await
    }
}

/// The path of a container's files, without their endings.
fn stem(pod: &Value, container: &str) -> String {
    format!("pods/{}/{}/{container}", text(&pod["metadata"]["namespace"]), text(&pod["metadata"]["name"]))
}

fn container_status<'a>(pod: &'a Value, container: &str) -> &'a Value {
    let lists = ["containerStatuses", "initContainerStatuses"];
    lists.iter().find_map(|list| named(&pod["status"][list], container)).unwrap_or(&Value::Null)
}

fn named<'a>(list: &'a Value, name: &str) -> Option<&'a Value> {
    items(list).iter().find(|item| item["name"] == name)
}

fn label<'a>(pod: &'a Value, name: &str) -> &'a str {
    text(&pod["metadata"]["labels"][name])
}

fn application(pod: &Value) -> &str {
    label(pod, "app.kubernetes.io/name")
}

fn is_ready(pod: &Value) -> bool {
    items(&pod["status"]["conditions"])
        .iter()
        .any(|condition| condition["type"] == "Ready" && condition["status"] == "True")
}
