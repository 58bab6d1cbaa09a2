//! A log's producers in a pool of limited size.

use std::ops::Range;
use std::time::Duration;

use ottla_storage::{
    EpochBump, LogMemory, PRODUCER_IDLE_MIN, ProducerPool, TransactionCheck, TransactionMarker,
};

use super::*;

/// Opens the log as after a crash, in a pool for `entry_count` producers.
async fn open_in_pool(env: &SimEnv, entry_count: usize) -> (TestLog, Arc<ProducerPool>) {
    let pool = Arc::new(ProducerPool::new(entry_count * ProducerPool::ENTRY_BYTES));
    let config = LogConfig { memory: LogMemory::default().with_producers(&pool), ..config() };
    (open(env, &config, START, After::Crash).await, pool)
}

fn batch(producer: i64, sequence: i32) -> BatchBuilder {
    BatchBuilder::new().producer(ProducerId(producer), ProducerEpoch(0), sequence)
}

/// Appends a record whose timestamp is an hour old.
async fn send(log: &TestLog, mut builder: BatchBuilder) -> Result<AppendInfo, AppendError> {
    let now = log.env.wall_clock();
    builder.push(TimestampMs(now.0 - 3_600_000), None, Some(b"value"), &[]);
    let mut batch = ProducedBatch::validate(&builder.build(), 9, &log.config, now).unwrap();
    batch.set_transaction_check(TransactionCheck::Disabled);
    ottla_storage::append_as_leader(&log.log, &batch, || Some(LeaderEpoch(4))).await
}

async fn fill(log: &TestLog, producers: Range<i64>) {
    for producer in producers {
        send(log, batch(producer, 0)).await.unwrap();
    }
}

async fn is_throttled(log: &TestLog, builder: BatchBuilder) -> bool {
    matches!(send(log, builder).await, Err(AppendError::TooManyProducers { .. }))
}

fn evict(log: &TestLog) {
    log.log.lock().evict_idle_producers(PRODUCER_IDLE_MIN);
}

fn known(log: &TestLog) -> Vec<i64> {
    log.log.lock().producers().entries().map(|(id, _)| id.0).collect()
}

#[test]
fn only_idle_producers_without_a_transaction_are_evicted_and_recovery_leaves_them_out() {
    simulate(|env| async move {
        let (log, pool) = open_in_pool(&env, 14).await;
        send(&log, batch(0, 0).transactional(true)).await.unwrap();
        fill(&log, 1..14).await;
        evict(&log);

        env.sleep(PRODUCER_IDLE_MIN - Duration::from_secs(1)).await;
        evict(&log);
        assert!(is_throttled(&log, batch(14, 0)).await);
        assert!(send(&log, batch(2, 0)).await.unwrap().is_duplicate);
        send(&log, batch(1, 1)).await.unwrap();
        send(&log, BatchBuilder::new()).await.unwrap();

        env.sleep(Duration::from_secs(1)).await;
        evict(&log);
        assert!(is_throttled(&log, batch(14, 1)).await, "it would overtake the refused batch");
        send(&log, batch(14, 0)).await.unwrap();
        assert_eq!(known(&log), [0, 1, 14]);
        assert_eq!(pool.counts().evicted, 12);
        assert_eq!(pool.counts().throttled, 2);

        drop(log);
        assert_eq!(pool.counts().entries, 0);
        let (log, pool) = open_in_pool(&env, 14).await;
        assert_eq!((known(&log), pool.counts().entries), (vec![0, 1, 14], 3));
    });
}

#[test]
fn the_abort_of_a_throttled_producer_takes_no_memory_and_still_fences_its_late_batch() {
    simulate(|env| async move {
        let (log, pool) = open_in_pool(&env, 14).await;
        fill(&log, 0..14).await;
        let append =
            async |batch| ottla_storage::append_as_leader(&log.log, &batch, || Some(LeaderEpoch(4))).await;
        let verified_batch = |producer| {
            let guard = log.log.lock().begin_verification(
                (ProducerId(producer), ProducerEpoch(0)),
                LeaderEpoch(4),
                EpochBump::PerTransaction,
            );
            let mut builder = batch(producer, 0).transactional(true);
            builder.push(env.wall_clock(), None, Some(b"value"), &[]);
            let mut batch =
                ProducedBatch::validate(&builder.build(), 9, &log.config, env.wall_clock()).unwrap();
            batch.set_transaction_check(TransactionCheck::Verified(guard.unwrap().unwrap()));
            batch
        };

        let late = verified_batch(20);
        let abort = TransactionMarker {
            producer_id: ProducerId(20),
            producer_epoch: ProducerEpoch(1),
            coordinator_epoch: model::CoordinatorEpoch(0),
            is_commit: false,
            has_bumped_epoch: true,
        };
        append(ProducedBatch::marker(abort, &log.config, env.wall_clock()).unwrap()).await.unwrap();
        assert_eq!(pool.counts().entries, 14);

        evict(&log);
        env.sleep(PRODUCER_IDLE_MIN).await;
        evict(&log);
        assert!(matches!(append(late).await, Err(AppendError::TooManyProducers { .. })));
        append(verified_batch(21)).await.unwrap();
    });
}

#[test]
fn a_restart_neither_frees_the_pool_nor_forgets_a_producer() {
    simulate(|env| async move {
        fill(&open_in_pool(&env, 14).await.0, 0..14).await;

        let (log, _) = open_in_pool(&env, 14).await;
        evict(&log);
        assert!(is_throttled(&log, batch(14, 0)).await);
        assert!(send(&log, batch(0, 0)).await.unwrap().is_duplicate);
    });
}

#[test]
fn a_pool_that_is_half_full_has_room_for_the_successors_of_all_its_producers() {
    simulate(|env| async move {
        let (log, pool) = open_in_pool(&env, 80).await;
        fill(&log, 0..40).await;
        assert!(!pool.is_over_half());

        fill(&log, 40..80).await;
        assert!(send(&log, batch(0, 0)).await.unwrap().is_duplicate, "no old producer was evicted");
        assert!(pool.is_full());
    });
}

#[test]
fn the_second_batch_does_not_overtake_the_first_in_a_log_without_records() {
    simulate(|env| async move {
        let (log, _) = open_in_pool(&env, 16).await;
        assert!(matches!(send(&log, batch(7, 1)).await, Err(AppendError::OutOfOrderSequence { .. })));
        send(&log, batch(7, 0)).await.unwrap();
        send(&log, batch(7, 1)).await.unwrap();

        // This producer's state may have expired.
        send(&log, batch(8, 5)).await.unwrap();
    });
}

#[test]
fn producers_that_reuse_the_truncated_offsets_of_evicted_ones_are_recovered() {
    simulate(|env| async move {
        let (log, _) = open_in_pool(&env, 14).await;
        fill(&log, 0..14).await;
        evict(&log);
        env.sleep(PRODUCER_IDLE_MIN).await;
        evict(&log);

        ottla_storage::truncate_to(&log.log, Offset(2), || true).await.unwrap();
        fill(&log, 20..21).await;
        drop(log);
        assert!(known(&open_in_pool(&env, 14).await.0).contains(&20));
    });
}

#[test]
fn a_log_that_was_written_under_a_higher_limit_keeps_its_newest_producers_and_its_transactions() {
    simulate(|env| async move {
        let (log, _) = open_in_pool(&env, 1000).await;
        send(&log, batch(0, 0).transactional(true)).await.unwrap();
        fill(&log, 1..100).await;
        drop(log);

        let (log, pool) = open_in_pool(&env, 16).await;
        assert_eq!(known(&log), Vec::from_iter([0].into_iter().chain(69..100)));
        assert_eq!(pool.counts().dropped, 68);

        send(&log, batch(99, 1)).await.unwrap();
        evict(&log);
        assert_eq!(known(&log), [0, 99]);
    });
}

#[test]
fn a_producer_expires_after_the_clock_has_stepped_back() {
    simulate(|env| async move {
        let log =
            open(&env, &LogConfig { producer_id_expiration_ms: 60_000, ..config() }, START, After::Crash)
                .await;
        fill(&log, 0..1).await;
        for expected_count in [1, 1, 0] {
            log.log.lock().remove_expired_producers(TimestampMs(1));
            assert_eq!(known(&log).len(), expected_count);
            env.sleep(Duration::from_secs(30)).await;
        }
    });
}
