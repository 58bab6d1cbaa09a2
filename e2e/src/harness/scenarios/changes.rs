//! Previews of a change, and changes of the large cluster that take the operator several steps.

use std::cell::Cell;
use std::sync::Arc;
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use client::{Connection, ConnectionConfig};
use env::machine::{ClientAuth, Tls, TlsIdentity, TlsPolicy};
use serde_json::{Value, json};

use super::planned::as_planned;
use super::replicated::{CLUSTER, ROLL_LIMIT, change, pods, restarted, wait_reason};
use super::writer::{while_writing, with_writer};
use crate::harness::lab::{LIMIT, Lab, text};
use crate::harness::ottla::Ottla;
use crate::harness::process::Output;
use crate::harness::wait;

/// Runs `ottla` with the lab's kubeconfig.
fn ottla(lab: &Lab, arguments: &[&str]) -> Result<Output> {
    let ottla = Ottla::with_kubectl(lab.context, lab.kubernetes)?;
    ottla.args(arguments).args(["--namespace", super::NAMESPACE]).output()
}

/// `ottla plan` previews a change without applying it, and `ottla restart` restarts the pod.
pub fn previewed(lab: &Lab) -> Result<()> {
    let before = lab.versions()?;
    let file = lab.context.scratch("plan")?.join("cluster.yaml");
    let manifest = super::manifest(lab)?;
    let plan = |manifest: &str| -> Result<String> {
        std::fs::write(&file, manifest)?;
        let output = ottla(lab, &["plan", "-f", &file.display().to_string()])?;
        Ok(output.success("ottla plan")?.stdout)
    };
    let same = plan(&manifest)?;
    ensure!(same.contains("the running cluster is unchanged"), "{same}");
    let listener = "port: 9094, type: nodeport, allowAnonymous: true}\n";
    let config = format!("{listener}  config: {{num.partitions: 3, log.retention.ms: 86400000}}\n");
    let changed = plan(&manifest.replace(listener, &config))?;
    let grown = plan(&manifest.replace("replicas: 1", "replicas: 3"))?;
    for (output, expected) in [
        (&changed, "restart     quickstart-nodes-0: "),
        (&changed, "live        config log.retention.ms becomes 86400000"),
        (&changed, "unavailable greetings-0,1,2,"),
        (&changed, "clients     see leaders move"),
        (&grown, "; greetings-"),
    ] {
        ensure!(output.contains(expected), "'{expected}' is not in:\n{output}");
    }
    let new = plan(&manifest.replace("name: quickstart", "name: another"))?;
    ensure!(new.contains("new         1 node start"), "{new}");
    let refused = ottla(lab, &["restart", super::CLUSTER, "--context", "none"])?;
    ensure!(refused.text().contains("none"), "{}", refused.text());
    let after = lab.versions()?;
    let differ = before.iter().filter(|(name, version)| after.get(*name) != Some(*version));
    let differ: Vec<_> = differ.map(|(name, _)| name.as_str()).collect();
    // The request and the operator's response are both stored in this resource.
    ensure!(differ == ["KafkaCluster/quickstart"], "changed: {differ:?}");

    let pod = || -> Result<String> {
        Ok(lab.find(super::POD)?.map(|pod| text(&pod, "/metadata/uid").to_owned()).unwrap_or_default())
    };
    let old_uid = pod()?;
    ottla(lab, &["restart", super::CLUSTER])?.success("ottla restart")?;
    wait::until_slowly("another pod", LIMIT, || {
        Ok((![old_uid.as_str(), ""].contains(&&*pod()?)).then_some(()))
    })?;
    lab.wait_ready(&format!("kafkacluster/{}", super::CLUSTER))
}

/// All nodes get certificates from a new CA while a client writes. No pod restarts, and the old CA is no longer trusted.
pub fn renewed(lab: &Lab) -> Result<()> {
    let cluster = format!("kafkacluster/{CLUSTER}");
    let secret = format!("secret/{CLUSTER}-certificates");
    let file = |name: &str| -> Result<Vec<u8>> {
        Ok(BASE64_STANDARD.decode(text(&lab.get(&secret)?["data"], &format!("/{name}")))?)
    };
    let before = pods(lab)?;
    let started = Instant::now();
    let old = file("authorities.pem")?;
    let old_certificate = file("node.pem")?;
    while_writing(lab, || {
        lab.kubectl(&["annotate", "--overwrite", &cluster, "ottla.dev/renew-certificates=now"])?;
        wait::until_slowly("the old CA to be removed", LIMIT * 3, || {
            let now = file("authorities.pem")?;
            Ok((now != old && now.len() <= old.len() + 100).then_some(()))
        })?;
        lab.wait_ready(&cluster)
    })?;
    println!("         new certificates after {:.1} s", started.elapsed().as_secs_f64());

    let ca = file("authorities.pem")?;
    let certificate = file("node.pem")?;
    for name in before.keys() {
        let pod = lab.get(&format!("pod/{name}"))?;
        let address = (text(&pod, "/status/podIP"), if name.contains("brokers") { 9091 } else { 9090 });
        // A kubelet is slow to update the files of a Secret.
        wait::until_slowly(&format!("{name} to refuse the old certificate"), LIMIT, || {
            Ok((!is_accepted(address, &old_certificate, &ca)?).then_some(()))
        })?;
        ensure!(is_accepted(address, &certificate, &ca)?, "{name} refuses the new certificate");
    }

    let now = pods(lab)?;
    ensure!(now.iter().all(|(name, pod)| before[name].uid == pod.uid), "pods were restarted");
    Ok(())
}

/// Whether a node accepts a client with the certificate in `keystore`.
pub fn is_accepted((host, port): (&str, u16), keystore: &[u8], truststore: &[u8]) -> Result<bool> {
    let policy = TlsPolicy { client_auth: ClientAuth::Required, checks_names: false };
    let tls = Arc::new(Tls::new(policy, TlsIdentity { keystore, truststore })?);
    let host = host.to_owned();
    Ok(env::machine::run(1, |env| async move {
        Connection::connect(&env.with_tls(tls), &host, port, &ConnectionConfig::default()).await.is_ok()
    })?)
}

/// A pool of brokers with two volumes is added, gets replicas, loses a volume, and is then drained and removed with its
/// PVCs.
pub fn repooled(lab: &Lab) -> Result<()> {
    let cluster = format!("kafkacluster/{CLUSTER}");
    let patch = |patch: &str| lab.kubectl(&["patch", &cluster, "--type=json", "--patch", patch]).map(drop);
    let set = format!("statefulset/{CLUSTER}-guests");
    while_writing(lab, || {
        let started = Instant::now();
        // Shares follow the size of the volumes. With more than the 10Gi of the other broker in its zone, the new one is
        // due at least half of that zone's six replicas.
        patch(
            r#"[{"op":"add","path":"/spec/pools/-","value":{"name":"guests","roles":["broker"],"replicas":1,
               "firstNodeId":200,"storage":{"size":"6Gi","volumes":2}}}]"#,
        )?;
        wait::until_slowly("the new broker to get replicas", LIMIT, || {
            let listed = lab.ottla(CLUSTER, &["nodes", "list", "-o", "json"], "")?.stdout;
            let listed: serde_json::Value = serde_json::from_str(&listed)?;
            let nodes = listed["items"].as_array().context("no list of nodes")?;
            let guest = nodes.iter().find(|node| node["node"] == 200);
            Ok(guest.and_then(|node| node["replicas"].as_u64()).filter(|count| *count >= 3))
        })?;
        lab.wait_ready(&cluster)?;

        let added_after = started.elapsed();
        super::replicated::replace(lab, "data1", &format!("{CLUSTER}-guests-200"))?;
        let started = Instant::now();
        as_planned(lab, || {
            patch(r#"[{"op":"remove","path":"/spec/pools/2"}]"#)?;
            wait::until_slowly("the pool to be removed", LIMIT, || {
                Ok(lab.find(&set)?.is_none().then_some(()))
            })?;
            lab.wait_ready(&cluster)
        })?;
        println!(
            "         the pool was added in {:.1} s, and removed in {:.1} s",
            added_after.as_secs_f64(),
            started.elapsed().as_secs_f64()
        );
        Ok(())
    })?;
    for claim in ["data", "data1"].map(|volume| format!("pvc/{volume}-{CLUSTER}-guests-200")) {
        ensure!(lab.find(&claim)?.is_none(), "{claim} is left");
    }
    Ok(())
}

/// A fenced broker stays stopped so that its files can be inspected, and then catches up. No other pod restarts.
pub fn fenced(lab: &Lab) -> Result<()> {
    let before = pods(lab)?;
    let name = format!("{CLUSTER}-brokers-101");
    with_writer(lab, |writer| {
        as_planned(lab, || {
            change(lab, json!({"fencedBroker": 101}))?;
            wait_reason(lab, "Fenced")
        })?;
        let inspect = format!("exec {name} -c agent -- ottla storage info --log-dir /var/lib/ottla/data");
        lab.kubectl(&inspect.split(' ').collect::<Vec<_>>())?;
        ensure!(
            lab.process(&lab.get(&format!("pod/{name}"))?, "broker").is_err(),
            "the broker is still running"
        );
        writer.wait_for_progress().context("while the broker is fenced")?;
        as_planned(lab, || {
            change(lab, json!({"fencedBroker": null}))?;
            wait_reason(lab, "Ready")
        })
    })?;

    let restarted = restarted(lab, &before)?;
    ensure!(restarted == [name], "restarted pods: {restarted:?}");
    Ok(())
}

/// A partition gains a third replica while clients produce at twice the replication throttle, and loses it again. No
/// record may be lost.
pub fn throttled_catch_up(lab: &Lab) -> Result<()> {
    let topic = |replicas: u8| {
        let topic = super::topic("busy", 1).replace(super::CLUSTER, CLUSTER);
        lab.apply(&topic.replace("partitions: 1", &format!("partitions: 1, replicas: {replicas}")))
    };
    let line = |number: u64| format!("{number:01024}");
    let count = Cell::new(0);
    let write = |mebibytes: u64| {
        let first = count.replace(count.get() + (mebibytes << 10));
        let lines: Vec<String> = (first..count.get()).map(line).collect();
        if lines.is_empty() { Ok(()) } else { lab.produce(CLUSTER, "busy", &lines) }
    };

    let in_sync_count = || -> Result<usize> {
        let described = lab.ottla(CLUSTER, &["topics", "describe", "busy", "-o", "json"], "")?.stdout;
        let partition = serde_json::from_str::<Value>(&described)?["items"][0]["partitions"][0].take();
        let [replicas, in_sync] = ["replicas", "isr"].map(|field| partition[field].as_array().map(Vec::len));
        in_sync.filter(|_| in_sync == replicas).with_context(|| format!("not all are in sync: {partition}"))
    };

    let has_config = |kind: &str, name: &str, key: &str| -> Result<bool> {
        Ok(lab.ottla(CLUSTER, &["configs", "describe", kind, name], "")?.stdout.contains(key))
    };
    change(lab, json!({"rebalance": {"bytesPerSecond": "1Mi"}}))?;
    topic(2)?;
    lab.wait_ready("kafkatopic/busy")?;
    write(10)?;
    while_writing(lab, || {
        topic(3)?;
        let started = Instant::now();
        let mut written = 0;
        let mut estimate = None;
        let mut was_throttled = false;
        wait::until_slowly("the third replica", ROLL_LIMIT, || {
            was_throttled = was_throttled
                || (has_config("topic", "busy", "follower.replication.throttled.replicas")?
                    && has_config("broker", "default", "follower.replication.throttled.rate")?);
            let due = started.elapsed().as_secs() * 2;
            write(due - std::mem::replace(&mut written, due))?;
            let status = lab.get(&format!("kafkacluster/{CLUSTER}"))?["status"].take();
            estimate = estimate.max(status["plan"]["moves"]["seconds"].as_u64());
            Ok((estimate.is_some() && status["plan"].is_null()).then_some(()))
        })?;
        lab.wait_ready("kafkatopic/busy")?;

        let took = started.elapsed().as_secs();
        println!(
            "         the reassignment took {took} s; the highest estimate in the status was {} s",
            estimate.unwrap_or_default()
        );
        ensure!(was_throttled, "the operator set no replication throttle for the reassignment");
        ensure!(in_sync_count()? == 3, "there is no third replica");

        topic(2)?;
        wait::until_slowly("the third replica to be removed", LIMIT, || {
            write(1)?;
            Ok(in_sync_count().ok().filter(|count| *count == 2))
        })?;
        lab.wait_ready("kafkatopic/busy")
    })?;

    let read = lab.consume(CLUSTER, "busy")?;
    ensure!(
        read.iter().cloned().eq((0..count.get()).map(line)),
        "read back {} of {count:?} records",
        read.len()
    );

    change(lab, json!({"rebalance": {"bytesPerSecond": null}}))?;
    lab.kubectl(&["delete", "kafkatopic/busy"]).map(drop)
}
