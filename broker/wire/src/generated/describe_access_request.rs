// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct DescribeAccessRequest {
    pub principal: Option<String>,
    pub groups: Vec<String>,
    pub user: Option<String>,
    pub password: Option<String>,
    pub token: Option<String>,
    pub certificates: Vec<DescribeAccessCertificate>,
    pub topics: Vec<String>,
}

impl Message for DescribeAccessRequest {
    const NAME: &'static str = "DescribeAccessRequest";
    const VERSIONS: RangeInclusive<i16> = 0..=1;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let principal = d.nullable_string(true)?;
        let groups = if version == 1 { d.array(true, |d| d.string(true))? } else { Vec::new() };
        let user = d.nullable_string(true)?;
        let password = d.nullable_string(true)?;
        let token = d.nullable_string(true)?;
        let certificates = d.array(true, |d| DescribeAccessCertificate::decode(d, version))?;
        let topics = d.array(true, |d| d.string(true))?;
        d.skip_tagged_fields()?;
        Ok(Self { principal, groups, user, password, token, certificates, topics })
    }

    fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        encodable_version::<Self>(version)?;
        match &self.principal {
            None => e.null_string(true),
            Some(value) => {
                e.string(value, true)?;
            }
        }
        if version == 1 {
            e.array_len(self.groups.len(), true)?;
            for item in &self.groups {
                e.string(item, true)?;
            }
        } else if !self.groups.is_empty() {
            return Err(EncodeError::FieldAbsent { field: "DescribeAccessRequest.groups", version });
        }
        match &self.user {
            None => e.null_string(true),
            Some(value) => {
                e.string(value, true)?;
            }
        }
        match &self.password {
            None => e.null_string(true),
            Some(value) => {
                e.string(value, true)?;
            }
        }
        match &self.token {
            None => e.null_string(true),
            Some(value) => {
                e.string(value, true)?;
            }
        }
        e.array_len(self.certificates.len(), true)?;
        for item in &self.certificates {
            item.encode(e, version)?;
        }
        e.array_len(self.topics.len(), true)?;
        for item in &self.topics {
            e.string(item, true)?;
        }
        e.no_tagged_fields();
        Ok(())
    }
}

impl Request for DescribeAccessRequest {
    const API_KEY: ApiKey = ApiKey::DescribeAccess;
    type Response = super::DescribeAccessResponse;
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct DescribeAccessCertificate {
    pub der: Bytes,
}

impl DescribeAccessCertificate {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let der = d.bytes(true)?;
        d.skip_tagged_fields()?;
        Ok(Self { der })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.bytes(&self.der, true)?;
        e.no_tagged_fields();
        Ok(())
    }
}
