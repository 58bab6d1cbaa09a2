//! A leader's notes of the uncommitted batches that its followers hold.
//!
//! A note is made under the same hold of the partition's lock as its append, and all notes end when the log is truncated
//! or the role changes. So a note always describes the batch that the log has at its offset.

use std::collections::VecDeque;
use std::ops::Range;

use bytes::Bytes;
use model::{LeaderEpoch, NodeId, Offset};
use records::BatchHeader;
use wire::fetch_response::BatchReference;

use super::PackPlace;
use crate::replicas::watch::Position;

/// The notes of one partition, by ascending offset.
#[derive(Default)]
pub(in crate::replicas) struct Notes(VecDeque<Note>);

struct Note {
    /// The header as the log has stored it.
    header: BatchHeader,
    /// Its holders are those that have not been sent the reference yet.
    place: PackPlace,
}

impl Notes {
    pub(in crate::replicas) fn add(&mut self, header: BatchHeader, place: PackPlace) {
        let is_last = self.0.back().is_none_or(|last| last.header.next_offset() <= header.base_offset);
        debug_assert!(is_last, "a truncation has ended the notes of the offsets that are written again");
        self.0.push_back(Note { header, place });
    }

    /// Drops the notes that a change of the partition has made needless or wrong.
    pub(in crate::replicas) fn follow(&mut self, before: &Position, after: &Position) {
        let are_void = after.log_end < before.log_end || after.role_version != before.role_version;
        mistakes::inject!(NotesOutliveTheirBatches => let are_void = false);
        if are_void {
            self.0.clear();
        }

        while self.0.front().is_some_and(|first| first.header.base_offset < after.high_watermark) {
            self.0.pop_front();
        }
        if self.0.is_empty() {
            self.0 = VecDeque::new();
        }
    }

    /// Where a follower's read from `offset` should end, so that it is not sent bytes that it holds.
    pub(in crate::replicas) fn end_of_unheld(&self, follower: NodeId, offset: Offset) -> Option<Offset> {
        let first_held =
            self.0.range(self.index_of(offset)..).find(|note| note.place.holders.contains(&follower))?;
        Some(first_held.header.base_offset).filter(|start| *start > offset)
    }

    /// The references for the batches from the start of `offsets` on, as far as the follower holds them without a gap.
    /// Also returns the size of those batches.
    ///
    /// Each reference is given to a follower once. If it fetches that offset again, it has lost the batch.
    pub(in crate::replicas) fn take_references(
        &mut self,
        follower: NodeId,
        epoch: LeaderEpoch,
        offsets: Range<Offset>,
    ) -> (Vec<BatchReference>, u64) {
        let mut references = Vec::new();
        let mut size_bytes = 0;
        let mut next_offset = offsets.start;

        for Note { header, place } in self.0.range_mut(self.index_of(offsets.start)..) {
            let is_next = header.base_offset == next_offset && header.next_offset() <= offsets.end;
            if !is_next || header.leader_epoch != epoch || !place.holders.contains(&follower) {
                break;
            }

            let served = follower;
            mistakes::inject!(ReferenceIsSentAgain => let served = NodeId::NONE);
            place.holders.retain(|holder| *holder != served);

            let stored_header = Bytes::copy_from_slice(&header.to_bytes());
            references.push(BatchReference {
                pack_id: place.pack_id,
                position: place.position,
                header: stored_header,
            });
            size_bytes += header.size_bytes() as u64;
            next_offset = header.next_offset();
        }
        (references, size_bytes)
    }

    /// The index of the first note at or after `offset`.
    fn index_of(&self, offset: Offset) -> usize {
        self.0.partition_point(|note| note.header.base_offset < offset)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use tokio::sync::Semaphore;

    use super::*;

    const FOLLOWER: NodeId = NodeId(2);
    const EPOCH: LeaderEpoch = LeaderEpoch(3);

    /// Batches of one record, whose position in the pack is their offset.
    fn notes(offsets: &[i64]) -> Notes {
        let pool = Arc::new(Semaphore::new(offsets.len()));
        let mut notes = Notes::default();
        for &offset in offsets {
            let _memory = Arc::clone(&pool).try_acquire_owned().unwrap();
            let place = PackPlace { pack_id: 1, position: offset as i32, holders: vec![FOLLOWER], _memory };
            notes.add(BatchHeader::empty_at(Offset(offset), EPOCH), place);
        }
        notes
    }

    fn take(notes: &mut Notes, offsets: Range<i64>) -> Vec<i32> {
        let (references, _) =
            notes.take_references(FOLLOWER, EPOCH, Offset(offsets.start)..Offset(offsets.end));
        references.iter().map(|reference| reference.position).collect()
    }

    #[test]
    fn references_begin_at_the_fetch_offset_and_have_no_gap() {
        let mut notes = notes(&[5, 6, 7, 9]);
        assert_eq!(take(&mut notes, 4..10), [0; 0]);
        assert_eq!(notes.end_of_unheld(FOLLOWER, Offset(4)), Some(Offset(5)));
        assert_eq!(notes.end_of_unheld(NodeId(3), Offset(4)), None);
        assert_eq!(notes.end_of_unheld(FOLLOWER, Offset(5)), None);

        assert_eq!(take(&mut notes, 5..6), [5]);
        assert_eq!(take(&mut notes, 6..10), [6, 7]);
        assert_eq!(take(&mut notes, 6..10), [0; 0], "the follower has lost them");
        assert_eq!(notes.end_of_unheld(FOLLOWER, Offset(6)), Some(Offset(9)));
    }

    #[test]
    fn notes_end_with_a_truncation_a_role_or_their_commit() {
        let before = Position { log_end: Offset(7), ..Position::default() };
        for (after, remaining) in [
            (Position { log_end: Offset(8), ..before }, vec![5, 6]),
            (Position { log_end: Offset(6), ..before }, vec![]),
            (Position { role_version: 1, ..before }, vec![]),
            (Position { high_watermark: Offset(6), ..before }, vec![6]),
        ] {
            let mut notes = notes(&[5, 6]);
            notes.follow(&before, &after);
            assert_eq!([take(&mut notes, 5..6), take(&mut notes, 6..7)].concat(), remaining);
        }
    }
}
