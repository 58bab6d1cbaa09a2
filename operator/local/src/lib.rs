//! Runs Ottla's resources on one machine without Kubernetes, with brokers as child processes.
//!
//! [`up`] reads a manifest, formats a data directory once, starts the brokers, waits until they are ready, reconciles the
//! topics and users, starts schema registries, mirror and Connect workers and the console, and runs until a signal.
//! Validation, the rendered configuration and the handling of topics are the same as on Kubernetes; processes
//! take the place of pods.
//!
//! Guarantees: data is never formatted twice or opened for another cluster; topics are never deleted; no broker outlives
//! its `up`, because a broker stops when `up` closes its standard input. It schedules nothing and uses no other machine.

mod binaries;
mod child;
mod cluster;
mod connect;
mod console;
mod data_dir;
pub mod diagnostics;
mod error;
mod features;
mod groups;
mod last_point;
mod layout;
mod links;
mod network;
mod ports;
mod registry;
mod remote;
mod resources;
mod restore;
mod retention_defaults;
pub mod running;
mod schemas;
mod security;
mod service_accounts;
pub mod shell;
mod signals;
mod topic_policies;
mod topics;
mod up;
mod users;
mod worker;

pub use binaries::{BROKER, MIRROR, Program, REGISTRY};
pub use connect::{ConnectRuntime, ReadyConnect, ReadyConnector};
pub use console::{ReadyConsole, bind_console};
pub use error::UpError;
pub use groups::ReadyGroup;
pub use links::{ReadyLink, ReadyWorker};
pub use network::Network;
pub use registry::ReadyRegistry;
pub use resources::{Input, Registries};
pub use restore::{RestoreBucket, RestoreOptions, bare_restore};
pub use schemas::{ReadySchema, ordered_schemas};
pub use signals::Signals;
pub use up::{Event, Ready, ReadyListener, ReadyNode, ReadyTopic, UpOptions, up};
pub use users::ReadyUser;
