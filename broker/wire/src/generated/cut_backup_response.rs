// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct CutBackupResponse {
    pub throttle_time_ms: i32,
    pub error_code: i16,
    pub error_message: Option<String>,
    pub partitions: Vec<CutPartition>,
}

impl Message for CutBackupResponse {
    const NAME: &'static str = "CutBackupResponse";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let throttle_time_ms = d.i32()?;
        let error_code = d.i16()?;
        let error_message = d.nullable_string(true)?;
        let partitions = d.array(true, |d| CutPartition::decode(d, version))?;
        d.skip_tagged_fields()?;
        Ok(Self { throttle_time_ms, error_code, error_message, partitions })
    }

    fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        encodable_version::<Self>(version)?;
        e.i32(self.throttle_time_ms);
        e.i16(self.error_code);
        match &self.error_message {
            None => e.null_string(true),
            Some(value) => {
                e.error_message(value, true)?;
            }
        }
        e.array_len(self.partitions.len(), true)?;
        for item in &self.partitions {
            item.encode(e, version)?;
        }
        e.no_tagged_fields();
        Ok(())
    }

    fn throttle_time_ms_mut(&mut self, _version: i16) -> Option<&mut i32> {
        Some(&mut self.throttle_time_ms)
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct CutPartition {
    pub topic_id: Uuid,
    pub partition: i32,
    pub leader_epoch: i32,
    pub start_offset: i64,
    pub stable_offset: i64,
    pub end_offset: i64,
    pub is_mirrored: bool,
}

impl Default for CutPartition {
    fn default() -> Self {
        Self {
            topic_id: Uuid::ZERO,
            partition: 0,
            leader_epoch: 0,
            start_offset: -1,
            stable_offset: -1,
            end_offset: -1,
            is_mirrored: false,
        }
    }
}

impl CutPartition {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let topic_id = d.uuid()?;
        let partition = d.i32()?;
        let leader_epoch = d.i32()?;
        let start_offset = d.i64()?;
        let stable_offset = d.i64()?;
        let end_offset = d.i64()?;
        let is_mirrored = d.bool()?;
        d.skip_tagged_fields()?;
        Ok(Self { topic_id, partition, leader_epoch, start_offset, stable_offset, end_offset, is_mirrored })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.uuid(self.topic_id);
        e.i32(self.partition);
        e.i32(self.leader_epoch);
        e.i64(self.start_offset);
        e.i64(self.stable_offset);
        e.i64(self.end_offset);
        e.bool(self.is_mirrored);
        e.no_tagged_fields();
        Ok(())
    }
}
