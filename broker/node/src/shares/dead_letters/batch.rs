//! Builds one batch of dead letters, with the headers that Apache Kafka writes.
//!
//! The letters and the original records both ascend by offset, and are walked side by side. A letter whose original is
//! deleted, corrupt or too large gets only its headers, so that no record can block the queue.

use std::sync::Arc;

use bytes::Bytes;
use model::{Offset, TimestampMs, TopicPartition};
use records::{BATCH_HEADER_SIZE_BYTES, BatchBuilder, Batches, Header, RecordStream, RecordView};
use share::{DeadLetter, DeadLetterCause};

use super::source::Originals;

/// The most bytes that the lengths, deltas and attributes of a dead letter and its six headers take.
const FRAMING_BYTES_MAX: usize = 40;

/// A batch of this size takes no further letter, however much its topic allows.
const FILLED_BYTES: usize = 1 << 20;

const DELETED: &str = "the record is deleted or corrupt";
const UNDECODABLE: &str = "the record's batch is corrupt, or too large to decompress within the memory limit";
const TOO_LARGE: &str = "the record and its headers exceed the queue's max.message.bytes";

/// A batch under construction. It takes the first of some dead letters: as many as fit, and at least one.
pub(super) struct LetterBatch {
    group_id: Arc<str>,
    source: TopicPartition,
    letters: Vec<DeadLetter>,
    now: TimestampMs,
    bytes_max: usize,
    builder: BatchBuilder,
    uncopied: Vec<Uncopied>,
}

/// A finished [`LetterBatch`].
pub(super) struct EncodedLetters {
    pub(super) bytes: Bytes,
    pub(super) count: usize,
    pub(super) uncopied: Vec<Uncopied>,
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
        source: TopicPartition,
        letters: Vec<DeadLetter>,
        now: TimestampMs,
        bytes_max: usize,
    ) -> Self {
        Self { group_id, source, letters, now, bytes_max, builder: BatchBuilder::new(), uncopied: Vec::new() }
    }

    pub(super) fn with_headers_only(mut self) -> EncodedLetters {
        while self.push(None).is_ok() {}
        self.encode()
    }

    /// Builds letters with the keys and values of their originals. Decompression holds at most `buffer_bytes_max`.
    pub(super) fn with_copies(mut self, originals: &Originals, buffer_bytes_max: usize) -> EncodedLetters {
        let (Ok(()) | Err(Complete)) = self.copy(originals, buffer_bytes_max);
        self.encode()
    }

    fn encode(self) -> EncodedLetters {
        let count = self.builder.record_count() as usize;
        EncodedLetters { bytes: self.builder.build(), count, uncopied: self.uncopied }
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

        let bytes_alone = BATCH_HEADER_SIZE_BYTES + size_bytes(Some(record), &self.headers(letter));
        if bytes_alone > self.bytes_max {
            return self.push_uncopied(offset.plus(1), TOO_LARGE);
        }
        self.push(Some(record))
    }

    /// Adds the letters before the offset `end` without their keys and values.
    fn push_uncopied(&mut self, end: Offset, reason: &'static str) -> Result<(), Complete> {
        loop {
            let offset = self.next_letter()?.offset;
            if offset >= end {
                return Ok(());
            }
            self.push(None)?;
            self.uncopied.push(Uncopied { offset, reason });
        }
    }

    /// Adds the next letter, if it fits.
    fn push(&mut self, original: Option<RecordView<'_>>) -> Result<(), Complete> {
        let headers = self.headers(self.next_letter()?);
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
        self.letters.get(self.builder.record_count() as usize).copied().ok_or(Complete)
    }

    fn headers(&self, letter: DeadLetter) -> [Header; 6] {
        let message = match letter.cause {
            DeadLetterCause::Rejected => "Offset rejected by client.",
            DeadLetterCause::Exhausted => "Offset delivery count exceeded the threshold.",
        };
        [
            ("__dlq.errors.topic", self.source.topic.clone()),
            ("__dlq.errors.partition", self.source.partition.0.to_string()),
            ("__dlq.errors.offset", letter.offset.to_string()),
            ("__dlq.errors.group", self.group_id.to_string()),
            ("__dlq.errors.delivery.count", letter.delivery_count.to_string()),
            ("__dlq.errors.message", message.to_owned()),
        ]
        .map(|(key, value)| Header { key: key.into(), value: Some(value.into()) })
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
