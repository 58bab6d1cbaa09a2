//! Faults in a running cluster: pods, processes, nodes and the operator itself are killed.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::replicated::{self, ROLL_LIMIT, pods};
use super::writer::while_writing;
use super::{CLUSTER, POD, difference, manifest, topic};
use crate::harness::lab::{LIMIT, Lab, NAMESPACE, status, text};
use crate::harness::{broker, wait};

/// The longest that the operator runs between two kills.
const LIFE_MAX_MS: u64 = 2500;
/// The same for scenarios in which it waits two seconds before it deletes a pod or a PVC.
const LONGER_LIFE_MAX_MS: u64 = 5000;
/// The cluster that each round creates, and its number of topics.
const ROUND: &str = "round";
const ROUND_TOPICS: u32 = 5;

/// Lines `from` to `to`, sorted as they are read back.
fn lines(from: u32, to: u32) -> Vec<String> {
    (from..=to).map(|number| format!("letter {number:03}")).collect()
}

pub fn pod_deleted(lab: &Lab) -> Result<()> {
    lab.apply(&topic("letters", 1))?;
    lab.wait_ready("kafkatopic/letters")?;
    lab.produce(CLUSTER, "letters", &lines(1, 20))?;
    let read = |count: &str| -> Result<Vec<String>> {
        let consume = ["consume", "letters", "--group", "readers", "--from-beginning", "-n", count];
        Ok(lab.ottla(CLUSTER, &consume, "")?.stdout.lines().map(str::to_owned).collect())
    };
    let first = read("8")?;
    ensure!(first == lines(1, 8), "the group has read {first:?}");

    let pod = lab.get(POD)?;
    lab.kubectl(&["delete", POD])?;
    wait_pod(lab, "another pod", |now| now["metadata"]["uid"] != pod["metadata"]["uid"])?;
    lab.produce(CLUSTER, "letters", &lines(21, 24))?;
    let rest = read("16")?;
    ensure!(rest == lines(9, 24), "the group resumed with {rest:?}");
    check_records(lab)
}

pub fn broker_killed(lab: &Lab) -> Result<()> {
    let pod = lab.get(POD)?;
    lab.kill(&pod, "broker")?;
    wait_pod(lab, "the broker to restart", |now| restarts(now, "broker") == restarts(&pod, "broker") + 1)?;
    ensure!(lab.get(POD)?["metadata"]["uid"] == pod["metadata"]["uid"], "the pod was replaced");
    check_records(lab)
}

pub fn agent_killed(lab: &Lab) -> Result<()> {
    let pod = lab.get(POD)?;
    lab.kill(&pod, "agent")?;
    check_records(lab)?; // while there is no agent
    wait_pod(lab, "the agent to restart", |now| restarts(now, "agent") == restarts(&pod, "agent") + 1)?;
    let now = lab.get(POD)?;
    let id = |pod: &Value| status(pod, "broker").map(|status| status["containerID"].clone());
    ensure!(id(&now)? == id(&pod)?, "the broker was restarted");
    check_records(lab)
}

pub fn node_stopped(lab: &Lab) -> Result<()> {
    let pod = lab.get(POD)?;
    let node = lab.kubernetes.node(text(&pod, "/spec/nodeName"));
    node.stop()?;
    ensure!(!broker::ready(lab.bootstrap(CLUSTER)?.parse()?), "the stopped node's broker still responds");
    node.start()?;
    let id = |pod: &Value| status(pod, "broker").map(|status| status["containerID"].clone()).ok();
    wait_pod(lab, "the node's broker", |now| id(now) != id(&pod))?;
    node.wait_ready(true, LIMIT)?;
    check_records(lab)
}

pub fn operator_gone(lab: &Lab) -> Result<()> {
    let before = lab.versions()?;
    lab.scale_operator(0)?;
    lab.produce(CLUSTER, "greetings", &["nobody is watching".to_owned()])?;
    lab.ottla(CLUSTER, &["topics", "create", "by-hand"], "")?;
    lab.ottla(CLUSTER, &["topics", "delete", "by-hand"], "")?;
    check_records(lab)?;

    lab.scale_operator(1)?;
    // Once it has created this topic, it has reconciled everything.
    lab.apply(&topic("marker", 1))?;
    lab.wait_ready("kafkatopic/marker")?;
    lab.kubectl(&["delete", "kafkatopic/marker"])?;
    let after = lab.versions()?;
    ensure!(before == after, "the operator changed objects: {}", difference(&before, &after));
    Ok(())
}

/// A cluster and its topics are repeatedly created, changed and deleted while the operator is killed at random moments.
/// Every round must end as it would without the kills.
pub fn operator_killed(lab: &Lab) -> Result<()> {
    while_killed(lab, LIFE_MAX_MS, |_| Ok(true), round)?;
    check_records(lab)
}

/// Kills the operator during rolling restarts of the large cluster. Each pod restarts once, and never two at a time.
pub fn roll_interrupted(lab: &Lab) -> Result<()> {
    let roll = |lab: &Lab, number: u32| {
        let before = pods(lab)?;
        let mut seen: BTreeSet<String> = before.values().map(|pod| pod.uid.clone()).collect();
        replicated::change(lab, json!({"config": {"num.partitions": 10 + number}}))?;
        wait::until_slowly("all pods to restart", ROLL_LIMIT, || {
            let is_over = replicated::has_reason(lab, "Ready")?;
            let now = pods(lab)?;
            let unavailable = before.len() - now.values().filter(|pod| pod.is_ready).count();
            ensure!(unavailable <= 1, "{unavailable} pods are unavailable at once");
            seen.extend(now.into_values().map(|pod| pod.uid));
            Ok(is_over.then_some(()))
        })?;

        let restarts = seen.len() - before.len();
        let restarted = replicated::restarted(lab, &before)?;
        ensure!(
            restarts == before.len() && restarted.len() == restarts,
            "{restarts} restarts, of the pods {restarted:?}"
        );
        Ok(())
    };
    while_writing(lab, || while_killed(lab, LONGER_LIFE_MAX_MS, |_| Ok(true), roll))
}

/// Kills the operator while brokers are added and removed, until enough kills have hit a scale-down.
pub fn scale_interrupted(lab: &Lab) -> Result<()> {
    while_killed(lab, LONGER_LIFE_MAX_MS, replicated::is_shrinking, |lab, _| replicated::scaled(lab))
}

/// Whether a kill counts now.
type Counts = fn(&Lab) -> Result<bool>;

/// Repeats `round` until the operator has been killed often enough.
fn while_killed(
    lab: &Lab,
    life_max_ms: u64,
    counts: Counts,
    round: fn(&Lab, u32) -> Result<()>,
) -> Result<()> {
    let seed = SystemTime::now().duration_since(UNIX_EPOCH)?.subsec_nanos();
    println!("         seed {seed}");
    let expected = lab.context.by_depth(8, 16, 30);
    let left = AtomicU32::new(expected);
    std::thread::scope(|scope| {
        let killer = scope.spawn(|| kill_operator(lab, seed, life_max_ms, counts, &left));
        let mut rounds = 0;
        while !killer.is_finished() {
            rounds += 1;
            round(lab, rounds).with_context(|| {
                // Stop the killer too.
                let kills = expected - left.swap(0, Ordering::Relaxed);
                format!("round {rounds}, after {kills} kills{}", lab.describe())
            })?;
        }

        println!("         {rounds} rounds");
        killer.join().map_err(|_| anyhow::anyhow!("the killer panicked"))?
    })
}

fn kill_operator(lab: &Lab, seed: u32, life_max_ms: u64, counts: Counts, left: &AtomicU32) -> Result<()> {
    let mut random = seed | 1;
    while left.load(Ordering::Relaxed) > 0 {
        let is_running =
            |pod: &Value| status(pod, "operator").is_ok_and(|status| !status["state"]["running"].is_null());
        let pod =
            wait::until_slowly("a running operator", LIMIT, || Ok(lab.operator().ok().filter(is_running)))?;
        random ^= random << 13;
        random ^= random >> 17;
        random ^= random << 5;

        // This sleep randomises the moment of the kill; it waits for nothing.
        std::thread::sleep(Duration::from_millis(u64::from(random) % life_max_ms));
        // A process that has already exited does not count as a kill.
        if lab.kill(&pod, "operator").is_err() {
            continue;
        }
        if counts(lab)? {
            left.update(Ordering::Relaxed, Ordering::Relaxed, |left| left.saturating_sub(1));
        }
        if !lab.kubernetes.version().can_limit_restart_backoff() && restarts(&pod, "operator") > 0 {
            replace_operator(&lab.in_namespace(NAMESPACE), text(&pod, "/metadata/name"))?;
        }
    }
    Ok(())
}

/// Deletes the pod of a killed operator, whose restarts the kubelet would delay by up to five minutes. Also releases its
/// Lease: the next pod has another name, and would always be killed before the Lease expires.
fn replace_operator(lab: &Lab, pod: &str) -> Result<()> {
    let release = json!([
        {"op": "test", "path": "/spec/holderIdentity", "value": pod},
        {"op": "remove", "path": "/spec/holderIdentity"},
    ]);
    let held = format!(r#"jsonpath={{.items[?(@.spec.holderIdentity=="{pod}")].metadata.name}}"#);
    lab.kubectl(&["delete", "pod", pod])?;
    wait::until_slowly("the release of the killed operator's Lease", LIMIT, || {
        let lease = lab.kubectl(&["get", "leases", "-o", &held])?;
        // The patch fails if the next pod has just acquired the Lease.
        let patch = ["patch", "lease", lease.trim(), "--type=json", "-p", &release.to_string()];
        Ok((lease.trim().is_empty() || lab.kubectl(&patch).is_ok()).then_some(()))
    })
}

/// Creates, changes and deletes a cluster with `deletionPolicy: Delete`.
fn round(lab: &Lab, number: u32) -> Result<()> {
    let manifest = manifest(lab)?;
    let cluster = manifest.split("\n---\n").next().context("no document")?.replace(CLUSTER, ROUND);
    let topics = |partitions: u32| -> String {
        (0..ROUND_TOPICS)
            .map(|index| topic(&format!("round-{index}"), partitions).replace(CLUSTER, ROUND))
            .collect()
    };
    let wait_topics =
        || (0..ROUND_TOPICS).try_for_each(|index| lab.wait_ready(&format!("kafkatopic/round-{index}")));
    lab.apply(&format!("{cluster}\n  deletionPolicy: Delete\n---\n{}", topics(1)))?;
    lab.wait_ready(&format!("kafkacluster/{ROUND}"))?;
    wait_topics()?;

    let partitions = 2 + number % 3;
    lab.apply(&topics(partitions))?;
    wait_topics()?;
    let listed = lab.ottla(ROUND, &["topics", "list", "-o", "json"], "")?.stdout;
    let listed: Value = serde_json::from_str(&listed)?;
    let items = listed["items"].as_array().context("no list of topics")?;
    let matches =
        items.len() == ROUND_TOPICS as usize && items.iter().all(|topic| topic["partitions"] == partitions);
    ensure!(matches, "its topics are {listed}");

    // The topics are deleted either before or after their cluster.
    let names: Vec<String> = (0..ROUND_TOPICS).map(|index| format!("kafkatopic/round-{index}")).collect();
    let delete: Vec<&str> =
        ["delete", "--timeout=120s"].into_iter().chain(names.iter().map(String::as_str)).collect();
    let are_topics_first = number.is_multiple_of(2);
    if are_topics_first {
        lab.kubectl(&delete)?;
    }
    super::delete_cluster(lab, ROUND)?;
    if !are_topics_first {
        lab.kubectl(&delete)?;
    }
    wait::until_slowly("the PVC to be deleted", LIMIT, || {
        Ok(lab.find(&format!("pvc/data-{ROUND}-nodes-0"))?.is_none().then_some(()))
    })
}

/// Checks that the topic `letters` has every record exactly once.
fn check_records(lab: &Lab) -> Result<()> {
    let read = lab.consume(CLUSTER, "letters")?;
    ensure!(read == lines(1, 24), "read back: {read:?}");
    Ok(())
}

fn restarts(pod: &Value, container: &str) -> u64 {
    status(pod, container).ok().and_then(|status| status["restartCount"].as_u64()).unwrap_or_default()
}

/// Waits until the broker's pod is ready and satisfies `matches`.
fn wait_pod(lab: &Lab, what: &str, matches: impl Fn(&Value) -> bool) -> Result<()> {
    wait::until_slowly(what, LIMIT, || {
        let Some(pod) = lab.find(POD)? else { return Ok(None) };
        let conditions = pod["status"]["conditions"].as_array();
        let is_ready = conditions
            .is_some_and(|all| all.iter().any(|one| one["type"] == "Ready" && one["status"] == "True"));
        Ok((is_ready && matches(&pod)).then_some(()))
    })
    .with_context(|| lab.describe())
}
