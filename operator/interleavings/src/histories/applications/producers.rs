//! Two idempotent producers: a service that keeps its id throughout the history, and a job that is started again and again.

use std::collections::BTreeMap;

use client::Client;
use model::{ProducerEpoch, ProducerId, TopicPartition};
use sim::SimEnv;

use super::{Applications, BUSY_KEY_COUNT, Batch};
use crate::histories::ledger::{self, Millis, Record, RecordKey};
use crate::histories::scale::BACKFILL_AGES;
use crate::histories::site::{Site, TopicAt};

/// The job ends after one in this many of its turns.
const JOB_END_ONE_IN: u64 = 3;
/// One in this many batches opens an account, or closes it.
const ACCOUNT_ONE_IN: u64 = 3;

/// What an idempotent producer remembers. None of it depends on the cluster, so it outlives a switch.
struct Producer {
    name: String,
    /// Its id, and the cluster that gave it.
    id: Option<(ProducerId, Site)>,
    epoch: ProducerEpoch,
    /// The next sequence number of each partition.
    sequences: BTreeMap<TopicPartition, i32>,
}

/// Keys that get one value and then a tombstone, so that only the tombstone keeps them deleted.
#[derive(Default)]
struct Accounts {
    count: RecordKey,
    /// The key of each partition that has its value, and no tombstone yet.
    open: BTreeMap<TopicPartition, RecordKey>,
}

impl Producer {
    fn new(name: String) -> Self {
        Self { name, id: None, epoch: ProducerEpoch(0), sequences: BTreeMap::new() }
    }

    /// A batch that has failed may have been written. As Kafka's own producer does (KIP-360), this one then keeps its id,
    /// and begins its sequences again in a new epoch.
    fn bump_epoch(&mut self) {
        self.epoch = ProducerEpoch(self.epoch.0 + 1);
        self.sequences.clear();
    }
}

impl Accounts {
    /// Turns a record into the next one of the partition's account.
    fn next(&mut self, partition: &TopicPartition, record: Record) -> Record {
        if let Some(key) = self.open.remove(partition) {
            return Record { key, is_tombstone: true, ..record };
        }

        let key = BUSY_KEY_COUNT + self.count;
        self.count += 1;
        self.open.insert(partition.clone(), key);
        Record { key, ..record }
    }
}

impl Applications {
    /// Writes two records without a producer id. Returns `None` unless they are acknowledged.
    pub async fn write(&self, client: &Client<SimEnv>, topic: &TopicAt) -> Option<()> {
        let (partition, _) = self.any_partition(client, topic).await?;
        let batch = self.batch([(); 2].map(|()| self.update(/* age */ 0, None)));

        let (_, offset) =
            client.produce_batches(&[(partition.clone(), batch.bytes.into())].into()).await.pop()?;
        self.acknowledge(topic, &partition, offset.ok()?, &batch.records);
        Some(())
    }

    /// The two producers take turns at random, so that no backfill is interrupted by newer records.
    pub(super) async fn produce(self, backfills: bool) {
        let mut service = Producer::new("service".to_owned());
        let mut job_count = 1;
        let mut job = Producer::new(format!("job-{job_count}"));
        let mut accounts = Accounts::default();
        let mut session = None;

        loop {
            self.harness.pause(500..3000).await;
            let Some(topic) = self.any_topic(None) else { continue };
            let Some(client) = self.connect(&mut session, topic.site) else { continue };

            let is_job = self.harness.one_in(2);
            if is_job && self.harness.one_in(JOB_END_ONE_IN) {
                job_count += 1;
                job = Producer::new(format!("job-{job_count}"));
            }
            let producer = if is_job { &mut job } else { &mut service };

            let written = async {
                let (partition, id) = self.any_partition(&client, &topic).await?;
                let is_new = !self.loaded.lock().contains(&(id, partition.partition));
                let ages = if backfills && is_new { &BACKFILL_AGES[..] } else { &[0] };
                for age in ages {
                    let batch = self.next_batch(&mut accounts, &partition, *age);
                    self.send(&client, producer, &topic, &partition, batch).await?;
                }
                self.loaded.lock().insert((id, partition.partition));
                Some(())
            };
            if written.await.is_none() {
                session = None;
            }
        }
    }

    fn next_batch(&self, accounts: &mut Accounts, partition: &TopicPartition, age: Millis) -> Batch {
        let first = self.update(age, None);
        let mut second = self.update(age, None);
        if self.harness.one_in(ACCOUNT_ONE_IN) {
            second = accounts.next(partition, second);
        }
        self.batch([first, second])
    }

    async fn send(
        &self,
        client: &Client<SimEnv>,
        producer: &mut Producer,
        topic: &TopicAt,
        partition: &TopicPartition,
        mut batch: Batch,
    ) -> Option<()> {
        let (id, issuer) = match producer.id {
            Some(id) => id,
            None => *producer.id.insert((client.init_producer().await.ok()?.id(), topic.site)),
        };
        let sequence = producer.sequences.entry(partition.clone()).or_default();
        records::set_producer(&mut batch.bytes, id, producer.epoch, *sequence);
        *sequence += batch.records.len() as i32;

        let response = client.produce_batches(&[(partition.clone(), batch.bytes.into())].into()).await.pop();
        let Some((_, Ok(offset))) = response else {
            producer.bump_epoch();
            return None;
        };
        let writer = ledger::Producer { name: producer.name.clone(), id: id.0, issuer };
        self.ledger.lock().use_producer_id(&writer, topic);
        self.acknowledge(topic, partition, offset, &batch.records);
        Some(())
    }
}
