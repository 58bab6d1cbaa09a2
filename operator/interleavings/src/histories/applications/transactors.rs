//! Producers whose transactions overlap. Each writes to several partitions, and then commits, aborts or crashes.

use std::time::Duration;

use client::{BatchProducer, Client, Epoch, TransactionalProducer};
use sim::SimEnv;

use super::Applications;
use super::processor::Processor;
use crate::histories::ledger::{Outcome, Producer, TransactionId};
use crate::histories::reader;
use crate::histories::site::Site;

const TRANSACTION_TIMEOUT: Duration = Duration::from_secs(15);
const RETRY_LIMIT: Duration = Duration::from_secs(3);
/// One in this many transactions stays open for some seconds, and holds back what others commit meanwhile.
const CRASH_ONE_IN: u64 = 16;
const ABORT_ONE_IN: u64 = 4;

/// A transactional producer's epoch.
struct Transactor {
    site: Site,
    client: Client<SimEnv>,
    producer: TransactionalProducer,
    batches: BatchProducer<SimEnv, ()>,
    /// Set if it also commits the offsets of an input.
    processor: Option<Processor>,
}

impl Applications {
    pub(super) async fn transact(self, transactional_id: String, has_input: bool) {
        let mut previous: Option<Transactor> = None;
        loop {
            self.harness.pause(100..2500).await;
            let Some(site) = self.any_topic(None).map(|topic| topic.site) else { continue };

            let transactor = match previous.take().filter(|transactor| transactor.site == site) {
                Some(transactor) => Some(transactor),
                None => self.init_transactions(site, &transactional_id, has_input).await,
            };
            if let Some(transactor) = transactor {
                previous = self.run_transaction(&transactional_id, transactor).await;
            }
        }
    }

    async fn init_transactions(
        &self,
        site: Site,
        transactional_id: &str,
        has_input: bool,
    ) -> Option<Transactor> {
        let client = reader::super_user(&self.harness, site)?;
        let producer = client.init_transactions(transactional_id, TRANSACTION_TIMEOUT).await.ok()?;
        let batches = BatchProducer::transactional(client.clone(), &producer, RETRY_LIMIT);
        let processor =
            if has_input { Some(Processor::connect(&client, transactional_id).await?) } else { None };
        Some(Transactor { site, client, producer, batches, processor })
    }

    /// Returns the producer if its epoch can be used again. Otherwise the next epoch aborts what it has left open.
    async fn run_transaction(&self, name: &str, mut transactor: Transactor) -> Option<Transactor> {
        let transaction = self.ledger.lock().begin_transaction();
        for _ in 0..self.harness.draw(2..4) {
            self.write_in(name, &mut transactor, transaction).await?;
            self.harness.pause(100..1500).await;
        }
        if self.harness.one_in(CRASH_ONE_IN) {
            self.harness.pause(5000..10_000).await;
            return None;
        }

        let Transactor { site, client, producer, processor, .. } = &transactor;
        if let Some(processor) = processor {
            self.advance_input(client, *site, processor, transaction).await?;
        }

        let commits = !self.harness.one_in(ABORT_ONE_IN);
        if commits {
            self.ledger.lock().set_outcome(transaction, Outcome::Unknown);
        }
        let epoch = client.end_transaction(producer, commits).await.ok()?;
        if commits {
            self.ledger.lock().set_outcome(transaction, Outcome::Committed(self.harness.now_ms()));
        }
        (epoch == Epoch::Reusable).then_some(transactor)
    }

    /// Writes a batch to any partition, as a part of the transaction.
    async fn write_in(
        &self,
        name: &str,
        transactor: &mut Transactor,
        transaction: TransactionId,
    ) -> Option<()> {
        let Transactor { site, client, producer, batches, .. } = transactor;
        let topic = self.any_topic(Some(*site))?;
        let (partition, topic_id) = self.any_partition(client, &topic).await?;
        if !self.loaded.lock().contains(&(topic_id, partition.partition)) {
            return None;
        }

        let refused =
            client.add_partitions_to_transaction(producer, &[partition.clone()].into()).await.ok()?;
        if !refused.is_empty() {
            return None;
        }
        if batches.topic_id(&partition).is_none() {
            batches.assign(&partition, topic_id, Some(producer.identity()));
        }

        let batch = self.batch([(); 2].map(|()| self.update(/* age */ 0, Some(transaction))));
        batches.produce(&partition, batch.bytes, ());
        let (_, acknowledged) = batches.next().await.pop()?;
        let offset = acknowledged.ok()?.offset;
        let writer = Producer { name: name.to_owned(), id: producer.identity().id().0, issuer: *site };
        self.ledger.lock().use_producer_id(&writer, &topic);
        self.acknowledge(&topic, &partition, offset, &batch.records);
        Some(())
    }
}
