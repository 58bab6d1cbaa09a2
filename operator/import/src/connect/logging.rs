//! The inline loggers of a `KafkaConnect`, in the form of Log4j 2 or of Log4j 1.

use serde_json::Value;

use crate::field::{Field, object};

const ROOT_KEYS: [&str; 3] = ["rootLogger.level", "connect.root.logger.level", "log4j.rootLogger"];

pub(super) fn convert(logging: &Field<'_>) -> Value {
    if logging.get("type").text() != Some("inline") {
        logging.dropped("Ottla reads no Log4j file: put its levels into spec.logging");
        return Value::Null;
    }

    let entries = logging.get("loggers");
    let mut root = Value::Null;
    let mut loggers = Vec::new();
    for (key, field) in entries.entries() {
        if ROOT_KEYS.contains(&key) {
            root = level(&field);
        } else if let Some(name) = logger_name(key, &entries) {
            loggers.push((name, level(&field)));
        }
    }
    for (_, field) in entries.entries().into_iter().filter(|(_, field)| !field.is_read()) {
        field.dropped("spec.logging.loggers takes only the name of a Java package or class, and its level");
    }
    object([("level", root), ("loggers", object(loggers))])
}

/// The logger whose level `key` sets. Log4j 2 has the name in an entry of its own.
fn logger_name<'a>(key: &'a str, entries: &Field<'a>) -> Option<&'a str> {
    if let Some(name) = key.strip_prefix("log4j.logger.") {
        return Some(name);
    }
    let id = key.strip_prefix("logger.")?.strip_suffix(".level")?;
    entries.get(&format!("logger.{id}.name")).text()
}

/// In Log4j 1, appenders may follow the level.
fn level(field: &Field<'_>) -> Value {
    let value = field.take();
    let level = value.as_str().and_then(|text| text.split(',').next()).unwrap_or_default();
    match level.trim().to_ascii_uppercase().as_str() {
        level @ ("ERROR" | "WARN" | "INFO" | "DEBUG" | "TRACE") => level.into(),
        "OFF" | "FATAL" => {
            field.changed("the quietest level is ERROR");
            "ERROR".into()
        }
        _ => {
            field.dropped("use ERROR, WARN, INFO, DEBUG or TRACE in spec.logging");
            Value::Null
        }
    }
}
