//! Apache Kafka's records are read, and ours have the same bytes.

use super::*;

/// Keys and values that Apache Kafka 4.3.1 wrote to `__consumer_offsets` (read from its segment).
const KAFKA_COMMIT_KEY: &str = "00010002673100017400000000";
const KAFKA_COMMIT: &str =
    "000400000000000000070000000304626f67000001a2046c5a96010010519d97ec1f37471d8adabbfafbbffced";
const KAFKA_RETAINED_KEY: &str = "00010002673100017400000001";
const KAFKA_RETAINED: &str = "000100000000000000050003726574000001a2046c59dc000001a2046de07c";
const KAFKA_GROUP_KEY: &str = "0002000473673178";
const KAFKA_NEW_GROUP: &str = "0003000000000000ffffffff000001a204873c2100000000";
const KAFKA_STABLE_GROUP: &str = "00030008636f6e73756d657200000001000572616e6765002769312d31366363303532642d626532382d346\
230312d393435392d386166363637366332633262000001a204873d4e00000001002769312d31366363303532642d626532382d346230312d393435\
392d3861663636373663326332620002693100026d31000a2f3132372e302e302e310000ea60000075300000000d000000000001000174ffffffff0\
0000003617367";

fn hex(text: &str) -> Bytes {
    (0..text.len())
        .step_by(2)
        .map(|position| u8::from_str_radix(&text[position..position + 2], 16).unwrap())
        .collect()
}

fn decode(key: &str, value: Option<&str>) -> GroupRecord {
    GroupRecord::decode(hex(key), value.map(hex)).unwrap()
}

#[test]
fn kafkas_records_are_read_and_written_back_byte_for_byte() {
    for (key, value) in [
        (KAFKA_COMMIT_KEY, Some(KAFKA_COMMIT)),
        (KAFKA_RETAINED_KEY, Some(KAFKA_RETAINED)),
        (KAFKA_COMMIT_KEY, None),
        (KAFKA_GROUP_KEY, Some(KAFKA_NEW_GROUP)),
        (KAFKA_GROUP_KEY, Some(KAFKA_STABLE_GROUP)),
        (KAFKA_GROUP_KEY, None),
    ] {
        let record = decode(key, value);
        assert_eq!(record.encode().unwrap(), (hex(key), value.map(hex)));
    }
}

/// A group that Apache Kafka wrote keeps working.
#[test]
fn kafkas_group_is_taken_over() {
    let mut harness = Harness::new();
    for (key, value) in [(KAFKA_COMMIT_KEY, KAFKA_COMMIT), (KAFKA_GROUP_KEY, KAFKA_STABLE_GROUP)] {
        harness.log.push((hex(key), Some(hex(value))));
    }

    harness.fail_over();
    let committed = harness.coordinator.offsets().get("g1", "t", 0).map(|committed| committed.offset);
    assert_eq!((committed, harness.state("g1")), (Some(7), Some(GroupState::Empty)));

    let described = harness.coordinator.describe_group("sg1x", 6);
    assert_eq!(
        (described.group_state.as_str(), &described.members[0].member_assignment[..]),
        ("Stable", &b"asg"[..])
    );

    let restarted = harness.join(Join::new("sg1x").instance("i1"));
    assert_eq!((restarted.generation_id, restarted.skip_assignment), (1, true));

    // Other than its member ids and time, what we write is what Kafka wrote.
    let GroupRecord::Group { value: Some(kafka), .. } = decode(KAFKA_GROUP_KEY, Some(KAFKA_STABLE_GROUP))
    else {
        panic!("a group")
    };

    let (key, value) = harness.log.last().unwrap().clone();
    let GroupRecord::Group { value: Some(ours), .. } = GroupRecord::decode(key, value).unwrap() else {
        panic!("a group")
    };

    let mut expected = kafka.clone();
    expected.leader = Some(restarted.member_id.clone());
    expected.members[0].member_id = restarted.member_id;
    expected.members[0].session_timeout = 10_000;
    assert_eq!(ours, expected);
}

/// Version 0 of the key, as brokers before 0.9 wrote it.
#[test]
fn the_oldest_commits_are_read() {
    let mut harness = Harness::new();
    let key = GroupRecordKey::LegacyOffsetCommit(LegacyOffsetCommitKey {
        group: "g".to_owned(),
        topic: "t".to_owned(),
        partition: 1,
    });
    let value =
        LegacyOffsetCommitValue { offset: 42, metadata: "m".to_owned(), commit_timestamp: WALL_AT_START };
    harness.log.push((key.encode().unwrap(), Some(wire::encode_versioned(&value, 0).unwrap())));
    harness.fail_over();
    assert_eq!(harness.fetch("g", "t", 1), 42);
}

#[test]
fn corrupt_and_unknown_records_give_different_errors() {
    let unknown = GroupRecord::decode(hex("7fff0001"), Some(hex("0000")));
    assert!(matches!(unknown, Err(DecodeError::UnknownType { .. })), "{unknown:?}");
    for end in 0..KAFKA_COMMIT.len() / 2 {
        let value = hex(KAFKA_COMMIT).slice(..end);
        assert!(GroupRecord::decode(hex(KAFKA_COMMIT_KEY), Some(value)).is_err(), "truncated at {end}");
    }
    let newer = GroupRecord::decode(hex(KAFKA_GROUP_KEY), Some(hex("0063")));
    assert!(matches!(newer, Err(DecodeError::UnknownVersion { .. })), "{newer:?}");
}

/// Corrupt bytes decode to an error or to a consistent group.
#[test]
fn flipped_bits_never_load_an_inconsistent_group() {
    let key = hex(KAFKA_GROUP_KEY);
    let value = hex(KAFKA_STABLE_GROUP);
    let mut groups = 0;
    for position in 0..value.len() {
        for bit in 0..8 {
            let mut changed = value.to_vec();
            changed[position] ^= 1 << bit;
            let Ok(record) = GroupRecord::decode(key.clone(), Some(Bytes::from(changed))) else { continue };
            groups += 1;
            let mut harness = Harness::new();
            harness
                .coordinator
                .apply(&record, RecordPosition { offset: Offset(0), producer_id: ProducerId::NONE });
            harness.coordinator.start(harness.now);
            harness.coordinator.group("sg1x").unwrap().1.check();
            harness.start_join(Join::new("sg1x").instance("i1"));
        }
    }
    assert!(groups > 500, "{groups}");
}

#[test]
fn an_inconsistent_group_record_is_repaired() {
    let GroupRecord::Group { group_id, value: Some(mut value) } =
        decode(KAFKA_GROUP_KEY, Some(KAFKA_STABLE_GROUP))
    else {
        panic!("a group")
    };

    value.members.push(value.members[0].clone());
    value.leader = Some("nobody".to_owned());
    value.protocol = None;

    let mut harness = Harness::new();
    let record = GroupRecord::Group { group_id, value: Some(value) };
    harness.coordinator.apply(&record, RecordPosition { offset: Offset(0), producer_id: ProducerId::NONE });

    let (_, group) = harness.coordinator.group("sg1x").unwrap();
    group.check();
    assert_eq!((group.member_count(), group.protocol.as_deref()), (1, Some("")));
}

/// Transactional offsets take effect at their marker, unless a later commit replaced them.
#[test]
fn transactional_offsets_wait_for_their_marker() {
    let commit = |offset: i64| {
        let key = OffsetCommitKey { group: "g".to_owned(), topic: "t".to_owned(), partition: 0 };
        GroupRecord::Offset { key, value: Some(OffsetCommitValue { offset, ..Default::default() }) }
    };
    let position =
        |offset, producer_id| RecordPosition { offset: Offset(offset), producer_id: ProducerId(producer_id) };
    let mut harness = Harness::new();
    harness.coordinator.apply(&commit(1), position(0, -1));
    harness.coordinator.apply(&commit(2), position(1, 77));
    let pending = OffsetFetchRequestGroup { group_id: "g".to_owned(), topics: None, ..Default::default() };
    let fetched = |harness: &Harness, require_stable| {
        let response = harness.coordinator.fetch_offsets(&pending, 8, require_stable, &Topics);
        let partition = &response.topics[0].partitions[0];
        (partition.committed_offset, ErrorCode::from_code(partition.error_code))
    };
    assert_eq!(fetched(&harness, true), (-1, ErrorCode::UnstableOffsetCommit));
    assert_eq!(fetched(&harness, false), (1, ErrorCode::None));
    harness.coordinator.apply_end_transaction(ProducerId(77), true);
    assert_eq!(fetched(&harness, true), (2, ErrorCode::None));

    harness.coordinator.apply(&commit(3), position(2, 77));
    harness.coordinator.apply_end_transaction(ProducerId(77), false);
    assert_eq!(fetched(&harness, true), (2, ErrorCode::None), "aborted");

    harness.coordinator.apply(&commit(4), position(3, 77));
    harness.coordinator.apply(&commit(5), position(4, -1));
    harness.coordinator.apply_end_transaction(ProducerId(77), true);
    assert_eq!(fetched(&harness, true), (5, ErrorCode::None), "the later one in the log");
}
