// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct CheckBackupPartitionsResponse {
    pub throttle_time_ms: i32,
    pub error_code: i16,
    pub error_message: Option<String>,
    pub partitions: Vec<CheckedBackupPartition>,
}

impl Message for CheckBackupPartitionsResponse {
    const NAME: &'static str = "CheckBackupPartitionsResponse";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let throttle_time_ms = d.i32()?;
        let error_code = d.i16()?;
        let error_message = d.nullable_string(true)?;
        let partitions = d.array(true, |d| CheckedBackupPartition::decode(d, version))?;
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
pub struct CheckedBackupPartition {
    pub is_done: bool,
    pub end_offset: i64,
    pub size_bytes: i64,
    pub reason: String,
    pub detail: String,
}

impl Default for CheckedBackupPartition {
    fn default() -> Self {
        Self { is_done: false, end_offset: -1, size_bytes: 0, reason: String::new(), detail: String::new() }
    }
}

impl CheckedBackupPartition {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let is_done = d.bool()?;
        let end_offset = d.i64()?;
        let size_bytes = d.i64()?;
        let reason = d.string(true)?;
        let detail = d.string(true)?;
        d.skip_tagged_fields()?;
        Ok(Self { is_done, end_offset, size_bytes, reason, detail })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.bool(self.is_done);
        e.i64(self.end_offset);
        e.i64(self.size_bytes);
        e.string(&self.reason, true)?;
        e.string(&self.detail, true)?;
        e.no_tagged_fields();
        Ok(())
    }
}
