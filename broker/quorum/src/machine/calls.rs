//! Requests of others to this node, and of this node to others.

use std::time::Duration;

use model::{ErrorCode, Instant, LeaderEpoch, NodeId, Offset, Uuid};

use super::{Action, Call, FETCH_WAIT_MAX, Quorum, QuorumError};
use crate::leader::ParkedFetch;
use crate::role::Role;
use crate::{ChangeStage, LogEnd, ReplicaKey, Reply, ReplyContent, Request, RequestId, VoterChange};

/// How far ahead another node's epoch may be. One election a second for half a year does not get there, and a made up one could
/// leave no epochs for later.
const EPOCH_LEAP_MAX: i32 = 1 << 24;

/// Whether a log may end so whose replica wants votes in `epoch`.
fn may_end(log_end: LogEnd, epoch: LeaderEpoch, is_pre_vote: bool) -> bool {
    log_end.offset.0 >= 0
        && log_end.epoch.0 >= 0
        && (log_end.epoch < epoch || is_pre_vote && log_end.epoch == epoch)
}

impl Quorum {
    pub(super) fn refusal(&self, error: ErrorCode) -> Reply {
        // Hearsay is not passed on: two nodes could tell each other for ever of a leader that is gone.
        let leader = match &self.role {
            Role::Leader(_) => Some(self.own_id()),
            Role::Follower(follower) if follower.has_fetched => Some(follower.leader),
            _ => None,
        };
        Reply { error, epoch: self.election.epoch, leader, content: ReplyContent::Nothing }
    }

    pub(super) fn answer(
        &mut self,
        id: RequestId,
        request: Request,
        now: Instant,
        actions: &mut Vec<Action>,
    ) {
        let is_stale = |epoch: LeaderEpoch| epoch < self.election.epoch;
        let reply = match request {
            _ if matches!(self.role, Role::Idle) || self.is_stopping => {
                self.refusal(ErrorCode::BrokerNotAvailable)
            }
            Request::Vote { epoch, log_end, is_pre_vote, .. } if !may_end(log_end, epoch, is_pre_vote) => {
                self.refusal(ErrorCode::InvalidRequest)
            }
            Request::Vote { epoch, .. }
            | Request::BeginEpoch { epoch, .. }
            | Request::EndEpoch { epoch, .. }
                if is_stale(epoch) =>
            {
                self.refusal(ErrorCode::FencedLeaderEpoch)
            }
            Request::Vote { epoch, candidate: ReplicaKey { id, .. }, .. }
            | Request::BeginEpoch { epoch, leader: id }
            | Request::EndEpoch { epoch, leader: id, .. }
                if id.0 < 0 || epoch.0.saturating_sub(self.election.epoch.0) > EPOCH_LEAP_MAX =>
            {
                self.refusal(ErrorCode::InvalidRequest)
            }
            Request::Vote { epoch, candidate, voter, log_end, is_pre_vote } => {
                let own = self.config.replica;
                if voter.id != own.id || ![Uuid::ZERO, own.directory_id].contains(&voter.directory_id) {
                    self.refusal(ErrorCode::InvalidVoterKey)
                } else {
                    self.adopt(epoch, None, now, actions);
                    self.vote(candidate, log_end, is_pre_vote, now)
                }
            }
            Request::BeginEpoch { epoch, leader } => {
                self.adopt(epoch, Some(leader), now, actions);
                self.refusal(if self.election.leader == Some(leader) {
                    ErrorCode::None
                } else {
                    ErrorCode::InvalidRequest
                })
            }
            Request::EndEpoch { epoch, leader, successors } => {
                self.adopt(epoch, Some(leader), now, actions);
                self.succeed(leader, &successors, now);
                self.refusal(ErrorCode::None)
            }
            Request::Fetch { epoch, replica, log_end, high_watermark, wait_max } => {
                let deadline = now + wait_max.min(FETCH_WAIT_MAX);
                let parked = ParkedFetch { id, log_end, high_watermark, deadline };
                match self.fetch(epoch, replica, parked, now, actions) {
                    Some(reply) => reply,
                    None => return,
                }
            }
            Request::ChangeVoters { epoch, change, stage } => {
                match self.change_voters(id, epoch, change, stage, now, actions) {
                    Some(reply) => reply,
                    None => return,
                }
            }
        };
        actions.push(Action::Reply { id, reply });
    }

    /// Who is to be asked something in this role, and from when on.
    pub(super) fn wanted_calls(&self) -> Vec<(NodeId, Instant)> {
        let own_id = self.own_id();
        let others = self.voters().iter().map(|voter| voter.key).filter(|voter| voter.id != own_id);
        let at_once = |id| (id, Instant::default());
        let wanted: Vec<(NodeId, Instant)> = match &self.role {
            _ if self.awaits_log_end => Vec::new(),
            Role::Prospective(ballot) | Role::Candidate(ballot) => {
                others.map(|voter| voter.id).filter(|id| ballot.is_open(*id)).map(at_once).collect()
            }
            Role::Leader(leader) => {
                let silence = self.config.timeouts.fetch / 2;
                let due = |voter| match leader.has_fetched(voter) {
                    true => leader.heard_at(voter) + silence,
                    false => Instant::default(),
                };
                others.map(|voter| (voter.id, due(voter))).collect()
            }
            Role::Resigned { successors, .. } => successors.iter().copied().map(at_once).collect(),
            Role::Follower(follower) => {
                let may_fetch =
                    !follower.is_busy && self.log.flushed_end() == self.log.end() && !self.is_stopping;
                may_fetch.then(|| at_once(follower.leader)).into_iter().collect()
            }
            // Anybody may know the leader.
            Role::Unattached { .. } if !self.is_voter() && !self.is_stopping => {
                others.map(|voter| voter.id).chain(self.config.servers.iter().copied()).map(at_once).collect()
            }
            Role::Idle | Role::Unattached { .. } => Vec::new(),
        };
        let free = |(id, due): (NodeId, Instant)| match self.calls.get(&id) {
            None => Some((id, due)),
            Some(Call { id: None, not_before }) => Some((id, due.max(*not_before))),
            Some(Call { id: Some(_), .. }) => None,
        };
        wanted.into_iter().filter_map(free).collect()
    }

    pub(super) fn ask_others(&mut self, now: Instant, actions: &mut Vec<Action>) {
        for (to, due) in self.wanted_calls() {
            if due > now {
                continue;
            }
            let Some(request) = self.request_to(to, now) else { continue };
            let id = RequestId(self.next_request);
            self.next_request += 1;
            self.calls.insert(to, Call { id: Some(id), not_before: now });
            actions.push(Action::Ask { to, id, request });
        }
    }

    pub(super) fn request_to(&mut self, to: NodeId, now: Instant) -> Option<Request> {
        let (epoch, own) = (self.election.epoch, self.config.replica);
        let change = self.wanted_change();
        if let (Role::Follower(follower), Some(change)) = (&mut self.role, change)
            && now >= follower.look_at
        {
            follower.look_at = now + self.config.timeouts.fetch;
            let stage = match change {
                // What is awaited here must not need this node's next fetch.
                VoterChange::Add(_) | VoterChange::Update(_) => ChangeStage::Appended,
                VoterChange::Remove(_) => ChangeStage::Committed,
            };
            return Some(Request::ChangeVoters { epoch: Some(epoch), change, stage });
        }
        let directory_of = |id| self.voters().get(id).map_or(Uuid::ZERO, |voter| voter.key.directory_id);
        let vote = |is_pre_vote| Request::Vote {
            epoch,
            candidate: own,
            voter: ReplicaKey { id: to, directory_id: directory_of(to) },
            log_end: self.log.last(),
            is_pre_vote,
        };
        Some(match &self.role {
            Role::Idle => return None,
            Role::Prospective(_) => vote(true),
            Role::Candidate(_) => vote(false),
            Role::Leader(_) => Request::BeginEpoch { epoch, leader: own.id },
            Role::Resigned { successors, .. } => {
                Request::EndEpoch { epoch, leader: own.id, successors: successors.clone() }
            }
            Role::Follower(_) | Role::Unattached { .. } => Request::Fetch {
                epoch,
                replica: own,
                log_end: self.log.last(),
                high_watermark: Some(self.committed.unwrap_or(Offset(0))),
                // Who asks for the leader need not wait for its news.
                wait_max: if matches!(self.role, Role::Follower(_)) {
                    FETCH_WAIT_MAX
                } else {
                    Duration::ZERO
                },
            },
        })
    }

    pub(super) fn answered(
        &mut self,
        from: NodeId,
        id: RequestId,
        reply: Option<Reply>,
        now: Instant,
        actions: &mut Vec<Action>,
    ) -> Result<(), QuorumError> {
        let retry = self.config.timeouts.retry;
        let call = self.calls.get_mut(&from).filter(|call| call.id == Some(id));
        let is_awaited = call.is_some();
        if let Some(call) = call {
            call.id = None;
            if reply.is_none_or(|reply| !reply.error.is_none()) {
                call.not_before = now + retry;
            }
        }
        let Some(reply) = reply else { return Ok(()) };
        mistakes::inject!(LatePreVoteIsAVote if matches!(self.role, Role::Candidate(_)) => let is_awaited = true);
        // A voter of Apache Kafka's names the leader that it had, also while it would vote for another.
        let is_vote_against_leader = matches!(self.role, Role::Prospective(_))
            && matches!(reply.content, ReplyContent::Vote { is_granted: true })
            && (reply.epoch, reply.leader) == (self.election.epoch, self.election.leader);
        // An answer to what was asked in another role tells of elections alone.
        if !is_vote_against_leader && self.adopt(reply.epoch, reply.leader, now, actions) || !is_awaited {
            return Ok(());
        }
        if !reply.error.is_none() {
            if reply.epoch == self.election.epoch && reply.leader.is_none() {
                self.succeed(from, &[], now);
            }
            return Ok(());
        }
        match (&mut self.role, reply.content) {
            (Role::Prospective(ballot) | Role::Candidate(ballot), ReplyContent::Vote { is_granted }) => {
                if is_granted { &mut ballot.granted } else { &mut ballot.refused }.insert(from);
                self.count_votes(now, actions)?;
            }
            (Role::Follower(_), ReplyContent::Fetch { high_watermark, fetched }) => {
                self.follow(id, high_watermark, fetched, now, actions)?;
            }
            (Role::Resigned { successors, .. }, ReplyContent::Nothing) => successors.retain(|id| *id != from),
            (Role::Leader(_), ReplyContent::Nothing) => {
                // It knows now; it will fetch, or be told again.
                self.calls.insert(from, Call { id: None, not_before: now + self.config.timeouts.fetch / 2 });
            }
            _ => {}
        }
        Ok(())
    }
}
