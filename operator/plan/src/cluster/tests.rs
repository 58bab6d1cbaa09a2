//! Scenario tests: plan from a cluster's facts, apply the plan to a simulated namespace, and repeat.

mod audit;
mod authorities;
mod backups;
mod bootstrap_services;
mod budgets;
mod configs;
mod conflicts;
mod diagnosis;
mod durability;
mod expansions;
mod gitops;
mod health;
mod imported_cas;
mod interleavings;
mod json;
mod kerberos;
mod listeners;
mod lost_volumes;
mod network_policies;
mod pod_templates;
mod point_requests;
mod rebuilds;
mod registry;
mod registry_access;
mod remote;
mod restores;
mod retention;
mod rolls;
mod scaling;
mod secret_backups;
mod security;
mod served;
mod service_accounts;
mod terminating_pvcs;
mod texts;
mod topic_policies;
mod upgrades;
mod volume_attributes;
mod workloads;
mod zones;

use std::collections::{BTreeMap, BTreeSet};

use api::{AnyResource, Condition, FeatureStatus, KafkaCluster, KafkaClusterStatus, read_documents};
use model::ConfigType;
use render::Placement;
use serde_json::{Value, json};

use super::live::configuration;
use super::live::identity;
use super::*;
use crate::{Kind, NamespacePolicy, ObjectId, Objects, Reason};
use json::{Editor, annotation, list, text, typed};

const QUICKSTART: &str = include_str!("../../../../examples/quickstart.yaml");

fn quickstart() -> KafkaCluster {
    parse(QUICKSTART)
}

fn parse(text: &str) -> KafkaCluster {
    let documents = read_documents("cluster.yaml", text).unwrap();
    let mut cluster = documents.into_iter().find_map(|document| match document.resource {
        AnyResource::KafkaCluster(cluster) => Some(cluster),
        _ => None,
    });
    cluster.as_mut().unwrap().metadata.namespace = Some("ns".to_owned());
    cluster.unwrap()
}

/// The quickstart with an external listener and a static config key.
fn demo() -> KafkaCluster {
    parse(
        "apiVersion: ottla.dev/v1alpha1\nkind: KafkaCluster\nmetadata: {name: demo}\nspec:\n  pools:\n  - {name: nodes, \
         roles: [broker, controller], replicas: 1, storage: {size: 1Gi}}\n  listeners:\n  - {name: internal, port: \
         9092, type: internal}\n  - {name: external, port: 9094, type: nodeport}\n  config: {num.io.threads: 3}\n",
    )
}

/// A simulated namespace, with as much behaviour as plans depend on.
struct World {
    facts: Facts,
    second: u32,
}

impl World {
    fn new(cluster: KafkaCluster) -> Self {
        let facts = Facts {
            cluster,
            leaving: BTreeSet::new(),
            starting_empty: BTreeSet::new(),
            replica_bytes: BTreeMap::new(),
            deleted_machines: BTreeMap::new(),
            secret_restore: None,
            wiped_machines: BTreeMap::new(),
            uid: "uid-1".to_owned(),
            generation: 1,
            status: KafkaClusterStatus::default(),
            operator_image: "ottla:1".to_owned(),
            upgrades_clusters: true,
            features: None,
            strandable_groups: Ok(BTreeMap::new()),
            image_pull_secrets: Vec::new(),
            operator_namespace: "ottla".to_owned(),
            node_labels: BTreeMap::new(),
            node_networks: None,
            exposure: Exposure::default(),
            service_accounts: ServiceAccountFacts::default(),
            namespace_policy: NamespacePolicy::default(),
            objects: Objects::new(),
            new_cluster_id: "AAAAAAAAAAAAAAAAAAAAAA".to_owned(),
            certificates: Some(Certificates::first(
                Issued {
                    keystore: "-----BEGIN KEY-----".to_owned(),
                    registry_keystore: "-----BEGIN REGISTRY KEY-----".to_owned(),
                    authority: "-----BEGIN CERTIFICATE-----".to_owned(),
                    valid_until: "2026-12-31T00:00:00Z".to_owned(),
                },
                None,
            )),
            configs: None,
            health: None,
            events: Vec::new(),
            replication_factors: BTreeMap::new(),
            refused_configs: BTreeMap::new(),
            has_unchecked_defaults: false,
            now: String::new(),
        };
        Self { facts, second: 0 }
    }

    /// Plans and applies until nothing changes, then writes the status.
    fn reconcile(&mut self) -> Plan {
        let plan = self.apply();
        self.facts.status = status(&self.facts, &plan, &Progress::default());
        plan
    }

    fn apply(&mut self) -> Plan {
        self.second += 1;
        self.facts.now = format!("2026-01-01T00:00:{:02}Z", self.second);
        for _ in 0..8 {
            let plan = self.plan();
            if !self.carry_out(&plan) {
                return plan;
            }
        }
        panic!("the plan does not come to an end");
    }

    /// Plans, and checks that the plan scales no StatefulSet down.
    fn plan(&self) -> Plan {
        let plan = plan(&self.facts);
        for (id, object) in &plan.objects {
            assert!(!scales_down(self.facts.objects.get(id), object), "{id} loses pods, without a proof");
        }
        plan
    }

    fn carry_out(&mut self, plan: &Plan) -> bool {
        let before = self.facts.objects.clone();
        for change in &plan.changes {
            merge(&mut self.edit(change.id.kind, &change.id.name), &change.patch.to_json());
        }

        for change in &plan.configs {
            let defaults = &mut self.facts.configs.as_mut().unwrap().defaults;
            match &change.value {
                Some(value) => drop(defaults.insert(change.key.clone(), value.clone())),
                None => drop(defaults.remove(&change.key)),
            }
        }

        for (id, object) in &plan.objects {
            let mut object = object.to_json();
            if id.kind == Kind::Service
                && object["spec"]["type"] == "NodePort"
                && object["spec"]["ports"][0]["nodePort"].is_null()
            {
                object["spec"]["ports"][0]["nodePort"] = json!(30_000 + id.name.len());
            }

            // OpenShift assigns a host to a new Route, and the operator may not change it.
            if id.kind == Kind::Route {
                let live = self.facts.objects.get(id).map(|live| live.to_json()["spec"]["host"].take());
                let host = &mut object["spec"]["host"];
                if host.is_null() {
                    *host = live.unwrap_or(json!(format!("{}-ns.apps.test", id.name)));
                } else {
                    assert!(live.is_none_or(|live| live == *host), "the host of {id} is immutable");
                }
            }

            // An apply leaves the status alone.
            if let Some(live) = self.facts.objects.get(id).filter(|_| is_disposable(id.kind)) {
                object["status"] = live.to_json()["status"].take();
            }

            object["metadata"]["uid"] = json!(format!("{id} of {}", self.facts.uid));
            object["metadata"]["managedFields"] = json!([{"manager": "ottla-operator"}]);
            self.put(id.kind, &id.name, object);
        }

        for id in &plan.deletions {
            self.facts.objects.remove(id);
        }

        before != self.facts.objects || !plan.configs.is_empty()
    }

    fn put(&mut self, kind: Kind, name: &str, object: Value) {
        self.facts.objects.insert(ObjectId::new(kind, name), typed(kind, object));
    }

    fn get(&self, kind: Kind, name: &str) -> Value {
        self.facts.objects[&ObjectId::new(kind, name)].to_json()
    }

    fn edit(&mut self, kind: Kind, name: &str) -> Editor<'_> {
        Editor::new(self.facts.objects.get_mut(&ObjectId::new(kind, name)).unwrap())
    }

    fn start_pod(&mut self, cluster: &str) {
        self.start_node(cluster, 0);
    }

    fn start_node(&mut self, cluster: &str, id: i32) {
        self.start(&format!("{cluster}-nodes"), id);
    }

    /// Simulates the StatefulSet controller, the kubelet and the broker.
    fn start(&mut self, set_name: &str, id: i32) {
        let set = self.get(Kind::StatefulSet, set_name);
        let pod = format!("{set_name}-{id}");
        for mut pvc in set["spec"]["volumeClaimTemplates"].as_array().unwrap().clone() {
            pvc["metadata"]["labels"] = set["spec"]["selector"]["matchLabels"].clone();
            let name = format!("{}-{pod}", text(&pvc, "/metadata/name"));
            self.facts
                .objects
                .entry(ObjectId::new(Kind::PersistentVolumeClaim, name))
                .or_insert(typed(Kind::PersistentVolumeClaim, pvc));
        }

        let metadata = &set["spec"]["template"]["metadata"];
        let ready = json!({"type": "Ready", "status": "True"});
        self.put(
            Kind::Pod,
            &pod,
            json!({
                "metadata": {
                    "uid": format!("pod-{id}"),
                    "labels": metadata["labels"],
                    "annotations": metadata["annotations"],
                    "ownerReferences": [{"kind": "StatefulSet", "uid": set["metadata"]["uid"]}],
                },
                "spec": {"nodeName": "node-1"},
                "status": {
                    "podIP": "10.0.0.7",
                    "hostIP": "192.0.2.1",
                    "conditions": [ready],
                    "containerStatuses": [{"name": "broker", "state": {"running": {}}}],
                },
            }),
        );

        let configs = self.facts.configs.get_or_insert_default();
        configs.dynamic_keys = ["num.io.threads", "max.connections"].map(str::to_owned).into();
        configs.known_keys = ["max.connections", "num.io.threads", "num.partitions"]
            .map(|key| (key.to_owned(), Some(ConfigType::Int)))
            .into();
    }

    fn set_config(&mut self, key: &str, value: Option<&str>) {
        let config = &mut self.facts.cluster.spec.config;
        match value {
            Some(value) => drop(config.insert(key.to_owned(), api::ConfigValue::Text(value.to_owned()))),
            None => drop(config.remove(key)),
        }
        self.facts.generation += 1;
    }

    fn condition(&self, kind: &str) -> Option<&Condition> {
        self.facts.status.conditions.iter().find(|condition| condition.kind == kind)
    }

    /// `Ready` with its reason, and `Reconciling` or `Stalled`.
    fn health(&self) -> String {
        let ready = self.condition("Ready").unwrap();
        let more = ["Reconciling", "Stalled"].into_iter().find(|kind| self.condition(kind).is_some());
        format!("{} {} {}", ready.status, ready.reason, more.unwrap_or("-"))
    }

    fn message(&self) -> &str {
        &self.condition("Ready").unwrap().message
    }
}

fn merge(object: &mut Value, patch: &Value) {
    for (key, value) in patch.as_object().unwrap() {
        match value {
            Value::Null => drop(object.as_object_mut().map(|fields| fields.remove(key))),
            Value::Object(_) => merge(&mut object[key], value),
            value => object[key] = value.clone(),
        }
    }
}

fn restarts(plan: &Plan) -> Vec<String> {
    plan.restarts.iter().map(|restart| format!("{}: {}", restart.pod, restart.reasons())).collect()
}

#[test]
fn the_quickstart_as_manifests() {
    let mut world = World::new(quickstart());
    let plan = world.reconcile();
    let text: String =
        plan.objects.iter().map(|(_, object)| format!("---\n{}", yaml(&object.to_json()))).collect();
    let path = "src/cluster/quickstart.yaml";
    if std::fs::read_to_string(path).unwrap_or_default() != text {
        std::fs::write(path, text).unwrap();
        panic!("{path} was out of date and has been regenerated: review the difference and commit it");
    }
}

fn yaml(object: &Value) -> String {
    api::to_yaml(object).unwrap()
}

#[test]
fn a_listener_cannot_use_a_reserved_port() {
    for port in [names::CONTROLLER_PORT, names::HTTP_PORT, names::AGENT_PORT] {
        let mut cluster = demo();
        cluster.spec.listeners[0].port = port;
        let violations = AnyResource::KafkaCluster(cluster).violations();
        assert!(
            violations.iter().any(|violation| violation.path.ends_with(".port")),
            "{port}: {violations:?}"
        );
    }
}

/// Stalls each concern in turn. A PVC expansion, a dynamic config change and a scale-up show whether the others still
/// make progress.
#[test]
fn a_stalled_concern_blocks_no_other() {
    let settled = || {
        let mut cluster = demo();
        cluster.spec.pools[0].roles = vec![api::Role::Broker];
        let mut quorum = cluster.spec.pools[0].clone();
        quorum.name = "quorum".to_owned();
        quorum.first_node_id = 100;
        quorum.roles = vec![api::Role::Controller];
        cluster.spec.pools.push(quorum);

        let mut world = World::new(cluster);
        world.reconcile();
        world.start_pod("demo");
        world.start("demo-quorum", 100);
        world.reconcile();
        assert_eq!(world.health(), "True Ready -");
        world
    };

    let secret = |world: &mut World| {
        world.edit(Kind::Secret, "demo-identity")["data"]["clusterId"] = json!("");
    };
    let service = |world: &mut World| {
        world.edit(Kind::Service, "demo-bootstrap")["metadata"]["ownerReferences"] = json!([]);
        world.edit(Kind::Service, "demo-bootstrap")["metadata"]["labels"] = json!({});
    };
    let pvc = |world: &mut World| {
        let mut pvc = world.edit(Kind::PersistentVolumeClaim, "data-demo-quorum-100");
        pvc["metadata"]["annotations"][names::CLUSTER_ID] = json!("BBBBBBBBBBBBBBBBBBBBBB");
    };
    let config = |world: &mut World| world.set_config("num.partitoins", Some("4"));
    let pod = |world: &mut World| {
        let status = &mut world.edit(Kind::Pod, "demo-quorum-100")["status"];
        status["conditions"][0]["status"] = json!("False");
        status["containerStatuses"][0]["state"] = json!({"waiting": {"reason": "CrashLoopBackOff"}});
    };
    type Stall<'a> = (Option<Concern>, &'a dyn Fn(&mut World));

    let stalls: [Stall<'_>; 5] = [
        (Some(Concern::Identity), &secret),
        (Some(Concern::Objects), &service),
        (Some(Concern::Storage), &pvc),
        (Some(Concern::Configuration), &config),
        (None, &pod),
    ];

    for (concern, stall) in stalls {
        let mut world = settled();
        stall(&mut world);
        world.set_config("num.io.threads", Some("5"));
        world.facts.cluster.spec.pools[0].storage.size = "3Gi".parse().unwrap();
        world.facts.cluster.spec.pools[0].replicas = 2;
        world.reconcile();

        let blocked: Vec<Concern> = Concern::ALL
            .into_iter()
            .filter(|concern| world.condition(concern.condition()).unwrap().status == "False")
            .collect();
        assert_eq!(blocked, concern.into_iter().collect::<Vec<_>>());

        let pvc = world.get(Kind::PersistentVolumeClaim, "data-demo-nodes-0");
        assert_eq!(pvc["spec"]["resources"]["requests"]["storage"], "3Gi", "{concern:?}");
        let defaults = world.facts.configs.as_ref().unwrap().defaults.get("num.io.threads");
        assert_eq!(defaults.map(String::as_str), Some("5"), "{concern:?}");

        // No pod may start without an identity.
        let count = if concern == Some(Concern::Identity) { 1 } else { 2 };
        assert_eq!(world.get(Kind::StatefulSet, "demo-nodes")["spec"]["replicas"], count, "{concern:?}");
    }
}

#[test]
fn from_nothing_to_ready() {
    let mut world = World::new(demo());
    world.reconcile();
    assert_eq!(world.health(), "False Starting Reconciling");
    assert_eq!(world.facts.status.observed_generation, 1);
    let set = world.get(Kind::StatefulSet, "demo-nodes");
    // It waits for the node ports.
    let placement = annotation(&set["spec"]["template"], names::PLACEMENT).unwrap();
    assert!(placement.contains(r#""external":{"port":9094,"nodePorts":{"0":30015}}"#), "{placement}");

    world.start_pod("demo");
    let plan = world.reconcile();
    assert_eq!(world.health(), "True Ready -");
    assert_eq!(world.facts.status.nodes.as_deref(), Some("1/1"));
    let bootstraps: Vec<&str> =
        world.facts.status.listeners.iter().map(|one| one.bootstrap.as_str()).collect();
    assert_eq!(bootstraps, ["demo-bootstrap.ns.svc:9092", "192.0.2.1:30023"]);
    // The formed node is recorded, which causes no restart.
    assert_eq!(restarts(&plan), Vec::<String>::new());
    let pvc = world.get(Kind::PersistentVolumeClaim, "data-demo-nodes-0");
    assert_eq!(annotation(&pvc, names::FORMED), Some("true"));
    assert_eq!(annotation(&pvc, names::CLUSTER_ID), Some("AAAAAAAAAAAAAAAAAAAAAA"));
    let broker = Broker { node_id: 0, address: "10.0.0.7:9091".to_owned(), is_ready: true };
    assert_eq!(ready_brokers(&world.facts), [broker]);

    // The same facts give an identical status later.
    let before = world.facts.status.clone();
    world.reconcile();
    assert_eq!(world.facts.status, before);
}

#[test]
fn several_nodes_form_a_quorum() {
    let mut cluster = demo();
    cluster.spec.pools[0].replicas = 3;
    let mut world = World::new(cluster);
    world.reconcile();

    let set = world.get(Kind::StatefulSet, "demo-nodes");
    let placement = annotation(&set["spec"]["template"], names::PLACEMENT).unwrap();
    let placement = render::Placement::from_json(placement).unwrap();
    assert_eq!(placement.initial_controllers.len(), 3);

    world.start_pod("demo");
    world.reconcile();
    // Only the first node is formed; the other volumes may still be empty.
    let set = world.get(Kind::StatefulSet, "demo-nodes");
    let placement = annotation(&set["spec"]["template"], names::PLACEMENT).unwrap();
    assert!(placement.contains(r#""formedNodes":[0]"#), "{placement}");
}

/// Clients are not sent to dedicated controllers, and dedicated brokers are not voters.
#[test]
fn controllers_may_have_pods_of_their_own() {
    let mut cluster = parse(include_str!("../../../../examples/separate-controllers.yaml"));
    cluster.spec.listeners.extend(demo().spec.listeners.pop());
    let mut world = World::new(cluster);
    world.reconcile();

    let placement = |world: &mut World, pool: &str| {
        let set = world.get(Kind::StatefulSet, &format!("large-{pool}"));
        let text = annotation(&set["spec"]["template"], names::PLACEMENT).unwrap().to_owned();
        (set, Placement::from_json(&text).unwrap())
    };
    let (controllers, placed) = placement(&mut world, "controllers");
    assert_eq!((placed.initial_controllers.len(), placed.controllers.len()), (3, 3));
    assert!(placed.listeners["external"].node_ports.is_empty());

    let (brokers, placed) = placement(&mut world, "brokers");
    assert_eq!((placed.initial_controllers.len(), placed.controllers.len()), (0, 3));
    assert_eq!(placed.listeners["external"].node_ports.len(), 3);

    for service in ["large-bootstrap", "large-external-bootstrap"] {
        let selector = world.get(Kind::Service, service)["spec"]["selector"].clone();
        let selects = |set: &Value| {
            let labels = &set["spec"]["template"]["metadata"]["labels"];
            selector.as_object().unwrap().iter().all(|(label, value)| labels[label] == *value)
        };
        assert_eq!((selects(&controllers), selects(&brokers)), (false, true), "{service}");
    }

    let external = world.facts.objects.keys().filter(|id| id.name.starts_with("large-external-1"));
    assert_eq!(external.count(), 3);
}

#[test]
fn a_deleted_cluster_that_is_applied_again_finds_its_data() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    world.reconcile();

    // Kubernetes has not deleted everything yet when it is applied again.
    world.facts.uid = "uid-2".to_owned();
    world.facts.new_cluster_id = "BBBBBBBBBBBBBBBBBBBBBB".to_owned();
    let plan = plan(&world.facts);
    assert_eq!(plan.objects, []);
    assert_eq!(plan.problems[0].reason.as_str(), "WaitingForDeletion");

    world.facts.objects.retain(|id, _| id.kind == Kind::PersistentVolumeClaim);
    let plan = world.reconcile();
    assert_eq!(plan.cluster_id.as_deref(), Some("AAAAAAAAAAAAAAAAAAAAAA"));
    let set = world.get(Kind::StatefulSet, "demo-nodes");
    let placement = annotation(&set["spec"]["template"], names::PLACEMENT).unwrap();
    assert!(placement.contains(r#""formedNodes":[0]"#), "{placement}");
}

#[test]
fn a_new_cluster_waits_for_the_deletion_of_previous_pvcs() {
    let mut world = World::new(demo());
    world.facts.cluster.spec.deletion_policy = api::DeletionPolicy::Delete;
    world.reconcile();
    world.start_pod("demo");
    world.reconcile();
    let set = world.get(Kind::StatefulSet, "demo-nodes")["metadata"]["uid"].clone();
    let mut pvc = world.edit(Kind::PersistentVolumeClaim, "data-demo-nodes-0");
    pvc["metadata"]["ownerReferences"] = json!([{"kind": "StatefulSet", "uid": set}]);
    drop(pvc);

    // Everything else is deleted when the cluster is recreated; the PVC is about to be.
    let begins = |plan: &Plan| {
        plan.objects.iter().any(|(id, _)| id.kind == Kind::StatefulSet || id.name == "demo-identity")
    };
    world.facts.uid = "uid-2".to_owned();
    world.facts.new_cluster_id = "BBBBBBBBBBBBBBBBBBBBBB".to_owned();
    world.facts.objects.retain(|id, _| id.kind == Kind::PersistentVolumeClaim);
    assert!(!begins(&world.reconcile()));
    assert_eq!(world.health(), "False WaitingForDeletion Reconciling");
    let mut pvc = world.edit(Kind::PersistentVolumeClaim, "data-demo-nodes-0");
    pvc["metadata"]["ownerReferences"] = json!([]);
    pvc["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:00:00Z");
    drop(pvc);
    assert!(!begins(&world.reconcile()));

    world.facts.objects.clear();
    assert_eq!(world.reconcile().cluster_id.as_deref(), Some("BBBBBBBBBBBBBBBBBBBBBB"));
    let set = world.get(Kind::StatefulSet, "demo-nodes");
    let placement = annotation(&set["spec"]["template"], names::PLACEMENT).unwrap();
    assert!(placement.contains(r#""formedNodes":[]"#), "{placement}");
}

#[test]
fn a_pod_of_a_former_cluster_does_not_count() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    world.reconcile();
    world.facts.uid = "uid-2".to_owned();
    world.facts.objects.retain(|id, _| id.kind == Kind::Pod);
    world.reconcile();
    assert_eq!(world.health(), "False Starting Reconciling");
    assert_eq!(ready_brokers(&world.facts), []);

    let set = world.get(Kind::StatefulSet, "demo-nodes");
    let placement = annotation(&set["spec"]["template"], names::PLACEMENT).unwrap();
    assert!(placement.contains(r#""formedNodes":[]"#), "{placement}");
}

#[test]
fn no_pod_is_created_before_the_cluster_id_is_stored() {
    let mut world = World::new(demo());
    // The API server has stored everything but the Secret.
    for _ in 0..3 {
        let mut plan = plan(&world.facts);
        plan.objects.retain(|(id, _)| id.kind != Kind::Secret);
        world.carry_out(&plan);
    }
    let is_set = |id: &ObjectId| id.kind == Kind::StatefulSet;
    assert!(!world.facts.objects.keys().any(is_set));
    world.reconcile();
    assert!(world.facts.objects.keys().any(is_set));
}

#[test]
fn a_pvc_is_marked_only_once_its_broker_is_ready() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    world.reconcile();

    // The volume is replaced by another one, which the agent refuses.
    world.put(Kind::PersistentVolumeClaim, "data-demo-nodes-0", json!({"metadata": {"annotations": {}}}));
    world.edit(Kind::Pod, "demo-nodes-0")["status"] = json!({});
    assert_eq!(world.reconcile().changes, []);

    let pvc = world.get(Kind::PersistentVolumeClaim, "data-demo-nodes-0");
    assert_eq!(annotation(&pvc, names::CLUSTER_ID), None);
    world.start_pod("demo");
    world.reconcile();
    let pvc = world.get(Kind::PersistentVolumeClaim, "data-demo-nodes-0");
    assert_eq!(annotation(&pvc, names::CLUSTER_ID), Some("AAAAAAAAAAAAAAAAAAAAAA"));
}

#[test]
fn the_record_of_a_formatted_volume_survives_a_node_reboot() {
    let mut world = World::new(demo());
    world.reconcile();
    let set = world.get(Kind::StatefulSet, "demo-nodes");
    let run = &set["spec"]["template"]["spec"]["volumes"][0];
    assert_eq!(*run, json!({"name": "run", "emptyDir": {"sizeLimit": "4Mi"}}));
}

/// A broker's rack is the label of its Kubernetes node, once the pod is scheduled.
#[test]
fn a_pod_is_annotated_with_its_rack_once_scheduled() {
    const ZONE: &str = "topology.kubernetes.io/zone";
    let mut world = World::new(demo());
    world.reconcile();
    let template = world.get(Kind::StatefulSet, "demo-nodes")["spec"]["template"].clone();
    world.start_pod("demo");
    world.reconcile();
    assert_eq!(nodes_of_rackless_pods(&world.facts), BTreeSet::new());

    let rack = |key: &str| Some(api::Rack { topology_key: key.to_owned(), client_zones: None });
    world.facts.cluster.spec.rack = rack(ZONE);
    assert_eq!(restarts(&world.reconcile()), ["demo-nodes-0: rack"]);
    world.start_pod("demo");
    // Its node's labels are not known yet.
    assert_eq!(nodes_of_rackless_pods(&world.facts), BTreeSet::from(["node-1".to_owned()]));
    assert_eq!(world.reconcile().changes, []);

    let mut with_labels = |labels: &[(&str, &str)]| {
        let labels = labels.iter().map(|(label, value)| (label.to_string(), value.to_string()));
        world.facts.node_labels = [("node-1".to_owned(), labels.collect())].into();
        world.reconcile();
        let rack = annotation(&world.get(Kind::Pod, "demo-nodes-0"), names::RACK).map(str::to_owned);
        (rack, world.health(), world.message().to_owned())
    };
    let (rack_now, health, message) = with_labels(&[("zone", "a")]);
    assert_eq!((rack_now, health.as_str()), (None, "False RackUnknown Stalled"));
    assert!(message.contains(&format!("{ZONE} is missing on node-1: ")), "{message}");
    let (rack_now, health, _) = with_labels(&[(ZONE, "a")]);
    assert_eq!((rack_now.as_deref(), health.as_str()), (Some("a"), "True Ready -"));

    world.facts.cluster.spec.rack = rack("zone");
    assert_eq!(restarts(&world.reconcile()), ["demo-nodes-0: rack"]);
    // Without the field nothing changes.
    world.facts.cluster.spec.rack = None;
    assert_eq!(restarts(&world.reconcile()), ["demo-nodes-0: rack"]);
    let without = &world.get(Kind::StatefulSet, "demo-nodes")["spec"]["template"];
    assert_eq!(without["spec"], template["spec"]);
    assert_eq!(annotation(without, names::NODE_SPEC), annotation(&template, names::NODE_SPEC));
}

#[test]
fn racks_are_for_brokers_and_spread_all_pods() {
    let mut cluster = parse(include_str!("../../../../examples/separate-controllers.yaml"));
    cluster.spec.rack = Some(api::Rack { topology_key: "example.com/room".to_owned(), client_zones: None });
    let mut world = World::new(cluster);
    world.reconcile();
    for (pool, files) in [("controllers", 2), ("brokers", 3)] {
        let set = world.get(Kind::StatefulSet, &format!("large-{pool}"));
        let pod = &set["spec"]["template"]["spec"];
        assert_eq!(list(pod, "/volumes/1/downwardAPI/items").len(), files, "{pool}");
        let apart = "/affinity/podAntiAffinity/preferredDuringSchedulingIgnoredDuringExecution/1";
        assert_eq!(text(pod, &format!("{apart}/podAffinityTerm/topologyKey")), "example.com/room");
    }
}

#[test]
fn an_object_with_another_owner_is_reported_and_left_alone() {
    let mut world = World::new(demo());
    world.put(Kind::Service, "demo-bootstrap", json!({"metadata": {"name": "demo-bootstrap"}}));
    let plan = world.reconcile();
    assert_eq!(world.health(), "False NameTaken Stalled");
    assert!(world.message().starts_with("Service demo-bootstrap already exists"), "{}", world.message());
    assert!(plan.objects.iter().all(|(id, _)| id.name != "demo-bootstrap"));

    let pvc = json!({"metadata": {"annotations": {"ottla.dev/cluster-id": "CCCCCCCCCCCCCCCCCCCCCC"}}});
    let mut world = World::new(demo());
    world.reconcile();
    world.put(Kind::PersistentVolumeClaim, "data-demo-nodes-0", pvc);
    world.reconcile();
    assert_eq!(world.health(), "False ForeignVolume Stalled");
}

#[test]
fn each_volume_of_a_node_counts() {
    let mut cluster = demo();
    cluster.spec.pools[0].storage.volumes = 2;
    let mut world = World::new(cluster);
    world.reconcile();
    world.start_pod("demo");
    world.facts.cluster.spec.pools[0].storage.size = "3Gi".parse().unwrap();
    world.reconcile();
    let second = world.get(Kind::PersistentVolumeClaim, "data1-demo-nodes-0");
    assert_eq!(text(&second, "/spec/resources/requests/storage"), "3Gi");

    // The second volume is replaced.
    world.facts.objects.retain(|id, _| id.kind != Kind::Pod);
    assert_eq!(nodes_with_new_volumes(&world.facts), [].into());
    world.edit(Kind::PersistentVolumeClaim, "data1-demo-nodes-0")["metadata"]["annotations"] = json!({});
    assert_eq!(nodes_with_new_volumes(&world.facts), [0].into());
    let formed = |world: &World| identity::identity(&world.facts).unwrap().formed_nodes;
    world.reconcile();
    assert_eq!(formed(&world), [0].into());
    world.facts.starting_empty.insert(0);
    world.reconcile();
    world.facts.starting_empty.clear();
    assert_eq!((formed(&world), nodes_with_new_volumes(&world.facts)), ([].into(), [].into()));

    // The cluster is deleted and recreated with three volumes, which keeps its identity; then with one.
    world.start_pod("demo");
    world.reconcile();
    world.facts.objects.retain(|id, _| id.kind == Kind::PersistentVolumeClaim);
    world.facts.cluster.spec.pools[0].storage.volumes = 3;
    assert_eq!(formed(&world), [0].into());
    world.facts.cluster.spec.pools[0].storage.volumes = 1;
    let plan = plan(&world.facts);
    assert!(plan.problems[0].message.contains("data1-demo-nodes-0 has partitions"), "{:?}", plan.problems);
    assert!(plan.objects.iter().all(|(id, _)| id.kind != Kind::StatefulSet));
}

#[test]
fn pvcs_are_expanded_and_never_shrunk() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");

    let mut size_after = |desired: &str| {
        world.facts.cluster.spec.pools[0].storage.size = desired.parse().unwrap();
        world.reconcile();
        // The template of the StatefulSet cannot be changed.
        let set = world.get(Kind::StatefulSet, "demo-nodes");
        assert_eq!(text(&set, "/spec/volumeClaimTemplates/0/spec/resources/requests/storage"), "1Gi");
        let pvc = world.get(Kind::PersistentVolumeClaim, "data-demo-nodes-0");
        text(&pvc, "/spec/resources/requests/storage").to_owned()
    };
    assert_eq!(size_after("1024Mi"), "1Gi");
    assert_eq!(size_after("3Gi"), "3Gi");
    assert_eq!(size_after("2Gi"), "3Gi");
}

#[test]
fn removing_a_listener_deletes_its_services() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    world.reconcile();
    world.facts.cluster.spec.listeners.pop();

    let plan = plan(&world.facts);
    let names: Vec<&str> = plan.deletions.iter().map(|id| id.name.as_str()).collect();
    assert_eq!(names, ["demo-external-0", "demo-external-bootstrap"]);

    // A user's copy of a Service has the cluster's labels, but the operator has not written it.
    let mut copy = world.get(Kind::Service, "demo-bootstrap");
    copy["metadata"]["managedFields"] = json!([{"manager": "kubectl-client-side-apply"}]);
    world.put(Kind::Service, "copy", copy);
    assert_eq!(super::plan(&world.facts).deletions, plan.deletions);
    assert_eq!(restarts(&world.reconcile()), ["demo-nodes-0: listeners"]);
}

#[test]
fn the_status_reports_why_a_pod_fails() {
    let cases = [
        (
            json!({"conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable",
                "message": "0/1 nodes are available: 1 Insufficient memory."}]}),
            "False Unschedulable Reconciling",
            "pod demo-nodes-0: 0/1 nodes are available: 1 Insufficient memory.",
        ),
        (
            json!({"initContainerStatuses": [{"name": "agent", "state": {"waiting": {"reason": "ImagePullBackOff",
                "message": "Back-off pulling image \"ottla:1\""}}}]}),
            "False ImagePullBackOff Stalled",
            "pod demo-nodes-0: agent: Back-off pulling image \"ottla:1\"",
        ),
        (
            json!({"initContainerStatuses": [{"name": "agent", "state": {"waiting": {"reason": "CrashLoopBackOff"}},
                "lastState": {"terminated": {"exitCode": 15, "message": "the volume is that of node 3"}}}]}),
            "False CrashLoopBackOff Stalled",
            "pod demo-nodes-0: agent: the volume is that of node 3",
        ),
        (
            json!({"containerStatuses": [{"name": "broker", "state": {"terminated": {"exitCode": 10,
                "message": "{\"message\":\"starts\"}\nottla-broker: line 9: no such key\n"}}}]}),
            "False Starting Reconciling",
            "pod demo-nodes-0 is starting: broker: ottla-broker: line 9: no such key",
        ),
    ];
    for (pod_status, health, message) in cases {
        let mut world = World::new(demo());
        world.reconcile();
        world.start_pod("demo");
        world.edit(Kind::Pod, "demo-nodes-0")["status"] = pod_status;
        world.reconcile();
        assert_eq!((world.health().as_str(), world.message()), (health, message));
    }
}

#[test]
fn an_invalid_spec_changes_nothing() {
    let mut world = World::new(demo());
    world.facts.cluster.spec.pools[0].replicas = 2;
    let plan = world.reconcile();
    assert_eq!((plan.objects.len(), world.health().as_str()), (0, "False InvalidSpec Stalled"));
    assert!(world.message().starts_with("spec.pools: "), "{}", world.message());
}

#[test]
fn resources_in_the_spec_override_the_defaults() {
    let resources =
        |yaml: &str| json!(crate::objects::pod_spec::resources(Some(&api::from_yaml(yaml).unwrap())));
    assert_eq!(
        json!(crate::objects::pod_spec::resources(None)),
        json!({"requests": {"cpu": "100m", "memory": "128Mi"}})
    );
    assert_eq!(
        resources("{limits: {memory: 2Gi}}"),
        json!({"requests": {"cpu": "100m", "memory": "2Gi"}, "limits": {"memory": "2Gi"}})
    );
    assert_eq!(
        resources("{requests: {cpu: 2, memory: 1Gi}, limits: {memory: 2Gi}}"),
        json!({"requests": {"cpu": "2", "memory": "1Gi"}, "limits": {"memory": "2Gi"}})
    );
}

/// The pod would stay terminating forever, and block everything that waits for it.
#[test]
fn a_pod_stuck_terminating_is_reported() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    world.reconcile();

    let mut pod = world.edit(Kind::Pod, "demo-nodes-0");
    pod["spec"]["nodeName"] = json!("node-9");
    pod["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:00:00Z");
    drop(pod);
    world.reconcile();
    assert!(!world.health().contains("NodeLost"), "{}", world.health());

    world.edit(Kind::Pod, "demo-nodes-0")["metadata"]["deletionTimestamp"] = json!("2025-12-31T23:00:00Z");
    world.reconcile();
    assert_eq!(world.health(), "False NodeLost Stalled");
}
