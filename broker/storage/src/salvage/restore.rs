//! Restores a corrupt batch from its own bytes.
//!
//! That is possible if only header fields outside the CRC changed, or one byte of a transaction marker. A batch is returned
//! only if it then matches its CRC.

use std::ops::Range;

use bytes::Bytes;
use env::File;
use model::LeaderEpoch;
use records::{BATCH_HEADER_SIZE_BYTES, BatchHeader, verify_crc};

use super::{CorruptRange, MARKER_BYTES};
use crate::leader_epochs::LeaderEpochs;

/// The largest batch whose header is restored; it is held in memory.
const RESTORED_BYTES_MAX: u64 = 128 << 20;
/// Where the fields that the CRC does not cover are in a batch header.
const LENGTH_FIELD: Range<usize> = 8..12;
const MAGIC_POSITION: usize = 16;
const MAGIC: u8 = 2;

/// The batch that a corrupt range was, if its CRC proves it.
pub(crate) async fn restore_batch(
    file: &impl File,
    corrupt: &CorruptRange,
    epochs: &LeaderEpochs,
) -> Option<(BatchHeader, Bytes)> {
    match restore_header(file, corrupt, epochs).await {
        None => restore_marker(file, corrupt, epochs).await,
        restored => restored,
    }
}

/// The transaction marker that a corrupt range was, if one byte of it changed. The CRC of so few bytes identifies it.
async fn restore_marker(
    file: &impl File,
    corrupt: &CorruptRange,
    epochs: &LeaderEpochs,
) -> Option<(BatchHeader, Bytes)> {
    let size_bytes = corrupt.bytes.end - corrupt.bytes.start;
    if corrupt.is_unreadable || !MARKER_BYTES.contains(&size_bytes) {
        return None;
    }
    let mut bytes = file.read_at(corrupt.bytes.start, size_bytes as usize).await.ok()?.to_vec();
    let header = correct_one_byte(&mut bytes)?;

    let fits = corrupt.offsets.contains(&header.base_offset) && header.last_offset_delta == 0;
    let is_marker = fits && header.attributes.is_transactional() && epochs.verify(&header).is_ok();
    if !is_marker {
        return None;
    }
    Some((header, Bytes::from(bytes).slice(BATCH_HEADER_SIZE_BYTES..)))
}

/// Tries every change of one byte, and keeps the first that makes `bytes` a control batch with a valid CRC.
fn correct_one_byte(bytes: &mut [u8]) -> Option<BatchHeader> {
    for position in MAGIC_POSITION + 1..bytes.len() {
        for mask in 1..=u8::MAX {
            bytes[position] ^= mask;
            if let Ok(header) = BatchHeader::parse(bytes)
                && header.attributes.is_control()
                && header.size_bytes() == bytes.len()
                && verify_crc(bytes).is_ok()
            {
                return Some(header);
            }
            bytes[position] ^= mask;
        }
    }
    None
}

/// The batch that a corrupt range was, if only header fields outside the CRC changed: base offset, length, leader epoch or
/// magic byte. Its neighbours and the leader epochs give these fields, and the CRC proves the rest.
async fn restore_header(
    file: &impl File,
    corrupt: &CorruptRange,
    epochs: &LeaderEpochs,
) -> Option<(BatchHeader, Bytes)> {
    let size_bytes = corrupt.bytes.end - corrupt.bytes.start;
    if corrupt.is_unreadable || size_bytes > RESTORED_BYTES_MAX {
        return None;
    }

    let mut bytes = file.read_at(corrupt.bytes.start, size_bytes as usize).await.ok()?.to_vec();
    *bytes.get_mut(MAGIC_POSITION)? = MAGIC;
    correct_length(&mut bytes);
    let mut header = BatchHeader::parse(&bytes).ok()?;
    verify_crc(&bytes).ok()?;

    // With a compaction hole beside the batch, its base offset is ambiguous.
    if corrupt.offsets.start.plus(i64::from(header.last_offset_delta) + 1) != corrupt.offsets.end {
        return None;
    }
    header.base_offset = corrupt.offsets.start;
    if header.leader_epoch != LeaderEpoch::NONE {
        header.leader_epoch = epochs.epoch_at(header.base_offset).unwrap_or(header.leader_epoch);
    }
    Some((header, Bytes::from(bytes).slice(BATCH_HEADER_SIZE_BYTES..)))
}

/// Makes the length field of a batch agree with its bytes.
fn correct_length(bytes: &mut Vec<u8>) {
    // A torn write may follow a batch whose length is right.
    if let Ok(header) = BatchHeader::parse(bytes)
        && let Some(batch) = bytes.get(..header.size_bytes())
        && verify_crc(batch).is_ok()
    {
        bytes.truncate(header.size_bytes());
        return;
    }

    let length = (bytes.len() - LENGTH_FIELD.end) as i32;
    bytes[LENGTH_FIELD].copy_from_slice(&length.to_be_bytes());
}
