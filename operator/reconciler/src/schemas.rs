//! `KafkaSchema`, as a kind of the shared controller.

mod batch;
mod connect;

use std::sync::Arc;

use api::{KafkaSchemaSpec, KafkaSchemaStatus};
use env::Env;
use plan::kinds::schemas::{CheckedVersion, ManagedSchema, references_first};
use plan::objects::outage::Outage;
use plan::objects::verdict::{Approach, Verdict};
use plan::rules::grants::Grants;
use plan::rules::managed::ClusterAvailability;

use crate::catalog::ClusterEntry;
use crate::context::Context;
use crate::managed::{self, Batch, InKafka, Item, Kind, Listed, Outcomes, Report, Resource};
use crate::metrics::Metrics;

/// The kind `KafkaSchema`.
#[derive(Clone, Debug)]
pub(crate) struct Schemas;

impl Kind for Schemas {
    type Spec = KafkaSchemaSpec;
    type Status = KafkaSchemaStatus;
    type Observed = CheckedVersion;

    const NAME: &str = "KafkaSchema";
    const PLURAL: &str = "kafkaschemas";
    const FINALIZER: &str = plan::kinds::schemas::FINALIZER;
    const REQUEST_ANNOTATION: Option<&str> = Some(plan::rules::recovery::ADOPT);

    fn claim(schema: &ManagedSchema) -> String {
        schema.subject().to_owned()
    }

    fn status(
        schema: &ManagedSchema,
        verdict: &Verdict,
        version: Option<&CheckedVersion>,
        now: &str,
    ) -> KafkaSchemaStatus {
        match version {
            Some(version) => schema.checked_status(verdict, version, now),
            None => schema.status(verdict, None, now),
        }
    }

    fn count(metrics: &Metrics, state: &'static str, count: i64) {
        metrics.schemas(state, count);
    }

    fn is_affected<E: Env>(before: &ClusterEntry<E>, after: &ClusterEntry<E>) -> bool {
        before.users.registry != after.users.registry || before.outage != after.outage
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

impl InKafka for Schemas {
    const SURVIVES_BULK_DELETION: bool = true;
    const DELETES: api::Deletable = api::Deletable::Schemas;

    async fn moved_statuses<E: Env>(
        batch: &Batch<'_, E>,
        resources: &[Arc<Resource<Self>>],
    ) -> Vec<Result<KafkaSchemaStatus, Verdict>> {
        batch::moved_statuses(batch, resources).await
    }

    fn denial(schema: &ManagedSchema, grants: &Grants) -> Option<Verdict> {
        schema.denial(grants)
    }

    fn approach(
        schema: &ManagedSchema,
        cluster: ClusterAvailability,
        denial: Option<Verdict>,
        rivals: &[&ManagedSchema],
    ) -> Approach {
        schema.approach(cluster, denial, rivals)
    }

    fn needs_namespace(schema: &ManagedSchema, namespace: &str, grants: &Grants) -> bool {
        schema.needs_namespace(namespace, grants)
    }

    fn during_outage(schema: &ManagedSchema, outage: &Outage, verdict: Option<&Verdict>) -> Option<Verdict> {
        schema.during_outage(outage, verdict)
    }

    async fn delete<E: Env>(batch: &Batch<'_, E>, resources: Vec<Arc<Resource<Self>>>) -> Vec<Report<Self>> {
        let (due, mut reports) = batch.due_for_deletion(resources, ManagedSchema::deletion_delayed);
        let mut due = references_first(due, |resource| &resource.object);
        due.reverse();
        reports.extend(batch::run(batch, due).await);
        reports
    }

    async fn reconcile<E: Env>(
        batch: &Batch<'_, E>,
        resources: Vec<Arc<Resource<Self>>>,
    ) -> Vec<Report<Self>> {
        batch::run(batch, references_first(resources, |resource| &resource.object)).await
    }
}
