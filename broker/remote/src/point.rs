//! The description of a recovery point, which names its parts by their checksums.

use bytes::{Buf, BufMut, Bytes};
use model::TimestampMs;

use crate::codec::{self, FormatError, require};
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
    /// The checksums of the parts, for each [`Section`].
    parts: [Vec<u32>; 3],
}

fn checksum(part: &[u8]) -> u32 {
    part.last_chunk().map_or(0, |crc| u32::from_be_bytes(*crc))
}

impl RecoveryPoint {
    /// A point without parts.
    pub fn new(name: String, time: TimestampMs, generation: u32, cluster_id: String) -> Self {
        let (topic_count, partition_count, group_count, parts) = Default::default();
        Self { name, time, generation, cluster_id, topic_count, partition_count, group_count, parts }
    }

    /// How many parts a section has.
    pub fn part_count(&self, section: Section) -> usize {
        self.parts[section as usize].len()
    }

    /// Adds a part, and returns its key and its stored form.
    pub fn add_part<T: PointItem>(&mut self, items: &[T]) -> (String, Bytes) {
        let (key, bytes) = (
            crate::keys::point_part(&self.name, T::SECTION, self.part_count(T::SECTION)),
            encode_items(items),
        );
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
        codec::encode(b"OTPO", |out| {
            codec::put_text(out, &self.name);
            out.put_i64(self.time.0);
            out.put_u32(self.generation);
            codec::put_text(out, &self.cluster_id);
            [self.topic_count, self.partition_count, self.group_count]
                .iter()
                .for_each(|count| out.put_u32(*count));
            self.parts.iter().for_each(|part| codec::put_list(out, part, |crc, out| out.put_u32(*crc)));
        })
    }

    /// Reads the stored form in the folder `name`.
    pub fn decode(name: &str, bytes: &[u8]) -> Result<Self, FormatError> {
        let checksums = |fields: &mut &[u8]| codec::get_list(fields, |it| Ok(it.try_get_u32()?));
        let point = codec::decode(b"OTPO", bytes, |fields| {
            Ok(Self {
                name: codec::get_text(fields)?,
                time: TimestampMs(fields.try_get_i64()?),
                generation: fields.try_get_u32()?,
                cluster_id: codec::get_text(fields)?,
                topic_count: fields.try_get_u32()?,
                partition_count: fields.try_get_u32()?,
                group_count: fields.try_get_u32()?,
                parts: [checksums(fields)?, checksums(fields)?, checksums(fields)?],
            })
        })?;
        require(point.name == name, "it describes another recovery point").map(|()| point)
    }
}
