//! The transaction index (`.txnindex`): the aborted transactions whose abort marker is in a segment.
//!
//! An entry has 34 bytes, big-endian: version int16 = 0, producer id, first offset, last offset and last stable offset,
//! int64 each. Entries ascend by last offset. A segment without aborted transactions has no such file.

use bytes::{Buf, BufMut};
use model::{Offset, ProducerId};

use crate::index_file::Entry;

const VERSION: i16 = 0;

/// An aborted transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AbortedTransaction {
    /// The producer that aborted it.
    pub producer_id: ProducerId,
    /// The offset of its first record.
    pub first_offset: Offset,
    /// The offset of its abort marker.
    pub last_offset: Offset,
    /// The first offset of the oldest transaction that was still open, or else the offset after the marker. Later entries
    /// describe transactions that start at or after it. -1 if the abort is only presumed.
    pub last_stable_offset: Offset,
}

impl AbortedTransaction {
    /// Whether the transaction may have records or its marker among these offsets.
    pub fn overlaps(&self, offsets: &std::ops::Range<Offset>) -> bool {
        self.first_offset < offsets.end && self.last_offset >= offsets.start
    }

    /// The entry of a transaction that may have ended among corrupt batches, until they are repaired or set aside.
    pub(crate) fn presumed(self) -> Self {
        Self { last_stable_offset: Offset::UNKNOWN, ..self }
    }

    pub(crate) fn is_presumed(&self) -> bool {
        self.last_stable_offset == Offset::UNKNOWN
    }
}

impl Entry for AbortedTransaction {
    const SIZE_BYTES: usize = 34;

    fn encode(&self, _base: Offset, out: &mut Vec<u8>) {
        out.put_i16(VERSION);
        out.put_i64(self.producer_id.0);
        for offset in [self.first_offset, self.last_offset, self.last_stable_offset] {
            out.put_i64(offset.0);
        }
    }

    fn decode(_base: Offset, mut bytes: &[u8]) -> Self {
        bytes.advance(size_of_val(&VERSION));
        Self {
            producer_id: ProducerId(bytes.get_i64()),
            first_offset: Offset(bytes.get_i64()),
            last_offset: Offset(bytes.get_i64()),
            last_stable_offset: Offset(bytes.get_i64()),
        }
    }
}
