//! The rules of partition replication, as pure functions and state machines: the ISR, the high watermark, where two logs
//! diverge, and which log leads after all replicas have crashed.
//!
//! Invariant: this crate only decides. Its caller sends the requests and changes the logs.

mod leader;
mod longest_log;
mod truncation;

pub use leader::{Assignment, LeaderLog, LeaderView, follower_high_watermark};
pub use longest_log::{ProvenEnd, longest_log, longest_proven_log};
pub use truncation::{EpochEnd, OutOfRange, UnknownEpoch, diverging_epoch, out_of_range, truncation_offset};
