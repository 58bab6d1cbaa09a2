//! Drives a coordinator through requests, timers and reloads of its log.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use model::ErrorCode::{
    ConcurrentTransactions, InvalidProducerIdMapping, InvalidTxnState, ProducerFenced,
    TransactionalIdNotFound,
};
use model::{ErrorCode, Instant, PartitionIndex, ProducerId, TimestampMs, TopicPartition};
use wire::ListTransactionsRequest;

use crate::metadata::TransactionMetadata;
use crate::*;

const V0: TransactionVersion = TransactionVersion::V0;
const V2: TransactionVersion = TransactionVersion::V2;
const TIMEOUT_MS: i32 = 60_000;
const COMMIT: bool = true;
const ABORT: bool = false;

/// A coordinator with its log and clock. Requests are for the transactional id `id`, and follow `version`.
struct World {
    coordinator: TransactionCoordinator,
    log: Vec<(Bytes, Option<Bytes>)>,
    elapsed: Duration,
    /// How far the wall clock has been set forward.
    step_ms: i64,
    version: TransactionVersion,
    id: String,
    producer_id_count: i64,
}

fn partition(index: i32) -> TopicPartition {
    TopicPartition::new("orders", PartitionIndex(index))
}

impl World {
    fn new(version: TransactionVersion) -> Self {
        let coordinator = TransactionCoordinator::new(Arc::default());
        let id = "shop".to_owned();
        Self {
            coordinator,
            log: Vec::new(),
            elapsed: Duration::ZERO,
            step_ms: 0,
            version,
            id,
            producer_id_count: 0,
        }
    }

    /// A world whose producer has the last epoch that a client gets.
    fn exhausted(version: TransactionVersion) -> (Self, Producer) {
        let mut world = Self::new(version);
        let producer = Producer::new(77, i16::MAX - 1);
        let metadata = TransactionMetadata::empty(producer, TIMEOUT_MS, world.wall_clock());
        world.accept(world.coordinator.change(&world.id, metadata));
        (world, producer)
    }

    fn now(&self) -> Instant {
        Instant::from_origin(self.elapsed)
    }

    fn wall_clock(&self) -> TimestampMs {
        TimestampMs(1_000_000 + self.step_ms + self.elapsed.as_millis() as i64)
    }

    fn accept(&mut self, decision: Decision) {
        self.log.extend(decision.records().iter().map(|record| record.encode(self.version).unwrap()));
        self.coordinator.accept(decision, self.now());
    }

    fn request(&mut self, request: Request<'_>) -> Result<Response, ErrorCode> {
        let mut context =
            Context { now: self.wall_clock(), cluster_version: self.version, unused_producer_id: None };
        loop {
            if let RequestOutcome::Decided(decision, response) =
                self.coordinator.decide(&self.id, request, &context)
            {
                self.accept(decision);
                return response;
            }
            assert_eq!(context.unused_producer_id.replace(ProducerId(self.producer_id_count)), None);
            self.producer_id_count += 1;
        }
    }

    fn init(&mut self, current: Option<Producer>) -> Result<Producer, ErrorCode> {
        self.request(Request::Init { timeout_ms: TIMEOUT_MS, current }).map(|response| response.producer)
    }

    fn add(&mut self, producer: Producer, index: i32) -> Result<(), ErrorCode> {
        let partitions = &[partition(index)];
        self.request(Request::AddPartitions { producer, partitions, version: self.version }).map(drop)
    }

    fn begin(&mut self) -> Producer {
        let producer = self.init(None).unwrap();
        self.add(producer, 0).unwrap();
        producer
    }

    fn end(&mut self, producer: Producer, is_commit: bool) -> Result<Producer, ErrorCode> {
        self.request(Request::End { producer, is_commit, version: self.version })
            .map(|response| response.producer)
    }

    fn complete(&mut self) -> Markers {
        let markers = self.coordinator.markers(&self.id).unwrap();
        self.accept(self.coordinator.complete(&self.id, self.wall_clock()).unwrap());
        markers
    }

    fn advance(&mut self, seconds: u64) {
        self.elapsed += Duration::from_secs(seconds);
        while let Some(decision) = self.coordinator.on_timer(self.now(), self.wall_clock(), self.version) {
            self.accept(decision);
        }
    }

    fn reload(&mut self) {
        self.coordinator = TransactionCoordinator::new(Arc::default());
        for (key, value) in self.log.clone() {
            self.coordinator.apply(TransactionRecord::decode(key, value).unwrap());
        }
        self.coordinator.on_loaded(self.now(), self.wall_clock());
    }

    fn state(&self) -> Result<String, ErrorCode> {
        self.coordinator.describe(&self.id).map(|described| described.transaction_state)
    }
}

#[test]
fn the_original_protocol_keeps_the_epoch_and_repeats_only_the_same_result() {
    let mut world = World::new(V0);
    let producer = world.init(None).unwrap();
    assert_eq!(world.end(producer, ABORT), Err(InvalidTxnState));

    for index in [2, 0, 2] {
        world.add(producer, index).unwrap();
    }

    assert_eq!(world.log.len(), 3, "a partition that is added again needs no record");
    assert_eq!(world.end(producer, COMMIT), Ok(producer));
    assert_eq!(world.end(producer, COMMIT), Err(ConcurrentTransactions));
    assert_eq!(world.end(producer, ABORT), Err(InvalidTxnState));
    assert_eq!(world.add(producer, 1), Err(ConcurrentTransactions));

    let topics = vec![("orders".to_owned(), vec![0, 2])];
    assert_eq!(world.complete(), Markers { producer, is_commit: true, version: V0, topics });
    assert_eq!(world.end(producer, COMMIT), Ok(producer));
    assert_eq!(world.end(producer, ABORT), Err(InvalidTxnState));
}

#[test]
fn version_2_bumps_the_epoch_and_tells_a_retry_from_the_next_transaction() {
    let mut world = World::new(V2);
    let first = world.begin();
    let second = world.end(first, COMMIT).unwrap();
    assert_eq!(second, first.bumped());
    assert_eq!(world.end(first, COMMIT), Err(ConcurrentTransactions));
    assert_eq!(world.add(second, 0), Err(ConcurrentTransactions));
    assert_eq!(world.complete().producer, second);
    assert_eq!(world.end(first, COMMIT), Ok(second));
    assert_eq!(world.end(first, ABORT), Err(InvalidTxnState));
    assert_eq!(world.end(second, COMMIT), Err(InvalidTxnState));
    assert_eq!(world.add(first, 0), Err(ProducerFenced), "a late write must not begin a transaction");

    let third = world.end(second, ABORT).unwrap();
    assert_eq!(world.complete().topics, []);
    assert_eq!(world.end(first, COMMIT), Err(ProducerFenced));
    world.add(third, 0).unwrap();
    assert_eq!(
        world.end(second, ABORT),
        Err(ProducerFenced),
        "a late abort must not end the next transaction"
    );
}

#[test]
fn a_new_producer_aborts_and_fences_the_previous_one() {
    for version in [V0, V2] {
        let mut world = World::new(version);
        let old = world.begin();
        assert_eq!(world.init(None), Err(ConcurrentTransactions));
        assert_eq!(world.init(None), Err(ConcurrentTransactions));

        let markers = world.complete();
        assert_eq!((markers.producer, markers.is_commit), (old.bumped(), false));
        let new = world.begin();
        assert_eq!(new, old.bumped().bumped());
        assert_eq!(world.add(old, 0), Err(ProducerFenced));
        assert_eq!(world.end(old, COMMIT), Err(ProducerFenced));
        assert_eq!(world.init(Some(old)), Err(ProducerFenced));
        assert_eq!(world.state().unwrap(), "Ongoing");
    }
}

#[test]
fn a_producer_bumps_its_own_epoch_once_however_often_it_retries() {
    let mut world = World::new(V0);
    let first = world.init(None).unwrap();
    for _ in 0..3 {
        assert_eq!(world.init(Some(first)), Ok(first.bumped()));
    }
    world.init(None).unwrap();
    assert_eq!(world.init(Some(first)), Err(ProducerFenced));
    assert_eq!(world.init(Some(first.bumped())), Err(ProducerFenced));
}

#[test]
fn unknown_ids_and_producers_and_invalid_requests_are_rejected() {
    let mut world = World::new(V2);
    let stranger = Producer::new(9, 0);
    assert_eq!(world.add(stranger, 0), Err(InvalidProducerIdMapping));

    world.begin();
    assert_eq!(world.end(stranger, COMMIT), Err(InvalidProducerIdMapping));
    assert_eq!(world.init(Some(stranger)), Err(ProducerFenced));

    let validate = |id, timeout_ms| {
        Request::Init { timeout_ms, current: None }.validate(id, &TransactionConfig::default())
    };
    assert_eq!(validate("", 1), Err(ErrorCode::InvalidRequest));
    assert_eq!(validate("a", 0), Err(ErrorCode::InvalidTransactionTimeout));
    assert_eq!(validate("a", 900_001), Err(ErrorCode::InvalidTransactionTimeout));
    assert_eq!(validate("a", 900_000), Ok(()));
}

#[test]
fn verification_names_the_partitions_that_were_not_added() {
    let mut world = World::new(V0);
    let producer = world.begin();
    let verify = Request::VerifyPartitions { producer, partitions: &[partition(0), partition(1)] };
    assert_eq!(world.request(verify).unwrap().unverified, [partition(1)].into());
    world.end(producer, ABORT).unwrap();
    assert_eq!(world.request(verify), Err(ConcurrentTransactions));
    world.complete();
    assert_eq!(world.request(verify).unwrap().unverified.len(), 2);
}

#[test]
fn the_last_epoch_leads_to_a_new_producer_id() {
    let (mut world, old) = World::exhausted(V0);
    let new = Producer::new(0, 0);
    assert_eq!(world.init(Some(old)), Ok(new));
    assert_eq!(world.init(Some(old)), Ok(new));

    let (mut world, old) = World::exhausted(V2);
    world.add(old, 0).unwrap();
    assert_eq!(world.end(old, COMMIT), Ok(new));
    world.reload();
    assert_eq!(world.add(new, 0), Err(ConcurrentTransactions));
    assert_eq!(world.complete().producer, Producer::new(77, i16::MAX));
    world.reload();
    assert_eq!(world.end(old, COMMIT), Ok(new));
    assert_eq!(world.add(old, 0), Err(InvalidProducerIdMapping));
    assert_eq!(world.add(new, 0), Ok(()));
}

#[test]
fn the_retry_of_an_epoch_bump_succeeds_after_a_reload_unless_another_producer_came_between() {
    let mut fresh = World::new(V2);
    let producer = fresh.init(None).unwrap();

    for (mut world, producer) in [(fresh, producer), World::exhausted(V2)] {
        let bumped = world.init(Some(producer)).unwrap();
        world.reload();
        assert_eq!(world.init(Some(producer)), Ok(bumped));

        world.init(None).unwrap();
        world.reload();
        assert_eq!(world.init(Some(producer)), Err(ProducerFenced));
        assert_eq!(world.init(Some(bumped)), Err(ProducerFenced));
    }
}

#[test]
fn no_client_gets_the_epoch_that_is_reserved_for_markers() {
    let (mut world, old) = World::exhausted(V2);
    world.add(old, 0).unwrap();
    world.advance(70);
    assert_eq!(world.complete().producer, old.bumped());
    assert_eq!(world.end(old, ABORT), Err(ProducerFenced));
    assert_eq!(world.add(old.bumped(), 0), Err(ProducerFenced));
    assert_eq!(world.init(Some(old)), Ok(Producer::new(0, 0)));
}

#[test]
fn a_timeout_counts_from_the_first_partition_and_survives_a_reload() {
    for version in [V0, V2] {
        let mut world = World::new(version);
        let producer = world.begin();
        world.advance(50);
        world.add(producer, 1).unwrap();
        world.reload();
        world.advance(10);
        assert_eq!(world.state().unwrap(), "Ongoing");

        world.advance(10);
        let markers = world.complete();
        assert_eq!((markers.producer, markers.is_commit), (producer.bumped(), false));

        let (commit, recovery) = match version {
            V0 => (ProducerFenced, Err(ProducerFenced)),
            _ => (InvalidTxnState, Ok(producer.bumped())),
        };
        assert_eq!(world.end(producer, COMMIT), Err(commit));
        assert_eq!(world.init(Some(producer)), recovery);
    }
}

#[test]
fn a_check_whose_append_failed_runs_again_after_its_interval() {
    let mut world = World::new(V2);
    world.begin();
    world.elapsed += Duration::from_secs(61);
    let decision = world.coordinator.on_timer(world.now(), world.wall_clock(), V2).unwrap();
    world.coordinator.discard(decision, world.now());
    world.advance(9);
    assert_eq!(world.state().unwrap(), "Ongoing");
    world.advance(1);
    assert_eq!(world.state().unwrap(), "PrepareAbort");
}

#[test]
fn idle_ids_expire_in_bounded_batches_and_open_ones_stay() {
    let mut world = World::new(V2);
    for number in 0..5000 {
        world.id = format!("idle-{number}");
        world.init(None).unwrap();
    }

    world.id = "open".to_owned();
    let producer = world.begin();
    world.end(producer, COMMIT).unwrap();
    world.advance(7 * 24 * 3600 - 3600);
    assert_eq!(world.coordinator.ids.len(), 5001);

    world.elapsed += Duration::from_secs(3600);
    let first = world.coordinator.on_timer(world.now(), world.wall_clock(), V2).unwrap();
    assert!((1..5000).contains(&first.records().len()));

    world.advance(0);
    world.reload();
    assert_eq!(world.coordinator.ids.len(), 1);

    world.complete();
    world.advance(7 * 24 * 3600);
    assert_eq!(world.state(), Err(TransactionalIdNotFound));

    world.advance(3600);
    assert_eq!(world.coordinator.next_deadline(), None);
}

#[test]
fn records_follow_the_feature_level() {
    for (level, value_version) in [(0, 0), (1, 1), (2, 1)] {
        let mut world = World::new(TransactionVersion(level));
        let producer = world.begin();
        world.end(producer, COMMIT).unwrap();
        let (key, value) = world.log.last().unwrap();
        assert_eq!(&key[..], b"\0\0\0\x04shop");
        assert_eq!(value.as_ref().unwrap()[..2], [0, value_version]);
        let markers = world.coordinator.markers("shop");
        world.reload();
        assert_eq!(world.coordinator.prepared().count(), 1);
        assert_eq!(world.coordinator.markers("shop"), markers);
    }
}

#[test]
fn lists_are_filtered_and_counts_find_the_oldest_open_transaction() {
    let mut world = World::new(V2);
    let started = world.wall_clock();
    let old = world.begin();
    world.end(old, COMMIT).unwrap();
    world.advance(5);
    world.id = "shop-2".to_owned();
    world.begin();
    let list = |change: fn(&mut ListTransactionsRequest)| {
        let mut request = ListTransactionsRequest::default();
        change(&mut request);
        let listed = world.coordinator.list(&ListFilter::new(&request, world.wall_clock())?);
        let ids: Vec<_> = listed.into_iter().map(|listed| listed.transactional_id).collect();
        Ok::<_, ErrorCode>(ids.join(" "))
    };
    assert_eq!(list(|_| {}).unwrap(), "shop shop-2");
    assert_eq!(list(|request| request.state_filters = vec!["Ongoing".into()]).unwrap(), "shop-2");
    assert_eq!(list(|request| request.state_filters = vec!["ongoing".into()]).unwrap(), "");
    assert_eq!(list(|request| request.producer_id_filters = vec![1]).unwrap(), "shop-2");
    assert_eq!(list(|request| request.duration_filter = 4999).unwrap(), "shop");
    assert_eq!(list(|request| request.transactional_id_pattern = Some("x|s.op".into())).unwrap(), "shop");
    let too_long = list(|request| request.transactional_id_pattern = Some("a".repeat(513)));
    assert_eq!(too_long, Err(ErrorCode::InvalidRegularExpression));
    let malformed = list(|request| request.transactional_id_pattern = Some("a)(b".into()));
    assert_eq!(malformed, Err(ErrorCode::InvalidRegularExpression));

    let mut counts = TransactionCounts::default();
    world.coordinator.count(&mut counts);
    assert_eq!(counts, TransactionCounts { ids: 2, open: 2, oldest_start: Some(started) });
}

#[test]
fn a_step_of_the_clock_moves_no_timeout_and_no_expiry() {
    const DAY_SECONDS: u64 = 24 * 3600;
    for step_ms in [-900_000, 30 * 24 * 3_600_000] {
        let mut world = World::new(V2);
        let producer = world.begin();
        world.step_ms += step_ms;
        world.advance(50);
        world.add(producer, 1).unwrap();
        world.advance(20);
        assert_eq!(world.state().unwrap(), "PrepareAbort");

        world.complete();
        world.step_ms += step_ms;
        world.advance(6 * DAY_SECONDS);
        assert_eq!(world.state().unwrap(), "CompleteAbort");
        world.advance(DAY_SECONDS);
        assert_eq!(world.state(), Err(ErrorCode::TransactionalIdNotFound));
    }
}

#[test]
fn a_new_coordinator_waits_for_the_rest_of_a_timeout_and_never_longer_than_all_of_it() {
    for (step_ms, rest_seconds) in [(0, 30), (-900_000, 60)] {
        let mut world = World::new(V2);
        world.begin();
        world.advance(30);
        world.step_ms = step_ms;
        world.reload();

        world.advance(rest_seconds - 1);
        assert_eq!(world.state().unwrap(), "Ongoing");
        world.advance(10);
        assert_eq!(world.state().unwrap(), "PrepareAbort");
    }
}
