//! How a head names its objects: the newest directly, and older ones through pages.

use std::ops::Range;

use bytes::{Buf, BufMut, Bytes};
use model::retention::Span;
use model::{LeaderEpoch, Offset, TimestampMs};
use storage::AbortedTransaction;

use crate::codec::{self, FormatError, require};
use crate::keys::{ObjectKind, ObjectName};

/// More than any page covers. It keeps sums from overflowing.
const DATA_BYTES_MAX: u64 = 1 << 42;

/// A leadership. A later one compares greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Writer {
    /// The [`Owner`](crate::Owner)'s generation.
    pub generation: u32,
    /// The leader epoch.
    pub epoch: LeaderEpoch,
}

/// A data object, or a page with the totals of its objects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The first offset, which is the end of the previous entry. The log's first batch may begin before it.
    pub start: Offset,
    /// The offset after the last batch.
    pub end: Offset,
    /// Who wrote it.
    pub writer: Writer,
    /// Makes its name unique.
    pub random: u64,
    /// The size of the batches, with which a data object begins.
    pub data_bytes: u64,
    /// The size of the [`Footer`](crate::Footer) after them.
    pub footer_bytes: u32,
    /// The size of the producer snapshot after that.
    pub snapshot_bytes: u32,
    /// The largest timestamp.
    pub max_timestamp: TimestampMs,
    /// From when retention counts: the largest timestamp, or the upload if a batch's is unknown.
    pub retained_from: TimestampMs,
    /// When its first batch was first uploaded.
    pub created: TimestampMs,
    /// The CRC of the last batch; 0 after compaction, which differs between replicas.
    pub last_crc: u32,
}

/// A correction of the aborted transactions that footers list.
#[derive(Clone, Debug)]
pub enum Amendment {
    /// These are aborted. They replace what a footer has said about the same transactions.
    Abort(Vec<AbortedTransaction>),
    /// These are not aborted, although a footer says so.
    Withdraw(Vec<AbortedTransaction>),
}

/// Whether `all` has a transaction, even with another marker. Each history of a log may have ended it at another offset.
pub fn has_transaction(all: &[AbortedTransaction], one: &AbortedTransaction) -> bool {
    all.iter().any(|it| (it.producer_id, it.first_offset) == (one.producer_id, one.first_offset))
}

impl Writer {
    pub(crate) fn put(&self, out: &mut Vec<u8>) {
        out.put_u32(self.generation);
        out.put_i32(self.epoch.0);
    }

    pub(crate) fn get(fields: &mut &[u8]) -> Result<Self, FormatError> {
        Ok(Self { generation: fields.try_get_u32()?, epoch: LeaderEpoch(fields.try_get_i32()?) })
    }
}

impl Entry {
    /// The name of the object that it describes.
    pub fn name(&self, kind: ObjectKind) -> ObjectName {
        ObjectName { start: self.start, writer: self.writer, random: self.random, kind }
    }

    /// The key of a data object in its partition's folder.
    pub fn data_key(&self, folder: &str) -> String {
        format!("{folder}{}", self.name(ObjectKind::Data))
    }

    /// The key of a page in its partition's folder.
    pub fn page_key(&self, folder: &str) -> String {
        format!("{folder}{}", self.name(ObjectKind::Page))
    }

    /// Where a data object has its footer.
    pub fn footer_range(&self) -> Range<u64> {
        self.data_bytes..self.data_bytes + u64::from(self.footer_bytes)
    }

    /// Where a data object has the producer state at its end, in the format of Kafka's snapshot files.
    pub fn snapshot_range(&self) -> Range<u64> {
        let start = self.footer_range().end;
        start..start + u64::from(self.snapshot_bytes)
    }

    /// A copy of the verified data `object` with an amended footer, and its entry.
    pub fn amended(
        &self,
        object: &Bytes,
        amendment: &Amendment,
        (writer, random): (Writer, u64),
    ) -> Result<(Self, Vec<Bytes>), FormatError> {
        let part = |range: Range<u64>| object.slice(range.start as usize..range.end as usize);
        let mut footer = crate::Footer::decode(&part(self.footer_range()), self)?;

        let (Amendment::Abort(transactions) | Amendment::Withdraw(transactions)) = amendment;
        footer.aborted.retain(|listed| !has_transaction(transactions, listed));
        if let Amendment::Abort(aborted) = amendment {
            footer.aborted.extend(aborted.iter().filter(|it| it.overlaps(&(self.start..self.end))));
        }
        footer.aborted.sort_by_key(|it| (it.last_offset, it.first_offset));

        let footer = footer.encode(random);
        let entry = Self { writer, random, footer_bytes: footer.len() as u32, ..*self };
        Ok((entry, vec![part(0..self.data_bytes), footer, part(self.snapshot_range())]))
    }

    /// Checks every byte of the data object that it describes.
    pub fn verify(&self, object: &[u8]) -> Result<(), FormatError> {
        require(object.len() as u64 == self.snapshot_range().end, "it is truncated")?;
        let part = |range: Range<u64>| &object[range.start as usize..range.end as usize];

        let footer = crate::Footer::decode(part(self.footer_range()), self)?;
        footer.blocks.iter().try_for_each(|block| block.verify(part(block.bytes.clone())))?;

        let producers = storage::ProducerState::from_snapshot(part(self.snapshot_range()));
        producers.map(drop).map_err(|error| FormatError(format!("its producer snapshot is invalid: {error}")))
    }

    pub(crate) fn put(&self, out: &mut Vec<u8>) {
        out.put_i64(self.start.0);
        out.put_i64(self.end.0);
        self.writer.put(out);
        out.put_u64(self.random);
        out.put_u64(self.data_bytes);
        out.put_u32(self.footer_bytes);
        out.put_u32(self.snapshot_bytes);
        [self.max_timestamp, self.retained_from, self.created].iter().for_each(|time| out.put_i64(time.0));
        out.put_u32(self.last_crc);
    }

    pub(crate) fn get(fields: &mut &[u8]) -> Result<Self, FormatError> {
        let entry = Self {
            start: Offset(fields.try_get_i64()?),
            end: Offset(fields.try_get_i64()?),
            writer: Writer::get(fields)?,
            random: fields.try_get_u64()?,
            data_bytes: fields.try_get_u64()?,
            footer_bytes: fields.try_get_u32()?,
            snapshot_bytes: fields.try_get_u32()?,
            max_timestamp: TimestampMs(fields.try_get_i64()?),
            retained_from: TimestampMs(fields.try_get_i64()?),
            created: TimestampMs(fields.try_get_i64()?),
            last_crc: fields.try_get_u32()?,
        };
        let is_valid =
            (0..entry.end.0).contains(&entry.start.0) && (1..=DATA_BYTES_MAX).contains(&entry.data_bytes);
        require(is_valid, "an entry has invalid offsets or an invalid size").map(|()| entry)
    }
}

impl From<&Entry> for Span {
    fn from(entry: &Entry) -> Self {
        Self { end: entry.end, size_bytes: entry.data_bytes, retained_from: entry.retained_from }
    }
}

/// The one of consecutive entries that has `offset`.
pub fn containing(entries: &[Entry], offset: Offset) -> Option<&Entry> {
    entries.get(entries.partition_point(|entry| entry.end <= offset)).filter(|entry| entry.start <= offset)
}

pub(crate) fn require_consecutive<'a>(
    entries: impl Iterator<Item = &'a Entry> + Clone,
) -> Result<(), FormatError> {
    let mut pairs = entries.clone().zip(entries.skip(1));
    require(pairs.all(|(one, next)| one.end == next.start), "its entries have a gap or overlap")
}

/// Consecutive data objects; at least one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Page(pub Vec<Entry>);

impl Page {
    /// The entry under which a head names this page.
    pub fn entry(&self, writer: Writer, random: u64) -> Entry {
        let first = Entry { writer, random, footer_bytes: 0, snapshot_bytes: 0, ..self.0[0] };
        self.0[1..].iter().fold(first, |total, next| Entry {
            end: next.end,
            data_bytes: total.data_bytes + next.data_bytes,
            max_timestamp: total.max_timestamp.max(next.max_timestamp),
            retained_from: total.retained_from.max(next.retained_from),
            last_crc: next.last_crc,
            ..total
        })
    }

    /// The stored form.
    pub fn encode(&self) -> Bytes {
        codec::encode(b"OTPA", |out| codec::put_list(out, &self.0, Entry::put))
    }

    /// Reads the page that `entry` names.
    pub fn decode(bytes: &[u8], entry: &Entry) -> Result<Self, FormatError> {
        let page = Self(codec::decode(b"OTPA", bytes, |fields| codec::get_list(fields, Entry::get))?);
        require_consecutive(page.0.iter())?;
        let is_named = !page.0.is_empty() && page.entry(entry.writer, entry.random) == *entry;
        require(is_named, "it is not the page that the head describes").map(|()| page)
    }
}
