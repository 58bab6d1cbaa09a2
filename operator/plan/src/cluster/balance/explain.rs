//! What a person sees of a plan: why partitions move, each broker's load, and what no plan can even out.

use std::collections::BTreeMap;

use api::{BrokerLoad, BrokerLoadStatus, MoveReasonStatus};
use model::{NodeId, TopicPartition};

use super::traffic::IGNORED_BYTES_PER_SECOND;
use super::volumes::{FULL_PERCENT, space_of};
use super::{Brokers, Moves, Options, Partitions, PlacedPartition, Threshold};
use crate::objects::partitions::summarize_partitions;

/// A smaller partition is not reported for its size.
const REPORTED_BYTES_MIN: u64 = 1 << 30;

/// Why a partition moves. The names are those of the status, and the order is that of the rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[expect(missing_docs, reason = "`message` describes each")]
pub enum Cause {
    BrokerRemoved,
    ReplicationFactor,
    LeaderZone,
    Racks,
    VolumeFull,
    TopicReplicas,
    Bytes,
    ReplicaCount,
    TopicLeaders,
    LeaderCount,
    LeaderTraffic,
    ReplicaTraffic,
    LogDirs,
}

impl Cause {
    /// The reason for programs.
    pub fn name(self) -> String {
        format!("{self:?}")
    }

    /// The reason for people.
    pub fn message(self) -> &'static str {
        match self {
            Cause::BrokerRemoved => "a broker is being emptied",
            Cause::ReplicationFactor => "the replication factor changes",
            Cause::LeaderZone => "no replica is in the topic's leader zone",
            Cause::Racks => "replicas share a rack",
            Cause::VolumeFull => "a volume is more than 80% full",
            Cause::TopicReplicas => "the topic's replicas are uneven",
            Cause::Bytes => "the stored bytes are uneven",
            Cause::ReplicaCount => "the replica counts are uneven",
            Cause::TopicLeaders => "the topic's leaders are uneven",
            Cause::LeaderCount => "the leader counts are uneven",
            Cause::LeaderTraffic => "the traffic is uneven",
            Cause::ReplicaTraffic => "the traffic is uneven, and moving leaders is not enough",
            Cause::LogDirs => "the volumes of one broker are uneven",
        }
    }

    pub(super) fn copies(self) -> bool {
        !matches!(self, Cause::TopicLeaders | Cause::LeaderCount | Cause::LeaderTraffic)
    }
}

impl Moves {
    /// The partitions by cause.
    pub fn reasons(&self) -> Vec<MoveReasonStatus> {
        let mut by_cause: BTreeMap<Cause, Vec<&TopicPartition>> = BTreeMap::new();
        self.causes.iter().for_each(|(partition, cause)| by_cause.entry(*cause).or_default().push(partition));
        let reasons = by_cause.into_iter().map(|(cause, partitions)| MoveReasonStatus {
            reason: cause.name(),
            message: cause.message().to_owned(),
            partitions: partitions.len() as u64,
            names: summarize_partitions(partitions),
        });
        reasons.collect()
    }
}

/// The loads of `brokers`, and of those that are being emptied, before and after `moves`.
pub fn loads(
    partitions: &Partitions,
    brokers: &Brokers,
    options: &Options,
    moves: &Moves,
) -> Vec<BrokerLoadStatus> {
    let rates = options.traffic.as_ref().map(|traffic| &traffic.recent);
    let empty = |id: NodeId| {
        [BrokerLoad { bytes_per_second: rates.map(|it| it.for_broker(id) as u64), ..BrokerLoad::default() };
            2]
    };

    let mut loads = BTreeMap::from_iter(brokers.keys().map(|id| (*id, empty(*id))));
    for (partition, placed) in partitions {
        let target = moves.targets.get(partition).unwrap_or(&placed.replicas);
        for (when, replicas) in [&placed.replicas, target].into_iter().enumerate() {
            let traffic_load = rates.map(|it| it.traffic_load(partition, replicas.len())).unwrap_or_default();
            for (position, id) in options.leader_first(partition, replicas).iter().enumerate() {
                let load = &mut loads.entry(*id).or_insert_with(|| empty(*id))[when];
                load.replicas += 1;
                load.leaders += u64::from(position == 0);
                load.bytes += placed.bytes;
                load.bytes_per_second =
                    load.bytes_per_second.map(|it| it + traffic_load.on_replica(position) as u64);
            }
        }
    }

    let loads = loads.into_iter().map(|(id, both)| {
        let space = space_of(&options.volumes, id);
        let percent = |bytes: u64| {
            space.map(|it| (it.other_bytes + bytes).saturating_mul(100).div_ceil(it.total_bytes))
        };
        let [before, after] = both.map(|load| BrokerLoad { volume_percent: percent(load.bytes), ..load });
        BrokerLoadStatus { id: id.0, before, after }
    });
    loads.collect()
}

/// The problem of a plan that copies more to a broker than its volumes hold.
pub(super) fn overflow(loads: &[BrokerLoadStatus]) -> Option<String> {
    let broker =
        loads.iter().find(|it| it.after.bytes > it.before.bytes && it.after.volume_percent > Some(100))?;
    Some(format!(
        "the replicas do not fit on the volumes of broker {}: expand the volumes, keep more brokers, or lower the retention \
         or the replication factor",
        broker.id
    ))
}

/// What stays uneven after the plan with these [`loads`]. The texts have no figures, so that a status does not keep changing.
pub fn warnings(
    partitions: &Partitions,
    brokers: &Brokers,
    options: &Options,
    moves: &Moves,
    loads: &[BrokerLoadStatus],
) -> Vec<String> {
    let remaining = || loads.iter().filter(|it| brokers.contains_key(&NodeId(it.id)));
    let tolerated =
        |total: u64| (total as f64 / brokers.len() as f64 * (1.0 + Threshold::Start.tolerance())) as u64;
    let mut warnings = Vec::from_iter((!moves.crowded.is_empty()).then(|| {
        let names = summarize_partitions(&moves.crowded).join("; ");
        format!(
            "replicas share a rack, because the other racks lack disk space; expand their volumes: {names}"
        )
    }));
    warnings.extend(overflow(loads));

    let mut report = |what: &str, exceeds: &dyn Fn(&TopicPartition, &PlacedPartition) -> bool| {
        let names = summarize_partitions(partitions.iter().filter(|it| exceeds(it.0, it.1)).map(|it| it.0));
        warnings.extend((!names.is_empty()).then(|| {
            format!(
                "one partition has more than a broker's share of the {what}, so no move can even that out; add partitions, or \
                 spread the keys better: {}",
                names.join("; ")
            )
        }));
    };

    let bytes_max = tolerated(remaining().map(|it| it.after.bytes).sum()).max(REPORTED_BYTES_MIN);
    report("stored bytes", &|_, placed| placed.bytes > bytes_max);
    if let Some(traffic) = &options.traffic {
        let rate_max = tolerated(remaining().filter_map(|it| it.after.bytes_per_second).sum()) as i64;
        report("traffic", &|partition, placed| {
            traffic.recent.traffic_load(partition, placed.replication_factor).on_leader()
                > rate_max.max(IGNORED_BYTES_PER_SECOND)
        });
    }

    let full = Vec::from_iter(
        remaining().filter(|it| it.after.volume_percent > Some(FULL_PERCENT)).map(|it| it.id.to_string()),
    );
    warnings.extend((!full.is_empty()).then(|| {
        format!(
            "the volumes of broker(s) {} stay more than {FULL_PERCENT}% full, because no other broker can take enough \
             replicas; expand the volumes, add brokers or shorten the retention",
            full.join(",")
        )
    }));
    warnings
}
