use super::*;

const SIZE_BYTES_MAX: usize = 64 << 20;
static CONSUMER: ReadConditions = ReadConditions {
    deposed_count: 0,
    reads_committed: false,
    follower: None,
    reads_followers: false,
    preferred_brokers: Vec::new(),
    acl_version: None,
};

fn fetch(partition: i32, offset: i64) -> PartitionFetch {
    PartitionFetch {
        topic: TopicKey::Name("t".into()),
        partition,
        current_leader_epoch: -1,
        fetch_offset: offset,
        last_fetched_epoch: -1,
        log_start_offset: -1,
        max_bytes: 1,
    }
}

fn request(id: i32, epoch: i32, partitions: Vec<PartitionFetch>) -> SessionRequest<'static> {
    SessionRequest { id, epoch, uses_topic_ids: false, partitions, forgotten: vec![], conditions: &CONSUMER }
}

fn result(high_watermark: i64, has_records: bool) -> PartitionResult {
    PartitionResult {
        error: ErrorCode::None,
        high_watermark,
        log_start_offset: 0,
        has_records,
        redirects: false,
        activity: Activity::Active,
    }
}

fn open(sessions: &FetchSessions, count: i32, now: Instant, id: u64) -> i32 {
    let partitions = (0..count).map(|partition| fetch(partition, 0)).collect();
    let context = sessions.begin(request(0, 0, partitions), now).unwrap();
    let results = vec![result(0, false); count as usize];
    sessions.finish(&context, false, &CONSUMER, &results, now, || id).0
}

#[test]
fn an_incremental_response_has_only_changes_and_rotates_partitions_with_records() {
    let sessions = FetchSessions::new(10, SIZE_BYTES_MAX);
    let now = Instant::default();
    let id = open(&sessions, 3, now, 7);
    assert_eq!(id, 7);
    let context = sessions.begin(request(id, 1, vec![]), now).unwrap();
    let results = [result(5, true), result(0, false), result(0, false)];
    let (_, included) = sessions.finish(&context, false, &CONSUMER, &results, now, || 1);
    assert_eq!(included, [true, false, false]);
    let context = sessions.begin(request(id, 2, vec![fetch(0, 5)]), now).unwrap();
    let order: Vec<_> = context.partitions.iter().map(|p| (p.partition, p.fetch_offset)).collect();
    assert_eq!(order, [(1, 0), (2, 0), (0, 5)]);
}

#[test]
fn wrong_epochs_and_unknown_sessions_are_refused() {
    let sessions = FetchSessions::new(10, SIZE_BYTES_MAX);
    let now = Instant::default();
    let id = open(&sessions, 1, now, 7);
    assert_eq!(sessions.begin(request(id, 5, vec![]), now).err(), Some(ErrorCode::InvalidFetchSessionEpoch));
    assert_eq!(sessions.begin(request(8, 1, vec![]), now).err(), Some(ErrorCode::FetchSessionIdNotFound));
    let with_ids = SessionRequest { uses_topic_ids: true, ..request(id, 1, vec![]) };
    assert_eq!(sessions.begin(with_ids, now).err(), Some(ErrorCode::FetchSessionTopicIdError));
}

#[test]
fn forgetting_all_partitions_closes_the_session() {
    let sessions = FetchSessions::new(10, SIZE_BYTES_MAX);
    let now = Instant::default();
    let id = open(&sessions, 1, now, 7);
    let mut forget = request(id, 1, vec![]);
    forget.forgotten = vec![(TopicKey::Name("t".into()), 0)];
    assert!(
        matches!(sessions.begin(forget, now), Ok(FetchContext { partitions, kind: FetchKind::Sessionless }) if partitions.is_empty())
    );
    assert_eq!(sessions.len(), 0);
    assert_eq!(sessions.size_bytes.load(Relaxed), 0);
}

/// Unknown topics with the longest possible names must not make sessions grow without bound.
#[test]
fn sessions_hold_a_bounded_count_of_bytes() {
    let sessions = FetchSessions::new(1000, SIZE_BYTES_MAX);
    let now = Instant::default();
    let long = |index: usize| PartitionFetch {
        topic: TopicKey::Name(format!("{index:032767}").into()),
        ..fetch(0, 0)
    };

    let mut opened = Vec::new();
    for id in 1..=10 {
        let partitions: Vec<_> = (0..400).map(long).collect();
        let context = sessions.begin(request(0, 0, partitions), now).unwrap();
        let results = vec![result(0, false); 400];
        opened.push(sessions.finish(&context, false, &CONSUMER, &results, now, || id).0);
        assert!(sessions.size_bytes.load(Relaxed) <= SIZE_BYTES_MAX);
    }

    assert_eq!(opened, [1, 2, 3, 4, 5, 0, 0, 0, 0, 0]);

    // A session that grows beyond the limit is closed, and its memory is freed.
    let more: Vec<_> = (400..800).map(long).collect();
    assert!(matches!(
        sessions.begin(request(1, 1, more), now),
        Ok(FetchContext { kind: FetchKind::Sessionless, .. })
    ));
    assert_eq!(sessions.len(), 4);

    // Updating and forgetting partitions keeps the accounting right.
    let again = sessions.begin(request(2, 1, (0..400).map(long).collect()), now);
    assert!(matches!(again, Ok(FetchContext { kind: FetchKind::Incremental(_), .. })));

    let mut forget = request(2, 2, vec![]);
    forget.forgotten = (0..400).map(|index| long(index).key()).collect();
    sessions.begin(forget, now).unwrap();
    for id in 3..=5 {
        sessions.begin(request(id, -1, vec![]), now).unwrap();
    }

    assert_eq!((sessions.len(), sessions.size_bytes.load(Relaxed)), (0, 0));
}

#[test]
fn a_full_cache_evicts_only_idle_sessions() {
    let sessions = FetchSessions::new(2, SIZE_BYTES_MAX);
    let now = Instant::default();
    assert_eq!(open(&sessions, 1, now, 1), 1);
    assert_eq!(open(&sessions, 1, now, 2), 2);
    assert_eq!(open(&sessions, 1, now, 3), 0);
    let later = now + EVICTION_IDLE + Duration::from_secs(1);
    assert_eq!(open(&sessions, 1, later, 3), 3);
    assert_eq!(sessions.len(), 2);
}

#[test]
fn an_error_and_the_recovery_from_it_are_both_sent() {
    let sessions = FetchSessions::new(2, SIZE_BYTES_MAX);
    let now = Instant::default();
    let id = open(&sessions, 1, now, 1);
    let mut epoch = 0;
    let mut round = |result: PartitionResult| {
        epoch += 1;
        let context = sessions.begin(request(id, epoch, vec![]), now).unwrap();
        sessions.finish(&context, false, &CONSUMER, &[result], now, || 1).1[0]
    };
    assert!(!round(result(0, false)));
    assert!(round(PartitionResult { error: ErrorCode::KafkaStorageError, ..result(0, false) }));
    assert!(round(result(0, false)));
    assert!(!round(result(0, false)));
}

#[test]
fn an_idle_partition_is_read_again_only_if_it_is_named_or_the_conditions_change() {
    let sessions = FetchSessions::new(2, SIZE_BYTES_MAX);
    let now = Instant::default();
    let id = open(&sessions, 3, now, 1);
    let with_acls = ReadConditions { acl_version: Some(1), ..CONSUMER.clone() };
    let rounds = [
        (vec![], &CONSUMER, vec![0, 1, 2]),
        (vec![], &CONSUMER, vec![]),
        (vec![fetch(1, 7)], &CONSUMER, vec![1]),
        (vec![], &with_acls, vec![0, 1, 2]),
        (vec![], &with_acls, vec![]),
    ];

    for (epoch, (named, conditions, expected)) in (1..).zip(rounds) {
        let context =
            sessions.begin(SessionRequest { conditions, ..request(id, epoch, named) }, now).unwrap();
        assert_eq!(Vec::from_iter(context.partitions.iter().map(|it| it.partition)), expected);
        let idle = vec![PartitionResult { activity: Activity::Idle, ..result(0, false) }; expected.len()];
        assert_eq!(sessions.finish(&context, false, conditions, &idle, now, || 1).0, id);
    }
}

#[test]
fn a_follower_gets_the_memory_of_consumers_and_of_its_previous_process() {
    let sessions = FetchSessions::new(10, 10 * fetch(0, 0).size_bytes());
    let now = Instant::default();
    assert_eq!(
        [open(&sessions, 6, now, 1), open(&sessions, 3, now, 2), open(&sessions, 3, now, 3)],
        [1, 2, 0]
    );

    for (count, epoch, expected) in [(11, 1, (0, 2)), (5, 1, (4, 2)), (9, 1, (0, 2)), (9, 2, (4, 1))] {
        let follower = ReadConditions { follower: Some((NodeId(2), BrokerEpoch(epoch))), ..CONSUMER.clone() };
        let context =
            sessions.begin(request(0, 0, (0..count).map(|index| fetch(index, 0)).collect()), now).unwrap();
        let (id, _) =
            sessions.finish(&context, false, &follower, &vec![result(0, false); count as usize], now, || 4);
        assert_eq!((id, sessions.len()), expected);
    }
}

#[test]
fn the_limits_hold_across_shards_and_threads() {
    let sessions = FetchSessions::new(100, SIZE_BYTES_MAX);
    let now = Instant::default();
    std::thread::scope(|scope| {
        for thread in 0..32 {
            let sessions = &sessions;
            scope.spawn(move || {
                let ids = (1..=10).map(|index| open(sessions, 2, now, thread * 10 + index));
                for id in ids.filter(|id| *id != 0) {
                    sessions.begin(request(id, 1, vec![fetch(2, 0)]), now).unwrap();
                }
            });
        }
    });
    assert_eq!((sessions.len(), sessions.size_bytes.load(Relaxed)), (100, 300 * fetch(0, 0).size_bytes()));

    (1..=320).for_each(|id| sessions.forget(id));
    assert_eq!((sessions.len(), sessions.size_bytes.load(Relaxed)), (0, 0));
}
