//! Removes the credentials, ACLs and quotas of users that are deleted, or that their cluster no longer allows.

use std::sync::Arc;

use api::KafkaUserStatus;
use client::{Client, ClientError};
use env::Env;
use plan::Reason;
use plan::kinds::users::claims::ClaimChange;
use plan::objects::security_names::{clients_ca, created_users};
use plan::objects::verdict::ResourceEvent;

use super::seal::Sealer;
use super::{Report, Resource, config_map, departure, kafka_failed, reclaim, refused, saved, withdrawals};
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
    let Batch { context, cluster, .. } = *batch;
    let user = &resource.object;
    let client = batch.client.on_behalf_of(&resource.attribution());
    let prune = context.prunes.remaining(&resource.cluster(), context.env.now());
    let prune = prune.filter(|_| user.may_leave_with_cluster());
    let await_prune = |prune| {
        Report::with_verdict(Arc::clone(&resource), user.awaits_end_of_prune(), Requeue::After(prune))
    };

    if user.is_retained() && user.is_deleting && user.denial(&cluster.grants).is_none() {
        return match prune {
            Some(prune) => await_prune(prune),
            None => retain(batch, &client, Arc::clone(&resource)).await,
        };
    }
    let deletion = accounts::delete(&client, &user.principal(), &user.status.managed).await;

    // The access has ended. What cannot be undone waits until it is known whether the cluster is pruned too.
    if let (Ok(remaining), Some(prune)) = (&deletion, prune) {
        let record =
            KafkaUserStatus { managed: remaining.clone(), secret_version: None, ..user.status.clone() };
        return Report { observed: Some(record), ..await_prune(prune) };
    }

    let remaining = deletion.as_ref().unwrap_or(&user.status.managed);
    let status = user.revoked(remaining.clone(), context.timestamp());
    let removal = user.removal(&cluster.grants.recovery, &status, context.timestamp());
    let mut report = match deletion.and(record(&client, removal).await) {
        Ok(()) => deleted(batch, Arc::clone(&resource), status.managed.is_empty()),
        Err(error) => kafka_failed(batch, Arc::clone(&resource), &error),
    };
    report.observed = Some(status);
    saved::withdraw(batch, &mut report).await;
    forget_created(batch, &report).await;
    report
}

/// Releases a user from Git. Its Secret is deleted, so its credentials leave the backup too.
async fn retain<E: Env>(batch: &Batch<'_, E>, client: &Client<E>, resource: Arc<Resource>) -> Report {
    if let Err(error) = record(client, resource.object.release(&batch.cluster.grants.recovery)).await {
        return kafka_failed(batch, resource, &error);
    }

    tracing::info!(%resource, principal = resource.object.principal_name(), "released a user, which keeps its access");
    let mut report = Report::released(resource);
    saved::withdraw(batch, &mut report).await;
    forget_created(batch, &report).await;
    report
}

async fn record<E: Env>(client: &Client<E>, change: Option<ClaimChange>) -> Result<(), ClientError> {
    let Some(change) = change else { return Ok(()) };
    accounts::record(client, &change).await.map(drop)
}

/// Removes a released user of an external cluster from the record of created ones.
async fn forget_created<E: Env>(batch: &Batch<'_, E>, report: &Report) {
    if batch.cluster.grants.external.is_none() || !report.is_released {
        return;
    }

    let resource = &report.resource;
    let cluster = resource.cluster();
    let removal = [(resource.object.created_user_key(), None)];
    if let Err(error) =
        config_map::change(batch.context, &cluster, &created_users(&cluster.name), &removal).await
    {
        tracing::warn!(%resource, %error, "failed to record the deletion of a user; it is revoked once more");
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
        "the ACLs of {principal} cannot be deleted while authorization is off: {}",
        if batch.cluster.grants.external.is_some() {
            "delete them with 'ottla acls' if you turn it on again"
        } else {
            "its ALLOWs are suspended, and stay so if you turn it on again"
        }
    );
    Report {
        event: Some(ResourceEvent { is_warning: true, reason: Reason::AclsKept, note }),
        ..Report::released(resource)
    }
}

/// Releases users without a request to Kafka, whose brokers [suspend](super::claims) them if the cluster returns. Their
/// certificates are refused, and their saved credentials are to be withdrawn, because it can return with both.
pub(super) async fn release<E: Env>(context: &Context<E>, resources: Vec<Arc<Resource>>) -> Vec<Report> {
    let prepared = async {
        departure::keep_credentials(context, &resources).await?;
        note_withdrawals(context, &resources).await
    };
    if let Err(error) = prepared.await {
        tracing::warn!(%error, "failed to settle the credentials of users whose cluster is gone; retrying");
        return resources.into_iter().map(|resource| Report::unchanged(resource, Requeue::Failed)).collect();
    }

    let mut reports: Vec<Report> = resources.into_iter().map(Report::released).collect();
    let has_certificates = |report: &&Report| !report.resource.object.status.certificates.is_empty();
    let Some(cluster) = reports.iter().find(has_certificates).map(|report| report.resource.cluster()) else {
        return reports;
    };

    let secrets = objects(context, &cluster.namespace, &for_kind(plan::Kind::Secret));
    let is_ca_gone = matches!(visible(secrets.get_metadata_opt(&clients_ca(&cluster.name)).await), Ok(None));
    for report in &mut reports {
        let user = &report.resource.object;
        // The backup that has the user's credentials has the CA too.
        let may_be_accepted = !is_ca_gone || is_withdrawn(context, &report.resource);
        if may_be_accepted && !user.is_retained() {
            report.observed = Some(user.revoked(Vec::new(), context.timestamp()));
        }
    }

    refused::revoke(context, &mut reports).await;
    if is_ca_gone {
        // The cluster's namespace may be gone too, and then nothing can be recorded.
        return reports.into_iter().map(|report| Report::released(report.resource)).collect();
    }

    // A retry starts from the same status.
    reports.iter_mut().for_each(|report| report.observed = None);
    reports
}

/// Whether the backup has credentials of a user that was deleted by itself, and not in one prune with its cluster.
fn is_withdrawn<E: Env>(context: &Context<E>, resource: &Resource) -> bool {
    resource.object.status.saved_in_backup && !departure::has_left(context, resource)
}

async fn note_withdrawals<E: Env>(context: &Context<E>, resources: &[Arc<Resource>]) -> kube::Result<()> {
    let withdrawn = resources.iter().filter(|resource| is_withdrawn(context, resource));
    let entries = withdrawn.filter_map(|resource| resource.object.backup_entry()).collect();
    let Some(first) = resources.first() else { return Ok(()) };

    match withdrawals::add(context, &first.cluster(), entries).await {
        // The cluster's namespace is being deleted, or is gone.
        Err(kube::Error::Api(status)) if matches!(status.code, 403 | 404) => Ok(()),
        added => added,
    }
}
