//! What the operator decides: facts in, Kubernetes objects, changes and statuses out.
//!
//! Invariant: calls neither Kubernetes nor Kafka, reads no clock; the same facts always give the same plan. Only
//! [`objects::pki`] and [`objects::secret_backup`] draw random numbers, for keys and nonces that then become facts.
//!
//! Each folder uses only those below it:
//!
//! ```text
//! cluster/   a KafkaCluster: validate, build, decide, compare
//! kinds/     the resources that belong to a cluster: topics, users, groups, schemas, links, Connect, connectors
//! rules/     what holds for several kinds, and exists once: grants, policies, state topics, readable Secrets
//! objects/   Kubernetes objects, certificates, reasons, and the plain types that the others share
//! ```
//!
//! # Terms
//!
//! - **Facts** are what the reconciler has observed in Kubernetes and Kafka. **Live** is what exists now, and
//!   **desired** what the spec asks for.
//! - A **managed** resource, such as [`kinds::topics::ManagedTopic`], is a resource of `api` together with its status
//!   and the metadata that planning needs.
//! - A **grant** is a cluster's permission for the resources of another namespace.
//! - A **verdict** is a resource's health with its reason and message, from which its conditions are built.

pub mod cluster;
pub mod kinds;
pub mod objects;
pub mod rules;

pub use objects::conditions::{Health, condition, conditions};
pub use objects::labels::FIELD_MANAGER_FLAG;
pub use objects::object::{Certificate, Kind, Object, ObjectExt, ObjectId, Objects, Patch, TypedObject};
pub use objects::pod_spec::policy::NamespacePolicy;
pub use objects::reason::Reason;
