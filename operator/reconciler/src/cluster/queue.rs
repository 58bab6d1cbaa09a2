//! Schedules reconciliations. Triggers for one cluster are merged, and a cluster is never reconciled twice at a time.
//!
//! `kube::runtime`'s scheduler and controller cannot replace this: they wait on tokio's timer, which the simulator's `Env`
//! clock does not drive, and they do not report when every cluster has been reconciled once.

use std::collections::{BTreeMap, BTreeSet};

use model::Instant;

use crate::catalog::Key;

/// The clusters to reconcile.
#[derive(Default)]
pub(super) struct Queue {
    due: BTreeMap<Key, Instant>,
    /// The clusters that are being reconciled.
    running: BTreeSet<Key>,
    first_round: FirstRound,
}

/// The phase until every cluster that existed at the start has been reconciled once.
#[derive(Default)]
enum FirstRound {
    /// The initial list is incomplete.
    #[default]
    Listing,
    /// These clusters remain.
    Reconciling(BTreeSet<Key>),
    Over,
}

impl Queue {
    /// Schedules a cluster for `time`, unless it is already due earlier.
    pub(super) fn add(&mut self, key: Key, time: Instant) {
        let due = self.due.entry(key).or_insert(time);
        *due = time.min(*due);
    }

    /// Schedules all clusters for `time`. Every existing cluster is either scheduled or being reconciled.
    pub(super) fn add_all(&mut self, time: Instant) {
        let keys: Vec<Key> = self.due.keys().chain(&self.running).cloned().collect();
        keys.into_iter().for_each(|key| self.add(key, time));
    }

    /// Takes the cluster that has been due longest and is not being reconciled.
    pub(super) fn take(&mut self, now: Instant) -> Option<Key> {
        let is_due = |key: &Key, due: &Instant| *due <= now && !self.running.contains(key);
        let key =
            self.due.iter().filter(|(key, due)| is_due(key, due)).min_by_key(|(_, due)| **due)?.0.clone();
        self.due.remove(&key);
        self.running.insert(key.clone());
        Some(key)
    }

    /// Ends a reconciliation, and schedules the next one for `again`. With `None`, only a trigger schedules one.
    pub(super) fn finish(&mut self, key: &Key, again: Option<Instant>) {
        self.running.remove(key);
        if let FirstRound::Reconciling(left) = &mut self.first_round {
            left.remove(key);
        }
        if let Some(again) = again {
            self.add(key.clone(), again);
        }
    }

    /// When [`Queue::take`] will next return a cluster, unless a trigger comes first.
    pub(super) fn next_due(&self) -> Option<Instant> {
        self.due.iter().filter(|(key, _)| !self.running.contains(*key)).map(|(_, due)| *due).min()
    }

    /// Records that the initial list is complete.
    pub(super) fn end_listing(&mut self) {
        if matches!(self.first_round, FirstRound::Listing) {
            self.first_round =
                FirstRound::Reconciling(self.due.keys().chain(&self.running).cloned().collect());
        }
    }

    /// Returns true once, when the first round has finished.
    pub(super) fn ends_first_round(&mut self) -> bool {
        let is_over = matches!(&self.first_round, FirstRound::Reconciling(left) if left.is_empty());
        if is_over {
            self.first_round = FirstRound::Over;
        }
        is_over
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    fn at(second: u64) -> Instant {
        Instant::from_origin(Duration::from_secs(second))
    }

    fn key(name: &str) -> Key {
        Key { namespace: "ns".to_owned(), name: name.to_owned() }
    }

    #[test]
    fn add_all_keeps_the_longest_waiting_cluster_first() {
        let mut queue = Queue::default();
        for (name, second) in [("a", 1), ("b", 300), ("c", 2)] {
            queue.add(key(name), at(second));
        }
        assert_eq!(queue.take(at(2)), Some(key("a")));
        queue.add_all(at(3));
        queue.finish(&key("a"), Some(at(300)));
        let order: Vec<Key> = std::iter::from_fn(|| queue.take(at(3))).collect();
        assert_eq!(order, ["c", "a", "b"].map(key));
    }

    #[test]
    fn triggers_wait_for_the_running_reconciliation() {
        let mut queue = Queue::default();
        queue.add(key("a"), at(5));
        queue.add(key("a"), at(3));
        queue.add(key("a"), at(4));
        assert_eq!((queue.take(at(2)), queue.next_due()), (None, Some(at(3))));
        assert_eq!(queue.take(at(3)), Some(key("a")));

        queue.add(key("a"), at(4));
        assert_eq!((queue.take(at(9)), queue.next_due()), (None, None));
        queue.finish(&key("a"), Some(at(60)));
        assert_eq!(queue.take(at(9)), Some(key("a")));

        queue.finish(&key("a"), None);
        assert_eq!(queue.next_due(), None);
    }

    #[test]
    fn the_first_round_ends_once() {
        let mut queue = Queue::default();
        queue.add(key("a"), at(0));
        assert!(!queue.ends_first_round());
        let a = queue.take(at(0)).unwrap();
        queue.end_listing();
        assert!(!queue.ends_first_round());
        queue.finish(&a, None);
        assert!(queue.ends_first_round());
        assert!(!queue.ends_first_round());
    }
}
