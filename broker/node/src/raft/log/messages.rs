//! The quorum's messages in their wire form: Vote, BeginQuorumEpoch, EndQuorumEpoch, Fetch, and those that change voters.

use bytes::Bytes;
use client::{ClientError, Connection};
use env::Env;
use model::{ErrorCode, LeaderEpoch, NodeId, Offset, Uuid};
use quorum::{
    ChangeStage, Fetched, LogEnd, Reply, ReplyContent, Request, SnapshotId, VoterChange, VoterEndpoint,
};
use wire::{
    AddRaftVoterRequest, BeginQuorumEpochRequest, EndQuorumEpochRequest, FetchRequest, Records,
    RemoveRaftVoterRequest, UpdateRaftVoterRequest, VoteRequest, add_raft_voter_request,
    begin_quorum_epoch_request, end_quorum_epoch_request, fetch_request, update_raft_voter_request,
    vote_request,
};

use crate::config::ControllerAddress;

/// The topic of the metadata log.
pub(crate) const METADATA_TOPIC: &str = "__cluster_metadata";
/// The maximum size of a metadata fetch, as in Kafka.
const FETCH_BYTES_MAX: i32 = 8 << 20;

/// Sends a request to another node, advertising `own_endpoints`. Returns the reply and, with [`Fetched::Records`], the
/// records. `learn` receives the leader addresses in the response.
pub(super) async fn send_request<E: Env>(
    connection: &Connection<E>,
    cluster_id: &str,
    own_endpoints: &[VoterEndpoint],
    request: &Request,
    timeout: std::time::Duration,
    learn: impl Fn(NodeId, ControllerAddress),
) -> Result<(Reply, Bytes), ClientError> {
    let cluster_id = Some(cluster_id.to_owned());
    match request {
        Request::Vote { epoch, candidate, voter, log_end, is_pre_vote } => {
            let partition = vote_request::PartitionData {
                replica_epoch: epoch.0,
                replica_id: candidate.id.0,
                replica_directory_id: candidate.directory_id,
                voter_directory_id: voter.directory_id,
                last_offset_epoch: log_end.epoch.0,
                last_offset: log_end.offset.0,
                pre_vote: *is_pre_vote,
                ..Default::default()
            };

            let topics = vec![vote_request::TopicData {
                topic_name: METADATA_TOPIC.to_owned(),
                partitions: vec![partition],
            }];
            let request = VoteRequest { cluster_id, voter_id: voter.id.0, topics };
            let response = connection.request(&request, timeout).await?;

            for endpoint in response.node_endpoints {
                learn(
                    NodeId(endpoint.node_id),
                    ControllerAddress { host: endpoint.host, port: endpoint.port },
                );
            }

            let partition = single_partition(
                response.error_code,
                response.topics.into_iter().flat_map(|topic| topic.partitions),
            )?;
            let is_granted = partition.vote_granted;
            let content = ReplyContent::Vote { is_granted };
            Ok((
                reply(partition.error_code, partition.leader_epoch, partition.leader_id, content),
                Bytes::new(),
            ))
        }
        Request::BeginEpoch { epoch, leader } => {
            let partition = begin_quorum_epoch_request::PartitionData {
                leader_id: leader.0,
                leader_epoch: epoch.0,
                ..Default::default()
            };
            let topics = vec![begin_quorum_epoch_request::TopicData {
                topic_name: METADATA_TOPIC.to_owned(),
                partitions: vec![partition],
            }];
            let endpoint = |own: &VoterEndpoint| begin_quorum_epoch_request::LeaderEndpoint {
                name: own.listener.clone(),
                host: own.host.clone(),
                port: own.port,
            };

            let leader_endpoints = own_endpoints.iter().map(endpoint).collect();
            let request =
                BeginQuorumEpochRequest { cluster_id, topics, leader_endpoints, ..Default::default() };
            let response = connection.request(&request, timeout).await?;
            let partition = single_partition(
                response.error_code,
                response.topics.into_iter().flat_map(|topic| topic.partitions),
            )?;
            let content = ReplyContent::Nothing;
            Ok((
                reply(partition.error_code, partition.leader_epoch, partition.leader_id, content),
                Bytes::new(),
            ))
        }
        Request::EndEpoch { epoch, leader, successors } => {
            let partition = end_quorum_epoch_request::PartitionData {
                leader_id: leader.0,
                leader_epoch: epoch.0,
                preferred_successors: successors.iter().map(|id| id.0).collect(),
                preferred_candidates: successors
                    .iter()
                    .map(|id| end_quorum_epoch_request::ReplicaInfo {
                        candidate_id: id.0,
                        ..Default::default()
                    })
                    .collect(),
                ..Default::default()
            };

            let topics = vec![end_quorum_epoch_request::TopicData {
                topic_name: METADATA_TOPIC.to_owned(),
                partitions: vec![partition],
            }];
            let endpoint = |own: &VoterEndpoint| end_quorum_epoch_request::LeaderEndpoint {
                name: own.listener.clone(),
                host: own.host.clone(),
                port: own.port,
            };

            let leader_endpoints = own_endpoints.iter().map(endpoint).collect();
            let request = EndQuorumEpochRequest { cluster_id, topics, leader_endpoints };
            let response = connection.request(&request, timeout).await?;
            let partition = single_partition(
                response.error_code,
                response.topics.into_iter().flat_map(|topic| topic.partitions),
            )?;
            let content = ReplyContent::Nothing;
            Ok((
                reply(partition.error_code, partition.leader_epoch, partition.leader_id, content),
                Bytes::new(),
            ))
        }
        Request::Fetch { epoch, replica, log_end, high_watermark, wait_max } => {
            let partition = fetch_request::FetchPartition {
                current_leader_epoch: epoch.0,
                fetch_offset: log_end.offset.0,
                last_fetched_epoch: log_end.epoch.0,
                partition_max_bytes: FETCH_BYTES_MAX,
                replica_directory_id: replica.directory_id,
                high_watermark: high_watermark.map_or(i64::MAX, |offset| offset.0),
                ..Default::default()
            };

            let request = FetchRequest {
                cluster_id,
                replica_state: fetch_request::ReplicaState { replica_id: replica.id.0, ..Default::default() },
                max_wait_ms: wait_max.as_millis() as i32,
                max_bytes: FETCH_BYTES_MAX,
                topics: vec![fetch_request::FetchTopic {
                    topic: METADATA_TOPIC.to_owned(),
                    topic_id: Uuid::ONE,
                    partitions: vec![partition],
                }],
                ..Default::default()
            };

            let response = connection.request(&request, timeout).await?;
            for endpoint in response.node_endpoints {
                let port = u16::try_from(endpoint.port).unwrap_or(0);
                learn(NodeId(endpoint.node_id), ControllerAddress { host: endpoint.host, port });
            }

            let partition = single_partition(
                response.error_code,
                response.responses.into_iter().flat_map(|topic| topic.partitions),
            )?;
            let records = match partition.records {
                Some(Records::Bytes(bytes)) => bytes,
                _ => Bytes::new(),
            };
            let snapshot = partition.snapshot_id;
            let diverging = partition.diverging_epoch;
            let fetched = if snapshot.epoch >= 0 {
                let end_offset = Offset(snapshot.end_offset);
                let epoch = LeaderEpoch(snapshot.epoch);
                Fetched::Snapshot(SnapshotId { end_offset, epoch })
            } else if diverging.epoch >= 0 {
                let epoch = LeaderEpoch(diverging.epoch);
                let offset = Offset(diverging.end_offset);
                Fetched::Diverging(LogEnd { epoch, offset })
            } else if records.is_empty() {
                Fetched::Nothing
            } else {
                Fetched::Records
            };
            let high_watermark = Some(Offset(partition.high_watermark)).filter(|offset| offset.0 >= 0);
            let leader = partition.current_leader;
            let content = ReplyContent::Fetch { high_watermark, fetched };
            Ok((reply(partition.error_code, leader.leader_epoch, leader.leader_id, content), records))
        }
        Request::ChangeVoters { epoch, change, stage } => {
            let no_leader = NodeId::NONE.0;
            let (error, epoch, leader) = match change {
                VoterChange::Add(voter) => {
                    let listener = |endpoint: &VoterEndpoint| add_raft_voter_request::Listener {
                        name: endpoint.listener.clone(),
                        host: endpoint.host.clone(),
                        port: endpoint.port,
                    };
                    let request = AddRaftVoterRequest {
                        cluster_id,
                        timeout_ms: timeout.as_millis() as i32,
                        voter_id: voter.key.id.0,
                        voter_directory_id: voter.key.directory_id,
                        listeners: voter.endpoints.iter().map(listener).collect(),
                        ack_when_committed: *stage == ChangeStage::Committed,
                    };
                    (connection.request(&request, timeout).await?.error_code, -1, no_leader)
                }
                VoterChange::Remove(voter) => {
                    let request = RemoveRaftVoterRequest {
                        cluster_id,
                        voter_id: voter.id.0,
                        voter_directory_id: voter.directory_id,
                    };
                    (connection.request(&request, timeout).await?.error_code, -1, no_leader)
                }
                VoterChange::Update(voter) => {
                    let listener = |endpoint: &VoterEndpoint| update_raft_voter_request::Listener {
                        name: endpoint.listener.clone(),
                        host: endpoint.host.clone(),
                        port: endpoint.port,
                    };
                    let request = UpdateRaftVoterRequest {
                        cluster_id,
                        current_leader_epoch: epoch.unwrap_or(LeaderEpoch::NONE).0,
                        voter_id: voter.key.id.0,
                        voter_directory_id: voter.key.directory_id,
                        listeners: voter.endpoints.iter().map(listener).collect(),
                        k_raft_version_feature: update_raft_voter_request::KRaftVersionFeature {
                            min_supported_version: *voter.kraft_versions.start(),
                            max_supported_version: *voter.kraft_versions.end(),
                        },
                    };
                    let response = connection.request(&request, timeout).await?;
                    let leader = response.current_leader;
                    (response.error_code, leader.leader_epoch, leader.leader_id)
                }
            };
            Ok((reply(error, epoch, leader, ReplyContent::Nothing), Bytes::new()))
        }
    }
}

fn reply(error: i16, epoch: i32, leader: i32, content: ReplyContent) -> Reply {
    Reply {
        error: ErrorCode::from_code(error),
        epoch: LeaderEpoch(epoch),
        leader: Some(NodeId(leader)).filter(|id| id.0 >= 0),
        content,
    }
}

/// The single partition of a response.
fn single_partition<T>(error: i16, partitions: impl IntoIterator<Item = T>) -> Result<T, ClientError> {
    let subject = || METADATA_TOPIC.to_owned();
    ClientError::check(subject, error, None)?;
    let missing = || ClientError::Invalid(format!("the response has no entry for {METADATA_TOPIC}"));
    partitions.into_iter().next().ok_or_else(missing)
}
