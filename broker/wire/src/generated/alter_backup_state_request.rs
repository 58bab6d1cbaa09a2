// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct AlterBackupStateRequest {
    pub restore_phase: String,
    pub values: Vec<BackupStateValue>,
    pub records: Vec<RestoredRecord>,
    pub topics: Vec<RestoredTopic>,
    pub topic_changes: Vec<TopicRestoreChange>,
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
        let mut topic_changes = Vec::new();
        d.tagged_fields(|d, tag| {
            match tag {
                0 => topic_changes = d.array(true, |d| TopicRestoreChange::decode(d, version))?,
                _ => return Ok(false),
            }
            Ok(true)
        })?;
        Ok(Self { restore_phase, values, records, topics, topic_changes })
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
        let has_topic_changes = !self.topic_changes.is_empty();
        e.unsigned_varint(u32::from(has_topic_changes));
        if has_topic_changes {
            e.tagged_field(0, |e| {
                e.array_len(self.topic_changes.len(), true)?;
                for item in &self.topic_changes {
                    item.encode(e, version)?;
                }
                Ok(())
            })?;
        }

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

#[derive(Clone, Debug, Default, PartialEq)]
pub struct TopicRestoreChange {
    pub topic_id: Uuid,
    pub phase: String,
    pub is_cancelled: bool,
    pub values: Vec<TopicRestoreValue>,
    pub creation: Option<RestoredTopicCreation>,
}

impl TopicRestoreChange {
    pub(super) fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        let topic_id = d.uuid()?;
        let phase = d.string(true)?;
        let is_cancelled = d.bool()?;
        let values = d.array(true, |d| TopicRestoreValue::decode(d, version))?;
        let creation = d.nullable_struct(|d| RestoredTopicCreation::decode(d, version))?;
        d.skip_tagged_fields()?;
        Ok(Self { topic_id, phase, is_cancelled, values, creation })
    }

    pub(super) fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        e.uuid(self.topic_id);
        e.string(&self.phase, true)?;
        e.bool(self.is_cancelled);
        e.array_len(self.values.len(), true)?;
        for item in &self.values {
            item.encode(e, version)?;
        }
        match &self.creation {
            None => e.null_struct(),
            Some(value) => {
                e.i8(1);
                value.encode(e, version)?;
            }
        }
        e.no_tagged_fields();
        Ok(())
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct TopicRestoreValue {
    pub key: String,
    pub value: String,
}

impl TopicRestoreValue {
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
pub struct RestoredTopicCreation {
    pub name: String,
    pub partition_count: i32,
    pub replication_factor: i16,
    pub leader_epoch: i32,
    pub configs: Vec<RestoredTopicConfig>,
}

impl RestoredTopicCreation {
    pub(super) fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        let name = d.string(true)?;
        let partition_count = d.i32()?;
        let replication_factor = d.i16()?;
        let leader_epoch = d.i32()?;
        let configs = d.array(true, |d| RestoredTopicConfig::decode(d, version))?;
        d.skip_tagged_fields()?;
        Ok(Self { name, partition_count, replication_factor, leader_epoch, configs })
    }

    pub(super) fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        e.string(&self.name, true)?;
        e.i32(self.partition_count);
        e.i16(self.replication_factor);
        e.i32(self.leader_epoch);
        e.array_len(self.configs.len(), true)?;
        for item in &self.configs {
            item.encode(e, version)?;
        }
        e.no_tagged_fields();
        Ok(())
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct RestoredTopicConfig {
    pub name: String,
    pub value: String,
}

impl RestoredTopicConfig {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let name = d.string(true)?;
        let value = d.string(true)?;
        d.skip_tagged_fields()?;
        Ok(Self { name, value })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.string(&self.name, true)?;
        e.string(&self.value, true)?;
        e.no_tagged_fields();
        Ok(())
    }
}
