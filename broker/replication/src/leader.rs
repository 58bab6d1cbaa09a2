//! The leader's state for one partition: the progress of its followers, the ISR and the high
//! watermark.
//!
//! The rules are Kafka's. Each fetch reports the follower's log end offset. A record is committed
//! once the maximal ISR has it: the ISR, and the replicas that a pending AlterPartition request
//! would add. The high watermark does not advance while fewer than `min.insync.replicas` are in
//! sync. A follower leaves the ISR if it has not caught up for `replica.lag.time.max.ms`, and
//! rejoins once it has reached both the high watermark and the start of the leader epoch.
//!
//! The controller may elect any member of the ISR that it has stored, and the leader learns of that
//! ISR only later. So the leader waits for a joining follower from before its request, and for a
//! leaving follower until the removal is in the metadata. Otherwise a record could be committed
//! without a replica that is elected next, and the other replicas would then truncate that record.

mod full_disks;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use model::{BrokerEpoch, Instant, NodeId, Offset};

use full_disks::FullDisks;

/// A partition's replicas and ISR, as the controller has committed them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assignment {
    /// All replicas.
    pub replicas: Vec<NodeId>,
    /// The in-sync replicas.
    pub isr: Vec<NodeId>,
    /// The version of this assignment, which the controller increments with each change.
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
    /// The log end offset when the leader epoch began.
    epoch_start: Offset,
    /// The replicas that the controller may have added to the ISR, or that the next request will
    /// add. Together with the ISR, they form the maximal ISR.
    pending_isr: BTreeSet<NodeId>,
    /// Whether an AlterPartition request is in flight.
    is_request_in_flight: bool,
    /// Whether an earlier AlterPartition request got no response, so that the controller may still
    /// apply it.
    has_unknown_outcome: bool,
    followers: BTreeMap<NodeId, Follower>,
    full: FullDisks,
}

#[derive(Clone, Copy, Debug)]
struct Follower {
    /// The broker epoch of the last fetch; -1 before the first. A proposed ISR states it, so that
    /// the controller rejects a broker that has restarted since that fetch and may have lost
    /// records.
    epoch: BrokerEpoch,
    log_start: Offset,
    log_end: Offset,
    fetched_at: Instant,
    /// The leader's log end offset at the last fetch. A follower that reaches this offset with its
    /// next fetch counts as caught up at `fetched_at`. Under steady writes it may never reach the
    /// current end, and would leave the ISR.
    leader_end: Offset,
    caught_up_at: Instant,
}

impl LeaderView {
    /// The state of a new leader whose log ends at `log_end`. Each follower has the full lag time
    /// to catch up.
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
            pending_isr: BTreeSet::new(),
            is_request_in_flight: false,
            has_unknown_outcome: false,
            full: FullDisks::default(),
        }
    }

    /// Applies a change of the replicas or the ISR within the same leader epoch. An assignment that
    /// is not newer than the current one is ignored.
    pub fn reassign(&mut self, assignment: Assignment, log_end: Offset, now: Instant) {
        if assignment.partition_epoch <= self.assignment.partition_epoch {
            return;
        }
        let fresh = Self::new(self.own_id, assignment, log_end, now);
        let known = |id: &NodeId, new: Follower| (*id, self.followers.get(id).copied().unwrap_or(new));
        self.followers = fresh.followers.iter().map(|(id, new)| known(id, *new)).collect();
        self.assignment = fresh.assignment;
        // Every open request states an older partition epoch, so the controller can no longer apply
        // any of them.
        self.on_isr_confirmed();
    }

    /// Whether the partition has followers.
    pub fn is_replicated(&self) -> bool {
        !self.followers.is_empty()
    }

    /// Whether the high watermark covers everything that an earlier leader may have committed.
    /// Followers learn the high watermark late, so a new leader's may be behind, and a consumer
    /// would see the end of the partition move back.
    pub fn has_caught_up(&self, high_watermark: Offset) -> bool {
        mistakes::inject!(NewLeaderTellsAnOldEnd => return true);
        high_watermark >= self.epoch_start
    }

    /// The size of the ISR.
    pub fn in_sync_count(&self) -> usize {
        self.assignment.isr.len()
    }

    /// Whether the ISR is large enough for an `acks=all` write. `isr_min` is capped at the number of replicas.
    pub fn has_min_isr(&self, isr_min: usize) -> bool {
        mistakes::inject!(TooFewReplicasAreEnough => return true);
        self.in_sync_count() >= isr_min.min(self.assignment.replicas.len())
    }

    /// Records a fetch from a follower whose log covers `log`. Returns whether its log start offset has changed, or
    /// `None` if it is not a replica or its broker epoch is stale.
    pub fn on_fetch(
        &mut self,
        (id, epoch): (NodeId, BrokerEpoch),
        log: Range<Offset>,
        leader_end: Offset,
        now: Instant,
    ) -> Option<bool> {
        let follower = self.followers.get_mut(&id)?;
        if epoch < follower.epoch && epoch != BrokerEpoch(-1) {
            // The fetch is from before a restart of that broker, which may no longer have the
            // records that it reports.
            return None;
        }

        let has_start_changed = follower.log_start != log.start;
        let caught_up_at = if log.end >= leader_end {
            now
        } else if log.end >= follower.leader_end {
            follower.fetched_at
        } else {
            follower.caught_up_at
        };
        let log_start = log.start;
        let log_end = log.end;
        *follower = Follower { epoch, log_start, log_end, fetched_at: now, leader_end, caught_up_at };
        Some(has_start_changed)
    }

    /// Records that a follower still had the whole log at `time`, when its fetch session left the partition out.
    pub fn on_idle_fetch(&mut self, id: NodeId, time: Instant) {
        if let Some(follower) = self.followers.get_mut(&id).filter(|it| it.log_end >= it.leader_end) {
            follower.fetched_at = follower.fetched_at.max(time);
            follower.caught_up_at = follower.caught_up_at.max(time);
        }
    }

    /// Whether a replica is in the ISR.
    pub fn is_in_sync(&self, id: NodeId) -> bool {
        self.assignment.isr.contains(&id)
    }

    /// Whether time alone cannot give [`LeaderView::next_isr`] anything to do: all replicas are in sync, have the log up
    /// to `leader_end` and have disk space, and no request is open.
    pub fn is_settled(&self, leader_end: Offset) -> bool {
        self.followers.iter().all(|(id, follower)| follower.log_end >= leader_end && self.is_in_sync(*id))
            && !self.is_request_in_flight
            && !self.has_unknown_outcome
            && self.pending_isr.is_empty()
            && self.full.is_empty()
    }

    /// Adds a follower that has caught up to the maximal ISR, and returns whether it was added. The
    /// high watermark then waits for the follower until [`LeaderView::next_isr`] decides. Otherwise
    /// the high watermark of a busy leader would have passed the follower again by then, and the
    /// follower would never join.
    pub fn add_to_maximal_isr(
        &mut self,
        id: NodeId,
        high_watermark: Offset,
        may_join: impl FnOnce() -> bool,
    ) -> bool {
        let has_caught_up =
            self.followers.get(&id).is_some_and(|follower| self.has_caught_up_with(follower, high_watermark));
        let is_outside = !self.assignment.isr.contains(&id) && !self.is_request_in_flight;
        let has_space = !self.full.followers.contains(&id);
        is_outside && has_caught_up && has_space && may_join() && self.pending_isr.insert(id)
    }

    /// Whether a follower has every committed record. The high watermark alone does not show that:
    /// a new leader's may be below what the previous leader committed, which can be anything before
    /// the start of this epoch.
    fn has_caught_up_with(&self, follower: &Follower, high_watermark: Offset) -> bool {
        mistakes::inject!(JoiningIgnoresTheEpochStart => return follower.log_end >= high_watermark);
        follower.log_end >= high_watermark.max(self.epoch_start)
    }

    /// The preferred read replica among `nodes`: the in-sync follower with the longest log that has `offset` (KIP-392).
    pub fn readable_follower(&self, offset: Offset, nodes: &[NodeId]) -> Option<NodeId> {
        let has_offset = |follower: &Follower| (follower.log_start..=follower.log_end).contains(&offset);
        let in_sync = self.followers.iter().filter(|(id, follower)| {
            nodes.contains(id) && self.assignment.isr.contains(id) && has_offset(follower)
        });
        in_sync.max_by_key(|(_, follower)| follower.log_end).map(|(id, _)| *id)
    }

    /// The smallest log start offset of the leader (`own_start`) and the live followers.
    /// DeleteRecords waits for this offset.
    pub fn low_watermark(&self, own_start: Offset, is_live: impl Fn(NodeId) -> bool) -> Offset {
        let followers = self.followers.iter().filter(|(id, _)| is_live(**id));
        followers.map(|(_, follower)| follower.log_start).fold(own_start, Offset::min)
    }

    /// The offset to which the high watermark may advance; `None` while fewer than `isr_min` replicas are in sync. Records
    /// whose flush is due do not count, so that a power loss loses nothing that a consumer has seen.
    pub fn high_watermark(&self, log: LeaderLog, isr_min: usize) -> Option<Offset> {
        let own_end = if log.is_flush_due { log.recovery_point } else { log.end };
        if self.is_replicated() { self.committed_end(own_end, isr_min) } else { Some(own_end) }
    }

    /// The smallest log end offset in the maximal ISR; `None` if the ISR is too small to commit.
    fn committed_end(&self, own_end: Offset, isr_min: usize) -> Option<Offset> {
        mistakes::inject!(TooSmallIsrCommits => let isr_min = 0);
        if !self.has_min_isr(isr_min) {
            return None;
        }

        // A follower that has not fetched in this epoch has an unknown end, below every offset, so
        // nothing is committed until it fetches or leaves the ISR.
        let joining = &self.pending_isr;
        mistakes::inject!(JoiningReplicaIsNotAwaited => let joining = const { &BTreeSet::new() });
        let ends = self.assignment.isr.iter().chain(joining).map(|id| {
            let Some(follower) = self.followers.get(id) else { return own_end };
            mistakes::inject!(SentRecordsCountAsReplicated => return follower.leader_end);
            follower.log_end
        });
        mistakes::inject!(FastestReplicaCommits => return ends.max());
        ends.min()
    }

    /// The ISR to request from the controller and the current partition epoch, if a request is
    /// needed. Each replica comes with the broker epoch of its last fetch, or -1 if there is none.
    /// An ISR without the leader is a *handover*: the controller is to elect another leader.
    ///
    /// The controller accepts or rejects the whole ISR, so a follower that fails `may_join` is not
    /// added.
    ///
    /// Only one request is open at a time. This returns `None` until the caller has reported its
    /// outcome with [`LeaderView::on_isr_confirmed`], [`LeaderView::on_isr_rejected`] or
    /// [`LeaderView::on_isr_outcome_unknown`].
    pub fn next_isr(
        &mut self,
        high_watermark: Offset,
        leader_end: Offset,
        lag_max: Duration,
        now: Instant,
        may_join: impl Fn(NodeId, BrokerEpoch) -> bool,
    ) -> Option<(Vec<(NodeId, BrokerEpoch)>, i32)> {
        if self.is_request_in_flight {
            return None;
        }

        let belongs = |id: &&NodeId| {
            let Some(follower) = self.followers.get(*id) else { return true };
            if self.assignment.isr.contains(id) {
                follower.log_end >= leader_end || now.saturating_since(follower.caught_up_at) <= lag_max
            } else {
                mistakes::inject!(ReplicaJoinsBeforeItHasCaughtUp => return may_join(**id, follower.epoch));
                self.has_caught_up_with(follower, high_watermark) && may_join(**id, follower.epoch)
            }
        };

        let mut isr: Vec<NodeId> = self.assignment.replicas.iter().filter(belongs).copied().collect();
        self.apply_full_disks(&mut isr, high_watermark, (lag_max, now), &may_join);

        let is_handover = self.assignment.replicas.contains(&self.own_id) && !isr.contains(&self.own_id);
        if is_handover {
            assert!(!isr.is_empty(), "a leader hands its partition over to no replica");
            assert!(
                isr.iter().all(|id| self.is_in_sync(*id)),
                "a leader hands its partition over to a replica outside the ISR"
            );
        }

        // Sorted like Apache Kafka's, so that tools print the same.
        isr.sort_unstable();

        let is_same =
            isr.len() == self.assignment.isr.len() && isr.iter().all(|id| self.assignment.isr.contains(id));
        if !self.has_unknown_outcome {
            self.pending_isr.clear();
            if is_same {
                return None;
            }
        }

        // Once this request succeeds, even without a change, the outcome of earlier ones is known. Apache Kafka's
        // controllers treat a different order as a change and bump the partition epoch, which fences the earlier
        // requests.
        if isr == self.assignment.isr {
            isr.reverse();
        }

        self.is_request_in_flight = true;
        self.pending_isr.extend(&isr);
        let epoch = |id: &NodeId| self.followers.get(id).map_or(BrokerEpoch(-1), |follower| follower.epoch);
        Some((isr.iter().map(|id| (*id, epoch(id))).collect(), self.assignment.partition_epoch))
    }

    /// Records that the controller has rejected the last request. An earlier request whose outcome
    /// is unknown may still reach the controller, so its replicas stay in the maximal ISR.
    pub fn on_isr_rejected(&mut self) {
        self.is_request_in_flight = false;
        if !self.has_unknown_outcome {
            self.pending_isr.clear();
        }
    }

    /// Records that the controller has the same ISR as this leader, which ends all open requests.
    pub fn on_isr_confirmed(&mut self) {
        self.is_request_in_flight = false;
        self.has_unknown_outcome = false;
        self.pending_isr.clear();
    }

    /// Records that the last request got no response. Its replicas stay in the maximal ISR until a
    /// later request or the metadata shows the outcome: the controller may have added them, and
    /// could elect one that lacks the records committed meanwhile.
    pub fn on_isr_outcome_unknown(&mut self) {
        mistakes::inject!(UnansweredIsrChangeIsRefused => return self.on_isr_rejected());
        self.has_unknown_outcome = true;
        mistakes::inject!(IsrChangeIsNotAskedAgain => return);
        self.is_request_in_flight = false;
    }
}

#[cfg(test)]
mod tests;
