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

/// One entry of the file.
struct SnapshotEntry {
    producer_id: ProducerId,
    epoch: ProducerEpoch,
    /// `None` for a producer that has only written a marker.
    batch: Option<ProducedRange>,
    timestamp: TimestampMs,
    coordinator_epoch: CoordinatorEpoch,
    transaction_first_offset: Option<Offset>,
}

impl ProducerState {
    /// The contents of a snapshot file.
    pub fn to_snapshot(&self) -> Bytes {
        let count: usize = self.producers.values().map(|entry| entry.batches.len().max(1)).sum();
        let mut bytes = BytesMut::with_capacity(HEADER_BYTES + count * ENTRY_BYTES);
        bytes.put_i16(VERSION);
        bytes.put_u32(0);
        bytes.put_i32(count as i32);

        for (id, producer) in &self.producers {
            let last = SnapshotEntry {
                producer_id: *id,
                epoch: producer.epoch,
                batch: producer.batches.back().copied(),
                timestamp: producer.last_timestamp,
                coordinator_epoch: producer.coordinator_epoch,
                transaction_first_offset: producer.transaction_first_offset,
            };

            let earlier_count = producer.batches.len().saturating_sub(1);
            for batch in producer.batches.iter().take(earlier_count) {
                let earlier = SnapshotEntry {
                    batch: Some(*batch),
                    timestamp: batch.timestamp,
                    transaction_first_offset: None,
                    ..last
                };
                earlier.encode(&mut bytes);
            }
            last.encode(&mut bytes);
        }
        assert_eq!(bytes.len(), HEADER_BYTES + count * ENTRY_BYTES, "a snapshot must match its entry count");

        let crc = crc32c::crc32c(&bytes[COUNT_POSITION..]);
        bytes[CRC_POSITION..COUNT_POSITION].copy_from_slice(&crc.to_be_bytes());
        bytes.freeze()
    }

    /// Reads a snapshot file.
    pub fn from_snapshot(bytes: &[u8]) -> Result<ProducerState, SnapshotError> {
        check_header(bytes)?;

        let mut producers: BTreeMap<ProducerId, Box<ProducerEntry>> = BTreeMap::new();
        let (entries, _) = bytes[HEADER_BYTES..].as_chunks::<ENTRY_BYTES>();
        for entry in entries.iter().map(|entry| SnapshotEntry::decode(entry)) {
            let mut producer = ProducerEntry {
                last_timestamp: entry.timestamp,
                coordinator_epoch: entry.coordinator_epoch,
                transaction_first_offset: entry.transaction_first_offset,
                ..ProducerEntry::new(entry.epoch)
            };

            // A producer's last entry has its state. The earlier ones of the same epoch add only their batches.
            let earlier = producers.remove(&entry.producer_id).filter(|earlier| earlier.epoch == entry.epoch);
            if let Some(batch) = entry.batch {
                producer.batches = earlier.map(|earlier| earlier.batches).unwrap_or_default();
                producer.push(batch);
            }
            producers.insert(entry.producer_id, Box::new(producer));
        }

        let open_transactions =
            producers.iter().filter_map(|(id, entry)| Some((entry.transaction_first_offset?, *id))).collect();
        Ok(ProducerState { producers, open_transactions, ended_transactions: BTreeMap::new() })
    }
}

/// Checks the version, the CRC and the entry count of a file.
fn check_header(bytes: &[u8]) -> Result<(), SnapshotError> {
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
    Ok(())
}

impl SnapshotEntry {
    fn encode(&self, bytes: &mut BytesMut) {
        bytes.put_i64(self.producer_id.0);
        bytes.put_i16(self.epoch.0);
        bytes.put_i32(self.batch.map_or(-1, |batch| batch.last_sequence));
        bytes.put_i64(self.batch.map_or(-1, |batch| batch.last_offset.0));
        bytes.put_i32(self.batch.map_or(0, |batch| batch.offset_delta));
        bytes.put_i64(self.timestamp.0);
        bytes.put_i32(self.coordinator_epoch.0);
        bytes.put_i64(self.transaction_first_offset.map_or(-1, |offset| offset.0));
    }

    fn decode(mut entry: &[u8]) -> Self {
        let producer_id = ProducerId(entry.get_i64());
        let epoch = ProducerEpoch(entry.get_i16());
        let last_sequence = entry.get_i32();
        let last_offset = Offset(entry.get_i64());
        let offset_delta = entry.get_i32();
        let timestamp = TimestampMs(entry.get_i64());
        let coordinator_epoch = CoordinatorEpoch(entry.get_i32());
        let transaction_start = Offset(entry.get_i64());

        let batch = ProducedRange { last_sequence, last_offset, offset_delta, timestamp };
        Self {
            producer_id,
            epoch,
            batch: if last_offset.0 >= 0 { Some(batch) } else { None },
            timestamp,
            coordinator_epoch,
            transaction_first_offset: if transaction_start.0 >= 0 { Some(transaction_start) } else { None },
        }
    }
}
