//! The `ottla-broker` program: configuration, signals, probes and metrics.
//!
//! Invariant: there are no Kafka rules here but those of `server.properties`.

mod advertised;
mod audit;
pub mod config;
pub mod exit;
pub mod http;
mod logging;
mod memory;
pub mod metrics;
pub mod observer;
pub mod program;
mod ready_lines;
pub mod run;

pub use model::properties;
pub use ready_lines::{READY_LINES, READY_LINES_ZOOKEEPER};
