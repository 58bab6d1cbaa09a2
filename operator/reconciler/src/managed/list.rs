//! Lists the resources of one kind for the controller of another.

use env::Env;
use kube::Api;
use kube::api::ListParams;

use super::kind::Object;
use super::{Kind, Resource};
use crate::context::Context;
use crate::resources::RawResource;

/// The resources of a namespace, or of all if it is `None`. They come from the API server, because the watch of their own
/// controller may lag or not have started.
pub(crate) async fn list<E: Env, K: Kind>(
    context: &Context<E>,
    namespace: Option<&str>,
) -> kube::Result<Vec<Object<K>>> {
    Ok(list_if_allowed::<E, K>(context, namespace).await?.unwrap_or_default())
}

/// Like [`list`], but `None` if the kind's CRD is not installed, or the operator's Role was deleted with its namespace.
pub(crate) async fn list_if_allowed<E: Env, K: Kind>(
    context: &Context<E>,
    namespace: Option<&str>,
) -> kube::Result<Option<Vec<Object<K>>>> {
    let api: Api<RawResource> = match namespace {
        Some(namespace) => context.namespaced(namespace, &K::api_resource()),
        None => Api::all_with(context.kube.clone(), &K::api_resource()),
    };

    let items = match api.list(&ListParams::default()).await {
        Ok(list) => list.items,
        Err(kube::Error::Api(status)) if matches!(status.code, 403 | 404) => return Ok(None),
        Err(error) => return Err(error),
    };
    Ok(Some(items.into_iter().filter_map(Resource::<K>::from_raw).map(|resource| resource.object).collect()))
}
