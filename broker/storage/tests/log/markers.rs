//! What a leader checks before it appends transactional batches and markers.

use model::{CoordinatorEpoch, ErrorCode};
use ottla_storage::{EpochBump, TransactionCheck, TransactionMarker};

use super::*;

const ID: ProducerId = ProducerId(7);
const LEADER: LeaderEpoch = LeaderEpoch(4);

/// The producer's first epoch, and the next two.
const EPOCH_0: ProducerEpoch = ProducerEpoch(0);
const EPOCH_1: ProducerEpoch = ProducerEpoch(1);
const EPOCH_2: ProducerEpoch = ProducerEpoch(2);

/// `transaction.version`. With version 2, every marker bumps the producer's epoch.
#[derive(Clone, Copy, PartialEq)]
enum Version {
    V1,
    V2,
}

use Version::{V1, V2};

#[derive(Clone, Copy, PartialEq)]
enum BatchKind {
    Idempotent,
    Transactional,
}

/// An abort marker of coordinator epoch 3.
fn marker(producer_epoch: ProducerEpoch, version: Version) -> TransactionMarker {
    TransactionMarker {
        producer_id: ID,
        producer_epoch,
        coordinator_epoch: CoordinatorEpoch(3),
        is_commit: false,
        has_bumped_epoch: version == V2,
    }
}

impl TestLog {
    fn batch(&self, epoch: ProducerEpoch, sequence: i32, kind: BatchKind) -> ProducedBatch {
        let mut builder =
            BatchBuilder::new().producer(ID, epoch, sequence).transactional(kind == BatchKind::Transactional);
        builder.push(TimestampMs(1_000), Some(b"k"), Some(b"v"), &[]);
        ProducedBatch::validate(&builder.build(), 12, &self.config, TimestampMs(1_000)).unwrap()
    }

    /// The offset of the appended batch, or its error.
    async fn lead(&self, batch: &ProducedBatch) -> Result<i64, ErrorCode> {
        let appended = ottla_storage::append_as_leader(&self.log, batch, || Some(LEADER)).await;
        appended.map(|info| info.first_offset.0).map_err(|error| error.code())
    }

    async fn write(
        &self,
        epoch: ProducerEpoch,
        sequence: i32,
        check: TransactionCheck,
    ) -> Result<i64, ErrorCode> {
        let mut batch = self.batch(epoch, sequence, BatchKind::Transactional);
        batch.set_transaction_check(check);
        self.lead(&batch).await
    }

    async fn mark(&self, marker: TransactionMarker) -> Result<i64, ErrorCode> {
        self.lead(&ProducedBatch::marker(marker, &self.config, TimestampMs(1_000)).unwrap()).await
    }

    /// Begins a verification that the coordinator will confirm.
    fn verified(&self, epoch: ProducerEpoch, version: Version) -> TransactionCheck {
        let epoch_bump = if version == V2 { EpochBump::PerTransaction } else { EpochBump::PerSession };
        let guard = self.log.lock().begin_verification((ID, epoch), LEADER, epoch_bump);
        guard.unwrap().map_or(TransactionCheck::Open, TransactionCheck::Verified)
    }
}

#[test]
fn only_the_first_batch_of_a_transaction_is_verified() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        assert_eq!(log.write(EPOCH_0, 0, TransactionCheck::Open).await, Err(ErrorCode::InvalidTxnState));
        assert_eq!(log.write(EPOCH_0, 0, log.verified(EPOCH_0, V1)).await, Ok(0));
        assert_eq!(log.verified(EPOCH_0, V1), TransactionCheck::Open);
        assert_eq!(log.write(EPOCH_0, 1, TransactionCheck::Open).await, Ok(1));
        assert_eq!(log.write(EPOCH_0, 1, TransactionCheck::Open).await, Ok(1), "a duplicate");
        assert_eq!(
            log.lead(&log.batch(EPOCH_0, 2, BatchKind::Idempotent)).await,
            Err(ErrorCode::InvalidTxnState),
            "not transactional"
        );

        let is_idle_since = |time| log.log.lock().producers().has_transaction_idle_since(TimestampMs(time));
        assert!(!is_idle_since(1_000));
        assert!(is_idle_since(1_001));

        assert_eq!(log.mark(marker(EPOCH_0, V1)).await, Ok(2));
        assert!(!is_idle_since(1_001));
        assert_eq!(log.write(EPOCH_0, 2, TransactionCheck::Open).await, Err(ErrorCode::InvalidTxnState));
        assert_eq!(log.write(EPOCH_0, 2, TransactionCheck::Disabled).await, Ok(3));
    });
}

#[test]
fn a_batch_that_its_marker_overtook_is_rejected() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        let late = log.verified(EPOCH_0, V1);
        let late_add = log.verified(EPOCH_0, V2);
        log.mark(marker(EPOCH_0, V1)).await.unwrap();
        assert_eq!(log.write(EPOCH_0, 0, late).await, Err(ErrorCode::InvalidTxnState));
        assert_eq!(log.write(EPOCH_0, 0, late_add).await, Err(ErrorCode::ConcurrentTransactions));

        let late = log.verified(EPOCH_0, V2);
        log.mark(marker(EPOCH_1, V2)).await.unwrap();
        assert_eq!(log.write(EPOCH_0, 0, late).await, Err(ErrorCode::InvalidProducerEpoch));
    });
}

#[test]
fn the_marker_of_the_previous_transaction_does_not_reject_the_next() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        assert_eq!(
            log.write(EPOCH_0, 5, log.verified(EPOCH_0, V2)).await,
            Err(ErrorCode::OutOfOrderSequenceNumber)
        );
        log.write(EPOCH_0, 0, log.verified(EPOCH_0, V2)).await.unwrap();

        let next = log.verified(EPOCH_1, V2);
        log.mark(marker(EPOCH_1, V2)).await.unwrap();
        assert_eq!(log.mark(marker(EPOCH_1, V2)).await, Ok(2), "a repeated marker");
        assert_eq!(log.write(EPOCH_1, 0, next).await, Ok(3));
        assert_eq!(
            log.mark(marker(EPOCH_1, V2)).await,
            Err(ErrorCode::InvalidProducerEpoch),
            "a late marker"
        );
    });
}

#[test]
fn a_verification_is_valid_in_one_leader_epoch() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        let guard = log.log.lock().begin_verification((ID, EPOCH_0), LeaderEpoch(2), EpochBump::PerSession);
        let check = TransactionCheck::Verified(guard.unwrap().unwrap());
        assert_eq!(log.write(EPOCH_0, 0, check).await, Err(ErrorCode::NotLeaderOrFollower));
    });
}

#[test]
fn markers_of_old_producers_and_coordinators_are_rejected() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        log.mark(marker(EPOCH_2, V1)).await.unwrap();
        assert_eq!(log.mark(marker(EPOCH_1, V1)).await, Err(ErrorCode::InvalidProducerEpoch));
        let zombie = TransactionMarker { coordinator_epoch: CoordinatorEpoch(2), ..marker(EPOCH_2, V1) };
        assert_eq!(log.mark(zombie).await, Err(ErrorCode::TransactionCoordinatorFenced));
    });
}

#[test]
fn batches_of_a_coordinator_have_no_sequence() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        let mut batch = log.batch(EPOCH_1, 0, BatchKind::Transactional);
        batch.set_from_coordinator();
        batch.set_transaction_check(log.verified(EPOCH_1, V2));
        assert_eq!((log.lead(&batch).await, log.lead(&batch).await), (Ok(0), Ok(1)));
        log.mark(marker(EPOCH_2, V2)).await.unwrap();
        assert_eq!(log.lead(&batch).await, Err(ErrorCode::InvalidProducerEpoch));
    });
}

#[test]
fn a_read_only_topic_gets_markers_only_for_its_open_transactions() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        log.write(EPOCH_0, 0, log.verified(EPOCH_0, V2)).await.unwrap();
        log.log.lock().set_mirror_link("dr");
        log.mark(marker(EPOCH_1, V2)).await.unwrap();
        log.mark(marker(EPOCH_2, V2)).await.unwrap();
        let mut log = log.log.lock();
        assert_eq!(log.log_end_offset(), Offset(2));
        log.update_high_watermark(Offset(2));
        assert_eq!(log.last_stable_offset(), Offset(2));
    });
}
