//! Iterates over the batches in a buffer, without copying them.

use crate::header::{ATTRIBUTES_POSITION, crc32c};
use crate::{BATCH_HEADER_SIZE_BYTES, BatchError, BatchHeader};

/// One whole batch within a buffer.
#[derive(Clone, Copy, Debug)]
pub struct Batch<'a> {
    /// Its header, parsed.
    pub header: BatchHeader,
    /// All its bytes, header included.
    pub bytes: &'a [u8],
    /// Its position in the buffer.
    pub position: usize,
}

impl<'a> Batch<'a> {
    /// Parses the batch at the start of `bytes`, which may continue after it.
    ///
    /// Errors: those of [`BatchHeader::parse`], and `Truncated` when the batch is longer than `bytes`.
    pub fn parse(bytes: &'a [u8]) -> Result<Batch<'a>, BatchError> {
        let header = BatchHeader::parse(bytes)?;
        let bytes = bytes.get(..header.size_bytes()).ok_or(BatchError::Truncated {
            needed_bytes: header.size_bytes(),
            available_bytes: bytes.len(),
        })?;
        Ok(Batch { header, bytes, position: 0 })
    }

    /// What follows the header: the records, compressed or not.
    pub fn body(&self) -> &'a [u8] {
        &self.bytes[BATCH_HEADER_SIZE_BYTES..]
    }

    /// Checks the CRC; the only error is `Crc`.
    pub fn verify_crc(&self) -> Result<(), BatchError> {
        let computed = crc32c(&self.bytes[ATTRIBUTES_POSITION..]);
        let stored = self.header.crc;
        if computed == stored { Ok(()) } else { Err(BatchError::Crc { stored, computed }) }
    }
}

/// Iterates over the batches in a buffer. An incomplete last batch, as in a fetch response, ends the iteration without an
/// error. Any other invalid batch yields an error and ends it. [`Batches::position`] then gives the end of the valid
/// batches.
#[derive(Clone, Debug)]
pub struct Batches<'a> {
    buffer: &'a [u8],
    position: usize,
    has_failed: bool,
}

impl<'a> Batches<'a> {
    /// Starts at the first batch of `buffer`.
    pub fn new(buffer: &'a [u8]) -> Self {
        Self { buffer, position: 0, has_failed: false }
    }

    /// The end of the last whole batch returned so far.
    pub fn position(&self) -> usize {
        self.position
    }
}

impl<'a> Iterator for Batches<'a> {
    type Item = Result<Batch<'a>, BatchError>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.has_failed {
            return None;
        }
        match Batch::parse(&self.buffer[self.position..]) {
            Ok(mut batch) => {
                batch.position = self.position;
                self.position += batch.bytes.len();
                Some(Ok(batch))
            }
            Err(BatchError::Truncated { .. }) => None,
            Err(error) => {
                self.has_failed = true;
                Some(Err(error))
            }
        }
    }
}
