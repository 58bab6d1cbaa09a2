//! `spec.logging` of a `KafkaConnect`, and the Log4j files that it stands for.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{LogLevel, Violation};

const NAME_BYTES_MAX: usize = 256;
/// `RestServer` logs every probe, and Reflections every class that it cannot load.
const QUIET_LOGGERS: [(&str, LogLevel); 2] = [
    ("org.apache.kafka.connect.runtime.rest.RestServer", LogLevel::Warn),
    ("org.reflections", LogLevel::Error),
];
const LOG4J_2_APPENDER: &str = "\
status=warn
monitorInterval=5
appender.console.type=Console
appender.console.name=console
appender.console.layout.type=PatternLayout
appender.console.layout.pattern=[%d] %p %X{connector.context}%m (%c)%n
rootLogger.appenderRef.console.ref=console
";
const LOG4J_1_APPENDER: &str = "\
log4j.appender.console=org.apache.log4j.ConsoleAppender
log4j.appender.console.layout=org.apache.log4j.PatternLayout
log4j.appender.console.layout.ConversionPattern=[%d] %p %X{connector.context}%m (%c)%n
";

/// The log levels of Connect's workers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConnectLogging {
    /// The level of the root logger. Defaults to `INFO`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub level: Option<LogLevel>,
    /// The levels of Java packages or classes, for example `io.debezium: DEBUG`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 100))]
    pub loggers: BTreeMap<String, LogLevel>,
}

impl ConnectLogging {
    /// The file name of [`Self::log4j_2`].
    pub const LOG4J_2_FILE: &str = "log4j2.properties";
    /// The file name of [`Self::log4j_1`].
    pub const LOG4J_1_FILE: &str = "log4j.properties";

    /// The configuration for Kafka 4, which reads it again when it changes. The loggers' names must be valid.
    pub fn log4j_2(&self) -> String {
        let mut text = format!("{LOG4J_2_APPENDER}rootLogger.level={}\n", self.root_level());
        for (index, (name, level)) in self.levels().into_iter().enumerate() {
            text += &format!("logger.{index}.name={name}\nlogger.{index}.level={}\n", level.name());
        }
        text
    }

    /// The configuration for Kafka 3, which reads it only when it starts.
    pub fn log4j_1(&self) -> String {
        let mut text = format!("{LOG4J_1_APPENDER}log4j.rootLogger={}, console\n", self.root_level());
        for (name, level) in self.levels() {
            text += &format!("log4j.logger.{name}={}\n", level.name());
        }
        text
    }

    fn root_level(&self) -> &'static str {
        self.level.unwrap_or(LogLevel::Info).name()
    }

    fn levels(&self) -> BTreeMap<&str, LogLevel> {
        let mut levels = BTreeMap::from(QUIET_LOGGERS);
        levels.extend(self.loggers.iter().map(|(name, level)| (name.as_str(), *level)));
        levels
    }

    /// A valid name needs no escaping, and cannot hold one of Log4j's lookups.
    pub(super) fn violations(&self) -> impl Iterator<Item = Violation> {
        self.loggers.keys().filter_map(|name| {
            let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-$".contains(&byte));
            let message = if name == "root" || name.starts_with("rootLogger") {
                "this is the root logger: use spec.logging.level"
            } else if name.is_empty() || name.len() > NAME_BYTES_MAX || !is_plain {
                "name a Java package or class, with at most 256 letters, digits, '.', '_', '-' and '$'"
            } else {
                return None;
            };
            Some(Violation::new(format!("spec.logging.loggers.{name}"), message))
        })
    }
}
