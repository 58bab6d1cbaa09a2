//! The simulated world: hosts with processes, disks and a network, on one thread, in virtual time, from one seed.
//!
//! ```
//! use env::{Disk, Env, File, OpenMode};
//! use std::{io::IoSlice, path::Path};
//!
//! let world = ottla_sim_world::World::new(7);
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
//!
//! The world knows nothing of Kafka, so the tests of a crate below `node` can use it without compiling the crates above.

mod bucket;
mod disk;
mod file_system;
mod net;
mod rng;
mod sim_env;
mod timers;
mod trace;
mod world;

pub use bucket::{BucketMode, BucketRequest, Objects, SimBucket};
pub use disk::{DiskFault, SimDisk, SimFile, SimLock};
pub use net::{SimConn, SimListener, SimNet, SimReader, SimWriter};
pub use rng::{Rng, sorted};
pub use sim_env::SimEnv;
pub use trace::TraceHash;
pub use world::{Host, Process, World};
