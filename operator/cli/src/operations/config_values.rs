//! The `KEY=VALUE` arguments of configs: Kafka's notation for lists, and keys that change nothing.

use client::ConfigResourceType;
use controller::config::{self, ConfigKey, ConfigType, UpdateMode};

use crate::terminal::failure::note;

fn key(kind: ConfigResourceType, name: &str) -> Option<&'static ConfigKey> {
    match kind {
        ConfigResourceType::Topic => config::topic_key(name),
        ConfigResourceType::Broker => config::broker_key_of_name(name),
        ConfigResourceType::Group => config::group_key(name),
        ConfigResourceType::ClientMetrics => config::client_metrics_key(name),
        _ => None,
    }
}

/// Reads the notation of `kafka-configs --add-config` too: `a=1,b=[x,y]` is `a=1` and `b=x,y`. Passwords and the values
/// of unknown keys stay as they are.
pub fn expand(kind: ConfigResourceType, pairs: &[(String, String)]) -> Vec<(String, String)> {
    let mut expanded = Vec::new();
    for (name, value) in pairs {
        let mut name = name.as_str();
        let mut value = value.as_str();
        while let Some((head, next, rest)) = split_at_next_key(kind, name, value) {
            expanded.push(without_brackets(kind, name, head));
            name = next;
            value = rest;
        }
        expanded.push(without_brackets(kind, name, value));
    }
    expanded
}

/// The value of `name`, the known key that follows it after a comma, and the rest.
fn split_at_next_key<'a>(
    kind: ConfigResourceType,
    name: &str,
    value: &'a str,
) -> Option<(&'a str, &'a str, &'a str)> {
    key(kind, name).filter(|key| !key.is_sensitive())?;
    value.match_indices(',').find_map(|(position, _)| {
        let (next, rest) = value[position + 1..].split_once('=')?;
        key(kind, next.trim()).map(|_| (&value[..position], next.trim(), rest))
    })
}

fn without_brackets(kind: ConfigResourceType, name: &str, value: &str) -> (String, String) {
    let is_list = key(kind, name).is_some_and(|key| key.kind == ConfigType::List);
    let inner = value.strip_prefix('[').and_then(|value| value.strip_suffix(']'));
    (name.to_owned(), inner.filter(|_| is_list).unwrap_or(value).to_owned())
}

/// Warns about each of the keys that a broker stores without acting on it.
pub fn warn_of_ignored<'a>(kind: ConfigResourceType, names: impl IntoIterator<Item = &'a String>) {
    for name in names {
        if let Some(reason) = why_ignored(kind, name) {
            note(&format!("warning: {name} {reason}"));
        }
    }
}

/// The end of a sentence that starts with the key, if setting it changes nothing.
pub fn why_ignored(kind: ConfigResourceType, name: &str) -> Option<&'static str> {
    const NO_EFFECT: &str = "has no effect in this version of Ottla; it is only stored";
    const ONLY_STATIC: &str = "has no effect as a dynamic config in Ottla; set it in server.properties or spec.config, which needs a restart";
    let has_effect = match (kind, key(kind, name)) {
        (ConfigResourceType::Broker, None) if name.starts_with("ottla.audit.") => {
            return Some(
                "has no effect as a dynamic config; set it in server.properties or spec.audit, which needs a restart",
            );
        }
        // Apache Kafka and Ottla before 0.5.0 store these.
        (ConfigResourceType::Broker, _) if config::is_own_static_key(name) => return Some(ONLY_STATIC),
        (ConfigResourceType::Broker, None) => {
            return Some("is not a broker config that Ottla knows, and has no effect; check its spelling");
        }
        // The broker refuses other unknown keys.
        (_, None) => true,
        (_, Some(key)) if key.internal => true,
        (ConfigResourceType::Topic, Some(key)) => config::topic_key_has_effect(key),
        (ConfigResourceType::Group, Some(key)) => config::group_key_has_effect(key),
        (ConfigResourceType::Broker, Some(key)) if config::has_effect(key) => {
            let is_live =
                (key.name == name || config::applies_per_listener(key)) && config::applies_at_run_time(key);
            return (!is_live && key.update != UpdateMode::ReadOnly).then_some(ONLY_STATIC);
        }
        // Ottla does not collect client metrics.
        (_, Some(_)) => false,
    };
    (!has_effect).then_some(NO_EFFECT)
}

/// Splits `key=value`.
pub fn key_value(text: &str) -> Result<(String, String), String> {
    match text.split_once('=') {
        Some((key, value)) if !key.trim().is_empty() => Ok((key.trim().to_owned(), value.to_owned())),
        _ => Err("write it as key=value".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use ConfigResourceType::{Broker, ClientMetrics, Group, Topic};

    use super::*;

    #[test]
    fn kafkas_notation_is_expanded() {
        for (kind, text, expected) in [
            (Topic, "cleanup.policy=[compact,delete]", "cleanup.policy=compact,delete"),
            (Topic, "cleanup.policy=compact,delete", "cleanup.policy=compact,delete"),
            (
                Topic,
                "segment.ms=1,cleanup.policy=[compact,delete], flush.ms=2",
                "segment.ms=1 cleanup.policy=compact,delete flush.ms=2",
            ),
            (
                ClientMetrics,
                "match=[client_id=a,client_software_name=b]",
                "match=client_id=a,client_software_name=b",
            ),
            (Broker, "ssl.key.password=[a,node.id=1]", "ssl.key.password=[a,node.id=1]"),
            (Broker, "my.key=[a,node.id=1]", "my.key=[a,node.id=1]"),
        ] {
            let pairs = expand(kind, &[crate::operations::config_values::key_value(text).unwrap()]);
            let pairs: Vec<String> = pairs.iter().map(|(key, value)| format!("{key}={value}")).collect();
            assert_eq!(pairs.join(" "), expected);
        }
    }

    #[test]
    fn keys_without_an_effect_are_recognized() {
        for (kind, name, reason) in [
            (Topic, "retention.ms", None),
            (Topic, "local.retention.ms", None),
            (Topic, "remote.log.copy.disable", None),
            (Broker, "log.retention.ms", None),
            (Broker, "num.replica.fetchers", None),
            (Broker, "num.io.threads", Some("only stored")),
            (Broker, "max.connections", None),
            (Broker, "listener.name.external.max.connections", None),
            (Broker, "ssl.client.auth", Some("restart")),
            (Broker, "ottla.authorizer.enforce", Some("restart")),
            (Broker, "log.retentoin.ms", Some("spelling")),
            (Group, "consumer.session.timeout.ms", None),
            (Group, "share.isolation.level", None),
            (ClientMetrics, "interval.ms", Some("only stored")),
        ] {
            let found = why_ignored(kind, name);
            assert_eq!(found.is_some(), reason.is_some(), "{name}: {found:?}");
            assert!(found.unwrap_or_default().contains(reason.unwrap_or_default()), "{name}: {found:?}");
        }
    }
}
