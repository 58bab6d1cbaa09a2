//! Dynamic changes of the broker configuration.
//!
//! A running broker has the configuration that its pod was created with. If a desired value differs and the key is
//! dynamic, it is set as a cluster-wide default, which overrides the file. Once every file has the value, the default is
//! removed. The operator owns these defaults, and removes any that the spec does not have.

use std::collections::{BTreeMap, BTreeSet};

use model::ConfigType;
use render::NodeSpec;

use crate::cluster::names::{NODE_SPEC, Names, broker_pools, node_ids};
use crate::cluster::{Facts, pods};
use crate::object::ObjectExt;

/// Keys that brokers accept dynamically, but apply only at startup (docs/reference/configuration.md). That includes
/// the keys for which it is true of brokers up to 0.2.0, which this operator also runs.
pub(in crate::cluster) const LATE_KEYS: [&str; 28] = [
    "group.consumer.assignment.interval.ms",
    "listener.security.protocol.map",
    "listeners",
    "log.cleaner.backoff.ms",
    "log.cleaner.dedupe.buffer.size",
    "log.cleaner.io.max.bytes.per.second",
    "max.connection.creation.rate",
    "max.connections",
    "max.connections.per.ip",
    "max.connections.per.ip.overrides",
    "num.recovery.threads.per.data.dir",
    "sasl.enabled.mechanisms",
    "sasl.jaas.config",
    "sasl.mechanism.inter.broker.protocol",
    "ssl.cipher.suites",
    "ssl.client.auth",
    "ssl.enabled.protocols",
    "ssl.endpoint.identification.algorithm",
    "ssl.key.password",
    "ssl.keystore.certificate.chain",
    "ssl.keystore.key",
    "ssl.keystore.location",
    "ssl.keystore.password",
    "ssl.keystore.type",
    "ssl.truststore.certificates",
    "ssl.truststore.location",
    "ssl.truststore.password",
    "ssl.truststore.type",
];

/// Prefixes of per-broker keys, which cannot be cluster-wide defaults.
const PER_BROKER: [&str; 5] = ["principal.builder.class", "sasl.", "ssl.", "ottla.sasl.", "ottla.ssl."];

/// Prefixes of plug-in keys, which a broker reports only if they are set.
pub(in crate::cluster) const PLUGIN_PREFIXES: [&str; 2] = ["rlmm.config.", "rsm.config."];

/// Suffixes of the throttle keys, which reassignments manage.
const THROTTLES: [&str; 2] = [".replication.throttled.rate", ".log.dirs.io.max.bytes.per.second"];

/// Once it is a default of the whole cluster, a cluster with eligible leader replicas refuses to remove it (KIP-966).
const MIN_ISR: &str = "min.insync.replicas";

pub(in crate::cluster) fn has_prefix(key: &str, prefixes: &[&str]) -> bool {
    prefixes.iter().any(|prefix| key.starts_with(prefix))
}

/// The configuration that a broker reports.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BrokerConfigs {
    /// All keys that it knows, with their types if it reports them.
    pub known_keys: BTreeMap<String, Option<ConfigType>>,
    /// The keys that have an effect. An Ottla broker reports documentation for no others.
    pub effective_keys: BTreeSet<String>,
    /// The keys that can be changed while it runs.
    pub dynamic_keys: BTreeSet<String>,
    /// The dynamic cluster-wide defaults.
    pub defaults: BTreeMap<String, String>,
}

/// A cluster-wide default to set or remove.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigChange {
    /// The key.
    pub key: String,
    /// The new value; `None` removes it.
    pub value: Option<String>,
}

/// The spec that a running pod was created with.
pub(in crate::cluster) fn running_spec(facts: &Facts, pod_name: &str) -> Option<NodeSpec> {
    NodeSpec::from_json(pods::find(facts, pod_name)?.annotation(NODE_SPEC)?).ok()
}

/// Whether a running broker can apply a key's new value. A removal needs a restart, because the file still has the key.
pub(in crate::cluster) fn is_live(facts: &Facts, key: &str, wanted: Option<&String>) -> bool {
    let is_dynamic = facts.configs.as_ref().is_some_and(|configs| configs.dynamic_keys.contains(key));
    is_dynamic && wanted.is_some() && !LATE_KEYS.contains(&key) && !has_prefix(key, &PER_BROKER)
}

/// The invalid keys of the spec, with error messages: a running broker has rejected the value, or would fail to start
/// because the key is unknown or the value has the wrong type.
pub(in crate::cluster) fn refused(facts: &Facts) -> BTreeMap<String, String> {
    let mut refused = facts.refused_configs.clone();
    let Some(configs) = &facts.configs else {
        refused.extend(crate::cluster::validate::known_keys::refused(facts));
        return refused;
    };
    let spec = &facts.cluster.spec;
    // The brokers of the first release accept the ignored keys, but report them only if they are set.
    let is_ignored = |key: &str| spec.ignored_config_keys().any(|ignored| ignored == key);
    for (key, value) in spec.config.iter().filter(|(key, _)| !is_ignored(key)) {
        let kind = configs.known_keys.get(key).copied();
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
        let wanted = NodeSpec::of_pool(cluster, pool).config;
        for node_id in node_ids(pool) {
            let name = Names(cluster).pod(pool, node_id);
            let is_ready = pods::find(facts, &name).is_some_and(pods::is_ready);
            let Some(running) = running_spec(facts, &name).filter(|_| is_ready) else { continue };
            let both = running.config.keys().chain(wanted.keys());
            keys.extend(both.filter(|key| running.config.get(*key) != wanted.get(*key)).cloned());
        }
    }
    keys
}

pub(in crate::cluster) fn changes(facts: &Facts) -> Vec<ConfigChange> {
    let Some(configs) = &facts.configs else { return Vec::new() };
    let cluster = &facts.cluster;
    let mut defaults: BTreeMap<String, String> = BTreeMap::new();
    for pool in &cluster.spec.pools {
        let wanted = NodeSpec::of_pool(cluster, pool).config;
        for node_id in node_ids(pool) {
            let Some(running) = running_spec(facts, &Names(cluster).pod(pool, node_id)) else { continue };
            let differing = wanted.iter().filter(|(key, value)| running.config.get(*key) != Some(*value));
            let live = differing.filter(|(key, value)| is_live(facts, key, Some(value)));
            defaults.extend(live.map(|(key, value)| (key.clone(), value.clone())));
        }
        if let Some(live) = configs.defaults.get(MIN_ISR) {
            // Adding brokers adds no replicas to existing topics, so the value never increases automatically.
            let by_count = || {
                let count = NodeSpec::of_pool(cluster, pool).default_min_isr();
                live.parse().map_or(count, |live: u32| live.min(count)).to_string()
            };
            defaults.insert(MIN_ISR.to_owned(), wanted.get(MIN_ISR).cloned().unwrap_or_else(by_count));
        }
    }
    defaults.extend(super::log_level::wanted(facts, configs));
    let keys: BTreeSet<&String> = defaults.keys().chain(configs.defaults.keys()).collect();
    keys.into_iter()
        .filter(|key| defaults.get(*key) != configs.defaults.get(*key))
        // Keep the throttles of a reassignment in progress.
        .filter(|key| defaults.contains_key(*key) || !THROTTLES.iter().any(|end| key.ends_with(end)))
        .filter(|key| !facts.refused_configs.contains_key(*key))
        .map(|key| ConfigChange { key: key.clone(), value: defaults.get(key).cloned() })
        .collect()
}
