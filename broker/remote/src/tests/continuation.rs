//! The point has offsets 0 to 20, in the objects 1 and 2.

use super::*;

/// The ids of the objects that a restore has, beside this live head.
fn restored(live: &Head) -> Vec<u64> {
    let saved = head_with(&[entry(0..10, 1), entry(10..20, 2)]);
    let later = Vec::from_iter(live.objects.iter().filter(|object| object.end >= saved.end()).copied());
    continued(&saved, live, &later, 1).objects.iter().map(|object| object.random).collect()
}

fn compacted(entry: Entry) -> Entry {
    Entry { last_crc: 0, ..entry }
}

#[test]
fn appended_and_extended_objects_continue_a_point() {
    assert_eq!(restored(&head_with(&[entry(0..10, 1), entry(10..20, 2), entry(20..30, 3)])), [1, 2, 3]);
    assert_eq!(restored(&head_with(&[entry(0..10, 1), entry(10..20, 2), entry(10..30, 3)])), [1, 3]);
    assert_eq!(restored(&head_with(&[entry(0..10, 1), entry(10..20, 2), entry(0..30, 3)])), [3]);
}

#[test]
fn retention_takes_nothing_from_a_point_and_a_gap_ends_it() {
    assert_eq!(restored(&head_with(&[entry(20..30, 3)])), [1, 2, 3]);
    assert_eq!(restored(&head_with(&[entry(25..30, 3)])), [1, 2]);
}

#[test]
fn a_copy_that_was_compacted_since_does_not_continue_a_point() {
    assert_eq!(restored(&head_with(&[compacted(entry(0..30, 5))])), [1, 2]);

    let aligned =
        [compacted(entry(0..20, 5)), entry(20..30, 6), compacted(entry(30..40, 7)), entry(40..50, 8)];
    assert_eq!(restored(&head_with(&aligned)), [1, 2, 6]);
}

#[test]
fn another_history_does_not_continue_a_point() {
    let rewritten = head_with(&[entry(0..10, 1), entry(10..30, 5)]);
    assert_eq!(restored(&Head { epochs: epochs(&[(1, 0), (2, 15)]), ..rewritten.clone() }), [1, 2]);
    assert_eq!(restored(&Head { protected_until: NOW, ..rewritten }), [1, 2]);
}
