//! Finds the topics of a batch that are copies of mirror links.

use std::collections::BTreeSet;

use api::kafka_mirror_link::Side;
use env::Env;
use kube::Api;
use mirroring::{Copies, Traces};
use plan::kinds::links::ManagedLink;

use crate::catalog::Key;
use crate::links::Links;
use crate::managed::{Batch, Kind, Resource, visible};
use crate::resources::RawResource;

/// The present and former copies among the named topics of the cluster `key`. Nothing says yet what those in `unfamiliar`
/// have inherited.
pub(super) async fn find<E: Env>(
    batch: &Batch<'_, E>,
    key: &Key,
    names: &BTreeSet<&str>,
    unfamiliar: BTreeSet<&str>,
) -> Result<Copies, client::ClientError> {
    let traces = Traces::read(batch.client, names).await?;
    let mut links: Vec<ManagedLink> = Vec::new();
    // The id of a link that runs from a file need not be NAMESPACE.NAME.
    let is_name = |text: &str| {
        !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-".contains(&byte))
    };
    let ids: Vec<(&str, &str)> = traces.links().into_iter().filter_map(|id| id.split_once('.')).collect();

    for (namespace, name) in ids {
        if !is_name(namespace) || !is_name(name) || name.starts_with('.') {
            continue;
        }
        let api: Api<RawResource> = batch.context.namespaced(namespace, &Links::api_resource());
        match visible(api.get_opt(name).await) {
            Ok(raw) => {
                links.extend(raw.and_then(Resource::<Links>::from_raw).map(|resource| resource.object))
            }
            Err(error) => {
                let message = format!("failed to get KafkaMirrorLink {namespace}/{name}: {error}");
                let unknown = names.iter().map(|name| ((*name).to_owned(), message.clone())).collect();
                return Ok(Copies { unknown, ..Copies::default() });
            }
        }
    }

    let target = Some((key.namespace.as_str(), key.name.as_str()));
    let links: Vec<&ManagedLink> =
        links.iter().filter(|link| link.cluster_of(Side::Target) == target).collect();
    let mut copies = traces.copies(batch.client, &links, &batch.cluster.grants).await;

    // The login of an external cluster may not read the origins of other links.
    if batch.cluster.grants.external.is_none() {
        traces.add_unlinked(batch.client, unfamiliar, &mut copies).await;
    }
    Ok(copies)
}
