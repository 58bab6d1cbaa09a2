//! Keeps the credentials of users that leave with their cluster, and gives them back to those that return with it; see
//! [`plan::kinds::users::departure`].

use std::sync::Arc;

use env::Env;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::Api;
use kube::api::{DeleteParams, ListParams, Patch, PatchParams, Preconditions};
use plan::kinds::users::refused::RefusedList;
use plan::objects::labels::CLUSTER;
use plan::objects::secret::Secret;

use super::{Resource, Users, refused, secrets, withdrawals};
use crate::apply::FIELD_MANAGER;
use crate::context::Context;
use crate::managed::{Batch, concurrently, is_deleted_in_bulk, visible};

/// Lets the Secrets of those `resources` of one cluster that have left with it outlive them, and suspends their certificates.
pub(super) async fn keep_credentials<E: Env>(
    context: &Context<E>,
    resources: &[Arc<Resource>],
) -> kube::Result<()> {
    let leaving =
        Vec::from_iter(resources.iter().map(Arc::as_ref).filter(|resource| has_left(context, resource)));
    let Some(cluster) = leaving.first().map(|resource| resource.cluster()) else { return Ok(()) };

    // A resource is also released when another one owns its principal.
    let (is_cluster_deleted, _) = is_deleted_in_bulk::<E, Users>(context, &cluster).await?;
    if !is_cluster_deleted {
        return Ok(());
    }

    // Without its volumes, the cluster cannot return.
    let api: Api<PersistentVolumeClaim> = Api::namespaced(context.kube.clone(), &cluster.namespace);
    let selector = ListParams::default().labels(&format!("{CLUSTER}={}", cluster.name));
    let mut pvcs = visible(api.list(&selector).await.map(Some))?.map(|list| list.items).unwrap_or_default();
    pvcs.retain(|pvc| pvc.metadata.deletion_timestamp.is_none());
    if pvcs.is_empty() {
        return Ok(());
    }

    let patches = leaving.iter().map(|resource| keep_secret(context, resource, &pvcs));
    concurrently(patches.collect()).await.into_iter().collect::<kube::Result<()>>()?;
    refused::suspend(context, &cluster, &leaving).await
}

/// Whether a resource whose cluster is gone was deleted together with that.
pub(super) fn has_left<E: Env>(context: &Context<E>, resource: &Resource) -> bool {
    resource.deleted_at.is_some_and(|time| resource.object.has_left_with_cluster(time, context.timestamp()))
}

async fn keep_secret<E: Env>(
    context: &Context<E>,
    resource: &Resource,
    pvcs: &[PersistentVolumeClaim],
) -> kube::Result<()> {
    let user = &resource.object;
    let live = visible(secrets::get(context, &user.namespace, &user.name).await)?;
    let live = live.filter(|live| live.owners.contains(&resource.uid));
    let (Some(live), Some(deleted_at)) = (live, resource.deleted_at) else { return Ok(()) };

    let params = PatchParams { field_manager: Some(FIELD_MANAGER.to_owned()), ..PatchParams::default() };
    let patch = Patch::Merge(user.departure_patch(&live, pvcs, deleted_at));
    visible(secrets::api(context, &user.namespace).patch(&user.name, &params, &patch).await.map(Some))?;
    tracing::info!(%resource, "kept the Secret of a user that has left with its cluster");
    Ok(())
}

/// What a resource starts from that finds the Secret of a user which has left with its cluster.
pub(super) struct Arrival {
    /// The Secret, unless the user gets new credentials.
    pub(super) secret: Option<Secret>,
    /// The refused certificates, if the one in the Secret has just left that list.
    pub(super) refused: Option<RefusedList>,
}

/// Gives `left` to a resource that has returned with its cluster, and deletes it for any other.
pub(super) async fn arrive<E: Env>(
    batch: &Batch<'_, E>,
    resource: &Resource,
    left: Secret,
) -> kube::Result<Arrival> {
    let context = batch.context;
    assert!(left.has_left_with_cluster(), "any other Secret has its owner, or is restored");
    let user = &resource.object;
    let cluster = resource.cluster();

    let (_, cluster_created_at) = is_deleted_in_bulk::<E, Users>(context, &cluster).await?;
    if !cluster_created_at.is_some_and(|time| user.has_returned_with_cluster(time)) {
        // The backup has the same credentials.
        let saved = user.backup_entry().filter(|_| batch.cluster.users.secret_backup.is_some());
        withdrawals::add(context, &cluster, Vec::from_iter(saved)).await?;

        let preconditions = Some(Preconditions { resource_version: Some(left.version), uid: None });
        let params = DeleteParams { preconditions, ..DeleteParams::default() };
        secrets::api(context, &user.namespace).delete(&user.name, &params).await?;
        tracing::info!(%resource, "deleted the former Secret of a user that has not returned with its cluster");
        return Ok(Arrival { secret: None, refused: None });
    }

    let refused = match left.certificate_serial() {
        Some(serial) => Some(refused::reinstate(context, &cluster, &user.principal_name(), &serial).await?),
        None => None,
    };

    // The plan takes a Secret without an owner for a restored one, and its write replaces the PVCs with the resource.
    Ok(Arrival { secret: Some(Secret { owners: Vec::new(), ..left }), refused })
}
