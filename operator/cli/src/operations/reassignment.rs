//! Partition reassignments, for `ottla reassign` and `kafka-reassign-partitions`: their files and their progress.

pub mod file;
pub mod format;
pub mod leader_zones;
pub mod log_dirs;
pub mod progress;
