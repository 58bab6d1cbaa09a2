//! A deterministic simulator: hosts with processes, disks and a network, on one thread, in virtual time, from one seed.
//!
//! ```
//! use env::{Disk, Env, File, OpenMode};
//! use std::{io::IoSlice, path::Path};
//!
//! let world = ottla_sim::World::new(7);
//! let host = world.host("node-1");
//! let env = host.boot();
//! world.block_on(async {
//!     let file = env.disk().open(Path::new("/log"), OpenMode::Create).unwrap();
//!     file.write_at(&mut [IoSlice::new(b"never synced")], 0).unwrap();
//!     env.settle().await;
//! });
//! host.lose_power();
//! let env = host.boot();
//! let lost = world.block_on(async { env.disk().read(Path::new("/log")).await });
//! // The directory was not synced: the seed decides whether the file exists, and how much of it.
//! assert!(lost.is_err() || lost.unwrap().len() <= 12);
//! ```
//!
//! The seed decides everything, so the same seed takes the same steps in every process ([`World::trace_hash`]), provided
//! that the simulated code uses only `Env`: no real clock, no threads, and no iteration over a randomly seeded map.

#[cfg(feature = "node")]
mod agreement;
mod bucket;
#[cfg(feature = "node")]
mod cluster;
mod disk;
#[cfg(feature = "node")]
mod faults;
mod file_system;
mod history;
#[cfg(feature = "node")]
mod invariants;
mod net;
#[cfg(feature = "node")]
mod plan;
#[cfg(feature = "node")]
mod planted;
#[cfg(feature = "node")]
mod replicas;
#[cfg(feature = "node")]
mod restore;
mod rng;
#[cfg(feature = "node")]
mod run;
#[cfg(feature = "node")]
mod secured;
mod sim_env;
#[cfg(feature = "node")]
mod tiered;
mod timers;
mod trace;
mod value;
#[cfg(feature = "node")]
mod workload;
mod world;

pub use bucket::{BucketMode, BucketRequest, Objects, SimBucket};
pub use disk::{DiskFault, SimDisk, SimFile, SimLock};
pub use history::{Bounds, History};
pub use net::{SimConn, SimListener, SimNet, SimReader, SimWriter};
#[cfg(feature = "node")]
pub use plan::{Flush, Plan, Workload};
#[cfg(feature = "node")]
pub use planted::Planted;
pub use rng::Rng;
#[cfg(feature = "node")]
pub use run::{RunReport, run_in};
pub use sim_env::SimEnv;
pub use trace::TraceHash;
pub use value::Value;
pub use world::{Host, Process, World};
