//! The last step of a reconciliation: the status, its events and metrics, and the cluster's entry in the catalog.

use std::collections::BTreeSet;
use std::sync::Arc;

use api::{ClusterState, KafkaClusterStatus, PlanStatus};
use env::Env;
use kube::api::Patch;
use plan::Reason;
use plan::cluster::{Certificates, Concern, Restart, were_all_nodes_ready};
use plan::kinds::unmanaged;
use plan::kinds::users::ClusterFacts;
use plan::rules::grants::Grants;
use serde_json::json;

use super::act::ActOutcome;
use super::observe::Resource;
use super::write::params;
use super::{STATES, State, Worker, preview};
use crate::apply::{objects, replacing, to_value};
use crate::catalog::{ClusterEntry, Key};
use crate::resources::kafka_clusters;

/// Writes the status of an outcome, and then publishes the cluster to the controllers of its topics, users and links.
pub(super) async fn report<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    resource: &Resource,
    outcome: &ActOutcome<E>,
) -> kube::Result<KafkaClusterStatus> {
    let ActOutcome { facts, plan, progress, client, .. } = outcome;
    let spec = &facts.cluster.spec;
    let certificates = Certificates::stored(facts);
    worker.context.metrics.certificates_expire(key, certificates.as_ref().map(|kept| &*kept.valid_until));

    let status = plan::cluster::status(facts, plan, progress);
    let has_old_image = plan.held.is_none() && plan.restarts.iter().any(Restart::has_new_image);
    // A cluster that waits for approval or is stopped does not delay the upgrades of others.
    let is_upgrading = outcome.has_upgrade_turn
        && facts.follows_operator()
        && spec.state == ClusterState::Running
        && (outcome.has_restarted || has_old_image || !were_all_nodes_ready(&status));
    let now = worker.context.env.now();
    let balancing = plan::cluster::balancing_status(facts, worker.balancers.lock().get(key), now);
    let balancing_history = worker
        .balancers
        .lock()
        .get(key)
        .and_then(|balancer| plan::cluster::balancing_history(facts, balancer, now));
    let status = KafkaClusterStatus {
        balancing,
        balancing_history,
        preview: preview::preview(worker, key, facts, client.as_ref()).await,
        balanced_brokers: if outcome.is_balanced {
            plan::cluster::brokers_after_rebalance(facts)
        } else {
            plan::cluster::balanced_brokers(facts)
        },
        upgrading_to: is_upgrading.then(|| facts.image()),
        unmanaged: worker.context.clusters.unmanaged(key, status.unmanaged.clone()),
        ..status
    };
    write_status(worker, key, resource, &status).await?;

    let entry = ClusterEntry {
        cluster_id: status.cluster_id.clone(),
        is_deleting: false,
        grants: plan::cluster::grants(facts),
        users: plan::cluster::facts_for_users(facts, &status.listeners),
        client: client.clone(),
        outage: worker.monitor.outage(key),
    };
    publish(worker, key, entry);
    if !is_upgrading {
        worker.end_turn(key);
    }
    Ok(status)
}

/// Reports a spec that this version of the operator cannot parse.
pub(super) async fn report_unreadable<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    resource: &Resource,
    error: &str,
) -> kube::Result<()> {
    let status =
        plan::cluster::unreadable(&resource.status, resource.generation(), error, &worker.context.now());
    write_status(worker, key, resource, &status).await
}

/// Publishes that a cluster is being deleted.
pub(super) fn report_deletion<E: Env>(worker: &Worker<E>, key: &Key, resource: &Resource) {
    let entry = ClusterEntry {
        cluster_id: resource.status.cluster_id.clone(),
        is_deleting: true,
        grants: Grants::default(),
        users: ClusterFacts::default(),
        client: None,
        outage: None,
    };
    publish(worker, key, entry);
}

/// Whether a condition is `True`.
pub(super) fn is(status: &KafkaClusterStatus, condition: &str) -> bool {
    status.conditions.iter().any(|one| one.kind == condition && one.status == "True")
}

/// Writes the status if it has changed, and publishes events for notable changes.
pub(super) async fn write_status<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    resource: &Resource,
    status: &KafkaClusterStatus,
) -> kube::Result<()> {
    let [ready, reconciling, stalled] = STATES;
    let state = if is(status, "Stalled") {
        stalled
    } else if is(status, "Reconciling") {
        reconciling
    } else {
        ready
    };

    let blocked = Concern::ALL.into_iter().filter(|concern| !is(status, concern.condition())).collect();
    worker.record_state(key, Some(State { health: state, blocked }));
    worker.context.metrics.cluster_status(key, status);

    let before = &resource.status;
    if status == before {
        return Ok(());
    }

    let context = &worker.context;
    let patch = json!({
        "metadata": {"resourceVersion": resource.metadata().resource_version},
        "status": replacing(&to_value(before)?, to_value(status)?),
    });
    let api = objects(context, &key.namespace, &kafka_clusters());

    match api.patch_status(&key.name, &params(), &Patch::Merge(&patch)).await {
        Ok(_) => {}
        // The resource was changed or deleted meanwhile, which triggers another reconciliation.
        Err(kube::Error::Api(status)) if [404, 409].contains(&status.code) => return Ok(()),
        Err(error) => return Err(error),
    }

    if let Some(plan) = status.plan.as_ref().filter(|plan| is_new_plan(plan, before.plan.as_ref())) {
        let lines: Vec<String> = plan.lines().iter().map(|(what, text)| format!("{what}: {text}")).collect();
        let note = format!("plan {}; {}", plan.hash, lines.join("; "));
        context.events.normal(&resource.object, &kafka_clusters(), Reason::Planned.as_str(), &note).await;
    }

    for warning in plan::cluster::new_warnings(&before.conditions, &status.conditions) {
        tracing::warn!(
            cluster = key.name,
            namespace = key.namespace,
            reason = warning.reason,
            "{}",
            warning.message
        );
        context.events.warning(&resource.object, &kafka_clusters(), &warning.reason, &warning.message).await;
    }

    let unmanaged = status.unmanaged.iter();
    for (reason, message) in
        unmanaged.flat_map(|after| unmanaged::new_warnings(before.unmanaged.as_ref(), after))
    {
        context.events.warning(&resource.object, &kafka_clusters(), reason.as_str(), &message).await;
    }

    let ready = |status: &KafkaClusterStatus| {
        let ready = status.conditions.iter().find(|one| one.kind == "Ready");
        ready.map(|ready| (ready.reason.clone(), ready.message.clone()))
    };
    let Some((reason, message)) = ready(status) else { return Ok(()) };
    let changes =
        |status: &KafkaClusterStatus| status.plan.clone().map(|plan| PlanStatus { moves: None, ..plan });

    // The message for one reason changes often while pods start and partitions are reassigned.
    if ready(before).is_some_and(|(was, _)| was == reason) && changes(before) == changes(status) {
        return Ok(());
    }

    tracing::info!(cluster = key.name, namespace = key.namespace, reason, "{message}");
    if is(status, "Stalled") {
        context.events.warning(&resource.object, &kafka_clusters(), &reason, &message).await
    } else {
        context.events.normal(&resource.object, &kafka_clusters(), &reason, &message).await
    }
    Ok(())
}

/// Whether a plan is new, and not only the remainder of `before`.
fn is_new_plan(plan: &PlanStatus, before: Option<&PlanStatus>) -> bool {
    // These only explain a move, and an older CRD drops them.
    let is_change = |what: &&str| !["because", "load"].contains(what);
    let kinds = |plan: &PlanStatus| {
        plan.lines().into_iter().map(|(what, _)| what).filter(is_change).collect::<BTreeSet<_>>()
    };
    !kinds(plan).is_subset(&before.filter(|before| before.hash == plan.hash).map(kinds).unwrap_or_default())
}

/// Updates the cluster's entry in the catalog, if it has changed.
fn publish<E: Env>(worker: &Worker<E>, key: &Key, cluster: ClusterEntry<E>) {
    let clusters = &worker.context.clusters;
    let bootstrap =
        |cluster: &ClusterEntry<E>| cluster.client.as_ref().map(|client| client.config().bootstrap.clone());
    let is_same = clusters.watch().borrow().clusters.get(key).is_some_and(|known| {
        known.cluster_id == cluster.cluster_id
            && known.is_deleting == cluster.is_deleting
            && known.grants == cluster.grants
            && known.users == cluster.users
            && known.outage == cluster.outage
            && bootstrap(known) == bootstrap(&cluster)
    });
    if !is_same {
        clusters.update(|known| drop(known.clusters.insert(key.clone(), Arc::new(cluster))));
    }
}
