//! `KafkaTopic`, as a kind of the shared controller.

mod batch;
mod copies;
mod external;
mod external_policies;
mod inherited;
mod kafka;
mod owners;
mod policies;
mod previous;
mod protection;
mod restore;
mod retention_holds;

use std::collections::BTreeMap;
use std::sync::Arc;

use api::{KafkaTopicSpec, KafkaTopicStatus};
use env::Env;
use plan::kinds::topics::{LiveTopic, ManagedTopic};
use plan::objects::outage::Outage;
use plan::objects::verdict::{Approach, Verdict};
use plan::rules::grants::Grants;
use plan::rules::managed::ClusterAvailability;
use plan::rules::recovery::Ownership;

use crate::catalog::ClusterEntry;
use crate::context::Context;
use crate::managed::{self, Batch, InKafka, Item, Kind, Listed, Outcomes, Report, Resource};
use crate::metrics::Metrics;

/// The kind `KafkaTopic`.
#[derive(Clone, Debug)]
pub(crate) struct Topics;

impl Kind for Topics {
    type Spec = KafkaTopicSpec;
    type Status = KafkaTopicStatus;
    type Observed = LiveTopic;

    const NAME: &str = "KafkaTopic";
    const PLURAL: &str = "kafkatopics";
    const FINALIZER: &str = plan::kinds::topics::FINALIZER;
    const COUNTS_UNMANAGED: bool = true;

    /// Kafka rejects two names that differ only in `.` and `_`.
    fn claim(topic: &ManagedTopic) -> String {
        topic.topic_name().replace('.', "_")
    }

    fn status(
        topic: &ManagedTopic,
        verdict: &Verdict,
        live: Option<&LiveTopic>,
        now: &str,
    ) -> KafkaTopicStatus {
        topic.status(verdict, live, now)
    }

    fn count(metrics: &Metrics, state: &'static str, count: i64) {
        metrics.topics(state, count);
    }

    fn is_affected<E: Env>(before: &ClusterEntry<E>, after: &ClusterEntry<E>) -> bool {
        before.outage != after.outage
    }

    async fn act<E: Env>(
        context: &Context<E>,
        cluster: Option<&ClusterEntry<E>>,
        listed: &Listed,
        mut items: Vec<Item<Self>>,
    ) -> Outcomes<Self> {
        let mut outcomes = Vec::new();
        if let Some(cluster) = cluster.filter(|cluster| cluster.grants.external.is_none()) {
            outcomes = policies::release_retained(context, &cluster.grants.policies, &mut items).await;
        }
        outcomes.extend(managed::act_in_kafka(context, cluster, listed, items).await);
        outcomes
    }

    async fn count_unmanaged<E: Env>(
        client: &client::Client<E>,
        grants: &Grants,
        resources: &[Arc<Resource<Self>>],
    ) -> Result<api::UnmanagedStatus, client::ClientError> {
        let metadata = client.all_topics().await?;
        let marked = match client.describe_mirror_topics().await {
            Err(client::ClientError::Unsupported { .. }) => Vec::new(),
            marked => marked?,
        };
        let copies = marked.iter().filter(|topic| !topic.mark.link.is_empty());
        let copies = std::collections::BTreeSet::from_iter(copies.map(|topic| &topic.name));
        let existing = metadata.topics.keys().filter(|name| !copies.contains(name)).map(String::as_str);
        let declared = resources.iter().map(|resource| &resource.object);

        let mut unmanaged = plan::kinds::unmanaged::topics(existing, declared.clone());
        if grants.external.is_none() {
            unmanaged.retained_topics = Some(owners::retained(client, &metadata, declared).await?);
        }
        Ok(unmanaged)
    }

    async fn record_owners<E: Env>(
        context: &Context<E>,
        all: &managed::AllResources<E, Self>,
    ) -> anyhow::Result<()> {
        managed::record_owners(context, all).await
    }
}

impl InKafka for Topics {
    const SURVIVES_BULK_DELETION: bool = true;
    const DELETES: api::Deletable = api::Deletable::Topics;

    async fn unclaimed_owner_changes<E: Env>(
        context: &Context<E>,
        client: &client::Client<E>,
        unclaimed: BTreeMap<String, Ownership>,
    ) -> Result<Vec<(String, Option<String>)>, client::ClientError> {
        owners::forget_deleted(context, client, unclaimed).await
    }

    fn needs_ottla(topic: &ManagedTopic) -> Option<Verdict> {
        topic.needs_ottla()
    }

    async fn moved_statuses<E: Env>(
        batch: &Batch<'_, E>,
        resources: &[Arc<Resource<Self>>],
    ) -> Vec<Result<KafkaTopicStatus, Verdict>> {
        external::moved_statuses(batch, resources).await
    }

    fn denial(topic: &ManagedTopic, grants: &Grants) -> Option<Verdict> {
        topic.denial(grants)
    }

    fn approach(
        topic: &ManagedTopic,
        cluster: ClusterAvailability,
        denial: Option<Verdict>,
        rivals: &[&ManagedTopic],
    ) -> Approach {
        topic.approach(cluster, denial, rivals.iter().copied())
    }

    fn needs_namespace(topic: &ManagedTopic, namespace: &str, grants: &Grants) -> bool {
        topic.needs_namespace(namespace, grants)
    }

    fn during_outage(topic: &ManagedTopic, outage: &Outage, verdict: Option<&Verdict>) -> Option<Verdict> {
        topic.during_outage(outage, verdict)
    }

    /// Cancels the pending changes of their replication factors.
    fn abandon<E: Env>(context: &Context<E>, resources: &[Arc<Resource<Self>>]) {
        batch::resize(context, resources, &[]);
    }

    async fn delete<E: Env>(batch: &Batch<'_, E>, resources: Vec<Arc<Resource<Self>>>) -> Vec<Report<Self>> {
        let (restoring, resources) =
            resources.into_iter().partition(|resource| resource.object.is_restoring());
        let mut reports = Vec::new();
        restore::abandon(batch, restoring, &mut reports).await;

        let resources = protection::deletable(batch, resources, &mut reports).await;
        let (resources, delayed) = batch.due_for_deletion(resources, ManagedTopic::deletion_delayed);
        reports.extend(delayed);

        if batch.cluster.grants.external.is_some() {
            reports.extend(external::delete(batch, resources).await);
            return reports;
        }

        if let Some(first) = resources.first()
            && let Some(verdict) = policies::wait(batch, &first.cluster()).await
        {
            reports.extend(resources.into_iter().map(|resource| policies::waiting(resource, &verdict)));
            return reports;
        }

        batch::delete(batch.context, batch.client, resources, &mut reports).await;
        reports
    }

    async fn reconcile<E: Env>(
        batch: &Batch<'_, E>,
        resources: Vec<Arc<Resource<Self>>>,
    ) -> Vec<Report<Self>> {
        if resources.is_empty() {
            return Vec::new();
        }
        let recorded = match inherited::read(batch).await {
            Ok(recorded) => recorded,
            Err(error) => return Report::unreachable(resources, &error),
        };

        let mut reports = Vec::new();
        batch::reconcile(batch, resources, &recorded, &mut reports).await;
        inherited::record(batch, &recorded, &mut reports).await;
        owners::record(batch, &reports).await;
        reports
    }
}
