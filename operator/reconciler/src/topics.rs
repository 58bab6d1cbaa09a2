//! The worker of `KafkaTopic` resources.
//!
//! One loop owns the [`table`] of all resources: it hears of changes, of clusters, and of time that has passed, and has
//! the topics that are due looked at, a [`batch`] for each cluster. Two of one cluster never run at once.

mod batch;
mod kafka;
mod resource;
mod table;
mod write;

use std::collections::BTreeSet;
use std::sync::Arc;

use env::Env;
use futures::stream::{self, BoxStream, FuturesUnordered, SelectAll, StreamExt};
use kube::runtime::watcher::{self, Event};
use model::Instant;

use crate::clusters::{Cluster, Key, Known};
use crate::context::Context;
use crate::resources::{KafkaTopic, kafka_topics};
use resource::Resource;
use table::{Item, Pace, Table};

/// Keeps all topics as their resources say, for ever. May be dropped at any moment.
pub(crate) async fn run<E: Env>(context: Arc<Context<E>>) {
    let mut worker = Worker::new(&context);
    let mut events = watch(&context);
    let mut clusters = context.clusters.watch();
    clusters.mark_changed();
    let mut batches = FuturesUnordered::new();
    loop {
        while let Some((key, items)) = worker.take_batch() {
            let cluster = worker.known.clusters.get(&key).cloned();
            batches.push(look(&context, key, cluster, worker.known.is_complete, items));
        }
        for (state, count) in worker.table.states() {
            context.metrics.topics(state.name(), *count);
        }
        tokio::select! {
            biased;
            Some(done) = batches.next() => worker.table.finish(&done.cluster, done.outcomes, context.env.now()),
            Ok(()) = clusters.changed() => worker.hear_of_clusters(clusters.borrow_and_update().clone()),
            Some((source, event)) = events.next() => worker.hear(source, event),
            () = context.sleep_until(worker.next_due()) => {}
        }
    }
}

/// What a batch has come to.
struct Done {
    cluster: Key,
    outcomes: Vec<(Arc<Resource>, Pace)>,
}

async fn look<E: Env>(
    context: &Context<E>,
    key: Key,
    cluster: Option<Arc<Cluster<E>>>,
    is_complete: bool,
    items: Vec<Item>,
) -> Done {
    let started = context.env.now();
    let outcomes = batch::run(context, cluster.as_deref(), is_complete, items).await;
    let is_success = outcomes.iter().all(|(_, pace)| *pace != Pace::Failed);
    let took = context.env.now().saturating_since(started);
    context.metrics.reconciled("KafkaTopic", is_success, took);
    tracing::debug!(cluster = key.name, topics = outcomes.len(), ?took, "looked at topics");
    Done { cluster: key, outcomes }
}

type Change = Event<KafkaTopic>;

/// All changes of all resources, each with the number of the watch that it comes from.
fn watch<E: Env>(context: &Context<E>) -> SelectAll<BoxStream<'static, (usize, Change)>> {
    let watches = context.watched(&kafka_topics()).into_iter().enumerate().map(|(source, api)| {
        context.watch(api, watcher::Config::default()).map(move |change| (source, change)).boxed()
    });
    stream::select_all(watches)
}

struct Worker<'a, E: Env> {
    context: &'a Context<E>,
    table: Table,
    known: Known<E>,
    /// How often each watch has begun to list its resources.
    listings: Vec<u32>,
    /// The watches that have not listed theirs once.
    unlisted: BTreeSet<usize>,
}

impl<'a, E: Env> Worker<'a, E> {
    fn new(context: &'a Context<E>) -> Self {
        let listings = vec![0; context.options.namespaces.len().max(1)];
        let unlisted = (0..listings.len()).collect();
        Self { context, table: Table::default(), known: Known::default(), listings, unlisted }
    }

    /// Nothing is done before all resources are known: one that is not yet could own the topic of one that is.
    fn take_batch(&mut self) -> Option<(Key, Vec<Item>)> {
        if self.unlisted.is_empty() { self.table.take_batch(self.context.env.now()) } else { None }
    }

    fn next_due(&self) -> Option<Instant> {
        if self.unlisted.is_empty() { self.table.next_due() } else { None }
    }

    fn hear(&mut self, source: usize, change: Change) {
        let now = self.context.env.now();
        let listing = self.listings[source];
        match change {
            Event::Init => self.listings[source] += 1,
            Event::Apply(object) | Event::InitApply(object) => {
                if let Some(resource) = Resource::of(object) {
                    self.table.put(resource, listing, now);
                }
            }
            Event::Delete(KafkaTopic { metadata, .. }) => {
                if let (Some(namespace), Some(name)) = (metadata.namespace, metadata.name) {
                    self.table.remove(&Key { namespace, name }, now);
                }
            }
            Event::InitDone => {
                self.unlisted.remove(&source);
                let namespace = self.context.options.namespaces.get(source);
                self.table.keep_listed(namespace.map(String::as_str), listing, now);
            }
        }
    }

    /// Topics that wait for their cluster go on when something about it changes.
    fn hear_of_clusters(&mut self, known: Known<E>) {
        let now = self.context.env.now();
        let before = std::mem::replace(&mut self.known, known);
        for cluster in self.table.clusters() {
            let (old, new) = (before.clusters.get(&cluster), self.known.clusters.get(&cluster));
            let is_same = match (old, new) {
                (Some(old), Some(new)) => Arc::ptr_eq(old, new),
                (None, None) => before.is_complete == self.known.is_complete,
                _ => false,
            };
            let has_come_or_gone = old.map(|old| old.is_deleting) != new.map(|new| new.is_deleting);
            if !is_same {
                self.table.call_cluster(&cluster, has_come_or_gone, now);
            }
        }
    }
}
