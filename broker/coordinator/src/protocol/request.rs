//! The requests that change a group, their context, and their responses and errors in each version.

use model::ErrorCode;
use wire::leave_group_request::MemberIdentity;
use wire::leave_group_response::MemberResponse;
use wire::offset_commit_response::{OffsetCommitResponsePartition, OffsetCommitResponseTopic};
use wire::{
    ConsumerGroupHeartbeatResponse as Response, DeleteGroupsRequest, DeleteGroupsResponse, HeartbeatRequest,
    HeartbeatResponse, JoinGroupRequest, JoinGroupResponse, LeaveGroupRequest, LeaveGroupResponse,
    OffsetCommitRequest, OffsetCommitResponse, OffsetDeleteRequest, OffsetDeleteResponse, SyncGroupRequest,
    SyncGroupResponse,
};

use crate::protocol::settings::ClusterMetadata;

/// The first LeaveGroup with several members.
const LEAVE_GROUP_BATCHED: i16 = 3;
/// The first JoinGroup whose protocol name may be null.
const JOIN_GROUP_NULLABLE_PROTOCOL: i16 = 7;

/// The caller's id for a request, which routes the reply to its connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestToken(pub u64);

/// The client and the version of a request.
#[derive(Clone, Copy)]
pub struct RequestContext<'a> {
    /// Returned with the reply.
    pub token: RequestToken,
    /// The request's version, and so the response's.
    pub version: i16,
    /// From the request's header; empty when there is none.
    pub client_id: &'a str,
    /// The client's address as Kafka writes it: `/127.0.0.1`.
    pub client_host: &'a str,
    /// 128 random bits, for a member id if one is needed.
    pub random: u128,
    /// The metadata at the time of the request.
    pub cluster: &'a dyn ClusterMetadata,
}

/// Resolves topics for the coordinator.
///
/// The caller implements it over the metadata image, with the client's authorization applied.
pub trait TopicLookup {
    /// The topic with this name, or UNKNOWN_TOPIC_OR_PARTITION or TOPIC_AUTHORIZATION_FAILED.
    fn by_name(&self, name: &str) -> Result<TopicInfo, ErrorCode>;

    /// The topic with this id, or UNKNOWN_TOPIC_ID or TOPIC_AUTHORIZATION_FAILED.
    fn by_id(&self, id: model::Uuid) -> Result<TopicInfo, ErrorCode>;
}

/// The topic metadata that offset requests need.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicInfo {
    /// Its name.
    pub name: String,
    /// Its id.
    pub id: model::Uuid,
    /// Its number of partitions.
    pub partition_count: i32,
}

/// A request that may change a group, or its offsets. Decoded, and authorized for the group.
#[derive(Clone, Debug, PartialEq)]
#[allow(missing_docs)] // the names are the protocol's
pub enum GroupRequest {
    JoinGroup(JoinGroupRequest),
    SyncGroup(SyncGroupRequest),
    Heartbeat(HeartbeatRequest),
    LeaveGroup(LeaveGroupRequest),
    /// Has passed [`validate_consumer_heartbeat`](crate::validate_consumer_heartbeat).
    ConsumerGroupHeartbeat(wire::ConsumerGroupHeartbeatRequest),
    ShareGroupHeartbeat(wire::ShareGroupHeartbeatRequest),
    AlterShareGroupOffsets(wire::AlterShareGroupOffsetsRequest),
    DeleteShareGroupOffsets(wire::DeleteShareGroupOffsetsRequest),
    StreamsGroupHeartbeat(Box<wire::StreamsGroupHeartbeatRequest>),
    OffsetCommit(OffsetCommitRequest),
    OffsetDelete(OffsetDeleteRequest),
    /// Lists only groups that belong to this coordinator, and a share group only alone.
    DeleteGroups(DeleteGroupsRequest),
}

macro_rules! failure {
    ($response:ident, $error:expr) => {
        wire::$response { error_code: $error.code(), ..Default::default() }
    };
}

impl GroupRequest {
    /// The response if the request cannot be handled at all: the coordinator is elsewhere or loading, or the client is
    /// not authorized for the group.
    pub fn failed(&self, version: i16, error: ErrorCode) -> GroupResponse {
        match self {
            GroupRequest::JoinGroup(request) => {
                GroupResponse::JoinGroup(join_error(version, &request.member_id, error))
            }
            GroupRequest::SyncGroup(_) => GroupResponse::SyncGroup(sync_error(error)),
            // A heartbeat succeeds while its group is loading.
            GroupRequest::Heartbeat(_) if error == ErrorCode::CoordinatorLoadInProgress => {
                GroupResponse::Heartbeat(HeartbeatResponse::default())
            }
            GroupRequest::Heartbeat(_) => GroupResponse::Heartbeat(heartbeat_error(error)),
            GroupRequest::LeaveGroup(_) => GroupResponse::LeaveGroup(LeaveGroupResponse {
                error_code: error.code(),
                ..LeaveGroupResponse::default()
            }),
            GroupRequest::ConsumerGroupHeartbeat(_) => {
                GroupResponse::ConsumerGroupHeartbeat(heartbeat_failure(error, None))
            }
            GroupRequest::ShareGroupHeartbeat(_) => {
                GroupResponse::ShareGroupHeartbeat(failure!(ShareGroupHeartbeatResponse, error))
            }
            GroupRequest::AlterShareGroupOffsets(_) => {
                GroupResponse::AlterShareGroupOffsets(failure!(AlterShareGroupOffsetsResponse, error))
            }
            GroupRequest::DeleteShareGroupOffsets(_) => {
                GroupResponse::DeleteShareGroupOffsets(failure!(DeleteShareGroupOffsetsResponse, error))
            }
            GroupRequest::StreamsGroupHeartbeat(_) => GroupResponse::StreamsGroupHeartbeat(
                failure!(StreamsGroupHeartbeatResponse, error),
                Vec::new(),
            ),
            GroupRequest::OffsetCommit(request) => GroupResponse::OffsetCommit(commit_error(request, error)),
            GroupRequest::OffsetDelete(_) => GroupResponse::OffsetDelete(OffsetDeleteResponse {
                error_code: error.code(),
                ..OffsetDeleteResponse::default()
            }),
            GroupRequest::DeleteGroups(request) => GroupResponse::DeleteGroups(DeleteGroupsResponse {
                results: request
                    .groups_names
                    .iter()
                    .map(|group_id| wire::delete_groups_response::DeletableGroupResult {
                        group_id: group_id.clone(),
                        error_code: error.code(),
                        ..Default::default()
                    })
                    .collect(),
                ..DeleteGroupsResponse::default()
            }),
        }
    }

    /// The response if the decision's records could not be appended, or committed in time. The log's `error` is mapped to
    /// one that makes the client find the coordinator and retry, where that helps.
    pub fn append_failed(&self, version: i16, error: ErrorCode) -> GroupResponse {
        self.failed(version, error_of_append(error, matches!(self, GroupRequest::OffsetCommit(_))))
    }
}

/// The error for a client whose records were not appended because of the log's `error`.
pub fn error_of_append(error: ErrorCode, is_offset_commit: bool) -> ErrorCode {
    use ErrorCode::*;
    match error {
        UnknownTopicOrPartition | NotEnoughReplicas | NotEnoughReplicasAfterAppend | RequestTimedOut => {
            CoordinatorNotAvailable
        }
        NotLeaderOrFollower | KafkaStorageError | FencedLeaderEpoch => NotCoordinator,
        MessageTooLarge | RecordListTooLarge | InvalidFetchSize if is_offset_commit => {
            InvalidCommitOffsetSize
        }
        MessageTooLarge | RecordListTooLarge | InvalidFetchSize => UnknownServerError,
        other => other,
    }
}

/// The response to a [`GroupRequest`].
#[derive(Clone, Debug, PartialEq)]
#[allow(missing_docs)] // the names are the protocol's
pub enum GroupResponse {
    JoinGroup(JoinGroupResponse),
    SyncGroup(SyncGroupResponse),
    Heartbeat(HeartbeatResponse),
    LeaveGroup(LeaveGroupResponse),
    ConsumerGroupHeartbeat(wire::ConsumerGroupHeartbeatResponse),
    ShareGroupHeartbeat(wire::ShareGroupHeartbeatResponse),
    AlterShareGroupOffsets(wire::AlterShareGroupOffsetsResponse),
    DeleteShareGroupOffsets(wire::DeleteShareGroupOffsetsResponse),
    /// With the topics that the caller creates for the client. The first status then is about them.
    StreamsGroupHeartbeat(
        wire::StreamsGroupHeartbeatResponse,
        Vec<wire::create_topics_request::CreatableTopic>,
    ),
    OffsetCommit(OffsetCommitResponse),
    TxnOffsetCommit(wire::TxnOffsetCommitResponse),
    OffsetDelete(OffsetDeleteResponse),
    DeleteGroups(DeleteGroupsResponse),
}

impl GroupResponse {
    /// Explains the error of a request of share or streams groups.
    pub fn with_message(mut self, message: String) -> Self {
        match &mut self {
            Self::ShareGroupHeartbeat(it) => it.error_message = Some(message),
            Self::AlterShareGroupOffsets(it) => it.error_message = Some(message),
            Self::DeleteShareGroupOffsets(it) => it.error_message = Some(message),
            Self::StreamsGroupHeartbeat(it, _) => it.error_message = Some(message),
            _ => {}
        }
        self
    }

    /// Fails a response whose records were not committed. Existing errors are kept.
    pub fn fail(&mut self, error: ErrorCode) {
        let code = error.code();
        let fail = |field: &mut i16| {
            if *field == ErrorCode::None.code() {
                *field = code;
            }
        };
        match self {
            GroupResponse::JoinGroup(response) if response.error_code == 0 => {
                // An empty protocol name is valid in every version, and an error has no generation to take one from.
                *response = JoinGroupResponse {
                    error_code: code,
                    protocol_name: Some(String::new()),
                    member_id: std::mem::take(&mut response.member_id),
                    ..JoinGroupResponse::default()
                };
            }
            GroupResponse::JoinGroup(_) => {}
            GroupResponse::SyncGroup(response) if response.error_code == 0 => *response = sync_error(error),
            GroupResponse::SyncGroup(_) => {}
            GroupResponse::Heartbeat(response) => fail(&mut response.error_code),
            // Also an error: a member must not be fenced by records that may be lost.
            GroupResponse::ConsumerGroupHeartbeat(response) => *response = heartbeat_failure(error, None),
            GroupResponse::ShareGroupHeartbeat(it) => *it = failure!(ShareGroupHeartbeatResponse, error),
            GroupResponse::AlterShareGroupOffsets(it) => {
                *it = failure!(AlterShareGroupOffsetsResponse, error)
            }
            GroupResponse::DeleteShareGroupOffsets(it) => {
                *it = failure!(DeleteShareGroupOffsetsResponse, error)
            }
            GroupResponse::StreamsGroupHeartbeat(it, topics) => {
                *it = failure!(StreamsGroupHeartbeatResponse, error);
                *topics = Vec::new();
            }
            GroupResponse::LeaveGroup(response) => {
                fail(&mut response.error_code);
                response.members.clear();
            }
            GroupResponse::OffsetCommit(response) => response
                .topics
                .iter_mut()
                .flat_map(|topic| &mut topic.partitions)
                .for_each(|partition| fail(&mut partition.error_code)),
            GroupResponse::TxnOffsetCommit(response) => response
                .topics
                .iter_mut()
                .flat_map(|topic| &mut topic.partitions)
                .for_each(|partition| fail(&mut partition.error_code)),
            GroupResponse::OffsetDelete(response) => {
                fail(&mut response.error_code);
                response.topics.clear();
            }
            GroupResponse::DeleteGroups(response) => {
                response.results.iter_mut().for_each(|result| fail(&mut result.error_code));
            }
        }
    }
}

/// A response, with the request that it belongs to.
#[derive(Clone, Debug, PartialEq)]
pub struct Reply {
    /// The request.
    pub token: RequestToken,
    /// The response, valid for the request's version.
    pub response: GroupResponse,
}

/// Adapts a JoinGroup response to its version.
pub(crate) fn adapt_join_response(version: i16, mut response: JoinGroupResponse) -> JoinGroupResponse {
    if version < JOIN_GROUP_NULLABLE_PROTOCOL && response.protocol_name.is_none() {
        response.protocol_name = Some(String::new());
    }
    response
}

pub(crate) fn join_error(version: i16, member_id: &str, error: ErrorCode) -> JoinGroupResponse {
    let response = JoinGroupResponse {
        error_code: error.code(),
        protocol_name: None,
        member_id: member_id.to_owned(),
        ..JoinGroupResponse::default()
    };
    adapt_join_response(version, response)
}

pub(crate) fn sync_error(error: ErrorCode) -> SyncGroupResponse {
    SyncGroupResponse { error_code: error.code(), ..SyncGroupResponse::default() }
}

pub(crate) fn heartbeat_error(error: ErrorCode) -> HeartbeatResponse {
    HeartbeatResponse { error_code: error.code(), ..HeartbeatResponse::default() }
}

pub(crate) fn commit_error(request: &OffsetCommitRequest, error: ErrorCode) -> OffsetCommitResponse {
    OffsetCommitResponse {
        topics: request
            .topics
            .iter()
            .map(|topic| OffsetCommitResponseTopic {
                name: topic.name.clone(),
                topic_id: topic.topic_id,
                partitions: topic
                    .partitions
                    .iter()
                    .map(|partition| OffsetCommitResponsePartition {
                        partition_index: partition.partition_index,
                        error_code: error.code(),
                    })
                    .collect(),
            })
            .collect(),
        ..OffsetCommitResponse::default()
    }
}

/// The members that a LeaveGroup of any version names.
pub(crate) fn leaving_members(request: &LeaveGroupRequest, version: i16) -> Vec<MemberIdentity> {
    if version >= LEAVE_GROUP_BATCHED {
        return request.members.clone();
    }
    vec![MemberIdentity { member_id: request.member_id.clone(), ..MemberIdentity::default() }]
}

/// The LeaveGroup response of any version. Before batching, the single member's error is the top-level error.
pub(crate) fn leave_response(members: Vec<MemberResponse>, version: i16) -> LeaveGroupResponse {
    if version >= LEAVE_GROUP_BATCHED {
        return LeaveGroupResponse { members, ..LeaveGroupResponse::default() };
    }
    LeaveGroupResponse {
        error_code: members.first().map_or(ErrorCode::None.code(), |member| member.error_code),
        ..LeaveGroupResponse::default()
    }
}

pub(crate) fn heartbeat_failure(error: ErrorCode, error_message: Option<String>) -> Response {
    Response { error_code: error.code(), error_message, ..Response::default() }
}
