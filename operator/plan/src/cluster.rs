//! What a `KafkaCluster` becomes on Kubernetes: its objects, what is changed while brokers run, which pods restart and
//! why, and what the status says.
//!
//! A plan follows from the live objects; whoever carries it out puts in what the API server answered and plans again,
//! until there is nothing left to write. So a step that needs another's outcome (the StatefulSet needs the node ports
//! that were drawn for the Services) is simply not there before.

mod approval;
mod batches;
mod budgets;
mod certificates;
mod claims;
mod configuration;
mod conflicts;
mod features;
mod fence;
mod identity;
mod image;
mod listeners;
mod names;
mod ownership;
mod pod_template;
mod pods;
mod preview;
mod racks;
mod restarts;
mod retention;
mod roll;
mod scale;
mod security;
mod services;
mod stateful_set;
mod status;
mod windows;

use std::collections::{BTreeMap, BTreeSet};

use api::{AnyResource, FeatureStatus, KafkaCluster, KafkaClusterStatus, MovesStatus};

use crate::object::{Object, Patch, TypedObject};
use crate::{Kind, ObjectId, Objects, Reason};
use conflicts::Conflicts;
use k8s_openapi::api::apps::v1::StatefulSet;

pub use approval::some_names;
pub use batches::{PartitionState, batch_bytes, no_room, reassignment_batch, relocation_batch};
pub use certificates::{Certificates, Issued, Step};
pub use configuration::{BrokerConfigs, ConfigChange};
pub use features::FeatureChange;
pub use identity::{Identity, renewed};
pub use listeners::{CertificateStep, certificate_ids, certificate_step, clients_ca, needs_polling};
pub use names::{CLUSTER, PREVIEW, RENEW_CERTIFICATES, RESTART, object_ids};
pub use ownership::{Owner, owner};
pub use pods::{Broker, are_all_ready, brokers, guarded_addresses, ready_brokers};
pub(crate) use pods::{PodState, state as pod_state};
pub use preview::{asked_about, preview, question};
pub use racks::nodes_of_rackless_pods;
pub use restarts::{Restart, RestartReason, may_restart};
pub use roll::{together, turn};
pub use scale::{
    Retired, Shrink, are_enough_left, balanced_brokers, controllers, ends, given_up, is_moving, lost_rack,
    may_have_to_move, moves, rebalances, retired, running_brokers, shrinks,
};
pub use stateful_set::ends_pods;

pub use status::{is_whole, status, unreadable};

/// What is known of a cluster.
#[derive(Clone, Debug)]
pub struct Facts {
    /// What is wanted, with the nodes that are [`leaving`](Self::leaving); its namespace is given.
    pub cluster: KafkaCluster,
    /// Nodes that the resource does not have any more, and that stay until they have no partitions and no vote.
    pub leaving: BTreeSet<i32>,
    /// Nodes of [`renewed`] whose data is elsewhere: they begin anew.
    pub beginning_anew: BTreeSet<i32>,
    /// The resource's unique id, which a new one of the same name does not share.
    pub uid: String,
    /// Counts the changes of the spec.
    pub generation: i64,
    /// What was said last.
    pub status: KafkaClusterStatus,
    /// The operator's own image, which new clusters get; see [`Facts::image`].
    pub operator_image: String,
    /// Whether clusters that run get it too, unless they name one.
    pub upgrades_clusters: bool,
    /// The Secrets of the cluster's namespace with which the image is pulled, beside those of its ServiceAccount.
    pub image_pull_secrets: Vec<String>,
    /// The live ones of [`object_ids`], and the Services, claims and StatefulSets that have the cluster's label.
    pub objects: Objects,
    /// The labels of the Kubernetes nodes that [`nodes_of_rackless_pods`] asks for, as far as they can be read.
    pub node_labels: BTreeMap<String, BTreeMap<String, String>>,
    /// The id that a new cluster gets.
    pub drawn_cluster_id: String,
    /// By what its nodes know each other; without there are no pods.
    pub certificates: Option<Certificates>,
    /// What a broker says about its configuration; `None` when none can be asked.
    pub configs: Option<BrokerConfigs>,
    /// What a broker says about Kafka's features; `None` when none can be asked.
    pub features: Option<BTreeMap<String, FeatureStatus>>,
    /// Whether every partition has a leader; `None` when no broker can be asked.
    pub have_leaders: Option<bool>,
    /// How many replicas the partitions of some topics shall have, as far as they may have others.
    pub replication_factors: BTreeMap<String, usize>,
    /// Keys that the brokers refused to change, with their words.
    pub refused_configs: BTreeMap<String, String>,
    /// The time in RFC 3339.
    pub now: String,
}

/// The facts that need no request beyond the `KafkaCluster` itself. See [`Facts`] for the fields.
#[derive(Clone, Debug)]
#[allow(missing_docs)]
pub struct Inputs {
    /// The resource as it is stored, without nodes that are being removed.
    pub cluster: KafkaCluster,
    pub uid: String,
    pub generation: i64,
    pub status: KafkaClusterStatus,
    pub operator_image: String,
    pub upgrades_clusters: bool,
    pub image_pull_secrets: Vec<String>,
    pub drawn_cluster_id: String,
    pub replication_factors: BTreeMap<String, usize>,
    pub now: String,
}

impl Facts {
    /// The facts that follow from a resource and its live objects, with nothing known from the brokers. Nodes that still
    /// run although the spec no longer has them become [`leaving`](Self::leaving), and add names to [`object_ids`].
    pub fn new(inputs: Inputs, objects: Objects) -> Self {
        let mut facts = Self {
            cluster: inputs.cluster,
            uid: inputs.uid,
            generation: inputs.generation,
            status: inputs.status,
            operator_image: inputs.operator_image,
            upgrades_clusters: inputs.upgrades_clusters,
            image_pull_secrets: inputs.image_pull_secrets,
            drawn_cluster_id: inputs.drawn_cluster_id,
            replication_factors: inputs.replication_factors,
            now: inputs.now,
            objects,
            leaving: BTreeSet::new(),
            beginning_anew: BTreeSet::new(),
            node_labels: BTreeMap::new(),
            certificates: None,
            configs: None,
            features: None,
            have_leaders: None,
            refused_configs: BTreeMap::new(),
        };
        facts.keep_running();
        facts
    }
}

/// What carrying out a [`Plan`] has shown, for the status.
#[derive(Clone, Debug, Default)]
pub struct Progress {
    /// The problems that came up, beside those of the plan.
    pub problems: Vec<Problem>,
    /// Partitions that are unavailable while one of their brokers restarts, as [`some_names`] lists them.
    pub unavailable: Vec<String>,
    /// The partition reassignments that are not complete.
    pub moves: Option<MovesStatus>,
}

/// A part of a cluster that is looked after by itself: one that is stuck stops no other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Concern {
    /// The resource as a whole: whether it can be followed, and whether it may be now.
    Spec,
    /// Which cluster it is, in Kafka's eyes.
    Identity,
    /// The certificates of its nodes and listeners.
    Certificates,
    /// Services, accounts and policies, and what its pods are made of.
    Objects,
    /// Its volumes.
    Storage,
    /// The configuration of its brokers.
    Configuration,
    /// Pods that must start again.
    Restarts,
    /// Nodes that come and go, with their partitions and votes.
    Scale,
    /// The levels of Kafka's features.
    Features,
}

impl Concern {
    /// All of them.
    pub const ALL: [Concern; 9] = [
        Concern::Spec,
        Concern::Identity,
        Concern::Certificates,
        Concern::Objects,
        Concern::Storage,
        Concern::Configuration,
        Concern::Restarts,
        Concern::Scale,
        Concern::Features,
    ];

    /// The type of its condition, which is true when nothing is in the way of it.
    pub fn condition(self) -> &'static str {
        match self {
            Concern::Spec => "SpecReady",
            Concern::Identity => "IdentityReady",
            Concern::Certificates => "CertificatesReady",
            Concern::Objects => "ObjectsReady",
            Concern::Storage => "StorageReady",
            Concern::Configuration => "ConfigurationReady",
            Concern::Restarts => "RestartsReady",
            Concern::Scale => "ScaleReady",
            Concern::Features => "FeaturesReady",
        }
    }

    /// Whose it is when an object cannot be written.
    pub fn of_object(facts: &Facts, id: &ObjectId) -> Concern {
        match id.kind {
            Kind::PersistentVolumeClaim => Concern::Storage,
            Kind::Secret if id.name == names::Names(&facts.cluster).identity() => Concern::Identity,
            Kind::Secret | Kind::Certificate => Concern::Certificates,
            _ => Concern::Objects,
        }
    }
}

/// What is in the way.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// Of what.
    pub concern: Concern,
    /// Whether a person must act.
    pub is_stalled: bool,
    /// The reason of the conditions.
    pub reason: Reason,
    /// For people, with the next step.
    pub message: String,
}

impl Problem {
    /// Something that only a person can mend.
    pub fn stalled(reason: Reason, message: impl Into<String>) -> Self {
        Self { concern: Concern::Spec, is_stalled: true, reason, message: message.into() }
    }

    /// Something that passes.
    pub fn passing(reason: Reason, message: impl Into<String>) -> Self {
        Self { is_stalled: false, ..Self::stalled(reason, message) }
    }

    /// The same, in the way of this.
    pub fn of(self, concern: Concern) -> Self {
        Self { concern, ..self }
    }
}

/// A change of an object that Kubernetes has made for a StatefulSet: a claim or a pod.
#[derive(Clone, Debug, PartialEq)]
pub struct ObjectChange {
    /// The object.
    pub id: ObjectId,
    /// What changes.
    pub patch: Patch,
}

/// Changes of what runs that are not made for now.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Held {
    /// Of the brokers' configuration.
    pub configs: Vec<ConfigChange>,
    /// Of claims.
    pub volumes: Vec<ObjectChange>,
    /// Of the sources of listener certificates, in words.
    pub certificates: Vec<String>,
    /// Whether all pods would end.
    pub stops: bool,
    /// Nodes that would end.
    pub leaving: BTreeSet<i32>,
}

/// What is to be done, in this order.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Plan {
    /// Kafka's id of the cluster, once it is known.
    pub cluster_id: Option<String>,
    /// Changes of claims and pods.
    pub changes: Vec<ObjectChange>,
    /// Changes of the brokers' configuration while they run.
    pub configs: Vec<ConfigChange>,
    /// Objects as they shall be.
    pub objects: Vec<(ObjectId, Object)>,
    /// Objects that are not needed any more.
    pub deletions: Vec<ObjectId>,
    /// Levels of features that change now.
    pub features: Vec<FeatureChange>,
    /// Pods that must start again.
    pub restarts: Vec<Restart>,
    /// Whether nodes may end, partitions move, and features change, now.
    pub may_scale: bool,
    /// Whether votes on metadata may follow the controllers now.
    pub may_change_votes: bool,
    /// What is not done, since changes wait or are paused; pods do not restart meanwhile either.
    pub held: Option<Held>,
    /// What is in the way, the most important first.
    pub problems: Vec<Problem>,
}

/// Plans.
pub fn plan(facts: &Facts) -> Plan {
    let mut plan = plan_all(facts);
    // Whether volumes are kept counts at once, whatever else is in the way.
    plan.changes.splice(..0, retention::changes(facts));
    for (id, live) in facts.objects_of::<StatefulSet>().filter(|(_, live)| owner(facts, *live) == Owner::Us) {
        if let Some(object) = stateful_set::with_retention(id, live) {
            plan.objects.retain(|(planned, _)| planned != id);
            plan.objects.push((id.clone(), owned(facts, object)));
        }
    }
    plan.changes.extend(security::refreshes(facts));
    // Nor do certificates wait until somebody has mended the spec: nodes would stop to believe each other.
    if let Some(secret) = certificates::secret(facts).filter(|_| certificates::are_stored(facts)) {
        let secret = owned(facts, secret);
        let id = secret.id();
        if plan.objects.iter().all(|(planned, _)| *planned != id) {
            plan.objects.push((id, secret));
        }
    }
    plan
}

fn plan_all(facts: &Facts) -> Plan {
    let mut plan = Plan::default();
    let violations = AnyResource::KafkaCluster(facts.asked()).violations();
    if !violations.is_empty() {
        let message = violations.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ");
        plan.problems.push(Problem::stalled(Reason::InvalidSpec, message));
        return plan;
    }
    if let Err(problem) = windows::next_opening(&facts.cluster.spec.changes.windows, &facts.now) {
        plan.problems.push(problem);
        return plan;
    }
    if let Some(problem) = scale::taken(facts) {
        plan.problems.push(problem);
        return plan;
    }
    let identity = identity::identity(facts).map_err(|problem| problem.of(Concern::Identity));
    let identity = identity.map_err(|problem| plan.problems.push(problem)).ok();
    // A new cluster takes its ID from the PVCs that it finds, so it gets none until their conflicts are resolved.
    let conflicts = Conflicts::find(facts);
    let identity =
        identity.filter(|identity| conflicts.problems.is_empty() || identity::is_stored(facts, identity));
    plan.problems.extend_from_slice(&conflicts.problems);
    plan.cluster_id = identity.as_ref().map(|identity| identity.cluster_id.clone());
    plan.changes = claims::changes(facts, identity.as_ref());
    plan.changes.extend(racks::changes(facts, &mut plan.problems));
    plan.configs = configuration::changes(facts);
    let refused = configuration::refused(facts);
    for (key, words) in &refused {
        let problem = Problem::stalled(Reason::InvalidConfiguration, format!("spec.config.{key}: {words}"));
        plan.problems.push(problem.of(Concern::Configuration));
    }
    let waiting: Vec<String> = configuration::waiting_keys(facts).into_iter().collect();
    if !waiting.is_empty() {
        let message = format!("no broker answers when asked how to change {}", waiting.join(", "));
        plan.problems.push(Problem::passing(Reason::BrokerUnreachable, message).of(Concern::Configuration));
    }
    let (too_old, missing_files) = (security::running_image_too_old(facts), security::missing_files(facts));
    let can_start_pods = too_old.is_none() && missing_files.is_none();
    plan.problems.extend(too_old.or_else(|| security::requested_image_too_old(facts)));
    plan.problems.extend(missing_files);
    let is_stuck = !refused.is_empty() || !waiting.is_empty() || !can_start_pods;
    plan.may_scale = approval::hold(facts).is_none();
    // A controller without its vote is one failure less that the quorum can stand, so only a pause holds that back. But where
    // others leave, votes change as a whole or not at all: halfway there may be two.
    plan.may_change_votes = plan.may_scale || !(facts.cluster.spec.paused || scale::loses_controllers(facts));
    let planned = objects(facts, identity.as_ref(), &conflicts);
    let wanted: BTreeSet<ObjectId> = planned.iter().map(Object::id).collect();
    // What pods run with, and what leads to them, changes as one: as long as some of it cannot, all that is there stays.
    let is_held =
        approval::withholds(facts, &planned, &mut plan) || is_stuck || features::hold_image(facts, &plan);
    features::plan(facts, &mut plan);
    plan.problems.extend(fence::problem(facts));
    if is_stuck {
        plan.restarts.clear();
    }
    for object in planned {
        let id = object.id();
        let live = facts.objects.get(&id);
        match live.map_or(Owner::Us, |live| owner(facts, live)) {
            // Neither certificates nor what is remembered of nodes can wait.
            Owner::Us if id.kind == Kind::Secret => plan.objects.push((id, owned(facts, object))),
            Owner::Us if id.kind == Kind::StatefulSet && live.is_none() && !can_start_pods => {}
            Owner::Us
                if facts.cluster.spec.paused || (is_held && live.is_some() && !counts_at_once(id.kind)) =>
            {
                let live = live.filter(|_| !facts.cluster.spec.paused);
                let may_grow = plan.held.is_none() && can_start_pods;
                let sets = live.and_then(StatefulSet::of).zip(StatefulSet::of(&object));
                let kept = sets.and_then(|(live, planned)| stateful_set::kept(&id, live, planned, may_grow));
                plan.objects.extend(kept.map(|kept| (id, owned(facts, kept))));
            }
            Owner::Us => plan.objects.push((id, owned(facts, object))),
            Owner::Former => plan.problems.push(ownership::waiting_for_deletion(facts, &id)),
            Owner::Other => plan.problems.extend(live.map(|live| ownership::name_taken(facts, &id, live))),
        }
    }
    if !is_held {
        plan.deletions = ownership::leftovers(facts, &wanted);
        plan.deletions.extend(scale::empty_sets(facts));
    }
    // This does not wait for approval: the pods that both PDBs select cannot be evicted.
    plan.deletions.extend(budgets::obsolete(facts));
    plan
}

/// Whether an object changes also while others wait: pods do not run with it.
fn counts_at_once(kind: Kind) -> bool {
    matches!(kind, Kind::Secret | Kind::PodDisruptionBudget)
}

/// All objects that can be made by now, in the order in which they are needed.
fn objects(facts: &Facts, identity: Option<&Identity>, conflicts: &Conflicts) -> Vec<Object> {
    let cluster = &facts.cluster;
    let mut objects: Vec<Object> =
        identity.map(|identity| services::identity(cluster, identity).into()).into_iter().collect();
    objects.extend(certificates::secret(facts).map(Object::from));
    objects.push(services::service_account(cluster).into());
    objects.extend([services::pods(cluster), services::bootstrap(cluster)].map(Object::from));
    objects.extend(services::node_ports(cluster).into_iter().map(Object::from));
    objects.extend(budgets::budgets(facts).into_iter().map(Object::from));
    objects.push(services::network_policy(cluster).into());
    let is_known =
        |identity: &&Identity| identity::is_stored(facts, identity) && certificates::are_stored(facts);
    if let Some(identity) = identity.filter(is_known) {
        let pools = cluster.spec.pools.iter().filter(|pool| pool.replicas > 0);
        let sets = pools.filter_map(|pool| stateful_set::stateful_set(facts, pool, identity, conflicts));
        objects.extend(sets.map(Object::from));
    }
    objects
}

/// The object with the cluster as its owner: it goes when the cluster goes.
fn owned(facts: &Facts, object: impl Into<Object>) -> Object {
    let mut object = object.into();
    let metadata = object.meta_mut();
    metadata.namespace.clone_from(&facts.cluster.metadata.namespace);
    metadata.owner_references = Some(vec![ownership::owner_reference(facts)]);
    object
}

#[cfg(test)]
mod tests;
