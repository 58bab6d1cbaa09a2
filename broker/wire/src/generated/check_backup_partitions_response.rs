// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct CheckBackupPartitionsResponse {
    pub throttle_time_ms: i32,
    pub error_code: i16,
    pub error_message: Option<String>,
    pub partitions: Vec<CheckedBackupPartition>,
}

impl Message for CheckBackupPartitionsResponse {
    const NAME: &'static str = "CheckBackupPartitionsResponse";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let throttle_time_ms = d.i32()?;
        let error_code = d.i16()?;
        let error_message = d.nullable_string(true)?;
        let partitions = d.array(true, |d| CheckedBackupPartition::decode(d, version))?;
        d.skip_tagged_fields()?;
        Ok(Self { throttle_time_ms, error_code, error_message, partitions })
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
        e.array_len(self.partitions.len(), true)?;
        for item in &self.partitions {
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
pub struct CheckedBackupPartition {
    pub is_done: bool,
    pub end_offset: i64,
    pub size_bytes: i64,
    pub reason: String,
    pub detail: String,
    pub obstacle: i8,
    pub start_offset: i64,
    pub fingerprint: i64,
    pub manifest_id: i64,
    pub free_bytes: i64,
    pub oldest_bytes: i64,
    pub oldest_time_ms: i64,
    pub keeps_oldest: bool,
    pub awaits_markers: bool,
    pub cleaned_end_offset: i64,
}

impl Default for CheckedBackupPartition {
    fn default() -> Self {
        Self {
            is_done: false,
            end_offset: -1,
            size_bytes: 0,
            reason: String::new(),
            detail: String::new(),
            obstacle: 0,
            start_offset: 0,
            fingerprint: 0,
            manifest_id: 0,
            free_bytes: -1,
            oldest_bytes: -1,
            oldest_time_ms: -1,
            keeps_oldest: false,
            awaits_markers: false,
            cleaned_end_offset: 0,
        }
    }
}

impl CheckedBackupPartition {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let is_done = d.bool()?;
        let end_offset = d.i64()?;
        let size_bytes = d.i64()?;
        let reason = d.string(true)?;
        let detail = d.string(true)?;
        let mut obstacle = 0;
        let mut start_offset = 0;
        let mut fingerprint = 0;
        let mut manifest_id = 0;
        let mut free_bytes = -1;
        let mut oldest_bytes = -1;
        let mut oldest_time_ms = -1;
        let mut keeps_oldest = false;
        let mut awaits_markers = false;
        let mut cleaned_end_offset = 0;
        d.tagged_fields(|d, tag| {
            match tag {
                0 => obstacle = d.i8()?,
                1 => start_offset = d.i64()?,
                2 => fingerprint = d.i64()?,
                3 => manifest_id = d.i64()?,
                4 => free_bytes = d.i64()?,
                5 => oldest_bytes = d.i64()?,
                6 => oldest_time_ms = d.i64()?,
                7 => keeps_oldest = d.bool()?,
                8 => awaits_markers = d.bool()?,
                9 => cleaned_end_offset = d.i64()?,
                _ => return Ok(false),
            }
            Ok(true)
        })?;
        Ok(Self {
            is_done,
            end_offset,
            size_bytes,
            reason,
            detail,
            obstacle,
            start_offset,
            fingerprint,
            manifest_id,
            free_bytes,
            oldest_bytes,
            oldest_time_ms,
            keeps_oldest,
            awaits_markers,
            cleaned_end_offset,
        })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.bool(self.is_done);
        e.i64(self.end_offset);
        e.i64(self.size_bytes);
        e.string(&self.reason, true)?;
        e.string(&self.detail, true)?;
        let has_obstacle = self.obstacle != 0;
        let has_start_offset = self.start_offset != 0;
        let has_fingerprint = self.fingerprint != 0;
        let has_manifest_id = self.manifest_id != 0;
        let has_free_bytes = self.free_bytes != -1;
        let has_oldest_bytes = self.oldest_bytes != -1;
        let has_oldest_time_ms = self.oldest_time_ms != -1;
        let has_keeps_oldest = self.keeps_oldest;
        let has_awaits_markers = self.awaits_markers;
        let has_cleaned_end_offset = self.cleaned_end_offset != 0;
        e.unsigned_varint(
            u32::from(has_obstacle)
                + u32::from(has_start_offset)
                + u32::from(has_fingerprint)
                + u32::from(has_manifest_id)
                + u32::from(has_free_bytes)
                + u32::from(has_oldest_bytes)
                + u32::from(has_oldest_time_ms)
                + u32::from(has_keeps_oldest)
                + u32::from(has_awaits_markers)
                + u32::from(has_cleaned_end_offset),
        );
        if has_obstacle {
            e.tagged_field(0, |e| {
                e.i8(self.obstacle);
                Ok(())
            })?;
        }
        if has_start_offset {
            e.tagged_field(1, |e| {
                e.i64(self.start_offset);
                Ok(())
            })?;
        }
        if has_fingerprint {
            e.tagged_field(2, |e| {
                e.i64(self.fingerprint);
                Ok(())
            })?;
        }
        if has_manifest_id {
            e.tagged_field(3, |e| {
                e.i64(self.manifest_id);
                Ok(())
            })?;
        }
        if has_free_bytes {
            e.tagged_field(4, |e| {
                e.i64(self.free_bytes);
                Ok(())
            })?;
        }
        if has_oldest_bytes {
            e.tagged_field(5, |e| {
                e.i64(self.oldest_bytes);
                Ok(())
            })?;
        }
        if has_oldest_time_ms {
            e.tagged_field(6, |e| {
                e.i64(self.oldest_time_ms);
                Ok(())
            })?;
        }
        if has_keeps_oldest {
            e.tagged_field(7, |e| {
                e.bool(self.keeps_oldest);
                Ok(())
            })?;
        }
        if has_awaits_markers {
            e.tagged_field(8, |e| {
                e.bool(self.awaits_markers);
                Ok(())
            })?;
        }
        if has_cleaned_end_offset {
            e.tagged_field(9, |e| {
                e.i64(self.cleaned_end_offset);
                Ok(())
            })?;
        }

        Ok(())
    }
}
