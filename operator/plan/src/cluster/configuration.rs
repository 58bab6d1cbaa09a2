//! Changes of the brokers' configuration while they run.
//!
//! A running broker has the keys that its pod was made with. Where a wanted value differs and the broker can take it
//! live, it becomes a default of the whole cluster, which counts more than the file; once every file says the same, the
//! default goes again. These defaults are the operator's: one that the resource does not ask for goes too.

use std::collections::{BTreeMap, BTreeSet};

use model::ConfigType;
use render::NodeSpec;

use super::names::{NODE_SPEC, Names, broker_pools, node_ids};
use super::{Facts, pods};
use crate::object::ObjectExt;

/// Keys that brokers take while they run, but act on only when they start (docs/configuration.md).
pub(super) const LATE_KEYS: [&str; 25] = [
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
    "ssl.client.auth",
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

/// What begins so can be changed of one broker only: it is no default of the whole cluster.
const PER_BROKER: [&str; 5] = ["principal.builder.class", "sasl.", "ssl.", "ottla.sasl.", "ottla.ssl."];

/// What begins so is for plug-ins: a broker tells of such keys only when it has them.
const OF_PLUGINS: [&str; 2] = ["rlmm.config.", "rsm.config."];

/// What ends so limits the copies of partitions that move, and belongs to who moves them.
const THROTTLES: [&str; 2] = [".replication.throttled.rate", ".log.dirs.io.max.bytes.per.second"];

/// Once it is a default of the whole cluster, a cluster with eligible leader replicas refuses to remove it (KIP-966).
const KEPT: &str = "min.insync.replicas";

fn begins_with(key: &str, beginnings: &[&str]) -> bool {
    beginnings.iter().any(|beginning| key.starts_with(beginning))
}

/// What a broker says about its configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BrokerConfigs {
    /// All keys that it knows, with what their values are, where it says that.
    pub known_keys: BTreeMap<String, Option<ConfigType>>,
    /// The keys that can be changed while it runs.
    pub dynamic_keys: BTreeSet<String>,
    /// The defaults of the whole cluster that were set while it ran.
    pub defaults: BTreeMap<String, String>,
}

/// A default of the whole cluster that is to be set, or removed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigChange {
    /// The key.
    pub key: String,
    /// The new value; `None` removes it.
    pub value: Option<String>,
}

/// What a running pod was made with.
pub(super) fn running_spec(facts: &Facts, pod_name: &str) -> Option<NodeSpec> {
    NodeSpec::from_json(pods::find(facts, pod_name)?.annotation(NODE_SPEC)?).ok()
}

/// Whether a key's new value can be taken by a running broker. Its removal cannot: the file has it.
pub(super) fn is_live(facts: &Facts, key: &str, wanted: Option<&String>) -> bool {
    let is_dynamic = facts.configs.as_ref().is_some_and(|configs| configs.dynamic_keys.contains(key));
    is_dynamic && wanted.is_some() && !LATE_KEYS.contains(&key) && !begins_with(key, &PER_BROKER)
}

/// What is wrong with the wanted keys, each with words for people: a running broker has refused it, or would refuse to
/// start with it, since it does not know the key or its value is of another type.
pub(super) fn refused(facts: &Facts) -> BTreeMap<String, String> {
    let mut refused = facts.refused_configs.clone();
    let Some(configs) = &facts.configs else { return refused };
    for (key, value) in &facts.cluster.spec.config {
        let words = match configs.known_keys.get(key) {
            None if begins_with(key, &OF_PLUGINS) => continue,
            None => {
                "the brokers know no such key: remove it; one of a newer version has to wait until they have \
                     that version"
                    .to_owned()
            }
            Some(Some(kind)) => match kind.parse(&value.to_string()) {
                Err(reason) => format!("'{value}' is {reason}"),
                Ok(_) => continue,
            },
            Some(None) => continue,
        };
        refused.entry(key.clone()).or_insert(words);
    }
    refused
}

/// The keys that differ from what pods run with while no broker can say whether it takes them live.
pub(super) fn waiting_keys(facts: &Facts) -> BTreeSet<String> {
    let cluster = &facts.cluster;
    let mut keys = BTreeSet::new();
    // Controllers cannot be asked, and do not keep brokers from being mended.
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

pub(super) fn changes(facts: &Facts) -> Vec<ConfigChange> {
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
        if let Some(live) = configs.defaults.get(KEPT) {
            // More brokers do not give more replicas to the topics that there are, so that by itself it never grows.
            let by_count = || {
                let count = NodeSpec::of_pool(cluster, pool).in_sync_count_min();
                live.parse().map_or(count, |live: u32| live.min(count)).to_string()
            };
            defaults.insert(KEPT.to_owned(), wanted.get(KEPT).cloned().unwrap_or_else(by_count));
        }
    }
    let keys: BTreeSet<&String> = defaults.keys().chain(configs.defaults.keys()).collect();
    keys.into_iter()
        .filter(|key| defaults.get(*key) != configs.defaults.get(*key))
        // Those of a reassignment that is under way.
        .filter(|key| defaults.contains_key(*key) || !THROTTLES.iter().any(|end| key.ends_with(end)))
        .filter(|key| !facts.refused_configs.contains_key(*key))
        .map(|key| ConfigChange { key: key.clone(), value: defaults.get(key).cloned() })
        .collect()
}
