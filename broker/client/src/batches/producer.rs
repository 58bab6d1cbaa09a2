//! Writes ready-made batches in order, with several requests in flight: by idempotent or transactional Produce, or by
//! MirrorAppend at their own offsets. The bytes in flight to a leader follow its [`TransferWindow`].

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use env::Env;
use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use model::{
    ErrorCode, Instant, NodeId, Offset, PartitionIndex, ProducerEpoch, ProducerId, TopicPartition, Uuid,
};
use records::{BATCH_HEADER_SIZE_BYTES, BatchAttributes, BatchHeader, Compression, TimestampType};
use wire::mirror_append_request::{MirrorAppendPartition, MirrorAppendRequest, MirrorAppendTopic};
use wire::produce_request::{PartitionProduceData, TopicProduceData};
use wire::{ProduceRequest, ProduceResponse};

use super::routing::{self, by_topic};
use super::{TransactionalProducer, TransferWindow};
use crate::error::Subject;
use crate::{Client, ClientError, Connection, Lane, RetryClass};

/// The last version of Produce that names topics.
pub(super) const NAMED_PRODUCE_VERSION: i16 = 12;
/// The last version of Produce in which the client adds the partition to its transaction.
const TRANSACTIONAL_PRODUCE_VERSION: i16 = 11;
/// A broker recognises the duplicates of a producer's last five batches.
const IN_FLIGHT_MAX: usize = 5;
/// An append names the log end that it expects, so any number can be in flight. A connection has 16 slots by default.
const APPENDS_IN_FLIGHT_MAX: usize = 15;
const REQUEST_BYTES: usize = 2 << 20;
/// A broker that has no state of a producer accepts any sequence number, so a batch could overtake one that failed.
/// Batches are pipelined only this soon after an acknowledgement.
const PIPELINE_WINDOW: Duration = Duration::from_secs(10);

/// The identity of an idempotent producer, from [`Client::init_producer`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct IdempotentProducer {
    pub(super) id: ProducerId,
    pub(super) epoch: ProducerEpoch,
}

impl IdempotentProducer {
    /// The producer id in its batches.
    pub fn id(&self) -> ProducerId {
        self.id
    }
}

/// A write that all in-sync replicas have.
#[derive(Debug)]
pub struct Acknowledged<T> {
    /// What was passed with it.
    pub tag: T,
    /// Where a produced batch starts; after an append, the log end offset.
    pub offset: Offset,
}

struct Write<T> {
    bytes: Bytes,
    /// For MirrorAppend: the expected log end and the new log start.
    offsets: (Offset, Offset),
    tag: T,
    result: Option<Result<Offset, ClientError>>,
}

struct Queue<T> {
    topic_id: Uuid,
    producer: Option<(IdempotentProducer, i32)>,
    writes: VecDeque<Write<T>>,
    /// The number of the first write; those of a replaced queue are never used again.
    first: u64,
    sent: usize,
    in_flight: usize,
    has_error: bool,
    failing_since: Option<Instant>,
    acknowledged_at: Option<Instant>,
    leader: Option<NodeId>,
}

struct Leader<E: Env> {
    connection: Option<Connection<E>>,
    is_connecting: bool,
    in_flight: usize,
    in_flight_bytes: usize,
    window: TransferWindow,
    /// Partitions that may have something to send, in turn.
    ready: VecDeque<TopicPartition>,
    is_ready: BTreeSet<TopicPartition>,
}

impl<E: Env> Default for Leader<E> {
    fn default() -> Self {
        Self {
            connection: None,
            is_connecting: false,
            in_flight: 0,
            in_flight_bytes: 0,
            window: Default::default(),
            ready: Default::default(),
            is_ready: Default::default(),
        }
    }
}

impl<E: Env> Leader<E> {
    fn can_send(&self, in_flight_max: usize) -> bool {
        let has_capacity = self.in_flight < in_flight_max && self.in_flight_bytes < self.window.size_bytes();
        has_capacity && !self.ready.is_empty() && !self.is_connecting
    }
}

/// A request in flight.
struct Sent {
    /// The number of each partition's write.
    writes: Vec<(TopicPartition, u64)>,
    at: Instant,
    size_bytes: usize,
    /// Its bytes, and those that were in flight before it.
    queue_bytes: usize,
}

type Results = BTreeMap<TopicPartition, Result<Offset, ClientError>>;
type Events<T> = Vec<(TopicPartition, Result<Acknowledged<T>, ClientError>)>;

enum Step<E: Env> {
    Refreshed,
    Connected(NodeId, Result<Connection<E>, ClientError>),
    Responded(NodeId, Sent, Result<Results, ClientError>),
}

/// Writes whole batches with `acks=all`. The caller bounds what it queues. It works only while
/// [`BatchProducer::next`] is polled.
pub struct BatchProducer<E: Env, T> {
    client: Client<E>,
    /// The mirror link in whose name it appends; without one it produces.
    link: Option<String>,
    transactional_id: Option<String>,
    retry_limit: Duration,
    queues: BTreeMap<TopicPartition, Queue<T>>,
    queue_count: u64,
    retried: BTreeMap<TopicPartition, ClientError>,
    leaders: BTreeMap<NodeId, Leader<E>>,
    leaderless: BTreeSet<TopicPartition>,
    is_refreshing: bool,
    steps: FuturesUnordered<BoxFuture<'static, Step<E>>>,
}

impl<E: Env, T: Send> BatchProducer<E, T> {
    /// A producer that fails a partition after errors for `retry_limit`. With `link` it uses MirrorAppend.
    pub fn new(client: Client<E>, link: Option<String>, retry_limit: Duration) -> Self {
        Self {
            client,
            link,
            transactional_id: None,
            retry_limit,
            queues: BTreeMap::new(),
            queue_count: 0,
            retried: BTreeMap::new(),
            leaders: BTreeMap::new(),
            leaderless: BTreeSet::new(),
            is_refreshing: false,
            steps: FuturesUnordered::new(),
        }
    }

    /// A producer for one epoch of a transactional id. The caller adds each partition to the transaction before it
    /// writes there, and ends the transaction once all writes are acknowledged.
    pub fn transactional(client: Client<E>, producer: &TransactionalProducer, retry_limit: Duration) -> Self {
        Self {
            transactional_id: Some(producer.transactional_id.clone()),
            ..Self::new(client, None, retry_limit)
        }
    }

    /// The id of the topic for which a partition is open.
    pub fn topic_id(&self, partition: &TopicPartition) -> Option<Uuid> {
        self.queues.get(partition).map(|queue| queue.topic_id)
    }

    /// The last error of each partition that was retried since the previous call.
    pub fn take_retried(&mut self) -> BTreeMap<TopicPartition, ClientError> {
        std::mem::take(&mut self.retried)
    }

    /// The window of a partition's leader; the initial one while that is not known.
    pub fn window(&self, partition: &TopicPartition) -> TransferWindow {
        let leader = self.queues.get(partition).and_then(|queue| self.leaders.get(&queue.leader?));
        leader.map(|leader| leader.window).unwrap_or_default()
    }

    /// Opens a partition. For Produce, `producer` must not have written to it before.
    pub fn assign(
        &mut self,
        partition: &TopicPartition,
        topic_id: Uuid,
        producer: Option<IdempotentProducer>,
    ) {
        self.queue_count += 1;
        let queue = Queue {
            topic_id,
            producer: producer.map(|producer| (producer, 0)),
            writes: VecDeque::new(),
            first: self.queue_count << 40,
            sent: 0,
            in_flight: 0,
            has_error: false,
            failing_since: None,
            acknowledged_at: None,
            leader: routing::leader(&self.client, partition, topic_id).map(|(id, _)| id),
        };
        self.queues.insert(partition.clone(), queue);
    }

    /// Closes a partition and drops what is queued; what is in flight may still be written.
    pub fn remove(&mut self, partition: &TopicPartition) {
        self.queues.remove(partition);
        self.leaderless.remove(partition);
    }

    /// Queues exactly one batch for Produce, and sets its producer, sequence number and CRC.
    pub fn produce(&mut self, partition: &TopicPartition, mut batch: Vec<u8>, tag: T) {
        let producer = self.queues.get_mut(partition).and_then(|queue| queue.producer.as_mut());
        if let (Some((producer, sequence)), Ok(header)) = (producer, BatchHeader::parse(&batch)) {
            if self.transactional_id.is_some() {
                let flag = BatchAttributes::new(
                    Compression::None,
                    TimestampType::CreateTime,
                    /* transactional */ true,
                    /* control */ false,
                );
                let header =
                    BatchHeader { attributes: BatchAttributes(header.attributes.0 | flag.0), ..header };
                batch[..BATCH_HEADER_SIZE_BYTES].copy_from_slice(&header.to_bytes());
            }
            records::set_producer(&mut batch, producer.id, producer.epoch, *sequence);
            *sequence = records::increment_sequence(*sequence, header.record_count);
        }
        self.append(partition, batch, (Offset::UNKNOWN, Offset::UNKNOWN), tag);
    }

    /// Queues any number of batches for MirrorAppend. `offsets` are the expected log end and the new log start.
    pub fn append(
        &mut self,
        partition: &TopicPartition,
        batches: Vec<u8>,
        offsets: (Offset, Offset),
        tag: T,
    ) {
        if let Some(queue) = self.queues.get_mut(partition) {
            queue.writes.push_back(Write { bytes: batches.into(), offsets, tag, result: None });
            self.wake(partition);
        }
    }

    /// Waits for acknowledgements, which arrive in order for each partition. A partition with an error is removed, and
    /// its remaining batches may or may not have been written. Cancel-safe.
    pub async fn next(&mut self) -> Events<T> {
        loop {
            self.send();
            let Some(step) = self.steps.next().await else { return std::future::pending().await };
            let mut events = Vec::new();
            match step {
                Step::Refreshed => {
                    self.is_refreshing = false;
                    std::mem::take(&mut self.leaderless)
                        .into_iter()
                        .for_each(|topic_partition| self.route(topic_partition, &mut events));
                }
                Step::Connected(id, connected) => {
                    let leader = self.leaders.entry(id).or_default();
                    leader.is_connecting = false;
                    leader.connection = connected.clone().ok();

                    if let Err(error) = connected {
                        leader.ready.clear();
                        for partition in std::mem::take(&mut leader.is_ready) {
                            let is_idle = |queue: &Queue<T>| queue.leader == Some(id) && queue.in_flight == 0;
                            if self.queues.get(&partition).is_some_and(is_idle) {
                                self.retry(partition, error.clone(), &mut events);
                            }
                        }
                    }
                }
                Step::Responded(id, sent, mut results) => {
                    let leader = self.leaders.entry(id).or_default();
                    leader.in_flight -= 1;
                    leader.in_flight_bytes -= sent.size_bytes;
                    if results.is_ok() {
                        let time = self.client.env().now().saturating_since(sent.at);
                        leader.window.on_transferred(sent.queue_bytes, time);
                    } else if leader.in_flight == 0 {
                        // The requests of a connection fail together, which counts once.
                        leader.window.on_failed();
                    }

                    for (partition, number) in sent.writes {
                        let result = match &mut results {
                            Ok(results) => results.remove(&partition).unwrap_or_else(|| {
                                Err(ClientError::NotAvailable(format!("the response is missing {partition}")))
                            }),
                            Err(error) => Err(error.clone()),
                        };
                        self.on_result(partition, number, result, &mut events);
                    }
                }
            }

            if !events.is_empty() {
                return events;
            }
        }
    }

    fn wake(&mut self, partition: &TopicPartition) {
        let Some(queue) = self.queues.get(partition).filter(|queue| queue.sent < queue.writes.len()) else {
            return;
        };
        let Some(id) = queue.leader else {
            self.leaderless.insert(partition.clone());
            return;
        };

        let leader = self.leaders.entry(id).or_default();
        if !leader.is_ready.contains(partition) {
            leader.is_ready.insert(partition.clone());
            leader.ready.push_back(partition.clone());
        }
    }

    fn route(&mut self, partition: TopicPartition, events: &mut Events<T>) {
        let Some(queue) = self.queues.get_mut(&partition).filter(|queue| queue.leader.is_none()) else {
            return;
        };
        queue.leader = routing::leader(&self.client, &partition, queue.topic_id).map(|(id, _)| id);
        match queue.leader {
            Some(_) => self.wake(&partition),
            None => {
                let error = ClientError::NotAvailable(format!("partition {partition} has no leader"));
                self.retry(partition, error, events);
            }
        }
    }

    /// Resends a partition's writes from the first, or fails the partition. None of its writes may be in flight.
    fn retry(&mut self, partition: TopicPartition, error: ClientError, events: &mut Events<T>) {
        let Some(queue) = self.queues.get_mut(&partition) else { return };
        let now = self.client.env().now();
        let is_final =
            error.retry_class() == RetryClass::Never || error.code() == Some(ErrorCode::CorruptMessage);
        if is_final || now.saturating_since(*queue.failing_since.get_or_insert(now)) >= self.retry_limit {
            self.remove(&partition);
            return events.push((partition, Err(error)));
        }

        self.retried.insert(partition.clone(), error);
        queue.writes.iter_mut().for_each(|write| write.result = None);
        queue.sent = 0;
        queue.has_error = false;
        queue.acknowledged_at = None;
        queue.leader = None;
        self.wake(&partition);
    }

    fn on_result(
        &mut self,
        partition: TopicPartition,
        number: u64,
        result: Result<Offset, ClientError>,
        events: &mut Events<T>,
    ) {
        let Some(queue) = self.queues.get_mut(&partition) else { return };
        let Some(index) = number.checked_sub(queue.first) else { return };
        let Some(write) = queue.writes.get_mut(index as usize) else { return };
        queue.has_error |= result.is_err();
        write.result = Some(result);
        queue.in_flight -= 1;

        while let Some(Write { tag, result: Some(Ok(offset)), .. }) =
            queue.writes.pop_front_if(|write| matches!(write.result, Some(Ok(_))))
        {
            queue.first += 1;
            queue.sent -= 1;
            queue.acknowledged_at = Some(self.client.env().now());
            queue.failing_since = None;
            events.push((partition.clone(), Ok(Acknowledged { tag, offset })));
        }

        match queue.writes.front().and_then(|write| write.result.clone()) {
            Some(Err(error)) if queue.in_flight == 0 => self.retry(partition, error, events),
            _ => self.wake(&partition),
        }
    }

    fn send(&mut self) {
        if !self.leaderless.is_empty() && !std::mem::replace(&mut self.is_refreshing, true) {
            self.steps.push(routing::refresh(&self.client, &self.leaderless, Step::Refreshed));
        }

        let now = self.client.env().now();
        let in_flight_max = if self.link.is_some() { APPENDS_IN_FLIGHT_MAX } else { IN_FLIGHT_MAX };
        let in_flight_max = in_flight_max.min(self.client.config().connection.in_flight_max.max(1));
        for (&id, leader) in &mut self.leaders {
            while leader.can_send(in_flight_max) {
                let Some(connection) =
                    leader.connection.as_ref().filter(|connection| !connection.is_closed())
                else {
                    // Otherwise a batch on the new connection could overtake one that failed with the old.
                    if leader.in_flight == 0 {
                        leader.is_connecting = true;
                        let client = self.client.clone();
                        self.steps.push(Box::pin(async move {
                            Step::Connected(id, client.broker(id, Lane::Produce).await)
                        }));
                    }
                    break;
                };

                let request_bytes = REQUEST_BYTES.min(leader.window.size_bytes() / 2);
                let mut parts = BTreeMap::new();
                let mut size_bytes = 0;
                for _ in 0..leader.ready.len() {
                    let Some(partition) = leader.ready.pop_front_if(|_| size_bytes < request_bytes) else {
                        break;
                    };

                    let queue = self.queues.get_mut(&partition).filter(|queue| queue.leader == Some(id));
                    let Some((part, has_more)) = queue.and_then(|queue| queue.take(now, in_flight_max))
                    else {
                        leader.is_ready.remove(&partition);
                        continue;
                    };

                    size_bytes += part.bytes.len();
                    if has_more {
                        leader.ready.push_back(partition.clone());
                    } else {
                        leader.is_ready.remove(&partition);
                    }
                    parts.insert(partition, part);
                }

                if !parts.is_empty() {
                    leader.in_flight += 1;
                    leader.in_flight_bytes += size_bytes;
                    let queue_bytes = leader.in_flight_bytes;
                    let limit = Limit {
                        request: self.client.config().request_timeout,
                        transfer: leader.window.time_for(queue_bytes),
                    };
                    let response = match &self.link {
                        Some(link) => send_append(connection.clone(), link, &parts, limit),
                        None => {
                            send_produce(connection.clone(), self.transactional_id.clone(), &parts, limit)
                        }
                    };
                    let writes =
                        parts.into_iter().map(|(partition, part)| (partition, part.number)).collect();
                    let sent = Sent { writes, at: now, size_bytes, queue_bytes };
                    self.steps.push(Box::pin(async move { Step::Responded(id, sent, response.await) }));
                }
            }
        }
    }
}

/// One partition's part of a request.
struct Part {
    number: u64,
    topic_id: Uuid,
    bytes: Bytes,
    offsets: (Offset, Offset),
}

impl<T> Queue<T> {
    /// The next write that may be sent, and whether more are queued.
    fn take(&mut self, now: Instant, in_flight_max: usize) -> Option<(Part, bool)> {
        let may_pipeline = self.acknowledged_at.is_some_and(|at| now.saturating_since(at) < PIPELINE_WINDOW);
        if self.has_error || self.sent >= if may_pipeline { in_flight_max } else { 1 } {
            return None;
        }
        let Write { bytes, offsets, .. } = self.writes.get(self.sent)?;
        let number = self.first + self.sent as u64;
        let part = Part { number, topic_id: self.topic_id, bytes: bytes.clone(), offsets: *offsets };
        self.sent += 1;
        self.in_flight += 1;
        Some((part, self.sent < self.writes.len()))
    }
}

type Parts = BTreeMap<TopicPartition, Part>;
type Responding = BoxFuture<'static, Result<Results, ClientError>>;

/// How long a connection may be silent after a write.
#[derive(Clone, Copy)]
struct Limit {
    request: Duration,
    /// Socket buffers and proxies take megabytes at once, and the sender cannot see them drain.
    transfer: Duration,
}

/// The broker times out before the client, which keeps the connection open and shows which partitions were slow.
fn broker_timeout_ms(limit: Duration) -> i32 {
    (limit / 2).as_millis() as i32
}

fn result(
    topic: &str,
    index: i32,
    code: i16,
    message: Option<&str>,
    offset: i64,
) -> (TopicPartition, Result<Offset, ClientError>) {
    let partition = TopicPartition::new(topic, PartitionIndex(index));
    let checked = ClientError::check(|| Subject::partition(&partition), code, message);
    (partition, checked.map(|()| Offset(offset)))
}

/// A Produce request with `acks=all` for batches that are sorted by partition.
pub(super) fn produce_request<'a>(
    batches: impl Iterator<Item = (&'a TopicPartition, Bytes)>,
    limit: Duration,
) -> ProduceRequest {
    let data = |partition: &TopicPartition, bytes: Bytes| PartitionProduceData {
        index: partition.partition.0,
        records: Some(bytes.into()),
    };
    let topics =
        by_topic(batches.map(|(partition, bytes)| (partition, Uuid::ZERO, data(partition, bytes))).collect())
            .into_iter();
    let topic_data =
        topics.map(|(name, topic_id, partition_data)| TopicProduceData { name, topic_id, partition_data });
    ProduceRequest {
        acks: -1,
        timeout_ms: broker_timeout_ms(limit),
        topic_data: topic_data.collect(),
        ..Default::default()
    }
}

pub(super) fn produce_results(response: &ProduceResponse) -> Results {
    let mut results = Results::new();
    for topic in &response.responses {
        results.extend(topic.partition_responses.iter().map(|part| {
            result(&topic.name, part.index, part.error_code, part.error_message.as_deref(), part.base_offset)
        }));
    }
    results
}

fn send_produce<E: Env>(
    connection: Connection<E>,
    transactional_id: Option<String>,
    parts: &Parts,
    limit: Limit,
) -> Responding {
    let version_max =
        if transactional_id.is_some() { TRANSACTIONAL_PRODUCE_VERSION } else { NAMED_PRODUCE_VERSION };
    let batches = parts.iter().map(|(partition, part)| (partition, part.bytes.clone()));
    let request = ProduceRequest { transactional_id, ..produce_request(batches, limit.request) };
    let version = connection.version_of::<ProduceRequest>(version_max);
    let response = version.and_then(|version| connection.send(&request, version));
    Box::pin(async move {
        Ok(produce_results(&connection.wait(response?, limit.request + limit.transfer).await?))
    })
}

fn send_append<E: Env>(connection: Connection<E>, link: &str, parts: &Parts, limit: Limit) -> Responding {
    let data = |partition: &TopicPartition, part: &Part| MirrorAppendPartition {
        index: partition.partition.0,
        expected_end_offset: part.offsets.0.0,
        log_start_offset: part.offsets.1.0,
        records: (!part.bytes.is_empty()).then(|| part.bytes.clone().into()),
    };

    let topics = by_topic(
        parts
            .iter()
            .map(|(topic_partition, part)| (topic_partition, part.topic_id, data(topic_partition, part)))
            .collect(),
    )
    .into_iter();

    let topics =
        topics.map(|(name, topic_id, partitions)| MirrorAppendTopic { name, topic_id, partitions }).collect();
    let request =
        MirrorAppendRequest { link: link.to_owned(), timeout_ms: broker_timeout_ms(limit.request), topics };
    let version = connection.version_of::<MirrorAppendRequest>(i16::MAX);
    let response = version.and_then(|version| connection.send(&request, version));
    Box::pin(async move {
        let mut results = Results::new();
        for topic in connection.wait(response?, limit.request + limit.transfer).await?.topics {
            results.extend(topic.partitions.iter().map(|part| {
                result(
                    &topic.name,
                    part.index,
                    part.error_code,
                    part.error_message.as_deref(),
                    part.log_end_offset,
                )
            }));
        }
        Ok(results)
    })
}
