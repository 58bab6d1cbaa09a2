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
    pub has_started_empty: bool,
    pub topic_restores: Vec<DescribedTopicRestore>,
    pub retention_holds: Vec<DescribedRetentionHold>,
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
            has_started_empty: false,
            topic_restores: Vec::new(),
            retention_holds: Vec::new(),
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
        let mut has_started_empty = false;
        let mut topic_restores = Vec::new();
        let mut retention_holds = Vec::new();
        d.tagged_fields(|d, tag| {
            match tag {
                0 => has_started_empty = d.bool()?,
                1 => topic_restores = d.array(true, |d| DescribedTopicRestore::decode(d, version))?,
                2 => retention_holds = d.array(true, |d| DescribedRetentionHold::decode(d, version))?,
                _ => return Ok(false),
            }
            Ok(true)
        })?;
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
            has_started_empty,
            topic_restores,
            retention_holds,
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
        let has_has_started_empty = self.has_started_empty;
        let has_topic_restores = !self.topic_restores.is_empty();
        let has_retention_holds = !self.retention_holds.is_empty();
        e.unsigned_varint(
            u32::from(has_has_started_empty) + u32::from(has_topic_restores) + u32::from(has_retention_holds),
        );
        if has_has_started_empty {
            e.tagged_field(0, |e| {
                e.bool(self.has_started_empty);
                Ok(())
            })?;
        }
        if has_topic_restores {
            e.tagged_field(1, |e| {
                e.array_len(self.topic_restores.len(), true)?;
                for item in &self.topic_restores {
                    item.encode(e, version)?;
                }
                Ok(())
            })?;
        }
        if has_retention_holds {
            e.tagged_field(2, |e| {
                e.array_len(self.retention_holds.len(), true)?;
                for item in &self.retention_holds {
                    item.encode(e, version)?;
                }
                Ok(())
            })?;
        }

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
    pub is_immutable: bool,
    pub verified_point: String,
    pub verified_point_time_ms: i64,
    pub verified_age_ms: i64,
    pub verify_interval_ms: i64,
    pub lacking_partition_count: i32,
    pub warning: String,
    pub is_consistent: bool,
    pub inconsistency: String,
    pub erasure_time_ms: i64,
    pub is_erasing: bool,
    pub erasure_remainders: Vec<String>,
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
            is_immutable: false,
            verified_point: String::new(),
            verified_point_time_ms: -1,
            verified_age_ms: -1,
            verify_interval_ms: -1,
            lacking_partition_count: 0,
            warning: String::new(),
            is_consistent: false,
            inconsistency: String::new(),
            erasure_time_ms: -1,
            is_erasing: false,
            erasure_remainders: Vec::new(),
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
        let mut is_immutable = false;
        let mut verified_point = String::new();
        let mut verified_point_time_ms = -1;
        let mut verified_age_ms = -1;
        let mut verify_interval_ms = -1;
        let mut lacking_partition_count = 0;
        let mut warning = String::new();
        let mut is_consistent = false;
        let mut inconsistency = String::new();
        let mut erasure_time_ms = -1;
        let mut is_erasing = false;
        let mut erasure_remainders = Vec::new();
        d.tagged_fields(|d, tag| {
            match tag {
                0 => is_immutable = d.bool()?,
                1 => verified_point = d.string(true)?,
                2 => verified_point_time_ms = d.i64()?,
                3 => verified_age_ms = d.i64()?,
                4 => verify_interval_ms = d.i64()?,
                5 => lacking_partition_count = d.i32()?,
                6 => warning = d.string(true)?,
                7 => is_consistent = d.bool()?,
                8 => inconsistency = d.string(true)?,
                9 => erasure_time_ms = d.i64()?,
                10 => is_erasing = d.bool()?,
                11 => erasure_remainders = d.array(true, |d| d.string(true))?,
                _ => return Ok(false),
            }
            Ok(true)
        })?;
        Ok(Self {
            is_enabled,
            interval_ms,
            point,
            point_time_ms,
            age_ms,
            reason,
            detail,
            is_immutable,
            verified_point,
            verified_point_time_ms,
            verified_age_ms,
            verify_interval_ms,
            lacking_partition_count,
            warning,
            is_consistent,
            inconsistency,
            erasure_time_ms,
            is_erasing,
            erasure_remainders,
        })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.bool(self.is_enabled);
        e.i64(self.interval_ms);
        e.string(&self.point, true)?;
        e.i64(self.point_time_ms);
        e.i64(self.age_ms);
        e.string(&self.reason, true)?;
        e.string(&self.detail, true)?;
        let has_is_immutable = self.is_immutable;
        let has_verified_point = !self.verified_point.is_empty();
        let has_verified_point_time_ms = self.verified_point_time_ms != -1;
        let has_verified_age_ms = self.verified_age_ms != -1;
        let has_verify_interval_ms = self.verify_interval_ms != -1;
        let has_lacking_partition_count = self.lacking_partition_count != 0;
        let has_warning = !self.warning.is_empty();
        let has_is_consistent = self.is_consistent;
        let has_inconsistency = !self.inconsistency.is_empty();
        let has_erasure_time_ms = self.erasure_time_ms != -1;
        let has_is_erasing = self.is_erasing;
        let has_erasure_remainders = !self.erasure_remainders.is_empty();
        e.unsigned_varint(
            u32::from(has_is_immutable)
                + u32::from(has_verified_point)
                + u32::from(has_verified_point_time_ms)
                + u32::from(has_verified_age_ms)
                + u32::from(has_verify_interval_ms)
                + u32::from(has_lacking_partition_count)
                + u32::from(has_warning)
                + u32::from(has_is_consistent)
                + u32::from(has_inconsistency)
                + u32::from(has_erasure_time_ms)
                + u32::from(has_is_erasing)
                + u32::from(has_erasure_remainders),
        );
        if has_is_immutable {
            e.tagged_field(0, |e| {
                e.bool(self.is_immutable);
                Ok(())
            })?;
        }
        if has_verified_point {
            e.tagged_field(1, |e| {
                e.string(&self.verified_point, true)?;
                Ok(())
            })?;
        }
        if has_verified_point_time_ms {
            e.tagged_field(2, |e| {
                e.i64(self.verified_point_time_ms);
                Ok(())
            })?;
        }
        if has_verified_age_ms {
            e.tagged_field(3, |e| {
                e.i64(self.verified_age_ms);
                Ok(())
            })?;
        }
        if has_verify_interval_ms {
            e.tagged_field(4, |e| {
                e.i64(self.verify_interval_ms);
                Ok(())
            })?;
        }
        if has_lacking_partition_count {
            e.tagged_field(5, |e| {
                e.i32(self.lacking_partition_count);
                Ok(())
            })?;
        }
        if has_warning {
            e.tagged_field(6, |e| {
                e.string(&self.warning, true)?;
                Ok(())
            })?;
        }
        if has_is_consistent {
            e.tagged_field(7, |e| {
                e.bool(self.is_consistent);
                Ok(())
            })?;
        }
        if has_inconsistency {
            e.tagged_field(8, |e| {
                e.string(&self.inconsistency, true)?;
                Ok(())
            })?;
        }
        if has_erasure_time_ms {
            e.tagged_field(9, |e| {
                e.i64(self.erasure_time_ms);
                Ok(())
            })?;
        }
        if has_is_erasing {
            e.tagged_field(10, |e| {
                e.bool(self.is_erasing);
                Ok(())
            })?;
        }
        if has_erasure_remainders {
            e.tagged_field(11, |e| {
                e.array_len(self.erasure_remainders.len(), true)?;
                for item in &self.erasure_remainders {
                    e.string(item, true)?;
                }
                Ok(())
            })?;
        }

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
    pub held_topic_count: i32,
    pub until_ms: i64,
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
            held_topic_count: 0,
            until_ms: -1,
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
        let mut held_topic_count = 0;
        let mut until_ms = -1;
        d.tagged_fields(|d, tag| {
            match tag {
                0 => held_topic_count = d.i32()?,
                1 => until_ms = d.i64()?,
                _ => return Ok(false),
            }
            Ok(true)
        })?;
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
            held_topic_count,
            until_ms,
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
        let has_held_topic_count = self.held_topic_count != 0;
        let has_until_ms = self.until_ms != -1;
        e.unsigned_varint(u32::from(has_held_topic_count) + u32::from(has_until_ms));
        if has_held_topic_count {
            e.tagged_field(0, |e| {
                e.i32(self.held_topic_count);
                Ok(())
            })?;
        }
        if has_until_ms {
            e.tagged_field(1, |e| {
                e.i64(self.until_ms);
                Ok(())
            })?;
        }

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

#[derive(Clone, Debug, PartialEq)]
pub struct DescribedTopicRestore {
    pub topic: String,
    pub topic_id: Uuid,
    pub source: String,
    pub source_id: Uuid,
    pub requester: String,
    pub phase: String,
    pub point: String,
    pub point_time_ms: i64,
    pub until_ms: i64,
    pub partition_count: i32,
    pub restored_partition_count: i32,
    pub total_bytes: i64,
    pub restored_bytes: i64,
    pub reason: String,
    pub detail: String,
    pub warning: String,
    pub is_retention_held: bool,
}

impl Default for DescribedTopicRestore {
    fn default() -> Self {
        Self {
            topic: String::new(),
            topic_id: Uuid::ZERO,
            source: String::new(),
            source_id: Uuid::ZERO,
            requester: String::new(),
            phase: String::new(),
            point: String::new(),
            point_time_ms: -1,
            until_ms: -1,
            partition_count: -1,
            restored_partition_count: -1,
            total_bytes: -1,
            restored_bytes: -1,
            reason: String::new(),
            detail: String::new(),
            warning: String::new(),
            is_retention_held: false,
        }
    }
}

impl DescribedTopicRestore {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let topic = d.string(true)?;
        let topic_id = d.uuid()?;
        let source = d.string(true)?;
        let source_id = d.uuid()?;
        let requester = d.string(true)?;
        let phase = d.string(true)?;
        let point = d.string(true)?;
        let point_time_ms = d.i64()?;
        let until_ms = d.i64()?;
        let partition_count = d.i32()?;
        let restored_partition_count = d.i32()?;
        let total_bytes = d.i64()?;
        let restored_bytes = d.i64()?;
        let reason = d.string(true)?;
        let detail = d.string(true)?;
        let warning = d.string(true)?;
        let is_retention_held = d.bool()?;
        d.skip_tagged_fields()?;
        Ok(Self {
            topic,
            topic_id,
            source,
            source_id,
            requester,
            phase,
            point,
            point_time_ms,
            until_ms,
            partition_count,
            restored_partition_count,
            total_bytes,
            restored_bytes,
            reason,
            detail,
            warning,
            is_retention_held,
        })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.string(&self.topic, true)?;
        e.uuid(self.topic_id);
        e.string(&self.source, true)?;
        e.uuid(self.source_id);
        e.string(&self.requester, true)?;
        e.string(&self.phase, true)?;
        e.string(&self.point, true)?;
        e.i64(self.point_time_ms);
        e.i64(self.until_ms);
        e.i32(self.partition_count);
        e.i32(self.restored_partition_count);
        e.i64(self.total_bytes);
        e.i64(self.restored_bytes);
        e.string(&self.reason, true)?;
        e.string(&self.detail, true)?;
        e.string(&self.warning, true)?;
        e.bool(self.is_retention_held);
        e.no_tagged_fields();
        Ok(())
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct DescribedRetentionHold {
    pub topic: String,
    pub topic_id: Uuid,
    pub since_ms: i64,
    pub until_ms: i64,
}

impl Default for DescribedRetentionHold {
    fn default() -> Self {
        Self { topic: String::new(), topic_id: Uuid::ZERO, since_ms: -1, until_ms: -1 }
    }
}

impl DescribedRetentionHold {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let topic = d.string(true)?;
        let topic_id = d.uuid()?;
        let since_ms = d.i64()?;
        let until_ms = d.i64()?;
        d.skip_tagged_fields()?;
        Ok(Self { topic, topic_id, since_ms, until_ms })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.string(&self.topic, true)?;
        e.uuid(self.topic_id);
        e.i64(self.since_ms);
        e.i64(self.until_ms);
        e.no_tagged_fields();
        Ok(())
    }
}
