// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, PartialEq)]
pub struct DescribeClientsRequest {
    pub topics: Option<Vec<String>>,
    pub principal: Option<String>,
    pub after_connection_id: i64,
    pub limit: i32,
}

impl Default for DescribeClientsRequest {
    fn default() -> Self {
        Self { topics: None, principal: None, after_connection_id: -1, limit: 1000 }
    }
}

impl Message for DescribeClientsRequest {
    const NAME: &'static str = "DescribeClientsRequest";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let topics = d.nullable_array(true, |d| d.string(true))?;
        let principal = d.nullable_string(true)?;
        let after_connection_id = d.i64()?;
        let limit = d.i32()?;
        d.skip_tagged_fields()?;
        Ok(Self { topics, principal, after_connection_id, limit })
    }

    fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        encodable_version::<Self>(version)?;
        match &self.topics {
            None => e.null_array(true),
            Some(value) => {
                e.array_len(value.len(), true)?;
                for item in value {
                    e.string(item, true)?;
                }
            }
        }
        match &self.principal {
            None => e.null_string(true),
            Some(value) => {
                e.string(value, true)?;
            }
        }
        e.i64(self.after_connection_id);
        e.i32(self.limit);
        e.no_tagged_fields();
        Ok(())
    }
}

impl Request for DescribeClientsRequest {
    const API_KEY: ApiKey = ApiKey::DescribeClients;
    type Response = super::DescribeClientsResponse;
}
