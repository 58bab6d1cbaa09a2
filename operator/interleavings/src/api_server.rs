//! A model of the Kubernetes API server for one namespace: resource versions, generations, preconditions, patches,
//! finalizers, graceful deletion, evictions that respect PDBs, and the event history that watches read. [`crate::replay`]
//! compares it with a real API server.
//!
//! It validates nothing, applies defaults only to custom resources, and supports a single field manager.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock};

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::call::{Call, DEPLOYMENT, Kind, PDB, POD, PVC, STATEFUL_SET, Verb};
use crate::object::{self, fields, has_label, is_terminating, list, number, selects};

/// The only namespace.
pub const NAMESPACE: &str = "shop";

/// An object or a list, or the HTTP status code of an error.
pub type ApiResult = Result<Arc<Value>, u16>;

pub const NOT_FOUND: u16 = 404;
pub const CONFLICT: u16 = 409;
pub const GONE: u16 = 410;
const INVALID: u16 = 422;
const TOO_MANY_REQUESTS: u16 = 429;

static CRDS: LazyLock<[Value; 9]> = LazyLock::new(api::crds);

/// A watch event.
#[derive(Clone)]
pub struct WatchEvent {
    pub kind: Kind,
    /// `ADDED`, `MODIFIED` or `DELETED`.
    pub event_type: &'static str,
    pub object: Arc<Value>,
}

/// The stored objects and their history.
#[derive(Default)]
pub struct ApiServer {
    objects: BTreeMap<Kind, BTreeMap<String, Arc<Value>>>,
    /// The last applied configuration, by UID.
    applied: BTreeMap<String, Value>,
    /// Every watch event. The first has resource version 1.
    pub history: Vec<WatchEvent>,
    /// Every call with its response, if recording is enabled.
    pub record: Option<Vec<(Call, ApiResult)>>,
}

impl ApiServer {
    pub fn get(&self, kind: Kind, name: &str) -> Option<Arc<Value>> {
        self.objects.get(&kind)?.get(name).cloned()
    }

    pub fn all(&self, kind: Kind) -> Vec<Arc<Value>> {
        self.objects.get(&kind).into_iter().flat_map(BTreeMap::values).cloned().collect()
    }

    /// Handles a call atomically.
    pub fn handle(&mut self, call: &Call, now: Timestamp) -> ApiResult {
        let result = self.execute(call, now);
        if let Some(record) = &mut self.record {
            record.push((call.clone(), result.clone()));
        }
        result
    }

    /// The UIDs of all objects.
    pub fn uids(&self) -> BTreeSet<String> {
        self.objects
            .values()
            .flat_map(BTreeMap::values)
            .map(|object| object::uid(object).to_owned())
            .collect()
    }

    fn execute(&mut self, call: &Call, now: Timestamp) -> ApiResult {
        let kind = call.kind;
        let body = &call.body;
        let object = match (call.verb, self.get(kind, &call.name)) {
            (Verb::Watch(_), _) => unreachable!("watches read the history"),
            (Verb::List, _) => self.list(kind, &call.name),
            (Verb::Create, Some(_)) => return Err(CONFLICT),
            (Verb::Apply, None) if !body["metadata"]["uid"].is_null() => return Err(CONFLICT),
            (Verb::Create | Verb::Apply, None) => self.create(call, now),
            (_, None) => return Err(NOT_FOUND),
            (Verb::Get, Some(live)) => live,
            (Verb::Delete, Some(live)) => self.remove(kind, live, body, now)?,
            (Verb::Evict, Some(live)) => self.handle_eviction(live, &body["deleteOptions"], now)?,
            (Verb::Replace | Verb::Apply | Verb::Merge | Verb::MergeStatus, Some(live)) => {
                self.update(call, live)?
            }
        };
        if call.verb == Verb::Apply {
            self.applied.insert(object::uid(&object).to_owned(), body.clone());
        }
        Ok(object)
    }

    fn list(&self, kind: Kind, selector: &str) -> Arc<Value> {
        let items = self.all(kind).into_iter().filter(|object| has_label(object, selector));
        let mut list = json!({"metadata": {"resourceVersion": self.history.len().to_string()}});
        list["items"] = items.map(Arc::unwrap_or_clone).collect();
        Arc::new(list)
    }

    fn create(&mut self, call: &Call, now: Timestamp) -> Arc<Value> {
        let mut object = call.body.clone();
        let metadata = &mut object["metadata"];
        metadata["namespace"] = json!(NAMESPACE);
        metadata["uid"] = json!(format!("uid-{}", self.history.len()));
        metadata["creationTimestamp"] = json!(now.to_string());

        match call.kind {
            STATEFUL_SET | DEPLOYMENT | PDB => metadata["generation"] = json!(1),
            kind if kind.is_custom() => metadata["generation"] = json!(1),
            PVC => metadata["finalizers"] = json!(["kubernetes.io/pvc-protection"]),
            POD => object["status"] = json!({"phase": "Pending"}),
            _ => {}
        }

        self.store(call.kind, "ADDED", defaulted(call.kind, object))
    }

    fn update(&mut self, call: &Call, live: Arc<Value>) -> ApiResult {
        let Call { verb, kind, body, .. } = call;
        if differs(&body["metadata"], &live, "resourceVersion") {
            return Err(CONFLICT);
        }

        let ignores_uid = *verb == Verb::MergeStatus && kind.is_custom();
        if differs(&body["metadata"], &live, "uid") && !ignores_uid {
            return Err(INVALID);
        }

        let mut object = Value::clone(&live);
        match verb {
            Verb::Replace => object = body.clone(),
            Verb::MergeStatus => json_patch::merge(&mut object["status"], &body["status"]),
            _ => json_patch::merge(&mut object, body),
        }

        if let Some(before) = self.applied.get(object::uid(&live)).filter(|_| *verb == Verb::Apply) {
            prune_unapplied(&mut object, before, body);
        }
        for own in ["uid", "resourceVersion"] {
            object["metadata"][own] = live["metadata"][own].clone();
        }

        let mut object = defaulted(*kind, object);
        // A custom resource's default status is stored only by its second write.
        let is_as_created = self
            .history
            .iter()
            .any(|change| change.event_type == "ADDED" && Arc::ptr_eq(&change.object, &live));
        if object == *live && !(is_as_created && kind.is_custom()) {
            return Ok(live);
        }
        if object["spec"] != live["spec"] {
            bump_generation(&mut object);
        }

        let is_released =
            *kind != POD && is_terminating(&object) && list(&object["metadata"]["finalizers"]).is_empty();
        Ok(self.store(*kind, if is_released { "DELETED" } else { "MODIFIED" }, object))
    }

    fn remove(&mut self, kind: Kind, live: Arc<Value>, options: &Value, now: Timestamp) -> ApiResult {
        check_preconditions(&live, options)?;
        let own_grace = number(&live["spec"]["terminationGracePeriodSeconds"]);
        let grace_seconds = options["gracePeriodSeconds"].as_i64().unwrap_or(own_grace);
        let mut object = Value::clone(&live);
        if grace_seconds == 0 && list(&live["metadata"]["finalizers"]).is_empty() {
            return Ok(self.store(kind, "DELETED", object));
        }
        if is_terminating(&live) {
            return Ok(live);
        }

        let due = now + SignedDuration::from_secs(grace_seconds);
        object["metadata"]["deletionTimestamp"] = json!(due.to_string());
        bump_generation(&mut object);
        Ok(self.store(kind, "MODIFIED", object))
    }

    /// Evicts a pod. The PDB is charged before the preconditions are checked.
    fn handle_eviction(&mut self, pod: Arc<Value>, options: &Value, now: Timestamp) -> ApiResult {
        let counts = !is_terminating(&pod) && pod["status"]["phase"] == "Running";
        if let Some(budget) = self.all(PDB).into_iter().find(|budget| counts && selects(budget, &pod)) {
            let status = &budget["status"];
            let is_healthy =
                (1..=number(&status["currentHealthy"])).contains(&number(&status["desiredHealthy"]));
            let spares_unready = is_healthy || budget["spec"]["unhealthyPodEvictionPolicy"] == "AlwaysAllow";
            if object::is_ready(&pod) || !spares_unready {
                let allowed = number(&status["disruptionsAllowed"]);
                if allowed == 0 || status["observedGeneration"] != budget["metadata"]["generation"] {
                    return Err(TOO_MANY_REQUESTS);
                }
                let mut budget = Value::clone(&budget);
                budget["status"]["disruptionsAllowed"] = json!(allowed - 1);
                self.store(PDB, "MODIFIED", budget);
            }
        }

        check_preconditions(&pod, options)?;
        let mut conditions = list(&pod["status"]["conditions"]).to_vec();
        let mark = json!({"type": "DisruptionTarget", "status": "True"});
        if conditions.contains(&mark) {
            return Ok(pod);
        }

        conditions.push(mark);
        let mut pod = Value::clone(&pod);
        pod["status"]["conditions"] = conditions.into();
        let pod = self.store(POD, "MODIFIED", pod);
        self.remove(POD, pod, &Value::Null, now)
    }

    fn store(&mut self, kind: Kind, event_type: &'static str, mut object: Value) -> Arc<Value> {
        object["metadata"]["resourceVersion"] = json!((self.history.len() + 1).to_string());
        let name = object::name(&object).to_owned();
        let object = Arc::new(object);
        let objects = self.objects.entry(kind).or_default();
        match event_type {
            "DELETED" => objects.remove(&name),
            _ => objects.insert(name, Arc::clone(&object)),
        };
        self.history.push(WatchEvent { kind, event_type, object: Arc::clone(&object) });
        object
    }
}

/// Whether a metadata field is specified and differs from the live object's.
fn differs(specified: &Value, live: &Value, field: &str) -> bool {
    !specified[field].is_null() && specified[field] != live["metadata"][field]
}

/// Whether the preconditions of a deletion hold.
fn check_preconditions(live: &Value, options: &Value) -> Result<(), u16> {
    let is_other =
        ["uid", "resourceVersion"].iter().any(|field| differs(&options["preconditions"], live, field));
    if is_other { Err(CONFLICT) } else { Ok(()) }
}

fn bump_generation(object: &mut Value) {
    if let Some(generation) = object["metadata"].get_mut("generation") {
        *generation = json!(number(generation) + 1);
    }
}

/// Removes the fields that the previous apply set and this one does not.
fn prune_unapplied(object: &mut Value, before: &Value, now: &Value) {
    let Some(object) = object.as_object_mut() else { return };
    for (field, before) in fields(before) {
        match (object.get_mut(field), now.get(field)) {
            (Some(part), Some(now)) => prune_unapplied(part, before, now),
            _ => drop(object.remove(field)),
        }
    }
}

/// Applies the defaults of a custom resource's CRD.
fn defaulted(kind: Kind, mut object: Value) -> Value {
    fn fill(value: &mut Value, schema: &Value) {
        for item in value.as_array_mut().into_iter().flatten() {
            fill(item, &schema["items"]);
        }
        for (field, schema) in fields(&schema["properties"]) {
            if let Some(default) = schema.get("default").filter(|_| value.get(field).is_none()) {
                value[field] = default.clone();
            }
            if let Some(part) = value.get_mut(field) {
                fill(part, schema);
            }
        }
    }
    if let Some(crd) = CRDS.iter().find(|one| one["spec"]["names"]["kind"] == kind.name) {
        fill(&mut object, &crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]);
    }
    object
}
