//! The size of a volume that replaces a lost one.
//!
//! A new PVC has the pool's `storage.size`, however far `storage.autoExpand` had expanded the old one. It is expanded
//! before its broker starts and copies its replicas.

use api::Pool;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;

use super::growth::{is_nearly_full, next_size};
use super::identity::nodes;
use super::pvcs::{capacity, requested};
use crate::ObjectId;
use crate::Reason;
use crate::cluster::change::ObjectChange;
use crate::cluster::names::{FORMED, Names};
use crate::cluster::{Concern, Facts, Problem};
use crate::objects::object::{ObjectExt, Patch};

/// A new PVC that is too small for its share of a broker's replicas.
struct SmallVolume {
    id: ObjectId,
    /// The size to request; `None` while the PVC is not bound, or is being expanded.
    size: Option<String>,
}

/// Whether [`Facts::replica_bytes`] needs the size of this node's replicas before the node starts empty.
pub fn needs_replica_bytes(facts: &Facts, node_id: i32) -> bool {
    pool(facts, node_id).is_some_and(|pool| pool.storage.auto_expand.is_some())
}

/// Why a node does not start on its new volumes yet.
pub fn awaited_expansion(facts: &Facts, node_id: i32) -> Option<Problem> {
    let volume = small_volumes(facts, node_id).into_iter().next()?;
    let message = format!(
        "node {node_id} starts once its new PVC {} is expanded to hold its replicas; to start it at the present \
         size, remove storage.autoExpand from its pool",
        volume.id.name
    );
    Some(Problem::transient(Reason::Resizing, message).concerning(Concern::Storage))
}

pub(in crate::cluster) fn expansions(facts: &Facts) -> Vec<ObjectChange> {
    if facts.cluster.spec.paused {
        return Vec::new();
    }
    let volumes = facts.replica_bytes.keys().flat_map(|node_id| small_volumes(facts, *node_id));
    volumes
        .filter_map(|volume| Some(ObjectChange { id: volume.id, patch: Patch::Storage(volume.size?) }))
        .collect()
}

fn small_volumes(facts: &Facts, node_id: i32) -> Vec<SmallVolume> {
    let Some(pool) = pool(facts, node_id) else { return Vec::new() };
    let Some(limit) = &pool.storage.auto_expand else { return Vec::new() };
    let Some(replica_bytes) = facts.replica_bytes.get(&node_id) else { return Vec::new() };
    let needed_bytes = replica_bytes / u64::from(pool.storage.volumes.max(1));

    let mut volumes = Vec::new();
    for id in Names(&facts.cluster).pvcs(pool, node_id) {
        let Some(pvc) = facts.own_as::<PersistentVolumeClaim>(&id) else { continue };
        if pvc.annotation(FORMED).is_some() || grows_when_mounted(pvc) {
            continue;
        }

        let requested_bytes = requested(pvc).map_or(pool.storage.size.bytes(), |size| size.bytes());
        let bytes = capacity(pvc).map_or(requested_bytes, |size| size.bytes());
        if bytes < limit.max_size.bytes() && is_nearly_full(needed_bytes, bytes) {
            let can_request = capacity(pvc).is_some() && requested_bytes <= bytes;
            let size = can_request.then(|| next_size(bytes, needed_bytes, &limit.max_size));
            volumes.push(SmallVolume { id, size });
        }
    }
    volumes
}

/// Whether only the file system is left to expand. The restart that lets the node start empty mounts it again.
fn grows_when_mounted(pvc: &PersistentVolumeClaim) -> bool {
    let mut conditions = pvc.status.iter().flat_map(|status| &status.conditions).flatten();
    conditions.any(|condition| condition.type_ == "FileSystemResizePending" && condition.status == "True")
}

fn pool(facts: &Facts, node_id: i32) -> Option<&Pool> {
    nodes(facts).find(|(_, id)| *id == node_id).map(|(pool, _)| pool)
}
