mod archiving;

use std::time::Duration;

use model::{ErrorCode, Instant, Offset, TimestampMs, Uuid};

use super::*;

const LIMITS: Limits = Limits {
    lock_duration: Duration::from_secs(30),
    delivery_count_max: 5,
    lock_count_max: 100,
    allows_renewal: true,
    has_dead_letter_queue: false,
};

fn at(seconds: u64) -> Instant {
    Instant::default() + Duration::from_secs(seconds)
}

fn state(start_offset: i64, batches: &[(i64, i64, i8, i16)]) -> ShareState {
    let batch = |&(first_offset, last_offset, delivery_state, delivery_count)| StateBatch {
        first_offset,
        last_offset,
        delivery_state,
        delivery_count,
    };
    ShareState { start_offset, batches: batches.iter().map(batch).collect(), ..ShareState::default() }
}

fn demand(record_count: i64, is_exact: bool) -> Demand {
    Demand { member_id: "a".into(), record_count, is_exact, range_size: 500 }
}

/// Fetches from a log with batches of 40 records.
fn fetch(delivery: &mut Delivery, count: i64, is_exact: bool) -> Vec<(i64, i64, i16)> {
    let Some(from) = delivery.next_offset(&LIMITS) else { return Vec::new() };
    let batches =
        Vec::from_iter((from / 40..20).map(|it| Batch { offsets: it * 40..it * 40 + 40, is_skipped: false }));
    let acquired = delivery.acquire(&demand(count, is_exact), from, &batches, &LIMITS, at(0));
    acquired.iter().map(|it| (it.offsets.start, it.offsets.end, it.delivery_count)).collect()
}

fn acknowledge(
    delivery: &mut Delivery,
    member: &str,
    batches: &[(i64, i64, i8)],
    seconds: u64,
) -> Result<(), ErrorCode> {
    let mut all = Acknowledgements::default();
    let added = batches.iter().try_for_each(|&(first, last, kind)| all.add(first, last, &[kind], true));
    added.and_then(|()| delivery.acknowledge(member, &all, &LIMITS, at(seconds))).map_err(|it| it.0)
}

fn write(delivery: &mut Delivery) -> ShareState {
    let change = delivery.begin_write(0).unwrap();
    delivery.confirm_write();
    change
}

#[test]
fn the_lock_limit_counts_from_the_start_offset() {
    let delivery = &mut Delivery::new(&state(5, &[]));
    assert_eq!(fetch(delivery, 10, true), [(5, 15, 1)]);
    assert_eq!(fetch(delivery, 10, false), [(15, 40, 1)]);
    assert_eq!(fetch(delivery, 500, false), [(40, 120, 1)]);
    acknowledge(delivery, "a", &[(6, 119, 1)], 1).unwrap();
    assert_eq!((write(delivery).position(), fetch(delivery, 1, true)), (Some(119), vec![]));
    acknowledge(delivery, "a", &[(0, 5, 3)], 1).unwrap();
    assert_eq!(fetch(delivery, 500, true), [(120, 220, 1)]);
}

#[test]
fn acknowledgements_fail_together() {
    let delivery = &mut Delivery::new(&state(0, &[]));
    fetch(delivery, 1, false);
    for (member, last, seconds) in [("b", 9, 1), ("a", 40, 1), ("a", i64::MAX - 1, 1), ("a", 9, 30)] {
        assert_eq!(
            acknowledge(delivery, member, &[(0, 4, 1), (5, last, 1)], seconds),
            Err(ErrorCode::InvalidRecordState)
        );
    }
    for second in [(4, 9, 1), (9, 8, 1), (5, 9, 5), (5, i64::MAX, 1)] {
        assert_eq!(acknowledge(delivery, "a", &[(0, 4, 1), second], 1), Err(ErrorCode::InvalidRequest));
    }
    acknowledge(delivery, "a", &[(0, 39, 4)], 20).unwrap();
    assert_eq!((delivery.begin_write(0), delivery.deadline()), (None, Some(at(50))));
}

#[test]
fn redeliveries_shrink_until_one_record_is_archived() {
    let delivery = &mut Delivery::new(&state(0, &[]));
    for (end, count) in [40, 40, 40, 20, 1].into_iter().zip(1..) {
        assert_eq!(fetch(delivery, 40, false), [(0, end, count)]);
        delivery.release_locks(&LIMITS, |_, _| true);
        assert_eq!(delivery.next_offset(&LIMITS), Some(end), "the release is not stored yet");
        write(delivery);
    }
    assert_eq!(fetch(delivery, 40, false), [(1, 2, 5)]);
}

#[test]
fn every_late_redelivery_is_half_as_large_as_the_one_before() {
    let limits = Limits { delivery_count_max: 10, ..LIMITS };
    let log = [Batch { offsets: 0..64, is_skipped: false }];

    for demand in [demand(64, true), demand(500, false), demand(40, false)] {
        let delivery = &mut Delivery::new(&state(0, &[]));
        for (size, delivery_count) in [64, 64, 64, 64, 64, 32, 16, 8, 4, 1].into_iter().zip(1..) {
            let acquired = delivery.acquire(&demand, 0, &log, &limits, at(0));
            assert_eq!(acquired, [Acquired { offsets: 0..size, delivery_count }]);

            delivery.release_locks(&limits, |_, _| true);
            write(delivery);
        }
    }
}

#[test]
fn a_failed_write_is_part_of_the_next() {
    let delivery = &mut Delivery::new(&state(0, &[]));
    fetch(delivery, 1, false);
    acknowledge(delivery, "a", &[(1, 1, 1)], 1).unwrap();
    delivery.begin_write(0).unwrap();
    acknowledge(delivery, "a", &[(3, 3, 2)], 1).unwrap();
    let stored = write(delivery);
    assert_eq!(stored.batches, state(0, &[(1, 1, 2, 1), (3, 3, 0, 1)]).batches);
    assert_eq!(fetch(&mut Delivery::new(&stored), 1, false), [(0, 1, 1), (2, 3, 1), (3, 4, 2), (4, 40, 1)]);
}

#[test]
fn compacted_and_skipped_offsets_do_not_hold_the_start_offset() {
    let delivery = &mut Delivery::new(&state(0, &[(0, 9, 0, 1)]));
    let batches = [(1000..1001, true), (1001..1002, false), (1002..1003, true)]
        .map(|(offsets, is_skipped)| Batch { offsets, is_skipped });
    assert_eq!(
        delivery.acquire(&demand(1, false), 0, &batches, &LIMITS, at(0)),
        [Acquired { offsets: 1001..1002, delivery_count: 1 }]
    );
    acknowledge(delivery, "a", &[(1001, 1001, 1)], 1).unwrap();
    assert_eq!(write(delivery).start_offset, 1003);
}

#[test]
fn the_higher_count_and_then_the_higher_state_wins() {
    let overlapping = state(0, &[(0, 9, 2, 1), (4, 5, 0, 2), (8, 12, 0, 1), (13, 14, 0, 1), (20, 19, 4, 9)]);
    assert_eq!(
        crate::state::combine(&overlapping.batches, 2),
        state(0, &[(2, 3, 2, 1), (4, 5, 0, 2), (6, 9, 2, 1), (10, 14, 0, 1)]).batches
    );
}

#[test]
fn late_requests_and_pruning_change_no_state() {
    let mut coordinator = ShareCoordinator::new(3);
    let mut log = Vec::new();
    let now = TimestampMs(0);
    let key = |partition| ShareKey { group_id: "a:b".into(), topic_id: Uuid([1; 16]), partition };
    assert_eq!(ShareKey::parse(&key(1).to_string()), Some(key(1)));
    let mut run = |partition, operation| {
        let (record, outcome) = coordinator.decide(&key(partition), &operation, now);
        for record in record.into_iter().chain(coordinator.refresh(&key(1), coordinator.cold_end(), now)) {
            log.push(record.encode().unwrap());
            coordinator.apply(record, Offset(log.len() as i64 - 1));
        }
        outcome.map(drop)
    };
    let initialize = |start_offset| Operation::Initialize { state_epoch: 2, start_offset };
    let change = |state_epoch, leader_epoch, start| {
        Operation::Write(ShareState { state_epoch, leader_epoch, ..state(start, &[]) })
    };
    assert_eq!(run(0, change(2, 0, 1)), Err(ErrorCode::InvalidRequest));
    (0..3).for_each(|partition| run(partition, initialize(7)).unwrap());
    run(2, Operation::Delete).unwrap();
    run(0, Operation::Read { leader_epoch: 4 }).unwrap();
    assert_eq!(run(0, change(2, 3, 99)), Err(ErrorCode::FencedLeaderEpoch));
    assert_eq!(run(0, change(1, 4, 99)), Err(ErrorCode::FencedStateEpoch));
    (10..30).chain([12]).for_each(|start| run(0, change(2, 4, start)).unwrap());
    run(0, initialize(UNSET_OFFSET)).unwrap();

    let mut loaded = ShareCoordinator::new(3);
    let kept = log.split_off(coordinator.needed_from().0 as usize);
    assert!(kept.len() < 8);
    kept.into_iter()
        .for_each(|(key, value)| loaded.apply(StateRecord::decode(key, value).unwrap(), Offset(0)));
    let all = |it: &ShareCoordinator| {
        [0, 1, 2].map(|partition| it.decide(&key(partition), &Operation::ReadSummary, now).1.unwrap())
    };
    assert_eq!(all(&loaded), all(&coordinator));
    assert_eq!(all(&loaded).map(|it| it.start_offset), [29, 7, -1]);
}
