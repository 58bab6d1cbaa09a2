//! The workers' properties, apart from the REST listener and the plugin path, which depend on where they run.

use std::collections::BTreeMap;

use api::{CONNECT_CLIENT_PREFIXES, is_connection_key};

use super::ManagedConnect;
use crate::Reason;
use crate::kinds::users::ClusterFacts;
use crate::objects::secret::{CLIENT_PROPERTIES, Secret};
use crate::objects::verdict::Verdict;
use crate::rules::peers::anonymous_rank;

/// Keys and values of a properties file. They include credentials.
pub type Settings = BTreeMap<String, String>;

const DEFAULTS: [(&str, &str); 6] = [
    ("key.converter", "org.apache.kafka.connect.json.JsonConverter"),
    ("value.converter", "org.apache.kafka.connect.json.JsonConverter"),
    // The tasks of a worker that has left wait this long even if it returns.
    ("scheduled.rebalance.max.delay.ms", "30000"),
    // A killed worker's source tasks repeat what they wrote since the last flush.
    ("offset.flush.interval.ms", "10000"),
    ("consumer.isolation.level", "read_committed"),
    ("config.providers.secret.class", "org.apache.kafka.common.config.provider.DirectoryConfigProvider"),
];
/// What a worker needs beside its heap, for classes, threads and buffers.
const OFF_HEAP_MIB: u64 = 384;

/// The text of a properties file.
pub fn properties(settings: &Settings) -> String {
    crate::kinds::users::secret::properties(
        &settings.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect::<Vec<_>>(),
    )
}

/// The JVM's options for a worker that may use this much memory.
pub fn heap_options(memory_bytes: u64) -> String {
    let mebibytes = memory_bytes >> 20;
    let heap = mebibytes.saturating_sub(OFF_HEAP_MIB).clamp(mebibytes / 2, mebibytes * 3 / 4);
    format!("-Xmx{heap}m -XX:+ExitOnOutOfMemoryError")
}

impl ManagedConnect {
    /// The client settings in the Secret of `spec.user`.
    ///
    /// # Errors
    /// No listener accepts the user.
    pub fn user_connection(&self, secret: &Secret) -> Result<Settings, Verdict> {
        let parsed = secret.data.get(CLIENT_PROPERTIES).and_then(|text| model::properties::parse(text).ok());
        let settings: Settings = parsed.into_iter().flatten().map(|(key, it)| (key, it.untrimmed)).collect();
        if settings.contains_key("bootstrap.servers") {
            return Ok(settings);
        }

        let message = format!(
            "spec.user: KafkaUser '{}' has no credentials that a listener of cluster '{}' accepts: set its \
             spec.authentication.type to that of a listener with passwords or certificates",
            self.spec.user.as_deref().unwrap_or_default(),
            self.spec.cluster
        );
        Err(Verdict::stalled(Reason::NoListener, message))
    }

    /// The client settings of workers without a user.
    ///
    /// # Errors
    /// Every listener needs a login, or the listener has no address yet.
    pub fn anonymous_connection(&self, cluster: &ClusterFacts) -> Result<Settings, Verdict> {
        let name = &self.spec.cluster;
        let open = cluster.listeners.iter().filter(|listener| listener.spec.authentication.is_none());
        let listener = open.min_by_key(|it| (it.is_pending, anonymous_rank(&it.spec))).ok_or_else(|| {
            let message =
                format!("every listener of cluster '{name}' needs a login: name a KafkaUser in spec.user");
            Verdict::stalled(Reason::NoListener, message)
        })?;

        let bootstrap = listener.bootstrap.as_deref().ok_or_else(|| {
            Verdict::reconciling(
                Reason::ClusterNotReady,
                format!("waiting for {} of KafkaCluster '{name}'", listener.awaited()),
            )
        })?;

        let mut settings = vec![("bootstrap.servers", bootstrap)];
        settings.extend(listener.spec.tls.then_some(("security.protocol", "SSL")));
        if !listener.certificates.is_empty() {
            settings.extend([
                ("ssl.truststore.type", "PEM"),
                ("ssl.truststore.certificates", &listener.certificates),
            ]);
        }

        if let Some(registry) = &cluster.registry {
            settings.push(("schema.registry.url", &registry.url));
            if !registry.certificates.is_empty() {
                settings.push(("schema.registry.ssl.truststore.type", "PEM"));
                settings.push(("schema.registry.ssl.truststore.certificates", &registry.certificates));
            }
        }

        Ok(settings.into_iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect())
    }

    /// The settings of `connection` under each prefix that needs them. Those of the schema registry go to Confluent's
    /// converters, unless these have a registry of their own.
    pub(super) fn derived_settings(&self, connection: &Settings) -> Settings {
        let config = &self.spec.config;
        let uses_registry = |prefix: &&str| {
            config
                .get(prefix.trim_end_matches('.'))
                .is_some_and(|class| class.to_string().starts_with("io.confluent."))
                && !config.contains_key(&format!("{prefix}schema.registry.url"))
        };

        let converters: Vec<_> =
            ["key.converter.", "value.converter."].into_iter().filter(uses_registry).collect();
        let prefixed = connection.iter().flat_map(|(key, value)| {
            let prefixes = if is_connection_key(key) { &CONNECT_CLIENT_PREFIXES[..] } else { &converters };
            prefixes.iter().map(move |prefix| (format!("{prefix}{key}"), value.clone()))
        });
        prefixed.collect()
    }

    /// The settings of a valid spec. `secrets_directory` must exist, and has a directory for each listed Secret.
    pub fn settings(&self, connection: &Settings, broker_count: usize, secrets_directory: &str) -> Settings {
        let mut settings: Settings = DEFAULTS.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
        for (kind, topic) in ["config", "offset", "status"].into_iter().zip(self.storage_topics()) {
            settings.insert(format!("{kind}.storage.topic"), topic);
            settings
                .insert(format!("{kind}.storage.replication.factor"), broker_count.clamp(1, 3).to_string());
        }

        settings.insert("group.id".to_owned(), self.group_id());
        settings
            .insert("config.providers.secret.param.allowed.paths".to_owned(), secrets_directory.to_owned());
        settings.extend(self.derived_settings(connection));
        settings.extend(self.spec.config.iter().map(|(key, value)| (key.clone(), value.to_string())));

        let providers = settings.entry("config.providers".to_owned()).or_default();
        let others = providers.split(',').map(str::trim).filter(|name| !matches!(*name, "" | "secret"));
        *providers = others.chain(["secret"]).collect::<Vec<_>>().join(",");
        settings
    }
}
