//! Encodes and decodes the records of `__consumer_offsets`.
//!
//! Every version is read. The versions written are those of Apache Kafka 4.3.1: offset commits as version 4 (version 1 if
//! the client set a retention time, which no later version can express), and group metadata as version 3.

use bytes::Bytes;
use wire::{
    DecodeError, EncodeError, GroupMetadataKey, GroupMetadataValue, GroupRecordKey, GroupRecordValue,
    OffsetCommitKey, OffsetCommitValue,
};

use crate::groups::consumer::record::ConsumerRecord;
use crate::protocol::settings::GroupKind;

const OFFSET_COMMIT_VALUE_VERSION: i16 = 4;
const OFFSET_COMMIT_VALUE_VERSION_WITH_EXPIRY: i16 = 1;
const GROUP_METADATA_VALUE_VERSION: i16 = 3;

/// A record of a share or streams group. All values have version 0.
#[derive(Clone, Debug, PartialEq)]
pub struct KindRecord {
    pub(crate) key: GroupRecordKey,
    /// `None` is a tombstone.
    pub(crate) value: Option<GroupRecordValue>,
}

impl KindRecord {
    /// Whether this is the last tombstone of a group.
    pub(crate) fn deletes_group(&self) -> bool {
        matches!(self.key, GroupRecordKey::ShareGroupMetadata(_) | GroupRecordKey::StreamsGroupMetadata(_))
            && self.value.is_none()
    }
}

/// A decoded record of `__consumer_offsets`.
#[derive(Clone, Debug, PartialEq)]
pub enum GroupRecord {
    /// A committed offset, or its deletion.
    Offset {
        /// The group and the partition.
        key: OffsetCommitKey,
        /// `None` deletes it.
        value: Option<OffsetCommitValue>,
    },
    /// A classic group at the end of a rebalance, or its deletion.
    Group {
        /// The group's id.
        group_id: String,
        /// `None` deletes it.
        value: Option<GroupMetadataValue>,
    },
    /// A part of a group of the consumer protocol, or its deletion.
    Consumer(Box<ConsumerRecord>),
    /// The same of a share or streams group.
    Kind(GroupKind, Box<KindRecord>),
}

impl GroupRecord {
    /// Decodes a record's key and value.
    ///
    /// # Errors
    /// `UnknownType` for an unknown key type, which Kafka skips with a warning. Other errors mean that the record is
    /// corrupt or has a newer version.
    pub fn decode(key: Bytes, value: Option<Bytes>) -> Result<GroupRecord, DecodeError> {
        let decoded = GroupRecordKey::decode(key)?;
        let value = match value {
            Some(value) => Some(GroupRecordValue::decode(decoded.key_type(), value)?),
            None => None,
        };
        if ConsumerRecord::group_of(&decoded).is_some() {
            return Ok(ConsumerRecord::new(decoded, value).into());
        }
        if let Some((kind, _)) = group_of(&decoded) {
            return Ok(GroupRecord::Kind(kind, Box::new(KindRecord { key: decoded, value })));
        }

        Ok(match (decoded, value) {
            (GroupRecordKey::GroupMetadata(key), value) => GroupRecord::Group {
                group_id: key.group,
                value: match value {
                    Some(GroupRecordValue::GroupMetadata(value)) => Some(value),
                    _ => None,
                },
            },
            (GroupRecordKey::OffsetCommit(key), value) => GroupRecord::Offset {
                key,
                value: match value {
                    Some(GroupRecordValue::OffsetCommit(value)) => Some(value),
                    _ => None,
                },
            },
            (GroupRecordKey::LegacyOffsetCommit(key), value) => GroupRecord::Offset {
                key: OffsetCommitKey { group: key.group, topic: key.topic, partition: key.partition },
                value: match value {
                    Some(GroupRecordValue::LegacyOffsetCommit(value)) => Some(OffsetCommitValue {
                        offset: value.offset,
                        metadata: value.metadata,
                        commit_timestamp: value.commit_timestamp,
                        ..OffsetCommitValue::default()
                    }),
                    _ => None,
                },
            },
            (other, _) => {
                return Err(DecodeError::UnknownType {
                    what: "key type in __consumer_offsets",
                    number: i64::from(other.key_type()),
                });
            }
        })
    }

    /// The group that the record belongs to.
    pub fn group_id(&self) -> &str {
        match self {
            GroupRecord::Offset { key, .. } => &key.group,
            GroupRecord::Group { group_id, .. } => group_id,
            GroupRecord::Consumer(record) => record.group_id(),
            GroupRecord::Kind(_, record) => group_of(&record.key).map_or("", |(_, group_id)| group_id),
        }
    }

    /// The record's key and value.
    ///
    /// # Errors
    /// If a string is too long for the protocol, which cannot happen to one that came from a request.
    pub fn encode(&self) -> Result<(Bytes, Option<Bytes>), EncodeError> {
        match self {
            GroupRecord::Consumer(record) => record.encode(),
            GroupRecord::Kind(_, record) => {
                Ok((record.key.encode()?, record.value.as_ref().map(|value| value.encode(0)).transpose()?))
            }
            GroupRecord::Offset { key, value } => {
                let key = GroupRecordKey::OffsetCommit(key.clone()).encode()?;
                let value = match value {
                    Some(value) => {
                        let version = if value.expire_timestamp == -1 {
                            OFFSET_COMMIT_VALUE_VERSION
                        } else {
                            OFFSET_COMMIT_VALUE_VERSION_WITH_EXPIRY
                        };
                        Some(wire::encode_versioned(value, version)?)
                    }
                    None => None,
                };
                Ok((key, value))
            }
            GroupRecord::Group { group_id, value } => {
                let key =
                    GroupRecordKey::GroupMetadata(GroupMetadataKey { group: group_id.clone() }).encode()?;
                let value = match value {
                    Some(value) => Some(wire::encode_versioned(value, GROUP_METADATA_VALUE_VERSION)?),
                    None => None,
                };
                Ok((key, value))
            }
        }
    }
}

fn group_of(key: &GroupRecordKey) -> Option<(GroupKind, &str)> {
    use GroupKind::{Share, Streams};
    let (kind, group_id) = match key {
        GroupRecordKey::ShareGroupMemberMetadata(key) => (Share, &key.group_id),
        GroupRecordKey::ShareGroupMetadata(key) => (Share, &key.group_id),
        GroupRecordKey::ShareGroupTargetAssignmentMetadata(key) => (Share, &key.group_id),
        GroupRecordKey::ShareGroupTargetAssignmentMember(key) => (Share, &key.group_id),
        GroupRecordKey::ShareGroupCurrentMemberAssignment(key) => (Share, &key.group_id),
        GroupRecordKey::ShareGroupStatePartitionMetadata(key) => (Share, &key.group_id),
        GroupRecordKey::StreamsGroupMetadata(key) => (Streams, &key.group_id),
        GroupRecordKey::StreamsGroupMemberMetadata(key) => (Streams, &key.group_id),
        GroupRecordKey::StreamsGroupTargetAssignmentMetadata(key) => (Streams, &key.group_id),
        GroupRecordKey::StreamsGroupTargetAssignmentMember(key) => (Streams, &key.group_id),
        GroupRecordKey::StreamsGroupCurrentMemberAssignment(key) => (Streams, &key.group_id),
        GroupRecordKey::StreamsGroupTopology(key) => (Streams, &key.group_id),
        _ => return None,
    };
    Some((kind, group_id))
}

impl From<ConsumerRecord> for GroupRecord {
    fn from(record: ConsumerRecord) -> Self {
        GroupRecord::Consumer(Box::new(record))
    }
}
