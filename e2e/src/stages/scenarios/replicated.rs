//! A cluster of several brokers: their racks, and what happens to them while clients write. All restart, two more come and
//! go, so do controllers and volumes, and a node of Kubernetes is lost.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::lab::{LIMIT, Lab, text};
use super::pages::{self, Page, Shell};
use super::writer::{while_writing, with_writer, without_writing};
use crate::harness::{process, timing};

/// The cluster of `examples/separate-controllers.yaml`, its topic, and how many brokers it has, from which id on.
pub const CLUSTER: &str = "large";
pub const TOPIC: &str = "orders";
const BROKERS: usize = 3;
const FIRST_BROKER: usize = 100;
/// The label that names a node's rack.
const ROOM: &str = "example.com/room";
/// How long the node is off: longer than any session.
const ABSENCE: Duration = Duration::from_secs(8);
/// How long the preferred leaders should take to lead again after a rolling restart.
const LEADERS_TARGET: Duration = Duration::from_secs(10);
/// How long a broker is seen to wait for another: longer than a stop takes, shorter than it waits at most.
const WAITED: Duration = Duration::from_secs(4);
/// How many pods there are, and how long they may take to restart one after the other.
const PODS: usize = 6;
pub const ROLL_LIMIT: Duration = Duration::from_secs(360);

/// Three brokers on three nodes, and three controllers beside them. The last node gets its label only when the cluster's
/// status asks for it; its broker waits until then.
pub fn racks(lab: &Lab) -> Result<()> {
    let label =
        |node: &str, room: &str| lab.kubectl(&["label", "node", node, &format!("{ROOM}={room}")]).map(drop);
    label("node-1", "north")?;
    label("node-2", "south")?;
    let internal = "  - {name: internal, port: 9092, type: internal}\n";
    let manifest = std::fs::read_to_string(lab.context.root().join("examples/separate-controllers.yaml"))?;
    ensure!(manifest.contains(internal), "the example has no «{internal}»");
    let more = format!(
        "{internal}  - {{name: external, port: 9094, type: nodeport}}\n  rack: {{topologyKey: {ROOM}}}\n"
    );
    lab.apply(&manifest.replace(internal, &more))?;
    let cluster = format!("kafkacluster/{CLUSTER}");
    process::wait_for_slowly("the status to name the node without a rack", LIMIT, || {
        let status = lab.get(&cluster)?["status"].to_string();
        Ok(status.contains(&format!("{ROOM} is missing on node-3: ")).then_some(()))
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
        let room = &node["metadata"]["labels"][ROOM];
        ensure!(room == rack, "broker {id} is in {room}, and thinks in {rack}");
    }
    Ok(())
}

/// One node is switched off and comes back while clients write. Nothing is lost, nobody is refused, and all is in sync
/// again.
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

/// A key that brokers read when they start. With a value that none starts with, a single pod restarts and fails; with the
/// right one all restart, one after the other, and nobody is refused.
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
        process::wait_for_slowly("all pods to restart", ROLL_LIMIT, || {
            let now = pods(lab)?;
            let away = now.values().filter(|pod| !pod.is_ready).count() + PODS - now.len();
            ensure!(away <= 1, "{away} pods are away at once");
            let is_over = away == 0 && now.iter().all(|(name, pod)| broken[name].uid != pod.uid);
            Ok(is_over.then_some(()))
        })?;
        println!("         {PODS} pods restarted in {:.1} s", started.elapsed().as_secs_f64());
        lab.wait_ready(&cluster)
    })?;
    let events = lab.kubectl(&["get", "events", "-o", "jsonpath={.items[*].message}"])?;
    for pod in before.keys() {
        let is_told = [format!("restart: {pod}: "), format!("pod {pod} restarts: ")]
            .iter()
            .all(|words| events.contains(words));
        ensure!(is_told, "no events foretell and tell the restart of {pod}: {events}");
    }
    // The deadline is well below the 300 s after which the controller would elect them without the operator.
    let started = Instant::now();
    process::wait_for_slowly("the preferred leaders to lead again", LIMIT, || {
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

/// Two more brokers get their share of the partitions. When they shall go again they give them back first, and their claims
/// go with them; nobody else restarts, and nobody is refused.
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
        process::wait_for_slowly("the new brokers to get their share", LIMIT, || {
            let replicas = replicas()?;
            let is_even = replicas.len() == BROKERS + 2 && replicas.iter().all(|count| *count >= 3);
            Ok(is_even.then_some(()))
        })?;
        lab.wait_ready(&format!("kafkacluster/{CLUSTER}"))?;
        let came = started.elapsed();
        cordoned(lab)?;
        let started = Instant::now();
        set_replicas(lab, "brokers", BROKERS)?;
        process::wait_for_slowly("their claims to go", LIMIT, || {
            let claims = [lab.find(&claim(BROKERS))?, lab.find(&claim(BROKERS + 1))?];
            Ok(claims.iter().all(Option::is_none).then_some(()))
        })?;
        lab.wait_ready(&format!("kafkacluster/{CLUSTER}"))?;
        println!(
            "         two brokers came in {:.1} s, and went in {:.1} s",
            came.as_secs_f64(),
            started.elapsed().as_secs_f64()
        );
        Ok(())
    })?;
    ensure!(replicas()?.len() == BROKERS, "brokers that have gone are still registered");
    let now = pods(lab)?;
    let is_same = now.len() == before.len() && now.iter().all(|(name, pod)| before[name].uid == pod.uid);
    ensure!(is_same, "other pods were restarted");
    Ok(())
}

/// Whether the two brokers of [`scaled`] shall go, and something is left of them.
pub fn is_shrinking(lab: &Lab) -> Result<bool> {
    let cluster = lab.get(&format!("kafkacluster/{CLUSTER}"))?;
    let mut pools = cluster["spec"]["pools"].as_array().context("no pools")?.iter();
    let shall_go = pools.any(|pool| pool["name"] == "brokers" && pool["replicas"] == BROKERS);
    Ok(shall_go && lab.find(&claim(BROKERS))?.is_some())
}

/// The claim of the broker with this position in its pool.
fn claim(broker: usize) -> String {
    format!("pvc/data-{CLUSTER}-brokers-{}", FIRST_BROKER + broker)
}

/// A broker that is to go is cordoned while it still has partitions, and no more when it shall stay after all.
fn cordoned(lab: &Lab) -> Result<()> {
    let last = (FIRST_BROKER + BROKERS + 1).to_string();
    change(lab, json!({"rebalance": {"mode": "Off"}}))?;
    for (count, reason, is_cordoned) in [(BROKERS + 1, "BrokerInUse", true), (BROKERS + 2, "Ready", false)] {
        set_replicas(lab, "brokers", count)?;
        wait_reason(lab, reason)?;
        process::wait_for_slowly("the cordon to follow", LIMIT, || {
            let described = lab.ottla(CLUSTER, &["nodes", "describe", &last], "")?.stdout;
            let is_said = described.split_whitespace().any(|word| word == "cordoned");
            Ok((is_said == is_cordoned).then_some(()))
        })?;
    }
    change(lab, json!({"rebalance": {"mode": "OnScale"}}))
}

/// Controllers come and go, and with them their votes on metadata; no broker restarts, and nobody is refused.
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
            set_replicas(lab, "controllers", count)?;
            process::wait_for_slowly("the votes to change", LIMIT, || {
                Ok((voters()? == count && pods(lab)?.len() == BROKERS + count).then_some(()))
            })?;
            lab.wait_ready(&format!("kafkacluster/{CLUSTER}"))?;
            println!("         {count} controller(s) after {:.1} s", started.elapsed().as_secs_f64());
        }
        Ok(())
    })?;
    process::wait_for_slowly("the claims of those that left to go", LIMIT, || {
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

/// A broker and a controller that have lost their volumes begin anew on empty ones and get all back.
pub fn replaced(lab: &Lab) -> Result<()> {
    let nodes = [format!("{CLUSTER}-brokers-{}", FIRST_BROKER + 1), format!("{CLUSTER}-controllers-0")];
    while_writing(lab, || nodes.iter().try_for_each(|pod| replace(lab, "data", pod)))
}

/// Deletes the claim of a pod's volume, and the pod, and waits until the cluster is what it was.
pub fn replace(lab: &Lab, volume: &str, pod: &str) -> Result<()> {
    let (started, claim) = (Instant::now(), format!("pvc/{volume}-{pod}"));
    let uid = || -> Result<String> {
        Ok(lab.find(&claim)?.map(|claim| text(&claim, "/metadata/uid").to_owned()).unwrap_or_default())
    };
    let lost = uid()?;
    lab.kubectl(&["delete", &claim, "--wait=false"])?;
    lab.kubectl(&["delete", &format!("pod/{pod}")])?;
    process::wait_for_slowly("another claim", LIMIT, || {
        Ok((![lost.as_str(), ""].contains(&uid()?.as_str())).then_some(()))
    })?;
    process::wait_for_slowly("the node to begin anew", LIMIT, || {
        Ok(pods(lab)?.get(pod).is_some_and(|pod| pod.is_ready).then_some(()))
    })?;
    lab.wait_ready(&format!("kafkacluster/{CLUSTER}"))?;
    println!("         {pod} has begun anew after {:.1} s", started.elapsed().as_secs_f64());
    Ok(())
}

/// The pages of `docs/operations`: their commands as they stand there, while a client writes as long as there is a cluster.
pub fn followed(lab: &Lab) -> Result<()> {
    let shell = Shell::new(lab, lab.context.root())?;
    let mut count = 0;
    for Page { name, script, .. } in
        pages::all(lab)?.into_iter().filter(|page| !page.is_secure && !page.is_about_links)
    {
        let started = Instant::now();
        let followed = match script.contains("Stopped") {
            true => without_writing(lab, || shell.run(&script)),
            false => while_writing(lab, || shell.run(&script)),
        };
        followed.with_context(|| name.clone())?;
        println!("         {name}: {:.1} s", started.elapsed().as_secs_f64());
        count += 1;
    }
    ensure!(count >= 16, "only {count} pages have commands");
    Ok(())
}

/// One node after the other is emptied by `kubectl drain` and let in again at once: readiness, the disruption budget and the
/// agents see to it that no partition loses too many replicas.
pub fn drained(lab: &Lab) -> Result<()> {
    lab.scale_operator(0)?;
    let outcome = while_writing(lab, || {
        for number in 1..=BROKERS {
            let (node, started) = (format!("node-{number}"), Instant::now());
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
            println!("         {node} was empty after {:.1} s", started.elapsed().as_secs_f64());
        }
        Ok(())
    });
    lab.scale_operator(1)?;
    outcome?;
    lab.wait_ready(&format!("kafkacluster/{CLUSTER}"))
}

/// Without an operator, and past the budget, a second broker is deleted while the first cannot come back. Its preStop hook
/// keeps it running until that one is in sync again.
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
        let runs = lab.process(&pod, "broker");
        all_nodes("uncordon")?;
        runs.context("the second broker has not waited")?;
        // Neither has an operator to tell it its rack.
        lab.scale_operator(1)?;
        process::wait_for_slowly("the second broker to come back", LIMIT, || {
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

/// Merges something into the cluster's spec.
pub fn change(lab: &Lab, spec: Value) -> Result<()> {
    let patch = json!({"spec": spec}).to_string();
    lab.kubectl(&["patch", &format!("kafkacluster/{CLUSTER}"), "--type=merge", "--patch", &patch]).map(drop)
}

/// Waits until the cluster's newest spec is ready, or is not, for this reason.
pub fn wait_reason(lab: &Lab, reason: &str) -> Result<()> {
    process::wait_for_slowly(&format!("the cluster to say {reason}"), ROLL_LIMIT, || {
        Ok(says(lab, reason)?.then_some(()))
    })
}

pub fn says(lab: &Lab, reason: &str) -> Result<bool> {
    let cluster = lab.get(&format!("kafkacluster/{CLUSTER}"))?;
    let status = &cluster["status"];
    Ok(status["observedGeneration"] == cluster["metadata"]["generation"]
        && status["conditions"][0]["reason"] == reason)
}

/// The pods that were there `before` and have ended since.
pub fn restarted(lab: &Lab, before: &BTreeMap<String, Pod>) -> Result<Vec<String>> {
    let now = pods(lab)?;
    let ended = before.iter().filter(|(name, pod)| now.get(*name).is_none_or(|now| now.uid != pod.uid));
    Ok(ended.map(|(name, _)| name.clone()).collect())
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
        let is_going = !pod["metadata"]["deletionTimestamp"].is_null();
        let pod_now = Pod { uid: text(pod, "/metadata/uid").to_owned(), is_ready: is_ready && !is_going };
        (text(pod, "/metadata/name").to_owned(), pod_now)
    });
    Ok(pods.collect())
}
