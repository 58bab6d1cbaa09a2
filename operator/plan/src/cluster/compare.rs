//! The last step of a plan: compares the desired objects with the live ones, as far as changes are allowed.

pub(super) mod adoption;
pub(super) mod configuration;
pub(super) mod corrections;
pub(super) mod fence;
pub(super) mod log_level;
pub(super) mod ownership;
pub(super) mod pvcs;
pub(super) mod racks;
pub(super) mod restarts;
pub(super) mod retention;
pub(super) mod revisions;
pub(super) mod roll;
pub(super) mod rollout;
pub(super) mod stale;

use std::collections::BTreeSet;

use k8s_openapi::api::apps::v1::StatefulSet;

use super::build::{
    Desired, budgets, certificates, exposure, extra_metadata, image, pod_settings, stateful_set,
};
use super::decide::{Allowed, Pods, approval, features};
use super::validate::{Valid, security};
use super::{Facts, Owner, Plan, Restart, expansions, owned, owner, registry, scale};
use crate::object::{Object, TypedObject};
use crate::{Kind, ObjectId};

/// Problems are added in the order of their importance.
pub(super) fn compare(facts: &Facts, valid: Valid, desired: Desired, allowed: &Allowed) -> Plan {
    let Desired { objects, restarts, changes, marks } = desired;
    let mut plan = Plan {
        cluster_id: valid.identity.map(|it| it.cluster_id).filter(|id| id != render::UNKNOWN_CLUSTER_ID),
        changes: marks,
        restarts,
        may_scale: allowed.scales,
        may_change_voters: allowed.changes_voters,
        problems: valid.identity_problems,
        ..Plan::default()
    };
    plan.changes.extend(adoption::changes(facts, &mut plan.problems));
    plan.changes.extend(extra_metadata::pvc_changes(facts));
    plan.changes.extend(racks::changes(facts, &mut plan.problems));
    plan.problems.extend(valid.settings_problems);
    if allowed.changes_online {
        plan.configs = changes.configs;
        plan.changes.extend(changes.volumes);
    } else if allowed.defers {
        plan.problems.extend(approval::hold(facts));
        plan.held = Some(changes);
    }
    features::plan(facts, &mut plan);
    plan.problems.extend(
        features::stranded_groups(facts).filter(|_| plan.restarts.iter().any(Restart::has_new_image)),
    );
    plan.problems.extend(fence::problem(facts));
    plan.restarts.retain(|restart| {
        allowed.restarts == Pods::All || allowed.restarts == Pods::Failing && restart.is_failing
    });
    pod_settings::keep_irreplaceable_pods(facts, &objects, &mut plan);

    let ids: BTreeSet<ObjectId> =
        objects.iter().map(Object::id).chain(registry::ids(&facts.cluster)).collect();
    objects.into_iter().for_each(|object| add_object(facts, object, allowed, &mut plan));
    if allowed.updates {
        plan.deletions = ownership::obsolete_objects(facts, &ids);
        plan.deletions.extend(scale::empty_sets(facts));
    }
    plan.problems.extend(exposure::problems(facts));
    registry::plan(facts, allowed, &mut plan);
    // This does not wait for approval: the pods that both PDBs select cannot be evicted.
    plan.deletions.extend(budgets::obsolete(facts));
    corrections::replace(facts, &mut plan, !allowed.updates);
    plan
}

/// Adds as much of a desired object as is allowed, or the problem of its name.
pub(super) fn add_object(facts: &Facts, object: Object, allowed: &Allowed, plan: &mut Plan) {
    let id = object.id();
    let live = facts.objects.get(&id);
    let written = match (live.map(|live| (owner(facts, live), live)), id.kind) {
        (Some((Owner::Former, _)), _) => {
            return plan.problems.push(ownership::waiting_for_deletion(facts, &id));
        }
        (Some((Owner::Other, live)), _) => {
            return plan.problems.push(ownership::name_taken(facts, &id, live));
        }
        // The certificates and the record of formed nodes cannot wait.
        (_, Kind::Secret) => Some(object),
        _ if !allowed.creates => None,
        (None, Kind::StatefulSet) => allowed.creates_sets.then_some(object),
        // Pod templates do not depend on a PDB.
        (None, _) | (_, Kind::PodDisruptionBudget) => Some(object),
        _ if allowed.updates => Some(object),
        (Some((_, live)), _) => {
            let sets = StatefulSet::of(live).zip(StatefulSet::of(&object));
            sets.and_then(|(live, desired)| stateful_set::held_update(&id, live, desired, allowed.grows))
                .map(Object::from)
        }
    };
    plan.objects.extend(written.map(|object| (id, owned(facts, object))));
}

/// Adds what keeps the data and the running pods intact. It applies whatever the spec's problems are.
pub(super) fn maintain(facts: &Facts, plan: &mut Plan) {
    plan.changes.splice(..0, retention::changes(facts));
    for (id, live) in facts.objects_of::<StatefulSet>().filter(|(_, live)| owner(facts, *live) == Owner::Us) {
        if let Some(object) = stateful_set::with_retention(id, live) {
            plan.objects.retain(|(planned, _)| planned != id);
            plan.objects.push((id.clone(), owned(facts, object)));
        }
    }
    plan.changes.extend(security::refreshes(facts));
    plan.changes.extend(registry::refreshes(facts));
    exposure::follow(facts, plan);
    plan.changes.extend(image::changes(facts));
    plan.changes.extend(expansions(facts, &plan.changes));
    stale::replace(facts, plan);
    // Certificates are renewed even if the spec is invalid: nodes with expired ones cannot connect to each other.
    if let Some(secret) = certificates::secret(facts).filter(|_| certificates::are_stored(facts)) {
        let secret = owned(facts, secret);
        let id = secret.id();
        if plan.objects.iter().all(|(planned, _)| *planned != id) {
            plan.objects.push((id, secret));
        }
    }
}
