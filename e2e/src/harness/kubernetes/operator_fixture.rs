//! The operator without nodes: a real API server with Kubernetes' own controllers, the real `ottla-operator` with only
//! the permissions in `operator/reconciler/rbac.yaml`, and a real broker.
//!
//! There is no kubelet, so the pod of the cluster's StatefulSet never runs. [`Fixture::start_pod`] writes the status that
//! a kubelet would, with the broker's address.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use client::{Client, ClientConfig, ConfigResource};
use serde_json::{Value, json};

use super::{Kubernetes, Options};
use crate::harness::broker::certificates::{self, Certificates};
use crate::harness::broker::{Broker, Kind, Volume};
use crate::harness::context::Context;
use crate::harness::host::port::Port;
use crate::harness::host::usage::{self, Peak};
use crate::harness::process::{self, Process};
use crate::harness::programs::Build;
use crate::harness::{timing, wait, yaml};

/// The namespace of all test objects.
pub const NAMESPACE: &str = "check";
/// The name of the broker's `KafkaCluster`.
pub const CLUSTER: &str = "demo";
/// Its only pod: the broker's node id is 1.
pub const POD: &str = "demo-nodes-1";

const LIMIT: Duration = Duration::from_secs(120);
/// How long the operator should take to exit after SIGTERM.
const STOP_TARGET: Duration = Duration::from_secs(2);

/// A running operator, with its API server and a broker.
pub struct Fixture {
    kubernetes: Kubernetes,
    broker: PodBroker,
    /// The node certificates, which are also files in `dir`.
    certificates: Certificates,
    program: PathBuf,
    build: Build,
    kubeconfig: PathBuf,
    dir: PathBuf,
    operator: Option<Operator>,
    /// The brokers' image, passed to the operator as `--image`.
    image: &'static str,
    is_cluster_wide: bool,
}

/// What a stage needs beyond the default fixture.
#[derive(Default)]
pub struct Setup {
    /// More listeners of the broker on the loopback address: name, security protocol and port.
    pub listeners: Vec<(&'static str, &'static str, u16)>,
    /// More lines of its `server.properties`.
    pub settings: Vec<(String, String)>,
    /// Whether the operator watches all namespaces, with a ClusterRole.
    pub is_cluster_wide: bool,
}

/// A broker that stands in for a pod, with mutual TLS on its replication listener.
pub struct PodBroker {
    broker: Broker,
    /// Reserves the pod's loopback address, which is derived from the port number.
    slot: Port,
}

/// One process of the operator.
pub struct Operator {
    process: Process,
    http: Port,
}

impl Fixture {
    /// Starts everything, including the operator, but creates no `KafkaCluster`.
    pub fn new(context: &Context) -> Result<Fixture> {
        Fixture::with(context, &Setup::default())
    }

    /// Like [`Fixture::new`], with other broker settings or operator permissions.
    pub fn with(context: &Context, setup: &Setup) -> Result<Fixture> {
        let program = context.operator()?;
        let kubernetes = Kubernetes::up(context, Options::default())?;
        let dir = context.scratch("operator")?;
        let certificates = Certificates::issue()?;
        certificates.write(&dir)?;

        let broker = PodBroker::start_with(context, &dir, setup)?;
        kubernetes.install_crds(context)?;
        let rules = std::fs::read_to_string(context.root().join("operator/reconciler/rbac.yaml"))?;
        kubernetes.apply(&account(&yaml::from_str(&rules)?, setup.is_cluster_wide)?)?;

        let kubeconfig = kubeconfig(&kubernetes, &dir)?;
        let mut fixture = Fixture {
            kubernetes,
            broker,
            certificates,
            program,
            build: context.build(),
            kubeconfig,
            dir,
            operator: None,
            image: "ottla:1",
            is_cluster_wide: setup.is_cluster_wide,
        };
        fixture.start_operator()?;
        Ok(fixture)
    }

    /// Like [`Fixture::new`], with a cluster that is ready.
    pub fn up(context: &Context) -> Result<Fixture> {
        let fixture = Fixture::new(context)?;
        fixture.kubernetes.apply(&fixture.cluster(""))?;
        fixture.start_pod()?;
        fixture.wait_cluster("Ready")?;
        Ok(fixture)
    }

    /// The operator's RSS, [as released](usage::Memory::resident_as_released).
    pub fn operator_memory(&self) -> Result<u64> {
        Ok(usage::memory(self.operator())?.resident_as_released(self.build, usage::OPERATOR_CODE_BYTES))
    }

    /// The same for a `peak` of the operator's readings.
    pub fn operator_peak(&self, peak: Peak) -> u64 {
        peak.resident_as_released(self.build, usage::OPERATOR_CODE_BYTES)
    }

    /// The manifest of the broker's cluster. `more` holds additional lines of its spec.
    pub fn cluster(&self, more: &str) -> String {
        self.cluster_of(CLUSTER, &self.broker, more)
    }

    /// Like [`Fixture::cluster`], with another name and broker.
    pub fn cluster_of(&self, name: &str, broker: &PodBroker, more: &str) -> String {
        let port = broker.broker.address().port();
        format!(
            "apiVersion: ottla.dev/v1alpha1\nkind: KafkaCluster\nmetadata: {{name: {name}, namespace: {NAMESPACE}}}\n\
             spec:\n  pools:\n  - {{name: nodes, roles: [broker, controller], replicas: 1, storage: {{size: 1Gi}}, \
             firstNodeId: 1}}\n  listeners:\n  - {{name: internal, port: {port}, type: internal}}\n{more}\n"
        )
    }

    /// Makes the cluster adopt the id with which its broker is already formatted.
    pub fn preset_cluster_id(&self) -> Result<()> {
        let labels = json!({"app.kubernetes.io/managed-by": "ottla-operator", "ottla.dev/cluster": CLUSTER});
        let metadata =
            json!({"name": format!("{CLUSTER}-identity"), "namespace": NAMESPACE, "labels": labels});
        let identity = json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": {"clusterId": crate::harness::broker::CLUSTER_ID}});
        self.kubernetes.apply(&identity.to_string())
    }

    /// Waits for the cluster's pod, and marks it as running and ready.
    pub fn start_pod(&self) -> Result<()> {
        self.start_pod_of(CLUSTER)
    }

    /// Like [`Fixture::start_pod`], for another cluster with the same broker.
    pub fn start_pod_of(&self, cluster: &str) -> Result<()> {
        let name = POD.replace(CLUSTER, cluster);
        wait::until_slowly("the cluster's pod", LIMIT, || {
            let pod = self.kubernetes.get(&["-n", NAMESPACE, "pod", &name])?;
            Ok(pod.filter(|pod| pod["metadata"]["deletionTimestamp"].is_null()).map(drop))
        })
        .with_context(|| self.events())?;

        let secret = format!("{cluster}-certificates");
        let own = self.certificates_patch();
        let arguments = ["-n", NAMESPACE, "patch", "secret", &secret, "--type=merge", "-p", &own];
        self.kubernetes.kubectl(&arguments)?.success("kubectl patch")?;
        self.set_status(&name, &running_pod_status(self.broker.pod_address()))?;

        // Without a kubelet an evicted pod is deleted at once, which the disruption controller may miss. It would then
        // mistake the new pod for the evicted one for two minutes.
        let patch = r#"{"status":{"disruptedPods":null}}"#;
        let arguments = ["-n", NAMESPACE, "patch", "poddisruptionbudget", cluster, "--subresource=status"];
        let patched = self.kubernetes.kubectl(&[&arguments[..], &["--type=merge", "-p", patch]].concat())?;
        patched.success("kubectl patch").map(drop)
    }

    /// A patch that stores the brokers' certificates in a cluster's Secret. They started before the operator could issue
    /// any, so it must be applied before the operator connects.
    pub fn certificates_patch(&self) -> String {
        let encoded = |text: &str| BASE64_STANDARD.encode(text);
        let Certificates { keystore, truststore } = &self.certificates;
        json!({"data": {"node.pem": encoded(keystore), "authorities.pem": encoded(truststore)}}).to_string()
    }

    /// Patches the pod's status.
    pub fn set_pod_status(&self, status: &Value) -> Result<()> {
        self.set_status(POD, status)
    }

    fn set_status(&self, pod: &str, status: &Value) -> Result<()> {
        let patch = json!({"status": status}).to_string();
        let arguments =
            ["-n", NAMESPACE, "patch", "pod", pod, "--subresource=status", "--type=merge", "-p", &patch];
        self.kubernetes.kubectl(&arguments)?.success("kubectl patch").map(drop)
    }

    /// Waits until the condition `kind` (`Ready`, `Reconciling` or `Stalled`) is true for the cluster's current
    /// generation. Returns its reason and message.
    pub fn wait_cluster(&self, kind: &str) -> Result<(String, String)> {
        let mut seen = Value::Null;
        let waited = wait::until_slowly(&format!("the cluster to be {kind}"), LIMIT, || {
            let cluster = self.kubernetes.get(&["-n", NAMESPACE, "kafkacluster", CLUSTER])?;
            seen = cluster.context("no cluster")?;
            let status = &seen["status"];
            let generation = &seen["metadata"]["generation"];
            let conditions = status["conditions"].as_array().map(Vec::as_slice).unwrap_or_default();
            let found = conditions.iter().find(|one| one["type"] == kind && one["status"] == "True");
            let field = |name: &str| found.and_then(|one| Some(one[name].as_str()?.to_owned()));
            let is_current = status["observedGeneration"] == *generation;
            Ok(field("reason").zip(field("message")).filter(|_| is_current))
        });
        waited.with_context(|| format!("{}\n{}", seen["status"], self.log_tail()))
    }

    /// The directory of the brokers' certificates.
    pub fn certificates(&self) -> &Path {
        &self.dir
    }

    /// The Kubernetes cluster, which has no nodes.
    pub fn kubernetes(&self) -> &Kubernetes {
        &self.kubernetes
    }

    /// Runs `kubectl` in the cluster's namespace; see [`Kubernetes::kubectl_in`].
    pub fn kubectl(&self, arguments: &[&str]) -> Result<String> {
        self.kubernetes.kubectl_in(NAMESPACE, arguments)
    }

    /// `host:port` of the broker.
    pub fn bootstrap(&self) -> String {
        self.broker.broker.bootstrap()
    }

    /// The value of a dynamic cluster-wide broker config.
    pub fn broker_default(&self, key: &str) -> Result<Option<String>> {
        let bootstrap = vec![self.bootstrap()];
        let key = key.to_owned();
        env::machine::run(1, |machine| async move {
            let client = Client::new(machine, ClientConfig { bootstrap, ..ClientConfig::default() })?;
            let mut found = None;
            for (_, outcome) in client.describe_configs(&[ConfigResource::broker(None)], None, false).await {
                found = outcome?.into_iter().find(|entry| entry.name == key);
            }
            Ok(found.and_then(|entry| entry.value))
        })?
    }

    /// The address of the operator's metrics and health endpoints.
    pub fn operator_http(&self) -> Result<SocketAddr> {
        Ok(self.operator.as_ref().context("the operator is not running")?.http_address())
    }

    /// The operator's process id.
    pub fn operator(&self) -> u32 {
        self.operator.as_ref().map_or(0, Operator::id)
    }

    /// Starts the operator as a pod of a fixed name.
    pub fn start_operator(&mut self) -> Result<()> {
        ensure!(self.operator.is_none(), "the operator is already running");
        self.operator = Some(self.another_operator("operator-0")?);
        Ok(())
    }

    /// Kills the operator with SIGKILL.
    pub fn kill_operator(&mut self) -> Result<()> {
        self.operator.take().context("the operator is not running")?.kill()
    }

    /// Stops the operator with SIGTERM. Fails unless it exits with code 0.
    pub fn stop_operator(&mut self) -> Result<()> {
        let operator = self.operator.take().context("the operator is not running")?;
        operator.stop()
    }

    /// Restarts the operator with another broker image.
    pub fn upgrade_operator(&mut self, image: &'static str) -> Result<()> {
        self.stop_operator()?;
        self.image = image;
        self.start_operator()
    }

    /// Starts an operator with this name. All operators share one log.
    pub fn another_operator(&self, name: &str) -> Result<Operator> {
        let http = Port::reserve()?;
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, http.number()));
        let mut command = Command::new(&self.program);
        command.env("KUBECONFIG", &self.kubeconfig);
        if !self.is_cluster_wide {
            command.args(["--namespaces", NAMESPACE]);
        }

        command.args(["--lease-namespace", NAMESPACE, "--image", self.image]);
        command.args(["--upgrade-clusters", "--topic-deletion-delay-seconds=2"]);
        command.args(["--name", name, "--log-format", "text", "--http", &address.to_string()]);
        let process = Process::spawn(name, &mut command, &self.log())?;
        Ok(Operator { process, http })
    }

    /// Fails if the operator has exited, or has logged a line at WARN or above that contains none of the `expected`
    /// texts.
    pub fn check_log(&mut self, expected: &[&str]) -> Result<()> {
        if let Some(operator) = &mut self.operator
            && let Some(status) = operator.process.status()?
        {
            bail!("the operator exited ({status}):\n{}", self.log_tail());
        }

        let log = std::fs::read_to_string(self.log())?;
        let is_bad = |line: &&str| {
            ["WARN", "ERROR", "panicked", "ottla-operator:"].iter().any(|field| line.contains(field))
                // The volumes are directories on this machine's disk.
                && !line.contains("VolumeNearlyFull")
                && !expected.iter().any(|text| line.contains(text))
        };
        let bad: Vec<&str> = log.lines().filter(is_bad).collect();
        ensure!(bad.is_empty(), "{}", bad.join("\n"));
        Ok(())
    }

    /// The file that all operators log to.
    pub fn log(&self) -> PathBuf {
        self.dir.join("operator.log")
    }

    pub fn log_tail(&self) -> String {
        process::tail(&std::fs::read_to_string(self.log()).unwrap_or_default(), 30)
    }

    fn events(&self) -> String {
        let events = self.kubernetes.kubectl(&["-n", NAMESPACE, "get", "events"]);
        format!("{}\n{}", events.map(|output| output.text()).unwrap_or_default(), self.log_tail())
    }
}

/// The status of a pod that is ready.
pub fn running_pod_status(address: Ipv4Addr) -> Value {
    let ready = json!({"type": "Ready", "status": "True", "lastTransitionTime": "2026-01-01T00:00:00Z"});
    let host = Ipv4Addr::LOCALHOST;
    json!({
        "phase": "Running",
        "podIP": address,
        "podIPs": [{"ip": address}],
        "hostIP": host,
        "hostIPs": [{"ip": host}],
        "conditions": [ready],
    })
}

impl PodBroker {
    /// Starts a broker with a client listener, and a replication listener at its pod's address.
    pub fn start(context: &Context, certificates: &Path) -> Result<PodBroker> {
        PodBroker::start_with(context, certificates, &Setup::default())
    }

    fn start_with(context: &Context, certificates: &Path, setup: &Setup) -> Result<PodBroker> {
        let slot = Port::reserve()?;
        let volume = Volume::new(context, &[])?;
        let clients = volume.address();
        let controller = volume.controller_address();
        let pod = pod_address(&slot);
        let mut listeners =
            format!("PLAINTEXT://{clients},CONTROLLER://{controller},REPLICATION://{pod}:9091");
        let mut protocols = "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,REPLICATION:SSL".to_owned();
        for (name, protocol, port) in &setup.listeners {
            listeners += &format!(",{name}://{}:{port}", Ipv4Addr::LOCALHOST);
            protocols += &format!(",{name}:{protocol}");
        }

        let mut settings = certificates::settings("replication", certificates);
        settings.extend(setup.settings.clone());
        settings.extend([
            ("listeners".to_owned(), listeners.clone()),
            ("advertised.listeners".to_owned(), listeners),
            ("listener.security.protocol.map".to_owned(), protocols),
            ("inter.broker.listener.name".to_owned(), "REPLICATION".to_owned()),
        ]);

        let settings: Vec<(&str, &str)> =
            settings.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect();
        volume.configure(&settings)?;
        volume.format(context, Kind::Ottla)?.success("format")?;
        Ok(PodBroker { broker: volume.start(context, Kind::Ottla)?, slot })
    }

    pub fn pod_address(&self) -> Ipv4Addr {
        pod_address(&self.slot)
    }
}

/// A loopback address that no other run uses. The broker needs one because all pods use the same ports.
fn pod_address(slot: &Port) -> Ipv4Addr {
    let [high, low] = slot.number().to_be_bytes();
    Ipv4Addr::new(127, high, low, 1)
}

impl Operator {
    pub fn id(&self) -> u32 {
        self.process.id()
    }

    /// The address of its metrics and health endpoints.
    pub fn http_address(&self) -> SocketAddr {
        (Ipv4Addr::LOCALHOST, self.http.number()).into()
    }

    /// Kills it with SIGKILL.
    pub fn kill(mut self) -> Result<()> {
        self.process.kill().map(drop)
    }

    /// Stops it with SIGTERM. Fails unless it exits with code 0.
    pub fn stop(mut self) -> Result<()> {
        let (status, took) = self.process.stop(LIMIT)?;
        ensure!(status.success(), "the operator exited with {status} after {took:?}");
        timing::record("operator: SIGTERM to exit", took, STOP_TARGET);
        Ok(())
    }
}

/// The manifests of the namespace, with the restricted profile, and of a ServiceAccount with exactly the permissions in
/// `rules`.
fn account(rules: &Value, is_cluster_wide: bool) -> Result<String> {
    let metadata = |name: &str| json!({"name": name, "namespace": NAMESPACE});
    let mut objects = vec![
        json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {
            "name": NAMESPACE, "labels": {"pod-security.kubernetes.io/enforce": "restricted"},
        }}),
        json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata("operator")}),
    ];

    for (name, is_global) in [("watched", is_cluster_wide), ("own", false), ("nodes", true)] {
        ensure!(rules[name].is_array(), "no rules '{name}'");
        let (kind, metadata) =
            if is_global { ("ClusterRole", json!({"name": name})) } else { ("Role", metadata(name)) };
        objects.push(json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": kind, "metadata": metadata, "rules": rules[name],
        }));
        objects.push(json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": format!("{kind}Binding"), "metadata": metadata,
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": kind, "name": name},
            "subjects": [{"kind": "ServiceAccount", "name": "operator", "namespace": NAMESPACE}],
        }));
    }

    Ok(objects.iter().map(|object| format!("---\n{object}\n")).collect())
}

/// The administrator's kubeconfig with the account's token in place of its certificate.
fn kubeconfig(kubernetes: &Kubernetes, dir: &Path) -> Result<PathBuf> {
    let create = ["-n", NAMESPACE, "create", "token", "operator", "--duration=24h"];
    let token = kubernetes.kubectl(&create)?.success("kubectl create token")?.stdout.trim().to_owned();
    let mut config: Value = yaml::from_str(&std::fs::read_to_string(kubernetes.kubeconfig())?)?;
    let users = config["users"].as_array_mut().context("no users")?;
    for user in users {
        user["user"] = json!({"token": token});
    }
    let path = dir.join("kubeconfig");
    std::fs::write(&path, config.to_string())?;
    Ok(path)
}

/// The reason and message of a condition, if it is true for the current generation.
pub fn condition(object: &Value, kind: &str) -> Option<(String, String)> {
    let status = &object["status"];
    if status["observedGeneration"] != object["metadata"]["generation"] {
        return None;
    }
    let conditions = status["conditions"].as_array()?;
    let found = conditions.iter().find(|one| one["type"] == kind && one["status"] == "True")?;
    let text = |field: &str| found[field].as_str().unwrap_or_default().to_owned();
    Some((text("reason"), text("message")))
}
