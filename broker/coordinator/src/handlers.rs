//! The rules for each request. A handler only reads the state, and returns a decision or a response.

pub(crate) mod administration;
pub(crate) mod classic;
pub(crate) mod consumer;
pub(crate) mod draft;
pub(crate) mod expiry;
pub(crate) mod misplaced;
pub(crate) mod offset_commit;
pub mod offset_fetch;
pub(crate) mod share;
pub(crate) mod streams;
pub mod txn_offset_commit;
