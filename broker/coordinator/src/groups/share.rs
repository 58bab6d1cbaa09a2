//! The members of share groups (KIP-932). A partition may have several, so nothing is revoked. It is assigned only once a
//! share coordinator has its state.

pub(crate) mod assignor;
pub(crate) mod group;
pub(crate) mod partitions;
