//! What the workers tell each other: the clusters that there are, and the topics that need other replicas.

use std::collections::BTreeMap;
use std::sync::Arc;

use client::Client;
use env::Env;
use plan::managed::Grants;
use plan::users::ClusterFacts;
use tokio::sync::watch;

/// A resource's namespace and name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Key {
    /// The namespace.
    pub(crate) namespace: String,
    /// The name within it.
    pub(crate) name: String,
}

/// A `KafkaCluster` that exists.
#[derive(Clone)]
pub(crate) struct ClusterEntry<E: Env> {
    /// Kafka's id of the cluster, once it is drawn.
    pub(crate) cluster_id: Option<String>,
    /// Whether the resource is being deleted: then its topics go with it.
    pub(crate) is_deleting: bool,
    /// What it allows to its resources.
    pub(crate) grants: Grants,
    /// What its users need to know.
    pub(crate) users: ClusterFacts,
    /// Its brokers; none while no broker can be asked. A new one comes when their addresses have changed.
    pub(crate) client: Option<Client<E>>,
}

/// All clusters at one moment.
#[derive(Clone)]
pub(crate) struct Known<E: Env> {
    /// Whether all are there: before that, one that is missing may exist.
    pub(crate) is_complete: bool,
    /// The clusters.
    pub(crate) clusters: BTreeMap<Key, Arc<ClusterEntry<E>>>,
    /// How many replicas topics of a cluster shall have, of those that have others.
    pub(crate) replication_factors: BTreeMap<Key, BTreeMap<String, usize>>,
}

impl<E: Env> Default for Known<E> {
    fn default() -> Self {
        Self { is_complete: false, clusters: BTreeMap::new(), replication_factors: BTreeMap::new() }
    }
}

/// The clusters that there are, now and from now on.
pub(crate) struct ClusterCatalog<E: Env> {
    known: watch::Sender<Known<E>>,
}

impl<E: Env> ClusterCatalog<E> {
    /// None is known yet.
    pub(crate) fn new() -> Self {
        Self { known: watch::Sender::default() }
    }

    /// The clusters, and word of each change.
    pub(crate) fn watch(&self) -> watch::Receiver<Known<E>> {
        self.known.subscribe()
    }

    /// One cluster if it is known.
    pub(crate) fn get(&self, key: &Key) -> Option<Arc<ClusterEntry<E>>> {
        self.known.borrow().clusters.get(key).cloned()
    }

    /// Whether all clusters have been listed.
    pub(crate) fn is_complete(&self) -> bool {
        self.known.borrow().is_complete
    }

    /// How many replicas topics of a cluster shall have, of those that have others.
    pub(crate) fn replication_factors(&self, cluster: &Key) -> BTreeMap<String, usize> {
        self.known.borrow().replication_factors.get(cluster).cloned().unwrap_or_default()
    }

    /// The names of the Secrets of all clusters in a namespace.
    pub(crate) fn secret_names(&self, namespace: &str) -> Vec<String> {
        let known = self.known.borrow();
        let clusters = known.clusters.iter().filter(|(key, _)| key.namespace == namespace);
        clusters.flat_map(|(_, cluster)| cluster.users.secret_names.clone()).collect()
    }

    /// Has the clusters' worker give topics as many replicas as named here, and nothing more for those without a number.
    pub(crate) fn resize(&self, cluster: &Key, topics: &BTreeMap<String, Option<usize>>) {
        self.known.send_if_modified(|known| {
            let factors = known.replication_factors.entry(cluster.clone()).or_default();
            let mut has_changed = false;
            for (topic, factor) in topics {
                let before = match factor {
                    Some(factor) => factors.insert(topic.clone(), *factor),
                    None => factors.remove(topic),
                };
                has_changed |= before != *factor;
            }
            if factors.is_empty() {
                known.replication_factors.remove(cluster);
            }
            has_changed
        });
    }

    /// Changes what is known.
    pub(crate) fn update(&self, change: impl FnOnce(&mut Known<E>)) {
        self.known.send_modify(change);
    }
}
