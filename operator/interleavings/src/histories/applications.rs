//! The load: a producer, producers whose transactions overlap, and a group that lags behind. They run throughout a history,
//! use each topic in the cluster that is its home, and tell the ledger what they see.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use client::{BatchProducer, Client, Epoch, OffsetCommit, TransactionalProducer};
use env::Env;
use model::{LeaderEpoch, Offset, PartitionIndex, TimestampMs, TopicPartition, Uuid};
use parking_lot::Mutex;
use records::BatchBuilder;
use sim::SimEnv;

use super::ledger::{GROUP, Ledger, Millis, Outcome, Place, RecordId, TransactionId};
use super::reader;
use super::scale::BACKFILL_AGES;
use super::site::{Site, TOPICS, TopicAt};
use super::step::Setup;
use crate::harness::Harness;

/// Few enough that compaction has work.
const KEY_COUNT: u64 = 12;
/// How many records the group reads at a time.
const RECORDS_PER_TURN: usize = 2;
const TRANSACTION_TIMEOUT: Duration = Duration::from_secs(15);
const RETRY_LIMIT: Duration = Duration::from_secs(3);
/// The longest that a transaction takes while its cluster works.
const TURN_TIME_MAX: Duration = Duration::from_secs(6);

/// What the applications share.
#[derive(Clone)]
pub struct Applications {
    harness: Arc<Harness>,
    ledger: Arc<Mutex<Ledger>>,
    is_stopped: Arc<AtomicBool>,
    /// The partitions that the producer has written to, by topic id. Transactions wait for that, because old
    /// timestamps matter only at the start of a log.
    loaded: Arc<Mutex<BTreeSet<(Uuid, PartitionIndex)>>>,
}

/// An application's client. It is replaced after every error, as if the application had restarted.
type Session = Option<(Site, Client<SimEnv>)>;

/// A transactional producer's epoch.
struct Transactor {
    site: Site,
    client: Client<SimEnv>,
    producer: TransactionalProducer,
    batches: BatchProducer<SimEnv, ()>,
}

impl Applications {
    pub fn start(harness: &Arc<Harness>, ledger: &Arc<Mutex<Ledger>>, setup: &Setup) -> Self {
        let all = Self {
            harness: Arc::clone(harness),
            ledger: Arc::clone(ledger),
            is_stopped: Arc::default(),
            loaded: Arc::default(),
        };

        harness.env.spawn("producer", all.clone().produce(setup.backfills));
        harness.env.spawn("consumer", all.clone().consume());
        for index in 0..setup.transactor_count {
            harness.env.spawn("transactor", all.clone().transact(format!("transfers-{index}")));
        }
        all
    }

    /// Lets each application finish what it has begun.
    pub async fn stop(&self) {
        self.is_stopped.store(true, Ordering::Relaxed);
        self.harness.world.sleep(TURN_TIME_MAX).await;
    }

    pub fn resume(&self) {
        self.is_stopped.store(false, Ordering::Relaxed);
    }

    /// Writes two records. Returns `None` unless they are acknowledged.
    pub async fn write(&self, client: &Client<SimEnv>, topic: &TopicAt) -> Option<()> {
        let (partition, _) = self.any_partition(client, topic).await?;
        self.write_to(client, topic, &partition, /* age */ 0).await
    }

    async fn produce(self, backfills: bool) {
        let mut session = None;
        loop {
            self.harness.pause(500..3000).await;
            let Some(topic) = self.any_topic(None) else { continue };
            let Some(client) = self.connect(&mut session, topic.site) else { continue };

            let written = async {
                let (partition, id) = self.any_partition(&client, &topic).await?;
                let is_new = !self.loaded.lock().contains(&(id, partition.partition));
                let ages = if backfills && is_new { &BACKFILL_AGES[..] } else { &[0] };
                for age in ages {
                    self.write_to(&client, &topic, &partition, *age).await?;
                }
                self.loaded.lock().insert((id, partition.partition));
                Some(())
            };
            if written.await.is_none() {
                session = None;
            }
        }
    }

    async fn write_to(
        &self,
        client: &Client<SimEnv>,
        topic: &TopicAt,
        partition: &TopicPartition,
        age: Millis,
    ) -> Option<()> {
        let (batch, records) = self.batch(age, None);
        let (_, offset) = client.produce_batches(&[(partition.clone(), batch)].into()).await.pop()?;
        self.acknowledge(topic, partition, offset.ok()?, &records);
        Some(())
    }

    async fn transact(self, transactional_id: String) {
        let mut previous: Option<Transactor> = None;
        loop {
            self.harness.pause(100..2500).await;
            let Some(site) = self.any_topic(None).map(|topic| topic.site) else { continue };

            let transactor = match previous.take().filter(|transactor| transactor.site == site) {
                Some(transactor) => Some(transactor),
                None => self.init_transactions(site, &transactional_id).await,
            };
            if let Some(transactor) = transactor {
                previous = self.run_transaction(transactor).await;
            }
        }
    }

    async fn init_transactions(&self, site: Site, transactional_id: &str) -> Option<Transactor> {
        let client = reader::super_user(&self.harness, site)?;
        let producer = client.init_transactions(transactional_id, TRANSACTION_TIMEOUT).await.ok()?;
        let batches = BatchProducer::transactional(client.clone(), &producer, RETRY_LIMIT);
        Some(Transactor { site, client, producer, batches })
    }

    /// Returns the producer if its epoch can be used again. Otherwise the next epoch aborts what it has left open.
    async fn run_transaction(&self, mut transactor: Transactor) -> Option<Transactor> {
        let Transactor { site, client, producer, batches } = &mut transactor;
        let transaction = self.ledger.lock().begin_transaction();

        for _ in 0..self.harness.draw(2..4) {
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

            let (batch, records) = self.batch(0, Some(transaction));
            batches.produce(&partition, batch.into(), ());
            let (_, acknowledged) = batches.next().await.pop()?;
            self.acknowledge(&topic, &partition, acknowledged.ok()?.offset, &records);
            self.harness.pause(100..1500).await;
        }

        let commits = !self.harness.one_in(4);
        if commits {
            self.ledger.lock().set_outcome(transaction, Outcome::Unknown);
        }
        let epoch = client.end_transaction(producer, commits).await.ok()?;
        if commits {
            self.ledger.lock().set_outcome(transaction, Outcome::Committed(self.harness.now_ms()));
        }
        (epoch == Epoch::Reusable).then_some(transactor)
    }

    /// Reads fewer records than are written, so that every procedure meets unread ones.
    async fn consume(self) {
        let mut session = None;
        loop {
            self.harness.pause(3000..9000).await;
            let Some(topic) = self.any_topic(None) else { continue };
            let Some(client) = self.connect(&mut session, topic.site) else { continue };

            let consumed = async {
                let (partition, topic_id) = self.any_partition(&client, &topic).await?;
                self.consume_some(&client, &topic, (partition, topic_id), RECORDS_PER_TURN).await
            };
            if consumed.await.is_none() {
                session = None;
            }
        }
    }

    /// Lets the group read all that a topic has now.
    pub async fn catch_up(&self, client: &Client<SimEnv>, topic: &TopicAt) -> Option<()> {
        let metadata = client.topic(&topic.name).await.ok()?;
        for index in 0..metadata.partitions.len() as i32 {
            let partition = (TopicPartition::new(&topic.name, PartitionIndex(index)), metadata.id);
            while self.consume_some(client, topic, partition.clone(), usize::MAX).await? > 0 {}
        }
        Some(())
    }

    /// Reads what one fetch returns, up to a number of records, and commits. Returns how many offsets it has advanced.
    async fn consume_some(
        &self,
        client: &Client<SimEnv>,
        topic: &TopicAt,
        (partition, topic_id): (TopicPartition, Uuid),
        record_count_max: usize,
    ) -> Option<usize> {
        let committed = reader::group_offsets(client).await.ok()?.get(&partition).copied();
        // As with `auto.offset.reset=earliest`.
        let start = reader::start_offset(client, &partition).await.ok()?;
        if committed < Some(start) {
            self.ledger.lock().reset_group(topic, partition.partition.0 as usize, start.0);
        }
        let position = committed.unwrap_or(start).max(start);
        let fetched = client.fetch_batches(&partition, position).await.ok()?;

        let mut next = fetched.next_offset;
        for (index, record) in fetched.records().enumerate() {
            let record = record.ok()?;
            if index == record_count_max {
                next = record.offset;
                break;
            }
            self.ledger.lock().consume(RecordId::from_value(&record.value?)?);
        }

        let commit =
            OffsetCommit { offset: next, leader_epoch: LeaderEpoch(-1), metadata: String::new(), topic_id };
        client.commit_offsets(GROUP, &BTreeMap::from([(partition, commit)])).await.pop()?.1.ok()?;
        usize::try_from(next.0 - position.0).ok()
    }

    /// A topic that exists in its home, which must be `site` if that is given. `None` while the applications are stopped.
    fn any_topic(&self, site: Option<Site>) -> Option<TopicAt> {
        let ledger = self.ledger.lock();
        let homes = TOPICS.into_iter().map(|name| TopicAt::new(ledger.home(name), name));
        let topics =
            Vec::from_iter(homes.filter(|it| ledger.exists(it) && site.is_none_or(|site| site == it.site)));

        // A transaction that has begun names its site, and may finish.
        let may_write = site.is_some() || !self.is_stopped.load(Ordering::Relaxed);
        (may_write && !topics.is_empty()).then(|| self.harness.choose(&topics))
    }

    async fn any_partition(
        &self,
        client: &Client<SimEnv>,
        topic: &TopicAt,
    ) -> Option<(TopicPartition, Uuid)> {
        let metadata = client.topic(&topic.name).await.ok().filter(|it| !it.partitions.is_empty())?;
        let index = self.harness.draw(0..metadata.partitions.len() as u64);
        Some((TopicPartition::new(&topic.name, PartitionIndex(index as i32)), metadata.id))
    }

    fn connect(&self, session: &mut Session, site: Site) -> Option<Client<SimEnv>> {
        if session.as_ref().is_none_or(|(connected, _)| *connected != site) {
            *session = Some((site, reader::super_user(&self.harness, site)?));
        }
        session.as_ref().map(|(_, client)| client.clone())
    }

    fn batch(&self, age: Millis, transaction: Option<TransactionId>) -> (Bytes, [RecordId; 2]) {
        let timestamp = self.harness.now_ms() - age;
        let mut builder = BatchBuilder::new();

        let records = [(); 2].map(|()| {
            let key = self.harness.draw(0..KEY_COUNT) as u8;
            let record = self.ledger.lock().new_record(key, timestamp, transaction);
            builder.push(TimestampMs(timestamp), Some(&[key]), Some(record.to_value().as_bytes()), &[]);
            record
        });
        (builder.build(), records)
    }

    fn acknowledge(&self, topic: &TopicAt, partition: &TopicPartition, base: Offset, records: &[RecordId]) {
        let partition = partition.partition.0 as usize;
        for (offset, record) in (base.0..).zip(records) {
            let place = Place { partition, offset, record: *record };
            self.ledger.lock().acknowledge(self.harness.now_ms(), topic, place);
        }
    }
}
