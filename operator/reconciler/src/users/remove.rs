//! Removes the credentials, ACLs and quotas of users that are deleted, or that their cluster no longer allows.

use std::sync::Arc;

use api::{KafkaUserStatus, UserPart};
use client::ClientError;
use env::Env;
use plan::Reason;
use plan::kinds::users::ManagedUser;
use plan::objects::security_names::clients_ca;
use plan::objects::verdict::ResourceEvent;
use plan::rules::recovery::owner_entry;

use super::seal::Sealer;
use super::{Report, Resource, departure, kafka_failed, reclaim, refused, saved};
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
    let deletion = accounts::delete(&client, &principal, &user.status.managed).await;

    // The access has ended. What cannot be undone waits until it is known whether the cluster is pruned too.
    let prune = batch.context.prunes.remaining(&resource.cluster(), batch.context.env.now());
    if let (Ok(remaining), Some(prune)) = (&deletion, prune)
        && user.may_leave_with_cluster()
    {
        let record =
            KafkaUserStatus { managed: remaining.clone(), secret_version: None, ..user.status.clone() };
        let report =
            Report::with_verdict(Arc::clone(&resource), user.awaits_end_of_prune(), Requeue::After(prune));
        return Report { observed: Some(record), ..report };
    }

    let (remaining, mut report) = match deletion {
        Ok(remaining) => {
            let report = match forget_owner(batch, user, &remaining).await {
                Ok(()) => deleted(batch, Arc::clone(&resource), remaining.is_empty()),
                Err(error) => kafka_failed(batch, Arc::clone(&resource), &error),
            };
            (remaining, report)
        }
        Err(error) => (user.status.managed.clone(), kafka_failed(batch, Arc::clone(&resource), &error)),
    };
    report.observed = Some(user.revoked(remaining, batch.context.timestamp()));
    saved::withdraw(batch, &mut report).await;
    report
}

/// Reduces the entry of a deleted principal's owner to the `remaining` parts. Otherwise a later resource would take over a
/// user that an administrator creates under that name.
async fn forget_owner<E: Env>(
    batch: &Batch<'_, E>,
    user: &ManagedUser,
    remaining: &[UserPart],
) -> Result<(), ClientError> {
    let status =
        KafkaUserStatus { managed: remaining.to_vec(), certificates: Vec::new(), ..user.status.clone() };
    let reduced = ManagedUser { status, ..user.clone() };
    let Some((key, entry)) = owner_entry(&batch.cluster.grants.recovery, &reduced) else { return Ok(()) };

    match batch.client.alter_resource_owners(&[(key, entry.filter(|_| !remaining.is_empty()))]).await {
        // Brokers that store no owners have no entry.
        Err(error) if error.is_refusal() => Ok(()),
        outcome => outcome,
    }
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

/// Releases users without a request to Kafka. Their certificates are refused as long as the clients CA exists, because
/// a cluster that is created again can use it.
pub(super) async fn release<E: Env>(context: &Context<E>, resources: Vec<Arc<Resource>>) -> Vec<Report> {
    if let Err(error) = departure::keep_credentials(context, &resources).await {
        tracing::warn!(%error, "failed to keep the credentials of users that leave with their cluster; retrying");
        return resources.into_iter().map(|resource| Report::unchanged(resource, Requeue::Failed)).collect();
    }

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
