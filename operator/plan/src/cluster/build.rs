//! The second step of a plan: the desired objects, and what they would change in the running cluster.

pub(super) mod bootstrap_services;
pub(super) mod budgets;
pub(super) mod configuration;
pub(super) mod exposure;
pub(super) mod extra_metadata;
pub(super) mod listeners;
pub(super) mod pod_settings;
pub(super) mod pod_template;
pub(super) mod pvcs;
pub(super) mod registry;
pub(super) mod restart_reasons;
pub(super) mod restarts;
pub(super) mod retention;
pub(super) mod secrets;
pub(super) mod service_account;
pub(super) mod services;
pub(super) mod stateful_set;
pub(super) mod upkeep;

use std::collections::BTreeSet;

use super::change::ObjectChange;
use super::live::{certificates, identity};
use super::validate::Valid;
use super::validate::conflicts::Conflicts;
use super::{Facts, Identity, Problem, Restart, stopped_sets};
use crate::objects::object::Object;
use configuration::ConfigChange;
use exposure::{narrowing, placement};

/// Changes to the running cluster that are deferred.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Held {
    /// Dynamic config changes.
    pub configs: Vec<ConfigChange>,
    /// Expansions and modifications of volumes.
    pub volumes: Vec<ObjectChange>,
    /// Descriptions of changed listener certificate sources.
    pub certificates: Vec<String>,
    /// Descriptions of changed advertised addresses.
    pub addresses: Vec<String>,
    /// Switches of existing bootstrap Services to this cluster.
    pub services: Vec<ObjectChange>,
    /// Whether the cluster would be stopped.
    pub stops: bool,
    /// Nodes that would be removed.
    pub leaving: BTreeSet<i32>,
}

/// What the spec asks for, whether or not it may happen now.
#[derive(Default)]
pub(super) struct Desired {
    pub(super) objects: Vec<Object>,
    /// The objects of the schema registry.
    pub(super) registry: Vec<Object>,
    /// The pods that differ from the objects.
    pub(super) restarts: Vec<Restart>,
    /// The changes to the running cluster that need no restart.
    pub(super) changes: Held,
    /// The patches that record whose data a PVC holds. They never wait.
    pub(super) marks: Vec<ObjectChange>,
    /// Why a bootstrap Service is not switched.
    pub(super) service_problems: Vec<Problem>,
}

/// An invalid spec asks for nothing.
pub(super) fn build(facts: &Facts, valid: Option<&Valid>) -> (Desired, upkeep::Upkeep) {
    (valid.map(|valid| from_spec(facts, valid)).unwrap_or_default(), upkeep::upkeep(facts))
}

fn from_spec(facts: &Facts, valid: &Valid) -> Desired {
    let bootstrap = bootstrap_services::desired(facts);
    let mut objects = objects(facts, valid.identity.as_ref(), &valid.conflicts);
    objects.extend(bootstrap.created.into_iter().map(Object::from));
    extra_metadata::apply(&facts.cluster, &mut objects);
    service_account::avoid_conflict(facts, &mut objects);

    let (volumes, marks) =
        pvcs::changes(facts, valid.identity.as_ref()).into_iter().partition(pvcs::changes_volume);
    let changes = Held {
        configs: configuration::changes(facts),
        volumes,
        certificates: listeners::pending_sources(facts),
        addresses: placement::pending(facts),
        services: bootstrap.switches,
        stops: !stopped_sets(facts).is_empty(),
        leaving: facts.leaving.clone(),
    };

    Desired {
        restarts: restarts::restarts(facts, &objects),
        objects,
        registry: registry::desired(facts),
        changes,
        marks,
        service_problems: bootstrap.problems,
    }
}

/// All objects that can be built so far, in dependency order.
fn objects(facts: &Facts, identity: Option<&Identity>, conflicts: &Conflicts) -> Vec<Object> {
    let cluster = &facts.cluster;
    let mut objects: Vec<Object> =
        identity.map(|identity| secrets::for_identity(facts, identity).into()).into_iter().collect();
    objects.extend(secrets::for_certificates(facts).map(Object::from));
    objects.push(services::service_account(cluster).into());
    objects.extend(exposure::objects(facts));
    objects.extend(budgets::budgets(facts).into_iter().map(Object::from));
    objects.extend(narrowing::cluster_policy(facts).map(Object::from));

    let is_known =
        |identity: &&Identity| identity::is_stored(facts, identity) && certificates::are_stored(facts);
    if let Some(identity) = identity.filter(is_known) {
        let pools = cluster.spec.pools.iter().filter(|pool| pool.replicas > 0);
        let sets = pools.filter_map(|pool| stateful_set::stateful_set(facts, pool, identity, conflicts));
        objects.extend(sets.map(Object::from));
    }
    objects
}
