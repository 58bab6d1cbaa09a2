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
    pub checked_groups: Vec<String>,
    pub cut_id: i64,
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
        let mut checked_groups = Vec::new();
        let mut cut_id = 0;
        d.tagged_fields(|d, tag| {
            match tag {
                0 => checked_groups = d.array(true, |d| d.string(true))?,
                1 => cut_id = d.i64()?,
                _ => return Ok(false),
            }
            Ok(true)
        })?;
        Ok(Self {
            partition,
            leader_epoch,
            restored,
            after_group,
            after_topic,
            after_partition,
            checked_groups,
            cut_id,
        })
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
        let has_checked_groups = !self.checked_groups.is_empty();
        let has_cut_id = self.cut_id != 0;
        e.unsigned_varint(u32::from(has_checked_groups) + u32::from(has_cut_id));
        if has_checked_groups {
            e.tagged_field(0, |e| {
                e.array_len(self.checked_groups.len(), true)?;
                for item in &self.checked_groups {
                    e.string(item, true)?;
                }
                Ok(())
            })?;
        }
        if has_cut_id {
            e.tagged_field(1, |e| {
                e.i64(self.cut_id);
                Ok(())
            })?;
        }

        Ok(())
    }
}

impl Request for CopyGroupOffsetsRequest {
    const API_KEY: ApiKey = ApiKey::CopyGroupOffsets;
    type Response = super::CopyGroupOffsetsResponse;
}
