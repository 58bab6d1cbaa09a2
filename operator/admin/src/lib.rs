//! What the command line and the console both compute, so that they agree. It changes nothing in a cluster, and prints
//! nothing.

pub mod backup;
pub mod clients;
pub mod connect;
pub mod cost;
pub mod follower_lag;
pub mod group_configs;
pub mod lag;
pub mod link;
pub mod log_range;
pub mod objects;
pub mod policies;
pub mod positions;
pub mod problems;
pub mod record_line;
pub mod replicas;
pub mod reset;
pub mod risks;
pub mod summary;
pub mod terminal;
pub mod tiering;
pub mod topic_restore;
pub mod unread;
pub mod zones;

/// `1 partition`, `3 partitions`.
pub fn counted(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

pub use plan::rules::state_topics;
