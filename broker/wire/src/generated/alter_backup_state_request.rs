// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct AlterBackupStateRequest {
    pub restore_phase: String,
    pub values: Vec<BackupStateValue>,
    pub records: Vec<RestoredRecord>,
    pub topics: Vec<RestoredTopic>,
}

impl Message for AlterBackupStateRequest {
    const NAME: &'static str = "AlterBackupStateRequest";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let restore_phase = d.string(true)?;
        let values = d.array(true, |d| BackupStateValue::decode(d, version))?;
        let records = d.array(true, |d| RestoredRecord::decode(d, version))?;
        let topics = d.array(true, |d| RestoredTopic::decode(d, version))?;
        d.skip_tagged_fields()?;
        Ok(Self { restore_phase, values, records, topics })
    }

    fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        encodable_version::<Self>(version)?;
        e.string(&self.restore_phase, true)?;
        e.array_len(self.values.len(), true)?;
        for item in &self.values {
            item.encode(e, version)?;
        }
        e.array_len(self.records.len(), true)?;
        for item in &self.records {
            item.encode(e, version)?;
        }
        e.array_len(self.topics.len(), true)?;
        for item in &self.topics {
            item.encode(e, version)?;
        }
        e.no_tagged_fields();
        Ok(())
    }
}

impl Request for AlterBackupStateRequest {
    const API_KEY: ApiKey = ApiKey::AlterBackupState;
    type Response = super::AlterBackupStateResponse;
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct BackupStateValue {
    pub key: String,
    pub value: String,
}

impl BackupStateValue {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let key = d.string(true)?;
        let value = d.string(true)?;
        d.skip_tagged_fields()?;
        Ok(Self { key, value })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.string(&self.key, true)?;
        e.string(&self.value, true)?;
        e.no_tagged_fields();
        Ok(())
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct RestoredRecord {
    pub record: Bytes,
}

impl RestoredRecord {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let record = d.bytes(true)?;
        d.skip_tagged_fields()?;
        Ok(Self { record })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.bytes(&self.record, true)?;
        e.no_tagged_fields();
        Ok(())
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct RestoredTopic {
    pub name: String,
    pub topic_id: Uuid,
    pub replication_factor: i16,
    pub first_partition: i32,
    pub leader_epochs: Vec<i32>,
}

impl RestoredTopic {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let name = d.string(true)?;
        let topic_id = d.uuid()?;
        let replication_factor = d.i16()?;
        let first_partition = d.i32()?;
        let leader_epochs = d.array(true, Decoder::i32)?;
        d.skip_tagged_fields()?;
        Ok(Self { name, topic_id, replication_factor, first_partition, leader_epochs })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.string(&self.name, true)?;
        e.uuid(self.topic_id);
        e.i16(self.replication_factor);
        e.i32(self.first_partition);
        e.array_len(self.leader_epochs.len(), true)?;
        for item in &self.leader_epochs {
            e.i32(*item);
        }
        e.no_tagged_fields();
        Ok(())
    }
}
