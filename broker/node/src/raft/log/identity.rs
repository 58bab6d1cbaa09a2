//! Checks which controller is at the other end of a connection.
//!
//! KRaft has no request that returns a node's ID, but a Vote request names the cluster and the voter that it is meant for,
//! and any other receiver rejects it. A pre-vote in the receiver's own epoch changes no state, in Ottla and in Apache Kafka.

use client::{ClientError, Connection};
use env::Env;
use model::{ErrorCode, LeaderEpoch, NodeId, Uuid};
use quorum::{LogEnd, ReplicaKey, Reply, Request};
use wire::VoteRequest;

use super::messages;
use crate::config::ControllerAddress;

/// The first version of Vote that has pre-votes.
const PRE_VOTE_VERSION: i16 = 2;
/// The first request learns the receiver's epoch and the second uses it. An election in between takes another.
const ATTEMPTS_MAX: usize = 4;

/// This node, as it introduces itself to other controllers.
pub(super) struct Identity {
    pub(super) cluster_id: String,
    pub(super) replica: ReplicaKey,
    /// How long the others may take to respond.
    pub(super) request_timeout: std::time::Duration,
}

impl Identity {
    /// Fails unless `connection` leads to the controller `node` of this cluster. A controller without pre-votes (Apache
    /// Kafka 3) cannot be checked, and passes.
    pub(super) async fn verify<E: Env>(
        &self,
        connection: &Connection<E>,
        node: NodeId,
    ) -> Result<(), ClientError> {
        if connection.version_of::<VoteRequest>(i16::MAX)? < PRE_VOTE_VERSION {
            return Ok(());
        }
        let reply = self.probe(connection, node, |_, _| {}).await?;
        ClientError::check(
            || format!("controller {node} at {}", connection.address()),
            reply.error.code(),
            None,
        )
    }

    /// Sends a pre-vote that is meant for `node`. The reply has no error if the receiver is that node, and
    /// `InvalidVoterKey` if it is another node of this cluster. `learn` receives the address of the receiver's leader.
    pub(super) async fn probe<E: Env>(
        &self,
        connection: &Connection<E>,
        node: NodeId,
        learn: impl Fn(NodeId, ControllerAddress),
    ) -> Result<Reply, ClientError> {
        let mut epoch = LeaderEpoch(0);
        let mut attempts = 0;
        loop {
            let request = Request::Vote {
                epoch,
                candidate: self.replica,
                voter: ReplicaKey { id: node, directory_id: Uuid::ZERO },
                log_end: LogEnd::default(),
                is_pre_vote: true,
            };

            let (reply, _) = messages::send_request(
                connection,
                &self.cluster_id,
                &[],
                &request,
                self.request_timeout,
                &learn,
            )
            .await?;
            attempts += 1;
            if reply.error != ErrorCode::FencedLeaderEpoch || attempts == ATTEMPTS_MAX {
                return Ok(reply);
            }
            epoch = reply.epoch;
        }
    }
}
