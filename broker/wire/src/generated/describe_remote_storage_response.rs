// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, PartialEq)]
pub struct DescribeRemoteStorageResponse {
    pub throttle_time_ms: i32,
    pub has_bucket: bool,
    pub is_enabled: bool,
    pub url: Option<String>,
    pub is_checked: bool,
    pub generation: i64,
    pub reason: String,
    pub detail: String,
    pub partition_problem_count: i32,
    pub partition_reason: String,
    pub partition_detail: String,
    pub has_more: bool,
    pub replicas: Vec<DescribedRemoteReplica>,
}

impl Default for DescribeRemoteStorageResponse {
    fn default() -> Self {
        Self {
            throttle_time_ms: 0,
            has_bucket: false,
            is_enabled: false,
            url: None,
            is_checked: false,
            generation: -1,
            reason: String::new(),
            detail: String::new(),
            partition_problem_count: 0,
            partition_reason: String::new(),
            partition_detail: String::new(),
            has_more: false,
            replicas: Vec::new(),
        }
    }
}

impl Message for DescribeRemoteStorageResponse {
    const NAME: &'static str = "DescribeRemoteStorageResponse";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let throttle_time_ms = d.i32()?;
        let has_bucket = d.bool()?;
        let is_enabled = d.bool()?;
        let url = d.nullable_string(true)?;
        let is_checked = d.bool()?;
        let generation = d.i64()?;
        let reason = d.string(true)?;
        let detail = d.string(true)?;
        let partition_problem_count = d.i32()?;
        let partition_reason = d.string(true)?;
        let partition_detail = d.string(true)?;
        let has_more = d.bool()?;
        let replicas = d.array(true, |d| DescribedRemoteReplica::decode(d, version))?;
        d.skip_tagged_fields()?;
        Ok(Self {
            throttle_time_ms,
            has_bucket,
            is_enabled,
            url,
            is_checked,
            generation,
            reason,
            detail,
            partition_problem_count,
            partition_reason,
            partition_detail,
            has_more,
            replicas,
        })
    }

    fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        encodable_version::<Self>(version)?;
        e.i32(self.throttle_time_ms);
        e.bool(self.has_bucket);
        e.bool(self.is_enabled);
        match &self.url {
            None => e.null_string(true),
            Some(value) => {
                e.string(value, true)?;
            }
        }
        e.bool(self.is_checked);
        e.i64(self.generation);
        e.string(&self.reason, true)?;
        e.string(&self.detail, true)?;
        e.i32(self.partition_problem_count);
        e.string(&self.partition_reason, true)?;
        e.string(&self.partition_detail, true)?;
        e.bool(self.has_more);
        e.array_len(self.replicas.len(), true)?;
        for item in &self.replicas {
            item.encode(e, version)?;
        }
        e.no_tagged_fields();
        Ok(())
    }

    fn throttle_time_ms_mut(&mut self, _version: i16) -> Option<&mut i32> {
        Some(&mut self.throttle_time_ms)
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct DescribedRemoteReplica {
    pub topic: String,
    pub partition: i32,
    pub is_leader: bool,
    pub log_start_offset: i64,
    pub local_start_offset: i64,
    pub local_bytes: i64,
    pub uploaded_end_offset: i64,
    pub remote_bytes: i64,
    pub lag_bytes: i64,
    pub lag_ms: i64,
    pub reason: String,
    pub detail: String,
}

impl DescribedRemoteReplica {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let topic = d.string(true)?;
        let partition = d.i32()?;
        let is_leader = d.bool()?;
        let log_start_offset = d.i64()?;
        let local_start_offset = d.i64()?;
        let local_bytes = d.i64()?;
        let uploaded_end_offset = d.i64()?;
        let remote_bytes = d.i64()?;
        let lag_bytes = d.i64()?;
        let lag_ms = d.i64()?;
        let reason = d.string(true)?;
        let detail = d.string(true)?;
        d.skip_tagged_fields()?;
        Ok(Self {
            topic,
            partition,
            is_leader,
            log_start_offset,
            local_start_offset,
            local_bytes,
            uploaded_end_offset,
            remote_bytes,
            lag_bytes,
            lag_ms,
            reason,
            detail,
        })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.string(&self.topic, true)?;
        e.i32(self.partition);
        e.bool(self.is_leader);
        e.i64(self.log_start_offset);
        e.i64(self.local_start_offset);
        e.i64(self.local_bytes);
        e.i64(self.uploaded_end_offset);
        e.i64(self.remote_bytes);
        e.i64(self.lag_bytes);
        e.i64(self.lag_ms);
        e.string(&self.reason, true)?;
        e.string(&self.detail, true)?;
        e.no_tagged_fields();
        Ok(())
    }
}
