// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct MirrorAppendRequest {
    pub link: String,
    pub timeout_ms: i32,
    pub topics: Vec<MirrorAppendTopic>,
}

impl Message for MirrorAppendRequest {
    const NAME: &'static str = "MirrorAppendRequest";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let link = d.string(true)?;
        let timeout_ms = d.i32()?;
        let topics = d.array(true, |d| MirrorAppendTopic::decode(d, version))?;
        d.skip_tagged_fields()?;
        Ok(Self { link, timeout_ms, topics })
    }

    fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        encodable_version::<Self>(version)?;
        e.string(&self.link, true)?;
        e.i32(self.timeout_ms);
        e.array_len(self.topics.len(), true)?;
        for item in &self.topics {
            item.encode(e, version)?;
        }
        e.no_tagged_fields();
        Ok(())
    }
}

impl Request for MirrorAppendRequest {
    const API_KEY: ApiKey = ApiKey::MirrorAppend;
    type Response = super::MirrorAppendResponse;
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct MirrorAppendTopic {
    pub name: String,
    pub topic_id: Uuid,
    pub partitions: Vec<MirrorAppendPartition>,
}

impl MirrorAppendTopic {
    pub(super) fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        let name = d.string(true)?;
        let topic_id = d.uuid()?;
        let partitions = d.array(true, |d| MirrorAppendPartition::decode(d, version))?;
        d.skip_tagged_fields()?;
        Ok(Self { name, topic_id, partitions })
    }

    pub(super) fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        e.string(&self.name, true)?;
        e.uuid(self.topic_id);
        e.array_len(self.partitions.len(), true)?;
        for item in &self.partitions {
            item.encode(e, version)?;
        }
        e.no_tagged_fields();
        Ok(())
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct MirrorAppendPartition {
    pub index: i32,
    pub expected_end_offset: i64,
    pub log_start_offset: i64,
    pub records: Option<Records>,
}

impl Default for MirrorAppendPartition {
    fn default() -> Self {
        Self { index: 0, expected_end_offset: -1, log_start_offset: -1, records: None }
    }
}

impl MirrorAppendPartition {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let index = d.i32()?;
        let expected_end_offset = d.i64()?;
        let log_start_offset = d.i64()?;
        let records = d.nullable_records(true)?;
        d.skip_tagged_fields()?;
        Ok(Self { index, expected_end_offset, log_start_offset, records })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.i32(self.index);
        e.i64(self.expected_end_offset);
        e.i64(self.log_start_offset);
        match &self.records {
            None => e.null_bytes(true),
            Some(value) => {
                e.records(value, true)?;
            }
        }
        e.no_tagged_fields();
        Ok(())
    }
}
