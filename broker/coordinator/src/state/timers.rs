//! Group timers: at most one deadline per [`Timer`], which can be rescheduled or cancelled.
//!
//! A clone shares its structure with the original, as all state of a coordinator does.

use std::sync::Arc;

use imbl::{OrdMap, OrdSet};
use model::Instant;

/// A deadline after which a member is removed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum MemberTimer {
    /// For its next heartbeat.
    Session,
    /// For confirming a revocation.
    Revocation,
    /// For the JoinGroup of a classic member that was told to rejoin.
    Join,
    /// For the SyncGroup of a classic member that has joined.
    Sync,
}

impl MemberTimer {
    /// Why its member is removed.
    pub(crate) fn reason(self) -> &'static str {
        match self {
            MemberTimer::Session => "it missed its heartbeats for the session timeout",
            MemberTimer::Revocation => "it did not revoke its partitions within the rebalance timeout",
            MemberTimer::Join => "it did not send JoinGroup within the rebalance timeout",
            MemberTimer::Sync => "it did not send SyncGroup within the rebalance timeout",
        }
    }
}

/// What a deadline is for.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Timer {
    /// The session of a member or a pending member expires.
    Session { group_id: Arc<str>, member_id: Arc<str> },
    /// The wait for JoinGroup requests ends.
    Join { group_id: Arc<str> },
    /// The wait for SyncGroup requests ends.
    Sync { group_id: Arc<str> },
    /// A member of a consumer group misses a deadline.
    Member { group_id: Arc<str>, member_id: Arc<str>, kind: MemberTimer },
    /// The next scan for expired offsets, in the groups after `after` or from the first.
    OffsetExpiry { after: Option<Arc<str>> },
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Timers {
    deadlines: OrdMap<Timer, Instant>,
    queue: OrdSet<(Instant, Timer)>,
}

impl Timers {
    pub(crate) fn schedule(&mut self, timer: Timer, deadline: Instant) {
        if let Some(old) = self.deadlines.insert(timer.clone(), deadline) {
            self.queue.remove(&(old, timer.clone()));
        }
        self.queue.insert((deadline, timer));
    }

    pub(crate) fn cancel(&mut self, timer: &Timer) {
        if let Some(old) = self.deadlines.remove(timer) {
            self.queue.remove(&(old, timer.clone()));
        }
    }

    /// The earliest deadline, and what it is for.
    pub(crate) fn next(&self) -> Option<(Instant, &Timer)> {
        self.queue.get_min().map(|(deadline, timer)| (*deadline, timer))
    }

    pub(crate) fn deadline(&self, timer: &Timer) -> Option<Instant> {
        self.deadlines.get(timer).copied()
    }

    #[cfg(test)]
    pub(crate) fn all(&self) -> impl Iterator<Item = &Timer> {
        self.deadlines.keys()
    }
}
