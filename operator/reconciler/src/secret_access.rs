//! Reads the Secrets that users name in their resources. The values of a Secret that may not be used are not requested.

use std::collections::BTreeMap;

use env::Env;
use futures::lock::Mutex;
use k8s_openapi::api::core::v1;
use kube::Api;
use plan::objects::secret::Secret;
use plan::rules::secret_access::{Reader, SecretRules};

use crate::context::Context;
use crate::external::ExternalClusters;
use crate::links::Links;
use crate::managed;

/// The [`rules`] of each namespace, read once for a batch of resources.
#[derive(Default)]
pub(crate) struct BatchRules {
    by_namespace: Mutex<BTreeMap<String, SecretRules>>,
}

impl BatchRules {
    pub(crate) async fn get<E: Env>(
        &self,
        context: &Context<E>,
        namespace: &str,
    ) -> kube::Result<SecretRules> {
        let mut by_namespace = self.by_namespace.lock().await;
        if let Some(rules) = by_namespace.get(namespace) {
            return Ok(rules.clone());
        }

        let rules = rules(context, namespace).await?;
        by_namespace.insert(namespace.to_owned(), rules.clone());
        Ok(rules)
    }
}

/// The rules of a namespace, whose clusters must be known.
pub(crate) async fn rules<E: Env>(context: &Context<E>, namespace: &str) -> kube::Result<SecretRules> {
    let mut rules = cluster_rules(context, namespace);
    for link in managed::list::<E, Links>(context, Some(namespace)).await? {
        rules.add_link(&link.name, &link.spec);
    }
    for cluster in managed::list::<E, ExternalClusters>(context, Some(namespace)).await? {
        rules.add_external_cluster(&cluster.name, &cluster.spec);
    }
    Ok(rules)
}

/// The rules without those about the credentials of links and external clusters. They suffice for these two, and for
/// a resource that reads no Secret.
pub(crate) fn cluster_rules<E: Env>(context: &Context<E>, namespace: &str) -> SecretRules {
    let mut rules = SecretRules::new(context.clusters.secret_names(namespace));
    if context.options.require_secret_label {
        rules.require_label();
    }
    rules
}

/// The Secret that a spec names, if it exists. It has values only if `reader` needs them and may have them.
pub(crate) async fn get_named<E: Env>(
    context: &Context<E>,
    rules: &SecretRules,
    reader: Reader<'_>,
    namespace: &str,
    name: &str,
) -> kube::Result<Option<Secret>> {
    let needs_values = !matches!(reader, Reader::ConnectPod { .. });
    let may_use = |secret: &Secret| needs_values && rules.check(reader, "spec", name, Some(secret)).is_ok();
    get_if(context, namespace, name, may_use).await
}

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
