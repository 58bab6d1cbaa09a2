//! The log levels of a node, and the rules by which they change at run time (KIP-412).
//!
//! A logger has the level of its nearest ancestor that has one. Levels come from three layers, of which the last wins: the
//! command line, the config [`LOG_LEVEL_KEY`], and IncrementalAlterConfigs for the resource type `BROKER_LOGGER`.

use std::collections::{BTreeMap, BTreeSet};

use model::ErrorCode;
use wire::incremental_alter_configs_request::AlterableConfig;

use crate::ApiError;
use crate::alter_configs::Operation;

/// The broker config that sets log levels: a level, or comma-separated levels and `logger=level` pairs.
pub const LOG_LEVEL_KEY: &str = "ottla.log.level";

/// The ancestor of all loggers.
pub const ROOT_LOGGER: &str = "root";

/// The loggers whose level can be changed. The names have dots, because `kafka-configs` rejects colons.
pub const LOGGERS: [&str; 16] = [
    "ottla",
    "ottla.client",
    "ottla.coordinator",
    "ottla.credentials",
    "ottla.node",
    "ottla.node.coordinators",
    "ottla.node.handlers",
    "ottla.node.lifecycle",
    "ottla.node.logs",
    "ottla.node.network",
    "ottla.node.raft",
    "ottla.node.replicas",
    "ottla.process",
    "ottla.server",
    "ottla.storage",
    ROOT_LOGGER,
];

/// Kafka's log levels.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogLevel {
    /// Nothing is logged.
    Off,
    /// Nothing is logged either: a fatal error is printed whatever the level.
    Fatal,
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
    const ALL: [Self; 7] =
        [Self::Off, Self::Fatal, Self::Error, Self::Warn, Self::Info, Self::Debug, Self::Trace];

    /// Its name in Kafka.
    pub fn name(self) -> &'static str {
        match self {
            Self::Off => "OFF",
            Self::Fatal => "FATAL",
            Self::Error => "ERROR",
            Self::Warn => "WARN",
            Self::Info => "INFO",
            Self::Debug => "DEBUG",
            Self::Trace => "TRACE",
        }
    }

    fn parse(name: &str) -> Result<Self, String> {
        Self::ALL.into_iter().find(|level| level.name() == name).ok_or_else(|| {
            format!("'{name}' is not a log level; use one of {}", Self::ALL.map(Self::name).join(", "))
        })
    }
}

/// Levels by target, which is a prefix of module paths such as `ottla_node::raft`. The root logger's is empty.
pub type TargetLevels = BTreeMap<String, LogLevel>;

fn target_of(logger: &str) -> Result<String, String> {
    match logger {
        ROOT_LOGGER => Ok(String::new()),
        _ if LOGGERS.contains(&logger) => Ok(logger.replacen('.', "_", 1).replace('.', "::")),
        _ => Err(format!("logger {logger} does not exist; the loggers are {}", LOGGERS.join(", "))),
    }
}

/// Parses a value of [`LOG_LEVEL_KEY`]. Levels may be in lower case.
pub(crate) fn parse_levels(text: &str) -> Result<TargetLevels, String> {
    let parts = text.split(',').map(str::trim).filter(|part| !part.is_empty());
    parts
        .map(|part| {
            let (logger, level) = part.split_once('=').unwrap_or((ROOT_LOGGER, part));
            Ok((target_of(logger.trim())?, LogLevel::parse(&level.trim().to_ascii_uppercase())?))
        })
        .collect()
}

/// The three layers of a node's log levels.
#[derive(Clone, Debug)]
pub struct LogLevels {
    startup: TargetLevels,
    configured: TargetLevels,
    altered: TargetLevels,
}

impl LogLevels {
    /// The levels of a node whose command line gave `startup`.
    pub fn new(startup: TargetLevels) -> Self {
        Self { startup, configured: TargetLevels::new(), altered: TargetLevels::new() }
    }

    /// The levels in effect.
    pub fn effective(&self) -> TargetLevels {
        let layers = self.startup.iter().chain(&self.configured).chain(&self.altered);
        layers.map(|(target, level)| (target.clone(), *level)).collect()
    }

    /// Every logger with its level, by name.
    pub fn describe(&self) -> Vec<(&'static str, LogLevel)> {
        let effective = self.effective();
        let level_of = |logger: &'static str| {
            let own = target_of(logger).ok()?;
            let nearest = effective.iter().rfind(|(target, _)| own.starts_with(target.as_str()));
            Some((logger, nearest.map_or(LogLevel::Off, |(_, level)| *level)))
        };
        LOGGERS.into_iter().filter_map(level_of).collect()
    }

    /// Applies the value of [`LOG_LEVEL_KEY`]; one that does not parse sets nothing. A logger whose configured level
    /// changes loses its altered level, which for the root logger nothing else could remove.
    pub fn configure(&mut self, text: &str) {
        let configured = parse_levels(text).unwrap_or_default();
        self.altered.retain(|target, _| self.configured.get(target) == configured.get(target));
        self.configured = configured;
    }

    /// Applies all changes of one IncrementalAlterConfigs resource, or none.
    ///
    /// # Errors
    /// As in Kafka: `INVALID_CONFIG` for an unknown logger or level, and `INVALID_REQUEST` otherwise.
    pub fn alter(&mut self, changes: &[AlterableConfig], validate_only: bool) -> Result<(), ApiError> {
        let invalid_request = |message: String| Err(ApiError::new(ErrorCode::InvalidRequest, message));
        let invalid_config = |message: String| ApiError::new(ErrorCode::InvalidConfig, message);
        let mut names = BTreeSet::new();
        if let Some(change) = changes.iter().find(|change| !names.insert(&change.name)) {
            return invalid_request(format!("{} is changed more than once", change.name));
        }

        let mut altered = self.altered.clone();
        for AlterableConfig { name, config_operation, value, .. } in changes {
            match (Operation::from_id(*config_operation), value) {
                (Some(Operation::Delete), _) if name == ROOT_LOGGER => {
                    return invalid_request(
                        "the level of the root logger cannot be removed; set it instead".into(),
                    );
                }
                (Some(Operation::Delete), _) => altered.remove(&target_of(name).map_err(invalid_config)?),
                (_, None) => return invalid_request(format!("the value of {name} must not be null")),
                (Some(Operation::Set), Some(level)) => {
                    let target = target_of(name).map_err(invalid_config)?;
                    altered.insert(target, LogLevel::parse(level).map_err(invalid_config)?)
                }
                _ => {
                    return invalid_request(format!("the level of logger {name} can only be set or deleted"));
                }
            };
        }

        if !validate_only {
            self.altered = altered;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn levels() -> LogLevels {
        LogLevels::new(parse_levels("info, ottla.storage=warn").unwrap())
    }

    fn change(name: &str, config_operation: i8, value: Option<&str>) -> AlterableConfig {
        AlterableConfig { name: name.into(), config_operation, value: value.map(Into::into) }
    }

    fn level(levels: &LogLevels, logger: &str) -> &'static str {
        levels.describe().into_iter().find(|(name, _)| *name == logger).unwrap().1.name()
    }

    #[test]
    fn a_logger_inherits_from_its_nearest_ancestor() {
        let mut levels = levels();
        let changes = [change("ottla.node", 0, Some("DEBUG")), change("ottla.node.raft", 0, Some("FATAL"))];
        levels.alter(&changes, /* validate_only */ true).unwrap();
        assert_eq!(level(&levels, "ottla.node"), "INFO");
        levels.alter(&changes, /* validate_only */ false).unwrap();
        let loggers = ["root", "ottla.storage", "ottla.node.logs", "ottla.node.raft"];
        assert_eq!(loggers.map(|name| level(&levels, name)), ["INFO", "WARN", "DEBUG", "FATAL"]);
        assert_eq!(levels.effective()["ottla_node::raft"], LogLevel::Fatal);
        levels.alter(&[change("ottla.node.raft", 1, None)], /* validate_only */ false).unwrap();
        assert_eq!(level(&levels, "ottla.node.raft"), "DEBUG");
    }

    #[test]
    fn an_invalid_change_changes_nothing() {
        let mut levels = levels();
        for (invalid, code) in [
            (change("kafka.server", 0, Some("DEBUG")), ErrorCode::InvalidConfig),
            (change("kafka.server", 1, None), ErrorCode::InvalidConfig),
            (change("root", 0, Some("debug")), ErrorCode::InvalidConfig),
            (change("root", 0, None), ErrorCode::InvalidRequest),
            (change("root", 1, None), ErrorCode::InvalidRequest),
            (change("root", 2, Some("DEBUG")), ErrorCode::InvalidRequest),
            (change("ottla", 0, Some("WARN")), ErrorCode::InvalidRequest),
        ] {
            let outcome = levels
                .alter(&[change("ottla", 0, Some("TRACE")), invalid.clone()], /* validate_only */ false);
            assert_eq!(outcome.unwrap_err().code, code, "{invalid:?}");
            assert_eq!(level(&levels, "ottla"), "INFO");
        }
    }

    #[test]
    fn the_latest_change_of_a_logger_wins() {
        let mut levels = levels();
        levels.configure("WARN");
        levels
            .alter(
                &[change("root", 0, Some("TRACE")), change("ottla.client", 0, Some("OFF"))],
                /* validate_only */ false,
            )
            .unwrap();
        levels.configure("WARN");
        assert_eq!(level(&levels, "root"), "TRACE");

        levels.configure("DEBUG");
        assert_eq!((level(&levels, "root"), level(&levels, "ottla.client")), ("DEBUG", "OFF"));
        levels.configure("");
        assert_eq!(level(&levels, "root"), "INFO");

        for invalid in ["loud", "kafka=INFO", "root=", "=INFO", "root=INFO=1"] {
            assert!(parse_levels(invalid).is_err(), "{invalid}");
        }
    }
}
