//! The permissions to commit offsets in a transaction, to write transaction markers, and to describe producers.

use model::ErrorCode;
use security::acl::Operation::{Alter, ClusterAction, Read, Write};
use security::acl::ResourceType::{Group, Topic, TransactionalId};
use wire::describe_producers_response::{PartitionResponse, TopicResponse};
use wire::txn_offset_commit_response::{TxnOffsetCommitResponsePartition, TxnOffsetCommitResponseTopic};
use wire::write_txn_markers_response::{
    WritableTxnMarkerPartitionResult, WritableTxnMarkerResult, WritableTxnMarkerTopicResult,
};

use super::{Access, RequiredRights, Verdict, remove_denied};

/// WRITE on the transactional id, and READ on the group and on each topic.
impl RequiredRights for wire::TxnOffsetCommitRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        let denial = if !access.check(Write, TransactionalId, &self.transactional_id) {
            Some(ErrorCode::TransactionalIdAuthorizationFailed)
        } else if !access.check(Read, Group, &self.group_id) {
            Some(ErrorCode::GroupAuthorizationFailed)
        } else {
            None
        };
        let denied = remove_denied(&mut self.topics, |topic| {
            let error = denial.or_else(|| access.check_topic(Read, &topic.name, topic.topic_id).err())?;
            let partitions = topic.partitions.iter().map(|partition| TxnOffsetCommitResponsePartition {
                partition_index: partition.partition_index,
                error_code: error.code(),
            });
            Some(TxnOffsetCommitResponseTopic {
                name: topic.name.clone(),
                topic_id: topic.topic_id,
                partitions: partitions.collect(),
            })
        });
        if self.topics.is_empty() {
            Verdict::Deny(wire::TxnOffsetCommitResponse { topics: denied, ..Default::default() })
        } else {
            Verdict::append(denied, |response: &mut Self::Response| &mut response.topics)
        }
    }
}

/// CLUSTER_ACTION for a coordinator, or ALTER on the cluster for an administrator (KIP-1037).
impl RequiredRights for wire::WriteTxnMarkersRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        Verdict::allow_if(access.has_on_cluster(Alter) || access.check_cluster(ClusterAction), || {
            let error_code = ErrorCode::ClusterAuthorizationFailed.code();
            let markers = self.markers.iter().map(|marker| {
                let topics = marker.topics.iter().map(|topic| {
                    let partitions = topic.partition_indexes.iter().map(|index| {
                        WritableTxnMarkerPartitionResult { partition_index: *index, error_code }
                    });
                    WritableTxnMarkerTopicResult {
                        name: topic.name.clone(),
                        partitions: partitions.collect(),
                    }
                });
                WritableTxnMarkerResult { producer_id: marker.producer_id, topics: topics.collect() }
            });
            wire::WriteTxnMarkersResponse { markers: markers.collect() }
        })
    }
}

/// READ on each topic. An invalid name is reported as such to anyone.
impl RequiredRights for wire::DescribeProducersRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        let denied = remove_denied(&mut self.topics, |topic| {
            if model::validate_topic_name(&topic.name).is_err() || access.check(Read, Topic, &topic.name) {
                return None;
            }
            let (error_code, error_message) = access.denial(Read, Topic).fields();
            let partitions = topic.partition_indexes.iter().map(|index| PartitionResponse {
                partition_index: *index,
                error_code,
                error_message: error_message.clone(),
                active_producers: Vec::new(),
            });
            Some(TopicResponse { name: topic.name.clone(), partitions: partitions.collect() })
        });
        Verdict::append(denied, |response: &mut Self::Response| &mut response.topics)
    }
}
