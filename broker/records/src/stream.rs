//! Visits the records of a batch, with their keys and values, without holding a large batch decompressed.

use std::borrow::Cow;
use std::io::{self, Read};

use crate::{BatchError, BatchHeader, Compression, DECOMPRESSED_BYTES_MAX, RecordView, RecordViews, varint};

/// A batch that decompresses to at most this is held whole; a larger one is decompressed in steps of this size.
const STEP_BYTES: usize = 1 << 20;

/// The records of one batch, which can be visited repeatedly.
#[derive(Debug)]
pub struct RecordStream<'a> {
    header: BatchHeader,
    codec: Compression,
    body: &'a [u8],
    /// All records, unless they are compressed and large.
    whole: Option<Cow<'a, [u8]>>,
    buffer_bytes_max: usize,
}

impl<'a> RecordStream<'a> {
    /// Opens the stored `body` of the batch with `header`. Of a large compressed batch, one record and the codec's window
    /// or block are held, each of at most `buffer_bytes_max`.
    ///
    /// Errors: `UnknownCodec`, `Decompress` and `TooLarge`.
    pub fn new(header: &BatchHeader, body: &'a [u8], buffer_bytes_max: usize) -> Result<Self, BatchError> {
        let codec = header.attributes.compression()?;
        let mut stream = Self { header: *header, codec, body, whole: None, buffer_bytes_max };
        if codec == Compression::None || body.is_empty() {
            stream.whole = Some(Cow::Borrowed(body));
            return Ok(stream);
        }

        codec.check_block_size(body, buffer_bytes_max)?;
        // One step touches little of a window, however large it is declared.
        let mut reader = codec.reader(body, DECOMPRESSED_BYTES_MAX, DECOMPRESSED_BYTES_MAX)?;
        let mut records = Vec::new();
        if stream.read(&mut reader, &mut records, STEP_BYTES)? < STEP_BYTES {
            stream.whole = Some(Cow::Owned(records));
        }
        Ok(stream)
    }

    /// Passes each record to `visit` until that fails, and returns its outcome.
    ///
    /// Errors: `Decompress`, `TooLarge`, `Count`, and `Record`, also if offsets do not increase within the batch's range.
    pub fn visit<X>(
        &self,
        mut visit: impl FnMut(RecordView<'_>) -> Result<(), X>,
    ) -> Result<Result<(), X>, BatchError> {
        let mut next = self.header.base_offset;
        let last = self.header.last_offset();
        let mut index = 0;
        let mut visit_run = |header: &BatchHeader, run: &[u8]| {
            for record in RecordViews::new(header, run) {
                let record = record.map_err(|error| match error {
                    BatchError::Record { problem, .. } => BatchError::Record { index, problem },
                    error => error,
                })?;
                if !(next..=last).contains(&record.offset) {
                    return Err(BatchError::Record { index, problem: "its offset is out of order" });
                }

                next = record.offset.plus(1);
                index += 1;
                if let Err(stopped) = visit(record) {
                    return Ok(Err(stopped));
                }
            }
            Ok(Ok(()))
        };
        if let Some(records) = &self.whole {
            return visit_run(&self.header, records);
        }

        let mut reader = self.codec.reader(self.body, DECOMPRESSED_BYTES_MAX, self.buffer_bytes_max)?;
        let mut buffer = Vec::new();
        let mut left = self.header.record_count;
        let mut total_bytes = 0;
        loop {
            let read_bytes = self.read(&mut reader, &mut buffer, STEP_BYTES)?;
            total_bytes += read_bytes;
            if total_bytes > DECOMPRESSED_BYTES_MAX {
                return Err(BatchError::TooLarge { codec: self.codec, limit_bytes: DECOMPRESSED_BYTES_MAX });
            }

            if read_bytes == 0 {
                if left <= 0 && (left < 0 || !buffer.is_empty()) {
                    return Err(BatchError::Count { count: self.header.record_count });
                }
                return visit_run(&BatchHeader { record_count: left, ..self.header }, &buffer);
            }

            let (record_count, size_bytes) = whole_records(&buffer, left);
            if let Err(stopped) =
                visit_run(&BatchHeader { record_count, ..self.header }, &buffer[..size_bytes])?
            {
                return Ok(Err(stopped));
            }

            left -= record_count;
            buffer.drain(..size_bytes);
            if buffer.len() > self.buffer_bytes_max {
                return Err(self.too_large());
            }
        }
    }

    /// Appends `size_bytes` to `buffer`, or fewer at the end, and returns their number.
    fn read(
        &self,
        reader: &mut impl Read,
        buffer: &mut Vec<u8>,
        size_bytes: usize,
    ) -> Result<usize, BatchError> {
        reader.take(size_bytes as u64).read_to_end(buffer).map_err(|error| match error.kind() {
            io::ErrorKind::OutOfMemory | io::ErrorKind::FileTooLarge => self.too_large(),
            _ => BatchError::Decompress { codec: self.codec, reason: error.to_string() },
        })
    }

    fn too_large(&self) -> BatchError {
        BatchError::TooLarge { codec: self.codec, limit_bytes: self.buffer_bytes_max }
    }
}

/// The number and size of the complete records, at most `count_max`, that `bytes` starts with.
fn whole_records(bytes: &[u8], count_max: i32) -> (i32, usize) {
    let mut count = 0;
    let mut rest = bytes;
    while count < count_max {
        let mut record = rest;
        let length = varint::take_i32(&mut record).and_then(|length| usize::try_from(length).ok());
        let Some(after) = length.and_then(|length| record.get(length..)) else { break };
        count += 1;
        rest = after;
    }
    (count, bytes.len() - rest.len())
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use model::TimestampMs;

    use super::*;
    use crate::{Batch, BatchBuilder, RecordIter, StreamingBuilder};

    fn batch(codec: Compression, count: u32, value_bytes: usize) -> Bytes {
        let mut builder = BatchBuilder::new().compression(codec, Some(1));
        for index in 0..count {
            let value = vec![index as u8; value_bytes];
            builder.push(TimestampMs(index.into()), Some(&index.to_be_bytes()), Some(&value), &[]);
        }
        builder.build()
    }

    fn count(header: &BatchHeader, body: &[u8], buffer_bytes_max: usize) -> Result<usize, BatchError> {
        let mut count = 0;
        let visited = RecordStream::new(header, body, buffer_bytes_max)?.visit(|_| {
            count += 1;
            Ok::<(), ()>(())
        });
        visited.map(|_| count)
    }

    #[test]
    fn a_batch_larger_than_the_buffer_is_filtered_in_every_codec() {
        for (codec, count) in Compression::ALL.into_iter().flat_map(|codec| [(codec, 5), (codec, 330)]) {
            let bytes = batch(codec, count, 10_001);
            let parsed = Batch::parse(&bytes).unwrap();
            let mut builder =
                StreamingBuilder::new(BatchBuilder::remainder_of(&parsed.header, None).unwrap());
            let stream = RecordStream::new(&parsed.header, parsed.body(), STEP_BYTES).unwrap();
            let visited = stream.visit(|record| {
                if record.offset.0 % 3 > 0 {
                    builder.push_view(&record);
                }
                Ok::<(), ()>(())
            });
            assert_eq!(visited, Ok(Ok(())));
            assert_eq!(stream.visit(|record| Err(record.offset.0)), Ok(Err(0)));

            let built = builder.build();
            Batch::parse(&built).unwrap().verify_crc().unwrap();
            codec.check_framing(Batch::parse(&built).unwrap().body()).unwrap();

            let records = |bytes| RecordIter::new(bytes, 1 << 30).unwrap().map(Result::unwrap);
            assert!(
                records(&built).eq(records(&bytes).filter(|record| record.offset.0 % 3 > 0)),
                "{codec:?}"
            );
        }
    }

    #[test]
    fn what_exceeds_the_buffer_is_too_large_and_not_corrupt() {
        let too_large = |codec, limit_bytes| Err(BatchError::TooLarge { codec, limit_bytes });
        let record = batch(Compression::Lz4, 1, 3 << 20);
        let record = Batch::parse(&record).unwrap();
        assert_eq!(count(&record.header, record.body(), 4 << 20), Ok(1));
        assert_eq!(count(&record.header, record.body(), 1 << 20), too_large(Compression::Lz4, 1 << 20));
        for codec in [Compression::Zstd, Compression::Snappy] {
            let bytes = batch(codec, 2_000, 1_000);
            let parsed = Batch::parse(&bytes).unwrap();
            assert_eq!(count(&parsed.header, parsed.body(), 16 << 10), too_large(codec, 16 << 10));
        }
    }

    #[test]
    fn a_wrong_count_is_found_in_a_large_batch() {
        let bytes = batch(Compression::Lz4, 200, 10_000);
        let parsed = Batch::parse(&bytes).unwrap();
        let with =
            |record_count| count(&BatchHeader { record_count, ..parsed.header }, parsed.body(), 4 << 20);
        assert_eq!(with(199), Err(BatchError::Count { count: 199 }));
        assert_eq!(with(-1), Err(BatchError::Count { count: -1 }));
        assert_eq!(with(201), Err(BatchError::Record { index: 200, problem: "truncated" }));
    }
}
