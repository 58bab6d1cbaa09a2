//! Logging to standard error, as JSON or text.

use std::io::IsTerminal;

use anyhow::Context;
use clap::ValueEnum;
use tracing::level_filters::LevelFilter;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;
use tracing_subscriber::{Registry, reload};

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
        self.start_adjustable().map(drop)
    }

    /// Starts logging, and returns the means to change the filter later.
    ///
    /// # Errors
    /// If the filter is invalid.
    pub fn start_adjustable(&self) -> anyhow::Result<LogFilter> {
        let filter = &self.log_filter;
        let targets: Targets = filter.parse().with_context(|| format!("invalid log filter '{filter}'"))?;
        let initial = targets.clone();
        let (targets, handle) = reload::Layer::new(targets);
        let lines = tracing_subscriber::fmt::layer().with_writer(std::io::stderr);
        let registry = tracing_subscriber::registry().with(targets);

        match self.log_format {
            LogFormat::Json => registry.with(lines.json().flatten_event(true)).try_init()?,
            LogFormat::Text => {
                let is_terminal = std::io::stderr().is_terminal();
                registry.with(lines.with_target(false).with_ansi(is_terminal)).try_init()?;
            }
        }
        Ok(LogFilter { initial, handle })
    }
}

/// The log filter of the running process. A filter has a level for each target, which is a prefix of module paths; the
/// empty target stands for all others.
#[derive(Clone, Debug)]
pub struct LogFilter {
    initial: Targets,
    handle: reload::Handle<Targets, Registry>,
}

impl LogFilter {
    /// The filter that the command line gave.
    pub fn initial(&self) -> impl Iterator<Item = (&str, LevelFilter)> {
        [("", self.initial.default_level().unwrap_or(LevelFilter::OFF))]
            .into_iter()
            .chain(self.initial.iter())
    }

    /// Replaces the filter.
    pub fn set<'a>(&self, levels: impl Iterator<Item = (&'a str, LevelFilter)>) {
        let targets = levels.fold(Targets::new(), |targets, (target, level)| match target {
            "" => targets.with_default(level),
            target => targets.with_target(target, level),
        });
        // This fails only if the subscriber is gone, and the global one never is.
        let _ = self.handle.reload(targets);
    }
}
