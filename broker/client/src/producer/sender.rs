//! The sender task: one loop that owns the producer's connections, in-flight requests and metadata lookups.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use env::Env;
use futures::FutureExt;
use futures::future::BoxFuture;
use futures::stream::{FuturesUnordered, StreamExt};
use model::{
    ErrorCode, Instant, LeaderEpoch, NodeId, Offset, PartitionIndex, ProducerEpoch, ProducerId, TimestampMs,
    TopicPartition, Uuid,
};
use wire::init_producer_id_request::InitProducerIdRequest;
use wire::produce_request::{PartitionProduceData, ProduceRequest, TopicProduceData};
use wire::produce_response::{PartitionProduceResponse, ProduceResponse};

use super::accumulator::{Acked, IN_FLIGHT_MAX, Outgoing, SendOutcome};
use super::{Acks, Shared};
use crate::client::{Lane, Route};
use crate::error::Subject;
use crate::{BrokerError, ClientError, Connection, RetryClass};

/// The last version of Produce that uses topic names.
const NAMED_VERSION_MAX: i16 = 12;

/// The completion of an operation that the loop started.
enum Event<E: Env> {
    Connected(NodeId, Result<Connection<E>, ClientError>),
    Responded(Sent, Result<ProduceResponse, ClientError>),
    /// A metadata lookup has finished.
    MetadataRefreshed,
    ProducerIdInitialized(Result<(ProducerId, ProducerEpoch), ClientError>),
}

/// A request in flight.
struct Sent {
    node: NodeId,
    batches: Vec<(TopicPartition, u64)>,
    /// The name of each topic id.
    names: BTreeMap<Uuid, String>,
}

struct Sender<E: Env> {
    shared: Arc<Shared<E>>,
    events: FuturesUnordered<BoxFuture<'static, Event<E>>>,
    nodes: BTreeMap<NodeId, Node<E>>,
    is_refreshing: bool,
    is_initializing: bool,
    /// The end of the backoff for metadata lookups and connection attempts.
    not_before: Instant,
}

struct Node<E: Env> {
    connection: Option<Connection<E>>,
    is_connecting: bool,
    in_flight_count: usize,
}

/// Sends until the producer is closed.
pub(super) async fn run<E: Env>(shared: Arc<Shared<E>>) {
    let env = shared.client.env().clone();
    let mut sender = Sender {
        events: FuturesUnordered::new(),
        nodes: BTreeMap::new(),
        is_refreshing: false,
        is_initializing: false,
        not_before: env.now(),
        shared,
    };
    loop {
        if sender.shared.state.lock().is_closing {
            sender.shared.free_bytes.close();
            return;
        }

        let wake_at = sender.start_ready(env.now());
        let shared = Arc::clone(&sender.shared);
        let mut woken = std::pin::pin!(shared.wake.notified().fuse());
        let mut slept = std::pin::pin!(sleep_until(&env, wake_at).fuse());
        let event = futures::select_biased! {
            event = sender.events.select_next_some() => Some(event),
            () = woken => None,
            () = slept => None,
        };
        if let Some(event) = event {
            sender.on_event(event);
        }
    }
}

async fn sleep_until<E: Env>(env: &E, time: Option<Instant>) {
    match time {
        Some(time) => env.sleep_until(time).await,
        None => std::future::pending().await,
    }
}

impl<E: Env> Sender<E> {
    /// Starts every operation that is ready, and returns the next deadline.
    fn start_ready(&mut self, now: Instant) -> Option<Instant> {
        let shared = Arc::clone(&self.shared);
        let mut state = shared.state.lock();
        let metadata = shared.client.metadata();
        state.accumulator.record_progress(|partition| {
            let (leader, _) = metadata.leader(&partition.topic, partition.partition)?;
            let node = self.nodes.get(&leader).filter(|node| node.in_flight_count > 0)?;
            Some(node.connection.as_ref()?.last_progress())
        });
        state.accumulator.expire(now);

        if state.accumulator.needs_identity(now) && !self.is_initializing {
            self.is_initializing = true;
            self.events.push(init_producer_id(Arc::clone(&shared)));
        }
        let due = state.accumulator.due(now);
        let mut leaderless: BTreeSet<String> = BTreeSet::new();
        let mut by_leader: BTreeMap<NodeId, Vec<TopicPartition>> = BTreeMap::new();
        for partition in due {
            let leader = metadata.leader(&partition.topic, partition.partition);
            state.accumulator.set_leaderless(&partition, leader.is_none());
            match leader {
                Some((leader, _)) => by_leader.entry(leader).or_default().push(partition),
                None => {
                    leaderless.insert(partition.topic);
                }
            }
        }
        for (leader, partitions) in by_leader {
            let node = self.nodes.entry(leader).or_insert(Node {
                connection: None,
                is_connecting: false,
                in_flight_count: 0,
            });
            let Some(connection) = node.connection.clone().filter(|connection| !connection.is_closed())
            else {
                if !node.is_connecting && self.not_before <= now {
                    node.is_connecting = true;
                    self.events.push(connect(Arc::clone(&shared), leader));
                }
                continue;
            };

            let in_flight_max = shared.config.in_flight_max.clamp(1, IN_FLIGHT_MAX);
            while node.in_flight_count < in_flight_max {
                let batches = state.accumulator.drain(&partitions, now);
                if batches.is_empty() {
                    break;
                }
                node.in_flight_count += 1;
                self.events.push(send(Arc::clone(&shared), &connection, leader, batches));
            }
        }
        let waits_for_metadata = !leaderless.is_empty() && !self.is_refreshing;
        if waits_for_metadata && self.not_before <= now {
            self.is_refreshing = true;
            self.events.push(refresh_metadata(Arc::clone(&shared), leaderless.into_iter().collect()));
        }
        let released_bytes = state.accumulator.take_released_bytes();
        shared.free_bytes.add_permits(released_bytes);
        let deadline = state.accumulator.next_deadline(now);
        let not_before = Some(self.not_before).filter(|time| *time > now);
        [deadline, not_before].into_iter().flatten().min()
    }

    fn on_event(&mut self, event: Event<E>) {
        let shared = Arc::clone(&self.shared);
        let env = shared.client.env();
        let now = env.now();
        match event {
            Event::Connected(id, connected) => {
                if let Err(error) = &connected {
                    tracing::debug!(node = %id, %error, "failed to connect to a partition leader; retrying");
                    self.back_off(now);
                    self.invalidate_leaders_on(id, error);
                }
                if let Some(node) = self.nodes.get_mut(&id) {
                    node.is_connecting = false;
                    node.connection = connected.ok();
                }
            }
            Event::MetadataRefreshed => {
                self.is_refreshing = false;
                self.back_off(now);
            }
            Event::ProducerIdInitialized(initialized) => {
                self.is_initializing = false;
                let mut state = shared.state.lock();
                match initialized {
                    Ok((id, epoch)) => state.accumulator.set_identity(id, epoch),
                    Err(error) => state.accumulator.fail_without_identity(&error),
                }
            }
            Event::Responded(sent, response) => {
                if let Some(node) = self.nodes.get_mut(&sent.node) {
                    node.in_flight_count -= 1;
                }

                let mut outcomes = outcomes(&shared, &sent, response);
                let mut state = shared.state.lock();
                for (partition, id) in &sent.batches {
                    let missing = || {
                        SendOutcome::Unknown(ClientError::NotAvailable(format!(
                            "the response is missing partition {partition}"
                        )))
                    };
                    let outcome = outcomes.remove(partition).unwrap_or_else(missing);
                    let class = match &outcome {
                        SendOutcome::Acked(_) => RetryClass::Never,
                        SendOutcome::Rejected(error) => ClientError::Broker(error.clone()).retry_class(),
                        SendOutcome::Unknown(error) => error.retry_class(),
                    };
                    if class == RetryClass::AfterRefresh {
                        shared.client.invalidate_leader(partition);
                    }

                    state.accumulator.complete(partition, *id, outcome, now, env.random_u64());
                }
            }
        }
    }

    /// Delays the next metadata lookup and connection attempt.
    fn back_off(&mut self, now: Instant) {
        self.not_before = now + self.shared.client.config().retry_backoff_min;
    }

    /// Invalidates the cached leader of the partitions on an unreachable node, since leadership may have moved.
    fn invalidate_leaders_on(&self, id: NodeId, error: &ClientError) {
        let metadata = self.shared.client.metadata();
        let for_node = |topic: &&Arc<crate::Topic>| topic.partitions.iter().any(|p| p.leader == id);
        for topic in metadata.topics.values().filter(for_node) {
            for partition in topic.partitions.iter().filter(|partition| partition.leader == id) {
                let partition = TopicPartition::new(topic.name.clone(), partition.index);
                self.shared.client.invalidate_leader(&partition);
                self.shared.state.lock().accumulator.set_unreachable(&partition, error);
            }
        }
    }
}

fn connect<E: Env>(shared: Arc<Shared<E>>, node: NodeId) -> BoxFuture<'static, Event<E>> {
    async move { Event::Connected(node, shared.client.broker(node, Lane::Produce).await) }.boxed()
}

fn refresh_metadata<E: Env>(shared: Arc<Shared<E>>, topics: Vec<String>) -> BoxFuture<'static, Event<E>> {
    async move {
        if let Err(error) = shared.client.fetch_topics(&topics).await {
            tracing::debug!(%error, "failed to look up partition leaders; retrying");
        }
        Event::MetadataRefreshed
    }
    .boxed()
}

fn init_producer_id<E: Env>(shared: Arc<Shared<E>>) -> BoxFuture<'static, Event<E>> {
    async move {
        // The transactional id must be null, because brokers treat an empty one differently.
        let build = |_| InitProducerIdRequest {
            transactional_id: None,
            transaction_timeout_ms: i32::MAX,
            ..Default::default()
        };

        let check = |response: &wire::InitProducerIdResponse| {
            ClientError::check(|| "producer id".to_owned(), response.error_code, None)
        };
        let response = shared.client.call(Route::Any, i16::MAX, build, check).await;
        Event::ProducerIdInitialized(
            response.map(|r| (ProducerId(r.producer_id), ProducerEpoch(r.producer_epoch))),
        )
    }
    .boxed()
}

/// Sends one request immediately, and returns a future of its response.
fn send<E: Env>(
    shared: Arc<Shared<E>>,
    connection: &Connection<E>,
    node: NodeId,
    batches: Vec<Outgoing>,
) -> BoxFuture<'static, Event<E>> {
    let metadata = shared.client.metadata();
    let acks = shared.config.acks;
    let limit = shared.client.config().request_timeout_within(shared.config.delivery_timeout);
    let mut sent = Sent { node, batches: Vec::new(), names: BTreeMap::new() };
    let mut topics: BTreeMap<String, TopicProduceData> = BTreeMap::new();
    for batch in batches {
        let name = &batch.partition.topic;
        let topic_id = metadata.topics.get(name).map_or(Uuid::ZERO, |topic| topic.id);
        sent.names.insert(topic_id, name.clone());
        let topic = topics.entry(name.clone()).or_insert_with(|| TopicProduceData {
            name: name.clone(),
            topic_id,
            partition_data: Vec::new(),
        });
        let records = Some(batch.bytes.into());
        topic.partition_data.push(PartitionProduceData { index: batch.partition.partition.0, records });
        sent.batches.push((batch.partition, batch.id));
    }

    let request = ProduceRequest {
        acks: acks as i16,
        timeout_ms: i32::try_from(limit.as_millis()).unwrap_or(i32::MAX),
        topic_data: topics.into_values().collect(),
        ..Default::default()
    };

    let version_max = if sent.names.contains_key(&Uuid::ZERO) { NAMED_VERSION_MAX } else { i16::MAX };
    let version = connection.version_of::<ProduceRequest>(version_max);
    if acks == Acks::None {
        let queued = version.and_then(|version| connection.send_one_way(&request, version));
        let connection = connection.clone();
        let written = async move { connection.wait_until_written::<ProduceRequest>(queued?, limit).await };
        return written
            .map(|result| Event::Responded(sent, result.map(|()| ProduceResponse::default())))
            .boxed();
    }

    let response = version.and_then(|version| connection.send(&request, version));
    let connection = connection.clone();
    async move {
        let result = match response {
            Ok(response) => connection.wait(response, limit).await,
            Err(error) => Err(error),
        };
        Event::Responded(sent, result)
    }
    .boxed()
}

/// The outcome of each partition of a request.
fn outcomes<E: Env>(
    shared: &Shared<E>,
    sent: &Sent,
    response: Result<ProduceResponse, ClientError>,
) -> BTreeMap<TopicPartition, SendOutcome> {
    let all = |outcome: &SendOutcome| {
        sent.batches.iter().map(|(partition, _)| (partition.clone(), outcome.clone())).collect()
    };
    let response = match response {
        Ok(_) if shared.config.acks == Acks::None => {
            return all(&SendOutcome::Acked(Acked { base_offset: None, append_time: None }));
        }
        Ok(response) => response,
        Err(error) => return all(&SendOutcome::Unknown(error)),
    };

    let mut outcomes = BTreeMap::new();
    for topic in response.responses {
        let by_id = sent.names.get(&topic.topic_id).filter(|_| topic.topic_id != Uuid::ZERO);
        let name = by_id.cloned().unwrap_or(topic.name);
        for response in topic.partition_responses {
            let partition = TopicPartition::new(name.clone(), PartitionIndex(response.index));
            if response.current_leader.leader_id >= 0 {
                let leader = response.current_leader.leader_id;
                let epoch = response.current_leader.leader_epoch;
                shared.client.update_leader(&name, partition.partition, NodeId(leader), LeaderEpoch(epoch));
            }
            outcomes.insert(partition.clone(), outcome(&partition, response));
        }
    }
    outcomes
}

fn outcome(partition: &TopicPartition, response: PartitionProduceResponse) -> SendOutcome {
    let code = ErrorCode::from_code(response.error_code);
    let base_offset = (response.base_offset >= 0).then_some(Offset(response.base_offset));
    let append_time = (response.log_append_time_ms >= 0).then_some(TimestampMs(response.log_append_time_ms));
    let error = BrokerError { subject: Subject::partition(partition), code, message: response.error_message };

    match code {
        ErrorCode::None => SendOutcome::Acked(Acked { base_offset, append_time }),
        // An earlier attempt wrote the batch so long ago that the broker no longer has its offset.
        ErrorCode::DuplicateSequenceNumber => {
            SendOutcome::Acked(Acked { base_offset: None, append_time: None })
        }
        ErrorCode::RequestTimedOut
        | ErrorCode::NotEnoughReplicasAfterAppend
        | ErrorCode::NetworkException
        | ErrorCode::KafkaStorageError => SendOutcome::Unknown(ClientError::Broker(error)),
        _ => SendOutcome::Rejected(error),
    }
}
