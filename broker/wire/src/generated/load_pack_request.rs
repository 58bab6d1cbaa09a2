// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct LoadPackRequest {
    pub leader_id: i32,
    pub hour: i64,
    pub pack_id: i64,
    pub batches: Vec<PackedBatch>,
}

impl Message for LoadPackRequest {
    const NAME: &'static str = "LoadPackRequest";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let leader_id = d.i32()?;
        let hour = d.i64()?;
        let pack_id = d.i64()?;
        let batches = d.array(true, |d| PackedBatch::decode(d, version))?;
        d.skip_tagged_fields()?;
        Ok(Self { leader_id, hour, pack_id, batches })
    }

    fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        encodable_version::<Self>(version)?;
        e.i32(self.leader_id);
        e.i64(self.hour);
        e.i64(self.pack_id);
        e.array_len(self.batches.len(), true)?;
        for item in &self.batches {
            item.encode(e, version)?;
        }
        e.no_tagged_fields();
        Ok(())
    }
}

impl Request for LoadPackRequest {
    const API_KEY: ApiKey = ApiKey::LoadPack;
    type Response = super::LoadPackResponse;
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct PackedBatch {
    pub position: i32,
    pub size_bytes: i32,
}

impl PackedBatch {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let position = d.i32()?;
        let size_bytes = d.i32()?;
        d.skip_tagged_fields()?;
        Ok(Self { position, size_bytes })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.i32(self.position);
        e.i32(self.size_bytes);
        e.no_tagged_fields();
        Ok(())
    }
}
