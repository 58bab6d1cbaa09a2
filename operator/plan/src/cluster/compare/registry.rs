//! Compares the schema registry's objects.

use super::{Plan, add_object};
use crate::cluster::Facts;
use crate::cluster::decide::Allowed;
use crate::cluster::live::registry::{id, ids};
use crate::objects::object::{Object, ObjectExt};
use crate::{Kind, ObjectId};

/// Adds the writes and deletions of the registry's objects.
pub(super) fn add(facts: &Facts, objects: Vec<Object>, allowed: &Allowed, plan: &mut Plan) {
    let cluster = &facts.cluster;
    let allowed = &Allowed { updates: allowed.updates && allowed.creates, ..*allowed };
    let is_due = |id: &ObjectId| allowed.updates && facts.own(id).is_some_and(|live| !live.is_terminating());
    if objects.is_empty() {
        // One at a time, so that the pods are deleted before their NetworkPolicy.
        let remaining = ids(cluster).into_iter().rev().find(|id| facts.own(id).is_some());
        return plan.deletions.extend(remaining.filter(is_due));
    }

    // A registry that has been deployed gets its missing objects back even while changes are held.
    if !allowed.updates && facts.status.schema_registry.is_none() {
        return;
    }

    let has_policy = objects.iter().any(|object| object.kind() == Kind::NetworkPolicy);
    plan.deletions.extend(Some(id(cluster, Kind::NetworkPolicy)).filter(|id| !has_policy && is_due(id)));
    objects.into_iter().for_each(|object| add_object(facts, object, allowed, plan));
}
