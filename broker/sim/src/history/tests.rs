//! Each check fails on a history that violates its guarantee, and passes on one that does not.

use std::panic::{AssertUnwindSafe, catch_unwind};

use model::PartitionIndex;

use super::*;

fn partition() -> TopicPartition {
    TopicPartition::new("t", PartitionIndex(0))
}

fn value(number: u32) -> Value {
    Value { writer: 1, number }
}

fn read(history: &History, offset: i64, number: u32) {
    history.read(&partition(), Offset(offset), Some(&value(number).encode()));
}

/// A valid history: values 0, 1, 2 at offsets 0, 1, 2, the last one acknowledged without its offset.
fn valid_history() -> History {
    let history = History::new();
    history.mark_idempotent(1);
    history.acknowledged(&partition(), Some(Offset(0)), &[value(0), value(1)]);
    history.acknowledged(&partition(), None, &[value(2)]);
    ended(&history, 3);
    read(&history, 1, 1);
    history.assigned("g", 1, "a", &[partition()]);
    history.group_read("g", &partition(), Offset(0));
    history.committed("g", &partition(), Offset(1));
    history
}

fn started(history: &History, start: i64) {
    history.started_at(&partition(), history.known_bounds(&partition()), Offset(start));
}

fn ended(history: &History, end: i64) {
    history.ended_at(&partition(), history.known_bounds(&partition()), Offset(end));
}

fn drained(history: &History, start: i64, numbers: &[u32]) {
    let records = (start..).map(Offset).zip(numbers.iter().map(|number| value(*number))).collect();
    history.drained(&partition(), Offset(start), &records);
}

/// Asserts that `observe` panics with a message that starts with `expected`.
fn assert_violation(expected: &str, observe: impl FnOnce(&History)) {
    let history = valid_history();
    let panic = catch_unwind(AssertUnwindSafe(|| observe(&history))).expect_err(expected);
    let message = panic.downcast_ref::<String>().unwrap();
    assert!(message.starts_with(expected), "{message}");
}

#[test]
fn a_valid_history_passes() {
    let history = &valid_history();
    history.acknowledged(&partition(), Some(Offset(3)), &[value(3)]);
    read(history, 2, 2);
    history.check_next_offset(&partition(), Offset(2), Offset(2));
    ended(history, 4);
    drained(history, 0, &[0, 1, 2, 3]);
    history.delete_requested(&partition(), Offset(2));
    started(history, 1);
    history.check_next_offset(&partition(), Offset(0), Offset(2));
    history.check_next_offset(&partition(), Offset(3), Offset(1));
    drained(history, 2, &[2, 3]);

    let before = history.known_bounds(&partition());
    history.crashed();
    history.started_at(&partition(), before, Offset(2));
    drained(history, 1, &[1, 2, 3]);
    history.started_at(&partition(), before, Offset(0));
    history.assigned("g", 2, "b", &[partition()]);
    history.commit_fetched("g", &partition(), Offset(1), Some(Offset(1)));
    history.topic_created("t", Uuid::ZERO);
    history.topic_created("t", Uuid([1; 16]));
}

#[test]
fn violations_are_detected() {
    assert_violation("lost: t-0@1 was 1:1 and is None", |history| drained(history, 0, &[0]));
    assert_violation("lost: t-0@0 was 1:0 and is Some", |history| drained(history, 0, &[2, 1]));
    assert_violation("lost: 1:2 was acknowledged", |history| drained(history, 0, &[0, 1]));
    assert_violation("lost: t-0 starts at 1", |history| drained(history, 1, &[1, 2]));
    assert_violation("lost: t-0 has nothing at 1", |history| {
        history.drained(
            &partition(),
            Offset(0),
            &BTreeMap::from([(Offset(0), value(0)), (Offset(2), value(2))]),
        );
    });
    assert_violation("lost: t-0 ends at 3, but ended at 4", |history| {
        read(history, 3, 3);
        ended(history, 3);
    });
    assert_violation("lost: t-0 ends at 2, but ended at 3", |history| ended(history, 2));
    assert_violation("log start", |history| {
        history.delete_requested(&partition(), Offset(2));
        started(history, 2);
        started(history, 1);
    });
    assert_violation("changed: t-0@1 was", |history| read(history, 1, 9));
    assert_violation("changed: no producer wrote", |history| {
        history.read(&partition(), Offset(5), Some(b"1:1;damaged"));
    });
    assert_violation("duplicate", |history| read(history, 7, 1));
    assert_violation("order", |history| history.acknowledged(&partition(), Some(Offset(0)), &[value(0)]));
    assert_violation("spurious", |history| history.acknowledged(&partition(), Some(Offset(-1)), &[value(5)]));
    assert_violation("skipped: a reader", |history| {
        history.check_next_offset(&partition(), Offset(1), Offset(2))
    });
    assert_violation("skipped: a reader", |history| {
        history.check_next_offset(&partition(), Offset(2), Offset(1))
    });
    assert_violation("skipped: a reader", |history| {
        history.check_next_offset(&partition(), Offset(2), Offset(0))
    });
    assert_violation("two owners", |history| history.assigned("g", 1, "b", &[partition()]));
    assert_violation("former member", |history| history.committed_in(0, history.known_generation("g")));
    assert_violation("committed offset: t-0 went back", |history| {
        history.committed("g", &partition(), Offset(0))
    });
    assert_violation("committed offset: g committed 1", |history| {
        history.commit_fetched("g", &partition(), Offset(1), None);
    });
    assert_violation("skipped: Some(Offset(2)) is committed", |history| {
        history.commit_fetched("g", &partition(), Offset(1), Some(Offset(2)));
    });
    assert_violation("topic id", |history| {
        history.topic_created("t", Uuid::ZERO);
        history.topic_created("u", Uuid::ZERO);
    });
}

#[test]
fn operations_without_progress_are_reported() {
    let history = valid_history();
    let at = |seconds| Instant::from_origin(std::time::Duration::from_secs(seconds));
    ["produce", "fetch", "commit"].into_iter().for_each(|kind| history.expect(kind));
    history.succeeded("join", 1, at(1));
    history.succeeded("fetch", 1, at(1));
    history.succeeded("commit", 1, at(3));
    assert_eq!(history.stuck(at(2)), ["fetch", "produce"]);
    assert_eq!(history.operations(), BTreeMap::from([("commit", 1), ("fetch", 1), ("join", 1)]));
}
