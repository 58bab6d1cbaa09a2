//! Decides which open transactions ended in a hole of a segment, and how.
//!
//! A hole is a range of offsets whose batches are corrupt or were set aside. The log does not say whether it held a marker, so
//! the segment's transaction index and the next producer snapshot do. For each transaction that is open at a hole:
//!
//! | Evidence | Result |
//! |---|---|
//! | The index has its abort marker in the hole | aborted |
//! | The index or the snapshot has it open after the hole | it continues |
//! | The index or the snapshot shows that it ended | committed if the index is complete, and otherwise unknown |
//! | None, and the hole is not corrupt | it continues: the producer's next marker applies |
//! | None, but the producer has a later batch, and the index is complete | the same |
//! | None, but the hole is one offset before the producer's next marker | the same |
//! | None | unknown |

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

use bytes::Bytes;
use model::{CoordinatorEpoch, Offset, ProducerId};
use records::{BatchHeader, ControlRecordType, RecordViews};

use super::OpenTransactions;
use crate::aborted_transaction::AbortedTransaction;
use crate::producer_state::ProducerEntry;
use crate::transaction_marker::TransactionMarker;

/// How a transaction whose marker is lost has ended. Markers get their offsets in the order of these variants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum TransactionOutcome {
    Aborted,
    Committed,
    /// The transaction may have ended in the hole. Unless another replica has the records, it counts as aborted.
    Unknown,
}

/// Offsets whose batches are lost, and may have included markers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Hole {
    pub offsets: Range<Offset>,
    /// Whether the offsets await a repair. Otherwise they were set aside.
    pub is_corrupt: bool,
    /// Whether the offsets belonged to this segment. Otherwise a later one may have been deleted, with its index.
    pub belongs_to_segment: bool,
}

/// A marker that belongs into a hole.
#[derive(Clone, Debug)]
pub(crate) struct LostMarker {
    pub producer_id: ProducerId,
    pub outcome: TransactionOutcome,
    pub offset: Offset,
    pub hole: Hole,
}

/// A lost marker, and the control batch that takes its place.
pub(crate) struct RebuiltMarker {
    pub marker: LostMarker,
    pub header: BatchHeader,
    pub body: Bytes,
}

impl LostMarker {
    /// Builds the marker's batch from the last known state of its producer.
    pub fn rebuild(self, producer: &ProducerEntry) -> RebuiltMarker {
        let marker = TransactionMarker {
            producer_id: self.producer_id,
            producer_epoch: producer.epoch,
            coordinator_epoch: producer.coordinator_epoch.max(CoordinatorEpoch(0)),
            is_commit: self.outcome == TransactionOutcome::Committed,
            has_bumped_epoch: false,
        };
        let bytes = marker.to_batch(producer.last_timestamp);
        let header = BatchHeader::parse(&bytes).expect("a batch that was built");

        RebuiltMarker {
            header: BatchHeader { base_offset: self.offset, ..header },
            body: bytes.slice(records::BATCH_HEADER_SIZE_BYTES..),
            marker: self,
        }
    }
}

/// What was recorded about a segment's transactions before it got its holes.
#[derive(Debug, Default)]
pub(crate) struct Evidence {
    /// The entries of the segment's transaction index.
    pub aborted: Vec<AbortedTransaction>,
    /// The entries include all abort markers before this offset.
    pub complete_end: Offset,
    /// The transactions that were open at an offset within the segment, or at its end.
    pub snapshot: Option<OpenAt>,
}

/// The transactions that were open at an offset.
#[derive(Debug)]
pub(crate) struct OpenAt {
    pub offset: Offset,
    pub transactions: OpenTransactions,
}

/// The offsets between a transaction's batch and the next batch of its producer, where a marker may have been lost.
struct Interval {
    producer_id: ProducerId,
    /// The last offset of the transaction's batch.
    last_offset: Offset,
    /// `None` if the producer has no later batch in the segment.
    next: Option<NextBatch>,
}

#[derive(Clone, Copy)]
struct NextBatch {
    offset: Offset,
    is_marker: bool,
    is_abort: bool,
}

/// Follows the batches and holes of a segment in order, and collects the lost markers.
pub(crate) struct Survey<'a> {
    evidence: &'a Evidence,
    /// The offset of the last batch of each open transaction.
    open: BTreeMap<ProducerId, Offset>,
    holes: Vec<Hole>,
    lost: Vec<LostMarker>,
}

impl<'a> Survey<'a> {
    /// Starts at `start`, where the transactions of the producers `open` are open.
    pub fn new(evidence: &'a Evidence, start: Offset, open: impl Iterator<Item = ProducerId>) -> Self {
        let open = open.map(|id| (id, start.plus(-1))).collect();
        Self { evidence, open, holes: Vec::new(), lost: Vec::new() }
    }

    pub fn on_hole(&mut self, hole: Hole) {
        if !self.open.is_empty() && !hole.offsets.is_empty() {
            self.holes.push(hole);
        }
    }

    pub fn on_batch(&mut self, header: &BatchHeader, body: &[u8]) {
        let is_control = header.attributes.is_control();
        let is_cleaned_marker = is_control && header.record_count == 0;
        if !header.attributes.is_transactional() || is_cleaned_marker {
            return;
        }

        if let Some(last_offset) = self.open.remove(&header.producer_id) {
            let next = NextBatch {
                offset: header.base_offset,
                is_marker: is_control,
                is_abort: is_abort(header, body),
            };
            let interval = Interval { producer_id: header.producer_id, last_offset, next: Some(next) };
            self.lost.extend(self.lost_marker_in(&interval));
        }
        if !is_control {
            self.open.insert(header.producer_id, header.last_offset());
        }
    }

    /// The lost markers of the segment at `path`, by offset.
    pub fn finish(mut self, path: &Path) -> Vec<LostMarker> {
        for (producer_id, last_offset) in std::mem::take(&mut self.open) {
            let interval = Interval { producer_id, last_offset, next: None };
            self.lost.extend(self.lost_marker_in(&interval));
        }

        // Each marker needs an offset of its own within its hole. Those with a known outcome get theirs first.
        self.lost.sort_by_key(|marker| marker.outcome);
        let mut placed = BTreeMap::new();
        for marker in self.lost {
            let mut offsets = (marker.offset.0..marker.hole.offsets.end.0).map(Offset);
            match offsets.find(|offset| !placed.contains_key(offset)) {
                Some(offset) => {
                    placed.insert(offset, LostMarker { offset, ..marker });
                }
                None => {
                    tracing::error!(file = %path.display(), offset = marker.offset.0, producer_id = marker.producer_id.0,
                    "more transactions may have ended among lost records than those have offsets; this one gets the outcome \
                     of its producer's next marker. If none follows, end it with `ottla transactions abort`")
                }
            }
        }
        placed.into_values().collect()
    }

    /// The marker that was lost in an interval, by the table above; `None` if the transaction continues.
    fn lost_marker_in(&self, interval: &Interval) -> Option<LostMarker> {
        let first_hole = self.holes.partition_point(|hole| hole.offsets.start <= interval.last_offset);
        let holes = &self.holes[first_hole..];
        // A marker whose offset is not recorded goes into the last corrupt hole, or else into the last hole.
        let hole = holes.iter().rfind(|hole| hole.is_corrupt).or(holes.last())?;

        if let Some(marker) = self.evidence.listed_abort(interval, holes) {
            return Some(marker);
        }
        if self.evidence.shows_open_after(hole, interval) {
            return None;
        }

        let is_index_complete = hole.belongs_to_segment && hole.offsets.end <= self.evidence.complete_end;
        let marker_with = |outcome| LostMarker {
            producer_id: interval.producer_id,
            outcome,
            offset: hole.offsets.start,
            hole: hole.clone(),
        };
        if self.evidence.shows_ended(hole, interval) {
            // A complete index would list an abort.
            let outcome =
                if is_index_complete { TransactionOutcome::Committed } else { TransactionOutcome::Unknown };
            return Some(marker_with(outcome));
        }

        let continues = if !hole.is_corrupt {
            true
        } else if is_index_complete {
            // The transaction was not aborted here. If it was committed and no batch follows, it would stay open for ever.
            interval.next.is_some()
        } else {
            // A marker in a hole of one offset would leave no offset for the records that the next marker ends.
            let lost_count: i64 = holes.iter().map(|hole| hole.offsets.end.0 - hole.offsets.start.0).sum();
            lost_count == 1 && interval.next.is_some_and(|next| next.is_marker)
        };
        if continues { None } else { Some(marker_with(TransactionOutcome::Unknown)) }
    }
}

impl Evidence {
    /// The abort marker of the interval's transaction, if the index places it in one of `holes`.
    fn listed_abort(&self, interval: &Interval, holes: &[Hole]) -> Option<LostMarker> {
        let mut aborts =
            self.aborts_after(interval).filter(|entry| entry.first_offset <= interval.last_offset);
        aborts.find_map(|entry| {
            let hole = holes.iter().find(|hole| hole.offsets.contains(&entry.last_offset))?;
            let outcome =
                if entry.is_presumed() { TransactionOutcome::Unknown } else { TransactionOutcome::Aborted };
            Some(LostMarker {
                producer_id: interval.producer_id,
                outcome,
                offset: entry.last_offset,
                hole: hole.clone(),
            })
        })
    }

    /// Whether a transaction that has no [listed abort](Evidence::listed_abort) in a hole was still open after `hole`.
    fn shows_open_after(&self, hole: &Hole, interval: &Interval) -> bool {
        let is_aborted_later =
            self.aborts_after(interval).any(|entry| entry.first_offset <= interval.last_offset);
        if is_aborted_later {
            return true;
        }

        let Some(snapshot) = self.snapshot_after(hole) else { return false };
        let first_offset = snapshot.transactions.get(&interval.producer_id);
        first_offset.is_some_and(|first_offset| *first_offset <= interval.last_offset)
    }

    /// Whether a transaction that is not [shown as open](Evidence::shows_open_after) ended within its interval.
    fn shows_ended(&self, hole: &Hole, interval: &Interval) -> bool {
        // The next batch is an abort marker that the complete index does not list for this transaction.
        if interval.next.is_some_and(|next| next.is_abort && next.offset < self.complete_end) {
            return true;
        }

        // The index has a later transaction of the producer, which had begun by the next batch.
        let next_offset = interval.next.map_or(Offset(i64::MAX), |next| next.offset);
        let has_successor = self
            .aborts_after(interval)
            .any(|entry| entry.first_offset <= next_offset && entry.last_offset >= hole.offsets.start);
        if has_successor {
            return true;
        }

        // The snapshot has such a transaction, or shows that the producer had none before its next batch.
        let Some(snapshot) = self.snapshot_after(hole) else { return false };
        match snapshot.transactions.get(&interval.producer_id) {
            Some(first_offset) => *first_offset <= next_offset,
            None => snapshot.offset <= next_offset,
        }
    }

    /// The producer's aborted transactions whose markers are after the start of an interval.
    fn aborts_after(&self, interval: &Interval) -> impl Iterator<Item = &AbortedTransaction> {
        self.aborted.iter().filter(|entry| {
            entry.producer_id == interval.producer_id && entry.last_offset > interval.last_offset
        })
    }

    fn snapshot_after(&self, hole: &Hole) -> Option<&OpenAt> {
        self.snapshot.as_ref().filter(|snapshot| snapshot.offset >= hole.offsets.end)
    }
}

fn is_abort(header: &BatchHeader, body: &[u8]) -> bool {
    if !header.attributes.is_control() {
        return false;
    }
    let Some(Ok(record)) = RecordViews::new(header, body).next() else { return false };
    matches!(record.key.map(ControlRecordType::from_key), Some(Ok(ControlRecordType::Abort)))
}
