//! The deterministic simulator: whole clusters with clients, faults and invariant checks, from one seed.
//!
//! The clusters run in the world of [`sim_world`], which this crate re-exports. A test that starts a node uses the world
//! through this crate, and so links the node that is compiled here instead of compiling its own.

mod agreement;
mod cluster;
mod faults;
mod history;
mod invariants;
mod plan;
mod planted;
mod replicas;
mod restore;
mod run;
mod secured;
mod tiered;
mod transport;
mod value;
mod workload;

pub use history::{Bounds, History};
pub use plan::{Flush, Plan, Workload};
pub use planted::Planted;
pub use run::{RunReport, run_in};
pub use sim_world::{
    BucketMode, BucketRequest, DiskFault, Host, Objects, Process, Rng, SimBucket, SimConn, SimDisk, SimEnv,
    SimFile, SimListener, SimLock, SimNet, SimReader, SimWriter, TraceHash, World,
};
pub use value::Value;
