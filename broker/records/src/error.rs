//! The errors of parsing a batch.

use model::ErrorCode;

use crate::Compression;

/// The bytes are not a valid batch of magic 2.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BatchError {
    /// Fewer bytes than a header, or than its length field requires. In fetched or stored data this may just be an
    /// incomplete last batch.
    #[error("truncated record batch: expected {needed_bytes} bytes, found {available_bytes}")]
    Truncated {
        /// The required size.
        needed_bytes: usize,
        /// The available size.
        available_bytes: usize,
    },
    /// The length field is smaller than a batch header can be.
    #[error("record batch length {0} is smaller than a batch header")]
    Length(i32),
    /// A message set from before Kafka 0.11.
    #[error("message format {0} is older than record batches (magic 2) and is not supported")]
    OldMagic(i8),
    /// Not a Kafka message format.
    #[error("unknown magic {0}")]
    Magic(i8),
    /// The CRC-32C, which covers everything from the attributes on, does not match.
    #[error("record batch is corrupt: stored CRC {stored:08x}, computed CRC {computed:08x}")]
    Crc {
        /// The CRC in the header.
        stored: u32,
        /// The CRC of the bytes.
        computed: u32,
    },
    /// The codec bits hold a number that no codec has.
    #[error("unknown compression codec {0}")]
    UnknownCodec(u8),
    /// The compressed block does not decompress.
    #[error("{} data cannot be decompressed: {reason}", codec.name())]
    Decompress {
        /// The batch's codec.
        codec: Compression,
        /// The error from the decoder.
        reason: String,
    },
    /// The records are larger than the caller allows once decompressed.
    #[error("{} data is larger than {limit_bytes} bytes when decompressed", codec.name())]
    TooLarge {
        /// The batch's codec.
        codec: Compression,
        /// The caller's limit.
        limit_bytes: usize,
    },
    /// A record's bytes break the format; `index` counts from 0 within the batch.
    #[error("record {index} of the batch is malformed: {problem}")]
    Record {
        /// Which record.
        index: u32,
        /// What is wrong with it.
        problem: &'static str,
    },
    /// The header's record count is negative, or bytes remain after the last record.
    #[error("record count {count} does not match the records of the batch")]
    Count {
        /// In the header.
        count: i32,
    },
    /// The key or value of a control record is too short, or has a negative version.
    #[error("malformed control record")]
    ControlRecord,
}

impl BatchError {
    /// The error code that Kafka returns to a producer.
    pub fn error_code(&self) -> ErrorCode {
        match self {
            BatchError::Truncated { .. }
            | BatchError::Length(_)
            | BatchError::Magic(_)
            | BatchError::Crc { .. } => ErrorCode::CorruptMessage,
            BatchError::UnknownCodec(_) => ErrorCode::UnsupportedCompressionType,
            BatchError::TooLarge { .. } => ErrorCode::MessageTooLarge,
            BatchError::OldMagic(_)
            | BatchError::Decompress { .. }
            | BatchError::Record { .. }
            | BatchError::Count { .. }
            | BatchError::ControlRecord => ErrorCode::InvalidRecord,
        }
    }
}
