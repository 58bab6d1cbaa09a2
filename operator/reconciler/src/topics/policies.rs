//! Orders the changes of topics after those of their cluster's policies.
//!
//! One commit can change both, and the two controllers run concurrently. A batch therefore reads the `KafkaCluster` again
//! before it writes to Kafka, and waits unless the brokers have the policies of that version.

use std::sync::Arc;

use api::TopicPolicy;
use env::Env;
use plan::Reason;
use plan::objects::verdict::Verdict;
use plan::rules::policies::{self, ClusterPolicies};
use serde::Deserialize;

use super::Topics;
use crate::catalog::Key;
use crate::context::Context;
use crate::managed::{self, Batch, InKafka, Item, Outcomes, Requeue, concurrently};
use crate::resources::{RawResource, kafka_clusters};

type Resource = managed::Resource<Topics>;
type Report = managed::Report<Topics>;

/// Why no topic of the cluster may be created, changed or deleted now, if none may.
pub(super) async fn wait<E: Env>(batch: &Batch<'_, E>, cluster: &Key) -> Option<Verdict> {
    let known = &batch.cluster.grants.policies;
    if known.is_pending {
        return Some(policies::pending(&cluster.name));
    }
    check_current(batch.context, cluster, known).await.err()
}

/// The report of a resource that has to [`wait`].
pub(super) fn waiting(resource: Arc<Resource>, verdict: &Verdict) -> Report {
    Report::with_verdict(resource, verdict.clone(), Requeue::InProgress)
}

/// Takes out and releases the deleted resources whose topics a policy keeps. As with `Retain`, that needs no broker.
pub(super) async fn release_retained<E: Env>(
    context: &Context<E>,
    known: &ClusterPolicies,
    items: &mut Vec<Item<Topics>>,
) -> Outcomes<Topics> {
    let refusal = |item: &Item<Topics>| item.resource.object.deletion_refusal(&known.rules);
    let Some(first) = items.iter().find(|item| refusal(item).is_some()) else { return Vec::new() };
    if check_current(context, &first.resource.cluster(), known).await.is_err() {
        return Vec::new();
    }

    let mut releases = Vec::new();
    items.retain(|item| {
        let Some(refusal) = refusal(item) else { return true };
        if item.rivals.is_empty() {
            Topics::abandon(context, std::slice::from_ref(&item.resource));
        }
        releases.push(retained(Arc::clone(&item.resource), &refusal).publish(context));
        false
    });
    concurrently(releases).await
}

/// The report of a deleted resource whose topic stays.
pub(super) fn retained(resource: Arc<Resource>, refusal: &str) -> Report {
    tracing::info!(%resource, refusal, "kept the topic of a deleted KafkaTopic");
    Report { event: Some(policies::retained(refusal)), ..Report::released(resource) }
}

/// Fails unless the stored `KafkaCluster` declares the `known` policies.
async fn check_current<E: Env>(
    context: &Context<E>,
    cluster: &Key,
    known: &ClusterPolicies,
) -> Result<(), Verdict> {
    let clusters = context.namespaced::<RawResource>(&cluster.namespace, &kafka_clusters());
    let stored = clusters.get(&cluster.name).await.map_err(|error| {
        let message = format!("failed to read KafkaCluster '{}'; retrying: {error}", cluster.name);
        Verdict::reconciling(Reason::ClusterNotReady, message)
    })?;

    let declared = Option::<Vec<TopicPolicy>>::deserialize(&stored.spec["topicPolicies"]);
    let is_current = declared.is_ok_and(|declared| declared.unwrap_or_default() == known.declared);
    if is_current { Ok(()) } else { Err(policies::pending(&cluster.name)) }
}
