//! Fetches assigned partitions with one Fetch in flight per leader, prefetching while the caller processes the last
//! response.
//!
//! The records of a partition are returned in order, never from before the position, and each at most once between two
//! changes of position. Batches are returned as stored, with their CRC checked, and are decompressed during iteration.
//! Retriable errors are retried internally. Other errors are returned as that partition's error, and the partition is
//! retried later. At most [`FetcherConfig::fetch_bytes_max`] bytes per leader are in flight or buffered.
//!
//! Fetch sessions are not used: each request lists all its partitions.

mod records;
mod state;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use ::records::Batches;
use bytes::Bytes;
use env::Env;
use futures::FutureExt;
use futures::future::BoxFuture;
use futures::stream::{FuturesUnordered, StreamExt};
use model::{
    ErrorCode, Instant, LeaderEpoch, NodeId, Offset, PartitionIndex, ProducerId, TopicPartition, Uuid,
};
use tokio::sync::oneshot;
use wire::FetchResponse;
use wire::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use wire::fetch_response::PartitionData;

pub use self::records::{FetchedPartition, FetchedRecords};

use crate::admin::OffsetSpec;
use crate::client::Lane;
use crate::error::Subject;
use crate::{Client, ClientError, RetryClass};
use state::{FetchState, Position};

/// The last version of Fetch that uses topic names.
const NAMED_VERSION_MAX: i16 = 12;

/// Which records a reader sees.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[repr(i8)]
pub enum IsolationLevel {
    /// All of them.
    #[default]
    ReadUncommitted = 0,
    /// Non-transactional records and those of committed transactions.
    ReadCommitted = 1,
}

/// The settings of a fetcher. The defaults are those of Kafka's Java consumer.
#[derive(Clone, Debug)]
pub struct FetcherConfig {
    /// How long a broker waits for [`FetcherConfig::fetch_bytes_min`].
    pub wait_max: Duration,
    /// The amount of data that a broker waits for.
    pub fetch_bytes_min: i32,
    /// The most bytes in a response, unless its first batch is larger.
    pub fetch_bytes_max: i32,
    /// The most bytes of one partition in a response, unless its first batch is larger.
    pub partition_bytes_max: i32,
    /// Which records are read.
    pub isolation: IsolationLevel,
    /// Whether batches' checksums are checked.
    pub check_crcs: bool,
    /// Where to reset a position that is out of range; `None` makes it an error.
    pub reset: Option<OffsetSpec>,
    /// The largest decompressed size of a batch.
    pub decompressed_bytes_max: usize,
    /// How long a partition may fail with retriable errors, such as having no leader, before that is reported as
    /// [`ClientError::Deadline`]. `None` retries forever.
    pub retry_timeout: Option<Duration>,
}

impl Default for FetcherConfig {
    fn default() -> Self {
        Self {
            wait_max: Duration::from_millis(500),
            fetch_bytes_min: 1,
            fetch_bytes_max: 50 << 20,
            partition_bytes_max: 1 << 20,
            isolation: IsolationLevel::ReadUncommitted,
            check_crcs: true,
            reset: Some(OffsetSpec::Latest),
            decompressed_bytes_max: ::records::DECOMPRESSED_BYTES_MAX,
            retry_timeout: None,
        }
    }
}

/// The result of one poll.
#[derive(Debug, Default)]
pub struct Fetched {
    /// Partitions with new records (or with a gap that was skipped).
    pub partitions: Vec<FetchedPartition>,
    /// Partitions that cannot be read for now.
    pub errors: Vec<(TopicPartition, ClientError)>,
}

impl Fetched {
    fn is_empty(&self) -> bool {
        self.partitions.is_empty() && self.errors.is_empty()
    }
}

/// Reads assigned partitions.
pub struct Fetcher<E: Env> {
    client: Client<E>,
    config: FetcherConfig,
    partitions: BTreeMap<TopicPartition, FetchState>,
    /// The order of partitions in requests. A partition that returned data moves to the end, so that none starves.
    fetch_order: VecDeque<TopicPartition>,
    /// At most one per leader.
    in_flight: FuturesUnordered<BoxFuture<'static, CompletedFetch>>,
    busy: BTreeSet<NodeId>,
    ready: VecDeque<CompletedFetch>,
}

struct CompletedFetch {
    node: NodeId,
    /// The offset that was requested for each partition.
    requested: BTreeMap<TopicPartition, Offset>,
    names: BTreeMap<Uuid, String>,
    response: Result<FetchResponse, ClientError>,
    /// How long the request took.
    elapsed: Duration,
}

impl<E: Env> Fetcher<E> {
    /// A fetcher without partitions.
    pub fn new(client: Client<E>, config: FetcherConfig) -> Self {
        Self {
            client,
            config,
            partitions: BTreeMap::new(),
            fetch_order: VecDeque::new(),
            in_flight: FuturesUnordered::new(),
            busy: BTreeSet::new(),
            ready: VecDeque::new(),
        }
    }

    /// Assigns `partition`, or seeks it, to an offset.
    pub fn assign(&mut self, partition: TopicPartition, offset: Offset) {
        self.set(partition, Position::At(offset));
    }

    /// Assigns `partition`, or seeks it, to an offset that is looked up first.
    pub fn assign_spec(&mut self, partition: TopicPartition, from: OffsetSpec) {
        self.set(partition, Position::Unresolved(from));
    }

    fn set(&mut self, partition: TopicPartition, position: Position) {
        let now = self.client.env().now();
        let state =
            FetchState { position, is_paused: false, not_before: now, high_watermark: None, failing: None };
        if self.partitions.insert(partition.clone(), state).is_none() {
            self.fetch_order.push_back(partition);
        }
    }

    /// Stops fetching `partition`.
    pub fn unassign(&mut self, partition: &TopicPartition) {
        self.partitions.remove(partition);
        self.fetch_order.retain(|other| other != partition);
    }

    /// Pauses or resumes a partition; it keeps its position.
    pub fn pause(&mut self, partition: &TopicPartition, is_paused: bool) {
        if let Some(state) = self.partitions.get_mut(partition) {
            state.is_paused = is_paused;
        }
    }

    /// The next offset to be read; `None` when not assigned or not looked up yet.
    pub fn position(&self, partition: &TopicPartition) -> Option<Offset> {
        match self.partitions.get(partition)?.position {
            Position::At(offset) => Some(offset),
            Position::Unresolved(_) => None,
        }
    }

    /// The partition's high watermark in the last fetch response.
    pub fn high_watermark(&self, partition: &TopicPartition) -> Option<Offset> {
        self.partitions.get(partition)?.high_watermark
    }

    /// The most recent error of a partition that is being retried.
    pub fn retried_error(&self) -> Option<&ClientError> {
        self.partitions.values().find_map(|state| state.failing.as_ref().map(|(_, error)| error))
    }

    /// The assigned partitions.
    pub fn assigned(&self) -> impl Iterator<Item = &TopicPartition> {
        self.partitions.keys()
    }

    /// Waits for records, at most `limit`, after which the result may be empty. Cancel-safe.
    pub async fn poll(&mut self, limit: Duration) -> Fetched {
        let env = self.client.env().clone();
        let deadline = env.now() + limit;
        loop {
            let mut fetched = Fetched::default();
            self.resolve(&mut fetched).await;
            let leaderless = self.send_fetches();
            if !leaderless.is_empty() {
                self.find_leaders(leaderless, &mut fetched).await;
                self.send_fetches();
            }

            if fetched.is_empty() {
                let completed = match self.ready.pop_front() {
                    Some(completed) => Some(completed),
                    None => self.next_completed(deadline).await,
                };
                if let Some(completed) = completed {
                    self.on_completed(completed, &mut fetched);
                }
            }

            if !fetched.is_empty() {
                // Prefetch while the caller processes the records. Nothing may wait from here on: the positions have
                // advanced, so a cancelled poll would lose records.
                self.send_fetches();
                while let Some(Some(completed)) = self.in_flight.next().now_or_never() {
                    self.ready.push_back(completed);
                }
                return fetched;
            }

            if env.now() >= deadline {
                return fetched;
            }
        }
    }

    /// The next completed fetch, or `None` when a partition's backoff ends or `deadline` passes.
    async fn next_completed(&mut self, deadline: Instant) -> Option<CompletedFetch> {
        let env = self.client.env().clone();
        let now = env.now();
        let waiting = self.partitions.values().map(|state| state.not_before).filter(|time| *time > now);
        let until = waiting.min().unwrap_or(deadline).min(deadline);
        let wait = until.saturating_since(now);
        if self.in_flight.is_empty() {
            env.sleep(wait).await;
            return None;
        }
        env::timeout(&env, wait, self.in_flight.next()).await.flatten()
    }

    /// Looks up the positions that are not offsets yet.
    async fn resolve(&mut self, fetched: &mut Fetched) {
        let now = self.client.env().now();
        let requested: BTreeMap<TopicPartition, OffsetSpec> = self
            .partitions
            .iter()
            .filter(|(_, state)| state.not_before <= now)
            .filter_map(|(partition, state)| match state.position {
                Position::Unresolved(spec) => Some((partition.clone(), spec)),
                Position::At(_) => None,
            })
            .collect();
        if requested.is_empty() {
            return;
        }

        for (partition, outcome) in self.client.list_offsets(&requested, self.config.isolation).await {
            let backoff = now + self.client.config().retry_backoff_max;
            let Some(state) = self.partitions.get_mut(&partition) else { continue };
            match outcome {
                Ok(listed) => match listed.offset {
                    Some(offset) => state.position = Position::At(offset),
                    // No record has that timestamp or a later one, so start at the end.
                    None => state.position = Position::Unresolved(OffsetSpec::Latest),
                },
                Err(error) => {
                    state.not_before = backoff;
                    fetched.errors.push((partition, error));
                }
            }
        }
    }

    /// Sends a fetch to each leader that has none in flight. Returns the partitions without a known leader.
    fn send_fetches(&mut self) -> Vec<TopicPartition> {
        let now = self.client.env().now();
        let mut by_leader: BTreeMap<NodeId, Vec<(TopicPartition, Offset, LeaderEpoch)>> = BTreeMap::new();
        let mut leaderless = Vec::new();
        for partition in &self.fetch_order {
            let Some(state) = self.partitions.get(partition) else { continue };
            let Position::At(offset) = state.position else { continue };
            if state.is_paused || state.not_before > now {
                continue;
            }

            match self.client.metadata().leader(&partition.topic, partition.partition) {
                Some((leader, _)) if self.busy.contains(&leader) => {}
                Some((leader, epoch)) => {
                    by_leader.entry(leader).or_default().push((partition.clone(), offset, epoch));
                }
                None => leaderless.push(partition.clone()),
            }
        }

        for (node, partitions) in by_leader {
            self.busy.insert(node);
            self.in_flight.push(self.fetch(node, partitions));
        }
        leaderless
    }

    /// Refreshes the metadata of partitions without a known leader.
    async fn find_leaders(&mut self, leaderless: Vec<TopicPartition>, fetched: &mut Fetched) {
        let began = self.client.env().now();
        let not_before = began + self.client.config().retry_backoff_min;
        let mut topics: Vec<String> = leaderless.iter().map(|partition| partition.topic.clone()).collect();
        topics.dedup();

        let refreshed = self.client.fetch_topics(&topics).await;
        let metadata = self.client.metadata();
        for partition in leaderless {
            let known = metadata.topics.get(&partition.topic).and_then(|t| t.partition(partition.partition));
            let Some(state) = self.partitions.get_mut(&partition) else { continue };
            if known.is_some_and(|known| known.leader != NodeId::NONE) {
                continue;
            }

            state.not_before = not_before;
            let times = (began, self.client.env().now());
            let limit = self.config.retry_timeout;
            let coded = |code: ErrorCode| ClientError::broker(Subject::partition(&partition), code.code());
            let error = match (&refreshed, known) {
                (Err(error), _) if limit.is_some() && error.retry_class() != RetryClass::Never => {
                    state.retry(error.clone(), times, limit)
                }
                (Err(error), _) => Some(error.clone()),
                (Ok(()), Some(_)) => state.retry(coded(ErrorCode::LeaderNotAvailable), times, limit),
                (Ok(()), None) => Some(coded(ErrorCode::UnknownTopicOrPartition)),
            };
            fetched.errors.extend(error.map(|error| (partition, error)));
        }
    }

    fn fetch(
        &self,
        node: NodeId,
        partitions: Vec<(TopicPartition, Offset, LeaderEpoch)>,
    ) -> BoxFuture<'static, CompletedFetch> {
        let client = self.client.clone();
        let config = self.config.clone();
        let requested =
            partitions.iter().map(|(partition, offset, _)| (partition.clone(), *offset)).collect();
        let metadata = self.client.metadata();
        let mut topics: Vec<FetchTopic> = Vec::new();
        let mut names = BTreeMap::new();
        for (partition, offset, epoch) in partitions {
            let id = metadata.topics.get(&partition.topic).map_or(Uuid::ZERO, |topic| topic.id);
            names.insert(id, partition.topic.clone());
            let desired = FetchPartition {
                partition: partition.partition.0,
                current_leader_epoch: epoch.0,
                fetch_offset: offset.0,
                partition_max_bytes: config.partition_bytes_max,
                ..Default::default()
            };

            match topics.last_mut().filter(|topic| topic.topic == partition.topic) {
                Some(topic) => topic.partitions.push(desired),
                None => {
                    topics.push(FetchTopic {
                        topic: partition.topic,
                        topic_id: id,
                        partitions: vec![desired],
                    });
                }
            }
        }

        let version_max = if names.contains_key(&Uuid::ZERO) { NAMED_VERSION_MAX } else { i16::MAX };
        let completed = async move {
            let fetch = async {
                let connection = client.broker(node, Lane::Fetch).await?;
                let version = connection.version_of::<FetchRequest>(version_max)?;
                let request = FetchRequest {
                    max_wait_ms: i32::try_from(config.wait_max.as_millis()).unwrap_or(i32::MAX),
                    min_bytes: config.fetch_bytes_min,
                    max_bytes: config.fetch_bytes_max,
                    isolation_level: config.isolation as i8,
                    rack_id: model::zones::LEADERS_ONLY_RACK.to_owned(),
                    topics,
                    ..Default::default()
                };
                let limit = client.config().request_timeout + config.wait_max;
                let response = connection.request_at(&request, version, limit).await?;
                ClientError::check(|| format!("fetch from broker {node}"), response.error_code, None)?;
                Ok(response)
            };

            let began = client.env().now();
            let response = fetch.await;
            CompletedFetch {
                node,
                requested,
                names,
                response,
                elapsed: client.env().now().saturating_since(began),
            }
        };

        // Run the fetch in its own task, so that it progresses between polls. It may hold something that other calls wait
        // for, such as the metadata refresh lock.
        let (sender, receiver) = oneshot::channel();
        self.client.env().spawn("client-fetch", async move {
            // The fetcher may have been dropped.
            let _ = sender.send(completed.await);
        });
        async move {
            match receiver.await {
                Ok(completed) => completed,
                // The runtime is shutting down.
                Err(_) => std::future::pending().await,
            }
        }
        .boxed()
    }

    /// Advances the positions by a completed fetch, and adds its records to `fetched`.
    fn on_completed(&mut self, completed: CompletedFetch, fetched: &mut Fetched) {
        self.busy.remove(&completed.node);
        let response = match completed.response {
            Ok(response) => response,
            Err(error) => {
                for partition in completed.requested.into_keys() {
                    self.on_error_after(completed.elapsed, partition, error.clone(), fetched);
                }
                return;
            }
        };
        for topic in response.responses {
            let by_id = completed.names.get(&topic.topic_id).filter(|_| topic.topic_id != Uuid::ZERO);
            let name = by_id.cloned().unwrap_or(topic.topic);
            for data in topic.partitions {
                let partition = TopicPartition::new(name.clone(), PartitionIndex(data.partition_index));
                let Some(requested) = completed.requested.get(&partition) else { continue };
                // The caller may have moved the position or unassigned the partition in the meantime.
                if self.position(&partition) == Some(*requested) {
                    self.on_partition(partition, *requested, data, fetched);
                }
            }
        }
    }

    fn on_partition(
        &mut self,
        partition: TopicPartition,
        requested: Offset,
        data: PartitionData,
        fetched: &mut Fetched,
    ) {
        if data.current_leader.leader_id >= 0 {
            let leader = NodeId(data.current_leader.leader_id);
            let epoch = data.current_leader.leader_epoch;
            self.client.update_leader(&partition.topic, partition.partition, leader, LeaderEpoch(epoch));
        }

        if data.error_code != 0 {
            let error = ClientError::broker(Subject::partition(&partition), data.error_code);
            return self.on_error(partition, error, fetched);
        }

        let Some(state) = self.partitions.get_mut(&partition) else { return };
        state.high_watermark = Some(Offset(data.high_watermark));
        state.failing = None;

        let bytes = data.records.as_ref().and_then(|records| records.as_bytes()).cloned().unwrap_or_default();
        if bytes.is_empty() {
            return;
        }

        let next = match next_offset(&bytes, self.config.check_crcs) {
            Ok(Some(next)) => next,
            Ok(None) => {
                let reason = format!("a batch larger than the {} bytes that were sent", bytes.len());
                let error = ClientError::Corrupt { partition: partition.to_string(), reason };
                return self.on_error(partition, error, fetched);
            }
            Err(error) => {
                let error =
                    ClientError::Corrupt { partition: partition.to_string(), reason: error.to_string() };
                return self.on_error(partition, error, fetched);
            }
        };
        state.position = Position::At(next.max(requested));

        let aborted = match self.config.isolation {
            IsolationLevel::ReadUncommitted => Vec::new(),
            IsolationLevel::ReadCommitted => {
                let aborted = data.aborted_transactions.unwrap_or_default().into_iter();
                aborted
                    .map(|aborted| (ProducerId(aborted.producer_id), Offset(aborted.first_offset)))
                    .collect()
            }
        };
        self.fetch_order.retain(|other| *other != partition);
        self.fetch_order.push_back(partition.clone());
        fetched.partitions.push(FetchedPartition {
            partition,
            first_offset: requested,
            next_offset: next.max(requested),
            high_watermark: Offset(data.high_watermark),
            last_stable_offset: Offset(data.last_stable_offset),
            log_start_offset: Offset(data.log_start_offset),
            bytes,
            aborted,
            decompressed_bytes_max: self.config.decompressed_bytes_max,
        });
    }

    /// Handles a partition's error: resets its position, retries after a backoff, or reports the error.
    fn on_error(&mut self, partition: TopicPartition, error: ClientError, fetched: &mut Fetched) {
        self.on_error_after(Duration::ZERO, partition, error, fetched);
    }

    /// Like [`Fetcher::on_error`], for a request that took `elapsed` to fail.
    fn on_error_after(
        &mut self,
        elapsed: Duration,
        partition: TopicPartition,
        error: ClientError,
        fetched: &mut Fetched,
    ) {
        let config = self.client.config();
        let min = config.retry_backoff_min;
        let max = config.retry_backoff_max;
        let now = self.client.env().now();
        let Some(state) = self.partitions.get_mut(&partition) else { return };
        let class = error.retry_class();
        if let (Some(ErrorCode::OffsetOutOfRange), Some(reset)) = (error.code(), self.config.reset) {
            state.position = Position::Unresolved(reset);
            return;
        }

        state.not_before = now + if class == RetryClass::Never { max } else { min };
        if class == RetryClass::AfterRefresh {
            self.client.invalidate_leader(&partition);
        }

        // Not the send time, because the response may have waited long for the caller to poll.
        let began = Instant::from_origin(now.since_origin().saturating_sub(elapsed));
        let error = match class {
            RetryClass::Never => Some(error),
            _ => state.retry(error, (began, now), self.config.retry_timeout),
        };
        fetched.errors.extend(error.map(|error| (partition, error)));
    }
}

/// The offset after the last complete batch, if there is one.
pub(crate) fn next_offset(bytes: &Bytes, check_crcs: bool) -> Result<Option<Offset>, ::records::BatchError> {
    let mut next = None;
    for batch in Batches::new(bytes) {
        let batch = batch?;
        if check_crcs {
            batch.verify_crc()?;
        }
        next = Some(batch.header.next_offset());
    }
    Ok(next)
}
