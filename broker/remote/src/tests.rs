mod continuation;
mod garbage;
mod points;

use bytes::Bytes;
use model::retention::Expiry;
use model::{LeaderEpoch, Offset, ProducerEpoch, ProducerId, TimestampMs};
use records::BatchBuilder;
use storage::{AbortedTransaction, LeaderEpochs};

use super::*;

const NOW: TimestampMs = TimestampMs(1000);

fn writer(generation: u32, epoch: i32) -> Writer {
    Writer { generation, epoch: LeaderEpoch(epoch) }
}

fn epochs(list: &[(i32, i64)]) -> LeaderEpochs {
    let mut epochs = LeaderEpochs::default();
    list.iter().for_each(|(epoch, start)| _ = epochs.assign(LeaderEpoch(*epoch), Offset(*start)));
    epochs
}

/// One record of an open transaction, whose producer id and timestamp are its offset.
fn batch(offset: i64) -> Bytes {
    let mut builder =
        BatchBuilder::new().producer(ProducerId(offset), ProducerEpoch(0), 0).transactional(true);
    builder.push(TimestampMs(offset), None, Some(b"value"), &[]);
    let mut bytes = builder.build().to_vec();
    records::patch(&mut bytes, Offset(offset), LeaderEpoch(1));
    bytes.into()
}

fn object(offsets: std::ops::Range<i64>, state: EndState, aborted: &[AbortedTransaction]) -> BuiltObject {
    let mut builder = ObjectBuilder::new(Offset(offsets.start), state, (writer(1, 3), 7), NOW);
    offsets
        .for_each(|offset| builder.push(batch(offset), Offset(offset + 1), aborted, &epochs(&[])).unwrap());
    builder.finish(i64::MAX).unwrap()
}

/// Offsets 10 to 40, in epochs 1 and 3.
fn head() -> Head {
    let mut head = Head::empty("orders", writer(1, 3), Offset(10));
    for start in [10, 20, 30] {
        head.push(
            object(start..start + 10, EndState::default(), &[]).entry,
            &epochs(&[(1, 0), (3, 25), (4, 40)]),
        );
    }
    head
}

#[test]
fn every_changed_or_missing_byte_is_detected() {
    fn check(bytes: &[u8], is_accepted: impl Fn(&[u8]) -> bool) {
        assert!(is_accepted(bytes));
        for index in 0..bytes.len() {
            let mut changed = bytes.to_vec();
            changed[index] ^= 4;
            assert!(!is_accepted(&changed) && !is_accepted(&bytes[..index]), "{index}");
        }
    }

    let BuiltObject { entry, parts, .. } = object(5..7, EndState::default(), &[]);
    let page = Page(head().objects);
    assert_eq!(Head::decode(&head().encode().unwrap()), Ok(head()));

    check(&head().encode().unwrap(), |bytes| Head::decode(bytes).is_ok());
    check(&page.encode(), |bytes| Page::decode(bytes, &page.entry(writer(1, 1), 2)).is_ok());
    check(&parts[2], |bytes| Footer::decode(bytes, &entry).is_ok());

    let footer = Footer::decode(&parts[2], &entry).unwrap();
    check(&parts[1], |bytes| footer.blocks[1].verify(bytes).is_ok());
    assert!(Footer::decode(&parts[2], &Entry { random: 8, ..entry }).is_err());
    assert_eq!(keys::parse_name(&entry.data_key("")), Some((Offset(5), writer(1, 3))));
}

#[test]
fn an_abort_is_carried_to_later_objects_and_no_lost_marker_commits() {
    let first_offset = Offset(1);
    let last_offset = Offset(9);
    let last_stable_offset = Offset(2);
    let abort =
        AbortedTransaction { producer_id: ProducerId(1), first_offset, last_offset, last_stable_offset };
    let state = object(2..3, object(1..2, EndState::default(), &[abort]).state, &[]).state;
    let later = object(3..4, state.clone(), &[]).state.producers;
    assert_eq!(state.aborted, [abort]);

    // The original has committed the second, and the third has not ended.
    let outcomes =
        Vec::from_iter(lost_markers(&later, state.offset).iter().map(|it| (it.producer_id.0, it.is_commit)));
    assert_eq!(outcomes, [(1, false), (2, false)]);
}

#[test]
fn a_log_diverges_where_it_ends_or_has_another_epoch() {
    for (list, log, expected) in [
        (&[(1, 0), (3, 25), (4, 40)][..], 0..50, None),
        (&[(3, 33)], 33..40, None),
        (&[(9, 45)], 45..50, None),
        (&[(1, 0), (3, 25)], 0..39, Some(39)),
        (&[(1, 0)], 0..50, Some(25)),
        (&[(1, 0), (2, 22)], 0..50, Some(22)),
        (&[(1, 0), (5, 4)], 0..50, Some(4)),
        (&[], 0..0, Some(0)),
    ] {
        let found = head().divergence(&epochs(list), Offset(log.start)..Offset(log.end));
        assert_eq!(found, expected.map(Offset), "{list:?} {log:?}");
    }
}

#[test]
fn only_a_later_leader_or_a_takeover_truncates_a_head() {
    for (leader, own, serving, expected) in [
        (writer(1, 5), None, Serving::NotYet, Resolution::Adopt),
        (writer(1, 5), Some(2), Serving::NotYet, Resolution::Adopt),
        (writer(1, 5), Some(4), Serving::NotYet, Resolution::Truncate),
        (writer(1, 5), Some(2), Serving::Begun, Resolution::Conflict),
        (writer(1, 3), None, Serving::NotYet, Resolution::Conflict),
        (writer(2, 2), Some(2), Serving::NotYet, Resolution::Truncate),
    ] {
        assert_eq!(head().resolve(leader, own.map(LeaderEpoch), serving), expected, "{leader:?} {own:?}");
    }
}

#[test]
fn retention_removes_only_a_prefix() {
    let mut objects = head().objects;
    let size = objects[0].data_bytes;
    let by_size = |excess_bytes| Expiry { excess_bytes, ..Default::default() }.log_start(&objects);
    assert_eq!([size - 1, 2 * size + 1].map(by_size), [None, Some(Offset(30))]);
    objects[1].retained_from = NOW;
    assert_eq!(Expiry { expired_before: Some(NOW), excess_bytes: 0 }.log_start(&objects), Some(Offset(20)));
}

fn owner(generation: u32, name: &str, identity: Option<u64>) -> Owner {
    Owner { generation, cluster_id: "same".into(), name: name.into(), identity }
}

#[test]
fn another_cluster_needs_a_higher_generation() {
    let stored = owner(2, "a", None);
    assert_eq!(Owner::decode(&stored.encode()).as_ref(), Ok(&stored));

    assert_eq!(owner(0, "a", None).claim(None), Claim::Unproven(owner(1, "a", None)));
    assert_eq!(owner(0, "a", None).claim(Some(&stored)), Claim::Holds(2));
    assert_eq!(owner(2, "b", None).claim(Some(&stored)), Claim::OnlyReads(stored.clone()));
    assert_eq!(owner(3, "b", None).claim(Some(&stored)), Claim::TakesOver(owner(3, "b", None)));
}

#[test]
fn the_same_names_with_another_identity_are_another_cluster() {
    let stored = owner(2, "a", Some(1));
    assert_eq!(Owner::decode(&stored.encode()).as_ref(), Ok(&stored));

    assert_eq!(owner(0, "a", Some(1)).claim(Some(&stored)), Claim::Holds(2));
    for identity in [None, Some(9)] {
        assert_eq!(owner(2, "a", identity).claim(Some(&stored)), Claim::OnlyReads(stored.clone()));
    }
    assert_eq!(owner(0, "a", Some(1)).claim(Some(&owner(2, "a", None))), Claim::Unproven(stored));
}

#[test]
fn only_a_head_with_flags_has_a_version_that_old_brokers_refuse() {
    let version = |head: &Head| head.encode().unwrap()[5];
    assert_eq!(version(&head()), 1);

    for flagged in [Head { has_manifests: true, ..head() }, Head { was_compacted: true, ..head() }] {
        assert_eq!(version(&flagged), 2);
        assert_eq!(Head::decode(&flagged.encode().unwrap()), Ok(flagged));
    }
}

/// No object is written without a batch, and `retention.bytes` would never delete one.
#[test]
fn a_head_that_names_an_empty_object_is_refused() {
    let decoded =
        |data_bytes| Head::decode(&head_with(&[Entry { data_bytes, ..entry(0..5, 1) }]).encode().unwrap());

    assert!(decoded(1).is_ok());
    assert!(decoded(0).is_err());
}

/// An object of one byte for each record. `id` is its random number and its time of creation.
fn entry(offsets: std::ops::Range<i64>, id: u64) -> Entry {
    Entry {
        start: Offset(offsets.start),
        end: Offset(offsets.end),
        random: id,
        created: TimestampMs(id as i64),
        data_bytes: offsets.end.abs_diff(offsets.start),
        ..object(0..1, EndState::default(), &[]).entry
    }
}

/// A head with these objects, all of epoch 1.
fn head_with(objects: &[Entry]) -> Head {
    let mut head = Head::empty("orders", writer(1, 3), objects[0].start);
    for object in objects {
        head.push(*object, &epochs(&[(1, 0)]));
    }
    Head { random: head.fingerprint(), ..head }
}

#[test]
fn a_trickle_is_stored_a_few_times_and_in_few_objects() {
    const UPLOAD_COUNT: i64 = 1000;
    let mut head = head_with(&[entry(0..1, 0)]);
    let mut written_bytes = 0;

    for offset in 1..UPLOAD_COUNT {
        let start = merge_start(&head.objects, 1, MergePolicy::Geometric, 1 << 20, |_| true);
        let object = entry(start.map_or(offset, |start| start.0)..offset + 1, 0);
        written_bytes += object.data_bytes as i64;
        head.push(object, &epochs(&[]));
        assert!(head.objects.len() <= 10);
    }
    assert!(written_bytes < 8 * UPLOAD_COUNT, "{written_bytes}");
}
