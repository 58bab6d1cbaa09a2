//! Whether the brokers accept `spec.config` and `spec.logLevel`.

use std::collections::{BTreeMap, BTreeSet};

use model::ConfigType;
use render::NodeSpec;

use super::known_keys;
use crate::Reason;
use crate::cluster::live::configuration::{
    PLUGIN_PREFIXES, has_prefix, ignores_log_level, knows_retention_hold, running_spec,
};
use crate::cluster::live::{client_zones, image, pods};
use crate::cluster::names::{Names, broker_pools, node_ids};
use crate::cluster::{Concern, Facts, Problem};

/// The stall of a cluster whose brokers all run the requested image, and ignore a field that is set as a dynamic default.
pub(in crate::cluster) fn image_too_old(facts: &Facts) -> Option<Problem> {
    let spec = &facts.cluster.spec;
    let configs = facts.configs.as_ref()?;
    let has_bucket = configs.known_keys.contains_key("ottla.remote.url");
    let has_client_zones = spec.rack.as_ref().is_some_and(|rack| rack.client_zones.is_some());

    let field = if spec.log_level.is_some() && ignores_log_level(configs) {
        "spec.logLevel"
    } else if spec.retention_hold_ms().is_some() && has_bucket && !knows_retention_hold(configs) {
        "spec.remoteStorage.retentionHoldSeconds"
    } else if has_client_zones && client_zones::is_unsupported(configs) {
        "spec.rack.clientZones"
    } else {
        return None;
    };

    let is_upgraded = pods::all(facts).all(|(_, pod)| image::requested(pod) == Some(facts.image()));
    is_upgraded.then(|| {
        let message = format!(
            "{field} has no effect, because image {} is too old for it: set spec.image to a newer image, or remove {field}",
            facts.image()
        );
        Problem::stalled(Reason::ImageTooOld, message).concerning(Concern::Configuration)
    })
}

/// The invalid keys of the spec, with error messages: a running broker has rejected the value, or would fail to start
/// because the key is unknown or the value has the wrong type.
pub(in crate::cluster) fn refused(facts: &Facts) -> BTreeMap<String, String> {
    let mut refused = facts.refused_configs.clone();
    // No pod starts with the policies or the zones, so their refusal must not hold up a restart.
    refused.remove(crate::rules::policies::CONFIG_KEY);
    refused.remove(model::zones::CLIENT_ZONES_KEY);

    let Some(configs) = &facts.configs else {
        refused.extend(known_keys::refused(facts));
        return refused;
    };

    let spec = &facts.cluster.spec;
    // The brokers of the first release accept the ignored keys, but report them only if they are set.
    let is_ignored = |key: &str| spec.ignored_config_keys().any(|ignored| ignored == key);
    for (key, value) in spec.config.iter().filter(|(key, _)| !is_ignored(key)) {
        let kind =
            configs.known_keys.get(key).copied().or_else(|| known_keys::unreported(facts, key).map(Some));
        if let Some(error) =
            error(kind, value).filter(|_| kind.is_some() || !has_prefix(key, &PLUGIN_PREFIXES))
        {
            refused.entry(key.clone()).or_insert(error);
        }
    }
    refused
}

/// The warning about the keys of the spec that have no effect, if it has any.
pub(in crate::cluster) fn ignored_keys_warning(facts: &Facts) -> Option<String> {
    let keys: Vec<&str> = facts.cluster.spec.ignored_config_keys().collect();
    (!keys.is_empty()).then(|| {
        format!(
            "spec.config: ignoring {}, because spec.authorization is not set, so every client has every right: \
             remove these keys, which restarts the pods, and set spec.authorization to enforce ACLs",
            keys.join(" and ")
        )
    })
}

/// Why a broker would not start with a value. `kind` is `None` for an unknown key, and `Some(None)` for an unknown type.
pub(in crate::cluster) fn error(
    kind: Option<Option<ConfigType>>,
    value: &api::ConfigValue,
) -> Option<String> {
    let unknown =
        "unknown broker config key: remove it, or set it after upgrading to a version that supports it";
    let Some(kind) = kind else { return Some(unknown.to_owned()) };
    kind?.parse(&value.to_string()).err().map(|reason| format!("'{value}' is {reason}"))
}

/// The changed keys for which no broker is reachable to report whether they are dynamic.
pub(in crate::cluster) fn waiting_keys(facts: &Facts) -> BTreeSet<String> {
    let cluster = &facts.cluster;
    let mut keys = BTreeSet::new();
    // Controllers cannot be queried, and must not block the repair of brokers.
    for pool in broker_pools(cluster).filter(|_| facts.configs.is_none()) {
        let desired = NodeSpec::for_pool(cluster, pool).config;
        for node_id in node_ids(pool) {
            let name = Names(cluster).pod(pool, node_id);
            let is_ready = pods::find(facts, &name).is_some_and(pods::is_ready);
            let Some(running) = running_spec(facts, &name).filter(|_| is_ready) else { continue };
            let both = running.config.keys().chain(desired.keys());
            keys.extend(both.filter(|key| running.config.get(*key) != desired.get(*key)).cloned());
        }
    }
    keys
}
