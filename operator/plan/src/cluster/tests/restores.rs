//! Clusters that are restored from their volumes, from their objects, or into another namespace.

use render::{UNKNOWN_CLUSTER_ID, VolumeContents, VolumeReport};

use super::rolls::three_nodes;
use super::*;
use crate::cluster::live::adoption::ADOPT_VOLUMES;
use crate::objects::object::ObjectExt;
use crate::objects::pki::CertifiedKey;

const RESTORED: &str = "RRRRRRRRRRRRRRRRRRRRRA";
const SET: &str = "demo-nodes";

fn logs(cluster_id: &str, node_id: i32) -> VolumeContents {
    VolumeContents::Logs { cluster_id: cluster_id.to_owned(), node_id }
}

/// A new cluster whose PVCs were written by hand, with the StatefulSet that inspects them.
fn bare(replicas: u32, volumes: u8) -> World {
    let mut cluster = demo();
    cluster.spec.pools[0].replicas = replicas;
    cluster.spec.pools[0].storage.volumes = volumes;
    cluster.spec.deletion_policy = api::DeletionPolicy::Delete;

    let mut world = World::new(cluster);
    world.facts.upgrades_clusters = false;
    for node in 0..replicas {
        for volume in (0..volumes).map(render::volume_name) {
            world.put(
                Kind::PersistentVolumeClaim,
                &format!("{volume}-{SET}-{node}"),
                json!({"metadata": {}}),
            );
        }
    }

    assert_eq!(world.reconcile().cluster_id, None);
    assert_eq!(world.health(), "False InspectingVolumes Reconciling");
    world
}

fn placed(world: &World) -> Placement {
    let set = world.get(Kind::StatefulSet, SET);
    Placement::from_json(annotation(&set["spec"]["template"], names::PLACEMENT).unwrap()).unwrap()
}

/// Starts a pod whose agent exits.
fn agent_exits(world: &mut World, node: i32, code: i32, message: &str) {
    world.start(SET, node);
    world.facts.configs = None;
    world.edit(Kind::Pod, &format!("{SET}-{node}"))["status"] = json!({"initContainerStatuses": [{
        "name": "agent",
        "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        "lastState": {"terminated": {"exitCode": code, "message": message}},
    }]});
}

/// Lets the agents of the first nodes report these volumes.
pub(super) fn report(world: &mut World, nodes: &[&[VolumeContents]], image: Option<&str>) {
    for (node, volumes) in (0..).zip(nodes) {
        let report = VolumeReport { volumes: volumes.to_vec(), image: image.map(str::to_owned) };
        agent_exits(world, node, 23, &report.to_message());
    }
    world.reconcile();
}

fn confirm(world: &mut World, cluster_id: &str) {
    world.facts.cluster.metadata.annotations.insert(ADOPT_VOLUMES.to_owned(), cluster_id.to_owned());
    world.reconcile();
    // The garbage collector's part.
    if placed(world).cluster_id != UNKNOWN_CLUSTER_ID {
        world.facts.objects.retain(|id, _| id.kind != Kind::Pod);
    }
}

#[track_caller]
fn assert_waits(world: &World, reason: &str, parts: &[&str]) {
    let message = world.message();
    assert_eq!(world.health(), format!("False {reason} Stalled"), "{message}");
    assert!(parts.iter().all(|part| message.contains(part)) && !message.contains("delete"), "{message}");
    let placement = placed(world);
    assert_eq!(placement.cluster_id, UNKNOWN_CLUSTER_ID);
    assert_eq!(placement.formed_nodes.len() as u32, world.facts.cluster.node_count());
    let mut pvcs = world.facts.objects.iter().filter(|(id, _)| id.kind == Kind::PersistentVolumeClaim);
    assert!(pvcs.all(|(_, pvc)| pvc.owners().is_empty() && pvc.annotation(names::FORMED).is_none()));
}

/// What a backup tool restores of these kinds, under a newer operator.
fn restored(original: &World, namespace: &str, kinds: &[Kind]) -> World {
    let mut world = World::new(original.facts.cluster.clone());
    world.facts.cluster.metadata.namespace = Some(namespace.to_owned());
    world.facts.uid = "uid-2".to_owned();
    world.facts.new_cluster_id = RESTORED.to_owned();
    world.facts.operator_image = "ottla:2".to_owned();
    world.facts.upgrades_clusters = false;

    for (id, object) in original.facts.objects.iter().filter(|(id, _)| kinds.contains(&id.kind)) {
        let mut object = object.clone();
        object.meta_mut().owner_references = None;
        world.facts.objects.insert(id.clone(), object);
    }
    world
}

#[test]
fn volumes_that_agree_are_adopted_after_one_confirmation_and_keep_their_image() {
    let mut world = bare(3, 1);
    world.facts.cluster.spec.changes.mode = api::ChangesMode::Approve;
    report(&mut world, &[&[logs(RESTORED, 0)], &[logs(RESTORED, 1)]], Some("ottla:0"));
    assert!(world.message().contains("pod demo-nodes-2 to inspect"), "{}", world.message());
    report(&mut world, &[&[logs(RESTORED, 0)], &[logs(RESTORED, 1)], &[logs(RESTORED, 2)]], Some("ottla:0"));
    let command = format!(
        "kubectl annotate --overwrite -n ns kafkaclusters.ottla.dev demo --field-manager=ottla-cli {ADOPT_VOLUMES}={RESTORED}"
    );
    assert_waits(&world, "WaitingForAdoption", &[&command, "keeps its image ottla:0"]);
    confirm(&mut world, "another");
    assert_waits(&world, "WaitingForAdoption", &[&command, "names another cluster"]);

    confirm(&mut world, RESTORED);
    let placement = placed(&world);
    let set = world.get(Kind::StatefulSet, SET);
    assert_eq!((placement.cluster_id.as_str(), placement.formed_nodes.len()), (RESTORED, 3));
    assert_eq!(placement.initial_controllers, Vec::<String>::new());
    assert_eq!(annotation(&set["spec"]["volumeClaimTemplates"][0], names::CLUSTER_ID), Some(RESTORED));
    assert_eq!(nodes_with_new_volumes(&world.facts), [].into());
    (0..3).for_each(|node| world.start(SET, node));
    world.reconcile();
    assert_eq!(
        (world.health().as_str(), world.facts.status.image.as_deref()),
        ("True Ready -", Some("ottla:0"))
    );
}

#[test]
fn an_empty_volume_among_restored_ones_is_treated_as_lost() {
    let mut world = bare(3, 2);
    let [a, b, c] = [0, 1, 2].map(|node| logs(RESTORED, node));
    report(&mut world, &[&[a.clone(), a], &[b.clone(), b], &[c, VolumeContents::Empty]], None);
    assert_waits(
        &world,
        "WaitingForAdoption",
        &["other replicas: data1-demo-nodes-2;", "gets ottla:1 unless"],
    );

    confirm(&mut world, RESTORED);
    assert_eq!((placed(&world).formed_nodes.len(), nodes_with_new_volumes(&world.facts)), (3, [2].into()));
    world.facts.starting_empty.insert(2);
    world.reconcile();
    assert_eq!((placed(&world).formed_nodes, placed(&world).initial_controllers.len()), ([0, 1].into(), 0));
}

#[test]
fn volumes_that_disagree_are_listed_and_never_adopted() {
    let foreign = VolumeContents::Foreign { file: "PG_VERSION".to_owned() };
    for (third, described) in [
        (logs("other", 2), "(data-demo-nodes-2 has node 2 of cluster other,"),
        (logs(RESTORED, 7), "(data-demo-nodes-2 has node 7 of"),
        (logs("$(reboot)", 2), "(data-demo-nodes-2 has node 2 of"),
        (foreign, "(data-demo-nodes-2 has other files, such as \"PG_VERSION\""),
    ] {
        let mut world = bare(3, 1);
        report(&mut world, &[&[logs(RESTORED, 0)], &[logs(RESTORED, 1)], &[third]], None);
        confirm(&mut world, RESTORED);
        assert_waits(&world, "ForeignVolume", &[described, "data-demo-nodes-0 has node 0"]);
    }
}

#[test]
fn too_few_controllers_with_data_are_reported() {
    let mut world = bare(3, 1);
    report(&mut world, &[&[logs(RESTORED, 0)], &[VolumeContents::Empty], &[VolumeContents::Empty]], None);
    assert_waits(&world, "WaitingForAdoption", &["only 1 of 3 controllers"]);
    let mut world = bare(1, 2);
    report(&mut world, &[&[VolumeContents::Empty, logs(RESTORED, 0)]], None);
    assert_waits(&world, "VolumeLost", &["not its metadata", "(data-demo-nodes-0)"]);
}

#[test]
fn empty_volumes_start_a_new_cluster_unless_data_is_expected() {
    let mut world = bare(1, 1);
    confirm(&mut world, RESTORED);
    report(&mut world, &[&[VolumeContents::Empty]], None);
    assert_waits(&world, "VolumeLost", &["all volumes are empty"]);
    world.facts.cluster.metadata.annotations.clear();
    assert_eq!(world.reconcile().cluster_id, Some(world.facts.new_cluster_id.clone()));
    assert_eq!((placed(&world).formed_nodes.len(), placed(&world).initial_controllers.len()), (0, 1));
}

#[test]
fn a_new_cluster_whose_pvcs_were_bound_to_restored_volumes_offers_to_adopt_them() {
    let mut world = World::new(demo());
    world.reconcile();
    agent_exits(&mut world, 0, 12, "the volume belongs to another cluster");
    world.reconcile();
    report(&mut world, &[&[logs(RESTORED, 0)]], None);
    assert_waits(&world, "WaitingForAdoption", &[RESTORED]);
    confirm(&mut world, RESTORED);
    world.start(SET, 0);
    assert_eq!(world.reconcile().cluster_id.as_deref(), Some(RESTORED));
    assert_eq!(world.health(), "True Ready -");

    // A cluster that has been ready never gives up its identity.
    agent_exits(&mut world, 0, 12, "the volume belongs to another cluster");
    assert_eq!(world.reconcile().cluster_id.as_deref(), Some(RESTORED));
}

#[test]
fn each_record_of_the_identity_restores_the_cluster_id_and_the_image() {
    let original = three_nodes();
    for kind in [Kind::PersistentVolumeClaim, Kind::Secret, Kind::StatefulSet] {
        let mut world = restored(&original, "ns", &[kind]);
        assert_eq!(world.reconcile().cluster_id, original.facts.status.cluster_id, "{kind:?}");
        assert_eq!(
            (world.facts.image().as_str(), placed(&world).formed_nodes.len()),
            ("ottla:1", 3),
            "{kind:?}"
        );
    }
}

#[test]
fn a_copy_in_another_namespace_gets_no_pod_with_the_certificate_or_the_addresses_of_the_original() {
    let mut original = three_nodes();
    let key = CertifiedKey::new_ca("nodes of ns/demo since then", jiff::Timestamp::UNIX_EPOCH, 1).unwrap();
    original.facts.certificates.as_mut().unwrap().keystore = key.key + &key.certificate;
    original.reconcile();
    let kinds = [Kind::PersistentVolumeClaim, Kind::Secret, Kind::StatefulSet];
    assert_eq!(Certificates::stored(&restored(&original, "ns", &kinds).facts), original.facts.certificates);

    let mut copy = restored(&original, "copy", &kinds);
    copy.start(SET, 0);
    assert_eq!(Certificates::stored(&copy.facts), None);
    let first = copy.plan();
    assert_eq!(first.deletions, [ObjectId::new(Kind::StatefulSet, SET)]);
    assert!(first.objects.iter().all(|(id, _)| id.kind != Kind::StatefulSet));
    copy.reconcile();
    assert_eq!(Certificates::stored(&copy.facts), copy.facts.certificates);
    assert!(!placed(&copy).to_json().contains(".ns.svc"), "{:?}", placed(&copy));
    assert_eq!(copy.facts.image(), "ottla:1");

    // A copied pod that the new StatefulSet has adopted.
    copy.start(SET, 0);
    let placement = placed(&original).to_json();
    copy.edit(Kind::Pod, "demo-nodes-0")["metadata"]["annotations"][names::PLACEMENT] = json!(placement);
    assert_eq!(copy.plan().deletions, [ObjectId::new(Kind::Pod, "demo-nodes-0")]);
}

#[test]
fn a_cluster_that_is_named_like_another_service_account_gets_its_own() {
    let mut world = World::new(demo());
    world.put(Kind::ServiceAccount, "demo", json!({"metadata": {"name": "demo"}}));
    let theirs = world.get(Kind::ServiceAccount, "demo");
    world.reconcile();
    world.start(SET, 0);
    world.reconcile();
    assert_eq!((world.health().as_str(), world.get(Kind::ServiceAccount, "demo")), ("True Ready -", theirs));

    world.facts.objects.remove(&ObjectId::new(Kind::ServiceAccount, "demo"));
    world.reconcile();
    let set = world.get(Kind::StatefulSet, SET);
    assert_eq!(text(&set, "/spec/template/spec/serviceAccountName"), "demo-pods");
    assert_eq!(world.get(Kind::ServiceAccount, "demo-pods")["metadata"]["name"], "demo-pods");
}
