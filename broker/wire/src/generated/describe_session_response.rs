// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, PartialEq)]
pub struct DescribeSessionResponse {
    pub throttle_time_ms: i32,
    pub error_code: i16,
    pub error_message: Option<String>,
    pub principal: String,
    pub host: String,
    pub listener: String,
    pub security_protocol: String,
    pub sasl_mechanism: Option<String>,
    pub delegation_token_id: Option<String>,
    pub lifetime_ms: i64,
    pub has_authorizer: bool,
    pub is_super_user: bool,
    pub acl_enforcement: i8,
    pub groups: Vec<String>,
}

impl Default for DescribeSessionResponse {
    fn default() -> Self {
        Self {
            throttle_time_ms: 0,
            error_code: 0,
            error_message: None,
            principal: String::new(),
            host: String::new(),
            listener: String::new(),
            security_protocol: String::new(),
            sasl_mechanism: None,
            delegation_token_id: None,
            lifetime_ms: -1,
            has_authorizer: false,
            is_super_user: false,
            acl_enforcement: 0,
            groups: Vec::new(),
        }
    }
}

impl Message for DescribeSessionResponse {
    const NAME: &'static str = "DescribeSessionResponse";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let throttle_time_ms = d.i32()?;
        let error_code = d.i16()?;
        let error_message = d.nullable_string(true)?;
        let principal = d.string(true)?;
        let host = d.string(true)?;
        let listener = d.string(true)?;
        let security_protocol = d.string(true)?;
        let sasl_mechanism = d.nullable_string(true)?;
        let delegation_token_id = d.nullable_string(true)?;
        let lifetime_ms = d.i64()?;
        let has_authorizer = d.bool()?;
        let is_super_user = d.bool()?;
        let mut acl_enforcement = 0;
        let mut groups = Vec::new();
        d.tagged_fields(|d, tag| {
            match tag {
                0 => acl_enforcement = d.i8()?,
                1 => groups = d.array(true, |d| d.string(true))?,
                _ => return Ok(false),
            }
            Ok(true)
        })?;
        Ok(Self {
            throttle_time_ms,
            error_code,
            error_message,
            principal,
            host,
            listener,
            security_protocol,
            sasl_mechanism,
            delegation_token_id,
            lifetime_ms,
            has_authorizer,
            is_super_user,
            acl_enforcement,
            groups,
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
        e.string(&self.host, true)?;
        e.string(&self.listener, true)?;
        e.string(&self.security_protocol, true)?;
        match &self.sasl_mechanism {
            None => e.null_string(true),
            Some(value) => {
                e.string(value, true)?;
            }
        }
        match &self.delegation_token_id {
            None => e.null_string(true),
            Some(value) => {
                e.string(value, true)?;
            }
        }
        e.i64(self.lifetime_ms);
        e.bool(self.has_authorizer);
        e.bool(self.is_super_user);
        let has_acl_enforcement = self.acl_enforcement != 0;
        let has_groups = !self.groups.is_empty();
        e.unsigned_varint(u32::from(has_acl_enforcement) + u32::from(has_groups));
        if has_acl_enforcement {
            e.tagged_field(0, |e| {
                e.i8(self.acl_enforcement);
                Ok(())
            })?;
        }
        if has_groups {
            e.tagged_field(1, |e| {
                e.array_len(self.groups.len(), true)?;
                for item in &self.groups {
                    e.string(item, true)?;
                }
                Ok(())
            })?;
        }

        Ok(())
    }

    fn throttle_time_ms_mut(&mut self, _version: i16) -> Option<&mut i32> {
        Some(&mut self.throttle_time_ms)
    }
}
