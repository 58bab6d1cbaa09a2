//! Which pods restart, in which order, and what they wait for.

use super::*;
use crate::objects::labels::RESTART;

/// A cluster of three ready nodes.
pub(super) fn three_nodes() -> World {
    let mut cluster = demo();
    cluster.spec.pools[0].replicas = 3;
    let mut world = World::new(cluster);
    world.reconcile();
    (0..3).for_each(|id| world.start_node("demo", id));
    world.reconcile();
    world
}

/// The nodes that may restart next, or the reason why none may.
fn turns(world: &World, active_controller: Option<i32>) -> Result<Vec<i32>, String> {
    let restarts = plan(&world.facts).restarts;
    let turn = restart_candidates(&world.facts, &restarts, active_controller);
    turn.map(|pods| pods.iter().map(|pod| pod.node_id).collect())
        .map_err(|problem| problem.reason.to_string())
}

#[test]
fn one_pod_restarts_at_a_time_and_the_active_controller_last() {
    let mut world = three_nodes();
    assert_eq!(world.health(), "True Ready -");

    world.set_config("num.partitions", Some("4"));
    let plan = world.reconcile();
    assert_eq!(plan.restarts.len(), 3);
    assert_eq!(
        world.message(),
        "pod demo-nodes-0 needs a restart (config num.partitions); 2 more pod(s) will follow in a rolling restart"
    );
    assert_eq!(turns(&world, Some(0)), Ok(vec![1, 2]));
    assert_eq!(turns(&world, None), Ok(vec![0, 1, 2]));

    // Pods whose brokers run but are not ready also restart one at a time.
    for id in [0, 2] {
        world.edit(Kind::Pod, &format!("demo-nodes-{id}"))["status"]["conditions"] = json!([]);
    }
    assert_eq!(turns(&world, Some(0)), Ok(vec![0, 2]));
    let stopping = json!("2026-01-01T00:00:00Z");
    world.edit(Kind::Pod, "demo-nodes-0")["metadata"]["deletionTimestamp"] = stopping;
    assert_eq!(turns(&world, Some(0)), Err("Restarting".to_owned()));
    world.edit(Kind::Pod, "demo-nodes-2")["status"]["containerStatuses"] = json!([]);
    assert_eq!(turns(&world, Some(0)), Ok(vec![2]));
    let was = |world: &mut World, id: i32| {
        let running = world.get(Kind::Pod, "demo-nodes-1");
        let mut pod = world.edit(Kind::Pod, &format!("demo-nodes-{id}"));
        pod["status"] = running["status"].clone();
        pod["metadata"]["deletionTimestamp"] = Value::Null;
    };
    [0, 2].into_iter().for_each(|id| was(&mut world, id));
    assert_eq!(turns(&world, Some(0)), Ok(vec![1, 2]));

    // The next one waits for the first.
    world.facts.objects.remove(&ObjectId::new(Kind::Pod, "demo-nodes-1"));
    assert_eq!(turns(&world, Some(0)), Err("Restarting".to_owned()));
    world.start_node("demo", 1);
    assert_eq!(turns(&world, Some(0)), Ok(vec![2]));
    world.start_node("demo", 2);
    assert_eq!(turns(&world, Some(0)), Ok(vec![0]));
}

#[test]
fn a_restart_can_be_requested_for_a_cluster_or_a_pod() {
    let mut cluster = demo();
    cluster.spec.pools[0].replicas = 3;
    let mut world = World::new(cluster);
    world.reconcile();
    (0..3).for_each(|id| world.start_node("demo", id));
    world.facts.cluster.metadata.annotations.insert(RESTART.to_owned(), "monday".to_owned());
    assert_eq!(restarts(&world.reconcile()).len(), 3);
    (0..3).for_each(|id| world.start_node("demo", id));
    assert_eq!(restarts(&world.reconcile()), Vec::<String>::new());
    // The request can be withdrawn.
    world.facts.cluster.metadata.annotations.insert(RESTART.to_owned(), "tuesday".to_owned());
    assert_eq!(restarts(&world.reconcile()).len(), 3);
    world.facts.cluster.metadata.annotations.clear();
    assert_eq!(restarts(&world.reconcile()), Vec::<String>::new());

    world.edit(Kind::Pod, "demo-nodes-1")["metadata"]["annotations"][RESTART] = json!("please");
    assert_eq!(restarts(&world.reconcile()), ["demo-nodes-1: requested by the restart annotation"]);
    world.start_node("demo", 1);
    assert_eq!(restarts(&world.reconcile()), Vec::<String>::new());
}

#[test]
fn a_pod_that_fails_after_its_restart_stops_the_roll_until_it_is_fixed() {
    let mut cluster = demo();
    cluster.spec.pools[0].replicas = 3;
    let mut world = World::new(cluster);
    world.reconcile();
    (0..3).for_each(|id| world.start_node("demo", id));
    world.facts.operator_image = "ottla:broken".to_owned();
    world.reconcile();
    world.start_node("demo", 1);
    let waiting = json!({"waiting": {"reason": "ImagePullBackOff", "message": "no such image"}});
    world.edit(Kind::Pod, "demo-nodes-1")["status"] =
        json!({"containerStatuses": [{"name": "broker", "state": waiting}]});
    world.reconcile();
    assert_eq!(turns(&world, Some(0)), Err("RollStopped".to_owned()));

    // After the image is reverted, only one pod needs a restart.
    world.facts.operator_image = "ottla:1".to_owned();
    assert_eq!(restarts(&world.reconcile()), ["demo-nodes-1: image ottla:1"]);
    assert_eq!(turns(&world, Some(0)), Ok(vec![1]));
}

#[test]
fn fifty_brokers_in_five_racks_restart_in_some_ten_steps() {
    let mut cluster = demo();
    cluster.spec.rack = Some(api::Rack { topology_key: "zone".to_owned(), client_zones: None });
    cluster.spec.pools[0].roles = vec![api::Role::Broker];
    cluster.spec.pools[0].replicas = 50;

    let mut quorum = cluster.spec.pools[0].clone();
    quorum.name = "quorum".to_owned();
    quorum.first_node_id = 100;
    quorum.replicas = 1;
    quorum.roles = vec![api::Role::Controller];
    cluster.spec.pools.push(quorum);

    let mut world = World::new(cluster);
    let start = |world: &mut World, id: i32| {
        world.start_node("demo", id);
        let mut pod = world.edit(Kind::Pod, &format!("demo-nodes-{id}"));
        pod["metadata"]["annotations"][names::RACK] = json!(format!("rack-{}", id % 5));
    };
    world.reconcile();
    (0..50).for_each(|id| start(&mut world, id));
    world.start("demo-quorum", 100);
    world.reconcile();
    world.facts.operator_image = "ottla:2".to_owned();

    let mut groups = Vec::new();
    loop {
        let plan = world.reconcile();
        if plan.restarts.is_empty() {
            break;
        }

        let may = restart_candidates(&world.facts, &plan.restarts, Some(100)).unwrap();
        let group = restart_group(&world.facts, &plan.restarts, may[0], &may);
        let ids: Vec<i32> = group.iter().map(|restart| restart.node_id).collect();
        assert!(ids.iter().all(|id| id % 5 == ids[0] % 5), "{ids:?}");

        for id in &ids {
            if *id == 100 { world.start("demo-quorum", 100) } else { start(&mut world, *id) }
        }
        groups.push(ids.len());
    }

    // The controller, the first broker, and then half a rack at a time.
    assert_eq!((&groups[..3], groups.len()), (&[1, 1, 5][..], 12));
}

#[test]
fn a_plan_waits_for_approval_and_a_paused_cluster_for_ever() {
    let mut cluster = demo();
    cluster.spec.changes.mode = api::ChangesMode::Approve;
    let mut world = World::new(cluster);
    // Nothing runs yet that could be disturbed.
    world.reconcile();
    world.start_pod("demo");
    world.reconcile();
    assert_eq!(world.health(), "True Ready -");

    let before = world.facts.objects.clone();
    world.set_config("num.partitions", Some("4"));
    world.set_config("num.io.threads", Some("5"));
    world.facts.cluster.spec.pools[0].storage.size = "3Gi".parse().unwrap();
    let held = world.reconcile();
    assert!(held.held.is_some() && held.deletions.is_empty());
    assert_eq!(world.health(), "False WaitingForApproval Reconciling");
    assert!(world.facts.objects == before);
    let told = world.facts.status.plan.clone().unwrap();
    assert_eq!(told.restarts[0].reasons, ["config num.partitions"]);
    assert_eq!(
        told.without_restart,
        ["config num.io.threads becomes 5", "PersistentVolumeClaim data-demo-nodes-0 grows to 3Gi"]
    );
    assert!(world.message().ends_with(&format!(
        "kafkaclusters.ottla.dev demo --field-manager=ottla-cli ottla.dev/approved-plan={}",
        told.hash
    )));

    // Another plan, another hash.
    let approve = |world: &mut World, hash: &str| {
        world.facts.cluster.metadata.annotations = [(names::APPROVED.to_owned(), hash.to_owned())].into();
    };
    world.facts.operator_image = "ottla:2".to_owned();
    approve(&mut world, &told.hash);
    world.reconcile();
    assert_eq!(world.health(), "False WaitingForApproval Reconciling");
    world.facts.operator_image = "ottla:1".to_owned();
    assert_eq!(restarts(&world.reconcile()), ["demo-nodes-0: config num.partitions"]);
    assert_eq!(world.health(), "False Restarting Reconciling");
    world.start_pod("demo");
    world.reconcile();
    assert_eq!((world.health().as_str(), &world.facts.status.plan), ("True Ready -", &None));

    world.facts.cluster.spec.paused = true;
    assert_eq!(world.reconcile().deletions, []);
    assert_eq!(world.health(), "True Ready -");
    let before = world.facts.objects.clone();
    world.set_config("num.partitions", None);
    world.reconcile();
    assert_eq!(world.health(), "False Paused Reconciling");
    assert!(world.facts.objects == before);
}

/// The approval of a spec must not also approve every later `ottla restart`.
#[test]
fn a_manual_restart_needs_its_own_approval() {
    let mut cluster = demo();
    cluster.spec.changes.mode = api::ChangesMode::Approve;
    let mut world = World::new(cluster);
    world.reconcile();
    world.start_pod("demo");
    world.reconcile();

    for word in ["monday", "tuesday"] {
        world.facts.cluster.metadata.annotations.insert(RESTART.to_owned(), word.to_owned());
        world.reconcile();
        assert_eq!(world.health(), "False WaitingForApproval Reconciling", "{word}");
        let hash = world.facts.status.plan.clone().unwrap().hash;
        world.facts.cluster.metadata.annotations.insert(names::APPROVED.to_owned(), hash);
        world.reconcile();
        assert_eq!(world.health(), "False Restarting Reconciling");
        world.start_pod("demo");
        world.reconcile();
    }
}

#[test]
fn changes_wait_for_their_window_but_repairs_do_not() {
    let mut cluster = demo();
    let window = api::Window { cron: "0 2 * * sat".to_owned(), duration: "4h".to_owned(), time_zone: None };
    cluster.spec.changes.windows = vec![window];

    let mut world = World::new(cluster);
    world.reconcile();
    world.start_pod("demo");
    world.reconcile();
    assert_eq!(world.health(), "True Ready -");

    world.set_config("num.partitions", Some("4"));
    assert!(world.reconcile().held.is_some());

    // The first of January 2026 is a Thursday.
    assert_eq!(world.health(), "False WaitingForWindow Reconciling");
    assert!(world.message().ends_with("2026-01-03T02:00:00+00:00[UTC]"), "{}", world.message());

    // A broker that does not run has nothing to lose.
    let mut pod = world.edit(Kind::Pod, "demo-nodes-0");
    pod["status"]["conditions"][0]["status"] = json!("False");
    pod["status"]["containerStatuses"][0]["state"] = json!({"waiting": {"reason": "CrashLoopBackOff"}});
    drop(pod);
    assert!(world.reconcile().held.is_none());
}

#[test]
fn a_cluster_can_be_stopped_and_started_again() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");
    world.reconcile();
    world.facts.cluster.spec.state = api::ClusterState::Stopped;
    world.set_config("num.partitions", Some("4"));
    assert_eq!(restarts(&world.reconcile()), Vec::<String>::new());
    assert_eq!(world.health(), "False Stopping Reconciling");

    let [(id, object)] = stopped_sets(&world.facts).try_into().unwrap();
    assert_eq!(object.to_json()["spec"]["replicas"], 0);
    world.facts.objects.insert(id, object);
    world.facts.objects.remove(&ObjectId::new(Kind::Pod, "demo-nodes-0"));
    world.reconcile();
    assert_eq!((world.health().as_str(), stopped_sets(&world.facts).len()), ("True Stopped -", 0));

    world.facts.cluster.spec.state = api::ClusterState::Running;
    world.reconcile();
    assert_eq!(world.get(Kind::StatefulSet, "demo-nodes")["spec"]["replicas"], 1);
}

/// An empty volume that replaces a formed one is detected even while the template's update is held.
#[test]
fn formed_nodes_reach_the_template_while_changes_are_held() {
    let mut cluster = demo();
    cluster.spec.pools[0].replicas = 3;
    cluster.spec.changes.mode = api::ChangesMode::Approve;

    let mut world = World::new(cluster);
    world.reconcile();
    world.start_node("demo", 0);
    world.reconcile();
    world.set_config("num.partitions", Some("4"));
    (1..3).for_each(|id| world.start_node("demo", id));
    assert!(world.reconcile().held.is_some());

    let set = world.get(Kind::StatefulSet, "demo-nodes");
    let told = annotation(&set["spec"]["template"], names::PLACEMENT).unwrap();
    assert_eq!(render::Placement::from_json(told).unwrap().formed_nodes, [0, 1, 2].into());
    assert!(!annotation(&set["spec"]["template"], names::NODE_SPEC).unwrap().contains("num.partitions"));
}

#[test]
fn a_node_with_a_new_pvc_starts_empty_once_that_is_safe() {
    let mut world = three_nodes();
    assert_eq!(nodes_with_new_volumes(&world.facts), [].into());

    // The PVC and the pod were deleted and recreated, and the agent refuses the empty volume.
    world.facts.objects.remove(&ObjectId::new(Kind::PersistentVolumeClaim, "data-demo-nodes-1"));
    world.start_node("demo", 1);
    world.edit(Kind::Pod, "demo-nodes-1")["status"] = json!({"podIP": "10.0.0.8", "containerStatuses": []});
    assert_eq!(nodes_with_new_volumes(&world.facts), [1].into());
    assert_eq!(restarts(&world.reconcile()), Vec::<String>::new());
    world.facts.starting_empty = [1].into();
    assert_eq!(restarts(&world.reconcile()), ["demo-nodes-1: a new volume"]);
    // The next reconciliation reads it from the Secret. A node that starts empty is not an initial voter.
    world.facts.starting_empty.clear();
    assert_eq!(nodes_with_new_volumes(&world.facts), [].into());
    assert_eq!(restarts(&world.reconcile()), ["demo-nodes-1: a new volume"]);
    let identity = identity::identity(&world.facts).unwrap();
    assert_eq!((identity.formed_nodes, identity.initial_controllers), ([0, 2].into(), [0, 2].into()));
}

#[test]
fn an_error_in_the_spec_does_not_bypass_a_pause() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_pod("demo");

    let dynamic = BTreeSet::from(["log.retention.ms".to_owned()]);
    let known = ["log.retention.ms", "num.io.threads"].map(|key| (key.to_owned(), None)).into();
    world.facts.configs =
        Some(BrokerConfigs { known_keys: known, dynamic_keys: dynamic, ..BrokerConfigs::default() });
    world.reconcile();
    world.facts.cluster.spec.paused = true;
    world.set_config("log.retention.ms", Some("1"));
    world.set_config("log.retentoin.ms", Some("1"));
    let plan = world.reconcile();
    assert_eq!((plan.configs, plan.may_scale), (Vec::new(), false));
}

#[test]
fn a_fenced_broker_restarts_first_and_blocks_other_restarts_but_not_certificates() {
    let mut world = three_nodes();
    world.facts.cluster.spec.fenced_broker = Some(2);
    assert_eq!(restarts(&world.reconcile()), ["demo-nodes-2: its broker is fenced"]);
    world.set_config("num.partitions", Some("4"));
    assert_eq!(turns(&world, Some(2)), Ok(vec![2]));

    // An agent that does not support fencing starts the broker.
    world.start_node("demo", 2);
    world.reconcile();
    assert_eq!(world.health(), "False NotFenced Stalled");
    let agent = json!({"started": false, "state": {"running": {"startedAt": world.facts.now}}});
    world.edit(Kind::Pod, "demo-nodes-2")["status"] = json!({"initContainerStatuses": [agent]});
    world.reconcile();
    assert_eq!(world.health(), "False Restarting Reconciling");
    world.second += 5;
    world.reconcile();
    assert_eq!(world.health(), "False Fenced Reconciling");
    assert_eq!(turns(&world, None), Err("Restarting".to_owned()));
    assert_eq!(internal_addresses(&world.facts).iter().map(|(id, _)| *id).collect::<Vec<_>>(), [0, 1]);

    // The next pod waits until this one is ready.
    world.facts.cluster.spec.fenced_broker = Some(1);
    world.reconcile();
    assert_eq!(turns(&world, None), Ok(vec![2]));
    world.start_node("demo", 2);
    assert_eq!(turns(&world, None), Ok(vec![1]));
}

#[test]
fn a_plan_lists_the_effects_on_clients() {
    let mut world = three_nodes();
    world.facts.cluster.spec.paused = true;
    let client_impact = |world: &mut World| {
        world.reconcile();
        world.facts.status.plan.as_ref().unwrap().clients.join("; ")
    };
    world.set_config("num.io.threads", Some("5"));
    assert_eq!(client_impact(&mut world), "");

    world.set_config("num.partitions", Some("4"));
    assert_eq!(
        client_impact(&mut world),
        "see leaders move before each restart, and resume after a brief pause"
    );

    world.facts.cluster.spec.listeners.pop();
    assert!(client_impact(&mut world).contains("need another address"));
    world.facts.cluster.spec.state = api::ClusterState::Stopped;
    assert_eq!(client_impact(&mut world), "can neither read nor write");
}
