//! Eligible leader replicas (KIP-966), following Kafka 4.3.1: which replica may lead once the ISR is empty.

use wire::alter_partition_request::PartitionData;
use wire::update_features_request::FeatureUpdateKey;
use wire::{PartitionChangeRecord, UnregisterBrokerRequest, UpdateFeaturesRequest};

use super::reassignments::{UNCLEAN, on};
use super::*;
use crate::eligible_leaders::{ELR_FEATURE, ISR_MIN};

impl World {
    /// Leader, ISR, ELR and last known ELR of partition 0 of `a`.
    fn leadership(&self) -> (i32, Vec<i32>, Vec<i32>, Vec<i32>) {
        let (_, partition) = self.image.topic("a").unwrap().partitions.get_min().unwrap();
        let ids = |nodes: &[NodeId]| nodes.iter().map(|id| id.0).collect();
        (partition.leader.0, ids(&partition.isr), ids(&partition.elr), ids(&partition.last_known_elr))
    }

    fn recovery_state(&self) -> i8 {
        self.image.topic("a").unwrap().partitions.get_min().unwrap().1.leader_recovery_state
    }

    /// Crashes a broker and restarts it after its session has ended.
    fn crash_and_restart(&mut self, id: i32, incarnation: u8) {
        self.fence(id);
        self.start_broker(id, incarnation);
    }

    /// Requests an ISR as the leader.
    fn request_isr(&mut self, isr: &[i32], leader_recovery_state: i8) -> ErrorCode {
        let (_, known) = self.image.topic("a").unwrap().partitions.get_min().unwrap();
        let partition = PartitionData {
            leader_epoch: known.leader_epoch.0,
            partition_epoch: known.partition_epoch,
            new_isr: isr.to_vec(),
            leader_recovery_state,
            ..Default::default()
        };
        self.alter_partition(known.leader.0, partition)
    }
}

/// Partition 0 of `a` on brokers 1 to 3, with `min.insync.replicas` 2.
fn three_replicas() -> World {
    let mut world = World::with_broker();
    world.start_broker(2, 1);
    world.start_broker(3, 1);

    let set = wire::ConfigRecord {
        resource_type: 4,
        resource_name: String::new(),
        name: ISR_MIN.into(),
        value: Some("2".into()),
    };
    world.append(Decision { records: vec![(set.into(), 0)], response: () });
    world.create(vec![on("a", &[1, 2, 3])], false);
    world
}

#[test]
fn a_replica_that_leaves_an_isr_below_the_minimum_stays_eligible() {
    let mut world = three_replicas();
    world.fence(1);
    assert_eq!(world.leadership(), (2, vec![2, 3], vec![], vec![]), "two are enough to commit without it");

    world.fence(2);
    assert_eq!(world.leadership(), (3, vec![3], vec![2], vec![]), "nothing is committed from now on");
    world.fence(3);
    assert_eq!(world.leadership(), (-1, vec![], vec![2, 3], vec![3]));

    // A replica that left while the others could still commit may lack records.
    world.heartbeat(&world.heartbeat_request(1));
    assert_eq!(world.leadership().0, -1);

    world.heartbeat(&world.heartbeat_request(2));
    assert_eq!(world.leadership(), (2, vec![2], vec![3], vec![]));
    assert_eq!(world.recovery_state(), image::LEADER_RECOVERED, "it has all committed records");
}

#[test]
fn an_unclean_shutdown_ends_eligibility() {
    let mut world = three_replicas();
    [1, 2].into_iter().for_each(|id| world.fence(id));
    assert_eq!(world.leadership(), (3, vec![3], vec![2], vec![]));
    world.crash_and_restart(2, 2);
    assert_eq!(world.leadership(), (3, vec![3], vec![], vec![2]));
    world.fence(3);
    assert_eq!(world.leadership(), (-1, vec![], vec![3], vec![3, 2]), "2 is online, but may lack records");
    // The last leader returns after an unclean shutdown.
    world.start_broker(3, 2);
    assert_eq!(world.leadership(), (3, vec![3], vec![], vec![2]));
    assert_eq!(world.recovery_state(), image::LEADER_RECOVERING);
}

/// Brokers 2 and 3 had all committed records and crashed; 3 is elected to compare their logs.
fn comparing() -> World {
    let mut world = three_replicas();
    [1, 2, 3].into_iter().for_each(|id| world.fence(id));
    for id in [1, 2, 3] {
        world.start_broker(id, 2);
    }
    assert_eq!(world.leadership(), (3, vec![3], vec![], vec![2]));
    world
}

#[test]
fn the_replica_with_the_longest_log_becomes_leader() {
    let mut world = comparing();
    assert_eq!(
        world.request_isr(&[1], image::LEADER_RECOVERING),
        ErrorCode::InvalidRequest,
        "1 is not in the last known ELR"
    );
    assert_eq!(
        world.request_isr(&[2], image::LEADER_RECOVERED),
        ErrorCode::InvalidRequest,
        "only 2 can finish its recovery"
    );
    assert_eq!(world.request_isr(&[2], image::LEADER_RECOVERING), ErrorCode::NewLeaderElected);
    assert_eq!(world.leadership(), (2, vec![2], vec![], vec![3]));
    assert_eq!(world.request_isr(&[2], image::LEADER_RECOVERED), ErrorCode::None);
    assert_eq!(world.leadership(), (2, vec![2], vec![], vec![3]), "2 may crash again");
    assert_eq!(world.request_isr(&[3], image::LEADER_RECOVERING), ErrorCode::InvalidRequest);
    assert_eq!(world.request_isr(&[2, 1], image::LEADER_RECOVERED), ErrorCode::None);
    assert_eq!(world.leadership(), (2, vec![2, 1], vec![], vec![]));
}

#[test]
fn there_is_no_leader_while_a_log_to_compare_is_offline() {
    for offline in [2, 3] {
        let mut world = comparing();
        world.fence(offline);
        assert_eq!(world.leadership(), (-1, vec![], vec![], vec![3, 2]));
        world.heartbeat(&world.heartbeat_request(offline));
        assert_eq!(world.leadership(), (3, vec![3], vec![], vec![2]));
        assert_eq!(world.recovery_state(), image::LEADER_RECOVERING);
    }
}

#[test]
fn a_log_to_compare_can_be_abandoned() {
    let mut world = comparing();
    world.fence(3);
    assert_eq!(world.elect(UNCLEAN, Some(&[("a", &[0])]))[0].2, ErrorCode::None);
    assert_eq!(world.leadership(), (2, vec![2], vec![], vec![]), "not 1, which is not in the last known ELR");

    let mut world = comparing();
    world.fence(3);
    let decision = decide_unregister_broker(&world.context(), &UnregisterBrokerRequest { broker_id: 3 });
    world.append(decision);
    assert_eq!(world.leadership(), (2, vec![2], vec![], vec![]));

    // A replica that is online, but does not respond.
    let mut world = comparing();
    assert_eq!(world.elect(UNCLEAN, Some(&[("a", &[0])]))[0].2, ErrorCode::None);
    assert_eq!((world.leadership().0, world.recovery_state()), (3, image::LEADER_RECOVERED));
}

#[test]
fn an_unregistered_broker_is_not_eligible() {
    let mut world = three_replicas();
    [1, 2, 3].into_iter().for_each(|id| world.fence(id));
    world.start_broker(2, 2);
    assert_eq!(world.leadership(), (-1, vec![], vec![3], vec![3, 2]));
    let decision = decide_unregister_broker(&world.context(), &UnregisterBrokerRequest { broker_id: 3 });
    world.append(decision);
    assert_eq!(world.leadership(), (2, vec![2], vec![], vec![]));
}

#[test]
fn raising_min_isr_keeps_the_elr() {
    let mut world = three_replicas();
    [1, 2].into_iter().for_each(|id| world.fence(id));
    for (kind, name) in [(4, ""), (2, "a")] {
        assert_eq!(world.set_config(kind, name, ISR_MIN, "3"), ErrorCode::None);
        assert_eq!(world.leadership(), (3, vec![3], vec![2], vec![]));
    }
}

#[test]
fn logs_are_compared_whatever_the_min_isr_becomes() {
    let mut world = comparing();
    assert_eq!(world.set_config(2, "a", ISR_MIN, "1"), ErrorCode::None);
    assert_eq!(world.leadership(), (3, vec![3], vec![], vec![2]));
}

/// Otherwise committed records would be in the memory of only one machine.
#[test]
fn a_reassignment_keeps_committed_records_on_enough_replicas() {
    let mut world = three_replicas();
    world.start_broker(4, 1);
    [2, 3].into_iter().for_each(|id| world.fence(id));
    assert_eq!(world.reassign("a", 0, Some(&[4, 2, 3])), ErrorCode::None);
    assert_eq!(world.request_isr(&[1, 4], image::LEADER_RECOVERED), ErrorCode::None);
    assert_eq!(world.leadership(), (1, vec![1, 4], vec![], vec![]), "it does not complete");
    assert_eq!(world.reassign("a", 0, None), ErrorCode::InvalidReplicaAssignment, "nor can it be cancelled");
    world.heartbeat(&world.heartbeat_request(2));
    assert_eq!(world.request_isr(&[1, 4, 2], image::LEADER_RECOVERED), ErrorCode::NewLeaderElected);
    assert_eq!(world.leadership(), (4, vec![4, 2], vec![], vec![]));
}

#[test]
fn a_clean_shutdown_keeps_eligibility() {
    let mut world = three_replicas();
    [1, 2, 3].into_iter().for_each(|id| world.fence(id));
    assert_eq!(world.leadership(), (-1, vec![], vec![2, 3], vec![3]));
    let epoch = world.image.cluster.brokers[&NodeId(2)].epoch.0;
    world.register_after(2, 2, epoch);
    assert_eq!(world.last, ["RegisterBrokerRecord"]);
    world.heartbeat(&world.heartbeat_request(2));
    assert_eq!(world.leadership(), (2, vec![2], vec![3], vec![]));
}

#[test]
fn lowering_min_isr_clears_the_elr() {
    let mut world = three_replicas();
    [1, 2].into_iter().for_each(|id| world.fence(id));
    assert_eq!(world.leadership().2, [2]);
    assert_eq!(world.set_config(2, "a", ISR_MIN, "1"), ErrorCode::None);
    assert_eq!(world.last, ["ConfigRecord", "ClearElrRecord"]);
    assert_eq!(world.leadership(), (3, vec![3], vec![], vec![]));
}

/// Its next commit leaves the others behind, and an eligible replica must have every committed record.
#[test]
fn the_elr_is_cleared_when_the_leader_can_commit_alone() {
    let mut world = three_replicas();
    [1, 2, 3].into_iter().for_each(|id| world.fence(id));
    assert_eq!(world.set_config(2, "a", ISR_MIN, "1"), ErrorCode::None);
    assert_eq!(world.leadership(), (-1, vec![], vec![2, 3], vec![3]));
    world.heartbeat(&world.heartbeat_request(2));
    assert_eq!(world.leadership(), (2, vec![2], vec![], vec![]));
}

#[test]
fn the_feature_is_enabled_safely() {
    let mut world = World::formatted(&[]);
    world.start_broker(1, 1);
    world.start_broker(2, 1);
    world.file.insert(ISR_MIN.into(), "2".into());
    assert_eq!(world.set_config(4, "1", ISR_MIN, "1"), ErrorCode::None);

    world.create(vec![on("a", &[1, 2])], false);
    // A stale ELR from when the feature was enabled before; broker 2 was not removed from it when it crashed.
    let topic_id = world.image.topic("a").unwrap().id;
    let stale = PartitionChangeRecord {
        topic_id,
        partition_id: 0,
        isr: Some(vec![1]),
        eligible_leader_replicas: Some(vec![2]),
        ..Default::default()
    };
    world.append(Decision { records: vec![(stale.into(), 2)], response: () });

    let feature_updates = vec![FeatureUpdateKey {
        feature: ELR_FEATURE.into(),
        max_version_level: 1,
        upgrade_type: 1,
        ..Default::default()
    }];

    let request = UpdateFeaturesRequest { feature_updates, ..Default::default() };
    let decision = decide_update_features(&world.context(), &request, 2);
    assert_eq!(world.append(decision).error_code, 0);
    assert_eq!(world.last, ["ClearElrRecord", "ConfigRecord", "ConfigRecord", "FeatureLevelRecord"]);
    assert_eq!(world.leadership(), (1, vec![1], vec![], vec![]));

    let defaults = world.image.config(&image::ConfigResource::cluster_default());
    assert_eq!(defaults.get(ISR_MIN).map(String::as_str), Some("2"), "as in the controller's file");
    assert!(world.image.config(&image::ConfigResource::broker(NodeId(1))).is_empty());
}
