//! Which cluster this is, in Kafka's eyes.
//!
//! The id is drawn once and kept in a Secret, and on each claim: a cluster that is deleted and applied again finds its
//! claims and takes their id.

use std::collections::{BTreeMap, BTreeSet};

use api::Pool;
use k8s_openapi::api::core::v1::Secret;

use super::names::{CLUSTER_ID, FORMED, Names, controller_pools, node_ids};
use super::ownership::is_going;
use super::{Facts, Owner, Problem, claims, owner, pods};
use crate::object::{ObjectExt, TypedObject, secret_bytes};
use crate::{Kind, ObjectId, Reason};

/// Which cluster this is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    /// Kafka's id of it.
    pub cluster_id: String,
    /// The nodes that have served: from then on an empty volume of theirs has lost its data.
    pub formed_nodes: BTreeSet<i32>,
    /// The controllers that have a vote from the first moment on. Others join, and get theirs once they have caught up.
    pub initial_controllers: BTreeSet<i32>,
}

pub(super) fn identity(facts: &Facts) -> Result<Identity, Problem> {
    let mut formed_nodes: BTreeSet<i32> = formed_nodes(facts).collect();
    let names = Names(&facts.cluster);
    let nodes: BTreeMap<i32, &Pool> = nodes(facts).map(|(pool, id)| (id, pool)).collect();
    let claims = nodes.iter().flat_map(|(id, pool)| names.claims(pool, *id));
    let claims: Vec<_> = claims.filter_map(|id| facts.own(&id).map(|claim| (id, claim))).collect();
    // A cluster that is applied again would begin without what is on it.
    let beyond = claims::all(facts).find_map(|claim| {
        let pool = nodes.get(&claim.node_id).filter(|pool| pool.name == claim.pool)?;
        let is_kept = is_formed(claim.object) && !is_going(facts, claim.object);
        (claim.volume >= pool.storage.volumes && is_kept).then_some((claim.id, pool))
    });
    if let Some((id, pool)) = beyond {
        let message = format!(
            "{id} has partitions, but pool {} has only {} volume(s) a node: delete the KafkaCluster and apply it with the \
             storage.volumes that it had, or delete the claim to lose what is on it",
            pool.name, pool.storage.volumes
        );
        return Err(Problem::stalled(Reason::ForeignVolume, message));
    }

    if let Some((id, secret)) = secret(facts) {
        let Some(cluster_id) = decoded(secret, "clusterId").filter(|id| !id.is_empty()) else {
            let message =
                format!("{id} has no clusterId: delete it, and the id is taken from the claims' annotations");
            return Err(Problem::stalled(Reason::IdentityLost, message));
        };
        // One that has left for good begins anew when it comes again, as one that has lost its volume.
        let listed = |key| {
            let ids = decoded(secret, key)?;
            let counts = |id: &i32| nodes.contains_key(id) && !facts.beginning_anew.contains(id);
            Some(ids.split(',').filter_map(|id| id.parse().ok()).filter(counts).collect())
        };
        formed_nodes.extend(listed("formedNodes").unwrap_or(BTreeSet::new()));
        let initial_controllers = listed("initialControllers");
        let initial_controllers =
            initial_controllers.unwrap_or_else(|| initial_controllers_of(facts, &formed_nodes));
        return Ok(Identity { cluster_id, formed_nodes, initial_controllers });
    }

    // Their data goes with them, and with it the former cluster's identity.
    if let Some((id, _)) = claims.iter().find(|(_, claim)| is_going(facts, *claim)) {
        let message = format!("{id} of a former cluster of this name is still being deleted");
        return Err(Problem::passing(Reason::WaitingForDeletion, message));
    }
    let ids: BTreeSet<&str> = claims.iter().filter_map(|(_, claim)| claim.annotation(CLUSTER_ID)).collect();
    let initial_controllers = initial_controllers_of(facts, &formed_nodes);
    let identity = |cluster_id| Identity { cluster_id, formed_nodes, initial_controllers };
    match ids.len() {
        0 => Ok(identity(facts.drawn_cluster_id.clone())),
        1 => Ok(identity(ids.into_iter().collect())),
        _ => {
            let ids: Vec<&str> = ids.into_iter().collect();
            let message = format!(
                "the claims have the data of different clusters ({}): delete those that are not this one's",
                ids.join(", ")
            );
            Err(Problem::stalled(Reason::ForeignVolume, message))
        }
    }
}

/// The nodes that have served and have a new claim, since somebody has deleted one with their data.
pub fn renewed(facts: &Facts) -> BTreeSet<i32> {
    let names = Names(&facts.cluster);
    let listed = secret(facts).and_then(|(_, secret)| decoded(secret, "formedNodes")).unwrap_or_default();
    let listed: BTreeSet<i32> = listed.split(',').filter_map(|id| id.parse().ok()).collect();
    let is_new = |(pool, id): &(&Pool, i32)| {
        let claims = names.claims(pool, *id).filter_map(|claim| facts.own(&claim));
        let mut claims = claims.filter(|claim| !claim.is_terminating());
        claims.any(|claim| claim.annotation(FORMED).is_none())
            && !pods::find(facts, &names.pod(pool, *id)).is_some_and(pods::is_ready)
    };
    nodes(facts).filter(is_new).map(|(_, id)| id).filter(|id| listed.contains(id)).collect()
}

fn nodes(facts: &Facts) -> impl Iterator<Item = (&Pool, i32)> {
    facts.cluster.spec.pools.iter().flat_map(|pool| node_ids(pool).map(move |id| (pool, id)))
}

fn is_formed(claim: &impl ObjectExt) -> bool {
    claim.annotation(FORMED) == Some("true")
}

/// All controllers of a new cluster. Of one that has served, those that did: a quorum that is there can only be joined.
fn initial_controllers_of(facts: &Facts, formed_nodes: &BTreeSet<i32>) -> BTreeSet<i32> {
    let all = controller_pools(&facts.cluster).flat_map(node_ids);
    all.filter(|id| formed_nodes.is_empty() || formed_nodes.contains(id)).collect()
}

/// The nodes that serve, and those of which a claim says that they have, unless they begin anew.
fn formed_nodes(facts: &Facts) -> impl Iterator<Item = i32> {
    let names = Names(&facts.cluster);
    let has_served = move |(pool, id): &(&Pool, i32)| {
        pods::find(facts, &names.pod(pool, *id)).is_some_and(pods::is_ready)
            || !facts.beginning_anew.contains(id)
                && names.claims(pool, *id).any(|claim| facts.own(&claim).is_some_and(is_formed))
    };
    nodes(facts).filter(has_served).map(|(_, id)| id)
}

/// Whether the API server has the id: a volume that is formatted with one that gets lost is nobody's.
pub(super) fn is_stored(facts: &Facts, identity: &Identity) -> bool {
    stored_id(facts).as_ref() == Some(&identity.cluster_id)
}

/// The cluster ID in the identity Secret.
pub(super) fn stored_id(facts: &Facts) -> Option<String> {
    secret(facts).and_then(|(_, secret)| decoded(secret, "clusterId")).filter(|id| !id.is_empty())
}

/// The cluster's Secret. Whose it is when it is not ours, is said with the other objects.
fn secret(facts: &Facts) -> Option<(&ObjectId, &Secret)> {
    let id = ObjectId::new(Kind::Secret, Names(&facts.cluster).identity());
    let (id, secret) = facts.objects.get_key_value(&id)?;
    Some((id, Secret::of(secret)?)).filter(|_| owner(facts, secret) == Owner::Us)
}

/// The value of a key as text. A missing key reads as empty.
fn decoded(secret: &Secret, key: &str) -> Option<String> {
    String::from_utf8(secret_bytes(secret, key).unwrap_or_default().to_vec()).ok()
}
