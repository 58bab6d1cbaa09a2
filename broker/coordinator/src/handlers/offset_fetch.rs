//! OffsetFetch: a group's committed offsets for some or all partitions, in every version.
//!
//! A request may list several groups with different coordinators. [`groups_of`] splits it,
//! [`GroupCoordinator::fetch_offsets`] handles one group, and [`response`] merges the results.

use model::ErrorCode;
use wire::offset_fetch_request::{OffsetFetchRequestGroup, OffsetFetchRequestTopics};
use wire::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponsePartition, OffsetFetchResponsePartitions,
    OffsetFetchResponseTopic, OffsetFetchResponseTopics,
};
use wire::{OffsetFetchRequest, OffsetFetchResponse};

use crate::groups::offsets::{CommittedOffset, Offsets};
use crate::protocol::request::TopicLookup;
use crate::state::coordinator::GroupCoordinator;

/// From this version the response has a group-level error code.
const OFFSET_FETCH_GROUP_ERROR: i16 = 2;
/// From this version a request can list several groups.
const OFFSET_FETCH_BATCHED: i16 = 8;
/// From this version topics are named by their ids.
const OFFSET_FETCH_TOPIC_IDS: i16 = 10;
/// The offset that is returned if none is committed.
const NO_OFFSET: i64 = -1;

/// The groups in a request of any version.
pub fn groups_of(request: OffsetFetchRequest, version: i16) -> Vec<OffsetFetchRequestGroup> {
    if version >= OFFSET_FETCH_BATCHED {
        return request.groups;
    }
    let topics = request.topics.map(|topics| {
        topics
            .into_iter()
            .map(|topic| OffsetFetchRequestTopics {
                name: topic.name,
                partition_indexes: topic.partition_indexes,
                ..OffsetFetchRequestTopics::default()
            })
            .collect()
    });
    vec![OffsetFetchRequestGroup { group_id: request.group_id, topics, ..OffsetFetchRequestGroup::default() }]
}

/// Builds the response of any version from the results of its groups, in order.
pub fn response(mut groups: Vec<OffsetFetchResponseGroup>, version: i16) -> OffsetFetchResponse {
    if version >= OFFSET_FETCH_BATCHED {
        return OffsetFetchResponse { groups, ..OffsetFetchResponse::default() };
    }

    let group = groups.pop().unwrap_or_default();
    let topics = group.topics.into_iter().map(|topic| OffsetFetchResponseTopic {
        name: topic.name,
        partitions: topic
            .partitions
            .into_iter()
            .map(|partition| OffsetFetchResponsePartition {
                partition_index: partition.partition_index,
                committed_offset: partition.committed_offset,
                committed_leader_epoch: partition.committed_leader_epoch,
                metadata: partition.metadata,
                error_code: partition.error_code,
            })
            .collect(),
    });

    OffsetFetchResponse {
        topics: topics.collect(),
        error_code: group.error_code,
        ..OffsetFetchResponse::default()
    }
}

/// The result for a group whose coordinator is elsewhere or loading, or for which the client is not authorized.
pub fn group_error(
    group: &OffsetFetchRequestGroup,
    version: i16,
    error: ErrorCode,
) -> OffsetFetchResponseGroup {
    // As in Kafka: Java consumers before 3.9 do not retry an OffsetFetch after COORDINATOR_NOT_AVAILABLE.
    let error = if error == ErrorCode::CoordinatorNotAvailable { ErrorCode::NotCoordinator } else { error };
    let mut response = OffsetFetchResponseGroup {
        group_id: group.group_id.clone(),
        error_code: error.code(),
        ..OffsetFetchResponseGroup::default()
    };
    if version < OFFSET_FETCH_GROUP_ERROR {
        response.topics = group.topics.iter().flatten().map(|topic| topic_error(topic, error)).collect();
    }
    response
}

/// The response for a topic whose partitions all fail with `error`.
pub fn topic_error(topic: &OffsetFetchRequestTopics, error: ErrorCode) -> OffsetFetchResponseTopics {
    OffsetFetchResponseTopics {
        name: topic.name.clone(),
        topic_id: topic.topic_id,
        partitions: topic.partition_indexes.iter().map(|index| partition_error(*index, error)).collect(),
    }
}

fn partition_error(partition_index: i32, error: ErrorCode) -> OffsetFetchResponsePartitions {
    OffsetFetchResponsePartitions {
        partition_index,
        committed_offset: NO_OFFSET,
        committed_leader_epoch: -1,
        metadata: Some(String::new()),
        error_code: error.code(),
    }
}

fn partition_offset(partition_index: i32, committed: &CommittedOffset) -> OffsetFetchResponsePartitions {
    OffsetFetchResponsePartitions {
        partition_index,
        committed_offset: committed.offset,
        committed_leader_epoch: committed.leader_epoch,
        metadata: Some(committed.metadata.to_string()),
        error_code: ErrorCode::None.code(),
    }
}

/// The offsets of a coordinator's groups at one moment.
#[derive(Clone)]
pub struct OffsetsSnapshot(Offsets);

impl OffsetsSnapshot {
    /// The committed offsets of existing topics after a group, topic and partition, in that order.
    pub fn after<'a>(
        &'a self,
        last: (&'a str, &'a str, i32),
        topics: &'a dyn TopicLookup,
    ) -> impl Iterator<Item = ((&'a str, &'a str, i32), &'a CommittedOffset)> {
        let offsets = self.0.after(last);
        offsets
            .filter(|((_, topic, _), offset)| topics.by_name(topic).is_ok_and(|it| offset.belongs_to(it.id)))
    }
}

impl GroupCoordinator {
    /// The committed offsets of existing topics after a group, topic and partition, in that order.
    pub fn offsets_after<'a>(
        &'a self,
        last: (&'a str, &'a str, i32),
        topics: &'a dyn TopicLookup,
    ) -> impl Iterator<Item = ((&'a str, &'a str, i32), &'a CommittedOffset)> {
        self.offsets()
            .after(last)
            .filter(|((_, topic, _), offset)| topics.by_name(topic).is_ok_and(|it| offset.belongs_to(it.id)))
    }

    /// For a backup: the committed offsets as they are now. It takes constant time, and shares their memory.
    pub fn offsets_snapshot(&self) -> OffsetsSnapshot {
        OffsetsSnapshot(self.offsets().clone())
    }

    /// The offsets of one group. An unknown group or a partition without an offset is not an error: the offset is -1.
    ///
    /// The result reflects every accepted decision, so it must wait for the commit as [`crate::PendingReplies`] do. The
    /// member id and epoch of version 9 are checked only in consumer groups, as in Kafka.
    pub fn fetch_offsets(
        &self,
        group: &OffsetFetchRequestGroup,
        version: i16,
        require_stable: bool,
        topics: &dyn TopicLookup,
    ) -> OffsetFetchResponseGroup {
        mistakes::inject!(PendingOffsetsAreIgnored => let require_stable = false);
        if let Some(streams_group) = self.streams_groups.get(&*group.group_id)
            && let Err(error) =
                streams_group.validate_offset_fetch(group.member_id.as_deref(), group.member_epoch)
        {
            return group_error(group, version, error);
        }

        if let Some(consumer_group) = self.consumer_group(&group.group_id)
            && let Err(error) =
                consumer_group.validate_offset_fetch(group.member_id.as_deref(), group.member_epoch)
        {
            return group_error(group, version, error);
        }

        let mut topics: Vec<_> = match &group.topics {
            Some(requested) => requested
                .iter()
                .map(|topic| self.fetch_topic(&group.group_id, topic, version, require_stable, topics))
                .collect(),
            None => self.fetch_all(&group.group_id, version, require_stable, topics),
        };

        // Kafka lists the unknown topic ids last.
        let unknown = ErrorCode::UnknownTopicId.code();
        topics.sort_by_key(|topic| topic.partitions.first().is_some_and(|it| it.error_code == unknown));
        OffsetFetchResponseGroup {
            group_id: group.group_id.clone(),
            topics,
            error_code: ErrorCode::None.code(),
        }
    }

    fn fetch_topic(
        &self,
        group_id: &str,
        topic: &OffsetFetchRequestTopics,
        version: i16,
        require_stable: bool,
        topics: &dyn TopicLookup,
    ) -> OffsetFetchResponseTopics {
        let (name, topic_id) = if version >= OFFSET_FETCH_TOPIC_IDS {
            match topics.by_id(topic.topic_id) {
                Ok(info) => (info.name, info.id),
                Err(error) => return topic_error(topic, error),
            }
        } else {
            // An unknown topic is not an error; only an authorization failure is reported.
            match topics.by_name(&topic.name) {
                Err(error @ ErrorCode::TopicAuthorizationFailed) => return topic_error(topic, error),
                known => (topic.name.clone(), known.map(|info| info.id).unwrap_or_default()),
            }
        };

        let fetch = |index: &i32| {
            if require_stable && self.offsets().is_pending(group_id, &name, *index) {
                return partition_error(*index, ErrorCode::UnstableOffsetCommit);
            }
            match self.offsets().get(group_id, &name, *index) {
                Some(committed) if committed.belongs_to(topic_id) => partition_offset(*index, committed),
                _ => partition_error(*index, ErrorCode::None),
            }
        };
        let partitions = topic.partition_indexes.iter().map(fetch).collect();
        OffsetFetchResponseTopics { name: topic.name.clone(), topic_id: topic.topic_id, partitions }
    }

    /// All offsets of the topics that the client may describe. Versions with topic ids omit deleted topics.
    fn fetch_all(
        &self,
        group_id: &str,
        version: i16,
        require_stable: bool,
        topics: &dyn TopicLookup,
    ) -> Vec<OffsetFetchResponseTopics> {
        let mut results = Vec::new();
        for (name, partitions) in self.offsets().for_group(group_id).into_iter().flatten() {
            let topic_id = match topics.by_name(name) {
                Ok(info) => info.id,
                Err(ErrorCode::TopicAuthorizationFailed) => continue,
                Err(_) if version >= OFFSET_FETCH_TOPIC_IDS => continue,
                Err(_) => model::Uuid::ZERO,
            };

            let fetch = |(index, committed): (&i32, &CommittedOffset)| {
                if require_stable && self.offsets().is_pending(group_id, name, *index) {
                    return partition_error(*index, ErrorCode::UnstableOffsetCommit);
                }
                partition_offset(*index, committed)
            };

            let partitions = partitions.iter().filter(|(_, committed)| committed.belongs_to(topic_id));
            let partitions: Vec<_> = partitions.map(fetch).collect();
            if !partitions.is_empty() {
                results.push(OffsetFetchResponseTopics { name: name.to_string(), topic_id, partitions });
            }
        }
        results
    }
}
