//! The key that seals the statuses of users outside their cluster's namespace (see [`SealKey`]).

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::Context as _;
use api::KafkaUserStatus;
use env::Env;
use kube::api::{Patch, PatchParams, PostParams};
use plan::Reason;
use plan::kinds::users::SealKey;
use plan::objects::verdict::Verdict;

use super::{Report, Resource, secrets};
use crate::apply::FIELD_MANAGER;
use crate::catalog::Key;
use crate::context::Context;
use crate::managed::{Requeue, visible};

async fn read<E: Env>(context: &Context<E>, cluster: &Key) -> kube::Result<Option<SealKey>> {
    let found =
        visible(secrets::get(context, &cluster.namespace, &SealKey::secret_name(&cluster.name)).await)?;
    Ok(found.as_ref().and_then(SealKey::from_secret))
}

/// The verdicts on those users of one cluster whose status needs a seal and has no valid one.
pub(super) async fn unverified<E: Env>(
    context: &Context<E>,
    resources: &[&Resource],
) -> kube::Result<BTreeMap<Key, Verdict>> {
    let mut doubtful: Vec<&Resource> =
        resources.iter().copied().filter(|one| one.object.needs_seal()).collect();
    if let Some(cluster) = doubtful.first().map(|resource| resource.cluster())
        && let Some(key) = read(context, &cluster).await?
    {
        doubtful.retain(|resource| !key.verifies(&resource.uid, &resource.object.status));
    }
    Ok(doubtful.into_iter().map(|resource| (resource.key.clone(), resource.object.unsealed())).collect())
}

/// Seals the statuses of one batch. It has a key if the batch has a user that needs one.
pub(super) struct Sealer(Option<SealKey>);

impl Sealer {
    /// Reads or creates the key. If that fails, the users that need it move from `resources` to the returned reports.
    pub(super) async fn new<E: Env>(
        context: &Context<E>,
        resources: &mut Vec<Arc<Resource>>,
    ) -> (Self, Vec<Report>) {
        let foreign = resources.iter().find(|resource| resource.object.is_foreign());
        let Some(cluster) = foreign.map(|resource| resource.cluster()) else {
            return (Self(None), Vec::new());
        };

        let error = match read_or_create(context, &cluster).await {
            Ok(key) => return (Self(Some(key)), Vec::new()),
            Err(error) => error,
        };
        let name = SealKey::secret_name(&cluster.name);
        let message =
            format!("failed to read or create the Secret {}/{name}; retrying: {error:#}", cluster.namespace);
        let report = |resource| {
            Report::with_verdict(
                resource,
                Verdict::reconciling(Reason::SecretFails, &message),
                Requeue::Failed,
            )
        };
        (Self(None), resources.extract_if(.., |resource| resource.object.is_foreign()).map(report).collect())
    }

    /// Seals a status of `resource`, if that needs it.
    pub(super) fn seal(&self, resource: &Resource, status: &mut KafkaUserStatus) {
        if let Some(key) = self.0.as_ref().filter(|_| resource.object.is_foreign()) {
            key.seal(&resource.uid, status);
        }
    }

    /// Invalidates the seals of the users that lose their principal and continue to exist, so that no earlier status
    /// makes one an owner again. If that fails, they are not released.
    pub(super) async fn invalidate<E: Env>(&self, context: &Context<E>, reports: &mut [Report]) {
        let is_revoked = |report: &&mut Report| {
            report.is_released && report.resource.object.is_foreign() && !report.resource.object.is_deleting
        };
        let revoked: Vec<&mut Report> = reports.iter_mut().filter(is_revoked).collect();
        let (Some(key), Some(first)) = (&self.0, revoked.first()) else { return };
        let cluster = first.resource.cluster();
        let uids: Vec<&str> = revoked.iter().map(|report| report.resource.uid.as_str()).collect();
        let name = SealKey::secret_name(&cluster.name);
        let settings = context.clusters.workload_settings(&cluster);
        let patch = Patch::Merge(settings.patch_with_metadata(key.invalidation(&uids)));
        let params = PatchParams { field_manager: Some(FIELD_MANAGER.to_owned()), ..PatchParams::default() };
        let secrets = secrets::api(context, &cluster.namespace);
        let Err(error) = secrets.patch(&name, &params, &patch).await else { return };
        let message = format!(
            "failed to record the revocation in the Secret {}/{name}; retrying: {error}",
            cluster.namespace
        );
        for report in revoked {
            report.verdict = Some(Verdict::reconciling(Reason::SecretFails, &message));
            report.is_released = false;
            report.requeue = Requeue::Failed;
        }
    }

    /// Seals the statuses that the reports will write.
    pub(super) fn seal_reports(&self, reports: &mut [Report]) {
        for Report { resource, observed, .. } in reports {
            observed.iter_mut().for_each(|status| self.seal(resource, status));
        }
    }
}

async fn read_or_create<E: Env>(context: &Context<E>, cluster: &Key) -> anyhow::Result<SealKey> {
    if let Some(key) = read(context, cluster).await? {
        return Ok(key);
    }
    let mut secret = SealKey::new_secret(&cluster.name)?;
    context.clusters.workload_settings(cluster).add_metadata(&mut secret.metadata);
    let key = SealKey::from_secret(&secret.clone().into()).context("the new Secret has no key")?;
    let params = PostParams { field_manager: Some(FIELD_MANAGER.to_owned()), ..PostParams::default() };
    let secrets = secrets::api(context, &cluster.namespace);
    secrets.create(&params, &secret).await?;
    Ok(key)
}
