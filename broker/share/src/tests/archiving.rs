//! The states of a record on its way to the dead-letter queue.

use super::*;
use crate::DeadLetterCause::{Exhausted, Rejected};
use crate::state::{ARCHIVED, ARCHIVING};

const WITH_QUEUE: Limits = Limits { has_dead_letter_queue: true, ..LIMITS };
const GAP: i8 = 0;
const ACCEPT: i8 = 1;
const REJECT: i8 = 3;

fn letters(delivery: &Delivery) -> Vec<(i64, DeadLetterCause)> {
    delivery.dead_letters(3, &WITH_QUEUE).iter().map(|it| (it.offset, it.cause)).collect()
}

#[test]
fn a_rejected_record_is_stored_first_and_unfinished_until_it_is_in_the_queue() {
    let delivery = &mut Delivery::new(&state(0, &[]));
    fetch(delivery, 3, true);
    let mut all = Acknowledgements::default();
    all.add(0, 2, &[ACCEPT, REJECT, GAP], false).unwrap();
    delivery.acknowledge("a", &all, &WITH_QUEUE, at(1)).unwrap();
    assert_eq!(letters(delivery), []);

    let expected = state(1, &[(1, 1, ARCHIVING, 1), (2, 2, ARCHIVED, 1)]);
    assert_eq!(write(delivery), ShareState { complete_count: 1, ..expected });
    assert_eq!(letters(delivery), [(1, Rejected)]);

    delivery.finish_archiving(&delivery.dead_letters(3, &WITH_QUEUE));
    assert_eq!(write(delivery).start_offset, 3);
}

#[test]
fn a_new_leader_resumes_and_does_not_deliver_again() {
    let delivery = &mut Delivery::new(&state(0, &[(0, 0, ARCHIVING, 5), (1, 9, ARCHIVING, 2)]));

    assert_eq!(letters(delivery), [(0, Exhausted), (1, Rejected), (2, Rejected)]);
    assert_eq!(delivery.next_offset(&WITH_QUEUE), Some(10));
}

#[test]
fn retention_does_not_end_archiving() {
    let delivery = &mut Delivery::new(&state(0, &[(4, 4, ARCHIVING, 1)]));

    delivery.start_at(50);
    assert_eq!(write(delivery).start_offset, 4);
    delivery.start_at(50);
    assert_eq!(delivery.begin_write(0), None);

    delivery.finish_archiving(&delivery.dead_letters(3, &WITH_QUEUE));
    assert_eq!(write(delivery).start_offset, 50);
}
