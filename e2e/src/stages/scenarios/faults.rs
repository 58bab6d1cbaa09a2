//! What goes wrong while a cluster runs: pods, processes, nodes and the operator itself end.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::lab::{LIMIT, Lab, status, text};
use super::replicated::{self, ROLL_LIMIT, pods};
use super::writer::while_writing;
use super::{CLUSTER, POD, difference, manifest, topic};
use crate::harness::{broker, process};

/// How long the operator may live between two kills.
const LIFE_MAX_MS: u64 = 2500;
/// Where it waits for two seconds before it ends a pod or deletes a claim.
const LONGER_LIFE_MAX_MS: u64 = 5000;
/// The cluster that lives meanwhile, and how many topics it has.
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
    ensure!(rest == lines(9, 24), "the group went on with {rest:?}");
    whole(lab)
}

pub fn broker_killed(lab: &Lab) -> Result<()> {
    let pod = lab.get(POD)?;
    lab.kill(&pod, "broker")?;
    wait_pod(lab, "the broker's next start", |now| restarts(now, "broker") == restarts(&pod, "broker") + 1)?;
    ensure!(lab.get(POD)?["metadata"]["uid"] == pod["metadata"]["uid"], "it is another pod");
    whole(lab)
}

pub fn agent_killed(lab: &Lab) -> Result<()> {
    let pod = lab.get(POD)?;
    lab.kill(&pod, "agent")?;
    whole(lab)?; // while there is no agent
    wait_pod(lab, "the agent's next start", |now| restarts(now, "agent") == restarts(&pod, "agent") + 1)?;
    let now = lab.get(POD)?;
    let id = |pod: &Value| status(pod, "broker").map(|status| status["containerID"].clone());
    ensure!(id(&now)? == id(&pod)?, "the broker was started anew");
    whole(lab)
}

pub fn node_stopped(lab: &Lab) -> Result<()> {
    let pod = lab.get(POD)?;
    let node = lab.kubernetes.node(text(&pod, "/spec/nodeName"));
    node.stop()?;
    ensure!(!broker::ready(lab.bootstrap(CLUSTER)?.parse()?), "its broker serves still");
    node.start()?;
    let id = |pod: &Value| status(pod, "broker").map(|status| status["containerID"].clone()).ok();
    wait_pod(lab, "the node's broker", |now| id(now) != id(&pod))?;
    node.wait_ready(true, LIMIT)?;
    whole(lab)
}

pub fn operator_gone(lab: &Lab) -> Result<()> {
    let before = lab.versions()?;
    lab.scale_operator(0)?;
    lab.produce(CLUSTER, "greetings", &["nobody is watching".to_owned()])?;
    lab.ottla(CLUSTER, &["topics", "create", "by-hand"], "")?;
    lab.ottla(CLUSTER, &["topics", "delete", "by-hand"], "")?;
    whole(lab)?;

    lab.scale_operator(1)?;
    // It has looked at everything once it has made this topic.
    lab.apply(&topic("marker", 1))?;
    lab.wait_ready("kafkatopic/marker")?;
    lab.kubectl(&["delete", "kafkatopic/marker"])?;
    let after = lab.versions()?;
    ensure!(before == after, "something was written: {}", difference(&before, &after));
    Ok(())
}

/// A cluster and its topics are made, changed and deleted, again and again, while the operator is killed at random
/// moments; every round ends as if it had not been.
pub fn operator_killed(lab: &Lab) -> Result<()> {
    while_killed(lab, LIFE_MAX_MS, |_| Ok(true), round)?;
    whole(lab)
}

/// The same while all pods of the larger cluster restart: each does once, and never two at a time.
pub fn roll_interrupted(lab: &Lab) -> Result<()> {
    let roll = |lab: &Lab, number: u32| {
        let before = pods(lab)?;
        let mut seen: BTreeSet<String> = before.values().map(|pod| pod.uid.clone()).collect();
        replicated::change(lab, json!({"config": {"num.partitions": 10 + number}}))?;
        process::wait_for_slowly("all pods to restart", ROLL_LIMIT, || {
            let (is_over, now) = (replicated::says(lab, "Ready")?, pods(lab)?);
            let away = before.len() - now.values().filter(|pod| pod.is_ready).count();
            ensure!(away <= 1, "{away} pods are away at once");
            seen.extend(now.into_values().map(|pod| pod.uid));
            Ok(is_over.then_some(()))
        })?;
        let (restarts, restarted) = (seen.len() - before.len(), replicated::restarted(lab, &before)?);
        ensure!(
            restarts == before.len() && restarted.len() == restarts,
            "{restarts} restarts, of {restarted:?}"
        );
        Ok(())
    };
    while_writing(lab, || while_killed(lab, LONGER_LIFE_MAX_MS, |_| Ok(true), roll))
}

/// And while its brokers come and go, until it was killed often enough while they went.
pub fn scale_interrupted(lab: &Lab) -> Result<()> {
    while_killed(lab, LONGER_LIFE_MAX_MS, replicated::is_shrinking, |lab, _| replicated::scaled(lab))
}

/// Whether a kill counts now.
type Counts = fn(&Lab) -> Result<bool>;

/// Does rounds of something until the operator has been killed often enough.
fn while_killed(
    lab: &Lab,
    life_max_ms: u64,
    counts: Counts,
    round: fn(&Lab, u32) -> Result<()>,
) -> Result<()> {
    let seed = SystemTime::now().duration_since(UNIX_EPOCH)?.subsec_nanos();
    println!("         seed {seed}");
    let wanted = lab.context.by_depth(8, 16, 30);
    let left = AtomicU32::new(wanted);
    std::thread::scope(|scope| {
        let killer = scope.spawn(|| kill_operator(lab, seed, life_max_ms, counts, &left));
        let mut rounds = 0;
        while !killer.is_finished() {
            rounds += 1;
            round(lab, rounds).with_context(|| {
                // The killer ends too.
                let kills = wanted - left.swap(0, Ordering::Relaxed);
                format!("round {rounds}, after {kills} kills{}", lab.describe())
            })?;
        }
        println!("         {rounds} rounds");
        killer.join().map_err(|_| anyhow::anyhow!("the killer has panicked"))?
    })
}

fn kill_operator(lab: &Lab, seed: u32, life_max_ms: u64, counts: Counts, left: &AtomicU32) -> Result<()> {
    let mut random = seed | 1;
    while left.load(Ordering::Relaxed) > 0 {
        let runs =
            |pod: &Value| status(pod, "operator").is_ok_and(|status| !status["state"]["running"].is_null());
        let pod =
            process::wait_for_slowly("a running operator", LIMIT, || Ok(lab.operator().ok().filter(runs)))?;
        random ^= random << 13;
        random ^= random >> 17;
        random ^= random << 5;
        // The moment is what is random here: nothing is waited for.
        std::thread::sleep(Duration::from_millis(u64::from(random) % life_max_ms));
        // One that has ended already is not killed, and does not count.
        if lab.kill(&pod, "operator").is_ok() && counts(lab)? {
            left.update(Ordering::Relaxed, Ordering::Relaxed, |left| left.saturating_sub(1));
        }
    }
    Ok(())
}

/// The life of a cluster whose volumes go with it.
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
    let is_right =
        items.len() == ROUND_TOPICS as usize && items.iter().all(|topic| topic["partitions"] == partitions);
    ensure!(is_right, "its topics are {listed}");

    // Topics go first, or are left without their cluster.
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
    process::wait_for_slowly("the end of its claims", LIMIT, || {
        Ok(lab.find(&format!("pvc/data-{ROUND}-nodes-0"))?.is_none().then_some(()))
    })
}

/// Every letter is there once.
fn whole(lab: &Lab) -> Result<()> {
    let read = lab.consume(CLUSTER, "letters")?;
    ensure!(read == lines(1, 24), "read back: {read:?}");
    Ok(())
}

fn restarts(pod: &Value, container: &str) -> u64 {
    status(pod, container).ok().and_then(|status| status["restartCount"].as_u64()).unwrap_or_default()
}

/// Waits until the broker's pod is what `is_right` says, and ready.
fn wait_pod(lab: &Lab, what: &str, is_right: impl Fn(&Value) -> bool) -> Result<()> {
    process::wait_for_slowly(what, LIMIT, || {
        let Some(pod) = lab.find(POD)? else { return Ok(None) };
        let conditions = pod["status"]["conditions"].as_array();
        let is_ready = conditions
            .is_some_and(|all| all.iter().any(|one| one["type"] == "Ready" && one["status"] == "True"));
        Ok((is_ready && is_right(&pod)).then_some(()))
    })
    .with_context(|| lab.describe())
}
