//! The states of a record on its way to the dead-letter queue.

use super::*;
use crate::DeadLetterCause::{Exhausted, Rejected};

const LETTER_COUNT_MAX: usize = 3;

impl Leader {
    fn with_queue(mut self) -> Self {
        self.limits.has_dead_letter_queue = true;
        self
    }

    fn due_letters(&self) -> Vec<(Offset, DeadLetterCause)> {
        let letters = self.delivery.dead_letters(LETTER_COUNT_MAX, &self.limits);
        letters.iter().map(|letter| (letter.offset, letter.cause)).collect()
    }

    fn forward_letters(&mut self) {
        let letters = self.delivery.dead_letters(LETTER_COUNT_MAX, &self.limits);
        self.delivery.finish_archiving(&letters);
    }
}

#[test]
fn a_rejected_record_is_stored_first_and_unfinished_until_it_is_in_the_queue() {
    let mut leader = Leader::starting_at(0).with_queue();
    leader.fetch(at_most(3));
    leader.acknowledge(&[with_types(0..=2, &[ACCEPT, REJECT, GAP])]).unwrap();
    assert_eq!(leader.due_letters(), []);

    let expected = state(1, &[stored(1..=1, Archiving), stored(2..=2, Archived)]);
    assert_eq!(leader.write(), ShareState { complete_count: 1, ..expected });
    assert_eq!(leader.due_letters(), [(Offset(1), Rejected)]);

    leader.forward_letters();
    assert_eq!(leader.write().start_offset, Offset(3));
}

#[test]
fn a_new_leader_resumes_archiving_and_does_not_deliver_again() {
    let batches =
        [stored(0..=0, Archiving).after_deliveries(5), stored(1..=9, Archiving).after_deliveries(2)];
    let leader = Leader::load(&state(0, &batches)).with_queue();

    assert_eq!(leader.due_letters(), [(Offset(0), Exhausted), (Offset(1), Rejected), (Offset(2), Rejected)]);
    assert_eq!(leader.next_offset(), Some(Offset(10)));
}

#[test]
fn retention_does_not_end_archiving() {
    let mut leader = Leader::load(&state(0, &[stored(4..=4, Archiving)])).with_queue();
    let log_start_offset = Offset(50);

    leader.delivery.archive_deleted(log_start_offset);
    assert_eq!(leader.write().start_offset, Offset(4));
    leader.delivery.archive_deleted(log_start_offset);
    assert_eq!(leader.begin_write(), None);

    leader.forward_letters();
    assert_eq!(leader.write().start_offset, log_start_offset);
}
