//! Dynamic changes of the broker configuration.
//!
//! A running broker has the configuration that its pod was created with. If a desired value differs and the key is
//! dynamic, it is set as a cluster-wide default, which overrides the file. Once every file has the value, the default is
//! removed. The operator owns these defaults, and removes any that the spec does not have, unless a restore
//! has brought them back. The topic policies and a table of clients' zones are planned separately.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use api::{LogLevel, RemoteStorage};
use model::zones::CLIENT_ZONES_KEY;
use render::NodeSpec;

use crate::cluster::live::configuration::{
    MIN_ISR, ignores_log_level, is_live, knows_retention_hold, running_spec,
};
use crate::cluster::live::inherited_config;
use crate::cluster::names::{Names, node_ids};
use crate::cluster::{BrokerConfigs, Facts};
use crate::rules::policies;

/// Suffixes of the throttle keys, which reassignments manage.
pub(in crate::cluster) const THROTTLES: [&str; 2] =
    [".replication.throttled.rate", ".log.dirs.io.max.bytes.per.second"];

/// A cluster-wide default to set or remove.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigChange {
    /// The key.
    pub key: String,
    /// The new value; `None` removes it.
    pub value: Option<String>,
}

impl fmt::Display for ConfigChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.key == policies::CONFIG_KEY {
            let verb = if self.value.is_some() { "set from spec.topicPolicies" } else { "removed" };
            return write!(f, "the topic policies are {verb}");
        }

        if self.key == CLIENT_ZONES_KEY {
            let verb = if self.value.is_some() { "updated" } else { "removed" };
            return write!(f, "the subnets of the clients' zones are {verb}");
        }

        let value = self.value.as_deref().unwrap_or("the value that the brokers started with");
        write!(f, "config {} becomes {value}", self.key)
    }
}

pub(in crate::cluster) fn changes(facts: &Facts) -> Vec<ConfigChange> {
    let Some(configs) = &facts.configs else { return Vec::new() };
    let cluster = &facts.cluster;
    let mut defaults: BTreeMap<String, String> = BTreeMap::new();
    for pool in &cluster.spec.pools {
        let desired = NodeSpec::for_pool(cluster, pool).config;
        for node_id in node_ids(pool) {
            let Some(running) = running_spec(facts, &Names(cluster).pod(pool, node_id)) else { continue };
            let differing = desired.iter().filter(|(key, value)| running.config.get(*key) != Some(*value));
            let live = differing.filter(|(key, value)| is_live(facts, key, Some(value)));
            defaults.extend(live.map(|(key, value)| (key.clone(), value.clone())));
        }
        if let Some(live) = configs.defaults.get(MIN_ISR) {
            // Adding brokers adds no replicas to existing topics, so the value never increases automatically.
            let by_count = || {
                let count = NodeSpec::for_pool(cluster, pool).default_min_isr();
                live.parse().map_or(count, |live: u32| live.min(count)).to_string()
            };
            defaults.insert(MIN_ISR.to_owned(), desired.get(MIN_ISR).cloned().unwrap_or_else(by_count));
        }
    }

    defaults.extend(log_level(facts, configs));
    defaults.extend(retention_hold(facts, configs));
    let keys: BTreeSet<&String> = defaults.keys().chain(configs.defaults.keys()).collect();
    keys.into_iter()
        .filter(|key| *key != policies::CONFIG_KEY)
        .filter(|key| *key != CLIENT_ZONES_KEY || !cluster.spec.detects_client_zones())
        .filter(|key| defaults.get(*key) != configs.defaults.get(*key))
        // Keep the throttles of a reassignment in progress.
        .filter(|key| defaults.contains_key(*key) || !THROTTLES.iter().any(|end| key.ends_with(end)))
        .filter(|key| defaults.contains_key(*key) || !inherited_config::must_stay(facts, key))
        .filter(|key| !facts.refused_configs.contains_key(*key))
        .map(|key| ConfigChange { key: key.clone(), value: defaults.get(key).cloned() })
        .collect()
}

/// `spec.logLevel`, as a cluster-wide default. It is never in a pod's files: the metadata log brings it to every node,
/// controllers included, and keeps it over restarts.
pub(in crate::cluster) fn log_level(facts: &Facts, configs: &BrokerConfigs) -> Option<(String, String)> {
    let level = facts.cluster.spec.log_level?;
    // A hidden value would be set again for ever. It is corrected after the upgrade.
    let hidden = configs.defaults.get(LogLevel::KEY).filter(|_| ignores_log_level(configs));
    Some((LogLevel::KEY.to_owned(), hidden.map_or(level.name(), String::as_str).to_owned()))
}

/// `spec.remoteStorage.retentionHoldSeconds`, as a cluster-wide default. Like the log level, it is never in a pod's files.
fn retention_hold(facts: &Facts, configs: &BrokerConfigs) -> Option<(String, String)> {
    let hold_ms = facts.cluster.spec.retention_hold_ms().filter(|_| knows_retention_hold(configs))?;
    Some((RemoteStorage::RETENTION_HOLD_KEY.to_owned(), hold_ms.to_string()))
}
