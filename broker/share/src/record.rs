//! The records of `__share_group_state`, in Apache Kafka's format.

use bytes::Bytes;
use wire::{DecodeError, EncodeError, ShareRecordKey, ShareRecordValue, ShareSnapshotKey, ShareUpdateKey};

use crate::ShareKey;

/// A snapshot, an update or a tombstone.
#[derive(Clone, Debug, PartialEq)]
pub struct StateRecord {
    /// The group and partition whose state the record changes.
    pub key: ShareKey,
    /// `None` in a tombstone, which deletes the state.
    pub(crate) value: Option<ShareRecordValue>,
}

impl StateRecord {
    /// Decodes a record of the log. Fails if it is corrupt, or of a newer version.
    pub fn decode(key: Bytes, value: Option<Bytes>) -> Result<Self, DecodeError> {
        let key = ShareRecordKey::decode(key)?;
        let value = value.map(|value| ShareRecordValue::decode(key.key_type(), value)).transpose()?;

        let (ShareRecordKey::ShareSnapshot(ShareSnapshotKey { group_id, topic_id, partition })
        | ShareRecordKey::ShareUpdate(ShareUpdateKey { group_id, topic_id, partition })) = key;
        Ok(Self { key: ShareKey { group_id: group_id.into(), topic_id, partition }, value })
    }

    /// Encodes the key and the value. Fails if the group id is too long.
    pub fn encode(&self) -> Result<(Bytes, Option<Bytes>), EncodeError> {
        let group_id = self.key.group_id.to_string();
        let ShareKey { topic_id, partition, .. } = self.key;
        let key: ShareRecordKey = match self.value {
            Some(ShareRecordValue::ShareUpdate(_)) => ShareUpdateKey { group_id, topic_id, partition }.into(),
            Some(ShareRecordValue::ShareSnapshot(_)) | None => {
                ShareSnapshotKey { group_id, topic_id, partition }.into()
            }
        };

        let key = key.encode()?;
        let value = self.value.as_ref().map(|value| value.encode(0)).transpose()?;
        Ok((key, value))
    }
}
