//! Further bootstrap Services: their names in certificates, and the switch.

use super::security::{SCRAM, cluster};
use super::*;
use crate::objects::labels::CLUSTER;

const ACTIVE: &str = "{name: old, state: Active}";

impl World {
    fn set_bootstrap_services(&mut self, entries: &str) {
        self.facts.cluster.spec.bootstrap_services = api::from_yaml(&format!("[{entries}]")).unwrap();
        self.after_minutes(0);
    }
}

fn beside_old_service() -> World {
    let mut world = World::serving(cluster(SCRAM, ""));
    let ports = json!([{"port": 9091}, {"port": 9093, "targetPort": "tcp-clientstls", "nodePort": 31000}]);
    let service = json!({
        "metadata": {"name": "old"},
        "spec": {"type": "LoadBalancer", "selector": {"strimzi.io/cluster": "shop"}, "ports": ports},
        "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.9"}]}},
    });
    world.put(Kind::Service, "old", service);
    world
}

#[test]
fn a_service_is_in_the_certificate_first_then_switched_and_never_deleted() {
    let mut world = beside_old_service();
    let mut expected = world.get(Kind::Service, "old");

    world.set_bootstrap_services("{name: old}");
    assert!(["old", "old.ns.svc", "192.0.2.9"].iter().all(|host| world.presented().covers(host)));
    assert_eq!(world.get(Kind::Service, "old"), expected);

    expected["spec"]["selector"] = world.get(Kind::Service, "demo-bootstrap")["spec"]["selector"].take();
    expected["spec"]["ports"] = json!([{"port": 9093, "targetPort": 9093, "nodePort": 31000}]);
    for entries in [ACTIVE, "{name: old}", ""] {
        world.set_bootstrap_services(entries);
        assert_eq!(world.get(Kind::Service, "old"), expected);
        assert_eq!(world.plan().changes, []);
    }
}

#[test]
fn a_service_that_cannot_be_switched_is_unchanged() {
    for (patch, cause) in [
        (
            json!({"metadata": {"ownerReferences": [{"kind": "Kafka", "name": "shop"}]}}),
            "kubectl patch -n ns service old",
        ),
        (json!({"spec": {"selector": {CLUSTER: "other"}}}), "leads to KafkaCluster other"),
        (json!({"spec": {"ports": [{"port": 9093}, {"port": 5432}]}}), "has the port 5432"),
        (json!({"spec": {"type": "ExternalName"}}), "ExternalName"),
    ] {
        let mut world = beside_old_service();
        merge(&mut world.edit(Kind::Service, "old"), &patch);
        let before = world.get(Kind::Service, "old");

        world.set_bootstrap_services(ACTIVE);
        assert_eq!(world.health(), "False ServiceNotAdopted Stalled");
        assert!(world.message().contains(cause), "{}", world.message());
        assert_eq!(world.get(Kind::Service, "old"), before);
    }
}

#[test]
fn a_switch_waits_for_approval_and_for_a_broker() {
    let mut world = beside_old_service();
    let before = world.get(Kind::Service, "old");

    world.facts.cluster.spec.changes.mode = api::ChangesMode::Approve;
    world.set_bootstrap_services(ACTIVE);
    assert_eq!(
        world.facts.status.plan.as_ref().unwrap().without_restart,
        ["Service old is switched to this cluster"]
    );

    world.facts.cluster.spec.changes.mode = api::ChangesMode::Automatic;
    world.facts.objects.retain(|id, _| id.kind != Kind::Pod);
    world.settle();
    assert_eq!(world.get(Kind::Service, "old"), before);
}

#[test]
fn a_missing_service_exists_while_its_entry_is_active() {
    let mut world = World::serving(cluster(SCRAM, ""));
    for (entries, exists) in [("{name: old}", false), (ACTIVE, true), ("", false)] {
        world.set_bootstrap_services(entries);
        assert_eq!(world.has(Kind::Service, "old"), exists, "{entries}");
    }

    world.set_bootstrap_services("{name: demo-pods, state: Active}");
    assert_eq!(world.health(), "False InvalidSpec Stalled");
}
