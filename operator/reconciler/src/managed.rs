//! The controller of the resources that belong to a cluster: queue, batching, finalizer, namespace grants and status.
//! A [`Kind`] supplies only what is specific to it.
//!
//! One loop for each kind owns the [`queue`] of its resources. It follows watch events, changes of clusters and the
//! clock, and reconciles the resources that are due in one [`batch`] for each cluster. Two batches of one kind and
//! cluster never run at once.

mod batch;
mod interrupted;
mod kind;
mod queue;
mod report;
mod resource;
mod scope;
mod write;

use std::collections::BTreeSet;
use std::sync::Arc;

use env::Env;
use futures::stream::{self, BoxStream, FuturesUnordered, SelectAll, StreamExt};
use kube::runtime::watcher::{self, Event};
use model::Instant;

use crate::catalog::{CatalogSnapshot, ClusterEntry, Key};
use crate::context::Context;
use crate::resources::RawResource;
pub(crate) use batch::{Batch, act_in_kafka, check_cluster, concurrently};
pub(crate) use kind::{InKafka, Kind, Outcomes};
use queue::WorkQueue;
pub(crate) use queue::{INTERVAL, Item, Requeue};
pub(crate) use report::{Report, publish_event};
pub(crate) use resource::Resource;
pub(crate) use scope::visible;
pub(crate) use write::{add_finalizer, record_namespace, set_status};

/// Reconciles all resources of a kind, forever. May be dropped at any moment.
pub(crate) async fn run<E: Env, K: Kind>(context: Arc<Context<E>>) {
    let mut worker = Worker::<E, K>::new(&context);
    let mut events = watch::<E, K>(&context);
    let mut clusters = context.clusters.watch();
    clusters.mark_changed();
    let mut batches = FuturesUnordered::new();
    loop {
        while let Some((key, items)) = worker.take_batch() {
            let cluster = worker.known.clusters.get(&key).cloned();
            batches.push(reconcile(&context, key, cluster, worker.known.is_complete, items));
        }
        for (state, count) in worker.queue.states() {
            K::count(&context.metrics, state.name(), *count);
        }
        tokio::select! {
            biased;
            Some(done) = batches.next() => worker.queue.finish(&done.cluster, done.outcomes, context.env.now()),
            Ok(()) = clusters.changed() => worker.handle_cluster_change(clusters.borrow_and_update().clone()),
            Some((source, event)) = events.next() => worker.handle_event(source, event),
            () = context.sleep_until(worker.next_due()) => {}
        }
    }
}

/// The result of a batch.
struct FinishedBatch<K: Kind> {
    cluster: Key,
    outcomes: Outcomes<K>,
}

async fn reconcile<E: Env, K: Kind>(
    context: &Context<E>,
    key: Key,
    cluster: Option<Arc<ClusterEntry<E>>>,
    is_complete: bool,
    items: Vec<Item<K>>,
) -> FinishedBatch<K> {
    let started = context.env.now();
    let resources = items.iter().map(|item| Arc::clone(&item.resource)).collect();
    let work = Box::pin(K::act(context, cluster.as_deref(), is_complete, items));
    let outcomes = match context.supervisor.run(&context.env, K::NAME, &key, work).await {
        Ok(outcomes) => outcomes,
        Err(interruption) => interrupted::outcomes(context, resources, &interruption).await,
    };
    let is_success =
        outcomes.iter().all(|(_, requeue)| !matches!(requeue, Requeue::Failed | Requeue::Interrupted));
    let took = context.env.now().saturating_since(started);
    context.metrics.reconciled(K::NAME, is_success, took);
    tracing::debug!(kind = K::NAME, cluster = key.name, count = outcomes.len(), ?took, "reconciled a batch");
    FinishedBatch { cluster: key, outcomes }
}

type WatchEvent = Event<RawResource>;

/// The watch events of all resources, each with the index of its watch.
fn watch<E: Env, K: Kind>(context: &Context<E>) -> SelectAll<BoxStream<'static, (usize, WatchEvent)>> {
    let watches = context.watched(&K::api_resource()).into_iter().enumerate().map(|(source, api)| {
        context.watch(api, watcher::Config::default()).map(move |change| (source, change)).boxed()
    });
    stream::select_all(watches)
}

struct Worker<'a, E: Env, K: Kind> {
    context: &'a Context<E>,
    queue: WorkQueue<K>,
    known: CatalogSnapshot<E>,
    /// How often each watch has started a list.
    listings: Vec<u32>,
    /// The watches that have not completed their first list.
    unlisted: BTreeSet<usize>,
}

impl<'a, E: Env, K: Kind> Worker<'a, E, K> {
    fn new(context: &'a Context<E>) -> Self {
        let listings = vec![0; context.options.namespaces.len().max(1)];
        let unlisted = (0..listings.len()).collect();
        Self { context, queue: WorkQueue::default(), known: CatalogSnapshot::default(), listings, unlisted }
    }

    /// Nothing is reconciled before all resources are listed: an unlisted one could own the name that another claims.
    fn take_batch(&mut self) -> Option<(Key, Vec<Item<K>>)> {
        if self.unlisted.is_empty() { self.queue.take_batch(self.context.env.now()) } else { None }
    }

    fn next_due(&self) -> Option<Instant> {
        if self.unlisted.is_empty() { self.queue.next_due() } else { None }
    }

    fn handle_event(&mut self, source: usize, change: WatchEvent) {
        let now = self.context.env.now();
        let listing = self.listings[source];
        match change {
            Event::Init => self.listings[source] += 1,
            Event::Apply(object) | Event::InitApply(object) => {
                if let Some(resource) = Resource::of(object) {
                    self.queue.put(resource, listing, now);
                }
            }
            Event::Delete(RawResource { metadata, .. }) => {
                if let (Some(namespace), Some(name)) = (metadata.namespace, metadata.name) {
                    self.queue.remove(&Key { namespace, name }, now);
                }
            }
            Event::InitDone => {
                self.unlisted.remove(&source);
                let namespace = self.context.options.namespaces.get(source);
                self.queue.remove_unlisted(namespace.map(String::as_str), listing, now);
            }
        }
    }

    /// Triggers the resources of each cluster that has changed.
    fn handle_cluster_change(&mut self, known: CatalogSnapshot<E>) {
        let now = self.context.env.now();
        let before = std::mem::replace(&mut self.known, known);
        for cluster in self.queue.clusters() {
            let (old, new) = (before.clusters.get(&cluster), self.known.clusters.get(&cluster));
            let is_same = match (old, new) {
                (Some(old), Some(new)) => Arc::ptr_eq(old, new),
                (None, None) => before.is_complete == self.known.is_complete,
                _ => false,
            };
            let affects_all = match (old, new) {
                (Some(old), Some(new)) => {
                    old.is_deleting != new.is_deleting || old.grants != new.grants || K::is_affected(old, new)
                }
                (old, new) => old.is_some() != new.is_some(),
            };
            if !is_same {
                self.queue.trigger_cluster(&cluster, affects_all, now);
            }
        }
    }
}
