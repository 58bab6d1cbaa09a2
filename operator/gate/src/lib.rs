//! Safety checks for disruptive actions on a cluster. A check queries the brokers and, if the action is safe, returns a
//! proof that the function that performs the action requires.
//!
//! Invariant: only this crate can construct a proof. Each is valid for one action; the next action needs a new check.

mod decommission;
mod lag;
mod leaders;
mod log_dirs;
mod reassignment;
mod stop;
mod view;
mod voters;

pub use decommission::{Forgotten, MayLeave, Standing, forget, may_leave, standing};
pub use lag::lagging;
pub use leaders::return_leaders;
pub use log_dirs::{RELOCATION_RATE, direct_replicas, limit_relocations};
pub use reassignment::{
    Layout, Partition, RATES, cordon, end_moves, layout, limit_copies, replication_factor, start_moves,
    unlimit_copies, validate_copy_limits,
};
pub use stop::{MayRest, MayStop, Obstacle, Refusal, Stop, may_begin_anew, may_rest, may_stop, unkept};
pub use voters::{Vote, change_votes};
