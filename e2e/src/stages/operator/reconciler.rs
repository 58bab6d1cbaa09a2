//! The stage `reconciler`: `KafkaCluster` resources against a real API server and Kubernetes' own controllers, without
//! nodes. It checks what the operator creates, what it leaves alone, and leader election.

mod volumes;

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use crate::harness::clients::http;
use crate::harness::context::Context;
use crate::harness::kubernetes::operator_fixture::{CLUSTER, Fixture, NAMESPACE, Operator, POD};
use crate::harness::tally::{Checks, Tally};
use crate::harness::{process, timing};

const LIMIT: Duration = Duration::from_secs(120);
/// How long to watch an idle operator for writes.
const IDLE_TIME: Duration = Duration::from_secs(60);
/// How long a standby operator should take to lead once the lease is released.
const HANDOVER_TARGET: Duration = Duration::from_secs(3);
/// How often the operator is killed.
const KILLS: u64 = 20;
const RESIDENT_MAX: u64 = 30 << 20;
/// The path of the custom resources' API group and version.
const OTTLA_API: &str = "/apis/ottla.dev/v1alpha1";
/// All kinds of objects that the operator creates, directly or indirectly.
const KINDS: &str = "kafkacluster,secret,serviceaccount,service,poddisruptionbudget,networkpolicy,statefulset,\
                     controllerrevision,persistentvolumeclaim,pod";

/// The name of a scenario, and the scenario.
type Scenario = (&'static str, fn(&mut Lab) -> Result<()>);

const NEWER_POD_FIELD: &str = "a pod field that this Kubernetes lacks is reported, and restarts nothing";

const SCENARIOS: &[Scenario] = &[
    ("all objects exist, and the cluster owns them", objects),
    ("an idle or restarted operator writes nothing", still),
    ("a dynamic config restarts nothing", live_config),
    ("a value that the brokers reject is reported with its key, and reaches no pod", rejected_config),
    ("a feature is set to its level; a rejected level is reported in the status and the metrics", features),
    ("a restart is announced before it happens", restart),
    ("deleted or changed objects are restored", restored),
    ("a field of another field manager is left alone, and reported", conflict),
    ("an external listener is added and removed", listener),
    ("a PVC that cannot be expanded is reported with the API server's error", expansion_rejected),
    (NEWER_POD_FIELD, newer_pod_field),
    ("a failing pod is reported with its cause, and restarts with a corrected config", failing),
    ("an object of another owner is left alone, and reported", foreign),
    ("a new image is rolled out to one cluster after the other", upgrade),
    ("an operator that is killed while clusters are created and deleted converges", killed),
    ("of two operators one leads; the other takes over", leader_election),
    ("a cluster that is deleted and applied again keeps its id and PVCs", applied_again),
    ("deletionPolicy Delete deletes the PVCs with the cluster", pvcs_deleted),
    (
        "only the deletion of the KafkaCluster deletes PVCs, in each cascade mode",
        volumes::stateful_set_deleted,
    ),
    ("PVCs that a StatefulSet owns are migrated without a restart", volumes::migrated),
    ("a cluster leaves the PVCs of a cluster with the same generated names alone", volumes::name_collision),
    ("a cluster that is recreated with a renamed pool stalls and names its PVCs", volumes::renamed_pool),
    ("an expansion that has not happened can be taken back", volumes::expansion_lowered),
    ("only one voter can be evicted where combined and dedicated controllers mix", volumes::mixed_voters),
];

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let started = Instant::now();
    let mut lab = Lab { fixture: Fixture::up(context)? };
    println!("  {:5.1} s  a cluster is ready", started.elapsed().as_secs_f64());

    for (name, scenario) in SCENARIOS {
        if *name == NEWER_POD_FIELD && !lacks_newer_pod_field(&lab) {
            println!("  not run, because it needs Kubernetes 1.31: {name}");
            continue;
        }
        let started = Instant::now();
        checks.check(name, scenario(&mut lab));
        println!("  {:5.1} s  {name}", started.elapsed().as_secs_f64());
    }

    // The Kubernetes client logs the API server's response to the unknown field.
    let expected = lacks_newer_pod_field(&lab).then_some("failed with status 500");
    checks.check("nothing unexpected in the operator's log", lab.fixture.check_log(expected.as_slice()));
    Ok(checks.tally())
}

struct Lab {
    fixture: Fixture,
}

impl Lab {
    fn kubectl(&self, arguments: &[&str]) -> Result<String> {
        let all = [&["-n", NAMESPACE], arguments].concat();
        Ok(self.fixture.kubernetes().kubectl(&all)?.success(&arguments.join(" "))?.stdout)
    }

    fn find(&self, kind: &str, name: &str) -> Result<Option<Value>> {
        self.fixture.kubernetes().get(&["-n", NAMESPACE, kind, name])
    }

    fn object(&self, kind: &str, name: &str) -> Result<Value> {
        self.find(kind, name)?.with_context(|| format!("no {kind} {name}"))
    }

    /// Waits until an object satisfies `matches`.
    fn wait(&self, kind: &str, name: &str, matches: impl Fn(&Value) -> bool) -> Result<Value> {
        process::wait_for_slowly(&format!("{kind} {name}"), LIMIT, || {
            Ok(self.find(kind, name)?.filter(|one| matches(one)))
        })
    }

    fn wait_gone(&self, kind: &str, name: &str) -> Result<()> {
        let what = format!("the deletion of {kind} {name}");
        process::wait_for_slowly(&what, LIMIT, || Ok(self.find(kind, name)?.is_none().then_some(())))
    }

    /// The API server's current resource version.
    fn current_version(&self) -> Result<u64> {
        let list = self.kubectl(&["get", "--raw", &format!("/api/v1/namespaces/{NAMESPACE}/pods")])?;
        resource_version(&serde_json::from_str(&list)?)
    }

    /// Waits for the first watch event after resource version `since` that `matches`, and returns its object. Unlike
    /// polling, this cannot miss a short-lived state. `api` is the path of the resource's API group and version.
    fn wait_change(
        &self,
        api: &str,
        resource: &str,
        since: u64,
        matches: impl Fn(&Value) -> bool,
    ) -> Result<Value> {
        let watch = format!(
            "{api}/namespaces/{NAMESPACE}/{resource}?watch=1&resourceVersion={since}&timeoutSeconds=1"
        );
        process::wait_for_slowly(&format!("a change of {resource}"), LIMIT, || {
            for line in self.kubectl(&["get", "--raw", &watch])?.lines() {
                let mut event: Value = serde_json::from_str(line)?;
                ensure!(event["type"] != "ERROR", "the watch of {resource} failed: {event}");
                if matches(&event) {
                    return Ok(Some(event["object"].take()));
                }
            }
            Ok(None)
        })
    }

    /// Applies the cluster's manifest. `more` holds additional lines of its spec.
    fn apply(&self, more: &str) -> Result<()> {
        self.fixture.kubernetes().apply(&self.fixture.cluster(more))
    }

    /// The resource versions of all objects.
    fn versions(&self) -> Result<BTreeMap<String, String>> {
        let format =
            r#"jsonpath={range .items[*]}{.kind}/{.metadata.name} {.metadata.resourceVersion}{"\n"}{end}"#;
        let text = self.kubectl(&["get", KINDS, "-o", format])?;
        let pairs = text.lines().filter_map(|line| line.split_once(' '));
        Ok(pairs.map(|(name, version)| (name.to_owned(), version.to_owned())).collect())
    }

    /// Checks that no object changes for `time`.
    fn stays(&self, before: &BTreeMap<String, String>, time: Duration) -> Result<()> {
        let started = Instant::now();
        process::wait_for_slowly("time to pass", time + LIMIT, || {
            let now = self.versions()?;
            let written: Vec<&String> = now
                .iter()
                .filter(|(name, version)| before.get(*name) != Some(version))
                .map(|(name, _)| name)
                .collect();
            ensure!(written.is_empty() && now.len() == before.len(), "written: {written:?}");
            Ok((started.elapsed() >= time).then_some(()))
        })
    }

    fn pod_uid(&self) -> Result<String> {
        let uid = self.object("pod", POD)?["metadata"]["uid"].as_str().map(str::to_owned);
        uid.context("no uid")
    }

    /// Waits until the operator has replaced the pod `uid`, and marks the new pod as running.
    fn wait_restart(&self, uid: &str) -> Result<()> {
        self.wait("pod", POD, |pod| pod["metadata"]["uid"] != uid)?;
        self.fixture.start_pod()?;
        self.fixture.wait_cluster("Ready").map(drop)
    }
}

fn resource_version(object: &Value) -> Result<u64> {
    Ok(object["metadata"]["resourceVersion"].as_str().context("no resourceVersion")?.parse()?)
}

fn objects(lab: &mut Lab) -> Result<()> {
    let uid = lab.object("kafkacluster", CLUSTER)?["metadata"]["uid"].clone();
    let owned = [
        ("secret", "demo-identity"),
        ("serviceaccount", "demo"),
        ("service", "demo-pods"),
        ("service", "demo-bootstrap"),
        ("poddisruptionbudget", "demo"),
        ("networkpolicy", "demo"),
        ("statefulset", "demo-nodes"),
    ];

    for (kind, name) in owned {
        let object = lab.object(kind, name)?;
        ensure!(object["metadata"]["ownerReferences"][0]["uid"] == uid, "{kind} {name} has another owner");
        ensure!(object["metadata"]["labels"]["ottla.dev/cluster"] == CLUSTER, "{kind} {name} has no label");
    }

    let cluster = lab.object("kafkacluster", CLUSTER)?;
    let claim = lab.object("persistentvolumeclaim", "data-demo-nodes-1")?;
    let annotations = &claim["metadata"]["annotations"];
    ensure!(
        annotations["ottla.dev/cluster-id"] == cluster["status"]["clusterId"],
        "the PVC has the annotations {annotations}"
    );
    ensure!(annotations["ottla.dev/formed"] == "true", "the PVC has the annotations {annotations}");
    ensure!(cluster["status"]["nodes"] == "1/1", "{}", cluster["status"]);

    let memory = lab.fixture.operator_memory()?.resident;
    println!(
        "  the operator's RSS, with the code of a release, is {:.1} MiB",
        memory as f64 / f64::from(1 << 20)
    );
    ensure!(memory <= RESIDENT_MAX, "more than {RESIDENT_MAX} bytes");
    Ok(())
}

fn still(lab: &mut Lab) -> Result<()> {
    let before = lab.versions()?;
    lab.stays(&before, IDLE_TIME)?;
    lab.fixture.stop_operator()?;
    let lease = lab.object("lease", "ottla-operator")?;
    lab.fixture.start_operator()?;
    ensure!(lease["spec"]["holderIdentity"].is_null(), "the operator did not release its lease: {lease}");
    wait_for_reconciliations(&lab.fixture, 1)?;
    lab.stays(&before, Duration::ZERO)
}

/// Waits until the operator has reconciled clusters `count` times.
fn wait_for_reconciliations(fixture: &Fixture, count: u64) -> Result<()> {
    let name = r#"ottla_operator_reconciles_total{kind="KafkaCluster",result="success"}"#;
    process::wait_for("the operator to reconcile the cluster", LIMIT, || {
        let reconciliations = metric(fixture.operator_http()?, name)?;
        Ok((reconciliations >= count as f64).then_some(()))
    })
}

/// A metric's value, or 0 if it is missing.
fn metric(address: std::net::SocketAddr, name: &str) -> Result<f64> {
    // It may not listen yet.
    let Ok(text) = http::get(address, "/metrics") else { return Ok(0.0) };
    let value = text.lines().find_map(|line| line.strip_prefix(name)?.trim().parse().ok());
    Ok(value.unwrap_or(0.0))
}

fn live_config(lab: &mut Lab) -> Result<()> {
    let uid = lab.pod_uid()?;
    lab.apply("  config: {log.retention.ms: 3600000}")?;
    lab.fixture.wait_cluster("Ready")?;

    let live = lab.fixture.broker_default("log.retention.ms")?;
    ensure!(live.as_deref() == Some("3600000"), "the brokers' default is {live:?}");
    ensure!(lab.pod_uid()? == uid, "the pod was restarted");

    lab.apply("")?;
    lab.fixture.wait_cluster("Ready")?;
    let live = lab.fixture.broker_default("log.retention.ms")?;
    ensure!(live.is_none(), "the brokers' default is still {live:?}");

    // The second event with the same reason must not repeat the message of the first.
    let events = lab.kubectl(&["get", "events", "-o", "jsonpath={.items[*].message}"])?;
    for value in ["3600000", "the value that the brokers started with"] {
        ensure!(events.contains(&format!("config log.retention.ms becomes {value}")), "events: {events}");
    }
    Ok(())
}

fn rejected_config(lab: &mut Lab) -> Result<()> {
    let before = lab.object("statefulset", "demo-nodes")?["spec"].clone();
    // More invalid keys than one reconciliation has rounds. The deletion policy must take effect regardless.
    lab.apply(
        "  deletionPolicy: Delete\n  config: {log.retention.ms: soon, log.retention.bytes: x, log.segment.bytes: x, \
         log.roll.ms: x, log.flush.interval.ms: x, log.flush.interval.messages: x, message.max.bytes: x, \
         log.index.interval.bytes: x, log.index.size.max.bytes: x, min.insync.replicas: x}",
    )?;

    let (reason, message) = lab.fixture.wait_cluster("Stalled")?;
    ensure!(reason == "InvalidConfiguration", "{reason}: {message}");
    ensure!(message.matches("spec.config.").count() == 10, "{message}");
    ensure!(message.contains("spec.config.log.retention.ms: "), "{message}");

    let now = lab.object("statefulset", "demo-nodes")?["spec"].clone();
    ensure!(now["template"] == before["template"], "the invalid config reached the pod template");
    let owner = &lab.object("persistentvolumeclaim", "data-demo-nodes-1")?["metadata"]["ownerReferences"][0];
    ensure!(owner["kind"] == "KafkaCluster", "the PVC would outlive the cluster");

    lab.apply("")?;
    lab.fixture.wait_cluster("Ready")?;
    ensure!(lab.object("statefulset", "demo-nodes")?["spec"] == before, "the StatefulSet was not restored");
    Ok(())
}

fn features(lab: &mut Lab) -> Result<()> {
    const ELR: &str = "eligible.leader.replicas.version";
    let for_cluster = |name: &str, more: &str| {
        let labels = format!(r#"cluster_namespace="{NAMESPACE}",cluster="{CLUSTER}"{more}"#);
        metric(lab.fixture.operator_http()?, &format!("ottla_operator_{name}_timestamp_seconds{{{labels}}}"))
    };
    let blocked_since = || for_cluster("blocked_since", r#",condition="FeaturesReady""#);
    lab.apply("  features: {metadata.version: 29}")?;

    let (reason, message) = lab.fixture.wait_cluster("Stalled")?;
    ensure!(reason == "FeatureRefused" && message.contains("could lose metadata"), "{reason}: {message}");
    let days = (for_cluster("certificate_expiration", "")? - blocked_since()?) / 86_400.0;
    ensure!((364.0..366.0).contains(&days), "certificates expire {days} days after it was refused");

    for level in [0, 1] {
        lab.apply(&format!("  features: {{{ELR}: {level}}}"))?;
        lab.fixture.wait_cluster("Ready")?;
        // Without a level in the spec, the status shows the broker's level.
        lab.apply("")?;
        lab.fixture.wait_cluster("Ready")?;
        lab.wait("kafkacluster", CLUSTER, |cluster| cluster["status"]["features"][ELR]["level"] == level)?;
    }

    ensure!(blocked_since()? == 0.0, "the metric still reports the blocked condition");
    Ok(())
}

fn restart(lab: &mut Lab) -> Result<()> {
    let uid = lab.pod_uid()?;
    let since = lab.current_version()?;
    lab.apply("  config: {auto.create.topics.enable: \"false\"}")?;
    let announced = lab.wait_change(OTTLA_API, "kafkaclusters", since, |event| {
        !event["object"]["status"]["plan"]["restarts"][0].is_null()
    })?;
    let deleted = lab.wait_change("/api/v1", "pods", since, |event| {
        let metadata = &event["object"]["metadata"];
        metadata["uid"] == uid && (event["type"] == "DELETED" || !metadata["deletionTimestamp"].is_null())
    })?;
    let restart = &announced["status"]["plan"]["restarts"][0];
    // Both are revisions of the same etcd.
    let is_announced = resource_version(&announced)? < resource_version(&deleted)?;
    ensure!(is_announced, "the pod was deleted before the status announced its restart");
    ensure!(restart["pod"] == POD, "{restart}");
    ensure!(restart["reasons"][0] == "config auto.create.topics.enable", "{restart}");
    lab.wait_restart(&uid)?;
    let events = lab.kubectl(&["get", "events", "-o", "jsonpath={.items[*].reason}"])?;
    ensure!(events.contains("Restarting") && events.contains("PodRestarts"), "events: {events}");
    ensure!(lab.object("kafkacluster", CLUSTER)?["status"]["plan"].is_null(), "there is still a plan");

    // A user can request a restart with an annotation.
    let uid = lab.pod_uid()?;
    lab.kubectl(&["annotate", "kafkacluster", CLUSTER, "ottla.dev/restart=now"])?;
    lab.wait_restart(&uid)
}

fn restored(lab: &mut Lab) -> Result<()> {
    let uid = lab.object("service", "demo-bootstrap")?["metadata"]["uid"].clone();
    lab.kubectl(&["delete", "service", "demo-bootstrap"])?;
    lab.wait("service", "demo-bootstrap", |service| service["metadata"]["uid"] != uid)?;
    lab.kubectl(&["label", "networkpolicy", "demo", "ottla.dev/cluster-"])?;
    lab.wait("networkpolicy", "demo", |policy| policy["metadata"]["labels"]["ottla.dev/cluster"] == CLUSTER)?;
    lab.fixture.wait_cluster("Ready").map(drop)
}

fn conflict(lab: &mut Lab) -> Result<()> {
    let patch = |port: u8| format!(r#"{{"spec":{{"maxUnavailable":{port}}}}}"#);
    lab.kubectl(&[
        "patch",
        "poddisruptionbudget",
        "demo",
        "--field-manager=somebody",
        "--type=merge",
        "-p",
        &patch(0),
    ])?;

    let (reason, message) = lab.fixture.wait_cluster("Stalled")?;
    ensure!(reason == "FieldConflict", "{reason}: {message}");
    ensure!(message.contains("somebody") && message.contains("maxUnavailable"), "{message}");
    ensure!(
        lab.object("poddisruptionbudget", "demo")?["spec"]["maxUnavailable"] == 0,
        "the operator overwrote the field"
    );

    lab.kubectl(&[
        "patch",
        "poddisruptionbudget",
        "demo",
        "--field-manager=somebody",
        "--type=merge",
        "-p",
        &patch(1),
    ])?;
    lab.fixture.wait_cluster("Ready").map(drop)
}

fn listener(lab: &mut Lab) -> Result<()> {
    let uid = lab.pod_uid()?;
    let listeners = "  - {name: external, port: 9094, type: nodeport}";
    lab.apply(listeners)?;
    lab.wait_restart(&uid)?;
    let port = lab.object("service", "demo-external-1")?["spec"]["ports"][0]["nodePort"].clone();
    let pod = lab.object("pod", POD)?;
    let placement = pod["metadata"]["annotations"]["ottla.dev/placement"].as_str().unwrap_or_default();
    ensure!(placement.contains(&format!(r#""nodePorts":{{"1":{port}}}"#)), "no port {port} in {placement}");
    let cluster = lab.object("kafkacluster", CLUSTER)?;
    let bootstrap = lab.object("service", "demo-external-bootstrap")?["spec"]["ports"][0]["nodePort"].clone();
    let announced = &cluster["status"]["listeners"][1]["bootstrap"];
    ensure!(*announced == format!("127.0.0.1:{bootstrap}"), "the status advertises {announced}");

    let uid = lab.pod_uid()?;
    lab.apply("")?;
    lab.wait_gone("service", "demo-external-1")?;
    lab.wait_restart(&uid)
}

fn expansion_rejected(lab: &mut Lab) -> Result<()> {
    let manifest = lab.fixture.cluster("").replace("size: 1Gi", "size: 2Gi");
    lab.fixture.kubernetes().apply(&manifest)?;
    // An unbound PVC cannot be expanded. The API server rejects the change, and the status passes its error on.
    let (reason, message) = lab.fixture.wait_cluster("Stalled")?;
    ensure!(reason == "Refused" && message.contains("data-demo-nodes-1"), "{reason}: {message}");

    lab.kubectl(&["delete", "kafkacluster", CLUSTER])?;
    lab.kubectl(&["delete", "persistentvolumeclaim", "--all", "--wait=false"])?;
    lab.wait_gone("pod", POD)?;
    lab.wait_gone("persistentvolumeclaim", "data-demo-nodes-1")?;
    lab.apply("")?;
    lab.fixture.start_pod()?;
    lab.fixture.wait_cluster("Ready").map(drop)
}

/// Pods have `seLinuxChangePolicy` since Kubernetes 1.32.
fn lacks_newer_pod_field(lab: &Lab) -> bool {
    lab.fixture.kubernetes().version().minor < 32
}

fn newer_pod_field(lab: &mut Lab) -> Result<()> {
    const ADD: &str = r#"[{"op": "add", "path": "/spec/pools/0/template",
        "value": {"spec": {"securityContext": {"seLinuxChangePolicy": "Recursive"}}}}]"#;
    const REMOVE: &str = r#"[{"op": "remove", "path": "/spec/pools/0/template"}]"#;

    let uid = lab.pod_uid()?;
    lab.kubectl(&["patch", "kafkacluster", CLUSTER, "--type=json", "-p", ADD])?;
    let stalled = lab.fixture.wait_cluster("Stalled");
    lab.kubectl(&["patch", "kafkacluster", CLUSTER, "--type=json", "-p", REMOVE])?;

    let (reason, message) = stalled?;
    ensure!(reason == "Refused" && message.contains("seLinuxChangePolicy"), "{reason}: {message}");
    lab.fixture.wait_cluster("Ready")?;
    ensure!(lab.pod_uid()? == uid, "the pod was restarted");
    Ok(())
}

fn failing(lab: &mut Lab) -> Result<()> {
    let waiting = |state: Value| {
        serde_json::json!({"conditions": null, "initContainerStatuses": [{
            "name": "agent", "image": "ottla:1", "imageID": "", "ready": false, "restartCount": 3, "state": state,
            "lastState": {"terminated": {"exitCode": 12, "message": "the volume is that of node 3"}},
        }]})
    };
    let back_off = serde_json::json!({"waiting": {"reason": "CrashLoopBackOff", "message": "back-off"}});
    lab.fixture.set_pod_status(&waiting(back_off))?;
    let (reason, message) = lab.fixture.wait_cluster("Stalled")?;
    ensure!(
        reason == "CrashLoopBackOff" && message.contains("the volume is that of node 3"),
        "{reason}: {message}"
    );

    // A changed configuration restarts the failing pod.
    let uid = lab.pod_uid()?;
    lab.apply("  config: {auto.create.topics.enable: \"false\"}")?;
    lab.wait_restart(&uid)?;
    let uid = lab.pod_uid()?;
    lab.apply("")?;
    lab.wait_restart(&uid)
}

fn foreign(lab: &mut Lab) -> Result<()> {
    lab.kubectl(&["create", "service", "clusterip", "other-bootstrap", "--tcp=80"])?;
    let before = lab.object("service", "other-bootstrap")?["metadata"]["resourceVersion"].clone();
    let manifest = lab.fixture.cluster("").replace("name: demo", "name: other");
    lab.fixture.kubernetes().apply(&manifest)?;

    let other = lab.wait("kafkacluster", "other", |cluster| {
        cluster["status"]["conditions"]
            .as_array()
            .is_some_and(|all| all.iter().any(|one| one["type"] == "Stalled"))
    })?;
    let message = other["status"]["conditions"][0]["message"].as_str().unwrap_or_default();
    ensure!(message.contains("Service other-bootstrap already exists"), "{message}");

    let after = lab.object("service", "other-bootstrap")?["metadata"]["resourceVersion"].clone();
    ensure!(before == after, "the operator changed the Service");

    // The conflict can be resolved without touching the cluster.
    lab.kubectl(&["delete", "service", "other-bootstrap"])?;
    lab.wait("service", "other-bootstrap", |service| {
        service["metadata"]["labels"]["ottla.dev/cluster"] == "other"
    })?;
    lab.kubectl(&["delete", "kafkacluster", "other"])?;
    lab.wait_gone("service", "other-bootstrap")
}

fn upgrade(lab: &mut Lab) -> Result<()> {
    const CLUSTERS: [&str; 2] = [CLUSTER, "other"];
    let pod = |index: usize| POD.replace(CLUSTER, CLUSTERS[index]);
    let uid =
        |lab: &Lab, index| Ok::<_, anyhow::Error>(lab.object("pod", &pod(index))?["metadata"]["uid"].clone());
    let reason = |cluster: &Value| cluster["status"]["conditions"][0]["reason"].clone();
    lab.fixture.kubernetes().apply(&lab.fixture.cluster("").replace("name: demo", "name: other"))?;
    lab.fixture.start_pod_of("other")?;
    lab.wait("kafkacluster", "other", |cluster| reason(cluster) == "Ready")?;
    let before = [uid(lab, 0)?, uid(lab, 1)?];

    lab.fixture.upgrade_operator("ottla:2")?;
    let waiting = process::wait_for_slowly("a cluster that waits for the other", LIMIT, || {
        let clusters = [lab.object("kafkacluster", CLUSTERS[0])?, lab.object("kafkacluster", CLUSTERS[1])?];
        Ok(clusters.iter().position(|cluster| reason(cluster) == "WaitingForUpgrade"))
    })?;
    let first = 1 - waiting;
    lab.wait("pod", &pod(first), |pod| pod["metadata"]["uid"] != before[first])?;
    // A restarted operator knows which cluster is next.
    let since = lab.current_version()?;
    lab.fixture.upgrade_operator("ottla:2")?;
    lab.wait_change(OTTLA_API, "kafkaclusters", since, |event| {
        event["object"]["metadata"]["name"] == CLUSTERS[waiting] && reason(&event["object"]) == "Restarting"
    })?;
    lab.wait("kafkacluster", CLUSTERS[waiting], |cluster| reason(cluster) == "WaitingForUpgrade")?;
    ensure!(uid(lab, waiting)? == before[waiting], "both restart at once");
    lab.fixture.start_pod_of(CLUSTERS[first])?;
    lab.wait("pod", &pod(waiting), |pod| pod["metadata"]["uid"] != before[waiting])?;
    lab.fixture.start_pod_of(CLUSTERS[waiting])?;
    for cluster in CLUSTERS {
        lab.wait("kafkacluster", cluster, |cluster| reason(cluster) == "Ready")?;
    }
    lab.kubectl(&["delete", "kafkacluster", "other"])?;
    lab.wait_gone("pod", "other-nodes-1")
}

/// Kills the operator later in each round, while the cluster is deleted and created again.
fn killed(lab: &mut Lab) -> Result<()> {
    for round in 0..KILLS {
        let deletion = lab.kubectl(&["delete", "kafkacluster", CLUSTER]);
        deletion.and_then(|_| lab.apply(""))?;
        let started = Instant::now();
        let moment = Duration::from_millis(round * 15);
        process::wait_for("a moment", LIMIT, || Ok((started.elapsed() >= moment).then_some(())))?;
        lab.fixture.kill_operator()?;
        lab.fixture.start_operator()?;
    }

    let uid = lab.object("kafkacluster", CLUSTER)?["metadata"]["uid"].clone();
    lab.wait("statefulset", "demo-nodes", |set| set["metadata"]["ownerReferences"][0]["uid"] == uid)?;
    lab.wait("pod", POD, |pod| pod["metadata"]["deletionTimestamp"].is_null())?;
    lab.fixture.start_pod()?;
    lab.fixture.wait_cluster("Ready")?;
    objects(lab)
}

fn leader_election(lab: &mut Lab) -> Result<()> {
    let leads = |operator: &Operator| metric(operator.http_address(), "ottla_operator_leading");
    let second = lab.fixture.another_operator("operator-1")?;
    process::wait_for("the second operator", LIMIT, || {
        Ok(http::get(second.http_address(), "/readyz").is_ok().then_some(()))
    })?;
    ensure!(leads(&second)? == 0.0, "both lead");
    lab.fixture.stop_operator()?;
    let started = Instant::now();
    process::wait_for("the second operator to lead", LIMIT, || Ok((leads(&second)? == 1.0).then_some(())))?;
    timing::record("operator: leader handover after SIGTERM", started.elapsed(), HANDOVER_TARGET);
    let is_released = !std::fs::read_to_string(lab.fixture.log())?.contains("lease has expired");
    ensure!(is_released, "the first operator did not release its lease; the second waited for it to expire");

    // The leader is killed without releasing its lease, so the other operator waits until it expires.
    lab.fixture.start_operator()?;
    second.kill()?;
    let started = Instant::now();
    let first = lab.fixture.operator_http()?;
    process::wait_for("the first operator to lead again", LIMIT, || {
        Ok((metric(first, "ottla_operator_leading")? == 1.0).then_some(()))
    })?;
    println!("  the first leads {:.1} s after the second was killed", started.elapsed().as_secs_f64());
    lab.kubectl(&["delete", "service", "demo-bootstrap"])?;
    lab.wait("service", "demo-bootstrap", |_| true).map(drop)
}

fn applied_again(lab: &mut Lab) -> Result<()> {
    let id = lab.object("kafkacluster", CLUSTER)?["status"]["clusterId"].clone();
    let claim = lab.object("persistentvolumeclaim", "data-demo-nodes-1")?["metadata"]["uid"].clone();
    lab.kubectl(&["delete", "kafkacluster", CLUSTER])?;

    // At once, while Kubernetes still deletes what the first one owned.
    lab.apply("")?;
    lab.wait("secret", "demo-identity", |secret| secret["metadata"]["deletionTimestamp"].is_null())?;

    let uid = lab.object("kafkacluster", CLUSTER)?["metadata"]["uid"].clone();
    lab.wait("statefulset", "demo-nodes", |set| set["metadata"]["ownerReferences"][0]["uid"] == uid)?;
    lab.wait("pod", POD, |pod| {
        let placement = pod["metadata"]["annotations"]["ottla.dev/placement"].as_str().unwrap_or_default();
        placement.contains(r#""formedNodes":[1]"#) && pod["metadata"]["deletionTimestamp"].is_null()
    })?;
    lab.fixture.start_pod()?;
    lab.fixture.wait_cluster("Ready")?;
    ensure!(lab.object("kafkacluster", CLUSTER)?["status"]["clusterId"] == id, "the cluster id changed");

    let now = lab.object("persistentvolumeclaim", "data-demo-nodes-1")?["metadata"]["uid"].clone();
    ensure!(now == claim, "the PVC was replaced");
    Ok(())
}

fn pvcs_deleted(lab: &mut Lab) -> Result<()> {
    const CLAIM: &str = "data-demo-nodes-1";
    let is_owned = |claim: &Value| !claim["metadata"]["ownerReferences"][0].is_null();
    lab.apply("  deletionPolicy: Delete")?;
    lab.fixture.wait_cluster("Ready")?;
    let id = lab.object("kafkacluster", CLUSTER)?["status"]["clusterId"].clone();
    let claim = lab.wait("persistentvolumeclaim", CLAIM, is_owned)?["metadata"]["uid"].clone();
    lab.kubectl(&["delete", "kafkacluster", CLUSTER])?;
    // At once, while Kubernetes is still deleting the first cluster's PVC.
    lab.apply("  deletionPolicy: Delete")?;
    lab.wait("pod", POD, |pod| {
        let placement = pod["metadata"]["annotations"]["ottla.dev/placement"].as_str().unwrap_or_default();
        placement.contains(r#""formedNodes":[]"#) && pod["metadata"]["deletionTimestamp"].is_null()
    })?;
    lab.fixture.start_pod()?;
    lab.fixture.wait_cluster("Ready")?;
    let cluster = lab.object("kafkacluster", CLUSTER)?;
    ensure!(cluster["status"]["clusterId"] != id, "the new cluster has the id of the deleted one");
    let now = lab.wait("persistentvolumeclaim", CLAIM, is_owned)?["metadata"]["uid"].clone();
    ensure!(now != claim, "the new cluster has the PVC of the deleted one");

    lab.kubectl(&["delete", "kafkacluster", CLUSTER])?;
    lab.wait_gone("persistentvolumeclaim", CLAIM)?;
    for (kind, name) in
        [("secret", "demo-identity"), ("statefulset", "demo-nodes"), ("networkpolicy", "demo")]
    {
        lab.wait_gone(kind, name)?;
    }
    process::wait_for("metrics without the cluster", LIMIT, || {
        let states = ["ready", "reconciling", "stalled"];
        let mut counts = states.iter().map(|state| {
            metric(lab.fixture.operator_http()?, &format!(r#"ottla_operator_clusters{{state="{state}"}}"#))
        });
        counts.try_fold(0.0, |sum, count| Ok(sum + count?)).map(|sum| (sum == 0.0).then_some(()))
    })
}
