//! The rules of partition replication, as pure functions and state machines.
//!
//! One replica of a partition is the *leader* and accepts writes. The *followers* fetch from it,
//! and each fetch reports how far that follower's log reaches.
//!
//! - The *ISR* is the set of in-sync replicas. The controller stores it and elects the next leader
//!   from it, so every member must have every committed record. The leader requests changes with
//!   AlterPartition.
//! - The *maximal ISR* is the ISR plus the replicas that the controller may be adding to it.
//! - The *high watermark* is the offset before which records are *committed*: the whole maximal ISR
//!   has them. Only committed records are served to consumers, or acknowledged with `acks=all`.
//! - The *leader epoch* grows with each election and is stored in every batch. Two logs *diverge*
//!   at the first offset at which their records have different epochs, and the follower then
//!   truncates its own.
//! - The *partition epoch* grows with every change that the controller makes to the partition, and
//!   the *broker epoch* with every start of a broker. The controller uses both to reject outdated
//!   requests.
//!
//! [`LeaderView`] decides the ISR and the high watermark. [`diverging_epoch`] and
//! [`truncation_offset`] are the leader's and the follower's half of finding where two logs
//! diverge. [`longest_log`] chooses the leader after all replicas have crashed.
//!
//! Invariant: this crate only decides. Its caller sends the requests and changes the logs.

mod leader;
mod longest_log;
mod truncation;

pub use leader::{Assignment, LeaderLog, LeaderView, follower_high_watermark};
pub use longest_log::{ProvenEnd, longest_log, longest_proven_log};
pub use truncation::{EpochEnd, OutOfRange, UnknownEpoch, diverging_epoch, out_of_range, truncation_offset};
