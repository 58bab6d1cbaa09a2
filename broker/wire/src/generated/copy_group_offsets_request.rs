// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct CopyGroupOffsetsRequest {
    pub partition: i32,
    pub leader_epoch: i32,
    pub restored: Option<Bytes>,
    pub after_group: String,
    pub after_topic: String,
    pub after_partition: i32,
}

impl Message for CopyGroupOffsetsRequest {
    const NAME: &'static str = "CopyGroupOffsetsRequest";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let partition = d.i32()?;
        let leader_epoch = d.i32()?;
        let restored = d.nullable_bytes(true)?;
        let after_group = d.string(true)?;
        let after_topic = d.string(true)?;
        let after_partition = d.i32()?;
        d.skip_tagged_fields()?;
        Ok(Self { partition, leader_epoch, restored, after_group, after_topic, after_partition })
    }

    fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        encodable_version::<Self>(version)?;
        e.i32(self.partition);
        e.i32(self.leader_epoch);
        match &self.restored {
            None => e.null_bytes(true),
            Some(value) => {
                e.bytes(value, true)?;
            }
        }
        e.string(&self.after_group, true)?;
        e.string(&self.after_topic, true)?;
        e.i32(self.after_partition);
        e.no_tagged_fields();
        Ok(())
    }
}

impl Request for CopyGroupOffsetsRequest {
    const API_KEY: ApiKey = ApiKey::CopyGroupOffsets;
    type Response = super::CopyGroupOffsetsResponse;
}
