//! The schema registry: Confluent's REST API over a topic in Confluent's format.
//!
//! [`store`] is the state that the topic's records add up to. [`rules`] decides, as pure functions of that state, what a
//! request returns and which records it needs. [`log`] reads and writes the topic, and [`http`] serves the API.
//!
//! Invariant: a change is written only if the topic has not changed since the state on which it was decided. Replicas
//! therefore need no leader.

mod audit;
mod coerce;
pub mod config;
pub mod error;
pub mod http;
pub mod log;
pub mod program;
pub mod rules;
pub mod store;
pub mod subject;
