//! The configuration of the running brokers, and which keys they can apply without a restart.

use std::collections::{BTreeMap, BTreeSet};

use api::LogLevel;
use model::ConfigType;
use render::NodeSpec;

use super::pods;
use crate::cluster::Facts;
use crate::cluster::names::NODE_SPEC;
use crate::object::ObjectExt;

/// Keys that brokers accept dynamically, but apply only at startup (docs/reference/configuration.md). That includes
/// the keys for which it is true of brokers up to 0.2.0, which this operator also runs.
pub(in crate::cluster) const LATE_KEYS: [&str; 30] = [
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
    "sasl.kerberos.principal.to.local.rules",
    "sasl.kerberos.service.name",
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
/// Once it is a default of the whole cluster, a cluster with eligible leader replicas refuses to remove it (KIP-966).
pub(in crate::cluster) const MIN_ISR: &str = "min.insync.replicas";
/// Prefixes of per-broker keys, which cannot be cluster-wide defaults.
const PER_BROKER: [&str; 5] = ["principal.builder.class", "sasl.", "ssl.", "ottla.sasl.", "ottla.ssl."];
/// Prefixes of plug-in keys, which a broker reports only if they are set.
pub(in crate::cluster) const PLUGIN_PREFIXES: [&str; 2] = ["rlmm.config.", "rsm.config."];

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

/// The spec that a running pod was created with.
pub(in crate::cluster) fn running_spec(facts: &Facts, pod_name: &str) -> Option<NodeSpec> {
    NodeSpec::from_json(pods::find(facts, pod_name)?.annotation(NODE_SPEC)?).ok()
}

/// Whether a running broker can apply a key's new value. A removal needs a restart, because the file still has the key.
pub(in crate::cluster) fn is_live(facts: &Facts, key: &str, wanted: Option<&String>) -> bool {
    let is_dynamic = facts.configs.as_ref().is_some_and(|configs| configs.dynamic_keys.contains(key));
    is_dynamic && wanted.is_some() && !LATE_KEYS.contains(&key) && !has_prefix(key, &PER_BROKER)
}

/// Whether the broker stores the key of `spec.logLevel` without knowing it, as one of an older release does. It then hides the value.
pub(in crate::cluster) fn ignores_log_level(configs: &BrokerConfigs) -> bool {
    configs.known_keys.get(LogLevel::KEY) == Some(&None)
}
