//! `KafkaExternalCluster`, as a kind of the shared controller: connects to each, and publishes it in the catalog.
//!
//! It only reads from Kafka. The resource has no finalizer, because its deletion changes nothing there.

mod connect;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use api::{KafkaExternalClusterSpec, KafkaExternalClusterStatus};
use client::{Client, ClientError};
use env::Env;
use plan::Reason;
use plan::kinds::external_clusters::{LiveCluster, ManagedExternalCluster, SecretValues};
use plan::objects::verdict::Verdict;
use plan::rules::grants::Grants;
use plan::rules::secret_access::Reader;

use crate::apply::objects;
use crate::catalog::{ClusterEntry, ExternalEntry, Key};
use crate::context::Context;
use crate::managed::{self, Item, Kind, Listed, Outcomes, Requeue};
use crate::metrics::Metrics;
use crate::resources::kafka_clusters;
use crate::secret_access::{cluster_rules, get_named};
pub(crate) use connect::password;

/// How often the Secrets are read and the brokers are probed.
const PROBE_INTERVAL: Duration = Duration::from_secs(30);
const LOAD_BACKOFF: Duration = Duration::from_secs(1);

type Resource = managed::Resource<ExternalClusters>;
type Report = managed::Report<ExternalClusters>;

/// The kind `KafkaExternalCluster`.
#[derive(Clone, Debug)]
pub(crate) struct ExternalClusters;

/// The operator's connection to a cluster.
enum ConnectionState<E: Env> {
    Untried,
    Failed,
    Connected(Client<E>, LiveCluster),
}

/// Reconciles the external clusters, forever.
pub(crate) async fn run<E: Env>(context: Arc<Context<E>>) {
    while let Err(error) = load(&context).await {
        tracing::warn!(%error, "failed to read the KafkaExternalCluster resources; retrying");
        context.env.sleep(LOAD_BACKOFF).await;
    }
    context.clusters.update(|known| known.has_loaded_external = true);

    managed::run::<E, ExternalClusters>(context).await;
}

/// The verdict on a request that an external cluster has refused for good. `subject` is what the request was for, and
/// `needs` names the permissions for that.
pub(crate) fn refusal(cluster: &str, subject: &str, needs: &str, error: &ClientError) -> Option<Verdict> {
    if error.is_denied() {
        return Some(plan::rules::external::permission_denied(cluster, needs, &error.to_string()));
    }
    error.is_refusal().then(|| plan::rules::external::request_refused(cluster, subject, &error.to_string()))
}

impl Kind for ExternalClusters {
    type Spec = KafkaExternalClusterSpec;
    type Status = KafkaExternalClusterStatus;
    type Observed = LiveCluster;

    const NAME: &str = plan::rules::external::KIND;
    const PLURAL: &str = "kafkaexternalclusters";
    /// No resource gets it.
    const FINALIZER: &str = "ottla.dev/external-cluster";

    /// Each is a batch of its own, so that one which does not respond delays no other.
    fn cluster_name(cluster: &ManagedExternalCluster) -> &str {
        &cluster.name
    }

    fn claim(cluster: &ManagedExternalCluster) -> String {
        cluster.name.clone()
    }

    fn status(
        cluster: &ManagedExternalCluster,
        verdict: &Verdict,
        live: Option<&LiveCluster>,
        now: &str,
    ) -> KafkaExternalClusterStatus {
        cluster.status(verdict, live, now)
    }

    fn count(metrics: &Metrics, state: &'static str, count: i64) {
        metrics.external_clusters(state, count);
    }

    fn interval(_count: usize) -> Duration {
        PROBE_INTERVAL
    }

    fn forget_deleted<E: Env>(context: &Context<E>, exists: impl Fn(&Key) -> bool) {
        context.clusters.retain_external(exists);
    }

    async fn act<E: Env>(
        context: &Context<E>,
        _: Option<&ClusterEntry<E>>,
        _: &Listed,
        items: Vec<Item<Self>>,
    ) -> Outcomes<Self> {
        let mut outcomes = Vec::new();
        for Item { resource, .. } in items {
            let report = reconcile(context, &resource).await.unwrap_or_else(|error| {
                tracing::warn!(%resource, %error, "failed to read the objects of a KafkaExternalCluster; retrying");
                Report::unchanged(resource, Requeue::Failed)
            });
            outcomes.push(report.publish(context).await);
        }
        outcomes
    }
}

/// Publishes the clusters without connecting to them. Otherwise a restarted operator would take them for deleted, and
/// stop the workers of their links and of Connect.
async fn load<E: Env>(context: &Context<E>) -> kube::Result<()> {
    let mut clusters = Vec::new();
    if context.options.namespaces.is_empty() {
        clusters = managed::list::<E, ExternalClusters>(context, None).await?;
    }
    for namespace in &context.options.namespaces {
        clusters.extend(managed::list::<E, ExternalClusters>(context, Some(namespace)).await?);
    }

    for cluster in clusters {
        // The `KafkaCluster` resources decide which Secrets may be read.
        drop(context.clusters.watch().wait_for(|known| known.is_complete).await);
        if !context.clusters.is_unlisted(&cluster.namespace) {
            let values = read_secrets(context, &cluster).await?;
            publish(context, &cluster, values.ok(), ConnectionState::Untried);
        }
    }
    Ok(())
}

async fn reconcile<E: Env>(context: &Context<E>, resource: &Arc<Resource>) -> kube::Result<Report> {
    let cluster = &resource.object;
    let report = |verdict, requeue| Report::with_verdict(Arc::clone(resource), verdict, requeue);
    if !context.clusters.knows(&cluster.namespace) {
        let is_unlisted = context.clusters.is_unlisted(&cluster.namespace);
        let verdict = is_unlisted.then(|| Verdict::unlisted("KafkaCluster", &cluster.namespace));
        return Ok(Report { verdict, ..Report::unchanged(Arc::clone(resource), Requeue::Blocked) });
    }

    let own_clusters = objects(context, &cluster.namespace, &kafka_clusters());
    if own_clusters.get_metadata_opt(&cluster.name).await?.is_some() {
        context.clusters.retain_external(|key| *key != resource.key);
        return Ok(report(plan::rules::external::name_taken(&cluster.name), Requeue::Blocked));
    }

    let values = read_secrets(context, cluster).await?;
    let connected = match &values {
        Ok(values) => connect::probe(context, resource, values).await,
        Err(verdict) => Err(verdict.clone()),
    };

    match connected {
        Ok((client, live)) => {
            publish(context, cluster, values.ok(), ConnectionState::Connected(client, live.clone()));
            Ok(Report { observed: Some(live), ..report(cluster.connected(), Requeue::Settled) })
        }
        Err(verdict) => {
            publish(context, cluster, values.ok(), ConnectionState::Failed);
            Ok(report(verdict, Requeue::Blocked))
        }
    }
}

/// The outer error is transient, and must not disconnect the cluster.
async fn read_secrets<E: Env>(
    context: &Context<E>,
    cluster: &ManagedExternalCluster,
) -> kube::Result<Result<SecretValues, Verdict>> {
    let rules = cluster_rules(context, &cluster.namespace);
    let mut secrets = BTreeMap::new();
    for (field, source) in cluster.spec.secret_refs() {
        if secrets.contains_key(&source.name) {
            continue;
        }

        match get_named(context, &rules, Reader::Link, &cluster.namespace, &source.name).await {
            Ok(secret) => secrets.extend(secret.map(|secret| (source.name, secret))),
            Err(kube::Error::Api(status)) if status.code == 403 => {
                let message =
                    format!("spec.{field}: allow the operator to get the Secret '{}': {status}", source.name);
                return Ok(Err(Verdict::stalled(Reason::SecretFails, message)));
            }
            Err(error) => return Err(error),
        }
    }
    Ok(SecretValues::read(&cluster.spec, &secrets, &rules))
}

/// Updates the cluster's entry in the catalog, if it has changed.
fn publish<E: Env>(
    context: &Context<E>,
    cluster: &ManagedExternalCluster,
    values: Option<SecretValues>,
    connection: ConnectionState<E>,
) {
    let mut entry = ClusterEntry {
        cluster_id: cluster.status.cluster_id.clone(),
        is_deleting: cluster.is_deleting,
        grants: cluster.grants(values.as_ref()),
        users: cluster.user_facts(values.as_ref()),
        client: None,
        outage: None,
    };
    match connection {
        ConnectionState::Untried => {}
        ConnectionState::Failed => {
            entry.grants.external.iter_mut().for_each(|external| external.is_failing = true)
        }
        ConnectionState::Connected(client, live) => {
            entry.client = Some(client);
            entry.cluster_id = Some(live.id);
            entry.grants.broker_count = live.broker_count;
        }
    }

    let key = Key { namespace: cluster.namespace.clone(), name: cluster.name.clone() };
    if let Some(id) = &entry.cluster_id {
        entry.grants.super_users.extend(reserved_by_siblings(context, &key, id));
    }

    let is_same = context.clusters.external(&key).is_some_and(|known| {
        known.values.as_deref() == values.as_ref()
            && known.cluster.grants == entry.grants
            && known.cluster.cluster_id == entry.cluster_id
            && known.cluster.is_deleting == entry.is_deleting
            && known.cluster.client.is_some() == entry.client.is_some()
    });
    if !is_same {
        let entry = ExternalEntry { cluster: Arc::new(entry), values: values.map(Arc::new) };
        context.clusters.update(|known| drop(known.external.insert(key, entry)));
    }
}

/// The logins and reserved users of the other external clusters for the same Kafka.
fn reserved_by_siblings<E: Env>(context: &Context<E>, key: &Key, cluster_id: &str) -> Vec<String> {
    let catalog = context.clusters.watch();
    let known = catalog.borrow();

    // A sibling's own grants also have what it took from this cluster, which would then stay reserved for ever.
    let mut reserved = Vec::new();
    for (sibling, cluster) in known.siblings(key, cluster_id) {
        if let Some(external) = &cluster.grants.external {
            reserved.extend(Grants::from(&external.spec).super_users);
        }
        if let Some(values) = known.external.get(sibling).and_then(|entry| entry.values.as_ref()) {
            reserved.extend(values.certificate_users());
        }
    }
    reserved
}
