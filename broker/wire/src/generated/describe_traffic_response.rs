// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, PartialEq)]
pub struct DescribeTrafficResponse {
    pub throttle_time_ms: i32,
    pub error_code: i16,
    pub error_message: Option<String>,
    pub elapsed_ms: i64,
    pub follower_bytes_out: i64,
    pub topics: Vec<TopicTraffic>,
    pub zone_topics: Vec<TopicZoneTraffic>,
    pub fallbacks: Vec<TransportFallback>,
    pub bucket_writes: i64,
    pub bucket_reads: i64,
}

impl Default for DescribeTrafficResponse {
    fn default() -> Self {
        Self {
            throttle_time_ms: 0,
            error_code: 0,
            error_message: None,
            elapsed_ms: 0,
            follower_bytes_out: 0,
            topics: Vec::new(),
            zone_topics: Vec::new(),
            fallbacks: Vec::new(),
            bucket_writes: -1,
            bucket_reads: 0,
        }
    }
}

impl Message for DescribeTrafficResponse {
    const NAME: &'static str = "DescribeTrafficResponse";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let throttle_time_ms = d.i32()?;
        let error_code = d.i16()?;
        let error_message = d.nullable_string(true)?;
        let elapsed_ms = d.i64()?;
        let follower_bytes_out = d.i64()?;
        let topics = d.array(true, |d| TopicTraffic::decode(d, version))?;
        let mut zone_topics = Vec::new();
        let mut fallbacks = Vec::new();
        let mut bucket_writes = -1;
        let mut bucket_reads = 0;
        d.tagged_fields(|d, tag| {
            match tag {
                0 => zone_topics = d.array(true, |d| TopicZoneTraffic::decode(d, version))?,
                1 => fallbacks = d.array(true, |d| TransportFallback::decode(d, version))?,
                2 => bucket_writes = d.i64()?,
                3 => bucket_reads = d.i64()?,
                _ => return Ok(false),
            }
            Ok(true)
        })?;
        Ok(Self {
            throttle_time_ms,
            error_code,
            error_message,
            elapsed_ms,
            follower_bytes_out,
            topics,
            zone_topics,
            fallbacks,
            bucket_writes,
            bucket_reads,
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
        e.i64(self.elapsed_ms);
        e.i64(self.follower_bytes_out);
        e.array_len(self.topics.len(), true)?;
        for item in &self.topics {
            item.encode(e, version)?;
        }
        let has_zone_topics = !self.zone_topics.is_empty();
        let has_fallbacks = !self.fallbacks.is_empty();
        let has_bucket_writes = self.bucket_writes != -1;
        let has_bucket_reads = self.bucket_reads != 0;
        e.unsigned_varint(
            u32::from(has_zone_topics)
                + u32::from(has_fallbacks)
                + u32::from(has_bucket_writes)
                + u32::from(has_bucket_reads),
        );
        if has_zone_topics {
            e.tagged_field(0, |e| {
                e.array_len(self.zone_topics.len(), true)?;
                for item in &self.zone_topics {
                    item.encode(e, version)?;
                }
                Ok(())
            })?;
        }
        if has_fallbacks {
            e.tagged_field(1, |e| {
                e.array_len(self.fallbacks.len(), true)?;
                for item in &self.fallbacks {
                    item.encode(e, version)?;
                }
                Ok(())
            })?;
        }
        if has_bucket_writes {
            e.tagged_field(2, |e| {
                e.i64(self.bucket_writes);
                Ok(())
            })?;
        }
        if has_bucket_reads {
            e.tagged_field(3, |e| {
                e.i64(self.bucket_reads);
                Ok(())
            })?;
        }

        Ok(())
    }

    fn throttle_time_ms_mut(&mut self, _version: i16) -> Option<&mut i32> {
        Some(&mut self.throttle_time_ms)
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct TopicTraffic {
    pub name: String,
    pub partitions: Vec<PartitionTraffic>,
}

impl TopicTraffic {
    pub(super) fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        let name = d.string(true)?;
        let partitions = d.array(true, |d| PartitionTraffic::decode(d, version))?;
        d.skip_tagged_fields()?;
        Ok(Self { name, partitions })
    }

    pub(super) fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        e.string(&self.name, true)?;
        e.array_len(self.partitions.len(), true)?;
        for item in &self.partitions {
            item.encode(e, version)?;
        }
        e.no_tagged_fields();
        Ok(())
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct PartitionTraffic {
    pub index: i32,
    pub bytes_in: i64,
    pub bytes_out: i64,
}

impl PartitionTraffic {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let index = d.i32()?;
        let bytes_in = d.i64()?;
        let bytes_out = d.i64()?;
        d.skip_tagged_fields()?;
        Ok(Self { index, bytes_in, bytes_out })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.i32(self.index);
        e.i64(self.bytes_in);
        e.i64(self.bytes_out);
        e.no_tagged_fields();
        Ok(())
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct TopicZoneTraffic {
    pub name: String,
    pub uses_bucket: bool,
    pub bytes_in: i64,
    pub cross_zone_bytes_in: i64,
    pub cross_zone_bytes_out: i64,
    pub cross_zone_replicated_bytes: i64,
    pub unknown_zone_bytes_in: i64,
    pub unknown_zone_bytes_out: i64,
    pub packed_bytes: i64,
}

impl TopicZoneTraffic {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let name = d.string(true)?;
        let uses_bucket = d.bool()?;
        let bytes_in = d.i64()?;
        let cross_zone_bytes_in = d.i64()?;
        let cross_zone_bytes_out = d.i64()?;
        let cross_zone_replicated_bytes = d.i64()?;
        let unknown_zone_bytes_in = d.i64()?;
        let unknown_zone_bytes_out = d.i64()?;
        let packed_bytes = d.i64()?;
        d.skip_tagged_fields()?;
        Ok(Self {
            name,
            uses_bucket,
            bytes_in,
            cross_zone_bytes_in,
            cross_zone_bytes_out,
            cross_zone_replicated_bytes,
            unknown_zone_bytes_in,
            unknown_zone_bytes_out,
            packed_bytes,
        })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.string(&self.name, true)?;
        e.bool(self.uses_bucket);
        e.i64(self.bytes_in);
        e.i64(self.cross_zone_bytes_in);
        e.i64(self.cross_zone_bytes_out);
        e.i64(self.cross_zone_replicated_bytes);
        e.i64(self.unknown_zone_bytes_in);
        e.i64(self.unknown_zone_bytes_out);
        e.i64(self.packed_bytes);
        e.no_tagged_fields();
        Ok(())
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct TransportFallback {
    pub cause: String,
    pub size_bytes: i64,
}

impl TransportFallback {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let cause = d.string(true)?;
        let size_bytes = d.i64()?;
        d.skip_tagged_fields()?;
        Ok(Self { cause, size_bytes })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.string(&self.cause, true)?;
        e.i64(self.size_bytes);
        e.no_tagged_fields();
        Ok(())
    }
}
