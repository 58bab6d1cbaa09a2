//! A producer of the input topic and the ledger. It commits most transactions and aborts some; while faults are injected it
//! also stalls, crashes, and goes on as a zombie after its successor has started.

use std::time::Duration;

use client::ClientError;
use sim_world::Rng;

use super::Transactions;
use super::producer::{Protocol, TransactionalProducer};
use crate::value::Value;
use crate::workload::WRITE_PAUSE_MAX;

/// `transaction.timeout.ms`: short, because an open transaction blocks all consumers.
const TIMEOUT: Duration = Duration::from_millis(1_500);

/// Each kind of misbehaviour happens in about one of this many transactions.
const MISBEHAVIOUR_ONE_IN: u64 = 25;

struct Writer {
    shared: Transactions,
    id: u32,
    rng: Rng,
}

/// Writes transactions under one transactional id until the workload stops.
pub(super) async fn write_transactions(shared: Transactions, id: u32) {
    let context = shared.context.clone();
    let mut writer = Writer { shared, id, rng: context.rng() };
    let mut producer = writer.new_instance();
    while context.is_running() {
        if writer.misbehaves() {
            producer = writer.crash(producer).await;
        } else if writer.misbehaves() {
            producer = writer.become_zombie(producer).await;
        } else if writer.misbehaves() {
            writer.write_and_disappear().await;
        } else {
            writer.transact(&mut producer).await;
        }

        producer.recover().await;
        // Otherwise the next transaction begins while the markers of this one are being written.
        if writer.rng.one_in(2) {
            context.pause(&mut writer.rng, WRITE_PAUSE_MAX).await;
        }
    }
}

impl Writer {
    fn misbehaves(&mut self) -> bool {
        self.shared.misbehaves(&mut self.rng, MISBEHAVIOUR_ONE_IN)
    }

    fn new_instance(&mut self) -> TransactionalProducer {
        let protocol = Protocol::any(&self.shared, &mut self.rng);
        TransactionalProducer::new(&self.shared, &format!("writer-{}", self.id), self.id, protocol, TIMEOUT)
    }

    async fn write_batch(&mut self, producer: &mut TransactionalProducer) -> Result<(), ClientError> {
        let count = self.shared.context.records_count(&mut self.rng).div_ceil(2);
        let values: Vec<Value> = (0..count).map(|_| producer.new_value(None)).collect();
        let topic = if self.rng.one_in(3) { &self.shared.ledger } else { &self.shared.input };
        producer.write(&topic.any_partition(&mut self.rng), &values).await
    }

    async fn transact(&mut self, producer: &mut TransactionalProducer) {
        producer.begin().await;
        for _ in 0..self.rng.range(1..4) {
            if self.write_batch(producer).await.is_err() {
                return producer.abort(/* has_failed */ true).await;
            }
        }

        if self.misbehaves() {
            self.shared.sleep_up_to(&mut self.rng, 2 * TIMEOUT).await;
        }

        if self.rng.one_in(5) {
            producer.abort(/* has_failed */ false).await;
        } else if producer.commit().await.is_ok() {
            self.shared.context.succeeded("commit-transaction");
        }
    }

    /// Leaves a transaction open, for its timeout or the returned successor to abort.
    async fn crash(&mut self, mut producer: TransactionalProducer) -> TransactionalProducer {
        producer.begin().await;
        // A failed write may have been appended too.
        let _ = self.write_batch(&mut producer).await;
        producer.abandon();
        self.shared.sleep_up_to(&mut self.rng, 2 * TIMEOUT).await;
        self.new_instance()
    }

    /// Starts a successor, between two transactions or within one, and checks that `zombie` is fenced from then on.
    async fn become_zombie(&mut self, mut zombie: TransactionalProducer) -> TransactionalProducer {
        zombie.begin().await;
        if self.rng.one_in(2) {
            let _ = self.write_batch(&mut zombie).await;
        }

        let mut successor = self.new_instance();
        successor.recover().await;
        if self.rng.one_in(3) {
            self.transact(&mut successor).await;
        }

        let id = self.id;
        assert!(self.write_batch(&mut zombie).await.is_err(), "fencing: a zombie of writer-{id} could write");
        assert!(zombie.end(true).await.is_err(), "fencing: a zombie of writer-{id} could commit");

        self.shared.context.succeeded("fence-zombie");
        successor
    }

    /// Writes under a transactional id that no successor will ever use, so only the broker can prevent a hanging
    /// transaction: by its timeout, or by rejecting a write to a partition that is not in the transaction.
    async fn write_and_disappear(&mut self) {
        let is_added = self.rng.one_in(2);
        let protocol = if is_added { Protocol::any(&self.shared, &mut self.rng) } else { Protocol::V1 };
        let transactional_id = format!("once-{:x}", self.rng.next_u64());
        let mut producer =
            TransactionalProducer::new(&self.shared, &transactional_id, self.id, protocol, TIMEOUT);
        producer.begin().await;

        let partition = self.shared.input.any_partition(&mut self.rng);
        let values = [producer.new_value(None)];
        // Whatever the response, the last stable offset must advance.
        let _ = if is_added {
            producer.write(&partition, &values).await
        } else {
            producer.produce(&partition, &values).await
        };
        producer.abandon();
    }
}
