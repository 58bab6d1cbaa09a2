//! The batches that this broker has loaded from packs, until their references arrive.

use std::collections::BTreeMap;

use bytes::{Bytes, BytesMut};
use model::NodeId;
use parking_lot::Mutex;
use records::{BATCH_HEADER_SIZE_BYTES, BatchHeader};
use tokio::sync::OwnedSemaphorePermit;
use wire::fetch_response::BatchReference;

/// The leader, the pack's id, and the position in the pack.
type Key = (NodeId, i64, i32);

/// Batches as their producers have sent them, each with its part of the transport's pool.
#[derive(Default)]
pub(crate) struct HeldBatches(Mutex<BTreeMap<Key, (Bytes, OwnedSemaphorePermit)>>);

/// The result of resolving the references of one partition.
pub(crate) struct Resolved {
    /// The batches before the first reference that could not be resolved.
    pub(crate) records: Bytes,
    /// The size of the others.
    pub(crate) unresolved_bytes: usize,
}

impl HeldBatches {
    /// Holds a batch whose CRC has been verified.
    pub(crate) fn insert(&self, key: Key, batch: Bytes, memory: OwnedSemaphorePermit) {
        assert!(batch.len() >= BATCH_HEADER_SIZE_BYTES, "a verified batch has a header");
        self.0.lock().insert(key, (batch, memory));
    }

    /// Drops what remains of a pack.
    pub(crate) fn forget(&self, leader: NodeId, pack_id: i64) {
        let mut held = self.0.lock();
        let of_pack = held.range((leader, pack_id, i32::MIN)..=(leader, pack_id, i32::MAX));
        for key in Vec::from_iter(of_pack.map(|(key, _)| *key)) {
            held.remove(&key);
        }
    }

    /// Builds the batches that a leader's references stand for, and stops holding them.
    ///
    /// The result ends before the first reference that cannot be resolved. A follower accepts gaps in offsets, because
    /// compaction leaves them, so it would append the batches behind a skipped one and never fetch that again.
    pub(crate) fn resolve(&self, leader: NodeId, references: &[BatchReference]) -> Resolved {
        let mut held = self.0.lock();
        let mut take =
            |reference: &BatchReference| held.remove(&(leader, reference.pack_id, reference.position));
        let batches = Vec::from_iter(references.iter().map(&mut take));
        drop(held);

        let held_bytes = batches.iter().flatten().map(|(batch, _)| batch.len()).sum();
        let mut records = BytesMut::with_capacity(held_bytes);
        let mut unresolved_bytes = 0;
        for (reference, batch) in references.iter().zip(batches) {
            let Ok(header) = BatchHeader::parse(&reference.header) else { break };
            let may_append = unresolved_bytes == 0;
            mistakes::inject!(UnresolvedReferenceIsSkipped => let may_append = true);

            // The append verifies the header's CRC, which covers the body. So a wrong body is never stored.
            match batch {
                Some((batch, _)) if may_append && batch.len() == header.size_bytes() => {
                    records.extend_from_slice(&reference.header[..BATCH_HEADER_SIZE_BYTES]);
                    records.extend_from_slice(&batch[BATCH_HEADER_SIZE_BYTES..]);
                }
                _ => unresolved_bytes += header.size_bytes(),
            }
        }
        Resolved { records: records.freeze(), unresolved_bytes }
    }
}
