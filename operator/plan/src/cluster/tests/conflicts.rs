//! Clusters that generate the same names, and clusters that are recreated with other pools.

use api::{ClusterState, DeletionPolicy, Pool, Role};

use super::*;
use crate::objects::labels::CLUSTER;
use crate::objects::object::{ObjectExt, StatefulSetExt};

const FIRST_ID: &str = "AAAAAAAAAAAAAAAAAAAAAA";

/// A cluster with a combined pool, followed by broker-only pools. Each pool is its name, first node ID and replicas.
fn cluster(name: &str, pools: &[(&str, i32, u32)]) -> KafkaCluster {
    let mut cluster = demo();
    cluster.metadata.name = name.to_owned();
    let first = cluster.spec.pools.remove(0);
    for (index, &(name, first_node_id, replicas)) in pools.iter().enumerate() {
        let roles = if index == 0 { first.roles.clone() } else { vec![Role::Broker] };
        cluster.spec.pools.push(Pool {
            name: name.to_owned(),
            first_node_id,
            replicas,
            roles,
            ..first.clone()
        });
    }
    cluster
}

impl World {
    fn running(cluster: KafkaCluster) -> World {
        let mut world = World::new(cluster);
        world.run();
        world
    }

    /// Starts all pods.
    fn run(&mut self) {
        self.reconcile();
        for pool in self.facts.cluster.spec.pools.clone() {
            let set = format!("{}-{}", self.facts.cluster.metadata.name, pool.name);
            names::node_ids(&pool).for_each(|id| self.start(&set, id));
        }
        self.reconcile();
        assert_eq!(self.health(), "True Ready -", "{}", self.message());
    }

    /// Deletes the cluster under the policy `Retain`.
    fn deleted(mut self) -> World {
        self.facts.objects.retain(|id, _| id.kind == Kind::PersistentVolumeClaim);
        self
    }

    /// A new cluster with the policy `Delete` and larger volumes in the same namespace.
    fn with_new(&self, mut cluster: KafkaCluster) -> World {
        cluster.spec.deletion_policy = DeletionPolicy::Delete;
        cluster.spec.pools.iter_mut().for_each(|pool| pool.storage.size = "5Gi".parse().unwrap());
        let mut world = World::new(cluster);
        world.facts.uid = format!("after {}", self.facts.uid);
        world.facts.new_cluster_id = "BBBBBBBBBBBBBBBBBBBBBB".to_owned();
        world.facts.objects = self.facts.objects.clone();
        world.facts.retain_running_nodes();
        world
    }

    /// Reconciles and scales, and asserts that none of the objects of `other` has changed or would be deleted.
    fn reconcile_beside(&mut self, other: &World) -> Plan {
        let plan = self.reconcile();
        let smaller = shrinks(&self.facts).into_iter().map(|shrink| (shrink.id, shrink.object));
        let objects = stopped_sets(&self.facts).into_iter().chain(smaller).collect();
        self.carry_out(&Plan { objects, ..Plan::default() });
        for (id, object) in &other.facts.objects {
            assert_eq!(self.facts.objects.get(id), Some(object), "{id}");
        }
        plan
    }

    fn stateful_sets(&self) -> Vec<(&str, u64)> {
        let sets = self.facts.own_stateful_sets();
        sets.map(|set| (set.name(), set.replicas().unwrap() as u64)).collect()
    }

    #[track_caller]
    pub(super) fn assert_stalled(&self, reason: &str, parts: &[&str]) {
        assert_eq!(self.health(), format!("False {reason} Stalled"), "{}", self.message());
        assert!(parts.iter().all(|part| self.message().contains(part)), "{}", self.message());
    }
}

#[test]
fn a_cluster_never_changes_the_objects_of_a_running_cluster_with_the_same_names() {
    let shop = World::running(cluster("shop", &[("eu-nodes", 0, 3)]));
    for (replicas, state) in
        [(1, ClusterState::Running), (5, ClusterState::Running), (3, ClusterState::Stopped)]
    {
        let mut second = shop.with_new(cluster("shop-eu", &[("nodes", 0, replicas), ("more", 10, 1)]));
        second.facts.cluster.spec.state = state;
        assert_eq!(second.reconcile_beside(&shop).cluster_id, None);
        second.assert_stalled("NameTaken", &["StatefulSet shop-eu-nodes", "belongs to KafkaCluster shop,"]);
        assert_eq!((second.stateful_sets(), second.facts.leaving.len()), (vec![], 0));
        // Its clients must not reach the pods of the first one.
        assert_eq!(second.get(Kind::Service, "shop-eu-external-0")["spec"]["selector"][CLUSTER], "shop-eu");
        assert!(second.facts.status.listeners.iter().all(|listener| listener.name != "external"));
    }
}

#[test]
fn the_retained_pvcs_of_another_cluster_are_used_only_after_they_are_relabelled() {
    let shop = World::running(cluster("shop", &[("eu-nodes", 0, 1)])).deleted();
    let mut second = shop.with_new(cluster("shop-eu", &[("nodes", 0, 1)]));
    assert_eq!(second.reconcile_beside(&shop).cluster_id, None);
    second.assert_stalled(
        "ForeignVolume",
        &["KafkaCluster shop,", "data-shop-eu-nodes-0", "ottla.dev/cluster=shop-eu"],
    );
    assert_eq!(second.stateful_sets(), []);

    let labels = json!({CLUSTER: "shop-eu", names::POOL: "nodes"});
    second.edit(Kind::PersistentVolumeClaim, "data-shop-eu-nodes-0")["metadata"]["labels"] = labels;
    assert_eq!(second.reconcile().cluster_id.as_deref(), Some(FIRST_ID));
    assert_eq!(second.stateful_sets(), [("shop-eu-nodes", 1)]);
}

#[test]
fn a_running_cluster_does_not_scale_up_onto_the_pvcs_of_another_cluster() {
    let shop = World::running(cluster("shop", &[("eu-nodes", 2, 1), ("eu-more", 10, 1)])).deleted();
    let mut second = shop.with_new(cluster("shop-eu", &[("nodes", 0, 1)]));
    second.run();
    second.facts.cluster.spec.pools =
        cluster("shop-eu", &[("nodes", 0, 3), ("more", 10, 1), ("free", 20, 1)]).spec.pools;
    second.reconcile_beside(&shop);
    second.assert_stalled("ForeignVolume", &["data-shop-eu-nodes-2", "data-shop-eu-more-10"]);
    assert_eq!(second.stateful_sets(), [("shop-eu-free", 1), ("shop-eu-nodes", 1)]);
}

#[test]
fn a_pvc_of_another_cluster_is_not_taken_for_that_of_a_removed_node() {
    let shop = World::running(cluster("shop", &[("eu-nodes", 1, 1)])).deleted();
    let mut second = shop.with_new(cluster("shop-eu", &[("nodes", 0, 1)]));
    second.run();
    assert_eq!(retired(&second.facts, FIRST_ID), []);
}

#[test]
fn a_cluster_that_already_runs_on_the_pvc_of_another_keeps_its_pods_and_gives_up_ownership() {
    let mut world = World::new(cluster("shop-eu", &[("nodes", 0, 1)]));
    world.facts.cluster.spec.deletion_policy = DeletionPolicy::Delete;
    world.run();

    let uid = world.get(Kind::StatefulSet, "shop-eu-nodes")["metadata"]["uid"].clone();
    let mut pvc = world.edit(Kind::PersistentVolumeClaim, "data-shop-eu-nodes-0");
    pvc["metadata"]["labels"][CLUSTER] = json!("shop");
    pvc["metadata"]["ownerReferences"] = Value::Null;
    drop(pvc);

    let released = world.get(Kind::PersistentVolumeClaim, "data-shop-eu-nodes-0");
    world.edit(Kind::PersistentVolumeClaim, "data-shop-eu-nodes-0")["metadata"]["ownerReferences"] =
        json!([{"kind": "StatefulSet", "uid": uid}]);
    world.facts.cluster.spec.pools[0].storage.size = "5Gi".parse().unwrap();
    assert_eq!(restarts(&world.reconcile()), Vec::<String>::new());

    world.assert_stalled("ForeignVolume", &["data-shop-eu-nodes-0"]);
    assert_eq!(world.get(Kind::PersistentVolumeClaim, "data-shop-eu-nodes-0"), released);
    assert_eq!(world.stateful_sets(), [("shop-eu-nodes", 1)]);
}

#[test]
fn the_pvcs_of_another_application_with_the_same_stateful_set_name_are_left_alone() {
    let mut other = World::new(demo());
    other.put(
        Kind::StatefulSet,
        "demo-nodes",
        json!({"metadata": {"uid": "other"}, "spec": {"replicas": 1}}),
    );
    let pvc = json!({"metadata": {}, "spec": {"resources": {"requests": {"storage": "1Gi"}}}});
    other.put(Kind::PersistentVolumeClaim, "data-demo-nodes-0", pvc);
    let mut world = other.with_new(demo());
    world.reconcile_beside(&other);
    world.assert_stalled("NameTaken", &["StatefulSet demo-nodes already exists and has another owner"]);
}

#[test]
fn the_pvcs_of_a_strimzi_cluster_with_the_same_names_are_not_mounted() {
    let mut other = World::new(demo());
    let metadata = json!({"labels": {"strimzi.io/cluster": "demo"}});
    let pvc = json!({"metadata": metadata, "spec": {"resources": {"requests": {"storage": "1Gi"}}}});
    other.put(Kind::PersistentVolumeClaim, "data-demo-nodes-0", pvc);
    let mut world = other.with_new(demo());
    world.reconcile_beside(&other);
    world.assert_stalled("ForeignVolume", &["Strimzi", "data-demo-nodes-0", "another namespace"]);
    assert_eq!(world.stateful_sets(), []);
}

#[test]
fn the_service_of_another_cluster_is_not_advertised() {
    // The bootstrap Service of the listener `external` of `shop` is `shop-external-bootstrap`.
    let shop = World::running(cluster("shop", &[("nodes", 0, 1)]));
    let mut second = shop.with_new(cluster("shop-external", &[("nodes", 0, 1)]));
    second.reconcile_beside(&shop);
    second.assert_stalled("NameTaken", &["Service shop-external-bootstrap", "KafkaCluster shop,"]);
    assert!(second.facts.status.listeners.iter().all(|listener| listener.name != "internal"));

    let first = World::running(cluster("shop-external", &[("nodes", 0, 1)]));
    let mut shop = first.with_new(cluster("shop", &[("nodes", 0, 1)]));
    shop.reconcile_beside(&first);
    shop.assert_stalled("NameTaken", &["Service shop-external-bootstrap", "KafkaCluster shop-external,"]);
}

#[test]
fn a_cluster_that_is_recreated_without_some_of_its_nodes_stalls_and_names_their_pvcs() {
    let original = [("nodes", 0, 3), ("more", 10, 1)];
    let old = World::running(cluster("c", &original)).deleted();
    let all_nodes = "PersistentVolumeClaims data-c-nodes-0, data-c-nodes-1, data-c-nodes-2:";
    for (pools, pvcs, remedy) in [
        (&[("main", 0, 3), ("more", 10, 1)][..], all_nodes, "pool nodes (firstNodeId: 0);"),
        (&[("main", 100, 1), ("more", 10, 1)], all_nodes, "pool nodes (firstNodeId: 0);"),
        (&[("nodes", 100, 3), ("more", 10, 1)], all_nodes, "pool nodes (firstNodeId: 0);"),
        (&[("nodes", 1, 3), ("more", 10, 1)], "PersistentVolumeClaim data-c-nodes-0:", "pool nodes"),
        (&[("nodes", 0, 3)], "PersistentVolumeClaim data-c-more-10:", "pool more (firstNodeId: 10);"),
        (&[("more", 0, 3), ("nodes", 10, 1)], "data-c-more-10, data-c-nodes-0", "and pool nodes"),
    ] {
        let mut world = old.with_new(cluster("c", pools));
        assert_eq!(world.reconcile_beside(&old).cluster_id, None);
        world.assert_stalled("OrphanedVolume", &[pvcs, remedy]);
        assert_eq!(world.condition("StorageReady").unwrap().status, "False");
        assert_eq!(world.stateful_sets(), []);
    }

    // Fewer replicas are a scale-down.
    for pools in [original, [("nodes", 0, 1), ("more", 10, 1)]] {
        let mut world = old.with_new(cluster("c", &pools));
        assert_eq!(world.reconcile().cluster_id.as_deref(), Some(FIRST_ID));
        assert_eq!(world.stateful_sets(), [("c-more", 1), ("c-nodes", 3)]);
    }
}

#[test]
fn a_cluster_that_is_recreated_with_fewer_volumes_does_not_adopt_any_pvc() {
    let mut with_three = cluster("c", &[("nodes", 0, 1)]);
    with_three.spec.pools[0].storage.volumes = 3;
    let mut old = World::running(with_three).deleted();
    old.facts.objects.retain(|id, _| id.name != "data1-c-nodes-0");
    let mut world = old.with_new(cluster("c", &[("nodes", 0, 1)]));
    world.reconcile_beside(&old);
    world.assert_stalled("ForeignVolume", &["data2-c-nodes-0"]);
}

#[test]
fn only_pvcs_that_may_have_data_of_this_cluster_stall_it() {
    let former = json!([{"kind": "KafkaCluster", "name": "c", "uid": "uid-1"}]);
    let annotated = |formed: Value| json!({"metadata": {"annotations": {names::FORMED: formed}}});
    let mut bound = annotated(Value::Null);
    bound["spec"]["volumeName"] = json!("pv-1");

    for (patch, stalls) in [
        (bound, true),
        (annotated(Value::Null), false),
        (annotated(json!("false")), false),
        (json!({"metadata": {"deletionTimestamp": "2026-01-01T00:00:00Z"}}), false),
        (json!({"metadata": {"ownerReferences": former}}), false),
        (json!({"metadata": {"labels": {names::POOL: "original"}}}), false),
    ] {
        let mut old = World::running(cluster("c", &[("nodes", 0, 1)])).deleted();
        merge(&mut old.edit(Kind::PersistentVolumeClaim, "data-c-nodes-0"), &patch);
        let mut world = old.with_new(cluster("c", &[("main", 0, 1)]));
        world.reconcile_beside(&old);
        assert_eq!(world.stateful_sets().is_empty(), stalls, "{patch}");
    }
}

#[test]
fn a_message_names_a_limited_number_of_pvcs() {
    let old = World::running(cluster("c", &[("nodes", 0, 1), ("more", 10, 25)])).deleted();
    let mut world = old.with_new(cluster("c", &[("nodes", 0, 1)]));
    world.reconcile();
    world.assert_stalled("OrphanedVolume", &["data-c-more-29 and 5 more:"]);
}

#[test]
fn the_pvcs_of_a_pool_whose_stateful_set_is_deleted_while_it_is_drained_are_reported_and_kept() {
    let mut world = World::new(cluster("c", &[("nodes", 0, 1), ("more", 10, 1)]));
    world.facts.cluster.spec.deletion_policy = DeletionPolicy::Delete;
    world.run();
    world.facts.objects.retain(|id, _| !id.name.starts_with("c-more"));
    world.facts.cluster.spec.pools[1].name = "other".to_owned();
    world.reconcile();
    world.assert_stalled("OrphanedVolume", &["data-c-more-10", "restore pool more (firstNodeId: 10)"]);
    assert_eq!(world.stateful_sets(), [("c-nodes", 1)]);
    let pvc = world.get(Kind::PersistentVolumeClaim, "data-c-more-10");
    assert_eq!(pvc["metadata"]["ownerReferences"], Value::Null);

    world.facts.cluster.spec.pools[1].name = "more".to_owned();
    world.run();
}

#[test]
fn a_cluster_that_runs_beside_the_pvcs_of_its_predecessor_reports_them_and_keeps_running() {
    let old = World::running(cluster("c", &[("nodes", 0, 1)])).deleted();
    let mut world = World::new(demo()).with_new(cluster("c", &[("main", 0, 1)]));
    world.run();
    world.facts.objects.extend(old.facts.objects.clone());
    world.facts.objects.retain(|id, _| id.kind != Kind::StatefulSet);
    world.reconcile_beside(&old);
    world.assert_stalled("OrphanedVolume", &["data-c-nodes-0", "an earlier cluster"]);
    assert_eq!(world.stateful_sets(), [("c-main", 1)]);
}
