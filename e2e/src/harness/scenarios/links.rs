//! `KafkaMirrorLink` between the secured clusters of `examples/standby.yaml`.

use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::secure::entry;
use crate::harness::lab::pages::{self, Shell};
use crate::harness::lab::{LIMIT, Lab, NAMESPACE, text};
use crate::harness::ottla::Ottla;
use crate::harness::process::Output;
use crate::harness::wait;

const SOURCE: &str = "main";
const TARGET: &str = "standby";
/// The records that one call of `ottla produce` writes.
const BATCH: usize = 500;

/// The example's link becomes ready and copies a record; its workers have no token.
pub fn example_copies(lab: &Lab) -> Result<()> {
    lab.apply(&std::fs::read_to_string(lab.context.root().join("examples/standby.yaml"))?)?;
    lab.wait_ready("kafkatopic/shop.orders")?;
    produce(lab, SOURCE, "shop.orders", "first\n")?.success("produce")?;
    wait_reason(lab, "dr", "Ready")?;
    wait_copied(lab, "shop.orders")?;
    ensure_read_only(lab, "shop.orders")?;
    let table = lab.kubectl(&["get", "okml"])?;
    ensure!(["Mirroring", "LAG-RECORDS", "GROUPS-SYNCED"].iter().all(|word| table.contains(word)), "{table}");
    let pods = lab.kubectl(&["get", "pods", "-l", "ottla.dev/mirror-link=dr", "-o", "json"])?;
    ensure!(!pods.contains("serviceAccountToken"), "a worker has a token: {pods}");
    topic_yields(lab)
}

/// A `KafkaTopic` that adopts a copy leaves the link's configs alone, and names the link.
fn topic_yields(lab: &Lab) -> Result<()> {
    let has_retention =
        || Ok(lab.as_admin(TARGET, "topics describe shop.orders")?.contains("retention.ms=86400000"));
    let patch = json!({"spec": {"config": {"retention.ms": 86_400_000}}}).to_string();
    lab.kubectl(&["patch", "kafkatopic/shop.orders", "--type=merge", "-p", &patch])?;
    wait::until_slowly("the copy's retention", LIMIT, || has_retention().map(|has: bool| has.then_some(())))?;

    let spec = json!({"cluster": TARGET, "topicName": "shop.orders", "adopt": true, "deletionPolicy": "Retain", "config": {"retention.ms": 1000}});
    apply(lab, "KafkaTopic", "copy", spec)?;
    lab.wait_ready("kafkatopic/copy")?;

    let topic = lab.get("kafkatopic/copy")?;
    ensure!(ready(&topic)["reason"] == "ManagedByLink", "the status is {}", topic["status"]);
    ensure!(has_retention()?, "the KafkaTopic has changed the copy's retention");

    lab.kubectl(&["delete", "kafkatopic/copy"]).map(drop)
}

/// A grant limits a link to its prefixes, and its revocation removes credentials and workers. No broker restarts.
pub fn grant_revoked(lab: &Lab) -> Result<()> {
    let brokers =
        || lab.kubectl(&["get", "pods", "-l", "ottla.dev/pool", "-o", "jsonpath={.items[*].metadata.uid}"]);
    let before = brokers()?;
    lab.as_admin(SOURCE, "topics create salaries")?;
    follow(lab, "links-across-namespaces.md")?;

    let topics = lab.as_admin(TARGET, "topics list -o name")?;
    ensure!(topics.contains("audit.logins") && !topics.contains("salaries"), "the target has {topics}");
    let get = |object| lab.kubernetes.get(&["-n", "backup", object]);
    let link = get("okml/audit")?.context("the link is gone")?;
    ensure!(ready(&link)["reason"] == "NotGranted", "the status is {}", link["status"]);
    ensure!(get("deployment/audit-mirror")?.is_none(), "the workers still run");
    ensure!(
        get("secret/audit-mirror")?.is_some_and(|secret| secret["data"].is_null()),
        "the workers keep credentials"
    );

    wait_revoked(lab, SOURCE, &link)?;
    lab.kubernetes.kubectl(&["delete", "-n", "backup", "okml/audit"])?.success("delete the link")?;
    wait_revoked(lab, TARGET, &link)?;
    ensure_read_only(lab, "audit.logins")?;
    ensure!(brokers()? == before, "a broker was restarted");
    Ok(())
}

/// A source that is given by its address needs a labelled Secret with the right password.
pub fn secrets_opt_in(lab: &Lab) -> Result<()> {
    lab.as_admin(SOURCE, "topics create outside.a")?;
    let acls = json!([
        {"resource": {"type": "topic", "name": "*"}, "operations": ["Read", "DescribeConfigs"]},
        {"resource": {"type": "group", "name": "*"}, "operations": ["Describe"]},
    ]);
    let user = json!({"cluster": SOURCE, "authentication": {"type": "scram-sha-512"}, "authorization": {"type": "simple", "acls": acls}});
    apply(lab, "KafkaUser", "reader", user)?;
    lab.wait_ready("kafkauser/reader")?;

    let store = |password: &str| {
        let data = json!({"ca.crt": entry(lab, "reader", "ca.crt")?, "password": password});
        lab.apply(
            &json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "login"}, "stringData": data})
                .to_string(),
        )
    };

    let link = |ca: &str, address: &str| {
        let source = json!({
            "bootstrapServers": address,
            "tls": {"ca": {"name": ca, "key": "ca.crt"}},
            "authentication": {"type": "scram-sha-512", "username": "reader", "password": {"name": "login", "key": "password"}},
        });
        apply(lab, "KafkaMirrorLink", "outside", spec("outside", source))
    };

    let address = entry(lab, "reader", "bootstrap.servers")?;
    store("wrong")?;
    link("login", &address)?;
    wait_reason(lab, "outside", "SecretNotLabelled")?;
    ensure!(lab.find("deployment/outside-mirror")?.is_none(), "workers run with an unlabelled Secret");

    lab.kubectl(&["label", "secret/login", "secret/main-cluster-ca", "ottla.dev/mirror-credentials=true"])?;
    wait_reason(lab, "outside", "SourceAuthenticationFailed")?;
    store(&entry(lab, "reader", "password")?)?;
    wait_reason(lab, "outside", "Ready")?;
    link("login", &address.replace(":9093", ":9"))?;
    wait_reason(lab, "outside", "SourceUnavailable")?;
    lab.kubectl(&["label", "secret/login", "ottla.dev/mirror-credentials-"])?;
    wait_reason(lab, "outside", "SecretNotLabelled")?;
    ensure!(lab.find("deployment/outside-mirror")?.is_none(), "the workers outlast the label");
    ensure!(lab.get("secret/outside-mirror")?["data"].is_null(), "the password outlasts the label");

    link("main-cluster-ca", &address)?;
    wait_reason(lab, "outside", "SecretForbidden")?;
    lab.kubectl(&["delete", "okml/outside"]).map(drop)
}

/// Two workers promote a topic while it is written to. A group that stopped on the source reads exactly the rest.
pub fn promoted_under_load(lab: &Lab) -> Result<()> {
    const TOPIC: &str = "load.a";
    lab.as_admin(SOURCE, &format!("topics create {TOPIC} --partitions 4"))?;
    let mut link = spec("load", json!({"cluster": SOURCE}));
    link["workers"] = json!({"replicas": 2});
    apply(lab, "KafkaMirrorLink", "load", link)?;
    wait_reason(lab, "load", "Ready")?;

    let acknowledged = AtomicUsize::new(0);
    let wait_written = |count| {
        wait::until("records on the source", LIMIT, || {
            Ok((acknowledged.load(Ordering::Relaxed) >= count).then_some(()))
        })
    };

    let first = std::thread::scope(|scope| {
        // The writer stops when the source is fenced, or else at the timeout.
        let writer = scope.spawn(|| {
            wait::until("the source to refuse records", LIMIT * 2, || {
                let next = acknowledged.load(Ordering::Relaxed);
                let lines: String = (next..next + BATCH).map(|number| format!("{number:08}\n")).collect();
                let refusal = produce(lab, SOURCE, TOPIC, &lines)?.success("produce").err();
                if refusal.is_none() {
                    acknowledged.fetch_add(BATCH, Ordering::Relaxed);
                }
                Ok(refusal)
            })
        });
        wait_written(4 * BATCH)?;

        let first = lab.as_admin(
            SOURCE,
            &format!("consume {TOPIC} --group load.readers --from-beginning --max-messages 1234"),
        )?;
        set_state(lab, "load", "Promoted")?;
        wait_reason(lab, "load", "Promoted")?;

        let refusal = writer.join().map_err(|_| anyhow::anyhow!("the writer panicked"))??;
        ensure!(
            format!("{refusal:#}").contains("kafka.load"),
            "the refusal does not name the link: {refusal:#}"
        );
        Ok(first)
    })?;

    let rest = lab
        .as_admin(TARGET, &format!("consume {TOPIC} --group load.readers --from-beginning --exit-at-end"))?;
    let read = sorted(&(first + &rest));
    let written = records(lab, SOURCE, TOPIC)?;
    ensure!(written.len() >= acknowledged.into_inner(), "the source has only {} records", written.len());
    ensure!(read == written, "the group read {} records of {}", read.len(), written.len());

    produce(lab, TARGET, TOPIC, "after\n")?.success("produce to the promoted topic")?;
    ensure!(lab.find("deployment/load-mirror")?.is_none(), "a promoted link has workers");
    wait_revoked(lab, SOURCE, &lab.get("okml/load")?)
}

/// The pages about active/active and disaster recovery work as written.
pub fn pages_work(lab: &Lab) -> Result<()> {
    follow(lab, "active-active.md")?;
    follow(lab, "disaster-recovery.md")?;
    wait_copied(lab, "shop.orders")?;
    ensure!(records(lab, SOURCE, "shop.orders")? == ["first"], "the diverged topic was not copied again");
    lab.kubectl(&["delete", "okml/dr-2", "okml/back-2"]).map(drop)
}

/// One topic, then the whole link, fails over without the source and without workers, for good.
pub fn failed_over_without_source(lab: &Lab) -> Result<()> {
    let mut link = spec("lost", json!({"cluster": SOURCE}));
    apply(lab, "KafkaMirrorLink", "lost", link.clone())?;
    for topic in ["lost.a", "lost.b"] {
        lab.as_admin(SOURCE, &format!("topics create {topic}"))?;
        produce(lab, SOURCE, topic, "copied\n")?.success("produce")?;
        wait_copied(lab, topic)?;
    }
    set_state(lab, "lost", "Paused")?;
    wait_reason(lab, "lost", "Paused")?;
    produce(lab, SOURCE, "lost.a", "1\n2\n3\n")?.success("produce")?;
    wait_status(lab, "lost", "a lag of 3 records", |link| link["status"]["lagRecords"] == 3)?;
    lab.kubectl(&["delete", "kafkacluster", SOURCE, "--cascade=foreground"])?;
    wait_reason(lab, "lost", "ClusterNotFound")?;

    link["topics"]["overrides"] = json!([{"name": "lost.b", "state": "FailedOver"}]);
    apply(lab, "KafkaMirrorLink", "lost", link)?;
    wait_status(lab, "lost", "one topic to fail over", |link| {
        link["status"]["topicsByState"]["FailedOver"] == 1
    })?;
    produce(lab, TARGET, "lost.b", "after\n")?.success("produce after the topic's failover")?;
    ensure_read_only(lab, "lost.a")?;

    set_state(lab, "lost", "FailedOver")?;
    let failed_over = wait_reason(lab, "lost", "FailedOver")?;
    let message = text(ready(&failed_over), "/message");
    ensure!(message.contains("lag is 3 record") && message.contains("may still accept writes"), "{message}");
    set_state(lab, "lost", "Mirroring")?;
    wait_reason(lab, "lost", "FailedOver")?;
    lab.kubectl(&["delete", "okml/lost"])?;
    apply(lab, "KafkaMirrorLink", "lost", spec("lost", json!({"cluster": SOURCE})))?;
    wait_reason(lab, "lost", "FailedOver")?;
    produce(lab, TARGET, "lost.a", "after\n")?.success("produce after the failover")?;
    ensure!(records(lab, TARGET, "lost.a")? == ["after", "copied"], "the topic has other records");
    let events = lab.kubectl(&["events", "--for", "kafkamirrorlink/lost"])?;
    ensure!(events.contains("FailedOver"), "the events are {events}");
    Ok(())
}

/// A link to the standby for the topics and groups that start with `prefix` and a dot.
fn spec(prefix: &str, source: Value) -> Value {
    let selection = json!({"include": [format!(r"{prefix}\..*")]});
    json!({"source": source, "target": {"cluster": TARGET}, "mode": "OffsetPreserving", "topics": selection, "groups": selection})
}

fn apply(lab: &Lab, kind: &str, name: &str, spec: Value) -> Result<()> {
    lab.apply(
        &json!({"apiVersion": "ottla.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec})
            .to_string(),
    )
}

fn set_state(lab: &Lab, link: &str, state: &str) -> Result<()> {
    lab.kubectl(&[
        "patch",
        "okml",
        link,
        "--type=merge",
        "-p",
        &json!({"spec": {"state": state}}).to_string(),
    ])
    .map(drop)
}

fn follow(lab: &Lab, name: &str) -> Result<()> {
    let page = pages::all(lab)?.into_iter().find(|page| page.name == name).context("no such page")?;
    Shell::new(lab, lab.context.root())?.run(&page.script).with_context(|| describe(lab))
}

fn ready(link: &Value) -> &Value {
    let mut conditions = link["status"]["conditions"].as_array().into_iter().flatten();
    conditions.find(|condition| condition["type"] == "Ready").unwrap_or(&Value::Null)
}

fn wait_reason(lab: &Lab, link: &str, reason: &str) -> Result<Value> {
    wait_status(lab, link, reason, |link| ready(link)["reason"] == reason)
}

/// Waits until the status of the link's present spec satisfies `holds`.
fn wait_status(lab: &Lab, name: &str, what: &str, holds: impl Fn(&Value) -> bool) -> Result<Value> {
    let waited = wait::until_slowly(&format!("link {name}: {what}"), LIMIT, || {
        let link = lab.get(&format!("okml/{name}"))?;
        Ok((link["status"]["observedGeneration"] == link["metadata"]["generation"] && holds(&link))
            .then_some(link))
    });
    waited.with_context(|| describe(lab))
}

/// Waits until a cluster has neither a password nor ACLs of a link.
fn wait_revoked(lab: &Lab, cluster: &str, link: &Value) -> Result<()> {
    let uid = text(link, "/metadata/uid");
    wait::until_slowly("the link's credentials to be revoked", LIMIT, || {
        let stored = lab.as_admin(cluster, "users list")? + &lab.as_admin(cluster, "acls list")?;
        Ok((!stored.contains(uid)).then_some(()))
    })
}

fn wait_copied(lab: &Lab, topic: &str) -> Result<()> {
    let waited = wait::until_slowly(&format!("the copy of {topic}"), LIMIT, || {
        let source = records(lab, SOURCE, topic);
        let target = records(lab, TARGET, topic);
        Ok(matches!((source, target), (Ok(source), Ok(target)) if source == target).then_some(()))
    });
    waited.with_context(|| describe(lab))
}

fn ensure_read_only(lab: &Lab, topic: &str) -> Result<()> {
    let refusal = produce(lab, TARGET, topic, "refused\n")?.text();
    ensure!(refusal.contains("mirror"), "writing to the copy of {topic}: {refusal}");
    Ok(())
}

fn records(lab: &Lab, cluster: &str, topic: &str) -> Result<Vec<String>> {
    Ok(sorted(&lab.as_admin(cluster, &format!("consume {topic} --from-beginning --exit-at-end"))?))
}

fn sorted(text: &str) -> Vec<String> {
    let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
    lines.sort();
    lines
}

fn produce(lab: &Lab, cluster: &str, topic: &str, lines: &str) -> Result<Output> {
    let ottla = Ottla::in_pod(lab.kubernetes, NAMESPACE, &format!("{cluster}-nodes-0"));
    ottla.args(["produce", topic]).input(lines).output()
}

/// The links and their workers, for the message of a check that failed.
pub fn describe(lab: &Lab) -> String {
    let statuses = "jsonpath={range .items[*]}{.metadata.name}: {.status}{\"\\n\"}{end}";
    let workers = ["logs", "-l", "ottla.dev/mirror-link", "--prefix", "--tail=15"];
    let printed =
        [&["get", "okml,oku", "-A", "-o", statuses][..], &workers].map(|arguments| lab.kubectl(arguments));
    printed.into_iter().flatten().collect::<String>() + &lab.describe()
}
