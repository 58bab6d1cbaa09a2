// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, PartialEq)]
pub struct DescribeAccessResponse {
    pub throttle_time_ms: i32,
    pub error_code: i16,
    pub error_message: Option<String>,
    pub principal: String,
    pub groups: Vec<String>,
    pub has_unknown_key: bool,
    pub lifetime_ms: i64,
    pub topic_operations: Vec<i32>,
}

impl Default for DescribeAccessResponse {
    fn default() -> Self {
        Self {
            throttle_time_ms: 0,
            error_code: 0,
            error_message: None,
            principal: String::new(),
            groups: Vec::new(),
            has_unknown_key: false,
            lifetime_ms: -1,
            topic_operations: Vec::new(),
        }
    }
}

impl Message for DescribeAccessResponse {
    const NAME: &'static str = "DescribeAccessResponse";
    const VERSIONS: RangeInclusive<i16> = 0..=1;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let throttle_time_ms = d.i32()?;
        let error_code = d.i16()?;
        let error_message = d.nullable_string(true)?;
        let principal = d.string(true)?;
        let groups = if version == 1 { d.array(true, |d| d.string(true))? } else { Vec::new() };
        let has_unknown_key = if version == 1 { d.bool()? } else { false };
        let lifetime_ms = d.i64()?;
        let topic_operations = d.array(true, Decoder::i32)?;
        d.skip_tagged_fields()?;
        Ok(Self {
            throttle_time_ms,
            error_code,
            error_message,
            principal,
            groups,
            has_unknown_key,
            lifetime_ms,
            topic_operations,
        })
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
        e.string(&self.principal, true)?;
        if version == 1 {
            e.array_len(self.groups.len(), true)?;
            for item in &self.groups {
                e.string(item, true)?;
            }
        } else if !self.groups.is_empty() {
            return Err(EncodeError::FieldAbsent { field: "DescribeAccessResponse.groups", version });
        }
        if version == 1 {
            e.bool(self.has_unknown_key);
        }
        e.i64(self.lifetime_ms);
        e.array_len(self.topic_operations.len(), true)?;
        for item in &self.topic_operations {
            e.i32(*item);
        }
        e.no_tagged_fields();
        Ok(())
    }

    fn throttle_time_ms_mut(&mut self, _version: i16) -> Option<&mut i32> {
        Some(&mut self.throttle_time_ms)
    }
}
