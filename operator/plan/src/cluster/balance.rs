//! Plans replica placement so that brokers have their shares of the load, copying as little as possible.
//!
//! Every partition gets its replication factor, on distinct remaining brokers, in as many racks as possible, and
//! its leader in the zone that its topic may have. The other
//! rules follow in the order of [`Cause`], and none undoes an earlier one. So a plan that is made without traffic, as after
//! a restart of the operator, leaves the moves for traffic in place.
//!
//! A plan starts as a draft of the current assignment. Each rule compares every broker's *load* (bytes, replicas, leaders or
//! traffic) with its *share*, and changes the draft greedily from the fullest broker, the *donor*, to the emptiest, the
//! *receiver*. The plan is the difference between the final draft and the current assignment, so a replica that several
//! rules have moved is copied once. The same input always gives the same plan.

mod balancer;
mod draft;
mod explain;
mod history;
mod leaders;
mod level;
mod log_dirs;
mod required;
mod shares;
mod topics;
mod traffic;
mod volumes;

use std::collections::{BTreeMap, BTreeSet};

use api::RebalanceStrategy;
use model::{NodeId, TopicPartition, VolumeSpace};

pub use self::balancer::{Activity, Balancer, Observed, Policy, Trigger};
use self::draft::Draft;
pub use self::explain::{Cause, loads, warnings};
use self::level::Measure;
pub use self::log_dirs::{Destinations, ExistingReplicas, LogDirs};
pub use self::shares::Threshold;
pub use self::traffic::{Meter, Rates, Traffic};

/// A later rule can make room for an earlier one, so the rules are repeated.
const ROUND_COUNT_MAX: usize = 4;

/// The partitions to place.
pub type Partitions = BTreeMap<TopicPartition, PlacedPartition>;
/// Brokers with their racks.
pub type Brokers = BTreeMap<NodeId, Option<String>>;
/// For each topic with `ottla.leader.zone`, the brokers in that zone. The first replica among them is the preferred leader.
pub type LeaderZones = BTreeMap<String, BTreeSet<NodeId>>;
/// The volume of each log directory, by broker and path.
pub type Volumes = BTreeMap<NodeId, BTreeMap<String, VolumeSpace>>;

/// What a plan considers besides racks and the sizes of partitions.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// `Size` ignores topics, volumes and traffic.
    pub strategy: RebalanceStrategy,
    /// How far a broker must be off its share.
    pub threshold: Threshold,
    /// The volumes, which count only if those of all brokers are known.
    pub volumes: Volumes,
    /// The measured traffic.
    pub traffic: Option<Traffic>,
    /// The bytes that may be copied for traffic.
    pub traffic_bytes_max: u64,
    /// The partitions that have moved recently. They do not move for traffic, nor are they copied to correct a drift.
    pub pinned: BTreeSet<TopicPartition>,
    /// Where leaders must be.
    pub leader_zones: LeaderZones,
}

impl Options {
    /// Counts the space and the traffic of a partition that is not planned.
    pub fn leave_in_place(&mut self, partition: &TopicPartition, placed: &PlacedPartition) {
        for broker in &placed.replicas {
            if let Some(space) = self.volumes.get_mut(broker).and_then(|dirs| dirs.values_mut().next()) {
                space.other_bytes += placed.bytes;
            }
        }

        let replicas = self.leader_first(partition, &placed.replicas);
        if let Some(traffic) = &mut self.traffic {
            traffic.recent.charge_to_brokers(partition, &replicas);
            traffic.usual.charge_to_brokers(partition, &replicas);
        }
    }

    /// A partition's replicas in the order in which the controller elects them.
    pub fn leader_first(&self, partition: &TopicPartition, replicas: &[NodeId]) -> Vec<NodeId> {
        let mut ranked = replicas.to_vec();
        if let Some(zone) = self.leader_zones.get(&partition.topic) {
            ranked.sort_by_key(|id| !zone.contains(id));
        }
        ranked
    }
}

/// A partition's current assignment, desired replication factor and size.
#[derive(Clone, Debug)]
pub struct PlacedPartition {
    /// The replicas. The first is the preferred leader, unless another is in the [leader zone](Options::leader_zones).
    pub replicas: Vec<NodeId>,
    /// The desired replication factor.
    pub replication_factor: usize,
    /// The size of one replica on its volume.
    pub bytes: u64,
}

impl PlacedPartition {
    /// What a reassignment to `target` copies.
    fn copied_bytes(&self, target: &[NodeId]) -> u64 {
        target.iter().filter(|id| !self.replicas.contains(id)).count() as u64 * self.bytes
    }
}

/// A partition's replication factor exceeds the number of brokers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TooFewBrokers {
    /// The partition.
    pub partition: TopicPartition,
    /// The desired replication factor.
    pub replication_factor: usize,
    /// The number of remaining brokers.
    pub brokers: usize,
}

/// The planned reassignments, between brokers and between log directories.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Moves {
    /// The target replicas of each reassigned partition, the preferred leader first.
    pub targets: BTreeMap<TopicPartition, Vec<NodeId>>,
    /// The log directories of new replicas, set by [`Self::choose_log_dirs`].
    pub new_replica_dirs: Destinations,
    /// The target log directories of existing replicas that move within their broker.
    pub relocations: Destinations,
    /// The total number of bytes to copy.
    pub bytes: u64,
    /// The part of those bytes that counts against [`Options::traffic_bytes_max`].
    pub traffic_bytes: u64,
    /// The most important reason for which each partition moves.
    pub causes: BTreeMap<TopicPartition, Cause>,
    /// The partitions that stay in too few racks, because the other racks lack the space.
    pub crowded: Vec<TopicPartition>,
}

/// Balances `partitions` over `brokers`. Replicas on other brokers are moved off.
pub fn balance(
    partitions: &Partitions,
    brokers: &Brokers,
    options: &Options,
) -> Result<Moves, TooFewBrokers> {
    check_replication_factors(partitions, brokers.len(), |_| true)?;
    let mut draft = Draft::new(partitions, brokers, options);
    draft.resize();

    for _ in 0..ROUND_COUNT_MAX {
        draft.journal.clear();
        draft.enter_leader_zones();
        draft.spread_over_racks();
        draft.relieve_volumes();
        draft.spread_topics();
        draft.level(Measure::Bytes);
        draft.level(Measure::Replicas);
        draft.balance_leaders();
        draft.level(Measure::LeaderTraffic);
        draft.level(Measure::ReplicaTraffic);
        if draft.journal.is_empty() {
            break;
        }
    }

    for partition in &draft.partitions {
        assert_eq!(
            partition.replicas.len(),
            partition.placed.replication_factor,
            "a rule has added or dropped a replica"
        );
    }
    Ok(draft.moves(|_| true))
}

/// Adds or removes replicas until each partition has its replication factor. Partitions that have it already do not move.
pub fn resize(partitions: &Partitions, brokers: &Brokers, options: &Options) -> Result<Moves, TooFewBrokers> {
    let needs_resize = |placed: &PlacedPartition| placed.replicas.len() != placed.replication_factor;
    check_replication_factors(partitions, brokers.len(), needs_resize)?;
    let mut draft = Draft::new(partitions, brokers, options);
    draft.resize();
    Ok(draft.moves(needs_resize))
}

fn check_replication_factors(
    partitions: &BTreeMap<TopicPartition, PlacedPartition>,
    brokers: usize,
    is_included: impl Fn(&PlacedPartition) -> bool,
) -> Result<(), TooFewBrokers> {
    let is_impossible = |placed: &PlacedPartition| placed.replication_factor > brokers && is_included(placed);
    match partitions.iter().find(|(_, placed)| is_impossible(placed)) {
        None => Ok(()),
        Some((partition, PlacedPartition { replication_factor, .. })) => Err(TooFewBrokers {
            partition: partition.clone(),
            replication_factor: *replication_factor,
            brokers,
        }),
    }
}

#[cfg(test)]
mod tests;
