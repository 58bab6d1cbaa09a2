//! The log from its leader to the others: what a replica gets, what it does with that, and what is committed.

use std::cmp::Ordering;

use model::{ErrorCode, Instant, LeaderEpoch, Offset};

use super::{Action, Call, Quorum, QuorumError};
use crate::leader::ParkedFetch;
use crate::role::Role;
use crate::{Fetched, LogEnd, ReplicaKey, Reply, ReplyContent, RequestId, SnapshotId};

impl Quorum {
    /// Commits what is committed now. A leader's high watermark moves only once it includes a record of its own epoch,
    /// because only then is what came before safe from an older leader; a follower's is what its leader says, as far as
    /// this node has it on disk.
    pub(super) fn advance(&mut self, now: Instant, actions: &mut Vec<Action>) {
        let voters = self.voters.current();
        let committed = match &mut self.role {
            Role::Leader(leader) => {
                let end = leader.replicated_end(voters, self.config.replica.id, self.log.flushed_end());
                if end <= leader.leadership.epoch_start {
                    return;
                }
                leader.high_watermark = leader.high_watermark.max(Some(end));
                // The others may have it on disk before this node.
                end.min(self.log.flushed_end())
            }
            Role::Follower(follower) => follower.high_watermark.min(self.log.flushed_end()),
            _ => return,
        };
        if committed.0 > 0 && self.committed < Some(committed) {
            self.committed = Some(committed);
            self.snapshot.committed();
            actions.push(Action::Commit(committed));
            if self.voters.commit(committed) {
                self.voters_are_bootstrap = false;
                self.end_change(now, actions);
            }
        }
    }

    /// `None` when the fetch waits for news.
    pub(super) fn fetch(
        &mut self,
        epoch: LeaderEpoch,
        replica: ReplicaKey,
        fetch: ParkedFetch,
        now: Instant,
        actions: &mut Vec<Action>,
    ) -> Option<Reply> {
        match epoch.cmp(&self.election.epoch) {
            Ordering::Less => return Some(self.refusal(ErrorCode::FencedLeaderEpoch)),
            Ordering::Greater => return Some(self.refusal(ErrorCode::UnknownLeaderEpoch)),
            Ordering::Equal => {}
        }
        let offered = self.offer(fetch.log_end);
        let voters = self.voters.current();
        let Role::Leader(leader) = &mut self.role else {
            return Some(self.refusal(ErrorCode::NotLeaderOrFollower));
        };
        if let Fetched::Diverging(_) | Fetched::Snapshot(_) = offered {
            leader.heard(voters, replica, now);
            mistakes::inject!(DivergingVoterCountsForTheCommit => leader.fetched(voters, replica, fetch.log_end.offset, self.log.end(), now));
            mistakes::inject!(DivergingVoterCountsForTheCommit => self.advance(now, actions));
            return Some(self.fetched(offered));
        }
        leader.fetched(voters, replica, fetch.log_end.offset, self.log.end(), now);
        leader.park(fetch);
        self.advance(now, actions);
        None
    }

    /// What a replica gets whose log ends there.
    pub(super) fn offer(&self, replica_end: LogEnd) -> Fetched {
        let start = self.log.start();
        let is_new = replica_end == LogEnd::default() && start.offset == Offset(0);
        let is_behind = replica_end.offset < start.offset
            || replica_end.offset == start.offset && replica_end.epoch != start.epoch
            || replica_end.epoch < start.epoch;
        if !is_new
            && is_behind
            && let Some(snapshot) = self.snapshot.newest()
        {
            return Fetched::Snapshot(snapshot);
        }
        let common = self.log.end_of(replica_end.epoch);
        if !is_new && (common.epoch != replica_end.epoch || common.offset < replica_end.offset) {
            Fetched::Diverging(common)
        } else if self.log.end() > replica_end.offset {
            Fetched::Records
        } else {
            Fetched::Nothing
        }
    }

    pub(super) fn fetched(&self, fetched: Fetched) -> Reply {
        let high_watermark = match &self.role {
            Role::Leader(leader) => leader.high_watermark,
            _ => None,
        };
        Reply { content: ReplyContent::Fetch { high_watermark, fetched }, ..self.refusal(ErrorCode::None) }
    }

    /// Answers the fetches for which there is news, or no time left.
    pub(super) fn answer_parked(&mut self, now: Instant, actions: &mut Vec<Action>) {
        let Role::Leader(leader) = &mut self.role else { return };
        for fetch in leader.take_parked(self.log.end(), now) {
            actions.push(Action::Reply { id: fetch.id, reply: self.fetched(self.offer(fetch.log_end)) });
        }
    }

    pub(super) fn follow(
        &mut self,
        id: RequestId,
        high_watermark: Option<Offset>,
        fetched: Fetched,
        now: Instant,
        actions: &mut Vec<Action>,
    ) -> Result<(), QuorumError> {
        let Role::Follower(follower) = &mut self.role else { return Ok(()) };
        follower.until = now + self.config.timeouts.fetch;
        follower.has_fetched = true;
        follower.high_watermark = follower.high_watermark.max(high_watermark.unwrap_or(Offset(0)));
        match fetched {
            Fetched::Nothing => self.advance(now, actions),
            Fetched::Records => {
                follower.is_busy = true;
                actions.push(Action::Replicate(id));
            }
            Fetched::Snapshot(id) => {
                follower.is_busy = true;
                actions.push(Action::FetchSnapshot { from: follower.leader, id });
            }
            Fetched::Diverging(end) => {
                let end = self.log.common_end(end);
                if let Some(committed) = self.committed.filter(|committed| end < *committed) {
                    return Err(QuorumError::CommittedIsLost(end, committed));
                }
                actions.push(Action::Truncate(end));
                self.log.truncate(end);
                mistakes::inject!(CutOffVotersStillCount => return Ok(()));
                self.voters.truncate(end);
            }
        }
        Ok(())
    }

    /// A snapshot has come. It replaces the log only while nobody counts on that.
    pub(super) fn install(&mut self, id: SnapshotId, now: Instant, actions: &mut Vec<Action>) {
        let is_following = matches!(&self.role, Role::Follower(follower) if follower.is_busy);
        if is_following && self.committed < Some(id.end_offset) {
            actions.push(Action::InstallSnapshot(id));
        } else {
            self.free_follower(true, now);
        }
    }

    /// What a follower was given has come to its end.
    pub(super) fn free_follower(&mut self, has_failed: bool, now: Instant) {
        if let Role::Follower(follower) = &mut self.role {
            follower.is_busy = false;
            if has_failed {
                let not_before = now + self.config.timeouts.retry;
                self.calls.insert(follower.leader, Call { id: None, not_before });
            }
        }
    }
}
