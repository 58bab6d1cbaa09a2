//! With `storage.autoExpand`, volumes are expanded before replicas are copied to them.

use model::{NodeId, PartitionIndex, TopicPartition, VolumeSpace};

use super::*;
use crate::Patch;
use crate::cluster::balance::{Balancer, Moves, Observed, PlacedPartition};

const GIB: u64 = 1 << 30;
const DIRS: [&str; 2] = ["/var/lib/ottla/data", "/var/lib/ottla-1/data"];

/// Three brokers with volumes of 10Gi.
fn running(max_size: &str, volumes: u8) -> World {
    let mut world = World::new(demo());
    let pool = &mut world.facts.cluster.spec.pools[0];
    pool.replicas = 3;
    let storage = json!({"size": "10Gi", "volumes": volumes, "autoExpand": {"maxSize": max_size}});
    pool.storage = serde_json::from_value(storage).unwrap();

    world.reconcile();
    (0..3).for_each(|id| world.start_node("demo", id));
    world.reconcile();
    (0..3).for_each(|id| set_capacity(&mut world, id, "10Gi"));
    world
}

fn set_capacity(world: &mut World, id: i32, size: &str) {
    let status = json!({"phase": "Bound", "capacity": {"storage": size}});
    world.edit(Kind::PersistentVolumeClaim, &format!("data-demo-nodes-{id}"))["status"] = status;
}

/// Each broker has `counts[id]` partitions of 1 GiB, and file systems of `total_gib`.
fn observe(world: &World, counts: [usize; 3], total_gib: u64) -> Observed {
    let space = VolumeSpace { total_bytes: total_gib * GIB, other_bytes: 0 };
    let dirs = &DIRS[..world.facts.cluster.spec.pools[0].storage.volumes.into()];

    let mut observed = Observed::default();
    for (id, count) in (0..).map(NodeId).zip(counts) {
        observed.brokers.insert(id, None);
        observed.volumes.insert(id, dirs.iter().map(|dir| ((*dir).to_owned(), space)).collect());
        for _ in 0..count {
            let name = TopicPartition::new("t", PartitionIndex(observed.partitions.len() as i32));
            observed
                .partitions
                .insert(name, PlacedPartition { replicas: vec![id], replication_factor: 1, bytes: GIB });
        }
    }
    adjust_volumes(&world.facts, &mut observed);
    observed
}

fn planned_shortage(world: &World, observed: &Observed) -> Option<Shortage> {
    let moves = moves(&world.facts, observed, &mut Balancer::default(), &[]).unwrap();
    assert!(moves.bytes > 0);
    shortage(&world.facts, observed, &moves)
}

fn expansion(pvc: &str, size: &str) -> ObjectChange {
    ObjectChange { id: ObjectId::new(Kind::PersistentVolumeClaim, pvc), patch: Patch::Storage(size.into()) }
}

#[test]
fn a_scale_down_waits_until_the_broker_reports_the_space() {
    let mut world = running("100Gi", 1);
    world.facts.leaving = [1, 2].into();
    assert_eq!(planned_shortage(&world, &observe(&world, [2; 3], 10)), None);

    let before = observe(&world, [7; 3], 10);
    let Shortage { expansions, problem } = planned_shortage(&world, &before).unwrap();
    assert_eq!(expansions, [expansion("data-demo-nodes-0", "30Gi")]);
    assert_eq!(problem.reason, Reason::Resizing);

    world.carry_out(&Plan { changes: expansions, ..Plan::default() });
    assert_eq!(planned_shortage(&world, &before).unwrap().expansions, []);
    set_capacity(&mut world, 0, "30Gi");
    assert_eq!(planned_shortage(&world, &before).unwrap().expansions, []);
    assert_eq!(planned_shortage(&world, &observe(&world, [7; 3], 30)), None);
}

#[test]
fn a_higher_replication_factor_expands_no_further_than_the_maximum() {
    let mut world = running("12Gi", 1);
    let tripled = |world: &World, total_gib| {
        let mut observed = observe(world, [4; 3], total_gib);
        observed.partitions.values_mut().for_each(|placed| placed.replication_factor = 3);
        planned_shortage(world, &observed)
    };
    let expected = [0, 1, 2].map(|id| expansion(&format!("data-demo-nodes-{id}"), "12Gi"));
    assert_eq!(tripled(&world, 10).unwrap().expansions, expected);

    // A file system is smaller than its volume.
    (0..3).for_each(|id| set_capacity(&mut world, id, "12Gi"));
    let problem = tripled(&world, 11).unwrap().problem;
    assert!(problem.is_stalled && problem.message.contains("autoExpand.maxSize"), "{problem:?}");
    assert_eq!(tripled(&world, 12), None);
}

#[test]
fn the_preview_of_a_rebalance_lists_the_expansion_of_the_empty_broker() {
    let world = running("100Gi", 1);
    let mut observed = observe(&world, [21, 21, 0], 10);
    for id in [0, 1] {
        observed.expandable_volumes.get_mut(&NodeId(id)).unwrap().get_mut(DIRS[0]).unwrap().total_bytes =
            30 * GIB;
    }

    let preview =
        preview(String::new(), &world.facts, world.plan(), Vec::new(), observed, Balancer::default());
    assert_eq!(preview.problems, [""; 0]);
    let [line] = preview.plan.unwrap().without_restart.try_into().unwrap();
    assert!(line.contains("data-demo-nodes-2 grows to ") && line.ends_with("copied to it"), "{line}");
}

#[test]
fn only_the_destination_of_several_volumes_is_expanded() {
    let world = running("100Gi", 2);
    let mut observed = observe(&world, [9, 0, 0], 10);
    let all: BTreeSet<TopicPartition> = observed.partitions.keys().cloned().collect();
    let destinations = all.iter().map(|name| (name.clone(), DIRS[1].to_owned())).collect();
    observed.log_dirs.insert(NodeId(0), [(DIRS[0].to_owned(), all)].into());
    let moves = Moves { relocations: [(NodeId(0), destinations)].into(), ..Moves::default() };

    let cluster = &world.facts.cluster;
    let second = names::Names(cluster).pvc(&cluster.spec.pools[0], 0, 1);
    assert_eq!(
        shortage(&world.facts, &observed, &moves).unwrap().expansions,
        [expansion(&second.name, "15Gi")]
    );
}

#[test]
fn a_replaced_volume_is_expanded_before_its_node_starts() {
    let pvc = "data-demo-nodes-1";
    let mut world = running("100Gi", 1);
    world.edit(Kind::Pod, "demo-nodes-1")["status"] = json!({});
    world.edit(Kind::PersistentVolumeClaim, pvc)["metadata"]["annotations"] = json!({});
    world.edit(Kind::PersistentVolumeClaim, pvc)["status"] = json!({"phase": "Pending"});
    world.facts.replica_bytes.insert(1, 7 * GIB);
    assert_eq!(awaited_expansion(&world.facts, 1), None);

    world.facts.replica_bytes.insert(1, 35 * GIB);
    for (capacity, request, waits) in
        [(None, "10Gi", true), (Some("10Gi"), "50Gi", true), (Some("50Gi"), "50Gi", false)]
    {
        if let Some(capacity) = capacity {
            set_capacity(&mut world, 1, capacity);
        }
        world.reconcile();
        assert_eq!(
            world.get(Kind::PersistentVolumeClaim, pvc)["spec"]["resources"]["requests"]["storage"],
            request
        );
        assert_eq!(awaited_expansion(&world.facts, 1).is_some(), waits);
    }
}
