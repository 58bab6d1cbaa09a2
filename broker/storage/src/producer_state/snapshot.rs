//! Producer snapshot files, version 1: the state of each producer at the offset in the file name.
//!
//! Layout, big-endian: version int16 = 1, CRC-32C of what follows it, count int32, then 46 bytes a producer: id int64,
//! epoch int16, last sequence int32, last offset int64, offset delta int32, timestamp int64, coordinator epoch int32,
//! first offset of the open transaction int64 (-1 for none).
//!
//! Apache Kafka stores only a producer's last batch, so after a restart it rejects a retry of an earlier one, which its
//! client then writes again. Here the earlier batches have their own entries, oldest first. Apache Kafka can read such a
//! file, because it uses the last entry of each producer.

use std::collections::BTreeMap;

use bytes::{Buf, BufMut, Bytes, BytesMut};
use model::{CoordinatorEpoch, Offset, ProducerEpoch, ProducerId, TimestampMs};

use super::{ProducedRange, ProducerEntry, ProducerState};

const VERSION: i16 = 1;
const HEADER_BYTES: usize = 10;
const CRC_POSITION: usize = 2;
const COUNT_POSITION: usize = 6;
const ENTRY_BYTES: usize = 46;

/// The bytes are not a producer snapshot.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SnapshotError {
    /// Longer or shorter than its count of entries says.
    #[error("producer snapshot has {0} bytes, which does not match its entry count")]
    Size(usize),
    /// Not version 1.
    #[error("producer snapshot has unsupported version {0}")]
    Version(i16),
    /// The checksum does not match.
    #[error("producer snapshot has a wrong checksum")]
    Crc,
}

impl ProducerState {
    /// The contents of a snapshot file.
    pub fn to_snapshot(&self) -> Bytes {
        let count: usize = self.producers.values().map(|entry| entry.batches.len().max(1)).sum();
        let mut bytes = BytesMut::with_capacity(HEADER_BYTES + count * ENTRY_BYTES);
        bytes.put_i16(VERSION);
        bytes.put_u32(0);
        bytes.put_i32(count as i32);
        for (id, entry) in &self.producers {
            let mut put =
                |range: Option<&ProducedRange>, timestamp: TimestampMs, transaction: Option<Offset>| {
                    bytes.put_i64(id.0);
                    bytes.put_i16(entry.epoch.0);
                    bytes.put_i32(range.map_or(-1, |range| range.last_sequence));
                    bytes.put_i64(range.map_or(-1, |range| range.last_offset.0));
                    bytes.put_i32(range.map_or(0, |range| range.offset_delta));
                    bytes.put_i64(timestamp.0);
                    bytes.put_i32(entry.coordinator_epoch.0);
                    bytes.put_i64(transaction.map_or(-1, |offset| offset.0));
                };
            let earlier = entry.batches.iter().take(entry.batches.len().saturating_sub(1));
            earlier.for_each(|range| put(Some(range), range.timestamp, None));
            put(entry.batches.back(), entry.last_timestamp, entry.transaction_first_offset);
        }
        let crc = crc32c::crc32c(&bytes[COUNT_POSITION..]);
        bytes[CRC_POSITION..COUNT_POSITION].copy_from_slice(&crc.to_be_bytes());
        bytes.freeze()
    }

    /// Reads a snapshot file.
    pub fn from_snapshot(bytes: &[u8]) -> Result<ProducerState, SnapshotError> {
        if bytes.len() < HEADER_BYTES || !(bytes.len() - HEADER_BYTES).is_multiple_of(ENTRY_BYTES) {
            return Err(SnapshotError::Size(bytes.len()));
        }
        let mut header = &bytes[..HEADER_BYTES];
        let version = header.get_i16();
        if version != VERSION {
            return Err(SnapshotError::Version(version));
        }
        if header.get_u32() != crc32c::crc32c(&bytes[COUNT_POSITION..]) {
            return Err(SnapshotError::Crc);
        }
        let entries = &bytes[HEADER_BYTES..];
        if i64::from(header.get_i32()) != (entries.len() / ENTRY_BYTES) as i64 {
            return Err(SnapshotError::Size(bytes.len()));
        }
        let mut producers: BTreeMap<ProducerId, ProducerEntry> = BTreeMap::new();
        for mut entry in entries.chunks_exact(ENTRY_BYTES) {
            let id = ProducerId(entry.get_i64());
            let epoch = ProducerEpoch(entry.get_i16());
            let last_sequence = entry.get_i32();
            let last_offset = Offset(entry.get_i64());
            let offset_delta = entry.get_i32();
            let timestamp = TimestampMs(entry.get_i64());
            let coordinator_epoch = CoordinatorEpoch(entry.get_i32());
            let transaction = entry.get_i64();
            let earlier = producers.remove(&id).filter(|earlier| earlier.epoch == epoch);
            let mut entry = ProducerEntry {
                last_timestamp: timestamp,
                coordinator_epoch,
                transaction_first_offset: (transaction >= 0).then_some(Offset(transaction)),
                ..ProducerEntry::new(epoch)
            };
            // A producer that has only written a marker has no batch.
            if last_offset.0 >= 0 {
                entry.batches = earlier.map(|earlier| earlier.batches).unwrap_or_default();
                entry.push(ProducedRange { last_sequence, last_offset, offset_delta, timestamp });
            }
            producers.insert(id, entry);
        }
        let open_transactions = (producers.iter())
            .filter_map(|(id, entry)| Some((entry.transaction_first_offset?, *id)))
            .collect();
        Ok(ProducerState { producers, open_transactions, ended_transactions: BTreeMap::new() })
    }
}
