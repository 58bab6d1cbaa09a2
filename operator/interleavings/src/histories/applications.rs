//! The load. The applications run throughout a history, use each topic in the cluster that is its home, and tell the ledger
//! what they see. They are not restarted for a switch, except for the transactional producers.

mod assigned;
mod group;
mod intruder;
mod processor;
mod producers;
mod transactors;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use client::Client;
use env::Env;
use model::{Offset, PartitionIndex, TimestampMs, TopicPartition, Uuid};
use parking_lot::Mutex;
use records::{BatchBuilder, Header};
use sim::SimEnv;

use super::ledger::{Ledger, Millis, Place, Record, RecordId, RecordKey, TransactionId};
use super::reader;
use super::site::{Site, TOPICS, TopicAt};
use super::step::{Setup, Theme};
use crate::harness::Harness;

/// How many keys are written again and again. They are few enough that compaction has work.
const BUSY_KEY_COUNT: RecordKey = 12;
/// The longest that a transaction takes while its cluster works.
const TURN_TIME_MAX: Duration = Duration::from_secs(6);

/// What the applications share.
#[derive(Clone)]
pub struct Applications {
    harness: Arc<Harness>,
    ledger: Arc<Mutex<Ledger>>,
    is_stopped: Arc<AtomicBool>,
    /// The partitions that a producer has written to, by topic id. Transactions wait for that, because old
    /// timestamps matter only at the start of a log.
    loaded: Arc<Mutex<BTreeSet<(Uuid, PartitionIndex)>>>,
}

/// An application's connections. They are replaced after every error, and when its topic has another home.
type Session = Option<(Site, Client<SimEnv>)>;

/// The records of a batch, as the ledger knows them and as they are sent.
struct Batch {
    records: Vec<RecordId>,
    bytes: Vec<u8>,
}

impl Applications {
    pub fn start(harness: &Arc<Harness>, ledger: &Arc<Mutex<Ledger>>, setup: &Setup) -> Self {
        let all = Self {
            harness: Arc::clone(harness),
            ledger: Arc::clone(ledger),
            is_stopped: Arc::default(),
            loaded: Arc::default(),
        };

        harness.env.spawn("producers", all.clone().produce(setup.backfills));
        harness.env.spawn("group", all.clone().consume());
        harness.env.spawn("intruder", all.clone().try_removed_passwords());
        if setup.themes.is_empty() || setup.themes.contains(&Theme::Users) {
            harness.env.spawn("intruder with leaks", all.clone().try_cured_leaks());
        }

        // Only a switch makes these differ from the others, and each request costs time.
        let has_standby = setup.themes.contains(&Theme::Links);
        if has_standby {
            harness.env.spawn("assigned consumer", all.clone().consume_assigned());
        }
        for index in 0..setup.transactor_count {
            harness.env.spawn("transactor", all.clone().transact(format!("transfers-{index}"), has_standby));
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

    /// A record with one of the busy keys.
    fn update(&self, age: Millis, transaction: Option<TransactionId>) -> Record {
        let key = self.harness.draw(0..BUSY_KEY_COUNT);
        Record { key, timestamp: self.harness.now_ms() - age, transaction, is_tombstone: false }
    }

    fn batch(&self, records: [Record; 2]) -> Batch {
        let mut builder = BatchBuilder::new();
        let ids = records.map(|record| {
            let id = self.ledger.lock().new_record(record);
            let value = Bytes::from(id.to_value());
            let timestamp = TimestampMs(record.timestamp);
            let key = record.key.to_be_bytes();

            if record.is_tombstone {
                let header = Header { key: Bytes::from_static(b"id"), value: Some(value) };
                builder.push(timestamp, Some(&key), None, &[header]);
            } else {
                builder.push(timestamp, Some(&key), Some(&value), &[]);
            }
            id
        });
        Batch { records: ids.into(), bytes: builder.build().into() }
    }

    fn acknowledge(&self, topic: &TopicAt, partition: &TopicPartition, base: Offset, records: &[RecordId]) {
        let partition = partition.partition.0 as usize;
        for (offset, record) in (base.0..).zip(records) {
            let place = Place { partition, offset, record: *record };
            self.ledger.lock().acknowledge(self.harness.now_ms(), topic, place);
        }
    }
}
