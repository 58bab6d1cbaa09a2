//! The plans of the resources that belong to a cluster, a module for each kind.
//!
//! A kind may use another that it builds on, as a link uses a user for its credentials, but never in a cycle. What two
//! kinds need of each other is in [`crate::rules`].

pub mod connect;
pub mod connectors;
pub mod declared_secrets;
pub mod external_clusters;
pub mod groups;
pub mod links;
pub mod schemas;
pub mod topics;
pub mod unmanaged;
pub mod users;
