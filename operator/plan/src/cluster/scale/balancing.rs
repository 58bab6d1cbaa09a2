//! What a cluster's spec and status ask of its balancer.

use std::collections::BTreeMap;

use api::{BalancingHistory, BalancingStatus, RebalanceMode, RebalanceStrategy};
use model::{Instant, NodeId, VolumeSpace};

use super::{desired_brokers, gains_brokers, loses_brokers, running_brokers};
use crate::Reason;
use crate::balance::{Balancer, Moves, Observed, Partitions, Policy, TooFewBrokers, Trigger};
use crate::cluster::build::configuration::THROTTLES;
use crate::cluster::names::{broker_pools, node_ids};
use crate::cluster::{Facts, Problem};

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
    brokers.into_iter().filter(|_| is_used).collect()
}

/// For `status.balancing`.
pub fn balancing_status(facts: &Facts, balancer: Option<&Balancer>, now: Instant) -> Option<BalancingStatus> {
    let is_continuous =
        facts.cluster.spec.rebalance.mode == RebalanceMode::Always && !measured_brokers(facts).is_empty();
    (strategy(facts) == RebalanceStrategy::Load)
        .then(|| balancer.filter(|_| is_continuous).map(|it| it.status(now)).unwrap_or_default())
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
    let brokers =
        || broker_pools(&facts.cluster).flat_map(|pool| node_ids(pool).map(move |id| (NodeId(id), pool)));
    for (id, pool) in brokers().filter(|(id, _)| !observed.brokers.contains_key(id)) {
        // A volume need not have the size that its PVC requests.
        let known =
            brokers().filter_map(|(id, other)| Some((other, *observed.volumes.get(&id)?.values().next()?)));
        let Some((other, space)) = known.min_by_key(|(other, _)| other.name != pool.name) else { continue };
        let scaled = |bytes: u64| {
            (bytes as f64 * pool.storage.size.bytes() as f64 / other.storage.size.bytes().max(1) as f64)
                as u64
        };
        let space = VolumeSpace {
            total_bytes: scaled(space.total_bytes).max(1),
            other_bytes: scaled(space.other_bytes),
        };
        observed
            .volumes
            .insert(id, (0..pool.storage.volumes).map(|index| (index.to_string(), space)).collect());
    }
    for (id, expansion) in brokers().filter_map(|(id, pool)| Some((id, pool.storage.auto_expand.as_ref()?))) {
        let Some(volumes) = observed.volumes.get_mut(&id) else { continue };
        observed.expandable_volumes.insert(id, volumes.clone());
        for space in volumes.values_mut() {
            space.total_bytes = space.total_bytes.max(expansion.max_size.bytes());
        }
    }
}

fn is_reported(facts: &Facts) -> bool {
    facts.status.plan.as_ref().and_then(|plan| plan.moves.as_ref()).is_some_and(|moves| moves.rebalance)
}

/// Whether the rebalance in the status is more than a proposal. Its throttle is set from the first move to the last.
fn has_begun(facts: &Facts) -> bool {
    let is_throttle = |key: &String| THROTTLES.iter().any(|suffix| key.ends_with(suffix));
    is_reported(facts) && facts.configs.as_ref().is_none_or(|it| it.defaults.keys().any(is_throttle))
}

fn trigger(facts: &Facts, partitions: &Partitions) -> Trigger {
    let is_empty = |id: NodeId| !partitions.values().any(|placed| placed.replicas.contains(&id));
    match facts.cluster.spec.rebalance.mode {
        RebalanceMode::Off => Trigger::None,
        _ if loses_brokers(facts) || gains_brokers(facts) => Trigger::Scaling,
        RebalanceMode::OnScale if !is_reported(facts) && !desired_brokers(facts).any(is_empty) => {
            Trigger::None
        }
        RebalanceMode::OnScale | RebalanceMode::Always => Trigger::Drift,
    }
}

/// Whether to balance replicas across brokers now, in addition to changing replication factors.
pub fn rebalances(facts: &Facts, partitions: &Partitions) -> bool {
    trigger(facts, partitions) != Trigger::None
}

/// The reassignments to make. `is_rolling` says whether pods need a restart.
pub fn moves(
    facts: &Facts,
    observed: &Observed,
    balancer: &mut Balancer,
    is_rolling: bool,
) -> Result<Moves, Problem> {
    let mut brokers = BTreeMap::new();
    for id in desired_brokers(facts) {
        let Some(rack) = observed.brokers.get(&id) else {
            let message = format!("partition reassignment is waiting for broker {id} to become ready");
            return Err(Problem::transient(Reason::WaitingForBroker, message));
        };
        brokers.insert(id, rack.clone());
    }

    let policy = Policy {
        brokers,
        trigger: trigger(facts, &observed.partitions),
        strategy: strategy(facts),
        traffic_bytes_per_day: facts
            .cluster
            .spec
            .rebalance
            .traffic_bytes_per_day
            .as_ref()
            .map_or(0, |it| it.bytes()),
    };

    let moves = balancer.moves(observed, policy, has_begun(facts), is_rolling);
    let moves = moves.map_err(|TooFewBrokers { partition, replication_factor, brokers }| {
        let message = format!(
            "partition {partition} has {replication_factor} replicas, but only {brokers} broker(s) would be left: keep more \
            brokers, or lower the topic's replication factor"
        );
        Problem::stalled(Reason::TooFewBrokers, message)
    })?;
    balancer.overflow().map_or(Ok(moves), |message| Err(Problem::stalled(Reason::VolumeFull, message)))
}
