//! What the operator and `ottla up` read about mirror links: their workers' reports, and which topics are copies.
//!
//! Invariant: changes nothing, and knows no Kubernetes.

mod copies;
mod reports;

pub use copies::{Copies, Traces};
pub use reports::{Fetched, fetch_report};
