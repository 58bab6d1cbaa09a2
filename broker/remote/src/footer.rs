//! The index of a data object. With it, a read needs no other object.

use std::ops::Range;

use bytes::{Buf, BufMut, Bytes};
use model::{Offset, ProducerId, TimestampMs};
use records::{BATCH_HEADER_SIZE_BYTES, BatchHeader, Batches};
use storage::AbortedTransaction;

use crate::Entry;
use crate::codec::{self, FormatError, require};

/// What follows the batches of a data object.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Footer {
    /// All of them, in order.
    pub blocks: Vec<Block>,
    /// The aborted transactions that overlap the object, even if their marker comes later; by the marker's offset.
    pub aborted: Vec<AbortedTransaction>,
}

/// Whole batches that are downloaded together.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Block {
    /// From the end of the previous block to the end of the last batch.
    pub offsets: Range<Offset>,
    /// Where it is in the object.
    pub bytes: Range<u64>,
    /// The largest timestamp.
    pub max_timestamp: TimestampMs,
    /// The CRC-32C of the batches' headers, which have the CRCs of the rest.
    pub crc: u32,
}

/// Verifies the CRC of each batch, calls `visit` with it, and returns the block's CRC.
pub(crate) fn scan(
    bytes: &[u8],
    mut visit: impl FnMut(&BatchHeader, &[u8]) -> Result<(), FormatError>,
) -> Result<u32, FormatError> {
    let mut crc = 0;
    let mut size_bytes = 0;
    for batch in Batches::new(bytes) {
        let batch = batch.and_then(|batch| batch.verify_crc().map(|()| batch));
        let batch = batch.map_err(|error| FormatError(error.to_string()))?;
        visit(&batch.header, batch.body())?;
        crc = crc32c::crc32c_append(crc, &batch.bytes[..BATCH_HEADER_SIZE_BYTES]);
        size_bytes += batch.bytes.len();
    }
    require(size_bytes == bytes.len() && size_bytes > 0, "a block ends within a batch").map(|()| crc)
}

impl Block {
    /// Its size.
    pub fn size_bytes(&self) -> u64 {
        self.bytes.end - self.bytes.start
    }

    /// Checks every byte of the downloaded block.
    pub fn verify(&self, bytes: &[u8]) -> Result<(), FormatError> {
        require(bytes.len() as u64 == self.size_bytes(), "it is truncated")?;
        require(scan(bytes, |_, _| Ok(()))? == self.crc, "the checksum of a block is wrong")
    }
}

impl Footer {
    /// The block that has `offset`, and those after it.
    pub fn blocks_from(&self, offset: Offset) -> &[Block] {
        &self.blocks[self.blocks.partition_point(|block| block.offsets.end <= offset)..]
    }

    /// The aborted transactions that may have records among these offsets.
    pub fn aborted_in(&self, offsets: Range<Offset>) -> Vec<AbortedTransaction> {
        self.aborted.iter().filter(|it| it.overlaps(&offsets)).copied().collect()
    }

    pub(crate) fn encode(&self, random: u64) -> Bytes {
        codec::encode(b"OTFO", |out| {
            out.put_u64(random);
            codec::put_list(out, &self.blocks, |block, out| {
                out.put_i64(block.offsets.end.0);
                out.put_u64(block.bytes.end);
                out.put_i64(block.max_timestamp.0);
                out.put_u32(block.crc);
            });
            codec::put_list(out, &self.aborted, |it, out| {
                out.put_i64(it.producer_id.0);
                [it.first_offset, it.last_offset, it.last_stable_offset]
                    .iter()
                    .for_each(|offset| out.put_i64(offset.0));
            });
        })
    }

    /// Reads the footer of the object that `entry` names.
    pub fn decode(bytes: &[u8], entry: &Entry) -> Result<Self, FormatError> {
        const OTHER: &str = "it is not the object that the head describes";
        let mut footer = codec::decode(b"OTFO", bytes, |fields| {
            require(fields.try_get_u64()? == entry.random, OTHER)?;
            let blocks = codec::get_list(fields, |fields| {
                Ok(Block {
                    offsets: entry.start..Offset(fields.try_get_i64()?),
                    bytes: 0..fields.try_get_u64()?,
                    max_timestamp: TimestampMs(fields.try_get_i64()?),
                    crc: fields.try_get_u32()?,
                })
            })?;

            let aborted = codec::get_list(fields, |fields| {
                Ok(AbortedTransaction {
                    producer_id: ProducerId(fields.try_get_i64()?),
                    first_offset: Offset(fields.try_get_i64()?),
                    last_offset: Offset(fields.try_get_i64()?),
                    last_stable_offset: Offset(fields.try_get_i64()?),
                })
            })?;
            Ok(Self { blocks, aborted })
        })?;

        let mut next = (entry.start, 0);
        for Block { offsets, bytes, .. } in &mut footer.blocks {
            (offsets.start, bytes.start) = std::mem::replace(&mut next, (offsets.end, bytes.end));
            require(offsets.start < offsets.end && bytes.start < bytes.end, "its blocks are out of order")?;
        }

        require(next == (entry.end, entry.data_bytes), OTHER).map(|()| footer)
    }
}
