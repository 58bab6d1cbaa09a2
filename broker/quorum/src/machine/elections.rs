//! Who leads: time that passes, pre-votes, votes, the first batch of an epoch, and its end.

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
            // The others may still follow this node, which does not lead any more.
            self.resign(now, actions);
            return Ok(());
        }
        // Who would disturb a leader is refused, so there is no need to wait long.
        let until = self.some_time(now, self.config.timeouts.election / 5);
        self.become_one(Role::Unattached { until }, actions);
        Ok(())
    }

    /// Gives up one role for another.
    pub(super) fn become_one(&mut self, role: Role, actions: &mut Vec<Action>) {
        self.calls.clear();
        if let Role::Leader(leader) = std::mem::replace(&mut self.role, role) {
            self.awaits_log_end = true;
            actions.push(Action::Resign { epoch: leader.leadership.epoch });
            for id in leader.into_waiting() {
                actions.push(Action::Reply { id, reply: self.refusal(ErrorCode::NotLeaderOrFollower) });
            }
        }
    }

    /// Takes note of what another node knows of elections. Returns whether that has changed this node's role.
    pub(super) fn adopt(
        &mut self,
        epoch: LeaderEpoch,
        leader: Option<NodeId>,
        now: Instant,
        actions: &mut Vec<Action>,
    ) -> bool {
        // That this node leads can only be said of an epoch in which it does, or did before it was restarted.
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
                look_at: now + self.config.timeouts.fetch,
            }),
            None => Role::Unattached { until: self.election_time(now) },
        };
        self.become_one(role, actions);
        true
    }

    /// When a voter that hears of no leader wants to be one.
    pub(super) fn election_time(&mut self, now: Instant) -> Instant {
        let election = self.config.timeouts.election;
        self.some_time(now + election, election)
    }

    /// Leads no more, or says so after a restart, and tells the others who should be next.
    pub(super) fn resign(&mut self, now: Instant, actions: &mut Vec<Action>) {
        let own_id = self.own_id();
        let successors = match &self.role {
            Role::Leader(leader) => leader.successors(self.voters(), own_id),
            _ => self.voters().iter().map(|voter| voter.key.id).filter(|id| *id != own_id).collect(),
        };
        let until = self.election_time(now);
        self.become_one(Role::Resigned { until, successors }, actions);
    }

    /// What has become due.
    pub(super) fn pass_time(&mut self, now: Instant, actions: &mut Vec<Action>) -> Result<(), QuorumError> {
        match &self.role {
            Role::Unattached { until } if now >= *until && self.may_campaign() => {
                self.campaign(now, actions)?
            }
            Role::Resigned { until, .. } if now >= *until && self.may_campaign() => {
                // Its own epoch has had its leader.
                self.next_epoch()?;
                self.campaign(now, actions)?;
            }
            // Nobody tells who does not vote of the next leader: it asks, once all know that it leads no more.
            Role::Resigned { until, successors }
                if (now >= *until || successors.is_empty()) && !self.may_campaign() && !self.is_stopping =>
            {
                self.become_one(Role::Unattached { until: now }, actions);
            }
            Role::Prospective(ballot) if now >= ballot.until => {
                let until = self.some_time(now, self.config.timeouts.election_backoff_max);
                self.become_one(Role::Unattached { until }, actions);
            }
            Role::Candidate(ballot) if now >= ballot.until => self.campaign(now, actions)?,
            Role::Follower(follower) if now >= follower.until => {
                if self.may_campaign() {
                    self.campaign(now, actions)?;
                } else {
                    mistakes::inject!(ObserverSticksToASilentLeader => { self.role = Role::Follower(Follower { until: now + self.config.timeouts.fetch, ..*follower }); return Ok(()) });
                    self.become_one(Role::Unattached { until: now }, actions);
                }
            }
            Role::Leader(leader) if self.majority_until(leader).is_some_and(|until| now >= until) => {
                self.resign(now, actions);
            }
            Role::Leader(_) => self.give_up_change(now, actions),
            _ => {}
        }
        Ok(())
    }

    /// When a leader must think that the others have another one.
    pub(super) fn majority_until(&self, leader: &Leader) -> Option<Instant> {
        let patience = self.config.timeouts.fetch.mul_f32(1.5);
        Some(leader.had_majority_at(self.voters(), self.own_id())? + patience)
    }

    pub(super) fn next_epoch(&mut self) -> Result<(), QuorumError> {
        let epoch = self.election.epoch.0.checked_add(1).ok_or(QuorumError::EpochExhausted)?;
        self.election = ElectionState { epoch: LeaderEpoch(epoch), leader: None, voted: None };
        Ok(())
    }

    /// Asks for pre-votes.
    pub(super) fn campaign(&mut self, now: Instant, actions: &mut Vec<Action>) -> Result<(), QuorumError> {
        let ballot = self.new_ballot(now);
        self.become_one(Role::Prospective(ballot), actions);
        self.count_votes(now, actions)
    }

    /// With this node's own vote, if it has one.
    fn new_ballot(&mut self, now: Instant) -> Ballot {
        let granted = self.is_voter().then(|| self.own_id()).into_iter().collect();
        Ballot { granted, refused: BTreeSet::new(), until: self.election_time(now) }
    }

    /// Goes on with an election that is won, here or in its first half.
    pub(super) fn count_votes(&mut self, now: Instant, actions: &mut Vec<Action>) -> Result<(), QuorumError> {
        let (majority, count) = (self.voters().majority(), self.voters().len());
        mistakes::inject!(ElectionIsWonOneVoteShort => let majority = majority - 1);
        if let Role::Prospective(ballot) = &self.role
            && ballot.granted.len() >= majority
        {
            self.next_epoch()?;
            self.election.voted = Some(self.config.replica);
            let ballot = self.new_ballot(now);
            self.become_one(Role::Candidate(ballot), actions);
        }
        match &self.role {
            Role::Candidate(ballot) if ballot.granted.len() >= majority => {
                let granted = ballot.granted.iter().copied().collect();
                self.lead(granted, now, actions);
            }
            Role::Candidate(ballot) | Role::Prospective(ballot)
                if ballot.refused.len() > count - majority =>
            {
                let until = self.some_time(now, self.config.timeouts.election_backoff_max);
                self.become_one(Role::Unattached { until }, actions);
            }
            _ => {}
        }
        Ok(())
    }

    pub(super) fn lead(&mut self, granted: Vec<NodeId>, now: Instant, actions: &mut Vec<Action>) {
        let leadership = Leadership { epoch: self.election.epoch, epoch_start: self.log.end() };
        self.election = ElectionState { leader: Some(self.own_id()), voted: None, ..self.election };
        self.become_one(Role::Leader(Box::new(Leader::new(leadership, now))), actions);
        actions.extend([Action::Lead(leadership), Action::Append(self.first_batch(leadership, granted))]);
    }

    /// LeaderChange; and the voters, when only the formatted snapshot has them, or when this one listens elsewhere now.
    pub(super) fn first_batch(&self, leadership: Leadership, granted: Vec<NodeId>) -> ControlBatch {
        let voter = |id: NodeId| LeaderChangeVoter { voter_id: id.0, voter_directory_id: Uuid::ZERO };
        let voters = self.voters();
        let mut records = vec![ControlRecord::LeaderChange(LeaderChangeMessage {
            version: 0,
            leader_id: self.own_id().0,
            voters: voters.iter().map(|entry| voter(entry.key.id)).collect(),
            granting_voters: granted.into_iter().map(voter).collect(),
        })];
        let changed = match self.wanted_change() {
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

    /// A vote in the current epoch.
    pub(super) fn vote(
        &mut self,
        candidate: ReplicaKey,
        log_end: LogEnd,
        is_pre_vote: bool,
        now: Instant,
    ) -> Reply {
        let may_vote = match &self.role {
            // Who hears from its leader helps nobody to replace it.
            Role::Follower(follower) => is_pre_vote && !follower.has_fetched,
            Role::Leader(leader) => is_pre_vote && leader.high_watermark.is_none(),
            Role::Candidate(_) | Role::Resigned { .. } => is_pre_vote,
            Role::Idle => false,
            Role::Unattached { .. } | Role::Prospective(_) => {
                is_pre_vote
                    || match self.election {
                        ElectionState { voted: Some(voted), .. } => {
                            mistakes::inject!(VoteIsGivenTwice => let voted = candidate);
                            voted.may_be(candidate)
                        }
                        ElectionState { leader, .. } => leader.is_none(),
                    }
            }
        };
        let own_end = self.log.last();
        let has_all = log_end >= own_end;
        mistakes::inject!(VoteIgnoresLastEpoch if log_end.offset >= own_end.offset => let has_all = true);
        mistakes::inject!(VoteIgnoresLength if log_end.epoch == own_end.epoch => let has_all = true);
        let is_granted = may_vote && has_all;
        if is_granted && !is_pre_vote {
            self.election.voted = Some(candidate);
            let until = self.election_time(now);
            self.calls.clear();
            self.role = Role::Unattached { until };
        }
        Reply { content: ReplyContent::Vote { is_granted }, ..self.refusal(ErrorCode::None) }
    }

    /// A node's process has ended. Who follows it need not wait for as long as it may be silent.
    pub(super) fn miss(&mut self, node: NodeId, now: Instant) {
        // The other followers have to notice too before they vote.
        let election = self.config.timeouts.election;
        let until = self.some_time(now + election / 10, election / 5);
        if let Role::Follower(follower) = &mut self.role
            && follower.leader == node
            && follower.has_fetched
        {
            follower.has_fetched = false;
            follower.until = follower.until.min(until);
        }
    }

    /// A leader leads no more: the best successor asks for votes at once, the others a little later.
    pub(super) fn succeed(&mut self, leader: NodeId, successors: &[NodeId], now: Instant) {
        let place = successors.iter().position(|id| *id == self.own_id());
        let backoff = self.config.timeouts.election_backoff_max;
        let until = match place {
            Some(place) => now + backoff.mul_f64(place as f64 / successors.len() as f64),
            None => self.some_time(now, backoff),
        };
        if let Role::Follower(follower) = &mut self.role
            && follower.leader == leader
        {
            follower.has_fetched = false;
            follower.until = follower.until.min(until);
        }
    }
}
