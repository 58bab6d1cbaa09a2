//! The ConfigMap of the certificates that a cluster's brokers refuse.
//!
//! It has no owner: the clients CA can outlive its `KafkaCluster`, and a revoked certificate must stay revoked.

use api::IssuedCertificate;
use env::Env;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::Api;
use kube::api::{ObjectMeta, Patch, PatchParams, PostParams};
use plan::Reason;
use plan::kinds::users::refused::RefusedList;
use plan::objects::security_names::{REFUSED_SERIALS, refused_certificates};
use plan::objects::verdict::Verdict;
use serde_json::json;

use super::{Report, Resource};
use crate::apply::FIELD_MANAGER;
use crate::catalog::Key;
use crate::context::Context;
use crate::managed::Requeue;

fn config_maps<E: Env>(context: &Context<E>, cluster: &Key) -> Api<ConfigMap> {
    Api::namespaced(context.kube.clone(), &cluster.namespace)
}

fn list(config_map: Option<&ConfigMap>) -> &str {
    config_map.and_then(|found| found.data.as_ref()?.get(REFUSED_SERIALS)).map_or("", String::as_str)
}

/// The certificates that a cluster refuses.
pub(crate) async fn read<E: Env>(context: &Context<E>, cluster: &Key) -> kube::Result<RefusedList> {
    let found = config_maps(context, cluster).get_opt(&refused_certificates(&cluster.name)).await?;
    Ok(RefusedList::parse(list(found.as_ref()), context.timestamp()))
}

/// Adds the certificates that the reports of one cluster are revoking to its list, in one write, and removes them from
/// the reports. If that fails, or exceeds a tenant's share, those reports say so and keep their finalizers.
pub(super) async fn revoke<E: Env>(context: &Context<E>, reports: &mut [Report]) {
    let mut revoking: Vec<&mut Report> =
        reports.iter_mut().filter(|report| revoked(report).next().is_some()).collect();
    let Some(cluster) = revoking.first().map(|report| report.resource.cluster()) else { return };
    let outcome = write(context, &cluster, &revoking).await;
    let config_map = format!("{}/{}", cluster.namespace, refused_certificates(&cluster.name));

    for (index, report) in revoking.iter_mut().enumerate() {
        let failure = match &outcome {
            Ok(added) if added[index] => {
                report.observed.iter_mut().for_each(|record| record.certificates.retain(|one| !one.revoking));
                continue;
            }
            Ok(_) => Verdict::stalled(
                Reason::TooManyRevocations,
                format!(
                    "the user's certificates are not revoked, because its namespace has used its share of the \
                     ConfigMap {config_map}: see docs/operations/certificates.md#limits-of-revocation"
                ),
            ),
            Err(error) => Verdict::reconciling(
                Reason::RevocationFails,
                format!(
                    "failed to add the user's revoked certificates to the ConfigMap {config_map}; retrying: {error}"
                ),
            ),
        };
        report.verdict = Some(failure);
        report.is_released = false;
        report.requeue = Requeue::Failed;
    }
}

pub(super) fn revoked(report: &Report) -> impl Iterator<Item = &IssuedCertificate> {
    report.observed.iter().flat_map(|record| &record.certificates).filter(|one| one.revoking)
}

/// Returns for each report whether the list now has all that it is revoking.
async fn write<E: Env>(
    context: &Context<E>,
    cluster: &Key,
    reports: &[&mut Report],
) -> kube::Result<Vec<bool>> {
    let mut added = Vec::new();
    let add_all = |refused: &mut RefusedList| {
        for report in reports {
            let principal = report.resource.object.principal_name();
            let tenant = report.resource.object.tenant();
            added.push(revoked(report).all(|certificate| refused.add(&principal, tenant, certificate)));
        }
    };
    update(context, cluster, add_all).await?;
    Ok(added)
}

/// Refuses the valid certificates of users until they return with their cluster. One that exceeds its tenant's share is
/// left to [`revoke`], which reports that.
pub(super) async fn suspend<E: Env>(
    context: &Context<E>,
    cluster: &Key,
    users: &[&Resource],
) -> kube::Result<()> {
    let suspend_all = |refused: &mut RefusedList| {
        for Resource { object: user, .. } in users.iter().filter(|it| !it.object.is_retained()) {
            for certificate in user.status.certificates.iter().filter(|certificate| !certificate.revoking) {
                refused.suspend(&user.principal_name(), user.tenant(), certificate);
            }
        }
    };
    update(context, cluster, suspend_all).await
}

/// Ends the suspension of a certificate, and returns the list without it.
pub(super) async fn reinstate<E: Env>(
    context: &Context<E>,
    cluster: &Key,
    principal: &str,
    serial: &str,
) -> kube::Result<RefusedList> {
    update(context, cluster, |refused| refused.reinstate(principal, serial, context.timestamp())).await?;
    read(context, cluster).await
}

/// Adds the certificates of a saved list to those that a cluster refuses.
pub(crate) async fn merge<E: Env>(context: &Context<E>, cluster: &Key, saved: &str) -> kube::Result<()> {
    let saved = RefusedList::parse(saved, context.timestamp());
    update(context, cluster, |refused| refused.merge(&saved)).await
}

/// Changes the list, unless another writer does so meanwhile.
async fn update<E: Env>(
    context: &Context<E>,
    cluster: &Key,
    change: impl FnOnce(&mut RefusedList),
) -> kube::Result<()> {
    let api = config_maps(context, cluster);
    let name = refused_certificates(&cluster.name);
    let live = api.get_opt(&name).await?;
    let mut refused = RefusedList::parse(list(live.as_ref()), context.timestamp());
    change(&mut refused);

    let field_manager = Some(FIELD_MANAGER.to_owned());
    let settings = context.clusters.workload_settings(cluster);
    match live {
        _ if list(live.as_ref()) == refused.text() => {}
        Some(live) => {
            let version = live.metadata.resource_version;
            let patch =
                json!({"metadata": {"resourceVersion": version}, "data": {REFUSED_SERIALS: refused.text()}});
            let params = PatchParams { field_manager, ..PatchParams::default() };
            api.patch(&name, &params, &Patch::Merge(settings.patch_with_metadata(patch))).await?;
        }
        None => {
            let mut created = ConfigMap {
                metadata: ObjectMeta { name: Some(name), ..ObjectMeta::default() },
                data: Some([(REFUSED_SERIALS.to_owned(), refused.text().to_owned())].into()),
                ..ConfigMap::default()
            };
            settings.add_metadata(&mut created.metadata);
            api.create(&PostParams { field_manager, ..PostParams::default() }, &created).await?;
        }
    }
    Ok(())
}
