//! `KafkaGroup`, as a kind of the shared controller.

use std::sync::Arc;

use admin::group_configs;
use api::{KafkaGroupSpec, KafkaGroupStatus};
use client::{ClientError, ConfigResource};
use env::Env;
use plan::kinds::groups::{Applied, ManagedGroup};
use plan::objects::verdict::{Approach, Verdict};
use plan::rules::grants::Grants;
use plan::rules::managed::ClusterAvailability;
use plan::{Health, Reason};

use crate::catalog::ClusterEntry;
use crate::context::Context;
use crate::managed::{self, Batch, InKafka, Item, Kind, Listed, Outcomes, Requeue};
use crate::metrics::Metrics;

type Resource = managed::Resource<Groups>;
type Report = managed::Report<Groups>;

/// The kind `KafkaGroup`.
#[derive(Clone, Debug)]
pub(crate) struct Groups;

impl Kind for Groups {
    type Spec = KafkaGroupSpec;
    type Status = KafkaGroupStatus;
    type Observed = Applied;

    const NAME: &str = "KafkaGroup";
    const PLURAL: &str = "kafkagroups";
    /// No resource gets it, because a deletion changes nothing in Kafka.
    const FINALIZER: &str = "ottla.dev/group";
    const REQUEST_ANNOTATION: Option<&str> = Some(plan::rules::recovery::ADOPT);

    fn claim(group: &ManagedGroup) -> String {
        group.group_id().to_owned()
    }

    fn status(
        group: &ManagedGroup,
        verdict: &Verdict,
        applied: Option<&Applied>,
        now: &str,
    ) -> KafkaGroupStatus {
        group.status(verdict, applied, now)
    }

    fn count(metrics: &Metrics, state: &'static str, count: i64) {
        metrics.groups(state, count);
    }

    async fn act<E: Env>(
        context: &Context<E>,
        cluster: Option<&ClusterEntry<E>>,
        listed: &Listed,
        items: Vec<Item<Self>>,
    ) -> Outcomes<Self> {
        managed::act_in_kafka(context, cluster, listed, items).await
    }

    async fn record_owners<E: Env>(
        context: &Context<E>,
        all: &managed::AllResources<E, Self>,
    ) -> anyhow::Result<()> {
        managed::record_owners(context, all).await
    }
}

impl InKafka for Groups {
    const SURVIVES_BULK_DELETION: bool = true;
    const DELETES: api::Deletable = api::Deletable::Configs;

    fn denial(group: &ManagedGroup, grants: &Grants) -> Option<Verdict> {
        group.denial(grants)
    }

    fn approach(
        group: &ManagedGroup,
        cluster: ClusterAvailability,
        denial: Option<Verdict>,
        rivals: &[&ManagedGroup],
    ) -> Approach {
        group.approach(cluster, denial, rivals)
    }

    fn needs_namespace(group: &ManagedGroup, namespace: &str, grants: &Grants) -> bool {
        group.needs_namespace(namespace, grants)
    }

    async fn delete<E: Env>(_: &Batch<'_, E>, resources: Vec<Arc<Resource>>) -> Vec<Report> {
        assert!(resources.is_empty(), "a KafkaGroup deletes nothing in Kafka");
        Vec::new()
    }

    async fn reconcile<E: Env>(batch: &Batch<'_, E>, resources: Vec<Arc<Resource>>) -> Vec<Report> {
        let reconcile = |resource: Arc<Resource>| async move {
            update(batch, &resource).await.unwrap_or_else(|error| failed(resource, &error))
        };
        managed::concurrently(resources.into_iter().map(reconcile).collect()).await
    }
}

async fn update<E: Env>(batch: &Batch<'_, E>, resource: &Arc<Resource>) -> Result<Report, ClientError> {
    let group = &resource.object;
    let report = |verdict, requeue| Report::with_verdict(Arc::clone(resource), verdict, requeue);
    if let Some(refusal) = group.config_refusal(&batch.cluster.grants) {
        return Ok(report(refusal, Requeue::Settled));
    }

    let live = group_configs::read(batch.client, group.group_id()).await?;
    let mut changes = group.changes(&live);

    let mut kept_configs = None;
    if let Some(external) = &batch.cluster.grants.external {
        let is_used =
            group.needs_adoption_if_used(external) && batch.client.group_exists(group.group_id()).await?;
        match group.limit_changes(external, &live, is_used, &mut changes) {
            Ok(verdict) => kept_configs = verdict,
            Err(verdict) => return Ok(report(verdict, Requeue::Settled)),
        }
    }
    if let Some(refusal) = group.adoption_refusal(&changes, batch.inheritance) {
        return Ok(report(refusal, Requeue::Blocked));
    }
    let queue = match group.dead_letter_topic() {
        Some(topic) => Some(group_configs::read_queue(batch.client, topic).await?),
        None => None,
    };

    let client = batch.client.on_behalf_of(&resource.attribution());
    client.set_configs(ConfigResource::group(group.group_id()), &changes).await?;

    let verdict = group.verdict(queue.as_ref());
    let verdict = kept_configs.filter(|_| verdict.health == Health::Ready).unwrap_or(verdict);
    // No watch reports a new topic or feature level.
    let requeue = match verdict.health {
        Health::Ready => Requeue::Settled,
        Health::Stalled => Requeue::Blocked,
        _ => Requeue::InProgress,
    };
    Ok(Report { observed: Some(Applied), event: group.changed_event(&changes), ..report(verdict, requeue) })
}

fn failed(resource: Arc<Resource>, error: &ClientError) -> Report {
    if let Some(cluster) = &resource.object.status.external_cluster {
        let subject = "the configs of a group, which need Kafka 4.0";
        let needs = "Describe, DescribeConfigs and AlterConfigs on the group";
        if let Some(verdict) = crate::external::refusal(&cluster.name, subject, needs, error) {
            return Report::with_verdict(resource, verdict, Requeue::Blocked);
        }
    }

    if error.code().is_some_and(|code| !code.is_retriable()) {
        let verdict = Verdict::stalled(Reason::KafkaRefuses, format!("spec.config: {error}"));
        return Report::with_verdict(resource, verdict, Requeue::Refused);
    }

    let verdict =
        Verdict::reconciling(Reason::KafkaFails, format!("failed to apply the configs; retrying: {error}"));
    // The brokers may only be restarting.
    let verdict = (!resource.object.is_ready()).then_some(verdict);
    Report { verdict, ..Report::unchanged(resource, Requeue::Failed) }
}
