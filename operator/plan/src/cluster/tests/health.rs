//! The conditions that follow from probes: availability, disk space and the spread of replicas.

use std::time::Duration;

use model::{PartitionIndex, TopicPartition};

use super::rolls::three_nodes;
use super::*;

const PVC: &str = "data-demo-nodes-1";
const LONG: Duration = Duration::from_secs(15);

/// Three nodes, each on its own machine.
fn spread_nodes() -> World {
    let mut world = three_nodes();
    for id in 0..3 {
        world.edit(Kind::Pod, &format!("demo-nodes-{id}"))["spec"]["nodeName"] =
            json!(format!("machine-{id}"));
    }
    observe(&mut world, &healthy(), Duration::ZERO);
    world
}

fn space(used_percent: u64) -> Vec<Option<DiskSpace>> {
    vec![Some(DiskSpace { total_bytes: 1000 << 20, usable_bytes: ((100 - used_percent) * 10) << 20 })]
}

/// All nodes respond, and broker 1 leads `orders-0`.
fn healthy() -> Probe {
    let orders = ProbedPartition {
        topic_partition: TopicPartition { topic: "orders".to_owned(), partition: PartitionIndex(0) },
        leader: Some(1),
        replicas: vec![0, 1, 2],
        isr: vec![0, 1, 2],
        min_isr: 2,
    };
    Probe {
        recovery: None,
        responding: [0, 1, 2].into(),
        unresponsive: BTreeSet::new(),
        voters: Some([0, 1, 2].into()),
        partitions: Some(vec![orders]),
        volumes: (0..3).map(|id| (id, space(10))).collect(),
        ..Probe::default()
    }
}

fn without(ids: &[i32]) -> Probe {
    let mut probe = healthy();
    probe.responding.retain(|id| !ids.contains(id));
    probe.volumes.retain(|id, _| !ids.contains(id));
    probe.unresponsive.extend(ids);
    probe
}

fn filled(used_percent: u64) -> Probe {
    let mut probe = healthy();
    probe.volumes.insert(1, space(used_percent));
    probe
}

fn observe(world: &mut World, probe: &Probe, failing_for: Duration) {
    world.facts.health = Some(Topology::from_facts(&world.facts).assess(probe, failing_for));
    world.reconcile();
}

#[track_caller]
fn assert_condition(world: &World, kind: &str, expected: &str, parts: &[&str]) {
    let found = world.condition(kind).unwrap();
    assert_eq!(format!("{} {}", found.status, found.reason), expected, "{}", found.message);
    assert!(parts.iter().all(|part| found.message.contains(part)), "{}", found.message);
}

#[test]
fn ready_pods_alone_do_not_make_a_cluster_available() {
    assert_ne!(three_nodes().condition(AVAILABLE).unwrap().status, "True");
    assert_condition(&spread_nodes(), AVAILABLE, "True AllNodesReady", &[]);
}

#[test]
fn a_replica_that_is_behind_is_reported_with_its_brokers_explanation() {
    let mut world = spread_nodes();
    assert_condition(&world, "ReplicasInSync", "True AllReplicasInSync", &[]);

    let lag = |is_failing, cause: &str| vec![ProbedLag { leader: 1, is_failing, cause: cause.to_owned() }];
    for (mut probe, lags, expected, message) in [
        (
            healthy(),
            lag(true, "no TLS"),
            "False ReplicationFailing",
            "nodes-2 is behind pod demo-nodes-1: no TLS",
        ),
        (
            healthy(),
            lag(false, "it is catching up"),
            "False ReplicasBehind",
            "nodes-2 is behind: it is catching up",
        ),
        (healthy(), Vec::new(), "False ReplicasBehind", "reports no cause"),
        (without(&[2]), Vec::new(), "False ReplicasBehind", "does not respond"),
    ] {
        probe.partitions.as_mut().unwrap()[0].isr = vec![0, 1];
        probe.lags.insert(2, lags);
        observe(&mut world, &probe, Duration::ZERO);
        assert_condition(&world, "ReplicasInSync", expected, &[message]);
    }

    let broker_error = Some("the TLS handshake failed".to_owned());
    observe(&mut world, &Probe { partitions: None, broker_error, ..without(&[0, 1, 2]) }, LONG);
    assert_condition(&world, "ReplicasInSync", "Unknown NotProbed", &[]);
    assert_condition(&world, AVAILABLE, "Unknown BrokerUnreachable", &["the TLS handshake failed"]);
}

#[test]
fn a_brokers_own_problem_is_a_condition_until_that_broker_reports_its_end() {
    let mut world = spread_nodes();
    let problem = |reason: &str, is_error| crate::cluster::ProbedProblem {
        reason: reason.to_owned(),
        is_error,
        message: format!("has {reason}"),
    };
    let mut probe = healthy();
    probe.problems = [
        (0, vec![problem("DurabilityDiffers", false)]),
        (1, vec![problem("DurabilityDiffers", false), problem("ProducerIdsRefused", true)]),
        (2, Vec::new()),
    ]
    .into();
    observe(&mut world, &probe, Duration::ZERO);
    let messages =
        ["demo-nodes-1: has ProducerIdsRefused", "demo-nodes-0, demo-nodes-1: has DurabilityDiffers"];
    assert_condition(&world, "BrokersHealthy", "False ProducerIdsRefused", &messages);

    probe.problems = [(0, Vec::new()), (2, Vec::new())].into();
    observe(&mut world, &probe, Duration::ZERO);
    assert_condition(&world, "BrokersHealthy", "False ProducerIdsRefused", &messages);

    probe.problems.insert(1, Vec::new());
    observe(&mut world, &probe, Duration::ZERO);
    assert!(world.condition("BrokersHealthy").is_none());
}

#[test]
fn an_outage_is_reported_with_what_is_down_once_it_outlasts_a_failover() {
    let no_quorum = Probe { voters: None, partitions: None, ..without(&[1, 2]) };
    let mut under_min_isr = healthy();
    under_min_isr.partitions.as_mut().unwrap()[0].isr = vec![1];

    for (probe, expected, parts) in [
        (no_quorum, "False QuorumLost", &["machine-1", "machine-2"][..]),
        (without(&[1]), "False PartitionsWithoutLeader", &["orders-0", "demo-nodes-1"]),
        (under_min_isr, "False PartitionsUnderMinIsr", &["orders-0"]),
        (without(&[0, 1, 2]), "Unknown BrokerUnreachable", &["demo-nodes-0"]),
    ] {
        let mut world = spread_nodes();
        observe(&mut world, &probe, Duration::from_secs(2));
        assert_condition(&world, AVAILABLE, "True AllNodesReady", &[]);
        assert_eq!(world.facts.health.as_ref().unwrap().outage(), None);

        let before = world.facts.status.conditions.clone();
        observe(&mut world, &probe, LONG);
        assert_condition(&world, AVAILABLE, expected, parts);
        assert_eq!(world.condition("Ready").unwrap().status, "False");
        assert!(world.facts.health.as_ref().unwrap().outage().unwrap().affects("orders"));
        assert_eq!(new_warnings(&before, &world.facts.status.conditions).len(), 1);

        observe(&mut world, &healthy(), Duration::ZERO);
        assert_eq!(world.health(), "True Ready -");
    }
}

#[test]
fn a_cluster_stays_available_without_a_follower() {
    let mut world = spread_nodes();
    observe(&mut world, &without(&[2]), LONG);
    assert_condition(&world, AVAILABLE, "True AllPartitionsLed", &["demo-nodes-2", "does not respond"]);
}

#[test]
fn a_full_follower_that_is_needed_for_the_minimum_isr_makes_the_cluster_unavailable() {
    let mut world = spread_nodes();
    let mut probe = healthy();
    probe.volumes.insert(0, space(100));
    observe(&mut world, &probe, LONG);
    assert_condition(&world, AVAILABLE, "True AllNodesReady", &[]);
    probe.partitions.as_mut().unwrap()[0].isr = vec![0, 1];
    observe(&mut world, &probe, LONG);
    assert_condition(&world, AVAILABLE, "False VolumeFull", &["orders-0"]);
}

#[test]
fn a_broker_that_only_lags_does_not_block_reassignments() {
    let mut world = spread_nodes();
    let status = json!({"conditions": [{"type": "Ready", "status": "False"}]});
    let patch = json!({"metadata": {"name": "demo-nodes-2"}, "status": status});
    merge(&mut world.edit(Kind::Pod, "demo-nodes-2"), &patch);
    for (mut probe, expected) in [(healthy(), true), (without(&[2]), false)] {
        probe.partitions.as_mut().unwrap()[0].isr = vec![0, 1];
        observe(&mut world, &probe, LONG);
        assert_eq!((are_all_ready(&world.facts), are_all_serving(&world.facts)), (false, expected));
    }
}

#[test]
fn an_outage_corrects_the_status_without_a_reconciliation() {
    let world = spread_nodes();
    let topology = Topology::from_facts(&world.facts);
    let stored = &world.facts.status.conditions;
    assert_eq!(topology.assess(&healthy(), LONG).corrected(stored, 1, "now"), None);
    let corrected = topology.assess(&without(&[1]), LONG).corrected(stored, 1, "now").unwrap();
    for kind in ["Ready", AVAILABLE] {
        let statuses: Vec<&str> =
            corrected.iter().filter(|one| one.kind == kind).map(|one| one.status.as_str()).collect();
        assert_eq!(statuses, ["False"], "{kind}");
    }
}

#[test]
fn a_filling_volume_is_named_until_it_has_clearly_recovered() {
    let mut world = spread_nodes();
    for (used_percent, expected) in [
        (79, "True EnoughSpace"),
        (80, "False VolumeNearlyFull"),
        (77, "False VolumeNearlyFull"),
        (74, "True EnoughSpace"),
    ] {
        observe(&mut world, &filled(used_percent), Duration::ZERO);
        assert_condition(&world, "StorageHealthy", expected, &[]);
        assert_eq!(world.health(), "True Ready -");
    }

    observe(&mut world, &filled(100), LONG);
    world.assert_stalled("VolumeFull", &[PVC, "storage.size"]);
    // The warning does not end because its broker is down.
    observe(&mut world, &without(&[1]), LONG);
    assert_condition(&world, "StorageHealthy", "False VolumeFull", &[PVC]);
}

#[test]
fn a_volume_grows_by_half_up_to_its_maximum() {
    for (maximum, expected) in [("10Gi", Some("2Gi")), ("1200Mi", Some("1200Mi")), ("1Gi", None)] {
        let mut world = spread_nodes();
        world.facts.cluster.spec.pools[0].storage.auto_expand =
            Some(api::AutoExpand { max_size: maximum.parse().unwrap() });
        world.edit(Kind::PersistentVolumeClaim, PVC)["status"] = json!({"capacity": {"storage": "1Gi"}});
        world.facts.health = Some(Topology::from_facts(&world.facts).assess(&filled(90), Duration::ZERO));
        let sizes = expansions(&world.facts, &[]).into_iter().map(|change| {
            assert_eq!(change.id.name, PVC);
            text(&change.patch.to_json(), "/spec/resources/requests/storage").to_owned()
        });
        assert_eq!(sizes.collect::<Vec<_>>(), Vec::from_iter(expected), "{maximum}");
    }
}

#[test]
fn replicas_and_voters_on_one_kubernetes_node_are_reported() {
    let mut world = spread_nodes();
    assert_condition(&world, "ReplicasSpread", "True Spread", &[]);
    world.edit(Kind::Pod, "demo-nodes-2")["spec"]["nodeName"] = json!("machine-0");
    observe(&mut world, &healthy(), Duration::ZERO);
    assert_condition(&world, "ReplicasSpread", "False VotersShareNode", &["machine-0", "orders-0"]);
    observe(&mut world, &Probe { voters: Some([1].into()), ..healthy() }, Duration::ZERO);
    assert_condition(&world, "ReplicasSpread", "False ReplicasShareNode", &["demo-nodes-0, demo-nodes-2"]);
    assert_eq!(world.health(), "True Ready -");
}
