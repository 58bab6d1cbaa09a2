//! Validates `spec.config` while no broker can, as in a new cluster. Its pods would otherwise crash on an unknown key.

use std::collections::BTreeMap;

use model::ConfigType;

use crate::cluster::live::configuration::{self, PLUGIN_PREFIXES};
use crate::cluster::{Facts, validate};

/// The keys of this version's broker, one on each line: its name, and the name of its type.
const KEYS: &str = include_str!("known_keys.txt");

/// The keys on which the brokers would fail to start, with error messages. Another image than the operator's may know
/// other keys, so only its brokers can tell.
pub(in crate::cluster) fn refused(facts: &Facts) -> BTreeMap<String, String> {
    let config = &facts.cluster.spec.config;
    if config.is_empty() || facts.image() != facts.operator_image {
        return BTreeMap::new();
    }
    let keys = config.iter().filter(|(key, _)| !configuration::has_prefix(key, &PLUGIN_PREFIXES));
    keys.filter_map(|(key, value)| {
        Some((key.clone(), validate::configuration::error(kind(key).map(Some), value)?))
    })
    .collect()
}

/// The error message for a key that this version's broker does not know.
pub fn unknown_key_error(key: &str) -> Option<String> {
    if kind(key).is_some() || configuration::has_prefix(key, &PLUGIN_PREFIXES) {
        return None;
    }
    validate::configuration::error(None, &api::ConfigValue::Text(String::new()))
}

/// The type of one of Ottla's own keys, which a broker reports only once it is set, if the image is known to have it.
pub(in crate::cluster) fn unreported(facts: &Facts, key: &str) -> Option<ConfigType> {
    let is_own = key.starts_with("ottla.") && facts.image() == facts.operator_image;
    let is_of_bucket = key.starts_with("ottla.remote.") && facts.cluster.spec.remote_storage.is_some();
    let is_of_transport = key.starts_with("ottla.transport") && facts.cluster.spec.bucket_transport.is_some();
    kind(key).filter(|_| is_own || is_of_bucket || is_of_transport)
}

/// The type of a key, which may have the prefixes of a listener and of a SASL mechanism; `None` for an unknown key.
fn kind(key: &str) -> Option<ConfigType> {
    let prefixed = key.strip_prefix("listener.name.").into_iter();
    let mut names = prefixed
        .flat_map(|rest| rest.match_indices('.').take(2).map(|(position, _)| &rest[position + 1..]))
        .chain([key]);
    let kind =
        names.find_map(|name| KEYS.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' ')))?;
    (1..).map_while(ConfigType::from_id).find(|known| known.name() == kind)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_known_with_and_without_prefixes() {
        assert_eq!(kind("num.partitions"), Some(ConfigType::Int));
        assert_eq!(kind("ottla.produce.validation"), Some(ConfigType::String));
        assert_eq!(kind("listener.name.a.max.connections"), Some(ConfigType::Int));
        assert_eq!(kind("listener.name.a.plain.sasl.jaas.config"), Some(ConfigType::Password));
        for unknown in ["", "#", "num.partition", "num", "listener.name.num.partitions", "retention.ms"] {
            assert_eq!(kind(unknown), None, "{unknown}");
        }
    }
}
