//! The requests between nodes of the metadata quorum: Vote, BeginQuorumEpoch, EndQuorumEpoch, Fetch, FetchSnapshot.

use std::cmp::Ordering;
use std::time::Duration;

use env::Env;
use model::{ErrorCode, LeaderEpoch, NodeId, Offset, Uuid};
use quorum::{Fetched, LogEnd, ReplicaKey, Reply, ReplyContent, Request};
use storage::{ReadRequest, SnapshotId};
use wire::{
    BeginQuorumEpochRequest, BeginQuorumEpochResponse, EndQuorumEpochRequest, EndQuorumEpochResponse,
    FetchRequest, FetchResponse, FetchSnapshotRequest, FetchSnapshotResponse, Records, VoteRequest,
    VoteResponse, begin_quorum_epoch_response, end_quorum_epoch_response, fetch_response,
    fetch_snapshot_request, fetch_snapshot_response, vote_response,
};

use super::Call;
use crate::config::ControllerAddress;
use crate::network::EncodedResponse;
use crate::network::dispatch::{self, HandlerOutcome};
use crate::raft::{Leader, METADATA_TOPIC};

/// The most of a snapshot that is sent at once.
const SNAPSHOT_PART_BYTES_MAX: i32 = 1 << 20;

/// Rejects a request for another cluster, or for anything but the metadata partition.
fn check<E: Env>(call: &Call<E>, cluster_id: Option<&str>, is_ours: bool) -> Result<(), ErrorCode> {
    match cluster_id {
        Some(cluster_id) if cluster_id != call.node().cluster_id() => Err(ErrorCode::InconsistentClusterId),
        _ if !is_ours => Err(ErrorCode::InvalidRequest),
        _ => Ok(()),
    }
}

/// Passes a request to the quorum and waits for its reply.
pub(super) async fn submit<E: Env>(call: &Call<E>, request: Request) -> Result<Reply, ErrorCode> {
    call.raft().handle_request(request).await.ok_or(ErrorCode::BrokerNotAvailable)
}

/// The leader's endpoint in the response's own type. Version 0 of each response has no such field.
fn endpoints<E: Env, T>(
    call: &Call<E>,
    leader: Option<NodeId>,
    endpoint: impl Fn(i32, ControllerAddress) -> T,
) -> Vec<T> {
    let leader = leader.filter(|_| call.version() > 0);
    let known = leader.and_then(|leader| Some((leader.0, call.raft().address_of(leader)?)));
    known.into_iter().map(|(leader, address)| endpoint(leader, address)).collect()
}

fn id_of(leader: Option<NodeId>) -> i32 {
    leader.unwrap_or(NodeId::NONE).0
}

/// Takes the only partition out of a request's topics, if it is the quorum's: `(name, partitions)`, `partition -> index`.
macro_rules! only_partition {
    ($topics:expr, $name:ident, $index:ident) => {
        match &mut $topics[..] {
            [topic] if topic.$name == METADATA_TOPIC && topic.partitions.len() == 1 => {
                topic.partitions.pop().filter(|partition| partition.$index == 0)
            }
            _ => None,
        }
    };
}

/// Builds a BeginQuorumEpoch or EndQuorumEpoch response, which differ only in their type names.
macro_rules! epoch_response {
    ($call:expr, $replied:expr, $response:ident, $module:ident) => {
        match $replied {
            Ok(reply) => {
                let node_endpoints = endpoints($call, reply.leader, |node_id, address| {
                    $module::NodeEndpoint { node_id, host: address.host, port: address.port }
                });
                let partition = $module::PartitionData {
                    error_code: reply.error.code(),
                    leader_id: id_of(reply.leader),
                    leader_epoch: reply.epoch.0,
                    ..Default::default()
                };
                let topic_name = METADATA_TOPIC.to_owned();
                let topics = vec![$module::TopicData { topic_name, partitions: vec![partition] }];
                $response { topics, node_endpoints, ..Default::default() }
            }
            Err(error) => $response { error_code: error.code(), ..Default::default() },
        }
    };
}

pub(crate) async fn vote<E: Env>(call: Call<E>, mut request: VoteRequest) -> VoteResponse {
    let partition = only_partition!(request.topics, topic_name, partition_index);
    let checked = check(&call, request.cluster_id.as_deref(), partition.is_some());
    let replied = match (checked, partition) {
        (Ok(()), Some(requested)) => {
            // Version 0 does not name the voter.
            let voter =
                if request.voter_id < 0 { call.node().config.node_id } else { NodeId(request.voter_id) };
            let candidate =
                ReplicaKey { id: NodeId(requested.replica_id), directory_id: requested.replica_directory_id };
            let epoch = LeaderEpoch(requested.last_offset_epoch);
            let request = Request::Vote {
                epoch: LeaderEpoch(requested.replica_epoch),
                candidate,
                voter: ReplicaKey { id: voter, directory_id: requested.voter_directory_id },
                log_end: LogEnd { epoch, offset: Offset(requested.last_offset) },
                is_pre_vote: requested.pre_vote,
            };
            submit(&call, request).await
        }
        (checked, _) => Err(checked.err().unwrap_or(ErrorCode::InvalidRequest)),
    };

    match replied {
        Ok(reply) => {
            let partition = vote_response::PartitionData {
                error_code: reply.error.code(),
                leader_id: id_of(reply.leader),
                leader_epoch: reply.epoch.0,
                vote_granted: reply.content == ReplyContent::Vote { is_granted: true },
                ..Default::default()
            };

            let topic_name = METADATA_TOPIC.to_owned();
            let topics = vec![vote_response::TopicData { topic_name, partitions: vec![partition] }];
            let node_endpoints = endpoints(&call, reply.leader, |node_id, address| {
                vote_response::NodeEndpoint { node_id, host: address.host, port: address.port }
            });
            VoteResponse { topics, node_endpoints, ..Default::default() }
        }
        Err(error) => VoteResponse { error_code: error.code(), ..Default::default() },
    }
}

pub(crate) async fn begin_epoch<E: Env>(
    call: Call<E>,
    mut request: BeginQuorumEpochRequest,
) -> BeginQuorumEpochResponse {
    let partition = only_partition!(request.topics, topic_name, partition_index);
    let checked = check(&call, request.cluster_id.as_deref(), partition.is_some());
    let replied = match (checked, partition) {
        (Ok(()), Some(requested)) => {
            let epoch = LeaderEpoch(requested.leader_epoch);
            let leader = NodeId(requested.leader_id);
            let replied = submit(&call, Request::BeginEpoch { epoch, leader }).await;

            // Do not trust the endpoint in a rejected request.
            if replied.as_ref().is_ok_and(|reply| reply.error.is_none())
                && let Some(endpoint) = request.leader_endpoints.into_iter().next()
            {
                let address = ControllerAddress { host: endpoint.host, port: endpoint.port };
                call.raft().learn(leader, address);
            }

            // The leader is adopted even if the request was meant for another voter.
            let own = call.raft().own_key();
            let is_for_this = [-1, own.id.0].contains(&request.voter_id)
                && [Uuid::ZERO, own.directory_id].contains(&requested.voter_directory_id);
            replied.map(|reply| {
                if reply.error.is_none() && !is_for_this {
                    Reply { error: ErrorCode::InvalidVoterKey, ..reply }
                } else {
                    reply
                }
            })
        }
        (checked, _) => Err(checked.err().unwrap_or(ErrorCode::InvalidRequest)),
    };
    epoch_response!(&call, replied, BeginQuorumEpochResponse, begin_quorum_epoch_response)
}

pub(crate) async fn end_epoch<E: Env>(
    call: Call<E>,
    mut request: EndQuorumEpochRequest,
) -> EndQuorumEpochResponse {
    let partition = only_partition!(request.topics, topic_name, partition_index);
    let checked = check(&call, request.cluster_id.as_deref(), partition.is_some());
    let replied = match (checked, partition) {
        (Ok(()), Some(requested)) => {
            let candidates = requested.preferred_candidates.iter().map(|candidate| candidate.candidate_id);
            let successors = candidates.chain(requested.preferred_successors).map(NodeId).collect();
            let epoch = LeaderEpoch(requested.leader_epoch);
            let leader = NodeId(requested.leader_id);
            submit(&call, Request::EndEpoch { epoch, leader, successors }).await
        }
        (checked, _) => Err(checked.err().unwrap_or(ErrorCode::InvalidRequest)),
    };
    epoch_response!(&call, replied, EndQuorumEpochResponse, end_quorum_epoch_response)
}

/// Fetch on a controller's listener: the metadata log for the quorum's other nodes.
/// The controller's listener has no quotas, and a denial is complete, so the reply has nothing to add.
pub(crate) fn fetch<E: Env>(
    call: Call<E>,
    request: FetchRequest,
    _: super::reply::Reply<FetchRequest, E>,
) -> HandlerOutcome<E> {
    dispatch::start(fetch_metadata(call, request))
}

async fn fetch_metadata<E: Env>(call: Call<E>, mut request: FetchRequest) -> Option<EncodedResponse<E>> {
    let is_ours = |topic: &wire::fetch_request::FetchTopic| {
        topic.topic == METADATA_TOPIC || topic.topic_id == Uuid::ONE
    };
    let requested = match &mut request.topics[..] {
        [topic] if is_ours(topic) && topic.partitions.len() == 1 => topic.partitions.pop(),
        _ => None,
    };
    let checked = check(&call, request.cluster_id.as_deref(), requested.is_some());
    let mut response = FetchResponse::default();
    let mut files = Vec::new();
    match (checked, requested) {
        (Ok(()), Some(requested)) => {
            let id = request.replica_id.max(request.replica_state.replica_id);
            // A broker fetches from a new leader at once, and sends its first heartbeat up to an interval later.
            if let Some(other) = call.image().cluster.brokers.get(&NodeId(id)) {
                *call.peer.broker.lock() = Some((other.id, other.epoch));
            }

            let epoch = LeaderEpoch(requested.last_fetched_epoch);
            let fetch = Request::Fetch {
                epoch: LeaderEpoch(requested.current_leader_epoch),
                replica: ReplicaKey { id: NodeId(id), directory_id: requested.replica_directory_id },
                log_end: LogEnd { epoch, offset: Offset(requested.fetch_offset) },
                high_watermark: Some(Offset(requested.high_watermark)).filter(|offset| offset.0 < i64::MAX),
                wait_max: Duration::from_millis(request.max_wait_ms.max(0) as u64),
            };

            let is_valid = request.max_wait_ms >= 0
                && requested.fetch_offset >= 0
                && requested.last_fetched_epoch >= 0
                && requested.current_leader_epoch >= 0;

            // The sender chooses how long it waits, so it must hold no memory meanwhile.
            let bytes_max = request.max_bytes;
            drop(request);
            call.memory.release();

            let reply = if is_valid { submit(&call, fetch).await } else { Err(ErrorCode::InvalidRequest) };
            let leader = reply.as_ref().ok().and_then(|reply| reply.leader);
            response.node_endpoints =
                endpoints(&call, leader, |node_id, address| fetch_response::NodeEndpoint {
                    node_id,
                    host: address.host,
                    port: i32::from(address.port),
                    ..Default::default()
                });

            let mut partition = fetched(&call, reply, &requested, bytes_max, &mut files).await;
            partition.aborted_transactions = None;
            response.responses = vec![fetch_response::FetchableTopicResponse {
                topic: METADATA_TOPIC.to_owned(),
                topic_id: Uuid::ONE,
                partitions: vec![partition],
            }];
        }
        (checked, _) => response.error_code = checked.err().unwrap_or(ErrorCode::InvalidRequest).code(),
    }

    dispatch::encode::<FetchRequest, E>(call.version(), call.head.correlation_id, &response, &files)
}

async fn fetched<E: Env>(
    call: &Call<E>,
    reply: Result<Reply, ErrorCode>,
    requested: &wire::fetch_request::FetchPartition,
    bytes_max: i32,
    files: &mut Vec<EncodedResponse<E>>,
) -> fetch_response::PartitionData {
    let empty = fetch_response::PartitionData {
        high_watermark: -1,
        records: Some(Records::Bytes(bytes::Bytes::new())),
        ..Default::default()
    };
    let reply = match reply {
        Ok(reply) => reply,
        Err(error) => return fetch_response::PartitionData { error_code: error.code(), ..empty },
    };
    let mut partition = fetch_response::PartitionData {
        error_code: reply.error.code(),
        current_leader: fetch_response::LeaderIdAndEpoch {
            leader_id: id_of(reply.leader),
            leader_epoch: reply.epoch.0,
        },
        ..empty
    };

    let ReplyContent::Fetch { high_watermark, fetched } = reply.content else { return partition };
    partition.high_watermark = high_watermark.map_or(-1, |offset| offset.0);
    match fetched {
        Fetched::Nothing => {}
        Fetched::Diverging(LogEnd { epoch, offset }) => {
            partition.diverging_epoch =
                fetch_response::EpochEndOffset { epoch: epoch.0, end_offset: offset.0 };
        }
        Fetched::Snapshot(id) => {
            partition.snapshot_id =
                fetch_response::SnapshotId { end_offset: id.end_offset.0, epoch: id.epoch.0 };
        }
        Fetched::Records => {
            let metadata = call.raft();
            let request = ReadRequest {
                offset: Offset(requested.fetch_offset),
                bytes_max: bytes_max.min(requested.partition_max_bytes).max(0) as u64,
                upper_bound: storage::LogAccess::with(metadata, |log| log.log_end_offset()),
                at_least_one: true,
            };
            match storage::read(metadata, &request).await {
                Ok(slice) if slice.size_bytes > 0 => {
                    partition.records =
                        Some(Records::External { id: 0, size_bytes: slice.size_bytes as u32 });
                    files.push(slice.parts);
                }
                // Just truncated or deleted; the next fetch reports why.
                Ok(_) => {}
                Err(error) => partition.error_code = error.code().code(),
            }
        }
    }
    partition
}

pub(crate) async fn fetch_snapshot<E: Env>(
    call: Call<E>,
    mut request: FetchSnapshotRequest,
) -> FetchSnapshotResponse {
    let requested = match &mut request.topics[..] {
        [topic] if topic.partitions.len() == 1 => {
            topic.partitions.pop().map(|requested| (topic.name.clone(), requested))
        }
        _ => None,
    };

    let checked = check(&call, request.cluster_id.as_deref(), requested.is_some());
    let (Ok(()), Some((name, requested))) = (checked, requested) else {
        let error = checked.err().unwrap_or(ErrorCode::InvalidRequest);
        return FetchSnapshotResponse { error_code: error.code(), ..Default::default() };
    };

    let leader = *call.raft().leader().borrow();
    let part = if name == METADATA_TOPIC && requested.partition == 0 {
        snapshot_part(&call, leader, &requested, (request.replica_id, request.max_bytes)).await
    } else {
        Err(ErrorCode::UnknownTopicOrPartition)
    };

    let (error, (bytes, size_bytes)) = match part {
        Ok(part) => (ErrorCode::None, part),
        Err(error) => (error, Default::default()),
    };
    let partition = fetch_snapshot_response::PartitionSnapshot {
        index: requested.partition,
        error_code: error.code(),
        snapshot_id: fetch_snapshot_response::SnapshotId {
            end_offset: requested.snapshot_id.end_offset,
            epoch: requested.snapshot_id.epoch,
        },
        // Apache Kafka ignores a response that names an older leader.
        current_leader: fetch_snapshot_response::LeaderIdAndEpoch {
            leader_id: id_of(leader.node),
            leader_epoch: leader.epoch.0,
        },
        size: size_bytes as i64,
        position: requested.position,
        unaligned_records: Some(Records::Bytes(bytes)),
    };

    let node_endpoints = endpoints(&call, leader.node, |node_id, address| {
        fetch_snapshot_response::NodeEndpoint { node_id, host: address.host, port: address.port }
    });
    let topics = vec![fetch_snapshot_response::TopicSnapshot { name, partitions: vec![partition] }];
    FetchSnapshotResponse { topics, node_endpoints, ..Default::default() }
}

/// The requested chunk of a snapshot, and the snapshot's total size.
async fn snapshot_part<E: Env>(
    call: &Call<E>,
    leader: Leader,
    requested: &fetch_snapshot_request::PartitionSnapshot,
    (replica, bytes_max): (i32, i32),
) -> Result<(bytes::Bytes, u64), ErrorCode> {
    match requested.current_leader_epoch.cmp(&leader.epoch.0) {
        Ordering::Less => return Err(ErrorCode::FencedLeaderEpoch),
        Ordering::Greater => return Err(ErrorCode::UnknownLeaderEpoch),
        Ordering::Equal if leader.node != Some(call.node().config.node_id) => {
            return Err(ErrorCode::NotLeaderOrFollower);
        }
        Ordering::Equal => {}
    }

    let id = SnapshotId {
        end_offset: Offset(requested.snapshot_id.end_offset),
        epoch: LeaderEpoch(requested.snapshot_id.epoch),
    };
    let replica = ReplicaKey { id: NodeId(replica), directory_id: requested.replica_directory_id };
    let bytes_max = bytes_max.clamp(1, SNAPSHOT_PART_BYTES_MAX) as usize;
    call.raft().snapshot_part(replica, id, requested.position, bytes_max).await
}
