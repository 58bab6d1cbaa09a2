//! The last step of a plan: compares the desired objects with the live ones, as far as changes are allowed.

pub(super) mod node_ports;
pub(super) mod racks;
pub(super) mod registry;
pub(super) mod revisions;

use std::collections::BTreeSet;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::discovery::v1::EndpointSlice;

use model::zones::CLIENT_ZONES_KEY;

use super::build::configuration::ConfigChange;
use super::build::exposure::narrowing::{self, Narrowing};
use super::build::upkeep::Upkeep;
use super::build::{Desired, Held, budgets, exposure, extra_metadata, stateful_set};
use super::change::ObjectChange;
use super::decide::features::{self, FeatureChange};
use super::decide::{Allowed, restarts};
use super::live::corrections::for_pool;
use super::live::topic_policies::{self, Enforcement};
use super::live::{self, adoption, approval, client_zones, fence, ownership, pools, stale};
use super::names::Names;
use super::validate::Valid;
use super::{Facts, Problem, Restart, expansions, owned};
use crate::objects::object::{Object, TypedObject};
use crate::rules::policies;
use crate::{Kind, ObjectId};

/// The actions to take, in this order.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Plan {
    /// The Kafka cluster ID, once it is known.
    pub cluster_id: Option<String>,
    /// Patches of PVCs, pods and bootstrap Services.
    pub changes: Vec<ObjectChange>,
    /// Dynamic config changes.
    pub configs: Vec<ConfigChange>,
    /// The objects to apply.
    pub objects: Vec<(ObjectId, Object)>,
    /// The objects to delete.
    pub deletions: Vec<ObjectId>,
    /// The feature levels to update now.
    pub features: Vec<FeatureChange>,
    /// The pods that need a restart.
    pub restarts: Vec<Restart>,
    /// Whether scale-down, partition reassignment and feature updates are allowed now.
    pub may_scale: bool,
    /// Whether voters may be added to or removed from the quorum now.
    pub may_change_voters: bool,
    /// The changes that wait for approval, a maintenance window or the end of a pause. Restarts wait with them.
    pub held: Option<Held>,
    /// The ports whose NetworkPolicy is still to be narrowed. They wait for an approval, and nothing waits with them.
    pub narrowings: Vec<Narrowing>,
    /// The problems, most important first.
    pub problems: Vec<Problem>,
}

pub(super) fn compare(
    facts: &Facts,
    valid: Result<Valid, Problem>,
    desired: Desired,
    upkeep: Upkeep,
    allowed: &Allowed,
) -> Plan {
    let mut plan = match valid {
        Ok(valid) => from_spec(facts, valid, desired, allowed),
        Err(problem) => Plan { problems: vec![problem], ..Plan::default() },
    };
    add_topic_policies(facts, &mut plan);
    with_upkeep(facts, plan, upkeep)
}

/// Only a pause holds the policies, and their problems block nothing else.
fn add_topic_policies(facts: &Facts, plan: &mut Plan) {
    let change = match topic_policies::enforcement(facts) {
        Enforcement::Settled | Enforcement::WaitingForBrokers => return,
        Enforcement::Blocked(problem) => return plan.problems.push(problem),
        Enforcement::Outdated(value) => ConfigChange { key: policies::CONFIG_KEY.to_owned(), value },
    };
    if !facts.cluster.spec.paused {
        // First, so that the defaults of the same commit are checked against them.
        return plan.configs.insert(0, change);
    }

    if plan.held.is_none() {
        plan.problems.extend(approval::hold(facts));
    }
    plan.held.get_or_insert_default().configs.push(change);
}

/// Problems are added in the order of their importance.
fn from_spec(facts: &Facts, valid: Valid, desired: Desired, allowed: &Allowed) -> Plan {
    let (listed, refusals) = restarts::listed(facts, &desired, allowed.restarts);
    let Desired { objects, registry: for_registry, restarts, changes, marks, service_problems } = desired;
    let mut plan = Plan {
        cluster_id: valid.identity.map(|it| it.cluster_id).filter(|id| id != render::UNKNOWN_CLUSTER_ID),
        changes: marks,
        restarts: listed,
        may_scale: allowed.scales,
        may_change_voters: allowed.changes_voters,
        problems: valid.identity_problems,
        ..Plan::default()
    };
    match adoption::changes(facts) {
        Ok(changes) => plan.changes.extend(changes),
        Err(problem) => plan.problems.push(problem),
    }
    plan.changes.extend(extra_metadata::pvc_changes(facts));
    plan.changes.extend(racks::changes(facts, &mut plan.problems));
    plan.problems.extend(valid.settings_problems);
    if allowed.changes_online {
        plan.configs = changes.configs;
        plan.changes.extend(changes.volumes);
        plan.changes.extend(changes.services);
    } else if allowed.defers {
        plan.problems.extend(approval::hold(facts));
        plan.held = Some(changes);
    }
    add_narrowings(facts, &mut plan);
    if let Some(table) = client_zones::due_table(facts) {
        plan.configs.push(ConfigChange { key: CLIENT_ZONES_KEY.to_owned(), value: Some(table) });
    }
    if allowed.scales {
        match features::due(facts, !restarts.is_empty()) {
            Ok(due) => plan.features = due,
            Err(problem) => plan.problems.push(problem),
        }
    }
    plan.problems
        .extend(features::stranded_groups(facts).filter(|_| restarts.iter().any(Restart::has_new_image)));
    plan.problems.extend(fence::problem(facts));
    plan.problems.extend(refusals);

    let ids: BTreeSet<ObjectId> =
        objects.iter().map(Object::id).chain(live::registry::ids(&facts.cluster)).collect();
    objects.into_iter().for_each(|object| add_object(facts, object, allowed, &mut plan));
    if allowed.updates {
        plan.deletions = ownership::obsolete_objects(facts, &ids);
        plan.deletions.extend(pools::empty_sets(facts));
    }
    plan.problems.extend(exposure::problems(facts));
    registry::add(facts, for_registry, allowed, &mut plan);
    // This does not wait for approval: the pods that both PDBs select cannot be evicted.
    plan.deletions.extend(budgets::obsolete(facts));
    add_corrections(facts, &mut plan, !allowed.updates);
    plan.problems.extend(service_problems);
    plan
}

/// Their approval also covers the other changes, so its request replaces that for those.
fn add_narrowings(facts: &Facts, plan: &mut Plan) {
    plan.narrowings = narrowing::pending(facts);
    if plan.narrowings.is_empty() || narrowing::follow_from_upgrade(facts, &plan.narrowings) {
        return;
    }

    if let Some(hold) = approval::narrowing_hold(facts) {
        let other_hold = approval::hold(facts);
        plan.problems.retain(|problem| Some(problem) != other_hold.as_ref());
        plan.problems.push(hold);
    }
}

/// Adds as much of a desired object as is allowed, or the problem of its name.
pub(super) fn add_object(facts: &Facts, object: Object, allowed: &Allowed, plan: &mut Plan) {
    let id = object.id();
    if let Some(problem) = ownership::conflict(facts, &id) {
        return plan.problems.push(problem);
    }

    let written = match (facts.objects.get(&id), id.kind) {
        // The certificates and the record of formed nodes cannot wait.
        (_, Kind::Secret) => Some(object),
        _ if !allowed.creates => None,
        (None, Kind::StatefulSet) => allowed.creates_sets.then_some(object),
        // Pod templates do not depend on a PDB.
        (None, _) | (_, Kind::PodDisruptionBudget) => Some(object),
        _ if allowed.updates => Some(object),
        (Some(live), _) => {
            let sets = StatefulSet::from_object(live).zip(StatefulSet::from_object(&object));
            sets.and_then(|(live, desired)| stateful_set::held_update(&id, live, desired, allowed.grows))
                .map(Object::from)
        }
    };
    plan.objects.extend(written.map(|object| (id, owned(facts, object))));
}

/// The plan with what is never held, which overrides what the spec asks for.
fn with_upkeep(facts: &Facts, mut plan: Plan, upkeep: Upkeep) -> Plan {
    plan.changes = [upkeep.retention, plan.changes, upkeep.patches].concat();
    plan.changes.extend(expansions(facts, &plan.changes));
    for set in upkeep.sets.into_iter().map(|set| owned(facts, set)) {
        plan.objects.retain(|(planned, _)| *planned != set.id());
        plan.objects.push((set.id(), set));
    }

    let mut desired = Vec::new();
    for slice in upkeep.slices.into_iter().map(|slice| owned(facts, slice)) {
        desired.push(slice.id());
        match ownership::conflict(facts, &slice.id()) {
            Some(problem) => plan.problems.push(problem),
            None => plan.objects.push((slice.id(), slice)),
        }
    }

    let slices = facts.objects_of::<EndpointSlice>().map(|(id, _)| id);
    plan.deletions.extend(slices.filter(|id| !desired.contains(id) && facts.own(id).is_some()).cloned());
    for id in stale::ids(facts) {
        plan.objects.retain(|(planned, _)| planned != id);
        plan.restarts.retain(|restart| id.kind != Kind::Pod || restart.pod != id.name);
        plan.deletions.retain(|planned| planned != id);
        plan.deletions.push(id.clone());
    }

    if let Some(secret) = upkeep.certificates.map(|secret| owned(facts, secret))
        && plan.objects.iter().all(|(planned, _)| *planned != secret.id())
    {
        plan.objects.push((secret.id(), secret));
    }
    plan
}

/// Adds the next step of each pool's correction to a plan. The pool's StatefulSet is not written meanwhile.
pub(in crate::cluster) fn add_corrections(facts: &Facts, plan: &mut Plan, is_held: bool) {
    // Running pods must not be left without a StatefulSet, nor get a template that has to wait.
    let is_settled = !is_held && plan.problems.is_empty();
    for pool in &facts.cluster.spec.pools {
        let set = ObjectId::new(Kind::StatefulSet, Names(&facts.cluster).stateful_set(pool));
        for correction in for_pool(facts, pool).into_iter().filter(|one| is_settled || !one.keeps_pods) {
            plan.objects.retain(|(id, _)| *id != set);
            plan.deletions.push(correction.id);
        }
    }
}
