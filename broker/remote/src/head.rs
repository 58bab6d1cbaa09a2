//! A partition's head, and how it relates to a replica's log.

use std::ops::Range;

use bytes::{Buf, BufMut, Bytes};
use model::{LeaderEpoch, Offset, TimestampMs};
use storage::LeaderEpochs;

use crate::codec::{self, FormatError, Version, require};
use crate::entry::require_consecutive;
use crate::{Entry, Writer};

/// The flags of version 2.
const HAS_MANIFESTS: u8 = 1;
const WAS_COMPACTED: u8 = 2;

/// The records of one partition in the bucket. They have no gap, and the first object has the log start offset.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Head {
    /// The topic's name.
    pub topic: String,
    /// Who wrote it last.
    pub writer: Writer,
    /// New in each write, so that no version recurs.
    pub random: u64,
    /// Records before this offset are deleted.
    pub log_start: Offset,
    /// Until then, objects that it does not name are kept, because it was truncated.
    pub protected_until: TimestampMs,
    /// The leader epochs of its records.
    pub epochs: LeaderEpochs,
    /// The pages of the older objects.
    pub pages: Vec<Entry>,
    /// The objects after those; at least one if there is a page.
    pub objects: Vec<Entry>,
    /// Whether manifests of recovery points may name its objects. Then only a sweep can tell that one is garbage.
    pub has_manifests: bool,
    /// Whether it was written for a compacted log, and so may have records that compaction has erased since.
    pub was_compacted: bool,
}

/// Whether a leader has begun to serve.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Serving {
    /// It has accepted no write in its epoch, so it may still take records from the bucket.
    NotYet,
    /// Clients may have seen its log.
    Begun,
}

/// What a leader does if its log lacks records of the head.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Resolution {
    /// It restarts its log at the head's end, or downloads the records if the topic is not tiered.
    Adopt,
    /// It truncates the head.
    Truncate,
    /// It leaves both as they are, until an administrator decides.
    Conflict,
}

impl Head {
    /// A head without records.
    pub fn empty(topic: &str, writer: Writer, log_start: Offset) -> Self {
        Self {
            topic: topic.to_owned(),
            writer,
            random: 0,
            log_start,
            protected_until: TimestampMs::NONE,
            epochs: LeaderEpochs::default(),
            pages: Vec::new(),
            objects: Vec::new(),
            has_manifests: false,
            was_compacted: false,
        }
    }

    /// Identifies its start offset and objects, whoever wrote it. It is never 0, and is stored in recovery points.
    pub fn fingerprint(&self) -> u64 {
        const ODD_MULTIPLIER: u64 = 0x9e37_79b9_7f4a_7c15;

        let mix =
            |hash: u64, entry: &Entry| (hash ^ entry.random).wrapping_mul(ODD_MULTIPLIER).rotate_left(29);
        self.entries().fold(self.log_start.0 as u64, mix).max(1)
    }

    /// The offset after its records.
    pub fn end(&self) -> Offset {
        self.objects.last().map_or(self.log_start, |last| last.end)
    }

    /// The pages, and then the objects.
    pub fn entries(&self) -> impl Iterator<Item = &Entry> + Clone {
        self.pages.iter().chain(&self.objects)
    }

    /// The size of its batches.
    pub fn size_bytes(&self) -> u64 {
        self.entries().map(|entry| entry.data_bytes).sum()
    }

    /// The first offset at which a log with these epochs and offsets lacks what the head has or has deleted.
    pub fn divergence(&self, epochs: &LeaderEpochs, log: Range<Offset>) -> Option<Offset> {
        let starts =
            self.epochs.entries().iter().chain(epochs.entries()).map(|(_, start)| *start.max(&log.start));
        let differing = starts.filter(|offset| {
            epochs.epoch_at(*offset).is_some_and(|own| {
                own > self.writer.epoch || self.epochs.epoch_at(*offset).is_some_and(|stored| stored != own)
            })
        });
        differing.chain([log.end]).min().filter(|offset| *offset < self.end())
    }

    /// Decides about a divergence. `own` is the epoch of the log there, if it goes on.
    pub fn resolve(&self, leader: Writer, own: Option<LeaderEpoch>, serving: Serving) -> Resolution {
        if own > Some(self.writer.epoch) {
            // A later leader has written other records there, which consumers may have read.
            Resolution::Truncate
        } else if serving == Serving::NotYet && self.epochs.latest() < Some(leader.epoch) {
            Resolution::Adopt
        } else if leader.generation > self.writer.generation {
            Resolution::Truncate
        } else {
            Resolution::Conflict
        }
    }

    /// Adds an object that starts at the end, or replaces the last ones and returns those. `epochs` are those of the log.
    pub fn push(&mut self, entry: Entry, epochs: &LeaderEpochs) -> Vec<Entry> {
        let end = self.end();
        let replaced = self.objects.split_off(self.objects.partition_point(|it| it.start < entry.start));
        let start = replaced.first().map_or(end, |first| first.start);
        assert!(entry.start == start && entry.end > end, "an object does not continue its head");

        let later = epochs.entries().iter().copied().filter(|(_, start)| (end..entry.end).contains(start));
        for (epoch, start) in epochs.epoch_at(end).map(|epoch| (epoch, end)).into_iter().chain(later) {
            self.epochs.assign(epoch, start);
        }

        let created = replaced.first().unwrap_or(&entry).created;
        self.objects.push(Entry { created, ..entry });
        replaced
    }

    /// Raises the log start offset, after the objects before it were removed.
    pub fn start_at(&mut self, log_start: Offset) {
        self.log_start = log_start;
        self.epochs.truncate_from_start(log_start);
        self.epochs.truncate_to(self.end());
    }

    /// Removes the objects that end after `offset`. `page` has the objects of the page in which the remaining ones end.
    pub fn truncate(&mut self, offset: Offset, page: &[Entry]) {
        if let Some(first) = page.first() {
            self.pages.retain(|entry| entry.end <= first.start);
            self.objects = page.to_vec();
        }
        self.pages.retain(|entry| entry.end <= offset);
        self.objects.retain(|entry| entry.end <= offset);
        self.log_start = self.log_start.min(offset);
        self.epochs.truncate_to(self.end());
    }

    fn check(&self) -> Result<(), FormatError> {
        require_consecutive(self.entries())?;
        require(self.pages.is_empty() || !self.objects.is_empty(), "it ends with a page")?;
        let has_start =
            self.entries().next().is_none_or(|first| (first.start..first.end).contains(&self.log_start));
        require(has_start && self.log_start.0 >= 0, "its first object lacks the log start offset")
    }

    /// The stored form.
    ///
    /// # Errors
    /// It could not be read again.
    pub fn encode(&self) -> Result<Bytes, FormatError> {
        self.check()?;

        let flags =
            u8::from(self.has_manifests) * HAS_MANIFESTS + u8::from(self.was_compacted) * WAS_COMPACTED;
        let version = if flags == 0 { Version::V1 } else { Version::V2 };
        Ok(codec::encode_version(b"OTHE", version, |out| {
            if version == Version::V2 {
                out.put_u8(flags);
            }

            codec::put_text(out, &self.topic);
            self.writer.put(out);
            out.put_u64(self.random);
            out.put_i64(self.log_start.0);
            out.put_i64(self.protected_until.0);
            codec::put_list(out, self.epochs.entries(), |(epoch, start), out| {
                out.put_i32(epoch.0);
                out.put_i64(start.0);
            });
            codec::put_list(out, &self.pages, Entry::put);
            codec::put_list(out, &self.objects, Entry::put);
        }))
    }

    /// Reads the stored form.
    pub fn decode(bytes: &[u8]) -> Result<Self, FormatError> {
        let head = codec::decode_up_to(b"OTHE", Version::V2, bytes, |version, fields| {
            let mut flags = 0;
            if version == Version::V2 {
                flags = fields.try_get_u8()?;
                require((1..=HAS_MANIFESTS + WAS_COMPACTED).contains(&flags), "its flags are invalid")?;
            }

            Ok(Self {
                topic: codec::get_text(fields)?,
                writer: Writer::get(fields)?,
                random: fields.try_get_u64()?,
                log_start: Offset(fields.try_get_i64()?),
                protected_until: TimestampMs(fields.try_get_i64()?),
                epochs: get_epochs(fields)?,
                pages: codec::get_list(fields, Entry::get)?,
                objects: codec::get_list(fields, Entry::get)?,
                has_manifests: flags & HAS_MANIFESTS != 0,
                was_compacted: flags & WAS_COMPACTED != 0,
            })
        })?;
        head.check().map(|()| head)
    }
}

fn get_epochs(fields: &mut &[u8]) -> Result<LeaderEpochs, FormatError> {
    let list = codec::get_list(fields, |it| Ok((LeaderEpoch(it.try_get_i32()?), Offset(it.try_get_i64()?))))?;
    let mut epochs = LeaderEpochs::default();
    for (epoch, start) in &list {
        epochs.assign(*epoch, *start);
    }
    require(epochs.entries() == list, "its leader epochs are out of order").map(|()| epochs)
}
