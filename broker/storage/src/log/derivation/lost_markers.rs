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

use crate::aborted_transaction::AbortedTransaction;
use crate::producer_state::ProducerEntry;
use crate::transaction_marker::TransactionMarker;

/// How a transaction whose marker is lost has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Outcome {
    Aborted,
    Committed,
    /// It may have ended in the hole. Unless another replica has the records, it counts as aborted.
    Unknown,
}

/// Offsets whose batches are lost, and may have included markers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Hole {
    pub offsets: Range<Offset>,
    /// Whether they await a repair. Otherwise they were set aside.
    pub is_corrupt: bool,
    /// Whether they belonged to this segment. Otherwise a later one may have been deleted, with its index.
    pub is_of_segment: bool,
}

/// A marker that belongs into a hole.
#[derive(Clone, Debug)]
pub(crate) struct LostMarker {
    pub producer_id: ProducerId,
    pub outcome: Outcome,
    pub offset: Offset,
    pub hole: Hole,
}

impl LostMarker {
    /// The batch that takes its place.
    pub fn to_batch(&self, producer: &ProducerEntry) -> (BatchHeader, Bytes) {
        let marker = TransactionMarker {
            producer_id: self.producer_id,
            producer_epoch: producer.epoch,
            coordinator_epoch: producer.coordinator_epoch.max(CoordinatorEpoch(0)),
            is_commit: self.outcome == Outcome::Committed,
            has_bumped_epoch: false,
        };
        let bytes = marker.to_batch(producer.last_timestamp);
        let header = BatchHeader::parse(&bytes).expect("a batch that was built");
        (BatchHeader { base_offset: self.offset, ..header }, bytes.slice(records::BATCH_HEADER_SIZE_BYTES..))
    }
}

/// What was recorded about a segment's transactions before it got its holes.
#[derive(Debug, Default)]
pub(crate) struct Evidence {
    /// The entries of its transaction index.
    pub aborted: Vec<AbortedTransaction>,
    /// They include all abort markers before this offset.
    pub complete_end: Offset,
    /// An offset within the segment or at its end, and the first offsets of the transactions that were open there.
    pub snapshot: Option<(Offset, BTreeMap<ProducerId, Offset>)>,
}

/// Follows the batches and holes of a segment in order.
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
        if !header.attributes.is_transactional() || is_control && header.record_count == 0 {
            return;
        }
        if let Some(last) = self.open.remove(&header.producer_id) {
            self.decide(header.producer_id, last, Some((header, body)));
        }
        if !is_control {
            self.open.insert(header.producer_id, header.last_offset());
        }
    }

    /// The lost markers of the segment at `path`, by offset. Each needs an offset of its hole, and known outcomes get theirs first.
    pub fn finish(mut self, path: &Path) -> Vec<LostMarker> {
        for (id, last) in std::mem::take(&mut self.open) {
            self.decide(id, last, None);
        }
        self.lost.sort_by_key(|marker| marker.outcome);
        let mut placed = BTreeMap::new();
        for marker in self.lost {
            let mut offsets = (marker.offset.0..marker.hole.offsets.end.0).map(Offset);
            match offsets.find(|offset| !placed.contains_key(offset)) {
                Some(offset) => drop(placed.insert(offset, LostMarker { offset, ..marker })),
                None => {
                    tracing::error!(file = %path.display(), offset = marker.offset.0, producer_id = marker.producer_id.0,
                    "more transactions may have ended among lost records than those have offsets; this one gets the outcome \
                     of its producer's next marker. If none follows, end it with `ottla transactions abort`")
                }
            }
        }
        placed.into_values().collect()
    }

    /// Decides what happened to a transaction between its batch at `last` and its producer's `next` batch.
    fn decide(&mut self, producer_id: ProducerId, last: Offset, next: Option<(&BatchHeader, &[u8])>) {
        let holes = &self.holes[self.holes.partition_point(|hole| hole.offsets.start <= last)..];
        let Some(hole) = holes.iter().rfind(|hole| hole.is_corrupt).or(holes.last()) else { return };
        let Evidence { aborted, complete_end, snapshot } = self.evidence;
        let aborted =
            aborted.iter().filter(|entry| entry.producer_id == producer_id && entry.last_offset > last);
        let next_offset = next.map_or(Offset(i64::MAX), |(next, _)| next.base_offset);
        // An abort marker without an entry has ended no transaction.
        let is_unlisted =
            next_offset < *complete_end && next.is_some_and(|(next, body)| is_abort(next, body));
        let mut continues = false;
        let mut has_ended = is_unlisted;
        for entry in aborted {
            if entry.first_offset > last {
                has_ended |= entry.first_offset <= next_offset && entry.last_offset >= hole.offsets.start;
            } else if let Some(hole) = holes.iter().find(|hole| hole.offsets.contains(&entry.last_offset)) {
                let outcome = if entry.is_presumed() { Outcome::Unknown } else { Outcome::Aborted };
                let offset = entry.last_offset;
                let hole = hole.clone();
                return self.lost.push(LostMarker { producer_id, outcome, offset, hole });
            } else {
                continues = true;
            }
        }
        if let Some((at, open)) = snapshot.as_ref().filter(|(at, _)| *at >= hole.offsets.end) {
            match open.get(&producer_id) {
                Some(first) if *first <= last => continues = true,
                Some(first) => has_ended |= *first <= next_offset,
                None => has_ended |= *at <= next_offset,
            }
        }
        let is_complete = hole.is_of_segment && hole.offsets.end <= *complete_end;
        // A marker in the hole would leave no offset for the records that the next one ends.
        let ends_later = next.is_some_and(|(next, _)| next.attributes.is_control())
            && holes.iter().map(|hole| hole.offsets.end.0 - hole.offsets.start.0).sum::<i64>() == 1;
        let outcome = match (has_ended, is_complete) {
            _ if continues => return,
            (true, true) => Outcome::Committed,
            (true, false) => Outcome::Unknown,
            (false, false) if hole.is_corrupt && !ends_later => Outcome::Unknown,
            // It is still open, or has committed and would then stay open for ever.
            (false, true) if hole.is_corrupt && next.is_none() => Outcome::Unknown,
            (false, _) => return,
        };
        self.lost.push(LostMarker { producer_id, outcome, offset: hole.offsets.start, hole: hole.clone() });
    }
}

fn is_abort(header: &BatchHeader, body: &[u8]) -> bool {
    let record = header.attributes.is_control().then(|| RecordViews::new(header, body).next()).flatten();
    let key = record.and_then(|record| record.ok()?.key);
    key.is_some_and(|key| matches!(ControlRecordType::from_key(key), Ok(ControlRecordType::Abort)))
}
