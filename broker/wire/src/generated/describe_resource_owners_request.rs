// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct DescribeResourceOwnersRequest {
    pub prefix: String,
    pub after: String,
}

impl Message for DescribeResourceOwnersRequest {
    const NAME: &'static str = "DescribeResourceOwnersRequest";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let prefix = d.string(true)?;
        let after = d.string(true)?;
        d.skip_tagged_fields()?;
        Ok(Self { prefix, after })
    }

    fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        encodable_version::<Self>(version)?;
        e.string(&self.prefix, true)?;
        e.string(&self.after, true)?;
        e.no_tagged_fields();
        Ok(())
    }
}

impl Request for DescribeResourceOwnersRequest {
    const API_KEY: ApiKey = ApiKey::DescribeResourceOwners;
    type Response = super::DescribeResourceOwnersResponse;
}
