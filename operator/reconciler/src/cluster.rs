//! The controller of `KafkaCluster` resources.
//!
//! Any change to a cluster's resource or to one of its objects triggers a reconciliation (see [`reconcile`](mod@reconcile)).
//! Clusters are reconciled concurrently, but each only once at a time. State that must outlive this process is in their
//! statuses.

mod act;
mod backup;
mod brokers;
mod certificates;
mod client_zones;
mod connections;
pub(crate) mod diagnosis;
mod exposure;
mod features;
mod index;
mod interrupted;
mod listeners;
mod lost_volumes;
mod monitor;
mod observe;
mod probe;

mod preview;
mod queue;
mod reconcile;
mod roll;
mod scale;
mod secrets;
mod service_accounts;
mod settled;
mod status;
mod volumes;
mod write;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use futures::stream::{self, BoxStream, FuturesUnordered, StreamExt};
use kube::api::PartialObjectMeta;
use kube::runtime::watcher::{self, Event};
use parking_lot::Mutex;
use plan::Kind;
use plan::cluster::balance::Balancer;
use plan::cluster::throttle::Throttle;
use plan::cluster::{Concern, REGISTRY};
use plan::objects::labels::CLUSTER;

use crate::apply::Applied;
use crate::catalog::Key;
use crate::context::Context;
use crate::resources::{for_kind, kafka_clusters};
use crate::watch::{self, FirstLists, Update};
use brokers::Brokers;
use certificates::Identities;
use client_zones::NodeLists;
use index::ObjectIndex;
use monitor::Monitor;
use queue::Queue;
use reconcile::{Next, reconcile};
use roll::Announcements;
use service_accounts::SigningKeys;

/// How long a reconciliation is delayed after a watch event, because events arrive in bursts.
const DEBOUNCE: Duration = Duration::from_millis(20);
/// How long the report of an interrupted reconciliation may take.
const REPORT_LIMIT: Duration = Duration::from_secs(10);
/// The most clusters that are reconciled concurrently.
const CONCURRENCY_MAX: usize = 8;

/// What the reconciliations share.
struct Worker<E: Env> {
    context: Arc<Context<E>>,
    applied: Applied,
    brokers: Brokers<E>,
    identities: Identities,
    index: Arc<ObjectIndex>,
    monitor: Monitor<E>,
    signing_keys: SigningKeys,
    node_lists: NodeLists,
    announcements: Mutex<Announcements>,
    /// For each cluster with reassignments: since when this process knows of them, and their throttle.
    throttles: Mutex<HashMap<Key, (String, Throttle)>>,
    /// The measured traffic and the current rebalance of each cluster.
    balancers: Mutex<HashMap<Key, Balancer>>,
    /// The cluster that is being upgraded. The others wait until it is ready on the new image.
    upgrading: Mutex<Option<Key>>,
    /// The state of each cluster, for metrics.
    states: Mutex<HashMap<Key, State>>,
}

/// A summary of a cluster's status.
struct State {
    /// One of [`STATES`].
    health: &'static str,
    blocked: Vec<Concern>,
}

/// The values of the metrics' `state` label.
const STATES: [&str; 3] = ["ready", "reconciling", "stalled"];

impl<E: Env> Worker<E> {
    /// Records a cluster's state in the metrics; `None` for a deleted cluster.
    fn record_state(&self, key: &Key, state: Option<State>) {
        let mut states = self.states.lock();
        match state {
            Some(state) => drop(states.insert(key.clone(), state)),
            None => drop(states.remove(key)),
        }
        for state in STATES {
            let count = states.values().filter(|known| known.health == state).count();
            self.context.metrics.clusters(state, i64::try_from(count).unwrap_or(i64::MAX));
        }
        for concern in Concern::ALL {
            let count = states.values().filter(|known| known.blocked.contains(&concern)).count();
            self.context.metrics.blocked(concern.condition(), i64::try_from(count).unwrap_or(i64::MAX));
        }
    }
}

/// Reconciles all clusters, forever. The future may be dropped at any time.
pub(crate) async fn run<E: Env>(context: Arc<Context<E>>) {
    let worker = Worker {
        context: Arc::clone(&context),
        applied: Applied::default(),
        brokers: Brokers::new(),
        identities: Identities::default(),
        index: Arc::new(ObjectIndex::new(&context.options.namespaces)),
        monitor: Monitor::new(),
        signing_keys: SigningKeys::default(),
        node_lists: NodeLists::default(),
        announcements: Mutex::default(),
        throttles: Mutex::default(),
        balancers: Mutex::default(),
        upgrading: Mutex::default(),
        states: Mutex::default(),
    };

    let env = &context.env;
    let mut triggers = triggers(&context, &worker.index);
    let mut clusters = context.clusters.watch();
    let mut replication_factors = BTreeMap::new();
    let mut unmanaged = BTreeMap::new();
    let mut health_changes = Box::pin(monitor::changes(&worker));
    let mut queue = Queue::default();
    let mut lists = FirstLists::new(&context.options.namespaces);

    // The clusters from a namespace's first list that have not been reconciled yet.
    let mut unreconciled = BTreeSet::new();
    let mut running = FuturesUnordered::new();
    loop {
        while running.len() < CONCURRENCY_MAX
            && let Some(key) = queue.take(env.now())
        {
            running.push(reconcile_and_record(&worker, key));
        }

        tokio::select! {
            biased;
            Some((key, next)) = running.next() => {
                unreconciled.remove(&key);
                queue.finish(&key, next.delay().map(|delay| env.now() + delay));
            }
            Some(trigger) = triggers.next() => match trigger {
                Trigger::Changed(key) => queue.add(key, env.now() + DEBOUNCE),
                Trigger::Found(source, key) => {
                    if !lists.is_listed(source) {
                        unreconciled.insert(key.clone());
                    }
                    queue.add(key, env.now() + DEBOUNCE);
                }
                Trigger::Listed { clusters_of } => {
                    clusters_of.into_iter().for_each(|source| lists.complete(source));
                    // Events may have been missed while the watch was down.
                    queue.add_all(env.now() + DEBOUNCE);
                }
                Trigger::Failed(source) => lists.fail(source),
            },
            Some(key) = health_changes.next() => queue.add(key, env.now()),
            Ok(()) = clusters.changed() => {
                let desired = clusters.borrow_and_update().replication_factors.clone();
                let changed = desired.iter().filter(|(key, factors)| replication_factors.get(*key) != Some(*factors));
                changed.for_each(|(key, _)| queue.add(key.clone(), env.now()));
                replication_factors = desired;

                let counted = clusters.borrow().unmanaged.clone();
                let changed = counted.iter().filter(|(key, counts)| unmanaged.get(*key) != Some(*counts));
                changed.for_each(|(key, _)| queue.add(key.clone(), env.now()));
                unmanaged = counted;
            }
            () = context.sleep_until(queue.next_due()), if running.len() < CONCURRENCY_MAX => {}
        }
        if lists.are_settled() {
            queue.end_listing();
        }

        let mut unlisted = lists.unlisted();
        unlisted.extend(unreconciled.iter().map(|key| key.namespace.clone()));
        if clusters.borrow().unlisted != unlisted {
            context.clusters.update(|known| known.unlisted = unlisted);
        }
        if queue.ends_first_round() {
            context.clusters.update(|known| known.is_complete = true);
        }
    }
}

/// Reconciles a cluster, and records the result in the metrics and the log.
async fn reconcile_and_record<E: Env>(worker: &Worker<E>, key: Key) -> (Key, Next) {
    let env = &worker.context.env;
    let started = env.now();
    let work = Box::pin(reconcile(worker, &key));
    let outcome = worker.context.supervisor.run(env, "KafkaCluster", &key, work).await;
    let took = env.now().saturating_since(started);
    worker.context.metrics.reconciled("KafkaCluster", matches!(outcome, Ok(Ok(_))), took);

    let next = match outcome {
        Ok(Ok(next)) => next,
        Ok(Err(error)) => {
            tracing::warn!(cluster = key.name, namespace = key.namespace, %error, "failed to reconcile a cluster; retrying");
            Next::Soon
        }
        Err(interruption) => {
            let plan::objects::verdict::Verdict { health, message, .. } = interruption.verdict();
            tracing::error!(
                cluster = key.name,
                namespace = key.namespace,
                "failed to reconcile a cluster: {message}"
            );

            let [_, reconciling, stalled] = STATES;
            let health = if health == plan::Health::Stalled { stalled } else { reconciling };
            let blocked = worker.states.lock().remove(&key).map(|state| state.blocked).unwrap_or_default();
            worker.record_state(&key, Some(State { health, blocked }));

            // If this fails too, the log has the cause.
            let report = interrupted::report(&worker.context, &key, &interruption);
            drop(env::timeout(env, REPORT_LIMIT, report).await);
            Next::Soon
        }
    };
    tracing::debug!(cluster = key.name, namespace = key.namespace, ?took, ?next, "reconciled a cluster");
    (key, next)
}

/// The updates of a kind, each with the index of its watch.
type Updates = BoxStream<'static, (usize, Update<PartialObjectMeta>)>;

/// A reason to reconcile.
enum Trigger {
    /// This cluster or one of its objects has changed.
    Changed(Key),
    /// The watch of clusters with this index has listed this one.
    Found(usize, Key),
    /// A watch has finished listing, at its start or after it missed events. A watch of clusters gives its index.
    Listed { clusters_of: Option<usize> },
    /// The watch of clusters with this index has failed.
    Failed(usize),
}

/// Watches the `KafkaCluster` resources and the objects created for them. Only metadata is read.
fn triggers<E: Env>(
    context: &Context<E>,
    index: &Arc<ObjectIndex>,
) -> stream::SelectAll<BoxStream<'static, Trigger>> {
    let watch = |updates: Updates, trigger: fn(usize, Update<PartialObjectMeta>) -> Option<Trigger>| {
        updates.filter_map(move |(source, update)| std::future::ready(trigger(source, update))).boxed()
    };
    let clusters = watch::all(context, "KafkaCluster", &kafka_clusters(), watcher::Config::default());
    let of_clusters = watch(clusters.boxed(), |source, update| {
        let key = |object: PartialObjectMeta| {
            Some(Key { namespace: object.metadata.namespace?, name: object.metadata.name? })
        };
        match update {
            Update::Event(Event::Apply(object) | Event::Delete(object)) => {
                Some(Trigger::Changed(key(object)?))
            }
            Update::Event(Event::InitApply(object)) => Some(Trigger::Found(source, key(object)?)),
            Update::Event(Event::InitDone) => Some(Trigger::Listed { clusters_of: Some(source) }),
            Update::Event(Event::Init) => None,
            Update::Failed => Some(Trigger::Failed(source)),
        }
    });

    let kinds = [
        Kind::ServiceAccount,
        Kind::Service,
        Kind::NetworkPolicy,
        Kind::PersistentVolumeClaim,
        Kind::StatefulSet,
        Kind::Pod,
    ];

    let labelled = kinds.map(|kind| (kind, CLUSTER)).into_iter().chain([(Kind::Pod, REGISTRY)]);
    let of_objects = labelled.map(|(kind, label)| {
        let updates = watch_objects(context, index, kind, watcher::Config::default().labels(label));
        watch(updates, |_, update| match update {
            Update::Event(Event::Apply(object) | Event::Delete(object)) => {
                let mut labels = object.metadata.labels?;
                let name = labels.remove(CLUSTER).or_else(|| labels.remove(REGISTRY))?;
                Some(Trigger::Changed(Key { namespace: object.metadata.namespace?, name }))
            }
            Update::Event(Event::InitDone) => Some(Trigger::Listed { clusters_of: None }),
            Update::Event(Event::Init | Event::InitApply(_)) | Update::Failed => None,
        })
    });
    stream::select_all([of_clusters, budget_triggers(context, index)].into_iter().chain(of_objects))
}

/// A PDB of another owner may select the pods of any cluster in its namespace. Changes of its status trigger nothing.
fn budget_triggers<E: Env>(context: &Context<E>, index: &Arc<ObjectIndex>) -> BoxStream<'static, Trigger> {
    let catalog = context.clusters.watch();
    let mut generations = HashMap::new();
    let mut triggers = move |update: Update<PartialObjectMeta>| {
        let (is_changed, metadata) = match update {
            Update::Event(Event::Apply(PartialObjectMeta { metadata, .. })) => (
                generations.insert(metadata.uid.clone(), metadata.generation) != Some(metadata.generation),
                metadata,
            ),
            Update::Event(Event::Delete(PartialObjectMeta { metadata, .. })) => {
                generations.remove(&metadata.uid);
                (true, metadata)
            }
            Update::Event(Event::InitDone) => {
                generations.clear();
                return vec![Trigger::Listed { clusters_of: None }];
            }
            Update::Event(Event::Init | Event::InitApply(_)) | Update::Failed => return Vec::new(),
        };

        let namespace = metadata.namespace.unwrap_or_default();
        if let Some(name) = metadata.labels.and_then(|mut labels| labels.remove(CLUSTER)) {
            return vec![Trigger::Changed(Key { namespace, name })];
        }

        let known = catalog.borrow();
        known
            .clusters
            .keys()
            .filter(|key| is_changed && key.namespace == namespace)
            .cloned()
            .map(Trigger::Changed)
            .collect()
    };
    let updates = watch_objects(context, index, Kind::PodDisruptionBudget, watcher::Config::default());
    updates.flat_map(move |(_, update)| stream::iter(triggers(update))).boxed()
}

/// Watches a kind. Each update is in the index before it can trigger a reconciliation.
fn watch_objects<E: Env>(
    context: &Context<E>,
    index: &Arc<ObjectIndex>,
    kind: Kind,
    config: watcher::Config,
) -> Updates {
    let index = Arc::clone(index);
    let updates = watch::all(context, "KafkaCluster", &for_kind(kind), config);
    updates.inspect(move |(source, update)| index.record(kind, *source, update)).boxed()
}
