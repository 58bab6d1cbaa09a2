//! Probes every cluster periodically, because an outage or a filling volume causes no watch event.
//!
//! A result that differs from the last triggers a reconciliation. The monitor makes no request to the API server, except
//! to withdraw `Available` at the start of an outage: the reconciliation may then be waiting for the brokers that hang.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use api::KafkaClusterStatus;
use env::Env;
use futures::stream::{self, FuturesUnordered, Stream, StreamExt};
use model::Instant;
use parking_lot::Mutex;
use plan::cluster::{Assessment, Facts, Probe, Topology};
use plan::objects::outage::Outage;
use tokio::sync::Semaphore;

use super::probe::{AfterProbe, Connections, probe};
use super::{Worker, observe, status};
use crate::catalog::{ClusterEntry, Key};

/// The pause between two probes of an available cluster.
const INTERVAL: Duration = Duration::from_secs(5);
/// How often due probes are started, and so the pause between two probes of a cluster that is not available.
const TICK: Duration = Duration::from_secs(1);
/// How long the withdrawal of `Available` may take. The next probe tries again.
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);
/// The most periodic probes that start together. Each needs the memory of its connections.
const CONCURRENCY_MAX: usize = 16;
/// A probe that takes longer no longer counts, so that clusters which hang hold up no others for long.
const SLOW_PROBE: Duration = Duration::from_millis(200);
/// With more clusters, the handshakes of the probes would be much of the operator's CPU time. Each cluster then gets a new
/// connection only after [`RECONNECT_INTERVAL`].
const RECONNECTING_CLUSTERS_MAX: usize = 32;
const RECONNECT_INTERVAL: Duration = Duration::from_secs(60);

/// The clusters that have been reconciled, with the results of their probes.
pub(super) struct Monitor<E: Env> {
    clusters: Mutex<BTreeMap<Key, Monitored<E>>>,
    /// A permit for each periodic probe that may start.
    turns: Semaphore,
}

struct Monitored<E: Env> {
    /// The environment whose connections authenticate with the nodes' certificate.
    env: E,
    topology: Topology,
    connections: Connections<E>,
    /// When a probe is next to close its connection, if there are many clusters.
    reconnect_at: Instant,
    /// The newest probe, and when it started.
    probe: Option<(Instant, Probe)>,
    /// When the first of the consecutive probes that found an outage started.
    failing_since: Option<Instant>,
    /// The assessment that the last reconciliation got or was triggered for.
    known: Option<Assessment>,
    /// Whether the stored status was last seen with `Available=True`.
    claims_availability: bool,
    /// When the next periodic probe is due; `None` while one runs.
    due: Option<Instant>,
}

impl<E: Env> Monitored<E> {
    fn assess(&mut self) -> Option<Assessment> {
        let (started, probe) = self.probe.as_ref()?;
        let since = self.failing_since.unwrap_or(*started);
        let assessment = self.topology.assess(probe, started.saturating_since(since));
        self.failing_since = assessment.is_failing().then_some(since);
        Some(assessment)
    }
}

impl<E: Env> Monitor<E> {
    pub(super) fn new() -> Self {
        Self { clusters: Mutex::default(), turns: Semaphore::new(CONCURRENCY_MAX) }
    }

    /// Monitors a cluster as `facts` describe it from now on, and returns its health; `None` before its first probe.
    pub(super) async fn observe(&self, env: &E, key: &Key, facts: &Facts) -> Option<Assessment> {
        let topology = Topology::from_facts(facts);
        // Nodes that start or stop may not respond, and a rolling restart should not wait for their timeouts.
        let probes_now = plan::cluster::are_all_ready(facts) || !topology.has_running_broker();
        {
            let mut clusters = self.clusters.lock();
            let cluster = clusters.entry(key.clone()).or_insert_with(|| Monitored {
                env: env.clone(),
                topology: topology.clone(),
                connections: Connections::new(),
                reconnect_at: env.now(),
                probe: None,
                failing_since: None,
                known: None,
                claims_availability: false,
                due: Some(env.now()),
            });
            cluster.env = env.clone();
            cluster.topology = topology;
            cluster.claims_availability = status::is(&facts.status, plan::cluster::AVAILABLE);
        }

        if probes_now {
            self.probe(key).await;
        }

        let mut clusters = self.clusters.lock();
        let cluster = clusters.get_mut(key)?;
        cluster.known = cluster.assess();
        cluster.known.clone()
    }

    /// The cluster's confirmed outage, if it has one.
    pub(super) fn outage(&self, key: &Key) -> Option<Outage> {
        self.clusters.lock().get(key)?.known.as_ref()?.outage().cloned()
    }

    /// Stops monitoring a cluster.
    pub(super) fn forget(&self, key: &Key) {
        self.clusters.lock().remove(key);
    }

    /// Probes a cluster, and keeps the result unless a probe that started later has finished first.
    async fn probe(&self, key: &Key) -> Option<()> {
        let (env, targets, connections, after) = {
            let mut clusters = self.clusters.lock();
            let cluster_count = clusters.len();
            let cluster = clusters.get_mut(key)?;
            let has_broker = cluster.topology.has_running_broker();
            let targets = if has_broker { cluster.topology.targets() } else { Vec::new() };

            let after = after_probe(cluster_count, cluster.env.now(), &mut cluster.reconnect_at);
            (cluster.env.clone(), targets, cluster.connections.clone(), after)
        };

        let started = env.now();
        let (probe, connections) = probe(&env, &targets, &connections, after).await;
        let mut clusters = self.clusters.lock();
        let cluster = clusters.get_mut(key)?;
        if cluster.probe.as_ref().is_none_or(|(newest, _)| *newest <= started) {
            cluster.probe = Some((started, probe));
            cluster.connections = connections;
        }
        Some(())
    }

    /// The clusters whose periodic probes are due. They count as running from now on.
    fn take_due(&self, now: Instant) -> Vec<Key> {
        let mut clusters = self.clusters.lock();
        let due = clusters
            .iter_mut()
            .filter_map(|(key, cluster)| cluster.due.take_if(|due| *due <= now).map(|_| key.clone()));
        due.collect()
    }
}

/// Decides what becomes of the connection of a probe that starts `now`, and schedules the next new one.
fn after_probe(cluster_count: usize, now: Instant, reconnect_at: &mut Instant) -> AfterProbe {
    if cluster_count > RECONNECTING_CLUSTERS_MAX && now < *reconnect_at {
        return AfterProbe::Keep;
    }
    *reconnect_at = now + RECONNECT_INTERVAL;
    AfterProbe::Close
}

/// Runs the periodic probes, and yields each cluster whose health has changed. It never ends.
pub(super) fn changes<E: Env>(worker: &Worker<E>) -> impl Stream<Item = Key> {
    let env = &worker.context.env;
    stream::unfold((FuturesUnordered::new(), env.now()), move |(mut running, mut tick)| async move {
        loop {
            tokio::select! {
                biased;
                () = env.sleep_until(tick) => {
                    running.extend(worker.monitor.take_due(env.now()).into_iter().map(|key| check_in_turn(worker, key)));
                    tick = env.now() + TICK;
                }
                Some(changed) = running.next() => {
                    if let Some(key) = changed {
                        return Some((key, (running, tick)));
                    }
                }
            }
        }
    })
}

/// Runs [`check`] within [`CONCURRENCY_MAX`].
async fn check_in_turn<E: Env>(worker: &Worker<E>, key: Key) -> Option<Key> {
    worker.brokers.close_idle_connections(&key);
    let turn = worker.monitor.turns.acquire().await;

    // Boxed, so that a probe takes no memory while it waits for its turn.
    let mut checking = Box::pin(check(worker, key));
    if let Some(changed) = env::timeout(&worker.context.env, SLOW_PROBE, &mut checking).await {
        return changed;
    }

    drop(turn);
    checking.await
}

/// One periodic probe. Returns the cluster if it needs a reconciliation.
async fn check<E: Env>(worker: &Worker<E>, key: Key) -> Option<Key> {
    let env = &worker.context.env;
    worker.monitor.probe(&key).await;
    let (assessment, has_changed, claims_availability) = {
        let mut clusters = worker.monitor.clusters.lock();
        let cluster = clusters.get_mut(&key)?;
        let assessment = cluster.assess();
        let is_failing = assessment.as_ref().is_none_or(Assessment::is_failing);
        cluster.due = Some(if is_failing { env.now() } else { env.now() + INTERVAL });
        let has_changed = std::mem::replace(&mut cluster.known, assessment.clone()) != assessment;
        (assessment?, has_changed, cluster.claims_availability)
    };
    publish(worker, &key, assessment.outage());

    if claims_availability && assessment.outage().is_some() {
        let withdrawn = env::timeout(env, WRITE_TIMEOUT, withdraw(worker, &key, &assessment)).await;
        if let Some(Err(error)) = withdrawn {
            tracing::warn!(cluster = key.name, namespace = key.namespace, %error, "failed to report an outage in the status; retrying");
        }
    }
    has_changed.then_some(key)
}

/// Tells the controller of topics about the start, change or end of an outage.
fn publish<E: Env>(worker: &Worker<E>, key: &Key, outage: Option<&Outage>) {
    let clusters = &worker.context.clusters;
    let own = clusters.get(key).filter(|entry| entry.grants.external.is_none());
    if let Some(entry) = own.filter(|entry| entry.outage.as_ref() != outage) {
        let entry = ClusterEntry { outage: outage.cloned(), ..ClusterEntry::clone(&entry) };
        clusters.update(|known| drop(known.clusters.insert(key.clone(), Arc::new(entry))));
    }
}

/// Corrects a stored status that claims availability.
async fn withdraw<E: Env>(worker: &Worker<E>, key: &Key, assessment: &Assessment) -> kube::Result<()> {
    let Some(resource) = observe::resource(&worker.context, key).await? else { return Ok(()) };
    let before = &resource.status;
    let now = worker.context.now();
    let Some(conditions) = assessment.corrected(&before.conditions, before.observed_generation, &now) else {
        if let Some(cluster) = worker.monitor.clusters.lock().get_mut(key) {
            cluster.claims_availability = false;
        }
        return Ok(());
    };
    status::write_status(worker, key, &resource, &KafkaClusterStatus { conditions, ..before.clone() }).await
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The seconds at which the probes of two minutes close their connections.
    fn closing_probes(cluster_count: usize) -> Vec<u64> {
        let at = |seconds| Instant::from_origin(Duration::from_secs(seconds));
        let mut reconnect_at = at(0);
        let probes = (0..=120).step_by(5);
        probes
            .filter(|seconds| {
                after_probe(cluster_count, at(*seconds), &mut reconnect_at) == AfterProbe::Close
            })
            .collect()
    }

    #[test]
    fn only_a_large_fleet_keeps_its_connections_and_renews_them_each_minute() {
        assert_eq!(closing_probes(32).len(), 25);
        assert_eq!(closing_probes(33), [0, 60, 120]);
    }
}
