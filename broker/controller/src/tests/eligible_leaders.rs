//! Eligible leader replicas (KIP-966), in the steps of Kafka 4.3.1: who may lead after the last in-sync replica has gone.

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

    /// The process ends at once, and the broker is started again after its session.
    fn crash_and_restart(&mut self, id: i32, incarnation: u8) {
        self.fence(id);
        self.start_broker(id, incarnation);
    }

    /// The leader asks for an ISR.
    fn ask(&mut self, isr: &[i32], leader_recovery_state: i8) -> ErrorCode {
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

/// Partition 0 of `a` on brokers 1 to 3, which commits with two.
fn three() -> World {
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
fn who_leaves_a_small_isr_stays_eligible() {
    let mut world = three();
    world.fence(1);
    assert_eq!(world.leadership(), (2, vec![2, 3], vec![], vec![]), "two are enough to commit without it");
    world.fence(2);
    assert_eq!(world.leadership(), (3, vec![3], vec![2], vec![]), "nothing is committed from now on");
    world.fence(3);
    assert_eq!(world.leadership(), (-1, vec![], vec![2, 3], vec![3]));
    // Who left while others could commit may lack records.
    world.heartbeat(&world.beat(1));
    assert_eq!(world.leadership().0, -1);
    world.heartbeat(&world.beat(2));
    assert_eq!(world.leadership(), (2, vec![2], vec![3], vec![]));
    assert_eq!(world.recovery_state(), image::LEADER_RECOVERED, "it has everything");
}

#[test]
fn who_was_not_stopped_in_order_is_not_eligible() {
    let mut world = three();
    [1, 2].into_iter().for_each(|id| world.fence(id));
    assert_eq!(world.leadership(), (3, vec![3], vec![2], vec![]));
    world.crash_and_restart(2, 2);
    assert_eq!(world.leadership(), (3, vec![3], vec![], vec![2]));
    world.fence(3);
    assert_eq!(world.leadership(), (-1, vec![], vec![3], vec![3, 2]), "2 is there, and may lack records");
    // The last leader comes back, but not from an orderly stop.
    world.start_broker(3, 2);
    assert_eq!(world.leadership(), (3, vec![3], vec![], vec![2]));
    assert_eq!(world.recovery_state(), image::LEADER_RECOVERING);
}

/// 2 and 3 had all, and have crashed; 3 is to compare their logs.
fn comparing() -> World {
    let mut world = three();
    [1, 2, 3].into_iter().for_each(|id| world.fence(id));
    for id in [1, 2, 3] {
        world.start_broker(id, 2);
    }
    assert_eq!(world.leadership(), (3, vec![3], vec![], vec![2]));
    world
}

#[test]
fn who_has_the_longest_log_is_given_the_lead() {
    let mut world = comparing();
    assert_eq!(world.ask(&[1], image::LEADER_RECOVERING), ErrorCode::InvalidRequest, "it never had all");
    assert_eq!(world.ask(&[2], image::LEADER_RECOVERED), ErrorCode::InvalidRequest, "that is for 2 to say");
    assert_eq!(world.ask(&[2], image::LEADER_RECOVERING), ErrorCode::NewLeaderElected);
    assert_eq!(world.leadership(), (2, vec![2], vec![], vec![3]));
    assert_eq!(world.ask(&[2], image::LEADER_RECOVERED), ErrorCode::None);
    assert_eq!(world.leadership(), (2, vec![2], vec![], vec![3]), "2 may crash again");
    assert_eq!(world.ask(&[3], image::LEADER_RECOVERING), ErrorCode::InvalidRequest);
    assert_eq!(world.ask(&[2, 1], image::LEADER_RECOVERED), ErrorCode::None);
    assert_eq!(world.leadership(), (2, vec![2, 1], vec![], vec![]));
}

#[test]
fn nobody_leads_while_one_of_the_logs_to_compare_is_away() {
    for away in [2, 3] {
        let mut world = comparing();
        world.fence(away);
        assert_eq!(world.leadership(), (-1, vec![], vec![], vec![3, 2]));
        world.heartbeat(&world.beat(away));
        assert_eq!(world.leadership(), (3, vec![3], vec![], vec![2]));
        assert_eq!(world.recovery_state(), image::LEADER_RECOVERING);
    }
}

#[test]
fn a_log_to_compare_can_be_given_up() {
    let mut world = comparing();
    world.fence(3);
    assert_eq!(world.elect(UNCLEAN, Some(&[("a", &[0])]))[0].2, ErrorCode::None);
    assert_eq!(world.leadership(), (2, vec![2], vec![], vec![]), "not 1, which never had all");

    let mut world = comparing();
    world.fence(3);
    let decision = decide_unregister_broker(&world.context(), &UnregisterBrokerRequest { broker_id: 3 });
    world.append(decision);
    assert_eq!(world.leadership(), (2, vec![2], vec![], vec![]));

    // One that is there, and does not answer.
    let mut world = comparing();
    assert_eq!(world.elect(UNCLEAN, Some(&[("a", &[0])]))[0].2, ErrorCode::None);
    assert_eq!((world.leadership().0, world.recovery_state()), (3, image::LEADER_RECOVERED));
}

#[test]
fn an_unregistered_broker_is_not_eligible() {
    let mut world = three();
    [1, 2, 3].into_iter().for_each(|id| world.fence(id));
    world.start_broker(2, 2);
    assert_eq!(world.leadership(), (-1, vec![], vec![3], vec![3, 2]));
    let decision = decide_unregister_broker(&world.context(), &UnregisterBrokerRequest { broker_id: 3 });
    world.append(decision);
    assert_eq!(world.leadership(), (2, vec![2], vec![], vec![]));
}

#[test]
fn a_min_isr_that_is_not_lower_forgets_nobody() {
    let mut world = three();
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

/// What is committed would be in the memory of one machine.
#[test]
fn a_move_leaves_what_is_committed_on_enough_replicas() {
    let mut world = three();
    world.start_broker(4, 1);
    [2, 3].into_iter().for_each(|id| world.fence(id));
    assert_eq!(world.reassign("a", 0, Some(&[4, 2, 3])), ErrorCode::None);
    assert_eq!(world.ask(&[1, 4], image::LEADER_RECOVERED), ErrorCode::None);
    assert_eq!(world.leadership(), (1, vec![1, 4], vec![], vec![]), "it does not end");
    assert_eq!(world.reassign("a", 0, None), ErrorCode::InvalidReplicaAssignment, "nor is it taken back");
    world.heartbeat(&world.beat(2));
    assert_eq!(world.ask(&[1, 4, 2], image::LEADER_RECOVERED), ErrorCode::NewLeaderElected);
    assert_eq!(world.leadership(), (4, vec![4, 2], vec![], vec![]));
}

#[test]
fn who_was_stopped_in_order_is_eligible_when_it_returns() {
    let mut world = three();
    [1, 2, 3].into_iter().for_each(|id| world.fence(id));
    assert_eq!(world.leadership(), (-1, vec![], vec![2, 3], vec![3]));
    let epoch = world.image.cluster.brokers[&NodeId(2)].epoch.0;
    world.register_after(2, 2, epoch);
    assert_eq!(world.last, ["RegisterBrokerRecord"]);
    world.heartbeat(&world.beat(2));
    assert_eq!(world.leadership(), (2, vec![2], vec![3], vec![]));
}

#[test]
fn a_lower_min_isr_clears_who_was_eligible_by_the_old_one() {
    let mut world = three();
    [1, 2].into_iter().for_each(|id| world.fence(id));
    assert_eq!(world.leadership().2, [2]);
    assert_eq!(world.set_config(2, "a", ISR_MIN, "1"), ErrorCode::None);
    assert_eq!(world.last, ["ConfigRecord", "ClearElrRecord"]);
    assert_eq!(world.leadership(), (3, vec![3], vec![], vec![]));
}

/// It leaves them behind with its next record, and nobody who may lead lacks anything.
#[test]
fn nobody_stays_eligible_beside_a_leader_that_commits_alone() {
    let mut world = three();
    [1, 2, 3].into_iter().for_each(|id| world.fence(id));
    assert_eq!(world.set_config(2, "a", ISR_MIN, "1"), ErrorCode::None);
    assert_eq!(world.leadership(), (-1, vec![], vec![2, 3], vec![3]));
    world.heartbeat(&world.beat(2));
    assert_eq!(world.leadership(), (2, vec![2], vec![], vec![]));
}

#[test]
fn the_feature_is_switched_on_safely() {
    let mut world = World::formatted(&[]);
    world.start_broker(1, 1);
    world.start_broker(2, 1);
    world.file.insert(ISR_MIN.into(), "2".into());
    assert_eq!(world.set_config(4, "1", ISR_MIN, "1"), ErrorCode::None);
    world.create(vec![on("a", &[1, 2])], false);
    // Left from an earlier time with the feature; nobody took broker 2 out when it crashed.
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
    let of_all = world.image.config(&image::ConfigResource::cluster_default());
    assert_eq!(of_all.get(ISR_MIN).map(String::as_str), Some("2"), "as in the controller's file");
    assert!(world.image.config(&image::ConfigResource::broker(NodeId(1))).is_empty());
}
