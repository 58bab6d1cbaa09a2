//! Log replication: serving fetches, applying fetch responses, and advancing the high watermark.

use std::cmp::Ordering;

use model::{ErrorCode, Instant, LeaderEpoch, Offset};

use super::{Action, Call, Quorum, QuorumError};
use crate::leader::ParkedFetch;
use crate::role::Role;
use crate::{Fetched, LogEnd, ReplicaKey, Reply, ReplyContent, RequestId, SnapshotId};

impl Quorum {
    /// Advances the committed offset. A leader's high watermark moves only once it includes a record of its own epoch,
    /// because only then can no other leader overwrite the earlier records. A follower uses the leader's high watermark,
    /// up to its own flushed offset.
    pub(super) fn advance_commit(&mut self, now: Instant, actions: &mut Vec<Action>) {
        let voters = self.voters.current();
        let committed = match &mut self.role {
            Role::Leader(leader) => {
                let end = leader.replicated_end(voters, self.config.replica.id, self.log.flushed_end());
                if end <= leader.leadership.epoch_start {
                    return;
                }
                leader.high_watermark = leader.high_watermark.max(Some(end));
                // The followers may flush before the leader does.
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
                self.complete_change(now, actions);
            }
        }
    }

    /// Returns `None` if the fetch is parked.
    pub(super) fn handle_fetch(
        &mut self,
        epoch: LeaderEpoch,
        replica: ReplicaKey,
        fetch: ParkedFetch,
        now: Instant,
        actions: &mut Vec<Action>,
    ) -> Option<Reply> {
        match epoch.cmp(&self.election.epoch) {
            Ordering::Less => return Some(self.error_reply(ErrorCode::FencedLeaderEpoch)),
            Ordering::Greater => return Some(self.error_reply(ErrorCode::UnknownLeaderEpoch)),
            Ordering::Equal => {}
        }

        let result = self.fetch_result(fetch.log_end);
        let voters = self.voters.current();
        let Role::Leader(leader) = &mut self.role else {
            return Some(self.error_reply(ErrorCode::NotLeaderOrFollower));
        };

        if let Fetched::Diverging(_) | Fetched::Snapshot(_) = result {
            leader.record_contact(voters, replica, now);
            mistakes::inject!(DivergingVoterCountsForTheCommit => leader.record_fetch(voters, replica, fetch.log_end.offset, self.log.end(), now));
            mistakes::inject!(DivergingVoterCountsForTheCommit => self.advance_commit(now, actions));
            return Some(self.fetch_reply(result));
        }

        leader.record_fetch(voters, replica, fetch.log_end.offset, self.log.end(), now);
        leader.park(fetch);
        self.advance_commit(now, actions);
        None
    }

    /// Decides what to send to a replica whose log ends at `replica_end`.
    pub(super) fn fetch_result(&self, replica_end: LogEnd) -> Fetched {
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

    pub(super) fn fetch_reply(&self, fetched: Fetched) -> Reply {
        let high_watermark = match &self.role {
            Role::Leader(leader) => leader.high_watermark,
            _ => None,
        };
        Reply {
            content: ReplyContent::Fetch { high_watermark, fetched },
            ..self.error_reply(ErrorCode::None)
        }
    }

    /// Completes the parked fetches that have new data or have expired.
    pub(super) fn complete_parked_fetches(&mut self, now: Instant, actions: &mut Vec<Action>) {
        let Role::Leader(leader) = &mut self.role else { return };
        for fetch in leader.take_parked(self.log.end(), now) {
            actions.push(Action::Reply {
                id: fetch.id,
                reply: self.fetch_reply(self.fetch_result(fetch.log_end)),
            });
        }
    }

    pub(super) fn handle_fetch_response(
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
            Fetched::Nothing => self.advance_commit(now, actions),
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
                    return Err(QuorumError::CommittedDataLost(end, committed));
                }
                actions.push(Action::Truncate(end));
                self.log.truncate(end);
                mistakes::inject!(CutOffVotersStillCount => return Ok(()));
                self.voters.truncate(end);
            }
        }
        Ok(())
    }

    /// Installs a fetched snapshot, unless the role has changed or the log is already committed past it.
    pub(super) fn install(&mut self, id: SnapshotId, now: Instant, actions: &mut Vec<Action>) {
        let is_following = matches!(&self.role, Role::Follower(follower) if follower.is_busy);
        if is_following && self.committed < Some(id.end_offset) {
            actions.push(Action::InstallSnapshot(id));
        } else {
            self.finish_fetch(/* has_failed */ true, now);
        }
    }

    /// The follower has finished with a fetch response and may fetch again, after a backoff if it failed.
    pub(super) fn finish_fetch(&mut self, has_failed: bool, now: Instant) {
        if let Role::Follower(follower) = &mut self.role {
            follower.is_busy = false;
            if has_failed {
                let not_before = now + self.config.timeouts.retry;
                self.calls.insert(follower.leader, Call { id: None, not_before });
            }
        }
    }
}
