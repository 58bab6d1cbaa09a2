//! The requests of streams groups.

pub(crate) mod describe;
pub(crate) mod heartbeat;
pub(crate) mod membership;
