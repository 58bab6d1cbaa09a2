// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct CheckBackupPartitionsRequest {
    pub is_restore: bool,
    pub partitions: Vec<BackupPartition>,
}

impl Message for CheckBackupPartitionsRequest {
    const NAME: &'static str = "CheckBackupPartitionsRequest";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let is_restore = d.bool()?;
        let partitions = d.array(true, |d| BackupPartition::decode(d, version))?;
        d.skip_tagged_fields()?;
        Ok(Self { is_restore, partitions })
    }

    fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        encodable_version::<Self>(version)?;
        e.bool(self.is_restore);
        e.array_len(self.partitions.len(), true)?;
        for item in &self.partitions {
            item.encode(e, version)?;
        }
        e.no_tagged_fields();
        Ok(())
    }
}

impl Request for CheckBackupPartitionsRequest {
    const API_KEY: ApiKey = ApiKey::CheckBackupPartitions;
    type Response = super::CheckBackupPartitionsResponse;
}

#[derive(Clone, Debug, PartialEq)]
pub struct BackupPartition {
    pub topic_id: Uuid,
    pub partition: i32,
    pub leader_epoch: i32,
    pub end_offset: i64,
}

impl Default for BackupPartition {
    fn default() -> Self {
        Self { topic_id: Uuid::ZERO, partition: 0, leader_epoch: 0, end_offset: -1 }
    }
}

impl BackupPartition {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let topic_id = d.uuid()?;
        let partition = d.i32()?;
        let leader_epoch = d.i32()?;
        let end_offset = d.i64()?;
        d.skip_tagged_fields()?;
        Ok(Self { topic_id, partition, leader_epoch, end_offset })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.uuid(self.topic_id);
        e.i32(self.partition);
        e.i32(self.leader_epoch);
        e.i64(self.end_offset);
        e.no_tagged_fields();
        Ok(())
    }
}
