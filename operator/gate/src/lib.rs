//! Safety checks for disruptive actions on a cluster. A check queries the brokers and, if the action is safe, returns a
//! proof that the function that performs the action requires.
//!
//! Invariant: only this crate can construct a proof. Each is valid for one action; the next action needs a new check.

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
mod voters;

pub use decommission::{MayRemove, NodeState, Unregistered, may_remove, node_state, unregister};
pub use defaults::default_partition_count;
pub use lag::lagging_partition;
pub use leaders::elect_preferred_leaders;
pub use log_dirs::{RELOCATION_RATE, assign_log_dirs, throttle_relocations};
pub use probe::knows_json_default;
pub use readiness::Readiness;
pub use reassignment::{
    Layout, Partition, THROTTLE_RATES, cordon, finish_reassignments, layout, remove_throttles,
    replication_factor, set_throttles, start_reassignments, validate_throttles,
};
pub use stop::{
    MayShutDown, MayStartEmpty, MayStop, Obstacle, Stop, StopRefusal, may_shut_down, may_start_empty,
    may_stop, unavailable_partitions,
};
pub use voters::{VoterChange, change_voters};
