//! The names and values of `spec.config`, from the broker's tables.

use api::ConfigValue;
use controller::config::{ConfigKey, group_key, group_keys, topic_key, topic_keys, validate_group_configs};
use plan::Reason;
use serde::Deserialize;

use super::Findings;
use crate::brokers::{invalid_value, texts};
use crate::fleet::Fleet;
use crate::input::Kind;

/// More keys than any kind may have.
const KEYS_MAX: usize = 1000;

/// Checks each key by itself. This needs no readable resource, so another mistake does not hide these.
pub(super) fn check_keys(findings: &mut Findings<'_>) {
    let entry = findings.entry;
    for (name, value) in entry.object["spec"]["config"].as_object().into_iter().flatten().take(KEYS_MAX) {
        // The schema's check reports a value of another shape.
        let Ok(value) = ConfigValue::deserialize(value).map(|value| value.to_string()) else { continue };

        let invalid = |key: &ConfigKey| key.parse(&value).err().map(|error| error.to_string());
        let message = match entry.id.kind {
            Kind::Topic => {
                topic_key(name).map_or_else(|| Some(unknown("topic", name, topic_keys())), invalid)
            }
            Kind::Group => {
                group_key(name).map_or_else(|| Some(unknown("group", name, group_keys())), invalid)
            }
            Kind::Cluster => invalid_value(name, &value).or_else(|| plan::cluster::unknown_key_error(name)),
            _ => None,
        };
        if let Some(message) = message {
            findings.error(Reason::InvalidConfiguration, &format!("spec.config.{name}"), message);
        }
    }
}

pub(super) fn check_group(fleet: &Fleet<'_>, findings: &mut Findings<'_>) {
    let Some(group) = findings.entry.group() else { return };
    let Some(cluster) = fleet.cluster_for(findings.entry) else { return };

    findings.stalls(group.denial(&cluster.grants).or_else(|| group.config_refusal(&cluster.grants)));

    if !findings.has_error_in("spec.config")
        && let Err(message) = validate_group_configs(&texts(&group.spec.config), &cluster.brokers.configs())
    {
        findings.error(Reason::KafkaRefuses, "spec.config", message);
    }
}

fn unknown(kind: &str, name: &str, mut known: impl Iterator<Item = &'static ConfigKey>) -> String {
    let is_meant = |key: &&ConfigKey| {
        let is_typo =
            key.name.len().abs_diff(name.len()) <= 2 && strsim::damerau_levenshtein(key.name, name) <= 2;
        is_typo || key.synonyms.iter().any(|(broker_key, _)| *broker_key == name)
    };

    match known.find(is_meant) {
        Some(key) => format!("unknown {kind} config: did you mean '{}'?", key.name),
        None => format!(
            "unknown {kind} config: remove it, or look up its name in docs/reference/configuration.md"
        ),
    }
}
