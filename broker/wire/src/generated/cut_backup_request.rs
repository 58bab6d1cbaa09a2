// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct CutBackupRequest {
    pub cut_id: i64,
    pub step: i8,
    pub pause_ms: i32,
}

impl Message for CutBackupRequest {
    const NAME: &'static str = "CutBackupRequest";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let cut_id = d.i64()?;
        let step = d.i8()?;
        let pause_ms = d.i32()?;
        d.skip_tagged_fields()?;
        Ok(Self { cut_id, step, pause_ms })
    }

    fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        encodable_version::<Self>(version)?;
        e.i64(self.cut_id);
        e.i8(self.step);
        e.i32(self.pause_ms);
        e.no_tagged_fields();
        Ok(())
    }
}

impl Request for CutBackupRequest {
    const API_KEY: ApiKey = ApiKey::CutBackup;
    type Response = super::CutBackupResponse;
}
