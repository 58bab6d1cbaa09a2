//! Scaling: changes the quorum's voters to match the controllers, reassigns partitions to match the brokers and the
//! replication factors, and cleans up after removed nodes.

mod load;
mod partitions;

use std::collections::{BTreeMap, BTreeSet};

use api::{MovesStatus, RebalanceMode};
use client::{Client, ClientError, ControllerListener};
use env::Env;
use gate::{Layout, MayRemove, MayShutDown, NodeState, Unregistered, VoterChange};
use kube::api::{DeleteParams, Preconditions};
use model::{NodeId, TopicPartition};
use plan::Reason;
use plan::cluster::balance::PlacedPartition;
use plan::cluster::{Facts, ObjectChange, Plan, Problem, Retired, Shrink};
use plan::{Object, ObjectExt, ObjectId};
use render::{Address, CONTROLLER_LISTENER};

use super::Worker;
use super::reconcile::Next;
use super::write::{merge, problem};
use crate::apply::objects;
use crate::catalog::Key;
use crate::resources::for_kind;
pub(super) use load::observed;
pub(super) use partitions::{rounded, with_stable_names};

/// The result of scaling in one reconciliation.
pub(super) struct Scaled {
    pub(super) next: Next,
    pub(super) problems: Vec<Problem>,
    /// The reassignments that remain.
    pub(super) moves: Option<MovesStatus>,
    /// The expansions that they need first.
    pub(super) expansions: Vec<ObjectChange>,
    /// Whether all partitions were seen on the brokers that should have them.
    pub(super) is_balanced: bool,
}

impl Scaled {
    /// Nothing was done. The status keeps its reassignments until they finish, so that a later reconciliation continues
    /// them.
    pub(super) fn untouched(facts: &Facts, next: Next) -> Self {
        let moves = facts.status.plan.as_ref().and_then(|plan| plan.moves.clone());
        Scaled { next, problems: Vec::new(), moves, expansions: Vec::new(), is_balanced: false }
    }
}

/// Checks which of the scaled-away nodes can be removed. Those that are still needed are brought back.
pub(super) async fn retired<E: Env>(
    client: Option<&Client<E>>,
    mut facts: Facts,
) -> (Facts, Vec<(Retired, MayRemove)>) {
    let Some((client, cluster_id)) = client.zip(facts.status.cluster_id.as_ref()) else {
        return (facts, Vec::new());
    };

    let mut retired = plan::cluster::retired(&facts, cluster_id);
    if retired.is_empty() || facts.cluster.spec.paused {
        return (facts, Vec::new());
    }

    if let Err(Problem { message, .. }) = check_topic_restores(&facts, client).await {
        tracing::info!(
            cluster = facts.cluster.metadata.name,
            cause = message,
            "keeping the PVCs of scaled-away nodes for now"
        );
        return (facts, Vec::new());
    }

    let ids = retired.iter().map(|retired| retired.node).collect();
    let (free, held) = match gate::may_remove(client, &ids).await {
        Ok(response) => response,
        Err(error) => {
            tracing::info!(cluster = facts.cluster.metadata.name, %error, "failed to check whether scaled-away nodes can be removed; retrying");
            return (facts, Vec::new());
        }
    };

    for retired in retired.iter().filter(|retired| held.contains_key(&retired.node)) {
        let node = retired.node;
        tracing::warn!(cluster = facts.cluster.metadata.name, %node, "a scaled-away node still has replicas or is a voter; starting it again");
        facts.bring_back(retired);
    }

    // Bringing a node back also brings back those before it in its StatefulSet.
    retired.retain(|retired| !facts.leaving.contains(&retired.node.0));
    let mut proofs: BTreeMap<NodeId, MayRemove> =
        free.into_iter().map(|proof| (proof.node(), proof)).collect();
    let proven =
        retired.into_iter().filter_map(|retired| proofs.remove(&retired.node).map(|proof| (retired, proof)));
    (facts, proven.collect())
}

/// Takes the next scaling step. `removable` are scaled-away nodes; `client` is `None` when no broker is ready.
pub(super) async fn scale<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &Facts,
    plan: &Plan,
    client: Option<&Client<E>>,
    removable: Vec<(Retired, MayRemove)>,
) -> Scaled {
    // Blocked scaling is retried on watch events and at the periodic reconciliation.
    let next = if plan.may_scale { Next::Soon } else { Next::Late };
    let mut scaled = Scaled::untouched(facts, next);
    let Some(client) = client else { return scaled };
    for (retired, proof) in removable.into_iter().filter(|_| plan.may_scale) {
        match remove(worker, key, facts, client, &retired, proof).await {
            Ok(true) => {}
            Ok(false) => scaled.next = Next::AtOnce,
            Err(problem) => scaled.problems.push(problem),
        }
        if scaled.next == Next::AtOnce || !scaled.problems.is_empty() {
            // Nodes are removed from the last one down, because those after a gap would not be found.
            break;
        }
    }

    if facts.configs.is_some() && !facts.cluster.spec.paused {
        scaled.problems.extend(cordon(facts, plan, client).await.err().map(|error| unreachable(&error)));
    }

    load::sample_traffic(worker, key, facts, client).await;
    let moved = partitions::move_partitions(worker, key, facts, plan, client, &mut scaled).await;
    // Voter changes wait for all pods to be ready. A pod that is not reports its own problem.
    if plan.may_change_voters && plan::cluster::are_all_ready(facts) {
        let changed = change_voters(facts, client, &mut scaled).await;
        scaled.problems.extend(changed.err());
    }

    match moved {
        Ok(step) if step.allows_scale_down() && !facts.leaving.is_empty() && plan.may_scale => {
            scaled.problems.extend(shrink(worker, key, facts, client).await);
        }
        Ok(_) => {}
        Err(problem) => {
            // Keep the status saying that there may be reassignments, so that the check is repeated.
            scaled.moves.get_or_insert_default();
            scaled.problems.push(problem);
        }
    }
    scaled
}

/// Cordons the ready brokers that are being removed, unless too few brokers or racks would remain for new topics.
async fn cordon<E: Env>(facts: &Facts, plan: &Plan, client: &Client<E>) -> Result<(), ClientError> {
    let ready = plan::cluster::ready_brokers(facts).into_iter().map(|broker| NodeId(broker.node_id));
    let (leaving, staying): (Vec<NodeId>, Vec<NodeId>) = ready.partition(|id| facts.leaving.contains(&id.0));
    // A remaining broker may be cordoned from a cancelled scale-down, or reuse the id of a removed one.
    gate::cordon(client, &staying, false).await?;
    if plan.may_scale && !leaving.is_empty() {
        let layout = gate::layout(client).await?;
        let can_leave = plan::cluster::has_enough_brokers(facts, &placed(facts, &layout))
            && lost_rack(facts, &layout).is_none();
        gate::cordon(client, &leaving, can_leave).await?;
    }
    Ok(())
}

/// Adds a controller to the quorum, or removes a voter that is being scaled away and has no replicas left.
async fn change_voters<E: Env>(
    facts: &Facts,
    client: &Client<E>,
    scaled: &mut Scaled,
) -> Result<(), Problem> {
    let leaving = facts.leaving.iter().copied().map(NodeId).collect::<BTreeSet<_>>();
    let held = if leaving.is_empty() {
        BTreeMap::new()
    } else {
        gate::may_remove(client, &leaving).await.map_err(|error| unreachable(&error))?.1
    };

    let is_voter = |id: &NodeId| !leaving.contains(id) || held.get(id).is_some_and(|replicas| *replicas > 0);
    let listener = |Address { host, port }| {
        let name = CONTROLLER_LISTENER.to_ascii_uppercase();
        ControllerListener { name, host, port }
    };
    let desired = plan::cluster::controllers(facts).into_iter().filter(|(id, _)| is_voter(id));
    let desired = desired.map(|(id, address)| (id, listener(address))).collect();

    match gate::change_voters(client, &desired).await {
        Ok(None) => Ok(()),
        Ok(Some(vote)) => {
            // The status reports waiting; logging it would repeat every second.
            if !matches!(vote, VoterChange::WaitsFor(_)) {
                tracing::info!(cluster = facts.cluster.metadata.name, "{vote}");
            }
            scaled.next = Next::AtOnce;
            Err(Problem::transient(Reason::QuorumChanges, vote.to_string()))
        }
        Err(error) => {
            let message = format!("failed to change the voters of the metadata quorum: {error}");
            Err(Problem::transient(Reason::QuorumChanges, message))
        }
    }
}

fn unreachable(error: &ClientError) -> Problem {
    Problem::transient(Reason::BrokerUnreachable, format!("a request to the brokers failed: {error}"))
}

/// The replicas of each partition, with its desired replication factor.
fn placed(facts: &Facts, layout: &Layout) -> BTreeMap<TopicPartition, PlacedPartition> {
    let placed = layout.partitions.iter().map(|(topic_partition, partition)| {
        let gate::Partition { replicas, bytes, .. } = partition;
        let desired = facts.replication_factors.get(&topic_partition.topic);
        let replication_factor = desired.copied().unwrap_or(replicas.len());
        (
            topic_partition.clone(),
            PlacedPartition { replicas: replicas.clone(), replication_factor, bytes: *bytes },
        )
    });
    placed.collect()
}

/// The problem if the scale-down would cost a partition a rack. Only replicas from before a running reassignment count.
fn lost_rack(facts: &Facts, layout: &Layout) -> Option<Problem> {
    let mut placed = placed(facts, layout);
    for (placed, partition) in placed.values_mut().zip(layout.partitions.values()) {
        placed.replicas.clone_from(&partition.origin);
    }
    plan::cluster::lost_rack(facts, &layout.registered, &placed)
}

/// Terminates all pods of a stopped cluster, once every replica is in sync and the backup has its last point.
pub(super) async fn stop<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &Facts,
    plan: &Plan,
    client: Option<&Client<E>>,
) -> Scaled {
    let ends = plan::cluster::stopped_sets(facts);
    let next = if plan.may_scale { Next::Soon } else { Next::Late };
    let mut scaled = Scaled::untouched(facts, next);
    if ends.is_empty() {
        return scaled;
    }
    scaled.problems.extend(plan::cluster::stop_problem(facts));
    if !scaled.problems.is_empty() || !plan.may_scale {
        return scaled;
    }

    let nodes = plan::cluster::running_brokers(facts);
    let allows_unavailable = facts.cluster.spec.changes.allow_unavailable.unwrap_or(false);
    match gate::may_shut_down(client, &nodes, allows_unavailable).await {
        Ok(proof) => {
            // After the wait for replicas, so that the point is as late as possible.
            if let Err(waiting) = plan::cluster::check_last_point(facts) {
                scaled.problems.push(waiting);
                return scaled;
            }

            tracing::info!(cluster = key.name, "stopping all pods");
            for (id, object) in ends {
                scaled.problems.extend(reduce(worker, key, facts, &id, &object, &proof).await);
            }
        }
        Err(refusal) => {
            let message = format!("the cluster cannot stop yet: {refusal}");
            scaled.problems.push(Problem::transient(Reason::WaitingForReplicas, message));
        }
    }
    scaled
}

/// The proofs that pods may be terminated without being restarted.
trait MayTerminate {}
impl MayTerminate for MayShutDown {}
impl MayTerminate for Vec<MayRemove> {}

/// Lowers the replicas of a StatefulSet. No other function does.
async fn reduce<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &Facts,
    id: &ObjectId,
    object: &Object,
    _proof: &impl MayTerminate,
) -> Option<Problem> {
    let live = facts.objects.get(id);
    let applied = worker.applied.apply(&worker.context, key, id, object, live).await;
    applied.err().map(|error| problem(&id.to_string(), &error))
}

/// Scales StatefulSets down once the nodes to be removed have no replicas and are not voters.
async fn shrink<E: Env>(worker: &Worker<E>, key: &Key, facts: &Facts, client: &Client<E>) -> Vec<Problem> {
    if let Err(problem) = check_topic_restores(facts, client).await {
        return vec![problem];
    }

    let mut problems = Vec::new();
    for Shrink { id, object, nodes } in plan::cluster::shrinks(facts) {
        let (free, held) = match gate::may_remove(client, &nodes).await {
            Ok(response) => response,
            Err(error) => return vec![unreachable(&error)],
        };
        if !held.is_empty() {
            problems.push(still_in_use(facts, &held));
            continue;
        }

        let proven: BTreeSet<NodeId> = free.iter().map(MayRemove::node).collect();
        if proven != nodes {
            problems.push(super::interrupted::unproven(&format!("scale down {id}")));
            continue;
        }

        tracing::info!(cluster = key.name, object = %id, ?nodes, "scaling down drained nodes");
        problems.extend(reduce(worker, key, facts, &id, &object, &free).await);
    }
    problems
}

/// Fails while a topic is being restored, because the metadata does not show its replicas. Call it before the replicas
/// are counted, so that a restore which ends in between is not missed.
async fn check_topic_restores<E: Env>(facts: &Facts, client: &Client<E>) -> Result<(), Problem> {
    if facts.cluster.spec.remote_storage.is_none() {
        return Ok(());
    }

    let recovery = admin::topic_restore::recovery(client).await.map_err(|error| unreachable(&error))?;
    let Some(restore) = recovery.topic_restores.iter().find(|restore| !restore.is_complete()) else {
        return Ok(());
    };
    let message = format!(
        "the scale-down waits for the restore of topic {}, which 'ottla backups status' shows",
        restore.topic
    );
    Err(Problem::transient(Reason::Restoring, message))
}

fn still_in_use(facts: &Facts, held: &BTreeMap<NodeId, usize>) -> Problem {
    let ids = held.keys().map(ToString::to_string).collect::<Vec<_>>().join(",");
    let count: usize = held.values().sum();
    if count == 0 {
        return Problem::transient(
            Reason::QuorumChanges,
            format!("controller {ids} terminates once it is removed from the quorum"),
        );
    }

    if facts.cluster.spec.rebalance.mode != RebalanceMode::Off {
        return Problem::transient(
            Reason::Rebalancing,
            format!("broker {ids} terminates once it has no replicas; {count} remain"),
        );
    }

    let message = format!(
        "broker {ids} cannot be removed, because it has {count} replica(s): reassign them (ottla reassign execute \
        --all-topics --without {ids}), or set spec.rebalance.mode to OnScale"
    );
    Problem::stalled(Reason::BrokerInUse, message)
}

/// Removes a scaled-away node's registration and then its PVCs. The PVCs are marked first, so that an interrupted removal
/// can continue. Returns false while the node is still shutting down.
async fn remove<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &Facts,
    client: &Client<E>,
    retired: &Retired,
    proof: MayRemove,
) -> Result<bool, Problem> {
    if retired.is_formed {
        match gate::node_state(client, retired.node).await.map_err(|error| unreachable(&error))? {
            NodeState::Active => return Ok(false),
            // Nothing shows that the volume belonged to this cluster, so it is kept.
            NodeState::Unregistered if retired.is_broker => return Ok(true),
            NodeState::Unregistered | NodeState::Fenced => {}
        }
        for mark in plan::cluster::release_pvcs(retired) {
            merge(worker, key, facts, &mark).await.map_err(|error| problem(&mark.id.to_string(), &error))?;
        }
    }
    match gate::unregister(client, proof).await {
        Ok(Some(unregistered)) => {
            // Delete the first PVC last, because the node is found by it.
            for pvc in retired.other_pvcs.iter().chain([&retired.pvc]) {
                delete_pvc(worker, key, facts, pvc, &unregistered).await.map_or(Ok(()), Err)?;
            }
            Ok(true)
        }
        // The node is still shutting down, or has to be brought back.
        Ok(None) => Ok(false),
        Err(error) => Err(unreachable(&error)),
    }
}

/// Deletes a PVC of an unregistered node.
async fn delete_pvc<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &Facts,
    pvc: &ObjectId,
    unregistered: &Unregistered,
) -> Option<Problem> {
    if !pvc.name.ends_with(&format!("-{}", unregistered.node())) {
        return Some(super::interrupted::unproven(&format!("remove {pvc}")));
    }

    let uid = facts.objects.get(pvc)?.meta().uid.clone()?;
    let preconditions = Some(Preconditions { uid: Some(uid), resource_version: None });
    let api = objects(&worker.context, &key.namespace, &for_kind(pvc.kind));
    match api.delete(&pvc.name, &DeleteParams { preconditions, ..DeleteParams::default() }).await {
        Ok(_) => {
            tracing::info!(cluster = key.name, object = %pvc, "deleted the PVC of a removed node");
            None
        }
        Err(kube::Error::Api(status)) if [404, 409].contains(&status.code) => None,
        Err(error) => Some(problem(&pvc.to_string(), &error)),
    }
}
