//! What the long-running programs (`ottla-broker`, `ottla-operator`, `ottla-agent`, `ottla-mirror`) share as processes:
//! their log, their HTTP endpoint, and the line that says why they ended.
//!
//! Invariant: knows neither Kafka nor Kubernetes.

mod failure;
pub mod http;
mod log;
pub mod metrics;
mod panic;

pub use failure::Failure;
pub use log::LogOptions;
pub use panic::abort_on_panic;
