//! The requests of share groups.

pub(crate) mod describe;
pub(crate) mod heartbeat;
pub(crate) mod offsets;
pub(crate) mod state_changes;
