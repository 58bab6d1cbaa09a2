//! `ottla check` and the offline `ottla plan`: what Ottla would make of manifests, without a
//! cluster.
//!
//! - An *entry* is one object of the input. It comes from a manifest in Git, or is *live*: printed
//!   by an API server, with a UID and a status. The *context* has entries from other repositories,
//!   which are consulted but not reviewed.
//! - A *fleet* is all entries that exist at one time. A change has two *sides*, the old fleet and
//!   the new one.
//! - A *finding* is an error, a warning or an unchecked part of one resource.
//! - A *plan* has a *line* for each consequence of a change. A line has a [`Reason`], and a
//!   [`Class`] that says how serious it is. It *explains* a changed field if that field needs no
//!   further line.
//! - A value is *unresolved* if a tool has yet to substitute or decrypt it. What depends on it is
//!   reported as unknown.
//! - A GitOps tool *prunes* an object by deleting it once it has left the manifests.
//!
//! ```text
//! redact    objects, configs and logs without their secrets, for `ottla report`
//! products  the plan of both products
//! strimzi   Strimzi's resources, by Strimzi's rules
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
//! Invariants: for Ottla's resources, a refusal or a restart is decided by the code of the
//! operator or the broker, not by a copy of it. No changed field goes without a line. No value of a
//! Secret, a password or a connector's config is printed.

pub mod brokers;
mod change;
pub mod check;
mod compare;
mod fleet;
mod input;
mod products;
pub mod redact;
pub mod report;
mod strimzi;

pub use change::{Backup, Change, Class, Plan, Reason};
pub use compare::Pruning;
pub use input::{Manifests, Role, Tool};
pub use products::{Options, Strimzi, compare, skipped_strimzi_note};
pub use strimzi::check as check_strimzi;
