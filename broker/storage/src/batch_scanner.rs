//! Sequential, asynchronous reading of a segment file, for recovery and to rebuild derived state.
//!
//! Batches whose CRC is verified are read in full. Of the others, only headers and the bodies of control batches are
//! read.

use bytes::Bytes;
use env::File;
use model::Offset;
use records::{BATCH_HEADER_SIZE_BYTES, BatchHeader, verify_crc};

use crate::error::is_media_error;

/// How much is read at once when every byte is needed.
const CHUNK_BYTES: usize = 1024 * 1024;
/// How much is read at once when only headers are needed.
const HEADER_CHUNK_BYTES: usize = 64 * 1024;

/// Yields the batches in a byte range of a segment file.
pub(crate) struct BatchScanner<'a, F> {
    file: &'a F,
    position: u64,
    end: u64,
    verify_from: Option<Offset>,
    verifies_transactions: bool,
    /// Whether the last batch was verified.
    verifies: bool,
    /// The bytes that were read last, from the position `chunk_start` on.
    chunk: Bytes,
    chunk_start: u64,
    /// A read before this position has failed, so nothing is read ahead until there.
    exact_until: u64,
}

/// What a scan found next.
pub(crate) enum Scanned {
    /// A whole batch. The body is empty when it was not read.
    Batch { header: BatchHeader, body: Bytes },
    /// No intact batch starts here.
    Torn { reason: String },
    /// The end of the range.
    End,
}

impl<'a, F: File> BatchScanner<'a, F> {
    /// Scans `position..end`. Verifies the CRC of batches that have a record at or after `verify_from`.
    pub fn new(file: &'a F, position: u64, end: u64, verify_from: Option<Offset>) -> Self {
        Self {
            file,
            position,
            end,
            verify_from,
            verifies_transactions: false,
            verifies: false,
            chunk: Bytes::new(),
            chunk_start: position,
            exact_until: 0,
        }
    }

    /// Also verifies the CRC of all transactional batches and markers, from which transaction state is derived.
    pub fn verifying_transactions(self) -> Self {
        Self { verifies_transactions: true, ..self }
    }

    /// Continues the scan at `position`.
    pub fn seek(&mut self, position: u64) {
        self.position = position;
    }

    /// Moves to `position`, and returns the header there if the bytes can be one.
    pub async fn header_at(&mut self, position: u64) -> std::io::Result<Option<BatchHeader>> {
        if position >= self.end {
            return Ok(None);
        }
        self.position = position;
        Ok(self.bytes(BATCH_HEADER_SIZE_BYTES).await?.and_then(|bytes| BatchHeader::parse(&bytes).ok()))
    }

    /// The next batch. `Torn` and `End` end the scan.
    pub async fn next(&mut self) -> std::io::Result<Scanned> {
        if self.position >= self.end {
            return Ok(Scanned::End);
        }

        let torn = |reason: String| Ok(Scanned::Torn { reason });
        let Some(header) = self.bytes(BATCH_HEADER_SIZE_BYTES).await? else {
            return torn("the segment ends within a batch header".to_owned());
        };
        let header = match BatchHeader::parse(&header) {
            Ok(header) => header,
            Err(_) if header.iter().all(|byte| *byte == 0) => {
                return torn("a batch header is all zeros".to_owned());
            }
            Err(error) => return torn(error.to_string()),
        };

        let size_bytes = header.size_bytes();
        if self.position + size_bytes as u64 > self.end {
            return torn(format!("the segment ends within a batch of {size_bytes} bytes"));
        }
        if header.last_offset_delta < 0 {
            return torn(format!("the last offset delta is {}", header.last_offset_delta));
        }

        let mut body = Bytes::new();
        let belongs_to_transaction = header.attributes.is_transactional() || header.attributes.is_control();
        self.verifies = self.verify_from.is_some_and(|from| header.last_offset() >= from)
            || (self.verifies_transactions && belongs_to_transaction);
        if self.verifies || header.attributes.is_control() {
            let Some(batch) = self.bytes(size_bytes).await? else {
                return torn("the file is shorter than its segment".to_owned());
            };
            if self.verifies
                && let Err(error) = verify_crc(&batch)
            {
                return torn(error.to_string());
            }
            body = batch.slice(BATCH_HEADER_SIZE_BYTES..);
        }

        self.position += size_bytes as u64;
        Ok(Scanned::Batch { header, body })
    }

    /// The next `size_bytes` bytes, without advancing; `None` if the file is too short.
    async fn bytes(&mut self, size_bytes: usize) -> std::io::Result<Option<Bytes>> {
        let chunk_end = self.chunk_start + self.chunk.len() as u64;
        if self.position < self.chunk_start || self.position + size_bytes as u64 > chunk_end {
            self.read_chunk(size_bytes).await?;
        }

        let from = (self.position - self.chunk_start) as usize;
        if self.chunk.len() < from + size_bytes {
            return Ok(None);
        }
        Ok(Some(self.chunk.slice(from..from + size_bytes)))
    }

    /// Reads the next `size_bytes` bytes, and usually more ahead of them.
    async fn read_chunk(&mut self, size_bytes: usize) -> std::io::Result<()> {
        let chunk_bytes = if self.verifies { CHUNK_BYTES } else { HEADER_CHUNK_BYTES };
        let left = (self.end - self.position).min(usize::MAX as u64) as usize;
        let needed = size_bytes.min(left);
        let ahead = if self.position < self.exact_until { needed } else { needed.max(chunk_bytes.min(left)) };

        self.chunk = match self.file.read_at(self.position, ahead).await {
            // The bad sector may belong to a later batch.
            Err(error) if ahead > needed && is_media_error(&error) => {
                self.exact_until = self.position + ahead as u64;
                self.file.read_at(self.position, needed).await?
            }
            chunk => chunk?,
        };
        self.chunk_start = self.position;
        Ok(())
    }
}
