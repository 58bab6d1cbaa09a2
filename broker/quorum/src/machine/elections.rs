//! Leader election: timeouts, pre-votes, votes, the first batch of an epoch, and resignation.

use std::collections::BTreeSet;

use model::{ErrorCode, Instant, LeaderEpoch, NodeId, Offset, Uuid};
use wire::leader_change_message::Voter as LeaderChangeVoter;
use wire::{KRaftVersionRecord, LeaderChangeMessage};

use super::{Action, Leadership, Quorum, QuorumError};
use crate::leader::Leader;
use crate::role::{Ballot, Follower, Role};
use crate::{
    ControlBatch, ControlRecord, ElectionState, LogEnd, ReplicaKey, Reply, ReplyContent, VoterChange,
};

impl Quorum {
    pub(super) fn start(&mut self, now: Instant, actions: &mut Vec<Action>) -> Result<(), QuorumError> {
        if self.is_voter() && self.voters().len() == 1 {
            return self.campaign(now, actions);
        }

        if self.election.leader == Some(self.own_id()) {
            // The other voters may still follow this node, which is no longer the leader.
            self.resign(now, actions);
            return Ok(());
        }

        // Pre-votes are rejected while there is a leader, so a short wait is safe.
        let until = self.random_deadline(now, self.config.timeouts.election / 5);
        self.transition_to(Role::Unattached { until }, actions);
        Ok(())
    }

    /// Changes the role, and fails the pending requests of a former leader.
    pub(super) fn transition_to(&mut self, role: Role, actions: &mut Vec<Action>) {
        self.calls.clear();
        if let Role::Leader(leader) = std::mem::replace(&mut self.role, role) {
            self.awaits_log_end = true;
            actions.push(Action::Resign { epoch: leader.leadership.epoch });
            for id in leader.into_waiting() {
                actions.push(Action::Reply { id, reply: self.error_reply(ErrorCode::NotLeaderOrFollower) });
            }
        }
    }

    /// Adopts the epoch and leader that another node reported. Returns whether this node's role changed.
    pub(super) fn adopt(
        &mut self,
        epoch: LeaderEpoch,
        leader: Option<NodeId>,
        now: Instant,
        actions: &mut Vec<Action>,
    ) -> bool {
        // If this node is named as the leader, it either still leads that epoch or did before a restart.
        let leader = leader.filter(|leader| *leader != self.own_id());
        let is_newer = epoch > self.election.epoch;
        let is_settled = matches!(self.role, Role::Leader(_) | Role::Follower(_));
        let is_other = self.election.leader.is_some() && self.election.leader != leader;
        if epoch < self.election.epoch || !is_newer && (leader.is_none() || is_settled || is_other) {
            return false;
        }
        if is_newer {
            self.election = ElectionState { epoch, leader: None, voted: None };
        }

        self.election.leader = leader;
        let role = match leader {
            Some(leader) => Role::Follower(Follower {
                leader,
                until: now + self.config.timeouts.fetch,
                has_fetched: false,
                is_busy: false,
                high_watermark: Offset(0),
                check_entry_at: now + self.config.timeouts.fetch,
            }),
            None => Role::Unattached { until: self.election_deadline(now) },
        };
        self.transition_to(role, actions);
        true
    }

    /// When a voter without a leader starts an election.
    pub(super) fn election_deadline(&mut self, now: Instant) -> Instant {
        let election = self.config.timeouts.election;
        self.random_deadline(now + election, election)
    }

    /// Resigns, also after a restart as the leader, and sends the preferred successors to the other voters.
    pub(super) fn resign(&mut self, now: Instant, actions: &mut Vec<Action>) {
        let own_id = self.own_id();
        let successors = match &self.role {
            Role::Leader(leader) => leader.successors(self.voters(), own_id),
            _ => self.voters().iter().map(|voter| voter.key.id).filter(|id| *id != own_id).collect(),
        };
        let until = self.election_deadline(now);
        self.transition_to(Role::Resigned { until, successors }, actions);
    }

    /// Handles the current role's expired timeouts.
    pub(super) fn handle_timeouts(
        &mut self,
        now: Instant,
        actions: &mut Vec<Action>,
    ) -> Result<(), QuorumError> {
        match &self.role {
            Role::Unattached { until } if now >= *until && self.may_campaign() => {
                self.campaign(now, actions)?
            }
            Role::Resigned { until, .. } if now >= *until && self.may_campaign() => {
                // The current epoch already had a leader.
                self.next_epoch()?;
                self.campaign(now, actions)?;
            }
            // An observer gets no BeginQuorumEpoch. Once the voters know of its resignation, it discovers the new leader.
            Role::Resigned { until, successors }
                if (now >= *until || successors.is_empty()) && !self.may_campaign() && !self.is_stopping =>
            {
                self.transition_to(Role::Unattached { until: now }, actions);
            }
            Role::Prospective(ballot) if now >= ballot.until => {
                let until = self.random_deadline(now, self.config.timeouts.election_backoff_max);
                self.transition_to(Role::Unattached { until }, actions);
            }
            Role::Candidate(ballot) if now >= ballot.until => self.campaign(now, actions)?,
            Role::Follower(follower) if now >= follower.until => {
                if self.may_campaign() {
                    self.campaign(now, actions)?;
                } else {
                    mistakes::inject!(ObserverSticksToASilentLeader => { self.role = Role::Follower(Follower { until: now + self.config.timeouts.fetch, ..*follower }); return Ok(()) });
                    self.transition_to(Role::Unattached { until: now }, actions);
                }
            }
            Role::Leader(leader) if self.check_quorum_deadline(leader).is_some_and(|until| now >= until) => {
                self.resign(now, actions);
            }
            Role::Leader(_) => self.time_out_change(now, actions),
            _ => {}
        }
        Ok(())
    }

    /// The check-quorum deadline: the leader resigns then, unless a majority has fetched in the meantime.
    pub(super) fn check_quorum_deadline(&self, leader: &Leader) -> Option<Instant> {
        let timeout = self.config.timeouts.fetch.mul_f32(1.5);
        Some(leader.majority_contact_at(self.voters(), self.own_id())? + timeout)
    }

    pub(super) fn next_epoch(&mut self) -> Result<(), QuorumError> {
        let epoch = self.election.epoch.0.checked_add(1).ok_or(QuorumError::EpochExhausted)?;
        self.election = ElectionState { epoch: LeaderEpoch(epoch), leader: None, voted: None };
        Ok(())
    }

    /// Starts an election by requesting pre-votes.
    pub(super) fn campaign(&mut self, now: Instant, actions: &mut Vec<Action>) -> Result<(), QuorumError> {
        let ballot = self.new_ballot(now);
        self.transition_to(Role::Prospective(ballot), actions);
        self.count_votes(now, actions)
    }

    /// A new ballot, with this node's own vote if it is a voter.
    fn new_ballot(&mut self, now: Instant) -> Ballot {
        let granted = self.is_voter().then(|| self.own_id()).into_iter().collect();
        Ballot { granted, refused: BTreeSet::new(), until: self.election_deadline(now) }
    }

    /// Advances the election once the pre-vote or the vote is decided.
    pub(super) fn count_votes(&mut self, now: Instant, actions: &mut Vec<Action>) -> Result<(), QuorumError> {
        let majority = self.voters().majority();
        let count = self.voters().len();
        mistakes::inject!(ElectionIsWonOneVoteShort => let majority = majority - 1);
        if let Role::Prospective(ballot) = &self.role
            && ballot.granted.len() >= majority
        {
            self.next_epoch()?;
            self.election.voted = Some(self.config.replica);
            let ballot = self.new_ballot(now);
            self.transition_to(Role::Candidate(ballot), actions);
        }

        match &self.role {
            Role::Candidate(ballot) if ballot.granted.len() >= majority => {
                let granted = ballot.granted.iter().copied().collect();
                self.become_leader(granted, now, actions);
            }
            Role::Candidate(ballot) | Role::Prospective(ballot)
                if ballot.refused.len() > count - majority =>
            {
                let until = self.random_deadline(now, self.config.timeouts.election_backoff_max);
                self.transition_to(Role::Unattached { until }, actions);
            }
            _ => {}
        }
        Ok(())
    }

    pub(super) fn become_leader(&mut self, granted: Vec<NodeId>, now: Instant, actions: &mut Vec<Action>) {
        let leadership = Leadership { epoch: self.election.epoch, epoch_start: self.log.end() };
        self.election = ElectionState { leader: Some(self.own_id()), voted: None, ..self.election };
        self.transition_to(Role::Leader(Box::new(Leader::new(leadership, now))), actions);
        actions.extend([Action::Lead(leadership), Action::Append(self.first_batch(leadership, granted))]);
    }

    /// LeaderChange, plus the voter set if only the bootstrap snapshot has it or this node's entry is out of date.
    pub(super) fn first_batch(&self, leadership: Leadership, granted: Vec<NodeId>) -> ControlBatch {
        let voter = |id: NodeId| LeaderChangeVoter { voter_id: id.0, voter_directory_id: Uuid::ZERO };
        let voters = self.voters();
        let mut records = vec![ControlRecord::LeaderChange(LeaderChangeMessage {
            version: 0,
            leader_id: self.own_id().0,
            voters: voters.iter().map(|entry| voter(entry.key.id)).collect(),
            granting_voters: granted.into_iter().map(voter).collect(),
        })];

        let changed = match self.needed_change() {
            Some(VoterChange::Update(own)) => Some(voters.with(own)),
            _ => self.writes_bootstrap_voters().then(|| voters.clone()),
        };
        if let Some(changed) = changed {
            let k_raft_version = changed.kraft_version();
            records.push(ControlRecord::KRaftVersion(KRaftVersionRecord { version: 0, k_raft_version }));
            records.push(ControlRecord::Voters(changed));
        }

        ControlBatch { epoch: leadership.epoch, records }
    }

    /// Handles a vote or pre-vote request in the current epoch.
    pub(super) fn handle_vote(
        &mut self,
        candidate: ReplicaKey,
        log_end: LogEnd,
        is_pre_vote: bool,
        now: Instant,
    ) -> Reply {
        let may_vote = match &self.role {
            // A follower in contact with its leader does not help to replace it.
            Role::Follower(follower) => is_pre_vote && !follower.has_fetched,
            Role::Leader(leader) => is_pre_vote && leader.high_watermark.is_none(),
            Role::Candidate(_) | Role::Resigned { .. } => is_pre_vote,
            Role::Idle => false,
            Role::Unattached { .. } | Role::Prospective(_) => {
                is_pre_vote
                    || match self.election {
                        ElectionState { voted: Some(voted), .. } => {
                            mistakes::inject!(VoteIsGivenTwice => let voted = candidate);
                            voted.may_match(candidate)
                        }
                        ElectionState { leader, .. } => leader.is_none(),
                    }
            }
        };

        let own_end = self.log.last();
        let is_up_to_date = log_end >= own_end;
        mistakes::inject!(VoteIgnoresLastEpoch if log_end.offset >= own_end.offset => let is_up_to_date = true);
        mistakes::inject!(VoteIgnoresLength if log_end.epoch == own_end.epoch => let is_up_to_date = true);
        let is_granted = may_vote && is_up_to_date;

        if is_granted && !is_pre_vote {
            self.election.voted = Some(candidate);
            let until = self.election_deadline(now);
            self.calls.clear();
            self.role = Role::Unattached { until };
        }

        Reply { content: ReplyContent::Vote { is_granted }, ..self.error_reply(ErrorCode::None) }
    }

    /// A node's process has exited. Its followers need not wait for the full fetch timeout.
    pub(super) fn on_process_exit(&mut self, node: NodeId, now: Instant) {
        // The other followers must notice too before they grant votes.
        let election = self.config.timeouts.election;
        let until = self.random_deadline(now + election / 10, election / 5);
        if let Role::Follower(follower) = &mut self.role
            && follower.leader == node
            && follower.has_fetched
        {
            follower.has_fetched = false;
            follower.until = follower.until.min(until);
        }
    }

    /// The leader has resigned: the preferred successor starts an election immediately, the others after a backoff.
    pub(super) fn on_leader_resigned(&mut self, leader: NodeId, successors: &[NodeId], now: Instant) {
        let rank = successors.iter().position(|id| *id == self.own_id());
        let backoff = self.config.timeouts.election_backoff_max;
        let until = match rank {
            Some(rank) => now + backoff.mul_f64(rank as f64 / successors.len() as f64),
            None => self.random_deadline(now, backoff),
        };

        if let Role::Follower(follower) = &mut self.role
            && follower.leader == leader
        {
            follower.has_fetched = false;
            follower.until = follower.until.min(until);
        }
    }
}
