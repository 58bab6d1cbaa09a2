//! The configuration of the running brokers, and which keys they can apply without a restart.

use std::collections::{BTreeMap, BTreeSet};

use api::{LogLevel, RemoteStorage};
use k8s_openapi::api::core::v1::Pod;
use model::ConfigType;
use render::NodeSpec;

use super::{image, pods};
use crate::cluster::Facts;
use crate::cluster::names::{NODE_SPEC, Names, brokers};
use crate::objects::object::ObjectExt;

/// Keys that brokers accept dynamically, but apply only at startup (docs/reference/configuration.md).
pub(in crate::cluster) const LATE_KEYS: [&str; 21] = [
    "listener.security.protocol.map",
    "listeners",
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
/// Keys that brokers apply only at startup up to 0.2.0, and while they run since 0.3.0. Both report them as dynamic.
pub(in crate::cluster) const LIVE_SINCE_0_3: [&str; 9] = [
    "group.consumer.assignment.interval.ms",
    "log.cleaner.backoff.ms",
    "log.cleaner.dedupe.buffer.size",
    "log.cleaner.io.max.bytes.per.second",
    "max.connection.creation.rate",
    "max.connections",
    "max.connections.per.ip",
    "max.connections.per.ip.overrides",
    "num.recovery.threads.per.data.dir",
];
/// A key that no older release documents, by which a broker shows that it applies [`LIVE_SINCE_0_3`].
const EFFECTIVE_SINCE_0_3: &str = "group.share.assignment.interval.ms";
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

/// Whether the reporting broker can apply a key's new value. A removal needs a restart, because the file still has the key.
pub(in crate::cluster) fn is_live(facts: &Facts, key: &str, desired: Option<&String>) -> bool {
    let Some(configs) = &facts.configs else { return false };
    let Some(value) = desired else { return false };
    if LIVE_SINCE_0_3.contains(&key) && !configs.effective_keys.contains(EFFECTIVE_SINCE_0_3) {
        return false;
    }
    configs.dynamic_keys.contains(key)
        && !LATE_KEYS.contains(&key)
        && !has_prefix(key, &PER_BROKER)
        && !is_only_for_files(facts, key, value)
}

/// Whether brokers start with this value, but refuse it as a dynamic change.
fn is_only_for_files(facts: &Facts, key: &str, value: &str) -> bool {
    let Ok(number) = value.trim().parse::<u64>() else { return false };
    match key {
        "max.connection.creation.rate" | "max.connections" | "max.connections.per.ip" => number == 0,
        "log.cleaner.dedupe.buffer.size" => {
            let threads = facts.cluster.spec.config.get("log.cleaner.threads");
            let threads: u64 = threads.and_then(|count| count.to_string().parse().ok()).unwrap_or(1);
            number / threads.max(1) <= 1 << 20
        }
        _ => false,
    }
}

/// [`is_live`] for one pod. A pod with another image than the reporting broker's may be of an older release.
pub(in crate::cluster) fn is_live_in(facts: &Facts, pod: &Pod, key: &str, desired: Option<&String>) -> bool {
    if LIVE_SINCE_0_3.contains(&key)
        && reporting_pod(facts).and_then(image::requested) != image::requested(pod)
    {
        return false;
    }
    is_live(facts, key, desired)
}

/// The pod of the broker that reports its configuration, which is the first ready one.
pub(in crate::cluster) fn reporting_pod(facts: &Facts) -> Option<&Pod> {
    let names = brokers(&facts.cluster).map(|(pool, id)| Names(&facts.cluster).pod(pool, id));
    names.filter_map(|name| pods::find(facts, &name)).find(|pod| pods::is_ready(pod))
}

/// Whether the broker can end retention holds after a time. Only a broker with a bucket reports the key.
pub(in crate::cluster) fn knows_retention_hold(configs: &BrokerConfigs) -> bool {
    configs.known_keys.get(RemoteStorage::RETENTION_HOLD_KEY).is_some_and(Option::is_some)
}

/// Whether the broker stores the key of `spec.logLevel` without knowing it, as one of an older release does. It then hides the value.
pub(in crate::cluster) fn ignores_log_level(configs: &BrokerConfigs) -> bool {
    configs.known_keys.get(LogLevel::KEY) == Some(&None)
}
