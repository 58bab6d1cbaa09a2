//! Checks that no sequence of requests corrupts the metadata or loses committed records. A small cluster gets random
//! valid and invalid requests and failures. After each step the invariants must hold, and a snapshot must rebuild the
//! same image. Once the cluster has recovered, every reassignment must complete.

mod requests;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

use image::{LEADER_RECOVERING, PartitionRegistration};
use model::{LeaderEpoch, PartitionIndex};
use wire::alter_partition_request::{BrokerState, PartitionData, TopicData};
use wire::{
    AlterPartitionRequest, AssignReplicasToDirsRequest, UnregisterBrokerRequest,
    assign_replicas_to_dirs_request,
};

use self::requests::Draw;
use super::*;
use crate::elections::{decide_balance_leaders, decide_elect_unclean_leaders};
use crate::partition_change::TopicRules;

const BROKER_COUNT: i32 = 4;

/// The two log directories of a broker.
fn directories(broker: i32) -> [Uuid; 2] {
    let id = (broker & 0x7f) as u8;
    [Uuid([100 + id; 16]), Uuid([110 + id; 16])]
}

#[test]
fn metadata_stays_sound_over_random_histories() {
    for seed in 1..150 {
        History::new(seed).run();
    }
}

/// A step's effect on which replicas have all committed records.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Effect {
    /// Nothing.
    None,
    /// A broker restarted after an unclean shutdown, and may have lost records.
    Lost(NodeId),
    /// Leaders changed ISRs: a replica that joined one has all committed records.
    CaughtUp,
}

/// A partition's state after the previous step.
#[derive(Clone)]
struct PartitionHistory {
    registration: PartitionRegistration,
    /// The replicas with all committed records; `None` if unknown.
    complete: Option<BTreeSet<NodeId>>,
    /// The replicas before the ongoing reassignment, if any.
    settled: BTreeSet<NodeId>,
}

struct History {
    seed: u64,
    world: World,
    draw: Draw,
    incarnation: u8,
    seen: BTreeMap<(Uuid, PartitionIndex), PartitionHistory>,
}

impl History {
    fn new(seed: u64) -> History {
        let level = i16::from(!seed.is_multiple_of(4));
        let mut world = World::formatted(&[(crate::eligible_leaders::ELR_FEATURE, level)]);
        world.random = seed << 20;
        History { seed, world, draw: Draw(seed), incarnation: 0, seen: BTreeMap::new() }
    }

    fn run(mut self) {
        for id in 1..=BROKER_COUNT {
            self.restart(id, true);
            self.check(Effect::None);
        }
        for _ in 0..120 {
            let effect = self.step();
            self.check(effect);
        }
        self.heal();
    }

    /// One event.
    fn step(&mut self) -> Effect {
        use ErrorCode as E;
        let world = &mut self.world;
        let draw = &mut self.draw;
        let mut random = world.random();
        match draw.below(30) {
            0 | 1 => {
                let id = draw.broker();
                let is_clean = draw.one_in(2);
                let is_new = self.restart(id, is_clean);
                if is_new && !is_clean {
                    return Effect::Lost(NodeId(id));
                }
            }
            2..=7 => {
                let request = draw.heartbeat(world);
                let response = world.heartbeat(&request);
                assert_errors_among(&response, &[E::StaleBrokerEpoch]);
            }
            8 => {
                world.advance(draw.below(6000));
                let fenced = world.decide(decide_fence_stale_brokers);
                assert!(fenced.iter().all(|id| world.image.cluster.brokers[id].fenced));
            }
            9 => {
                let request = UnregisterBrokerRequest { broker_id: draw.broker() };
                if draw.one_in(3) {
                    let response = world.decide(|context, _| decide_unregister_broker(context, &request));
                    assert_errors_among(&response, &[E::BrokerIdNotRegistered]);
                }
            }
            10 | 11 => {
                let request = draw.create_topics();
                let response =
                    world.decide(|context, _| decide_create_topics(context, &request, &mut random));
                assert_errors_among(
                    &response,
                    &[
                        E::InvalidTopicException,
                        E::TopicAlreadyExists,
                        E::InvalidRequest,
                        E::InvalidConfig,
                        E::InvalidPartitions,
                        E::InvalidReplicationFactor,
                        E::InvalidReplicaAssignment,
                        E::PolicyViolation,
                    ],
                );
            }
            12 if draw.one_in(3) => {
                let request = draw.delete_topics(world);
                let response = world.decide(|context, _| decide_delete_topics(context, &request, 6));
                assert_errors_among(
                    &response,
                    &[E::InvalidRequest, E::UnknownTopicOrPartition, E::UnknownTopicId],
                );
            }
            13 => {
                let request = draw.create_partitions();
                let response =
                    world.decide(|context, _| decide_create_partitions(context, &request, &mut random));
                assert_errors_among(
                    &response,
                    &[
                        E::UnknownTopicOrPartition,
                        E::InvalidRequest,
                        E::InvalidPartitions,
                        E::InvalidReplicaAssignment,
                        E::InvalidReplicationFactor,
                        E::PolicyViolation,
                    ],
                );
            }
            14..=16 => {
                let request = draw.reassign();
                let response =
                    world.decide(|context, _| decide_alter_partition_reassignments(context, &request));
                assert_errors_among(
                    &response,
                    &[
                        E::UnknownTopicOrPartition,
                        E::InvalidRequest,
                        E::InvalidReplicaAssignment,
                        E::InvalidReplicationFactor,
                        E::NoReassignmentInProgress,
                    ],
                );
            }
            17 => {
                let request = draw.elect();
                let response = world.decide(|context, _| decide_elect_leaders(context, &request));
                assert_errors_among(
                    &response,
                    &[
                        E::UnknownTopicOrPartition,
                        E::InvalidRequest,
                        E::ElectionNotNeeded,
                        E::PreferredLeaderNotAvailable,
                        E::EligibleLeadersNotAvailable,
                    ],
                );
            }
            18 => assert!(!world.decide(|context, _| decide_balance_leaders(context))),
            19 => assert!(!world.decide(|context, _| decide_elect_unclean_leaders(context))),
            20 | 21 => {
                let request = draw.alter_partition(world);
                let response = world.decide(|context, _| decide_alter_partition(context, &request));
                assert_errors_among(
                    &response,
                    &[
                        E::StaleBrokerEpoch,
                        E::UnknownTopicId,
                        E::UnknownTopicOrPartition,
                        E::NotController,
                        E::FencedLeaderEpoch,
                        E::InvalidUpdateVersion,
                        E::InvalidRequest,
                        E::IneligibleReplica,
                        E::NewLeaderElected,
                    ],
                );
                return Effect::CaughtUp;
            }
            22 => {
                let request = draw.assign_directories(world);
                let response = world.decide(|context, _| decide_assign_replicas_to_dirs(context, &request));
                assert_errors_among(
                    &response,
                    &[
                        E::StaleBrokerEpoch,
                        E::UnknownTopicId,
                        E::UnknownTopicOrPartition,
                        E::NotLeaderOrFollower,
                    ],
                );
            }
            23 if draw.one_in(3) => {
                let request = draw.update_features();
                let version = draw.below(3) as i16;
                let response = world.decide(|context, _| decide_update_features(context, &request, version));
                assert_errors_among(&response, &[E::InvalidUpdateVersion]);
            }
            24 => {
                let request = draw.alter_configs();
                let response = world.decide(|context, _| decide_incremental_alter_configs(context, &request));
                assert_errors_among(
                    &response,
                    &[
                        E::InvalidRequest,
                        E::InvalidConfig,
                        E::InvalidTopicException,
                        E::UnknownTopicOrPartition,
                        E::BrokerIdNotRegistered,
                    ],
                );
            }
            25 => {
                // Another controller takes over, from a snapshot.
                world.image = replayed(&world.image);
                world.heartbeats =
                    Heartbeats::at_leadership(&world.image, SESSION, world.next_offset, world.now);
            }
            _ => {
                self.catch_up();
                return Effect::CaughtUp;
            }
        }
        Effect::None
    }

    /// Starts a broker unless its previous incarnation still has a session. Returns whether it did.
    fn restart(&mut self, id: i32, is_clean: bool) -> bool {
        let world = &mut self.world;
        let epoch = world.image.cluster.brokers.get(&NodeId(id)).map_or(-1, |broker| broker.epoch.0);
        self.incarnation = self.incarnation.wrapping_add(1);

        let request = BrokerRegistrationRequest {
            previous_broker_epoch: if is_clean { epoch } else { -1 },
            log_dirs: directories(id).into(),
            ..registration(id, self.incarnation)
        };
        let response = world
            .decide(|context, heartbeats| decide_register_broker(context, heartbeats, CLUSTER_ID, &request));
        assert_errors_among(&response, &[ErrorCode::DuplicateBrokerRegistration]);

        if response.error_code == 0 {
            world.heartbeat(&world.heartbeat_request(id));
        }
        response.error_code == 0
    }

    /// Leaders find that all live replicas have caught up.
    fn catch_up(&mut self) {
        let world = &mut self.world;
        for broker in world.image.cluster.brokers.clone().values().filter(|broker| broker.is_active()) {
            let led = world.image.topics.partitions().filter(|(.., partition)| partition.leader == broker.id);
            let topics = led.map(|(topic, index, partition)| {
                let live = partition.replicas.iter().filter_map(|id| world.image.cluster.brokers.get(id));
                let live = live.filter(|broker| broker.is_active() && broker.has_online_replica(partition));
                let isr =
                    live.map(|broker| BrokerState { broker_id: broker.id.0, broker_epoch: broker.epoch.0 });
                let partition = PartitionData {
                    partition_index: index.0,
                    leader_epoch: partition.leader_epoch.0,
                    partition_epoch: partition.partition_epoch,
                    new_isr_with_epochs: isr.collect(),
                    ..Default::default()
                };
                TopicData { topic_id: topic.id, partitions: vec![partition] }
            });

            let request = AlterPartitionRequest {
                broker_id: broker.id.0,
                broker_epoch: broker.epoch.0,
                topics: topics.collect(),
            };
            let response = world.decide(|context, _| decide_alter_partition(context, &request));
            assert_errors_among(&response, &[ErrorCode::NewLeaderElected]);
        }
    }

    /// Restarts all brokers and lets all replicas catch up; every partition must then be healthy.
    fn heal(mut self) {
        self.world.advance(60_000);
        for id in 1..=BROKER_COUNT {
            self.world.decide(decide_fence_stale_brokers);
            assert!(self.restart(id, true), "seed {}", self.seed);
            self.check(Effect::None);
            self.leave_lost_directories(id);
            self.check(Effect::None);
        }

        for _ in 0..3 {
            self.catch_up();
            self.check(Effect::CaughtUp);
        }

        for (topic, index, partition) in self.world.image.topics.partitions() {
            let at = format!("seed {}: {}-{index} {partition:?}", self.seed, topic.name);
            assert!(partition.leader != NodeId::NONE, "it has no leader: {at}");
            assert!(!partition.is_reassigning(), "its reassignment does not complete: {at}");
            assert_eq!(partition.isr.len(), partition.replicas.len(), "{at}");
        }
    }

    /// The broker recreates the replicas whose directory it has lost.
    fn leave_lost_directories(&mut self, id: i32) {
        let broker = self.world.image.cluster.brokers[&NodeId(id)].clone();
        let lost = self
            .world
            .image
            .topics
            .partitions()
            .filter(|(.., partition)| !broker.has_online_replica(partition));

        let topics = lost.map(|(topic, index, _)| assign_replicas_to_dirs_request::TopicData {
            topic_id: topic.id,
            partitions: vec![assign_replicas_to_dirs_request::PartitionData { partition_index: index.0 }],
        });
        let directory = assign_replicas_to_dirs_request::DirectoryData {
            id: directories(id)[0],
            topics: topics.collect(),
        };
        let request = AssignReplicasToDirsRequest {
            broker_id: id,
            broker_epoch: broker.epoch.0,
            directories: vec![directory],
        };
        assert_errors_among(
            &self.world.decide(|context, _| decide_assign_replicas_to_dirs(context, &request)),
            &[],
        );
    }

    fn check(&mut self, effect: Effect) {
        let image = &self.world.image;
        assert_eq!(replayed(image), *image, "seed {}", self.seed);
        let mut seen = BTreeMap::new();
        for (topic, index, partition) in image.topics.partitions() {
            let at = format!("seed {}: {}-{index} {partition:?}", self.seed, topic.name);
            let before = self.seen.get(&(topic.id, index));
            check_partition(&self.world, partition, before, &at);

            let complete = self.complete(&topic.name, partition, before, effect, &at);
            let now: BTreeSet<NodeId> = partition.replicas.iter().copied().collect();
            let settled = match before {
                Some(before) if partition.is_reassigning() => {
                    assert!(
                        before.settled.is_subset(&now),
                        "it lost replicas before it had the new ones: {at}"
                    );
                    before.settled.clone()
                }
                _ => now,
            };
            let registration = PartitionRegistration::clone(partition);
            seen.insert((topic.id, index), PartitionHistory { registration, complete, settled });
        }

        self.seen = seen;
        let dense = |topic: &image::TopicImage| {
            topic.partitions.keys().enumerate().all(|(i, index)| i as i32 == index.0)
        };
        assert!(image.topics.by_id.values().all(|topic| dense(topic) && !topic.partitions.is_empty()));

        let has = |name: &str| image.topic(name).is_some();
        assert!(!(has("c.d") && has("c_d")), "seed {}", self.seed);
    }

    /// The replicas with all committed records, given that nothing commits below the minimum ISR. The leader must be one
    /// of them, or be marked as recovering.
    fn complete(
        &self,
        topic: &str,
        partition: &PartitionRegistration,
        before: Option<&PartitionHistory>,
        effect: Effect,
        at: &str,
    ) -> Option<BTreeSet<NodeId>> {
        let context = self.world.context();
        // Without the feature, the last replica in sync counts as complete even after a crash.
        if !context.has_elr() {
            return None;
        }

        let mut complete = before.map(|before| before.complete.clone()).unwrap_or_default();
        if let (Some(complete), Some(before)) = (&mut complete, before) {
            let is_lost = |id: &NodeId| {
                let moved = before.registration.directory_of(*id) != partition.directory_of(*id);
                let broker = context.image.cluster.brokers.get(id);
                let was_online = broker.is_none_or(|broker| broker.has_online_replica(&before.registration));
                effect == Effect::Lost(*id) || moved && !was_online
            };
            complete.retain(|id| !is_lost(id));
            if effect == Effect::CaughtUp {
                complete.extend(&partition.isr);
            }

            if partition.leader != NodeId::NONE && !complete.contains(&partition.leader) {
                assert_eq!(
                    partition.leader_recovery_state, LEADER_RECOVERING,
                    "records are lost silently: {at}"
                );
                *complete = BTreeSet::from([partition.leader]);
            }
        }

        let isr: BTreeSet<NodeId> = partition.isr.iter().copied().collect();
        let commits = partition.leader != NodeId::NONE
            && isr.len() >= TopicRules::for_topic(&context, topic).isr_min.min(partition.replicas.len());
        if commits {
            return Some(isr);
        }

        complete.map(|complete| complete.union(&isr).copied().collect())
    }
}

fn check_partition(
    world: &World,
    partition: &PartitionRegistration,
    before: Option<&PartitionHistory>,
    at: &str,
) {
    let brokers = &world.image.cluster.brokers;
    let is_replica = |id: &NodeId| partition.replicas.contains(id);
    assert!(!partition.replicas.is_empty(), "{at}");
    assert!(partition.isr.iter().all(is_replica), "{at}");
    assert!(partition.elr.iter().all(|id| is_replica(id) && !partition.isr.contains(id)), "{at}");
    assert!(partition.adding_replicas.iter().chain(&partition.removing_replicas).all(is_replica), "{at}");
    assert_eq!(partition.directories.len(), partition.replicas.len(), "{at}");

    let can_lead = |id: &NodeId| {
        brokers.get(id).is_some_and(|broker| broker.is_active() && broker.has_online_replica(partition))
    };
    if partition.leader == NodeId::NONE {
        let candidates = if partition.isr.is_empty() { &partition.elr } else { &partition.isr };
        assert!(!candidates.iter().any(can_lead), "a replica with all committed records could lead: {at}");
    } else {
        assert!(partition.isr.contains(&partition.leader), "{at}");
        assert!(can_lead(&partition.leader), "its leader is offline: {at}");
    }

    let epochs = |partition: &PartitionRegistration| (partition.leader_epoch, partition.partition_epoch);
    let (epoch, partition_epoch) = before.map_or((LeaderEpoch(0), 0), |before| epochs(&before.registration));
    assert!(partition.leader_epoch >= epoch && partition.partition_epoch >= partition_epoch, "{at}");

    let is_same = before.is_none_or(|before| before.registration.leader == partition.leader);
    assert!(is_same || partition.leader_epoch > epoch, "two leaders in one epoch: {at}");
}

/// The image that another node builds from a snapshot.
fn replayed(image: &MetadataImage) -> MetadataImage {
    let mut replayed = MetadataImage::default();
    for (record, version) in image.to_records().unwrap() {
        replayed.apply(&MetadataRecord::decode(record.encode(version).unwrap()).unwrap());
    }
    replayed
}

/// Checks that a response has no other errors than these, wherever in it they are.
fn assert_errors_among(response: &impl Debug, expected: &[ErrorCode]) {
    let text = format!("{response:?}");
    for code in text.split("error_code: ").skip(1) {
        let code: i16 = code.split([',', ' ']).next().unwrap().parse().unwrap();
        let error = ErrorCode::from_code(code);
        assert!(error == ErrorCode::None || expected.contains(&error), "{error:?} in {text}");
    }
}

impl World {
    fn decide<R>(&mut self, decide: impl FnOnce(&Context<'_>, &mut Heartbeats) -> Decision<R>) -> R {
        let context = Context {
            node: NodeId(1),
            image: &self.image,
            file: &self.file,
            policies: &self.policies,
            next_offset: self.next_offset,
            now: self.now,
        };
        let decision = decide(&context, &mut self.heartbeats);
        self.append(decision)
    }
}
