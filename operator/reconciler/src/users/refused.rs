//! The ConfigMap of the certificates that a cluster's brokers refuse.
//!
//! It has no owner: the clients CA can outlive its `KafkaCluster`, and a revoked certificate must stay revoked.

use std::collections::BTreeSet;

use env::Env;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::Api;
use kube::api::{ObjectMeta, Patch, PatchParams, PostParams};
use plan::Reason;
use plan::managed::Verdict;
use plan::security_names::{REFUSED_SERIALS, refused_certificates};
use plan::users::refused::{self, Serial};
use serde_json::json;

use super::Report;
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

/// The serial numbers that a cluster refuses.
pub(super) async fn read<E: Env>(context: &Context<E>, cluster: &Key) -> kube::Result<BTreeSet<Serial>> {
    let found = config_maps(context, cluster).get_opt(&refused_certificates(&cluster.name)).await?;
    Ok(refused::serials(list(found.as_ref())))
}

/// Adds the certificates that the reports of one cluster are revoking to its list, in one write, and removes them from
/// the reports. If that fails, those reports say so and keep their finalizers.
pub(super) async fn revoke<E: Env>(context: &Context<E>, reports: &mut [Report]) {
    let mut certificates = Vec::new();
    let mut revoking: Vec<&mut Report> = Vec::new();
    for report in reports {
        let own = report.observed.iter().flat_map(|record| &record.certificates).filter(|one| one.revoking);
        let count = certificates.len();
        certificates.extend(own.map(|one| (report.resource.object.principal_name(), one.clone())));
        if certificates.len() > count {
            revoking.push(report);
        }
    }
    let Some(cluster) = revoking.first().map(|report| report.resource.cluster()) else { return };
    let (api, name) = (config_maps(context, &cluster), refused_certificates(&cluster.name));
    let written = async {
        let live = api.get_opt(&name).await?;
        let serials = refused::with(list(live.as_ref()), &certificates, context.timestamp());
        let field_manager = Some(FIELD_MANAGER.to_owned());
        if let Some(live) = live {
            let version = live.metadata.resource_version;
            let patch = json!({"metadata": {"resourceVersion": version}, "data": {REFUSED_SERIALS: serials}});
            let params = PatchParams { field_manager, ..PatchParams::default() };
            return api.patch(&name, &params, &Patch::Merge(patch)).await;
        }
        let created = ConfigMap {
            metadata: ObjectMeta { name: Some(name.clone()), ..ObjectMeta::default() },
            data: Some([(REFUSED_SERIALS.to_owned(), serials)].into()),
            ..ConfigMap::default()
        };
        api.create(&PostParams { field_manager, ..PostParams::default() }, &created).await
    };
    let failure = written.await.err().map(|error| {
        let message = format!(
            "failed to add the user's revoked certificates to the ConfigMap {}/{name}; retrying: {error}",
            cluster.namespace
        );
        Verdict::reconciling(Reason::RevocationFails, message)
    });
    for report in revoking {
        match (&failure, &mut report.observed) {
            (None, Some(record)) => record.certificates.retain(|certificate| !certificate.revoking),
            _ => {
                (report.verdict, report.is_released, report.requeue) =
                    (failure.clone(), false, Requeue::Failed)
            }
        }
    }
}
