//! Encodes and decodes the records of `__consumer_offsets`.
//!
//! Every version is read. The versions written are those of Apache Kafka 4.3.1: offset commits as version 4 (version 1 if
//! the client set a retention time, which no later version can express), and group metadata as version 3.

use bytes::Bytes;
use wire::{
    DecodeError, EncodeError, GroupMetadataKey, GroupMetadataValue, GroupRecordKey, GroupRecordValue,
    OffsetCommitKey, OffsetCommitValue,
};

use crate::consumer::ConsumerRecord;

const OFFSET_COMMIT_VALUE_VERSION: i16 = 4;
const OFFSET_COMMIT_VALUE_VERSION_WITH_EXPIRY: i16 = 1;
const GROUP_METADATA_VALUE_VERSION: i16 = 3;

/// A decoded record of `__consumer_offsets`.
#[derive(Clone, Debug, PartialEq)]
pub enum LogRecord {
    /// A record of a classic or consumer group, or of a committed offset.
    Supported(GroupRecord),
    /// A record of a share or streams group.
    Foreign(ForeignRecord),
}

/// A record of a share or streams group. It is preserved in the log, but never written by this coordinator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ForeignRecord {
    /// The group type.
    pub kind: ForeignGroupKind,
    /// The group's id.
    pub group_id: String,
    /// The whole key.
    pub key: Bytes,
    /// Whether the record is a tombstone.
    pub is_tombstone: bool,
}

/// A record of a classic or consumer group, or of a committed offset.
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
}

/// The group types that are preserved in the log, but not coordinated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ForeignGroupKind {
    /// Share groups (KIP-932).
    Share,
    /// Streams groups (KIP-1071).
    Streams,
}

impl ForeignGroupKind {
    /// The name in ListGroups.
    pub fn name(self) -> &'static str {
        match self {
            ForeignGroupKind::Share => "share",
            ForeignGroupKind::Streams => "streams",
        }
    }
}

impl LogRecord {
    /// Decodes a record's key and value.
    ///
    /// # Errors
    /// `UnknownType` for an unknown key type, which Kafka skips with a warning. Other errors mean that the record is
    /// corrupt or has a newer version.
    pub fn decode(key: Bytes, value: Option<Bytes>) -> Result<LogRecord, DecodeError> {
        let decoded = GroupRecordKey::decode(key.clone())?;
        if let Some((kind, group_id)) = foreign_group(&decoded) {
            return Ok(LogRecord::Foreign(ForeignRecord {
                kind,
                group_id,
                key,
                is_tombstone: value.is_none(),
            }));
        }
        let value = match value {
            Some(value) => Some(GroupRecordValue::decode(decoded.key_type(), value)?),
            None => None,
        };
        if ConsumerRecord::group_of(&decoded).is_some() {
            return Ok(LogRecord::Supported(ConsumerRecord::new(decoded, value).into()));
        }
        Ok(LogRecord::Supported(match (decoded, value) {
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
        }))
    }
}

impl GroupRecord {
    /// The group that the record belongs to.
    pub fn group_id(&self) -> &str {
        match self {
            GroupRecord::Offset { key, .. } => &key.group,
            GroupRecord::Group { group_id, .. } => group_id,
            GroupRecord::Consumer(record) => record.group_id(),
        }
    }

    /// The record's key and value.
    ///
    /// # Errors
    /// If a string is too long for the protocol, which cannot happen to one that came from a request.
    pub fn encode(&self) -> Result<(Bytes, Option<Bytes>), EncodeError> {
        match self {
            GroupRecord::Consumer(record) => record.encode(),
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

fn foreign_group(key: &GroupRecordKey) -> Option<(ForeignGroupKind, String)> {
    use ForeignGroupKind::{Share, Streams};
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
    Some((kind, group_id.clone()))
}
