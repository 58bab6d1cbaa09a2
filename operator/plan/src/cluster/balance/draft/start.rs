//! The first draft: the current assignment without the brokers that are being emptied, and every broker's shares.

use std::collections::BTreeMap;

use api::RebalanceStrategy;
use model::{NodeId, TopicPartition, VolumeSpace};

use super::{Booking, Broker, Draft, Partition, RoleCounts, Topic};
use crate::cluster::balance::shares::{Capacity, Gauge, divide};
use crate::cluster::balance::traffic::TrafficLoad;
use crate::cluster::balance::volumes::{Limits, limits, space_of};
use crate::cluster::balance::{Brokers, Cause, Options, Partitions, PlacedPartition, Rates, Traffic};

/// A topic with more partitions keeps its counts for each broker.
const SCANNED_PARTITIONS_MAX: usize = 8;

impl<'a> Draft<'a> {
    pub(in crate::cluster::balance) fn new(
        partitions: &'a Partitions,
        brokers: &Brokers,
        options: &'a Options,
    ) -> Self {
        let mut draft = Self::without_topics(partitions, brokers, options);
        if options.strategy == RebalanceStrategy::Load {
            draft.find_topics();
        }
        draft
    }

    /// A draft in which no topic is spread.
    pub(in crate::cluster::balance) fn without_topics(
        partitions: &'a Partitions,
        brokers: &Brokers,
        options: &'a Options,
    ) -> Self {
        let ids: Vec<NodeId> = brokers.keys().copied().collect();
        let partitions: Vec<Partition<'a>> =
            partitions.iter().map(|(name, placed)| Partition::new(name, placed, &ids, options)).collect();

        let spaces = counted_volumes(&ids, options);
        let capacities = capacities(brokers, spaces.as_deref());
        let bytes = sum_by_replication_factor(&partitions, |partition| partition.bytes as f64);
        let counts = sum_by_replication_factor(&partitions, |_| 1.0);

        let byte_shares = divide(&bytes, &capacities);
        let replica_shares = divide(&counts, &capacities);
        let leader_share = partitions.len() as f64 / ids.len() as f64;
        let unit_shares =
            counts.keys().map(|&factor| (factor, divide(&[(factor, 1.0)].into(), &capacities))).collect();
        let limits = match &spaces {
            Some(spaces) => limits(spaces, byte_shares.iter().sum()),
            None => vec![Limits::NONE; ids.len()],
        };

        let traffic = counted_traffic(options);
        let recent = traffic_gauges(&ids, &traffic.recent, &partitions, |partition| partition.traffic);
        let usual = traffic_gauges(&ids, &traffic.usual, &partitions, |partition| partition.usual_traffic);

        let brokers = hosted(&partitions, ids.len()).into_iter().enumerate().map(|(index, hosted)| Broker {
            id: ids[index],
            rack: capacities[index].rack,
            hosted: hosted.into_iter().collect(),
            limits: limits[index],
            bytes: Gauge { load: 0, share: byte_shares[index] },
            replicas: Gauge { load: 0, share: replica_shares[index] },
            leaders: Gauge { load: 0, share: leader_share },
            traffic: recent[index],
            usual_traffic: usual[index],
        });

        let mut draft = Draft {
            options,
            brokers: brokers.collect(),
            partitions,
            topics: Vec::new(),
            unit_shares,
            traffic_bytes: 0,
            crowded: Vec::new(),
            journal: Vec::new(),
        };
        for partition in 0..draft.partitions.len() {
            draft.book(partition, Booking::Add);
        }
        draft
    }

    fn find_topics(&mut self) {
        let mut end = 0;
        for partitions in self.partitions.chunk_by_mut(|one, next| one.name.topic == next.name.topic) {
            let start = end;
            end += partitions.len();
            if partitions.len() == 1 {
                continue;
            }

            let factors = partitions.iter().map(|partition| partition.placed.replication_factor);
            let replication_factor = factors.clone().max().unwrap_or_default();
            let size = factors.sum::<usize>() as f64 / replication_factor.max(1) as f64;
            let counts = if partitions.len() > SCANNED_PARTITIONS_MAX {
                vec![RoleCounts::default(); self.brokers.len()]
            } else {
                Vec::new()
            };

            let mut topic = Topic { partitions: start..end, replication_factor, size, counts };
            for partition in partitions {
                partition.topic = Some(self.topics.len());
                topic.book(&partition.replicas, Booking::Add);
            }
            self.topics.push(topic);
        }
    }
}

impl<'a> Partition<'a> {
    /// The partition with those of its replicas that are on the brokers `ids`.
    fn new(
        name: &'a TopicPartition,
        placed: &'a PlacedPartition,
        ids: &[NodeId],
        options: &'a Options,
    ) -> Self {
        let ranked = options.leader_first(name, &placed.replicas);
        let replicas: Vec<usize> = ranked.iter().filter_map(|id| ids.binary_search(id).ok()).collect();
        let cause = if replicas.len() < placed.replicas.len() { Some(Cause::BrokerRemoved) } else { None };
        let traffic = counted_traffic(options);

        Self {
            name,
            placed,
            replicas,
            bytes: placed.bytes as i64,
            topic: None,
            traffic: traffic.recent.traffic_load(name, placed.replication_factor),
            usual_traffic: traffic.usual.traffic_load(name, placed.replication_factor),
            is_pinned: options.pinned.contains(name),
            leader_zone: options.leader_zones.get(&name.topic),
            cause,
        }
    }
}

/// Traffic that is unknown, or that the strategy ignores, moves nothing.
fn counted_traffic(options: &Options) -> &Traffic {
    const IDLE: Rates = Rates { partitions: BTreeMap::new(), brokers: BTreeMap::new() };
    static NO_TRAFFIC: Traffic = Traffic { recent: IDLE, usual: IDLE };

    match &options.traffic {
        Some(traffic) if options.strategy == RebalanceStrategy::Load => traffic,
        _ => &NO_TRAFFIC,
    }
}

/// The space of each broker; `None` if the strategy ignores it, or if that of any broker is unknown.
fn counted_volumes(ids: &[NodeId], options: &Options) -> Option<Vec<VolumeSpace>> {
    if options.strategy != RebalanceStrategy::Load {
        return None;
    }
    ids.iter().map(|id| space_of(&options.volumes, *id)).collect()
}

/// A rack's index is that of its first broker.
fn capacities(brokers: &Brokers, spaces: Option<&[VolumeSpace]>) -> Vec<Capacity> {
    let mut racks = BTreeMap::new();
    let mut capacities = Vec::new();
    for (index, rack) in brokers.values().enumerate() {
        let rack = match rack {
            Some(name) => *racks.entry(name).or_insert(index),
            None => index,
        };
        let weight = spaces.map_or(1.0, |spaces| spaces[index].total_bytes as f64);
        capacities.push(Capacity { rack, weight });
    }
    capacities
}

fn sum_by_replication_factor(
    partitions: &[Partition<'_>],
    amount: fn(&Partition<'_>) -> f64,
) -> BTreeMap<usize, f64> {
    let mut sums = BTreeMap::new();
    for partition in partitions {
        *sums.entry(partition.placed.replication_factor).or_default() += amount(partition);
    }
    sums
}

/// Each broker starts with the traffic that cannot move, and should have an equal part of all traffic.
fn traffic_gauges(
    ids: &[NodeId],
    rates: &Rates,
    partitions: &[Partition<'_>],
    load: fn(&Partition<'_>) -> TrafficLoad,
) -> Vec<Gauge> {
    let fixed: i64 = ids.iter().map(|id| rates.for_broker(*id)).sum();
    let movable: i64 =
        partitions.iter().map(|partition| load(partition).total(partition.placed.replication_factor)).sum();

    let share = (fixed + movable) as f64 / ids.len() as f64;
    ids.iter().map(|id| Gauge { load: rates.for_broker(*id), share }).collect()
}

/// For each broker, the size and index of its partitions.
fn hosted(partitions: &[Partition<'_>], broker_count: usize) -> Vec<Vec<(i64, usize)>> {
    let mut hosted = vec![Vec::new(); broker_count];
    for (index, partition) in partitions.iter().enumerate() {
        for broker in &partition.replicas {
            hosted[*broker].push((partition.bytes, index));
        }
    }
    hosted
}
