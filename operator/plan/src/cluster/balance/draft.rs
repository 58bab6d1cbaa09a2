//! The assignment that is being planned, with the load that it puts on each broker. Brokers are identified by their index
//! in id order, and partitions by their index in name order.
//!
//! Every rule edits the draft through [`Draft::change`], which keeps the loads equal to the sums over the assignment, and
//! notes the edit in a journal so that a rule can take it back. It also keeps the replicas in a topic's leader zone in front,
//! so that the first replica is always the one that the controller prefers.

mod start;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use model::{NodeId, TopicPartition};

use super::shares::Gauge;
use super::traffic::TrafficLoad;
use super::volumes::Limits;
use super::{Cause, Moves, Options, PlacedPartition, Threshold};

/// What is counted or moved.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Replica,
    Leader,
}

pub(super) struct Draft<'a> {
    pub(super) options: &'a Options,
    pub(super) partitions: Vec<Partition<'a>>,
    pub(super) brokers: Vec<Broker>,
    /// The topics that are spread: with the strategy `Load`, those with several partitions.
    pub(super) topics: Vec<Topic>,
    /// Each broker's share of one partition, by replication factor.
    unit_shares: BTreeMap<usize, Vec<f64>>,
    /// See [`Moves::traffic_bytes`].
    pub(super) traffic_bytes: u64,
    /// See [`Moves::crowded`].
    pub(super) crowded: Vec<usize>,
    /// The changes of the current round, oldest first.
    pub(super) journal: Vec<JournalEntry>,
}

/// What a partition had before a change.
pub(super) struct JournalEntry {
    partition: usize,
    replicas: Vec<usize>,
    cause: Option<Cause>,
}

pub(super) struct Partition<'a> {
    name: &'a TopicPartition,
    /// The current assignment.
    pub(super) placed: &'a PlacedPartition,
    /// The planned brokers, the preferred leader first.
    pub(super) replicas: Vec<usize>,
    pub(super) bytes: i64,
    /// The topic's index, if it is spread.
    pub(super) topic: Option<usize>,
    pub(super) traffic: TrafficLoad,
    usual_traffic: TrafficLoad,
    /// See [`Options::pinned`].
    pub(super) is_pinned: bool,
    /// See [`Options::leader_zones`].
    leader_zone: Option<&'a BTreeSet<NodeId>>,
    /// The most important reason for its changes so far.
    cause: Option<Cause>,
}

pub(super) struct Topic {
    pub(super) partitions: Range<usize>,
    /// The highest of its partitions.
    replication_factor: usize,
    /// How many partitions of that factor its replicas would make.
    size: f64,
    /// By broker; empty for a small topic, whose partitions are counted on demand.
    counts: Vec<RoleCounts>,
}

#[derive(Clone, Copy, Default)]
struct RoleCounts {
    replicas: i32,
    leaders: i32,
}

/// Whether a partition is added to the loads of its brokers or subtracted from them. The values are the signs.
#[derive(Clone, Copy)]
enum Booking {
    Add = 1,
    Subtract = -1,
}

pub(super) struct Broker {
    pub(super) id: NodeId,
    /// The rack's index. A broker without a rack counts as a rack of its own.
    pub(super) rack: usize,
    /// The size and index of each hosted partition, sorted so that a replica can be found by size.
    pub(super) hosted: BTreeSet<(i64, usize)>,
    pub(super) limits: Limits,
    pub(super) bytes: Gauge,
    pub(super) replicas: Gauge,
    pub(super) leaders: Gauge,
    pub(super) traffic: Gauge,
    /// The same over several hours.
    pub(super) usual_traffic: Gauge,
}

impl Draft<'_> {
    /// The reassignments that lead to this draft, limited to the partitions that `is_included` accepts.
    pub(super) fn moves(&self, is_included: impl Fn(&PlacedPartition) -> bool) -> Moves {
        let crowded = self.crowded.iter().map(|index| self.partitions[*index].name.clone()).collect();
        let mut moves = Moves { traffic_bytes: self.traffic_bytes, crowded, ..Moves::default() };

        for Partition { name, placed, replicas, cause, .. } in &self.partitions {
            let Some(cause) = *cause else { continue };
            let target: Vec<NodeId> = replicas.iter().map(|broker| self.brokers[*broker].id).collect();

            // Another order of the followers is not worth a reassignment.
            let is_same = target.len() == placed.replicas.len()
                && target.first() == self.options.leader_first(name, &placed.replicas).first()
                && target.iter().all(|id| placed.replicas.contains(id));
            if is_same || !is_included(placed) {
                continue;
            }

            moves.bytes += placed.copied_bytes(&target);
            moves.targets.insert((*name).clone(), target);
            moves.causes.insert((*name).clone(), cause);
        }
        moves
    }

    /// Exchanges two brokers in the list of replicas. That moves a replica if `to` has none, and otherwise the leadership.
    pub(super) fn transfer(&mut self, partition: usize, from: usize, to: usize, cause: Cause) {
        self.change(partition, cause, |replicas| {
            for broker in replicas {
                if *broker == from {
                    *broker = to;
                } else if *broker == to {
                    *broker = from;
                }
            }
        });
    }

    /// Edits a partition's list of replicas.
    pub(super) fn change(&mut self, partition: usize, cause: Cause, edit: impl FnOnce(&mut Vec<usize>)) {
        let mut replicas = self.partitions[partition].replicas.clone();
        edit(&mut replicas);
        replicas.sort_by_key(|broker| !self.is_in_leader_zone(partition, *broker));

        let replicas_before = self.replace(partition, replicas);
        let cause_before = self.partitions[partition].cause;
        self.journal.push(JournalEntry { partition, replicas: replicas_before, cause: cause_before });

        // A cause that copies records explains a move best; among those, the earliest rule.
        let causes = cause_before.into_iter().chain([cause]);
        self.partitions[partition].cause = causes.min_by_key(|cause| (!cause.copies(), *cause));
    }

    /// Takes back all but the first `count` changes of the journal.
    pub(super) fn undo(&mut self, count: usize) {
        for entry in self.journal.split_off(count).into_iter().rev() {
            self.replace(entry.partition, entry.replicas);
            self.partitions[entry.partition].cause = entry.cause;
        }
    }

    /// Returns the previous replicas.
    fn replace(&mut self, partition: usize, replicas: Vec<usize>) -> Vec<usize> {
        self.book(partition, Booking::Subtract);
        let before = std::mem::replace(&mut self.partitions[partition].replicas, replicas);
        self.book(partition, Booking::Add);

        let Partition { replicas, bytes, .. } = &self.partitions[partition];
        for broker in before.iter().filter(|broker| !replicas.contains(broker)) {
            self.brokers[*broker].hosted.remove(&(*bytes, partition));
        }
        for broker in replicas.iter().filter(|broker| !before.contains(broker)) {
            self.brokers[*broker].hosted.insert((*bytes, partition));
        }
        before
    }

    fn book(&mut self, partition: usize, booking: Booking) {
        let partition = &self.partitions[partition];
        let sign = booking as i64;

        for (position, broker) in partition.replicas.iter().enumerate() {
            let broker = &mut self.brokers[*broker];
            broker.bytes.load += sign * partition.bytes;
            broker.traffic.load += sign * partition.traffic.on_replica(position);
            broker.usual_traffic.load += sign * partition.usual_traffic.on_replica(position);
            broker.replicas.load += sign;
            if position == 0 {
                broker.leaders.load += sign;
            }
            assert!(
                (0..=broker.replicas.load).contains(&broker.leaders.load),
                "a broker leads only what it hosts"
            );
        }

        if let Some(topic) = partition.topic {
            self.topics[topic].book(&partition.replicas, booking);
        }
    }

    /// The planned preferred leader.
    pub(super) fn leader(&self, partition: usize) -> usize {
        self.partitions[partition].replicas[0]
    }

    /// Whether the partition's topic has a leader zone, and the broker is in it.
    pub(super) fn is_in_leader_zone(&self, partition: usize, broker: usize) -> bool {
        self.partitions[partition].leader_zone.is_some_and(|zone| zone.contains(&self.brokers[broker].id))
    }

    /// Whether the partition has no replica in the leader zone that its topic has.
    pub(super) fn lacks_leader_zone(&self, partition: usize) -> bool {
        let Partition { leader_zone, replicas, .. } = &self.partitions[partition];
        leader_zone.is_some() && !replicas.iter().any(|broker| self.is_in_leader_zone(partition, *broker))
    }

    /// Whether `to` can get the leadership without taking it out of the leader zone.
    pub(super) fn may_lead(&self, partition: usize, to: usize) -> bool {
        self.is_in_leader_zone(partition, to) || !self.is_in_leader_zone(partition, self.leader(partition))
    }

    /// How many of a partition's replicas are in the rack of `broker`.
    pub(super) fn count_in_rack_of(&self, partition: usize, broker: usize) -> usize {
        let rack = self.brokers[broker].rack;
        self.partitions[partition].replicas.iter().filter(|other| self.brokers[**other].rack == rack).count()
    }

    /// Whether a replica can move without undoing the spread over racks, or taking the leader out of its zone.
    pub(super) fn keeps_racks(&self, partition: usize, from: usize, to: usize) -> bool {
        if self.partitions[partition].replicas.contains(&to) {
            return false;
        }
        if from == self.leader(partition) && !self.may_lead(partition, to) {
            return false;
        }

        let stays_in_rack = self.brokers[from].rack == self.brokers[to].rack;
        stays_in_rack || self.count_in_rack_of(partition, to) < self.count_in_rack_of(partition, from)
    }

    /// Whether a replica may move for the sake of balance.
    pub(super) fn may_move(&self, partition: usize, from: usize, to: usize) -> bool {
        let corrects_a_drift = self.options.threshold == Threshold::Start;
        if corrects_a_drift && self.partitions[partition].is_pinned {
            return false;
        }

        let receiver = &self.brokers[to];
        let fits = receiver.bytes.load + self.partitions[partition].bytes <= receiver.limits.accepting;
        fits && self.keeps_racks(partition, from, to)
    }

    /// Whether a transfer leaves the partition's topic as well spread as it is.
    pub(super) fn keeps_topic(&self, partition: usize, role: Role, from: usize, to: usize) -> bool {
        let Some(topic) = self.partitions[partition].topic else { return true };

        let donor = self.topic_gauge(topic, role, from);
        let receiver = self.topic_gauge(topic, role, to);
        donor.cost_of_giving(1, receiver) <= 0
    }

    /// A broker's replicas or leaders of a topic.
    pub(super) fn topic_gauge(&self, topic: usize, role: Role, broker: usize) -> Gauge {
        let topic = &self.topics[topic];
        let partitions = self.partitions[topic.partitions.clone()].iter();

        let load = match (role, topic.counts.get(broker)) {
            (Role::Replica, Some(counts)) => counts.replicas.into(),
            (Role::Leader, Some(counts)) => counts.leaders.into(),
            (Role::Replica, None) => {
                partitions.filter(|partition| partition.replicas.contains(&broker)).count() as i64
            }
            (Role::Leader, None) => {
                partitions.filter(|partition| partition.replicas.first() == Some(&broker)).count() as i64
            }
        };
        let share = match role {
            Role::Replica => topic.size * self.unit_shares[&topic.replication_factor][broker],
            Role::Leader => topic.partitions.len() as f64 / self.brokers.len() as f64,
        };
        Gauge { load, share }
    }
}

impl Topic {
    fn book(&mut self, replicas: &[usize], booking: Booking) {
        if self.counts.is_empty() {
            return;
        }

        for broker in replicas {
            self.counts[*broker].replicas += booking as i32;
        }
        if let Some(leader) = replicas.first() {
            self.counts[*leader].leaders += booking as i32;
        }
    }
}
