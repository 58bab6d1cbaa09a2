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
use crate::harness::{timing, wait};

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
type Scenario = (&'static str, fn(&mut ReconciledCluster) -> Result<()>);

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
    let mut reconciled = ReconciledCluster { fixture: Fixture::up(context)? };
    println!("  {:5.1} s  a cluster is ready", started.elapsed().as_secs_f64());

    for (name, scenario) in SCENARIOS {
        if *name == NEWER_POD_FIELD && !lacks_newer_pod_field(&reconciled) {
            println!("  not run, because it needs Kubernetes 1.31: {name}");
            continue;
        }
        let started = Instant::now();
        checks.check(name, scenario(&mut reconciled));
        println!("  {:5.1} s  {name}", started.elapsed().as_secs_f64());
    }

    // The Kubernetes client logs the API server's response to the unknown field.
    let expected = lacks_newer_pod_field(&reconciled).then_some("failed with status 500");
    checks
        .check("nothing unexpected in the operator's log", reconciled.fixture.check_log(expected.as_slice()));
    Ok(checks.tally())
}

/// The operator's cluster, and the objects that the operator writes for it.
struct ReconciledCluster {
    fixture: Fixture,
}

impl ReconciledCluster {
    fn find(&self, kind: &str, name: &str) -> Result<Option<Value>> {
        self.fixture.kubernetes().get(&["-n", NAMESPACE, kind, name])
    }

    fn object(&self, kind: &str, name: &str) -> Result<Value> {
        self.find(kind, name)?.with_context(|| format!("no {kind} {name}"))
    }

    /// Waits until an object satisfies `matches`.
    fn wait(&self, kind: &str, name: &str, matches: impl Fn(&Value) -> bool) -> Result<Value> {
        let object = ["-n", NAMESPACE, kind, name];
        self.fixture.kubernetes().wait_for_object(&format!("{kind} {name}"), LIMIT, &object, matches)
    }

    fn wait_gone(&self, kind: &str, name: &str) -> Result<()> {
        let what = format!("the deletion of {kind} {name}");
        wait::until_slowly(&what, LIMIT, || Ok(self.find(kind, name)?.is_none().then_some(())))
    }

    /// The API server's current resource version.
    fn current_version(&self) -> Result<u64> {
        let list =
            self.fixture.kubectl(&["get", "--raw", &format!("/api/v1/namespaces/{NAMESPACE}/pods")])?;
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
        wait::until_slowly(&format!("a change of {resource}"), LIMIT, || {
            for line in self.fixture.kubectl(&["get", "--raw", &watch])?.lines() {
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
        let text = self.fixture.kubectl(&["get", KINDS, "-o", format])?;
        let pairs = text.lines().filter_map(|line| line.split_once(' '));
        Ok(pairs.map(|(name, version)| (name.to_owned(), version.to_owned())).collect())
    }

    /// Checks that no object changes for `time`.
    fn stays(&self, before: &BTreeMap<String, String>, time: Duration) -> Result<()> {
        let started = Instant::now();
        wait::until_slowly("time to pass", time + LIMIT, || {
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

fn objects(reconciled: &mut ReconciledCluster) -> Result<()> {
    let uid = reconciled.object("kafkacluster", CLUSTER)?["metadata"]["uid"].clone();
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
        let object = reconciled.object(kind, name)?;
        ensure!(object["metadata"]["ownerReferences"][0]["uid"] == uid, "{kind} {name} has another owner");
        ensure!(object["metadata"]["labels"]["ottla.dev/cluster"] == CLUSTER, "{kind} {name} has no label");
    }

    let cluster = reconciled.object("kafkacluster", CLUSTER)?;
    let claim = reconciled.object("persistentvolumeclaim", "data-demo-nodes-1")?;
    let annotations = &claim["metadata"]["annotations"];
    ensure!(
        annotations["ottla.dev/cluster-id"] == cluster["status"]["clusterId"],
        "the PVC has the annotations {annotations}"
    );
    ensure!(annotations["ottla.dev/formed"] == "true", "the PVC has the annotations {annotations}");
    ensure!(cluster["status"]["nodes"] == "1/1", "{}", cluster["status"]);

    let memory = reconciled.fixture.operator_memory()?;
    println!(
        "  the operator's RSS, with the code of a release, is {:.1} MiB",
        memory as f64 / f64::from(1 << 20)
    );
    ensure!(memory <= RESIDENT_MAX, "more than {RESIDENT_MAX} bytes");
    Ok(())
}

fn still(reconciled: &mut ReconciledCluster) -> Result<()> {
    let before = reconciled.versions()?;
    reconciled.stays(&before, IDLE_TIME)?;
    reconciled.fixture.stop_operator()?;
    let lease = reconciled.object("lease", "ottla-operator")?;
    reconciled.fixture.start_operator()?;
    ensure!(lease["spec"]["holderIdentity"].is_null(), "the operator did not release its lease: {lease}");
    wait_for_reconciliations(&reconciled.fixture, 1)?;
    reconciled.stays(&before, Duration::ZERO)
}

/// Waits until the operator has reconciled clusters `count` times.
fn wait_for_reconciliations(fixture: &Fixture, count: u64) -> Result<()> {
    let name = r#"ottla_operator_reconciles_total{kind="KafkaCluster",result="success"}"#;
    wait::until("the operator to reconcile the cluster", LIMIT, || {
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

fn live_config(reconciled: &mut ReconciledCluster) -> Result<()> {
    let uid = reconciled.pod_uid()?;
    reconciled.apply("  config: {log.retention.ms: 3600000}")?;
    reconciled.fixture.wait_cluster("Ready")?;

    let live = reconciled.fixture.broker_default("log.retention.ms")?;
    ensure!(live.as_deref() == Some("3600000"), "the brokers' default is {live:?}");
    ensure!(reconciled.pod_uid()? == uid, "the pod was restarted");

    reconciled.apply("")?;
    reconciled.fixture.wait_cluster("Ready")?;
    let live = reconciled.fixture.broker_default("log.retention.ms")?;
    ensure!(live.is_none(), "the brokers' default is still {live:?}");

    // The second event with the same reason must not repeat the message of the first.
    let events = reconciled.fixture.kubectl(&["get", "events", "-o", "jsonpath={.items[*].message}"])?;
    for value in ["3600000", "the value that the brokers started with"] {
        ensure!(events.contains(&format!("config log.retention.ms becomes {value}")), "events: {events}");
    }
    Ok(())
}

fn rejected_config(reconciled: &mut ReconciledCluster) -> Result<()> {
    let before = reconciled.object("statefulset", "demo-nodes")?["spec"].clone();
    // More invalid keys than one reconciliation has rounds. The deletion policy must take effect regardless.
    reconciled.apply(
        "  deletionPolicy: Delete\n  config: {log.retention.ms: soon, log.retention.bytes: x, log.segment.bytes: x, \
         log.roll.ms: x, log.flush.interval.ms: x, log.flush.interval.messages: x, message.max.bytes: x, \
         log.index.interval.bytes: x, log.index.size.max.bytes: x, min.insync.replicas: x}",
    )?;

    let (reason, message) = reconciled.fixture.wait_cluster("Stalled")?;
    ensure!(reason == "InvalidConfiguration", "{reason}: {message}");
    ensure!(message.matches("spec.config.").count() == 10, "{message}");
    ensure!(message.contains("spec.config.log.retention.ms: "), "{message}");

    let now = reconciled.object("statefulset", "demo-nodes")?["spec"].clone();
    ensure!(now["template"] == before["template"], "the invalid config reached the pod template");
    let owner =
        &reconciled.object("persistentvolumeclaim", "data-demo-nodes-1")?["metadata"]["ownerReferences"][0];
    ensure!(owner["kind"] == "KafkaCluster", "the PVC would outlive the cluster");

    reconciled.apply("")?;
    reconciled.fixture.wait_cluster("Ready")?;
    ensure!(
        reconciled.object("statefulset", "demo-nodes")?["spec"] == before,
        "the StatefulSet was not restored"
    );
    Ok(())
}

fn features(reconciled: &mut ReconciledCluster) -> Result<()> {
    const ELR: &str = "eligible.leader.replicas.version";
    let for_cluster = |name: &str, more: &str| {
        let labels = format!(r#"cluster_namespace="{NAMESPACE}",cluster="{CLUSTER}"{more}"#);
        metric(
            reconciled.fixture.operator_http()?,
            &format!("ottla_operator_{name}_timestamp_seconds{{{labels}}}"),
        )
    };
    let blocked_since = || for_cluster("blocked_since", r#",condition="FeaturesReady""#);
    reconciled.apply("  features: {metadata.version: 29}")?;

    let (reason, message) = reconciled.fixture.wait_cluster("Stalled")?;
    ensure!(reason == "FeatureRefused" && message.contains("could lose metadata"), "{reason}: {message}");
    let days = (for_cluster("certificate_expiration", "")? - blocked_since()?) / 86_400.0;
    ensure!((364.0..366.0).contains(&days), "certificates expire {days} days after it was refused");

    for level in [0, 1] {
        reconciled.apply(&format!("  features: {{{ELR}: {level}}}"))?;
        reconciled.fixture.wait_cluster("Ready")?;
        // Without a level in the spec, the status shows the broker's level.
        reconciled.apply("")?;
        reconciled.fixture.wait_cluster("Ready")?;
        reconciled
            .wait("kafkacluster", CLUSTER, |cluster| cluster["status"]["features"][ELR]["level"] == level)?;
    }

    ensure!(blocked_since()? == 0.0, "the metric still reports the blocked condition");
    Ok(())
}

fn restart(reconciled: &mut ReconciledCluster) -> Result<()> {
    let uid = reconciled.pod_uid()?;
    let since = reconciled.current_version()?;
    reconciled.apply("  config: {auto.create.topics.enable: \"false\"}")?;
    let announced = reconciled.wait_change(OTTLA_API, "kafkaclusters", since, |event| {
        !event["object"]["status"]["plan"]["restarts"][0].is_null()
    })?;
    let deleted = reconciled.wait_change("/api/v1", "pods", since, |event| {
        let metadata = &event["object"]["metadata"];
        metadata["uid"] == uid && (event["type"] == "DELETED" || !metadata["deletionTimestamp"].is_null())
    })?;
    let restart = &announced["status"]["plan"]["restarts"][0];
    // Both are revisions of the same etcd.
    let is_announced = resource_version(&announced)? < resource_version(&deleted)?;
    ensure!(is_announced, "the pod was deleted before the status announced its restart");
    ensure!(restart["pod"] == POD, "{restart}");
    ensure!(restart["reasons"][0] == "config auto.create.topics.enable", "{restart}");
    reconciled.wait_restart(&uid)?;
    let events = reconciled.fixture.kubectl(&["get", "events", "-o", "jsonpath={.items[*].reason}"])?;
    ensure!(events.contains("Restarting") && events.contains("PodRestarts"), "events: {events}");
    ensure!(reconciled.object("kafkacluster", CLUSTER)?["status"]["plan"].is_null(), "there is still a plan");

    // A user can request a restart with an annotation.
    let uid = reconciled.pod_uid()?;
    reconciled.fixture.kubectl(&["annotate", "kafkacluster", CLUSTER, "ottla.dev/restart=now"])?;
    reconciled.wait_restart(&uid)
}

fn restored(reconciled: &mut ReconciledCluster) -> Result<()> {
    let uid = reconciled.object("service", "demo-bootstrap")?["metadata"]["uid"].clone();
    reconciled.fixture.kubectl(&["delete", "service", "demo-bootstrap"])?;
    reconciled.wait("service", "demo-bootstrap", |service| service["metadata"]["uid"] != uid)?;
    reconciled.fixture.kubectl(&["label", "networkpolicy", "demo", "ottla.dev/cluster-"])?;
    reconciled.wait("networkpolicy", "demo", |policy| {
        policy["metadata"]["labels"]["ottla.dev/cluster"] == CLUSTER
    })?;
    reconciled.fixture.wait_cluster("Ready").map(drop)
}

fn conflict(reconciled: &mut ReconciledCluster) -> Result<()> {
    let patch = |port: u8| format!(r#"{{"spec":{{"maxUnavailable":{port}}}}}"#);
    reconciled.fixture.kubectl(&[
        "patch",
        "poddisruptionbudget",
        "demo",
        "--field-manager=somebody",
        "--type=merge",
        "-p",
        &patch(0),
    ])?;

    let (reason, message) = reconciled.fixture.wait_cluster("Stalled")?;
    ensure!(reason == "FieldConflict", "{reason}: {message}");
    ensure!(message.contains("somebody") && message.contains("maxUnavailable"), "{message}");
    ensure!(
        reconciled.object("poddisruptionbudget", "demo")?["spec"]["maxUnavailable"] == 0,
        "the operator overwrote the field"
    );

    reconciled.fixture.kubectl(&[
        "patch",
        "poddisruptionbudget",
        "demo",
        "--field-manager=somebody",
        "--type=merge",
        "-p",
        &patch(1),
    ])?;
    reconciled.fixture.wait_cluster("Ready").map(drop)
}

fn listener(reconciled: &mut ReconciledCluster) -> Result<()> {
    let uid = reconciled.pod_uid()?;
    let listeners = "  - {name: external, port: 9094, type: nodeport, allowAnonymous: true}";
    reconciled.apply(listeners)?;
    reconciled.wait_restart(&uid)?;
    let port = reconciled.object("service", "demo-external-1")?["spec"]["ports"][0]["nodePort"].clone();
    let pod = reconciled.object("pod", POD)?;
    let placement = pod["metadata"]["annotations"]["ottla.dev/placement"].as_str().unwrap_or_default();
    ensure!(placement.contains(&format!(r#""nodePorts":{{"1":{port}}}"#)), "no port {port} in {placement}");
    let cluster = reconciled.object("kafkacluster", CLUSTER)?;
    let bootstrap =
        reconciled.object("service", "demo-external-bootstrap")?["spec"]["ports"][0]["nodePort"].clone();
    let announced = &cluster["status"]["listeners"][1]["bootstrap"];
    ensure!(*announced == format!("127.0.0.1:{bootstrap}"), "the status advertises {announced}");

    let uid = reconciled.pod_uid()?;
    reconciled.apply("")?;
    reconciled.wait_gone("service", "demo-external-1")?;
    reconciled.wait_restart(&uid)
}

fn expansion_rejected(reconciled: &mut ReconciledCluster) -> Result<()> {
    let manifest = reconciled.fixture.cluster("").replace("size: 1Gi", "size: 2Gi");
    reconciled.fixture.kubernetes().apply(&manifest)?;
    // An unbound PVC cannot be expanded. The API server rejects the change, and the status passes its error on.
    let (reason, message) = reconciled.fixture.wait_cluster("Stalled")?;
    ensure!(reason == "Refused" && message.contains("data-demo-nodes-1"), "{reason}: {message}");

    reconciled.fixture.kubectl(&["delete", "kafkacluster", CLUSTER])?;
    reconciled.fixture.kubectl(&["delete", "persistentvolumeclaim", "--all", "--wait=false"])?;
    reconciled.wait_gone("pod", POD)?;
    reconciled.wait_gone("persistentvolumeclaim", "data-demo-nodes-1")?;
    reconciled.apply("")?;
    reconciled.fixture.start_pod()?;
    reconciled.fixture.wait_cluster("Ready").map(drop)
}

/// Pods have `seLinuxChangePolicy` since Kubernetes 1.32.
fn lacks_newer_pod_field(reconciled: &ReconciledCluster) -> bool {
    reconciled.fixture.kubernetes().version().minor < 32
}

fn newer_pod_field(reconciled: &mut ReconciledCluster) -> Result<()> {
    const ADD: &str = r#"[{"op": "add", "path": "/spec/pools/0/template",
        "value": {"spec": {"securityContext": {"seLinuxChangePolicy": "Recursive"}}}}]"#;
    const REMOVE: &str = r#"[{"op": "remove", "path": "/spec/pools/0/template"}]"#;

    let uid = reconciled.pod_uid()?;
    reconciled.fixture.kubectl(&["patch", "kafkacluster", CLUSTER, "--type=json", "-p", ADD])?;
    let stalled = reconciled.fixture.wait_cluster("Stalled");
    reconciled.fixture.kubectl(&["patch", "kafkacluster", CLUSTER, "--type=json", "-p", REMOVE])?;

    let (reason, message) = stalled?;
    ensure!(reason == "Refused" && message.contains("seLinuxChangePolicy"), "{reason}: {message}");
    reconciled.fixture.wait_cluster("Ready")?;
    ensure!(reconciled.pod_uid()? == uid, "the pod was restarted");
    Ok(())
}

fn failing(reconciled: &mut ReconciledCluster) -> Result<()> {
    let waiting = |state: Value| {
        serde_json::json!({"conditions": null, "initContainerStatuses": [{
            "name": "agent", "image": "ottla:1", "imageID": "", "ready": false, "restartCount": 3, "state": state,
            "lastState": {"terminated": {"exitCode": 12, "message": "the volume is that of node 3"}},
        }]})
    };
    let back_off = serde_json::json!({"waiting": {"reason": "CrashLoopBackOff", "message": "back-off"}});
    reconciled.fixture.set_pod_status(&waiting(back_off))?;
    let (reason, message) = reconciled.fixture.wait_cluster("Stalled")?;
    ensure!(
        reason == "CrashLoopBackOff" && message.contains("the volume is that of node 3"),
        "{reason}: {message}"
    );

    // A changed configuration restarts the failing pod.
    let uid = reconciled.pod_uid()?;
    reconciled.apply("  config: {auto.create.topics.enable: \"false\"}")?;
    reconciled.wait_restart(&uid)?;
    let uid = reconciled.pod_uid()?;
    reconciled.apply("")?;
    reconciled.wait_restart(&uid)
}

fn foreign(reconciled: &mut ReconciledCluster) -> Result<()> {
    reconciled.fixture.kubectl(&["create", "service", "clusterip", "other-bootstrap", "--tcp=80"])?;
    let before = reconciled.object("service", "other-bootstrap")?["metadata"]["resourceVersion"].clone();
    let manifest = reconciled.fixture.cluster("").replace("name: demo", "name: other");
    reconciled.fixture.kubernetes().apply(&manifest)?;

    let other = reconciled.wait("kafkacluster", "other", |cluster| {
        cluster["status"]["conditions"]
            .as_array()
            .is_some_and(|all| all.iter().any(|one| one["type"] == "Stalled"))
    })?;
    let message = other["status"]["conditions"][0]["message"].as_str().unwrap_or_default();
    ensure!(message.contains("Service other-bootstrap already exists"), "{message}");

    let after = reconciled.object("service", "other-bootstrap")?["metadata"]["resourceVersion"].clone();
    ensure!(before == after, "the operator changed the Service");

    // The conflict can be resolved without touching the cluster.
    reconciled.fixture.kubectl(&["delete", "service", "other-bootstrap"])?;
    reconciled.wait("service", "other-bootstrap", |service| {
        service["metadata"]["labels"]["ottla.dev/cluster"] == "other"
    })?;
    reconciled.fixture.kubectl(&["delete", "kafkacluster", "other"])?;
    reconciled.wait_gone("service", "other-bootstrap")
}

fn upgrade(reconciled: &mut ReconciledCluster) -> Result<()> {
    const CLUSTERS: [&str; 2] = [CLUSTER, "other"];
    let pod = |index: usize| POD.replace(CLUSTER, CLUSTERS[index]);
    let uid = |reconciled: &ReconciledCluster, index| {
        Ok::<_, anyhow::Error>(reconciled.object("pod", &pod(index))?["metadata"]["uid"].clone())
    };
    let reason = |cluster: &Value| cluster["status"]["conditions"][0]["reason"].clone();
    reconciled
        .fixture
        .kubernetes()
        .apply(&reconciled.fixture.cluster("").replace("name: demo", "name: other"))?;
    reconciled.fixture.start_pod_of("other")?;
    reconciled.wait("kafkacluster", "other", |cluster| reason(cluster) == "Ready")?;
    let before = [uid(reconciled, 0)?, uid(reconciled, 1)?];

    reconciled.fixture.upgrade_operator("ottla:2")?;
    let waiting = wait::until_slowly("a cluster that waits for the other", LIMIT, || {
        let clusters = [
            reconciled.object("kafkacluster", CLUSTERS[0])?,
            reconciled.object("kafkacluster", CLUSTERS[1])?,
        ];
        Ok(clusters.iter().position(|cluster| reason(cluster) == "WaitingForUpgrade"))
    })?;
    let first = 1 - waiting;
    reconciled.wait("pod", &pod(first), |pod| pod["metadata"]["uid"] != before[first])?;
    // A restarted operator knows which cluster is next.
    let since = reconciled.current_version()?;
    reconciled.fixture.upgrade_operator("ottla:2")?;
    reconciled.wait_change(OTTLA_API, "kafkaclusters", since, |event| {
        event["object"]["metadata"]["name"] == CLUSTERS[waiting] && reason(&event["object"]) == "Restarting"
    })?;
    reconciled.wait("kafkacluster", CLUSTERS[waiting], |cluster| reason(cluster) == "WaitingForUpgrade")?;
    ensure!(uid(reconciled, waiting)? == before[waiting], "both restart at once");
    reconciled.fixture.start_pod_of(CLUSTERS[first])?;
    reconciled.wait("pod", &pod(waiting), |pod| pod["metadata"]["uid"] != before[waiting])?;
    reconciled.fixture.start_pod_of(CLUSTERS[waiting])?;
    for cluster in CLUSTERS {
        reconciled.wait("kafkacluster", cluster, |cluster| reason(cluster) == "Ready")?;
    }
    reconciled.fixture.kubectl(&["delete", "kafkacluster", "other"])?;
    reconciled.wait_gone("pod", "other-nodes-1")
}

/// Kills the operator later in each round, while the cluster is deleted and created again.
fn killed(reconciled: &mut ReconciledCluster) -> Result<()> {
    for round in 0..KILLS {
        let deletion = reconciled.fixture.kubectl(&["delete", "kafkacluster", CLUSTER]);
        deletion.and_then(|_| reconciled.apply(""))?;
        let started = Instant::now();
        let moment = Duration::from_millis(round * 15);
        wait::until("a moment", LIMIT, || Ok((started.elapsed() >= moment).then_some(())))?;
        reconciled.fixture.kill_operator()?;
        reconciled.fixture.start_operator()?;
    }

    let uid = reconciled.object("kafkacluster", CLUSTER)?["metadata"]["uid"].clone();
    reconciled
        .wait("statefulset", "demo-nodes", |set| set["metadata"]["ownerReferences"][0]["uid"] == uid)?;
    reconciled.wait("pod", POD, |pod| pod["metadata"]["deletionTimestamp"].is_null())?;
    reconciled.fixture.start_pod()?;
    reconciled.fixture.wait_cluster("Ready")?;
    objects(reconciled)
}

fn leader_election(reconciled: &mut ReconciledCluster) -> Result<()> {
    let leads = |operator: &Operator| metric(operator.http_address(), "ottla_operator_leading");
    let second = reconciled.fixture.another_operator("operator-1")?;
    wait::until("the second operator", LIMIT, || {
        Ok(http::get(second.http_address(), "/readyz").is_ok().then_some(()))
    })?;
    ensure!(leads(&second)? == 0.0, "both lead");
    reconciled.fixture.stop_operator()?;
    let started = Instant::now();
    wait::until("the second operator to lead", LIMIT, || Ok((leads(&second)? == 1.0).then_some(())))?;
    timing::record("operator: leader handover after SIGTERM", started.elapsed(), HANDOVER_TARGET);
    let is_released = !std::fs::read_to_string(reconciled.fixture.log())?.contains("lease has expired");
    ensure!(is_released, "the first operator did not release its lease; the second waited for it to expire");

    // The leader is killed without releasing its lease, so the other operator waits until it expires.
    reconciled.fixture.start_operator()?;
    second.kill()?;
    let started = Instant::now();
    let first = reconciled.fixture.operator_http()?;
    wait::until("the first operator to lead again", LIMIT, || {
        Ok((metric(first, "ottla_operator_leading")? == 1.0).then_some(()))
    })?;
    println!("  the first leads {:.1} s after the second was killed", started.elapsed().as_secs_f64());
    reconciled.fixture.kubectl(&["delete", "service", "demo-bootstrap"])?;
    reconciled.wait("service", "demo-bootstrap", |_| true).map(drop)
}

fn applied_again(reconciled: &mut ReconciledCluster) -> Result<()> {
    let id = reconciled.object("kafkacluster", CLUSTER)?["status"]["clusterId"].clone();
    let claim = reconciled.object("persistentvolumeclaim", "data-demo-nodes-1")?["metadata"]["uid"].clone();
    reconciled.fixture.kubectl(&["delete", "kafkacluster", CLUSTER])?;

    // At once, while Kubernetes still deletes what the first one owned.
    reconciled.apply("")?;
    reconciled.wait("secret", "demo-identity", |secret| secret["metadata"]["deletionTimestamp"].is_null())?;

    let uid = reconciled.object("kafkacluster", CLUSTER)?["metadata"]["uid"].clone();
    reconciled
        .wait("statefulset", "demo-nodes", |set| set["metadata"]["ownerReferences"][0]["uid"] == uid)?;
    reconciled.wait("pod", POD, |pod| {
        let placement = pod["metadata"]["annotations"]["ottla.dev/placement"].as_str().unwrap_or_default();
        placement.contains(r#""formedNodes":[1]"#) && pod["metadata"]["deletionTimestamp"].is_null()
    })?;
    reconciled.fixture.start_pod()?;
    reconciled.fixture.wait_cluster("Ready")?;
    ensure!(
        reconciled.object("kafkacluster", CLUSTER)?["status"]["clusterId"] == id,
        "the cluster id changed"
    );

    let now = reconciled.object("persistentvolumeclaim", "data-demo-nodes-1")?["metadata"]["uid"].clone();
    ensure!(now == claim, "the PVC was replaced");
    Ok(())
}

fn pvcs_deleted(reconciled: &mut ReconciledCluster) -> Result<()> {
    const CLAIM: &str = "data-demo-nodes-1";
    let is_owned = |claim: &Value| !claim["metadata"]["ownerReferences"][0].is_null();
    reconciled.apply("  deletionPolicy: Delete")?;
    reconciled.fixture.wait_cluster("Ready")?;
    let id = reconciled.object("kafkacluster", CLUSTER)?["status"]["clusterId"].clone();
    let claim = reconciled.wait("persistentvolumeclaim", CLAIM, is_owned)?["metadata"]["uid"].clone();
    reconciled.fixture.kubectl(&["delete", "kafkacluster", CLUSTER])?;
    // At once, while Kubernetes is still deleting the first cluster's PVC.
    reconciled.apply("  deletionPolicy: Delete")?;
    reconciled.wait("pod", POD, |pod| {
        let placement = pod["metadata"]["annotations"]["ottla.dev/placement"].as_str().unwrap_or_default();
        placement.contains(r#""formedNodes":[]"#) && pod["metadata"]["deletionTimestamp"].is_null()
    })?;
    reconciled.fixture.start_pod()?;
    reconciled.fixture.wait_cluster("Ready")?;
    let cluster = reconciled.object("kafkacluster", CLUSTER)?;
    ensure!(cluster["status"]["clusterId"] != id, "the new cluster has the id of the deleted one");
    let now = reconciled.wait("persistentvolumeclaim", CLAIM, is_owned)?["metadata"]["uid"].clone();
    ensure!(now != claim, "the new cluster has the PVC of the deleted one");

    reconciled.fixture.kubectl(&["delete", "kafkacluster", CLUSTER])?;
    reconciled.wait_gone("persistentvolumeclaim", CLAIM)?;
    for (kind, name) in
        [("secret", "demo-identity"), ("statefulset", "demo-nodes"), ("networkpolicy", "demo")]
    {
        reconciled.wait_gone(kind, name)?;
    }
    wait::until("metrics without the cluster", LIMIT, || {
        let states = ["ready", "reconciling", "stalled"];
        let mut counts = states.iter().map(|state| {
            metric(
                reconciled.fixture.operator_http()?,
                &format!(r#"ottla_operator_clusters{{state="{state}"}}"#),
            )
        });
        counts.try_fold(0.0, |sum, count| Ok(sum + count?)).map(|sum| (sum == 0.0).then_some(()))
    })
}
