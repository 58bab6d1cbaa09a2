//! Logging to standard error, as JSON or text.

use std::io::IsTerminal;

use anyhow::Context;
use clap::ValueEnum;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;

/// The logging options of a command line.
#[derive(Clone, Debug, clap::Args)]
pub struct LogOptions {
    /// The log format.
    #[arg(long, value_enum, default_value = "json", env = "OTTLA_LOG_FORMAT")]
    log_format: LogFormat,
    /// The log filter: a level, or comma-separated target=level pairs.
    #[arg(long = "log", value_name = "FILTER", default_value = "info", env = "OTTLA_LOG")]
    log_filter: String,
}

/// The format of a log line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum LogFormat {
    /// One JSON object per line.
    Json,
    /// Human-readable text.
    Text,
}

impl LogOptions {
    /// Starts logging.
    ///
    /// # Errors
    /// If the filter is invalid.
    pub fn start(&self) -> anyhow::Result<()> {
        let filter = &self.log_filter;
        let targets: Targets = filter.parse().with_context(|| format!("invalid log filter '{filter}'"))?;
        let lines = tracing_subscriber::fmt::layer().with_writer(std::io::stderr);
        let registry = tracing_subscriber::registry().with(targets);
        match self.log_format {
            LogFormat::Json => registry.with(lines.json().flatten_event(true)).try_init()?,
            LogFormat::Text => {
                let is_terminal = std::io::stderr().is_terminal();
                registry.with(lines.with_target(false).with_ansi(is_terminal)).try_init()?;
            }
        }
        Ok(())
    }
}
