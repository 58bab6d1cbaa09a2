//! The controller of `KafkaCluster` resources.
//!
//! Any change to a cluster's resource or to one of its objects triggers a reconciliation (see [`reconcile`](mod@reconcile)).
//! Clusters are reconciled concurrently, but each only once at a time. State that must outlive this process is in their
//! statuses.

mod act;
mod brokers;
mod certificates;
mod diagnosis;
mod exposure;
mod features;
mod interrupted;
mod listeners;
mod monitor;
mod observe;
mod probe;

mod preview;
mod queue;
mod reconcile;
mod roll;
mod scale;
mod status;
mod volumes;
mod write;

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use futures::stream::{self, BoxStream, FuturesUnordered, StreamExt};
use kube::api::PartialObjectMeta;
use kube::runtime::watcher::{self, Event};
use parking_lot::Mutex;
use plan::Kind;
use plan::cluster::Concern;
use plan::throttle::Throttle;

use crate::apply::Applied;
use crate::catalog::Key;
use crate::context::Context;
use crate::resources::{kafka_clusters, of_kind};
use brokers::Brokers;
use certificates::Identities;
use monitor::Monitor;
use queue::Queue;
use reconcile::{Next, reconcile};
use roll::Announcements;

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
    monitor: Monitor<E>,
    announcements: Mutex<Announcements>,
    /// For each cluster with reassignments: since when this process knows of them, and their throttle.
    throttles: Mutex<HashMap<Key, (String, Throttle)>>,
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
        monitor: Monitor::new(),
        announcements: Mutex::default(),
        throttles: Mutex::default(),
        upgrading: Mutex::default(),
        states: Mutex::default(),
    };
    let env = &context.env;
    let mut triggers = triggers(&context);
    let (mut clusters, mut replication_factors) = (context.clusters.watch(), BTreeMap::new());
    let mut health_changes = Box::pin(monitor::changes(&worker));
    let mut queue = Queue::default();
    // Watches of KafkaClusters that have not listed all of them yet.
    let mut unlisted = context.options.namespaces.len().max(1);
    let mut running = FuturesUnordered::new();
    loop {
        while running.len() < CONCURRENCY_MAX
            && let Some(key) = queue.take(env.now())
        {
            running.push(reconcile_and_record(&worker, key));
        }
        tokio::select! {
            biased;
            Some((key, next)) = running.next() => queue.finish(&key, next.delay().map(|delay| env.now() + delay)),
            Some(trigger) = triggers.next() => match trigger {
                Trigger::Changed(key) => queue.add(key, env.now() + DEBOUNCE),
                Trigger::Listed { are_clusters } => {
                    unlisted = unlisted.saturating_sub(are_clusters.into());
                    if unlisted == 0 {
                        queue.end_listing();
                    }
                    // Events may have been missed while the watch was down.
                    queue.add_all(env.now() + DEBOUNCE);
                }
            },
            Some(key) = health_changes.next() => queue.add(key, env.now()),
            Ok(()) = clusters.changed() => {
                let wanted = clusters.borrow_and_update().replication_factors.clone();
                let changed = wanted.iter().filter(|(key, factors)| replication_factors.get(*key) != Some(*factors));
                changed.for_each(|(key, _)| queue.add(key.clone(), env.now()));
                replication_factors = wanted;
            }
            () = context.sleep_until(queue.next_due()), if running.len() < CONCURRENCY_MAX => {}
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
            let plan::managed::Verdict { health, message, .. } = interruption.verdict();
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

/// A reason to reconcile.
enum Trigger {
    /// This cluster or one of its objects has changed.
    Changed(Key),
    /// A watch has finished listing, at its start or after it missed events.
    Listed { are_clusters: bool },
}

/// Watches the `KafkaCluster` resources and the objects created for them. Only metadata is read.
fn triggers<E: Env>(context: &Context<E>) -> stream::SelectAll<BoxStream<'static, Trigger>> {
    let watch = |api, config, trigger: fn(Event<PartialObjectMeta>) -> Option<Trigger>| {
        context.watch(api, config).filter_map(move |event| std::future::ready(trigger(event))).boxed()
    };
    let of_clusters = context.watched(&kafka_clusters()).into_iter().map(|api| {
        watch(api, watcher::Config::default(), |event| match event {
            Event::Apply(object) | Event::InitApply(object) | Event::Delete(object) => {
                Some(Trigger::Changed(Key {
                    namespace: object.metadata.namespace?,
                    name: object.metadata.name?,
                }))
            }
            Event::InitDone => Some(Trigger::Listed { are_clusters: true }),
            Event::Init => None,
        })
    });
    let kinds = [
        Kind::ServiceAccount,
        Kind::Service,
        Kind::PodDisruptionBudget,
        Kind::NetworkPolicy,
        Kind::PersistentVolumeClaim,
        Kind::StatefulSet,
        Kind::Pod,
    ];
    let of_objects = kinds.into_iter().flat_map(|kind| context.watched(&of_kind(kind))).map(|api| {
        let config = watcher::Config::default().labels(plan::cluster::CLUSTER);
        watch(api, config, |event| match event {
            Event::Apply(object) | Event::Delete(object) => {
                let name = object.metadata.labels?.remove(plan::cluster::CLUSTER)?;
                Some(Trigger::Changed(Key { namespace: object.metadata.namespace?, name }))
            }
            Event::InitDone => Some(Trigger::Listed { are_clusters: false }),
            Event::Init | Event::InitApply(_) => None,
        })
    });
    stream::select_all(of_clusters.chain(of_objects))
}
