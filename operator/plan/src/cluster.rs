//! Plans a `KafkaCluster`: its Kubernetes objects, dynamic changes, pod restarts and status.
//!
//! A plan follows from the live objects. The reconciler applies it, records the API server's responses and plans again
//! until nothing is left to write. A step that needs the outcome of another (the StatefulSet needs the node ports
//! allocated to the Services) appears only in a later plan.

pub mod balance;
mod build;
mod change;
mod compare;
mod decide;
mod facts;
pub mod forecast;
mod live;
mod names;
mod own_pods;
mod problem;
mod roll;
mod scale;
mod status;
pub mod throttle;
mod validate;

use live::ownership::owned;

pub use build::Held;
pub use build::configuration::ConfigChange;
pub use build::exposure::narrowing::Narrowing;
pub use build::exposure::{SLICE_MANAGER, may_have_routes, nodes_with_addresses, route_ids};
pub use build::listeners::{
    CertificateStep, certificate_ids, certificate_step, clients_ca, needs_polling, restored_cas, saved_cas,
    separated_cas,
};
pub use build::restart_reasons::RestartReason;
pub use build::restarts::{Restart, may_restart};
pub use build::stateful_set::{scales_down, stopped_sets};
pub use change::ObjectChange;
pub use compare::Plan;
pub use compare::node_ports::node_port_conflict;
pub use compare::racks::nodes_of_rackless_pods;
pub use compare::revisions::{revised_pods, rolled_out_sets};
pub use decide::features::{FeatureChange, strandable_group_types};
pub use decide::free_machines::awaited_machine;
pub use decide::replacements::{Replacement, replacements};
pub use facts::{Facts, Inputs};
pub use live::certificates::{Certificates, Issued, Step};
pub use live::client_zones::{NodeNetwork, NodeNetworks, needs_zones_probe};
pub use live::configuration::BrokerConfigs;
pub use live::corrections::{Correction, correction};
pub use live::diagnosis::event_subjects;
pub use live::health::{
    AVAILABLE, Assessment, DiskSpace, Probe, ProbedBucket, ProbedLag, ProbedPartition, ProbedProblem,
    ProbedRecovery, REMOTE_STORAGE_READY, RecoveryProblem, Target, Topology, expansions, new_warnings,
};
pub use live::identity::{Identity, nodes_with_new_volumes};
pub use live::listeners::{Exposure, ROUTE_VERSIONS};
pub use live::lost_volumes::{Machine, empty_volumes, unschedulable_volumes};
pub use live::network_policy::{ClientPod, ConnectedClient, Connections};
pub use live::new_volumes::{awaited_expansion, needs_replica_bytes};
pub use live::ownership::{Owner, is_disposable, owner};
pub use live::pods::{
    Broker, are_all_ready, are_all_serving, brokers, internal_addresses, ready_brokers, were_all_nodes_ready,
};
pub use live::point_requests::{PointResponse, check_last_point, needs_point_request};
pub use live::pools::is_reassigning;
pub use live::registry::{REGISTRY, registry_ids};
pub use live::restart_request::{CANCEL_RESTART, cancelled_restart};
pub use live::restore::is_restoring;
pub use live::secret_backup::{
    BucketRole, awaits_secrets, bucket_role, has_owners_cas, is_in_drill_phase, secret_backup,
};
pub use live::service_accounts::{SIGNING_KEYS_CURRENT, ServiceAccountFacts};
pub use live::stale::is_stale;
pub use live::terminating_pvcs::{blocks_evictions, nodes_with_terminating_pvcs, stop_problem};
pub use live::topic_policies::{defaults_to_check, has_current_policies};
pub use live::volume_attributes::dropped_attributes_class;
pub use names::{PREVIEW, RENEW_CERTIFICATES, object_ids};
pub use problem::{Concern, Problem};
pub use roll::{restart_candidates, restart_group};
pub use scale::balancing::{
    adjust_volumes, balancing_history, balancing_status, measured_brokers, moves, rebalances,
    resumed_balancer,
};
pub use scale::batches::{
    PartitionState, batch_bytes, no_disk_space, reassignment_batch, relocation_batch, without_copies,
};
pub use scale::expansion::{Shortage, shortage};
pub use scale::reassignment::{Backlog, Clearance, Reassignment, may_start_reassignments};
pub use scale::{
    Retired, Shrink, balanced_brokers, brokers_after_rebalance, controllers, has_enough_brokers, lost_rack,
    may_need_reassignment, release_pvcs, retired, running_brokers, shrinks,
};
pub use status::preview::{preview, preview_annotation, preview_request};
pub use status::served::{facts_for_users, grants};
pub use status::{Progress, status, unreadable};
pub use validate::known_keys::unknown_key_error;

/// Plans the next actions for a cluster.
pub fn plan(facts: &Facts) -> Plan {
    let valid = validate::validate(facts);
    let (desired, upkeep) = build::build(facts, valid.as_ref().ok());
    let allowed = decide::decide(facts, valid.as_ref().ok(), &desired);
    compare::compare(facts, valid, desired, upkeep, &allowed)
}

#[cfg(test)]
mod tests;
