//! Reads and writes single Secrets in a user's namespace. None is listed, watched or cached.

use env::Env;
use kube::Api;
use kube::api::{DynamicObject, Patch, PatchParams, PostParams};
use plan::Reason;
use plan::managed::Verdict;
use plan::users::Secret;

use super::Resource;
use crate::apply::{FIELD_MANAGER, objects, to_value};
use crate::context::Context;
use crate::resources::of_kind;

fn secrets<E: Env>(context: &Context<E>, resource: &Resource) -> Api<DynamicObject> {
    objects(context, &resource.key.namespace, &of_kind(plan::Kind::Secret))
}

/// The Secret with this name in the resource's namespace; `None` also without a name.
pub(super) async fn read<E: Env>(
    context: &Context<E>,
    resource: &Resource,
    name: Option<&str>,
) -> kube::Result<Option<Secret>> {
    let Some(name) = name else { return Ok(None) };
    let found = secrets(context, resource).get_opt(name).await?;
    found.map(|object| Ok(Secret::from_json(&to_value(&object)?))).transpose()
}

/// Makes the user's Secret `wanted`, and returns its version. Fails if the Secret is not `live` any more.
pub(super) async fn write<E: Env>(
    context: &Context<E>,
    resource: &Resource,
    wanted: &Secret,
    live: Option<&Secret>,
) -> kube::Result<String> {
    let (api, field_manager) = (secrets(context, resource), Some(FIELD_MANAGER.to_owned()));
    let written = match live {
        Some(live) if live == wanted => return Ok(live.version.clone()),
        Some(live) => {
            let params = PatchParams { field_manager, ..PatchParams::default() };
            api.patch(&resource.key.name, &params, &Patch::Merge(wanted.to_patch(live))).await?
        }
        None => {
            let object = serde_json::from_value(wanted.to_object(&resource.object, &resource.uid));
            let params = PostParams { field_manager, ..PostParams::default() };
            api.create(&params, &object.map_err(kube::Error::SerdeError)?).await?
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
        _ => Verdict::waits(Reason::SecretFails, format!("failed to {what}; retrying: {error}")),
    }
}
