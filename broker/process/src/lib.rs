//! What the long-running programs (`ottla-broker`, `ottla-operator`, `ottla-agent`) share as processes: their log, their
//! HTTP endpoint, their certificates, and the line that says why they ended.
//!
//! Invariant: knows neither Kafka nor Kubernetes.

mod certificates;
mod failure;
pub mod http;
mod log;
mod panic;

pub use certificates::{Certificates, TlsFiles};
pub use failure::Failure;
pub use log::LogOptions;
pub use panic::abort_on_panic;
