//! One partition as its leader sees it: how far its followers are, which of them are in sync, and what is committed.
//!
//! The rules are Kafka's. A follower says with each fetch how far its log goes. Everything that all in-sync replicas have is
//! committed, also those that the controller was only asked to take into the ISR; while fewer than `min.insync.replicas` are
//! in sync, nothing more is. Who has not caught up for `replica.lag.time.max.ms` leaves the ISR, who has all that was
//! committed and all that was there when the leader's epoch began comes back.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use model::{BrokerEpoch, Instant, NodeId, Offset};

/// What the controller has decided about the replicas.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assignment {
    /// All of them.
    pub replicas: Vec<NodeId>,
    /// Those in sync.
    pub isr: Vec<NodeId>,
    /// Counts its decisions.
    pub partition_epoch: i32,
}

/// The offsets of the leader's own log that limit the high watermark.
#[derive(Clone, Copy, Debug)]
pub struct LeaderLog {
    /// The log end offset.
    pub end: Offset,
    /// Everything before this offset is on disk.
    pub recovery_point: Offset,
    /// Whether `flush.messages` requires a flush of the records after the recovery point.
    pub is_flush_due: bool,
}

/// A follower's high watermark: the leader's, as far as the follower has the records.
pub fn follower_high_watermark(log_end: Offset, leader_high_watermark: Offset) -> Offset {
    log_end.min(leader_high_watermark)
}

/// A leader's state for one partition in one leader epoch.
#[derive(Clone, Debug)]
pub struct LeaderView {
    own_id: NodeId,
    assignment: Assignment,
    /// The log's end when the epoch began.
    epoch_start: Offset,
    /// Who may be in the ISR by now: the controller was asked to take them, and has not said no.
    asked: BTreeSet<NodeId>,
    /// Whether it is being asked.
    is_asking: bool,
    /// Whether it was asked for something and nobody knows what became of that.
    is_uncertain: bool,
    followers: BTreeMap<NodeId, Follower>,
}

#[derive(Clone, Copy, Debug)]
struct Follower {
    /// The process that said so; -1 before it has. What a later one has may be less.
    epoch: BrokerEpoch,
    log_start: Offset,
    log_end: Offset,
    fetched_at: Instant,
    /// The leader's end when it fetched last: who has reached that was up to date then.
    leader_end: Offset,
    caught_up_at: Instant,
}

impl LeaderView {
    /// A new leader, whose log ends at `log_end`. Each follower has a whole lag time ahead.
    pub fn new(own_id: NodeId, assignment: Assignment, log_end: Offset, now: Instant) -> Self {
        let follower = Follower {
            epoch: BrokerEpoch(-1),
            log_start: Offset::UNKNOWN,
            log_end: Offset::UNKNOWN,
            fetched_at: now,
            leader_end: log_end,
            caught_up_at: now,
        };
        let followers = assignment.replicas.iter().filter(|id| **id != own_id).map(|id| (*id, follower));
        Self {
            own_id,
            followers: followers.collect(),
            assignment,
            epoch_start: log_end,
            asked: BTreeSet::new(),
            is_asking: false,
            is_uncertain: false,
        }
    }

    /// The controller has decided something in the same epoch.
    pub fn reassign(&mut self, assignment: Assignment, log_end: Offset, now: Instant) {
        if assignment.partition_epoch <= self.assignment.partition_epoch {
            return;
        }
        let fresh = Self::new(self.own_id, assignment, log_end, now);
        let known = |id: &NodeId, new: Follower| (*id, self.followers.get(id).copied().unwrap_or(new));
        self.followers = fresh.followers.iter().map(|(id, new)| known(id, *new)).collect();
        self.assignment = fresh.assignment;
        self.decided();
    }

    /// Whether there is anybody to wait for.
    pub fn is_replicated(&self) -> bool {
        !self.followers.is_empty()
    }

    /// Whether everything is committed again that an earlier leader may have committed: its followers know by how much only
    /// later.
    pub fn has_caught_up(&self, high_watermark: Offset) -> bool {
        mistakes::inject!(NewLeaderTellsAnOldEnd => return true);
        high_watermark >= self.epoch_start
    }

    /// How many replicas are in sync.
    pub fn in_sync_count(&self) -> usize {
        self.assignment.isr.len()
    }

    /// Whether enough replicas are in sync for a write that wants all of them. A topic that asks for more than it has is
    /// content with all.
    pub fn has_enough(&self, isr_min: usize) -> bool {
        mistakes::inject!(TooFewReplicasAreEnough => return true);
        self.in_sync_count() >= isr_min.min(self.assignment.replicas.len())
    }

    /// A follower, a process with this `epoch`, has what is in `log`, and asks for more. Whether it begins elsewhere than
    /// before; `None` when it is no replica, or an earlier process of one.
    pub fn fetched(
        &mut self,
        (id, epoch): (NodeId, BrokerEpoch),
        log: Range<Offset>,
        leader_end: Offset,
        now: Instant,
    ) -> Option<bool> {
        let follower = self.followers.get_mut(&id)?;
        if epoch < follower.epoch && epoch != BrokerEpoch(-1) {
            // An earlier process of it.
            return None;
        }
        let has_moved = follower.log_start != log.start;
        let caught_up_at = match () {
            () if log.end >= leader_end => now,
            () if log.end >= follower.leader_end => follower.fetched_at,
            () => follower.caught_up_at,
        };
        let (log_start, log_end) = (log.start, log.end);
        *follower = Follower { epoch, log_start, log_end, fetched_at: now, leader_end, caught_up_at };
        Some(has_moved)
    }

    /// Whether a follower outside of the ISR has what it takes to join right now. Then nothing more is committed without it until
    /// [`LeaderView::next_isr`] has said what becomes of it: a busy leader would be ahead of it again by then, each time.
    pub fn wait_for(&mut self, id: NodeId, high_watermark: Offset, may_join: impl FnOnce() -> bool) -> bool {
        let has_caught_up =
            self.followers.get(&id).is_some_and(|follower| self.has_caught_up_with(follower, high_watermark));
        let is_outside = !self.assignment.isr.contains(&id) && !self.is_asking;
        is_outside && has_caught_up && may_join() && self.asked.insert(id)
    }

    /// Whether a follower has all that was committed, and all that was there when the epoch began.
    fn has_caught_up_with(&self, follower: &Follower, high_watermark: Offset) -> bool {
        mistakes::inject!(JoiningIgnoresTheEpochStart => return follower.log_end >= high_watermark);
        follower.log_end >= high_watermark.max(self.epoch_start)
    }

    /// The follower that a consumer may read from `offset` on, of these nodes: in sync, and with most of them (KIP-392).
    pub fn readable_follower(&self, offset: Offset, nodes: &[NodeId]) -> Option<NodeId> {
        let has_offset = |follower: &Follower| (follower.log_start..=follower.log_end).contains(&offset);
        let in_sync = self.followers.iter().filter(|(id, follower)| {
            nodes.contains(id) && self.assignment.isr.contains(id) && has_offset(follower)
        });
        in_sync.max_by_key(|(_, follower)| follower.log_end).map(|(id, _)| *id)
    }

    /// Where the log begins on the last replica to delete what came before, when the leader's begins at `own_start`. Those
    /// that do not run are not asked.
    pub fn low_watermark(&self, own_start: Offset, runs: impl Fn(NodeId) -> bool) -> Offset {
        let followers = self.followers.iter().filter(|(id, _)| runs(**id));
        followers.map(|(_, follower)| follower.log_start).fold(own_start, Offset::min)
    }

    /// The offset to which the high watermark may advance; `None` while fewer than `isr_min` replicas are in sync. Records
    /// whose flush is due do not count, so that a power loss takes nothing that a consumer has seen.
    pub fn high_watermark(&self, log: LeaderLog, isr_min: usize) -> Option<Offset> {
        let own_end = if log.is_flush_due { log.recovery_point } else { log.end };
        if self.is_replicated() { self.committed_end(own_end, isr_min) } else { Some(own_end) }
    }

    /// Up to where the log is committed when the leader's own goes to `own_end`; `None` when nothing more may be.
    fn committed_end(&self, own_end: Offset, isr_min: usize) -> Option<Offset> {
        mistakes::inject!(TooSmallIsrCommits => let isr_min = 0);
        if !self.has_enough(isr_min) {
            return None;
        }
        let joining = &self.asked;
        mistakes::inject!(JoiningReplicaIsNotAwaited => let joining = const { &BTreeSet::new() });
        let ends = self.assignment.isr.iter().chain(joining).map(|id| {
            let Some(follower) = self.followers.get(id) else { return own_end };
            mistakes::inject!(SentRecordsCountAsReplicated => return follower.leader_end);
            follower.log_end
        });
        mistakes::inject!(FastestReplicaCommits => return ends.max());
        ends.min()
    }

    /// What to ask the controller to make of the ISR, each with the process that is meant (-1 where that does not matter),
    /// if it should be another one. Then it is not asked again before it has decided, [`LeaderView::refused`] or
    /// [`LeaderView::unanswered`]. The controller takes all or nothing, so nobody is in it who may not join: each follower outside of the ISR
    /// is asked about with the process that fetched last.
    pub fn next_isr(
        &mut self,
        high_watermark: Offset,
        leader_end: Offset,
        lag_max: Duration,
        now: Instant,
        may_join: impl Fn(NodeId, BrokerEpoch) -> bool,
    ) -> Option<(Vec<(NodeId, BrokerEpoch)>, i32)> {
        if self.is_asking {
            return None;
        }
        let belongs = |id: &&NodeId| {
            let Some(follower) = self.followers.get(*id) else { return true };
            match self.assignment.isr.contains(id) {
                true => {
                    follower.log_end >= leader_end || now.saturating_since(follower.caught_up_at) <= lag_max
                }
                false => {
                    mistakes::inject!(ReplicaJoinsBeforeItHasCaughtUp => return may_join(**id, follower.epoch));
                    self.has_caught_up_with(follower, high_watermark) && may_join(**id, follower.epoch)
                }
            }
        };
        let mut isr: Vec<NodeId> = self.assignment.replicas.iter().filter(belongs).copied().collect();
        // As Apache Kafka's leaders do, so that tools print the same.
        isr.sort_unstable();
        let is_same =
            isr.len() == self.assignment.isr.len() && isr.iter().all(|id| self.assignment.isr.contains(id));
        if !self.is_uncertain {
            self.asked.clear();
            if is_same {
                return None;
            }
        }
        // What became of an earlier question is known once this one is granted, also when it asks for no change.
        // Apache Kafka's controllers take another order for one, and begin the partition epoch that ends earlier questions.
        if isr == self.assignment.isr {
            isr.reverse();
        }
        self.is_asking = true;
        self.asked.extend(&isr);
        let epoch = |id: &NodeId| self.followers.get(id).map_or(BrokerEpoch(-1), |follower| follower.epoch);
        Some((isr.iter().map(|id| (*id, epoch(id))).collect(), self.assignment.partition_epoch))
    }

    /// The controller did not do what it was asked for last. An earlier question without an answer may still get to it.
    pub fn refused(&mut self) {
        self.is_asking = false;
        if !self.is_uncertain {
            self.asked.clear();
        }
    }

    /// The controller has decided that the ISR is the one that is known here.
    pub fn decided(&mut self) {
        (self.is_asking, self.is_uncertain) = (false, false);
        self.asked.clear();
    }

    /// Nobody knows whether the controller did what it was asked for. Whom it was asked to take counts until it is heard of.
    pub fn unanswered(&mut self) {
        mistakes::inject!(UnansweredIsrChangeIsRefused => return self.refused());
        self.is_uncertain = true;
        mistakes::inject!(IsrChangeIsNotAskedAgain => return);
        self.is_asking = false;
    }
}

#[cfg(test)]
mod tests;
