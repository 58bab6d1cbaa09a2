//! What a recovery point has of each topic and partition.

use bytes::{Buf, BufMut};
use model::{LeaderEpoch, Offset, TimestampMs, Uuid};

use crate::codec::{self, FormatError, Version, require};
use crate::{Head, ManifestName, PointItem, SavedLog, Section, Writer};

/// A topic at a recovery point.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PointTopic {
    /// Its name.
    pub name: String,
    /// Its id, which names its folder.
    pub id: Uuid,
    /// Its replication factor.
    pub replication_factor: i16,
    /// Whether a restore serves it from the bucket.
    pub is_tiered: bool,
    /// All its partitions, in order.
    pub partitions: Vec<PointPartition>,
}

/// A partition at a recovery point.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PointPartition {
    /// The offset after the point's records.
    pub end: Offset,
    /// The partition's leader epoch.
    pub epoch: LeaderEpoch,
    /// Where those records are.
    pub content: PointContent,
}

/// Where a recovery point has the records of a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PointContent {
    /// At level 1, a point only says that the head had reached its end. What the head drops later, the point loses.
    LowerBound,
    /// All that was committed before the point.
    Saved(SavedLog),
    /// The partition was unavailable or behind, so this is only known to have what was committed before that earlier time.
    /// It is [`TimestampMs::NONE`] if no earlier point had all its records.
    Stale(SavedLog, TimestampMs),
    /// The partition was unavailable, and the previous point did not have it either.
    Absent,
}

impl PointPartition {
    /// The saved state, even if it is stale.
    pub fn saved(&self) -> Option<&SavedLog> {
        match &self.content {
            PointContent::Saved(log) | PointContent::Stale(log, _) => Some(log),
            PointContent::LowerBound | PointContent::Absent => None,
        }
    }

    /// `None` if the point names no objects of the partition.
    pub fn manifest(&self) -> Option<&ManifestName> {
        self.saved()?.manifest.as_ref()
    }

    /// Whether the point may lack records that were committed before it.
    pub fn is_lacking(&self) -> bool {
        matches!(self.content, PointContent::Stale(..) | PointContent::Absent)
    }

    /// What a point has of an unavailable partition. `previous` is what the previous point had, with that point's time.
    pub fn unavailable(epoch: LeaderEpoch, previous: Option<(&Self, TimestampMs)>) -> Self {
        let absent = Self { end: Offset(0), epoch, content: PointContent::Absent };
        let Some((previous, time)) = previous else { return absent };

        let content = match &previous.content {
            PointContent::Saved(log) => PointContent::Stale(log.clone(), time),
            PointContent::Stale(..) => previous.content.clone(),
            PointContent::LowerBound | PointContent::Absent => return absent,
        };
        Self { end: previous.end, epoch, content }
    }

    /// An [unavailable](PointPartition::unavailable) partition with later records, which are still not all.
    pub fn with_more(self, log: SavedLog, end: Offset) -> Self {
        let time = if let PointContent::Stale(_, time) = self.content { time } else { TimestampMs::NONE };
        Self { end, epoch: self.epoch, content: PointContent::Stale(log, time) }
    }

    /// Reads its [manifest](PointPartition::manifest).
    pub fn decode_manifest(&self, bytes: &[u8]) -> Result<Head, FormatError> {
        let head = Head::decode(bytes)?;
        let is_named = self.saved().is_some_and(|log| log.fingerprint == head.fingerprint());
        require(
            is_named && head.end() == self.end,
            "it is not the manifest that the recovery point describes",
        )?;
        Ok(head)
    }

    /// For a [lower bound](PointContent::LowerBound) of this `generation`: up to where a head still has its records. That is
    /// less than its end if a later leader of that generation has truncated the log. The error says what the head lacks.
    pub fn within(&self, generation: u32, head: Option<&Head>) -> Result<Offset, FormatError> {
        let Some(head) = head else {
            require(self.end.0 == 0, "it does not exist")?;
            return Ok(self.end);
        };

        let is_later = head.writer > Writer { generation, epoch: self.epoch };
        if is_later && head.protected_until != TimestampMs::NONE {
            let later_epoch = head.epochs.entries().iter().find(|(epoch, _)| *epoch > self.epoch);
            let end = self.end.min(later_epoch.map_or(head.end(), |(_, start)| *start));
            require(
                end == self.end || head.writer.generation == generation,
                "it lacks records of this point, and there has been a takeover; use the new owner's points",
            )?;
            return Ok(end);
        }

        if head.end() < self.end {
            let reason = format!("it ends at offset {}, and the recovery point at {}", head.end(), self.end);
            return Err(FormatError(reason));
        }
        Ok(self.end)
    }

    fn put(&self, version: Version, out: &mut Vec<u8>) {
        out.put_i64(self.end.0);
        out.put_i32(self.epoch.0);
        if version == Version::V1 {
            return;
        }

        match &self.content {
            PointContent::LowerBound => out.put_u8(0),
            PointContent::Saved(log) => {
                out.put_u8(1);
                log.put(out);
            }
            PointContent::Stale(log, time) => {
                out.put_u8(2);
                log.put(out);
                out.put_i64(time.0);
            }
            PointContent::Absent => out.put_u8(3),
        }
    }

    fn get(version: Version, fields: &mut &[u8]) -> Result<Self, FormatError> {
        let end = Offset(fields.try_get_i64()?);
        let epoch = LeaderEpoch(fields.try_get_i32()?);

        let kind = if version == Version::V1 { 0 } else { fields.try_get_u8()? };
        let content = match kind {
            0 => PointContent::LowerBound,
            1 => PointContent::Saved(SavedLog::get(end, fields)?),
            2 => PointContent::Stale(SavedLog::get(end, fields)?, TimestampMs(fields.try_get_i64()?)),
            3 if end.0 == 0 => PointContent::Absent,
            _ => return Err(FormatError("it has an invalid partition".to_owned())),
        };
        Ok(Self { end, epoch, content })
    }
}

impl PointItem for PointTopic {
    const SECTION: Section = Section::Topics;
    const VERSION_MAX: Version = Version::V2;

    fn version(&self) -> Version {
        let has_only_bounds = self.partitions.iter().all(|it| it.content == PointContent::LowerBound);
        if has_only_bounds { Version::V1 } else { Version::V2 }
    }

    fn put(&self, version: Version, out: &mut Vec<u8>) {
        codec::put_text(out, &self.name);
        out.put_slice(&self.id.0);
        out.put_i16(self.replication_factor);
        out.put_u8(self.is_tiered.into());
        codec::put_list(out, &self.partitions, |partition, out| partition.put(version, out));
    }

    fn get(version: Version, fields: &mut &[u8]) -> Result<Self, FormatError> {
        let topic = Self {
            name: codec::get_text(fields)?,
            id: Uuid(fields.try_get_u128()?.to_be_bytes()),
            replication_factor: fields.try_get_i16()?,
            is_tiered: fields.try_get_u8()? != 0,
            partitions: codec::get_list(fields, |fields| PointPartition::get(version, fields))?,
        };

        let is_valid = model::validate_topic_name(&topic.name).is_ok()
            && topic.replication_factor > 0
            && !topic.partitions.is_empty();
        require(is_valid, "it has an invalid topic")?;
        Ok(topic)
    }
}
