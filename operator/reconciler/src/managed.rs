//! The controller of the resources that belong to a cluster: queue, batching, finalizer, namespace grants and status.
//! A [`Kind`] supplies only what is specific to it.
//!
//! One loop for each kind owns the [`queue`] of its resources. It follows watch events, changes of clusters and the
//! clock, and reconciles the resources that are due in one [`batch`] for each cluster. Two batches of one kind and
//! cluster never run at once.

mod batch;
mod census;
mod external;
mod interrupted;
mod kind;
mod list;
mod owners;
mod prunes;
mod queue;
mod report;
mod resource;
mod scope;
mod write;

use std::collections::{BTreeSet, LinkedList};
use std::sync::Arc;

use env::Env;
use futures::stream::{FuturesUnordered, StreamExt};
use kube::runtime::watcher::{self, Event};
use model::Instant;

use crate::catalog::{CatalogSnapshot, ClusterEntry, Key};
use crate::context::Context;
use crate::resources::RawResource;
use crate::watch::{self, FirstLists, Update};
pub(crate) use batch::{Batch, act_in_kafka, check_cluster, concurrently};
pub(crate) use external::is_current;
pub(crate) use kind::{InKafka, Kind, Outcomes};
pub(crate) use list::{list, list_if_allowed};
pub(crate) use owners::{AllResources, record_owners, write_owners};
pub(crate) use prunes::Prunes;
use queue::WorkQueue;
pub(crate) use queue::{INTERVAL, Item, Requeue};
pub(crate) use report::{Report, publish_event};
pub(crate) use resource::Resource;
pub(crate) use scope::{is_deleted_in_bulk, visible};
pub(crate) use write::{add_finalizer, record_in_status, record_namespace, set_status};

/// Reconciles all resources of a kind, forever. May be dropped at any moment.
pub(crate) async fn run<E: Env, K: Kind>(context: Arc<Context<E>>) {
    let mut worker = Worker::<E, K>::new(&context);
    let mut events = watch::all(&context, K::NAME, &K::api_resource(), watcher::Config::default());
    let mut clusters = context.clusters.watch();
    clusters.mark_changed();

    let mut batches = FuturesUnordered::new();
    let mut schedule = owners::Schedule::default();
    let mut recordings = FuturesUnordered::new();
    let mut census = census::Schedule::default();
    let mut countings = FuturesUnordered::new();
    loop {
        if worker.first_lists.are_settled() {
            let unlisted = worker.first_lists.unlisted();
            K::forget_deleted(&context, |key| {
                worker.queue.contains(key) || unlisted.contains(&key.namespace)
            });

            let is_complete = unlisted.is_empty();
            let due = schedule.take(&worker.known, &worker.queue, is_complete, context.env.now());
            recordings.extend(due.into_iter().map(|all| owners::run(&context, all)));

            // A resource in a namespace that cannot be listed may declare anything.
            let due = census.take(&worker.known, &worker.queue, context.env.now());
            countings.extend(due.into_iter().map(|counting| counting.run(&context, is_complete)));
        }

        while let Some((key, items)) = worker.take_batch() {
            let cluster = worker.known.get(&key).cloned();
            let listed = worker.listed(&key);
            batches.push(reconcile(&context, key, cluster, listed, items));
        }

        for (state, count) in worker.queue.states() {
            K::count(&context.metrics, state.name(), *count);
        }

        tokio::select! {
            biased;
            Some(done) = batches.next() => worker.queue.finish(&done.cluster, done.outcomes, context.env.now()),
            Some(done) = recordings.next() => schedule.finish(done),
            Some(cluster) = countings.next() => census.finish(&cluster),
            Ok(()) = clusters.changed() => worker.handle_cluster_change(clusters.borrow_and_update().clone()),
            Some((source, update)) = events.next() => worker.handle_update(source, update),
            () = context.sleep_until(worker.next_due()) => {}
            () = context.sleep_until(schedule.tick) => {}
            () = context.sleep_until(census.tick), if worker.first_lists.are_settled() => {}
        }
    }
}

/// What had been listed when a batch was taken.
pub(crate) struct Listed {
    /// Whether the batch's cluster does not exist if it is not in the catalog.
    knows_cluster: bool,
    /// Whether the clusters of its namespace could not be listed.
    is_cluster_unlisted: bool,
    /// The namespaces whose resources of this kind could not be listed.
    unlisted: BTreeSet<String>,
    /// See [`Kind::user_counts`].
    user_counts: plan::kinds::users::UserCounts,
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
    listed: Listed,
    items: Vec<Item<K>>,
) -> FinishedBatch<K> {
    let started = context.env.now();
    let resources = items.iter().map(|item| Arc::clone(&item.resource)).collect();
    let work = Box::pin(K::act(context, cluster.as_deref(), &listed, items));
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

struct Worker<'a, E: Env, K: Kind> {
    context: &'a Context<E>,
    queue: WorkQueue<K>,
    known: CatalogSnapshot<E>,
    /// How often each watch has started a list.
    listings: Vec<u32>,
    first_lists: FirstLists,
    /// For each watch, the pages of a first list that is incomplete. Each resource is freed as it moves to the queue,
    /// whereas one array would hold a second copy of them all.
    pages: Vec<LinkedList<Resource<K>>>,
}

impl<'a, E: Env, K: Kind> Worker<'a, E, K> {
    fn new(context: &'a Context<E>) -> Self {
        let count = context.options.namespaces.len().max(1);
        Self {
            context,
            queue: WorkQueue::default(),
            known: CatalogSnapshot::default(),
            listings: vec![0; count],
            first_lists: FirstLists::new(&context.options.namespaces),
            pages: (0..count).map(|_| LinkedList::new()).collect(),
        }
    }

    /// Nothing is reconciled while a first list is in progress: an unlisted resource could own the name that another
    /// claims. For a namespace whose list has failed, see [`InKafka::needs_namespace`].
    fn take_batch(&mut self) -> Option<(Key, Vec<Item<K>>)> {
        if !self.first_lists.are_settled() {
            return None;
        }
        let (key, mut items) = self.queue.take_batch(self.context.env.now())?;

        if let Some(id) = self.known.external.get(&key).and_then(|entry| entry.cluster.cluster_id.as_ref()) {
            for (sibling, _) in self.known.siblings(&key, id) {
                for item in &mut items {
                    item.namesakes.extend(self.queue.with_claim(sibling, &item.resource.claim()));
                }
            }
        }
        Some((key, items))
    }

    fn next_due(&self) -> Option<Instant> {
        if self.first_lists.are_settled() { self.queue.next_due() } else { None }
    }

    fn listed(&self, cluster: &Key) -> Listed {
        Listed {
            knows_cluster: self.known.knows(&cluster.namespace),
            is_cluster_unlisted: self.known.is_unlisted(&cluster.namespace),
            unlisted: self.first_lists.unlisted(),
            user_counts: K::user_counts(self.queue.for_cluster(cluster).map(|resource| &resource.object)),
        }
    }

    fn handle_update(&mut self, source: usize, update: Update<RawResource>) {
        let Update::Event(event) = update else { return self.first_lists.fail(source) };
        let now = self.context.env.now();
        let listing = self.listings[source];
        match event {
            Event::Init => {
                self.listings[source] += 1;
                self.pages[source].clear();
            }
            Event::InitApply(object) if !self.first_lists.is_listed(source) => {
                self.pages[source].extend(Resource::from_raw(object));
            }
            Event::Apply(object) | Event::InitApply(object) => {
                if let Some(resource) = Resource::from_raw(object) {
                    self.queue.put(resource, listing, now);
                }
            }
            Event::Delete(RawResource { metadata, .. }) => {
                if let (Some(namespace), Some(name)) = (metadata.namespace, metadata.name) {
                    self.queue.remove(&Key { namespace, name }, now);
                }
            }
            Event::InitDone => {
                self.first_lists.complete(source);
                for resource in std::mem::take(&mut self.pages[source]) {
                    self.queue.put(resource, listing, now);
                }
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
            let old = before.get(&cluster);
            let new = self.known.get(&cluster);
            let namespace = &cluster.namespace;
            let is_same = match (old, new) {
                (Some(old), Some(new)) => Arc::ptr_eq(old, new),
                (None, None) => {
                    before.is_complete == self.known.is_complete
                        && before.knows(namespace) == self.known.knows(namespace)
                }
                _ => false,
            };

            let affects_all = match (old, new) {
                (Some(old), Some(new)) => affects_ready_resources::<E, K>(old, new),
                (old, new) => old.is_some() != new.is_some(),
            };
            if !is_same {
                self.queue.trigger_cluster(&cluster, affects_all, now);
            }
        }
    }
}

/// Whether a change of a cluster requires reconciling even its resources that are ready.
fn affects_ready_resources<E: Env, K: Kind>(old: &ClusterEntry<E>, new: &ClusterEntry<E>) -> bool {
    old.is_deleting != new.is_deleting
        || old.is_stopped() != new.is_stopped()
        || old.grants != new.grants
        // They were skipped while no broker was ready, whatever changed meanwhile.
        || old.client.is_none() && new.client.is_some()
        || K::is_affected(old, new)
}

#[cfg(test)]
mod tests {
    use client::{Client, ClientConfig};

    use super::*;
    use crate::users::Users;

    /// The only broker restarts with another listener: users learn of that before they can be reconciled.
    #[test]
    fn ready_resources_are_reconciled_when_the_brokers_return() {
        let test = |env| async move {
            let config =
                ClientConfig { bootstrap: vec!["127.0.0.1:1".to_owned()], ..ClientConfig::default() };
            let entry = |client| ClusterEntry {
                cluster_id: None,
                is_deleting: false,
                grants: Default::default(),
                users: Default::default(),
                client,
                outage: None,
            };
            let down = entry(None);
            let up = entry(Some(Client::new(env, config).unwrap()));
            assert!(affects_ready_resources::<_, Users>(&down, &up));
            assert!(!affects_ready_resources::<_, Users>(&up, &up));
        };
        env::machine::run(1, test).unwrap();
    }
}
