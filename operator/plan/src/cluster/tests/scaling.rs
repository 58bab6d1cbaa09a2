//! Scaling up and down.

use api::{RebalanceMode, Role};
use model::{NodeId, PartitionIndex, TopicPartition};

use super::*;
use crate::cluster::balance::{Balancer, Brokers, Moves, Observed, Partitions, PlacedPartition};
use crate::cluster::names::POOL;
use crate::objects::partitions::summarize_partitions;

fn moves(facts: &Facts, brokers: &Brokers, partitions: &Partitions) -> Result<Moves, Problem> {
    let observed =
        Observed { brokers: brokers.clone(), partitions: partitions.clone(), ..Observed::default() };
    crate::cluster::moves(facts, &observed, &mut Balancer::default(), &[])
}

/// Partitions of `orders`, each on these brokers.
fn partitions(replicas: &[&[i32]]) -> BTreeMap<TopicPartition, PlacedPartition> {
    let placed = replicas.iter().enumerate().map(|(index, ids)| {
        let replicas: Vec<NodeId> = ids.iter().copied().map(NodeId).collect();
        let partition = TopicPartition::new("orders", PartitionIndex(index as i32));
        (partition, PlacedPartition { replication_factor: replicas.len(), replicas, bytes: 1 << 20 })
    });
    placed.collect()
}

#[test]
fn new_controllers_join_the_quorum_and_removed_ones_are_kept_even_when_stopped() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_node("demo", 0);
    world.reconcile();
    let resize = |world: &mut World, count| {
        world.facts.cluster.spec.pools[0].replicas = count;
        world.facts.leaving.clear();
        world.facts.retain_running_nodes();
        world.reconcile()
    };
    let voters = |world: &World| controllers(&world.facts).keys().map(|id| id.0).collect::<Vec<_>>();
    let initial = |world: &mut World| {
        let set = world.get(Kind::StatefulSet, "demo-nodes");
        let told = set.pointer("/spec/template/metadata/annotations/ottla.dev~1placement").unwrap();
        render::Placement::from_json(told.as_str().unwrap()).unwrap().initial_controllers.len()
    };
    resize(&mut world, 3);
    // A controller that is not an initial voter starts as an observer.
    assert_eq!((voters(&world), initial(&mut world)), (vec![0, 1, 2], 1));
    (1..3).for_each(|id| world.start_node("demo", id));
    world.reconcile();
    let plan = resize(&mut world, 1);
    assert!(plan.problems.iter().all(|problem| !problem.is_stalled), "{:?}", plan.problems);
    assert_eq!((voters(&world), world.facts.leaving.clone()), (vec![0, 1, 2], [1, 2].into()));

    // One of three is not a majority, so the controllers that are being removed start once more.
    world.edit(Kind::StatefulSet, "demo-nodes")["spec"]["replicas"] = json!(0);
    resize(&mut world, 1);
    assert_eq!(world.facts.leaving, [1, 2].into());
    assert_eq!(world.get(Kind::StatefulSet, "demo-nodes")["spec"]["replicas"], 3);
}

#[test]
fn scaling_up_restarts_no_pod_and_a_removed_broker_runs_until_it_is_empty() {
    let mut cluster = demo();
    cluster.spec.pools[0].roles = vec![Role::Broker];
    cluster.spec.pools[0].replicas = 3;
    let mut quorum = cluster.spec.pools[0].clone();
    quorum.name = "quorum".to_owned();
    quorum.first_node_id = 100;
    quorum.replicas = 1;
    quorum.roles = vec![Role::Controller];
    cluster.spec.pools.push(quorum);
    let mut world = World::new(cluster);
    let replicas = |world: &mut World| world.get(Kind::StatefulSet, "demo-nodes")["spec"]["replicas"].clone();
    world.reconcile();
    (0..3).for_each(|id| world.start_node("demo", id));
    world.reconcile();

    world.facts.cluster.spec.pools[0].replicas = 4;
    assert_eq!(restarts(&world.reconcile()), Vec::<String>::new());
    assert_eq!(replicas(&mut world), 4);
    let spread = partitions(&[&[0, 1], &[1, 2], &[2, 0], &[0, 1], &[1, 2], &[2, 0]]);
    let serving = |ids: std::ops::Range<i32>| ids.map(|id| (NodeId(id), None)).collect();
    let reason = |world: &World, brokers| {
        moves(&world.facts, &brokers, &spread).map_err(|problem| problem.reason.to_string())
    };
    assert_eq!(reason(&world, serving(0..3)), Err("WaitingForBroker".to_owned()));
    world.start_node("demo", 3);
    world.reconcile();
    let gets = |moves: &Moves, id| moves.targets.values().filter(|ids| ids.contains(&NodeId(id))).count();
    assert_eq!(gets(&reason(&world, serving(0..4)).unwrap(), 3), 3);

    // After scaling back down the last broker keeps running, but is not counted.
    let shrink = |world: &mut World, count| {
        world.facts.cluster.spec.pools[0].replicas = count;
        world.facts.leaving.clear();
        world.facts.retain_running_nodes();
    };
    shrink(&mut world, 3);
    assert_eq!(restarts(&world.reconcile()), Vec::<String>::new());
    assert_eq!((replicas(&mut world), world.facts.status.pools[0].replicas), (json!(4), 3));
    let used = partitions(&[&[0, 3], &[1, 2]]);
    let away = moves(&world.facts, &serving(0..4), &used).unwrap();
    assert_eq!((away.targets.len(), gets(&away, 3)), (1, 0));
    let [ending] = shrinks(&world.facts).try_into().unwrap();
    assert_eq!(
        (&ending.nodes, &ending.object.to_json()["spec"]["replicas"]),
        (&[NodeId(3)].into(), &json!(3))
    );

    // Its PVC remains, and it starts empty if it is added again, unless it was assigned partitions in the meantime.
    world.facts.objects.insert(ending.id, ending.object);
    shrink(&mut world, 3);
    assert!(world.facts.leaving.is_empty());
    let plan = world.reconcile();
    let formed = identity::identity(&world.facts).unwrap().formed_nodes;
    assert_eq!(formed, [0, 1, 2].into());
    let [left] = retired(&world.facts, &plan.cluster_id.unwrap()).try_into().unwrap();
    assert_eq!((left.node, left.pvc.name.as_str()), (NodeId(3), "data-demo-nodes-3"));
    world.facts.bring_back(&left);
    assert_eq!((world.facts.leaving.clone(), world.facts.cluster.spec.pools[0].replicas), ([3].into(), 4));

    // Partitions with two replicas need two brokers.
    shrink(&mut world, 1);
    assert_eq!(reason(&world, serving(0..4)), Err("TooFewBrokers".to_owned()));
}

/// Four running brokers, of which all but the last are also controllers.
fn four_brokers() -> World {
    let mut cluster = demo();
    cluster.spec.pools[0].replicas = 3;
    let first = cluster.spec.pools[0].clone();
    let name = "more".to_owned();
    cluster.spec.pools.push(api::Pool {
        name,
        first_node_id: 3,
        replicas: 1,
        roles: vec![Role::Broker],
        ..first
    });

    let mut world = World::new(cluster);
    world.reconcile();
    (0..3).for_each(|id| world.start_node("demo", id));
    world.reconcile();
    world
}

fn in_racks(racks: &[&str]) -> BTreeMap<NodeId, Option<String>> {
    (0..).map(NodeId).zip(racks.iter().map(|rack| Some((*rack).to_owned()))).collect()
}

#[test]
fn the_last_broker_of_a_rack_stays_while_a_partition_needs_that_rack() {
    let mut world = four_brokers();
    world.facts.leaving.insert(3);
    let racks = in_racks(&["north", "north", "south", "west"]);
    let wide = partitions(&[&[0, 2], &[0, 2, 3]]);
    let refusal = lost_rack(&world.facts, &racks, &wide).unwrap();
    assert_eq!((refusal.reason.as_str(), refusal.is_stalled), ("TooFewRacks", true));
    assert!(refusal.message.contains("orders-1 is in 3 racks, and without rack west only 2"), "{refusal:?}");

    let mut narrowed = wide.clone();
    narrowed.values_mut().for_each(|placed| placed.replication_factor = 2);
    for (racks, partitions) in [
        (&racks, &narrowed),
        // It is in two racks as it is.
        (&racks, &partitions(&[&[0, 1, 3]])),
        (&in_racks(&["north", "east", "south", "west"]), &wide),
    ] {
        assert_eq!(lost_rack(&world.facts, racks, partitions), None);
    }
    world.facts.cluster.spec.rebalance.mode = RebalanceMode::Off;
    assert_eq!(lost_rack(&world.facts, &racks, &wide), None);
}

#[test]
fn a_topic_with_many_partitions_does_not_hide_the_others() {
    let partitions_in = |topic: String, count| {
        (0..count).map(move |index| TopicPartition::new(&topic, PartitionIndex(index)))
    };
    let small = (10..21).flat_map(|number| partitions_in(format!("topic{number}"), 2));
    let names = summarize_partitions(
        &partitions_in("__consumer_offsets".to_owned(), 50).chain(small).collect::<Vec<_>>(),
    );
    assert_eq!(names[..2], ["__consumer_offsets-0,1,2,3,4,5,6,7,8,9 and 40 more", "topic10-0,1"]);
    assert_eq!(names[9..], ["topic18-0,1", "partitions of 2 more topic(s)"]);
}

#[test]
fn replicas_that_do_not_fit_are_not_copied() {
    let world = four_brokers();
    let brokers = in_racks(&["north"; 4]);
    let mut partitions = partitions(&[&[0], &[1], &[2], &[3]]);
    partitions.values_mut().for_each(|it| it.replication_factor = 3);

    for (total_bytes, expected) in [(2 << 20, Err((Reason::VolumeFull, true))), (4 << 20, Ok(4))] {
        let volume = [("/".to_owned(), model::VolumeSpace { total_bytes, other_bytes: 0 })];
        let volumes = brokers.keys().map(|id| (*id, volume.clone().into())).collect();
        let observed = Observed {
            brokers: brokers.clone(),
            partitions: partitions.clone(),
            volumes,
            ..Observed::default()
        };
        let planned = crate::cluster::moves(&world.facts, &observed, &mut Balancer::default(), &[]);
        assert_eq!(planned.map(|it| it.targets.len()).map_err(|it| (it.reason, it.is_stalled)), expected);
    }
}

#[test]
fn a_new_operator_completes_a_rebalance_only_if_it_has_begun() {
    let mut world = four_brokers();
    world.facts.cluster.spec.rebalance.mode = RebalanceMode::Always;
    world.facts.status.plan =
        serde_json::from_value(json!({"hash": "", "moves": {"partitions": 1, "bytes": 1}})).unwrap();
    // Broker 0 is 15% above its share.
    let uneven = partitions(&[[&[0][..]].repeat(23), [&[1][..], &[2], &[3]].repeat(19)].concat());
    for (key, count) in [("log.retention.ms", 0), ("leader.replication.throttled.rate", 1)] {
        world.facts.configs.get_or_insert_default().defaults.insert(key.to_owned(), "1".to_owned());
        assert_eq!(moves(&world.facts, &in_racks(&["north"; 4]), &uneven).unwrap().targets.len(), count);
    }
}

#[test]
fn skewed_brokers_are_rebalanced_only_in_mode_always() {
    let mut world = four_brokers();
    let uneven = partitions(&[&[0], &[0], &[0], &[0], &[0], &[1], &[2], &[3]]);
    for (mode, count) in [(RebalanceMode::Off, 0), (RebalanceMode::OnScale, 0), (RebalanceMode::Always, 3)] {
        world.facts.cluster.spec.rebalance.mode = mode;
        assert_eq!(may_need_reassignment(&world.facts), count > 0, "{mode:?}");
        assert_eq!(moves(&world.facts, &in_racks(&["north"; 4]), &uneven).unwrap().targets.len(), count);
    }
}

#[test]
fn a_removed_pool_is_drained_and_its_stateful_set_is_deleted_last() {
    let with_pools = |pools: &[(&str, i32)]| {
        let mut cluster = demo();
        let first = cluster.spec.pools[0].clone();
        let pool = |(name, first_node_id): &(&str, i32)| {
            let roles = if *name == "nodes" { first.roles.clone() } else { vec![Role::Broker] };
            let storage =
                api::Storage { volumes: if *name == "nodes" { 1 } else { 2 }, ..first.storage.clone() };
            api::Pool {
                name: (*name).to_owned(),
                first_node_id: *first_node_id,
                roles,
                storage,
                ..first.clone()
            }
        };
        cluster.spec.pools = pools.iter().map(pool).collect();
        cluster
    };
    let mut world = World::new(with_pools(&[("nodes", 0), ("large", 100)]));
    world.reconcile();
    world.start_node("demo", 0);
    let mut pvc = world.get(Kind::PersistentVolumeClaim, "data-demo-nodes-0");
    pvc["metadata"]["labels"][POOL] = json!("large");
    world.reconcile();
    let change = |world: &mut World, pools| {
        world.facts.cluster = with_pools(pools);
        world.facts.leaving.clear();
        world.facts.retain_running_nodes();
        world.reconcile()
    };

    let plan = change(&mut world, &[("nodes", 0)]);
    assert_eq!(plan.problems, []);
    assert_eq!((restarts(&plan), world.facts.leaving.clone()), (Vec::new(), [100].into()));
    let [ending] = shrinks(&world.facts).try_into().unwrap();
    assert_eq!(
        (&ending.nodes, &ending.object.to_json()["spec"]["replicas"]),
        (&[NodeId(100)].into(), &json!(0))
    );

    // Another pool cannot use the same IDs in the meantime.
    let plan = change(&mut world, &[("nodes", 0), ("small", 100)]);
    assert_eq!(plan.problems[0].reason.as_str(), "PoolTaken");
    assert!(plan.problems[0].message.ends_with("or with firstNodeId: 101"), "{}", plan.problems[0].message);
    // Nor can the pool be added with other settings before it is removed.
    let plan = change(&mut world, &[("nodes", 0), ("large", 200)]);
    assert_eq!(plan.problems[0].reason.as_str(), "PoolTaken");
    assert!(
        plan.problems[0].message.starts_with("pool large still has a StatefulSet"),
        "{}",
        plan.problems[0].message
    );

    // Its PVC is deleted first, then its StatefulSet.
    let mut drained = ending.object.to_json();
    drained["status"]["replicas"] = json!(0);
    world.facts.objects.insert(ending.id.clone(), typed(Kind::StatefulSet, drained));
    let left = ObjectId::new(Kind::PersistentVolumeClaim, "data1-demo-large-100");
    world.facts.objects.insert(left.clone(), typed(Kind::PersistentVolumeClaim, pvc));
    // Any PVC keeps the node ID in use, not only the first.
    assert_eq!(change(&mut world, &[("nodes", 0), ("small", 100)]).problems[0].reason.as_str(), "PoolTaken");
    let plan = change(&mut world, &[("nodes", 0)]);
    assert_eq!((world.facts.leaving.clone(), plan.deletions.clone()), (BTreeSet::new(), Vec::new()));
    let retired = retired(&world.facts, &plan.cluster_id.unwrap());
    assert_eq!(retired.iter().map(|retired| retired.node.0).collect::<Vec<_>>(), [100]);
    world.facts.objects.remove(&left);
    world.facts.cluster = with_pools(&[("nodes", 0)]);
    world.facts.retain_running_nodes();
    assert_eq!(crate::cluster::plan(&world.facts).deletions, [ending.id]);
}

#[test]
fn a_pool_added_and_removed_while_stopped_leaves_no_stateful_set() {
    let mut world = World::new(demo());
    world.reconcile();
    let spec = &mut world.facts.cluster.spec;
    spec.state = api::ClusterState::Stopped;

    let first = spec.pools[0].clone();
    spec.pools.push(api::Pool {
        name: "more".to_owned(),
        first_node_id: 100,
        roles: vec![Role::Broker],
        ..first
    });
    world.reconcile();

    let id = ObjectId::new(Kind::StatefulSet, "demo-more");
    world.edit(id.kind, &id.name)["status"] = json!({"replicas": 0});
    world.facts.cluster = demo();
    world.facts.retain_running_nodes();
    assert!(crate::cluster::plan(&world.facts).deletions.contains(&id));
}

#[test]
fn new_brokers_are_rebalanced_even_if_the_operator_missed_their_start() {
    let mut world = World::new(demo());
    world.reconcile();
    world.start_node("demo", 0);
    world.reconcile();
    assert!(!may_need_reassignment(&world.facts));

    // The operator dies before it writes a status; the next one finds all pods ready.
    world.facts.cluster.spec.pools[0].replicas = 3;
    world.apply();
    (1..3).for_each(|id| world.start_node("demo", id));

    let placed = partitions(&[&[0], &[0], &[0], &[0], &[1], &[2]]);
    let serving = (0..3).map(|id| (NodeId(id), None)).collect();
    for _ in 0..2 {
        assert!(may_need_reassignment(&world.facts));
        assert_eq!(moves(&world.facts, &serving, &placed).unwrap().targets.len(), 2);
        world.reconcile();
    }

    world.facts.status.balanced_brokers = crate::cluster::brokers_after_rebalance(&world.facts);
    assert!(!may_need_reassignment(&world.facts));
}

#[test]
fn a_scaling_that_is_reverted_in_time_reassigns_nothing() {
    let mut world = super::rolls::three_nodes();
    world.facts.cluster.spec.paused = true;
    for count in [1, 3, 5, 3] {
        world.facts.cluster.spec.pools[0].replicas = count;
        world.facts.leaving.clear();
        world.facts.retain_running_nodes();
        world.reconcile();
    }
    assert!(!rebalances(&world.facts, &partitions(&[&[0], &[0], &[0], &[0], &[1], &[2]])));
}
