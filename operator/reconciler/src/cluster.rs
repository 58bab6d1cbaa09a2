//! The worker of `KafkaCluster` resources.
//!
//! Any change to a cluster's resource or to one of its objects triggers a reconciliation (see [`reconcile`](mod@reconcile)).
//! Clusters are reconciled concurrently, but each only once at a time. State that must outlive this process is in their
//! statuses.

mod act;
mod brokers;
mod certificates;
mod features;
mod listeners;
mod observe;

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
use queue::Queue;
use reconcile::{Next, reconcile};
use roll::Told;

/// How long changes are gathered before a cluster is looked at: they come in swarms.
const GATHER: Duration = Duration::from_millis(20);
/// Clusters looked at side by side.
const CONCURRENCY_MAX: usize = 8;

/// What the reconciliations share.
struct Worker<E: Env> {
    context: Arc<Context<E>>,
    applied: Applied,
    brokers: Brokers<E>,
    identities: Identities,
    told: Mutex<Told>,
    /// Of the clusters whose partitions move, each with the time since when this process knows of that.
    throttles: Mutex<HashMap<Key, (String, Throttle)>>,
    /// The cluster whose pods get another image now; the others wait until it serves with it.
    upgraded: Mutex<Option<Key>>,
    /// What the statuses say, for metrics.
    states: Mutex<HashMap<Key, State>>,
}

/// What a status says.
struct State {
    /// One of [`STATES`].
    health: &'static str,
    blocked: Vec<Concern>,
}

/// What a status can say.
const STATES: [&str; 3] = ["ready", "reconciling", "stalled"];

impl<E: Env> Worker<E> {
    /// Notes what a cluster's status says; nothing when it is gone.
    fn note_state(&self, key: &Key, state: Option<State>) {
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

/// Keeps all clusters as their resources say, for ever. May be dropped at any moment.
pub(crate) async fn run<E: Env>(context: Arc<Context<E>>) {
    let worker = Worker {
        context: Arc::clone(&context),
        applied: Applied::default(),
        brokers: Brokers::new(),
        identities: Identities::default(),
        told: Mutex::default(),
        throttles: Mutex::default(),
        upgraded: Mutex::default(),
        states: Mutex::default(),
    };
    let env = &context.env;
    let mut signs = signs(&context);
    let (mut clusters, mut replication_factors) = (context.clusters.watch(), BTreeMap::new());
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
            Some((key, next)) = running.next() => queue.finish(&key, next.pause().map(|pause| env.now() + pause)),
            Some(sign) = signs.next() => match sign {
                Sign::Look(key) => queue.add(key, env.now() + GATHER),
                Sign::Listed { are_clusters } => {
                    unlisted = unlisted.saturating_sub(are_clusters.into());
                    if unlisted == 0 {
                        queue.end_listing();
                    }
                    // Anything may have changed or gone while nobody watched.
                    queue.add_all(env.now() + GATHER);
                }
            },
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
    let outcome = reconcile(worker, &key).await;
    let took = env.now().saturating_since(started);
    worker.context.metrics.reconciled("KafkaCluster", outcome.is_ok(), took);
    let next = match outcome {
        Ok(next) => next,
        Err(error) => {
            tracing::warn!(cluster = key.name, namespace = key.namespace, %error, "failed to reconcile a cluster; retrying");
            Next::Soon
        }
    };
    tracing::debug!(cluster = key.name, namespace = key.namespace, ?took, ?next, "reconciled a cluster");
    (key, next)
}

/// That something may have to be done.
enum Sign {
    /// About this cluster.
    Look(Key),
    /// A watch has listed all that there is: at its start, or since it has missed changes.
    Listed { are_clusters: bool },
}

/// Signs from the resources themselves and from everything that is made of them. Of both only metadata is read.
fn signs<E: Env>(context: &Context<E>) -> stream::SelectAll<BoxStream<'static, Sign>> {
    let watch = |api, config, sign: fn(Event<PartialObjectMeta>) -> Option<Sign>| {
        context.watch(api, config).filter_map(move |event| std::future::ready(sign(event))).boxed()
    };
    let of_clusters = context.watched(&kafka_clusters()).into_iter().map(|api| {
        watch(api, watcher::Config::default(), |event| match event {
            Event::Apply(object) | Event::InitApply(object) | Event::Delete(object) => {
                Some(Sign::Look(Key { namespace: object.metadata.namespace?, name: object.metadata.name? }))
            }
            Event::InitDone => Some(Sign::Listed { are_clusters: true }),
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
                Some(Sign::Look(Key { namespace: object.metadata.namespace?, name }))
            }
            Event::InitDone => Some(Sign::Listed { are_clusters: false }),
            Event::Init | Event::InitApply(_) => None,
        })
    });
    stream::select_all(of_clusters.chain(of_objects))
}
