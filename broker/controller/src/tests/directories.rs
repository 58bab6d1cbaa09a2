//! Brokers with several log directories: replica assignment and directory failures.

use wire::AssignReplicasToDirsRequest;
use wire::assign_replicas_to_dirs_request::{DirectoryData, PartitionData, TopicData};

use super::reassignments::on;
use super::*;

const FIRST: Uuid = Uuid([11; 16]);
const SECOND: Uuid = Uuid([12; 16]);

impl World {
    fn assign(&mut self, topic_id: Uuid, partition_index: i32, id: Uuid) -> ErrorCode {
        let partitions = vec![PartitionData { partition_index }];
        let request = AssignReplicasToDirsRequest {
            broker_id: 1,
            broker_epoch: self.image.cluster.brokers[&NodeId(1)].epoch.0,
            directories: vec![DirectoryData { id, topics: vec![TopicData { topic_id, partitions }] }],
        };
        let response = self.append(decide_assign_replicas_to_dirs(&self.context(), &request));
        assert_eq!(response.error_code, 0);
        code(response.directories[0].topics[0].partitions[0].error_code)
    }
}

/// Broker 1 has two directories, broker 2 one; both host partition 0 of `a`.
fn two_replicas() -> World {
    let mut world = World::new();
    world.register_as(&BrokerRegistrationRequest { log_dirs: vec![FIRST, SECOND], ..registration(1, 1) });
    world.heartbeat(&world.heartbeat_request(1));
    world.start_broker(2, 1);
    world.create(vec![on("a", &[1, 2])], false);
    world
}

#[test]
fn a_broker_reports_the_directories_of_its_replicas() {
    let mut world = two_replicas();
    let topic = world.image.topic("a").unwrap().id;
    let directory = |world: &World| {
        world.image.topic("a").unwrap().partitions.get_min().unwrap().1.directory_of(NodeId(1)).unwrap()
    };
    assert_eq!(directory(&world), Uuid::ONE, "the directory is unassigned");
    assert_eq!(world.assign(topic, 0, SECOND), ErrorCode::None);
    assert_eq!((directory(&world), world.last.len()), (SECOND, 1));
    assert_eq!(world.assign(topic, 0, SECOND), ErrorCode::None);
    assert!(world.last.is_empty(), "it is there already");
    assert_eq!(world.assign(topic, 7, SECOND), ErrorCode::UnknownTopicOrPartition);
    assert_eq!(world.assign(SECOND, 0, SECOND), ErrorCode::UnknownTopicId);

    world.create(vec![on("b", &[2])], false);
    assert_eq!(world.assign(world.image.topic("b").unwrap().id, 0, SECOND), ErrorCode::NotLeaderOrFollower);

    // An offline directory.
    assert_eq!(world.assign(topic, 0, Uuid([13; 16])), ErrorCode::None);
    let (_, isr, .., leader, _) = world.state("a");
    assert_eq!((isr, leader), (vec![2], 2));

    let stale = AssignReplicasToDirsRequest { broker_id: 1, ..Default::default() };
    let response = world.append(decide_assign_replicas_to_dirs(&world.context(), &stale));
    assert_eq!(code(response.error_code), ErrorCode::StaleBrokerEpoch);
}

/// It would lead as the last in-sync replica, and the other replica would truncate its log.
#[test]
fn an_empty_replica_does_not_lead_while_another_has_records() {
    let mut world = two_replicas();
    let topic = world.image.topic("a").unwrap().id;
    assert_eq!(world.assign(topic, 0, FIRST), ErrorCode::None);

    world.fence(2);
    world.heartbeat(&BrokerHeartbeatRequest { offline_log_dirs: vec![FIRST], ..world.heartbeat_request(1) });
    world.heartbeat(&world.heartbeat_request(2));
    assert_eq!(world.state("a").4, -1, "2 may lack records");
    assert_eq!(world.assign(topic, 0, SECOND), ErrorCode::EligibleLeadersNotAvailable);
    assert_eq!(world.state("a").4, -1);

    // Once the other broker is unregistered, there are no records to wait for.
    let request = wire::UnregisterBrokerRequest { broker_id: 2 };
    world.append(decide_unregister_broker(&world.context(), &request));
    assert_eq!(world.assign(topic, 0, SECOND), ErrorCode::None);
    assert_eq!(world.state("a").4, 1);
}

#[test]
fn a_recreated_replica_has_no_log_to_compare() {
    let mut world = two_replicas();
    assert_eq!(world.set_config(2, "a", "min.insync.replicas", "2"), ErrorCode::None);
    let topic = world.image.topic("a").unwrap().id;
    assert_eq!(world.assign(topic, 0, FIRST), ErrorCode::None);
    world.heartbeat(&BrokerHeartbeatRequest { offline_log_dirs: vec![FIRST], ..world.heartbeat_request(1) });
    assert_eq!(world.assign(topic, 0, SECOND), ErrorCode::None);
    let request = wire::UnregisterBrokerRequest { broker_id: 2 };
    world.append(decide_unregister_broker(&world.context(), &request));
    assert_eq!(world.state("a").4, -1, "an empty replica leads only after a requested election");
}

#[test]
fn partitions_in_a_failed_directory_get_new_leaders() {
    let mut world = two_replicas();
    world.create(vec![on("b", &[1, 2]), on("c", &[1])], false);
    for (name, directory) in [("a", FIRST), ("b", SECOND), ("c", SECOND)] {
        assert_eq!(world.assign(world.image.topic(name).unwrap().id, 0, directory), ErrorCode::None);
    }

    let failed = BrokerHeartbeatRequest { offline_log_dirs: vec![SECOND], ..world.heartbeat_request(1) };
    assert!(!world.heartbeat(&failed).is_fenced);
    let leader = |world: &World, name| world.state(name).4;
    assert_eq!((leader(&world, "a"), leader(&world, "b"), leader(&world, "c")), (1, 2, -1));
    assert_eq!(world.image.cluster.brokers[&NodeId(1)].log_dirs, [FIRST]);

    world.heartbeat(&failed);
    assert!(world.last.is_empty(), "repeating the report changes nothing");

    // `c` has no other replica. It stays offline when the broker returns, because its directory has failed.
    world.fence(1);
    world.heartbeat(&world.heartbeat_request(1));
    assert_eq!(leader(&world, "c"), -1);
    assert_eq!(world.assign(world.image.topic("c").unwrap().id, 0, FIRST), ErrorCode::None);
    assert_eq!(leader(&world, "c"), 1, "an operator has moved it");
}
