//! What the parts of a recovery point list.

use bytes::{Buf, BufMut, Bytes};
use model::{LeaderEpoch, Offset};

use crate::Section;
use crate::codec::{self, FormatError, Version};

/// An element of a part.
pub trait PointItem: Sized {
    /// Where it is listed.
    const SECTION: Section;
    /// The newest version of its format.
    const VERSION_MAX: Version = Version::V1;

    /// The lowest version that can express it.
    fn version(&self) -> Version {
        Version::V1
    }

    /// Appends its fields.
    fn put(&self, version: Version, out: &mut Vec<u8>);

    /// Reads its fields.
    fn get(version: Version, fields: &mut &[u8]) -> Result<Self, FormatError>;

    /// The size of its fields.
    fn size_bytes(&self) -> usize {
        let mut out = Vec::new();
        self.put(self.version(), &mut out);
        out.len()
    }
}

fn magic(section: Section) -> &'static [u8; 4] {
    [b"OTPT", b"OTPM", b"OTPG"][section as usize]
}

/// The stored form of a part.
pub fn encode_items<T: PointItem>(items: &[T]) -> Bytes {
    let version = items.iter().map(T::version).max().unwrap_or(Version::V1);
    codec::encode_version(magic(T::SECTION), version, |out| {
        codec::put_list(out, items, |item, out| item.put(version, out));
    })
}

/// Reads that form.
pub fn decode_items<T: PointItem>(bytes: &[u8]) -> Result<Vec<T>, FormatError> {
    codec::decode_up_to(magic(T::SECTION), T::VERSION_MAX, bytes, |version, fields| {
        codec::get_list(fields, |fields| T::get(version, fields))
    })
}

/// A record of the metadata log: a config, an ACL, a credential, a token, a quota or the next producer id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SavedRecord(pub Bytes);

impl PointItem for SavedRecord {
    const SECTION: Section = Section::Metadata;

    fn put(&self, _: Version, out: &mut Vec<u8>) {
        codec::put_list(out, &self.0, |byte, out| out.push(*byte));
    }

    fn get(_: Version, fields: &mut &[u8]) -> Result<Self, FormatError> {
        codec::get_list(fields, |it| Ok(it.try_get_u8()?)).map(|bytes| Self(bytes.into()))
    }
}

/// What a group has committed for a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupOffset {
    /// The group's id.
    pub group: String,
    /// The topic's name.
    pub topic: String,
    /// The partition.
    pub partition: i32,
    /// The position.
    pub offset: Offset,
    /// The leader epoch that the client committed with it.
    pub epoch: LeaderEpoch,
    /// The client's metadata string.
    pub metadata: String,
    /// Whether it is the start offset of a share group.
    pub is_share: bool,
}

impl PointItem for GroupOffset {
    const SECTION: Section = Section::Offsets;

    fn put(&self, _: Version, out: &mut Vec<u8>) {
        codec::put_text(out, &self.group);
        codec::put_text(out, &self.topic);
        out.put_i32(self.partition);
        out.put_i64(self.offset.0);
        out.put_i32(self.epoch.0);
        codec::put_text(out, &self.metadata);
        out.put_u8(self.is_share.into());
    }

    fn get(_: Version, fields: &mut &[u8]) -> Result<Self, FormatError> {
        Ok(Self {
            group: codec::get_text(fields)?,
            topic: codec::get_text(fields)?,
            partition: fields.try_get_i32()?,
            offset: Offset(fields.try_get_i64()?),
            epoch: LeaderEpoch(fields.try_get_i32()?),
            metadata: codec::get_text(fields)?,
            is_share: fields.try_get_u8()? != 0,
        })
    }
}
