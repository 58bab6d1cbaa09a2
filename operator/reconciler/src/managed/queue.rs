//! The work queue of a kind: its resources by cluster, and when each is reconciled next. It makes no requests.
//!
//! A cluster's resources are reconciled in batches, one batch at a time. Changes that arrive meanwhile wait for the next
//! batch, so batches grow with the load.
//!
//! `kube::runtime::Controller` cannot replace it: that reconciles one object per call, whereas thousands of topics must
//! share Kafka requests and rivals must not run concurrently. It also schedules on tokio's clock, not on the `Env` clock
//! that the simulator controls.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use model::Instant;

use super::Kind;
use super::resource::Resource;
use crate::catalog::Key;

/// How long a change waits for others to join its batch.
const LINGER: Duration = Duration::from_millis(20);
/// The maximum number of resources in a batch.
pub(super) const BATCH_MAX: usize = 100;
/// The most batches that start together, which bounds the memory of a restart with many clusters.
const CONCURRENCY_MAX: usize = 16;
/// A batch that takes longer no longer counts, so that clusters which hang hold up no others for long.
const SLOW_BATCH: Duration = Duration::from_secs(2);
/// The interval at which an unchanged resource is reconciled.
pub(crate) const INTERVAL: Duration = Duration::from_secs(60);
/// How much earlier a periodic reconciliation may run, to make batches larger.
const BATCHING_SLACK: Duration = Duration::from_secs(10);
/// The backoff before the first retry; it doubles with each.
const RETRY_MIN: Duration = Duration::from_secs(1);
/// The maximum backoff after a transient failure.
const RETRY_MAX: Duration = Duration::from_secs(30);
/// The maximum backoff after Kafka has rejected a request, which only a user's change can fix.
const REFUSED_RETRY_MAX: Duration = Duration::from_secs(600);

/// The outcome of a reconciliation, which determines when the resource is requeued.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Requeue {
    /// Nothing is to be done until something changes.
    Settled,
    /// A change that takes time is in progress.
    InProgress,
    /// Nothing is to be done for this long, unless something changes.
    After(Duration),
    /// A user must act, possibly on an object that is not watched.
    Blocked,
    /// Kafka rejected the request.
    Refused,
    /// A transient failure.
    Failed,
    /// Its batch timed out or panicked, so it is reconciled alone until a reconciliation finishes.
    Interrupted,
}

/// All resources of a kind, and their schedule.
#[derive(Debug)]
pub(super) struct WorkQueue<K: Kind> {
    resources: BTreeMap<Arc<Key>, Entry<K>>,
    clusters: BTreeMap<Key, ClusterQueue>,
    states: BTreeMap<State, i64>,
    /// The clusters whose batches count towards [`CONCURRENCY_MAX`], and until when, earliest first.
    counted: Vec<(Key, Instant)>,
}

/// The state that a resource's status reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum State {
    /// It has no status yet.
    New,
    Ready,
    Reconciling,
    Stalled,
    /// Not ready on request: a link that is paused, promoted or failed over.
    Inactive,
}

impl State {
    /// The value of the metric label.
    pub(super) fn name(self) -> &'static str {
        match self {
            State::New => "new",
            State::Ready => "ready",
            State::Reconciling => "reconciling",
            State::Stalled => "stalled",
            State::Inactive => "inactive",
        }
    }
}

#[derive(Debug)]
struct Entry<K: Kind> {
    resource: Arc<Resource<K>>,
    /// The number of the last list that included it.
    listing: u32,
    /// When it is reconciled next; `None` while it is part of a batch.
    due: Option<Instant>,
    /// Whether it was triggered while it was part of a batch.
    is_triggered: bool,
    requeue: Requeue,
    /// The number of consecutive reconciliations that did not settle it.
    failures: u32,
}

/// The resources that name one cluster, which need not exist.
#[derive(Debug, Default)]
struct ClusterQueue {
    /// By [`Kind::claim`].
    names: BTreeMap<String, Vec<Arc<Key>>>,
    queue: BTreeSet<(Instant, Arc<Key>)>,
    is_busy: bool,
}

/// A resource to reconcile.
#[derive(Clone, Debug)]
pub(crate) struct Item<K: Kind> {
    pub(crate) resource: Arc<Resource<K>>,
    /// The other resources with the same claim.
    pub(crate) rivals: Vec<Arc<Resource<K>>>,
    /// The resources with the same claim that name another external cluster for the same Kafka.
    pub(super) namesakes: Vec<Arc<Resource<K>>>,
}

impl<K: Kind> Default for WorkQueue<K> {
    fn default() -> Self {
        Self {
            resources: BTreeMap::new(),
            clusters: BTreeMap::new(),
            states: BTreeMap::new(),
            counted: Vec::new(),
        }
    }
}

impl<K: Kind> WorkQueue<K> {
    /// Stores a resource from the API server, unless a newer version is known.
    pub(super) fn put(&mut self, resource: Resource<K>, listing: u32, now: Instant) {
        let Some(entry) = self.resources.get_mut(&resource.key) else {
            return self.add(resource, listing, now);
        };

        entry.listing = listing;
        if entry.resource.uid != resource.uid {
            let key = resource.key.clone();
            self.remove(&key, now);
            return self.add(resource, listing, now);
        }

        if entry.resource.version >= resource.version {
            return;
        }

        let is_changed = !entry.resource.has_same_desired_state(&resource);
        // Changes during a batch are compared when it finishes, because most are the batch's own writes.
        let is_queued = entry.due.is_some();
        let key = resource.key.clone();
        self.replace(resource, now);
        if is_changed && is_queued {
            self.trigger(&key, now);
        }
    }

    fn add(&mut self, resource: Resource<K>, listing: u32, now: Instant) {
        let key = Arc::new(resource.key.clone());
        *self.states.entry(state(&resource)).or_default() += 1;
        let group = self.clusters.entry(resource.cluster()).or_default();
        group.names.entry(resource.claim()).or_default().push(Arc::clone(&key));

        let due = now + LINGER;
        group.queue.insert((due, Arc::clone(&key)));
        let entry = Entry {
            resource: Arc::new(resource),
            listing,
            due: Some(due),
            is_triggered: false,
            requeue: Requeue::Failed,
            failures: 0,
        };
        self.resources.insert(Arc::clone(&key), entry);
        self.trigger_rivals(&key, now);
    }

    /// Stores a newer version of a known resource, whose cluster or claim may have changed.
    fn replace(&mut self, resource: Resource<K>, now: Instant) {
        let Some((key, entry)) = self.resources.get_key_value(&resource.key) else { return };
        let key = Arc::clone(key);
        let old = Arc::clone(&entry.resource);
        let due = entry.due;
        *self.states.entry(state(&old)).or_default() -= 1;
        *self.states.entry(state(&resource)).or_default() += 1;

        let has_moved = old.cluster() != resource.cluster() || old.claim() != resource.claim();
        let is_changed = !old.has_same_desired_state(&resource);
        if has_moved {
            self.trigger_rivals(&key, now);
            self.leave_group(&key, &old, due);
            let group = self.clusters.entry(resource.cluster()).or_default();
            group.names.entry(resource.claim()).or_default().push(Arc::clone(&key));
            group.queue.extend(due.map(|due| (due, Arc::clone(&key))));
        }

        if let Some(entry) = self.resources.get_mut(&key) {
            entry.resource = Arc::new(resource);
        }
        if is_changed {
            self.trigger_rivals(&key, now);
        }
    }

    /// Removes a deleted resource.
    pub(super) fn remove(&mut self, key: &Key, now: Instant) {
        let Some((key, _)) = self.resources.get_key_value(key) else { return };
        let key = Arc::clone(key);
        self.trigger_rivals(&key, now);
        if let Some(entry) = self.resources.remove(&key) {
            *self.states.entry(state(&entry.resource)).or_default() -= 1;
            self.leave_group(&key, &entry.resource, entry.due);
        }
    }

    fn leave_group(&mut self, key: &Arc<Key>, resource: &Resource<K>, due: Option<Instant>) {
        let cluster = resource.cluster();
        let Some(group) = self.clusters.get_mut(&cluster) else { return };
        if let Some(due) = due {
            group.queue.remove(&(due, Arc::clone(key)));
        }

        let name = resource.claim();
        if let Some(keys) = group.names.get_mut(&name) {
            keys.retain(|other| other != key);
            if keys.is_empty() {
                group.names.remove(&name);
            }
        }

        if group.names.is_empty() && !group.is_busy {
            self.clusters.remove(&cluster);
        }
    }

    /// Removes the resources of a namespace (of all if `None`) that the list number `listing` did not include.
    pub(super) fn remove_unlisted(&mut self, namespace: Option<&str>, listing: u32, now: Instant) {
        let is_gone = |(key, entry): &(&Arc<Key>, &Entry<K>)| {
            entry.listing != listing && namespace.is_none_or(|namespace| key.namespace == namespace)
        };
        let gone: Vec<Arc<Key>> =
            self.resources.iter().filter(is_gone).map(|(key, _)| Arc::clone(key)).collect();
        for key in gone {
            self.remove(&key, now);
        }
    }

    /// Schedules a reconciliation soon, and resets the backoff.
    fn trigger(&mut self, key: &Key, now: Instant) {
        let Some(entry) = self.resources.get_mut(key) else { return };
        entry.failures = 0;
        match entry.due {
            Some(due) => self.schedule(key, due.min(now + LINGER)),
            None => entry.is_triggered = true,
        }
    }

    fn trigger_rivals(&mut self, key: &Key, now: Instant) {
        for rival in self.rivals(key) {
            self.trigger(&rival.key, now);
        }
    }

    /// Whether a resource exists.
    pub(super) fn contains(&self, key: &Key) -> bool {
        self.resources.contains_key(key)
    }

    /// The clusters that any resource names.
    pub(super) fn clusters(&self) -> Vec<Key> {
        self.clusters.keys().cloned().collect()
    }

    /// The resources that name a cluster.
    pub(super) fn for_cluster(&self, cluster: &Key) -> impl Iterator<Item = &Arc<Resource<K>>> {
        let keys = self.clusters.get(cluster).into_iter().flat_map(|group| group.names.values().flatten());
        keys.filter_map(|key| Some(&self.resources.get(key)?.resource))
    }

    /// The resources of a cluster that have this claim.
    pub(super) fn with_claim(&self, cluster: &Key, claim: &str) -> Vec<Arc<Resource<K>>> {
        let keys = self.clusters.get(cluster).and_then(|group| group.names.get(claim)).into_iter().flatten();
        keys.filter_map(|key| Some(Arc::clone(&self.resources.get(key)?.resource))).collect()
    }

    /// Triggers a cluster's resources that are not ready, or `all` of them.
    pub(super) fn trigger_cluster(&mut self, cluster: &Key, all: bool, now: Instant) {
        let Some(group) = self.clusters.get(cluster) else { return };
        let keys: Vec<Arc<Key>> = group.names.values().flatten().cloned().collect();
        for key in keys {
            if all || self.resources.get(&key).is_some_and(|entry| !entry.resource.object.is_ready()) {
                self.trigger(&key, now);
            }
        }
    }

    fn schedule(&mut self, key: &Key, due: Instant) {
        let Some((key, entry)) = self.resources.get_key_value(key) else { return };
        let key = Arc::clone(key);
        let before = entry.due;
        let Some(group) = self.clusters.get_mut(&entry.resource.cluster()) else { return };
        if let Some(before) = before {
            group.queue.remove(&(before, Arc::clone(&key)));
        }
        group.queue.insert((due, Arc::clone(&key)));
        if let Some(entry) = self.resources.get_mut(&key) {
            entry.due = Some(due);
        }
    }

    fn rivals(&self, key: &Key) -> Vec<Arc<Resource<K>>> {
        let Some(entry) = self.resources.get(key) else { return Vec::new() };
        let group = self.clusters.get(&entry.resource.cluster());
        let keys = group.and_then(|group| group.names.get(&entry.resource.claim()));
        let others = keys.into_iter().flatten().filter(|other| ***other != *key);
        others
            .filter_map(|other| self.resources.get(other))
            .map(|entry| Arc::clone(&entry.resource))
            .collect()
    }

    /// When the next batch can be taken.
    pub(super) fn next_due(&self) -> Option<Instant> {
        let (due, _) = self.longest_due()?;
        Some(if self.counted.len() < CONCURRENCY_MAX { due } else { due.max(self.counted[0].1) })
    }

    /// Of the clusters without a running batch, the one that is due first.
    fn longest_due(&self) -> Option<(Instant, &Key)> {
        let idle = self.clusters.iter().filter(|(_, group)| !group.is_busy);
        idle.filter_map(|(cluster, group)| Some((group.queue.first()?.0, cluster)))
            .min_by_key(|(due, _)| *due)
    }

    /// Takes a batch from a cluster that has due resources and no running batch. Pass its outcome to [`WorkQueue::finish`].
    pub(super) fn take_batch(&mut self, now: Instant) -> Option<(Key, Vec<Item<K>>)> {
        self.counted.retain(|(_, until)| now < *until);
        if self.counted.len() == CONCURRENCY_MAX {
            return None;
        }

        let cluster = self.longest_due().filter(|(due, _)| *due <= now)?.1.clone();
        let group = self.clusters.get_mut(&cluster)?;
        group.is_busy = true;
        self.counted.push((cluster.clone(), now + SLOW_BATCH));

        let is_suspect = |key: &Arc<Key>| {
            self.resources.get(key).is_some_and(|entry| entry.requeue == Requeue::Interrupted)
        };
        let is_alone = group.queue.first().is_some_and(|(_, key)| is_suspect(key));
        let is_taken = |due: Instant, key: &Arc<Key>| {
            let is_settled = self.resources.get(key).is_some_and(|entry| entry.requeue == Requeue::Settled);
            (due <= now || is_settled) && is_suspect(key) == is_alone
        };
        let soon = group.queue.iter().take_while(|(due, _)| *due <= now + BATCHING_SLACK);
        let taken: Vec<(Instant, Arc<Key>)> = soon
            .filter(|(due, key)| is_taken(*due, key))
            .take(if is_alone { 1 } else { BATCH_MAX })
            .cloned()
            .collect();
        for slot in &taken {
            group.queue.remove(slot);
        }

        for (_, key) in &taken {
            if let Some(entry) = self.resources.get_mut(key) {
                entry.due = None;
                entry.is_triggered = false;
            }
        }

        let item = |(_, key): &(Instant, Arc<Key>)| {
            let resource = Arc::clone(&self.resources.get(key)?.resource);
            Some(Item { resource, rivals: self.rivals(key), namesakes: Vec::new() })
        };
        let items = taken.iter().filter_map(item).collect();
        Some((cluster, items))
    }

    /// Finishes a batch, given the newest version that it saw of each resource, and the outcome.
    pub(super) fn finish(&mut self, cluster: &Key, outcomes: Vec<(Arc<Resource<K>>, Requeue)>, now: Instant) {
        self.counted.retain(|(counted, _)| counted != cluster);
        let interval = K::interval(self.clusters.get(cluster).map_or(0, |group| group.names.len()));
        for (resource, requeue) in outcomes {
            let Some((key, entry)) = self.resources.get_key_value(&resource.key) else { continue };
            let key = Arc::clone(key);
            if entry.due.is_some() {
                continue; // it has been replaced by another resource of that name
            }

            let is_outdated = entry.resource.version > resource.version
                && !entry.resource.has_same_desired_state(&resource);
            if resource.version > entry.resource.version && resource.uid == entry.resource.uid {
                self.replace(Arc::unwrap_or_clone(resource), now);
            }

            let Some(entry) = self.resources.get_mut(&key) else { continue };
            entry.requeue = requeue;
            entry.failures = match requeue {
                Requeue::Settled => 0,
                _ => entry.failures.saturating_add(1),
            };

            let delay = if entry.is_triggered || is_outdated {
                LINGER
            } else {
                delay(requeue, entry.failures, interval)
            };
            self.schedule(&key, now + delay);
        }

        if let Some(group) = self.clusters.get_mut(cluster) {
            group.is_busy = false;
            if group.names.is_empty() {
                self.clusters.remove(cluster);
            }
        }
    }

    /// How many resources are in each state.
    pub(super) fn states(&self) -> &BTreeMap<State, i64> {
        &self.states
    }
}

fn state<K: Kind>(resource: &Resource<K>) -> State {
    let is = |kind: &str| resource.object.has_condition(kind);
    if is("Stalled") {
        State::Stalled
    } else if is("Reconciling") {
        State::Reconciling
    } else if resource.object.is_suspended() {
        State::Inactive
    } else if is("Ready") {
        State::Ready
    } else if ["Paused", "Promoted", "FailedOver"].into_iter().any(is) {
        State::Inactive
    } else {
        State::New
    }
}

/// The delay until the next reconciliation.
fn delay(requeue: Requeue, failures: u32, interval: Duration) -> Duration {
    let backoff = RETRY_MIN.saturating_mul(1 << failures.saturating_sub(1).min(16));
    match requeue {
        Requeue::Settled => interval,
        Requeue::After(delay) => delay.min(interval),
        Requeue::Blocked => backoff.min(interval),
        Requeue::Refused => backoff.min(REFUSED_RETRY_MAX),
        Requeue::InProgress | Requeue::Failed | Requeue::Interrupted => backoff.min(RETRY_MAX),
    }
}

#[cfg(test)]
mod tests;
