//! Requests a recovery point before topics are deleted; see [`plan::kinds::topics::last_point`].

use std::sync::Arc;
use std::time::Duration;

use api::{KafkaTopicStatus, PointRequestStatus};
use env::Env;
use plan::kinds::topics::last_point::{self, LastPoint};

use super::Topics;
use crate::managed::{self, Batch, Requeue, concurrently, set_status};

type Resource = managed::Resource<Topics>;
type Report = managed::Report<Topics>;

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Returns the resources whose topics can be deleted now, and reports the others.
pub(super) async fn backed_up<E: Env>(
    batch: &Batch<'_, E>,
    resources: Vec<Arc<Resource>>,
    reports: &mut Vec<Report>,
) -> Vec<Arc<Resource>> {
    if resources.is_empty() || !batch.cluster.grants.recovery.has_backup {
        return resources;
    }

    let recovery = match admin::topic_restore::recovery(batch.client).await {
        Ok(recovery) => recovery,
        Err(error) => {
            reports.extend(Report::unreachable(resources, &error));
            return Vec::new();
        }
    };
    let backup = &recovery.backup;
    if recovery.is_drill || !backup.is_enabled || !backup.is_immutable || backup.is_overdue() {
        return resources;
    }

    let newest = backup.point.as_ref().map(|point| point.name.as_str());
    let mut due = Vec::new();
    let mut unrequested = Vec::new();
    for resource in resources {
        let request = resource.object.status.backup_before_deletion.as_ref();
        match request.map(|request| last_point::state(request, newest, batch.observed_at)) {
            None => unrequested.push(resource),
            Some(LastPoint::Pending) => reports.push(waiting(resource)),
            Some(LastPoint::Written) => due.push(resource),
            Some(LastPoint::TimedOut) => {
                tracing::warn!(%resource, "no recovery point was written in time; deleting the topic without it");
                due.push(resource);
            }
        }
    }
    if unrequested.is_empty() {
        return due;
    }

    // One point serves all, and is attributed to the first.
    let client = batch.client.on_behalf_of(&unrequested[0].attribution());
    match client.request_recovery_point().await {
        Ok(request) => {
            let writes = unrequested.into_iter().map(|resource| record(batch, resource, &request.after));
            for written in concurrently(writes.collect()).await {
                match written {
                    // CRDs of an earlier release drop the field, and without it the wait would never end.
                    Ok(resource) if resource.object.status.backup_before_deletion.is_none() => {
                        due.push(resource)
                    }
                    Ok(resource) => reports.push(waiting(resource)),
                    Err(report) => reports.push(*report),
                }
            }
        }
        Err(error) => {
            tracing::warn!(first = %unrequested[0], %error, "failed to request a recovery point; deleting topics without it");
            due.extend(unrequested);
        }
    }
    due
}

/// Stores the request in the status.
async fn record<E: Env>(
    batch: &Batch<'_, E>,
    resource: Arc<Resource>,
    after: &str,
) -> Result<Arc<Resource>, Box<Report>> {
    let request = PointRequestStatus {
        request_time: batch.context.now(),
        after: Some(after.to_owned()),
        ..PointRequestStatus::default()
    };
    let status = KafkaTopicStatus {
        backup_before_deletion: Some(Box::new(request)),
        ..resource.object.status.clone()
    };
    set_status(batch.context, resource, &status).await
}

fn waiting(resource: Arc<Resource>) -> Report {
    Report::with_verdict(resource, last_point::waiting(), Requeue::After(POLL_INTERVAL))
}
