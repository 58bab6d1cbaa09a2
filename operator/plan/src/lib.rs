//! What the operator decides: facts in, Kubernetes objects, changes and statuses out.
//!
//! Invariant: calls neither Kubernetes nor Kafka, reads no clock; the same facts always give the same plan. Only
//! [`pki`] and [`secret_backup`] draw random numbers, for keys and nonces that then become facts.

pub mod attribution;
pub mod balance;
pub mod ca;
pub mod cluster;
mod conditions;
pub mod connect;
pub mod connectors;
pub mod external;
pub mod groups;
pub mod interruption;
pub mod kerberos;
pub mod links;
pub mod managed;
mod object;
pub mod pki;
mod pod_spec;
mod reason;
pub mod recovery;
pub mod schemas;
pub mod secret_access;
pub mod secret_backup;
pub mod security_names;
pub mod service_accounts;
pub mod state_topics;
pub mod takeover;
pub mod throttle;
pub mod topics;
pub mod unmanaged;
pub mod users;
pub mod workload;

pub use conditions::{Health, condition, conditions};
pub use object::{Certificate, Kind, Object, ObjectExt, ObjectId, Objects, Patch, TypedObject};
pub use pod_spec::policy::NamespacePolicy;
pub use reason::Reason;

/// The flag of the kubectl commands that Ottla runs or suggests. Flux removes what kubectl's own field managers have set.
pub const FIELD_MANAGER_FLAG: &str = "--field-manager=ottla-cli";
