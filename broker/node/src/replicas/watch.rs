//! Change tracking, so that work which repeats does not visit idle partitions.
//!
//! A task that finds nothing to do for a partition watches it, under the same lock, and leaves it out from then on. Each
//! release of the lock compares the partition's [`Position`] with the last one, so no change can be missed. A watch ends
//! with the first change that its task must act on.

use std::ops::ControlFlow;
use std::sync::{Arc, Weak};

use model::{Instant, NodeId, Offset};
use parking_lot::Mutex;

use super::purgatory::FetchWaiter;
use crate::logs::PartitionKey;

/// The token of a watcher that tells partitions apart by their keys.
pub(super) const NO_TOKEN: u64 = 0;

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

/// What a change of a partition means for one watch.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Relevance {
    Irrelevant,
    /// The change is reported, but can wait for the watcher's next visit. The watch goes on.
    Deferrable,
    /// The change is reported, a waiting fetch is woken, and the watch ends.
    Urgent,
}

impl Interest {
    fn relevance(self, before: &Position, after: &Position) -> Relevance {
        if before.role_version != after.role_version {
            return Relevance::Urgent;
        }

        let has_new_end = before.log_end != after.log_end;
        let has_new_start = before.log_start != after.log_start;
        let has_committed =
            before.high_watermark != after.high_watermark || before.last_stable != after.last_stable;
        match self {
            Self::Consumer if has_new_start || has_committed => Relevance::Urgent,
            Self::Follower(_) if has_new_end || (has_committed && after.announces_commits) => {
                Relevance::Urgent
            }
            // A follower learns of these with its next response.
            Self::Follower(_) if has_new_start || has_committed => Relevance::Deferrable,
            Self::Fetcher if has_new_start || has_new_end => Relevance::Urgent,
            Self::Isr if !after.is_isr_settled => Relevance::Urgent,
            _ => Relevance::Irrelevant,
        }
    }
}

/// The report that a partition has changed.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Change {
    pub(super) partition: PartitionKey,
    /// The number that the watcher has given to its watch.
    pub(super) token: u64,
}

/// The changed partitions of one watcher.
#[derive(Debug, Default)]
pub(crate) struct Changes(Mutex<ChangeList>);

#[derive(Debug, Default)]
struct ChangeList {
    changed: Vec<Change>,
    waiter: Weak<FetchWaiter>,
    /// When the session last fetched, which counts as a fetch of all its partitions.
    fetched_at: Instant,
}

impl Changes {
    /// The partitions that have changed since the last call.
    pub(super) fn take(&self) -> Vec<Change> {
        std::mem::take(&mut self.0.lock().changed)
    }

    /// Like [`Changes::take`], for a fetch at `now`. The next change wakes `waiter`.
    pub(super) fn take_for_fetch(&self, waiter: Weak<FetchWaiter>, now: Instant) -> Vec<Change> {
        let mut list = self.0.lock();
        list.waiter = waiter;
        list.fetched_at = now;
        std::mem::take(&mut list.changed)
    }

    /// Reports a partition that is not watched.
    pub(super) fn add(&self, key: PartitionKey) {
        self.0.lock().changed.push(Change { partition: key, token: NO_TOKEN });
    }
}

struct Watch {
    changes: Weak<Changes>,
    interest: Interest,
    token: u64,
    /// Whether the watch has reported a deferrable change. It reports its partition only once.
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

        // There are many partitions, and most have two or three watches, so spare capacity would add up.
        self.0.reserve_exact(1);
        self.0.push(Watch { changes: Arc::downgrade(changes), interest, token, has_reported: false });
    }

    /// The followers that have the whole log, and when their sessions last fetched.
    pub(super) fn idle_followers(&self) -> impl Iterator<Item = (NodeId, Instant)> {
        self.0.iter().filter_map(|watch| {
            let Interest::Follower(follower) = watch.interest else { return None };
            let changes = watch.changes.upgrade()?;
            let fetched_at = changes.0.lock().fetched_at;
            Some((follower, fetched_at))
        })
    }

    /// Reports a change of the partition to those that it concerns.
    pub(super) fn report(&mut self, key: PartitionKey, before: &Position, after: &Position) {
        self.0.retain_mut(|watch| watch.report(key, watch.interest.relevance(before, after)).is_continue());
    }
}

impl Watch {
    /// Passes a change on to the watcher. Breaks if the watch ends.
    fn report(&mut self, partition: PartitionKey, relevance: Relevance) -> ControlFlow<()> {
        match relevance {
            Relevance::Irrelevant => return ControlFlow::Continue(()),
            Relevance::Deferrable if self.has_reported => return ControlFlow::Continue(()),
            Relevance::Deferrable | Relevance::Urgent => {}
        }

        let Some(changes) = self.changes.upgrade() else { return ControlFlow::Break(()) };
        let mut list = changes.0.lock();
        if !self.has_reported {
            self.has_reported = true;
            list.changed.push(Change { partition, token: self.token });
        }
        if relevance == Relevance::Deferrable {
            return ControlFlow::Continue(());
        }

        if let Some(waiter) = list.waiter.upgrade() {
            waiter.wake();
        }
        ControlFlow::Break(())
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;
    use model::Uuid;

    use super::*;

    const KEY: PartitionKey = (Uuid([1; 16]), 0);
    const TOKEN: u64 = 7;
    const REPLACED_TOKEN: u64 = 6;

    #[test]
    fn a_follower_is_woken_by_an_append_after_a_commit_that_did_not_wake_it() {
        let mut watches = Watches::default();
        let changes = Arc::<Changes>::default();
        let waiter = FetchWaiter::new(1);
        changes.take_for_fetch(Arc::downgrade(&waiter), Instant::default());
        watches.add(&changes, Interest::Follower(NodeId(2)), REPLACED_TOKEN);
        watches.add(&changes, Interest::Follower(NodeId(2)), TOKEN);

        let committed = Position { high_watermark: Offset(1), ..Position::default() };
        watches.report(KEY, &Position::default(), &committed);
        assert!(waiter.woken().now_or_never().is_none());

        watches.report(KEY, &committed, &Position { log_end: Offset(2), ..committed });
        assert!(waiter.woken().now_or_never().is_some());
        assert_eq!(changes.take(), [Change { partition: KEY, token: TOKEN }]);
        assert!(watches.0.is_empty());
    }

    #[test]
    fn a_consumer_is_not_woken_by_records_that_it_may_not_read() {
        let mut watches = Watches::default();
        let changes = Arc::<Changes>::default();
        watches.add(&changes, Interest::Consumer, TOKEN);

        let appended = Position { log_end: Offset(1), ..Position::default() };
        watches.report(KEY, &Position::default(), &appended);
        assert_eq!(changes.take(), []);

        watches.report(KEY, &appended, &Position { high_watermark: Offset(1), ..appended });
        assert_eq!(changes.take(), [Change { partition: KEY, token: TOKEN }]);
    }
}
