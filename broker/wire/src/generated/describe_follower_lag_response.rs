// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct DescribeFollowerLagResponse {
    pub throttle_time_ms: i32,
    pub error_code: i16,
    pub error_message: Option<String>,
    pub leaders: Vec<LagBehindLeader>,
}

impl Message for DescribeFollowerLagResponse {
    const NAME: &'static str = "DescribeFollowerLagResponse";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let throttle_time_ms = d.i32()?;
        let error_code = d.i16()?;
        let error_message = d.nullable_string(true)?;
        let leaders = d.array(true, |d| LagBehindLeader::decode(d, version))?;
        d.skip_tagged_fields()?;
        Ok(Self { throttle_time_ms, error_code, error_message, leaders })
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
        e.array_len(self.leaders.len(), true)?;
        for item in &self.leaders {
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
pub struct LagBehindLeader {
    pub leader_id: i32,
    pub partition_count: i32,
    pub is_failing: bool,
    pub cause: String,
}

impl LagBehindLeader {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let leader_id = d.i32()?;
        let partition_count = d.i32()?;
        let is_failing = d.bool()?;
        let cause = d.string(true)?;
        d.skip_tagged_fields()?;
        Ok(Self { leader_id, partition_count, is_failing, cause })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.i32(self.leader_id);
        e.i32(self.partition_count);
        e.bool(self.is_failing);
        e.string(&self.cause, true)?;
        e.no_tagged_fields();
        Ok(())
    }
}
