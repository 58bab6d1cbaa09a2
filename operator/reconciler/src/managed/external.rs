//! The first step of every batch: applies the rules of [`plan::rules::external`] that are the same for all kinds.
//!
//! A resource that passes has a status about the batch's cluster, and deletes only what that cluster allows. A batch
//! that has nothing to do with an external cluster passes whole, and costs no request.

use std::sync::Arc;
use std::time::Duration;

use api::KafkaExternalClusterSpec;
use env::Env;
use plan::kinds::users::UserCounts;
use plan::objects::verdict::Approach;
use plan::rules::external::{self, BindingStep, BoundStatus, External, Target};
use plan::rules::grants::Grants;
use plan::rules::managed::{ClusterAvailability, ManagedSpec, ManagedStatus};
use plan::rules::recovery::{Inheritance, Owning};
use serde::Deserialize;

use super::kind::Object;
use super::write::set_finalizer;
use super::{Batch, InKafka, Item, Kind, Report, Requeue, Resource, check_cluster, concurrently, set_status};
use crate::catalog::{ClusterEntry, Key};
use crate::context::Context;
use crate::external::ExternalClusters;
use crate::resources::RawResource;

/// Returns the resources that continue, and the reports of the others.
pub(super) async fn admit<E: Env, K: InKafka>(
    context: &Context<E>,
    cluster: Option<&ClusterEntry<E>>,
    items: Vec<Item<K>>,
) -> (Vec<Item<K>>, Vec<Report<K>>)
where
    Object<K>: Owning,
{
    let grants = cluster.map(|cluster| &cluster.grants);
    let external = grants.and_then(|grants| grants.external.as_ref());
    if let Some((external, first)) = external.zip(items.first())
        && !is_current(context, &first.resource.cluster(), external).await
    {
        let reports = items.into_iter().map(|item| Report::unchanged(item.resource, Requeue::InProgress));
        return (Vec::new(), reports.collect());
    }

    let target = cluster.map_or(Target::Missing, ClusterEntry::target);
    let mut admitted = Vec::new();
    let mut reports = Vec::new();
    let mut restarts = Vec::new();
    let mut moves = Vec::new();
    for Item { resource, mut rivals, namesakes } in items {
        let step = resource.object.binding_step(target);
        if matches!(step, BindingStep::Bind(_) | BindingStep::Move)
            && let Some(denial) = grants.and_then(|grants| K::denial(&resource.object, grants))
        {
            reports.push(Report::with_verdict(resource, denial, Requeue::Settled));
            continue;
        }

        match step {
            BindingStep::Release => reports.push(Report::released(resource)),
            BindingStep::Wait(verdict) => {
                reports.push(Report::with_verdict(resource, verdict, Requeue::Settled))
            }
            BindingStep::Bind(binding) => {
                restarts.push(restart(context, resource, K::Status::new(Some(binding))))
            }
            BindingStep::Move => moves.push(resource),
            BindingStep::Continue => match grants.and_then(|grants| held_back(&resource, &namesakes, grants))
            {
                Some(report) => reports.push(report),
                None => {
                    rivals.retain(|rival| counts_as_rival::<K>(&rival.object, target));
                    admitted.push(Item { resource, rivals, namesakes });
                }
            },
        }
    }

    reports.extend(concurrently(restarts).await);
    if let Some(cluster) = cluster.filter(|_| !moves.is_empty()) {
        reports.extend(move_in(context, cluster, moves).await);
    }
    (admitted, reports)
}

/// Whether the catalog has the stored spec. One commit can forbid writes and change a resource, and the two controllers
/// run concurrently.
pub(crate) async fn is_current<E: Env>(context: &Context<E>, key: &Key, known: &External) -> bool {
    let clusters = context.namespaced::<RawResource>(&key.namespace, &ExternalClusters::api_resource());
    match clusters.get_opt(&key.name).await {
        Ok(Some(stored)) => {
            KafkaExternalClusterSpec::deserialize(&stored.spec).is_ok_and(|spec| spec == known.spec)
        }
        Ok(None) => false,
        Err(error) => {
            tracing::warn!(cluster = key.name, namespace = key.namespace, %error, "failed to read a KafkaExternalCluster; retrying");
            false
        }
    }
}

/// A claim from another cluster blocks nothing. A new resource counts, because it may succeed a deleted one.
fn counts_as_rival<K: InKafka>(rival: &Object<K>, target: Target<'_>) -> bool
where
    Object<K>: Owning,
{
    let is_new = rival.status.external_cluster().is_none() && !rival.has_claimed();
    is_new || rival.binding_step(target) == BindingStep::Continue
}

/// The report of a resource for which no request may be sent to an external cluster.
fn held_back<K: InKafka>(
    resource: &Arc<Resource<K>>,
    namesakes: &[Arc<Resource<K>>],
    grants: &Grants,
) -> Option<Report<K>>
where
    Object<K>: Owning,
{
    let external = grants.external.as_ref()?;
    let object = &resource.object;
    let cluster = object.spec.cluster();
    let report = |verdict| Report::with_verdict(Arc::clone(resource), verdict, Requeue::Settled);

    let denial = K::denial(object, grants);
    let deletes =
        K::approach(object, ClusterAvailability::Reachable, denial.clone(), &[]) == Approach::Delete;
    let successor = namesakes.iter().find(|other| !other.object.is_deleting).filter(|_| object.is_deleting);
    let still_declared = || successor.map(|other| format!("{} {other} declares the same name", K::NAME));
    if deletes
        && let Some(cause) = external.deletion_refusal(K::DELETES, denial.as_ref()).or_else(still_declared)
    {
        return Some(match denial {
            Some(mut denial) if !object.is_deleting => {
                denial.message += &format!("; its access is not revoked, because {cause}");
                report(denial)
            }
            _ => Report {
                event: Some(external::kept(cluster, &cause)),
                ..Report::released(Arc::clone(resource))
            },
        });
    }

    let updates = !object.is_deleting && denial.is_none();
    if updates && let Some(refusal) = K::needs_ottla(object) {
        return Some(report(refusal));
    }

    let claims = updates && !external.is_observed() && !object.has_claimed();
    if claims && let Some(owner) = namesakes.iter().find(|other| other.object.has_claimed()) {
        let verdict = external::taken(Object::<K>::TAKEN, &format!("{} {owner}", K::NAME));
        return Some(Report { requeue: Requeue::Blocked, ..report(verdict) });
    }

    (external.is_failing && updates).then(|| report(external::not_connected(cluster)))
}

/// Moves the resources whose data the `KafkaCluster` has.
async fn move_in<E: Env, K: InKafka>(
    context: &Context<E>,
    cluster: &ClusterEntry<E>,
    resources: Vec<Arc<Resource<K>>>,
) -> Vec<Report<K>> {
    let Some(client) = &cluster.client else {
        let wait = |resource: Arc<Resource<K>>| {
            let verdict = resource.object.move_pending("its brokers respond");
            Report::with_verdict(resource, verdict, Requeue::Settled)
        };
        return resources.into_iter().map(wait).collect();
    };
    if let Err(error) = check_cluster(client, cluster.cluster_id.as_deref()).await {
        return Report::unreachable(resources, &error);
    }

    let batch = Batch {
        context,
        cluster,
        client,
        inheritance: &Inheritance::default(),
        user_counts: &UserCounts::default(),
        observed_at: context.timestamp(),
    };
    let statuses = K::moved_statuses(&batch, &resources).await;
    assert_eq!(statuses.len(), resources.len(), "every resource needs a report");

    let finish = |(resource, status)| async move {
        match status {
            Ok(status) => restart(context, resource, status).await,
            // No watch reports a promotion.
            Err(verdict) => Report::with_verdict(resource, verdict, Requeue::Blocked),
        }
    };
    concurrently(resources.into_iter().zip(statuses).map(finish).collect()).await
}

/// Makes a resource own nothing. The finalizer is removed first, because with the new status it would be a claim.
async fn restart<E: Env, K: InKafka>(
    context: &Context<E>,
    resource: Arc<Resource<K>>,
    status: K::Status,
) -> Report<K> {
    let event = resource.object.status.external_cluster().map(external::left);
    let written = async {
        let resource = set_finalizer(context, resource, /* is_desired */ false).await?;
        set_status(context, resource, &status).await
    };

    match written.await {
        Ok(resource) if resource.object.status.external_cluster() != status.external_cluster() => {
            Report::with_verdict(resource, external::crd_outdated(K::PLURAL), Requeue::Blocked)
        }
        Ok(resource) => Report { event, ..Report::unchanged(resource, Requeue::After(Duration::ZERO)) },
        Err(report) => *report,
    }
}
