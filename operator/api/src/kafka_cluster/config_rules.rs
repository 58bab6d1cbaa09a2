//! The rules for the keys of `spec.config`. CEL cannot read that map, so on Kubernetes the operator checks them.

use super::KafkaClusterSpec;
use crate::Violation;
use crate::rule::unsupported;

/// Keys with these prefixes could change how a secured listener authenticates.
const SECURITY_PREFIXES: [&str; 4] = ["ssl.", "sasl.", "ottla.ssl.", "ottla.sasl."];
/// Keys with those prefixes that only tune a listener.
const TUNING_KEYS: [&str; 7] = [
    "ssl.cipher.suites",
    "ssl.enabled.protocols",
    "sasl.server.max.receive.size",
    "sasl.oauthbearer.clock.skew.seconds",
    "sasl.oauthbearer.jwks.endpoint.refresh.ms",
    "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms",
    "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms",
];

/// Config keys that Ottla derives from the rest of the resource, each with advice on what to do instead.
const OWNED_KEYS: &[(&str, &str)] = &[
    ("process.roles", "use spec.pools[].roles"),
    ("node.id", "use spec.pools[].firstNodeId"),
    ("broker.id", "use spec.pools[].firstNodeId"),
    ("listeners", "use spec.listeners"),
    ("advertised.listeners", "use spec.listeners"),
    ("listener.security.protocol.map", "use spec.listeners"),
    ("inter.broker.listener.name", "remove it"),
    ("security.inter.broker.protocol", "remove it"),
    ("early.start.listeners", "remove it"),
    ("controller.listener.names", "remove it"),
    ("controller.quorum.voters", "remove it"),
    ("controller.quorum.bootstrap.servers", "remove it"),
    ("controller.quorum.auto.join.enable", "use spec.pools[].replicas"),
    ("log.dirs", "use spec.pools[].storage"),
    ("log.dir", "use spec.pools[].storage"),
    ("metadata.log.dir", "use spec.pools[].storage"),
    ("cordoned.log.dirs", "use spec.pools[].replicas"),
    ("broker.rack", "use spec.rack"),
    ("ottla.client.zones", "use spec.rack.clientZones"),
    ("ottla.transport.enable", "use spec.bucketTransport"),
    ("ottla.transport.url", "use spec.bucketTransport.url"),
    ("ottla.http.listener", "remove it"),
    ("ottla.audit.events", "use spec.audit.events"),
    ("ottla.audit.exclude.principals", "use spec.audit.excludePrincipals"),
    ("ottla.audit.file", "remove it, and collect the standard output of the pods"),
    ("ottla.durability", "use spec.durability"),
    ("ottla.log.level", "use spec.logLevel"),
    ("ottla.topic.policies", "use spec.topicPolicies"),
    ("ottla.peer.domain", "remove it"),
    ("ottla.advertised.listeners.reload", "remove it"),
    ("ottla.authorizer.enforce", "use spec.authorization.enforce"),
    ("ottla.internal.listeners", "remove it"),
    ("ottla.remote.owner", "remove it"),
    ("ottla.remote.url", "use spec.remoteStorage.url"),
    ("ottla.remote.endpoint", "use spec.remoteStorage.endpoint"),
    ("ottla.remote.region", "use spec.remoteStorage.region"),
    ("ottla.remote.azure.account", "use spec.remoteStorage.account"),
    ("ottla.remote.truststore.location", "use spec.remoteStorage.ca"),
    ("ottla.remote.credentials.location", "use spec.remoteStorage.credentials"),
    ("ottla.remote.credentials.source", "use spec.remoteStorage.credentials"),
    ("ottla.remote.proxy.url", "use spec.remoteStorage.proxy.url"),
    ("ottla.remote.proxy.credentials.location", "use spec.remoteStorage.proxy.secretName"),
    ("ottla.remote.kms.key", "use spec.remoteStorage.kmsKey"),
    ("ottla.remote.takeover.generation", "use spec.remoteStorage.takeoverGeneration"),
    ("ottla.remote.backup.enable", "use spec.remoteStorage.backup"),
    ("ottla.remote.restore.retention.hold.ms", "use spec.remoteStorage.retentionHoldSeconds"),
    ("ottla.restore.point", "use spec.restore.point"),
    ("ottla.restore.exact", "use spec.restore.exact"),
    ("ottla.restore.until", "use spec.restore.until"),
    ("ottla.restore.if.backup.exists", "use spec.restore.ifBackupExists"),
    ("ottla.restore.takeover", "use spec.restore.takeOver"),
    ("ottla.restore.topics", "use spec.restore.topics"),
    ("ottla.restore.exclude.topics", "use spec.restore.excludeTopics"),
    ("ottla.restore.brokers", "use spec.pools[].replicas"),
    ("ottla.cluster.started.ms", "remove it"),
    ("ottla.remote.backup.at.shutdown", "remove it"),
];

/// Config keys that Ottla derives from `spec.authorization`. Without it they are accepted and have no effect.
const AUTHORIZER_KEYS: &[(&str, &str)] = &[
    ("super.users", "use spec.authorization.superUsers"),
    ("allow.everyone.if.no.acl.found", "use spec.authorization.enforce"),
];

/// Without `spec.authorization`, this key is accepted with its default value, which is empty.
const AUTHORIZER_CLASS: (&str, &str) = ("authorizer.class.name", "use spec.authorization");

impl KafkaClusterSpec {
    /// The keys in `config` that have no effect, because `authorization` is not set.
    pub fn ignored_config_keys(&self) -> impl Iterator<Item = &'static str> {
        let keys = AUTHORIZER_KEYS.iter().map(|(key, _)| *key);
        keys.filter(|key| self.authorization.is_none() && self.config.contains_key(*key))
    }
}

/// Adds the violations of the keys.
pub(super) fn check_config(spec: &KafkaClusterSpec, violations: &mut Vec<Violation>) {
    let owned_keys = OWNED_KEYS.iter().chain(AUTHORIZER_KEYS.iter().filter(|_| spec.authorization.is_some()));
    let has_authorizer = spec.authorization.is_some()
        || spec.config.get(AUTHORIZER_CLASS.0).is_some_and(|class| !class.to_string().is_empty());
    let owned_keys = owned_keys.chain(has_authorizer.then_some(&AUTHORIZER_CLASS));
    for (key, advice) in owned_keys.filter(|(key, _)| spec.config.contains_key(*key)) {
        violations.push(Violation::new(
            format!("spec.config.{key}"),
            format!("this key is set by Ottla: {advice}"),
        ));
    }

    for key in spec.config.keys().filter(|key| key.starts_with("listener.name.")) {
        let message = unsupported!("per-listener settings (listener.name.…) are", "remove them");
        violations.push(Violation::new(format!("spec.config.{key}"), message));
    }

    let overrides = |key: &String| {
        SECURITY_PREFIXES.iter().any(|prefix| key.starts_with(prefix)) && !TUNING_KEYS.contains(&key.as_str())
    };
    let is_secured = spec.listeners.iter().any(|listener| listener.is_secured());
    for key in spec.config.keys().filter(|key| is_secured && overrides(key)) {
        let message = "ssl.* and sasl.* keys would override the secured listeners: remove them, and use tls, \
                       certificate and authentication in spec.listeners";
        violations.push(Violation::new(format!("spec.config.{key}"), message));
    }
}
