//! Plans a `KafkaCluster`: its Kubernetes objects, dynamic changes, pod restarts and status.
//!
//! A plan follows from the live objects. The reconciler applies it, records the API server's responses and plans again
//! until nothing is left to write. A step that needs the outcome of another (the StatefulSet needs the node ports
//! allocated to the Services) appears only in a later plan.

mod build;
mod compare;
mod decide;
mod facts;
mod names;
mod pods;
mod problem;
mod registry;
mod scale;
mod status;
mod validate;

use std::collections::BTreeSet;

use api::MovesStatus;

use crate::ObjectId;
use crate::object::{Object, Patch};
use compare::ownership::owned;

pub use build::certificates::{Certificates, Issued, Step};
pub use build::exposure::{
    Exposure, ROUTE_VERSIONS, SLICE_MANAGER, is_disposable, may_have_routes, node_port_conflict,
    nodes_with_addresses, route_ids,
};
pub use build::identity::{Identity, nodes_with_new_volumes};
pub use build::listeners::{CertificateStep, certificate_ids, certificate_step, clients_ca, needs_polling};
pub use build::stateful_set::scales_down;
pub use compare::configuration::{BrokerConfigs, ConfigChange};
pub use compare::corrections::{Correction, correction};
pub use compare::ownership::{Owner, owner};
pub use compare::racks::nodes_of_rackless_pods;
pub use compare::restarts::{Restart, RestartReason, may_restart};
pub use compare::revisions::{revised_pods, rolled_out_sets};
pub use compare::roll::{restart_candidates, restart_group};
pub use compare::stale::is_stale;
pub use decide::approval::summarize_partitions;
pub use decide::features::{FeatureChange, may_strand_groups};
pub use facts::{Facts, Inputs};
pub use names::{CLUSTER, PREVIEW, RENEW_CERTIFICATES, RESTART, object_ids};
pub use pods::{Broker, are_all_ready, are_all_serving, brokers, internal_addresses, ready_brokers};
pub(crate) use pods::{PodState, state as pod_state};
pub use problem::{Concern, Problem};
pub use registry::{REGISTRY, registry_ids};
pub use scale::batches::{PartitionState, batch_bytes, no_disk_space, reassignment_batch, relocation_batch};
pub use scale::reassignment::{Backlog, Reassignment, may_start_reassignments};
pub use scale::{
    Retired, Shrink, balanced_brokers, controllers, has_enough_brokers, is_reassigning, lost_rack,
    may_need_reassignment, moves, rebalances, release_pvcs, retired, running_brokers, shrinks, stopped_sets,
};
pub use status::diagnosis::{ObjectEvent, event_subjects};
pub use status::health::{
    AVAILABLE, Assessment, DiskSpace, Outage, Probe, ProbedPartition, Target, Topology, expansions,
    new_warnings,
};
pub use status::preview::{preview, preview_annotation, preview_request};
pub use status::served::{facts_for_users, grants};
pub use status::{status, unreadable, were_all_nodes_ready};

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
    let mut plan = match validate::validate(facts) {
        Err(problem) => Plan { problems: vec![problem], ..Plan::default() },
        Ok(valid) => {
            let desired = build::build(facts, &valid);
            let allowed = decide::allowed(&decide::Situation::of(facts, &valid, &desired));
            compare::compare(facts, valid, desired, &allowed)
        }
    };
    compare::maintain(facts, &mut plan);
    plan
}

#[cfg(test)]
mod tests;
