//! A Prometheus that scrapes and evaluates what the installed PodMonitors and PrometheusRule say.
//!
//! Debian's Prometheus is built without Kubernetes service discovery. So this module selects the pods and ports, and
//! gives each target the labels that discovery and the Prometheus Operator would. Prometheus does the relabeling.

use std::fs;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::items;
use crate::harness::lab::{Lab, NAMESPACE, text};
use crate::harness::monitoring::prometheus::Prometheus;

/// The operator, a mirror worker, a Connect worker, a schema registry, and the broker and the agent of four nodes.
const TARGET_COUNT: usize = 12;

/// Starts Prometheus, and waits until it has scraped every target.
pub fn start(lab: &Lab) -> Result<Prometheus> {
    let lab = lab.in_namespace(NAMESPACE);
    let mut jobs = Vec::new();
    let pods = lab.kubernetes.get(&["pods", "--all-namespaces"])?.context("no list of pods")?;
    for monitor in items(&lab.get("podmonitors")?["items"]) {
        let pods: Vec<&Value> = items(&pods["items"]).iter().filter(|pod| selects(monitor, pod)).collect();
        let name = format!("{NAMESPACE}/{}", text(monitor, "/metadata/name"));
        for (index, endpoint) in items(&monitor["spec"]["podMetricsEndpoints"]).iter().enumerate() {
            let targets: Vec<Value> =
                pods.iter().flat_map(|pod| targets(pod, &endpoint["port"], &name)).collect();
            ensure!(!targets.is_empty(), "PodMonitor {name} selects no port {}", endpoint["port"]);

            let relabelings = endpoint["relabelings"].to_string();
            let relabelings =
                relabelings.replace("sourceLabels", "source_labels").replace("targetLabel", "target_label");
            jobs.push(json!({
                "job_name": format!("podMonitor/{name}/{index}"),
                "scrape_interval": endpoint["interval"],
                "static_configs": targets,
                "relabel_configs": serde_json::from_str::<Value>(&relabelings)?,
            }));
        }
    }

    let dir = lab.context.scratch("scrape")?;
    fs::write(dir.join("rules.json"), lab.get("prometheusrule/ottla")?["spec"].to_string())?;
    let config = json!({"global": {"evaluation_interval": "2s"}, "rule_files": ["rules.json"], "scrape_configs": jobs});
    fs::write(dir.join("config.json"), config.to_string())?;

    let prometheus = Prometheus::start(lab.context, &dir.join("config.json"))?;
    prometheus
        .wait(&format!("count(up) == {TARGET_COUNT} and sum(up) == {TARGET_COUNT}"))
        .with_context(|| format!("the targets are {:?}", prometheus.query("up")))?;
    Ok(prometheus)
}

fn selects(monitor: &Value, pod: &Value) -> bool {
    let namespaces = &monitor["spec"]["namespaceSelector"];
    let namespace = &pod["metadata"]["namespace"];
    let is_in_scope = match namespaces["matchNames"].as_array() {
        Some(names) => names.contains(namespace),
        None => namespaces["any"] == true || *namespace == monitor["metadata"]["namespace"],
    };
    let mut labels = monitor["spec"]["selector"]["matchLabels"].as_object().into_iter().flatten();
    is_in_scope
        && pod["status"]["phase"] == "Running"
        && labels.all(|(name, value)| pod["metadata"]["labels"][name] == *value)
}

/// A target for each port of this name. Like Kubernetes service discovery, it includes init containers.
fn targets(pod: &Value, port_name: &Value, job: &str) -> Vec<Value> {
    let mut targets = Vec::new();
    for container in items(&pod["spec"]["containers"]).iter().chain(items(&pod["spec"]["initContainers"])) {
        for port in items(&container["ports"]).iter().filter(|port| port["name"] == *port_name) {
            let metadata = &pod["metadata"];
            let mut labels = json!({
                "job": job,
                "namespace": metadata["namespace"],
                "pod": metadata["name"],
                "container": container["name"],
                "endpoint": port_name,
            });
            for (name, value) in metadata["labels"].as_object().into_iter().flatten() {
                let name = name.replace(|c: char| !c.is_ascii_alphanumeric(), "_");
                labels[format!("__meta_kubernetes_pod_label_{name}")] = value.clone();
            }

            let address = format!("{}:{}", text(pod, "/status/podIP"), port["containerPort"]);
            targets.push(json!({"targets": [address], "labels": labels}));
        }
    }
    targets
}
