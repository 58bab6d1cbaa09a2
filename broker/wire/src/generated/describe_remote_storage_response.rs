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
    pub backup: Option<DescribedBackup>,
    pub restore: Option<DescribedRestore>,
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
            backup: None,
            restore: None,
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
        let backup = d.nullable_struct(|d| DescribedBackup::decode(d, version))?;
        let restore = d.nullable_struct(|d| DescribedRestore::decode(d, version))?;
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
            backup,
            restore,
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
        match &self.backup {
            None => e.null_struct(),
            Some(value) => {
                e.i8(1);
                value.encode(e, version)?;
            }
        }
        match &self.restore {
            None => e.null_struct(),
            Some(value) => {
                e.i8(1);
                value.encode(e, version)?;
            }
        }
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

#[derive(Clone, Debug, PartialEq)]
pub struct DescribedBackup {
    pub is_enabled: bool,
    pub interval_ms: i64,
    pub point: String,
    pub point_time_ms: i64,
    pub age_ms: i64,
    pub reason: String,
    pub detail: String,
}

impl Default for DescribedBackup {
    fn default() -> Self {
        Self {
            is_enabled: false,
            interval_ms: 0,
            point: String::new(),
            point_time_ms: -1,
            age_ms: -1,
            reason: String::new(),
            detail: String::new(),
        }
    }
}

impl DescribedBackup {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let is_enabled = d.bool()?;
        let interval_ms = d.i64()?;
        let point = d.string(true)?;
        let point_time_ms = d.i64()?;
        let age_ms = d.i64()?;
        let reason = d.string(true)?;
        let detail = d.string(true)?;
        d.skip_tagged_fields()?;
        Ok(Self { is_enabled, interval_ms, point, point_time_ms, age_ms, reason, detail })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.bool(self.is_enabled);
        e.i64(self.interval_ms);
        e.string(&self.point, true)?;
        e.i64(self.point_time_ms);
        e.i64(self.age_ms);
        e.string(&self.reason, true)?;
        e.string(&self.detail, true)?;
        e.no_tagged_fields();
        Ok(())
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct DescribedRestore {
    pub phase: String,
    pub is_drill: bool,
    pub point: String,
    pub point_time_ms: i64,
    pub partition_count: i32,
    pub restored_partition_count: i32,
    pub download_bytes: i64,
    pub downloaded_bytes: i64,
    pub reason: String,
    pub detail: String,
    pub warning: String,
}

impl Default for DescribedRestore {
    fn default() -> Self {
        Self {
            phase: String::new(),
            is_drill: false,
            point: String::new(),
            point_time_ms: -1,
            partition_count: -1,
            restored_partition_count: -1,
            download_bytes: -1,
            downloaded_bytes: -1,
            reason: String::new(),
            detail: String::new(),
            warning: String::new(),
        }
    }
}

impl DescribedRestore {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let phase = d.string(true)?;
        let is_drill = d.bool()?;
        let point = d.string(true)?;
        let point_time_ms = d.i64()?;
        let partition_count = d.i32()?;
        let restored_partition_count = d.i32()?;
        let download_bytes = d.i64()?;
        let downloaded_bytes = d.i64()?;
        let reason = d.string(true)?;
        let detail = d.string(true)?;
        let warning = d.string(true)?;
        d.skip_tagged_fields()?;
        Ok(Self {
            phase,
            is_drill,
            point,
            point_time_ms,
            partition_count,
            restored_partition_count,
            download_bytes,
            downloaded_bytes,
            reason,
            detail,
            warning,
        })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.string(&self.phase, true)?;
        e.bool(self.is_drill);
        e.string(&self.point, true)?;
        e.i64(self.point_time_ms);
        e.i32(self.partition_count);
        e.i32(self.restored_partition_count);
        e.i64(self.download_bytes);
        e.i64(self.downloaded_bytes);
        e.string(&self.reason, true)?;
        e.string(&self.detail, true)?;
        e.string(&self.warning, true)?;
        e.no_tagged_fields();
        Ok(())
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct DescribedRemoteReplica {
    pub topic: String,
    pub partition: i32,
    pub is_leader: bool,
    pub is_tiered: bool,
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
        let is_tiered = d.bool()?;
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
            is_tiered,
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
        e.bool(self.is_tiered);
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
