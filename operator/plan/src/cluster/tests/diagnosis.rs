//! Why a pod does not start, and the correction of storage that never took effect.

use super::rolls::three_nodes;
use super::*;
use crate::objects::event::ObjectEvent;

const PVC: &str = "data-demo-nodes-0";
const QUOTA: &str = "pods \"demo-nodes-2\" is forbidden: exceeded quota: q";

fn add_event(world: &mut World, kind: Kind, name: &str, reason: &str, note: &str) {
    let subject = ObjectId::new(kind, name);
    assert!(event_subjects(&world.facts).iter().any(|(id, _)| *id == subject), "{subject} is not watched");
    world.facts.events.push(ObjectEvent { subject, reason: reason.to_owned(), note: note.to_owned() });
    world.reconcile();
}

fn refuse_last_pod(world: &mut World, error: &str) {
    world.facts.objects.remove(&ObjectId::new(Kind::Pod, "demo-nodes-2"));
    let note = format!("create Pod demo-nodes-2 in StatefulSet demo-nodes failed error: {error}");
    add_event(world, Kind::StatefulSet, "demo-nodes", "FailedCreate", &note);
}

/// One node whose PVC has the class `typo` and is not bound.
fn unbound() -> World {
    let mut cluster = demo();
    cluster.spec.pools[0].storage.class = Some("typo".to_owned());
    let mut world = World::new(cluster);
    world.reconcile();
    world.start_pod("demo");

    let mut pod = world.edit(Kind::Pod, "demo-nodes-0");
    pod["spec"] = json!({});
    pod["status"] = json!({"phase": "Pending"});
    drop(pod);

    let mut pvc = world.edit(Kind::PersistentVolumeClaim, PVC);
    pvc["status"] = json!({"phase": "Pending"});
    pvc["metadata"]["labels"]["app.kubernetes.io/managed-by"] = json!("ottla-operator");
    drop(pvc);
    world
}

#[test]
fn a_refused_pod_stalls_the_cluster_unless_the_refusal_passes() {
    let mut world = three_nodes();
    assert_eq!(event_subjects(&world.facts), []);
    refuse_last_pod(&mut world, "pods is forbidden: status unknown for quota: q");
    assert_eq!(world.condition("Stalled"), None);
    refuse_last_pod(&mut world, QUOTA);
    world.assert_stalled("PodRefused", &["demo-nodes-2", "exceeded quota: q"]);
}

#[test]
fn the_template_of_a_refused_pod_is_corrected_outside_a_window() {
    let mut world = three_nodes();
    let window = api::Window { cron: "0 2 * * sat".to_owned(), duration: "4h".to_owned(), time_zone: None };
    world.facts.cluster.spec.changes.windows = vec![window];

    let template = json!({"spec": {"priorityClassName": "high"}});
    world.facts.cluster.spec.pools[0].template = serde_json::from_value(template).unwrap();
    let priority = |world: &World| {
        world.get(Kind::StatefulSet, "demo-nodes")["spec"]["template"]["spec"]["priorityClassName"].take()
    };
    world.reconcile();
    assert_eq!(priority(&world), Value::Null);

    refuse_last_pod(&mut world, QUOTA);
    assert_eq!(priority(&world), "high");
    assert_eq!(world.reconcile().restarts, []);
}

#[test]
fn a_broker_that_is_killed_for_memory_stalls_the_cluster_until_it_has_run_for_a_while() {
    let mut world = three_nodes();
    for (finished_at, is_stalled) in [("2026-01-01T00:00:00Z", true), ("2025-12-31T23:00:00Z", false)] {
        let mut pod = world.edit(Kind::Pod, "demo-nodes-1");
        pod["spec"]["containers"] = json!([{"name": "broker", "resources": {"limits": {"memory": "128Mi"}}}]);
        let broker = &mut pod["status"]["containerStatuses"][0];
        broker["restartCount"] = json!(2);
        broker["lastState"] =
            json!({"terminated": {"reason": "OOMKilled", "exitCode": 137, "finishedAt": finished_at}});
        drop(pod);
        world.reconcile();

        if is_stalled {
            world.assert_stalled("OOMKilled", &["demo-nodes-1", "128Mi", "resources.limits.memory"])
        } else {
            assert_eq!(world.condition("Stalled"), None)
        }
    }
}

#[test]
fn a_failed_volume_is_named_while_its_broker_is_down_and_listed_for_a_while_afterwards() {
    let mut world = three_nodes();
    let message =
        "stopped\nottla-broker: the node failed: log directory /var/lib/ottla/data failed: I/O error\n";
    let waiting = json!({"waiting": {"reason": "CrashLoopBackOff"}});
    let running = json!({"running": {}});

    for (state, finished_at, is_stalled, is_listed) in [
        (&waiting, "2025-12-31T23:00:00Z", true, true),
        (&running, "2026-01-01T00:00:00Z", false, true),
        (&running, "2025-12-31T23:00:00Z", false, false),
    ] {
        let mut pod = world.edit(Kind::Pod, "demo-nodes-1");
        let broker = &mut pod["status"]["containerStatuses"][0];
        broker["state"] = state.clone();
        broker["lastState"] =
            json!({"terminated": {"exitCode": 20, "message": message, "finishedAt": finished_at}});
        drop(pod);
        world.reconcile();

        if is_stalled {
            world.assert_stalled("VolumeFailed", &["PVC data-demo-nodes-1", "I/O error"])
        } else {
            assert_eq!(world.condition("Stalled"), None)
        }

        assert_eq!(world.facts.status.failed_volumes.len(), usize::from(is_listed));
    }
}

#[test]
fn a_failed_expansion_is_reported_with_its_error_and_can_be_lowered() {
    let mut world = three_nodes();
    world.edit(Kind::PersistentVolumeClaim, PVC)["status"] = json!({"capacity": {"storage": "1Gi"}});
    world.facts.cluster.spec.pools[0].storage.size = "2Gi".parse().unwrap();
    world.reconcile();
    assert_eq!(world.health(), "False Resizing Reconciling");
    add_event(&mut world, Kind::PersistentVolumeClaim, PVC, "VolumeResizeFailed", "no capacity");
    world.assert_stalled("ResizeFailed", &[PVC, "1Gi to 2Gi", "no capacity"]);

    world.facts.cluster.spec.pools[0].storage.size = "1500Mi".parse().unwrap();
    world.reconcile();
    let pvc = world.get(Kind::PersistentVolumeClaim, PVC);
    assert_eq!(pvc["spec"]["resources"]["requests"]["storage"], "1500Mi");
}

#[test]
fn a_missing_storage_class_is_named_and_can_be_corrected() {
    let mut world = unbound();
    let note = "storageclass.storage.k8s.io \"typo\" not found";
    add_event(&mut world, Kind::PersistentVolumeClaim, PVC, "ProvisioningFailed", note);
    world.assert_stalled("StorageClassNotFound", &[PVC, "typo", "storage.class"]);

    world.facts.cluster.spec.pools[0].storage.class = Some("fast".to_owned());
    world.reconcile();
    assert!(!world.facts.objects.contains_key(&ObjectId::new(Kind::PersistentVolumeClaim, PVC)));
    let set = world.get(Kind::StatefulSet, "demo-nodes");
    assert_eq!(set["spec"]["volumeClaimTemplates"][0]["spec"]["storageClassName"], "fast");
}

#[test]
fn a_pvc_that_has_or_waits_for_data_is_never_replaced() {
    for patch in [
        json!({"status": {"phase": "Bound"}}),
        json!({"status": {"phase": "Lost"}}),
        json!({"spec": {"volumeName": "restored"}}),
        json!({"spec": {"dataSource": {"kind": "VolumeSnapshot", "name": "backup"}}}),
    ] {
        let mut world = unbound();
        merge(&mut world.edit(Kind::PersistentVolumeClaim, PVC), &patch);
        world.facts.cluster.spec.pools[0].storage.class = Some("fast".to_owned());
        world.reconcile();
        assert_eq!(
            world.get(Kind::PersistentVolumeClaim, PVC)["spec"]["storageClassName"],
            "typo",
            "{patch}"
        );
    }
}
