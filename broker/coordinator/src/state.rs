//! All groups, offsets and timers of one coordinator, and the decisions that change them. This layer decides nothing.

pub(crate) mod coordinator;
pub(crate) mod decision;
pub(crate) mod timers;
