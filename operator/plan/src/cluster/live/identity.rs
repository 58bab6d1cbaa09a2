//! The Kafka identity of a cluster.
//!
//! The cluster ID is generated once and stored in a Secret and on each PVC. A cluster that is deleted and recreated finds
//! its PVCs and takes their ID. If they have none, it looks at their volumes: see [`super::adoption`].

use std::collections::{BTreeMap, BTreeSet};

use api::Pool;
use k8s_openapi::api::core::v1::Secret;
use render::UNKNOWN_CLUSTER_ID;

use super::ownership::is_being_deleted;
use super::{adoption, pods, pvcs, stale};
use crate::cluster::names::{CLUSTER_ID, FORMED, Names, controller_pools, node_ids};
use crate::cluster::{Facts, Owner, Problem, owner, problem};
use crate::objects::object::{ObjectExt, StatefulSetExt, TypedObject, secret_bytes};
use crate::{Kind, ObjectId, Reason};

/// The key of the identity Secret with the image that all nodes were last ready with.
pub(in crate::cluster) const IMAGE_KEY: &str = "image";

/// The identity of a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    /// The Kafka cluster ID.
    pub cluster_id: String,
    /// The nodes that have been ready at least once. An empty volume on such a node means data loss.
    pub formed_nodes: BTreeSet<i32>,
    /// The initial voters. Other controllers join as observers and become voters once they have caught up.
    pub initial_controllers: BTreeSet<i32>,
}

pub(in crate::cluster) fn identity(facts: &Facts) -> Result<Identity, Problem> {
    let mut formed_nodes: BTreeSet<i32> = formed_nodes(facts).collect();
    let names = Names(&facts.cluster);
    let nodes: BTreeMap<i32, &Pool> = nodes(facts).map(|(pool, id)| (id, pool)).collect();
    let pvcs = nodes.iter().flat_map(|(id, pool)| names.pvcs(pool, *id));
    let pvcs: Vec<_> = pvcs.filter_map(|id| facts.own(&id).map(|pvc| (id, pvc))).collect();
    // A cluster recreated with fewer volumes would start without the data on the extra PVCs.
    let beyond = pvcs::all(facts).find_map(|pvc| {
        let pool = nodes.get(&pvc.node_id).filter(|pool| pool.name == pvc.pool)?;
        let is_kept = is_formed(pvc.object) && !is_being_deleted(facts, pvc.object);
        (pvc.volume >= pool.storage.volumes && is_kept).then_some((pvc.id, pool))
    });
    if let Some((id, pool)) = beyond {
        let message = format!(
            "{id} has partitions, but pool {} has only {} volume(s) per node: recreate the KafkaCluster with its \
            previous storage.volumes",
            pool.name, pool.storage.volumes
        );
        return Err(Problem::stalled(Reason::ForeignVolume, message));
    }

    if let Some((id, secret)) = secret(facts) {
        let Some(cluster_id) = decoded(secret, "clusterId").filter(|id| !id.is_empty()) else {
            let message = format!(
                "{id} has no clusterId: set that key to the value of the annotation {CLUSTER_ID} on the cluster's PVCs"
            );
            return Err(Problem::stalled(Reason::IdentityLost, message));
        };

        if cluster_id == UNKNOWN_CLUSTER_ID {
            return Ok(adoption::next_identity(facts));
        }

        // A node that was removed and is added again starts empty, like one that has lost its volume.
        let listed = |key| {
            let ids = decoded(secret, key)?;
            let counts = |id: &i32| nodes.contains_key(id) && !facts.starting_empty.contains(id);
            Some(ids.split(',').filter_map(|id| id.parse().ok()).filter(counts).collect())
        };
        formed_nodes.extend(listed("formedNodes").unwrap_or(BTreeSet::new()));

        // The PVCs of a new cluster were bound to volumes with data.
        if formed_nodes.is_empty() && adoption::has_rejected_volume(facts) {
            return Ok(adoption::unknown(facts));
        }

        let initial_controllers = listed("initialControllers");
        let initial_controllers =
            initial_controllers.unwrap_or_else(|| initial_controllers_of(facts, &formed_nodes));
        return Ok(Identity { cluster_id, formed_nodes, initial_controllers });
    }

    // The former cluster's data and identity are deleted with these PVCs.
    if let Some((id, _)) = pvcs.iter().find(|(_, pvc)| is_being_deleted(facts, *pvc)) {
        let message = format!("{id} of a previous cluster with this name is still being deleted");
        return Err(Problem::transient(Reason::WaitingForDeletion, message));
    }
    let mut ids: BTreeSet<&str> = pvcs.iter().filter_map(|(_, pvc)| pvc.annotation(CLUSTER_ID)).collect();
    // A StatefulSet that was restored without the Secret has the identity too.
    let mut placements = facts.own_stateful_sets().filter_map(|set| stale::placement(set.template()?));
    let restored = placements.find(|placement| ids.is_empty() && !placement.formed_nodes.is_empty());
    if let Some(placement) = &restored {
        ids.insert(&placement.cluster_id);
        formed_nodes.extend(&placement.formed_nodes);
    }
    let may_have_data =
        !pvcs.is_empty() || facts.cluster.metadata.annotations.contains_key(adoption::ADOPT_VOLUMES);
    if ids.contains(UNKNOWN_CLUSTER_ID) || (ids.is_empty() && may_have_data) {
        return Ok(adoption::unknown(facts));
    }
    let initial_controllers = initial_controllers_of(facts, &formed_nodes);
    let identity = |cluster_id| Identity { cluster_id, formed_nodes, initial_controllers };
    match ids.len() {
        0 => Ok(for_new_cluster(facts)),
        1 => Ok(identity(ids.into_iter().collect())),
        _ => {
            let describe = |id: &str| {
                let of_id = pvcs.iter().filter(|(_, pvc)| pvc.annotation(CLUSTER_ID) == Some(id));
                format!("{id} on {}", problem::listed_pvcs(&of_id.map(|(name, _)| name).collect::<Vec<_>>()))
            };
            let ids: Vec<String> = ids.into_iter().map(describe).collect();
            let message = format!(
                "the PVCs have different cluster IDs ({}): restore the PVCs of one cluster under these names; see \
                 docs/backup/restore-a-cluster.md#restore-from-volumes-or-snapshots",
                ids.join("; ")
            );
            Err(Problem::stalled(Reason::ForeignVolume, message))
        }
    }
}

/// The identity of a cluster that has no data.
pub(in crate::cluster) fn for_new_cluster(facts: &Facts) -> Identity {
    Identity {
        cluster_id: facts.new_cluster_id.clone(),
        formed_nodes: BTreeSet::new(),
        initial_controllers: initial_controllers_of(facts, &BTreeSet::new()),
    }
}

/// The formed nodes that have a new PVC, because one with their data was deleted.
pub fn nodes_with_new_volumes(facts: &Facts) -> BTreeSet<i32> {
    if adoption::is_pending(facts) {
        return BTreeSet::new();
    }

    let names = Names(&facts.cluster);
    let listed = secret(facts).and_then(|(_, secret)| decoded(secret, "formedNodes")).unwrap_or_default();
    let listed: BTreeSet<i32> = listed.split(',').filter_map(|id| id.parse().ok()).collect();
    let is_new = |(pool, id): &(&Pool, i32)| {
        let pvcs = names.pvcs(pool, *id).filter_map(|pvc| facts.own(&pvc));
        let mut pvcs = pvcs.filter(|pvc| !pvc.is_terminating());
        pvcs.any(|pvc| pvc.annotation(FORMED).is_none())
            && !pods::find(facts, &names.pod(pool, *id)).is_some_and(pods::is_ready)
    };
    nodes(facts).filter(is_new).map(|(_, id)| id).filter(|id| listed.contains(id)).collect()
}

/// All nodes, each with its pool.
pub(in crate::cluster) fn nodes(facts: &Facts) -> impl Iterator<Item = (&Pool, i32)> {
    facts.cluster.spec.pools.iter().flat_map(|pool| node_ids(pool).map(move |id| (pool, id)))
}

fn is_formed(pvc: &impl ObjectExt) -> bool {
    pvc.annotation(FORMED) == Some("true")
}

/// All controllers of a new cluster, or the formed ones of an existing cluster, whose quorum can only be joined.
fn initial_controllers_of(facts: &Facts, formed_nodes: &BTreeSet<i32>) -> BTreeSet<i32> {
    let all = controller_pools(&facts.cluster).flat_map(node_ids);
    all.filter(|id| formed_nodes.is_empty() || formed_nodes.contains(id)).collect()
}

/// The nodes that are ready or have a PVC marked as formed, except those that start with an empty volume.
fn formed_nodes(facts: &Facts) -> impl Iterator<Item = i32> {
    let names = Names(&facts.cluster);
    let is_formed = move |(pool, id): &(&Pool, i32)| {
        pods::find(facts, &names.pod(pool, *id)).is_some_and(pods::is_ready)
            || !facts.starting_empty.contains(id)
                && names.pvcs(pool, *id).any(|pvc| facts.own(&pvc).is_some_and(is_formed))
    };
    nodes(facts).filter(is_formed).map(|(_, id)| id)
}

/// Whether the cluster ID is stored. A volume formatted with an ID that is then lost would belong to no cluster.
pub(in crate::cluster) fn is_stored(facts: &Facts, identity: &Identity) -> bool {
    stored_text(facts).as_ref() == Some(&identity.cluster_id)
}

/// The cluster ID in the identity Secret, once it is known.
pub(in crate::cluster) fn stored_id(facts: &Facts) -> Option<String> {
    stored_text(facts).filter(|id| id != UNKNOWN_CLUSTER_ID)
}

/// The image in the identity Secret.
pub(in crate::cluster) fn stored_image(facts: &Facts) -> Option<String> {
    secret(facts).and_then(|(_, secret)| decoded(secret, IMAGE_KEY)).filter(|image| !image.is_empty())
}

/// The cluster ID in the identity Secret, which may be [`UNKNOWN_CLUSTER_ID`].
pub(in crate::cluster) fn stored_text(facts: &Facts) -> Option<String> {
    secret(facts).and_then(|(_, secret)| decoded(secret, "clusterId")).filter(|id| !id.is_empty())
}

/// The identity Secret, if the cluster owns it. Another owner is reported when the objects are planned.
fn secret(facts: &Facts) -> Option<(&ObjectId, &Secret)> {
    let id = ObjectId::new(Kind::Secret, Names(&facts.cluster).identity());
    let (id, secret) = facts.objects.get_key_value(&id)?;
    (owner(facts, secret) == Owner::Us).then_some((id, Secret::from_object(secret)?))
}

/// The value of a key as text. A missing key reads as empty.
fn decoded(secret: &Secret, key: &str) -> Option<String> {
    String::from_utf8(secret_bytes(secret, key).unwrap_or_default().to_vec()).ok()
}
