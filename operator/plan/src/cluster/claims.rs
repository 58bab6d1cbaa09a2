//! The claims of the volumes. The StatefulSet makes them; here they grow, and are marked with whose data they have.

use api::{Pool, Quantity};
use serde_json::{Value, json};

use super::names::{CLUSTER_ID, FORMED, Names, node_ids};
use super::pods::{find, is_ready};
use super::{Concern, Facts, Identity, ObjectChange, Problem};
use crate::object::{annotation, text};

/// The changes of claims. Without an identity they only grow.
pub(super) fn changes(
    facts: &Facts,
    identity: Option<&Identity>,
    problems: &mut Vec<Problem>,
) -> Vec<ObjectChange> {
    let mut changes = Vec::new();
    for pool in &facts.cluster.spec.pools {
        let claims = |node_id| Names(&facts.cluster).claims(pool, node_id).map(move |id| (node_id, id));
        for (node_id, id) in node_ids(pool).flat_map(claims) {
            let Some(claim) = facts.objects.get(&id) else { continue };
            // What is on the volume is known to be this cluster's once a broker serves it.
            let is_served = find(facts, &Names(&facts.cluster).pod(pool, node_id)).is_some_and(is_ready);
            match annotation(claim, CLUSTER_ID).zip(identity) {
                Some((found, identity)) if found != identity.cluster_id => {
                    let message = format!(
                        "{id} has the data of cluster {found}, not of {}: delete it to lose that data, or give the \
                         cluster another name",
                        identity.cluster_id
                    );
                    problems.push(Problem::stalled("ForeignVolume", message).of(Concern::Storage));
                }
                _ => {
                    let mut patch = json!({});
                    if let Some(identity) = identity.filter(|_| is_served) {
                        if annotation(claim, CLUSTER_ID).is_none() {
                            patch["metadata"]["annotations"][CLUSTER_ID] = json!(identity.cluster_id);
                        }
                        if annotation(claim, FORMED) != Some("true") {
                            patch["metadata"]["annotations"][FORMED] = json!("true");
                        }
                    }
                    // What is left of a node that begins anew must not keep its new volume from being formatted.
                    if !is_served
                        && facts.beginning_anew.contains(&node_id)
                        && annotation(claim, FORMED) == Some("true")
                    {
                        patch["metadata"]["annotations"][FORMED] = json!("false");
                    }
                    if patch != json!({}) {
                        changes.push(ObjectChange { id: id.clone(), patch });
                    }
                    if let Some(size) = growth(pool, claim) {
                        let patch =
                            json!({"spec": {"resources": {"requests": {"storage": size.to_string()}}}});
                        changes.push(ObjectChange { id, patch });
                    }
                }
            }
        }
    }
    changes
}

/// Whether a claim becomes larger by a change.
pub(super) fn is_growth(change: &ObjectChange) -> bool {
    change.patch.pointer("/spec/resources/requests/storage").is_some()
}

/// The size to grow to. A volume that somebody has made larger than wanted stays so.
fn growth<'a>(pool: &'a Pool, claim: &Value) -> Option<&'a Quantity> {
    let found: Quantity = text(claim, "/spec/resources/requests/storage").parse().ok()?;
    (found.bytes() < pool.storage.size.bytes()).then_some(&pool.storage.size)
}
