//! Inbound and outbound Raft requests.

use std::time::Duration;

use model::{ErrorCode, Instant, LeaderEpoch, NodeId, Offset, Uuid};

use super::{Action, Call, FETCH_WAIT_MAX, Quorum, QuorumError};
use crate::leader::ParkedFetch;
use crate::role::Role;
use crate::{ChangeStage, LogEnd, ReplicaKey, Reply, ReplyContent, Request, RequestId, VoterChange};

/// The most that another node's epoch may be ahead. One election per second for half a year stays below it, while a
/// forged epoch could otherwise exhaust the epoch range.
const EPOCH_JUMP_MAX: i32 = 1 << 24;

/// Whether `log_end` is possible for a candidate in `epoch`.
fn is_valid_log_end(log_end: LogEnd, epoch: LeaderEpoch, is_pre_vote: bool) -> bool {
    log_end.offset.0 >= 0
        && log_end.epoch.0 >= 0
        && (log_end.epoch < epoch || is_pre_vote && log_end.epoch == epoch)
}

impl Quorum {
    pub(super) fn error_reply(&self, error: ErrorCode) -> Reply {
        // Name only a leader with direct contact, or two nodes could report a dead leader to each other forever.
        let leader = match &self.role {
            Role::Leader(_) => Some(self.own_id()),
            Role::Follower(follower) if follower.has_fetched => Some(follower.leader),
            _ => None,
        };
        Reply { error, epoch: self.election.epoch, leader, content: ReplyContent::Nothing }
    }

    pub(super) fn handle_request(
        &mut self,
        id: RequestId,
        request: Request,
        now: Instant,
        actions: &mut Vec<Action>,
    ) {
        let is_stale = |epoch: LeaderEpoch| epoch < self.election.epoch;
        let reply = match request {
            _ if matches!(self.role, Role::Idle) || self.is_stopping => {
                self.error_reply(ErrorCode::BrokerNotAvailable)
            }
            Request::Vote { epoch, log_end, is_pre_vote, .. }
                if !is_valid_log_end(log_end, epoch, is_pre_vote) =>
            {
                self.error_reply(ErrorCode::InvalidRequest)
            }
            Request::Vote { epoch, .. }
            | Request::BeginEpoch { epoch, .. }
            | Request::EndEpoch { epoch, .. }
                if is_stale(epoch) =>
            {
                self.error_reply(ErrorCode::FencedLeaderEpoch)
            }
            Request::Vote { epoch, candidate: ReplicaKey { id, .. }, .. }
            | Request::BeginEpoch { epoch, leader: id }
            | Request::EndEpoch { epoch, leader: id, .. }
                if id.0 < 0 || epoch.0.saturating_sub(self.election.epoch.0) > EPOCH_JUMP_MAX =>
            {
                self.error_reply(ErrorCode::InvalidRequest)
            }
            Request::Vote { epoch, candidate, voter, log_end, is_pre_vote } => {
                let own = self.config.replica;
                if voter.id != own.id || ![Uuid::ZERO, own.directory_id].contains(&voter.directory_id) {
                    self.error_reply(ErrorCode::InvalidVoterKey)
                } else {
                    self.adopt(epoch, None, now, actions);
                    self.handle_vote(candidate, log_end, is_pre_vote, now)
                }
            }
            Request::BeginEpoch { epoch, leader } => {
                self.adopt(epoch, Some(leader), now, actions);
                self.error_reply(if self.election.leader == Some(leader) {
                    ErrorCode::None
                } else {
                    ErrorCode::InvalidRequest
                })
            }
            Request::EndEpoch { epoch, leader, successors } => {
                self.adopt(epoch, Some(leader), now, actions);
                self.on_leader_resigned(leader, &successors, now);
                self.error_reply(ErrorCode::None)
            }
            Request::Fetch { epoch, replica, log_end, high_watermark, wait_max } => {
                let deadline = now + wait_max.min(FETCH_WAIT_MAX);
                let parked = ParkedFetch { id, log_end, high_watermark, deadline };
                match self.handle_fetch(epoch, replica, parked, now, actions) {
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

    /// The nodes that the current role must send a request to, each with the earliest time.
    pub(super) fn due_requests(&self) -> Vec<(NodeId, Instant)> {
        let own_id = self.own_id();
        let others = self.voters().iter().map(|voter| voter.key).filter(|voter| voter.id != own_id);
        let immediately = |id| (id, Instant::default());
        let requested: Vec<(NodeId, Instant)> = match &self.role {
            _ if self.awaits_log_end => Vec::new(),
            Role::Prospective(ballot) | Role::Candidate(ballot) => {
                others.map(|voter| voter.id).filter(|id| ballot.is_open(*id)).map(immediately).collect()
            }
            Role::Leader(leader) => {
                let resend_interval = self.config.timeouts.fetch / 2;
                let due = |voter| {
                    if leader.has_fetched(voter) {
                        leader.last_contact(voter) + resend_interval
                    } else {
                        Instant::default()
                    }
                };
                others.map(|voter| (voter.id, due(voter))).collect()
            }
            Role::Resigned { successors, .. } => successors.iter().copied().map(immediately).collect(),
            Role::Follower(follower) => {
                let may_fetch =
                    !follower.is_busy && self.log.flushed_end() == self.log.end() && !self.is_stopping;
                may_fetch.then(|| immediately(follower.leader)).into_iter().collect()
            }
            // Any voter or bootstrap server may know the leader.
            Role::Unattached { .. } if !self.is_voter() && !self.is_stopping => others
                .map(|voter| voter.id)
                .chain(self.config.bootstrap_servers.iter().copied())
                .map(immediately)
                .collect(),
            Role::Idle | Role::Unattached { .. } => Vec::new(),
        };

        let if_idle = |(id, due): (NodeId, Instant)| match self.calls.get(&id) {
            None => Some((id, due)),
            Some(Call { id: None, not_before }) => Some((id, due.max(*not_before))),
            Some(Call { id: Some(_), .. }) => None,
        };
        requested.into_iter().filter_map(if_idle).collect()
    }

    pub(super) fn send_requests(&mut self, now: Instant, actions: &mut Vec<Action>) {
        for (to, due) in self.due_requests() {
            if due > now {
                continue;
            }
            let Some(request) = self.request_to(to, now) else { continue };
            let id = RequestId(self.next_request);
            self.next_request += 1;
            self.calls.insert(to, Call { id: Some(id), not_before: now });
            actions.push(Action::SendRequest { to, id, request });
        }
    }

    pub(super) fn request_to(&mut self, to: NodeId, now: Instant) -> Option<Request> {
        let epoch = self.election.epoch;
        let own = self.config.replica;
        let change = self.needed_change();
        if let (Role::Follower(follower), Some(change)) = (&mut self.role, change)
            && now >= follower.check_entry_at
        {
            follower.check_entry_at = now + self.config.timeouts.fetch;
            let stage = match change {
                // The response must not depend on this node's next fetch.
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
                // A fetch that only discovers the leader need not be parked.
                wait_max: if matches!(self.role, Role::Follower(_)) {
                    FETCH_WAIT_MAX
                } else {
                    Duration::ZERO
                },
            },
        })
    }

    pub(super) fn handle_response(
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
        // An Apache Kafka voter names its previous leader even while it grants a pre-vote.
        let is_vote_against_leader = matches!(self.role, Role::Prospective(_))
            && matches!(reply.content, ReplyContent::Vote { is_granted: true })
            && (reply.epoch, reply.leader) == (self.election.epoch, self.election.leader);

        // A response to a request from an earlier role only updates the epoch and the leader.
        if !is_vote_against_leader && self.adopt(reply.epoch, reply.leader, now, actions) || !is_awaited {
            return Ok(());
        }

        if !reply.error.is_none() {
            if reply.epoch == self.election.epoch && reply.leader.is_none() {
                self.on_leader_resigned(from, &[], now);
            }
            return Ok(());
        }

        match (&mut self.role, reply.content) {
            (Role::Prospective(ballot) | Role::Candidate(ballot), ReplyContent::Vote { is_granted }) => {
                if is_granted { &mut ballot.granted } else { &mut ballot.refused }.insert(from);
                self.count_votes(now, actions)?;
            }
            (Role::Follower(_), ReplyContent::Fetch { high_watermark, fetched }) => {
                self.handle_fetch_response(id, high_watermark, fetched, now, actions)?;
            }
            (Role::Resigned { successors, .. }, ReplyContent::Nothing) => successors.retain(|id| *id != from),
            (Role::Leader(_), ReplyContent::Nothing) => {
                // The voter knows the epoch now. If it does not fetch, BeginQuorumEpoch is sent again.
                self.calls.insert(from, Call { id: None, not_before: now + self.config.timeouts.fetch / 2 });
            }
            _ => {}
        }
        Ok(())
    }
}
