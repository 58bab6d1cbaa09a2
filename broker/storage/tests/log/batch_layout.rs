//! The positions of bytes in a batch, for tests that corrupt them. Fields are big-endian, so a change of the last byte is a
//! small one.

pub const OFFSET_HIGH_BYTE: u64 = 0;
pub const OFFSET_LOW_BYTE: u64 = 7;
pub const LENGTH_HIGH_BYTE: u64 = 8;
pub const LENGTH_LOW_BYTE: u64 = 11;
pub const LEADER_EPOCH_HIGH_BYTE: u64 = 12;
pub const LEADER_EPOCH_LOW_BYTE: u64 = 15;
pub const MAGIC_BYTE: u64 = 16;
/// The size of the fields above, which the CRC does not cover.
pub const UNPROTECTED_BYTES: u64 = 17;

pub const CRC_BYTE: u64 = 18;
pub const ATTRIBUTES_LOW_BYTE: u64 = 22;
pub const LAST_OFFSET_DELTA_HIGH_BYTE: u64 = 23;
pub const LAST_OFFSET_DELTA_LOW_BYTE: u64 = 26;
pub const MAX_TIMESTAMP_LOW_BYTE: u64 = 42;
pub const PRODUCER_ID_LOW_BYTE: u64 = 50;
pub const RECORD_COUNT_LOW_BYTE: u64 = 60;

pub const FIRST_RECORD_BYTE: u64 = 61;
/// The start of the key in a small first record.
pub const RECORD_KEY_BYTE: u64 = 66;
/// The start of the first value in a batch of `TestLog::append`.
pub const RECORD_VALUE_BYTE: u64 = 70;
/// The byte of a transaction marker that says commit or abort.
pub const MARKER_TYPE_BYTE: u64 = 69;
pub const MARKER_VALUE_BYTE: u64 = 72;
