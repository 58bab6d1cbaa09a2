// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, PartialEq)]
pub struct CheckBackupPartitionsRequest {
    pub is_restore: bool,
    pub partitions: Vec<BackupPartition>,
    pub point: String,
    pub measures_oldest: bool,
    pub erased_time_ms: i64,
}

impl Default for CheckBackupPartitionsRequest {
    fn default() -> Self {
        Self {
            is_restore: false,
            partitions: Vec::new(),
            point: String::new(),
            measures_oldest: false,
            erased_time_ms: -1,
        }
    }
}

impl Message for CheckBackupPartitionsRequest {
    const NAME: &'static str = "CheckBackupPartitionsRequest";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let is_restore = d.bool()?;
        let partitions = d.array(true, |d| BackupPartition::decode(d, version))?;
        let mut point = String::new();
        let mut measures_oldest = false;
        let mut erased_time_ms = -1;
        d.tagged_fields(|d, tag| {
            match tag {
                0 => point = d.string(true)?,
                1 => measures_oldest = d.bool()?,
                2 => erased_time_ms = d.i64()?,
                _ => return Ok(false),
            }
            Ok(true)
        })?;
        Ok(Self { is_restore, partitions, point, measures_oldest, erased_time_ms })
    }

    fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        encodable_version::<Self>(version)?;
        e.bool(self.is_restore);
        e.array_len(self.partitions.len(), true)?;
        for item in &self.partitions {
            item.encode(e, version)?;
        }
        let has_point = !self.point.is_empty();
        let has_measures_oldest = self.measures_oldest;
        let has_erased_time_ms = self.erased_time_ms != -1;
        e.unsigned_varint(
            u32::from(has_point) + u32::from(has_measures_oldest) + u32::from(has_erased_time_ms),
        );
        if has_point {
            e.tagged_field(0, |e| {
                e.string(&self.point, true)?;
                Ok(())
            })?;
        }
        if has_measures_oldest {
            e.tagged_field(1, |e| {
                e.bool(self.measures_oldest);
                Ok(())
            })?;
        }
        if has_erased_time_ms {
            e.tagged_field(2, |e| {
                e.i64(self.erased_time_ms);
                Ok(())
            })?;
        }

        Ok(())
    }
}

impl Request for CheckBackupPartitionsRequest {
    const API_KEY: ApiKey = ApiKey::CheckBackupPartitions;
    type Response = super::CheckBackupPartitionsResponse;
}

#[derive(Clone, Debug, PartialEq)]
pub struct BackupPartition {
    pub topic_id: Uuid,
    pub partition: i32,
    pub leader_epoch: i32,
    pub end_offset: i64,
    pub known_fingerprint: i64,
    pub damaged_offset: i64,
    pub awaits_markers: bool,
}

impl Default for BackupPartition {
    fn default() -> Self {
        Self {
            topic_id: Uuid::ZERO,
            partition: 0,
            leader_epoch: 0,
            end_offset: -1,
            known_fingerprint: 0,
            damaged_offset: -1,
            awaits_markers: false,
        }
    }
}

impl BackupPartition {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let topic_id = d.uuid()?;
        let partition = d.i32()?;
        let leader_epoch = d.i32()?;
        let end_offset = d.i64()?;
        let mut known_fingerprint = 0;
        let mut damaged_offset = -1;
        let mut awaits_markers = false;
        d.tagged_fields(|d, tag| {
            match tag {
                0 => known_fingerprint = d.i64()?,
                1 => damaged_offset = d.i64()?,
                2 => awaits_markers = d.bool()?,
                _ => return Ok(false),
            }
            Ok(true)
        })?;
        Ok(Self {
            topic_id,
            partition,
            leader_epoch,
            end_offset,
            known_fingerprint,
            damaged_offset,
            awaits_markers,
        })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.uuid(self.topic_id);
        e.i32(self.partition);
        e.i32(self.leader_epoch);
        e.i64(self.end_offset);
        let has_known_fingerprint = self.known_fingerprint != 0;
        let has_damaged_offset = self.damaged_offset != -1;
        let has_awaits_markers = self.awaits_markers;
        e.unsigned_varint(
            u32::from(has_known_fingerprint) + u32::from(has_damaged_offset) + u32::from(has_awaits_markers),
        );
        if has_known_fingerprint {
            e.tagged_field(0, |e| {
                e.i64(self.known_fingerprint);
                Ok(())
            })?;
        }
        if has_damaged_offset {
            e.tagged_field(1, |e| {
                e.i64(self.damaged_offset);
                Ok(())
            })?;
        }
        if has_awaits_markers {
            e.tagged_field(2, |e| {
                e.bool(self.awaits_markers);
                Ok(())
            })?;
        }

        Ok(())
    }
}
