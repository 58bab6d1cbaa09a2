//! `storage.autoReplace`.

use super::*;

const PVC: &str = "data-demo-nodes-1";
const POD: &str = "demo-nodes-1";

/// Three nodes, each on a machine of its own.
fn with_local_volumes() -> World {
    let mut world = World::secured(demo());
    world.facts.cluster.spec.pools[0].replicas = 3;
    world.settle();
    (0..3).for_each(|id| world.start_node("demo", id));
    world.facts.cluster.spec.pools[0].storage.auto_replace = serde_json::from_str("{}").unwrap();
    world.edit(Kind::PersistentVolumeClaim, PVC)["spec"]["volumeName"] = json!("pv-1");
    world.after_minutes(1);
    assert_eq!(unschedulable_volumes(&world.facts), [""; 0]);

    for id in 0..3 {
        world.edit(Kind::Pod, &format!("demo-nodes-{id}"))["spec"]["nodeName"] =
            json!(format!("machine-{id}"));
    }
    world
}

/// The second node's machine has just returned with an empty disk.
fn with_wiped_disk() -> World {
    let mut world = with_local_volumes();
    let agent = json!({
        "name": "agent",
        "started": false,
        "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        "lastState": {"terminated": {"exitCode": 21}},
    });
    world.edit(Kind::Pod, POD)["status"] = json!({"initContainerStatuses": [agent]});
    assert_eq!(empty_volumes(&world.facts), ["pv-1"]);
    world.facts.wiped_machines.insert("pv-1".into(), "machine-1".into());
    world.settle();
    world
}

/// The second node has just lost its machine.
fn with_lost_machine() -> World {
    let mut world = with_local_volumes();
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
fn an_empty_disk_is_replaced_after_the_delay_however_often_the_agent_restarts() {
    let mut world = with_wiped_disk();
    let [volume] = world.facts.status.lost_volumes.clone().try_into().unwrap();
    world.edit(Kind::Pod, POD)["status"]["initContainerStatuses"][0]["state"] = json!({"running": {}});
    world.after_minutes(9);
    assert!(waits(&world));

    world.after_minutes(1);
    assert_eq!(replacements(&world.facts), [Replacement::DeletePvc { node_id: 1, volume }]);

    world.edit(Kind::PersistentVolumeClaim, PVC)["metadata"]["deletionTimestamp"] =
        json!("2026-01-01T00:00:00Z");
    assert_eq!(replacements(&world.facts), [Replacement::DeletePod(ObjectId::new(Kind::Pod, POD))]);
}

#[test]
fn neither_a_disk_that_has_returned_nor_a_new_volume_is_replaced() {
    let mut returned = with_wiped_disk();
    returned.edit(Kind::Pod, POD)["status"]["initContainerStatuses"][0]["started"] = json!(true);

    let mut new = with_wiped_disk();
    new.edit(Kind::PersistentVolumeClaim, PVC)["metadata"]["annotations"] = json!({});

    for mut world in [returned, new] {
        world.after_minutes(60);
        assert_eq!(replacements(&world.facts), []);
        assert_eq!(world.facts.status.lost_volumes, []);
    }
}

#[test]
fn an_empty_volume_that_is_not_replaced_is_reported_as_lost() {
    let mut world = with_wiped_disk();
    world.facts.wiped_machines.clear();
    world.after_minutes(60);
    assert_eq!(replacements(&world.facts), []);
    assert_eq!(world.health(), "False VolumeLost Stalled");
    assert!(world.message().contains(PVC), "{}", world.message());
}

/// Whether the lost volume waits for a machine, if its pod has these fields. Beside the machines of the other two pods there
/// is a ready one with the fields of `spare`.
fn awaits_machine(mut world: World, pod: Value, spare: Option<Value>) -> bool {
    let mut spec =
        json!({"affinity": {"podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": []}}});
    merge(&mut spec, &pod);
    merge(&mut world.edit(Kind::Pod, POD)["spec"], &spec);

    let named = |name: &str| json!({"metadata": {"name": name}});
    let machines = [named("machine-0"), named("machine-2")].into_iter().chain(spare).map(|fields| {
        let ready = json!({"type": "Ready", "status": "True"});
        let mut machine = json!({"metadata": {"name": "spare"}, "status": {"conditions": [ready]}});
        merge(&mut machine, &fields);
        serde_json::from_value(machine).unwrap()
    });
    awaited_machine(&world.facts, 1, &world.facts.status.lost_volumes[0], &Vec::from_iter(machines)).is_some()
}

#[test]
fn a_new_volume_waits_for_a_machine_without_another_replica() {
    let tainted = json!({"spec": {"taints": [{"key": "kafka", "effect": "NoSchedule"}]}});
    let labelled = json!({"metadata": {"labels": {"disk": "nvme"}}});
    let term = json!({"matchExpressions": [{"key": "disk", "operator": "In", "values": ["nvme"]}]});
    let affinity = json!({"affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}}});

    for (pod, spare, expected) in [
        (json!({}), None, true),
        (json!({}), Some(json!({})), false),
        (json!({}), Some(json!({"spec": {"unschedulable": true}})), true),
        (json!({}), Some(json!({"status": null})), true),
        (json!({}), Some(tainted.clone()), true),
        (json!({"tolerations": [{"key": "kafka", "operator": "Exists"}]}), Some(tainted), false),
        (json!({"nodeSelector": {"disk": "nvme"}}), Some(json!({})), true),
        (affinity.clone(), Some(json!({})), true),
        (affinity, Some(labelled), false),
    ] {
        assert_eq!(
            awaits_machine(with_lost_machine(), pod.clone(), spare.clone()),
            expected,
            "{pod} {spare:?}"
        );
    }

    let own = json!({"metadata": {"name": "machine-1"}});
    assert!(!awaits_machine(with_wiped_disk(), json!({}), Some(own)));
}

#[test]
fn no_machine_is_awaited_if_pods_share_one_already_or_the_scheduler_keeps_them_apart() {
    let mut sharing = with_lost_machine();
    sharing.edit(Kind::Pod, "demo-nodes-2")["spec"]["nodeName"] = json!("machine-0");
    assert!(!awaits_machine(sharing, json!({"nodeSelector": {"disk": "nvme"}}), None));

    let term = json!({"topologyKey": "kubernetes.io/hostname"});
    let required = json!({"requiredDuringSchedulingIgnoredDuringExecution": [term]});
    for apart in [required, Value::Null] {
        assert!(!awaits_machine(with_lost_machine(), json!({"affinity": {"podAntiAffinity": apart}}), None));
    }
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
