//! What several commands, or a command and one of Kafka's scripts, read or do in the same way.

pub mod acls;
pub mod brokers;
#[cfg(feature = "remote")]
pub mod bucket;
pub mod bucket_url;
pub mod config_values;
pub mod formatting;
pub mod internal_topics;
pub mod log_range;
pub mod manifest_files;
pub mod partitions;
pub mod programs;
pub mod reassignment;
pub mod topic_risks;
