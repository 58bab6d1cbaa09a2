//! Describing the metadata quorum, and adding and removing voters.

use std::collections::BTreeMap;

use env::Env;
use model::{ErrorCode, LeaderEpoch, NodeId, Offset, TimestampMs, Uuid};
use wire::describe_quorum_request::{DescribeQuorumRequest, PartitionData, TopicData};
use wire::describe_quorum_response::{Listener, ReplicaState};
use wire::{AddRaftVoterRequest, RemoveRaftVoterRequest, add_raft_voter_request};

use super::timeout_ms;
use crate::client::Route;
use crate::{Client, ClientError};

/// The topic of the metadata log.
const METADATA_TOPIC: &str = "__cluster_metadata";

/// The metadata quorum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Quorum {
    /// The active controller.
    pub leader: NodeId,
    /// Its epoch.
    pub leader_epoch: LeaderEpoch,
    /// The high watermark of the metadata log.
    pub high_watermark: Offset,
    /// The voters.
    pub voters: Vec<QuorumReplica>,
    /// The observers, which replicate the log but do not vote.
    pub observers: Vec<QuorumReplica>,
    /// The controllers' listeners (reported from version 2).
    pub listeners: BTreeMap<NodeId, Vec<ControllerListener>>,
}

/// A listener on which a controller accepts connections from other nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ControllerListener {
    /// The listener's name, such as `CONTROLLER`.
    pub name: String,
    /// The advertised host.
    pub host: String,
    /// The advertised port.
    pub port: u16,
}

/// A replica of the metadata log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuorumReplica {
    /// The node.
    pub id: NodeId,
    /// Its directory id; zero if unknown.
    pub directory_id: Uuid,
    /// Its log end offset.
    pub log_end_offset: Offset,
    /// When it last fetched; [`TimestampMs::NONE`] when not known.
    pub last_fetch: TimestampMs,
    /// When it was last caught up with the leader; [`TimestampMs::NONE`] if unknown.
    pub last_caught_up: TimestampMs,
}

impl<E: Env> Client<E> {
    /// Describes the metadata quorum.
    pub async fn describe_quorum(&self) -> Result<Quorum, ClientError> {
        let topic = TopicData {
            topic_name: METADATA_TOPIC.to_owned(),
            partitions: vec![PartitionData { partition_index: 0 }],
        };
        let build = |_| DescribeQuorumRequest { topics: vec![topic.clone()] };
        let check = |response: &wire::DescribeQuorumResponse| {
            let subject = || "metadata quorum".to_owned();
            ClientError::check(subject, response.error_code, response.error_message.as_deref())?;
            match response.topics.first().and_then(|topic| topic.partitions.first()) {
                Some(partition) => {
                    ClientError::check(subject, partition.error_code, partition.error_message.as_deref())
                }
                None => {
                    Err(ClientError::NotAvailable("the response is missing the metadata quorum".to_owned()))
                }
            }
        };

        let response = self.call(Route::Any, i16::MAX, build, check).await?;
        let listener = |listener: Listener| ControllerListener {
            name: listener.name,
            host: listener.host,
            port: listener.port,
        };

        let listeners = response
            .nodes
            .into_iter()
            .map(|node| (NodeId(node.node_id), node.listeners.into_iter().map(listener).collect()));
        let listeners = listeners.collect();
        let quorum = response.topics.into_iter().next().and_then(|topic| topic.partitions.into_iter().next());
        let quorum = quorum.ok_or_else(|| {
            ClientError::NotAvailable("the response is missing the metadata quorum".to_owned())
        })?;
        let replicas = |states: Vec<ReplicaState>| states.into_iter().map(quorum_replica).collect();
        Ok(Quorum {
            leader: NodeId(quorum.leader_id),
            leader_epoch: LeaderEpoch(quorum.leader_epoch),
            high_watermark: Offset(quorum.high_watermark),
            voters: replicas(quorum.current_voters),
            observers: replicas(quorum.observers),
            listeners,
        })
    }

    /// Adds a caught-up observer to the voters. Succeeds if it is already a voter.
    pub async fn add_voter(
        &self,
        id: NodeId,
        directory_id: Uuid,
        listeners: &[ControllerListener],
    ) -> Result<(), ClientError> {
        let listener = |listener: &ControllerListener| add_raft_voter_request::Listener {
            name: listener.name.clone(),
            host: listener.host.clone(),
            port: listener.port,
        };
        let build = |_| AddRaftVoterRequest {
            cluster_id: None,
            timeout_ms: timeout_ms(self.config().request_timeout),
            voter_id: id.0,
            voter_directory_id: directory_id,
            listeners: listeners.iter().map(listener).collect(),
            ..AddRaftVoterRequest::default()
        };

        let check = |response: &wire::AddRaftVoterResponse| {
            let message = response.error_message.as_deref();
            ClientError::check(|| format!("add controller {id}"), response.error_code, message)
        };
        match self.call(Route::Any, i16::MAX, build, check).await {
            // An earlier attempt may have succeeded and lost its response.
            Err(error) if error.code() == Some(ErrorCode::DuplicateVoter) => {
                if self.has_voter(id, directory_id).await? { Ok(()) } else { Err(error) }
            }
            added => added.map(drop),
        }
    }

    /// Removes a controller from the voters. Succeeds if it is not a voter.
    pub async fn remove_voter(&self, id: NodeId, directory_id: Uuid) -> Result<(), ClientError> {
        let build =
            |_| RemoveRaftVoterRequest { cluster_id: None, voter_id: id.0, voter_directory_id: directory_id };
        let check = |response: &wire::RemoveRaftVoterResponse| {
            let message = response.error_message.as_deref();
            ClientError::check(|| format!("remove controller {id}"), response.error_code, message)
        };
        match self.call(Route::Any, i16::MAX, build, check).await {
            Err(error) if error.code() == Some(ErrorCode::VoterNotFound) => Ok(()),
            removed => removed.map(drop),
        }
    }

    async fn has_voter(&self, id: NodeId, directory_id: Uuid) -> Result<bool, ClientError> {
        let quorum = self.describe_quorum().await?;
        Ok(quorum.voters.iter().any(|voter| (voter.id, voter.directory_id) == (id, directory_id)))
    }
}

fn quorum_replica(state: ReplicaState) -> QuorumReplica {
    QuorumReplica {
        id: NodeId(state.replica_id),
        directory_id: state.replica_directory_id,
        log_end_offset: Offset(state.log_end_offset),
        last_fetch: TimestampMs(state.last_fetch_timestamp),
        last_caught_up: TimestampMs(state.last_caught_up_timestamp),
    }
}
