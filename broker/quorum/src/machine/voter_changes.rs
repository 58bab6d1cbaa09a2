//! Voter set changes (KIP-853).
//!
//! A voter set takes effect as soon as its record is in the log. Consecutive sets differ by one voter, so any two of
//! their majorities intersect. To keep that true across all logs, a leader makes no change until its own epoch and the
//! previous change are committed. A leader that removes itself keeps leading until the change commits, does not count
//! itself toward the majority, and then resigns.

use std::time::Duration;

use model::{ErrorCode, Instant, LeaderEpoch, Uuid};

use super::{Action, Quorum};
use crate::leader::WaitingChange;
use crate::role::Role;
use crate::voters::KRAFT_VERSION_DYNAMIC;
use crate::{ChangeStage, ControlBatch, ControlRecord, Reply, RequestId, Voter, VoterChange, VoterSet};

/// How long a request waits for its change to commit before it times out with an unknown outcome.
const COMMIT_WAIT_MAX: Duration = Duration::from_secs(2);

impl Quorum {
    /// Returns `None` if the response is deferred until the change commits.
    pub(super) fn change_voters(
        &mut self,
        id: RequestId,
        epoch: Option<LeaderEpoch>,
        change: VoterChange,
        stage: ChangeStage,
        now: Instant,
        actions: &mut Vec<Action>,
    ) -> Option<Reply> {
        let voters = match self.changed_voters(epoch, change, stage, now) {
            Ok(voters) => voters,
            Err(error) => return Some(self.error_reply(error)),
        };
        if stage != ChangeStage::Possible {
            let records = vec![ControlRecord::Voters(voters)];
            actions.push(Action::Append(ControlBatch { epoch: self.election.epoch, records }));
        }
        match &mut self.role {
            Role::Leader(leader) if stage == ChangeStage::Committed => {
                leader.change = Some(WaitingChange { id, deadline: now + COMMIT_WAIT_MAX });
                None
            }
            _ => Some(self.error_reply(ErrorCode::None)),
        }
    }

    /// The voter set after a change, or the Kafka error code that rejects it.
    fn changed_voters(
        &self,
        epoch: Option<LeaderEpoch>,
        change: VoterChange,
        stage: ChangeStage,
        now: Instant,
    ) -> Result<VoterSet, ErrorCode> {
        let Role::Leader(leader) = &self.role else { return Err(ErrorCode::NotLeaderOrFollower) };
        match epoch {
            Some(epoch) if epoch < self.election.epoch => return Err(ErrorCode::FencedLeaderEpoch),
            Some(epoch) if epoch > self.election.epoch => return Err(ErrorCode::UnknownLeaderEpoch),
            _ => {}
        }

        let voters = self.voters();
        let is_valid = match &change {
            VoterChange::Add(voter) | VoterChange::Update(voter) => self.is_reachable(voter),
            VoterChange::Remove(voter) => voter.directory_id != Uuid::ZERO,
        };
        if !is_valid {
            return Err(ErrorCode::InvalidRequest);
        }
        if leader.high_watermark.is_none() {
            return Err(ErrorCode::RequestTimedOut);
        }
        if voters.kraft_version() < KRAFT_VERSION_DYNAMIC {
            return Err(ErrorCode::UnsupportedVersion);
        }
        if self.voters.is_changing() {
            return Err(ErrorCode::RequestTimedOut);
        }

        match change {
            VoterChange::Add(voter) if voters.get(voter.key.id).is_some() => Err(ErrorCode::DuplicateVoter),
            VoterChange::Add(voter) | VoterChange::Update(voter)
                if !voter.kraft_versions.contains(&voters.kraft_version()) =>
            {
                Err(ErrorCode::InvalidRequest)
            }
            VoterChange::Add(voter) => {
                // A lagging or dead voter could block all commits.
                let caught_up_at = leader.caught_up_at(voter.key);
                let is_up_to_date =
                    caught_up_at.is_some_and(|time| now.saturating_since(time) < self.config.timeouts.fetch);
                if is_up_to_date || stage == ChangeStage::Possible {
                    Ok(voters.with(voter))
                } else {
                    Err(ErrorCode::RequestTimedOut)
                }
            }
            VoterChange::Update(Voter { key, .. }) | VoterChange::Remove(key)
                if voters.get(key.id).is_none_or(|voter| voter.key != key) =>
            {
                Err(ErrorCode::VoterNotFound)
            }
            VoterChange::Update(voter) => Ok(voters.with(voter)),
            // No leader could ever be elected again.
            VoterChange::Remove(_) if voters.len() == 1 => Err(ErrorCode::InvalidRequest),
            VoterChange::Remove(voter) => {
                let voters = voters.without(voter.id);
                // Without a live majority, the change could be neither committed nor undone.
                match leader.majority_contact_at(&voters, self.own_id()) {
                    Some(time) if now.saturating_since(time) >= self.config.timeouts.fetch => {
                        Err(ErrorCode::RequestTimedOut)
                    }
                    _ => Ok(voters),
                }
            }
        }
    }

    /// Whether a voter has a directory id and an endpoint on this node's controller listener.
    fn is_reachable(&self, voter: &Voter) -> bool {
        let listener = self.config.endpoints.first().map(|endpoint| &endpoint.listener);
        let mut endpoints = voter.endpoints.iter();
        voter.key.directory_id != Uuid::ZERO
            && listener.is_none_or(|listener| endpoints.any(|endpoint| endpoint.listener == *listener))
    }

    /// Completes the pending change once the latest voter set is committed.
    pub(super) fn complete_change(&mut self, now: Instant, actions: &mut Vec<Action>) {
        let Role::Leader(leader) = &mut self.role else { return };
        if let Some(change) = leader.change.take() {
            actions.push(Action::Reply { id: change.id, reply: self.error_reply(ErrorCode::None) });
        }
        if !self.is_voter() {
            self.resign(now, actions);
        }
    }

    /// Times out a pending change whose deadline has passed. It may still commit later.
    pub(super) fn time_out_change(&mut self, now: Instant, actions: &mut Vec<Action>) {
        let Role::Leader(leader) = &mut self.role else { return };
        if let Some(change) = leader.change.take_if(|change| now >= change.deadline) {
            actions
                .push(Action::Reply { id: change.id, reply: self.error_reply(ErrorCode::RequestTimedOut) });
        }
    }

    /// The change that this node needs to its own entry in the voter set.
    pub(super) fn needed_change(&self) -> Option<VoterChange> {
        let own = self.config.replica;
        let voters = self.voters();
        let config = &self.config;
        if voters.kraft_version() < KRAFT_VERSION_DYNAMIC || config.endpoints.is_empty() {
            return None;
        }

        let voter = Voter::new(own, config.endpoints.clone());
        match voters.get(own.id) {
            Some(known) if known.key == own => {
                (!known.is_equivalent(&voter)).then_some(VoterChange::Update(voter))
            }
            // The node has lost the disk that it was added with.
            Some(lost) if config.auto_join => Some(VoterChange::Remove(lost.key)),
            None if config.auto_join => Some(VoterChange::Add(voter)),
            _ => None,
        }
    }

    /// Whether the bootstrap voters have yet to be written to the log.
    pub(super) fn writes_bootstrap_voters(&self) -> bool {
        self.voters_are_bootstrap && !self.voters.is_changing() && self.voters().kraft_version() > 0
    }
}
