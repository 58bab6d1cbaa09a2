//! The user's labels and annotations of Services, the ServiceAccount and PVCs.
//!
//! Server-side apply removes those that the spec no longer has. PVCs are patched instead, because `volumeClaimTemplates`
//! are immutable; an annotation on each records which keys are the spec's.

use std::collections::BTreeMap;

use api::{ExtraMetadata, KafkaCluster, Pool};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::Kind;
use crate::cluster::Facts;
use crate::cluster::change::ObjectChange;
use crate::cluster::names::{Names, node_ids};
use crate::objects::labels::CLUSTER;
use crate::objects::object::{Object, ObjectExt, Patch, StringMap};
use crate::rules::workload::{Settings, add_missing};

/// On a PVC: the [`Keys`] that came from `storage.metadata`.
const KEYS: &str = "ottla.dev/extra-metadata";

#[derive(Default, Serialize, Deserialize)]
struct Keys {
    labels: Vec<String>,
    annotations: Vec<String>,
}

/// Adds `spec.services` and `spec.serviceAccount` to planned objects. Keys that an object already has are kept.
pub(in crate::cluster) fn apply(cluster: &KafkaCluster, objects: &mut [Object]) {
    for object in objects {
        let extra = match object.kind() {
            Kind::Service => cluster.spec.services.clone(),
            Kind::ServiceAccount => cluster.spec.service_account.clone(),
            _ => None,
        };
        add_missing(object.meta_mut(), &extra.unwrap_or_default());
    }
}

/// Adds `storage.metadata` to the PVC template of a new StatefulSet, for provisioners that read it only at creation.
pub(in crate::cluster) fn apply_to_pvc(cluster: &KafkaCluster, pool: &Pool, metadata: &mut ObjectMeta) {
    add_missing(metadata, &for_pvcs(cluster, pool));
}

/// The patches that give the existing PVCs their pool's `storage.metadata`.
pub(in crate::cluster) fn pvc_changes(facts: &Facts) -> Vec<ObjectChange> {
    let cluster = &facts.cluster;
    let mut changes = Vec::new();
    // A pool that is being removed has no metadata in the spec any more, and its PVCs keep theirs.
    for pool in cluster.spec.pools.iter().filter(|pool| !cluster.spec.paused && facts.running(pool).is_some())
    {
        let desired = for_pvcs(cluster, pool);
        let staying = node_ids(pool).filter(|id| !facts.leaving.contains(id));
        for id in staying.flat_map(|node_id| Names(cluster).pvcs(pool, node_id)) {
            let pvc = facts.own_as::<PersistentVolumeClaim>(&id);
            let Some(pvc) = pvc.filter(|pvc| pvc.label(CLUSTER).is_some() && !pvc.is_terminating()) else {
                continue;
            };

            let keys = pvc.annotation(KEYS).and_then(|keys| serde_json::from_str(keys).ok());
            let mut before: Keys = keys.unwrap_or_default();
            before.annotations.push(KEYS.to_owned());

            let labels = difference(pvc.metadata.labels.as_ref(), before.labels, &desired.labels);
            let annotations =
                difference(pvc.metadata.annotations.as_ref(), before.annotations, &desired.annotations);
            if !labels.is_empty() || !annotations.is_empty() {
                changes.push(ObjectChange { id, patch: Patch::Entries { labels, annotations } });
            }
        }
    }
    changes
}

/// The inherited metadata and the pool's `storage.metadata`, with the record of their keys.
fn for_pvcs(cluster: &KafkaCluster, pool: &Pool) -> ExtraMetadata {
    let inherited = Settings::for_cluster(&cluster.spec).metadata().for_pvcs();
    let mut extra = inherited.overridden_by(pool.storage.metadata.as_ref());
    if extra != ExtraMetadata::default() {
        let [labels, annotations] =
            [&extra.labels, &extra.annotations].map(|map| map.keys().cloned().collect());
        extra.annotations.insert(KEYS.to_owned(), json!(Keys { labels, annotations }).to_string());
    }
    extra
}

/// The entries to set, and with `None` those of `before` to remove.
fn difference(
    live: Option<&StringMap>,
    before: Vec<String>,
    desired: &StringMap,
) -> BTreeMap<String, Option<String>> {
    let keys = before.into_iter().chain(desired.keys().cloned());
    let differing = keys.filter(|key| live.and_then(|live| live.get(key)) != desired.get(key));
    differing.map(|key| (key.clone(), desired.get(&key).cloned())).collect()
}
