//! Reads and writes single Secrets for users and links. None is listed, watched or cached.

use env::Env;
use k8s_openapi::api::core::v1;
use kube::Api;
use kube::api::{Patch, PatchParams, PostParams};
use plan::Reason;
use plan::objects::secret::Secret;
use plan::objects::verdict::Verdict;
use plan::rules::secret_access::{Reader, SecretRules};

use super::Resource;
use crate::apply::FIELD_MANAGER;
use crate::context::Context;
use crate::secret_access::{self, BatchRules, get_if};

pub(super) fn api<E: Env>(context: &Context<E>, namespace: &str) -> Api<v1::Secret> {
    Api::namespaced(context.kube.clone(), namespace)
}

/// The Secret with this namespace and name, if it exists.
pub(crate) async fn get<E: Env>(
    context: &Context<E>,
    namespace: &str,
    name: &str,
) -> kube::Result<Option<Secret>> {
    Ok(api(context, namespace).get_opt(name).await?.map(Secret::from))
}

/// The Secret that has the user's name, if the plan needs it. One that belongs to another owner has no values.
pub(super) async fn own<E: Env>(context: &Context<E>, resource: &Resource) -> kube::Result<Option<Secret>> {
    let user = &resource.object;
    if user.status.secret.is_some() {
        return get(context, &user.namespace, &user.name).await;
    }
    if !user.uses_secret() {
        return Ok(None);
    }

    // A restored Secret has the operator's label, and no owner.
    let may_use = |secret: &Secret| {
        secret.owners.contains(&resource.uid)
            || user.may_adopt(secret)
            || is_generated(secret) && !belongs_to_cluster(secret)
    };
    get_if(context, &user.namespace, &user.name, may_use).await
}

/// The rules of the user's namespace, and the Secret that the spec takes the password from.
pub(super) async fn password<E: Env>(
    context: &Context<E>,
    batch_rules: &BatchRules,
    resource: &Resource,
) -> kube::Result<(SecretRules, Option<Secret>)> {
    let namespace = &resource.key.namespace;
    let user = &resource.object;
    let Some(source) = user.spec.password_ref() else {
        if user.adopts_secret() && user.status.secret.is_none() {
            return Ok((batch_rules.get(context, namespace).await?, None));
        }
        return Ok((secret_access::cluster_rules(context, namespace), None));
    };

    let rules = batch_rules.get(context, namespace).await?;
    let reader = Reader::Password { key: &source.key };
    let secret = secret_access::get_named(context, &rules, reader, namespace, &source.name).await?;
    Ok((rules, secret))
}

fn is_generated(secret: &Secret) -> bool {
    secret.labels.get("app.kubernetes.io/managed-by").is_some_and(|manager| manager == FIELD_MANAGER)
}

fn belongs_to_cluster(secret: &Secret) -> bool {
    secret.labels.contains_key(plan::objects::labels::CLUSTER)
}

/// Makes the user's Secret `desired`, and returns its version. Fails if the Secret is not `live` any more.
pub(super) async fn write<E: Env>(
    context: &Context<E>,
    resource: &Resource,
    desired: &Secret,
    live: Option<&Secret>,
) -> kube::Result<String> {
    let api = api(context, &resource.key.namespace);
    let field_manager = Some(FIELD_MANAGER.to_owned());
    let written = match live {
        Some(live) if live == desired => return Ok(live.version.clone()),
        Some(live) => {
            let params = PatchParams { field_manager, ..PatchParams::default() };
            let mut patch = desired.to_patch(live);
            if live.owners.is_empty() {
                let owners = desired.to_object(&resource.object, &resource.uid).metadata.owner_references;
                patch["metadata"]["ownerReferences"] = serde_json::json!(owners);
            }
            api.patch(&resource.key.name, &params, &Patch::Merge(patch)).await?
        }
        None => {
            let object = desired.to_object(&resource.object, &resource.uid);
            let params = PostParams { field_manager, ..PostParams::default() };
            api.create(&params, &object).await?
        }
    };
    Ok(written.metadata.resource_version.unwrap_or_default())
}

/// Whether the API server has certainly not executed a request.
pub(super) fn is_rejection(error: &kube::Error) -> bool {
    matches!(error, kube::Error::Api(status) if (400..500).contains(&status.code))
}

/// The verdict on a request for a user's Secret that failed.
pub(super) fn failed(what: &str, error: &kube::Error) -> Verdict {
    match error {
        kube::Error::Api(status) if matches!(status.code, 400 | 403 | 422) => Verdict::stalled(
            Reason::SecretRefused,
            format!("the API server rejected the request to {what}: {}", status.message),
        ),
        _ => Verdict::reconciling(Reason::SecretFails, format!("failed to {what}; retrying: {error}")),
    }
}
