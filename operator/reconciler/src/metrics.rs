//! The operator's Prometheus metrics.

mod clusters;
mod connectors;

use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use plan::cluster::Concern;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::encoding::text::encode;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::registry::Registry;

use crate::catalog::Key;
use clusters::ClusterSeries;
use connectors::ConnectorSeries;

/// The registry and its metrics.
pub(crate) struct Metrics {
    registry: Registry,
    /// Whether the API server has responded.
    is_started: AtomicBool,
    leading: Gauge,
    running: Family<Labels, Gauge>,
    reconciles: Family<Reconcile, Counter>,
    reconcile_seconds: Family<Kind, Histogram>,
    clusters: Family<State, Gauge>,
    blocked: Family<Condition, Gauge>,
    topics: Family<State, Gauge>,
    users: Family<State, Gauge>,
    links: Family<State, Gauge>,
    external_clusters: Family<State, Gauge>,
    groups: Family<State, Gauge>,
    schemas: Family<State, Gauge>,
    connects: Family<State, Gauge>,
    user_drifts: Counter,
    blocked_since: Family<Labels, Gauge>,
    certificates_expire: Family<Labels, Gauge>,
    cluster_series: ClusterSeries,
    pub(crate) connectors: ConnectorSeries,
}

/// The names and values of labels.
type Labels = Vec<(&'static str, String)>;

fn labels(key: &Key) -> Labels {
    // Prometheus sets `namespace` to the operator's own.
    vec![("cluster_namespace", key.namespace.clone()), ("cluster", key.name.clone())]
}

/// Sets a series to an RFC 3339 time, as Unix seconds. Without a time, removes the series.
fn set_time(family: &Family<Labels, Gauge>, labels: &Labels, time: Option<&str>) {
    match time.and_then(|time| time.parse::<jiff::Timestamp>().ok()) {
        Some(time) => drop(family.get_or_create(labels).set(time.as_second())),
        None => drop(family.remove(labels)),
    }
}

/// A condition of a cluster that is not true.
#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Condition {
    condition: &'static str,
}

/// The state in a resource's status.
#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct State {
    state: &'static str,
}

/// The kind of a resource.
#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Kind {
    kind: &'static str,
}

/// The labels of a reconciliation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Reconcile {
    kind: &'static str,
    result: &'static str,
}

impl Default for Metrics {
    fn default() -> Self {
        let mut registry = Registry::with_prefix("ottla_operator");
        let leading = Gauge::default();
        registry.register(
            "leading",
            "1 while this operator is the leader, 0 while it is on standby",
            leading.clone(),
        );

        let running = Family::default();
        let help = "1 while a controller has listed a resource in a namespace and watches it, otherwise 0";
        registry.register("controller_running", help, running.clone());

        let reconciles = Family::<Reconcile, Counter>::default();
        let reconcile_seconds = Family::<Kind, Histogram>::new_with_constructor(|| {
            Histogram::new(exponential_buckets(0.001, 4.0, 8))
        });
        registry.register("reconciles", "Reconciliations, by kind and result", reconciles.clone());
        registry.register(
            "reconcile_seconds",
            "Duration of a reconciliation, by kind",
            reconcile_seconds.clone(),
        );

        let clusters = Family::<State, Gauge>::default();
        registry.register("clusters", "KafkaCluster resources, by state", clusters.clone());
        let blocked = Family::<Condition, Gauge>::default();
        let help = "Blocked KafkaCluster resources, by the condition that is not True";
        registry.register("blocked_clusters", help, blocked.clone());

        let topics = Family::<State, Gauge>::default();
        registry.register("topics", "KafkaTopic resources, by state", topics.clone());
        let users = Family::<State, Gauge>::default();
        let user_drifts = Counter::default();
        registry.register("users", "KafkaUser resources, by state", users.clone());

        let help = "Corrections of users that were changed directly in Kafka";
        registry.register("user_drifts", help, user_drifts.clone());
        let links = Family::<State, Gauge>::default();
        registry.register("mirror_links", "KafkaMirrorLink resources, by state", links.clone());

        let external_clusters = Family::<State, Gauge>::default();
        registry.register(
            "external_clusters",
            "KafkaExternalCluster resources, by state",
            external_clusters.clone(),
        );

        let groups = Family::<State, Gauge>::default();
        registry.register("groups", "KafkaGroup resources, by state", groups.clone());
        let schemas = Family::<State, Gauge>::default();
        registry.register("schemas", "KafkaSchema resources, by state", schemas.clone());

        let connects = Family::<State, Gauge>::default();
        registry.register("connects", "KafkaConnect resources, by state", connects.clone());
        let blocked_since = Family::default();
        let certificates_expire = Family::default();
        let help = "Unix time since which a condition of a cluster has not been True";
        registry.register("blocked_since_timestamp_seconds", help, blocked_since.clone());

        let help = "Unix time at which the node certificates of a cluster expire";
        registry.register("certificate_expiration_timestamp_seconds", help, certificates_expire.clone());
        let cluster_series = ClusterSeries::register(&mut registry);
        let connectors = ConnectorSeries::register(&mut registry);
        let is_started = AtomicBool::new(false);
        Self {
            registry,
            is_started,
            leading,
            running,
            reconciles,
            reconcile_seconds,
            clusters,
            blocked,
            topics,
            users,
            links,
            external_clusters,
            groups,
            schemas,
            connects,
            user_drifts,
            blocked_since,
            certificates_expire,
            cluster_series,
            connectors,
        }
    }
}

impl Metrics {
    /// Records that the API server has responded.
    pub(crate) fn set_started(&self) {
        self.is_started.store(true, Relaxed);
    }

    /// Whether the API server has responded.
    pub(crate) fn is_started(&self) -> bool {
        self.is_started.load(Relaxed)
    }

    /// Records that this operator has become the leader.
    pub(crate) fn set_leading(&self) {
        self.set_started();
        self.leading.set(1);
    }

    /// The series that says whether the controller of `kind` follows a resource in a namespace. It starts at 0.
    pub(crate) fn controller_running(&self, kind: &str, resource: &str, namespace: &str) -> Gauge {
        let labels = [("kind", kind), ("resource", resource), ("watched_namespace", namespace)];
        self.running.get_or_create(&labels.map(|(name, value)| (name, value.to_owned())).to_vec()).clone()
    }

    /// Records one reconciliation of a resource or a batch.
    pub(crate) fn reconciled(&self, kind: &'static str, is_success: bool, took: Duration) {
        let result = if is_success { "success" } else { "error" };
        self.reconciles.get_or_create(&Reconcile { kind, result }).inc();
        self.reconcile_seconds.get_or_create(&Kind { kind }).observe(took.as_secs_f64());
    }

    /// Sets how many clusters are in a state.
    pub(crate) fn clusters(&self, state: &'static str, count: i64) {
        self.clusters.get_or_create(&State { state }).set(count);
    }

    /// Sets the number of clusters for which a condition is not `True`.
    pub(crate) fn blocked(&self, condition: &'static str, count: i64) {
        self.blocked.get_or_create(&Condition { condition }).set(count);
    }

    /// Sets the series that repeat a cluster's status.
    pub(crate) fn cluster_status(&self, key: &Key, status: &api::KafkaClusterStatus) {
        self.blocked_since(key, &status.conditions);
        self.cluster_series.set(key, status);
    }

    /// Sets since when each concern of a cluster has been blocked, from its conditions.
    fn blocked_since(&self, key: &Key, conditions: &[api::Condition]) {
        for kind in Concern::ALL.map(Concern::condition) {
            let blocked = conditions.iter().find(|one| one.kind == kind && one.status != "True");
            let labels = [labels(key), vec![("condition", kind.to_owned())]].concat();
            set_time(&self.blocked_since, &labels, blocked.map(|one| &*one.last_transition_time));
        }
    }

    /// Sets until when, in RFC 3339, the certificates of a cluster are valid.
    pub(crate) fn certificates_expire(&self, key: &Key, valid_until: Option<&str>) {
        set_time(&self.certificates_expire, &labels(key), valid_until);
    }

    /// Removes the series of a deleted cluster.
    pub(crate) fn forget(&self, key: &Key) {
        self.blocked_since(key, &[]);
        self.certificates_expire(key, None);
        self.cluster_series.forget(key);
    }

    /// Sets how many topics are in a state.
    pub(crate) fn topics(&self, state: &'static str, count: i64) {
        self.topics.get_or_create(&State { state }).set(count);
    }

    /// Sets how many users are in a state.
    pub(crate) fn users(&self, state: &'static str, count: i64) {
        self.users.get_or_create(&State { state }).set(count);
    }

    /// Sets how many links are in a state.
    pub(crate) fn links(&self, state: &'static str, count: i64) {
        self.links.get_or_create(&State { state }).set(count);
    }

    /// Sets how many external clusters are in a state.
    pub(crate) fn external_clusters(&self, state: &'static str, count: i64) {
        self.external_clusters.get_or_create(&State { state }).set(count);
    }

    /// Sets how many groups are in a state.
    pub(crate) fn groups(&self, state: &'static str, count: i64) {
        self.groups.get_or_create(&State { state }).set(count);
    }

    /// Sets how many schemas are in a state.
    pub(crate) fn schemas(&self, state: &'static str, count: i64) {
        self.schemas.get_or_create(&State { state }).set(count);
    }

    /// Sets how many `KafkaConnect` resources are in a state.
    pub(crate) fn connects(&self, state: &'static str, count: i64) {
        self.connects.get_or_create(&State { state }).set(count);
    }

    /// Counts a correction of a user's drift.
    pub(crate) fn user_drifted(&self) {
        self.user_drifts.inc();
    }

    /// All metrics in the Prometheus text format.
    pub(crate) fn text(&self) -> String {
        let mut text = String::new();
        // Writing to a string cannot fail.
        let _ = encode(&mut text, &self.registry);
        text
    }
}
