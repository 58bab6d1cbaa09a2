//! Groups of the consumer protocol (KIP-848), in which the coordinator assigns the partitions.
//!
//! Three epochs order a rebalance. The *group epoch* grows when members, subscriptions or topics change. An assignor then
//! computes a *target assignment*, and the *assignment epoch* catches up. Each member moves to its target with its own
//! heartbeats: it first revokes what it must give up, then its *member epoch* catches up, and it gets each new partition
//! once the previous owner has released it. So no partition ever has two owners, and no member waits for the whole group.
//!
//! Members of the classic protocol can be in such a group while an application is being migrated.

pub(crate) mod assignor;
pub(crate) mod group;
pub(crate) mod job;
pub(crate) mod member;
pub(crate) mod offset_validation;
pub(crate) mod pattern;
pub(crate) mod reconciliation;
pub(crate) mod record;
