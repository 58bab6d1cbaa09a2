//! Acquiring, acknowledging and redelivering records.

use super::*;

fn leader_with_first_batch_acquired() -> Leader {
    let mut leader = Leader::starting_at(0);
    assert_eq!(leader.fetch(whole_batches_for(1)), [first_delivery(0..=39)]);
    leader
}

#[test]
fn the_lock_limit_counts_from_the_start_offset() {
    let mut leader = Leader::starting_at(5);
    assert_eq!(leader.fetch(at_most(10)), [first_delivery(5..=14)]);
    assert_eq!(leader.fetch(whole_batches_for(10)), [first_delivery(15..=39)]);
    assert_eq!(leader.fetch(whole_batches_for(500)), [first_delivery(40..=119)]);

    leader.acknowledge(&[accept(6..=119)]).unwrap();
    assert_eq!(leader.write().position(), Some(Offset(119)));
    assert_eq!(leader.fetch(at_most(1)), [], "record 5 holds the window");

    leader.acknowledge(&[reject(0..=5)]).unwrap();
    assert_eq!(leader.fetch(at_most(500)), [first_delivery(120..=219)]);
}

#[test]
fn a_locked_record_is_not_acquired_again_until_its_lock_expires() {
    let mut leader = leader_with_first_batch_acquired();
    let by_another_member = AcquireRequest { member_id: "b".into(), ..at_most(10) };

    leader.delivery.release_expired_locks(&LIMITS, second(29));
    assert_eq!(leader.fetch(by_another_member.clone()), [first_delivery(40..=49)]);

    leader.delivery.release_expired_locks(&LIMITS, second(30));
    leader.write();
    assert_eq!(leader.fetch(by_another_member), [nth_delivery(2, 0..=9)]);
}

#[test]
fn acknowledgements_fail_together_if_one_record_is_not_held() {
    let mut leader = leader_with_first_batch_acquired();
    let not_held = Err(ErrorCode::InvalidRecordState);

    assert_eq!(leader.acknowledge_as("b", &[accept(0..=4), accept(5..=9)]), not_held);
    assert_eq!(leader.acknowledge(&[accept(0..=4), accept(5..=40)]), not_held);
    assert_eq!(leader.acknowledge(&[accept(0..=4), accept(5..=i64::MAX - 1)]), not_held);

    leader.now = second(0) + LIMITS.lock_duration;
    assert_eq!(leader.acknowledge(&[accept(0..=4), accept(5..=9)]), not_held);

    assert_eq!(leader.begin_write(), None);
}

#[test]
fn acknowledgements_fail_together_if_one_is_malformed() {
    let mut leader = leader_with_first_batch_acquired();
    let overlapping = accept(4..=9);
    let reversed = accept(RangeInclusive::new(9, 8));
    let unknown_type = with_types(5..=9, &[RENEW + 1]);
    let overflowing = accept(5..=i64::MAX);
    let too_few_types = with_types(5..=9, &[ACCEPT, REJECT]);

    for malformed in [overlapping, reversed, unknown_type, overflowing, too_few_types] {
        assert_eq!(leader.acknowledge(&[accept(0..=4), malformed]), Err(ErrorCode::InvalidRequest));
    }
    assert_eq!(leader.begin_write(), None);
}

#[test]
fn a_renewal_extends_the_lock_without_a_write() {
    let mut leader = leader_with_first_batch_acquired();

    leader.now = second(20);
    leader.acknowledge(&[renew(0..=39)]).unwrap();

    assert_eq!(leader.delivery.next_lock_deadline(), Some(second(50)));
    assert_eq!(leader.begin_write(), None);
}

#[test]
fn redeliveries_shrink_until_one_record_is_archived() {
    let mut leader = Leader::starting_at(0);

    for (size, delivery_count) in [40, 40, 40, 20, 1].into_iter().zip(1..) {
        assert_eq!(leader.fetch(whole_batches_for(40)), [nth_delivery(delivery_count, 0..=size - 1)]);

        leader.close_session();
        assert_eq!(leader.next_offset(), Some(Offset(size)), "the release is not stored yet");
        leader.write();
    }

    assert_eq!(leader.fetch(whole_batches_for(40)), [nth_delivery(5, 1..=1)]);
}

#[test]
fn every_late_redelivery_is_half_as_large_as_the_one_before() {
    for request in [at_most(64), whole_batches_for(500), whole_batches_for(40)] {
        let mut leader = Leader::starting_at(0);
        leader.limits.delivery_count_max = 10;
        leader.log = vec![data_batch(0..=63)];

        for (size, delivery_count) in [64, 64, 64, 64, 64, 32, 16, 8, 4, 1].into_iter().zip(1..) {
            assert_eq!(leader.fetch(request.clone()), [nth_delivery(delivery_count, 0..=size - 1)]);

            leader.close_session();
            leader.write();
        }
    }
}

#[test]
fn a_failed_write_is_part_of_the_next() {
    let mut leader = leader_with_first_batch_acquired();
    leader.acknowledge(&[accept(1..=1)]).unwrap();
    let _never_confirmed = leader.begin_write().unwrap();

    leader.acknowledge(&[release(3..=3)]).unwrap();

    assert_eq!(leader.write().batches, [stored(1..=1, Acknowledged), stored(3..=3, Available)]);
}

#[test]
fn a_new_leader_delivers_the_records_between_stored_batches() {
    let mut leader = Leader::load(&state(0, &[stored(1..=1, Acknowledged), stored(3..=3, Available)]));

    assert_eq!(
        leader.fetch(whole_batches_for(1)),
        [first_delivery(0..=0), first_delivery(2..=2), nth_delivery(2, 3..=3), first_delivery(4..=39)]
    );
}

#[test]
fn compacted_and_skipped_offsets_do_not_hold_the_start_offset() {
    let mut leader = Leader::load(&state(0, &[stored(0..=9, Available)]));
    leader.log = vec![marker(1000), data_batch(1001..=1001), marker(1002)];

    assert_eq!(leader.fetch(whole_batches_for(1)), [first_delivery(1001..=1001)]);
    leader.acknowledge(&[accept(1001..=1001)]).unwrap();

    assert_eq!(leader.write().start_offset, Offset(1003));
}
