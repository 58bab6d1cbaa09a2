//! Safety checks for disruptive actions on a cluster.
//!
//! A check queries the brokers and, if the action is safe, returns a *proof*: a value that the
//! function which performs the action requires as an argument. An action therefore cannot be
//! written without its check.
//!
//! - [`MayStop`]: nodes may stop for a restart. Each partition keeps `min.insync.replicas` in-sync
//!   replicas, and the metadata quorum keeps a majority.
//! - [`MayLoseVolumes`]: pods whose PVCs are being deleted may terminate, because nodes whose volumes
//!   stay have their partitions and a majority of the quorum.
//! - [`MayShutDown`]: the whole cluster may stop, because no running broker has a replica that is
//!   out of sync.
//! - [`MayStartEmpty`]: a node may start with an empty volume, because other nodes have its data.
//! - [`MayRemove`], and then [`Unregistered`]: a node has no replicas and is not a voter, so it may
//!   leave the cluster and its volumes may be deleted.
//!
//! The *voters* are the controllers that form the metadata quorum, and an *observer* only fetches
//! the metadata log. Either has *caught up* if it was at the end of that log in the last two
//! seconds. An [`Obstacle`] is the reason why a check has failed.
//!
//! The crate also has the requests that prepare or follow such actions: partition reassignment with
//! its throttles, changes of the voters, and preferred leader election.
//!
//! Invariant: only this crate can construct a proof. A proof describes the cluster at the time of
//! its check and reserves nothing, so it is valid for one action, and the next action needs a new
//! check.

mod decommission;
mod defaults;
mod lag;
mod leaders;
mod log_dirs;
mod probe;
mod readiness;
mod reassignment;
mod stop;
mod view;
mod volume_loss;
mod voters;

pub use decommission::{MayRemove, NodeState, Unregistered, may_remove, node_state, unregister};
pub use defaults::default_partition_count;
pub use lag::lagging_partition;
pub use leaders::{elect_preferred_leaders, leader_zones};
pub use log_dirs::{RELOCATION_RATE, assign_log_dirs, throttle_relocations};
pub use probe::knows_default;
pub use readiness::Readiness;
pub use reassignment::{
    Layout, Partition, THROTTLE_RATES, cordon, finish_reassignments, layout, remove_throttles,
    replication_factor, set_throttles, start_reassignments, validate_throttles,
};
pub use stop::{
    MayShutDown, MayStartEmpty, MayStop, Obstacle, Stop, StopRefusal, may_shut_down, may_start_empty,
    may_stop, unavailable_partitions,
};
pub use volume_loss::{LossRefusal, MayLoseVolumes, may_lose_volumes};
pub use voters::{VoterChange, change_voters};
