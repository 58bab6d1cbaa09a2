//! What the parts of a recovery point list.

use bytes::{Buf, BufMut, Bytes};
use model::{LeaderEpoch, Offset, TimestampMs, Uuid};

use crate::codec::{self, FormatError, require};
use crate::{Head, Section, Writer};

/// An element of a part.
pub trait PointItem: Sized {
    /// Where it is listed.
    const SECTION: Section;

    /// Appends its fields.
    fn put(&self, out: &mut Vec<u8>);

    /// Reads its fields.
    fn get(fields: &mut &[u8]) -> Result<Self, FormatError>;

    /// The size of its fields.
    fn size_bytes(&self) -> usize {
        let mut out = Vec::new();
        self.put(&mut out);
        out.len()
    }
}

fn magic(section: Section) -> &'static [u8; 4] {
    [b"OTPT", b"OTPM", b"OTPG"][section as usize]
}

/// The stored form of a part.
pub fn encode_items<T: PointItem>(items: &[T]) -> Bytes {
    codec::encode(magic(T::SECTION), |out| codec::put_list(out, items, T::put))
}

/// Reads that form.
pub fn decode_items<T: PointItem>(bytes: &[u8]) -> Result<Vec<T>, FormatError> {
    codec::decode(magic(T::SECTION), bytes, |fields| codec::get_list(fields, T::get))
}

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
    /// One for each partition, in order.
    pub ends: Vec<PointEnd>,
}

/// How far a partition was uploaded at a recovery point.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PointEnd {
    /// The head reached at least this offset. At 0 it may not exist.
    pub offset: Offset,
    /// The epoch of the leader that confirmed it.
    pub epoch: LeaderEpoch,
}

impl PointEnd {
    /// Up to where a head has the records of a point of this `generation`. That is less than [`PointEnd::offset`] if a later
    /// leader of that generation has truncated the log. The error says what is wrong with the head.
    pub fn within(&self, generation: u32, head: Option<&Head>) -> Result<Offset, FormatError> {
        let Some(head) = head else {
            return require(self.offset.0 == 0, "it does not exist").map(|()| self.offset);
        };
        if head.writer > (Writer { generation, epoch: self.epoch })
            && head.protected_until != TimestampMs::NONE
        {
            let later = head.epochs.entries().iter().find(|(epoch, _)| *epoch > self.epoch);
            let end = self.offset.min(later.map_or(head.end(), |(_, start)| *start));
            let is_kept = end == self.offset || head.writer.generation == generation;
            return require(
                is_kept,
                "it lacks records of this point, and there has been a takeover; use the new owner's points",
            )
            .map(|()| end);
        }
        match head.end() >= self.offset {
            true => Ok(self.offset),
            false => Err(FormatError(format!(
                "it ends at offset {}, and the recovery point at {}",
                head.end(),
                self.offset
            ))),
        }
    }
}

impl PointItem for PointTopic {
    const SECTION: Section = Section::Topics;

    fn put(&self, out: &mut Vec<u8>) {
        codec::put_text(out, &self.name);
        out.put_slice(&self.id.0);
        out.put_i16(self.replication_factor);
        out.put_u8(self.is_tiered.into());
        codec::put_list(out, &self.ends, |end, out| {
            out.put_i64(end.offset.0);
            out.put_i32(end.epoch.0);
        });
    }

    fn get(fields: &mut &[u8]) -> Result<Self, FormatError> {
        let topic = Self {
            name: codec::get_text(fields)?,
            id: Uuid(fields.try_get_u128()?.to_be_bytes()),
            replication_factor: fields.try_get_i16()?,
            is_tiered: fields.try_get_u8()? != 0,
            ends: codec::get_list(fields, |it| {
                Ok(PointEnd { offset: Offset(it.try_get_i64()?), epoch: LeaderEpoch(it.try_get_i32()?) })
            })?,
        };
        let is_valid = model::validate_topic_name(&topic.name).is_ok()
            && topic.replication_factor > 0
            && !topic.ends.is_empty();
        require(is_valid, "it has an invalid topic").map(|()| topic)
    }
}

/// A record of the metadata log: a config, an ACL, a credential, a token, a quota or the next producer id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SavedRecord(pub Bytes);

impl PointItem for SavedRecord {
    const SECTION: Section = Section::Metadata;

    fn put(&self, out: &mut Vec<u8>) {
        codec::put_list(out, &self.0, |byte, out| out.push(*byte));
    }

    fn get(fields: &mut &[u8]) -> Result<Self, FormatError> {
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

    fn put(&self, out: &mut Vec<u8>) {
        codec::put_text(out, &self.group);
        codec::put_text(out, &self.topic);
        out.put_i32(self.partition);
        out.put_i64(self.offset.0);
        out.put_i32(self.epoch.0);
        codec::put_text(out, &self.metadata);
        out.put_u8(self.is_share.into());
    }

    fn get(fields: &mut &[u8]) -> Result<Self, FormatError> {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_owner_of_a_point_may_have_truncated_it() {
        let writer = Writer { generation: 2, epoch: LeaderEpoch(1) };
        let head = Head { protected_until: TimestampMs(1), ..Head::empty("t", writer, Offset(1)) };
        let end = |offset| PointEnd { offset: Offset(offset), epoch: LeaderEpoch(0) };
        assert_eq!(end(4).within(2, Some(&head)).ok(), Some(Offset(1)));
        assert_eq!(end(1).within(1, Some(&head)).ok(), Some(Offset(1)));
        assert!(end(4).within(1, Some(&head)).unwrap_err().0.contains("takeover"));
    }
}
