//! A link's state topic on the target, and the reading and writing of small compacted topics in
//! general.
//!
//! Keys are text, and values are JSON with a version. A worker that has lost its place in the group
//! may still write, so the highest version of a key counts, not the last record. Otherwise a late
//! write could take a partition's progress back.
//!
//! A worker begins each generation by writing a *claim*, a record whose key has its rank. Its
//! versions start with the offset of that claim, so they are above those of every earlier writer.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicI64, AtomicU32, Ordering};
use std::time::Duration;

use api::mirror_worker::{Report, STATE_PREFIX, state_topic};
use bytes::Bytes;
use client::{Client, ClientError, CreateTopic, IsolationLevel, OffsetSpec, Rank};
use env::Env;
use model::{ErrorCode, Offset, PartitionIndex, TopicPartition};
use parking_lot::Mutex;
use records::{BatchBuilder, Compression};
use serde::de::{DeserializeOwned, IgnoredAny};
use serde::{Deserialize, Serialize};

const BATCH_BYTES: usize = 256 << 10;
pub(crate) const REPORT_PREFIX: &str = "report/";
const CLAIM: &str = "claim";
/// How often, and at what interval, a new writer reads again to get past the transactions before its claim.
const COMPLETION_WAIT: (u32, Duration) = (100, Duration::from_millis(50));
/// An upper bound for the number of workers, so that a malformed claim cannot make a worker fence
/// ids without end.
const WORKERS_MAX: u32 = 1024;

/// A key and a value, which is empty in a tombstone.
pub(crate) type Pair = (Vec<u8>, Vec<u8>);

pub(crate) fn first_partition(topic: &str) -> TopicPartition {
    TopicPartition::new(topic, PartitionIndex(0))
}

/// The replicas of a link's own topics, if the cluster has that many brokers.
const USUAL_REPLICA_COUNT: usize = 3;

/// The defaults that a cluster gives a new topic.
pub(crate) struct Defaults {
    replication_factor: Option<i16>,
    brokers: usize,
    /// The default configs; empty if the cluster does not report them.
    pub(crate) configs: BTreeMap<String, Option<String>>,
}

impl Defaults {
    /// Finds the defaults by validating the creation of `name`, a topic that does not exist yet.
    pub(crate) async fn describe<E: Env>(client: &Client<E>, name: &str) -> Self {
        let probe = CreateTopic { name: name.to_owned(), ..Default::default() };
        let probed = client.preview_topic(probe).await;
        let (replication_factor, configs) = probed.map(|it| (it.replication_factor, it.configs)).unzip();
        Self {
            replication_factor,
            brokers: count_brokers(client, name).await,
            configs: configs.unwrap_or_default(),
        }
    }

    /// The cluster's default, or `desired` if that is more and the cluster has the brokers.
    pub(crate) fn replication_factor(&self, desired: usize) -> Option<i16> {
        Some(self.replication_factor?.max(i16::try_from(desired.min(self.brokers)).ok()?).max(1))
    }
}

/// Metadata lacks a broker that is restarting, but a new topic can have a replica there. With one replica too few for
/// `min.insync.replicas`, that topic would block every later rolling restart.
async fn count_brokers<E: Env>(client: &Client<E>, name: &str) -> usize {
    let running_count = client.metadata().brokers.len();
    for count in (running_count + 1..=USUAL_REPLICA_COUNT).rev() {
        let probe = CreateTopic {
            name: name.to_owned(),
            replication_factor: Some(count as i16),
            ..Default::default()
        };
        if client.preview_topic(probe).await.is_some() {
            return count;
        }
    }
    running_count
}

/// Creates a compacted topic with one partition, unless it exists.
pub(crate) async fn ensure_topic<E: Env>(client: &Client<E>, name: &str) -> Result<(), ClientError> {
    if client.all_topics().await?.topics.contains_key(name) {
        return Ok(());
    }

    let mut configs = vec![("cleanup.policy", "compact"), ("segment.bytes", "16777216")];
    if name.starts_with(STATE_PREFIX) {
        configs.extend([("segment.ms", "600000"), ("max.message.bytes", "8388608")]);
        // Compaction keeps transaction markers for this long, and every worker reads them when it starts.
        configs.push(("delete.retention.ms", "600000"));
    }

    let topic = CreateTopic {
        name: name.to_owned(),
        partition_count: Some(1),
        replication_factor: Defaults::describe(client, name).await.replication_factor(USUAL_REPLICA_COUNT),
        assignments: Vec::new(),
        configs: configs.into_iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect(),
    };

    for (_, created) in client.create_topics(&[topic], /* validate_only */ false).await {
        match created {
            Err(error) if error.code() != Some(ErrorCode::TopicAlreadyExists) => return Err(error),
            _ => {}
        }
    }
    Ok(())
}

/// The records as batches.
pub(crate) fn to_batches<E: Env>(env: &E, pairs: &[Pair]) -> Vec<Bytes> {
    let mut batches = Vec::new();
    let mut rest = pairs.iter().peekable();
    while rest.peek().is_some() {
        let mut builder = BatchBuilder::new().compression(Compression::Lz4, None);
        while let Some((key, value)) = rest.next_if(|_| builder.size_bytes() < BATCH_BYTES) {
            builder.push(env.wall_clock(), Some(key), (!value.is_empty()).then_some(value), &[]);
        }
        batches.push(builder.build());
    }
    batches
}

/// Appends records, and returns the offset of the last batch.
pub(crate) async fn append<E: Env>(
    client: &Client<E>,
    partition: &TopicPartition,
    pairs: &[Pair],
) -> Result<Offset, ClientError> {
    let mut offset = Offset::UNKNOWN;
    for batch in to_batches(client.env(), pairs) {
        for (_, written) in client.produce_batches(&BTreeMap::from([(partition.clone(), batch)])).await {
            offset = written?;
        }
    }
    Ok(offset)
}

/// Passes the keyed records from `position` to the end to `visit`; a tombstone has an empty value.
pub(crate) async fn read_to_end<E: Env>(
    client: &Client<E>,
    partition: &TopicPartition,
    position: &mut Offset,
    mut visit: impl FnMut(&[u8], &[u8]) + Send,
) -> Result<(), ClientError> {
    let mut has_reset = false;
    loop {
        let fetched = match client.fetch_batches(partition, *position).await {
            Err(error) if error.code() == Some(ErrorCode::OffsetOutOfRange) && !has_reset => {
                let requested = BTreeMap::from([(partition.clone(), OffsetSpec::Earliest)]);
                for (_, start) in client.list_offsets(&requested, IsolationLevel::ReadUncommitted).await {
                    *position = start?.offset.unwrap_or_default();
                }
                has_reset = true;
                continue;
            }
            fetched => fetched?,
        };

        for record in fetched.records() {
            let record = record?;
            if let Some(key) = &record.key {
                visit(key, record.value.as_deref().unwrap_or_default());
            }
        }

        *position = fetched.next_offset;
        if fetched.next_offset == fetched.first_offset || fetched.next_offset >= fetched.last_stable_offset {
            return Ok(());
        }
    }
}

/// The rank and the number of workers in the key of a claim. Claims of the first release have neither.
pub(crate) fn parse_claim(key: &[u8]) -> Option<(u32, u32)> {
    let (index, count) = str::from_utf8(key).ok()?.strip_prefix(CLAIM)?.strip_prefix('/')?.split_once('/')?;
    index.parse().ok().zip(count.parse().ok())
}

type Version = (i64, i64);

#[derive(Serialize, Deserialize)]
struct Stored<T> {
    version: Version,
    value: T,
}

/// The state topic of a link, in memory.
pub(crate) struct Store<E: Env> {
    client: Client<E>,
    partition: TopicPartition,
    rank: Rank,
    /// The offset of this writer's claim.
    claim: i64,
    /// The largest number of workers that any claim has stated.
    workers_max: AtomicU32,
    /// No claim between this writer's and this offset conflicts with it.
    uncontested_until: tokio::sync::Mutex<Offset>,
    writes: AtomicI64,
    position: tokio::sync::Mutex<Offset>,
    entries: Mutex<BTreeMap<String, (Version, Bytes)>>,
    /// Records that already count in memory, and that the next write stores first.
    staged: Mutex<Vec<Pair>>,
}

impl<E: Env> Store<E> {
    /// Writes a claim and reads the topic, as a writer whose records supersede those of all earlier
    /// writers. What it has read counts only after [`Store::complete`].
    pub(crate) async fn claim(client: &Client<E>, link: &str, rank: Rank) -> Result<Self, ClientError> {
        let partition = first_partition(&state_topic(link));
        // With a key for each rank and count, compaction replaces a claim only by a later one to
        // the same partitions. A former owner therefore always finds that it is superseded.
        let key = format!("{CLAIM}/{}/{}", rank.index, rank.count);
        let claim = append(client, &partition, &[(key.into_bytes(), b"{}".to_vec())]).await?.0;
        let client = client.clone();
        let uncontested_until = Offset(claim + 1).into();
        let store = Self {
            client,
            partition,
            rank,
            claim,
            workers_max: Default::default(),
            uncontested_until,
            writes: Default::default(),
            position: Default::default(),
            entries: Default::default(),
            staged: Default::default(),
        };
        store.catch_up().await?;
        Ok(store)
    }

    /// Whether everything before the claim was read. An open transaction prevents that, and so does a new leader, which
    /// serves a lower high watermark at first.
    pub(crate) async fn is_complete(&self) -> bool {
        self.position.lock().await.0 > self.claim
    }

    /// Reads until everything before the claim was read.
    pub(crate) async fn complete(&self) -> Result<(), ClientError> {
        for _ in 0..COMPLETION_WAIT.0 {
            if self.is_complete().await {
                return Ok(());
            }
            self.client.env().sleep(COMPLETION_WAIT.1).await;
            self.catch_up().await?;
        }
        Err(ClientError::NotAvailable(format!(
            "{} is not readable to its end yet; an open transaction of a previous worker ends with its timeout",
            self.partition
        )))
    }

    /// Whether a later writer has claimed any of this one's partitions. This reads to the end of
    /// the topic, and fails unless that is past `until`: a new leader that serves less could hide a
    /// claim.
    pub(crate) async fn is_superseded(&self, until: Offset) -> Result<bool, ClientError> {
        let is_peer = |(index, count)| count == self.rank.count && index != self.rank.index;
        let mut position = self.uncontested_until.lock().await;
        loop {
            let fetched = self
                .client
                .fetch_batches_at(IsolationLevel::ReadUncommitted, &self.partition, *position)
                .await?;
            for record in fetched.records() {
                let key = record?.key.unwrap_or_default();
                if key.starts_with(CLAIM.as_bytes()) && !parse_claim(&key).is_some_and(is_peer) {
                    return Ok(true);
                }
            }

            *position = fetched.next_offset;
            if fetched.next_offset == fetched.first_offset || fetched.next_offset >= fetched.high_watermark {
                let behind = || {
                    ClientError::NotAvailable(format!("{} is not readable to its end yet", self.partition))
                };
                return if *position > until { Ok(false) } else { Err(behind()) };
            }
        }
    }

    pub(crate) fn partition(&self) -> &TopicPartition {
        &self.partition
    }

    pub(crate) fn workers_max(&self) -> u32 {
        self.workers_max.load(Ordering::Relaxed)
    }

    /// Reads what other workers have written.
    pub(crate) async fn catch_up(&self) -> Result<(), ClientError> {
        let mut position = self.position.lock().await;
        read_to_end(&self.client, &self.partition, &mut position, |key, value| self.apply(key, value)).await
    }

    fn apply(&self, key: &[u8], value: &[u8]) {
        if let Some((_, count)) = parse_claim(key) {
            self.workers_max.fetch_max(count.min(WORKERS_MAX), Ordering::Relaxed);
        }
        if value.is_empty() {
            self.entries.lock().remove(&*String::from_utf8_lossy(key));
        }

        let (Ok(key), Ok(stored)) =
            (str::from_utf8(key), serde_json::from_slice::<Stored<IgnoredAny>>(value))
        else {
            return;
        };

        let mut entries = self.entries.lock();
        if entries.get(key).is_none_or(|(version, _)| *version < stored.version) {
            entries.insert(key.to_owned(), (stored.version, Bytes::copy_from_slice(value)));
        }
    }

    pub(crate) fn get<T: DeserializeOwned>(&self, key: &str) -> Option<T> {
        let (_, bytes) = self.entries.lock().get(key)?.clone();
        serde_json::from_slice::<Stored<T>>(&bytes).ok().map(|stored| stored.value)
    }

    /// The values whose keys start with `prefix`.
    pub(crate) fn values<T: DeserializeOwned>(&self, prefix: &str) -> Vec<T> {
        let entries = self.entries.lock();
        let found = entries.range(prefix.to_owned()..).take_while(|(key, _)| key.starts_with(prefix));
        found
            .filter_map(|(_, (_, bytes))| serde_json::from_slice::<Stored<T>>(bytes).ok())
            .map(|it| it.value)
            .collect()
    }

    pub(crate) fn has_prefix(&self, prefix: &str) -> bool {
        self.entries.lock().range(prefix.to_owned()..).next().is_some_and(|(key, _)| key.starts_with(prefix))
    }

    /// What follows `prefix` in the keys that start with it.
    pub(crate) fn suffixes(&self, prefix: &str) -> Vec<String> {
        let entries = self.entries.lock();
        entries
            .range(prefix.to_owned()..)
            .map_while(|(key, _)| Some(key.strip_prefix(prefix)?.to_owned()))
            .collect()
    }

    /// Removes keys. A tombstone has no version, so this is only for values that are stored again if they are missing.
    pub(crate) async fn remove(&self, keys: Vec<String>) -> Result<(), ClientError> {
        self.put(&Vec::from_iter(keys.into_iter().map(|key| (key.into_bytes(), Vec::new())))).await?;
        self.catch_up().await
    }

    /// Replaces the value of a key that any worker may write. It is durable after the next [`Store::put`].
    pub(crate) fn stage(&self, key: String, value: &impl Serialize) {
        let count = self.entries.lock().get(&key).map_or(0, |((count, _), _)| count.saturating_add(1));
        let record = Self::versioned(key, (count, self.claim), value);
        self.apply(&record.0, &record.1);
        let mut staged = self.staged.lock();
        staged.retain(|(key, _)| *key != record.0);
        staged.push(record);
    }

    /// A record that supersedes every one that was made before.
    pub(crate) fn record(&self, key: String, value: &impl Serialize) -> Pair {
        Self::versioned(key, (self.claim, self.writes.fetch_add(1, Ordering::Relaxed)), value)
    }

    /// A record with a version that the caller chooses.
    pub(crate) fn versioned(key: String, version: Version, value: &impl Serialize) -> Pair {
        (key.into_bytes(), serde_json::to_vec(&Stored { version, value }).unwrap_or_default())
    }

    /// Stores the staged records, and then `records`. That order makes a finding durable before any
    /// progress that passes its cause. After a crash in between, the next worker would otherwise
    /// see neither.
    pub(crate) async fn put(&self, records: &[Pair]) -> Result<(), ClientError> {
        let staged = self.staged.lock().clone();
        if !staged.is_empty() {
            append(&self.client, &self.partition, &staged).await?;
            self.staged.lock().retain(|record| !staged.contains(record));
        }
        append(&self.client, &self.partition, records).await?;
        self.remember(records);
        Ok(())
    }

    /// Notes records that this worker has stored.
    pub(crate) fn remember(&self, records: &[Pair]) {
        records.iter().for_each(|(key, value)| self.apply(key, value));
    }
}

/// The ids of the links that have written to this cluster.
pub async fn links<E: Env>(target: &Client<E>) -> Result<Vec<String>, ClientError> {
    let metadata = target.all_topics().await?;
    Ok(metadata.topics.keys().filter_map(|name| name.strip_prefix(STATE_PREFIX)).map(str::to_owned).collect())
}

/// The last values of the keys that `selects` accepts, by ascending version, from the state topic of any link.
pub(crate) async fn read_values<E: Env, T: DeserializeOwned>(
    target: &Client<E>,
    link: &str,
    selects: impl Fn(&[u8]) -> bool + Send + Sync,
) -> Result<Vec<T>, ClientError> {
    let mut latest = BTreeMap::new();
    let visit = |key: &[u8], value: &[u8]| {
        if selects(key) {
            latest.insert(key.to_vec(), value.to_vec());
        }
    };
    read_to_end(target, &first_partition(&state_topic(link)), &mut Offset(0), visit).await?;
    let stored = latest.values().filter_map(|value| serde_json::from_slice::<Stored<T>>(value).ok());
    let mut stored = Vec::from_iter(stored);
    stored.sort_by_key(|stored| stored.version);
    Ok(stored.into_iter().map(|stored| stored.value).collect())
}

/// The reports that a link's workers last stored on the target, merged.
pub async fn read_report<E: Env>(target: &Client<E>, link: &str) -> Result<Report, ClientError> {
    let mut reports: Vec<Report> =
        read_values(target, link, |key| key.starts_with(REPORT_PREFIX.as_bytes())).await?;
    // The generation decides which reports are current, and not their time. After a clock has
    // stepped back, the report of a rank that no longer exists would have the latest time.
    let generation = reports.last().map(|report| report.generation);
    reports.retain(|report| Some(report.generation) == generation);
    Ok(Report { link: link.to_owned(), ..Report::merge(reports) })
}
