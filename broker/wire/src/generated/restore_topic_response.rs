// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct RestoreTopicResponse {
    pub throttle_time_ms: i32,
    pub error_code: i16,
    pub error_message: Option<String>,
    pub reason: String,
    pub topic_id: Uuid,
    pub plan: Option<TopicRestorePlan>,
}

impl Message for RestoreTopicResponse {
    const NAME: &'static str = "RestoreTopicResponse";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let throttle_time_ms = d.i32()?;
        let error_code = d.i16()?;
        let error_message = d.nullable_string(true)?;
        let reason = d.string(true)?;
        let topic_id = d.uuid()?;
        let plan = d.nullable_struct(|d| TopicRestorePlan::decode(d, version))?;
        d.skip_tagged_fields()?;
        Ok(Self { throttle_time_ms, error_code, error_message, reason, topic_id, plan })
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
        e.string(&self.reason, true)?;
        e.uuid(self.topic_id);
        match &self.plan {
            None => e.null_struct(),
            Some(value) => {
                e.i8(1);
                value.encode(e, version)?;
            }
        }
        e.no_tagged_fields();
        Ok(())
    }

    fn throttle_time_ms_mut(&mut self, _version: i16) -> Option<&mut i32> {
        Some(&mut self.throttle_time_ms)
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct TopicRestorePlan {
    pub point: String,
    pub point_time_ms: i64,
    pub source: String,
    pub source_id: Uuid,
    pub is_tiered: bool,
    pub groups: Vec<String>,
    pub warnings: Vec<String>,
    pub partitions: Vec<PlannedPartition>,
}

impl TopicRestorePlan {
    pub(super) fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        let point = d.string(true)?;
        let point_time_ms = d.i64()?;
        let source = d.string(true)?;
        let source_id = d.uuid()?;
        let is_tiered = d.bool()?;
        let groups = d.array(true, |d| d.string(true))?;
        let warnings = d.array(true, |d| d.string(true))?;
        let partitions = d.array(true, |d| PlannedPartition::decode(d, version))?;
        d.skip_tagged_fields()?;
        Ok(Self { point, point_time_ms, source, source_id, is_tiered, groups, warnings, partitions })
    }

    pub(super) fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        e.string(&self.point, true)?;
        e.i64(self.point_time_ms);
        e.string(&self.source, true)?;
        e.uuid(self.source_id);
        e.bool(self.is_tiered);
        e.array_len(self.groups.len(), true)?;
        for item in &self.groups {
            e.string(item, true)?;
        }
        e.array_len(self.warnings.len(), true)?;
        for item in &self.warnings {
            e.string(item, true)?;
        }
        e.array_len(self.partitions.len(), true)?;
        for item in &self.partitions {
            item.encode(e, version)?;
        }
        e.no_tagged_fields();
        Ok(())
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct PlannedPartition {
    pub start_offset: i64,
    pub end_offset: i64,
    pub size_bytes: i64,
    pub retained_start_offset: i64,
    pub expiring_bytes: i64,
    pub damage: String,
    pub shortfall: String,
    pub aborted_transactions: Vec<PlannedAbort>,
}

impl PlannedPartition {
    pub(super) fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        let start_offset = d.i64()?;
        let end_offset = d.i64()?;
        let size_bytes = d.i64()?;
        let retained_start_offset = d.i64()?;
        let expiring_bytes = d.i64()?;
        let damage = d.string(true)?;
        let shortfall = d.string(true)?;
        let aborted_transactions = d.array(true, |d| PlannedAbort::decode(d, version))?;
        d.skip_tagged_fields()?;
        Ok(Self {
            start_offset,
            end_offset,
            size_bytes,
            retained_start_offset,
            expiring_bytes,
            damage,
            shortfall,
            aborted_transactions,
        })
    }

    pub(super) fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        e.i64(self.start_offset);
        e.i64(self.end_offset);
        e.i64(self.size_bytes);
        e.i64(self.retained_start_offset);
        e.i64(self.expiring_bytes);
        e.string(&self.damage, true)?;
        e.string(&self.shortfall, true)?;
        e.array_len(self.aborted_transactions.len(), true)?;
        for item in &self.aborted_transactions {
            item.encode(e, version)?;
        }
        e.no_tagged_fields();
        Ok(())
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct PlannedAbort {
    pub producer_id: i64,
    pub first_offset: i64,
}

impl PlannedAbort {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let producer_id = d.i64()?;
        let first_offset = d.i64()?;
        d.skip_tagged_fields()?;
        Ok(Self { producer_id, first_offset })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.i64(self.producer_id);
        e.i64(self.first_offset);
        e.no_tagged_fields();
        Ok(())
    }
}
