//! Finds voters whose addresses have changed, through `controller.quorum.bootstrap.servers`.
//!
//! The voter set records each voter's endpoints, and only a leader can update it. If a majority of the voters has moved, no
//! leader can be elected at the recorded endpoints. A voter without a leader therefore asks each bootstrap server which node
//! it is. After the election, every voter has the leader record its new endpoints (UpdateRaftVoter). Observers need none of
//! this: they fetch from the bootstrap servers, whose responses carry the leader's address.

use std::time::Duration;

use client::ClientError;
use env::Env;
use model::{ErrorCode, NodeId};
use quorum::Event;

use super::MetadataLog;
use super::run::QuorumInput;
use crate::config::ControllerAddress;

/// The pause before the first search. It doubles after each search, up to [`BACKOFF_MAX`].
const BACKOFF_MIN: Duration = Duration::from_millis(250);
const BACKOFF_MAX: Duration = Duration::from_secs(1);

impl<E: Env> MetadataLog<E> {
    /// Identifies one bootstrap server repeatedly whenever this node has no leader. Each server has its own task, so that
    /// an unreachable server delays no other.
    pub(super) async fn discover(&self, server: NodeId, address: ControllerAddress) {
        let mut has_leader = self.has_leader.subscribe();
        while has_leader.wait_for(|has_leader| !has_leader).await.is_ok() {
            let mut backoff = BACKOFF_MIN;
            while env::timeout(&self.env, backoff, has_leader.wait_for(|has_leader| *has_leader))
                .await
                .is_none()
            {
                let others = self.other_voters();
                if !others.is_empty() {
                    let identified = self.identify(&address, others).await;
                    self.peers.record_outcome(server, identified.map(|()| ErrorCode::None));
                }
                backoff = (backoff * 2).min(BACKOFF_MAX);
            }
        }
    }

    /// The voters that this node needs for an election; none if it is not a voter.
    fn other_voters(&self) -> Vec<NodeId> {
        let state = self.state.lock();
        let own = state.quorum.replica();
        let voters = state.quorum.voters();
        let others = voters.iter().map(|voter| voter.key.id).filter(|id| *id != own.id);
        if voters.contains(own) { others.collect() } else { Vec::new() }
    }

    /// Learns which of `voters` listens at `address`, if any, and which leader that controller follows.
    async fn identify(&self, address: &ControllerAddress, voters: Vec<NodeId>) -> Result<(), ClientError> {
        let connection = self.peers.connect(address).await?;
        let learn = |node, address| self.peers.learn(node, address);
        for voter in voters {
            let reply = self.peers.identity().probe(&connection, voter, learn).await?;
            if let Some(leader) = reply.leader {
                self.enqueue(QuorumInput::Event(Event::LeaderFound { epoch: reply.epoch, leader })).await;
            }
            if reply.error.is_none() {
                let recorded = self.address_in_quorum(voter);
                if self.peers.address_of(voter, recorded).as_ref() != Some(address) {
                    tracing::info!(
                        voter = voter.0,
                        %address,
                        "found a voter at another address through controller.quorum.bootstrap.servers"
                    );
                }
                self.peers.learn(voter, address.clone());
                break;
            }
        }
        Ok(())
    }
}
