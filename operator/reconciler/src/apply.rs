//! Writes of planned objects, and none where nothing has changed.
//!
//! Objects are written by server-side apply, which never takes a field from somebody else: a conflict is an error that
//! names both. What was written and what came of it is remembered, so that an object that is still the same is not
//! written again, whatever the API server has added to it. The next operator remembers nothing, and knows most of them by an
//! annotation.
//!
//! A write names the version that was looked at. One that arrives late, from an operator that is dead by then, cannot take
//! back what its successor has written: a cluster's id, or how many pods there are.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};

use env::Env;
use kube::Api;
use kube::api::{ApiResource, DynamicObject, Patch, PatchParams, ValidationDirective};
use parking_lot::Mutex;
use plan::{Kind, Object, ObjectId};
use serde_json::Value;

use crate::catalog::Key;
use crate::context::Context;
use crate::resources::of_kind;

/// The name under which Kubernetes remembers which fields are ours.
pub(crate) const FIELD_MANAGER: &str = "ottla-operator";

/// The annotation with a hash of what was applied.
const APPLIED: &str = "ottla.dev/applied";
/// The fields that the items of a list do not have.
const TYPE: [&str; 2] = ["kind", "apiVersion"];
/// A version that no object has: an apply that names it makes an object, and changes none.
const NO_VERSION: &str = "1";
/// How often an object is written again whose status has changed meanwhile.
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

/// What was written, by cluster.
#[derive(Default)]
pub(crate) struct Applied {
    clusters: Mutex<HashMap<Key, HashMap<ObjectId, Written>>>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct Written {
    wanted: u64,
    became: u64,
}

impl Applied {
    /// Writes an object of a cluster when it is not `live` already as it was left; returns what it has become.
    pub(crate) async fn apply<E: Env>(
        &self,
        context: &Context<E>,
        cluster: &Key,
        id: &ObjectId,
        wanted: &Object,
        live: Option<&Object>,
    ) -> kube::Result<Option<Object>> {
        let json = wanted.to_json();
        let (hash, json) = (hash_of(&json), marked(&json));
        let live = live.map(Object::to_json);
        let remembered = self.clusters.lock().get(cluster).and_then(|written| written.get(id)).copied();
        let is_left = |live: &Value| match remembered {
            Some(remembered) => remembered == Written { wanted: hash, became: fingerprint(live) },
            None => is_untouched(live, &json),
        };
        if live.as_ref().is_some_and(is_left) {
            return Ok(None);
        }
        let api = objects(context, &cluster.namespace, &of_kind(id.kind));
        let written = write(&api, PatchParams::apply(FIELD_MANAGER), wanted, json, live.as_ref()).await?;
        let became = fingerprint(&written.to_json());
        let mut clusters = self.clusters.lock();
        clusters.entry(cluster.clone()).or_default().insert(id.clone(), Written { wanted: hash, became });
        Ok(Some(written))
    }

    /// Forgets a cluster that is gone.
    pub(crate) fn forget(&self, cluster: &Key) {
        self.clusters.lock().remove(cluster);
    }
}

/// Writes an object unless it is `live` as wanted already, and takes back fields that another manager has changed.
/// Returns what it is then.
pub(crate) async fn enforce<T: Manifest>(
    api: &Api<DynamicObject>,
    wanted: &T,
    live: Option<&T>,
) -> kube::Result<T> {
    let (json, live_json) = (marked(&wanted.to_json()), live.map(T::to_json));
    match live.zip(live_json.as_ref()) {
        Some((live, live_json)) if has_fields(live_json, &json) => Ok(live.clone()),
        _ => write(api, PatchParams::apply(FIELD_MANAGER).force(), wanted, json, live_json.as_ref()).await,
    }
}

/// With the annotation by which it is seen that less is wanted than was written.
fn marked(wanted: &Value) -> Value {
    let mut marked = wanted.clone();
    marked["metadata"]["annotations"][APPLIED] = format!("{:016x}", hash_of(wanted)).into();
    marked
}

/// Whether an object has all that is `wanted`, and nobody else has set more of it than its status.
fn is_untouched(live: &Value, wanted: &Value) -> bool {
    let mut managers = live["metadata"]["managedFields"].as_array().into_iter().flatten();
    managers.all(|one| one["manager"] == FIELD_MANAGER || one["subresource"] == "status")
        && has_fields(live, wanted)
}

/// Whether an object has all that is `wanted`.
fn has_fields(live: &Value, wanted: &Value) -> bool {
    let mut fields = wanted.as_object().into_iter().flatten();
    fields.all(|(field, value)| TYPE.contains(&field.as_str()) || contains(&live[field], value))
}

/// Whether `live` has all that `wanted` says. The API server adds defaults, and leaves out what is empty.
fn contains(live: &Value, wanted: &Value) -> bool {
    match wanted {
        Value::Object(fields) => fields.iter().all(|(field, value)| contains(&live[field], value)),
        Value::Array(items) => {
            live.as_array().map_or(0, Vec::len) == items.len()
                && items.iter().enumerate().all(|(index, item)| contains(&live[index], item))
        }
        _ => live == wanted,
    }
}

/// Applies an object unless more than its status has changed since it was `live`, or since there was none.
async fn write<T: Manifest>(
    api: &Api<DynamicObject>,
    mut params: PatchParams,
    wanted: &T,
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
    }
    let mut outcome = api.patch(name, &params, &Patch::Apply(&patch)).await;
    for _ in 0..RETRY_COUNT_MAX {
        if !matches!(&outcome, Err(kube::Error::Api(status)) if status.code == 409) {
            break;
        }
        // Read in the same way as `live`, so that the fingerprints cover the same fields.
        let now = wanted.read(&api.get(name).await?)?.to_json();
        let version = &now["metadata"]["resourceVersion"];
        if *version == patch["metadata"]["resourceVersion"]
            || live.map(fingerprint) != Some(fingerprint(&now))
        {
            break;
        }
        patch["metadata"]["resourceVersion"] = version.clone();
        outcome = api.patch(name, &params, &Patch::Apply(&patch)).await;
    }
    wanted.read(&outcome?)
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

/// A merge patch that makes one object's part out of another's: of a merge patch, a field that is missing stays as it
/// was, at any depth.
pub(crate) fn replacing(before: &Value, mut after: Value) -> Value {
    if let (Value::Object(before), Value::Object(after)) = (before, &mut after) {
        for (field, before) in before {
            let value = after.remove(field).unwrap_or_default();
            after.insert(field.clone(), replacing(before, value));
        }
    }
    after
}

/// What matters of a live object: all but its status and what each write changes.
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
    use serde_json::json;

    use super::*;

    #[test]
    fn what_is_gone_is_taken_away_at_any_depth() {
        let before =
            json!({"plan": {"hash": "a", "moves": {"bytes": 1}}, "nodes": "1/1", "preview": {"of": "x"}});
        let after = json!({"plan": {"hash": "a"}, "nodes": "1/1"});
        let patch = json!({"plan": {"hash": "a", "moves": null}, "nodes": "1/1", "preview": null});
        assert_eq!(replacing(&before, after), patch);
    }

    #[test]
    fn only_what_matters_counts() {
        let live = json!({"metadata": {"name": "a", "resourceVersion": "1"}, "spec": {"x": 1}, "status": {}});
        let mut other = live.clone();
        other["metadata"]["resourceVersion"] = json!("2");
        other["status"] = json!({"ready": true});
        assert_eq!(fingerprint(&live), fingerprint(&other));
        other["spec"]["x"] = json!(2);
        assert_ne!(fingerprint(&live), fingerprint(&other));
    }

    #[test]
    fn an_object_is_untouched_until_something_is_missing_or_somebody_else_has_set_a_field() {
        let wanted = json!({"kind": "Service", "spec": {"ports": [{"port": 1}], "externalIPs": []}});
        let managers =
            json!([{"manager": FIELD_MANAGER}, {"manager": "kubernetes", "subresource": "status"}]);
        let live = json!({"metadata": {"managedFields": managers}, "spec": {"ports": [{"port": 1, "protocol": "TCP"}]}});
        assert!(is_untouched(&live, &wanted));
        for (pointer, value) in [
            ("/spec/ports/0/port", json!(2)),
            ("/spec/ports", json!([{"port": 1}, {"port": 2}])),
            ("/spec", json!({})),
            ("/metadata/managedFields/1/subresource", json!("scale")),
        ] {
            let mut touched = live.clone();
            *touched.pointer_mut(pointer).unwrap() = value;
            assert!(!is_untouched(&touched, &wanted), "{touched}");
        }
    }

    #[test]
    fn what_is_not_wanted_any_more_is_noticed_without_memory() {
        let (more, less) = (json!({"spec": {"a": 1, "b": 2}}), json!({"spec": {"a": 1}}));
        assert!(
            is_untouched(&marked(&more), &marked(&more)) && !is_untouched(&marked(&more), &marked(&less))
        );
    }

    #[test]
    fn fields_that_went_are_removed() {
        let patch = replacing(&json!({"a": 1, "b": 2}), json!({"b": 3}));
        assert_eq!(patch, json!({"a": null, "b": 3}));
    }
}
