//! Removes the credentials, ACLs and quotas of users that are deleted, or that their cluster no longer allows.

use std::sync::Arc;

use api::KafkaUserStatus;
use env::Env;
use plan::Reason;
use plan::objects::security_names::clients_ca;
use plan::objects::verdict::ResourceEvent;

use super::seal::Sealer;
use super::{Report, Resource, kafka_failed, reclaim, refused, saved};
use crate::apply::objects;
use crate::context::Context;
use crate::managed::{Batch, Requeue, concurrently, visible};
use crate::resources::for_kind;

/// Deletes what the users own in Kafka, and revokes their certificates.
pub(super) async fn delete<E: Env>(batch: &Batch<'_, E>, mut resources: Vec<Arc<Resource>>) -> Vec<Report> {
    let (sealer, mut reports) = Sealer::new(batch.context, &mut resources).await;
    let (owners, unclaimed) = reclaim::owners(batch, &sealer, resources).await;
    let deletions = owners.into_iter().map(|resource| delete_one(batch, resource));
    reports.extend(concurrently(deletions.collect()).await);
    saved::revoke(batch, &mut reports).await;
    sealer.invalidate(batch.context, &mut reports).await;
    for report in reports.iter_mut().filter(|report| report.is_released) {
        report.observed = Some(KafkaUserStatus::default());
    }
    sealer.seal_reports(&mut reports);
    reports.extend(unclaimed);
    reports
}

async fn delete_one<E: Env>(batch: &Batch<'_, E>, resource: Arc<Resource>) -> Report {
    let user = &resource.object;
    let principal = user.principal();
    let client = batch.client.on_behalf_of(&resource.attribution());
    let (remaining, mut report) = match accounts::delete(&client, &principal, &user.status.managed).await {
        Ok(remaining) => {
            let report = deleted(batch, Arc::clone(&resource), remaining.is_empty());
            (remaining, report)
        }
        Err(error) => (user.status.managed.clone(), kafka_failed(batch, Arc::clone(&resource), &error)),
    };
    report.observed = Some(user.revoked(remaining, batch.context.timestamp()));
    saved::withdraw(batch, &mut report).await;
    report
}

/// The report of a user of which nothing is left in Kafka, or only ACLs that no authorizer reads.
fn deleted<E: Env>(batch: &Batch<'_, E>, resource: Arc<Resource>, is_complete: bool) -> Report {
    let user = &resource.object;
    let principal = user.principal();
    let denial = user.denial(&batch.cluster.grants).filter(|_| !user.is_deleting);
    if is_complete {
        tracing::info!(%resource, principal = user.principal_name(), "deleted a user's credentials, ACLs and quotas");
        let note = format!("deleted the credentials, ACLs and quotas that this resource had for {principal}");
        let event =
            denial.is_some().then_some(ResourceEvent { is_warning: true, reason: Reason::Revoked, note });
        return Report { verdict: denial, event, ..Report::released(resource) };
    }

    if let Some(denial) = denial {
        return Report::with_verdict(resource, denial, Requeue::Blocked);
    }
    if batch.cluster.users.has_authorization {
        let verdict = user.without_authorizer(&batch.cluster.users);
        return Report::with_verdict(resource, verdict, Requeue::InProgress);
    }

    let note = format!(
        "the ACLs of {principal} cannot be deleted while authorization is off: delete them with 'ottla acls' if you \
         turn it on again"
    );
    Report {
        event: Some(ResourceEvent { is_warning: true, reason: Reason::AclsKept, note }),
        ..Report::released(resource)
    }
}

/// Releases users without a request to Kafka. Their certificates are revoked as long as the clients CA exists, because
/// a cluster that is created again can use it.
pub(super) async fn release<E: Env>(context: &Context<E>, resources: Vec<Arc<Resource>>) -> Vec<Report> {
    let mut reports: Vec<Report> = resources.into_iter().map(Report::released).collect();
    let has_certificates = |report: &&Report| !report.resource.object.status.certificates.is_empty();
    let Some(cluster) = reports.iter().find(has_certificates).map(|report| report.resource.cluster()) else {
        return reports;
    };

    let secrets = objects(context, &cluster.namespace, &for_kind(plan::Kind::Secret));
    if let Ok(None) = visible(secrets.get_metadata_opt(&clients_ca(&cluster.name)).await) {
        return reports;
    }
    for report in &mut reports {
        report.observed = Some(report.resource.object.revoked(Vec::new(), context.timestamp()));
    }

    refused::revoke(context, &mut reports).await;
    // A retry starts from the same status.
    reports.iter_mut().for_each(|report| report.observed = None);
    reports
}
