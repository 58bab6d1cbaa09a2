//! Updates or deletes the subjects of one batch, one after the other.

use std::sync::Arc;
use std::time::Duration;

use api::KafkaSchemaStatus;
use env::Env;
use plan::Health;
use plan::kinds::schemas::SchemaError;
use plan::objects::verdict::Verdict;
use registrar::Registrar;

use super::{Schemas, connect};
use crate::managed::{self, Batch, Requeue, add_finalizer, set_status};

type Resource = managed::Resource<Schemas>;
type Report = managed::Report<Schemas>;

/// Returns one report for each resource. Those that a slow registry leaves no time for are first in the next batch.
pub(super) async fn run<E: Env>(batch: &Batch<'_, E>, resources: Vec<Arc<Resource>>) -> Vec<Report> {
    let Some(first) = resources.first() else { return Vec::new() };
    let env = &batch.context.env;
    let mut registrar = connect::registrar(batch, &first.cluster()).await;
    let deadline = env.now() + Duration::from_secs(batch.context.options.reconcile_timeout_seconds) / 6;
    let mut reports = Vec::new();
    for mut resource in resources {
        if let Ok(registrar) = &mut registrar {
            registrar.attribute_to("ottla-operator", &resource.attribution());
        }

        let outcome = match &registrar {
            Err(failure) => Err(failure.clone()),
            Ok(_) if env.now() > deadline => {
                Ok(Report::unchanged(Arc::clone(&resource), Requeue::After(Duration::ZERO)))
            }
            Ok(registrar) if resource.object.is_deleting => delete(registrar, &resource).await,
            Ok(registrar) => update(batch, registrar, &mut resource).await,
        };
        if let Some(failure) = outcome.as_ref().err().filter(|failure| failure.affects_all()) {
            registrar = Err(failure.clone());
        }
        reports.push(outcome.unwrap_or_else(|failure| failed(resource, &failure)));
    }
    reports
}

/// See [`managed::InKafka::moved_statuses`].
pub(super) async fn moved_statuses<E: Env>(
    batch: &Batch<'_, E>,
    resources: &[Arc<Resource>],
) -> Vec<Result<KafkaSchemaStatus, Verdict>> {
    let Some(first) = resources.first() else { return Vec::new() };
    let mut registrar = connect::registrar(batch, &first.cluster()).await;

    let mut statuses = Vec::new();
    for resource in resources {
        let live = match &registrar {
            Ok(registrar) => registrar.describe(&resource.object).await,
            Err(failure) => Err(failure.clone()),
        };
        if let Some(failure) = live.as_ref().err().filter(|failure| failure.affects_all()) {
            registrar = Err(failure.clone());
        }
        statuses.push(resource.object.move_obstacle(live).map_or(Ok(KafkaSchemaStatus::default()), Err));
    }
    statuses
}

async fn delete(registrar: &Registrar, resource: &Arc<Resource>) -> Result<Report, SchemaError> {
    registrar.delete_subject(&resource.object).await?;
    tracing::info!(%resource, subject = resource.object.subject(), "soft-deleted the subject of a KafkaSchema");
    Ok(Report::released(Arc::clone(resource)))
}

/// After a failure, `resource` is its newest version.
async fn update<E: Env>(
    batch: &Batch<'_, E>,
    registrar: &Registrar,
    resource: &mut Arc<Resource>,
) -> Result<Report, SchemaError> {
    if let Some(denial) = resource.object.reference_denial(&batch.cluster.grants) {
        return Ok(Report::with_verdict(Arc::clone(resource), denial, Requeue::Settled));
    }

    if let Some(external) = &batch.cluster.grants.external
        && (external.is_observed() || resource.object.status.id.is_none())
    {
        let live = registrar.describe(&resource.object).await?;
        let has_versions = registrar.has_versions(resource.object.subject()).await?;
        if let Some(verdict) = resource.object.verdict_without_write(external, &live, has_versions) {
            return Ok(Report::with_verdict(Arc::clone(resource), verdict, Requeue::Settled));
        }
    }

    let status = resource.object.status_before_update();
    if status.owns_compatibility {
        match set_status(batch.context, Arc::clone(resource), &status).await {
            Ok(written) => *resource = written,
            Err(report) => return Ok(*report),
        }
    }

    let registered = registrar.update(&resource.object).await?;
    if resource.object.deletes_subject() {
        match add_finalizer(batch.context, Arc::clone(resource)).await {
            Ok(written) => *resource = written,
            Err(report) => return Ok(*report),
        }
    }

    let schema = &resource.object;
    let version = schema.check_version(registered, batch.cluster.cluster_id.as_deref());
    let verdict = schema.verdict(&version);
    Ok(Report {
        observed: Some(version),
        event: schema.registered_event(&registered),
        is_released: !schema.deletes_subject(),
        ..Report::with_verdict(Arc::clone(resource), verdict, Requeue::Settled)
    })
}

fn failed(resource: Arc<Resource>, failure: &SchemaError) -> Report {
    let schema = &resource.object;
    if let Some(event) = schema.abandoned_deletion(failure).filter(|_| schema.is_deleting) {
        return Report { event: Some(event), ..Report::released(resource) };
    }

    let verdict = schema.failed(failure);
    // No watch reports a change in the registry, which can also end a stall.
    let requeue = match failure {
        SchemaError::Unreachable(_) | SchemaError::Transient(_) => Requeue::Failed,
        _ if verdict.health == Health::Stalled => Requeue::Blocked,
        _ => Requeue::InProgress,
    };
    Report::with_verdict(resource, verdict, requeue)
}
