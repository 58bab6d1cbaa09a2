//! A Kubernetes cluster with Ottla installed in a namespace, and helpers to inspect and change it.

pub mod browser;
pub mod bucket;
pub mod cluster;
pub mod images;
pub mod metrics;
pub mod pages;
pub mod prometheus_operator;
pub mod resources;

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;
use serde_json::Value;

use crate::harness::context::Context;
use crate::harness::kubernetes::{self, Kubernetes};
use crate::harness::ottla::Ottla;
use crate::harness::process::{self, Output, ProcessId};
use crate::harness::wait;

/// The namespace of the operator and of the scenarios that are not isolated, with the *restricted* Pod Security profile.
pub const NAMESPACE: &str = "kafka";
/// The deadline of every wait.
pub const LIMIT: Duration = Duration::from_secs(120);
/// The name of the Helm release and of the operator's Deployment.
const RELEASE: &str = "ottla";

pub struct Lab<'a> {
    pub context: &'a Context,
    pub kubernetes: &'a Kubernetes,
    /// The namespace that the methods work in.
    pub namespace: String,
    helm: PathBuf,
    /// Helm's own files.
    home: PathBuf,
}

impl<'a> Lab<'a> {
    pub fn new(context: &'a Context, kubernetes: &'a Kubernetes) -> Result<Lab<'a>> {
        let helm = kubernetes::helm(context)?;
        let home = context.scratch("helm")?;
        Ok(Lab { context, kubernetes, namespace: NAMESPACE.into(), helm, home })
    }

    /// The same lab in another namespace.
    pub fn in_namespace(&self, namespace: &str) -> Lab<'a> {
        Lab { namespace: namespace.into(), helm: self.helm.clone(), home: self.home.clone(), ..*self }
    }

    /// The path of the chart.
    pub fn chart(&self) -> String {
        self.context.root().join("charts/ottla").display().to_string()
    }

    /// Installs or upgrades the chart, and waits until the operator is ready. `more` holds additional Helm options.
    pub fn install(&self, more: &[&str]) -> Result<()> {
        self.install_chart(&self.chart(), more)
    }

    /// Installs another chart, or upgrades to it.
    pub fn install_chart(&self, chart: &str, more: &[&str]) -> Result<()> {
        let install = ["upgrade", "--install", RELEASE, chart, "--wait", "--timeout", "120s"];
        self.helm(&[&install, more].concat()).map(drop).with_context(|| self.describe())
    }

    pub fn uninstall(&self) -> Result<()> {
        self.helm(&["uninstall", RELEASE, "--wait"]).map(drop)
    }

    /// Runs `helm` in the namespace. It must succeed.
    pub fn helm(&self, arguments: &[&str]) -> Result<String> {
        let mut helm = Command::new(&self.helm);
        helm.args(arguments).args(["--namespace", &self.namespace]);
        helm.env("KUBECONFIG", self.kubernetes.kubeconfig()).env("HOME", &self.home);
        Ok(process::run("helm", &mut helm, LIMIT * 2)?.success("helm")?.text())
    }

    /// Runs `kubectl` in the namespace. It must succeed.
    pub fn kubectl(&self, arguments: &[&str]) -> Result<String> {
        self.kubernetes.kubectl_in(&self.namespace, arguments)
    }

    /// `kubectl apply` of a manifest's text into the namespace.
    pub fn apply(&self, manifest: &str) -> Result<()> {
        let file = self.context.scratch("manifest")?.join("manifest.yaml");
        fs::write(&file, manifest)?;
        self.kubectl(&["apply", "-f", &file.display().to_string()]).map(drop)
    }

    /// Waits until a resource (`kind/name`) is Ready.
    pub fn wait_ready(&self, resource: &str) -> Result<()> {
        self.wait(resource, "condition=Ready")
    }

    /// Waits until a condition of a resource has a reason.
    pub fn wait_reason(&self, resource: &str, condition: &str, reason: &str) -> Result<()> {
        self.wait(
            resource,
            &format!("jsonpath={{.status.conditions[?(@.type==\"{condition}\")].reason}}={reason}"),
        )
    }

    pub fn wait(&self, resource: &str, condition: &str) -> Result<()> {
        let condition = format!("--for={condition}");
        let limit = format!("--timeout={}s", LIMIT.as_secs());
        self.kubectl(&["wait", resource, &condition, &limit]).map(drop).with_context(|| self.describe())
    }

    /// Waits until an object (`kind/name`) exists and satisfies `holds`, and returns it.
    pub fn wait_until(&self, object: &str, what: &str, holds: impl Fn(&Value) -> bool) -> Result<Value> {
        let arguments = ["-n", &self.namespace, object];
        let found = self.kubernetes.wait_for_object(&format!("{object} {what}"), LIMIT, &arguments, holds);
        found.with_context(|| format!("{}{}", self.get(object).unwrap_or_default(), self.describe()))
    }

    /// An object, by `kind/name`.
    pub fn get(&self, object: &str) -> Result<Value> {
        self.find(object)?.with_context(|| format!("there is no {object}"))
    }

    /// The objects of some kinds, separated by commas, that match a label selector.
    pub fn get_list(&self, kinds: &str, selector: &str) -> Result<Vec<Value>> {
        let list = self.kubectl(&["get", kinds, "--selector", selector, "--output=json"])?;
        Ok(serde_json::from_value(serde_json::from_str::<Value>(&list)?["items"].take())?)
    }

    /// An object, or `None` if it does not exist.
    pub fn find(&self, object: &str) -> Result<Option<Value>> {
        self.kubernetes.get(&["-n", &self.namespace, object])
    }

    /// The bootstrap address of a cluster's external listener.
    pub fn bootstrap(&self, cluster: &str) -> Result<String> {
        let cluster = self.get(&format!("kafkacluster/{cluster}"))?;
        let listeners = cluster["status"]["listeners"].as_array().context("the status names no listeners")?;
        let external = listeners.iter().find(|listener| listener["name"] == "external");
        let bootstrap = external.and_then(|listener| listener["bootstrap"].as_str());
        Ok(bootstrap.context("the status has no address for the external listener")?.to_owned())
    }

    /// `ottla` on this machine against a cluster.
    pub fn ottla(&self, cluster: &str, arguments: &[&str], input: &str) -> Result<Output> {
        let bootstrap = self.bootstrap(cluster)?;
        Ottla::new(self.context)?.args(arguments).bootstrap_variable(&bootstrap).input(input).run()
    }

    /// `ottla` in a cluster's first pod, where it has every permission. Returns the standard output.
    pub fn as_admin(&self, cluster: &str, words: &str) -> Result<String> {
        self.kubectl(&Vec::from_iter(format!("exec {cluster}-nodes-0 -- ottla {words}").split(' ')))
    }

    /// Writes lines into a topic.
    pub fn produce(&self, cluster: &str, topic: &str, lines: &[String]) -> Result<()> {
        self.ottla(cluster, &["produce", topic], &(lines.join("\n") + "\n")).map(drop)
    }

    /// All records of a topic, sorted.
    pub fn consume(&self, cluster: &str, topic: &str) -> Result<Vec<String>> {
        let read = self.ottla(cluster, &["consume", topic, "--from-beginning", "--exit-at-end"], "")?;
        let mut lines: Vec<String> = read.stdout.lines().map(str::to_owned).collect();
        lines.sort();
        Ok(lines)
    }

    /// The operator's current pod.
    pub fn operator(&self) -> Result<Value> {
        let pods =
            self.kubernetes.get(&["pods", "-n", NAMESPACE, "-l", "app.kubernetes.io/name=ottla-operator"])?;
        let pods = pods.context("no list of pods")?;
        let pods = pods["items"].as_array().context("no list of pods")?;
        let living = pods.iter().find(|pod| pod["metadata"]["deletionTimestamp"].is_null());
        living.cloned().context("the operator has no pod")
    }

    /// Scales the operator's Deployment, and waits for the result.
    pub fn scale_operator(&self, replicas: u32) -> Result<()> {
        let home = self.in_namespace(NAMESPACE);
        home.kubectl(&["scale", &format!("deployment/{RELEASE}"), &format!("--replicas={replicas}")])?;
        match replicas {
            0 => wait::until_slowly("the operator to terminate", LIMIT, || {
                Ok(self.operator().is_err().then_some(()))
            }),
            _ => home.wait(&format!("deployment/{RELEASE}"), "condition=Available"),
        }
    }

    /// The generation and resource version of each object, by kind and name. An idle operator must not change them.
    pub fn versions(&self) -> Result<BTreeMap<String, String>> {
        const KINDS: &str = "kafkacluster,kafkatopic,statefulset,service,secret,serviceaccount,\
                             poddisruptionbudget,networkpolicy,persistentvolumeclaim,pod,configmap";
        let objects = self.kubernetes.get(&["-n", &self.namespace, "-l", "ottla.dev/cluster", KINDS])?;
        let topics = self.kubernetes.get(&["-n", &self.namespace, "kafkacluster,kafkatopic"])?;
        let mut versions = BTreeMap::new();
        for list in [objects, topics].into_iter().flatten() {
            for object in list["items"].as_array().into_iter().flatten() {
                let metadata = &object["metadata"];
                versions.insert(
                    format!("{}/{}", text(object, "/kind"), text(object, "/metadata/name")),
                    format!("generation {}, version {}", metadata["generation"], metadata["resourceVersion"]),
                );
            }
        }

        ensure!(versions.len() >= 8, "there is only {versions:?}");
        Ok(versions)
    }

    /// Kills the first process of a pod's container, as a crash would.
    pub fn kill(&self, pod: &Value, container: &str) -> Result<()> {
        self.process(pod, container)?.signal(Signal::KILL)
    }

    /// The first process of a pod's container, as the host sees it.
    pub fn process(&self, pod: &Value, container: &str) -> Result<ProcessId> {
        let id = status(pod, container)?["containerID"].as_str().unwrap_or_default();
        let id = id.strip_prefix("containerd://").with_context(|| format!("{container} is not running"))?;
        let processes = fs::read_dir("/proc")?.flatten();
        let processes = processes.filter_map(|entry| entry.file_name().to_string_lossy().parse::<u32>().ok());
        let is_inside = |process: &u32| {
            fs::read_to_string(format!("/proc/{process}/cgroup")).is_ok_and(|groups| groups.contains(id))
        };

        // A probe or `kubectl exec` may be running in the container too, and may exit at any time.
        let inside = processes.filter(is_inside).filter_map(|process| ProcessId::from_pid(process).ok());
        ProcessId::oldest(inside).with_context(|| format!("no process of {container} is found"))
    }

    /// The resources, events and logs, for the message of a failed check.
    pub fn describe(&self) -> String {
        let mut text = String::new();
        for arguments in [
            &["get", "kafkacluster,kafkatopic,pods,pvc", "-o", "wide"][..],
            &[
                "get",
                "kafkacluster",
                "-o",
                "jsonpath={range .items[*]}{.metadata.name}: {.status}{\"\\n\"}{end}",
            ],
            &["events"],
            &["logs", "-l", "app.kubernetes.io/name=ottla-operator", "--tail=20"],
            &["logs", "-l", "ottla.dev/pool", "--all-containers", "--tail=15"],
        ] {
            let is_of_operator = arguments.contains(&"app.kubernetes.io/name=ottla-operator");
            let all = [&["-n", if is_of_operator { NAMESPACE } else { &self.namespace }], arguments].concat();
            if let Ok(output) = self.kubernetes.kubectl(&all) {
                text +=
                    &format!("\n$ kubectl {}\n{}", arguments.join(" "), process::tail(&output.text(), 25));
            }
        }
        text
    }
}

/// The status of a pod's container, an ordinary one or a sidecar.
pub fn status<'a>(pod: &'a Value, container: &str) -> Result<&'a Value> {
    let lists = [&pod["status"]["containerStatuses"], &pod["status"]["initContainerStatuses"]];
    let mut all = lists.into_iter().filter_map(Value::as_array).flatten();
    all.find(|status| status["name"] == container)
        .with_context(|| format!("the pod has no container {container}"))
}

pub fn text<'a>(object: &'a Value, pointer: &str) -> &'a str {
    object.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}
