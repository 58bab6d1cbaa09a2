//! The log level of a cluster's nodes.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The least severe level that is logged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum LogLevel {
    /// Failures that need attention.
    Error,
    /// Failures that the node recovers from.
    Warn,
    /// State changes.
    Info,
    /// Connections, retries and decisions.
    Debug,
    /// Everything.
    Trace,
}

impl LogLevel {
    /// The broker config that carries the level.
    pub const KEY: &str = "ottla.log.level";

    /// The level as a value of [`LogLevel::KEY`].
    pub fn name(self) -> &'static str {
        match self {
            Self::Error => "ERROR",
            Self::Warn => "WARN",
            Self::Info => "INFO",
            Self::Debug => "DEBUG",
            Self::Trace => "TRACE",
        }
    }
}
