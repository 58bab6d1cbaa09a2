//! Nodes that come and go: votes on metadata follow the controllers, partitions the brokers (and get other numbers of
//! replicas); and what is left of nodes that have gone is removed.

use std::collections::{BTreeMap, BTreeSet};

use api::{MovesStatus, RebalanceMode};
use client::{Client, ClientError, ControllerListener};
use env::Env;
use gate::{Forgotten, Layout, MayLeave, MayRest, Standing, Vote};
use kube::api::{DeleteParams, Preconditions};
use model::{NodeId, TopicPartition};
use plan::Reason;
use plan::balance::{Moves, Placed};
use plan::cluster::{Facts, PartitionState, Plan, Problem, Retired, Shrink};
use plan::throttle::{Throttle, Transfer, Transfers};
use plan::{Object, ObjectExt, ObjectId};
use render::{Address, CONTROLLER_LISTENER};

use super::Worker;
use super::reconcile::Next;
use super::write::{merge, problem};
use crate::apply::objects;
use crate::catalog::Key;
use crate::resources::of_kind;

/// What became of it in one reconciliation.
pub(super) struct Scaled {
    pub(super) next: Next,
    pub(super) problems: Vec<Problem>,
    /// What is left to move.
    pub(super) moves: Option<MovesStatus>,
    /// Whether all partitions were seen to be where they shall be.
    pub(super) have_arrived: bool,
}

impl Scaled {
    /// Nothing was done. Until all has arrived the status says that partitions move: whoever reads it goes on.
    pub(super) fn untouched(facts: &Facts, next: Next) -> Self {
        let moves = facts.status.plan.as_ref().and_then(|plan| plan.moves.clone());
        Scaled { next, problems: Vec::new(), moves, have_arrived: false }
    }
}

/// Asks which of the nodes that have ended for good are not needed any more. Those that are come back.
pub(super) async fn retired<E: Env>(
    client: Option<&Client<E>>,
    mut facts: Facts,
) -> (Facts, Vec<(Retired, MayLeave)>) {
    let Some((client, cluster_id)) = client.zip(facts.status.cluster_id.as_ref()) else {
        return (facts, Vec::new());
    };
    let mut retired = plan::cluster::retired(&facts, cluster_id);
    if retired.is_empty() || facts.cluster.spec.paused {
        return (facts, Vec::new());
    }
    let ids = retired.iter().map(|retired| retired.node).collect();
    let (free, held) = match gate::may_leave(client, &ids).await {
        Ok(answer) => answer,
        Err(error) => {
            tracing::info!(cluster = facts.cluster.metadata.name, %error, "ask about brokers that have ended");
            return (facts, Vec::new());
        }
    };
    for retired in retired.iter().filter(|retired| held.contains_key(&retired.node)) {
        let node = retired.node;
        tracing::warn!(cluster = facts.cluster.metadata.name, %node, "an ended broker has partitions and comes back");
        facts.bring_back(retired);
    }
    // With one of them those before it come back too.
    retired.retain(|retired| !facts.leaving.contains(&retired.node.0));
    let mut proofs: BTreeMap<NodeId, MayLeave> =
        free.into_iter().map(|proof| (proof.node(), proof)).collect();
    let proven =
        retired.into_iter().filter_map(|retired| proofs.remove(&retired.node).map(|proof| (retired, proof)));
    (facts, proven.collect())
}

/// Does the next step. `gone` are nodes that have ended for good; `client` is `None` when no broker is ready.
pub(super) async fn scale<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &Facts,
    plan: &Plan,
    client: Option<&Client<E>>,
    gone: Vec<(Retired, MayLeave)>,
) -> Scaled {
    // What waits is looked at when something changes, and now and then.
    let next = if plan.may_scale { Next::Soon } else { Next::Late };
    let mut scaled = Scaled::untouched(facts, next);
    let Some(client) = client else { return scaled };
    for (retired, proof) in gone.into_iter().filter(|_| plan.may_scale) {
        match remove(worker, key, facts, client, &retired, proof).await {
            Ok(true) => {}
            Ok(false) => scaled.next = Next::AtOnce,
            Err(problem) => scaled.problems.push(problem),
        }
        if scaled.next == Next::AtOnce || !scaled.problems.is_empty() {
            // The last one goes first: what comes after a gap is not looked at.
            break;
        }
    }
    if facts.configs.is_some() && !facts.cluster.spec.paused {
        scaled.problems.extend(cordon(facts, plan, client).await.err().map(|error| unreachable(&error)));
    }
    let has_moved = match plan::cluster::may_have_to_move(facts) || has_seen_moves(worker, key) {
        true => move_partitions(worker, key, facts, plan.may_scale, client, &mut scaled).await,
        false => Ok(true),
    };
    // A pod that is not ready says why by itself, and votes wait for it.
    if plan.may_change_votes && plan::cluster::are_all_ready(facts) {
        let changed = change_votes(facts, client, &mut scaled).await;
        scaled.problems.extend(changed.err());
    }
    match has_moved {
        Ok(true) if !facts.leaving.is_empty() && plan.may_scale => {
            scaled.problems.extend(shrink(worker, key, facts, client).await);
        }
        Ok(_) => {}
        Err(problem) => {
            // What was looked for is still to be found.
            scaled.moves.get_or_insert_default();
            scaled.problems.push(problem);
        }
    }
    scaled
}

/// Whether this operator knows of moves that it has not ended. Where a status has no `since`, the last one of the operator
/// before may arrive while this one begins some, and say that there are none.
fn has_seen_moves<E: Env>(worker: &Worker<E>, key: &Key) -> bool {
    worker.throttles.lock().contains_key(key)
}

/// Cordons the ready brokers that leave, unless too few, or too few racks, would be left: then new topics need them too.
async fn cordon<E: Env>(facts: &Facts, plan: &Plan, client: &Client<E>) -> Result<(), ClientError> {
    let ready = plan::cluster::ready_brokers(facts).into_iter().map(|broker| NodeId(broker.node_id));
    let (leaving, staying): (Vec<NodeId>, Vec<NodeId>) = ready.partition(|id| facts.leaving.contains(&id.0));
    // Who stays may have been about to leave, or have the id of one that has left.
    gate::cordon(client, &staying, false).await?;
    if plan.may_scale && !leaving.is_empty() {
        let layout = gate::layout(client).await?;
        let can_leave = plan::cluster::are_enough_left(facts, &placed(facts, &layout))
            && lost_rack(facts, &layout).is_none();
        gate::cordon(client, &leaving, can_leave).await?;
    }
    Ok(())
}

/// Gives a vote to a controller that shall have one, or takes one from a node that leaves and has no partitions any more.
async fn change_votes<E: Env>(facts: &Facts, client: &Client<E>, scaled: &mut Scaled) -> Result<(), Problem> {
    let leaving = facts.leaving.iter().copied().map(NodeId).collect::<BTreeSet<_>>();
    let held = match leaving.is_empty() {
        true => BTreeMap::new(),
        false => gate::may_leave(client, &leaving).await.map_err(|error| unreachable(&error))?.1,
    };
    let votes = |id: &NodeId| !leaving.contains(id) || held.get(id).is_some_and(|replicas| *replicas > 0);
    let listener = |Address { host, port }| {
        let name = CONTROLLER_LISTENER.to_ascii_uppercase();
        ControllerListener { name, host, port }
    };
    let wanted = plan::cluster::controllers(facts).into_iter().filter(|(id, _)| votes(id));
    let wanted = wanted.map(|(id, address)| (id, listener(address))).collect();
    match gate::change_votes(client, &wanted).await {
        Ok(None) => Ok(()),
        Ok(Some(vote)) => {
            // Waiting is in the status; here it would be said every second.
            if !matches!(vote, Vote::WaitsFor(_)) {
                tracing::info!(cluster = facts.cluster.metadata.name, "{vote}");
            }
            scaled.next = Next::AtOnce;
            Err(Problem::passing(Reason::QuorumChanges, vote.to_string()))
        }
        Err(error) => {
            let message = format!("the votes on metadata cannot be changed: {error}");
            Err(Problem::passing(Reason::QuorumChanges, message))
        }
    }
}

fn unreachable(error: &ClientError) -> Problem {
    Problem::passing(Reason::BrokerUnreachable, format!("the brokers cannot be asked: {error}"))
}

/// Where partitions are, with the numbers of replicas that they shall have.
pub(super) fn placed(facts: &Facts, layout: &Layout) -> BTreeMap<TopicPartition, Placed> {
    let placed = layout.partitions.iter().map(|(at, partition)| {
        let gate::Partition { replicas, bytes, .. } = partition;
        let wanted = facts.replication_factors.get(&at.topic);
        let replication_factor = wanted.copied().unwrap_or(replicas.len());
        (at.clone(), Placed { replicas: replicas.clone(), replication_factor, bytes: *bytes })
    });
    placed.collect()
}

/// Why brokers cannot leave their racks. Where a partition has not arrived yet, it has nothing to lose.
fn lost_rack(facts: &Facts, layout: &Layout) -> Option<Problem> {
    let mut placed = placed(facts, layout);
    for (placed, partition) in placed.values_mut().zip(layout.partitions.values()) {
        placed.replicas.clone_from(&partition.origin);
    }
    plan::cluster::lost_rack(facts, &layout.registered, &placed)
}

/// Moves some partitions, if any have to; whether all are on the brokers that shall have them.
async fn move_partitions<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &Facts,
    may_start: bool,
    client: &Client<E>,
    scaled: &mut Scaled,
) -> Result<bool, Problem> {
    if !plan::cluster::are_all_ready(facts) {
        // The pod that is not says why; partitions wait for it.
        return Ok(false);
    }
    let layout = gate::layout(client).await.map_err(|error| unreachable(&error))?;
    let placed = placed(facts, &layout);
    let moves = plan::cluster::moves(facts, &layout.brokers, (&placed, &layout.log_dirs));
    let (moves, is_refused) = match moves.and_then(|moves| lost_rack(facts, &layout).map_or(Ok(moves), Err)) {
        Ok(moves) => (moves, false),
        Err(problem) if !problem.is_stalled => return Err(problem),
        // What is under way still arrives, and loses its throttle.
        Err(refusal) => {
            scaled.problems.push(refusal);
            (Moves::default(), true)
        }
    };
    let under_way: BTreeMap<&TopicPartition, u64> =
        layout.partitions.iter().filter_map(|(at, partition)| Some((at, partition.left_bytes?))).collect();
    let begun: BTreeSet<&TopicPartition> =
        under_way.keys().copied().chain(layout.relocations.keys().map(|(at, _)| at)).collect();
    let waiting = moves.partitions().into_iter().filter(|at| !begun.contains(at));
    let moving: Vec<&TopicPartition> = begun.iter().copied().chain(waiting).collect();
    if moving.is_empty() {
        if plan::cluster::is_moving(facts) || has_seen_moves(worker, key) {
            gate::end_moves(client).await.map_err(|error| unreachable(&error))?;
        }
        worker.throttles.lock().remove(key);
        (scaled.moves, scaled.have_arrived) = (None, !is_refused);
        return Ok(!is_refused);
    }
    let left_bytes: u64 = under_way.values().chain(layout.relocations.values()).sum();
    let (partitions, bytes) = (rounded(moving.len() as u64), rounded(moves.bytes + left_bytes));
    let rebalance = plan::cluster::rebalances(facts, &placed);
    let limit = facts.cluster.spec.rebalance.bytes_per_second.bytes();
    let (bytes_per_second, seconds, since) = {
        let mut throttles = worker.throttles.lock();
        let now = jiff::Timestamp::from_millisecond(worker.context.env.wall_clock().0).unwrap_or_default();
        let (since, throttle) =
            throttles.entry(key.clone()).or_insert_with(|| (now.to_string(), Throttle::default()));
        let (transfers, is_strained) = load(&layout, &moves, throttle);
        throttle.adapt(worker.context.env.now(), &transfers, is_strained);
        let seconds = throttle.seconds_left(limit, &transfers) + relocated_bytes_max(&layout, &moves) / limit;
        (throttle.bytes_per_second(limit), rounded(seconds), Some(since.clone()))
    };
    // The status tells before anything moves: the next operator has to know. It has to be one of this process: the last
    // one of another, which says that all has arrived, may be on its way, and is refused only after a newer one.
    let is_told = scaled.moves.as_ref().is_some_and(|told| match told.since {
        Some(_) => told.since == since,
        // An older definition of the resource drops the field.
        None => told.seconds.is_some(),
    });
    let names = plan::cluster::some_names(moving);
    let told = MovesStatus { partitions, names, bytes, seconds: Some(seconds), rebalance, since };
    scaled.moves = Some(steady(told, scaled.moves.as_ref()));
    let no_room = plan::cluster::no_room(&moves, |at, broker, path| layout.has_room(at, broker, path));
    if let Some(problem) = no_room.filter(|_| may_start && begun.is_empty()) {
        // All else has arrived: neither throttles nor brokers that leave wait for that room.
        gate::end_moves(client).await.map_err(|error| unreachable(&error))?;
        scaled.problems.push(problem);
        return Ok(true);
    }
    let left = rounded(bytes.div_ceil(1 << 20));
    let message = format!("{partitions} partition(s) move, {left} MiB are left to copy");
    scaled.problems.push(Problem::passing(Reason::Rebalancing, message));
    if may_start || !begun.is_empty() {
        scaled.next = Next::AtOnce;
    }
    if is_told && !facts.cluster.spec.paused && (may_start || !begun.is_empty()) {
        // What is under way has to arrive in any case, at the rate that counts now.
        let bytes_max = may_start.then(|| plan::cluster::batch_bytes(limit.min(bytes_per_second)));
        // Which replicas a broker keeps is certain first.
        let started = match under_way.is_empty() && moves.targets.is_empty() {
            true => relocate(facts, &layout, moves, bytes_max, limit.min(bytes_per_second), client).await,
            false => reassign(facts, &layout, moves, bytes_max, bytes_per_second, client).await,
        };
        started.map_err(|error| unreachable(&error))?;
    }
    Ok(false)
}

fn partition_states(layout: &Layout) -> BTreeMap<&TopicPartition, PartitionState<'_>> {
    let states =
        layout.partitions.iter().map(|(at, gate::Partition { replicas, origin, bytes, left_bytes, .. })| {
            (at, PartitionState { replicas, origin, bytes: *bytes, left_bytes: *left_bytes })
        });
    states.collect()
}

/// Whether brokers have another rate by this key than they shall.
fn is_outdated(facts: &Facts, key: &str, bytes_per_second: u64) -> bool {
    let rate = facts.configs.as_ref().and_then(|configs| configs.defaults.get(key));
    rate.is_some_and(|rate| *rate != bytes_per_second.to_string())
}

/// Begins moves between brokers of about `bytes_max`, if that is given.
async fn reassign<E: Env>(
    facts: &Facts,
    layout: &Layout,
    Moves { targets, mut arrivals, .. }: Moves,
    bytes_max: Option<u64>,
    bytes_per_second: u64,
    client: &Client<E>,
) -> Result<(), ClientError> {
    let batch = bytes_max.map_or_else(BTreeMap::new, |bytes_max| {
        plan::cluster::reassignment_batch(targets, &partition_states(layout), &facts.leaving, bytes_max)
    });
    if batch.is_empty() && !is_outdated(facts, gate::RATES[0], bytes_per_second) {
        return Ok(());
    }
    let (cluster, partitions) = (&facts.cluster.metadata.name, batch.len());
    tracing::info!(cluster, partitions, bytes_per_second, "move partitions");
    arrivals.values_mut().for_each(|paths| paths.retain(|at, _| batch.contains_key(at)));
    gate::direct_replicas(client, &arrivals).await?;
    gate::start_moves(client, layout, batch, bytes_per_second).await
}

/// The same between the log directories of each broker that has ended those before.
async fn relocate<E: Env>(
    facts: &Facts,
    layout: &Layout,
    Moves { relocations, .. }: Moves,
    bytes_max: Option<u64>,
    bytes_per_second: u64,
    client: &Client<E>,
) -> Result<(), ClientError> {
    let busy = layout.relocations.keys().map(|(_, broker)| *broker).collect();
    let fits = |at: &TopicPartition, broker, path: &str| layout.has_room(at, broker, path);
    let batch = bytes_max.map_or_else(BTreeMap::new, |bytes_max| {
        plan::cluster::relocation_batch(relocations, &partition_states(layout), &busy, fits, bytes_max)
    });
    if batch.is_empty() && !is_outdated(facts, gate::RELOCATION_RATE, bytes_per_second) {
        return Ok(());
    }
    let (cluster, replicas) =
        (&facts.cluster.metadata.name, batch.values().map(BTreeMap::len).sum::<usize>());
    tracing::info!(cluster, replicas, bytes_per_second, "move replicas between log directories");
    gate::limit_relocations(client, bytes_per_second).await?;
    gate::direct_replicas(client, &batch).await
}

/// The most that one broker has to copy between its log directories.
fn relocated_bytes_max(layout: &Layout, moves: &Moves) -> u64 {
    let of_broker = |broker: &NodeId| {
        let waiting = moves.relocations.get(broker).into_iter().flat_map(BTreeMap::keys);
        let under_way = layout.relocations.iter().filter(|((_, at), _)| at == broker).map(|(_, left)| *left);
        waiting.map(|at| layout.partitions[at].bytes).chain(under_way).sum()
    };
    layout.log_dirs.keys().map(of_broker).max().unwrap_or_default()
}

/// What is copied now, and what will be; and whether a broker lags behind where no throttle holds it back.
fn load(layout: &Layout, moves: &Moves, throttle: &Throttle) -> (Transfers, bool) {
    let (mut transfers, mut is_strained) = (Transfers::new(), false);
    for (at, gate::Partition { replicas, in_sync, leader, bytes, left_bytes, .. }) in &layout.partitions {
        let lacks = |id: &&NodeId| layout.brokers.contains_key(id) && !in_sync.contains(id);
        let (target, left_bytes) = match (left_bytes, moves.targets.get(at)) {
            (Some(_), _) => (Some(replicas), *left_bytes),
            (None, None) if throttle.holds_for(at) => (Some(replicas), Some(0)),
            (None, target) => (target, None),
        };
        is_strained |= left_bytes.is_none() && replicas.iter().any(|id| lacks(&id));
        if let Some(target) = target {
            let to = target.iter().filter(lacks).copied().collect();
            transfers.insert(at.clone(), Transfer { from: *leader, to, bytes: *bytes, left_bytes });
        }
    }
    (transfers, is_strained)
}

/// With the names that were told `before`, while the figures are the same: which partitions fit best changes with each record.
pub(super) fn steady(mut moves: MovesStatus, before: Option<&MovesStatus>) -> MovesStatus {
    if let Some(before) =
        before.filter(|before| (before.partitions, before.bytes) == (moves.partitions, moves.bytes))
    {
        moves.names.clone_from(&before.names);
    }
    moves
}

/// Rounded up to two digits: a status that changed with every byte would be written all the time.
pub(super) fn rounded(number: u64) -> u64 {
    let unit = 10u64.pow(number.checked_ilog10().unwrap_or_default().saturating_sub(1));
    number.div_ceil(unit) * unit
}

/// Ends all pods of a cluster that shall not run, once every replica is in sync.
pub(super) async fn stop<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &Facts,
    plan: &Plan,
    client: Option<&Client<E>>,
) -> Scaled {
    let ends = plan::cluster::ends(facts);
    let next = if plan.may_scale { Next::Soon } else { Next::Late };
    let mut scaled = Scaled::untouched(facts, next);
    if ends.is_empty() || !plan.may_scale {
        return scaled;
    }
    let nodes = plan::cluster::running_brokers(facts);
    let allows_unavailable = facts.cluster.spec.changes.allow_unavailable.unwrap_or(false);
    match gate::may_rest(client, &nodes, allows_unavailable).await {
        Ok(proof) => {
            tracing::info!(cluster = key.name, "end all pods");
            for (id, object) in ends {
                scaled.problems.extend(reduce(worker, key, facts, &id, &object, &proof).await);
            }
        }
        Err(refusal) => {
            let message = format!("the cluster stops later: {refusal}");
            scaled.problems.push(Problem::passing(Reason::WaitingForReplicas, message));
        }
    }
    scaled
}

/// The proofs that pods may end for longer.
trait MayEnd {}
impl MayEnd for MayRest {}
impl MayEnd for Vec<MayLeave> {}

/// Gives a StatefulSet fewer pods: the one place that does.
async fn reduce<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &Facts,
    id: &ObjectId,
    object: &Object,
    _proof: &impl MayEnd,
) -> Option<Problem> {
    let live = facts.objects.get(id);
    let applied = worker.applied.apply(&worker.context, key, id, object, live).await;
    applied.err().map(|error| problem(&id.to_string(), &error))
}

/// Makes StatefulSets smaller by the nodes that leave, once these have nothing.
async fn shrink<E: Env>(worker: &Worker<E>, key: &Key, facts: &Facts, client: &Client<E>) -> Vec<Problem> {
    let mut problems = Vec::new();
    for Shrink { id, object, nodes } in plan::cluster::shrinks(facts) {
        let (free, held) = match gate::may_leave(client, &nodes).await {
            Ok(answer) => answer,
            Err(error) => return vec![unreachable(&error)],
        };
        if !held.is_empty() {
            problems.push(occupied(facts, &held));
            continue;
        }
        let proven: BTreeSet<NodeId> = free.iter().map(MayLeave::node).collect();
        assert_eq!(proven, nodes, "a proof for other brokers");
        tracing::info!(cluster = key.name, object = %id, ?nodes, "end nodes that have nothing");
        problems.extend(reduce(worker, key, facts, &id, &object, &free).await);
    }
    problems
}

fn occupied(facts: &Facts, held: &BTreeMap<NodeId, usize>) -> Problem {
    let ids = held.keys().map(ToString::to_string).collect::<Vec<_>>().join(",");
    let count: usize = held.values().sum();
    if count == 0 {
        return Problem::passing(Reason::QuorumChanges, format!("controller {ids} ends once it has no vote"));
    }
    if facts.cluster.spec.rebalance.mode != RebalanceMode::Off {
        return Problem::passing(
            Reason::Rebalancing,
            format!("broker {ids} ends once it has no replicas; {count} are left"),
        );
    }
    let message = format!(
        "broker {ids} shall go, but has {count} replica(s): move them (ottla reassign execute --all-topics --without \
         {ids}), or set spec.rebalance.mode to OnScale"
    );
    Problem::stalled(Reason::BrokerInUse, message)
}

/// Removes what is left of a node that has ended for good: its registration, then its claims. Whoever comes in between finds
/// the claim marked, and goes on. False while the node ends.
async fn remove<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &Facts,
    client: &Client<E>,
    retired: &Retired,
    proof: MayLeave,
) -> Result<bool, Problem> {
    if retired.has_served {
        match gate::standing(client, retired.node).await.map_err(|error| unreachable(&error))? {
            Standing::Serves => return Ok(false),
            // There is no telling whether the volume was of use to this cluster: it stays.
            Standing::Unknown if retired.is_broker => return Ok(true),
            Standing::Unknown | Standing::Silent => {}
        }
        for mark in plan::cluster::given_up(retired) {
            merge(worker, key, facts, &mark).await.map_err(|error| problem(&mark.id.to_string(), &error))?;
        }
    }
    match gate::forget(client, proof).await {
        Ok(Some(forgotten)) => {
            // The first one last: by that one the node is found.
            for claim in retired.other_claims.iter().chain([&retired.claim]) {
                delete_claim(worker, key, facts, claim, &forgotten).await.map_or(Ok(()), Err)?;
            }
            Ok(true)
        }
        // Its process ends, or it has to come back.
        Ok(None) => Ok(false),
        Err(error) => Err(unreachable(&error)),
    }
}

/// Deletes a claim of a node that nobody remembers: the one place that does.
async fn delete_claim<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &Facts,
    claim: &ObjectId,
    forgotten: &Forgotten,
) -> Option<Problem> {
    assert!(claim.name.ends_with(&format!("-{}", forgotten.node())), "a proof for another broker");
    let uid = facts.objects.get(claim)?.meta().uid.clone()?;
    let preconditions = Some(Preconditions { uid: Some(uid), resource_version: None });
    let api = objects(&worker.context, &key.namespace, &of_kind(claim.kind));
    match api.delete(&claim.name, &DeleteParams { preconditions, ..DeleteParams::default() }).await {
        Ok(_) => {
            tracing::info!(cluster = key.name, object = %claim, "delete");
            None
        }
        Err(kube::Error::Api(status)) if [404, 409].contains(&status.code) => None,
        Err(error) => Some(problem(&claim.to_string(), &error)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_status_tells_has_two_digits() {
        let told = [0, 7, 10, 99, 100, 101, 1_999, 123_456].map(rounded);
        assert_eq!(told, [0, 7, 10, 99, 100, 110, 2_000, 130_000]);
    }
}
