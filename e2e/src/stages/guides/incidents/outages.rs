//! Brokers and machines that stop responding, and placements that one machine would take down.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;
use serde_json::{Value, json};

use crate::harness::clients::http;
use crate::harness::lab::cluster::{
    CLUSTER, FIRST_POD, condition, create, ensure_contains, ensure_records, expect, follow, ottla, produce,
    shell,
};
use crate::harness::lab::{LIMIT, Lab, status, text};
use crate::harness::{timing, wait};

const PAGE: &str = "unavailable-cluster.md";
const RECOVER: &str = "Bring the nodes back";
/// From the start of an outage until the status reports it.
const REPORT_MAX: Duration = Duration::from_secs(30);

/// A pool with one node on each machine.
fn spread_pool() -> Value {
    let apart = json!({"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"ottla.dev/cluster": "c"}}});
    let affinity = json!({"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [apart]}});
    json!({"replicas": 3, "template": {"spec": {"affinity": affinity}}})
}

/// Waits until the cluster no longer claims to be available, and records how long that took.
fn wait_reported(lab: &Lab, what: &str, since: Instant) -> Result<()> {
    wait::until_slowly(&format!("the status to report {what}"), LIMIT, || {
        Ok((!condition(lab, CLUSTER, "Available")?.starts_with("Available=True")).then_some(()))
    })
    .with_context(|| lab.describe())?;
    timing::record(&format!("the status reports {what}"), since.elapsed(), REPORT_MAX);
    Ok(())
}

pub fn shared_node(lab: &Lab) -> Result<()> {
    let pool =
        json!({"replicas": 3, "template": {"spec": {"nodeSelector": {"kubernetes.io/hostname": "node-2"}}}});
    create(lab, pool, json!({}), &[("orders", json!({"partitions": 1}))])?;
    expect(
        lab,
        CLUSTER,
        "ReplicasSpread=False VotersShareNode",
        &["node-2", "c-nodes-1", "replicas of orders"],
    )?;
    expect(lab, CLUSTER, "Ready=True", &[])?;
    ensure_contains(&follow(lab, PAGE, "Check the placement", "")?, &["node-2"])
}

/// The broker's process is suspended. A throttle then keeps it from catching up.
pub fn hanging_broker(lab: &Lab) -> Result<()> {
    const EVICT: &str = r#"echo '{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "c-nodes-1"}}' |
        kubectl create --raw "/api/v1/namespaces/$ns/pods/c-nodes-1/eviction?dryRun=All" -f -"#;
    const THROTTLE: &str = "follower.replication.throttled.rate";
    let topics = [("single", json!({"partitions": 3, "replicas": 1})), ("t", json!({"partitions": 1}))];
    create(lab, spread_pool(), json!({}), &topics)?;
    // The operator would reset the throttled replicas of a topic that it manages.
    ottla(
        lab,
        FIRST_POD,
        "topics create slow --partitions 1 --config follower.replication.throttled.replicas=*",
    )?;
    ottla(lab, FIRST_POD, &format!("configs set broker 2 {THROTTLE}=1000"))?;
    shell(lab, EVICT)?;

    let pod = lab.get("pod/c-nodes-2")?;
    let broker = lab.process(&pod, "broker")?;
    broker.signal(Signal::STOP)?;
    let while_suspended = (|| {
        wait_reported(lab, "a hanging broker", Instant::now())?;
        expect(lab, CLUSTER, "Available=False PartitionsWithoutLeader", &["single", "c-nodes-2"])?;
        expect(lab, "kafkatopic/single", "Ready=False", &[])?;
        lab.wait_ready("kafkatopic/t")?;
        produce(lab, 2000, "slow")
    })();
    broker.signal(Signal::CONT)?;
    while_suspended?;

    expect(lab, CLUSTER, "Available=True", &["c-nodes-2", "is not ready"])?;
    lab.wait_ready("kafkatopic/single")?;
    wait::until_slowly("the probe to fail because of the lag", LIMIT, || {
        let probe = http::get(format!("{}:9405", text(&pod, "/status/podIP")).parse()?, "/readyz");
        Ok(probe.is_err_and(|error| error.to_string().contains("slow-0 is no longer in sync")).then_some(()))
    })
    .with_context(|| lab.describe())?;
    lab.wait("pdb/c", "jsonpath={.status.currentHealthy}=2")?;
    let refusal = shell(lab, EVICT).err().context("another broker can be evicted while one lags")?;
    ensure_contains(&format!("{refusal:#}"), &["disruption budget"])?;
    ensure_contains(&follow(lab, PAGE, "Find a broker that lags", "pod=c-nodes-0")?, &["slow"])?;

    ottla(lab, FIRST_POD, &format!("configs delete broker 2 {THROTTLE}"))?;
    lab.wait_ready(CLUSTER)?;
    lab.wait("pdb/c", "jsonpath={.status.disruptionsAllowed}=1")?;
    let id = |pod: &Value| status(pod, "broker").map(|status| status["containerID"].clone());
    ensure!(id(&lab.get("pod/c-nodes-2")?)? == id(&pod)?, "the lagging broker was restarted");
    Ok(())
}

pub fn lost_quorum(lab: &Lab) -> Result<()> {
    create(lab, spread_pool(), json!({}), &[("orders", json!({"partitions": 6}))])?;
    expect(lab, CLUSTER, "ReplicasSpread=True", &[])?;
    produce(lab, 100, "orders")?;
    let operator = lab.operator()?;
    let mut lost = vec!["node-1", "node-2", "node-3"];
    lost.retain(|node| *node != text(&operator, "/spec/nodeName"));

    lost.iter().try_for_each(|node| lab.kubernetes.node(node).stop())?;
    let while_stopped = (|| {
        wait_reported(lab, "a lost quorum", Instant::now())?;
        expect(lab, CLUSTER, "Available=False QuorumLost", &lost)?;
        expect(lab, CLUSTER, "Ready=False", &[])?;
        expect(lab, "kafkatopic/orders", "Ready=False", &[])?;

        let table = lab.kubectl(&["get", CLUSTER])?;
        let (header, row) = table.split_once('\n').context("no row")?;
        let cell = header.find("AVAILABLE").and_then(|column| row.get(column..));
        ensure!(cell.is_some_and(|cell| cell.starts_with("False")), "kubectl get shows:\n{table}");

        ensure_contains(&follow(lab, PAGE, "Find what is down", "")?, &["Unavailable", "quorum"])?;
        // Kubernetes' own reaction must not hide the cause.
        lost.iter().try_for_each(|node| lab.kubernetes.node(node).wait_ready(false, LIMIT))?;
        expect(lab, CLUSTER, "Available=False QuorumLost", &lost)
    })();
    lost.iter().try_for_each(|node| lab.kubernetes.node(node).start())?;
    while_stopped?;
    follow(lab, PAGE, RECOVER, "")?;
    lab.wait_ready("kafkatopic/orders")?;
    produce(lab, 100, "orders")?;
    ensure_records(lab, "orders", 200)
}
