//! The ConfigMaps in which the operator remembers users beyond their resources. Each key is one user's, so writers need no
//! lock. They have no owner, because they must outlive a cluster that is pruned.

use std::collections::BTreeMap;

use env::Env;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::Api;
use kube::api::{ObjectMeta, Patch, PatchParams, PostParams};
use plan::kinds::users::claims::EntryChange;
use serde_json::json;

use crate::apply::FIELD_MANAGER;
use crate::catalog::Key;
use crate::context::Context;

/// The entries of the ConfigMap with this name beside a cluster.
pub(super) async fn read<E: Env>(
    context: &Context<E>,
    cluster: &Key,
    name: &str,
) -> kube::Result<BTreeMap<String, String>> {
    let api: Api<ConfigMap> = Api::namespaced(context.kube.clone(), &cluster.namespace);
    Ok(api.get_opt(name).await?.and_then(|found| found.data).unwrap_or_default())
}

/// Sets and removes entries, and creates the ConfigMap for the first.
pub(super) async fn change<E: Env>(
    context: &Context<E>,
    cluster: &Key,
    name: &str,
    changes: &[EntryChange],
) -> kube::Result<()> {
    if changes.is_empty() {
        return Ok(());
    }
    let api: Api<ConfigMap> = Api::namespaced(context.kube.clone(), &cluster.namespace);
    let field_manager = Some(FIELD_MANAGER.to_owned());
    let settings = context.clusters.workload_settings(cluster);

    let params = PatchParams { field_manager: field_manager.clone(), ..PatchParams::default() };
    let patch = json!({"data": BTreeMap::from_iter(changes.iter().cloned())});
    let patch = Patch::Merge(settings.patch_with_metadata(patch));
    match api.patch(name, &params, &patch).await {
        Err(kube::Error::Api(status)) if status.code == 404 => {}
        patched => return patched.map(drop),
    }

    let data =
        BTreeMap::from_iter(changes.iter().filter_map(|(key, value)| Some((key.clone(), value.clone()?))));
    if data.is_empty() {
        return Ok(());
    }
    let metadata = ObjectMeta { name: Some(name.to_owned()), ..ObjectMeta::default() };
    let mut created = ConfigMap { metadata, data: Some(data), ..ConfigMap::default() };
    settings.add_metadata(&mut created.metadata);
    match api.create(&PostParams { field_manager, ..PostParams::default() }, &created).await {
        Err(kube::Error::Api(status)) if status.code == 409 => {
            api.patch(name, &params, &patch).await.map(drop)
        }
        created => created.map(drop),
    }
}
