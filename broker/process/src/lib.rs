//! Process plumbing shared by the long-running programs (`ottla-broker`, `ottla-operator`, `ottla-agent`,
//! `ottla-mirror`, `ottla-registry`): signals, logging, the HTTP endpoint, metrics encoding, the memory limit and fatal errors.
//!
//! Invariant: knows neither Kafka nor Kubernetes.

pub mod api;
mod cgroup;
mod failure;
pub mod http;
mod line_writer;
mod log;
pub mod metrics;
mod panic;
mod signals;

pub use cgroup::memory_limit_bytes;
pub use failure::ExitError;
pub use line_writer::LineWriter;
pub use log::{LogFilter, LogOptions};
pub use panic::abort_on_panic;
pub use signals::Signals;
