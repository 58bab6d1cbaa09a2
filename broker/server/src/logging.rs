//! Connects the node's loggers to the log filter of the process.

use controller::{LOG_LEVEL_KEY, LogLevel};
use node::{Loggers, NodeConfig};
use process::LogFilter;
use tracing::level_filters::LevelFilter;

/// The filter of each level. `FATAL` is missing, and logs nothing.
const FILTERS: [(LogLevel, LevelFilter); 6] = [
    (LogLevel::Off, LevelFilter::OFF),
    (LogLevel::Error, LevelFilter::ERROR),
    (LogLevel::Warn, LevelFilter::WARN),
    (LogLevel::Info, LevelFilter::INFO),
    (LogLevel::Debug, LevelFilter::DEBUG),
    (LogLevel::Trace, LevelFilter::TRACE),
];

/// The loggers that start with the command line's levels and those of `server.properties`, and drive `filter`.
pub(crate) fn loggers(filter: LogFilter, config: &NodeConfig) -> Loggers {
    let level_of = |filter| FILTERS.iter().find(|pair| pair.1 == filter).map_or(LogLevel::Off, |pair| pair.0);
    let filter_of =
        |level| FILTERS.iter().find(|pair| pair.0 == level).map_or(LevelFilter::OFF, |pair| pair.1);
    let startup = filter.initial().map(|(target, level)| (target.to_owned(), level_of(level))).collect();
    let loggers = Loggers::new(startup, move |levels| {
        filter.set(levels.iter().map(|(target, level)| (target.as_str(), filter_of(*level))));
    });
    loggers.configure(config.static_config.get(LOG_LEVEL_KEY).map_or("", String::as_str));
    loggers
}
