//! Broker and topic configs.

use serde_json::Value;

use crate::field::{Field, object};

/// What a config key applies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// `spec.config` of a `KafkaCluster`.
    Broker,
    /// `spec.config` of a `KafkaTopic`.
    Topic,
}

/// Given a key and its value, returns why a broker would refuse or ignore it.
pub type ConfigCheck<'a> = &'a dyn Fn(Scope, &str, &str) -> Option<String>;

/// The keys that work in Ottla, with integers and strings as values.
pub(crate) fn convert(config: &Field<'_>, scope: Scope, check: ConfigCheck<'_>) -> Value {
    object(config.entries().into_iter().filter_map(|(key, field)| {
        let text = match field.peek() {
            Value::String(text) => text.clone(),
            value @ (Value::Bool(_) | Value::Number(_)) => value.to_string(),
            _ => {
                field.needs_edit("expected a string, a number or a boolean: add the key with such a value");
                return None;
            }
        };
        let is_security = ["ssl.", "sasl.", "listener.name."].iter().any(|prefix| key.starts_with(prefix));
        let requires_tls13 = key == "ssl.enabled.protocols" && text.trim() == "TLSv1.3";
        let reason = (is_security && !requires_tls13)
            .then(|| "spec.listeners has all settings of listeners".to_owned());
        if let Some(reason) = reason.or_else(|| check(scope, key, &text)) {
            field.dropped(reason);
            return None;
        }
        let value = field.take();
        Some((key, if value.is_i64() { value } else { text.into() }))
    }))
}
