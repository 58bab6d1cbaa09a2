//! The transaction coordinator (KIP-98, KIP-360, KIP-664, KIP-890).
//!
//! A *transactional id* is the name that a producer keeps across restarts. The coordinator maps it
//! to a *producer id* and a *producer epoch*, which the producer's batches carry. Raising the epoch
//! *fences* every earlier instance of that producer: the coordinator rejects its requests, and so
//! does each partition that has seen the new epoch.
//!
//! A transaction ends in two phases. First it is *prepared*: a record in `__transaction_state`
//! fixes the result, commit or abort. Then a *marker*, a control batch with that result, is written
//! to each of its partitions, and a last record *completes* the transaction.
//!
//! ```text
//! Empty or Complete* -> Ongoing -> PrepareCommit -> CompleteCommit
//! Empty or Complete* -> Ongoing -> PrepareAbort  -> CompleteAbort
//! ```
//!
//! A [`TransactionCoordinator`] holds the transactional ids of one partition of
//! `__transaction_state`. Requests and timers produce a [`Decision`]: the caller appends its
//! records, accepts it, and responds once the records are committed. When the record that prepares
//! a commit or abort is committed, the caller writes the transaction's [`Markers`] to its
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
