//! The permissions to write, read and delete the records of partitions.

use model::ErrorCode;
use security::acl::Operation::{ClusterAction, Delete, Describe, IdempotentWrite, Write};
use security::acl::ResourceType::{Topic, TransactionalId};
use wire::delete_records_response::{DeleteRecordsPartitionResult, DeleteRecordsTopicResult};
use wire::frame::Listener;
use wire::list_offsets_response::{ListOffsetsPartitionResponse, ListOffsetsTopicResponse};
use wire::offset_for_leader_epoch_response::{EpochEndOffset, OffsetForLeaderTopicResult};

use super::{Access, RequiredRights, Verdict, remove_denied};

const TOPIC_DENIED: ErrorCode = ErrorCode::TopicAuthorizationFailed;

/// WRITE on the transactional id, if there is one, and on each topic. The handler checks them, because with `acks=0` a
/// denial has no response.
impl RequiredRights for wire::ProduceRequest {
    fn authorize(&mut self, _: &Access) -> Verdict<Self::Response> {
        Verdict::Allow
    }
}

impl Access {
    /// A request with transactional records needs WRITE on its transactional id.
    pub(crate) fn check_transaction(&self, request: &wire::ProduceRequest) -> Result<(), ErrorCode> {
        let partitions = request.topic_data.iter().flat_map(|topic| &topic.partition_data);
        let mut headers = partitions
            .filter_map(|data| records::BatchHeader::parse(data.records.as_ref()?.as_bytes()?).ok());
        let is_allowed = !headers.any(|header| header.attributes.is_transactional())
            || request.transactional_id.as_ref().is_some_and(|id| self.check(Write, TransactionalId, id));
        if is_allowed { Ok(()) } else { Err(ErrorCode::TransactionalIdAuthorizationFailed) }
    }
}

/// CLUSTER_ACTION for a follower and for the metadata log, and READ on each topic for a consumer. On a broker's listener
/// the handler checks them, because a fetch session also reads partitions that the request does not list.
impl RequiredRights for wire::FetchRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        Verdict::allow_if(access.listener == Listener::Broker || access.check_cluster(ClusterAction), || {
            wire::FetchResponse {
                error_code: ErrorCode::ClusterAuthorizationFailed.code(),
                ..Default::default()
            }
        })
    }
}

/// WRITE on the transactional id; without one, IDEMPOTENT_WRITE on the cluster or WRITE on any topic.
impl RequiredRights for wire::InitProducerIdRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        let (is_allowed, error) = match &self.transactional_id {
            Some(id) => {
                (access.check(Write, TransactionalId, id), ErrorCode::TransactionalIdAuthorizationFailed)
            }
            None => (
                access.has_on_any_topic(Write) || access.check_cluster(IdempotentWrite),
                ErrorCode::ClusterAuthorizationFailed,
            ),
        };
        Verdict::allow_if(is_allowed, || wire::InitProducerIdResponse {
            error_code: error.code(),
            producer_id: -1,
            producer_epoch: -1,
            ..Default::default()
        })
    }
}

/// DESCRIBE on each topic.
impl RequiredRights for wire::ListOffsetsRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        let denied = remove_denied(&mut self.topics, |topic| {
            let partitions = topic.partitions.iter().map(|partition| ListOffsetsPartitionResponse {
                partition_index: partition.partition_index,
                error_code: TOPIC_DENIED.code(),
                ..Default::default()
            });
            (!access.check(Describe, Topic, &topic.name)).then(|| ListOffsetsTopicResponse {
                name: topic.name.clone(),
                partitions: partitions.collect(),
            })
        });
        Verdict::append(denied, |response: &mut Self::Response| &mut response.topics)
    }
}

/// CLUSTER_ACTION, or DESCRIBE on each topic.
impl RequiredRights for wire::OffsetForLeaderEpochRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        if access.has_on_cluster(ClusterAction) {
            return Verdict::Allow;
        }
        let denied = remove_denied(&mut self.topics, |topic| {
            let partitions = topic.partitions.iter().map(|partition| EpochEndOffset {
                partition: partition.partition,
                error_code: TOPIC_DENIED.code(),
                ..Default::default()
            });
            (!access.check(Describe, Topic, &topic.topic)).then(|| OffsetForLeaderTopicResult {
                topic: topic.topic.clone(),
                partitions: partitions.collect(),
            })
        });
        Verdict::append(denied, |response: &mut Self::Response| &mut response.topics)
    }
}

/// DELETE on each topic.
impl RequiredRights for wire::DeleteRecordsRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        let denied = remove_denied(&mut self.topics, |topic| {
            let partitions = topic.partitions.iter().map(|partition| DeleteRecordsPartitionResult {
                partition_index: partition.partition_index,
                low_watermark: -1,
                error_code: TOPIC_DENIED.code(),
            });
            (!access.check(Delete, Topic, &topic.name)).then(|| DeleteRecordsTopicResult {
                name: topic.name.clone(),
                partitions: partitions.collect(),
            })
        });
        Verdict::append(denied, |response: &mut Self::Response| &mut response.topics)
    }
}
