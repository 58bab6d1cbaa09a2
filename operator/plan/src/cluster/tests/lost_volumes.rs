//! `storage.autoReplace`.

use super::*;

const PVC: &str = "data-demo-nodes-1";
const POD: &str = "demo-nodes-1";

/// Three nodes, of which the second has just lost its machine.
fn with_lost_machine() -> World {
    let mut world = World::secured(demo());
    world.facts.cluster.spec.pools[0].replicas = 3;
    world.settle();
    (0..3).for_each(|id| world.start_node("demo", id));
    world.facts.cluster.spec.pools[0].storage.auto_replace = serde_json::from_str("{}").unwrap();
    world.edit(Kind::PersistentVolumeClaim, PVC)["spec"]["volumeName"] = json!("pv-1");
    world.after_minutes(1);
    assert_eq!(unschedulable_volumes(&world.facts), [""; 0]);

    let unschedulable = json!({"type": "PodScheduled", "status": "False", "reason": "Unschedulable"});
    world.edit(Kind::Pod, POD)["spec"] = json!({});
    world.edit(Kind::Pod, POD)["status"] = json!({"conditions": [unschedulable]});
    assert_eq!(unschedulable_volumes(&world.facts), ["pv-1"]);
    world.facts.deleted_machines.insert("pv-1".into(), "machine-1".into());
    world.settle();
    world
}

fn waits(world: &World) -> bool {
    matches!(replacements(&world.facts)[..], [Replacement::Wait(_)])
}

#[test]
fn the_pvc_is_deleted_after_the_delay_and_then_the_pod() {
    let mut world = with_lost_machine();
    let [volume] = world.facts.status.lost_volumes.clone().try_into().unwrap();
    assert_eq!([&volume.pvc, &volume.pod, &volume.machine], [PVC, POD, "machine-1"]);
    world.after_minutes(9);
    assert!(waits(&world));

    world.after_minutes(1);
    assert_eq!(replacements(&world.facts), [Replacement::DeletePvc { node_id: 1, volume }]);

    world.facts.objects.remove(&ObjectId::new(Kind::PersistentVolumeClaim, PVC));
    world.settle();
    assert_eq!(replacements(&world.facts), [Replacement::DeletePod(ObjectId::new(Kind::Pod, POD))]);
    assert_eq!(world.facts.status.lost_volumes, []);
}

#[test]
fn the_delay_starts_again_if_the_machine_has_returned() {
    let mut world = with_lost_machine();
    let deleted = std::mem::take(&mut world.facts.deleted_machines);
    world.after_minutes(60);
    assert_eq!(replacements(&world.facts), []);

    world.facts.deleted_machines = deleted;
    world.after_minutes(1);
    assert!(waits(&world));
}

#[test]
fn nothing_is_deleted_without_the_field_or_during_a_hold() {
    let mut world = with_lost_machine();
    world.after_minutes(60);
    let spec = world.facts.cluster.spec.clone();
    let holds: [fn(&mut api::KafkaClusterSpec); 4] = [
        |spec| spec.paused = true,
        |spec| spec.state = api::ClusterState::Stopped,
        |spec| spec.fenced_broker = Some(1),
        |spec| spec.pools[0].replicas = 2,
    ];
    for hold in holds {
        hold(&mut world.facts.cluster.spec);
        assert!(waits(&world), "{:?}", world.facts.cluster.spec);
        world.facts.cluster.spec = spec.clone();
    }

    world.facts.cluster.spec.pools[0].storage.auto_replace = None;
    assert_eq!(replacements(&world.facts), []);
    assert_eq!(unschedulable_volumes(&world.facts), [""; 0]);
}

#[test]
fn only_a_volume_that_is_tied_to_one_machine_is_local() {
    let term = |key: &str, operator: &str, values: &[&str]| json!({"matchExpressions": [{"key": key, "operator": operator, "values": values}]});
    let host = "kubernetes.io/hostname";
    let by_name = json!({"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["a"]}]});

    for (terms, expected) in [
        (vec![term(host, "In", &["a"])], Some("a")),
        (vec![term("topology.topolvm.io/node", "In", &["a"])], Some("a")),
        (vec![by_name], Some("a")),
        (vec![term("topology.kubernetes.io/zone", "In", &["a"])], None),
        (vec![term(host, "NotIn", &["a"])], None),
        (vec![term(host, "In", &["a", "b"])], None),
        (vec![term(host, "In", &["a"]), term(host, "In", &["b"])], None),
        (vec![], None),
    ] {
        let volume = json!({"spec": {"nodeAffinity": {"required": {"nodeSelectorTerms": terms}}}});
        let machine = Machine::from_volume(&serde_json::from_value(volume).unwrap());
        assert_eq!(machine.map(|machine| machine.name).as_deref(), expected, "{terms:?}");
    }
}
