//! State that the controllers share: the existing clusters, and the topics whose replication factor must change.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::UnmanagedStatus;
use client::Client;
use env::Env;
use plan::kinds::external_clusters::SecretValues;
use plan::kinds::users::ClusterFacts;
use plan::objects::outage::Outage;
use plan::rules::external::Target;
use plan::rules::grants::Grants;
use tokio::sync::watch;

/// A resource's namespace and name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Key {
    /// The namespace.
    pub(crate) namespace: String,
    /// The name within it.
    pub(crate) name: String,
}

/// A `KafkaCluster` or `KafkaExternalCluster` that exists.
#[derive(Clone)]
pub(crate) struct ClusterEntry<E: Env> {
    /// The Kafka cluster id, once it is generated.
    pub(crate) cluster_id: Option<String>,
    /// Whether the resource is being deleted, and its topics with it.
    pub(crate) is_deleting: bool,
    /// What the cluster allows its resources to do.
    pub(crate) grants: Grants,
    /// What the user controller needs to know about it.
    pub(crate) users: ClusterFacts,
    /// A client of its brokers; `None` while none is ready. It is replaced when their addresses change.
    pub(crate) client: Option<Client<E>>,
    /// The topics that clients cannot use, if any.
    pub(crate) outage: Option<Outage>,
}

impl<E: Env> ClusterEntry<E> {
    /// Whether its spec stops it, and no broker is left.
    pub(crate) fn is_stopped(&self) -> bool {
        self.grants.is_stopped && self.client.is_none()
    }

    /// The cluster, as far as the status of a resource depends on it.
    pub(crate) fn target(&self) -> Target<'_> {
        match self.grants.external {
            Some(_) => Target::External { cluster_id: self.cluster_id.as_deref() },
            None => Target::Own,
        }
    }
}

/// A `KafkaExternalCluster` that exists.
#[derive(Clone)]
pub(crate) struct ExternalEntry<E: Env> {
    pub(crate) cluster: Arc<ClusterEntry<E>>,
    /// The values that its client was made with; `None` if they cannot be read.
    pub(crate) values: Option<Arc<SecretValues>>,
}

/// A snapshot of all clusters.
#[derive(Clone)]
pub(crate) struct CatalogSnapshot<E: Env> {
    /// Whether all clusters that could be listed at the start have been reconciled once.
    pub(crate) is_complete: bool,
    /// The watched namespaces whose clusters have not been listed, or not all been reconciled since.
    pub(crate) unlisted: BTreeSet<String>,
    /// The `KafkaCluster` resources.
    pub(crate) clusters: BTreeMap<Key, Arc<ClusterEntry<E>>>,
    /// The `KafkaExternalCluster` resources.
    pub(crate) external: BTreeMap<Key, ExternalEntry<E>>,
    /// Whether `external` has all that could be listed at the start.
    pub(crate) has_loaded_external: bool,
    /// By cluster, the desired replication factors of the topics that do not have them yet.
    pub(crate) replication_factors: BTreeMap<Key, BTreeMap<String, usize>>,
    /// By cluster, what Kafka has and no resource declares, as far as this process has counted it.
    pub(crate) unmanaged: BTreeMap<Key, Arc<UnmanagedStatus>>,
}

impl<E: Env> Default for CatalogSnapshot<E> {
    fn default() -> Self {
        Self {
            is_complete: false,
            unlisted: BTreeSet::new(),
            clusters: BTreeMap::new(),
            external: BTreeMap::new(),
            has_loaded_external: false,
            replication_factors: BTreeMap::new(),
            unmanaged: BTreeMap::new(),
        }
    }
}

impl<E: Env> CatalogSnapshot<E> {
    /// The cluster of either kind. An external one counts only if no `KafkaCluster` has its name.
    pub(crate) fn get(&self, key: &Key) -> Option<&Arc<ClusterEntry<E>>> {
        let external = self.external.get(key).filter(|_| self.knows(&key.namespace));
        self.clusters.get(key).or(external.map(|entry| &entry.cluster))
    }

    /// The external clusters other than `key` that lead to the Kafka cluster with this id. Teams may each have their own.
    pub(crate) fn siblings(&self, key: &Key, cluster_id: &str) -> Vec<(&Key, &ClusterEntry<E>)> {
        let all = self.external.iter().map(|(key, entry)| (key, &*entry.cluster));
        all.filter(|(other, cluster)| *other != key && cluster.cluster_id.as_deref() == Some(cluster_id))
            .collect()
    }

    /// Whether a cluster of this namespace that is missing here does not exist.
    pub(crate) fn knows(&self, namespace: &str) -> bool {
        self.is_complete && self.has_loaded_external && !self.unlisted.contains(namespace)
    }

    /// Whether the operator has started without the clusters of this namespace, and still lacks them.
    pub(crate) fn is_unlisted(&self, namespace: &str) -> bool {
        self.is_complete && self.unlisted.contains(namespace)
    }
}

/// The existing clusters, with change notifications.
pub(crate) struct ClusterCatalog<E: Env> {
    snapshot: watch::Sender<CatalogSnapshot<E>>,
}

impl<E: Env> ClusterCatalog<E> {
    /// An empty, incomplete catalog.
    pub(crate) fn new() -> Self {
        Self { snapshot: watch::Sender::default() }
    }

    /// Subscribes to the clusters and their changes.
    pub(crate) fn watch(&self) -> watch::Receiver<CatalogSnapshot<E>> {
        self.snapshot.subscribe()
    }

    /// One cluster if it is known.
    pub(crate) fn get(&self, key: &Key) -> Option<Arc<ClusterEntry<E>>> {
        self.snapshot.borrow().get(key).cloned()
    }

    /// One external cluster, even if a `KafkaCluster` has its name.
    pub(crate) fn external(&self, key: &Key) -> Option<ExternalEntry<E>> {
        self.snapshot.borrow().external.get(key).cloned()
    }

    /// Forgets the external clusters that no longer exist.
    pub(crate) fn retain_external(&self, exists: impl Fn(&Key) -> bool) {
        self.snapshot.send_if_modified(|snapshot| {
            let count = snapshot.external.len();
            snapshot.external.retain(|key, _| exists(key));
            snapshot.external.len() < count
        });
    }

    /// Whether a `KafkaCluster` has this Kafka cluster id.
    pub(crate) fn runs(&self, cluster_id: &str) -> bool {
        self.snapshot
            .borrow()
            .clusters
            .values()
            .any(|cluster| cluster.cluster_id.as_deref() == Some(cluster_id))
    }

    /// The settings of a cluster's objects, or the defaults if it is not known.
    pub(crate) fn workload_settings(&self, key: &Key) -> plan::rules::workload::Settings {
        self.get(key).map(|cluster| cluster.grants.workloads.clone()).unwrap_or_default()
    }

    /// See [`CatalogSnapshot::knows`].
    pub(crate) fn knows(&self, namespace: &str) -> bool {
        self.snapshot.borrow().knows(namespace)
    }

    /// See [`CatalogSnapshot::is_unlisted`].
    pub(crate) fn is_unlisted(&self, namespace: &str) -> bool {
        self.snapshot.borrow().is_unlisted(namespace)
    }

    /// The desired replication factors of a cluster's topics that do not have them yet.
    pub(crate) fn replication_factors(&self, cluster: &Key) -> BTreeMap<String, usize> {
        self.snapshot.borrow().replication_factors.get(cluster).cloned().unwrap_or_default()
    }

    /// The names of the Secrets of all clusters in a namespace.
    pub(crate) fn secret_names(&self, namespace: &str) -> Vec<String> {
        let snapshot = self.snapshot.borrow();
        let external = snapshot.external.iter().map(|(key, entry)| (key, &entry.cluster));
        let clusters = snapshot.clusters.iter().chain(external).filter(|(key, _)| key.namespace == namespace);
        clusters.flat_map(|(_, cluster)| cluster.users.secret_names.clone()).collect()
    }

    /// Asks the cluster controller to change the replication factors of topics. `None` withdraws a topic's request.
    pub(crate) fn set_replication_factors(&self, cluster: &Key, topics: &BTreeMap<String, Option<usize>>) {
        self.snapshot.send_if_modified(|snapshot| {
            let factors = snapshot.replication_factors.entry(cluster.clone()).or_default();
            let mut has_changed = false;
            for (topic, factor) in topics {
                let before = match factor {
                    Some(factor) => factors.insert(topic.clone(), *factor),
                    None => factors.remove(topic),
                };
                has_changed |= before != *factor;
            }

            if factors.is_empty() {
                snapshot.replication_factors.remove(cluster);
            }
            has_changed
        });
    }

    /// The newest counts of a cluster, with the `stored` ones for what has not been counted yet.
    pub(crate) fn unmanaged(
        &self,
        cluster: &Key,
        stored: Option<UnmanagedStatus>,
    ) -> Option<UnmanagedStatus> {
        match self.snapshot.borrow().unmanaged.get(cluster) {
            Some(counted) => Some(UnmanagedStatus::clone(counted).or(stored.unwrap_or_default())),
            None => stored,
        }
    }

    /// Hands new counts to the cluster controller, which writes them to the status.
    pub(crate) fn set_unmanaged(&self, cluster: &Key, counted: UnmanagedStatus) {
        self.snapshot.send_if_modified(|snapshot| {
            let known = snapshot.unmanaged.get(cluster).map(|known| UnmanagedStatus::clone(known));
            let counted = counted.or(known.clone().unwrap_or_default());
            let has_changed = snapshot.clusters.contains_key(cluster) && known.as_ref() != Some(&counted);
            if has_changed {
                snapshot.unmanaged.insert(cluster.clone(), Arc::new(counted));
            }
            has_changed
        });
    }

    /// Drops the counts of a deleted cluster.
    pub(crate) fn forget_unmanaged(&self, cluster: &Key) {
        self.snapshot.send_if_modified(|snapshot| snapshot.unmanaged.remove(cluster).is_some());
    }

    /// Changes the catalog and notifies subscribers.
    pub(crate) fn update(&self, change: impl FnOnce(&mut CatalogSnapshot<E>)) {
        self.snapshot.send_modify(change);
    }
}
