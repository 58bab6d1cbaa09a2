//! Rolling restarts: one pod at a time, or several of one rack together. A pod restarts after the status has announced it
//! and the safety check has passed.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use client::Client;
use env::Env;
use gate::{MayLoseVolumes, MayStop, Obstacle, Stop, StopRefusal};
use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use kube::api::{DeleteParams, EvictParams, Preconditions};
use model::NodeId;
use plan::Reason;
use plan::cluster::{Facts, Plan, Problem, Restart, were_all_nodes_ready};

use super::observe::Resource;
use super::reconcile::Next;
use super::write::problem;
use super::{Worker, brokers};
use crate::catalog::Key;
use crate::resources::kafka_clusters;

/// How long the status announces a restart before it happens, so that clients that poll the status see it.
const ANNOUNCEMENT_MIN: Duration = Duration::from_secs(2);

/// The result of the rolling restart in one reconciliation.
pub(super) struct Rolled {
    pub(super) next: Next,
    pub(super) problem: Option<Problem>,
    /// Whether the cluster is being upgraded to another image.
    pub(super) upgrades: bool,
    /// Whether a pod was evicted or deleted.
    pub(super) has_restarted: bool,
}

/// Restarts the next pod if that is safe. `client` reaches the ready brokers; `env` authenticates with the nodes'
/// certificate.
pub(super) async fn roll<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    resource: &Resource,
    facts: &Facts,
    plan: &Plan,
    env: &E,
    client: Option<&Client<E>>,
) -> Rolled {
    let upgrades = resource.status.upgrading_to.is_some();
    let mut rolled = Rolled { next: Next::Soon, problem: None, upgrades, has_restarted: false };
    worker.prune_announcements(key, plan);
    if plan.held.is_some() {
        rolled.next = Next::Late;
        return rolled;
    }
    if plan.restarts.is_empty() {
        return rolled;
    }
    rolled.next = Next::AtOnce;
    let active_controller = match client {
        Some(client) => client.describe_quorum().await.ok().map(|quorum| quorum.leader.0),
        None => None,
    };
    let candidates = match plan::cluster::restart_candidates(facts, &plan.restarts, active_controller) {
        Ok(candidates) => candidates,
        Err(problem) => return Rolled { problem: Some(problem), next: Next::Soon, ..rolled },
    };
    let is_announced = |restart: &&&Restart| {
        plan::cluster::may_restart(facts, restart) && worker.has_been_announced(key, restart)
    };
    // Check every candidate, so that the announcement period starts for each.
    let announced: Vec<&Restart> = candidates.iter().filter(is_announced).copied().collect();
    let Some(first) = announced.first() else {
        if !candidates.iter().any(|restart| restart.has_template) {
            // The StatefulSet cannot be written; the status says why.
            rolled.next = Next::Soon;
        }
        return rolled;
    };

    // A pod whose broker is not running has nothing to lose, and must not keep other clusters waiting.
    let needs_turn = facts.follows_operator() && first.has_new_image() && first.is_running;
    if needs_turn && let Err(problem) = worker.take_turn(key, first) {
        return Rolled { problem: Some(problem), next: Next::Soon, ..rolled };
    }
    if needs_turn && !upgrades {
        // Record the upgrade in the status before the pod terminates, so that the next operator knows of it.
        return Rolled { upgrades: true, ..rolled };
    }
    let mut refusal = None;
    for restart in &announced {
        let mut group = plan::cluster::restart_group(facts, &plan.restarts, restart, &announced);
        let mut verdict = may_stop(env, facts, &group, client).await;
        if verdict.is_err() && group.len() > 1 {
            group.truncate(1);
            verdict = may_stop(env, facts, &group, client).await;
        }

        match verdict {
            Ok(proof) => {
                rolled.problem = terminate(worker, key, resource, facts, &group, proof).await;
                rolled.has_restarted = rolled.problem.is_none();
                break;
            }
            Err(problem) => drop(refusal.get_or_insert(problem)),
        }
    }
    if !rolled.has_restarted {
        rolled.next = Next::Soon;
        rolled.problem = rolled.problem.or(refusal);
        if needs_turn && were_all_nodes_ready(&resource.status) {
            // Other clusters need not wait until this one can restart.
            worker.end_turn(key);
        }
    }
    rolled
}

/// The names of some of the partitions that the restarts make unavailable.
pub(super) async fn unavailable_partitions<E: Env>(client: &Client<E>, plan: &Plan) -> Vec<String> {
    let nodes =
        plan.restarts.iter().filter(|restart| restart.is_broker).map(|restart| NodeId(restart.node_id));
    plan::objects::partitions::summarize_partitions(
        &gate::unavailable_partitions(client, &nodes.collect()).await.unwrap_or_default(),
    )
}

/// Checks with the brokers whether the pods of `group`, which is not empty, may stop together.
async fn may_stop<E: Env>(
    env: &E,
    facts: &Facts,
    group: &[&Restart],
    client: Option<&Client<E>>,
) -> Result<(MayStop, MayLoseVolumes), Problem> {
    let volume_proof = may_lose_volumes(facts, group, client).await?;

    let changes = &facts.cluster.spec.changes;
    // A broker that was the only one has records that no other has, however many brokers there are now.
    let is_alone = facts.cluster.broker_count() == 1 || group[0].was_alone;
    let comes_back = facts.cluster.spec.fenced_broker != Some(group[0].node_id);
    let stop = Stop {
        nodes: group.iter().map(|restart| NodeId(restart.node_id)).collect(),
        // During a restore only the quorum needs protection.
        includes_brokers: group.iter().any(|restart| restart.is_broker)
            && !plan::cluster::is_restoring(facts),
        are_running: group.iter().any(|restart| restart.is_running),
        is_any_ready: client.is_some(),
        allows_unavailable: group.len() == 1 && changes.allow_unavailable.unwrap_or(is_alone && comes_back),
    };

    let unready = match client {
        Some(_) => None,
        None => brokers::connect(env, &plan::cluster::brokers(facts)),
    };
    let proof = gate::may_stop(client.or(unready.as_ref()), &stop).await;
    proof.map(|proof| (proof, volume_proof)).map_err(|refusal| {
        let message = format!("pod {} must restart, but {refusal}", group[0].pod);
        match refusal {
            StopRefusal::Obstacle(Obstacle::NoSpareReplica { .. }) => {
                Problem::stalled(Reason::PartitionsUnavailable, message)
            }
            StopRefusal::Obstacle(_) => Problem::transient(Reason::WaitingForReplicas, message),
            StopRefusal::Unknown(_) => Problem::transient(Reason::BrokerUnreachable, message),
        }
    })
}

/// Checks that other nodes have the data of those pods of `group` whose PVCs are deleted when they terminate.
async fn may_lose_volumes<E: Env>(
    facts: &Facts,
    group: &[&Restart],
    client: Option<&Client<E>>,
) -> Result<MayLoseVolumes, Problem> {
    let doomed =
        BTreeSet::from_iter(plan::cluster::nodes_with_terminating_pvcs(facts).into_iter().map(NodeId));
    let nodes =
        group.iter().map(|restart| NodeId(restart.node_id)).filter(|id| doomed.contains(id)).collect();

    gate::may_lose_volumes(client, &nodes, &doomed).await.map_err(|refusal| {
        let pod = &group[0].pod;
        let message =
            format!("pod {pod} is not restarted, because that would delete its volume, and {refusal}");
        Problem::stalled(Reason::VolumeTerminating, message)
    })
}

/// Terminates pods, which their StatefulSets then recreate. No other function does. The first pod is evicted if it is
/// ready, which uses up the PDB so that nothing else can evict one; the others are then deleted. A pod that is not ready
/// is deleted too, because its eviction would wait for other unready pods. So are all while the PDB allows no eviction.
async fn terminate<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    resource: &Resource,
    facts: &Facts,
    group: &[&Restart],
    (proof, _): (MayStop, MayLoseVolumes),
) -> Option<Problem> {
    let may_evict = !plan::cluster::blocks_evictions(facts);
    for (index, restart) in group.iter().enumerate() {
        if !proof.nodes().contains(&NodeId(restart.node_id)) {
            return Some(super::interrupted::unproven(&format!("restart pod {}", restart.pod)));
        }
        match terminate_one(worker, key, resource, restart, may_evict && restart.is_ready && index == 0).await
        {
            Ok(true) => {}
            Ok(false) => return None,
            Err(problem) => return Some(problem),
        }
    }
    None
}

/// Evicts or deletes a pod. Returns false if it is no longer the pod that was observed.
async fn terminate_one<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    resource: &Resource,
    restart: &Restart,
    evicts: bool,
) -> Result<bool, Problem> {
    let context = &worker.context;
    let pods: Api<Pod> = Api::namespaced(context.kube_once.clone(), &key.namespace);
    let terminated = if evicts {
        let preconditions = Some(Preconditions { uid: Some(restart.uid.clone()), resource_version: None });
        let options = DeleteParams { preconditions, ..DeleteParams::default() };
        let params = EvictParams { delete_options: Some(options), ..EvictParams::default() };
        pods.evict(&restart.pod, &params).await.map(drop)
    } else {
        // The pod may have become ready since it was observed.
        let resource_version = Some(restart.resource_version.clone());
        let preconditions = Some(Preconditions { uid: Some(restart.uid.clone()), resource_version });
        pods.delete(&restart.pod, &DeleteParams { preconditions, ..DeleteParams::default() }).await.map(drop)
    };

    match terminated {
        Ok(()) => {
            let note = format!("pod {} restarts: {}", restart.pod, restart.reasons());
            tracing::info!(cluster = key.name, "{note}");
            context
                .events
                .normal(&resource.object, &kafka_clusters(), Reason::PodRestarts.as_str(), &note)
                .await;
            Ok(true)
        }
        Err(kube::Error::Api(status)) if status.code == 429 => Err(deferred(&restart.pod, &status)),
        // The status names them.
        Err(kube::Error::Api(status)) if status.message.contains("more than one PodDisruptionBudget") => {
            Err(Problem::stalled(
                Reason::BudgetConflict,
                format!("the restart of pod {} waits until only one budget selects it", restart.pod),
            ))
        }
        // The pod has been deleted, changed or replaced.
        Err(kube::Error::Api(status)) if [404, 409].contains(&status.code) => Ok(false),
        Err(error) => Err(problem(&format!("Pod {}", restart.pod), &error)),
    }
}

/// The problem of a 429, which comes from a PDB, from the API server's rate limits or from an admission webhook.
fn deferred(pod: &str, status: &kube::core::Status) -> Problem {
    let mut causes = status.details.iter().flat_map(|details| &details.causes);
    let of_budget = causes.find(|cause| cause.reason == "DisruptionBudget").map(|cause| &cause.message);
    let (reason, cause) =
        match of_budget.or(Some(&status.message).filter(|text| text.contains("disruption budget"))) {
            Some(cause) => (
                Reason::WaitingForBudget,
                format!("its PodDisruptionBudget does not allow the eviction now: {cause}"),
            ),
            None => (
                Reason::ApiServer,
                format!("the API server has deferred the request; retrying: {}", status.message.trim()),
            ),
        };
    Problem::transient(reason, format!("pod {pod} must restart, but {cause}"))
}

/// By cluster and pod UID, since when the status has announced the pod's restart.
pub(super) type Announcements = HashMap<Key, HashMap<String, model::Instant>>;

impl<E: Env> Worker<E> {
    /// Upgrades one cluster at a time, so that a broken image stops only one.
    fn take_turn(&self, key: &Key, restart: &Restart) -> Result<(), Problem> {
        let mut upgrading = self.upgrading.lock();
        let waits_for = match &*upgrading {
            Some(first) if first == key => return Ok(()),
            Some(first) => format!("cluster {} in namespace {} is ready on it", first.name, first.namespace),
            None if self.context.clusters.watch().borrow().is_complete => {
                *upgrading = Some(key.clone());
                return Ok(());
            }
            None => "every cluster has been reconciled".to_owned(),
        };
        let message = format!("pod {} gets its new image once {waits_for}", restart.pod);
        Err(Problem::transient(Reason::WaitingForUpgrade, message))
    }

    /// Lets the next cluster upgrade.
    pub(super) fn end_turn(&self, key: &Key) {
        self.upgrading.lock().take_if(|upgrading| upgrading == key);
    }

    /// Whether the status has announced a pod's restart for long enough.
    fn has_been_announced(&self, key: &Key, restart: &Restart) -> bool {
        let now = self.context.env.now();
        let mut announcements = self.announcements.lock();
        let since = *announcements.entry(key.clone()).or_default().entry(restart.uid.clone()).or_insert(now);
        now.saturating_since(since) >= ANNOUNCEMENT_MIN
    }

    /// Drops the announcements of pods that no longer need a restart.
    fn prune_announcements(&self, key: &Key, plan: &Plan) {
        let mut announcements = self.announcements.lock();
        let Some(pods) = announcements.get_mut(key) else { return };
        pods.retain(|uid, _| plan.restarts.iter().any(|restart| restart.uid == *uid));
        if pods.is_empty() {
            announcements.remove(key);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_budget_is_blamed_for_its_own_429() {
        let problem = |status| deferred("a-0", &serde_json::from_value(status).unwrap());
        let cause = json!({"reason": "DisruptionBudget", "message": "platform needs 3 healthy pods"});
        let of_budget = problem(json!({"code": 429, "details": {"causes": [cause]}}));
        assert!(of_budget.reason == Reason::WaitingForBudget && of_budget.message.contains("platform needs"));
        let limited = problem(json!({"code": 429, "message": "Too many requests, please try again later."}));
        assert!(limited.reason == Reason::ApiServer && !limited.message.contains("Budget"), "{limited:?}");
    }
}
