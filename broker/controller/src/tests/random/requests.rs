//! Random well-formed requests of every kind. Most refer to things that exist, and many use edge values.

use wire::alter_partition_reassignments_request::{ReassignablePartition, ReassignableTopic};
use wire::assign_replicas_to_dirs_request as assign;
use wire::create_partitions_request::{CreatePartitionsAssignment, CreatePartitionsTopic};
use wire::create_topics_request::{CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig};
use wire::delete_topics_request::DeleteTopicState;
use wire::elect_leaders_request::TopicPartitions;
use wire::incremental_alter_configs_request as alter_configs;
use wire::update_features_request::FeatureUpdateKey;
use wire::{alter_partition_request as alter_partition, *};

use super::*;

/// Seeded choices.
pub(super) struct Draw(pub(super) u64);

impl Draw {
    pub(super) fn below(&mut self, bound: u64) -> u64 {
        // SplitMix64.
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ self.0 >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        (mixed ^ mixed >> 31) % bound
    }

    pub(super) fn one_in(&mut self, times: u64) -> bool {
        self.below(times) == 0
    }

    fn pick<T: Clone>(&mut self, from: &[T]) -> T {
        from[self.below(from.len() as u64) as usize].clone()
    }

    /// Up to `most` of something, often one, sometimes none.
    fn some<T>(&mut self, most: u64, mut make: impl FnMut(&mut Draw) -> T) -> Vec<T> {
        let count = if self.one_in(2) { 1 } else { self.below(most + 1) };
        (0..count).map(|_| make(self)).collect()
    }

    /// A broker's id or a partition's index, mostly a small one.
    fn number(&mut self) -> i32 {
        match self.below(40) {
            0 => -1,
            1 => i32::MIN,
            2 => i32::MAX,
            _ => self.below(6) as i32,
        }
    }

    pub(super) fn broker(&mut self) -> i32 {
        1 + self.below(BROKER_COUNT as u64) as i32
    }

    /// A broker, and its epoch or another.
    fn incarnation(&mut self, world: &World) -> (i32, i64) {
        let id = if self.one_in(10) { self.number() } else { self.broker() };
        let epoch = world.image.cluster.brokers.get(&NodeId(id)).map_or(-1, |broker| broker.epoch.0);
        (id, if self.one_in(15) { self.pick(&[-1, 0, i64::MIN, i64::MAX, epoch - 1]) } else { epoch })
    }

    fn topic_name(&mut self) -> String {
        self.pick(&["a", "a", "b", "b", "c_d", "c.d", "bad name", ""]).to_owned()
    }

    fn topic_id(&mut self, world: &World) -> Uuid {
        let ids: Vec<Uuid> = world.image.topics.by_id.keys().copied().collect();
        if ids.is_empty() || self.one_in(10) {
            self.pick(&[Uuid::ZERO, Uuid::ONE, Uuid([200; 16])])
        } else {
            self.pick(&ids)
        }
    }

    pub(super) fn directory(&mut self, broker: i32) -> Uuid {
        match self.below(12) {
            0 => self.pick(&[Uuid::ZERO, Uuid::ONE, Uuid([200; 16])]),
            number => directories(broker)[number as usize % 2],
        }
    }

    pub(super) fn create_topics(&mut self) -> CreateTopicsRequest {
        let assignment = |draw: &mut Draw| CreatableReplicaAssignment {
            partition_index: draw.below(2) as i32,
            broker_ids: draw.some(3, Draw::number),
        };
        let config = |draw: &mut Draw| CreatableTopicConfig {
            name: draw.pick(&["min.insync.replicas", "unclean.leader.election.enable", "nokey"]).into(),
            value: Some(draw.pick(&["2", "true", "x"]).into()),
        };
        let topic = |draw: &mut Draw| {
            let is_manual = draw.one_in(2);
            CreatableTopic {
                name: draw.topic_name(),
                num_partitions: if is_manual { -1 } else { draw.number() },
                replication_factor: if is_manual { -1 } else { draw.number() as i16 },
                assignments: if is_manual { draw.some(2, assignment) } else { Vec::new() },
                configs: if draw.one_in(3) { draw.some(2, config) } else { Vec::new() },
            }
        };
        let topics = self.some(3, topic);
        let validate_only = self.one_in(8);
        CreateTopicsRequest { topics, validate_only, ..Default::default() }
    }

    pub(super) fn delete_topics(&mut self, world: &World) -> DeleteTopicsRequest {
        let state = |draw: &mut Draw| DeleteTopicState {
            name: draw.one_in(3).then(|| draw.topic_name()),
            topic_id: if draw.one_in(2) { draw.topic_id(world) } else { Uuid::ZERO },
        };
        let topic_names = if self.one_in(2) { vec![self.topic_name()] } else { Vec::new() };
        DeleteTopicsRequest { topics: self.some(2, state), topic_names, ..Default::default() }
    }

    pub(super) fn create_partitions(&mut self) -> CreatePartitionsRequest {
        let assignment =
            |draw: &mut Draw| CreatePartitionsAssignment { broker_ids: draw.some(3, Draw::number) };
        let topic = |draw: &mut Draw| CreatePartitionsTopic {
            name: draw.topic_name(),
            count: draw.number(),
            assignments: draw.one_in(3).then(|| draw.some(2, assignment)),
        };
        CreatePartitionsRequest { topics: self.some(2, topic), ..Default::default() }
    }

    pub(super) fn reassign(&mut self) -> AlterPartitionReassignmentsRequest {
        let partition = |draw: &mut Draw| ReassignablePartition {
            partition_index: draw.below(3) as i32,
            replicas: (!draw.one_in(4)).then(|| draw.some(3, Draw::number)),
        };
        let topic = |draw: &mut Draw| ReassignableTopic {
            name: draw.topic_name(),
            partitions: draw.some(2, partition),
        };
        AlterPartitionReassignmentsRequest {
            topics: self.some(2, topic),
            allow_replication_factor_change: !self.one_in(4),
            ..Default::default()
        }
    }

    pub(super) fn elect(&mut self) -> ElectLeadersRequest {
        let topic = |draw: &mut Draw| TopicPartitions {
            topic: draw.topic_name(),
            partitions: draw.some(3, Draw::number),
        };
        ElectLeadersRequest {
            election_type: self.pick(&[0, 0, 0, 1, 2, -1]),
            topic_partitions: (!self.one_in(3)).then(|| self.some(2, topic)),
            ..Default::default()
        }
    }

    /// An AlterPartition request from a random broker, which need not be the leader.
    pub(super) fn alter_partition(&mut self, world: &World) -> AlterPartitionRequest {
        let (broker_id, broker_epoch) = self.incarnation(world);
        let state = |draw: &mut Draw| {
            let (broker_id, broker_epoch) = draw.incarnation(world);
            alter_partition::BrokerState { broker_id, broker_epoch }
        };
        let topic = |draw: &mut Draw| {
            let topic_id = draw.topic_id(world);
            let partition = |draw: &mut Draw| {
                let partition_index = draw.below(3) as i32;
                let known = world.image.partition(topic_id, model::PartitionIndex(partition_index));
                let epochs = known.map_or((0, 0), |known| (known.leader_epoch.0, known.partition_epoch));
                let off = if draw.one_in(10) { draw.pick(&[1, -1]) } else { 0 };
                alter_partition::PartitionData {
                    partition_index,
                    leader_epoch: epochs.0 + off,
                    partition_epoch: epochs.1,
                    new_isr_with_epochs: draw.some(3, state),
                    leader_recovery_state: if draw.one_in(10) { draw.pick(&[1, -1, 7]) } else { 0 },
                    ..Default::default()
                }
            };
            alter_partition::TopicData { topic_id, partitions: draw.some(2, partition) }
        };
        AlterPartitionRequest { broker_id, broker_epoch, topics: self.some(2, topic) }
    }

    pub(super) fn assign_directories(&mut self, world: &World) -> AssignReplicasToDirsRequest {
        let (broker_id, broker_epoch) = self.incarnation(world);
        let topic = |draw: &mut Draw| assign::TopicData {
            topic_id: draw.topic_id(world),
            partitions: draw.some(3, |draw| assign::PartitionData { partition_index: draw.number() }),
        };
        let directory = |draw: &mut Draw| assign::DirectoryData {
            id: draw.directory(broker_id),
            topics: draw.some(2, topic),
        };
        AssignReplicasToDirsRequest { broker_id, broker_epoch, directories: self.some(2, directory) }
    }

    pub(super) fn heartbeat(&mut self, world: &World) -> BrokerHeartbeatRequest {
        let (broker_id, broker_epoch) = self.incarnation(world);
        let offline = |draw: &mut Draw| draw.directory(broker_id);
        BrokerHeartbeatRequest {
            broker_id,
            broker_epoch,
            current_metadata_offset: match self.below(20) {
                0 => self.pick(&[i64::MIN, -1, i64::MAX]),
                _ => world.next_offset.0 - 1 - self.below(2) as i64,
            },
            want_fence: self.one_in(10),
            want_shut_down: self.one_in(8),
            offline_log_dirs: if self.one_in(15) { self.some(1, offline) } else { Vec::new() },
            cordoned_log_dirs: self.one_in(20).then(|| self.some(2, offline)),
        }
    }

    pub(super) fn update_features(&mut self) -> UpdateFeaturesRequest {
        let update = |draw: &mut Draw| FeatureUpdateKey {
            feature: draw
                .pick(&[crate::eligible_leaders::ELR_FEATURE, "metadata.version", "kraft.version", "x"])
                .into(),
            max_version_level: draw.pick(&[0, 1, 1, 29, 30, -1, i16::MAX]),
            upgrade_type: draw.pick(&[0, 1, 1, 2, 3, 4]),
            ..Default::default()
        };
        UpdateFeaturesRequest {
            feature_updates: self.some(2, update),
            validate_only: self.one_in(5),
            ..Default::default()
        }
    }

    pub(super) fn alter_configs(&mut self) -> IncrementalAlterConfigsRequest {
        let config = |draw: &mut Draw| alter_configs::AlterableConfig {
            name: draw.pick(&["min.insync.replicas", "unclean.leader.election.enable", "nokey"]).into(),
            config_operation: draw.pick(&[0, 0, 0, 1, 2, 3, 9]),
            value: (!draw.one_in(9)).then(|| draw.pick(&["1", "2", "3", "true", "false", ""]).into()),
        };
        let resource = |draw: &mut Draw| {
            let resource_type = draw.pick(&[2, 2, 4, 8, 77]);
            let resource_name =
                if resource_type == 2 { draw.topic_name() } else { draw.pick(&["", "1", "x"]).into() };
            alter_configs::AlterConfigsResource {
                resource_type,
                resource_name,
                configs: draw.some(2, config),
            }
        };
        IncrementalAlterConfigsRequest { resources: self.some(2, resource), validate_only: self.one_in(8) }
    }
}
