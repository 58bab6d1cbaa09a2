//! Plans a `KafkaCluster`: its Kubernetes objects, dynamic changes, pod restarts and status.
//!
//! A plan follows from the live objects. The reconciler applies it, records the API server's responses and plans again
//! until nothing is left to write. A step that needs the outcome of another (the StatefulSet needs the node ports
//! allocated to the Services) appears only in a later plan.

mod adoption;
mod approval;
mod batches;
mod budgets;
mod certificates;
mod claims;
mod configuration;
mod conflicts;
mod corrections;
mod diagnosis;
mod exposure;
mod extra_metadata;
mod features;
mod fence;
mod health;
mod identity;
mod image;
mod known_keys;
mod listeners;
mod log_level;
mod names;
mod ownership;
mod pod_settings;
mod pod_template;
mod pods;
mod preview;
mod racks;
mod restarts;
mod retention;
mod revisions;
mod roll;
mod scale;
mod security;
mod service_account;
mod services;
mod stale;
mod stateful_set;
mod status;
mod windows;

use std::collections::{BTreeMap, BTreeSet};

use api::{AnyResource, FeatureStatus, KafkaCluster, KafkaClusterStatus, MovesStatus};

use crate::object::{Object, Patch, TypedObject};
use crate::{Kind, NamespacePolicy, ObjectId, Objects, Reason};
use conflicts::Conflicts;
use k8s_openapi::api::apps::v1::StatefulSet;

pub use approval::summarize_partitions;
pub use batches::{PartitionState, batch_bytes, no_disk_space, reassignment_batch, relocation_batch};
pub use certificates::{Certificates, Issued, Step};
pub use configuration::{BrokerConfigs, ConfigChange};
pub use corrections::{Correction, correction};
pub use diagnosis::{ObjectEvent, event_subjects};
pub use exposure::{
    Exposure, ROUTE_VERSIONS, SLICE_MANAGER, is_disposable, may_have_routes, nodes_with_addresses, route_ids,
};
pub use features::FeatureChange;
pub use health::{
    AVAILABLE, Assessment, DiskSpace, Outage, Probe, ProbedPartition, Target, Topology, expansions,
    new_warnings,
};
pub use identity::{Identity, nodes_with_new_volumes};
pub use listeners::{CertificateStep, certificate_ids, certificate_step, clients_ca, needs_polling};
pub use names::{CLUSTER, PREVIEW, RENEW_CERTIFICATES, RESTART, object_ids};
pub use ownership::{Owner, owner};
pub use pods::{Broker, are_all_ready, are_all_serving, brokers, internal_addresses, ready_brokers};
pub(crate) use pods::{PodState, state as pod_state};
pub use preview::{preview, preview_annotation, preview_request};
pub use racks::nodes_of_rackless_pods;
pub use restarts::{Restart, RestartReason, may_restart};
pub use revisions::{revised_pods, rolled_out_sets};
pub use roll::{restart_candidates, restart_group};
pub use scale::{
    Retired, Shrink, balanced_brokers, controllers, has_enough_brokers, is_reassigning, lost_rack,
    may_need_reassignment, moves, rebalances, release_claims, retired, running_brokers, shrinks,
    stopped_sets,
};
pub use stale::is_stale;
pub use stateful_set::scales_down;

pub use status::{status, unreadable, were_all_nodes_ready};

/// The observed state of a cluster.
#[derive(Clone, Debug)]
pub struct Facts {
    /// The desired cluster, plus the nodes that are [`leaving`](Self::leaving). Its namespace is always set.
    pub cluster: KafkaCluster,
    /// Nodes that were removed from the spec. They keep running until they have no replicas and are not voters.
    pub leaving: BTreeSet<i32>,
    /// Nodes of [`nodes_with_new_volumes`] whose data exists on other nodes, so that they may start with an empty volume.
    pub starting_empty: BTreeSet<i32>,
    /// The resource's UID.
    pub uid: String,
    /// The resource's `metadata.generation`.
    pub generation: i64,
    /// The stored status.
    pub status: KafkaClusterStatus,
    /// The operator's own image, which new clusters get; see [`Facts::image`].
    pub operator_image: String,
    /// Whether running clusters without `spec.image` are upgraded to the operator's image.
    pub upgrades_clusters: bool,
    /// Image pull Secrets in the cluster's namespace, in addition to those of its ServiceAccount.
    pub image_pull_secrets: Vec<String>,
    /// The live objects of [`object_ids`], and the Services, PVCs and StatefulSets with the cluster's label.
    pub objects: Objects,
    /// The labels of the Kubernetes nodes in [`nodes_of_rackless_pods`], if they could be read.
    pub node_labels: BTreeMap<String, BTreeMap<String, String>>,
    /// What else was observed for the listeners.
    pub exposure: Exposure,
    /// What the cluster's namespace requires of new pods.
    pub namespace_policy: NamespacePolicy,
    /// A random cluster ID, used if the cluster is new.
    pub new_cluster_id: String,
    /// The node certificates. No pods are created without them.
    pub certificates: Option<Certificates>,
    /// The configuration that a broker reports; `None` if no broker is reachable.
    pub configs: Option<BrokerConfigs>,
    /// The feature levels that a broker reports; `None` if no broker is reachable.
    pub features: Option<BTreeMap<String, FeatureStatus>>,
    /// What follows from the newest probe of the nodes; `None` before the first.
    pub health: Option<Assessment>,
    /// The Kubernetes events about the [`event_subjects`], oldest first.
    pub events: Vec<ObjectEvent>,
    /// The desired replication factor of each topic whose partitions may have a different one.
    pub replication_factors: BTreeMap<String, usize>,
    /// Config keys that the brokers refused to change, with their error messages.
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
    pub new_cluster_id: String,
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
            new_cluster_id: inputs.new_cluster_id,
            replication_factors: inputs.replication_factors,
            now: inputs.now,
            objects,
            leaving: BTreeSet::new(),
            starting_empty: BTreeSet::new(),
            node_labels: BTreeMap::new(),
            exposure: Exposure::default(),
            namespace_policy: NamespacePolicy::default(),
            certificates: None,
            configs: None,
            features: None,
            health: None,
            events: Vec::new(),
            refused_configs: BTreeMap::new(),
        };
        facts.retain_running_nodes();
        facts
    }
}

/// The outcome of applying a [`Plan`], for the status.
#[derive(Clone, Debug, Default)]
pub struct Progress {
    /// The problems that came up, beside those of the plan.
    pub problems: Vec<Problem>,
    /// Partitions that are unavailable while one of their brokers restarts, as [`summarize_partitions`] lists them.
    pub unavailable: Vec<String>,
    /// The partition reassignments that are not complete.
    pub moves: Option<MovesStatus>,
}

/// A part of a cluster that is reconciled independently, so that a stalled one blocks no other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Concern {
    /// The resource as a whole: whether it is valid, and whether changes are allowed now.
    Spec,
    /// The Kafka cluster ID.
    Identity,
    /// The certificates of its nodes and listeners.
    Certificates,
    /// Services, ServiceAccounts, policies and pod templates.
    Objects,
    /// Its volumes.
    Storage,
    /// The configuration of its brokers.
    Configuration,
    /// Pod restarts.
    Restarts,
    /// Scaling, with its partition reassignments and voter changes.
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

    /// The type of its condition, which is true when the concern has no problem.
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

    /// The concern that a failed write of this object belongs to.
    pub fn of_object(facts: &Facts, id: &ObjectId) -> Concern {
        match id.kind {
            Kind::PersistentVolumeClaim => Concern::Storage,
            Kind::Secret if id.name == names::Names(&facts.cluster).identity() => Concern::Identity,
            Kind::Secret | Kind::Certificate => Concern::Certificates,
            _ => Concern::Objects,
        }
    }
}

/// Something that keeps the cluster from matching its spec.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// The affected concern.
    pub concern: Concern,
    /// Whether a person must act.
    pub is_stalled: bool,
    /// The reason of the conditions.
    pub reason: Reason,
    /// The status message, including what to do next.
    pub message: String,
}

impl Problem {
    /// A problem that needs human intervention.
    pub fn stalled(reason: Reason, message: impl Into<String>) -> Self {
        Self { concern: Concern::Spec, is_stalled: true, reason, message: message.into() }
    }

    /// A transient problem.
    pub fn transient(reason: Reason, message: impl Into<String>) -> Self {
        Self { is_stalled: false, ..Self::stalled(reason, message) }
    }

    /// Assigns the problem to `concern`.
    pub fn of(self, concern: Concern) -> Self {
        Self { concern, ..self }
    }
}

/// A patch of a PVC or a pod that the StatefulSet controller created.
#[derive(Clone, Debug, PartialEq)]
pub struct ObjectChange {
    /// The object.
    pub id: ObjectId,
    /// What changes.
    pub patch: Patch,
}

/// Changes to the running cluster that are deferred.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Held {
    /// Dynamic config changes.
    pub configs: Vec<ConfigChange>,
    /// PVC expansions.
    pub volumes: Vec<ObjectChange>,
    /// Descriptions of changed listener certificate sources.
    pub certificates: Vec<String>,
    /// Descriptions of changed advertised addresses.
    pub addresses: Vec<String>,
    /// Whether the cluster would be stopped.
    pub stops: bool,
    /// Nodes that would be removed.
    pub leaving: BTreeSet<i32>,
}

/// The actions to take, in this order.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Plan {
    /// The Kafka cluster ID, once it is known.
    pub cluster_id: Option<String>,
    /// Patches of PVCs and pods.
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
    /// The problems, most important first.
    pub problems: Vec<Problem>,
}

/// Plans the next actions for a cluster.
pub fn plan(facts: &Facts) -> Plan {
    let mut plan = plan_all(facts);
    // PVC retention applies immediately, regardless of any problem.
    plan.changes.splice(..0, retention::changes(facts));
    for (id, live) in facts.objects_of::<StatefulSet>().filter(|(_, live)| owner(facts, *live) == Owner::Us) {
        if let Some(object) = stateful_set::with_retention(id, live) {
            plan.objects.retain(|(planned, _)| planned != id);
            plan.objects.push((id.clone(), owned(facts, object)));
        }
    }
    plan.changes.extend(security::refreshes(facts));
    exposure::follow(facts, &mut plan);
    plan.changes.extend(image::changes(facts));
    plan.changes.extend(expansions(facts, &plan.changes));
    stale::replace(facts, &mut plan);
    // Certificates are renewed even if the spec is invalid: nodes with expired ones cannot connect to each other.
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
    let mut violations = AnyResource::KafkaCluster(facts.desired_cluster()).violations();
    violations.extend(pod_settings::violations(facts));
    if !violations.is_empty() {
        let message = violations.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ");
        plan.problems.push(Problem::stalled(Reason::InvalidSpec, message));
        return plan;
    }
    if let Err(problem) = windows::next_opening(&facts.cluster.spec.changes.windows, &facts.now) {
        plan.problems.push(problem);
        return plan;
    }
    if let Some(problem) = scale::pool_conflict(facts).or_else(|| corrections::class_conflict(facts)) {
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
    plan.cluster_id.take_if(|id| *id == render::UNKNOWN_CLUSTER_ID);
    plan.changes = claims::changes(facts, identity.as_ref());
    plan.changes.extend(adoption::changes(facts, &mut plan.problems));
    plan.changes.extend(extra_metadata::claim_changes(facts));
    plan.changes.extend(racks::changes(facts, &mut plan.problems));
    plan.configs = configuration::changes(facts);
    plan.problems.extend(log_level::image_too_old(facts));
    let refused = configuration::refused(facts);
    for (key, error) in &refused {
        let problem = Problem::stalled(Reason::InvalidConfiguration, format!("spec.config.{key}: {error}"));
        plan.problems.push(problem.of(Concern::Configuration));
    }
    let waiting: Vec<String> = configuration::waiting_keys(facts).into_iter().collect();
    if !waiting.is_empty() {
        let keys = waiting.join(", ");
        let message = format!("cannot change {keys} in spec.config: no broker is reachable; retrying");
        plan.problems.push(Problem::transient(Reason::BrokerUnreachable, message).of(Concern::Configuration));
    }
    let (too_old, missing_files) = (security::running_image_too_old(facts), security::missing_files(facts));
    let can_start_pods = too_old.is_none() && missing_files.is_none();
    plan.problems.extend(too_old.or_else(|| security::requested_image_too_old(facts)));
    plan.problems.extend(missing_files);
    let is_blocked = !refused.is_empty() || !waiting.is_empty() || !can_start_pods;
    let can_create_sets = can_start_pods && refused.is_empty();
    plan.may_scale = approval::hold(facts).is_none();
    // A controller that is not a voter reduces the quorum's fault tolerance, so only a pause defers adding it. But if
    // other controllers are being removed, all voter changes wait together: stopping halfway could leave two voters.
    plan.may_change_voters =
        plan.may_scale || !(facts.cluster.spec.paused || scale::loses_controllers(facts));
    let planned = objects(facts, identity.as_ref(), &conflicts);
    let wanted: BTreeSet<ObjectId> = planned.iter().map(Object::id).collect();
    // Pod templates and the Services in front of them change together: if any part must wait, no existing object changes.
    let is_held = approval::defer_if_held(facts, &planned, &mut plan)
        || is_blocked
        || features::hold_image(facts, &plan);
    features::plan(facts, &mut plan);
    plan.problems.extend(fence::problem(facts));
    if is_blocked {
        plan.restarts.clear();
    }
    pod_settings::keep_irreplaceable_pods(facts, &planned, &mut plan);
    for object in planned {
        let id = object.id();
        let live = facts.objects.get(&id);
        match live.map_or(Owner::Us, |live| owner(facts, live)) {
            // The certificates and the record of formed nodes cannot wait.
            Owner::Us if id.kind == Kind::Secret => plan.objects.push((id, owned(facts, object))),
            Owner::Us if id.kind == Kind::StatefulSet && live.is_none() && !can_create_sets => {}
            Owner::Us
                if facts.cluster.spec.paused || (is_held && live.is_some() && !is_never_held(id.kind)) =>
            {
                let live = live.filter(|_| !facts.cluster.spec.paused);
                let may_grow = plan.held.is_none() && can_start_pods;
                let sets = live.and_then(StatefulSet::of).zip(StatefulSet::of(&object));
                let kept =
                    sets.and_then(|(live, planned)| stateful_set::held_update(&id, live, planned, may_grow));
                plan.objects.extend(kept.map(|kept| (id, owned(facts, kept))));
            }
            Owner::Us => plan.objects.push((id, owned(facts, object))),
            Owner::Former => plan.problems.push(ownership::waiting_for_deletion(facts, &id)),
            Owner::Other => plan.problems.extend(live.map(|live| ownership::name_taken(facts, &id, live))),
        }
    }
    if !is_held {
        plan.deletions = ownership::obsolete_objects(facts, &wanted);
        plan.deletions.extend(scale::empty_sets(facts));
    }
    plan.problems.extend(exposure::problems(facts));
    // This does not wait for approval: the pods that both PDBs select cannot be evicted.
    plan.deletions.extend(budgets::obsolete(facts));
    corrections::replace(facts, &mut plan, is_held);
    plan
}

/// Whether objects of this kind are updated even while other changes are held. Pod templates do not depend on them.
fn is_never_held(kind: Kind) -> bool {
    matches!(kind, Kind::Secret | Kind::PodDisruptionBudget)
}

/// All objects that can be built so far, in dependency order.
fn objects(facts: &Facts, identity: Option<&Identity>, conflicts: &Conflicts) -> Vec<Object> {
    let cluster = &facts.cluster;
    let mut objects: Vec<Object> =
        identity.map(|identity| identity::to_secret(facts, identity).into()).into_iter().collect();
    objects.extend(certificates::secret(facts).map(Object::from));
    objects.push(services::service_account(cluster).into());
    objects.extend(exposure::objects(facts));
    objects.extend(budgets::budgets(facts).into_iter().map(Object::from));
    objects.extend(exposure::policy::network_policy(cluster).map(Object::from));
    let is_known =
        |identity: &&Identity| identity::is_stored(facts, identity) && certificates::are_stored(facts);
    if let Some(identity) = identity.filter(is_known) {
        let pools = cluster.spec.pools.iter().filter(|pool| pool.replicas > 0);
        let sets = pools.filter_map(|pool| stateful_set::stateful_set(facts, pool, identity, conflicts));
        objects.extend(sets.map(Object::from));
    }
    extra_metadata::apply(cluster, &mut objects);
    service_account::avoid_conflict(facts, &mut objects);
    objects
}

/// Makes the cluster the object's owner, so that it is garbage collected with the cluster.
fn owned(facts: &Facts, object: impl Into<Object>) -> Object {
    let mut object = object.into();
    let metadata = object.meta_mut();
    metadata.namespace.clone_from(&facts.cluster.metadata.namespace);
    metadata.owner_references = Some(vec![ownership::owner_reference(facts)]);
    object
}

#[cfg(test)]
mod tests;
