//! Whether something may be taken away from a cluster: its brokers are asked, and where they agree there is a proof,
//! which the function that does it takes.
//!
//! Invariant: nobody else can make a proof. Each is good for one act; before the next one the brokers are asked again.

mod lag;
mod leaders;
mod decommission;
mod log_dirs;
mod reassignment;
mod stop;
mod view;
mod voters;

pub use lag::lagging;
pub use leaders::return_leaders;
pub use decommission::{Forgotten, MayLeave, Standing, forget, may_leave, standing};
pub use log_dirs::{RELOCATION_RATE, direct_replicas, limit_relocations};
pub use reassignment::{
    Layout, Partition, RATES, cordon, end_moves, layout, limit_copies, replication_factor, start_moves,
    unlimit_copies, validate_copy_limits,
};
pub use stop::{MayRest, MayStop, Obstacle, Refusal, Stop, may_begin_anew, may_rest, may_stop, unkept};
pub use voters::{Vote, change_votes};
