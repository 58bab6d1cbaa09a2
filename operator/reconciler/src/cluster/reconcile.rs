//! One reconciliation of a cluster: observe, plan, act, write the status.

use std::time::Duration;

use api::{KafkaClusterStatus, PointRequestState};
use env::Env;
use plan::cluster::were_all_nodes_ready;
use plan::{Kind, Reason};

use super::act::{ActOutcome, act};
use super::observe::{Discovery, Resource};
use super::{Worker, observe, settled, status};
use crate::catalog::Key;

/// Reconciles a cluster as far as that is possible now.
pub(super) async fn reconcile<E: Env>(worker: &Worker<E>, key: &Key) -> kube::Result<Next> {
    // 1. Observe.
    let Some(resource) = observe::resource(&worker.context, key).await? else {
        forget(worker, key);
        return Ok(Next::Never);
    };
    if resource.metadata().deletion_timestamp.is_some() {
        // The garbage collector deletes everything that the cluster owns.
        worker.end_turn(key);
        worker.monitor.forget(key);
        status::report_deletion(worker, key, &resource);
        return Ok(Next::Late);
    }
    if resource.status.upgrading_to.is_some() && !were_all_nodes_ready(&resource.status) {
        // The previous operator process may have begun this upgrade.
        worker.upgrading.lock().get_or_insert_with(|| key.clone());
    }
    let spec = match &resource.spec {
        Ok(spec) => spec,
        Err(error) => {
            status::report_unreadable(worker, key, &resource, error).await?;
            return Ok(Next::Late);
        }
    };

    let mut discovery =
        if settled::was_settled(&resource, spec) { Discovery::Index } else { Discovery::Lists };
    let (observed, listener_plan, plan) = loop {
        let Some(observed) = observe::observe(worker, key, &resource, spec, discovery).await? else {
            return Ok(Next::Soon);
        };

        // 2. Plan. No change may follow from the index, which can be stale.
        let listener_plan = plan::cluster::certificate_step(&observed.facts);
        let plan = plan::cluster::plan(&observed.facts);
        if discovery == Discovery::Lists || settled::is_settled(worker, key, &observed, &listener_plan, &plan)
        {
            break (observed, listener_plan, plan);
        }
        discovery = Discovery::Lists;
    };

    // The garbage collector may have deleted the StatefulSets since the resource was read. A new one would outlive the
    // cluster for a moment, and could leave a PVC with an empty cluster, which a rebuild would use instead of its backup.
    let set_count = observed.facts.objects.keys().filter(|id| id.kind == Kind::StatefulSet).count();
    if set_count < spec.pools.len() && !still_exists(worker, key, &resource).await? {
        return Ok(Next::AtOnce);
    }

    let resume = || plan::cluster::resumed_balancer(&observed.facts, worker.context.env.now());
    worker.balancers.lock().entry(key.clone()).or_insert_with(resume);

    // 3. Act.
    let outcome = act(worker, key, &resource, observed, listener_plan, plan).await;

    // 4. Write the status.
    let status = status::report(worker, key, &resource, &outcome).await?;
    Ok(Next::after(&outcome, &status).min(Next::for_point_requests(&resource.status, &status)))
}

async fn still_exists<E: Env>(worker: &Worker<E>, key: &Key, resource: &Resource) -> kube::Result<bool> {
    let current = observe::resource(&worker.context, key).await?;
    Ok(current.is_some_and(|current| {
        current.metadata().uid == resource.metadata().uid && current.metadata().deletion_timestamp.is_none()
    }))
}

/// When a cluster is reconciled again, unless a watch event comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Next {
    /// An announced step is ready to be carried out.
    AtOnce,
    /// Something is in progress, or has failed.
    Soon,
    /// The cluster is up to date, but can change without a watch event.
    Polled,
    /// The cluster is up to date.
    Late,
    /// The cluster was deleted.
    Never,
}

impl Next {
    fn after<E: Env>(outcome: &ActOutcome<E>, status: &KafkaClusterStatus) -> Self {
        // Secrets are not watched, so no event reports that one of a former cluster has been deleted.
        if outcome.plan.problems.iter().any(|problem| problem.reason == Reason::WaitingForDeletion) {
            return Next::AtOnce;
        }

        // Nor are routes and their CRDs.
        let affects_routes = |reason| {
            matches!(
                reason,
                Reason::GatewayApiMissing
                    | Reason::RouteNotAccepted
                    | Reason::WaitingForGateway
                    | Reason::RouteNotAdmitted
                    | Reason::WaitingForRouter
            )
        };

        let latest = if !plan::cluster::needs_polling(&outcome.facts) {
            Next::Late
        } else if outcome.plan.problems.iter().any(|problem| affects_routes(problem.reason)) {
            Next::Soon
        } else {
            Next::Polled
        };
        let is_settled = status::is(status, "Ready") && outcome.next_for_scaling != Next::AtOnce;
        if is_settled { latest } else { outcome.next_for_restarts.min(outcome.next_for_scaling).min(latest) }
    }

    /// The next step of a request for a recovery point follows once the status has stored the previous one.
    fn for_point_requests(before: &KafkaClusterStatus, after: &KafkaClusterStatus) -> Self {
        if before.backup_request != after.backup_request
            || before.backup_before_stop != after.backup_before_stop
        {
            Next::AtOnce
        } else if after
            .backup_request
            .as_ref()
            .is_some_and(|request| request.state == PointRequestState::Pending)
        {
            Next::Polled
        } else {
            Next::Late
        }
    }

    pub(super) fn delay(self) -> Option<Duration> {
        match self {
            Next::AtOnce => Some(Duration::from_secs(1)),
            Next::Soon => Some(Duration::from_secs(10)),
            Next::Polled => Some(Duration::from_secs(30)),
            Next::Late => Some(Duration::from_secs(300)),
            Next::Never => None,
        }
    }
}

/// Drops all state of a cluster that no longer exists.
fn forget<E: Env>(worker: &Worker<E>, key: &Key) {
    worker.record_state(key, None);
    worker.context.metrics.forget(key);
    worker.throttles.lock().remove(key);
    worker.balancers.lock().remove(key);
    worker.end_turn(key);
    worker.applied.forget(key);
    worker.announcements.lock().remove(key);
    worker.brokers.forget(key);
    worker.identities.forget(key);
    worker.context.secret_entries.forget(key);
    worker.monitor.forget(key);

    let clusters = &worker.context.clusters;
    clusters.forget_unmanaged(key);
    if clusters.watch().borrow().clusters.contains_key(key) {
        clusters.update(|known| drop(known.clusters.remove(key)));
    }
}
