//! Reads the Secrets that users name in their resources. The values of a Secret that may not be used are not requested.

use env::Env;
use k8s_openapi::api::core::v1;
use kube::Api;
use plan::users::Secret;

use crate::context::Context;

/// The Secret with this name, if it exists. It has values only if `may_use` accepts its metadata.
pub(crate) async fn get_if<E: Env>(
    context: &Context<E>,
    namespace: &str,
    name: &str,
    may_use: impl Fn(&Secret) -> bool,
) -> kube::Result<Option<Secret>> {
    let api: Api<v1::Secret> = Api::namespaced(context.kube.clone(), namespace);
    let Some(found) = api.get_metadata_opt(name).await? else { return Ok(None) };
    let without_values = Secret::from(v1::Secret { metadata: found.metadata, ..v1::Secret::default() });
    if !may_use(&without_values) {
        return Ok(Some(without_values));
    }
    Ok(api.get_opt(name).await?.map(Secret::from))
}
