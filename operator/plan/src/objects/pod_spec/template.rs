//! Merges a user's pod template into the operator's, as a strategic merge patch does.
//!
//! Objects are merged, `null` removes a field, the lists of [`merge_key`] are merged by their keys, and other lists are
//! replaced. [`super::reserved`] first refuses what would change the operator's own fields.

use std::collections::BTreeMap;

use api::{PodTemplate, Resources, Violation};
use k8s_openapi::api::core::v1::{PodSpec, PodTemplateSpec};
use serde_json::{Map, Value, json};

use super::{reserved, shape};

/// Tells the cluster autoscaler which `emptyDir` volumes do not keep it from evicting a pod.
pub(crate) const SAFE_TO_EVICT: &str = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes";
/// The two lists of containers.
pub(super) const CONTAINERS: [&str; 2] = ["containers", "initContainers"];

/// The pods that a template is for.
#[derive(Clone, Copy)]
pub(crate) struct Target<'a> {
    /// The path of the object that has the fields `template` and `resources`.
    pub(crate) path: &'a str,
    /// Its `resources`, which are those of the pod's first container.
    pub(crate) resources: Option<&'a Resources>,
    /// The operator's pod spec.
    pub(crate) pod: &'a PodSpec,
    /// The volumes that a StatefulSet adds to it.
    pub(crate) claims: &'a [String],
    /// The shortest termination grace period.
    pub(crate) grace_seconds_min: i64,
    /// Whether the template may give containers access to Secrets and PVCs.
    pub(crate) may_read_secrets: bool,
}

pub(super) fn violation(path: impl Into<String>, message: impl Into<String>) -> Violation {
    Violation { path: path.into(), message: message.into() }
}

/// The violations of a template's `spec`.
pub(crate) fn violations(template: &PodTemplate, target: &Target<'_>) -> Vec<Violation> {
    let Some(spec) = &template.spec else { return Vec::new() };
    let path = format!("{}.template.spec", target.path);
    let violations = shape::violations(&path, &spec.0);
    if violations.is_empty() { reserved::violations(&path, &json!(spec.0), target) } else { violations }
}

/// A checksum of each top-level part of a template, by its name. Parts that are empty are left out.
pub(crate) fn checksums(template: Option<&PodTemplate>) -> BTreeMap<String, String> {
    let Some(template) = template else { return BTreeMap::new() };
    let metadata = json!(template.metadata);
    let parts = metadata.as_object().into_iter().chain(template.spec.as_ref().map(|spec| &spec.0)).flatten();
    let parts = parts.filter(|(_, part)| **part != json!({}) && **part != json!([]));
    let checksum = |part: &Value| format!("{:08x}", crc32c::crc32c(part.to_string().as_bytes()));
    parts.map(|(name, part)| (name.clone(), checksum(part))).collect()
}

/// Merges a template without [`violations`] into `pod`, and declares the pod's `emptyDir` volumes as safe to evict.
pub(crate) fn apply(pod: &mut PodTemplateSpec, template: Option<&PodTemplate>) {
    let spec = pod.spec.get_or_insert_default();
    if let Some(fragment) = template.and_then(|template| template.spec.as_ref()) {
        let mut merged = json!(spec);
        let patch = normalized(&merged, &fragment.0);
        merge(&mut merged, "", &patch);
        // The fields and types of both sides have been checked.
        if let Ok(merged) = serde_json::from_value(merged) {
            *spec = merged;
        }
    }

    let local = spec.volumes.iter().flatten().filter(|volume| volume.empty_dir.is_some());
    let local: Vec<&str> = local.map(|volume| volume.name.as_str()).collect();
    let metadata = pod.metadata.get_or_insert_default();
    let annotations = metadata.annotations.get_or_insert_default();
    if !local.is_empty() {
        annotations.insert(SAFE_TO_EVICT.into(), local.join(","));
    }
    if let Some(extra) = template.and_then(|template| template.metadata.clone()) {
        annotations.extend(extra.annotations);
        metadata.labels.get_or_insert_default().extend(extra.labels);
    }
}

/// The items of a list; none for any other value.
pub(super) fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

/// The field that identifies the items of a list that is merged.
pub(super) fn merge_key(list: &str) -> Option<&'static str> {
    match list {
        "containers" | "initContainers" | "env" | "volumes" | "imagePullSecrets" => Some("name"),
        "volumeMounts" => Some("mountPath"),
        _ => None,
    }
}

/// The patch with the operator's sidecars under `initContainers`, where they are, and with the defaults that follow from it.
fn normalized(pod: &Value, fragment: &Map<String, Value>) -> Value {
    let mut patch = json!(fragment);
    let is_in = |list: &str, one: &Value| items(&pod[list]).iter().any(|own| own["name"] == one["name"]);
    let (sidecars, containers): (Vec<Value>, Vec<Value>) =
        items(&patch["containers"]).iter().cloned().partition(|one| is_in("initContainers", one));
    patch["initContainers"] = [items(&patch["initContainers"]), &sidecars].concat().into();
    patch["containers"] = containers.into();

    for list in CONTAINERS {
        for container in patch[list].as_array_mut().into_iter().flatten().filter(|one| is_in(list, one)) {
            // As in Kubernetes, a request defaults to its limit. The operator's default could exceed the limit.
            let limits = container["resources"]["limits"].as_object().cloned().unwrap_or_default();
            for (name, limit) in limits.into_iter().filter(|(_, limit)| !limit.is_null()) {
                let request = &mut container["resources"]["requests"][&name];
                if request.is_null() {
                    *request = limit;
                }
            }
        }
    }

    follow_user(pod, &mut patch);
    patch
}

/// Keeps existing files writable when the template changes the user. The kubelet makes them writable for `fsGroup`, but
/// under `OnRootMismatch` only when that group changes. So the group follows the user, unless the template sets it.
fn follow_user(pod: &Value, patch: &mut Value) {
    let main = items(&patch["containers"]).iter().find(|one| one["name"] == pod["containers"][0]["name"]);
    let user = main.and_then(|main| main["securityContext"]["runAsUser"].as_i64());
    let Some(user) = user.or(patch["securityContext"]["runAsUser"].as_i64()) else { return };
    let security = &mut patch["securityContext"];
    if security.get("fsGroup").is_none() {
        security["fsGroup"] = user.into();
    } else if security["fsGroup"] != user && security.get("fsGroupChangePolicy").is_none() {
        security["fsGroupChangePolicy"] = Value::Null;
    }
}

/// Merges `patch` into the field `name`.
fn merge(value: &mut Value, name: &str, patch: &Value) {
    match (patch, merge_key(name)) {
        (Value::Object(fields), _) => {
            let mut object = if let Value::Object(object) = value.take() { object } else { Map::new() };
            for (name, field) in fields {
                let mut merged = object.remove(name).unwrap_or_default();
                merge(&mut merged, name, field);
                object.extend((!merged.is_null()).then(|| (name.clone(), merged)));
            }
            *value = object.into();
        }
        // The operator's own items cannot be removed.
        (Value::Null, Some(_)) if value.is_array() => {}
        (Value::Array(patches), Some(key)) => {
            let mut list = items(value).to_vec();
            // Init containers run before the operator's sidecar, unless they are listed after it.
            let mut next = if name == "initContainers" { 0 } else { list.len() };
            for patch in patches {
                let index = list.iter().position(|item| item[key] == patch[key]).unwrap_or_else(|| {
                    list.insert(next, Value::Null);
                    next
                });
                merge(&mut list[index], "", patch);
                next = next.max(index + 1);
            }

            *value = if list.is_empty() { Value::Null } else { list.into() };
        }
        (Value::Array(patches), None) => {
            let without_nulls = |patch| {
                let mut item = Value::Null;
                merge(&mut item, "", patch);
                item
            };
            *value = patches.iter().map(without_nulls).collect();
        }
        _ => *value = patch.clone(),
    }
}
