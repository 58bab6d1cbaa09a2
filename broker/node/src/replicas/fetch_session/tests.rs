use std::ops::Range;
use std::time::Duration;

use model::{BrokerEpoch, LeaderEpoch, NodeId};

use super::admission::EVICTION_IDLE;
use super::*;
use crate::replicas::FollowerId;

const SIZE_BYTES_MAX: usize = 64 << 20;

const UNCHANGED: PartitionResult = PartitionResult {
    error: ErrorCode::None,
    high_watermark: Offset(0),
    log_start_offset: Offset(0),
    has_records: false,
    redirects: false,
    activity: Activity::Active,
};
const RECORDS: PartitionResult =
    PartitionResult { high_watermark: Offset(5), has_records: true, ..UNCHANGED };
const FAILED: PartitionResult = PartitionResult { error: ErrorCode::KafkaStorageError, ..UNCHANGED };
const IDLE: PartitionResult = PartitionResult { activity: Activity::Idle, ..UNCHANGED };

#[derive(Clone)]
struct Client<'a> {
    sessions: &'a FetchSessions,
    /// The id that the broker draws for this client's session.
    id: i32,
    epoch: i32,
    uses_topic_ids: bool,
    conditions: ReadConditions,
    now: Instant,
}

fn consumer(sessions: &FetchSessions, id: i32) -> Client<'_> {
    Client {
        sessions,
        id,
        epoch: INITIAL_EPOCH,
        uses_topic_ids: false,
        conditions: ReadConditions::default(),
        now: Instant::default(),
    }
}

fn follower(sessions: &FetchSessions, broker_epoch: BrokerEpoch) -> Client<'_> {
    let mut client = consumer(sessions, 100);
    client.conditions.follower = Some(FollowerId { node_id: NodeId(2), broker_epoch });
    client
}

impl Client<'_> {
    /// Makes a full fetch. Returns the client if it gets a session.
    fn open(mut self, partitions: Vec<PartitionFetch>) -> Option<Self> {
        let results = vec![UNCHANGED; partitions.len()];
        let context = self.request(partitions, &[]).unwrap();

        let session_id = self.respond(&context, &results).session_id;
        if session_id == NO_SESSION {
            return None;
        }
        assert_eq!(session_id, self.id);
        Some(self)
    }

    fn request(
        &mut self,
        partitions: Vec<PartitionFetch>,
        forgotten: &[PartitionFetch],
    ) -> Result<FetchContext, ErrorCode> {
        let request = SessionRequest {
            id: if self.epoch == INITIAL_EPOCH { NO_SESSION } else { self.id },
            epoch: self.epoch,
            uses_topic_ids: self.uses_topic_ids,
            partitions,
            forgotten: forgotten.iter().map(PartitionFetch::key).collect(),
            conditions: &self.conditions,
        };
        self.epoch += 1;
        self.sessions.begin(request, self.now)
    }

    fn respond(&self, context: &FetchContext, results: &[PartitionResult]) -> SessionResponse {
        self.sessions.finish(context, &self.conditions, results, self.now, || self.id as u64)
    }

    fn update(&mut self, partitions: Vec<PartitionFetch>) -> FetchContext {
        self.request(partitions, &[]).unwrap()
    }

    fn forget(&mut self, partitions: &[PartitionFetch]) -> FetchContext {
        self.request(Vec::new(), partitions).unwrap()
    }

    fn close(&mut self) {
        self.epoch = FINAL_EPOCH;
        self.update(Vec::new());
    }

    /// Makes a fetch that names no partition and has these results. Returns which of them the response includes.
    fn poll(&mut self, results: &[PartitionResult]) -> Vec<bool> {
        let context = self.update(Vec::new());
        self.respond(&context, results).included
    }

    /// Makes a fetch that finds all partitions idle. Returns those that it has read.
    fn read_idle(&mut self, named: Vec<PartitionFetch>) -> Vec<PartitionFetch> {
        let context = self.update(named);
        let response = self.respond(&context, &vec![IDLE; context.partitions.len()]);
        assert_eq!(response.session_id, self.id);
        context.partitions
    }
}

fn partition(index: i32) -> PartitionFetch {
    PartitionFetch {
        topic: TopicKey::Name("t".into()),
        partition: index,
        current_leader_epoch: LeaderEpoch::NONE,
        fetch_offset: Offset(0),
        last_fetched_epoch: LeaderEpoch::NONE,
        log_start_offset: Offset::UNKNOWN,
        max_bytes: 1,
    }
}

fn partition_at(index: i32, fetch_offset: Offset) -> PartitionFetch {
    PartitionFetch { fetch_offset, ..partition(index) }
}

fn partitions(indexes: Range<i32>) -> Vec<PartitionFetch> {
    indexes.map(partition).collect()
}

fn topics_with_longest_names(numbers: Range<i32>) -> Vec<PartitionFetch> {
    let topics = numbers.map(|number| TopicKey::Name(format!("{number:032767}").into()));
    topics.map(|topic| PartitionFetch { topic, ..partition(0) }).collect()
}

#[track_caller]
fn assert_empty(sessions: &FetchSessions) {
    assert_eq!(sessions.len(), 0);
    assert_eq!(sessions.size_bytes.load(Relaxed), 0);
}

#[test]
fn an_incremental_response_has_only_changes_and_rotates_partitions_with_records() {
    let sessions = FetchSessions::new(10, SIZE_BYTES_MAX);
    let mut client = consumer(&sessions, 7).open(partitions(0..3)).unwrap();

    assert_eq!(client.poll(&[RECORDS, UNCHANGED, UNCHANGED]), [true, false, false]);

    let next = client.update(vec![partition_at(0, Offset(5))]);
    assert_eq!(next.partitions, [partition(1), partition(2), partition_at(0, Offset(5))]);
}

#[test]
fn wrong_epochs_and_unknown_sessions_are_refused() {
    let sessions = FetchSessions::new(10, SIZE_BYTES_MAX);
    let client = consumer(&sessions, 7).open(partitions(0..1)).unwrap();
    let error_for = |mut client: Client<'_>| client.request(Vec::new(), &[]).unwrap_err();

    assert_eq!(error_for(Client { epoch: 5, ..client.clone() }), ErrorCode::InvalidFetchSessionEpoch);
    assert_eq!(error_for(Client { id: 8, ..client.clone() }), ErrorCode::FetchSessionIdNotFound);
    assert_eq!(error_for(Client { uses_topic_ids: true, ..client }), ErrorCode::FetchSessionTopicIdError);
}

#[test]
fn forgetting_all_partitions_closes_the_session() {
    let sessions = FetchSessions::new(10, SIZE_BYTES_MAX);
    let mut client = consumer(&sessions, 7).open(partitions(0..1)).unwrap();

    let context = client.forget(&[partition(0)]);

    assert!(matches!(context.kind, FetchKind::Sessionless));
    assert_eq!(context.partitions, []);
    assert_empty(&sessions);
}

/// Unknown topics with the longest possible names must not make sessions grow without bound.
#[test]
fn sessions_hold_a_bounded_count_of_bytes() {
    let sessions = FetchSessions::new(1000, SIZE_BYTES_MAX);
    let topics = topics_with_longest_names(0..400);

    let mut admitted = Vec::new();
    for id in 1..=10 {
        admitted.extend(consumer(&sessions, id).open(topics.clone()));
        assert!(sessions.size_bytes.load(Relaxed) <= SIZE_BYTES_MAX);
    }
    assert!(admitted.iter().map(|client| client.id).eq(1..=5));

    // A session that grows beyond the limit is closed, and its memory is freed.
    let grown = admitted[0].update(topics_with_longest_names(400..800));
    assert!(matches!(grown.kind, FetchKind::Sessionless));
    assert_eq!(sessions.len(), 4);

    // Updating and forgetting partitions keeps the accounting right.
    let updated = admitted[1].update(topics.clone());
    assert!(matches!(updated.kind, FetchKind::Incremental(_)));
    admitted[1].forget(&topics);
    for client in &mut admitted[2..] {
        client.close();
    }
    assert_empty(&sessions);
}

#[test]
fn a_full_cache_evicts_only_idle_sessions() {
    let sessions = FetchSessions::new(2, SIZE_BYTES_MAX);
    consumer(&sessions, 1).open(partitions(0..1)).unwrap();
    consumer(&sessions, 2).open(partitions(0..1)).unwrap();

    let mut third = consumer(&sessions, 3);
    assert!(third.clone().open(partitions(0..1)).is_none());

    third.now = third.now + EVICTION_IDLE + Duration::from_secs(1);
    assert!(third.open(partitions(0..1)).is_some());
    assert_eq!(sessions.len(), 2);
}

#[test]
fn an_error_and_the_recovery_from_it_are_both_sent() {
    let sessions = FetchSessions::new(2, SIZE_BYTES_MAX);
    let mut client = consumer(&sessions, 1).open(partitions(0..1)).unwrap();
    let mut is_sent = |result| client.poll(&[result])[0];

    assert!(!is_sent(UNCHANGED));
    assert!(is_sent(FAILED));
    assert!(is_sent(UNCHANGED));
    assert!(!is_sent(UNCHANGED));
}

#[test]
fn an_idle_partition_is_read_again_only_if_it_is_named_or_the_conditions_change() {
    let sessions = FetchSessions::new(2, SIZE_BYTES_MAX);
    let mut client = consumer(&sessions, 1).open(partitions(0..3)).unwrap();
    assert_eq!(client.read_idle(vec![]), partitions(0..3));
    assert_eq!(client.read_idle(vec![]), []);

    assert_eq!(client.read_idle(vec![partition_at(1, Offset(7))]), [partition_at(1, Offset(7))]);

    client.conditions.acl_version = Some(1);
    assert_eq!(client.read_idle(vec![]), [partition(0), partition_at(1, Offset(7)), partition(2)]);
    assert_eq!(client.read_idle(vec![]), []);
}

#[test]
fn a_follower_gets_the_memory_of_consumers_and_of_its_previous_process() {
    let sessions = FetchSessions::new(10, 10 * partition(0).size_bytes());
    consumer(&sessions, 1).open(partitions(0..6)).unwrap();
    consumer(&sessions, 2).open(partitions(0..3)).unwrap();
    assert!(consumer(&sessions, 3).open(partitions(0..3)).is_none());

    assert!(follower(&sessions, BrokerEpoch(1)).open(partitions(0..11)).is_none());
    assert_eq!(sessions.len(), 2, "no session is evicted in vain");

    assert!(follower(&sessions, BrokerEpoch(1)).open(partitions(0..5)).is_some());
    assert_eq!(sessions.len(), 2, "evicting one consumer is enough");

    assert!(follower(&sessions, BrokerEpoch(1)).open(partitions(0..9)).is_none());
    assert_eq!(sessions.len(), 2, "a process does not evict its own session");

    assert!(follower(&sessions, BrokerEpoch(2)).open(partitions(0..9)).is_some());
    assert_eq!(sessions.len(), 1);
}

#[test]
fn the_limits_hold_across_shards_and_threads() {
    let sessions = FetchSessions::new(100, SIZE_BYTES_MAX);
    let ids: Vec<i32> = (1..=320).collect();
    let open_and_grow = |id| {
        if let Some(mut client) = consumer(&sessions, id).open(partitions(0..2)) {
            client.update(vec![partition(2)]);
        }
    };

    std::thread::scope(|scope| {
        for thread_ids in ids.chunks(10) {
            scope.spawn(move || thread_ids.iter().copied().for_each(open_and_grow));
        }
    });
    assert_eq!(sessions.len(), 100);
    assert_eq!(sessions.size_bytes.load(Relaxed), 100 * 3 * partition(0).size_bytes());

    for id in ids {
        sessions.forget(id);
    }
    assert_empty(&sessions);
}
