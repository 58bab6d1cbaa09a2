//! What a cluster's spec and status ask of its balancer.

use std::collections::BTreeMap;

use api::{BalancingHistory, BalancingStatus, Pool, RebalanceMode, RebalanceStrategy};
use model::{Instant, NodeId, VolumeSpace};

use super::{desired_brokers, gains_brokers, loses_brokers, running_brokers};
use crate::Reason;
use crate::cluster::balance::{
    Activity, Balancer, Moves, Observed, Partitions, Policy, TooFewBrokers, Trigger,
};
use crate::cluster::build::configuration::THROTTLES;
use crate::cluster::names::brokers;
use crate::cluster::{Facts, Problem, Restart};

/// The status remembers the strategy, so an operator upgrade changes none.
fn strategy(facts: &Facts) -> RebalanceStrategy {
    let is_new = facts.status.cluster_id.is_none();
    let kept = if is_new || facts.status.balancing.is_some() {
        RebalanceStrategy::Load
    } else {
        RebalanceStrategy::Size
    };
    facts.cluster.spec.rebalance.strategy.unwrap_or(kept)
}

/// The brokers whose traffic is sampled; none if it would not be used.
pub fn measured_brokers(facts: &Facts) -> Vec<NodeId> {
    let brokers = running_brokers(facts);
    let is_used = brokers.len() > 1
        && strategy(facts) == RebalanceStrategy::Load
        && facts.cluster.spec.rebalance.mode != RebalanceMode::Off;
    if is_used { brokers.into_iter().collect() } else { Vec::new() }
}

/// For `status.balancing`.
pub fn balancing_status(facts: &Facts, balancer: Option<&Balancer>, now: Instant) -> Option<BalancingStatus> {
    if strategy(facts) != RebalanceStrategy::Load {
        return None;
    }

    let is_continuous =
        facts.cluster.spec.rebalance.mode == RebalanceMode::Always && !measured_brokers(facts).is_empty();
    match balancer {
        Some(balancer) if is_continuous => Some(balancer.status(now)),
        // Even an empty status records the strategy.
        _ => Some(BalancingStatus::default()),
    }
}

/// The balancer of a cluster that this process sees for the first time.
pub fn resumed_balancer(facts: &Facts, now: Instant) -> Balancer {
    let stored = facts.status.balancing_history.clone().unwrap_or_default();
    Balancer::resume(&stored, now, facts.now.parse().unwrap_or_default())
}

/// For `status.balancingHistory`. Cooldowns are stored only for continuous balancing, because scaling ignores them.
pub fn balancing_history(facts: &Facts, balancer: &Balancer, now: Instant) -> Option<BalancingHistory> {
    let mut history = balancer.history(now);
    if facts.cluster.spec.rebalance.mode != RebalanceMode::Always {
        history.cooldowns.clear();
        history.cooldown_until = None;
    }
    (history != BalancingHistory::default()).then_some(history)
}

/// Gives volumes that expand by themselves their largest size, or each expansion would shift all shares. Estimates the
/// volumes of brokers that do not run yet, for a preview.
pub fn adjust_volumes(facts: &Facts, observed: &mut Observed) {
    for (pool, id) in brokers(&facts.cluster) {
        if !observed.brokers.contains_key(&NodeId(id))
            && let Some(space) = estimate_volume(facts, observed, pool)
        {
            let volumes = (0..pool.storage.volumes).map(|index| (index.to_string(), space));
            observed.volumes.insert(NodeId(id), volumes.collect());
        }
    }

    for (pool, id) in brokers(&facts.cluster) {
        let Some(expansion) = &pool.storage.auto_expand else { continue };
        let Some(volumes) = observed.volumes.get_mut(&NodeId(id)) else { continue };

        observed.expandable_volumes.insert(NodeId(id), volumes.clone());
        for space in volumes.values_mut() {
            space.total_bytes = space.total_bytes.max(expansion.max_size.bytes());
        }
    }
}

/// A volume need not have the size that its PVC requests, so this scales a known one, if possible of the same pool.
fn estimate_volume(facts: &Facts, observed: &Observed, pool: &Pool) -> Option<VolumeSpace> {
    let known = brokers(&facts.cluster).filter_map(|(other, id)| {
        let first_volume = observed.volumes.get(&NodeId(id))?.values().next()?;
        Some((other, first_volume))
    });
    let (other, space) = known.min_by_key(|(other, _)| other.name != pool.name)?;

    let requested_bytes = pool.storage.size.bytes() as f64;
    let other_requested_bytes = other.storage.size.bytes().max(1) as f64;
    let scaled = |bytes: u64| (bytes as f64 * requested_bytes / other_requested_bytes) as u64;
    Some(VolumeSpace {
        total_bytes: scaled(space.total_bytes).max(1),
        other_bytes: scaled(space.other_bytes),
    })
}

/// Whether the status lists a rebalance.
fn is_reported(facts: &Facts) -> bool {
    facts.status.plan.as_ref().and_then(|plan| plan.moves.as_ref()).is_some_and(|moves| moves.rebalance)
}

/// Whether the rebalance in the status is more than a proposal. Its throttle is set from the first move to the last.
fn has_begun(facts: &Facts) -> bool {
    let is_throttle = |key: &String| THROTTLES.iter().any(|suffix| key.ends_with(suffix));
    is_reported(facts)
        && facts.configs.as_ref().is_none_or(|configs| configs.defaults.keys().any(is_throttle))
}

fn trigger(facts: &Facts, partitions: &Partitions) -> Trigger {
    let mode = facts.cluster.spec.rebalance.mode;
    if mode == RebalanceMode::Off {
        return Trigger::None;
    }
    if loses_brokers(facts) || gains_brokers(facts) {
        return Trigger::Scaling;
    }

    // With `OnScale`, a listed rebalance is still finished, and an empty broker is still filled.
    let is_empty = |id: NodeId| !partitions.values().any(|placed| placed.replicas.contains(&id));
    if mode == RebalanceMode::Always || is_reported(facts) || desired_brokers(facts).any(is_empty) {
        return Trigger::Drift;
    }
    Trigger::None
}

/// Whether to balance replicas across brokers now, in addition to changing replication factors.
pub fn rebalances(facts: &Facts, partitions: &Partitions) -> bool {
    trigger(facts, partitions) != Trigger::None
}

/// The reassignments to make. `restarts` are the pods that need a restart.
pub fn moves(
    facts: &Facts,
    observed: &Observed,
    balancer: &mut Balancer,
    restarts: &[Restart],
) -> Result<Moves, Problem> {
    let mut brokers = BTreeMap::new();
    for id in desired_brokers(facts) {
        let Some(rack) = observed.brokers.get(&id) else {
            let message = format!("partition reassignment is waiting for broker {id} to become ready");
            return Err(Problem::transient(Reason::WaitingForBroker, message));
        };
        brokers.insert(id, rack.clone());
    }

    let daily_budget = facts.cluster.spec.rebalance.traffic_bytes_per_day.as_ref();
    let policy = Policy {
        brokers,
        trigger: trigger(facts, &observed.partitions),
        strategy: strategy(facts),
        traffic_bytes_per_day: daily_budget.map_or(0, |budget| budget.bytes()),
    };
    let activity = Activity { is_rebalancing: has_begun(facts), is_rolling: !restarts.is_empty() };

    let moves = balancer.moves(observed, policy, activity);
    let moves = moves.map_err(|TooFewBrokers { partition, replication_factor, brokers }| {
        let message = format!(
            "partition {partition} has {replication_factor} replicas, but only {brokers} broker(s) would be left: keep more \
            brokers, or lower the topic's replication factor"
        );
        Problem::stalled(Reason::TooFewBrokers, message)
    })?;

    if let Some(message) = balancer.overflow() {
        return Err(Problem::stalled(Reason::VolumeFull, message));
    }
    Ok(moves)
}
