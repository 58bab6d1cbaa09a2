//! Logs with transactions: the last stable offset and the transaction index.

use model::CoordinatorEpoch;
use ottla_storage::AbortedTransaction;
use records::{ControlRecordType, EndTxnMarker};

use super::*;

impl TestLog {
    /// Appends one record of a transaction, as a follower does.
    pub(super) async fn append_in_transaction(&self, producer: i64, sequence: i32) {
        let base = self.log.lock().log_end_offset();
        let mut builder = BatchBuilder::new()
            .base_offset(base)
            .leader_epoch(LeaderEpoch(4))
            .producer(ProducerId(producer), ProducerEpoch(0), sequence)
            .transactional(true);
        builder.push(TimestampMs(1_000), Some(b"k"), Some(b"v"), &[]);
        ottla_storage::append_as_follower(&self.log, &builder.build(), &LeaderEpochs::default(), || true)
            .await
            .unwrap();
    }

    /// Ends a producer's transaction.
    pub(super) async fn end_transaction(&self, producer: i64, kind: ControlRecordType) {
        let base = self.log.lock().log_end_offset();
        let mut builder = BatchBuilder::control()
            .base_offset(base)
            .leader_epoch(LeaderEpoch(4))
            .producer(ProducerId(producer), ProducerEpoch(0), -1)
            .transactional(true);
        let value = EndTxnMarker { coordinator_epoch: CoordinatorEpoch(3) }.to_value();
        builder.push_control(kind, TimestampMs(1_000), &value);
        ottla_storage::append_as_follower(&self.log, &builder.build(), &LeaderEpochs::default(), || true)
            .await
            .unwrap();
    }

    /// Advances the high watermark, and returns the last stable offset.
    fn commit(&self, high_watermark: i64) -> i64 {
        let mut log = self.log.lock();
        log.update_high_watermark(Offset(high_watermark));
        log.last_stable_offset().0
    }

    pub(super) async fn aborted(&self, offset: i64) -> Vec<AbortedTransaction> {
        let upper_bound = self.log.lock().last_stable_offset();
        let request =
            ReadRequest { offset: Offset(offset), bytes_max: 10_000, upper_bound, at_least_one: true };
        ottla_storage::read_committed(&self.log, &request).await.unwrap().1
    }
}

#[test]
fn the_last_stable_offset_is_the_start_of_the_first_undecided_transaction() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        log.append(&[1]).await;
        log.append_in_transaction(1, 0).await;
        log.append_in_transaction(2, 0).await;
        assert_eq!(log.commit(3), 1);

        log.end_transaction(1, ControlRecordType::Commit).await;
        assert_eq!(log.commit(3), 1, "the marker is not committed");
        assert_eq!(log.commit(4), 2);

        log.end_transaction(2, ControlRecordType::Abort).await;
        assert_eq!(log.commit(5), 5);
    });
}

/// The format is Apache Kafka's: its DumpLogSegments reads these entries.
#[test]
fn aborted_transactions_are_indexed_in_the_segment_of_their_marker() {
    simulate(|env| async move {
        let log = open(&env, &config(), START, After::Crash).await;
        log.append_in_transaction(7, 0).await;
        log.append_in_transaction(8, 0).await;
        log.end_transaction(7, ControlRecordType::Abort).await;
        log.roll();
        log.append(&[1]).await;
        log.end_transaction(8, ControlRecordType::Abort).await;
        log.commit(5);

        let first = AbortedTransaction {
            producer_id: ProducerId(7),
            first_offset: Offset(0),
            last_offset: Offset(2),
            last_stable_offset: Offset(1),
        };
        let second = AbortedTransaction {
            producer_id: ProducerId(8),
            first_offset: Offset(1),
            last_offset: Offset(4),
            last_stable_offset: Offset(5),
        };
        assert_eq!(log.aborted(0).await, [first, second]);
        assert_eq!(log.aborted(3).await, [second]);

        let checkpoint = log.close().await;
        let written = contents(&env, "00000000000000000000.txnindex").await;
        let field = |number: i64| number.to_be_bytes();
        assert_eq!(written, [&[0, 0][..], &field(7), &field(0), &field(2), &field(1)].concat());

        // The result is the same after a clean shutdown, and after a crash that left corrupt index files.
        let log = open(&env, &config(), checkpoint, After::CleanShutdown).await;
        assert_eq!(log.aborted(0).await, [first, second]);
        drop(log);
        for name in ["00000000000000000000.txnindex", "00000000000000000003.txnindex"] {
            overwrite(&env, name, 30, &[9; 30]);
        }
        let log = open(&env, &config(), START, After::Crash).await;
        log.commit(5);
        assert_eq!(log.aborted(0).await, [first, second]);

        ottla_storage::truncate_to(&log.log, Offset(4), || true).await.unwrap();
        assert_eq!(log.log.lock().last_stable_offset(), Offset(1), "it is open again");
        log.end_transaction(8, ControlRecordType::Commit).await;
        log.commit(5);
        assert_eq!(log.aborted(0).await, [first]);
    });
}
