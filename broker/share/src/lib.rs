//! Which records a share group (KIP-932) has finished, and who holds the others.
//!
//! A partition's leader keeps a [`Delivery`] for each group in memory, and stores its changes with the
//! [`ShareCoordinator`] of that [`ShareKey`]. Membership is the group coordinator's.
//!
//! Invariant: this crate sees offsets, not records, and uses no clock, network or log.

mod acknowledgement;
mod api;
mod coordinator;
mod delivery;
mod state;
#[cfg(test)]
mod tests;

pub use acknowledgement::Acknowledgements;
pub use api::StateApi;
pub use coordinator::{Operation, Outcome, ShareCoordinator, StateRecord};
pub use delivery::{Acquired, Batch, DeadLetter, DeadLetterCause, Delivery, Demand, Limits, Refusal};
pub use state::{ShareKey, ShareState, StateBatch, UNSET_OFFSET};
