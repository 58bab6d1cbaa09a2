//! Change tracking, so that work which repeats does not visit idle partitions.
//!
//! A task that finds nothing to do for a partition watches it, under the same lock, and leaves it out from then on. Each
//! release of the lock compares the partition's [`Position`] with the last one, so no change can be missed. A watch ends
//! when it has reported a change.

use std::sync::{Arc, Weak};

use model::{Instant, NodeId, Offset};
use parking_lot::Mutex;

use super::purgatory::FetchWaiter;
use crate::logs::PartitionKey;

/// The state of a partition that its watchers depend on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Position {
    /// Incremented by each change of the role, the replicas, the ISR or the configuration.
    pub(super) role_version: u32,
    pub(super) log_start: Offset,
    pub(super) log_end: Offset,
    pub(super) high_watermark: Offset,
    pub(super) last_stable: Offset,
    /// See [`replication::LeaderView::is_settled`].
    pub(super) is_isr_settled: bool,
    /// Whether followers learn of a new high watermark at once.
    pub(super) announces_commits: bool,
}

/// Who watches a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Interest {
    /// The fetch session of a consumer that has read all that it may.
    Consumer,
    /// The fetch session of an in-sync follower that has the whole log.
    Follower(NodeId),
    /// This broker's fetcher, which has sent the log's offsets to the leader.
    Fetcher,
    /// The ISR updater, while the ISR is settled.
    Isr,
}

/// The changed partitions of one watcher.
#[derive(Debug, Default)]
pub(crate) struct Changes(Mutex<ChangeList>);

#[derive(Debug, Default)]
struct ChangeList {
    /// Each with the token of its watch.
    changed: Vec<(PartitionKey, u64)>,
    waiter: Weak<FetchWaiter>,
    /// When the session last fetched, which counts as a fetch of all its partitions.
    fetched_at: Instant,
}

impl Changes {
    /// The partitions that have changed since the last call.
    pub(super) fn take(&self) -> Vec<(PartitionKey, u64)> {
        std::mem::take(&mut self.0.lock().changed)
    }

    /// Like [`Changes::take`], for a fetch at `now`. The next change wakes `waiter`.
    pub(super) fn take_for_fetch(&self, waiter: Weak<FetchWaiter>, now: Instant) -> Vec<(PartitionKey, u64)> {
        let mut list = self.0.lock();
        list.waiter = waiter;
        list.fetched_at = now;
        std::mem::take(&mut list.changed)
    }

    /// Reports a partition that is not watched.
    pub(super) fn add(&self, key: PartitionKey) {
        self.0.lock().changed.push((key, 0));
    }
}

struct Watch {
    changes: Weak<Changes>,
    interest: Interest,
    token: u64,
    /// Whether it has reported a change that did not need to wake its fetch.
    has_reported: bool,
}

/// The watches of one partition.
#[derive(Default)]
pub(super) struct Watches(Vec<Watch>);

impl Watches {
    /// Adds a watch, or renews that of `changes`.
    pub(super) fn add(&mut self, changes: &Arc<Changes>, interest: Interest, token: u64) {
        self.0.retain(|watch| {
            watch.changes.strong_count() > 0 && watch.changes.as_ptr() != Arc::as_ptr(changes)
        });
        // Most partitions have two or three, and there are many partitions.
        self.0.reserve_exact(1);
        self.0.push(Watch { changes: Arc::downgrade(changes), interest, token, has_reported: false });
    }

    /// The followers that have the whole log, and when their sessions last fetched.
    pub(super) fn idle_followers(&self) -> impl Iterator<Item = (NodeId, Instant)> {
        self.0.iter().filter_map(|watch| match watch.interest {
            Interest::Follower(id) => Some((id, watch.changes.upgrade()?.0.lock().fetched_at)),
            _ => None,
        })
    }

    /// Reports a change of the partition to those that it concerns.
    pub(super) fn report(&mut self, key: PartitionKey, before: &Position, now: &Position) {
        let has_new_role = before.role_version != now.role_version;
        let has_new_end = before.log_end != now.log_end;
        let has_new_start = before.log_start != now.log_start;
        let has_committed =
            (before.high_watermark, before.last_stable) != (now.high_watermark, now.last_stable);
        self.0.retain_mut(|watch| {
            let (ends, is_reported) = match watch.interest {
                Interest::Consumer => (has_new_role || has_new_start || has_committed, false),
                // A follower learns of other changes with its next response.
                Interest::Follower(_) => (
                    has_new_role || has_new_end || has_committed && now.announces_commits,
                    has_new_start || has_committed,
                ),
                Interest::Fetcher => (has_new_role || has_new_start || has_new_end, false),
                Interest::Isr => (has_new_role || !now.is_isr_settled, false),
            };
            if !ends && (!is_reported || watch.has_reported) {
                return true;
            }

            let Some(changes) = watch.changes.upgrade() else { return false };
            let mut list = changes.0.lock();
            if !std::mem::replace(&mut watch.has_reported, true) {
                list.changed.push((key, watch.token));
            }
            if let Some(waiter) = list.waiter.upgrade().filter(|_| ends) {
                waiter.wake();
            }
            !ends
        });
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;
    use model::Uuid;

    use super::*;

    const KEY: PartitionKey = (Uuid([1; 16]), 0);

    #[test]
    fn a_follower_is_woken_by_an_append_after_a_commit_that_did_not_wake_it() {
        let mut watches = Watches::default();
        let changes = Arc::<Changes>::default();
        let waiter = FetchWaiter::new(1);
        changes.take_for_fetch(Arc::downgrade(&waiter), Instant::default());
        watches.add(&changes, Interest::Follower(NodeId(2)), 6);
        watches.add(&changes, Interest::Follower(NodeId(2)), 7);

        let committed = Position { high_watermark: Offset(1), ..Position::default() };
        watches.report(KEY, &Position::default(), &committed);
        assert!(waiter.woken().now_or_never().is_none());

        watches.report(KEY, &committed, &Position { log_end: Offset(2), ..committed });
        assert!(waiter.woken().now_or_never().is_some());
        assert_eq!((changes.take(), watches.0.len()), (vec![(KEY, 7)], 0));
    }

    #[test]
    fn a_consumer_is_not_woken_by_records_that_it_may_not_read() {
        let mut watches = Watches::default();
        let changes = Arc::<Changes>::default();
        watches.add(&changes, Interest::Consumer, 7);
        let appended = Position { log_end: Offset(1), ..Position::default() };
        watches.report(KEY, &Position::default(), &appended);
        assert_eq!(changes.take(), []);
        watches.report(KEY, &appended, &Position { high_watermark: Offset(1), ..appended });
        assert_eq!(changes.take(), [(KEY, 7)]);
    }
}
