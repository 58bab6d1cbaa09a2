//! The rules of [`crate::rules::workload`], over the nodes, the registry, a link's workers and Connect's workers together.

use k8s_openapi::api::core::v1::Pod;
use serde::de::DeserializeOwned;

use super::registry::ENABLED;
use super::security::SCRAM;
use super::*;
use crate::kinds::connect::{self, ManagedConnect};
use crate::kinds::links::{Connection, ManagedLink, Runtime, WorkerObjects};
use crate::rules::grants::Grants;
use crate::rules::managed::Managed;
use crate::rules::peers::Guard;
use crate::rules::workload::lost_node;
use crate::{Object, ObjectExt, Reason};

const RUNTIME: Runtime<'_> = Runtime { image: "ottla:1", upgrades: false, image_pull_secrets: &[] };
const NOW: &str = "2026-06-01T00:10:00Z";

fn resource<Spec: Clone + DeserializeOwned, Status: Default>(spec: Value) -> Managed<Spec, Status> {
    let object =
        json!({"apiVersion": "", "kind": "", "metadata": {"name": "w", "namespace": "ns"}, "spec": spec});
    Managed::declared(&serde_json::from_value(object).unwrap())
}

/// A cluster with a registry, a link and a `KafkaConnect`.
struct Namespace {
    cluster: World,
    link: ManagedLink,
    link_objects: WorkerObjects,
    connect: ManagedConnect,
    connect_objects: connect::Live,
}

impl Namespace {
    fn new() -> Self {
        let mut namespace = Self {
            cluster: World::with_registry(SCRAM),
            link: resource(
                json!({"mode": "OffsetPreserving", "source": {"bootstrapServers": "old:9092"}, "target": {"cluster": "demo"}}),
            ),
            link_objects: WorkerObjects::default(),
            connect: resource(json!({"cluster": "demo"})),
            connect_objects: connect::Live {
                uid: "uid".into(),
                now: NOW.parse().unwrap(),
                ..Default::default()
            },
        };
        namespace.apply("paused: false");
        namespace
    }

    /// Gives the cluster these fields, and reconciles all three resources.
    fn apply(&mut self, fields: &str) -> Plan {
        let plan = self.cluster.set_spec(SCRAM, &format!("{ENABLED}\n  {fields}"));
        let settings = crate::cluster::grants(&self.cluster.facts).workloads;

        let live = &mut self.link_objects;
        live.settings = self.link.workload_settings(|_| Some(settings.clone()));
        if live.switched_off("uid").is_some() {
            live.network_policy = None;
        }
        let side = Connection { endpoint: Default::default(), files: Default::default() };
        for object in self.link.worker_objects("uid", [side.clone(), side], live, &RUNTIME).unwrap() {
            match object.kind() {
                Kind::Secret => live.secret = Some(object),
                Kind::NetworkPolicy => live.network_policy = Some(object),
                _ => live.deployment = Some(object),
            }
        }

        let live = &mut self.connect_objects;
        live.settings = self.connect.workload_settings(&settings);
        let deleted: Vec<_> = live.switched_off().map(Object::id).collect();
        live.objects.retain(|id, _| !deleted.contains(id));
        let (objects, problem) = self.connect.desired(live, Ok(&Default::default()), &RUNTIME);
        assert_eq!(problem, None);
        live.objects.extend(objects.into_iter().map(|object| (object.id(), object)));
        plan
    }

    /// All objects but the pods.
    fn objects(&self) -> Vec<&Object> {
        let link = &self.link_objects;
        let for_link = [&link.secret, &link.network_policy, &link.deployment].into_iter().flatten();
        let all =
            self.cluster.facts.objects.values().chain(self.connect_objects.objects.values()).chain(for_link);
        all.filter(|object| object.kind() != Kind::Pod).collect()
    }

    fn count(&self, kind: Kind) -> usize {
        self.objects().iter().filter(|object| object.kind() == kind).count()
    }

    fn pod_templates(&self) -> Vec<Value> {
        let templates = self.objects().into_iter().map(|object| object.to_json()["spec"]["template"].clone());
        let templates: Vec<Value> = templates.filter(Value::is_object).collect();
        assert_eq!(templates.len(), 4);
        templates
    }
}

#[test]
fn one_field_labels_every_object_and_pod_until_it_is_removed() {
    let mut namespace = Namespace::new();
    let templates = namespace.pod_templates();

    let plan = namespace.apply("inheritedMetadata: {labels: {team: data}, annotations: {contact: a b}}");
    assert!(!plan.restarts.is_empty());
    for object in namespace.objects().into_iter().map(Object::to_json).chain(namespace.pod_templates()) {
        let metadata = &object["metadata"];
        assert_eq!(metadata["labels"]["team"], "data", "{metadata}");
        assert_eq!(metadata["annotations"]["contact"], "a b", "{metadata}");
    }

    namespace.apply("inheritedMetadata: {}");
    assert!(namespace.objects().iter().all(|object| object.label("team").is_none()));
    assert_eq!(namespace.pod_templates(), templates);
}

#[test]
fn a_pause_or_an_invalid_label_restarts_no_workload() {
    let mut namespace = Namespace::new();
    namespace.apply("inheritedMetadata: {labels: {team: data}}");
    let templates = namespace.pod_templates();
    let settings = crate::cluster::grants(&namespace.cluster.facts).workloads;

    namespace.cluster.facts.cluster.spec.inherited_metadata =
        serde_json::from_value(json!({"labels": {"team": "a b"}})).unwrap();
    assert_eq!(namespace.cluster.settle().problems[0].reason, Reason::InvalidSpec);
    assert_eq!(crate::cluster::grants(&namespace.cluster.facts).workloads, settings);

    namespace.apply("paused: true");
    assert_eq!(namespace.pod_templates(), templates);
}

#[test]
fn the_switches_cover_every_workload_and_restart_none() {
    const OFF: &str = "podDisruptionBudget: {enabled: false}\n  networkPolicy: {enabled: false}";
    let counts = |namespace: &Namespace| {
        [Kind::PodDisruptionBudget, Kind::NetworkPolicy].map(|kind| namespace.count(kind))
    };
    let mut namespace = Namespace::new();
    let templates = namespace.pod_templates();
    assert_eq!(counts(&namespace), [3, 4]);

    namespace.apply(OFF);
    assert_eq!(counts(&namespace), [0, 0]);

    let on = Some(api::WorkerSwitch { enabled: Some(true) });
    namespace.connect.spec.pod_disruption_budget = on;
    namespace.connect.spec.network_policy = on;
    namespace.link.spec.network_policy = on;
    namespace.apply(OFF);
    assert_eq!(counts(&namespace), [1, 2]);
    assert_eq!(namespace.pod_templates(), templates);
}

#[test]
fn a_listeners_peers_include_every_workload() {
    let mut namespace = Namespace::new();
    let listeners = &mut namespace.cluster.facts.cluster.spec.listeners;
    let listener = listeners.iter_mut().find(|listener| listener.name == "apps").unwrap();
    listener.network_policy_peers =
        serde_json::from_value(json!([{"podSelector": {"matchLabels": {"app": "shop"}}}])).unwrap();
    let port = listener.port;
    namespace.cluster.settle();
    namespace.cluster.approve_plan();

    let policy = namespace.cluster.get(Kind::NetworkPolicy, "demo");
    let rules = policy["spec"]["ingress"].as_array().unwrap();
    let peers =
        rules.iter().find(|rule| rule["ports"][0]["port"] == port).unwrap()["from"].as_array().unwrap();
    for template in namespace.pod_templates() {
        let labels = &template["metadata"]["labels"];
        let admits = |peer: &Value| {
            peer["podSelector"]["matchLabels"]
                .as_object()
                .unwrap()
                .iter()
                .all(|(key, value)| labels[key] == *value)
        };
        assert!(peers.iter().any(admits), "{labels}");
    }
}

#[test]
fn a_label_does_not_let_a_tenant_bypass_logins() {
    let grants = Grants { topic_namespaces: vec!["team".into(), "*".into()], ..Grants::default() };
    let admitted =
        |guard: Guard| guard.connect_namespaces("ns", &grants).map(|names| Vec::from_iter(names).join(" "));

    assert_eq!(admitted(Guard::Login), None);
    assert_eq!(admitted(Guard::Open).unwrap(), "ns team");
    assert_eq!(admitted(Guard::OpenBesideLogins).unwrap(), "ns");
}

/// The status that the node controller leaves on the pods of a node that does not respond.
fn lost_status() -> Value {
    let conditions =
        json!([{"type": "Ready", "status": "False"}, {"type": "ContainersReady", "status": "True"}]);
    json!({"phase": "Running", "conditions": conditions})
}

fn lost_pod(controller: Value, owner: Value) -> Pod {
    let mut pod = controller["spec"]["template"].clone();
    pod["metadata"]["labels"]["pod-template-hash"] = json!("1");
    pod["metadata"]["ownerReferences"] = json!([owner]);
    pod["status"] = lost_status();
    serde_json::from_value(pod).unwrap()
}

#[test]
fn every_workload_reports_a_lost_node() {
    let Namespace { mut cluster, mut link_objects, connect, mut connect_objects, .. } = Namespace::new();

    cluster.start_registry(&lost_status());
    assert_eq!(cluster.registry_condition().0, "NodeLost");

    let deployment = link_objects.deployment.as_ref().unwrap().to_json();
    link_objects.pods.push(lost_pod(deployment, json!({"kind": "ReplicaSet", "name": "w-mirror-1"})));
    assert_eq!(link_objects.lost_node("uid").unwrap().reason, Reason::NodeLost);

    let worker = lost_pod(json!(connect_objects.stateful_set()), json!({"uid": ""}));
    connect_objects.pods.push(worker);
    assert_eq!(connect.verdict(&connect_objects, &Default::default()).reason, Reason::NodeLost);

    cluster.edit(Kind::Pod, "demo-nodes-0")["status"] = lost_status();
    cluster.settle();
    assert!(cluster.message().contains("its Kubernetes node"), "{}", cluster.message());
}

#[test]
fn only_an_evicted_pod_without_a_pvc_is_replaced_after_its_grace_period() {
    let pvc = json!([{"persistentVolumeClaim": {"claimName": "files"}}]);
    for (due, status, volumes, expected) in [
        (None, lost_status(), json!([]), false),
        (Some("2026-06-01T00:10:30Z"), lost_status(), json!([]), false),
        (Some(NOW), lost_status(), json!([]), true),
        (Some(NOW), json!({}), json!([]), false),
        (Some("2026-06-01T00:08:00Z"), json!({}), json!([]), true),
        (Some("2026-06-01T00:08:00Z"), lost_status(), pvc, false),
    ] {
        let pod =
            json!({"metadata": {"deletionTimestamp": due}, "spec": {"volumes": volumes}, "status": status});
        let parsed = serde_json::from_value(pod.clone()).unwrap();
        assert_eq!(lost_node::is_replaceable(&parsed, NOW.parse().unwrap()), expected, "{pod}");
    }
}
