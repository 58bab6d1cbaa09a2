//! The schema registry: its objects, its security, when it changes, and its status.

use super::security::{SCRAM, cluster};
use super::*;
use crate::objects::labels::{CLUSTER, RESTART};
use crate::objects::pki::CertificateInfo;

pub(super) const NAME: &str = "demo-schema-registry";
pub(super) const ENABLED: &str = "schemaRegistry: {enabled: true}";

impl World {
    /// A ready cluster with this listener `apps`, and a ready registry.
    pub(super) fn with_registry(listener: &str) -> Self {
        let mut world = Self::serving(cluster(listener, ""));
        world.set_spec(listener, ENABLED);
        world.start_registry(&json!({"conditions": [{"type": "Ready", "status": "True"}]}));
        assert_eq!(world.health(), "True Ready -", "{}", world.message());
        world
    }

    pub(super) fn set_spec(&mut self, listener: &str, more: &str) -> Plan {
        self.facts.cluster.spec = cluster(listener, more).spec;
        self.settle()
    }

    /// Simulates the Deployment controller and the kubelet.
    pub(super) fn start_registry(&mut self, status: &Value) -> Plan {
        let mut metadata = self.registry_pod()["metadata"].take();
        metadata["name"] = json!("registry-pod");
        metadata["labels"]["pod-template-hash"] = json!("1");
        metadata["ownerReferences"] = json!([{"kind": "ReplicaSet", "name": format!("{NAME}-1")}]);
        self.put(Kind::Pod, "registry-pod", json!({"metadata": metadata, "status": status}));
        self.settle()
    }

    pub(super) fn registry_pod(&self) -> Value {
        self.get(Kind::Deployment, NAME)["spec"]["template"].take()
    }

    pub(super) fn registry_config(&self) -> String {
        annotation(&self.registry_pod(), "ottla.dev/registry-config").unwrap().to_owned()
    }

    fn registry_image(&self) -> String {
        text(&self.registry_pod(), "/spec/containers/0/image").to_owned()
    }

    pub(super) fn registry_condition(&self) -> (&str, &str) {
        let condition = self.condition("SchemaRegistryReady").unwrap();
        (&condition.reason, &condition.message)
    }

    pub(super) fn registry_certificate(&self) -> CertificateInfo {
        CertificateInfo::parse(&self.entry("demo-listeners", "schema-registry.pem")).unwrap()
    }
}

fn crashing() -> Value {
    let waiting = json!({"reason": "CrashLoopBackOff", "message": "back-off"});
    json!({"hostIP": "192.0.2.9", "containerStatuses": [{"name": "registry", "state": {"waiting": waiting}}]})
}

#[test]
fn enabling_restarts_no_node_and_disabling_leaves_nothing() {
    for listener in ["", SCRAM, "authentication: {type: scram-sha-512}"] {
        let mut world = World::serving(cluster(listener, ""));
        assert_eq!(registry_ids(&world.facts), []);
        let nodes = |world: &World| {
            [(Kind::StatefulSet, "demo-nodes"), (Kind::NetworkPolicy, "demo")]
                .map(|(kind, name)| world.get(kind, name))
        };
        let before = nodes(&world);
        assert_eq!(restarts(&world.set_spec(listener, ENABLED)), [""; 0]);
        assert_eq!(world.health(), "False RegistryStarting Reconciling");
        assert!(
            world.registry_pod()["metadata"]["labels"][CLUSTER].is_null(),
            "the nodes' selectors match it"
        );
        assert_eq!(restarts(&world.set_spec(listener, "schemaRegistry: {enabled: false}")), [""; 0]);
        assert!(
            world.facts.objects.keys().all(|id| id.name != NAME) && registry_ids(&world.facts).is_empty()
        );
        assert_eq!((nodes(&world), world.health().as_str()), (before, "True Ready -"));
        assert!(world.condition("SchemaRegistryReady").is_none());
    }
}

#[test]
fn it_is_as_secure_as_the_cluster() {
    for (listener, scheme, login) in [
        ("", "http", None),
        ("tls: true", "https", None),
        (SCRAM, "https", Some("SASL_SSL")),
        ("authentication: {type: plain}", "https", Some("SASL_PLAINTEXT")),
    ] {
        let world = World::with_registry(listener);
        let config = world.registry_config();
        let status = world.facts.status.schema_registry.as_ref().unwrap();
        assert!(config.starts_with(&format!("listeners={scheme}://:8081\n")), "{config}");
        assert_eq!(
            config.lines().find_map(|line| line.strip_prefix("authentication.security.protocol=")),
            login
        );
        assert_eq!((&status.url, status.ready_replicas), (&format!("{scheme}://{NAME}.ns.svc:8081"), 1));

        let users = facts_for_users(&world.facts, &world.facts.status.listeners).registry.unwrap();
        assert_eq!(
            (users.authentication.is_some(), users.certificates.is_empty()),
            (login.is_some(), scheme == "http")
        );
    }

    let mut spec = cluster("tls: true, minTlsVersion: TLSv1.3", ENABLED).spec;
    spec.config
        .insert("ssl.enabled.protocols".to_owned(), api::ConfigValue::Text("TLSv1.2,TLSv1.3".to_owned()));

    let facts = render::RegistryFacts {
        bind: render::Address::new("", 1),
        keystore: "a\nlisteners=http://:1".to_owned(),
        bootstrap: String::new(),
        certificates: None,
        accepts_all_listeners: true,
        login_bootstrap: String::new(),
        audit_file: None,
        login_truststore: None,
    };
    let config = render::registry_properties(&spec, &facts);
    assert!(!config.contains("\nlisteners="), "{config}");
    assert!(config.contains("\nssl.enabled.protocols=TLSv1.3\n"), "{config}");
}

#[test]
fn its_certificate_is_renewed_without_a_restart_and_it_sees_no_listener_key() {
    let mut world = World::with_registry(SCRAM);
    let first = world.registry_certificate();
    let pod = world.registry_pod();
    let ca = CertificateInfo::parse(&world.facts.status.schema_registry.as_ref().unwrap().certificates[0])
        .unwrap();
    assert!(first.is_issued_by(&ca) && first.covers(NAME) && first.covers(&format!("{NAME}.ns.svc")));

    let files: Vec<&str> =
        list(&pod, "/spec/volumes/2/secret/items").iter().map(|item| text(item, "/key")).collect();
    assert_eq!(files, ["schema-registry.pem", "apps-ca.crt"]);

    world.after_minutes(60 * 24 * 181);
    assert_ne!(world.registry_certificate().serial, first.serial);
    assert_eq!(world.registry_pod(), pod);
}

#[test]
fn new_security_settings_wait_for_approval_and_then_replace_all_pods() {
    let mut world = World::with_registry("");
    let before = world.registry_pod();
    world.set_spec(SCRAM, &format!("{ENABLED}\n  changes: {{mode: Approve}}"));
    assert_eq!((world.registry_pod(), world.registry_condition().0), (before, "RegistryPending"));
    assert!(world.facts.status.schema_registry.as_ref().unwrap().url.starts_with("http://"));

    world.facts.configs.as_mut().unwrap().known_keys.insert("ottla.internal.listeners".to_owned(), None);
    world.set_spec(SCRAM, ENABLED);
    assert!(world.registry_config().contains("authentication.sasl.mechanism=SCRAM-SHA-512"));
    assert_eq!(
        world.get(Kind::Deployment, NAME)["spec"]["strategy"]["rollingUpdate"]["maxUnavailable"],
        "100%"
    );
}

#[test]
fn it_is_not_opened_before_the_brokers_are() {
    let mut world = World::with_registry(SCRAM);
    let before = world.registry_pod();
    world.set_spec("", ENABLED);
    assert_eq!(world.registry_pod(), before);
    assert!(world.registry_condition().1.contains("the restart of pod demo-nodes-0"));
    world.start_pod("demo");
    world.settle();
    assert!(!world.registry_config().contains("authentication."));
}

#[test]
fn an_operator_upgrade_restarts_it_only_if_it_is_failing_or_restarts_anyway() {
    let mut world = World::with_registry("");
    world.facts.upgrades_clusters = false;
    world.facts.operator_image = "ottla:2".to_owned();
    let before = world.registry_pod();
    world.set_spec("", "schemaRegistry: {enabled: true, replicas: 2}");
    assert_eq!(world.registry_pod(), before);
    world.set_spec("", "schemaRegistry: {enabled: true, resources: {limits: {memory: 1Gi}}}");
    assert_eq!((world.registry_image().as_str(), world.facts.image().as_str()), ("ottla:2", "ottla:1"));
    world.facts.operator_image = "ottla:3".to_owned();
    world.start_registry(&crashing());
    assert_eq!(world.registry_image(), "ottla:3");
}

#[test]
fn a_failing_pod_is_named_and_blocks_no_restart() {
    let mut world = World::with_registry("type: nodeport");
    let listeners = world.facts.status.listeners.clone();
    world.start_registry(&crashing());
    assert_eq!(world.health(), "False RegistryFailing Stalled");
    assert!(world.registry_condition().1.contains("registry-pod is not running (CrashLoopBackOff)"));
    assert_eq!(world.facts.status.listeners, listeners, "its Kubernetes node has become a bootstrap address");
    world.annotate(RESTART, "1");
    let plan = world.settle();
    assert!(plan.restarts.len() == 1 && plan.problems.is_empty() && plan.may_scale, "{plan:?}");
}

#[test]
fn it_stops_with_the_cluster_and_does_not_change_during_a_pause() {
    let mut world = World::with_registry("");
    let replicas = |world: &World| world.get(Kind::Deployment, NAME)["spec"]["replicas"].take();
    for spec in ["schemaRegistry: {enabled: true, replicas: 3}", ""] {
        world.set_spec("", &format!("paused: true\n  {spec}"));
        assert_eq!(replicas(&world), 1);
    }
    world.set_spec("", &format!("state: Stopped\n  {ENABLED}"));
    assert_eq!((replicas(&world), world.registry_condition().0), (json!(0), "Stopped"));
    assert!(world.facts.status.schema_registry.is_some(), "the users' Secrets would lose the URL");
}

#[test]
fn network_policies_admit_it_to_the_brokers_and_only_their_clients_to_it() {
    let peers = "networkPolicyPeers: [{podSelector: {matchLabels: {app: shop}}}]";
    let mut world = World::with_registry(&format!("{SCRAM}, {peers}"));
    let own = json!({"podSelector": {"matchLabels": {REGISTRY: "demo"}}});
    let policy = world.get(Kind::NetworkPolicy, "demo");
    let admitting = list(&policy, "/spec/ingress").iter().filter(|rule| list(rule, "/from").contains(&own));
    let ports: Vec<&Value> =
        admitting.flat_map(|rule| list(rule, "/ports")).map(|port| &port["port"]).collect();
    assert_eq!(ports, [9091, 9093]);

    let rules = |world: &World| world.get(Kind::NetworkPolicy, NAME)["spec"]["ingress"].take();
    let from_plain = json!({"podSelector": {}});
    assert!(list(&rules(&world)[0], "/from").contains(&from_plain), "listener plain admits its namespace");
    let spec = &mut world.facts.cluster.spec;
    spec.listeners.truncate(1);
    spec.network_policy = serde_json::from_value(json!({"metricsPeers": []})).unwrap();
    world.settle();
    world.approve_plan();

    let shop = json!({"podSelector": {"matchLabels": {"app": "shop"}}});
    let own_namespace = json!([{"key": "kubernetes.io/metadata.name", "operator": "In", "values": ["ns"]}]);
    let connect = json!({"namespaceSelector": {"matchExpressions": own_namespace}, "podSelector": {"matchLabels": {"app.kubernetes.io/name": "ottla-connect"}}});
    let operator = json!({
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "ottla"}},
        "podSelector": {"matchLabels": {"app.kubernetes.io/name": "ottla-operator"}},
    });
    assert_eq!(
        rules(&world),
        json!([{"from": [shop, operator, connect], "ports": [{"port": 8081, "protocol": "TCP"}]}])
    );
}

#[test]
fn a_template_is_merged_or_refused_by_its_path() {
    let mut world = World::with_registry("");
    world.set_spec("", "schemaRegistry: {enabled: true, template: {spec: {nodeSelector: {pool: apps}}}}");
    assert_eq!(world.registry_pod()["spec"]["nodeSelector"], json!({"pool": "apps"}));
    world.set_spec("", "schemaRegistry: {enabled: true, template: {spec: {nodeSelektor: {}}}}");
    assert!(
        world.message().starts_with("spec.schemaRegistry.template.spec.nodeSelektor"),
        "{}",
        world.message()
    );
}

#[test]
fn a_service_of_another_owner_is_not_published_to_users() {
    let mut world = World::serving(cluster(SCRAM, ""));
    world.put(Kind::Service, NAME, json!({"metadata": {"name": NAME}}));
    world.set_spec(SCRAM, ENABLED);
    assert_eq!(
        (world.health().as_str(), &world.facts.status.schema_registry),
        ("False NameTaken Stalled", &None)
    );
}

#[test]
fn a_new_registry_waits_for_the_brokers_of_its_topic() {
    let mut world = World::serving(cluster("", ""));
    world.facts.cluster.spec = cluster("", ENABLED).spec;
    world.facts.cluster.spec.pools[0].replicas = 3;
    world.settle();

    assert_eq!(world.count_of(Kind::Deployment), 0);
    assert!(world.registry_condition().1.contains("3 ready brokers"), "{:?}", world.registry_condition());
}
