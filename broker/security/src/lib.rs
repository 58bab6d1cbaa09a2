//! Who a client is and what it may do: principals, SASL, certificates, ACLs, quotas, topic policies and audit events.
//!
//! This crate opens no socket and reads no file or clock. Time, randomness, credentials and keys are arguments.

pub mod acl;
pub mod audit;
pub mod aws;
pub mod certificate;
pub mod claims;
pub mod delegation;
pub mod jaas;
pub mod kerberos;
pub mod keystore;
pub mod mapping;
pub mod oauth;
mod principal;
pub mod quota;
pub mod sasl;
pub mod scram;
mod secret;
pub mod service_account;
pub mod topic_policy;

pub use principal::{Groups, Principal, Requester, trim_like_java};
pub use secret::Secret;
