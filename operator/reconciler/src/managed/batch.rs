//! One reconciliation of some resources of one cluster: observe the cluster, sort the resources by their approach, let
//! the kind act, write the statuses.
//!
//! It may be cancelled between any two steps; the next one continues from what it finds.

use std::sync::Arc;
use std::time::Duration;

use client::{Client, ClientError};
use env::Env;
use futures::{StreamExt, stream};
use plan::Reason;
use plan::kinds::users::UserCounts;
use plan::objects::outage::Outage;
use plan::objects::verdict::{Approach, Verdict};
use plan::rules::managed::{ClusterAvailability, ManagedSpec, ManagedStatus};
use plan::rules::recovery::{Inheritance, Owning};

use super::kind::Object;
use super::queue::{Item, Requeue};
use super::scope::BatchScope;
use super::{InKafka, Listed, Outcomes, Report, Resource, add_finalizer, external, owners, set_status};
use crate::catalog::ClusterEntry;
use crate::context::Context;

/// Requests that one batch has in flight.
const CONCURRENCY: usize = 16;

/// What a kind needs to act on a cluster whose brokers can be reached.
pub(crate) struct Batch<'a, E: Env> {
    pub(crate) context: &'a Context<E>,
    pub(crate) cluster: &'a ClusterEntry<E>,
    pub(crate) client: &'a Client<E>,
    pub(crate) inheritance: &'a Inheritance,
    /// The users that the cluster's tenants had when the batch was taken.
    pub(crate) user_counts: &'a UserCounts,
    /// A time from before the state of the cluster and the rivals of the resources were read.
    pub(crate) observed_at: jiff::Timestamp,
}

impl<E: Env> Batch<'_, E> {
    /// The resources whose deletion delay has passed, and the reports that requeue the others for its end.
    pub(crate) fn due_for_deletion<K: InKafka>(
        &self,
        mut resources: Vec<Arc<Resource<K>>>,
        delayed: fn(&Object<K>, jiff::Timestamp) -> Verdict,
    ) -> (Vec<Arc<Resource<K>>>, Vec<Report<K>>) {
        let delay = Duration::from_secs(self.context.options.topic_deletion_delay_seconds);
        let mut reports = Vec::new();
        resources.retain(|resource| {
            let due = resource.deleted_at.and_then(|time| time.checked_add(delay).ok());
            let Some(due) = due.filter(|due| !delay.is_zero() && *due > self.observed_at) else {
                return true;
            };
            let requeue = Requeue::After(due.duration_since(self.observed_at).unsigned_abs());
            reports.push(Report::with_verdict(Arc::clone(resource), delayed(&resource.object, due), requeue));
            false
        });
        (resources, reports)
    }
}

/// Runs some futures, a bounded number at a time. The results are in any order.
pub(crate) async fn concurrently<F: Future>(futures: Vec<F>) -> Vec<F::Output> {
    stream::iter(futures).buffer_unordered(CONCURRENCY).collect().await
}

/// Reconciles some resources of a cluster, which is unknown if it is `None`. Returns the newest version of each, and how
/// soon it is due again.
pub(crate) async fn act_in_kafka<E: Env, K: InKafka>(
    context: &Context<E>,
    cluster: Option<&ClusterEntry<E>>,
    listed: &Listed,
    items: Vec<Item<K>>,
) -> Outcomes<K>
where
    Object<K>: Owning,
{
    // Nothing is concluded from what cannot be read in the namespace of a cluster that may exist.
    if cluster.is_none() && !listed.knows_cluster {
        let report = |Item { resource, .. }: Item<K>| {
            let namespace = resource.object.cluster_namespace();
            let verdict = listed.is_cluster_unlisted.then(|| Verdict::unlisted("KafkaCluster", namespace));
            Report { verdict, ..Report::unchanged(resource, Requeue::Blocked) }.publish(context)
        };
        return concurrently(items.into_iter().map(report).collect()).await;
    }

    let (items, reports) = external::admit(context, cluster, items).await;
    let mut outcomes =
        concurrently(reports.into_iter().map(|report| report.publish(context)).collect()).await;
    if !items.is_empty() {
        outcomes.extend(act_on_admitted(context, cluster, listed, items).await);
    }
    outcomes
}

/// Reconciles resources whose statuses are about this cluster.
async fn act_on_admitted<E: Env, K: InKafka>(
    context: &Context<E>,
    cluster: Option<&ClusterEntry<E>>,
    listed: &Listed,
    items: Vec<Item<K>>,
) -> Outcomes<K>
where
    Object<K>: Owning,
{
    let observed_at = context.timestamp();
    for Item { resource, .. } in &items {
        if let Some(deleted_at) = resource.deleted_at {
            context.prunes.observe(resource.cluster(), deleted_at, context.env.now());
        }
    }

    let with_rivals = items.iter().flat_map(|item| item.rivals.iter().chain([&item.resource]));
    let with_rivals: Vec<&Resource<K>> = with_rivals.map(Arc::as_ref).collect();
    let observed = futures::try_join!(
        BatchScope::observe(context, cluster, listed.knows_cluster, &items),
        K::unverified(context, &with_rivals)
    );
    let (scope, unverified) = match observed {
        Ok(observed) => observed,
        Err(error) => {
            tracing::warn!(kind = K::NAME, %error, "failed to read the state of a cluster from the API server; retrying");
            return items.into_iter().map(|item| (item.resource, Requeue::Failed)).collect();
        }
    };
    let heirs =
        with_rivals.iter().filter(|it| unverified.contains_key(&it.key) || it.object.ownership().is_none());
    let keys = heirs.map(|heir| heir.object.owner_key()).collect();
    let inheritance = owners::inheritance::<E, Object<K>>(cluster, keys).await;
    let knows_owners = inheritance.is_some();
    let inheritance = &inheritance.unwrap_or_default();
    // A stopped cluster makes no progress with its restore or its bucket.
    let running = cluster.filter(|cluster| !cluster.is_stopped());
    let wait = |resource: &Resource<K>| running?.grants.recovery.wait(resource.object.spec.cluster());
    let denial = |resource: &Resource<K>| K::denial(&resource.object, &cluster?.grants);

    let mut reports = vec![];
    let mut abandoned = vec![];
    let mut releases = vec![];
    let mut deletions = vec![];
    let mut updates = vec![];
    for Item { resource, mut rivals, .. } in items {
        if let Some(verdict) = unverified.get(&resource.key) {
            reports.push(if resource.object.is_deleting {
                Report::released(resource)
            } else if inheritance.restored_ownership(&resource.object).is_some() {
                // It has outlived its cluster and the key of its seal, and starts again from what the backup says.
                let cleared = set_status(context, resource, &K::Status::default()).await;
                cleared
                    .map_or_else(|report| *report, |it| Report::unchanged(it, Requeue::After(Duration::ZERO)))
            } else {
                let verdict = wait(&resource).unwrap_or_else(|| verdict.clone());
                Report::with_verdict(resource, verdict, Requeue::Blocked)
            });
            continue;
        }

        let resource = if K::has_lost_finalizer(&resource.object) {
            add_finalizer(context, resource).await
        } else {
            Ok(resource)
        };
        let resource = match resource {
            Ok(resource) => resource,
            Err(report) => {
                reports.push(*report);
                continue;
            }
        };
        rivals.retain(|rival| !unverified.contains_key(&rival.key));

        // A denied resource blocks only those that hold nothing themselves.
        let holds = |resource: &Resource<K>| K::holds_claim_while_denied(&resource.object);
        rivals.retain(|rival| denial(rival).is_none() || holds(rival) && !holds(&resource));
        if !resource.object.is_deleting {
            rivals.retain(|rival| !inheritance.prefers(&resource.object, &rival.object));
        }

        let state = scope.state_for(&resource);
        let denial = denial(&resource).filter(|_| state != ClusterAvailability::Deleting);
        let is_denied = denial.is_some();
        let others: Vec<_> = rivals.iter().map(|rival| &rival.object).collect();
        let approach = K::approach(&resource.object, state, denial, &others);
        let needs_owners = approach == Approach::Reconcile || !resource.object.has_claimed();
        let approach = match approach {
            // The recorded owners decide what a resource without a claim may take, also in order to delete it.
            Approach::Reconcile | Approach::Delete if !knows_owners && needs_owners => {
                let message = "failed to read the recorded owners from the brokers; retrying";
                let verdict = (!resource.object.is_ready())
                    .then(|| Verdict::reconciling(Reason::ClusterNotReady, message));
                reports.push(Report { verdict, ..Report::unchanged(resource, Requeue::Failed) });
                continue;
            }
            approach @ (Approach::Reconcile | Approach::Delete) => {
                let refusal = inheritance
                    .refusal(&resource.object, others.iter().copied().filter(|it| !it.is_deleting))
                    .filter(|_| !resource.object.is_deleting);
                wait(&resource).or(refusal).map_or(approach, Approach::Report)
            }
            // Which rival comes first is known only after the restore.
            approach if !is_denied && !resource.object.is_deleting => {
                wait(&resource).map_or(approach, Approach::Report)
            }
            approach => approach,
        };
        if rivals.is_empty() && (is_denied || matches!(approach, Approach::Release(_))) {
            abandoned.push(Arc::clone(&resource));
        }

        let is_needed = |namespace: &&String| {
            cluster.is_some_and(|cluster| K::needs_namespace(&resource.object, namespace, &cluster.grants))
        };
        if matches!(approach, Approach::Reconcile | Approach::Delete)
            && let Some(namespace) = listed.unlisted.iter().find(is_needed)
        {
            reports.push(Report::with_verdict(
                resource,
                Verdict::unlisted(K::NAME, namespace),
                Requeue::Blocked,
            ));
            continue;
        }

        match approach {
            Approach::Skip => reports.push(Report::unchanged(resource, Requeue::Settled)),
            Approach::Report(verdict) => {
                reports.push(Report::with_verdict(resource, verdict, Requeue::Settled))
            }
            Approach::Reconcile => updates.push(resource),
            Approach::Delete => deletions.push(resource),
            Approach::Release(why) => {
                tracing::debug!(kind = K::NAME, %resource, why, "released without a change in Kafka");
                let was_delayed = |one: &api::Condition| one.reason == Reason::DeletionDelayed.as_str();
                if resource.object.status.conditions().iter().any(was_delayed) {
                    tracing::info!(kind = K::NAME, %resource, why, "cancelled the delayed deletion in Kafka");
                }
                releases.push(resource);
            }
        }
    }
    K::abandon(context, &abandoned);
    if let Some(cluster) = cluster.filter(|_| deletions.len() + updates.len() > 0)
        && let Some(client) = &cluster.client
    {
        let checked = match cluster.outage {
            // Requests would only delay the report of the outage.
            Some(Outage::Cluster) => {
                Err(ClientError::NotAvailable("the cluster is not available".to_owned()))
            }
            _ => check_cluster(client, cluster.cluster_id.as_deref()).await,
        };
        match checked {
            Ok(()) => {
                let user_counts = &listed.user_counts;
                let batch = Batch { context, cluster, client, inheritance, user_counts, observed_at };
                let external = cluster.grants.external.as_ref();
                assert!(
                    deletions.is_empty()
                        || external.is_none_or(|external| external.spec.allows_deletion(K::DELETES)),
                    "an external cluster admits only the deletions that it allows"
                );
                reports.extend(K::delete(&batch, deletions).await);
                reports.extend(K::reconcile(&batch, updates).await);
            }
            Err(error) => reports.extend(Report::unreachable(deletions.into_iter().chain(updates), &error)),
        }
    }
    if let Some(outage) = cluster.and_then(|cluster| cluster.outage.as_ref()) {
        for Report { resource, verdict, .. } in &mut reports {
            *verdict = K::during_outage(&resource.object, outage, verdict.as_ref()).or(verdict.take());
        }
    }
    reports.extend(K::release(context, releases).await);
    concurrently(reports.into_iter().map(|report| report.publish(context)).collect()).await
}

/// Fails if the brokers belong to another cluster, which happens when a pod's address has been reused.
pub(crate) async fn check_cluster<E: Env>(
    client: &Client<E>,
    cluster_id: Option<&str>,
) -> Result<(), ClientError> {
    let metadata = client.refresh().await?;
    match (&metadata.cluster_id, cluster_id) {
        (Some(found), Some(expected)) if found != expected => Err(ClientError::Invalid(format!(
            "the broker belongs to cluster {found}, not to the expected cluster {expected}"
        ))),
        _ => Ok(()),
    }
}
