//! Fetches the committed batches of many partitions, with one fetch session for each leader. When a partition is
//! assigned, it checks that the leader has what was read (KIP-320). After an error or a change of leader, the partition
//! fails with [`FetchFailure::Interrupted`] and has to be assigned again.
//!
//! A fetch starts where the previous response ended, so each response costs a round trip in which nothing arrives. The size
//! of responses therefore follows each leader's [`TransferWindow`], within the memory that the caller allows.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use env::Env;
use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use model::{ErrorCode, Instant, LeaderEpoch, NodeId, Offset, PartitionIndex, TopicPartition, Uuid};
use records::{BatchError, Batches};
use wire::fetch_request::FetchPartition;
use wire::fetch_response::PartitionData;
use wire::offset_for_leader_epoch_request::{OffsetForLeaderPartition, OffsetForLeaderTopic};
use wire::{FetchRequest, FetchResponse, OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse};

use super::TransferWindow;
use super::routing::{self, by_topic};
use super::session::Session;
use crate::error::Subject;
use crate::{Client, ClientError, FetchedPartition, IsolationLevel, Lane, RetryClass};

/// The last version of Fetch that names topics.
pub(super) const NAMED_FETCH_VERSION: i16 = 12;
pub(super) const PARTITION_BYTES_MAX: i32 = 1 << 20;
/// How long a partition is retried before it fails.
const RETRY_LIMIT: Duration = Duration::from_secs(15);
const WAIT: Duration = Duration::from_millis(500);
/// The wait while one of a broker's partitions is paused, which a longer one would delay when it is resumed.
const WAIT_WHILE_PAUSED: Duration = Duration::from_millis(10);

/// Where to read next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FetchPosition {
    /// The next offset.
    pub offset: Offset,
    /// The leader epoch of the batch before it; with [`LeaderEpoch::NONE`] truncation is not detected.
    pub epoch: LeaderEpoch,
}

/// Why a partition is no longer fetched.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FetchFailure {
    /// The position is not within the log.
    OutOfRange,
    /// The leader lacks records that were read.
    Truncated {
        /// Its log differs from this offset on, at the latest.
        from: Offset,
        /// The offset after what was read.
        position: Offset,
    },
    /// The leader responds again after an error. It may have another log under the same leader epoch, as after a restore
    /// from a backup, so the caller has to check the position.
    Interrupted,
    /// The data at the position is not a record batch.
    Unreadable(Offset, BatchError),
    /// An error that is not retriable, or that persisted beyond the retry limit.
    Refused(ClientError),
}

/// What was fetched of a partition, possibly no batch; or why the partition was removed.
type Fetched = Result<FetchedPartition, (TopicPartition, FetchFailure)>;

struct Assigned {
    topic_id: Uuid,
    position: FetchPosition,
    leader: Option<(NodeId, LeaderEpoch)>,
    /// Since when no fetch has succeeded, and the last error.
    failing: Option<(Instant, Option<ClientError>)>,
}

#[derive(Default)]
struct Leader {
    session: Session,
    /// Partitions whose position must first be validated with this leader.
    unchecked: BTreeSet<TopicPartition>,
    paused: BTreeSet<TopicPartition>,
    is_busy: bool,
    window: TransferWindow,
    /// When the running fetch was sent.
    sent_at: Instant,
    /// The running fetch's share of [`BatchFetcher::set_backlog_bytes`].
    backlog_bytes: usize,
    /// Whether the last response left records behind, or needed its share.
    has_backlog: bool,
}

type Checked = BTreeMap<TopicPartition, (FetchPosition, LeaderEpoch)>;

enum Step {
    Refreshed,
    Checked(NodeId, Checked, Result<OffsetForLeaderEpochResponse, ClientError>),
    Fetched(NodeId, Result<FetchResponse, ClientError>),
}

/// Fetches whole batches with `read_committed`. It works only while [`BatchFetcher::next`] is polled.
pub struct BatchFetcher<E: Env> {
    client: Client<E>,
    response_bytes_max: usize,
    backlog_bytes: usize,
    retried: BTreeMap<TopicPartition, ClientError>,
    partitions: BTreeMap<TopicPartition, Assigned>,
    paused: BTreeSet<TopicPartition>,
    names: BTreeMap<Uuid, String>,
    leaders: BTreeMap<NodeId, Leader>,
    leaderless: BTreeSet<TopicPartition>,
    is_refreshing: bool,
    steps: FuturesUnordered<BoxFuture<'static, Step>>,
}

impl<E: Env> BatchFetcher<E> {
    /// A fetcher without partitions. A response exceeds `response_bytes_max` only for a single larger batch.
    pub fn new(client: Client<E>, response_bytes_max: usize) -> Self {
        Self {
            client,
            response_bytes_max,
            backlog_bytes: 0,
            retried: BTreeMap::new(),
            partitions: BTreeMap::new(),
            paused: BTreeSet::new(),
            names: BTreeMap::new(),
            leaders: BTreeMap::new(),
            leaderless: BTreeSet::new(),
            is_refreshing: false,
            steps: FuturesUnordered::new(),
        }
    }

    /// Lets the responses of the leaders that have a backlog grow to this size together, even for one partition.
    pub fn set_backlog_bytes(&mut self, size_bytes: usize) {
        self.backlog_bytes = size_bytes;
    }

    /// The last error of each partition that was retried since the previous call.
    pub fn take_retried(&mut self) -> BTreeMap<TopicPartition, ClientError> {
        std::mem::take(&mut self.retried)
    }

    /// Starts to fetch a partition of the topic with this id, which is zero on a cluster without topic ids.
    pub fn assign(&mut self, partition: &TopicPartition, topic_id: Uuid, position: FetchPosition) {
        self.remove(partition);
        self.names.insert(topic_id, partition.topic.clone());
        self.partitions
            .insert(partition.clone(), Assigned { topic_id, position, leader: None, failing: None });
        self.route(partition);
    }

    /// Stops fetching a partition.
    pub fn remove(&mut self, partition: &TopicPartition) {
        self.unroute(partition);
        self.partitions.remove(partition);
        self.paused.remove(partition);
        self.leaderless.remove(partition);
    }

    /// Pauses or resumes a partition; it keeps its position.
    pub fn set_paused(&mut self, partition: &TopicPartition, is_paused: bool) {
        if self.paused.contains(partition) != is_paused && self.partitions.contains_key(partition) {
            if is_paused {
                self.paused.insert(partition.clone())
            } else {
                self.paused.remove(partition)
            };
            self.update_session(partition);
        }
    }

    /// Waits for the next response that has results. Without `may_fetch` it sends no new Fetch. Cancel-safe.
    pub async fn next(&mut self, may_fetch: bool) -> Vec<Fetched> {
        loop {
            self.send(may_fetch);
            let Some(step) = self.steps.next().await else { return std::future::pending().await };
            let mut results = Vec::new();
            match step {
                Step::Refreshed => {
                    self.is_refreshing = false;
                    for partition in std::mem::take(&mut self.leaderless) {
                        self.reroute(partition, &mut results);
                    }
                }
                Step::Checked(id, requested, response) => {
                    self.on_checked(id, requested, response, &mut results)
                }
                Step::Fetched(id, response) => self.on_fetched(id, response, &mut results),
            }

            if !results.is_empty() {
                return results;
            }
        }
    }

    fn reroute(&mut self, partition: TopicPartition, results: &mut Vec<Fetched>) {
        let Some(assigned) = self.partitions.get_mut(&partition) else { return };
        let now = self.client.env().now();
        let (since, error) = assigned.failing.get_or_insert((now, None));
        if now.saturating_since(*since) < RETRY_LIMIT {
            return self.route(&partition);
        }
        let no_leader =
            || ClientError::NotAvailable(format!("partition {partition} has no leader that is up to date"));
        let error = error.take().unwrap_or_else(no_leader);
        self.fail(partition, FetchFailure::Refused(error), results);
    }

    fn route(&mut self, partition: &TopicPartition) {
        let Some(assigned) = self.partitions.get_mut(partition) else { return };
        // A leader with an epoch below one that was already read is out of date.
        assigned.leader = routing::leader(&self.client, partition, assigned.topic_id)
            .filter(|(_, epoch)| *epoch == LeaderEpoch::NONE || *epoch >= assigned.position.epoch);

        let Some((id, epoch)) = assigned.leader else {
            self.leaderless.insert(partition.clone());
            return;
        };

        let leader = self.leaders.entry(id).or_default();
        // After an error, the first response interrupts the partition anyway.
        if assigned.position.epoch != LeaderEpoch::NONE
            && epoch != LeaderEpoch::NONE
            && assigned.failing.is_none()
        {
            leader.unchecked.insert(partition.clone());
        }
        self.update_session(partition);
    }

    fn unroute(&mut self, partition: &TopicPartition) {
        let Some((id, _)) = self.partitions.get_mut(partition).and_then(|assigned| assigned.leader.take())
        else {
            return;
        };
        let leader = self.leaders.entry(id).or_default();
        leader.session.remove(partition);
        leader.unchecked.remove(partition);
        leader.paused.remove(partition);
        self.leaderless.insert(partition.clone());
    }

    fn update_session(&mut self, partition: &TopicPartition) {
        let Some(Assigned { topic_id, position, leader: Some((id, epoch)), .. }) =
            self.partitions.get(partition)
        else {
            return;
        };
        let leader = self.leaders.entry(*id).or_default();
        if self.paused.contains(partition) {
            leader.paused.insert(partition.clone());
            leader.session.remove(partition);
        } else if !leader.unchecked.contains(partition) {
            leader.paused.remove(partition);
            let fetch = FetchPartition {
                partition: partition.partition.0,
                current_leader_epoch: epoch.0,
                fetch_offset: position.offset.0,
                partition_max_bytes: PARTITION_BYTES_MAX.max(saturated(self.backlog_bytes)),
                ..Default::default()
            };
            leader.session.set(partition, *topic_id, fetch);
        }
    }

    fn send(&mut self, may_fetch: bool) {
        if !self.leaderless.is_empty() && !std::mem::replace(&mut self.is_refreshing, true) {
            self.steps.push(routing::refresh(&self.client, &self.leaderless, Step::Refreshed));
        }

        let behind = self.leaders.values().filter(|leader| leader.has_backlog && !leader.session.is_empty());
        let share_bytes = self.backlog_bytes / behind.count().max(1);
        let taken_bytes = self.leaders.values().map(|leader| leader.backlog_bytes).sum();
        let mut free_bytes = self.backlog_bytes.saturating_sub(taken_bytes);

        for (id, leader) in self.leaders.iter_mut().filter(|(_, leader)| !leader.is_busy) {
            if !leader.unchecked.is_empty() {
                let position = |partition: &TopicPartition| {
                    let assigned = self.partitions.get(partition)?;
                    Some((partition.clone(), (assigned.position, assigned.leader?.1)))
                };
                let requested = leader.unchecked.iter().filter_map(position).collect();
                self.steps.push(Box::pin(check(self.client.clone(), *id, requested)));
            } else if may_fetch && !leader.session.is_empty() {
                let wait = if leader.paused.is_empty() { WAIT } else { WAIT_WHILE_PAUSED };
                if leader.has_backlog {
                    leader.backlog_bytes = share_bytes.min(free_bytes);
                    free_bytes -= leader.backlog_bytes;
                }

                let allowed_bytes = self.response_bytes_max.max(leader.backlog_bytes);
                leader.sent_at = self.client.env().now();
                let request = FetchRequest {
                    max_wait_ms: wait.as_millis() as i32,
                    min_bytes: 1,
                    max_bytes: saturated(leader.window.size_bytes().min(allowed_bytes)),
                    isolation_level: IsolationLevel::ReadCommitted as i8,
                    rack_id: model::zones::LEADERS_ONLY_RACK.to_owned(),
                    ..leader.session.request()
                };

                let version_max =
                    if self.names.contains_key(&Uuid::ZERO) { NAMED_FETCH_VERSION } else { i16::MAX };
                let client = self.client.clone();
                let id = *id;
                self.steps.push(Box::pin(async move {
                    Step::Fetched(id, fetch(&client, id, &request, version_max).await)
                }));
            } else {
                continue;
            }
            leader.is_busy = true;
        }
    }

    fn fail(&mut self, partition: TopicPartition, failure: FetchFailure, results: &mut Vec<Fetched>) {
        self.remove(&partition);
        results.push(Err((partition, failure)));
    }

    fn on_error(&mut self, partition: TopicPartition, error: ClientError, results: &mut Vec<Fetched>) {
        match error.code() {
            Some(ErrorCode::OffsetOutOfRange) => self.fail(partition, FetchFailure::OutOfRange, results),
            // Kafka's protocol calls it retriable, but the broker reads the same bytes again.
            Some(ErrorCode::CorruptMessage) => self.fail(partition, FetchFailure::Refused(error), results),
            _ if error.retry_class() == RetryClass::Never => {
                self.fail(partition, FetchFailure::Refused(error), results);
            }
            _ => {
                if let Some(assigned) = self.partitions.get_mut(&partition) {
                    self.retried.insert(partition.clone(), error.clone());
                    assigned.failing.get_or_insert((self.client.env().now(), None)).1 = Some(error);
                }
                self.unroute(&partition);
            }
        }
    }

    fn on_checked(
        &mut self,
        id: NodeId,
        requested: Checked,
        response: Result<OffsetForLeaderEpochResponse, ClientError>,
        results: &mut Vec<Fetched>,
    ) {
        self.leaders.entry(id).or_default().is_busy = false;
        let mut ends = BTreeMap::new();
        for topic in response.iter().flat_map(|response| &response.topics) {
            let key = |index| TopicPartition::new(topic.topic.clone(), PartitionIndex(index));
            ends.extend(topic.partitions.iter().map(|end| (key(end.partition), end)));
        }

        for (partition, (position, epoch)) in requested {
            let is_current = |now: &Assigned| now.position == position && now.leader == Some((id, epoch));
            if !self.partitions.get(&partition).is_some_and(is_current) {
                continue;
            }
            match (ends.get(&partition), &response) {
                (_, Err(error)) => self.on_error(partition, error.clone(), results),
                (None, _) => self.unroute(&partition),
                (Some(end), _) if end.error_code != 0 => {
                    let error = ClientError::broker(Subject::partition(&partition), end.error_code);
                    self.on_error(partition, error, results);
                }
                (Some(end), _)
                    if end.end_offset >= 0
                        && (end.end_offset < position.offset.0 || end.leader_epoch < position.epoch.0) =>
                {
                    let from = Offset(end.end_offset.min(position.offset.0 - 1));
                    self.fail(
                        partition,
                        FetchFailure::Truncated { from, position: position.offset },
                        results,
                    );
                }
                (Some(_), _) => {
                    self.leaders.entry(id).or_default().unchecked.remove(&partition);
                    self.update_session(&partition);
                }
            }
        }
    }

    fn on_fetched(
        &mut self,
        id: NodeId,
        response: Result<FetchResponse, ClientError>,
        results: &mut Vec<Fetched>,
    ) {
        let leader = self.leaders.entry(id).or_default();
        leader.is_busy = false;
        leader.backlog_bytes = 0;
        leader.has_backlog = false;
        let response = match response {
            Ok(response) => response,
            Err(error) => {
                leader.session.reset();
                leader.window.on_failed();
                let is_on_leader =
                    |assigned: &Assigned| assigned.leader.is_some_and(|(leader, _)| leader == id);
                let affected = self.partitions.iter().filter(|(_, assigned)| is_on_leader(assigned));
                for partition in affected.map(|(partition, _)| partition.clone()).collect::<Vec<_>>() {
                    self.on_error(partition, error.clone(), results);
                }
                return;
            }
        };
        leader.session.advance(response.session_id);
        let partitions = response.responses.iter().flat_map(|topic| &topic.partitions);
        let size_bytes = partitions.filter_map(|data| Some(data.records.as_ref()?.as_bytes()?.len())).sum();
        leader.window.on_transferred(size_bytes, self.client.env().now().saturating_since(leader.sent_at));

        for topic in response.responses {
            let name = if topic.topic.is_empty() {
                self.names.get(&topic.topic_id).cloned().unwrap_or_default()
            } else {
                topic.topic
            };
            for data in topic.partitions {
                let partition = TopicPartition::new(name.clone(), PartitionIndex(data.partition_index));
                if self.leaders.entry(id).or_default().session.is_current(&partition) {
                    self.on_partition(partition, data, results);
                }
            }
        }

        // A steady load that needs the larger responses counts too, although each of them reaches the log end.
        let is_behind =
            results.iter().flatten().any(|fetched| fetched.next_offset < fetched.last_stable_offset);
        self.leaders.entry(id).or_default().has_backlog = is_behind || size_bytes > self.response_bytes_max;
    }

    fn on_partition(&mut self, partition: TopicPartition, data: PartitionData, results: &mut Vec<Fetched>) {
        if let Err(error) = ClientError::check(|| Subject::partition(&partition), data.error_code, None) {
            return self.on_error(partition, error, results);
        }

        let Some(assigned) = self.partitions.get_mut(&partition) else { return };
        if assigned.failing.is_some() {
            // Within the session, the broker would not report the offsets of this response again.
            assigned
                .leader
                .and_then(|(id, _)| self.leaders.get_mut(&id))
                .into_iter()
                .for_each(|leader| leader.session.reset());
            return self.fail(partition, FetchFailure::Interrupted, results);
        }

        let start = assigned.position.offset;
        match read(&partition, &mut assigned.position, data) {
            Ok(fetched) => {
                if fetched.next_offset != start {
                    self.update_session(&partition);
                }
                results.push(Ok(fetched));
            }
            Err(error) => self.fail(partition, FetchFailure::Unreadable(start, error), results),
        }
    }
}

fn saturated(size_bytes: usize) -> i32 {
    i32::try_from(size_bytes).unwrap_or(i32::MAX)
}

/// Takes the whole batches of a response and moves the position past them. What is unreadable is an error only where
/// no batch precedes it.
pub(super) fn read(
    partition: &TopicPartition,
    position: &mut FetchPosition,
    data: PartitionData,
) -> Result<FetchedPartition, BatchError> {
    let first_offset = position.offset;
    let bytes = data.records.as_ref().and_then(|records| records.as_bytes()).cloned().unwrap_or_default();
    let mut length = 0;
    for batch in Batches::new(&bytes) {
        match batch {
            Ok(batch) if batch.header.next_offset() > position.offset => {
                *position =
                    FetchPosition { offset: batch.header.next_offset(), epoch: batch.header.leader_epoch };
                length = batch.position + batch.bytes.len();
            }
            Ok(_) if length == 0 => {}
            Err(error) if length == 0 => return Err(error),
            _ => break,
        }
    }

    let aborted = data.aborted_transactions.iter().flatten();
    Ok(FetchedPartition {
        partition: partition.clone(),
        first_offset,
        next_offset: position.offset,
        high_watermark: Offset(data.high_watermark),
        last_stable_offset: Offset(data.last_stable_offset),
        log_start_offset: Offset(data.log_start_offset),
        bytes: bytes.slice(..length),
        aborted: aborted.map(|aborted| (aborted.producer_id.into(), Offset(aborted.first_offset))).collect(),
        decompressed_bytes_max: records::DECOMPRESSED_BYTES_MAX,
    })
}

async fn fetch<E: Env>(
    client: &Client<E>,
    id: NodeId,
    request: &FetchRequest,
    version_max: i16,
) -> Result<FetchResponse, ClientError> {
    let connection = client.broker(id, Lane::Fetch).await?;
    let version = connection.version_of::<FetchRequest>(version_max)?;
    let response = connection.request_at(request, version, client.config().request_timeout + WAIT).await?;
    ClientError::check(|| format!("fetch session on broker {id}"), response.error_code, None)?;
    // Since version 8 the broker responds immediately, and the client must wait for the throttle time.
    if response.throttle_time_ms > 0 && version >= 8 {
        client.env().sleep(Duration::from_millis(response.throttle_time_ms as u64)).await;
    }
    Ok(response)
}

/// Looks up the end offsets of the positions' leader epochs.
async fn check<E: Env>(client: Client<E>, id: NodeId, requested: Checked) -> Step {
    let mut partitions = Vec::new();
    for (partition, (position, current)) in &requested {
        let item = OffsetForLeaderPartition {
            partition: partition.partition.0,
            current_leader_epoch: current.0,
            leader_epoch: position.epoch.0,
        };
        partitions.push((partition, Uuid::ZERO, item));
    }

    let topics = by_topic(partitions).into_iter();
    let topics = topics.map(|(topic, _, partitions)| OffsetForLeaderTopic { topic, partitions }).collect();
    let request = OffsetForLeaderEpochRequest { replica_id: -1, topics };
    let response = match client.broker(id, Lane::Fetch).await {
        Ok(connection) => connection.request(&request, client.config().request_timeout).await,
        Err(error) => Err(error),
    };
    Step::Checked(id, requested, response)
}
