//! Scenarios for a cluster of several brokers while clients write: racks, rolling restarts, scaling of brokers and
//! controllers, lost volumes, and a lost Kubernetes node.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::planned::as_planned;
use super::writer::{while_writing, with_writer, without_writing};
use crate::harness::lab::pages::{self, Example, Shell, Task};
use crate::harness::lab::{LIMIT, Lab, text};
use crate::harness::{timing, wait};

/// The cluster of `examples/separate-controllers.yaml`, its topic, its number of brokers, and the first broker's id.
pub const CLUSTER: &str = "large";
pub const TOPIC: &str = "orders";
const BROKERS: usize = 3;
const FIRST_BROKER: usize = 100;
/// The label that names a node's rack.
const RACK_LABEL: &str = "example.com/room";
/// How long the node is off: longer than any session.
const ABSENCE: Duration = Duration::from_secs(8);
/// How long the preferred leaders should take to lead again after a rolling restart.
const LEADERS_TARGET: Duration = Duration::from_secs(10);
/// How long a broker must be seen waiting for another: longer than a shutdown, shorter than its maximum wait.
const WAITED: Duration = Duration::from_secs(4);
/// The number of pods, and the deadline for their rolling restart.
const PODS: usize = 6;
pub const ROLL_LIMIT: Duration = Duration::from_secs(360);

/// Three brokers on three nodes, and three separate controllers. The last node gets its rack label only after the
/// cluster's status reports it as missing; its broker waits until then.
pub fn racks(lab: &Lab) -> Result<()> {
    let label = |node: &str, room: &str| {
        lab.kubectl(&["label", "node", node, &format!("{RACK_LABEL}={room}")]).map(drop)
    };
    label("node-1", "north")?;
    label("node-2", "south")?;
    let internal = "  - {name: internal, port: 9092, type: internal}\n";
    let manifest = std::fs::read_to_string(lab.context.root().join("examples/separate-controllers.yaml"))?;
    ensure!(manifest.contains(internal), "the example has no '{internal}'");

    // The stage `upgrades` creates the cluster with the previous release, whose CRD may lack the field.
    let crd = lab.get("crd/kafkaclusters.ottla.dev")?.to_string();
    let consent = if crd.contains("allowAnonymous") { ", allowAnonymous: true" } else { "" };
    let more = format!(
        "{internal}  - {{name: external, port: 9094, type: nodeport{consent}}}\n  rack: {{topologyKey: {RACK_LABEL}}}\n"
    );
    lab.apply(&manifest.replace(internal, &more))?;
    let cluster = format!("kafkacluster/{CLUSTER}");
    wait::until_slowly("the status to name the node without a rack", LIMIT, || {
        let status = lab.get(&cluster)?["status"].to_string();
        Ok(status.contains(&format!("{RACK_LABEL} is missing on node-3: ")).then_some(()))
    })
    .with_context(|| lab.describe())?;
    label("node-3", "south")?;
    lab.wait_ready(&cluster)?;
    lab.wait_ready(&format!("kafkatopic/{TOPIC}"))?;

    let listed: Value =
        serde_json::from_str(&lab.ottla(CLUSTER, &["nodes", "list", "-o", "json"], "")?.stdout)?;
    let listed = listed["items"].as_array().context("no list of nodes")?;
    let racks: BTreeMap<u64, &str> =
        listed.iter().filter_map(|node| Some((node["node"].as_u64()?, node["rack"].as_str()?))).collect();
    ensure!(racks.len() == BROKERS, "the racks are {racks:?}");
    for (id, rack) in racks {
        let pod = lab.get(&format!("pod/{CLUSTER}-brokers-{id}"))?;
        let node = lab.get(&format!("node/{}", text(&pod, "/spec/nodeName")))?;
        let room = &node["metadata"]["labels"][RACK_LABEL];
        ensure!(room == rack, "broker {id} is on a node in {room}, but reports the rack {rack}");
    }
    Ok(())
}

/// One node is powered off and returns while clients write. No record is lost, no write fails, and all replicas rejoin
/// the ISR.
pub fn node_lost(lab: &Lab) -> Result<()> {
    let nodes = (0..BROKERS).map(|ordinal| {
        let pod = lab.get(&format!("pod/{CLUSTER}-brokers-{}", FIRST_BROKER + ordinal))?;
        Ok(text(&pod, "/spec/nodeName").to_owned())
    });
    let nodes: BTreeSet<String> = nodes.collect::<Result<_>>()?;
    ensure!(nodes.len() == BROKERS, "its brokers are on {nodes:?}");

    let lost = lab.kubernetes.node(nodes.first().context("no nodes")?);
    with_writer(lab, |writer| {
        lost.stop()?;
        std::thread::sleep(ABSENCE);
        let failed_over = writer.wait_for_progress().context("while the node is off");
        lost.start().and(failed_over)
    })?;
    super::delete_cluster(lab, CLUSTER)?;
    lab.kubectl(&["delete", &format!("kafkatopic/{TOPIC}"), "--timeout=120s"]).map(drop)
}

/// Changes a static config. With an invalid value a single pod restarts and fails. With a valid one all pods restart, one
/// at a time, and no write fails.
pub fn rolled(lab: &Lab) -> Result<()> {
    let cluster = format!("kafkacluster/{CLUSTER}");
    let before = pods(lab)?;
    while_writing(lab, || {
        change(lab, json!({"config": {"num.partitions": 0}}))?;
        wait_reason(lab, "RollStopped")?;
        let broken = pods(lab)?;
        let restarted = broken.iter().filter(|(name, pod)| before[*name].uid != pod.uid).count();
        ensure!(restarted == 1, "{restarted} pods were restarted");

        let started = Instant::now();
        change(lab, json!({"config": {"num.partitions": 7}}))?;
        wait::until_slowly("all pods to restart", ROLL_LIMIT, || {
            let now = pods(lab)?;
            let unavailable =
                Vec::from_iter(before.keys().filter(|name| !now.get(*name).is_some_and(|pod| pod.is_ready)));
            ensure!(unavailable.len() <= 1, "the pods {unavailable:?} are unavailable at once");
            let is_over = unavailable.is_empty() && now.iter().all(|(name, pod)| broken[name].uid != pod.uid);
            Ok(is_over.then_some(()))
        })?;
        println!("         {PODS} pods restarted in {:.1} s", started.elapsed().as_secs_f64());
        lab.wait_ready(&cluster)
    })?;

    let events = lab.kubectl(&["get", "events", "-o", "jsonpath={.items[*].message}"])?;
    for pod in before.keys() {
        let has_events = [format!("restart: {pod}: "), format!("pod {pod} restarts: ")]
            .iter()
            .all(|words| events.contains(words));
        ensure!(has_events, "the events do not announce and report the restart of {pod}: {events}");
    }

    // The deadline is well below the 300 s after which the controller would elect them without the operator.
    let started = Instant::now();
    wait::until_slowly("the preferred leaders to lead again", LIMIT, || {
        let described = lab.ottla(CLUSTER, &["topics", "describe", TOPIC, "-o", "json"], "")?.stdout;
        let described: Value = serde_json::from_str(&described)?;
        let partitions = described["items"][0]["partitions"].as_array().context("no partitions")?;
        Ok(partitions.iter().all(|one| one["leader"] == one["replicas"][0]).then_some(()))
    })?;
    timing::record("end of a rolling restart to preferred leaders", started.elapsed(), LEADERS_TARGET);
    Ok(())
}

/// The example with three brokers becomes ready.
pub fn three_brokers(lab: &Lab) -> Result<()> {
    let manifest = std::fs::read_to_string(lab.context.root().join("examples/three-brokers.yaml"))?;
    let started = Instant::now();
    lab.apply(&manifest)?;
    lab.wait_ready("kafkacluster/three")?;
    timing::record("three brokers: kubectl apply to Ready", started.elapsed(), super::READY_MAX);
    lab.wait_ready(&format!("kafkatopic/{TOPIC}"))?;
    lab.kubectl(&["delete", &format!("kafkatopic/{TOPIC}"), "--timeout=120s"])?;
    super::delete_cluster(lab, "three")?;
    lab.kubectl(&["delete", "pvc", "--selector=ottla.dev/cluster=three"])?;
    Ok(())
}

/// Two added brokers get partitions. On scale-down they are drained first, and their PVCs are deleted. No other pod
/// restarts, and no write fails.
pub fn scaled(lab: &Lab) -> Result<()> {
    let before = pods(lab)?;
    let replicas = || -> Result<Vec<u64>> {
        let listed = lab.ottla(CLUSTER, &["nodes", "list", "-o", "json"], "")?;
        let listed: Value = serde_json::from_str(&listed.stdout)?;
        let brokers = listed["items"].as_array().context("no list of nodes")?.iter();
        Ok(brokers
            .filter_map(|node| node["replicas"].as_u64().filter(|_| node["roles"] == json!(["broker"])))
            .collect())
    };

    while_writing(lab, || {
        let started = Instant::now();
        set_replicas(lab, "brokers", BROKERS + 2)?;
        wait::until_slowly("the new brokers to get replicas", LIMIT, || {
            let replicas = replicas()?;
            let is_even = replicas.len() == BROKERS + 2 && replicas.iter().all(|count| *count >= 3);
            Ok(is_even.then_some(()))
        })?;
        lab.wait_ready(&format!("kafkacluster/{CLUSTER}"))?;

        let added_after = started.elapsed();
        cordoned(lab)?;
        let started = Instant::now();
        set_replicas(lab, "brokers", BROKERS)?;
        wait::until_slowly("the PVCs of the removed brokers to be deleted", LIMIT, || {
            let claims = [lab.find(&claim(BROKERS))?, lab.find(&claim(BROKERS + 1))?];
            Ok(claims.iter().all(Option::is_none).then_some(()))
        })?;
        lab.wait_ready(&format!("kafkacluster/{CLUSTER}"))?;
        println!(
            "         two brokers were added in {:.1} s, and removed in {:.1} s",
            added_after.as_secs_f64(),
            started.elapsed().as_secs_f64()
        );
        Ok(())
    })?;
    ensure!(replicas()?.len() == BROKERS, "removed brokers are still registered");

    let now = pods(lab)?;
    let is_same = now.len() == before.len() && now.iter().all(|(name, pod)| before[name].uid == pod.uid);
    ensure!(is_same, "other pods were restarted");
    Ok(())
}

/// Whether the scale-down of [`scaled`] is in progress.
pub fn is_shrinking(lab: &Lab) -> Result<bool> {
    let cluster = lab.get(&format!("kafkacluster/{CLUSTER}"))?;
    let mut pools = cluster["spec"]["pools"].as_array().context("no pools")?.iter();
    let is_scaled_down = pools.any(|pool| pool["name"] == "brokers" && pool["replicas"] == BROKERS);
    Ok(is_scaled_down && lab.find(&claim(BROKERS))?.is_some())
}

/// The PVC of the broker with this index in its pool.
fn claim(broker: usize) -> String {
    format!("pvc/data-{CLUSTER}-brokers-{}", FIRST_BROKER + broker)
}

/// A broker that is to be removed is cordoned while it still has partitions, and uncordoned if the scale-down is
/// reverted.
fn cordoned(lab: &Lab) -> Result<()> {
    let last = (FIRST_BROKER + BROKERS + 1).to_string();
    change(lab, json!({"rebalance": {"mode": "Off"}}))?;
    for (count, reason, is_cordoned) in [(BROKERS + 1, "BrokerInUse", true), (BROKERS + 2, "Ready", false)] {
        set_replicas(lab, "brokers", count)?;
        wait_reason(lab, reason)?;
        wait::until_slowly("the cordon to follow", LIMIT, || {
            let described = lab.ottla(CLUSTER, &["nodes", "describe", &last], "")?.stdout;
            let is_shown = described.split_whitespace().any(|word| word == "cordoned");
            Ok((is_shown == is_cordoned).then_some(()))
        })?;
    }

    change(lab, json!({"rebalance": {"mode": "OnScale"}}))
}

/// Controllers are added to and removed from the quorum. No broker restarts, and no write fails.
pub fn reformed(lab: &Lab) -> Result<()> {
    let before = pods(lab)?;
    let voters = || -> Result<usize> {
        let described = lab.ottla(CLUSTER, &["quorum", "describe", "-o", "json"], "")?.stdout;
        let described: Value = serde_json::from_str(&described)?;
        let replicas = described["items"].as_array().context("no replicas")?.iter();
        Ok(replicas.filter(|replica| replica["role"] != "observer").count())
    };

    while_writing(lab, || {
        for count in [1, 3, 5, 3] {
            let started = Instant::now();
            as_planned(lab, || {
                set_replicas(lab, "controllers", count)?;
                wait::until_slowly("the voters to change", LIMIT, || {
                    Ok((voters()? == count && pods(lab)?.len() == BROKERS + count).then_some(()))
                })?;
                lab.wait_ready(&format!("kafkacluster/{CLUSTER}"))
            })?;
            println!("         {count} controller(s) after {:.1} s", started.elapsed().as_secs_f64());
        }
        Ok(())
    })?;
    wait::until_slowly("the PVCs of the removed controllers to be deleted", LIMIT, || {
        let claims = [3, 4].map(|id| lab.find(&format!("pvc/data-{CLUSTER}-controllers-{id}")));
        let claims = claims.into_iter().collect::<Result<Vec<_>>>()?;
        Ok(claims.iter().all(Option::is_none).then_some(()))
    })?;

    let now = pods(lab)?;
    let brokers = before.iter().filter(|(name, _)| name.contains("-brokers-"));
    ensure!(brokers.clone().count() == BROKERS, "there were {:?}", before.keys());
    ensure!(brokers.into_iter().all(|(name, pod)| now[name].uid == pod.uid), "brokers were restarted");
    Ok(())
}

/// A broker and a controller that have lost their volumes restart on empty ones and replicate everything again.
pub fn replaced(lab: &Lab) -> Result<()> {
    let nodes = [format!("{CLUSTER}-brokers-{}", FIRST_BROKER + 1), format!("{CLUSTER}-controllers-0")];
    while_writing(lab, || nodes.iter().try_for_each(|pod| replace(lab, "data", pod)))
}

/// Deletes a pod and the PVC of one of its volumes, and waits until the cluster has recovered.
pub fn replace(lab: &Lab, volume: &str, pod: &str) -> Result<()> {
    let started = Instant::now();
    let claim = format!("pvc/{volume}-{pod}");
    let uid = || -> Result<String> {
        Ok(lab.find(&claim)?.map(|claim| text(&claim, "/metadata/uid").to_owned()).unwrap_or_default())
    };
    let lost = uid()?;
    lab.kubectl(&["delete", &claim, "--wait=false"])?;
    lab.kubectl(&["delete", &format!("pod/{pod}")])?;
    wait::until_slowly("a new PVC", LIMIT, || {
        Ok((![lost.as_str(), ""].contains(&uid()?.as_str())).then_some(()))
    })?;
    wait::until_slowly("the pod to become ready on its new volume", LIMIT, || {
        Ok(pods(lab)?.get(pod).is_some_and(|pod| pod.is_ready).then_some(()))
    })?;
    lab.wait_ready(&format!("kafkacluster/{CLUSTER}"))?;
    println!("         {pod} recovered after {:.1} s", started.elapsed().as_secs_f64());
    Ok(())
}

/// Runs the commands of `docs/operations` as written. A client writes meanwhile, unless the task stops the cluster.
pub fn pages_work(lab: &Lab) -> Result<()> {
    let shell = Shell::new(lab, lab.context.root())?;
    let mut count = 0;
    for Task { name, script, .. } in
        pages::all(lab)?.into_iter().filter(|task| task.example == Example::SeparateControllers)
    {
        let started = Instant::now();
        let result = if script.contains("Stopped") {
            without_writing(lab, || shell.run(&script))
        } else {
            while_writing(lab, || shell.run(&script))
        };
        result.with_context(|| name.clone())?;
        println!("         {name}: {:.1} s", started.elapsed().as_secs_f64());
        count += 1;
    }

    ensure!(count >= 18, "only {count} tasks have commands");
    Ok(())
}

/// Drains and uncordons one node after the other, without a pause. Readiness, the PDB and the agents ensure that no
/// partition loses too many replicas.
pub fn drained(lab: &Lab) -> Result<()> {
    lab.scale_operator(0)?;
    let outcome = while_writing(lab, || {
        for number in 1..=BROKERS {
            let node = format!("node-{number}");
            let started = Instant::now();
            let drain = [
                "drain",
                &node,
                "--ignore-daemonsets",
                "--delete-emptydir-data",
                "--force",
                "--timeout=120s",
            ];
            let drained = lab.kubectl(&drain);
            lab.kubectl(&["uncordon", &node])?;
            drained?;
            println!("         {node} was drained after {:.1} s", started.elapsed().as_secs_f64());
        }
        Ok(())
    });
    lab.scale_operator(1)?;
    outcome?;
    lab.wait_ready(&format!("kafkacluster/{CLUSTER}"))
}

/// Without an operator, and bypassing the PDB, a second broker is deleted while the first cannot be scheduled. Its
/// preStop hook keeps it running until the first is in sync again.
pub fn deleted_together(lab: &Lab) -> Result<()> {
    let [first, second] = [0, 1].map(|ordinal| format!("pod/{CLUSTER}-brokers-{}", FIRST_BROKER + ordinal));
    let all_nodes = |verb: &str| lab.kubectl(&[verb, "node-1", "node-2", "node-3"]).map(drop);
    lab.scale_operator(0)?;
    while_writing(lab, || {
        let pod = lab.get(&second)?;
        all_nodes("cordon")?;
        lab.kubectl(&["delete", &first])?;
        lab.kubectl(&["delete", &second, "--wait=false"])?;
        std::thread::sleep(WAITED);

        let running = lab.process(&pod, "broker");
        all_nodes("uncordon")?;
        running.context("the second broker did not wait for the first")?;

        // Both need the operator to annotate their racks.
        lab.scale_operator(1)?;
        wait::until_slowly("the second broker to come back", LIMIT, || {
            Ok(lab.find(&second)?.filter(|now| now["metadata"]["uid"] != pod["metadata"]["uid"]).map(drop))
        })
    })?;
    lab.wait_ready(&format!("kafkacluster/{CLUSTER}"))
}

fn set_replicas(lab: &Lab, pool: &str, count: usize) -> Result<()> {
    let cluster = lab.get(&format!("kafkacluster/{CLUSTER}"))?;
    let pools = cluster["spec"]["pools"].as_array().context("no pools")?;
    let index =
        pools.iter().position(|one| one["name"] == pool).with_context(|| format!("no pool {pool}"))?;
    let patch = format!(r#"[{{"op":"replace","path":"/spec/pools/{index}/replicas","value":{count}}}]"#);
    lab.kubectl(&["patch", &format!("kafkacluster/{CLUSTER}"), "--type=json", "--patch", &patch]).map(drop)
}

/// Merges `spec` into the cluster's spec.
pub fn change(lab: &Lab, spec: Value) -> Result<()> {
    let patch = json!({"spec": spec}).to_string();
    lab.kubectl(&["patch", &format!("kafkacluster/{CLUSTER}"), "--type=merge", "--patch", &patch]).map(drop)
}

/// Waits until the cluster's first condition has this reason for the current generation.
pub fn wait_reason(lab: &Lab, reason: &str) -> Result<()> {
    wait::until_slowly(&format!("the cluster's reason to be {reason}"), ROLL_LIMIT, || {
        Ok(has_reason(lab, reason)?.then_some(()))
    })
}

pub fn has_reason(lab: &Lab, reason: &str) -> Result<bool> {
    let cluster = lab.get(&format!("kafkacluster/{CLUSTER}"))?;
    let status = &cluster["status"];
    Ok(status["observedGeneration"] == cluster["metadata"]["generation"]
        && status["conditions"][0]["reason"] == reason)
}

/// The pods of `before` that have since been deleted or replaced.
pub fn restarted(lab: &Lab, before: &BTreeMap<String, Pod>) -> Result<Vec<String>> {
    let now = pods(lab)?;
    let replaced = before.iter().filter(|(name, pod)| now.get(*name).is_none_or(|now| now.uid != pod.uid));
    Ok(replaced.map(|(name, _)| name.clone()).collect())
}

pub struct Pod {
    pub uid: String,
    pub is_ready: bool,
}

/// The cluster's pods by name.
pub fn pods(lab: &Lab) -> Result<BTreeMap<String, Pod>> {
    let selector = format!("ottla.dev/cluster={CLUSTER}");
    let list = lab.kubernetes.get(&["pods", "-n", super::NAMESPACE, "-l", &selector])?.context("no pods")?;
    let pods = list["items"].as_array().context("no list of pods")?.iter().map(|pod| {
        let conditions = pod["status"]["conditions"].as_array();
        let is_ready = |one: &Value| one["type"] == "Ready" && one["status"] == "True";
        let is_ready = conditions.is_some_and(|all| all.iter().any(is_ready));
        let is_terminating = !pod["metadata"]["deletionTimestamp"].is_null();
        let pod_now =
            Pod { uid: text(pod, "/metadata/uid").to_owned(), is_ready: is_ready && !is_terminating };
        (text(pod, "/metadata/name").to_owned(), pod_now)
    });
    Ok(pods.collect())
}
