//! The stage `kubernetes`: tests the Kubernetes cluster that other stages rely on. It covers volumes, DNS and addresses
//! on two nodes, node failure and recovery, concurrent instances, and complete cleanup however an instance ends.
//! The host must have the same kernel settings afterwards.

use std::collections::BTreeSet;
use std::io::Read;
use std::net::{IpAddr, SocketAddr, TcpStream};
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::Value;

use crate::harness::context::Context;
use crate::harness::kubernetes::host_settings::{self, Snapshot};
use crate::harness::kubernetes::instance::{Instance, Registry};
use crate::harness::kubernetes::removal::{check_gone, down, traces_of};
use crate::harness::kubernetes::{self, Kubernetes, Options, image};
use crate::harness::packaging::oci::Image;
use crate::harness::process::Process;
use crate::harness::tally::{Checks, Tally};
use crate::harness::{timing, wait};

/// The deadline of every wait, generous for slow machines.
const LIMIT: Duration = Duration::from_secs(180);
const CONNECT_LIMIT: Duration = Duration::from_secs(2);
/// How long a control plane alone, and one with two Ready nodes, should take to start.
const CONTROL_PLANE_TARGET: Duration = Duration::from_secs(6);
const NODES_TARGET: Duration = Duration::from_secs(15);
const POD_IMAGE: &str = "docker.io/ottla.local/pod:1";
/// Two servers, one per zone, with a volume each, under the restricted Pod Security profile.
const MANIFEST: &str = "
apiVersion: v1
kind: Namespace
metadata: {name: check, labels: {pod-security.kubernetes.io/enforce: restricted}}
---
apiVersion: v1
kind: Service
metadata: {name: pods, namespace: check}
spec: {clusterIP: None, selector: {app: pod}, ports: [{port: 8080}]}
---
apiVersion: v1
kind: Service
metadata: {name: outside, namespace: check}
spec: {type: NodePort, selector: {app: pod}, ports: [{port: 8080}]}
---
apiVersion: v1
kind: Service
metadata: {name: balanced, namespace: check}
spec: {type: LoadBalancer, externalTrafficPolicy: Local, selector: {app: pod}, ports: [{port: 8080}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: pod, namespace: check}
spec:
  replicas: 2
  serviceName: pods
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: pod}}
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 32Mi}}}
  template:
    metadata: {labels: {app: pod}}
    spec:
      terminationGracePeriodSeconds: 1
      automountServiceAccountToken: false
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: DoNotSchedule
        labelSelector: {matchLabels: {app: pod}}
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: pod
        image: docker.io/ottla.local/pod:1
        imagePullPolicy: IfNotPresent
        args: [serve, /data/journal]
        readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        volumeMounts: [{name: data, mountPath: /data}]
";

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let tar = context.scratch("kubernetes")?.join("pod.tar");
    let programs = [image::pod_program(context)?];
    Image {
        reference: POD_IMAGE,
        entrypoint: &["pod"],
        command: &[],
        labels: &[],
        programs: &programs,
        libraries: &[],
    }
    .write(&tar)?;

    // Each node passes this check before it starts. Here it must fail, or it would prove nothing there.
    let host = Path::new("/");
    let is_exposed = host_settings::check_shielded(host).is_err();
    checks.that("writable settings are detected", is_exposed, "none is found outside the nodes");
    let settings = Snapshot::take(host)?;

    let started = Instant::now();
    let kubernetes = Kubernetes::up(context, Options { nodes: 2, ..Options::default() })?;
    timing::record("test Kubernetes: start to two Ready nodes", started.elapsed(), NODES_TARGET);
    let check = Check(&kubernetes);
    checks.check("two servers run, one per zone", check.deploy(&tar));
    checks.check("a pod that is not root writes to its volume", check.journal("pod-0", 1));
    checks.check("pods find each other by name", check.names());
    checks.check("a NodePort is reachable on both nodes", check.node_port());
    checks.check("a load balancer is reachable", check.balanced());
    checks.check("a volume has the requested size, and expands online", check.grows());

    // Disconnect now, because Kubernetes is slow to notice.
    let disconnected = kubernetes.node("node-2").disconnect();
    checks.check(
        "more instances run at the same time, and a killed one is removed",
        concurrent_instances(context),
    );
    checks.check(
        "a disconnected node is NotReady until it is reconnected",
        disconnected.and_then(|()| check.reconnects()),
    );
    checks.check("a node that was stopped comes back with its pods' data", check.restarts());
    checks.check("an `up` that is killed leaves nothing", killed(context));
    checks.check("a volume is deleted with its PVC", check.deletes());
    checks.check("nothing is left of the cluster", down_with_volumes(kubernetes));
    checks.check("the host has the same kernel settings as before", settings.check_unchanged());
    Ok(checks.tally())
}

/// The checks of a cluster with two nodes.
struct Check<'a>(&'a Kubernetes);

impl Check<'_> {
    fn deploy(&self, tar: &Path) -> Result<()> {
        self.0.load_image(tar)?;
        self.0.apply(MANIFEST)?;
        self.wait_pods()?;
        let mut nodes = BTreeSet::new();
        for name in ["pod-0", "pod-1"] {
            nodes.insert(self.node_of(name)?);
        }
        ensure!(nodes.len() == 2, "both are on {nodes:?}");
        Ok(())
    }

    fn wait_pods(&self) -> Result<()> {
        let ready = self.wait("both pods to be ready", &["statefulset", "pod", "-n", "check"], |set| {
            set["status"]["readyReplicas"] == 2
        });
        ready.with_context(|| {
            let seen = self.0.kubectl(&["get", "pods,pvc,pv,events", "-n", "check", "-o", "wide"]);
            seen.map(|output| output.text()).unwrap_or_default()
        })
    }

    /// The journal of a pod has a line for each of its starts.
    fn journal(&self, pod: &str, starts: usize) -> Result<()> {
        let text = self.exec(pod, &["read", "/data/journal"])?;
        ensure!(
            text.lines().count() == starts && text.lines().all(|line| line == pod),
            "the journal is '{text}'"
        );
        Ok(())
    }

    fn names(&self) -> Result<()> {
        for (client, name, expected) in [
            ("pod-0", "pod-1.pods", "pod-1"),
            ("pod-1", "pod-0.pods.check.svc.cluster.local", "pod-0"),
            ("pod-1", "outside", "pod-"),
        ] {
            // DNS learns of a ready pod slightly later than the API server.
            let mut response = String::new();
            self.wait_with(&format!("{name} to have an address"), || {
                response = self.exec(client, &["ask", name]).unwrap_or_else(|error| format!("{error:#}"));
                Ok(response.starts_with(expected))
            })
            .with_context(|| format!("{name} seen from {client} is '{response}'"))?;
        }
        Ok(())
    }

    fn node_port(&self) -> Result<()> {
        let service = self.object(&["service", "outside", "-n", "check"])?;
        let port = u16::try_from(service["spec"]["ports"][0]["nodePort"].as_u64().context("no port")?)?;
        for node in ["node-1", "node-2"] {
            self.wait_for_response(SocketAddr::from((self.0.node_address(node)?, port)))?;
        }
        Ok(())
    }

    fn balanced(&self) -> Result<()> {
        let address = |service: &Value| -> Option<IpAddr> {
            service.pointer("/status/loadBalancer/ingress/0/ip")?.as_str()?.parse().ok()
        };
        let service = ["service", "balanced", "-n", "check"];
        self.wait("an address", &service, |service| address(service).is_some())?;
        let address = address(&self.object(&service)?).context("no address")?;
        self.wait_for_response((address, 8080).into())
    }

    fn grows(&self) -> Result<()> {
        let fill = || self.exec("pod-0", &["fill", "/data/big", "48"]);
        let refused = fill().err().context("48 MiB fit into 32 MiB")?;
        ensure!(format!("{refused:#}").contains("No space left"), "{refused:#}");
        let larger = r#"{"spec":{"resources":{"requests":{"storage":"96Mi"}}}}"#;
        self.0
            .kubectl(&["patch", "pvc", "data-pod-0", "-n", "check", "-p", larger])?
            .success("kubectl patch")?;
        self.wait("the PVC to be expanded", &["pvc", "data-pod-0", "-n", "check"], |claim| {
            claim["status"]["capacity"]["storage"] == "96Mi"
        })?;
        fill().map(drop)
    }

    fn reconnects(&self) -> Result<()> {
        let node = self.0.node("node-2");
        node.wait_ready(false, LIMIT)?;
        node.reconnect()?;
        node.wait_ready(true, LIMIT)?;
        self.wait_pods()
    }

    fn restarts(&self) -> Result<()> {
        let name = self.node_of("pod-1")?;
        let node = self.0.node(&name);
        let before = self.exec("pod-1", &["read", "/data/journal"])?.lines().count();
        node.stop()?;

        let kubelet = SocketAddr::from((self.0.node_address(&name)?, 10250));
        ensure!(
            TcpStream::connect_timeout(&kubelet, CONNECT_LIMIT).is_err(),
            "the stopped node's kubelet still accepts connections"
        );

        let started = Instant::now();
        node.start()?;
        // Its Ready status may be stale, so wait until the pod has started again.
        self.wait_with("pod-1 to start again", || {
            let lines = self.exec("pod-1", &["read", "/data/journal"]).map(|text| text.lines().count());
            Ok(lines.is_ok_and(|lines| lines == before + 1))
        })?;
        node.wait_ready(true, LIMIT)?;
        self.wait_pods()?;
        println!("  a stopped node and its pod are back after {:.1} s", started.elapsed().as_secs_f64());
        Ok(())
    }

    fn deletes(&self) -> Result<()> {
        let delete = ["delete", "statefulset", "pod", "-n", "check", "--cascade=foreground"];
        self.0.kubectl(&delete)?.success("kubectl delete")?;
        self.wait_with("the volumes to be deleted", || {
            let volumes = self.0.kubectl(&["get", "pv", "-o", "name"])?.success("kubectl get")?;
            Ok(volumes.stdout.trim().is_empty())
        })
    }

    fn exec(&self, pod: &str, arguments: &[&str]) -> Result<String> {
        let command = [&["exec", "-n", "check", pod, "--", "pod"], arguments].concat();
        Ok(self.0.kubectl(&command)?.success("kubectl exec")?.stdout)
    }

    fn node_of(&self, pod: &str) -> Result<String> {
        let pod = self.object(&["pod", pod, "-n", "check"])?;
        Ok(pod["spec"]["nodeName"].as_str().context("it has no node")?.to_owned())
    }

    fn object(&self, arguments: &[&str]) -> Result<Value> {
        self.0.get(arguments)?.with_context(|| format!("no {}", arguments.join(" ")))
    }

    fn wait(&self, what: &str, object: &[&str], matches: impl Fn(&Value) -> bool) -> Result<()> {
        self.0.wait_for_object(what, LIMIT, object, matches).map(drop)
    }

    fn wait_with(&self, what: &str, mut matches: impl FnMut() -> Result<bool>) -> Result<()> {
        wait::until_slowly(what, LIMIT, || Ok(matches()?.then_some(())))
    }

    /// Waits until one of the servers responds at `address`.
    fn wait_for_response(&self, address: SocketAddr) -> Result<()> {
        self.wait_with(&format!("a response from {address}"), || {
            let Ok(mut connection) = TcpStream::connect_timeout(&address, CONNECT_LIMIT) else {
                return Ok(false);
            };
            connection.set_read_timeout(Some(CONNECT_LIMIT))?;
            let mut response = String::new();
            Ok(connection.read_to_string(&mut response).is_ok() && response.starts_with("pod-"))
        })
    }
}

/// Boots a second instance, kills its supervisor, and checks the cleanup. Then boots two control planes and checks that
/// they are independent.
fn concurrent_instances(context: &Context) -> Result<()> {
    let second = Kubernetes::up(context, Options { nodes: 1, ..Options::default() })?;
    let nodes = second.kubectl(&["get", "nodes", "-o", "name"])?.success("kubectl get")?;
    ensure!(nodes.stdout.trim() == "node/node-1", "it has {}", nodes.stdout);
    let traces = traces_of(&second.instance, &["process", "mount", "link", "route", "cgroup", "namespace"])?;
    second.instance.kill_supervisor();
    wait::until("the supervisor to exit", LIMIT, || Ok((!second.instance.is_supervised()).then_some(())))?;
    traces_of(&second.instance, &["link", "route", "cgroup"])?;

    // `up` and `down` do this first. Check the result before the next instance reuses the names.
    Registry::lock()?.sweep()?;
    check_gone(&traces)?;

    let third = Kubernetes::up(context, Options::default())?;
    let started = Instant::now();
    let fourth = Kubernetes::up(context, Options::default())?;
    timing::record("test Kubernetes: start of a control plane", started.elapsed(), CONTROL_PLANE_TARGET);
    fourth.kubectl(&["create", "configmap", "one"])?.success("kubectl create")?;
    ensure!(third.get(&["configmap", "one"])?.is_none(), "two instances share their objects");
    for control_plane in [third, fourth] {
        let traces = traces_of(&control_plane.instance, &["process", "link", "cgroup"])?;
        control_plane.down()?;
        check_gone(&traces)?;
    }
    Ok(())
}

/// Kills an `up` process during the boot. The supervisor must notice and clean up.
fn killed(context: &Context) -> Result<()> {
    let name = format!("killed-{}", std::process::id());
    let log = context.scratch("killed")?.join("log");
    let mut command = Command::new("/proc/self/exe");
    command.current_dir(context.root());
    command.args(["kubernetes", "up", "--nodes", "1", "--name", &name]);

    let mut up = Process::spawn("kubernetes up", &mut command, &log)?;
    let instance = wait::until("a half-booted Kubernetes", LIMIT, || {
        if let Some(status) = up.status()? {
            bail!("it exited ({status}):\n{}", std::fs::read_to_string(&log)?);
        }
        let Ok(instance) = Instance::open(&name) else { return Ok(None) };
        Ok(traces_of(&instance, &["process", "mount", "link", "namespace"]).is_ok().then_some(instance))
    })?;
    ensure!(!instance.ready().exists(), "the boot finished before the kill");

    let traces = traces_of(&instance, &["process", "link"])?;
    up.kill()?;
    wait::until("its removal", LIMIT, || Ok((!instance.dir().exists()).then_some(())))?;
    check_gone(&traces)?;

    let registry = Registry::lock()?;
    ensure!(registry.find(&name)?.is_none(), "the instance is still registered");
    kubernetes::shut_down(&instance)
}

/// Removes an instance whose volumes are still mounted.
fn down_with_volumes(kubernetes: Kubernetes) -> Result<()> {
    let check = Check(&kubernetes);
    kubernetes.apply(MANIFEST)?;
    check.wait_pods()?;
    down(kubernetes, &["process", "mount", "loop", "link", "route", "cgroup", "namespace"])
}
