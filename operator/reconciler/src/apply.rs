//! Writes planned objects, and skips those that are unchanged.
//!
//! Objects are written by server-side apply, without taking fields from another field manager: a conflict is an error
//! that names the field and the manager. Only an object that a restore has created is taken over ([`plan::objects::takeover`]).
//!
//! Hashes of each request and its result are cached, so an unchanged object is not
//! written again, whatever the API server has added to it. After a restart the cache is empty, and an annotation
//! identifies most unchanged objects.
//!
//! A write names the resource version that was observed. A late write from a dead operator therefore cannot undo what its
//! successor has written, such as a cluster's id or its number of pods.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};

use env::Env;
use kube::Api;
use kube::api::{ApiResource, DynamicObject, Patch, PatchParams, ValidationDirective};
use parking_lot::Mutex;
use plan::{Kind, Object, ObjectId};
use serde_json::{Value, json};

use crate::catalog::Key;
use crate::context::Context;
use crate::resources::for_kind;

/// The operator's field manager name.
pub(crate) const FIELD_MANAGER: &str = "ottla-operator";

/// The annotation with a hash of what was applied.
const APPLIED: &str = "ottla.dev/applied";
/// The fields that the items of a list do not have.
const TYPE: [&str; 2] = ["kind", "apiVersion"];
/// A resource version that no object has: an apply that names it can create an object, but not update one.
const NO_VERSION: &str = "1";
/// How often a write is retried when only the object's status has changed meanwhile.
const RETRY_COUNT_MAX: usize = 3;

/// An object that can be applied. The comparisons in this module work on any kind, and so on JSON.
pub(crate) trait Manifest: Clone {
    fn to_json(&self) -> Value;
    /// Reads a response of the API server as an object of the same kind.
    fn read(&self, response: &DynamicObject) -> kube::Result<Self>;
}

impl Manifest for Object {
    fn to_json(&self) -> Value {
        Object::to_json(self)
    }

    fn read(&self, response: &DynamicObject) -> kube::Result<Self> {
        to_object(self.kind(), response)
    }
}

/// For Ottla's own resources.
impl Manifest for Value {
    fn to_json(&self) -> Value {
        self.clone()
    }

    fn read(&self, response: &DynamicObject) -> kube::Result<Self> {
        to_value(response)
    }
}

/// The cache of applied objects, by cluster.
#[derive(Default)]
pub(crate) struct Applied {
    clusters: Mutex<HashMap<Key, HashMap<ObjectId, Written>>>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct Written {
    desired: u64,
    result: u64,
}

impl Applied {
    /// Applies an object of a cluster and returns the result, or `None` if `live` is unchanged since the last apply.
    pub(crate) async fn apply<E: Env>(
        &self,
        context: &Context<E>,
        cluster: &Key,
        id: &ObjectId,
        desired: &Object,
        live: Option<&Object>,
    ) -> kube::Result<Option<Object>> {
        if self.is_current(cluster, id, desired, live) {
            return Ok(None);
        }

        let json = desired.to_json();
        let hash = hash_of(&json);
        let json = with_hash(&json);
        let live = live.map(Object::to_json);

        let api = objects(context, &cluster.namespace, &for_kind(id.kind));
        let written = write(&api, PatchParams::apply(FIELD_MANAGER), desired, json, live.as_ref()).await?;
        let result = fingerprint(&written.to_json());
        let mut clusters = self.clusters.lock();
        clusters.entry(cluster.clone()).or_default().insert(id.clone(), Written { desired: hash, result });
        Ok(Some(written))
    }

    /// Whether [`Applied::apply`] would write nothing.
    pub(crate) fn is_current(
        &self,
        cluster: &Key,
        id: &ObjectId,
        desired: &Object,
        live: Option<&Object>,
    ) -> bool {
        let Some(live) = live.map(Object::to_json) else { return false };
        let desired = desired.to_json();

        let cached = self.clusters.lock().get(cluster).and_then(|written| written.get(id)).copied();
        match cached {
            Some(cached) => cached == Written { desired: hash_of(&desired), result: fingerprint(&live) },
            None => is_untouched(&live, &with_hash(&desired)),
        }
    }

    /// Drops the cache of a deleted cluster.
    pub(crate) fn forget(&self, cluster: &Key) {
        self.clusters.lock().remove(cluster);
    }
}

/// Applies an object unless `live` already matches, and takes back fields that another field manager has changed. Returns
/// the resulting object.
pub(crate) async fn enforce<T: Manifest>(
    api: &Api<DynamicObject>,
    desired: &T,
    live: Option<&T>,
) -> kube::Result<T> {
    let json = with_hash(&desired.to_json());
    let live_json = live.map(T::to_json);
    match live.zip(live_json.as_ref()) {
        Some((live, live_json)) if has_fields(live_json, &json) => Ok(live.clone()),
        _ => write(api, PatchParams::apply(FIELD_MANAGER).force(), desired, json, live_json.as_ref()).await,
    }
}

/// Adds the hash annotation, which reveals when a field is no longer desired.
fn with_hash(desired: &Value) -> Value {
    let mut with_hash = desired.clone();
    with_hash["metadata"]["annotations"][APPLIED] = format!("{:016x}", hash_of(desired)).into();
    with_hash
}

/// Whether an object has all `desired` fields, and no other field manager has set anything but its status.
fn is_untouched(live: &Value, desired: &Value) -> bool {
    let mut managers = live["metadata"]["managedFields"].as_array().into_iter().flatten();
    managers.all(|one| one["manager"] == FIELD_MANAGER || one["subresource"] == "status")
        && has_fields(live, desired)
}

/// Whether an object has all `desired` fields.
fn has_fields(live: &Value, desired: &Value) -> bool {
    let mut fields = desired.as_object().into_iter().flatten();
    fields.all(|(field, value)| TYPE.contains(&field.as_str()) || contains(&live[field], value))
}

/// Whether `live` is a superset of `desired`. The API server adds defaults and omits empty values.
fn contains(live: &Value, desired: &Value) -> bool {
    match desired {
        Value::Object(fields) => fields.iter().all(|(field, value)| contains(&live[field], value)),
        Value::Array(items) => {
            live.as_array().map_or(0, Vec::len) == items.len()
                && items.iter().enumerate().all(|(index, item)| contains(&live[index], item))
        }
        _ => live == desired,
    }
}

/// Applies an object, unless it was created, or changed outside its status, since `live` was read.
async fn write<T: Manifest>(
    api: &Api<DynamicObject>,
    mut params: PatchParams,
    desired: &T,
    mut patch: Value,
    live: Option<&Value>,
) -> kube::Result<T> {
    let name = &patch["metadata"]["name"].as_str().unwrap_or_default().to_owned();
    params.field_validation = Some(ValidationDirective::Strict);
    patch["metadata"]["resourceVersion"] = NO_VERSION.into();

    if let Some(live) = live {
        for field in ["uid", "resourceVersion"] {
            patch["metadata"][field] = live["metadata"][field].clone();
        }
        // Without `managedFields`, the API server would attribute all fields to a manager that it invents.
        params.force |= live["metadata"]["managedFields"].is_null();
        if let Some(version) = take_over(api, name, live, &patch).await? {
            patch["metadata"]["resourceVersion"] = version.into();
        }
    }

    let mut outcome = api.patch(name, &params, &Patch::Apply(&patch)).await;
    for _ in 0..RETRY_COUNT_MAX {
        if !matches!(&outcome, Err(kube::Error::Api(status)) if status.code == 409) {
            break;
        }

        // Read in the same way as `live`, so that the fingerprints cover the same fields.
        let now = desired.read(&api.get(name).await?)?.to_json();
        let version = &now["metadata"]["resourceVersion"];
        if *version == patch["metadata"]["resourceVersion"]
            || live.map(fingerprint) != Some(fingerprint(&now))
        {
            break;
        }

        patch["metadata"]["resourceVersion"] = version.clone();
        outcome = api.patch(name, &params, &Patch::Apply(&patch)).await;
    }
    desired.read(&outcome?)
}

/// Makes the operator the field manager of a restored object. Returns its new resource version; `None` for other objects.
async fn take_over(
    api: &Api<DynamicObject>,
    name: &str,
    live: &Value,
    desired: &Value,
) -> kube::Result<Option<String>> {
    let Some(fields) = plan::objects::takeover::managed_fields(FIELD_MANAGER, live, desired) else {
        return Ok(None);
    };
    let patch = json!({"metadata": {"resourceVersion": live["metadata"]["resourceVersion"], "managedFields": fields}});
    let params = PatchParams { field_manager: Some(FIELD_MANAGER.to_owned()), ..PatchParams::default() };
    let written = api.patch(name, &params, &Patch::Merge(patch)).await?.metadata;
    tracing::info!(
        kind = desired["kind"].as_str(),
        namespace = written.namespace,
        name,
        "took over a restored object"
    );
    Ok(written.resource_version)
}

/// The objects of a kind in a namespace.
pub(crate) fn objects<E: Env>(
    context: &Context<E>,
    namespace: &str,
    resource: &ApiResource,
) -> Api<DynamicObject> {
    context.namespaced(namespace, resource)
}

/// Parses a response of the API server.
pub(crate) fn to_object(kind: Kind, response: &DynamicObject) -> kube::Result<Object> {
    Object::from_json(kind, to_value(response)?).map_err(kube::Error::SerdeError)
}

/// An object as plain JSON.
pub(crate) fn to_value(object: &impl serde::Serialize) -> kube::Result<Value> {
    serde_json::to_value(object).map_err(kube::Error::SerdeError)
}

/// A merge patch that turns `before` into `after`. Removed fields are set to null at any depth, because a merge patch
/// leaves missing fields unchanged.
pub(crate) fn replacing(before: &Value, mut after: Value) -> Value {
    if let (Value::Object(before), Value::Object(after)) = (before, &mut after) {
        for (field, before) in before {
            let value = after.remove(field).unwrap_or_default();
            after.insert(field.clone(), replacing(before, value));
        }
    }
    after
}

/// A hash of a live object without its status and the metadata that every write changes.
fn fingerprint(live: &Value) -> u64 {
    let mut live = live.clone();
    if let Some(object) = live.as_object_mut() {
        object.retain(|field, _| field != "status" && !TYPE.contains(&field.as_str()));
    }
    if let Some(metadata) = live.get_mut("metadata").and_then(Value::as_object_mut) {
        for field in ["resourceVersion", "generation", "managedFields"] {
            metadata.remove(field);
        }
    }
    hash_of(&live)
}

fn hash_of(value: &Value) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.to_string().hash(&mut hasher);
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_patch_removes_fields_at_any_depth() {
        let before =
            json!({"plan": {"hash": "a", "moves": {"bytes": 1}}, "nodes": "1/1", "preview": {"of": "x"}});
        let after = json!({"plan": {"hash": "a"}, "nodes": "1/1"});
        let patch = json!({"plan": {"hash": "a", "moves": null}, "nodes": "1/1", "preview": null});
        assert_eq!(replacing(&before, after), patch);
    }

    #[test]
    fn the_fingerprint_ignores_status_and_resource_version() {
        let live = json!({"metadata": {"name": "a", "resourceVersion": "1"}, "spec": {"x": 1}, "status": {}});
        let mut other = live.clone();
        other["metadata"]["resourceVersion"] = json!("2");
        other["status"] = json!({"ready": true});
        assert_eq!(fingerprint(&live), fingerprint(&other));
        other["spec"]["x"] = json!(2);
        assert_ne!(fingerprint(&live), fingerprint(&other));
    }

    #[test]
    fn an_object_is_untouched_until_a_field_differs_or_another_manager_sets_one() {
        let desired = json!({"kind": "Service", "spec": {"ports": [{"port": 1}], "externalIPs": []}});
        let managers =
            json!([{"manager": FIELD_MANAGER}, {"manager": "kubernetes", "subresource": "status"}]);
        let live = json!({"metadata": {"managedFields": managers}, "spec": {"ports": [{"port": 1, "protocol": "TCP"}]}});
        assert!(is_untouched(&live, &desired));

        for (pointer, value) in [
            ("/spec/ports/0/port", json!(2)),
            ("/spec/ports", json!([{"port": 1}, {"port": 2}])),
            ("/spec", json!({})),
            ("/metadata/managedFields/1/subresource", json!("scale")),
        ] {
            let mut touched = live.clone();
            *touched.pointer_mut(pointer).unwrap() = value;
            assert!(!is_untouched(&touched, &desired), "{touched}");
        }
    }

    #[test]
    fn a_removed_field_is_detected_without_the_cache() {
        let more = json!({"spec": {"a": 1, "b": 2}});
        let less = json!({"spec": {"a": 1}});
        assert!(
            is_untouched(&with_hash(&more), &with_hash(&more))
                && !is_untouched(&with_hash(&more), &with_hash(&less))
        );
    }

    #[test]
    fn a_patch_sets_removed_fields_to_null() {
        let patch = replacing(&json!({"a": 1, "b": 2}), json!({"b": 3}));
        assert_eq!(patch, json!({"a": null, "b": 3}));
    }
}
