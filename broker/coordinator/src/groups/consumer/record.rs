//! The records of consumer groups in `__consumer_offsets`: key types 3 to 8, and 16. All values have version 0.

use bytes::Bytes;
use wire::consumer_group_target_assignment_member_value::TopicPartition;
use wire::{EncodeError, GroupRecordKey as Key, GroupRecordValue as Value};

use crate::groups::consumer::member::{CurrentAssignment, MemberMetadata};
use crate::protocol::partitions::{Partitions, by_topic};

/// A record of a group of the consumer protocol.
#[derive(Clone, Debug, PartialEq)]
pub struct ConsumerRecord {
    pub(crate) key: Key,
    /// `None` is a tombstone.
    pub(crate) value: Option<Value>,
}

impl ConsumerRecord {
    /// The group that a key belongs to, if it is a key of a consumer group.
    pub(crate) fn group_of(key: &Key) -> Option<&str> {
        Some(match key {
            Key::ConsumerGroupMetadata(key) => &key.group_id,
            Key::ConsumerGroupPartitionMetadata(key) => &key.group_id,
            Key::ConsumerGroupMemberMetadata(key) => &key.group_id,
            Key::ConsumerGroupTargetAssignmentMetadata(key) => &key.group_id,
            Key::ConsumerGroupTargetAssignmentMember(key) => &key.group_id,
            Key::ConsumerGroupCurrentMemberAssignment(key) => &key.group_id,
            Key::ConsumerGroupRegularExpression(key) => &key.group_id,
            _ => return None,
        })
    }

    /// A decoded record for whose key [`ConsumerRecord::group_of`] has a result.
    pub(crate) fn new(key: Key, value: Option<Value>) -> Self {
        Self { key, value }
    }

    pub(crate) fn group_id(&self) -> &str {
        Self::group_of(&self.key).unwrap_or_default()
    }

    pub(crate) fn is_tombstone(&self) -> bool {
        self.value.is_none()
    }

    /// Whether this is the last tombstone of a group.
    pub(crate) fn deletes_group(&self) -> bool {
        matches!(self.key, Key::ConsumerGroupMetadata(_)) && self.is_tombstone()
    }

    pub(crate) fn encode(&self) -> Result<(Bytes, Option<Bytes>), EncodeError> {
        Ok((self.key.encode()?, self.value.as_ref().map(|value| value.encode(0)).transpose()?))
    }

    /// The group epoch, with the hash of the subscribed topics.
    pub(crate) fn group_epoch(group_id: &str, value: Option<(i32, i64)>) -> Self {
        let value =
            value.map(|(epoch, metadata_hash)| wire::ConsumerGroupMetadataValue { epoch, metadata_hash });
        let key = wire::ConsumerGroupMetadataKey { group_id: group_id.to_owned() };
        Self { key: key.into(), value: value.map(Value::ConsumerGroupMetadata) }
    }

    /// Deletes the list of topics that Kafka 4.0 wrote instead of the hash.
    pub(crate) fn partition_metadata_tombstone(group_id: &str) -> Self {
        Self {
            key: wire::ConsumerGroupPartitionMetadataKey { group_id: group_id.to_owned() }.into(),
            value: None,
        }
    }

    /// The assignment epoch, with the time at which the target assignment was computed.
    pub(crate) fn assignment_epoch(group_id: &str, value: Option<(i32, i64)>) -> Self {
        let value = value.map(|(assignment_epoch, assignment_timestamp)| {
            wire::ConsumerGroupTargetAssignmentMetadataValue { assignment_epoch, assignment_timestamp }
        });
        let key = wire::ConsumerGroupTargetAssignmentMetadataKey { group_id: group_id.to_owned() };
        Self { key: key.into(), value: value.map(Value::ConsumerGroupTargetAssignmentMetadata) }
    }

    pub(crate) fn member(group_id: &str, member_id: &str, value: Option<&MemberMetadata>) -> Self {
        let group_id = group_id.to_owned();
        let member_id = member_id.to_owned();
        Self {
            key: wire::ConsumerGroupMemberMetadataKey { group_id, member_id }.into(),
            value: value.map(|metadata| Value::ConsumerGroupMemberMetadata(metadata.to_record())),
        }
    }

    pub(crate) fn target(group_id: &str, member_id: &str, value: Option<&Partitions>) -> Self {
        let group_id = group_id.to_owned();
        let member_id = member_id.to_owned();
        let value = value.map(|target| wire::ConsumerGroupTargetAssignmentMemberValue {
            topic_partitions: (by_topic(target).into_iter())
                .map(|(topic_id, partitions)| TopicPartition { topic_id, partitions })
                .collect(),
        });
        Self {
            key: wire::ConsumerGroupTargetAssignmentMemberKey { group_id, member_id }.into(),
            value: value.map(Value::ConsumerGroupTargetAssignmentMember),
        }
    }

    pub(crate) fn current(group_id: &str, member_id: &str, value: Option<&CurrentAssignment>) -> Self {
        let group_id = group_id.to_owned();
        let member_id = member_id.to_owned();
        Self {
            key: wire::ConsumerGroupCurrentMemberAssignmentKey { group_id, member_id }.into(),
            value: value.map(|current| Value::ConsumerGroupCurrentMemberAssignment(current.to_record())),
        }
    }

    pub(crate) fn regex(
        group_id: &str,
        regex: &str,
        value: Option<wire::ConsumerGroupRegularExpressionValue>,
    ) -> Self {
        let group_id = group_id.to_owned();
        let regular_expression = regex.to_owned();
        Self {
            key: wire::ConsumerGroupRegularExpressionKey { group_id, regular_expression }.into(),
            value: value.map(Value::ConsumerGroupRegularExpression),
        }
    }

    /// The tombstones of a member, in the order in which Kafka's loader requires them.
    pub(crate) fn member_tombstones(group_id: &str, member_id: &str) -> [Self; 3] {
        [
            Self::current(group_id, member_id, None),
            Self::target(group_id, member_id, None),
            Self::member(group_id, member_id, None),
        ]
    }
}
