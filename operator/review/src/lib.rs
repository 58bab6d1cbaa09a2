//! `ottla check` and the offline `ottla plan`: what Ottla would make of manifests, without a cluster.
//!
//! ```text
//! redact    objects, configs and logs without their secrets, for `ottla report`
//! compare   two fleets in, their changes out
//! report    changes as text, Markdown and JSON
//! check     one fleet in, its mistakes out
//! fleet     the resources of one side, by what they stand for in Kafka
//! brokers   what the brokers make of configs
//! input     files in, resources out
//! ```
//!
//! Each module uses only those below it.
//!
//! Invariants: a refusal or a restart is decided by the code of the operator or the broker, not by a copy of it. No changed
//! field goes without a line. No value of a Secret, a password or a connector's config is printed.

pub mod brokers;
mod change;
pub mod check;
mod compare;
mod fleet;
mod input;
pub mod redact;
pub mod report;

pub use change::{Backup, Change, Class, Plan, Reason};
pub use compare::{Pruning, compare};
pub use input::{Manifests, Role};
