//! Clients of the clusters' brokers, and requests about their configuration.

use std::collections::HashMap;
use std::time::Duration;

use client::{AlterConfig, AlterConfigOp, Client, ClientConfig, ClientError, ConfigResource, ConfigSource};
use env::Env;
use model::{ConfigType, NodeId};
use parking_lot::Mutex;
use plan::cluster::{Broker, BrokerConfigs, ConfigChange, Facts};
use plan::rules::policies;

use crate::catalog::Key;

/// The deadline of a call, including its retries. A later reconciliation tries again.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);
/// With more clusters, idle connections are closed, because their buffers would be much of the operator's memory.
const CONNECTED_CLUSTERS_MAX: usize = 32;
/// How long a connection must have been silent to be idle.
const IDLE_TIME: Duration = Duration::from_secs(2);

/// A client for each cluster that has a ready broker.
pub(super) struct Brokers<E: Env> {
    clients: Mutex<HashMap<Key, Connected<E>>>,
}

struct Connected<E: Env> {
    brokers: Vec<Broker>,
    client: Client<E>,
}

impl<E: Env> Brokers<E> {
    pub(super) fn new() -> Self {
        Self { clients: Mutex::default() }
    }

    /// The client of a cluster's ready `brokers`. It is replaced when they change.
    pub(super) fn client(&self, env: &E, key: &Key, brokers: Vec<Broker>) -> Option<Client<E>> {
        let mut clients = self.clients.lock();
        if brokers.is_empty() {
            clients.remove(key);
            return None;
        }
        if let Some(before) = clients.get(key).filter(|before| before.brokers == brokers) {
            return Some(before.client.clone());
        }
        let client = connect(env, &brokers)?;
        clients.insert(key.clone(), Connected { brokers, client: client.clone() });
        Some(client)
    }

    /// Closes a cluster's idle connections if there are many clusters.
    pub(super) fn close_idle_connections(&self, key: &Key) {
        let clients = self.clients.lock();
        if clients.len() > CONNECTED_CLUSTERS_MAX
            && let Some(connected) = clients.get(key)
        {
            connected.client.close_idle_connections(IDLE_TIME);
        }
    }

    /// Drops the client of a deleted cluster.
    pub(super) fn forget(&self, key: &Key) {
        self.clients.lock().remove(key);
    }
}

/// A client of these brokers; `None` when there are none.
pub(super) fn connect<E: Env>(env: &E, brokers: &[Broker]) -> Option<Client<E>> {
    let mut config = ClientConfig {
        bootstrap: brokers.iter().map(|broker| broker.address.clone()).collect(),
        deadline: CALL_TIMEOUT,
        // For the topic controller a missing topic is a result, not an error to retry.
        unknown_topic_patience: Duration::ZERO,
        // Whether a broker may stop depends on all topics.
        metadata_topics_max: usize::MAX,
        ..ClientConfig::default()
    };
    config.connection.client_id = "ottla-operator".to_owned();

    // This fails only if there is no address.
    Client::new(env.clone(), config).ok()
}

/// Describes a broker's configuration.
pub(super) async fn configs<E: Env>(client: &Client<E>, node_id: i32) -> Result<BrokerConfigs, ClientError> {
    let resource = ConfigResource::broker(Some(NodeId(node_id)));
    let mut configs = BrokerConfigs::default();
    for (_, outcome) in client.describe_configs(&[resource], None, /* with_documentation */ true).await {
        for entry in outcome? {
            // Synonyms with other names are only fallbacks for a key that is not set.
            let own = entry.synonyms.into_iter().filter(|(name, ..)| *name == entry.name);
            let default = own.into_iter().find(|(.., source)| *source == ConfigSource::DynamicDefaultBroker);
            if let Some((_, value, _)) = default {
                configs.defaults.insert(entry.name.clone(), value.unwrap_or_default());
            }
            if entry.documentation.is_some_and(|text| !text.is_empty()) {
                configs.effective_keys.insert(entry.name.clone());
            }
            if !entry.is_read_only {
                configs.dynamic_keys.insert(entry.name.clone());
            }

            configs.known_keys.insert(entry.name, entry.kind);
        }
    }
    Ok(configs)
}

/// Adds a key that a broker describes only once it is set. As then, it has no type if the cluster does not know it.
pub(super) async fn probe_key<E: Env>(
    client: &Client<E>,
    cluster: &Key,
    key: &str,
    configs: &mut BrokerConfigs,
) {
    if configs.known_keys.contains_key(key) {
        return;
    }

    match gate::knows_default(client, key).await {
        Ok(is_known) => {
            configs.known_keys.insert(key.to_owned(), is_known.then_some(ConfigType::String));
        }
        Err(error) => {
            tracing::info!(cluster = cluster.name, key, %error, "failed to find out whether the brokers support a config; retrying");
        }
    }
}

/// Changes a cluster-wide dynamic default.
pub(super) async fn alter<E: Env>(client: &Client<E>, change: &ConfigChange) -> Result<(), ClientError> {
    let op = if change.value.is_some() { AlterConfigOp::Set } else { AlterConfigOp::Delete };
    let change = AlterConfig { name: change.key.clone(), op, value: change.value.clone() };
    let changes = [(ConfigResource::broker(None), vec![change])].into();
    client
        .incremental_alter_configs(&changes, /* validate_only */ false)
        .await
        .into_iter()
        .try_for_each(|(_, outcome)| outcome)
}

/// Has the controller check the defaults that could delete records of a protected topic, and adds its verdict to the facts.
pub(super) async fn check_defaults<E: Env>(client: Option<&Client<E>>, facts: &mut Facts) {
    let values = plan::cluster::defaults_to_check(facts);
    if values.is_empty() {
        return;
    }
    let Some(client) = client.filter(|_| plan::cluster::has_current_policies(facts)) else {
        facts.has_unchecked_defaults = true;
        return;
    };

    let set = |(key, value): (&String, &String)| AlterConfig {
        name: key.clone(),
        op: AlterConfigOp::Set,
        value: Some(value.clone()),
    };
    let changes = [(ConfigResource::broker(None), values.iter().map(set).collect())].into();
    let outcomes = client.incremental_alter_configs(&changes, /* validate_only */ true).await;

    match outcomes.into_iter().try_for_each(|(_, outcome)| outcome) {
        Ok(()) => {}
        Err(ClientError::Broker(response)) => {
            let message = response.message.unwrap_or_else(|| response.code.to_string());
            facts.refused_configs.extend(values.into_keys().map(|key| (key, message.clone())));
        }
        Err(error) => {
            let cluster = &facts.cluster.metadata.name;
            tracing::info!(cluster, %error, "failed to check changed defaults against the topic policies; retrying");
            facts.has_unchecked_defaults = true;
        }
    }
}

/// How existing topics violate `spec.topicPolicies`; `None` without valid policies, or if a request fails.
pub(super) async fn policy_violations<E: Env>(client: &Client<E>, facts: &Facts) -> Option<Vec<String>> {
    let policies = policies::from_spec(&facts.cluster.spec).ok().filter(|policies| !policies.is_empty())?;

    match admin::policies::violations(client, &policies).await {
        Ok(violations) => Some(violations.iter().map(ToString::to_string).collect()),
        Err(error) => {
            let cluster = &facts.cluster.metadata.name;
            tracing::info!(cluster, %error, "failed to check the topics against their policies; retrying");
            None
        }
    }
}
