//! AlterPartition.

use wire::AlterPartitionRequest;
use wire::alter_partition_request::{BrokerState, PartitionData, TopicData};

use super::reassignments::on;
use super::*;

impl World {
    /// Requests an ISR for partition 0 as `leader`, with these leader and partition epochs.
    fn alter_isr(&mut self, leader: i32, isr: &[i32], epochs: (i32, i32)) -> ErrorCode {
        let state = |id: &i32| {
            let broker = self.image.cluster.brokers.get(&NodeId(*id));
            BrokerState { broker_id: *id, broker_epoch: broker.map_or(-1, |broker| broker.epoch.0) }
        };
        let partition = PartitionData {
            leader_epoch: epochs.0,
            partition_epoch: epochs.1,
            new_isr_with_epochs: isr.iter().map(state).collect(),
            ..Default::default()
        };
        self.alter_partition(leader, partition)
    }

    pub(super) fn alter_partition(&mut self, leader: i32, partition: PartitionData) -> ErrorCode {
        let topic_id = self.image.topic("a").unwrap().id;
        let request = AlterPartitionRequest {
            broker_id: leader,
            broker_epoch: self.image.cluster.brokers[&NodeId(leader)].epoch.0,
            topics: vec![TopicData { topic_id, partitions: vec![partition] }],
        };
        let decision = decide_alter_partition(&self.context(), &request);
        let response = self.append(decision);
        assert_eq!(response.error_code, 0);
        code(response.topics[0].partitions[0].error_code)
    }
}

/// Broker 1 leads partition 0 of `a`, whose other replicas are on 2 and 3.
fn three_replicas() -> World {
    let mut world = World::with_broker();
    world.start_broker(2, 1);
    world.start_broker(3, 1);
    world.create(vec![on("a", &[1, 2, 3])], false);
    world
}

#[test]
fn a_leader_shrinks_and_expands_the_isr() {
    let mut world = three_replicas();
    assert_eq!(world.alter_isr(1, &[1, 3], (0, 0)), ErrorCode::None);
    assert_eq!(world.last, ["PartitionChangeRecord"]);
    assert_eq!(world.state("a"), (vec![1, 2, 3], vec![1, 3], vec![], vec![], 1, 0));
    assert_eq!(world.alter_isr(1, &[1, 3, 2], (0, 1)), ErrorCode::None);
    assert_eq!(world.state("a").1, [1, 3, 2]);
}

#[test]
fn a_leader_hands_over_by_leaving_the_isr() {
    let mut world = three_replicas();
    assert_eq!(world.alter_isr(1, &[2, 3], (0, 0)), ErrorCode::NewLeaderElected);
    assert_eq!(world.state("a"), (vec![1, 2, 3], vec![2, 3], vec![], vec![], 2, 1));
}

#[test]
fn a_replica_that_caught_up_on_a_new_disk_may_lead() {
    let mut world = three_replicas();
    world.fence(3);
    world.register_as(&BrokerRegistrationRequest { log_dirs: vec![Uuid([33; 16])], ..registration(3, 2) });
    world.heartbeat(&world.heartbeat_request(3));
    let (_, partition) = world.image.topic("a").unwrap().partitions.get_min().unwrap();
    let epochs = (partition.leader_epoch.0, partition.partition_epoch);
    assert_eq!(world.alter_isr(1, &[1, 2, 3], epochs), ErrorCode::None);
    [1, 2].into_iter().for_each(|id| world.fence(id));
    assert_eq!(world.state("a").4, 3);
}

#[test]
fn stale_and_invalid_requests_change_nothing() {
    let mut world = three_replicas();
    assert_eq!(world.alter_isr(1, &[1, 2], (0, 0)), ErrorCode::None);
    for (leader, isr, epochs, expected) in [
        (1, &[1][..], (0, 0), ErrorCode::InvalidUpdateVersion),
        (1, &[1], (0, 2), ErrorCode::NotController),
        (1, &[1], (1, 1), ErrorCode::NotController),
        (2, &[2], (0, 1), ErrorCode::InvalidRequest),
        (1, &[3], (0, 1), ErrorCode::InvalidRequest),
        (1, &[], (0, 1), ErrorCode::InvalidRequest),
        (1, &[1, 1], (0, 1), ErrorCode::InvalidRequest),
        (1, &[1, 9], (0, 1), ErrorCode::InvalidRequest),
    ] {
        assert_eq!(world.alter_isr(leader, isr, epochs), expected, "{leader} {isr:?} {epochs:?}");
        assert!(world.last.is_empty());
    }

    world.fence(1);
    assert_eq!(world.alter_isr(1, &[1, 2], (0, 2)), ErrorCode::FencedLeaderEpoch);
}

/// A leader that got no response requests the current ISR and relies on the result. The earlier request, which may still
/// be in flight, must not change it afterwards.
#[test]
fn an_unchanged_isr_fences_earlier_requests() {
    let mut world = three_replicas();
    assert_eq!(world.alter_isr(1, &[1, 2], (0, 0)), ErrorCode::None);
    assert_eq!(world.alter_isr(1, &[1, 2], (0, 1)), ErrorCode::None);
    assert_eq!(world.state("a").1, [1, 2]);
    assert_eq!(world.alter_isr(1, &[1, 2, 3], (0, 1)), ErrorCode::InvalidUpdateVersion);
}

/// A replica that was fenced, or has restarted since its last fetch, may have lost records (KIP-903).
#[test]
fn a_fenced_or_restarted_replica_cannot_join_the_isr() {
    let mut world = three_replicas();
    let old = world.image.cluster.brokers[&NodeId(3)].epoch.0;
    world.fence(3);
    assert_eq!(world.alter_isr(1, &[1, 2, 3], (0, 1)), ErrorCode::IneligibleReplica);

    world.advance(10_000);
    world.start_broker(3, 2);
    let states = [(1, -1), (2, -1), (3, old)];
    let states = states.map(|(broker_id, broker_epoch)| BrokerState { broker_id, broker_epoch });
    let partition =
        PartitionData { partition_epoch: 1, new_isr_with_epochs: states.into(), ..Default::default() };
    assert_eq!(world.alter_partition(1, partition), ErrorCode::IneligibleReplica);
    assert_eq!(world.alter_isr(1, &[1, 2, 3], (0, 1)), ErrorCode::None);
}

#[test]
fn a_reassignment_completes_when_its_replica_is_in_sync() {
    let mut world = three_replicas();
    world.start_broker(4, 1);
    assert_eq!(world.reassign("a", 0, Some(&[4, 2])), ErrorCode::None);
    let (replicas, isr, adding, removing, ..) = world.state("a");
    assert_eq!((replicas.len(), isr, adding, removing), (4, vec![1, 2, 3], vec![4], vec![1, 3]));
    assert_eq!(world.alter_isr(1, &[1, 2, 3, 4], (0, 1)), ErrorCode::NewLeaderElected);
    assert_eq!(world.state("a"), (vec![4, 2], vec![2, 4], vec![], vec![], 4, 1));
}
