//! The third step of a reconciliation: all writes to Kubernetes and Kafka, except that of the status.
//!
//! The operator may stop between any two writes, and the next reconciliation continues from what it observes. A restart or
//! a reassignment begins only if the stored status announces it, so the reconciliation that first plans one does not start it.

mod revisions;

use api::ClusterState;
use client::{Client, ClientError};
use env::Env;
use plan::Reason;
use plan::cluster::{
    CertificateStep, Concern, Facts, ObjectChange, Plan, Problem, Progress, were_all_nodes_ready,
};

use super::observe::{Observed, Resource};
use super::reconcile::Next;
use super::scale::{self, Scaled};
use super::write::{merge, problem, remove, write, write_problem};
use super::{
    Worker, backup, brokers, connections, features, listeners, lost_volumes, roll, secrets, volumes,
};
use crate::catalog::Key;
use crate::resources::kafka_clusters;

/// How often a reconciliation plans again after a write. A correct plan never needs more.
const ROUND_COUNT_MAX: usize = 8;

/// The state of a cluster after the writes.
pub(super) struct ActOutcome<E: Env> {
    /// The observed facts, updated with the responses to the writes.
    pub(super) facts: Facts,
    /// The plan that follows from them.
    pub(super) plan: Plan,
    pub(super) progress: Progress,
    /// The client of the ready brokers.
    pub(super) client: Option<Client<E>>,
    /// Whether the cluster has its turn to get the operator's image.
    pub(super) has_upgrade_turn: bool,
    /// Whether a pod was evicted or deleted for a restart.
    pub(super) has_restarted: bool,
    /// Whether all partitions were seen on the brokers that should have them.
    pub(super) is_balanced: bool,
    /// When the rolling restart needs the next reconciliation.
    pub(super) next_for_restarts: Next,
    /// When scaling needs it.
    pub(super) next_for_scaling: Next,
}

/// Carries out the plans as far as possible. A failed write becomes a problem in the status and does not prevent the others.
pub(super) async fn act<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    resource: &Resource,
    observed: Observed<E>,
    listener_plan: CertificateStep,
    plan: Plan,
) -> ActOutcome<E> {
    let Observed { mut facts, env, client, removable, problems: observed_problems } = observed;
    let brokers = client.as_ref();

    let restore_error = Box::pin(secrets::restore(worker, key, &mut facts, brokers)).await.err();
    let has_restored = facts.secret_restore.is_some();
    let listener_plan = if has_restored { plan::cluster::certificate_step(&facts) } else { listener_plan };

    // Before the other objects, because no pod is created or restarted without its certificates.
    let (has_written, mut listener_problems) = listeners::store(worker, key, &mut facts, listener_plan).await;
    listener_problems.extend(restore_error.as_ref().and_then(secrets::stall));
    let secret_backup = match restore_error {
        Some(error) => Some(Err(error)),
        None => Box::pin(secrets::save_or_verify(worker, key, &facts, brokers)).await,
    };
    let plan = if has_written || has_restored { plan::cluster::plan(&facts) } else { plan };

    let expansions = plan::cluster::expansions(&facts, &[]);
    let cancelled = plan::cluster::cancelled_restart(&facts);
    let (plan, mut problems) = apply(worker, key, resource, &mut facts, plan, brokers).await;
    if let Some(note) = cancelled.filter(|_| plan::cluster::cancelled_restart(&facts).is_none()) {
        let reason = Reason::RestartCancelled.as_str();
        worker.context.events.warning(&resource.object, &kafka_clusters(), reason, &note).await;
    }
    volumes::report_expansions(&worker.context, resource, &facts, &expansions).await;
    problems.extend(observed_problems.with_listeners(listener_problems));
    problems.extend(lost_volumes::replace(&worker.context, key, resource, &facts, brokers).await);

    // Before restarts: an older image may need a lower level.
    if let Some(client) = brokers.filter(|_| !plan.features.is_empty()) {
        problems.extend(features::change(client, &mut facts, &plan.features).await.err());
    }

    facts.exposure.connections =
        Box::pin(connections::observe(&worker.context, key, &facts, &plan, brokers)).await;
    let point_response = backup::request_point(&facts, brokers).await;

    let unavailable = match brokers.filter(|_| !plan.restarts.is_empty()) {
        Some(client) => roll::unavailable_partitions(client, &plan).await,
        None => Vec::new(),
    };
    let rolled = roll::roll(worker, key, resource, &facts, &plan, &env, brokers).await;
    problems.extend(rolled.problem.map(|problem| problem.concerning(Concern::Restarts)));

    let scaled = match facts.cluster.spec.state {
        // The facts about the restarted pod are out of date.
        _ if rolled.has_restarted => Scaled::untouched(&facts, Next::AtOnce),
        ClusterState::Running => scale::scale(worker, key, &facts, &plan, brokers, removable).await,
        ClusterState::Stopped => scale::stop(worker, key, &facts, &plan, brokers).await,
    };
    problems.extend(scaled.problems.into_iter().map(|problem| problem.concerning(Concern::Scale)));

    let has_recovered = plan::cluster::are_all_ready(&facts) && !were_all_nodes_ready(&resource.status);
    if let Some(client) = brokers.filter(|_| has_recovered)
        && let Err(error) = gate::elect_preferred_leaders(client).await
    {
        tracing::info!(cluster = key.name, %error, "failed to elect the preferred leaders");
    }

    if !rolled.has_restarted {
        revisions::record(worker, key, &facts).await;
    }

    // This reads the configs of all topics, which is too much for each step of a restart or a reassignment.
    let is_idle = plan.restarts.is_empty() && scaled.moves.is_none() || plan.held.is_some();
    let policy_violations = match brokers {
        Some(client) if is_idle && plan::cluster::are_all_ready(&facts) => {
            brokers::policy_violations(client, &facts).await
        }
        _ => None,
    };

    ActOutcome {
        facts,
        plan,
        progress: Progress {
            problems,
            unavailable,
            moves: scaled.moves,
            expansions: scaled.expansions,
            point_response,
            policy_violations,
            secret_backup,
        },
        client,
        has_upgrade_turn: rolled.upgrades,
        has_restarted: rolled.has_restarted,
        is_balanced: scaled.is_balanced,
        next_for_restarts: rolled.next,
        next_for_scaling: scaled.next,
    }
}

/// Carries out the plan, and plans again from the results. A failed write does not prevent the others.
async fn apply<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    resource: &Resource,
    facts: &mut Facts,
    mut plan: Plan,
    client: Option<&Client<E>>,
) -> (Plan, Vec<Problem>) {
    // Live config changes are complete before the next status, so an event reports them. Retries of rejected ones have
    // none.
    let was_refused = resource.status.observed_generation == resource.generation()
        && resource.status.conditions.iter().any(|one| {
            matches!(Reason::parse(&one.reason), Some(Reason::InvalidConfiguration | Reason::PoliciesPending))
        });

    let live = plan.configs.iter().filter(|_| client.is_some() && !was_refused);
    let live: Vec<String> = live.map(ToString::to_string).collect();
    if !live.is_empty() {
        worker
            .context
            .events
            .normal(&resource.object, &kafka_clusters(), Reason::ConfigChanges.as_str(), &live.join("; "))
            .await;
    }

    for _ in 0..ROUND_COUNT_MAX {
        let (has_written, problems) = carry_out(worker, key, facts, &plan, client).await;
        if !has_written {
            return (plan, problems);
        }
        plan = plan::cluster::plan(facts);
    }

    let message = "the plan keeps changing after each write; this is a bug in the operator, please report it"
        .to_owned();
    tracing::error!(cluster = key.name, namespace = key.namespace, "{message}");
    (plan, vec![Problem::stalled(Reason::NoEnd, message)])
}

/// Carries out a plan once. Returns whether anything was written, and the problems.
async fn carry_out<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &mut Facts,
    plan: &Plan,
    client: Option<&Client<E>>,
) -> (bool, Vec<Problem>) {
    let context = &worker.context;
    let mut has_written = false;
    let mut problems = Vec::new();
    let may_adopt = volumes::may_adopt(context, key, facts, plan).await.unwrap_or_else(|error| {
        problems.push(problem(&format!("KafkaCluster {}", key.name), &error).concerning(Concern::Storage));
        false
    });

    for change @ ObjectChange { id, patch } in &plan.changes {
        if change.adopts(facts) && !may_adopt {
            continue;
        }
        match merge(worker, key, facts, change).await {
            Ok(object) => {
                let dropped = plan::cluster::dropped_attributes_class(change, &object);
                facts.objects.insert(id.clone(), object);
                if let Some(problem) = dropped {
                    problems.extend((!problems.contains(&problem)).then_some(problem));
                    continue;
                }
                tracing::info!(cluster = key.name, object = %id, patch = %patch.to_json(), "patched an object");
                has_written = true;
            }
            // A cluster that reports `Ready` under `deletionPolicy: Retain` must be safe to delete.
            Err(kube::Error::Api(status)) if status.code == 409 && change.releases(facts) => {
                let message = format!("{id} changed while its owner reference was being removed; retrying");
                problems.push(Problem::transient(Reason::ApiServer, message).concerning(Concern::Storage));
            }
            // The object was changed or deleted meanwhile, which triggers another reconciliation.
            Err(kube::Error::Api(status)) if [404, 409].contains(&status.code) => {}
            Err(error) => {
                problems.push(problem(&id.to_string(), &error).concerning(Concern::for_object(facts, id)))
            }
        }
    }

    let mut is_refused = false;
    for change in plan.configs.iter().filter(|_| client.is_some()) {
        let Some(client) = client else { break };
        match brokers::alter(client, change).await {
            Ok(()) => {
                tracing::info!(
                    cluster = key.name,
                    key = change.key,
                    value = change.value,
                    "changed a dynamic broker config"
                );
                if let Some(configs) = &mut facts.configs {
                    match &change.value {
                        Some(value) => drop(configs.defaults.insert(change.key.clone(), value.clone())),
                        None => drop(configs.defaults.remove(&change.key)),
                    }
                }
                has_written = true;
            }
            Err(ClientError::Broker(response)) => {
                let message = response.message.unwrap_or_else(|| response.code.to_string());
                facts.refused_configs.insert(change.key.clone(), message);
                is_refused = true;
            }
            Err(error) => {
                let problem = Problem::transient(Reason::BrokerUnreachable, error.to_string());
                problems.push(problem.concerning(Concern::Configuration));
            }
        }
    }

    if is_refused {
        // The rest of this plan assumes that the values are valid, so plan again.
        return (true, problems);
    }

    for (id, desired) in &plan.objects {
        match write(worker, key, facts, id, desired).await {
            Ok(has_changed) => has_written |= has_changed,
            Err(error) => problems.push(write_problem(facts, plan, id, &error)),
        }
    }

    for id in &plan.deletions {
        match remove(worker, key, facts, id).await {
            Ok(()) => has_written = true,
            Err(error) => problems.push(problem(&id.to_string(), &error).concerning(Concern::Objects)),
        }
    }
    (has_written, problems)
}
