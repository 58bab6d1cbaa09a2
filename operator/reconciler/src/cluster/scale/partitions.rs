//! Carries out partition reassignments: observes the layout, reports what is left, and takes the step that `plan` decides.

use std::collections::{BTreeMap, BTreeSet};

use api::MovesStatus;
use client::{Client, ClientError};
use env::Env;
use gate::Layout;
use model::{NodeId, TopicPartition};
use plan::Reason;
use plan::cluster::balance::Moves;
use plan::cluster::throttle::{Throttle, Transfer, Transfers};
use plan::cluster::{Backlog, Facts, ObjectChange, PartitionState, Plan, Problem, Reassignment};

use super::{Next, Scaled, Worker, lost_rack, merge, observed, problem, unreachable};
use crate::catalog::Key;

pub(super) async fn move_partitions<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &Facts,
    plan: &Plan,
    client: &Client<E>,
    scaled: &mut Scaled,
) -> Result<Reassignment, Problem> {
    if !plan::cluster::may_need_reassignment(facts) && !has_seen_moves(worker, key) {
        return Ok(Reassignment::NotNeeded);
    }
    // A pod that lags is not waited for: the cause may be a throttle or a full volume, which only the reassignment's
    // progress removes.
    if !plan::cluster::are_all_serving(facts) {
        return Ok(Reassignment::WaitingForBrokers);
    }
    let layout = gate::layout(client).await.map_err(|error| unreachable(&error))?;
    let observed = observed(facts, &layout, worker.context.env.now());
    let (moves, (reasons, brokers)) = {
        let mut balancers = worker.balancers.lock();
        let balancer = balancers.entry(key.clone()).or_default();
        (plan::cluster::moves(facts, &observed, balancer, &plan.restarts), balancer.explanation())
    };
    let (moves, refusal) = match moves.and_then(|moves| lost_rack(facts, &layout).map_or(Ok(moves), Err)) {
        Ok(moves) => (moves, None),
        Err(problem) if !problem.is_stalled => return Err(problem),
        // Running reassignments still finish, and their throttles are removed.
        Err(refusal) => (Moves::default(), Some(refusal)),
    };
    let shortage = plan::cluster::shortage(facts, &observed, &moves);
    let no_space = match &shortage {
        Some(shortage) => Some(shortage.problem.clone()),
        None => plan::cluster::no_disk_space(&moves, |partition, broker, path| {
            layout.has_space(partition, broker, path)
        }),
    };
    let mut backlog = Backlog {
        is_running: observed.is_moving,
        is_waiting: !moves.partitions().is_empty(),
        is_refused: refusal.is_some(),
        lacks_space: no_space.is_some(),
        is_announced: false,
    };
    scaled.problems.extend(refusal);
    let mut bytes_per_second = 0;
    if backlog.is_running || backlog.is_waiting {
        let pace = adapt_throttle(worker, key, facts, &layout, &moves);
        let rebalance = plan::cluster::rebalances(facts, &observed.partitions);
        backlog.is_announced = is_announced(scaled.moves.as_ref(), &pace);
        bytes_per_second = pace.bytes_per_second;
        let mut status = status(&layout, &moves, pace, rebalance);
        if !backlog.is_refused {
            status.reasons = reasons;
            status.brokers = brokers;
        }
        scaled.moves = Some(with_stable_names(status, scaled.moves.as_ref()));
    }

    let may_start = plan::cluster::may_start_reassignments(facts, plan);
    let moves = match shortage {
        Some(shortage) => {
            scaled.expansions = shortage.expansions;
            // An expansion cannot be undone, so it is announced and held like the copies that need it.
            if may_start && backlog.is_announced {
                scaled.problems.extend(expand(worker, key, facts, &scaled.expansions).await.err());
            }
            plan::cluster::without_copies(moves, &partition_states(&layout))
        }
        None => moves,
    };

    let clearance = plan::cluster::Clearance { may_start, is_paused: facts.cluster.spec.paused };
    let step = Reassignment::next(backlog, clearance);
    match step {
        Reassignment::Complete | Reassignment::Refused => {
            if plan::cluster::is_reassigning(facts) || has_seen_moves(worker, key) {
                gate::finish_reassignments(client).await.map_err(|error| unreachable(&error))?;
            }
            worker.throttles.lock().remove(key);
            scaled.moves = None;
            scaled.is_balanced = step == Reassignment::Complete;
        }
        Reassignment::OutOfSpace => {
            gate::finish_reassignments(client).await.map_err(|error| unreachable(&error))?;
            scaled.problems.extend(no_space);
        }
        _ => {
            scaled.problems.extend(scaled.moves.as_ref().map(|moves| progress(moves, step)));
            if step != Reassignment::Held {
                scaled.next = Next::AtOnce;
            }
            if let Reassignment::Advancing { mut starts } = step {
                if starts && !backlog.is_refused {
                    // A plan that has just been charged to the daily budget waits until the status stores the charge.
                    starts = worker.balancers.lock().entry(key.clone()).or_default().begin(observed.now);
                }
                advance(facts, &layout, moves, starts, bytes_per_second, client)
                    .await
                    .map_err(|error| unreachable(&error))?;
            }
        }
    }
    Ok(step)
}

/// Requests the expansions. It stops at the first failure, because the copies need all of them.
async fn expand<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &Facts,
    expansions: &[ObjectChange],
) -> Result<(), Problem> {
    for change @ ObjectChange { id, patch } in expansions {
        if let Err(error) = merge(worker, key, facts, change).await {
            return Err(problem(&format!("failed to expand {id}"), &error));
        }
        tracing::info!(cluster = key.name, object = %id, patch = %patch.to_json(), "expanding a PVC before replicas are copied to it");
    }
    Ok(())
}

/// Whether this process knows of reassignments that it has not finished. If the status has no `since`, the previous
/// operator's last status write may land while this one starts some, and claim that there are none.
fn has_seen_moves<E: Env>(worker: &Worker<E>, key: &Key) -> bool {
    worker.throttles.lock().contains_key(key)
}

/// The partitions that are being moved between brokers or log directories.
fn in_progress(layout: &Layout) -> BTreeSet<&TopicPartition> {
    let running = layout.partitions.iter().filter(|(_, partition)| partition.remaining_bytes.is_some());
    running
        .map(|(topic_partition, _)| topic_partition)
        .chain(layout.relocations.keys().map(|(topic_partition, _)| topic_partition))
        .collect()
}

/// The throttle of the reassignments that this process knows of.
struct Pace {
    bytes_per_second: u64,
    seconds_left: u64,
    /// When this process first saw them.
    since: String,
}

fn adapt_throttle<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &Facts,
    layout: &Layout,
    moves: &Moves,
) -> Pace {
    let limit = facts.cluster.spec.rebalance.bytes_per_second.bytes();
    let mut throttles = worker.throttles.lock();
    let now = jiff::Timestamp::from_millisecond(worker.context.env.wall_clock().0).unwrap_or_default();
    let (since, throttle) =
        throttles.entry(key.clone()).or_insert_with(|| (now.to_string(), Throttle::default()));
    let (transfers, is_strained) = load(layout, moves, throttle);
    throttle.adapt(worker.context.env.now(), &transfers, is_strained);
    let seconds_left =
        throttle.seconds_left(limit, &transfers) + relocated_bytes_max(layout, moves) / limit.max(1);
    Pace { bytes_per_second: throttle.bytes_per_second(limit), seconds_left, since: since.clone() }
}

/// The status announces reassignments before they start, so that the next operator knows of them. This process must have
/// written that status: another operator's last write, which reports none, may still be in flight, and is rejected only
/// after a newer one.
fn is_announced(reported: Option<&MovesStatus>, pace: &Pace) -> bool {
    // An older CRD drops `since`.
    reported.is_some_and(|it| it.since.as_ref().map_or(it.seconds.is_some(), |since| *since == pace.since))
}

fn status(layout: &Layout, moves: &Moves, pace: Pace, rebalance: bool) -> MovesStatus {
    let mut moving = in_progress(layout);
    moving.extend(moves.partitions());
    let running = layout.partitions.values().filter_map(|partition| partition.remaining_bytes);
    let remaining_bytes: u64 = running.chain(layout.relocations.values().copied()).sum();
    MovesStatus {
        partitions: rounded(moving.len() as u64),
        names: plan::objects::partitions::summarize_partitions(moving),
        bytes: rounded(moves.bytes + remaining_bytes),
        seconds: Some(rounded(pace.seconds_left)),
        rebalance,
        since: Some(pace.since),
        ..MovesStatus::default()
    }
}

fn progress(moves: &MovesStatus, step: Reassignment) -> Problem {
    let left = rounded(moves.bytes.div_ceil(1 << 20));
    let activity = if step == Reassignment::Held { "waiting to reassign" } else { "reassigning" };
    Problem::transient(
        Reason::Rebalancing,
        format!("{activity} {} partition(s); {left} MiB left to copy", moves.partitions),
    )
}

/// Updates the throttle, and begins the next batch if `starts`.
async fn advance<E: Env>(
    facts: &Facts,
    layout: &Layout,
    moves: Moves,
    starts: bool,
    bytes_per_second: u64,
    client: &Client<E>,
) -> Result<(), ClientError> {
    let limited = bytes_per_second.min(facts.cluster.spec.rebalance.bytes_per_second.bytes());
    let bytes_max = starts.then(|| plan::cluster::batch_bytes(limited));
    // Moves between brokers come first, because they decide which replicas a broker keeps.
    if moves.targets.is_empty()
        && layout.partitions.values().all(|partition| partition.remaining_bytes.is_none())
    {
        relocate(facts, layout, moves, bytes_max, limited, client).await
    } else {
        reassign(facts, layout, moves, bytes_max, bytes_per_second, client).await
    }
}

fn partition_states(layout: &Layout) -> BTreeMap<&TopicPartition, PartitionState<'_>> {
    let states = layout.partitions.iter().map(
        |(partition, gate::Partition { replicas, origin, bytes, remaining_bytes, .. })| {
            (partition, PartitionState { replicas, origin, bytes: *bytes, remaining_bytes: *remaining_bytes })
        },
    );
    states.collect()
}

/// Whether the throttle `key` is set on the brokers to a rate other than `bytes_per_second`.
fn is_outdated(facts: &Facts, key: &str, bytes_per_second: u64) -> bool {
    let rate = facts.configs.as_ref().and_then(|configs| configs.defaults.get(key));
    rate.is_some_and(|rate| *rate != bytes_per_second.to_string())
}

/// Starts about `bytes_max` of reassignments between brokers, if that is given, and updates the throttle.
async fn reassign<E: Env>(
    facts: &Facts,
    layout: &Layout,
    Moves { targets, new_replica_dirs: mut arrivals, .. }: Moves,
    bytes_max: Option<u64>,
    bytes_per_second: u64,
    client: &Client<E>,
) -> Result<(), ClientError> {
    let batch = bytes_max.map_or_else(BTreeMap::new, |bytes_max| {
        plan::cluster::reassignment_batch(targets, &partition_states(layout), &facts.leaving, bytes_max)
    });
    if batch.is_empty() && !is_outdated(facts, gate::THROTTLE_RATES[0], bytes_per_second) {
        return Ok(());
    }

    let cluster = &facts.cluster.metadata.name;
    let partitions = batch.len();
    tracing::info!(cluster, partitions, bytes_per_second, "reassigning partitions");
    arrivals.values_mut().for_each(|paths| paths.retain(|partition, _| batch.contains_key(partition)));
    gate::assign_log_dirs(client, &arrivals).await?;
    gate::start_reassignments(client, layout, batch, bytes_per_second).await
}

/// Like [`reassign`], between the log directories of each broker that has finished its previous moves.
async fn relocate<E: Env>(
    facts: &Facts,
    layout: &Layout,
    Moves { relocations, .. }: Moves,
    bytes_max: Option<u64>,
    bytes_per_second: u64,
    client: &Client<E>,
) -> Result<(), ClientError> {
    let busy = layout.relocations.keys().map(|(_, broker)| *broker).collect();
    let fits = |partition: &TopicPartition, broker, path: &str| layout.has_space(partition, broker, path);
    let batch = bytes_max.map_or_else(BTreeMap::new, |bytes_max| {
        plan::cluster::relocation_batch(relocations, &partition_states(layout), &busy, fits, bytes_max)
    });
    if batch.is_empty() && !is_outdated(facts, gate::RELOCATION_RATE, bytes_per_second) {
        return Ok(());
    }

    let cluster = &facts.cluster.metadata.name;
    let replicas = batch.values().map(BTreeMap::len).sum::<usize>();
    tracing::info!(cluster, replicas, bytes_per_second, "moving replicas between log directories");
    gate::throttle_relocations(client, bytes_per_second).await?;
    gate::assign_log_dirs(client, &batch).await
}

/// The most bytes that any one broker has to copy between its log directories.
fn relocated_bytes_max(layout: &Layout, moves: &Moves) -> u64 {
    let for_broker = |broker: &NodeId| {
        let waiting = moves.relocations.get(broker).into_iter().flat_map(BTreeMap::keys);
        let running = layout
            .relocations
            .iter()
            .filter(|((_, partition), _)| partition == broker)
            .map(|(_, left)| *left);
        waiting.map(|partition| layout.partitions[partition].bytes).chain(running).sum()
    };
    layout.log_dirs.keys().map(for_broker).max().unwrap_or_default()
}

/// The running and planned transfers, and whether a replica that is not throttled is out of sync.
fn load(layout: &Layout, moves: &Moves, throttle: &Throttle) -> (Transfers, bool) {
    let mut transfers = Transfers::new();
    let mut is_strained = false;
    for (partition, gate::Partition { replicas, in_sync, leader, bytes, remaining_bytes, .. }) in
        &layout.partitions
    {
        let lacks = |id: &&NodeId| layout.brokers.contains_key(id) && !in_sync.contains(id);
        let (target, remaining_bytes) = match (remaining_bytes, moves.targets.get(partition)) {
            (Some(_), _) => (Some(replicas), *remaining_bytes),
            (None, None) if throttle.applies_to(partition) => (Some(replicas), Some(0)),
            (None, target) => (target, None),
        };
        is_strained |= remaining_bytes.is_none() && replicas.iter().any(|id| lacks(&id));

        if let Some(target) = target {
            let to = target.iter().filter(lacks).copied().collect();
            transfers
                .insert(partition.clone(), Transfer { from: *leader, to, bytes: *bytes, remaining_bytes });
        }
    }
    (transfers, is_strained)
}

/// Keeps the names and loads of `before` while the figures are unchanged: the best candidates change with every record.
pub(in crate::cluster) fn with_stable_names(
    mut moves: MovesStatus,
    before: Option<&MovesStatus>,
) -> MovesStatus {
    if let Some(before) =
        before.filter(|before| (before.partitions, before.bytes) == (moves.partitions, moves.bytes))
    {
        moves.names.clone_from(&before.names);
        if !before.reasons.is_empty() {
            moves.reasons = before.reasons.clone();
            moves.brokers = before.brokers.clone();
        }
    }
    moves
}

/// Rounds up to two significant digits, so that the status is not rewritten for every byte.
pub(in crate::cluster) fn rounded(number: u64) -> u64 {
    let unit = 10u64.pow(number.checked_ilog10().unwrap_or_default().saturating_sub(1));
    number.div_ceil(unit) * unit
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn held_reassignments_are_not_reported_as_running() {
        let moves = MovesStatus { partitions: 2, bytes: 3 << 20, ..MovesStatus::default() };
        let [held, running] = [Reassignment::Held, Reassignment::Advancing { starts: false }]
            .map(|step| progress(&moves, step).message);
        assert_eq!(held, "waiting to reassign 2 partition(s); 3 MiB left to copy");
        assert_eq!(running, "reassigning 2 partition(s); 3 MiB left to copy");
    }

    #[test]
    fn figures_are_rounded_up_to_two_digits() {
        let reported = [0, 7, 10, 99, 100, 101, 1_999, 123_456].map(rounded);
        assert_eq!(reported, [0, 7, 10, 99, 100, 110, 2_000, 130_000]);
    }
}
