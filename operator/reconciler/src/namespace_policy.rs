//! Reads what a namespace requires of new pods.

use env::Env;
use k8s_openapi::api::core::v1::{LimitRange, Namespace, ResourceQuota};
use kube::Api;
use kube::api::ListParams;
use plan::NamespacePolicy;

use crate::context::Context;
use crate::managed::visible;

/// Reads the policy of a namespace. What the operator may not read counts as absent.
pub(crate) async fn read<E: Env>(context: &Context<E>, namespace: &str) -> kube::Result<NamespacePolicy> {
    let namespaces: Api<Namespace> = Api::all(context.kube.clone());
    let quotas: Api<ResourceQuota> = Api::namespaced(context.kube.clone(), namespace);
    let ranges: Api<LimitRange> = Api::namespaced(context.kube.clone(), namespace);
    let all = ListParams::default();
    let (namespace, quotas, ranges) =
        futures::join!(namespaces.get_opt(namespace), quotas.list(&all), ranges.list(&all));
    Ok(NamespacePolicy::new(
        visible(namespace)?,
        visible(quotas.map(|list| Some(list.items)))?.unwrap_or_default(),
        visible(ranges.map(|list| Some(list.items)))?.unwrap_or_default(),
    ))
}
