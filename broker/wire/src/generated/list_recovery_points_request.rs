// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct ListRecoveryPointsRequest {
    pub before: String,
    pub limit: i32,
}

impl Message for ListRecoveryPointsRequest {
    const NAME: &'static str = "ListRecoveryPointsRequest";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let before = d.string(true)?;
        let limit = d.i32()?;
        d.skip_tagged_fields()?;
        Ok(Self { before, limit })
    }

    fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        encodable_version::<Self>(version)?;
        e.string(&self.before, true)?;
        e.i32(self.limit);
        e.no_tagged_fields();
        Ok(())
    }
}

impl Request for ListRecoveryPointsRequest {
    const API_KEY: ApiKey = ApiKey::ListRecoveryPoints;
    type Response = super::ListRecoveryPointsResponse;
}
