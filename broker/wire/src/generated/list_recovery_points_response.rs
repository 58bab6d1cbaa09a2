// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct ListRecoveryPointsResponse {
    pub throttle_time_ms: i32,
    pub error_code: i16,
    pub error_message: Option<String>,
    pub has_more: bool,
    pub points: Vec<DescribedPoint>,
}

impl Message for ListRecoveryPointsResponse {
    const NAME: &'static str = "ListRecoveryPointsResponse";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let throttle_time_ms = d.i32()?;
        let error_code = d.i16()?;
        let error_message = d.nullable_string(true)?;
        let has_more = d.bool()?;
        let points = d.array(true, |d| DescribedPoint::decode(d, version))?;
        d.skip_tagged_fields()?;
        Ok(Self { throttle_time_ms, error_code, error_message, has_more, points })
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
        e.bool(self.has_more);
        e.array_len(self.points.len(), true)?;
        for item in &self.points {
            item.encode(e, version)?;
        }
        e.no_tagged_fields();
        Ok(())
    }

    fn throttle_time_ms_mut(&mut self, _version: i16) -> Option<&mut i32> {
        Some(&mut self.throttle_time_ms)
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct DescribedPoint {
    pub name: String,
    pub damage: String,
    pub time_ms: i64,
    pub generation: i64,
    pub topic_count: i32,
    pub partition_count: i32,
    pub group_count: i32,
    pub lacking_partition_count: i32,
    pub is_immutable: bool,
    pub pins: Vec<String>,
    pub is_consistent: bool,
    pub inconsistency: String,
}

impl Default for DescribedPoint {
    fn default() -> Self {
        Self {
            name: String::new(),
            damage: String::new(),
            time_ms: -1,
            generation: -1,
            topic_count: -1,
            partition_count: -1,
            group_count: -1,
            lacking_partition_count: -1,
            is_immutable: false,
            pins: Vec::new(),
            is_consistent: false,
            inconsistency: String::new(),
        }
    }
}

impl DescribedPoint {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let name = d.string(true)?;
        let damage = d.string(true)?;
        let time_ms = d.i64()?;
        let generation = d.i64()?;
        let topic_count = d.i32()?;
        let partition_count = d.i32()?;
        let group_count = d.i32()?;
        let lacking_partition_count = d.i32()?;
        let is_immutable = d.bool()?;
        let pins = d.array(true, |d| d.string(true))?;
        let mut is_consistent = false;
        let mut inconsistency = String::new();
        d.tagged_fields(|d, tag| {
            match tag {
                0 => is_consistent = d.bool()?,
                1 => inconsistency = d.string(true)?,
                _ => return Ok(false),
            }
            Ok(true)
        })?;
        Ok(Self {
            name,
            damage,
            time_ms,
            generation,
            topic_count,
            partition_count,
            group_count,
            lacking_partition_count,
            is_immutable,
            pins,
            is_consistent,
            inconsistency,
        })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.string(&self.name, true)?;
        e.string(&self.damage, true)?;
        e.i64(self.time_ms);
        e.i64(self.generation);
        e.i32(self.topic_count);
        e.i32(self.partition_count);
        e.i32(self.group_count);
        e.i32(self.lacking_partition_count);
        e.bool(self.is_immutable);
        e.array_len(self.pins.len(), true)?;
        for item in &self.pins {
            e.string(item, true)?;
        }
        let has_is_consistent = self.is_consistent;
        let has_inconsistency = !self.inconsistency.is_empty();
        e.unsigned_varint(u32::from(has_is_consistent) + u32::from(has_inconsistency));
        if has_is_consistent {
            e.tagged_field(0, |e| {
                e.bool(self.is_consistent);
                Ok(())
            })?;
        }
        if has_inconsistency {
            e.tagged_field(1, |e| {
                e.string(&self.inconsistency, true)?;
                Ok(())
            })?;
        }

        Ok(())
    }
}
