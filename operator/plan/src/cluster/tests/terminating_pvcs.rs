//! PVCs that are deleted while their pods run.

use api::ClusterState;

use super::*;

/// A ready cluster of three nodes, of which these have a deleted PVC.
fn with_deleted_pvcs(ids: &[i32]) -> World {
    let mut cluster = demo();
    cluster.spec.pools[0].replicas = 3;
    let mut world = World::new(cluster);
    world.reconcile();
    (0..3).for_each(|id| world.start_node("demo", id));
    world.reconcile();
    assert_eq!(world.health(), "True Ready -");

    for id in ids {
        delete(&mut world, Kind::PersistentVolumeClaim, &format!("data-demo-nodes-{id}"));
    }
    world.reconcile();
    world
}

fn delete(world: &mut World, kind: Kind, name: &str) {
    world.edit(kind, name)["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:00:00Z");
}

fn evictable_count(world: &World) -> Value {
    world.get(Kind::PodDisruptionBudget, "demo")["spec"]["maxUnavailable"].clone()
}

#[test]
fn a_terminating_pvc_is_reported_with_its_cure_and_blocks_drains_until_its_pod_is_gone() {
    let mut world = with_deleted_pvcs(&[1]);
    assert_eq!(world.health(), "False VolumeTerminating Stalled");
    assert_eq!(world.condition("StorageReady").unwrap().reason, "VolumeTerminating");
    assert!(world.message().starts_with("PersistentVolumeClaim data-demo-nodes-1 is Terminating"));
    assert!(world.message().contains("Retain"));
    assert_eq!(nodes_with_terminating_pvcs(&world.facts), [1].into());
    assert_eq!(evictable_count(&world), 0);

    // This is how a user replaces a volume.
    delete(&mut world, Kind::Pod, "demo-nodes-1");
    world.reconcile();
    assert_eq!(world.condition("StorageReady").unwrap().status, "True");
    assert_eq!(evictable_count(&world), 1);
}

#[test]
fn a_cluster_with_terminating_pvcs_neither_moves_replicas_nor_stops() {
    let mut world = with_deleted_pvcs(&[0, 1, 2]);
    assert!(world.message().contains("data-demo-nodes-0, data-demo-nodes-1, data-demo-nodes-2"));
    assert!(!world.reconcile().may_scale);

    world.facts.cluster.spec.state = ClusterState::Stopped;
    assert_eq!(stop_problem(&world.facts).unwrap().reason, Reason::VolumeTerminating);
    assert_eq!(stop_problem(&with_deleted_pvcs(&[]).facts), None);
}
