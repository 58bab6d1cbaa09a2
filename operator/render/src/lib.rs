//! Renders `server.properties` from a [`NodeSpec`] and [`LocalFacts`].
//!
//! The operator writes the spec and the agent, which may be of an older release, renders it. The spec therefore travels
//! as JSON and states the reader version that it needs. The facts are what is known only where the node runs: addresses,
//! directories and the node id. The same inputs always give the same text, on Kubernetes and under `ottla up`.
//!
//! This crate uses no Kubernetes types, files or network.

mod audit;
mod initial_controllers;
mod kerberos;
mod local_facts;
mod node_spec;
mod placement;
mod registry;
mod remote;
mod security;
mod server_properties;
mod service_accounts;
mod volume_report;

pub use audit::{AUDIT_FILE_KEY, NodeAudit};
pub use initial_controllers::initial_controllers;
pub use kerberos::{Kerberos, TokenKey};
pub use local_facts::{Address, CertificateFiles, ListenerFacts, LocalFacts};
pub use node_spec::{
    CONTROLLER_LISTENER, NODE_SPEC_VERSION, NodeRole, NodeSpec, NodeSpecError, REPLICATION_LISTENER,
};
pub use placement::{ListenerPlacement, PLACEMENT_VERSION, Placement, PlacementError, Pod, volume_name};
pub use registry::{REGISTRY_LISTENER, RegistryFacts, registry_properties};
pub use remote::NodeRemote;
pub use security::{
    Authorization, ListenerFile, ListenerPaths, ListenerSecurity, NodeSecurity, OAuth,
    admin_client_properties,
};
pub use server_properties::{RELOAD_ADDRESSES_KEY, RenderError, server_properties};
pub use service_accounts::ServiceAccounts;
pub use volume_report::{UNKNOWN_CLUSTER_ID, VolumeContents, VolumeReport};
