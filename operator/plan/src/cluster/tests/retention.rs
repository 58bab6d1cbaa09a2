//! What can delete a cluster's PVCs.

use api::DeletionPolicy;

use super::*;
use crate::objects::labels::CLUSTER;

const PVC: &str = "data-demo-nodes-0";
const SYNC_OPTIONS: &str = "argocd.argoproj.io/sync-options";
const FLUX_PRUNE: &str = "kustomize.toolkit.fluxcd.io/prune";

fn running(policy: DeletionPolicy) -> World {
    let mut cluster = demo();
    cluster.spec.deletion_policy = policy;
    cluster.spec.pools[0].storage.volumes = 2;
    let mut world = World::new(cluster);
    world.reconcile();
    world.start_pod("demo");
    world.reconcile();
    world
}

fn metadata(world: &World, pvc: &str) -> Value {
    world.get(Kind::PersistentVolumeClaim, pvc)["metadata"].take()
}

/// The kind of each owner of a PVC, with a `*` for its controller.
fn owners(world: &World, pvc: &str) -> Vec<String> {
    let kind =
        |owner: &Value| text(owner, "/kind").to_owned() + if owner["controller"] == true { "*" } else { "" };
    list(&metadata(world, pvc), "/ownerReferences").iter().map(kind).collect()
}

fn when_deleted(world: &World) -> Value {
    world.get(Kind::StatefulSet, "demo-nodes")["spec"]["persistentVolumeClaimRetentionPolicy"]["whenDeleted"]
        .take()
}

/// Gives the PVC to the StatefulSet, as `whenDeleted: Delete` does.
fn give_to_stateful_set(world: &mut World) {
    world.edit(Kind::StatefulSet, "demo-nodes")["spec"]["persistentVolumeClaimRetentionPolicy"]["whenDeleted"] =
        json!("Delete");
    let uid = world.get(Kind::StatefulSet, "demo-nodes")["metadata"]["uid"].clone();
    world.edit(Kind::PersistentVolumeClaim, PVC)["metadata"]["ownerReferences"] =
        json!([{"kind": "StatefulSet", "uid": uid, "controller": true}]);
}

#[test]
fn the_cluster_owns_its_pvcs_only_under_policy_delete_whatever_else_is_blocked() {
    let blockers: [fn(&mut World); 6] = [
        |_| {},
        |world| world.set_config("num.partitons", Some("5")),
        |world| world.facts.cluster.spec.pools[0].replicas = 2,
        |world| world.facts.cluster.spec.paused = true,
        |world| world.facts.cluster.spec.changes.mode = api::ChangesMode::Approve,
        |world| world.edit(Kind::Secret, "demo-identity")["data"]["clusterId"] = json!(""),
    ];
    for block in blockers {
        let mut world = running(DeletionPolicy::Retain);
        let spec = world.get(Kind::StatefulSet, "demo-nodes")["spec"].clone();
        block(&mut world);

        for (policy, expected) in [
            (DeletionPolicy::Retain, &[][..]),
            (DeletionPolicy::Delete, &["KafkaCluster*"]),
            (DeletionPolicy::Retain, &[]),
        ] {
            world.facts.cluster.spec.deletion_policy = policy;
            world.reconcile();
            assert_eq!(owners(&world, PVC), expected);
            assert_eq!(owners(&world, "data1-demo-nodes-0"), expected);
            assert_eq!(when_deleted(&world), "Retain");
            assert_eq!(world.get(Kind::StatefulSet, "demo-nodes")["spec"], spec);
        }
    }
}

#[test]
fn pvcs_that_a_stateful_set_owns_are_migrated_without_a_restart() {
    for (policy, expected) in
        [(DeletionPolicy::Delete, &["KafkaCluster*"][..]), (DeletionPolicy::Retain, &[])]
    {
        let mut world = running(policy);
        give_to_stateful_set(&mut world);
        let template = "/spec/volumeClaimTemplates/0/metadata/annotations";
        let old = json!({names::CLUSTER_ID: "AAAAAAAAAAAAAAAAAAAAAA"});
        *world.edit(Kind::StatefulSet, "demo-nodes").pointer_mut(template).unwrap() = old.clone();
        world.edit(Kind::PersistentVolumeClaim, PVC)["metadata"]["annotations"] = old;
        let mut spec = world.get(Kind::StatefulSet, "demo-nodes")["spec"].clone();

        assert_eq!(restarts(&world.reconcile()), Vec::<String>::new());
        assert_eq!(owners(&world, PVC), expected);
        assert_eq!(metadata(&world, PVC)["annotations"][SYNC_OPTIONS], "Prune=false,Delete=false");
        spec["persistentVolumeClaimRetentionPolicy"]["whenDeleted"] = json!("Retain");
        assert_eq!(world.get(Kind::StatefulSet, "demo-nodes")["spec"], spec);
        assert_eq!(world.health(), "True Ready -");
    }
}

/// Removing the StatefulSet's reference would only make its controller add it again.
#[test]
fn a_stateful_set_that_cannot_be_updated_shares_its_pvcs_with_the_cluster() {
    let mut world = running(DeletionPolicy::Delete);
    give_to_stateful_set(&mut world);
    let changes = world.plan().changes;
    world.carry_out(&Plan { changes, ..Plan::default() });
    assert_eq!(owners(&world, PVC), ["StatefulSet*", "KafkaCluster"]);
    assert_eq!(world.plan().changes, []);
}

#[test]
fn migration_keeps_a_drained_pool_drained() {
    let mut world = running(DeletionPolicy::Delete);
    give_to_stateful_set(&mut world);
    world.edit(Kind::StatefulSet, "demo-nodes")["metadata"]["annotations"] = json!({names::DRAINED: "true"});
    let (_, set) = world.plan().objects.into_iter().find(|(id, _)| id.kind == Kind::StatefulSet).unwrap();
    assert_eq!(annotation(&set.to_json(), names::DRAINED), Some("true"));
}

#[test]
fn other_owners_of_a_pvc_are_kept() {
    let mut world = running(DeletionPolicy::Retain);
    world.edit(Kind::PersistentVolumeClaim, PVC)["metadata"]["ownerReferences"] =
        json!([{"kind": "Restore", "uid": "r", "controller": true}]);
    world.facts.cluster.spec.deletion_policy = DeletionPolicy::Delete;
    assert!(
        world
            .plan()
            .changes
            .iter()
            .all(|change| change.adopts(&world.facts) && !change.releases(&world.facts))
    );

    world.reconcile();
    assert_eq!(owners(&world, PVC), ["Restore*", "KafkaCluster"]);
    world.facts.cluster.spec.deletion_policy = DeletionPolicy::Retain;
    assert!(world.plan().changes.iter().all(|change| change.releases(&world.facts)));

    world.reconcile();
    assert_eq!(owners(&world, PVC), ["Restore*"]);
}

#[test]
fn a_deleted_stateful_set_is_recreated_on_the_same_pvcs() {
    let mut world = running(DeletionPolicy::Delete);
    let pvc = world.get(Kind::PersistentVolumeClaim, PVC);
    let spec_and_start = |world: &World| {
        let mut spec = world.get(Kind::StatefulSet, "demo-nodes")["spec"].clone();
        let annotation = &mut spec["template"]["metadata"]["annotations"]["ottla.dev/placement"];
        let mut placement = render::Placement::from_json(annotation.as_str().unwrap()).unwrap();
        let started_ms = placement.started_ms.take().unwrap();
        *annotation = placement.to_json().into();
        (spec, started_ms)
    };
    let (spec, started_ms) = spec_and_start(&world);

    world.facts.objects.retain(|id, _| !matches!(id.kind, Kind::StatefulSet | Kind::Pod));
    assert_eq!(world.plan().changes, []);
    world.reconcile();
    let (recreated, restarted_ms) = spec_and_start(&world);
    assert_eq!(recreated, spec);
    assert!(restarted_ms > started_ms, "the cluster starts from nothing");
    assert_eq!(world.get(Kind::PersistentVolumeClaim, PVC), pvc);
}

#[test]
fn the_pvcs_of_stopped_and_removed_nodes_follow_the_policy() {
    let mut world = running(DeletionPolicy::Retain);
    // Node 1 was scaled down, and its PVCs have not been deleted yet.
    world.start_node("demo", 1);
    world.facts.objects.retain(|id, _| id.kind != Kind::Pod);
    world.facts.cluster.spec.state = api::ClusterState::Stopped;
    world.edit(Kind::StatefulSet, "demo-nodes")["spec"]["replicas"] = json!(0);

    for (policy, expected) in
        [(DeletionPolicy::Delete, &["KafkaCluster*"][..]), (DeletionPolicy::Retain, &[])]
    {
        world.facts.cluster.spec.deletion_policy = policy;
        world.reconcile();
        assert_eq!(owners(&world, PVC), expected);
        assert_eq!(owners(&world, "data1-demo-nodes-1"), expected);
    }
}

#[test]
fn a_recreated_cluster_waits_for_the_pvcs_that_its_predecessor_owned() {
    let mut world = running(DeletionPolicy::Delete);
    world.facts.uid = "uid-2".to_owned();
    world.facts.objects.retain(|id, _| id.kind == Kind::PersistentVolumeClaim);
    let plan = world.reconcile();
    assert_eq!((plan.cluster_id, world.health().as_str()), (None, "False WaitingForDeletion Reconciling"));
    assert_eq!(metadata(&world, PVC)["ownerReferences"][0]["uid"], "uid-1");
}

#[test]
fn a_cluster_that_was_deleted_with_cascade_orphan_is_adopted_with_its_pvcs() {
    let mut world = running(DeletionPolicy::Delete);
    world.facts.uid = "uid-2".to_owned();
    world.facts.new_cluster_id = "BBBBBBBBBBBBBBBBBBBBBB".to_owned();
    world.facts.objects.retain(|id, _| id.kind != Kind::Pod);
    world.facts.objects.values_mut().for_each(|object| object.meta_mut().owner_references = None);
    assert_eq!(world.reconcile().cluster_id.as_deref(), Some("AAAAAAAAAAAAAAAAAAAAAA"));
    assert_eq!(metadata(&world, PVC)["ownerReferences"][0]["uid"], "uid-2");
}

#[test]
fn a_pvc_that_a_user_created_is_left_alone_until_a_broker_serves_from_it() {
    let mut cluster = demo();
    cluster.spec.deletion_policy = DeletionPolicy::Delete;
    let mut world = World::new(cluster);
    let pvc = json!({"metadata": {}, "spec": {"resources": {"requests": {"storage": "500Mi"}}}});
    world.put(Kind::PersistentVolumeClaim, PVC, pvc);
    let pvc = world.get(Kind::PersistentVolumeClaim, PVC);
    world.reconcile();
    super::restores::report(&mut world, &[&[render::VolumeContents::Empty]], None);
    assert_eq!(world.get(Kind::PersistentVolumeClaim, PVC), pvc);

    world.start_pod("demo");
    world.reconcile();
    assert_eq!(owners(&world, PVC), ["KafkaCluster*"]);
    let pvc = world.get(Kind::PersistentVolumeClaim, PVC);
    assert_eq!(pvc["metadata"]["labels"], json!({CLUSTER: "demo", names::POOL: "nodes"}));
    assert_eq!(pvc["spec"]["resources"]["requests"]["storage"], "1Gi");
}

#[test]
fn pvcs_are_created_with_the_annotations_against_pruning() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    let annotations = &metadata(&world, PVC)["annotations"];
    assert_eq!(annotations[SYNC_OPTIONS], "Prune=false,Delete=false");
    assert_eq!(annotations["argocd.argoproj.io/compare-options"], "IgnoreExtraneous");
    assert_eq!(annotations[FLUX_PRUNE], "disabled");
}

#[test]
fn gitops_options_that_a_user_has_set_are_kept() {
    for (name, found, expected) in [
        (SYNC_OPTIONS, "", "Prune=false,Delete=false"),
        (SYNC_OPTIONS, "Replace=true", "Replace=true,Prune=false,Delete=false"),
        (SYNC_OPTIONS, "PruneLast=true, Prune=confirm", "PruneLast=true, Prune=confirm,Delete=false"),
        (SYNC_OPTIONS, "Delete=false,Prune=false", "Delete=false,Prune=false"),
        (FLUX_PRUNE, "enabled", "enabled"),
    ] {
        let mut world = running(DeletionPolicy::Retain);
        world.edit(Kind::PersistentVolumeClaim, PVC)["metadata"]["annotations"][name] = json!(found);
        world.reconcile();
        assert_eq!(metadata(&world, PVC)["annotations"][name], expected);
    }
}
