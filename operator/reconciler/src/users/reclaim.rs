//! Gives a restored `KafkaUser` its principal back if it is deleted before its first reconciliation, so that its deletion
//! still revokes the access.

use std::sync::Arc;

use accounts::Catalog;
use env::Env;
use plan::kinds::users::Facts;
use plan::kinds::users::refused::RefusedList;

use super::seal::Sealer;
use super::update::read_catalog;
use super::{Report, Resource, catalog_failed, kafka_failed, secrets};
use crate::managed::{Batch, Requeue, concurrently, set_status};
use crate::secret_access;

/// Returns the resources that own their principal, and the reports of the others.
pub(super) async fn owners<E: Env>(
    batch: &Batch<'_, E>,
    sealer: &Sealer,
    resources: Vec<Arc<Resource>>,
) -> (Vec<Arc<Resource>>, Vec<Report>) {
    let (mut owners, unclaimed): (Vec<_>, Vec<_>) =
        resources.into_iter().partition(|resource| resource.object.is_owner());
    if unclaimed.is_empty() {
        return (owners, Vec::new());
    }
    let catalog = match read_catalog(batch).await {
        Ok(catalog) => catalog,
        Err(error) => return (owners, catalog_failed(unclaimed, &error)),
    };

    let mut reports = Vec::new();
    let claims = unclaimed.into_iter().map(|resource| reclaim(batch, sealer, &catalog, resource));
    for claimed in concurrently(claims.collect()).await {
        match claimed {
            Ok(owner) => owners.push(owner),
            Err(report) => reports.push(*report),
        }
    }
    (owners, reports)
}

/// Writes the claim. A resource that is not restored owns nothing, and is released.
async fn reclaim<E: Env>(
    batch: &Batch<'_, E>,
    sealer: &Sealer,
    catalog: &Catalog,
    resource: Arc<Resource>,
) -> Result<Arc<Resource>, Box<Report>> {
    let Batch { context, client, cluster, inheritance, .. } = *batch;
    let user = &resource.object;

    let required_parts = user.required_parts(&cluster.grants);
    let account = match catalog.partial_account(client, &user.principal(), &required_parts).await {
        Ok(account) => account,
        Err(error) => return Err(Box::new(kafka_failed(batch, resource, &error))),
    };
    let secret = match secrets::own(context, &resource).await {
        Ok(secret) => secret,
        Err(error) => {
            let verdict = secrets::failed("read the user's Secret", &error);
            return Err(Box::new(Report::with_verdict(resource, verdict, Requeue::Failed)));
        }
    };

    // A deletion issues no credentials, so it needs neither a given password nor the refused certificates.
    let facts = Facts {
        uid: &resource.uid,
        cluster: &cluster.users,
        grants: &cluster.grants,
        account: &account,
        secret: secret.as_ref(),
        password_secret: None,
        secret_rules: &secret_access::cluster_rules(context, &user.namespace),
        refused: &RefusedList::default(),
        now: context.timestamp(),
    };
    let Some(mut claim) = user.claim_for_deletion(&facts, inheritance) else {
        tracing::debug!(%resource, "released without a change in Kafka, because it owns no principal");
        return Err(Box::new(Report::released(resource)));
    };

    sealer.seal(&resource, &mut claim);
    set_status(context, resource, &claim).await
}
