//! The machine: main, configuration, metrics endpoint.
//!
//! Invariant: there are no Kafka rules here but those of `server.properties`.

pub mod config;
pub mod exit;
pub mod http;
pub mod metrics;
pub mod observer;
pub mod run;

pub use model::properties;
