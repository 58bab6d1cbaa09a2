//! Builds one batch of dead letters, with the headers that Apache Kafka writes.
//!
//! The letters and the original records both ascend by offset, and are walked side by side. A letter whose original is
//! deleted, corrupt or too large gets only its headers, so that no record can block the queue. One whose original has been
//! in the queue before is left out.

use std::sync::Arc;

use bytes::Bytes;
use model::{Offset, TimestampMs, TopicPartition};
use records::{BATCH_HEADER_SIZE_BYTES, BatchBuilder, Batches, Header, RecordStream, RecordView};
use share::{DeadLetter, DeadLetterCause};

use super::QueueConfig;
use super::source::Originals;
use super::trail::{TOPIC_HEADER, Trail};

/// The most bytes that the lengths, deltas and attributes of a dead letter and its seven headers take.
const FRAMING_BYTES_MAX: usize = 44;

/// A batch of this size takes no further letter, however much its topic allows.
const FILLED_BYTES: usize = 1 << 20;

const DELETED: &str = "the record is deleted or corrupt";
const UNDECODABLE: &str = "the record's batch is corrupt, or too large to decompress within the memory limit";
const TOO_LARGE: &str = "the record and its headers exceed the queue's max.message.bytes";

/// A batch under construction. It takes the first of some dead letters: as many as fit, and at least one.
pub(super) struct LetterBatch {
    group_id: Arc<str>,
    source: Source,
    queue: QueueConfig,
    letters: Vec<DeadLetter>,
    now: TimestampMs,
    bytes_max: usize,
    builder: BatchBuilder,
    uncopied: Vec<Uncopied>,
    looped: Vec<Offset>,
}

/// The partition that has the originals.
pub(super) struct Source {
    pub(super) partition: TopicPartition,
    /// Whether its topic accepts dead letters. Elsewhere, their headers are copies that a client has made.
    pub(super) is_queue: bool,
}

/// A finished [`LetterBatch`].
pub(super) struct EncodedLetters {
    /// `None` if every letter is left out.
    pub(super) bytes: Option<Bytes>,
    /// The number of letters in `bytes`.
    pub(super) count: usize,
    pub(super) uncopied: Vec<Uncopied>,
    /// The letters that are left out, because their records would loop.
    pub(super) looped: Vec<Offset>,
}

/// A dead letter that lacks the key and value of its original.
pub(super) struct Uncopied {
    pub(super) offset: Offset,
    pub(super) reason: &'static str,
}

/// The signal that ends building early: the batch is full, or has all letters.
struct Complete;

impl LetterBatch {
    pub(super) fn new(
        group_id: Arc<str>,
        source: Source,
        queue: QueueConfig,
        letters: Vec<DeadLetter>,
        now: TimestampMs,
        bytes_max: usize,
    ) -> Self {
        let builder = BatchBuilder::new();
        Self {
            group_id,
            source,
            queue,
            letters,
            now,
            bytes_max,
            builder,
            uncopied: Vec::new(),
            looped: Vec::new(),
        }
    }

    /// Whether the letters depend on their originals: on the keys and values, or on the trails.
    pub(super) fn needs_originals(&self) -> bool {
        self.queue.copies_records || self.source.is_queue
    }

    pub(super) fn with_headers_only(mut self) -> EncodedLetters {
        while self.push(None, &Trail::default()).is_ok() {}
        self.encode()
    }

    /// Builds letters from their originals. Decompression holds at most `buffer_bytes_max`.
    pub(super) fn with_originals(mut self, originals: &Originals, buffer_bytes_max: usize) -> EncodedLetters {
        let (Ok(()) | Err(Complete)) = self.copy(originals, buffer_bytes_max);
        self.encode()
    }

    fn encode(self) -> EncodedLetters {
        let count = self.builder.record_count() as usize;
        let bytes = (count > 0).then(|| self.builder.build());
        EncodedLetters { bytes, count, uncopied: self.uncopied, looped: self.looped }
    }

    fn copy(&mut self, originals: &Originals, buffer_bytes_max: usize) -> Result<(), Complete> {
        for batch in originals.batches.iter().flat_map(|run| Batches::new(run).flatten()) {
            let visited = batch
                .verify_crc()
                .and_then(|()| RecordStream::new(&batch.header, batch.body(), buffer_bytes_max))
                .and_then(|records| records.visit(|record| self.copy_record(record)));
            match visited {
                Ok(progress) => progress?,
                Err(_) => self.push_uncopied(batch.header.next_offset(), UNDECODABLE)?,
            }
        }
        self.push_uncopied(originals.end, DELETED)
    }

    /// Adds the letters up to the offset of `record`.
    fn copy_record(&mut self, record: RecordView<'_>) -> Result<(), Complete> {
        let offset = record.offset;
        self.push_uncopied(offset, DELETED)?;

        let letter = self.next_letter()?;
        if letter.offset != offset {
            return Ok(());
        }

        let trail = if self.source.is_queue { Trail::from_record(record) } else { Trail::default() };
        if trail.excludes(&self.queue.topic) {
            self.looped.push(offset);
            return Ok(());
        }
        if !self.queue.copies_records {
            return self.push(None, &trail);
        }

        let bytes_alone = BATCH_HEADER_SIZE_BYTES + size_bytes(Some(record), &self.headers(letter, &trail));
        if bytes_alone > self.bytes_max {
            self.push(None, &trail)?;
            self.uncopied.push(Uncopied { offset, reason: TOO_LARGE });
            return Ok(());
        }
        self.push(Some(record), &trail)
    }

    /// Adds the letters before the offset `end`, whose originals cannot be read.
    fn push_uncopied(&mut self, end: Offset, reason: &'static str) -> Result<(), Complete> {
        loop {
            let offset = self.next_letter()?.offset;
            if offset >= end {
                return Ok(());
            }
            self.push(None, &Trail::default())?;
            if self.queue.copies_records {
                self.uncopied.push(Uncopied { offset, reason });
            }
        }
    }

    /// Adds the next letter, if it fits.
    fn push(&mut self, original: Option<RecordView<'_>>, trail: &Trail<'_>) -> Result<(), Complete> {
        let headers = self.headers(self.next_letter()?, trail);
        let fits =
            self.builder.size_bytes() + size_bytes(original, &headers) <= self.bytes_max.min(FILLED_BYTES);
        if !fits && !self.builder.is_empty() {
            return Err(Complete);
        }

        let key = original.and_then(|record| record.key);
        let value = original.and_then(|record| record.value);
        self.builder.push(self.now, key, value, &headers);
        Ok(())
    }

    fn next_letter(&self) -> Result<DeadLetter, Complete> {
        let handled_count = self.builder.record_count() as usize + self.looped.len();
        self.letters.get(handled_count).copied().ok_or(Complete)
    }

    fn headers(&self, letter: DeadLetter, trail: &Trail<'_>) -> Vec<Header> {
        let message = match letter.cause {
            DeadLetterCause::Rejected => "Offset rejected by client.",
            DeadLetterCause::Exhausted => "Offset delivery count exceeded the threshold.",
        };
        let source = &self.source.partition;
        let kafkas = [
            (TOPIC_HEADER, source.topic.clone()),
            ("__dlq.errors.partition", source.partition.0.to_string()),
            ("__dlq.errors.offset", letter.offset.to_string()),
            ("__dlq.errors.group", self.group_id.to_string()),
            ("__dlq.errors.delivery.count", letter.delivery_count.to_string()),
            ("__dlq.errors.message", message.to_owned()),
        ]
        .map(|(key, value)| Header { key: key.into(), value: Some(value.into()) });
        kafkas.into_iter().chain(trail.header()).collect()
    }
}

/// An upper bound of a dead letter's encoded size.
fn size_bytes(original: Option<RecordView<'_>>, headers: &[Header]) -> usize {
    let length = |field: Option<&[u8]>| field.map_or(0, <[u8]>::len);
    let copied_bytes = original.map_or(0, |record| length(record.key) + length(record.value));
    let header_bytes: usize =
        headers.iter().map(|header| header.key.len() + length(header.value.as_deref())).sum();
    FRAMING_BYTES_MAX + copied_bytes + header_bytes
}
