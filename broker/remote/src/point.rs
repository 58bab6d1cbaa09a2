//! The description of a recovery point, which names its parts by their checksums.

use bytes::{Buf, BufMut, Bytes};
use model::TimestampMs;

use crate::codec::{self, FormatError, Version, require};
use crate::{PointItem, decode_items, encode_items};

/// What a part of a recovery point lists.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Section {
    /// [`PointTopic`](crate::PointTopic)s.
    Topics,
    /// [`SavedRecord`](crate::SavedRecord)s.
    Metadata,
    /// [`GroupOffset`](crate::GroupOffset)s.
    Offsets,
}

impl Section {
    /// How the names of its parts begin.
    pub fn name(self) -> &'static str {
        match self {
            Self::Topics => "topics",
            Self::Metadata => "metadata",
            Self::Offsets => "offsets",
        }
    }
}

/// The content of a point's `complete`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecoveryPoint {
    /// The name of its folder.
    pub name: String,
    /// Everything that was committed before this time is in the bucket.
    pub time: TimestampMs,
    /// The generation of the owner that wrote it.
    pub generation: u32,
    /// That owner's cluster id.
    pub cluster_id: String,
    /// How many topics it has.
    pub topic_count: u32,
    /// How many partitions they have.
    pub partition_count: u32,
    /// How many groups have offsets in it.
    pub group_count: u32,
    /// `None` for a point of level 1, which is [only a lower bound](crate::PointContent::LowerBound).
    pub details: Option<PointDetails>,
    /// The checksums of the parts, for each [`Section`].
    parts: [Vec<u32>; 3],
}

/// What only an immutable point describes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PointDetails {
    /// When the last partition was saved. The point has no record that was committed later.
    pub finished: TimestampMs,
    /// How many partitions of its topics were unavailable.
    pub lacking_partition_count: u32,
    /// The partitions of `__consumer_offsets` that were unavailable. Their groups have the offsets of an earlier point.
    pub lacking_offsets_partitions: Vec<i32>,
    /// The patterns of the topics that were left out.
    pub excluded_topics: Vec<String>,
    /// The cluster's `ottla.remote.delete.delay.ms`.
    pub delete_delay_ms: u64,
}

impl PointDetails {
    /// How many partitions were unavailable, including those of `__consumer_offsets`.
    pub fn lacking_count(&self) -> usize {
        self.lacking_partition_count as usize + self.lacking_offsets_partitions.len()
    }

    fn put(&self, out: &mut Vec<u8>) {
        out.put_i64(self.finished.0);
        out.put_u32(self.lacking_partition_count);
        codec::put_list(out, &self.lacking_offsets_partitions, |index, out| out.put_i32(*index));
        codec::put_list(out, &self.excluded_topics, |pattern, out| codec::put_text(out, pattern));
        out.put_u64(self.delete_delay_ms);
    }

    fn get(fields: &mut &[u8]) -> Result<Self, FormatError> {
        Ok(Self {
            finished: TimestampMs(fields.try_get_i64()?),
            lacking_partition_count: fields.try_get_u32()?,
            lacking_offsets_partitions: codec::get_list(fields, |it| Ok(it.try_get_i32()?))?,
            excluded_topics: codec::get_list(fields, codec::get_text)?,
            delete_delay_ms: fields.try_get_u64()?,
        })
    }
}

fn checksum(part: &[u8]) -> u32 {
    part.last_chunk().map_or(0, |crc| u32::from_be_bytes(*crc))
}

impl RecoveryPoint {
    /// A point without parts.
    pub fn new(name: String, time: TimestampMs, generation: u32, cluster_id: String) -> Self {
        Self {
            name,
            time,
            generation,
            cluster_id,
            topic_count: 0,
            partition_count: 0,
            group_count: 0,
            details: None,
            parts: Default::default(),
        }
    }

    /// Whether it names its own objects, so that nothing that happens later changes it.
    pub fn is_immutable(&self) -> bool {
        self.details.is_some()
    }

    /// When it had ended. A point of level 1 only has the time at which it began.
    pub fn finished(&self) -> TimestampMs {
        self.details.as_ref().map_or(self.time, |details| details.finished)
    }

    /// How many parts a section has.
    pub fn part_count(&self, section: Section) -> usize {
        self.parts[section as usize].len()
    }

    /// Adds a part, and returns its key and its stored form.
    pub fn add_part<T: PointItem>(&mut self, items: &[T]) -> (String, Bytes) {
        let key = crate::keys::point_part(&self.name, T::SECTION, self.part_count(T::SECTION));
        let bytes = encode_items(items);
        self.parts[T::SECTION as usize].push(checksum(&bytes));
        (key, bytes)
    }

    /// Reads the part with this index in the section of `T`.
    pub fn decode_part<T: PointItem>(&self, index: usize, bytes: &[u8]) -> Result<Vec<T>, FormatError> {
        let items = decode_items(bytes)?;
        let is_named = self.parts[T::SECTION as usize].get(index) == Some(&checksum(bytes));
        require(is_named, "it is not the part that the recovery point describes").map(|()| items)
    }

    /// The stored form.
    pub fn encode(&self) -> Bytes {
        let version = if self.is_immutable() { Version::V2 } else { Version::V1 };
        codec::encode_version(b"OTPO", version, |out| {
            codec::put_text(out, &self.name);
            out.put_i64(self.time.0);
            out.put_u32(self.generation);
            codec::put_text(out, &self.cluster_id);
            [self.topic_count, self.partition_count, self.group_count]
                .iter()
                .for_each(|count| out.put_u32(*count));
            self.parts.iter().for_each(|part| codec::put_list(out, part, |crc, out| out.put_u32(*crc)));
            if let Some(details) = &self.details {
                details.put(out);
            }
        })
    }

    /// Reads the stored form in the folder `name`.
    pub fn decode(name: &str, bytes: &[u8]) -> Result<Self, FormatError> {
        let checksums = |fields: &mut &[u8]| codec::get_list(fields, |it| Ok(it.try_get_u32()?));
        let point = codec::decode_up_to(b"OTPO", Version::V2, bytes, |version, fields| {
            Ok(Self {
                name: codec::get_text(fields)?,
                time: TimestampMs(fields.try_get_i64()?),
                generation: fields.try_get_u32()?,
                cluster_id: codec::get_text(fields)?,
                topic_count: fields.try_get_u32()?,
                partition_count: fields.try_get_u32()?,
                group_count: fields.try_get_u32()?,
                parts: [checksums(fields)?, checksums(fields)?, checksums(fields)?],
                details: if version == Version::V2 { Some(PointDetails::get(fields)?) } else { None },
            })
        })?;
        require(point.name == name, "it describes another recovery point").map(|()| point)
    }
}
