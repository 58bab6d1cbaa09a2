//! Reads and changes connectors through Kafka Connect's REST API, for the operator, `ottla up` and `ottla connectors`.
//!
//! Invariant: carries out the plan of [`plan::kinds::connectors`], logs nothing and knows no Kubernetes.

mod http;
mod reconcile;
mod rest;

pub use http::{Connect, Error};
pub use rest::Plugin;
