//! Which records a share group (KIP-932) has finished, and which member holds each of the others.
//!
//! A partition's leader keeps a [`Delivery`] for each group in memory, and stores its changes with the
//! [`ShareCoordinator`] of that [`ShareKey`]. The group coordinator, in another crate, manages the members.
//!
//! Invariant: this crate sees offsets, not records, and uses no clock, network or log.

mod acknowledgement;
mod api;
mod coordinator;
mod delivery;
mod error;
mod record;
mod state;
#[cfg(test)]
mod tests;

pub use acknowledgement::{Acknowledgements, Renewals};
pub use api::StateApi;
pub use coordinator::{Operation, OperationResult, ShareCoordinator, StateDecision};
pub use delivery::{
    AcquireMode, AcquireRequest, Acquired, DeadLetter, DeadLetterCause, Delivery, Limits, LogBatch,
    WriteNumber,
};
pub use error::ShareError;
pub use record::StateRecord;
pub use state::{DeliveryState, ShareKey, ShareState, StateBatch, UNSET_OFFSET};
