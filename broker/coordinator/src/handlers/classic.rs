//! The classic rebalance protocol, in which a member assigns the partitions.

pub(crate) mod join;
pub(crate) mod membership;
pub(crate) mod transition;
