//! Formats log directories, for `ottla storage format`, `kafka-storage` and `ottla start`.

pub mod config;
pub mod features;
pub mod format;
mod quorum;
mod scram;

pub const FORMAT_HELP: &str = "ottla storage format --help";
