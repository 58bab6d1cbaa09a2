//! The requests and timers of consumer groups.

pub(crate) mod classic_members;
pub(crate) mod conversion;
pub(crate) mod describe;
pub(crate) mod heartbeat;
pub(crate) mod jobs;
pub(crate) mod transition;
