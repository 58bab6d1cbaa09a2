//! Whom the NetworkPolicies admit without a login, and how they are narrowed.

use k8s_openapi::api::networking::v1::NetworkPolicy;

use super::security::{SCRAM, cluster};
use super::*;
use crate::cluster::live::network_policy::{self, Admitted};
use crate::cluster::names::APPROVED;

const RESTRICTED: &str = "AnonymousAccessRestricted";
const GRANTS: &str = "topicNamespaces: [a, '*']\n  userNamespaces: [{namespace: b, prefixes: [b.]}]\n  \
                      mirrorNamespaces: [{namespace: c, prefixes: [''], access: [Read]}]";
const SHOP: &str = "networkPolicyPeers: [{podSelector: {matchLabels: {app: shop}}}]";

fn pod(namespace: &str, name: &str) -> ClientPod {
    ClientPod {
        name: name.to_owned(),
        namespace: namespace.to_owned(),
        labels: [("app.kubernetes.io/name".to_owned(), name.to_owned())].into(),
        namespace_labels: [(network_policy::NAMESPACE_NAME.to_owned(), namespace.to_owned())].into(),
    }
}

impl World {
    /// Whether the live policy admits a pod with this `app.kubernetes.io/name`.
    fn admits(&self, (policy, port): (&str, u16), namespace: &str, name: &str) -> bool {
        let id = ObjectId::new(Kind::NetworkPolicy, policy);
        let address = "10.1.0.1".parse().unwrap();
        match network_policy::admitted(&self.facts, &id, port).unwrap() {
            Admitted::All => true,
            Admitted::Only(peers) => {
                peers.iter().any(|it| network_policy::admits(it, "ns", address, Some(&pod(namespace, name))))
            }
        }
    }

    fn admits_strangers(&self, port: u16) -> bool {
        self.admits(("demo", port), "other", "app")
    }

    fn pending(&self) -> &api::PlanStatus {
        self.facts.status.plan.as_ref().unwrap()
    }

    pub(super) fn approve_plan(&mut self) {
        let hash = self.pending().hash.clone();
        self.annotate(APPROVED, &hash);
        self.settle();
    }

    fn restriction(&self) -> (&str, &str) {
        let condition = self.condition(RESTRICTED).unwrap();
        (&condition.status, &condition.reason)
    }
}

/// A cluster as the operator of 0.5.0 has left it: every port is open, and the status says nothing about that.
fn upgraded(more: &str) -> World {
    let mut open = cluster(SCRAM, more);
    open.spec.listeners[1].allow_anonymous = true;
    let mut world = World::serving(open);

    world.facts.cluster = cluster(SCRAM, more);
    world.facts.status.conditions.retain(|condition| condition.kind != RESTRICTED);
    world
}

#[test]
fn a_listener_without_a_login_admits_only_its_own_and_granted_namespaces() {
    let world = World::serving(cluster(SCRAM, GRANTS));
    for (namespace, name, is_admitted) in [
        ("ns", "app", true),
        ("a", "app", true),
        ("b", "app", true),
        ("c", "ottla-mirror", true),
        ("ottla", "ottla-console", true),
        ("ottla", "ottla-operator", true),
        ("ottla", "app", false),
        ("other", "app", false),
        ("other", "ottla-console", false),
        ("other", "ottla-operator", false),
        ("other", "ottla-connect", false),
    ] {
        assert_eq!(world.admits(("demo", 9092), namespace, name), is_admitted, "{namespace}/{name}");
    }
    assert!(world.admits_strangers(9093), "a login guards that listener");

    assert_eq!(world.restriction(), ("True", "AsWanted"));
    let message = &world.condition(RESTRICTED).unwrap().message;
    let expected =
        "listener plain has no login, and admits only namespace ns, namespace a, namespace b, namespace c;";
    assert!(message.starts_with(expected), "{message}");
}

#[test]
fn a_registry_without_logins_admits_whom_the_listeners_do() {
    let mut world =
        World::secured(cluster("tls: false", &format!("{GRANTS}\n  schemaRegistry: {{enabled: true}}")));
    world.settle();

    let policies = world.facts.objects_of::<NetworkPolicy>().map(|(id, _)| id.name.as_str());
    let registry = (policies.last().unwrap(), api::SchemaRegistry::PORT);
    assert!(world.admits(registry, "a", "app") && world.admits(registry, "ottla", "ottla-operator"));
    assert!(!world.admits(registry, "other", "app"));
}

#[test]
fn an_open_listener_and_a_missing_policy_are_not_called_restricted() {
    let open = World::serving(cluster("allowAnonymous: true", ""));
    assert!(open.admits_strangers(9093) && !open.admits_strangers(9092));
    assert_eq!(open.restriction(), ("False", "OpenWithoutLogin"));

    let switched_off = World::serving(cluster(SCRAM, "networkPolicy: {enabled: false}"));
    assert_eq!(switched_off.restriction().0, "Unknown");
}

#[test]
fn an_upgrade_narrows_nothing_until_that_is_approved() {
    for mode in ["Automatic", "Approve"] {
        let mut world = upgraded(&format!("changes: {{mode: {mode}}}"));
        world.annotate(APPROVED, &live::approval::hash(&world.facts));
        let policy = world.get(Kind::NetworkPolicy, "demo");

        world.after_minutes(1);
        world.after_minutes(1);
        assert_eq!(world.get(Kind::NetworkPolicy, "demo"), policy);
        assert_eq!((world.health().as_str(), world.pending().approved), ("True Ready -", None));
        assert_eq!(world.restriction(), ("False", "OpenSinceUpgrade"));
        assert!(world.condition(RESTRICTED).unwrap().message.ends_with(&world.pending().hash));
        assert_eq!(
            world.pending().without_restart,
            ["the NetworkPolicy of listener plain admits only namespace ns, and no longer everyone"]
        );

        world.approve_plan();
        assert!(!world.admits_strangers(9092));
        assert_eq!((world.restriction().0, &world.facts.status.plan), ("True", &None));
    }
}

#[test]
fn a_narrowing_that_waits_holds_no_other_change() {
    let mut world = upgraded("");
    world.set_config("num.partitions", Some("3"));
    let plan = world.settle();
    assert_eq!((plan.restarts.len(), &plan.held), (1, &None));
    assert!(world.admits_strangers(9092));

    let mut world = upgraded("");
    world.settle();
    world.facts.cluster.spec.listeners[1].allow_anonymous = true;
    world.after_minutes(1);
    assert_eq!(world.facts.status.plan, None);
}

#[test]
fn the_plan_names_the_connected_clients_that_it_would_cut_off() {
    let mut world = upgraded("");
    world.settle();
    assert_eq!(
        world.pending().clients,
        ["of listener plain may be cut off, and it is unknown which: no broker is ready"]
    );

    let mut connections = Connections::default();
    for (listener, address, namespace) in [
        ("PLAIN", "10.1.0.1", Some("ns")),
        ("PLAIN", "10.1.0.2", Some("other")),
        ("PLAIN", "10.1.0.3", None),
        ("PLAIN", "127.0.0.1", None),
        ("APPS", "10.1.0.4", Some("other")),
    ] {
        let address = address.parse().unwrap();
        let client_id = Some("billing\n".to_owned());
        connections.clients.insert(ConnectedClient { listener: listener.to_owned(), address, client_id });
        connections.pods.extend(namespace.map(|namespace| (address, pod(namespace, "app"))));
    }
    connections.unknown.push("broker 1: fenced".to_owned());
    world.facts.exposure.connections = Some(connections);

    world.settle();
    assert_eq!(
        world.pending().clients,
        [
            r"would be cut off from listener plain: 'billing\n' at pod other/app, 'billing\n' at 10.1.0.3 (no pod found)",
            "of listener plain may be cut off, and it is unknown which: broker 1: fenced",
        ]
    );
}

#[test]
fn a_spec_that_narrows_is_not_ready_until_its_approval_and_widens_at_once() {
    let mut world = World::serving(cluster(SCRAM, "topicNamespaces: [a, b]"));
    world.facts.cluster = cluster(SCRAM, "topicNamespaces: [a, c]");
    world.after_minutes(1);
    assert_eq!(world.health(), "False WaitingForApproval Reconciling");
    assert_eq!(
        world.pending().without_restart,
        ["the NetworkPolicy of listener plain no longer admits namespace b"]
    );
    assert!(world.admits(("demo", 9092), "b", "app") && world.admits(("demo", 9092), "c", "app"));

    world.approve_plan();
    assert!(!world.admits(("demo", 9092), "b", "app"));
    assert_eq!(world.health(), "True Ready -");

    // The annotation is still there, and approves no other narrowing.
    for narrower in [
        cluster(SCRAM, "topicNamespaces: [c]"),
        cluster(&format!("{SCRAM}, {SHOP}"), "topicNamespaces: [a, c]"),
    ] {
        world.facts.cluster = narrower;
        world.after_minutes(1);
        assert_eq!(world.health(), "False WaitingForApproval Reconciling");
        assert!(world.admits(("demo", 9092), "a", "app") && world.admits_strangers(9093));
    }
}

#[test]
fn wider_peers_need_no_approval() {
    let by_name = "{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ns}}}";
    for (before, after, waits) in [
        ("{podSelector: {matchLabels: {app: shop}}}", "{podSelector: {}}", false),
        ("{podSelector: {}}", by_name, false),
        (by_name, "{namespaceSelector: {}}", false),
        ("{ipBlock: {cidr: 10.1.0.0/16, except: [10.1.1.0/24]}}", "{ipBlock: {cidr: 10.0.0.0/8}}", false),
        ("{ipBlock: {cidr: 10.0.0.0/8}}", "{ipBlock: {cidr: 10.0.0.0/8, except: [10.1.1.0/24]}}", true),
        ("{namespaceSelector: {}}", "{podSelector: {}}", true),
        ("{podSelector: {}}", "{podSelector: {matchLabels: {app: shop}}}", true),
    ] {
        let mut world = World::serving(cluster(&format!("networkPolicyPeers: [{before}]"), ""));
        world.facts.cluster = cluster(&format!("networkPolicyPeers: [{after}]"), "");
        assert_eq!(!world.settle().narrowings.is_empty(), waits, "{before} -> {after}");
    }
}

#[test]
fn one_approval_covers_a_narrowing_and_the_restarts_after_it() {
    let approve = "changes: {mode: Approve}";
    let mut world = World::serving(cluster(SCRAM, approve));
    world.facts.cluster = cluster(&format!("{SCRAM}, {SHOP}"), approve);
    world.set_config("num.partitions", Some("3"));
    assert_eq!(world.settle().problems.len(), 1);
    assert!(world.message().ends_with(&world.pending().hash), "{}", world.message());

    world.approve_plan();
    assert!(!world.admits_strangers(9093));
    let plan = world.settle();
    assert_eq!((plan.restarts.len(), &plan.held), (1, &None));
}

#[test]
fn a_port_is_never_open_while_a_pod_serves_it_without_a_login() {
    let mut world = World::serving(cluster(SCRAM, ""));
    world.facts.cluster = cluster("tls: true", "");
    assert_eq!(world.settle().restarts.len(), 1);
    assert!(!world.admits_strangers(9093), "it is closed before the first pod restarts");
    world.start_secured_pod();
    world.after_minutes(1);

    world.facts.cluster = cluster(SCRAM, "");
    assert_eq!(world.settle().restarts.len(), 1);
    assert!(!world.admits_strangers(9093));
    world.start_secured_pod();
    world.after_minutes(1);
    assert!(world.admits_strangers(9093));
}
