// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct MirrorAppendResponse {
    pub throttle_time_ms: i32,
    pub topics: Vec<MirrorAppendTopicResult>,
}

impl Message for MirrorAppendResponse {
    const NAME: &'static str = "MirrorAppendResponse";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let throttle_time_ms = d.i32()?;
        let topics = d.array(true, |d| MirrorAppendTopicResult::decode(d, version))?;
        d.skip_tagged_fields()?;
        Ok(Self { throttle_time_ms, topics })
    }

    fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        encodable_version::<Self>(version)?;
        e.i32(self.throttle_time_ms);
        e.array_len(self.topics.len(), true)?;
        for item in &self.topics {
            item.encode(e, version)?;
        }
        e.no_tagged_fields();
        Ok(())
    }

    fn throttle_time_ms_mut(&mut self, _version: i16) -> Option<&mut i32> {
        Some(&mut self.throttle_time_ms)
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct MirrorAppendTopicResult {
    pub name: String,
    pub partitions: Vec<MirrorAppendPartitionResult>,
}

impl MirrorAppendTopicResult {
    pub(super) fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        let name = d.string(true)?;
        let partitions = d.array(true, |d| MirrorAppendPartitionResult::decode(d, version))?;
        d.skip_tagged_fields()?;
        Ok(Self { name, partitions })
    }

    pub(super) fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        e.string(&self.name, true)?;
        e.array_len(self.partitions.len(), true)?;
        for item in &self.partitions {
            item.encode(e, version)?;
        }
        e.no_tagged_fields();
        Ok(())
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct MirrorAppendPartitionResult {
    pub index: i32,
    pub error_code: i16,
    pub error_message: Option<String>,
    pub log_end_offset: i64,
}

impl Default for MirrorAppendPartitionResult {
    fn default() -> Self {
        Self { index: 0, error_code: 0, error_message: None, log_end_offset: -1 }
    }
}

impl MirrorAppendPartitionResult {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let index = d.i32()?;
        let error_code = d.i16()?;
        let error_message = d.nullable_string(true)?;
        let log_end_offset = d.i64()?;
        d.skip_tagged_fields()?;
        Ok(Self { index, error_code, error_message, log_end_offset })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.i32(self.index);
        e.i16(self.error_code);
        match &self.error_message {
            None => e.null_string(true),
            Some(value) => {
                e.error_message(value, true)?;
            }
        }
        e.i64(self.log_end_offset);
        e.no_tagged_fields();
        Ok(())
    }
}
