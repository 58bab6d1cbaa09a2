//! All resources of a kind by cluster, and when each is to be looked at next. Knows neither Kubernetes nor Kafka.
//!
//! A cluster's resources are worked on in batches, one at a time for each cluster. What comes meanwhile waits for the next
//! one, so that batches grow with the load.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use model::Instant;

use super::Kind;
use super::resource::Resource;
use crate::catalog::Key;

/// How long a change waits for others to go with it.
const LINGER: Duration = Duration::from_millis(20);
/// Most resources of one batch.
pub(super) const BATCH_MAX: usize = 200;
/// How long until a resource is looked at again when nothing happens.
pub(crate) const INTERVAL: Duration = Duration::from_secs(60);
/// How much earlier that may be, for the sake of larger batches.
const LOOK_SLACK: Duration = Duration::from_secs(10);
/// The wait before the first retry; it doubles with each.
const RETRY_MIN: Duration = Duration::from_secs(1);
/// The longest wait after what should pass by itself.
const RETRY_MAX: Duration = Duration::from_secs(30);
/// The longest wait after Kafka's refusal, which ends when somebody changes something.
const REFUSED_RETRY_MAX: Duration = Duration::from_secs(600);

/// How a look at a resource has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Pace {
    /// Nothing is to be done until something changes.
    Settled,
    /// A change that takes time is in progress.
    Moving,
    /// A person must act, possibly on something that is not watched.
    Blocked,
    /// Kafka refuses what is asked for.
    Refused,
    /// Something was in the way that should pass.
    Failed,
}

/// All resources.
#[derive(Debug)]
pub(super) struct Table<K: Kind> {
    resources: BTreeMap<Arc<Key>, Entry<K>>,
    clusters: BTreeMap<Key, Group>,
    states: BTreeMap<State, i64>,
}

/// What a resource's status says.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum State {
    /// Nothing yet.
    New,
    Ready,
    Reconciling,
    Stalled,
    /// Not ready, as its spec wants: a link that is paused, promoted or failed over.
    Inactive,
}

impl State {
    /// As metrics call it.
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
    /// The last listing that it was part of.
    listing: u32,
    /// When it is looked at next; `None` while it is part of a batch.
    due: Option<Instant>,
    /// Whether something around it has changed while it was part of a batch.
    is_called: bool,
    pace: Pace,
    /// Looks without success, one after the other.
    failures: u32,
}

/// The resources of one cluster, whether that exists or not.
#[derive(Debug, Default)]
struct Group {
    /// By [`Kind::claim`].
    names: BTreeMap<String, Vec<Arc<Key>>>,
    queue: BTreeSet<(Instant, Arc<Key>)>,
    is_busy: bool,
}

/// A resource to look at.
#[derive(Clone, Debug)]
pub(crate) struct Item<K: Kind> {
    pub(crate) resource: Arc<Resource<K>>,
    /// The other resources with the same claim.
    pub(super) rivals: Vec<Arc<Resource<K>>>,
}

impl<K: Kind> Default for Table<K> {
    fn default() -> Self {
        Self { resources: BTreeMap::new(), clusters: BTreeMap::new(), states: BTreeMap::new() }
    }
}

impl<K: Kind> Table<K> {
    /// Takes a resource in as the API server sent it, unless a newer version is known.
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
        let is_news = !entry.resource.asks_as(&resource);
        // What changes during a batch is compared at its end: most of it is the batch's own work.
        let is_free = entry.due.is_some();
        let key = resource.key.clone();
        self.replace(resource, now);
        if is_news && is_free {
            self.call(&key, now);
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
            is_called: false,
            pace: Pace::Failed,
            failures: 0,
        };
        self.resources.insert(Arc::clone(&key), entry);
        self.call_rivals(&key, now);
    }

    /// Takes a newer version of a resource that is there; its place may have changed with it.
    fn replace(&mut self, resource: Resource<K>, now: Instant) {
        let Some((key, entry)) = self.resources.get_key_value(&resource.key) else { return };
        let (key, old, due) = (Arc::clone(key), Arc::clone(&entry.resource), entry.due);
        *self.states.entry(state(&old)).or_default() -= 1;
        *self.states.entry(state(&resource)).or_default() += 1;
        let has_moved = old.cluster() != resource.cluster() || old.claim() != resource.claim();
        let is_news = !old.asks_as(&resource);
        if has_moved {
            self.call_rivals(&key, now);
            self.leave_group(&key, &old, due);
            let group = self.clusters.entry(resource.cluster()).or_default();
            group.names.entry(resource.claim()).or_default().push(Arc::clone(&key));
            group.queue.extend(due.map(|due| (due, Arc::clone(&key))));
        }
        if let Some(entry) = self.resources.get_mut(&key) {
            entry.resource = Arc::new(resource);
        }
        if is_news {
            self.call_rivals(&key, now);
        }
    }

    /// Forgets a resource that is gone.
    pub(super) fn remove(&mut self, key: &Key, now: Instant) {
        let Some((key, _)) = self.resources.get_key_value(key) else { return };
        let key = Arc::clone(key);
        self.call_rivals(&key, now);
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

    /// Forgets the resources of a namespace (of all when `None`) that were not part of the last `listing`.
    pub(super) fn keep_listed(&mut self, namespace: Option<&str>, listing: u32, now: Instant) {
        let is_gone = |(key, entry): &(&Arc<Key>, &Entry<K>)| {
            entry.listing != listing && namespace.is_none_or(|namespace| key.namespace == namespace)
        };
        let gone: Vec<Arc<Key>> =
            self.resources.iter().filter(is_gone).map(|(key, _)| Arc::clone(key)).collect();
        for key in gone {
            self.remove(&key, now);
        }
    }

    /// Has a resource looked at soon, as something about it has changed.
    fn call(&mut self, key: &Key, now: Instant) {
        let Some(entry) = self.resources.get_mut(key) else { return };
        entry.failures = 0;
        match entry.due {
            Some(due) => self.schedule(key, due.min(now + LINGER)),
            None => entry.is_called = true,
        }
    }

    fn call_rivals(&mut self, key: &Key, now: Instant) {
        for rival in self.rivals(key) {
            self.call(&rival.key, now);
        }
    }

    /// The clusters that any resource names.
    pub(super) fn clusters(&self) -> Vec<Key> {
        self.clusters.keys().cloned().collect()
    }

    /// Has the resources of a cluster looked at that are not ready, or `all` of them.
    pub(super) fn call_cluster(&mut self, cluster: &Key, all: bool, now: Instant) {
        let Some(group) = self.clusters.get(cluster) else { return };
        let keys: Vec<Arc<Key>> = group.names.values().flatten().cloned().collect();
        for key in keys {
            if all || self.resources.get(&key).is_some_and(|entry| !entry.resource.object.is_ready()) {
                self.call(&key, now);
            }
        }
    }

    fn schedule(&mut self, key: &Key, due: Instant) {
        let Some((key, entry)) = self.resources.get_key_value(key) else { return };
        let (key, before) = (Arc::clone(key), entry.due);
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
        let idle = self.clusters.values().filter(|group| !group.is_busy);
        idle.filter_map(|group| group.queue.first()).map(|(due, _)| *due).min()
    }

    /// A batch of a cluster that has something to do and nobody at it; give it back to [`Table::finish`].
    pub(super) fn take_batch(&mut self, now: Instant) -> Option<(Key, Vec<Item<K>>)> {
        let is_due = |group: &Group| group.queue.first().is_some_and(|(due, _)| *due <= now);
        let (cluster, group) = self.clusters.iter_mut().find(|(_, group)| !group.is_busy && is_due(group))?;
        let cluster = cluster.clone();
        group.is_busy = true;
        let is_wanted = |due: Instant, key: &Arc<Key>| {
            let is_settled = self.resources.get(key).is_some_and(|entry| entry.pace == Pace::Settled);
            due <= now || is_settled
        };
        let soon = group.queue.iter().take_while(|(due, _)| *due <= now + LOOK_SLACK);
        let taken: Vec<(Instant, Arc<Key>)> =
            soon.filter(|(due, key)| is_wanted(*due, key)).take(BATCH_MAX).cloned().collect();
        for place in &taken {
            group.queue.remove(place);
        }
        for (_, key) in &taken {
            if let Some(entry) = self.resources.get_mut(key) {
                (entry.due, entry.is_called) = (None, false);
            }
        }
        let item = |(_, key): &(Instant, Arc<Key>)| {
            let resource = Arc::clone(&self.resources.get(key)?.resource);
            Some(Item { resource, rivals: self.rivals(key) })
        };
        let items = taken.iter().filter_map(item).collect();
        Some((cluster, items))
    }

    /// The end of a batch: each resource in the newest version that the batch has seen, and how it went.
    pub(super) fn finish(&mut self, cluster: &Key, outcomes: Vec<(Arc<Resource<K>>, Pace)>, now: Instant) {
        let interval = K::interval(self.clusters.get(cluster).map_or(0, |group| group.names.len()));
        for (resource, pace) in outcomes {
            let Some((key, entry)) = self.resources.get_key_value(&resource.key) else { continue };
            let key = Arc::clone(key);
            if entry.due.is_some() {
                continue; // another resource of that name by now
            }
            let is_overtaken =
                entry.resource.version > resource.version && !entry.resource.asks_as(&resource);
            if resource.version > entry.resource.version && resource.uid == entry.resource.uid {
                self.replace(Arc::unwrap_or_clone(resource), now);
            }
            let Some(entry) = self.resources.get_mut(&key) else { continue };
            entry.pace = pace;
            entry.failures = match pace {
                Pace::Settled => 0,
                Pace::Moving | Pace::Blocked | Pace::Refused | Pace::Failed => entry.failures + 1,
            };
            let wait =
                if entry.is_called || is_overtaken { LINGER } else { wait(pace, entry.failures, interval) };
            self.schedule(&key, now + wait);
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
    match () {
        () if is("Stalled") => State::Stalled,
        () if is("Reconciling") => State::Reconciling,
        () if is("Ready") => State::Ready,
        () if ["Paused", "Promoted", "FailedOver"].into_iter().any(is) => State::Inactive,
        () => State::New,
    }
}

/// How long until the next look.
fn wait(pace: Pace, failures: u32, interval: Duration) -> Duration {
    let backoff = RETRY_MIN.saturating_mul(1 << failures.saturating_sub(1).min(16));
    match pace {
        Pace::Settled => interval,
        Pace::Blocked => backoff.min(interval),
        Pace::Refused => backoff.min(REFUSED_RETRY_MAX),
        Pace::Moving | Pace::Failed => backoff.min(RETRY_MAX),
    }
}

#[cfg(test)]
mod tests;
