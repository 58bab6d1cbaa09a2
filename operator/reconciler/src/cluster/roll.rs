//! Restarts: one pod after the other, or some of one rack together, each once the status has told of it and the brokers
//! agree.

use std::collections::HashMap;
use std::time::Duration;

use client::Client;
use env::Env;
use gate::{MayStop, Obstacle, Refusal, Stop};
use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use kube::api::{DeleteParams, EvictParams, Preconditions};
use model::NodeId;
use plan::Reason;
use plan::cluster::{Facts, Plan, Problem, Restart, is_whole};

use super::observe::Resource;
use super::reconcile::Next;
use super::write::problem;
use super::{Worker, brokers};
use crate::catalog::Key;
use crate::resources::kafka_clusters;

/// How long a status says that a pod restarts before it does: whoever looks now and then sees it.
const TOLD_MIN: Duration = Duration::from_secs(2);

/// What became of the restarts in one reconciliation.
pub(super) struct Rolled {
    pub(super) next: Next,
    pub(super) problem: Option<Problem>,
    /// Whether the cluster gets another image.
    pub(super) upgrades: bool,
    /// Whether a pod was ended.
    pub(super) has_ended: bool,
}

/// Restarts the next pod if it may go now. `client` is of the ready brokers, `env` the world in which nodes know this operator.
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
    let mut rolled = Rolled { next: Next::Soon, problem: None, upgrades, has_ended: false };
    worker.forget_told(key, plan);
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
    let candidates = match plan::cluster::turn(facts, &plan.restarts, active_controller) {
        Ok(candidates) => candidates,
        Err(problem) => return Rolled { problem: Some(problem), next: Next::Soon, ..rolled },
    };
    let is_told = |restart: &&&Restart| {
        plan::cluster::may_restart(facts, restart) && worker.has_been_told(key, restart)
    };
    // All of them are asked, so that their time begins to count.
    let told: Vec<&Restart> = candidates.iter().filter(is_told).copied().collect();
    let Some(first) = told.first() else {
        if !candidates.iter().any(|restart| restart.has_template) {
            // The StatefulSet cannot be written; the status says why.
            rolled.next = Next::Soon;
        }
        return rolled;
    };

    // Whose broker does not run has nothing to lose, and must not keep other clusters waiting.
    let needs_turn = facts.follows_operator() && first.has_new_image() && first.runs;
    if needs_turn && let Err(problem) = worker.take_turn(key, first) {
        return Rolled { problem: Some(problem), next: Next::Soon, ..rolled };
    }
    if needs_turn && !upgrades {
        // The status tells before the pod ends: the next operator has to know.
        return Rolled { upgrades: true, ..rolled };
    }
    let mut refusal = None;
    for restart in &told {
        let mut group = plan::cluster::together(facts, &plan.restarts, restart, &told);
        let mut answer = may_stop(env, facts, &group, client).await;
        if answer.is_err() && group.len() > 1 {
            group.truncate(1);
            answer = may_stop(env, facts, &group, client).await;
        }
        match answer {
            Ok(proof) => {
                rolled.problem = end(worker, key, resource, &group, proof).await;
                rolled.has_ended = rolled.problem.is_none();
                break;
            }
            Err(problem) => drop(refusal.get_or_insert(problem)),
        }
    }
    if !rolled.has_ended {
        rolled.next = Next::Soon;
        rolled.problem = rolled.problem.or(refusal);
        if needs_turn && is_whole(&resource.status) {
            // The others need not wait until it may.
            worker.end_turn(key);
        }
    }
    rolled
}

/// Partitions that restarts make unavailable, or some of them.
pub(super) async fn unkept<E: Env>(client: &Client<E>, plan: &Plan) -> Vec<String> {
    let nodes =
        plan.restarts.iter().filter(|restart| restart.is_broker).map(|restart| NodeId(restart.node_id));
    plan::cluster::some_names(&gate::unkept(client, &nodes.collect()).await.unwrap_or_default())
}

/// Asks the brokers whether pods may go together, of which there is at least one.
async fn may_stop<E: Env>(
    env: &E,
    facts: &Facts,
    group: &[&Restart],
    client: Option<&Client<E>>,
) -> Result<MayStop, Problem> {
    let changes = &facts.cluster.spec.changes;
    // A broker that was alone has records that no other has, however many there are by now.
    let is_alone = facts.cluster.broker_count() == 1 || group[0].was_alone;
    let comes_back = facts.cluster.spec.fenced_broker != Some(group[0].node_id);
    let stop = Stop {
        nodes: group.iter().map(|restart| NodeId(restart.node_id)).collect(),
        keep_records: group.iter().any(|restart| restart.is_broker),
        run: group.iter().any(|restart| restart.runs),
        is_any_ready: client.is_some(),
        allows_unavailable: group.len() == 1 && changes.allow_unavailable.unwrap_or(is_alone && comes_back),
    };
    let unready = match client {
        Some(_) => None,
        None => brokers::connect(env, &plan::cluster::brokers(facts)),
    };
    gate::may_stop(client.or(unready.as_ref()), &stop).await.map_err(|refusal| {
        let message = format!("pod {} must restart, but {refusal}", group[0].pod);
        match refusal {
            Refusal::Obstacle(Obstacle::Unkept { .. }) => {
                Problem::stalled(Reason::PartitionsUnavailable, message)
            }
            Refusal::Obstacle(_) => Problem::passing(Reason::WaitingForReplicas, message),
            Refusal::Unknown(_) => Problem::passing(Reason::BrokerUnreachable, message),
        }
    })
}

/// Ends pods, which their StatefulSets then make anew: the one place that does. The first one goes within the disruption
/// budget if it serves; then there is no budget left for anybody else, and the others follow. A pod that does not serve
/// would wait for others that do not either.
async fn end<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    resource: &Resource,
    group: &[&Restart],
    proof: MayStop,
) -> Option<Problem> {
    for (index, restart) in group.iter().enumerate() {
        assert!(proof.nodes().contains(&NodeId(restart.node_id)), "a proof for another pod");
        match end_one(worker, key, resource, restart, restart.is_ready && index == 0).await {
            Ok(true) => {}
            Ok(false) => return None,
            Err(problem) => return Some(problem),
        }
    }
    None
}

/// Whether it was still the pod that was looked at.
async fn end_one<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    resource: &Resource,
    restart: &Restart,
    needs_budget: bool,
) -> Result<bool, Problem> {
    let context = &worker.context;
    let pods: Api<Pod> = Api::namespaced(context.kube_once.clone(), &key.namespace);
    let ended = if needs_budget {
        let preconditions = Some(Preconditions { uid: Some(restart.uid.clone()), resource_version: None });
        let options = DeleteParams { preconditions, ..DeleteParams::default() };
        let params = EvictParams { delete_options: Some(options), ..EvictParams::default() };
        pods.evict(&restart.pod, &params).await.map(drop)
    } else {
        // It may have got ready since it was looked at.
        let resource_version = Some(restart.resource_version.clone());
        let preconditions = Some(Preconditions { uid: Some(restart.uid.clone()), resource_version });
        pods.delete(&restart.pod, &DeleteParams { preconditions, ..DeleteParams::default() }).await.map(drop)
    };
    match ended {
        Ok(()) => {
            let note = format!("pod {} restarts: {}", restart.pod, restart.reasons());
            tracing::info!(cluster = key.name, "{note}");
            context
                .events
                .normal(&resource.object, &kafka_clusters(), Reason::PodRestarts.as_str(), &note)
                .await;
            Ok(true)
        }
        Err(kube::Error::Api(status)) if status.code == 429 => {
            let message =
                format!("pod {} must restart, but its disruption budget does not allow it now", restart.pod);
            Err(Problem::passing(Reason::WaitingForBudget, message))
        }
        // It is gone already, has changed, or another one has taken its place.
        Err(kube::Error::Api(status)) if [404, 409].contains(&status.code) => Ok(false),
        Err(error) => Err(problem(&format!("Pod {}", restart.pod), &error)),
    }
}

/// Since when the statuses tell of pods that restart, by their unique ids.
pub(super) type Told = HashMap<Key, HashMap<String, model::Instant>>;

impl<E: Env> Worker<E> {
    /// Has one cluster at a time get another image: one that does not work stops a single cluster.
    fn take_turn(&self, key: &Key, restart: &Restart) -> Result<(), Problem> {
        let mut upgraded = self.upgraded.lock();
        let waits_for = match &*upgraded {
            Some(first) if first == key => return Ok(()),
            Some(first) => format!("cluster {} in namespace {} serves with it", first.name, first.namespace),
            None if self.context.clusters.watch().borrow().is_complete => {
                *upgraded = Some(key.clone());
                return Ok(());
            }
            None => "every cluster has been looked at".to_owned(),
        };
        let message = format!("pod {} gets its new image once {waits_for}", restart.pod);
        Err(Problem::passing(Reason::WaitingForUpgrade, message))
    }

    /// Lets the next cluster have another image.
    pub(super) fn end_turn(&self, key: &Key) {
        self.upgraded.lock().take_if(|upgraded| upgraded == key);
    }

    /// Whether the status has said for long enough that a pod restarts.
    fn has_been_told(&self, key: &Key, restart: &Restart) -> bool {
        let now = self.context.env.now();
        let mut told = self.told.lock();
        let since = *told.entry(key.clone()).or_default().entry(restart.uid.clone()).or_insert(now);
        now.saturating_since(since) >= TOLD_MIN
    }

    /// Forgets the pods that need not restart any more.
    fn forget_told(&self, key: &Key, plan: &Plan) {
        let mut told = self.told.lock();
        let Some(pods) = told.get_mut(key) else { return };
        pods.retain(|uid, _| plan.restarts.iter().any(|restart| restart.uid == *uid));
        if pods.is_empty() {
            told.remove(key);
        }
    }
}
