//! The state of one group of each type, the records that store it, and the assignors. Nothing here knows the coordinator.

pub(crate) mod classic;
pub(crate) mod consumer;
pub(crate) mod hash;
pub(crate) mod kind;
pub(crate) mod offsets;
pub(crate) mod record;
pub(crate) mod share;
pub(crate) mod spread;
pub(crate) mod streams;
