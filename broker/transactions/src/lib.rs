//! The transaction coordinator (KIP-98, KIP-360, KIP-664, KIP-890).
//!
//! A [`TransactionCoordinator`] holds the transactional ids of one partition of `__transaction_state`. Requests and timers
//! produce a [`Decision`]: the caller appends its records, accepts it, and responds once the records are committed. When
//! the record that prepares a commit or abort is committed, the caller writes the transaction's [`Markers`] to its
//! partitions, and then asks for the decision that completes it.
//!
//! Invariant: this crate sees records, not segments, and uses no clock, network or log.

mod administration;
mod config;
mod coordinator;
mod metadata;
mod record;
mod request;
mod timers;

#[cfg(test)]
mod tests;

pub use administration::{ListFilter, TransactionCounts};
pub use config::TransactionConfig;
pub use coordinator::{Decision, Markers, TransactionCoordinator};
pub use metadata::{Producer, TransactionVersion};
pub use record::TransactionRecord;
pub use request::{Context, Request, RequestOutcome, Response};
