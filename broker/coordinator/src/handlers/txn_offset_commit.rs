//! TxnOffsetCommit: offsets that stay pending until the marker of their transaction is applied.
//!
//! A producer that sends its consumer's member id and generation is fenced like that consumer (KIP-447). One that sends
//! neither may commit whatever the state of the group.

use model::{ErrorCode, ProducerId};
use wire::txn_offset_commit_request::{TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic};
use wire::txn_offset_commit_response::{TxnOffsetCommitResponsePartition, TxnOffsetCommitResponseTopic};
use wire::{OffsetCommitKey, OffsetCommitValue, TxnOffsetCommitRequest, TxnOffsetCommitResponse};

use crate::groups::classic::GroupState;
use crate::groups::consumer::offset_validation::CommitKind;
use crate::groups::record::GroupRecord;
use crate::handlers::offset_commit::{committed_partitions, is_oversized};
use crate::protocol::request::{GroupResponse, RequestContext, TopicInfo, TopicLookup};
use crate::protocol::time::Now;
use crate::state::coordinator::GroupCoordinator;
use crate::state::decision::Decision;

/// From this version, topics are named by id, and a missing group and a stale member epoch have their own errors (KIP-1319).
const TOPIC_ID_VERSION: i16 = 6;

/// The response in which all existing partitions have `error`, and the others the error of their lookup.
pub fn response(
    request: &TxnOffsetCommitRequest,
    version: i16,
    topics: &dyn TopicLookup,
    error: ErrorCode,
) -> TxnOffsetCommitResponse {
    map_partitions(request, version, topics, |_, _| error)
}

/// Whether the request names an existing partition. If not, it is not checked against the group or the transaction.
pub fn has_valid_partition(request: &TxnOffsetCommitRequest, version: i16, topics: &dyn TopicLookup) -> bool {
    request.topics.iter().any(|topic| {
        look_up(topic, version, topics)
            .is_ok_and(|info| topic.partitions.iter().any(|partition| exists(&info, partition)))
    })
}

fn look_up(
    topic: &TxnOffsetCommitRequestTopic,
    version: i16,
    topics: &dyn TopicLookup,
) -> Result<TopicInfo, ErrorCode> {
    if version >= TOPIC_ID_VERSION { topics.by_id(topic.topic_id) } else { topics.by_name(&topic.name) }
}

fn exists(topic: &TopicInfo, partition: &TxnOffsetCommitRequestPartition) -> bool {
    (0..topic.partition_count).contains(&partition.partition_index)
}

/// Builds a response with the result of `on_existing` for each partition that exists.
fn map_partitions(
    request: &TxnOffsetCommitRequest,
    version: i16,
    topics: &dyn TopicLookup,
    mut on_existing: impl FnMut(&TopicInfo, &TxnOffsetCommitRequestPartition) -> ErrorCode,
) -> TxnOffsetCommitResponse {
    let mut response = TxnOffsetCommitResponse::default();
    for topic in &request.topics {
        let info = look_up(topic, version, topics);
        let partitions = topic.partitions.iter().map(|partition| {
            let error = match &info {
                Ok(info) if exists(info, partition) => on_existing(info, partition),
                Ok(_) => ErrorCode::UnknownTopicOrPartition,
                Err(error) => *error,
            };
            TxnOffsetCommitResponsePartition {
                partition_index: partition.partition_index,
                error_code: error.code(),
            }
        });
        response.topics.push(TxnOffsetCommitResponseTopic {
            name: topic.name.clone(),
            topic_id: topic.topic_id,
            partitions: partitions.collect(),
        });
    }
    response
}

impl GroupCoordinator {
    /// Decides a TxnOffsetCommit. The caller has verified that this coordinator's partition belongs to the transaction, and
    /// appends the records as a transactional batch of the request's producer.
    pub fn decide_txn_offset_commit(
        &self,
        context: &RequestContext<'_>,
        request: &TxnOffsetCommitRequest,
        now: Now,
        topics: &dyn TopicLookup,
    ) -> Decision {
        let version = context.version;
        let reject = |error| {
            self.respond(context, GroupResponse::TxnOffsetCommit(response(request, version, topics, error)))
        };
        if is_oversized(&request.group_id, request.topics.iter().map(|topic| topic.partitions.len()).sum()) {
            return reject(ErrorCode::InvalidCommitOffsetSize);
        }

        let mut records = Vec::new();
        let accepted = map_partitions(request, version, topics, |topic, partition| {
            let metadata = partition.committed_metadata.as_deref().unwrap_or_default();
            if metadata.encode_utf16().count() > self.config().offset_metadata_bytes_max {
                return ErrorCode::OffsetMetadataTooLarge;
            }

            let key = OffsetCommitKey {
                group: request.group_id.clone(),
                topic: topic.name.clone(),
                partition: partition.partition_index,
            };
            let value = OffsetCommitValue {
                offset: partition.committed_offset,
                leader_epoch: partition.committed_leader_epoch,
                metadata: metadata.to_owned(),
                commit_timestamp: now.wall.0,
                expire_timestamp: -1,
                topic_id: topic.id,
            };
            records.push(GroupRecord::Offset { key, value: Some(value) });
            ErrorCode::None
        });

        match self.validate_transactional_commit(request, version, &records) {
            Ok(()) => {}
            Err(ErrorCode::StaleMemberEpoch) if version < TOPIC_ID_VERSION => {
                return reject(ErrorCode::IllegalGeneration);
            }
            Err(error) => return reject(error),
        }

        // Applying the records creates a missing group.
        Decision {
            records,
            producer_id: ProducerId(request.producer_id),
            ..self.respond(context, GroupResponse::TxnOffsetCommit(accepted))
        }
    }

    fn validate_transactional_commit(
        &self,
        request: &TxnOffsetCommitRequest,
        version: i16,
        records: &[GroupRecord],
    ) -> Result<(), ErrorCode> {
        if self.share_groups.contains_key(&*request.group_id) {
            return Err(ErrorCode::GroupIdNotFound);
        }

        let generation = request.generation_id_or_member_epoch;
        let kind = CommitKind::Transactional { has_instance_id: request.group_instance_id.is_some() };
        if let Some(group) = self.streams_groups.get(&*request.group_id) {
            return group.validate_offset_commit(&request.member_id, generation, kind, records);
        }

        if let Some(group) = self.consumer_group(&request.group_id) {
            return group.validate_offset_commit(
                &request.member_id,
                generation,
                kind,
                committed_partitions(records),
            );
        }

        let Some((_, group)) = self.group(&request.group_id) else {
            return if generation < 0 {
                Ok(())
            } else if version >= TOPIC_ID_VERSION {
                Err(ErrorCode::GroupIdNotFound)
            } else {
                Err(ErrorCode::IllegalGeneration)
            };
        };

        let instance_id = request.group_instance_id.as_deref();
        let is_anonymous = request.member_id.is_empty() && instance_id.is_none();
        if generation < 0 && (is_anonymous || group.state == GroupState::Empty) {
            return Ok(());
        }

        group.validate_member(&request.member_id, instance_id)?;
        if generation == group.generation { Ok(()) } else { Err(ErrorCode::IllegalGeneration) }
    }
}
