//! Kubernetes objects, certificates, reasons, and the plain types that the other folders share.
//!
//! Nothing here knows a kind's plan, so every other folder may use it.

pub mod attribution;
pub mod ca;
pub(crate) mod conditions;
pub mod event;
pub mod kerberos;
pub mod labels;
pub(crate) mod object;
pub mod outage;
pub mod partitions;
pub mod pki;
pub(crate) mod pod_spec;
pub(crate) mod reason;
pub mod secret;
pub mod secret_backup;
pub mod security_names;
pub mod service_accounts;
pub mod takeover;
pub mod topic;
pub mod verdict;
