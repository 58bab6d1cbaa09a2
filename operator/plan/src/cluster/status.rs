//! Builds the status of a `KafkaCluster`.

mod network;
pub(super) mod plan;
pub(super) mod preview;
pub(super) mod registry;
pub(super) mod served;

use api::{ClusterState, KafkaClusterStatus, MovesStatus, PoolStatus, RestoreStatus};

use super::build::listeners;
use super::change::ObjectChange;
use super::compare::Plan;
use super::live::pods::{find, stuck_terminating};
use super::live::{
    bucket_wait, client_zones, corrections, diagnosis, failed_volumes, health, image, inherited_config,
    lost_volumes, point_requests, remote, restore, rollout, secret_backup, service_accounts, topic_policies,
};
use super::names::{Names, node_ids};
use super::validate::configuration;
use super::{Concern, Facts, PointResponse, Problem, balanced_brokers};
use crate::objects::secret_backup::SecretBackupError;
use crate::rules::workload::pod_state::{PodFailure, PodState, pod_state};
use crate::{Health, Reason, condition, conditions};

/// The outcome of applying a [`Plan`], for the status.
#[derive(Clone, Debug, Default)]
pub struct Progress {
    /// The problems that came up, beside those of the plan.
    pub problems: Vec<Problem>,
    /// Partitions that are unavailable while one of their brokers restarts, as [`summarize_partitions`] lists them.
    pub unavailable: Vec<String>,
    /// The partition reassignments that are not complete.
    pub moves: Option<MovesStatus>,
    /// The expansions of volumes that they need first.
    pub expansions: Vec<ObjectChange>,
    /// The brokers' response, if a recovery point was requested.
    pub point_response: Option<PointResponse>,
    /// How existing topics violate the topic policies; `None` if that was not checked.
    pub policy_violations: Option<Vec<String>>,
    /// Whether the bucket has the current secrets; `None` if that was not checked.
    pub secret_backup: Option<Result<(), SecretBackupError>>,
}

/// The status after a plan has been applied as far as possible.
pub fn status(facts: &Facts, plan: &Plan, progress: &Progress) -> KafkaClusterStatus {
    let spec = &facts.cluster.spec;
    // A cause comes before its effects, such as a rolling restart that has stopped.
    let problems = &[diagnosis::problems(facts), progress.problems.clone()].concat();
    let pools: Vec<PoolStatus> = spec
        .pools
        .iter()
        .map(|pool| (pool, corrections::bound_storage(facts, pool)))
        .map(|(pool, (bound_size, bound_class))| PoolStatus {
            bound_size,
            bound_class,
            ignored_restarted_at: Some(rollout::ignored(facts, pool).to_owned()),
            name: pool.name.clone(),
            replicas: facts.desired_replicas(pool),
            ready: node_ids(pool)
                .filter(|id| !facts.leaving.contains(id))
                .filter(|id| state_of(facts, &Names(&facts.cluster).pod(pool, *id)) == Some(PodState::Ready))
                .count() as u32,
        })
        .collect();

    let (ready, all) =
        pools.iter().fold((0, 0), |(ready, all), pool| (ready + pool.ready, all + pool.replicas));
    let (health, reason, message) = with_restore(facts, verdict(facts, plan, problems, ready, all));
    let previous = &facts.status.conditions;
    let mut conditions =
        conditions(previous, health, reason.as_str(), &message, facts.generation, &facts.now);
    conditions.extend(health::health_conditions(facts));

    let generation = facts.generation;
    for concern in Concern::ALL {
        let kind = concern.condition();
        let problems = plan.problems.iter().chain(problems);
        let problems = problems.filter(|problem| problem.concern == concern);

        // The cause of a wait for certificates says more than the wait.
        let first = problems.min_by_key(|problem| problem.reason == Reason::WaitingForCertificate);
        let warning =
            configuration::ignored_keys_warning(facts).filter(|_| concern == Concern::Configuration);
        let (reason, message) = match (first, &warning) {
            (Some(problem), _) => (problem.reason, problem.message.as_str()),
            (None, Some(warning)) => (Reason::ConfigIgnored, warning.as_str()),
            (None, None) => (Reason::AsWanted, "no problems found"),
        };

        conditions.push(condition(
            previous,
            kind,
            first.is_none(),
            reason.as_str(),
            message,
            generation,
            &facts.now,
        ));
    }

    conditions.extend(listeners::keytabs_condition(facts));
    conditions.extend(service_accounts::conditions(facts));
    conditions.extend(network::condition(facts));
    conditions.extend(client_zones::condition(facts));
    conditions.extend(health::bucket_condition(facts));
    conditions.extend(health::recovery_conditions(facts));
    conditions.extend(secret_backup::condition(facts, progress.secret_backup.as_ref()));
    conditions.extend(registry::condition(facts));
    conditions.extend(topic_policies::condition(facts));
    if let Some(violations) = &progress.policy_violations {
        conditions.push(topic_policies::compliance(facts, violations));
    }

    KafkaClusterStatus {
        observed_generation: facts.generation,
        conditions,
        cluster_id: plan.cluster_id.clone().or_else(|| facts.status.cluster_id.clone()),
        listeners: served::statuses(facts),
        certificate_authorities: listeners::ca_statuses(facts),
        schema_registry: registry::status(facts),
        failed_volumes: failed_volumes::statuses(facts),
        lost_volumes: lost_volumes::statuses(facts),
        inherited_metadata: facts.inherited_metadata().cloned(),
        topic_policies: topic_policies::status(facts),
        nodes: Some(format!("{ready}/{all}")),
        pools,
        image: image::last_ready_image(facts),
        features: facts.features.as_ref().unwrap_or(&facts.status.features).clone(),
        remote_location: remote::used_location(facts),
        bucket_wait: bucket_wait::status(facts),
        backup: health::backup_status(facts),
        backup_request: point_requests::on_demand(facts, progress.point_response.as_ref()),
        backup_before_stop: point_requests::before_stop(facts, problems, progress.point_response.as_ref()),
        restore: restore::status(facts)
            .map(|restore| RestoreStatus { inherited_config: inherited_config::keys(facts), ..restore }),
        secret_restore: secret_backup::status(facts),
        // The reconciler adds what the controllers of topics and users have counted since.
        unmanaged: facts.status.unmanaged.clone(),
        plan: plan::plan_status(facts, plan, progress),
        // The reconciler fills this in, because it needs requests to the brokers.
        preview: None,
        // The reconciler fills this in when it chooses the next pod to restart.
        upgrading_to: None,
        // The reconciler updates this when the reassignments are complete.
        balanced_brokers: balanced_brokers(facts),
        // The reconciler adds what its balancer knows.
        balancing: super::balancing_status(facts, None, Default::default()),
        balancing_history: facts.status.balancing_history.clone(),
    }
}

/// The status of a cluster whose spec this operator version cannot parse. The other fields keep their previous values.
pub fn unreadable(
    previous: &KafkaClusterStatus,
    generation: i64,
    error: &str,
    now: &str,
) -> KafkaClusterStatus {
    let message =
        format!("this operator version cannot parse the spec: {error}; upgrade the operator and its CRDs");
    let before = &previous.conditions;
    let mut conditions =
        conditions(before, Health::Stalled, Reason::InvalidSpec.as_str(), &message, generation, now);
    conditions.extend(before.iter().filter(|one| health::CONDITIONS.contains(&one.kind.as_str())).cloned());
    KafkaClusterStatus { observed_generation: generation, conditions, ..previous.clone() }
}

/// The reason of the `Ready` condition.
enum Cause {
    /// One that the operator has determined.
    Own(Reason),
    /// One that Kubernetes reports for a pod.
    Pod(PodFailure),
}

impl Cause {
    fn as_str(&self) -> &str {
        match self {
            Cause::Own(reason) => reason.as_str(),
            Cause::Pod(failure) => failure.as_str(),
        }
    }
}

/// The health, reason and message of the `Ready` condition. The most important problem determines the reason.
fn verdict(
    facts: &Facts,
    plan: &Plan,
    problems: &[Problem],
    ready: u32,
    all: u32,
) -> (Health, Cause, String) {
    let names = Names(&facts.cluster);
    let pods = || {
        let pools = facts.cluster.spec.pools.iter();
        pools.flat_map(|pool| node_ids(pool).map(move |id| names.pod(pool, id)))
    };

    // A pod stuck terminating comes first: other problems may be caused by it without saying so.
    if let Some(message) = pods().find_map(|pod| stuck_terminating(facts, &pod)) {
        return (Health::Stalled, Cause::Own(Reason::NodeLost), message);
    }

    let problems = || plan.problems.iter().chain(problems);
    let first = problems().find(|problem| problem.is_stalled).or_else(|| problems().next());
    if let Some(problem) = first {
        let health = if problem.is_stalled { Health::Stalled } else { Health::Reconciling };
        let all: Vec<&str> = problems().map(|problem| problem.message.as_str()).collect();
        return (health, Cause::Own(problem.reason), all.join("; "));
    }

    let failing = pods().find_map(|pod| match state_of(facts, &pod) {
        Some(PodState::Failing { reason, details }) => Some((reason, format!("pod {pod}: {details}"))),
        _ => None,
    });
    if let Some((reason, message)) = failing {
        // The scheduler retries as soon as a Kubernetes node has capacity.
        let health = if reason == PodFailure::Unschedulable { Health::Reconciling } else { Health::Stalled };
        return (health, Cause::Pod(reason), message);
    }

    // Until a node is ready, the cluster is only starting.
    if let Some((reason, message)) = health::unavailability(facts).filter(|_| ready > 0) {
        return (Health::Reconciling, Cause::Own(reason), message);
    }

    if let Some(restart) = plan.restarts.first() {
        let mut message = format!("pod {} needs a restart ({})", restart.pod, restart.reasons());
        if let more @ 1.. = plan.restarts.len() - 1 {
            message += &format!("; {more} more pod(s) will follow in a rolling restart");
        }
        return (Health::Reconciling, Cause::Own(Reason::Restarting), message);
    }

    if facts.cluster.spec.state == ClusterState::Stopped {
        return if pods().any(|pod| find(facts, &pod).is_some()) {
            (
                Health::Reconciling,
                Cause::Own(Reason::Stopping),
                "spec.state is Stopped; waiting for all pods to terminate".to_owned(),
            )
        } else {
            (Health::Ready, Cause::Own(Reason::Stopped), stopped_message(facts))
        };
    }

    if ready == all {
        let wait = bucket_wait::problem(facts).or_else(|| secret_backup::problem(facts));
        if let Some(problem) = wait.or_else(|| registry::problem(facts)) {
            let health = if problem.is_stalled { Health::Stalled } else { Health::Reconciling };
            return (health, Cause::Own(problem.reason), problem.message);
        }

        let desired = facts.desired_cluster();
        let controllers: u32 = desired.node_count() - desired.broker_count();
        let nodes = match (all - controllers, controllers) {
            (1, 0) => "1 broker is ready".to_owned(),
            (brokers, 0) => format!("{brokers} brokers are ready"),
            (brokers, controllers) => format!("{brokers} brokers and {controllers} controllers are ready"),
        };
        return (Health::Ready, Cause::Own(Reason::Ready), nodes);
    }

    let details = pods().find_map(|pod| match state_of(facts, &pod) {
        None => Some(format!("waiting for the StatefulSet controller to create pod {pod}")),
        Some(PodState::Starting(_)) if health::lags(facts, &pod) => {
            Some(format!("pod {pod} is not ready until all of its replicas are in sync"))
        }
        Some(PodState::Starting(details)) => Some(format!("pod {pod} is starting: {details}")),
        Some(PodState::Stopping) => Some(format!("pod {pod} is terminating and will be recreated")),
        Some(PodState::Ready | PodState::Failing { .. }) => None,
    });
    (Health::Reconciling, Cause::Own(Reason::Starting), details.unwrap_or_default())
}

fn stopped_message(facts: &Facts) -> String {
    let stopped = "the cluster is stopped; its PVCs are kept";
    let last = point_requests::stored_before_stop(facts).unwrap_or_default();

    if let Some(lack) = last.message {
        format!("{stopped}; {lack}")
    } else if let Some(point) = last.point {
        format!("{stopped}; its last recovery point is {point}")
    } else {
        stopped.to_owned()
    }
}

/// Replaces what is only an effect of an unfinished restore, and names a drill.
fn with_restore(
    facts: &Facts,
    (state, cause, mut message): (Health, Cause, String),
) -> (Health, Cause, String) {
    let is_effect = match cause {
        Cause::Own(
            Reason::PartitionsWithoutLeader
            | Reason::PartitionsUnderMinIsr
            | Reason::RegistryPending
            | Reason::RestoringSecrets,
        ) => true,
        Cause::Own(Reason::Starting) => restore::is_restoring(facts),
        _ => state == Health::Ready,
    };
    if let Some(problem) = health::restore_problem(facts).filter(|_| is_effect) {
        let state = if problem.is_stalled { Health::Stalled } else { Health::Reconciling };
        return (state, Cause::Own(problem.reason), problem.message);
    }
    if state == Health::Ready && restore::status(facts).is_some_and(|restore| restore.drill) {
        message += &format!("; {}", health::DRILL);
    }
    (state, cause, message)
}

fn state_of(facts: &Facts, name: &str) -> Option<PodState> {
    find(facts, name).map(pod_state)
}
