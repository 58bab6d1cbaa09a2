//! The context that all controllers share.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use env::machine::Tls;
use kube::Api;
use kube::api::ApiResource;
use kube::core::Resource;
use model::Instant;
use serde::de::DeserializeOwned;

use crate::catalog::ClusterCatalog;
use crate::events::Events;
use crate::managed::Prunes;
use crate::metrics::Metrics;
use crate::options::Options;
use crate::secret_backup::KnownEntries;
use crate::supervisor::Supervisor;

/// The clients, options and state that all controllers share.
pub struct Context<E: Env> {
    /// The environment, for the clock and for clients of brokers.
    pub(crate) env: E,
    with_tls: fn(&E, Arc<Tls>) -> E,
    /// The client of the API server.
    pub(crate) kube: kube::Client,
    /// A client without retries: `kube` would retry for hours when a PDB refuses an eviction.
    pub(crate) kube_once: kube::Client,
    /// The command line.
    pub(crate) options: Options,
    /// The Prometheus metrics.
    pub(crate) metrics: Metrics,
    /// The publisher of Kubernetes events.
    pub(crate) events: Events,
    /// The clusters, as published to the other controllers.
    pub(crate) clusters: ClusterCatalog<E>,
    /// What is known of the secrets in the clusters' buckets.
    pub(crate) secret_entries: KnownEntries,
    /// Which clusters' resources are being pruned.
    pub(crate) prunes: Prunes,
    /// Runs each reconciliation with a deadline.
    pub(crate) supervisor: Supervisor,
}

impl<E: Env> Context<E> {
    /// Creates the context. `with_tls` returns an environment whose connections use the given TLS identity. `kube_once`
    /// is a client of the same API server as `kube` that does not retry.
    pub fn new(
        env: E,
        with_tls: fn(&E, Arc<Tls>) -> E,
        kube: kube::Client,
        kube_once: kube::Client,
        options: Options,
    ) -> Arc<Self> {
        let name = options.name.clone();
        let events = Events::new(kube.clone(), name);
        let metrics = Metrics::default();
        let clusters = ClusterCatalog::new();
        let supervisor = Supervisor::new(Duration::from_secs(options.reconcile_timeout_seconds));
        let secret_entries = KnownEntries::default();
        Arc::new(Self {
            env,
            with_tls,
            kube,
            kube_once,
            options,
            metrics,
            events,
            clusters,
            secret_entries,
            prunes: Prunes::default(),
            supervisor,
        })
    }

    /// Installs a panic hook: a panic in a reconciliation fails only its resource, and any other aborts the process.
    pub fn isolate_panics(&self) {
        self.supervisor.isolate_panics();
    }

    /// The environment whose connections use `tls`.
    pub(crate) fn with_tls(&self, tls: Arc<Tls>) -> E {
        (self.with_tls)(&self.env, tls)
    }

    /// The resources of a kind in one namespace.
    pub(crate) fn namespaced<K>(&self, namespace: &str, resource: &ApiResource) -> Api<K>
    where
        K: Resource<DynamicType = ApiResource, Scope = kube::core::DynamicResourceScope>,
    {
        Api::namespaced_with(self.kube.clone(), namespace, resource)
    }

    /// The APIs to watch for a kind: one for each configured namespace, or one for all namespaces. Separate watches need
    /// only the permissions of a Role.
    pub(crate) fn watched<K>(&self, resource: &ApiResource) -> Vec<Api<K>>
    where
        K: Resource<DynamicType = ApiResource, Scope = kube::core::DynamicResourceScope> + DeserializeOwned,
    {
        match &self.options.namespaces[..] {
            [] => vec![Api::all_with(self.kube.clone(), resource)],
            names => names.iter().map(|name| self.namespaced(name, resource)).collect(),
        }
    }

    /// Sleeps until `due`, or forever if it is `None`.
    pub(crate) async fn sleep_until(&self, due: Option<Instant>) {
        match due {
            Some(due) => self.env.sleep_until(due).await,
            None => std::future::pending().await,
        }
    }

    /// The time for conditions, in RFC 3339 and whole seconds.
    pub(crate) fn now(&self) -> String {
        self.timestamp().to_string()
    }

    /// The time in whole seconds.
    pub(crate) fn timestamp(&self) -> jiff::Timestamp {
        let seconds = self.env.wall_clock().0.div_euclid(1000);
        jiff::Timestamp::from_second(seconds).unwrap_or_default()
    }
}
