//! The assignment that is being planned, with the load that it puts on each broker. Brokers are identified by their index
//! in id order, and partitions by their index in name order.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use api::RebalanceStrategy;
use model::{NodeId, TopicPartition};

use super::shares::{Gauge, divide};
use super::traffic::Burden;
use super::volumes::{Limits, limits, space_of};
use super::{Brokers, Cause, Moves, Options, Partitions, PlacedPartition, Threshold};

/// A topic with more partitions keeps its counts for each broker.
const SCANNED_PARTITIONS_MAX: usize = 8;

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
    /// The topics that are spread.
    pub(super) topics: Vec<Topic>,
    /// Each broker's share of one partition, by replication factor.
    unit_shares: BTreeMap<usize, Vec<f64>>,
    pub(super) traffic_bytes: u64,
    /// See [`Moves::crowded`].
    pub(super) crowded: Vec<usize>,
    /// Each change, with what the partition had before it.
    pub(super) journal: Vec<(usize, Vec<usize>, Option<Cause>)>,
}

pub(super) struct Partition<'a> {
    name: &'a TopicPartition,
    pub(super) placed: &'a PlacedPartition,
    pub(super) replicas: Vec<usize>,
    pub(super) bytes: i64,
    pub(super) topic: Option<usize>,
    pub(super) burden: Burden,
    usual_burden: Burden,
    pub(super) is_pinned: bool,
    cause: Option<Cause>,
}

pub(super) struct Topic {
    pub(super) partitions: Range<usize>,
    replication_factor: usize,
    /// How many partitions of that factor its replicas would make.
    size: f64,
    /// By broker and role; empty for a small topic.
    counts: Vec<[i32; 2]>,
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

impl<'a> Draft<'a> {
    pub(super) fn new(partitions: &'a Partitions, brokers: &Brokers, options: &'a Options) -> Self {
        let mut draft = Self::without_topics(partitions, brokers, options);
        if options.strategy == RebalanceStrategy::Load {
            draft.find_topics();
        }
        draft
    }

    pub(super) fn without_topics(
        partitions: &'a Partitions,
        brokers: &Brokers,
        options: &'a Options,
    ) -> Self {
        let by_load = options.strategy == RebalanceStrategy::Load;
        let traffic = options.traffic.as_ref().filter(|_| by_load).map(|it| [&it.recent, &it.usual]);
        let ids = Vec::from_iter(brokers.keys().copied());
        let partitions = Vec::from_iter(partitions.iter().map(|(name, placed)| {
            let [burden, usual_burden] = traffic
                .map(|both| both.map(|it| it.burden(name, placed.replication_factor)))
                .unwrap_or_default();
            let replicas = Vec::from_iter(placed.replicas.iter().filter_map(|id| ids.binary_search(id).ok()));
            let cause = (replicas.len() < placed.replicas.len()).then_some(Cause::BrokerRemoved);
            let bytes = placed.bytes as i64;
            let is_pinned = options.pinned.contains(name);
            Partition { name, placed, replicas, bytes, topic: None, burden, usual_burden, is_pinned, cause }
        }));

        let spaces: Option<Vec<_>> =
            ids.iter().map(|id| space_of(&options.volumes, *id).filter(|_| by_load)).collect();
        let weights = Vec::from_iter(brokers.values().enumerate().map(|(index, rack)| {
            let first = brokers.values().position(|other| rack.is_some() && other == rack);
            (first.unwrap_or(index), spaces.as_ref().map_or(1.0, |all| all[index].total_bytes as f64))
        }));
        let [mut bytes, mut counts]: [BTreeMap<usize, f64>; 2] = Default::default();
        let mut hosted = vec![Vec::new(); ids.len()];
        for (index, partition) in partitions.iter().enumerate() {
            *bytes.entry(partition.placed.replication_factor).or_default() += partition.bytes as f64;
            *counts.entry(partition.placed.replication_factor).or_default() += 1.0;
            partition.replicas.iter().for_each(|broker| hosted[*broker].push((partition.bytes, index)));
        }
        let byte_shares = divide(&bytes, &weights);
        let count_shares = divide(&counts, &weights);
        let limits = spaces.map(|spaces| limits(&spaces, byte_shares.iter().sum()));
        let [recent, usual] = [0, 1].map(|which| {
            let own =
                Vec::from_iter(ids.iter().map(|id| traffic.map_or(0, |both| both[which].for_broker(*id))));
            let totals = partitions
                .iter()
                .map(|it| [it.burden, it.usual_burden][which].total(it.placed.replication_factor));
            let share = totals.chain(own.iter().copied()).sum::<i64>() as f64 / ids.len() as f64;
            Vec::from_iter(own.into_iter().map(|load| Gauge { load, share }))
        });
        let brokers = hosted.into_iter().enumerate().map(|(index, hosted)| Broker {
            id: ids[index],
            rack: weights[index].0,
            hosted: hosted.into_iter().collect(),
            limits: limits.as_ref().map_or(Limits::NONE, |all| all[index]),
            bytes: Gauge { load: 0, share: byte_shares[index] },
            replicas: Gauge { load: 0, share: count_shares[index] },
            leaders: Gauge { load: 0, share: partitions.len() as f64 / ids.len() as f64 },
            traffic: recent[index],
            usual_traffic: usual[index],
        });
        let mut draft = Draft {
            options,
            brokers: brokers.collect(),
            partitions,
            topics: Vec::new(),
            unit_shares: counts
                .keys()
                .map(|factor| (*factor, divide(&[(*factor, 1.0)].into(), &weights)))
                .collect(),
            traffic_bytes: 0,
            crowded: Vec::new(),
            journal: Vec::new(),
        };
        (0..draft.partitions.len()).for_each(|partition| draft.account(partition, 1));
        draft
    }

    fn find_topics(&mut self) {
        let mut end = 0;
        for partitions in self.partitions.chunk_by_mut(|a, b| a.name.topic == b.name.topic) {
            end += partitions.len();
            if partitions.len() == 1 {
                continue;
            }

            let factors = partitions.iter().map(|it| it.placed.replication_factor);
            let replication_factor = factors.clone().max().unwrap_or_default();
            let mut topic = Topic {
                partitions: end - partitions.len()..end,
                replication_factor,
                size: factors.sum::<usize>() as f64 / replication_factor.max(1) as f64,
                counts: vec![
                    [0; 2];
                    if partitions.len() > SCANNED_PARTITIONS_MAX { self.brokers.len() } else { 0 }
                ],
            };
            for partition in partitions {
                partition.topic = Some(self.topics.len());
                topic.account(&partition.replicas, 1);
            }
            self.topics.push(topic);
        }
    }

    /// The reassignments that lead to this draft, limited to the partitions that `is_included` accepts.
    pub(super) fn moves(&self, is_included: impl Fn(&PlacedPartition) -> bool) -> Moves {
        let crowded = self.crowded.iter().map(|it| self.partitions[*it].name.clone()).collect();
        let mut moves = Moves { traffic_bytes: self.traffic_bytes, crowded, ..Moves::default() };
        for Partition { name, placed, replicas, cause, .. } in &self.partitions {
            let Some(cause) = cause.filter(|_| is_included(placed)) else { continue };
            let target = Vec::from_iter(replicas.iter().map(|broker| self.brokers[*broker].id));
            let is_same = target.len() == placed.replicas.len()
                && target.first() == placed.replicas.first()
                && target.iter().all(|id| placed.replicas.contains(id));
            if !is_same {
                moves.bytes += placed.copied_bytes(&target);
                moves.targets.insert((*name).clone(), target);
                moves.causes.insert((*name).clone(), cause);
            }
        }
        moves
    }

    /// Adds a partition to the loads of its brokers, or with -1 subtracts it.
    fn account(&mut self, partition: usize, sign: i64) {
        let Partition { replicas, bytes, topic, burden, usual_burden, .. } = &self.partitions[partition];
        for (position, broker) in replicas.iter().enumerate() {
            let broker = &mut self.brokers[*broker];
            let is_leader = position == 0;
            broker.bytes.load += sign * bytes;
            broker.replicas.load += sign;
            broker.leaders.load += sign * i64::from(is_leader);
            broker.traffic.load += sign * burden.for_role(is_leader);
            broker.usual_traffic.load += sign * usual_burden.for_role(is_leader);
        }
        if let Some(topic) = topic {
            self.topics[*topic].account(replicas, sign as i32);
        }
    }

    /// Returns the previous replicas.
    fn replace(&mut self, partition: usize, replicas: Vec<usize>) -> Vec<usize> {
        self.account(partition, -1);
        let before = std::mem::replace(&mut self.partitions[partition].replicas, replicas);
        self.account(partition, 1);
        let Partition { replicas, bytes, .. } = &self.partitions[partition];
        for broker in before.iter().filter(|it| !replicas.contains(it)) {
            self.brokers[*broker].hosted.remove(&(*bytes, partition));
        }
        for broker in replicas.iter().filter(|it| !before.contains(it)) {
            self.brokers[*broker].hosted.insert((*bytes, partition));
        }
        before
    }

    pub(super) fn change(&mut self, partition: usize, cause: Cause, change: impl FnOnce(&mut Vec<usize>)) {
        let mut replicas = self.partitions[partition].replicas.clone();
        let earlier = self.partitions[partition].cause;
        change(&mut replicas);
        let before = self.replace(partition, replicas);
        self.partitions[partition].cause =
            earlier.into_iter().chain([cause]).min_by_key(|it| (!it.copies(), *it));
        self.journal.push((partition, before, earlier));
    }

    /// Takes back all but the first `count` changes of the journal.
    pub(super) fn undo(&mut self, count: usize) {
        for (partition, replicas, cause) in self.journal.split_off(count).into_iter().rev() {
            self.replace(partition, replicas);
            self.partitions[partition].cause = cause;
        }
    }

    /// Exchanges two brokers in the list of replicas. That moves a replica if `to` has none, and otherwise the leadership.
    pub(super) fn transfer(&mut self, partition: usize, from: usize, to: usize, cause: Cause) {
        self.change(partition, cause, |replicas| {
            for broker in replicas.iter_mut().filter(|it| [from, to].contains(it)) {
                *broker = from + to - *broker;
            }
        });
    }

    pub(super) fn count_in_rack_of(&self, partition: usize, broker: usize) -> usize {
        let replicas = &self.partitions[partition].replicas;
        replicas.iter().filter(|other| self.brokers[**other].rack == self.brokers[broker].rack).count()
    }

    /// Whether a replica can move without undoing the spread over racks.
    pub(super) fn keeps_racks(&self, partition: usize, from: usize, to: usize) -> bool {
        !self.partitions[partition].replicas.contains(&to)
            && (self.brokers[from].rack == self.brokers[to].rack
                || self.count_in_rack_of(partition, to) < self.count_in_rack_of(partition, from))
    }

    /// Whether a replica may move for the sake of balance.
    pub(super) fn may_move(&self, partition: usize, from: usize, to: usize) -> bool {
        let Partition { bytes, is_pinned, .. } = &self.partitions[partition];
        let receiver = &self.brokers[to];
        !(*is_pinned && self.options.threshold == Threshold::Start)
            && receiver.bytes.load + bytes <= receiver.limits.accepting
            && self.keeps_racks(partition, from, to)
    }

    /// A broker's replicas or leaders of a topic.
    pub(super) fn for_topic(&self, topic: usize, role: Role, broker: usize) -> Gauge {
        let Topic { partitions, replication_factor, size, counts } = &self.topics[topic];
        let has_role = |it: &&Partition<'_>| match role {
            Role::Replica => it.replicas.contains(&broker),
            Role::Leader => it.replicas.first() == Some(&broker),
        };
        let load = match counts.get(broker) {
            Some(counts) => counts[role as usize].into(),
            None => self.partitions[partitions.clone()].iter().filter(has_role).count() as i64,
        };
        let share = match role {
            Role::Replica => size * self.unit_shares[replication_factor][broker],
            Role::Leader => partitions.len() as f64 / self.brokers.len() as f64,
        };
        Gauge { load, share }
    }

    /// Whether a transfer leaves the partition's topic as well spread as it is.
    pub(super) fn keeps_topic(&self, partition: usize, role: Role, from: usize, to: usize) -> bool {
        self.partitions[partition].topic.is_none_or(|topic| {
            self.for_topic(topic, role, from).cost_of_giving(1, self.for_topic(topic, role, to)) <= 0
        })
    }
}

impl Topic {
    fn account(&mut self, replicas: &[usize], sign: i32) {
        for (position, broker) in replicas.iter().enumerate() {
            if let Some([replicas, leaders]) = self.counts.get_mut(*broker) {
                *replicas += sign;
                *leaders += sign * i32::from(position == 0);
            }
        }
    }
}
