//! Produce: checks each partition's batch and appends it, inline wherever nothing has to be fetched from disk first.
//!
//! All appends of a request are made before the next request of the connection starts, so that a producer's batches
//! keep their order; only the waits for `flush.messages` and for followers overlap with later requests. The records are
//! freed before those waits, and so is their request memory. A request that is [queued](queued) for the bucket transport
//! keeps that order by its turn.

mod queued;
mod transaction;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use env::Env;
use futures::FutureExt;
use futures::future::BoxFuture;
use model::{ErrorCode, Instant, TimestampMs};
use records::InvalidProduce;
use security::acl::Operation;
use security::quota::QuotaKind;
use storage::{AppendError, LogAccess, LogError, ProducedBatch};
use tokio::sync::oneshot;
use wire::frame::RequestHead;
use wire::produce_response::{BatchIndexAndErrorMessage, PartitionProduceResponse, TopicProduceResponse};
use wire::{ProduceRequest, ProduceResponse};

use super::reply::Reply;
use super::{BrokerParts, Call, current_leader};
use crate::metrics::{Fallback, Traffic};
use crate::network::Direction;
use crate::network::dispatch::{self, HandlerOutcome, RequestContext};
use crate::replicas::{Acks, LeaderAppend, PackPlace, Partition, PartitionError, ReplicaManager, TopicKey};
use queued::Queued;
use transaction::Transaction;

/// The client id with which Kafka's own admin code may write to the coordinators' topics.
const ADMIN_CLIENT_ID: &str = "__admin_client";
/// The first version that says what is wrong beside the code.
const ERROR_MESSAGE_VERSION: i16 = 8;
/// The first version that names topics by id.
const TOPIC_ID_VERSION: i16 = 13;
/// Once a response names this many invalid records, it names only the first of each further batch.
const RECORD_ERROR_COUNT_MAX: usize = 2000;

/// The conditions that a request sets for its response.
#[derive(Clone, Copy)]
struct AckPolicy {
    acks: Acks,
    /// When the wait for them times out.
    deadline: Instant,
}

/// A flush that has started.
type Flush = BoxFuture<'static, Result<(), LogError>>;

/// The progress of one partition of a request.
enum Appended<E: Env> {
    /// The response is known.
    Done(PartitionProduceResponse),
    /// Appended; the response waits for a flush or for followers.
    ToCommit(Arc<Partition<E>>, LeaderAppend, Option<Flush>, PartitionProduceResponse),
    /// Parts of the log must be fetched before the append.
    ToAppend(Arc<Partition<E>>, ProducedBatch, i32),
    /// The transaction coordinator must confirm the partition before the append.
    ToVerify(Arc<Partition<E>>, ProducedBatch, i32),
    /// The records are too large to be checked at once, or the partition's disk is stalled.
    ToValidate(Arc<Partition<E>>, Bytes, i32),
    /// The records may have to wait for a pack, or for an earlier request that does.
    ToQueue {
        partition: Arc<Partition<E>>,
        records: Bytes,
        index: i32,
        place: Option<oneshot::Receiver<PackPlace>>,
    },
}

pub(crate) fn handle<E: Env>(
    BrokerParts { replicas, coordinators, transport, .. }: &BrokerParts<E>,
    call: Call<E>,
    request: ProduceRequest,
    mut reply: Reply<ProduceRequest, E>,
) -> HandlerOutcome<E> {
    let replicas = Arc::clone(replicas);
    let access = call.access();
    let denial = access.as_ref().and_then(|access| access.check_transaction(&request).err());
    let (transaction, denial) = match Transaction::from_request(coordinators, &request, call.version()) {
        Ok(transaction) => (transaction, denial),
        Err(error) => (None, denial.or(Some(error))),
    };
    let records = request
        .topic_data
        .iter()
        .flat_map(|topic| &topic.partition_data)
        .filter_map(|data| data.records.as_ref()?.as_bytes());
    let records_bytes: usize = records.map(Bytes::len).sum();
    reply.charge(QuotaKind::Produce, records_bytes as u64);
    let zone_traffic = call.zone_traffic("", Direction::Write);
    let is_behind = call.peer.turns.unfinished_count() > 0;
    let mut may_queue = false;

    let head = &call.head;
    let acks = request.acks;
    let timeout = Duration::from_millis(request.timeout_ms.max(0) as u64);

    // After a power loss, any in-sync replica may become the leader.
    let needs_all = acks == -1 || acks == 1 && replicas.logs.flushes_every_write;
    let mut policy = AckPolicy {
        acks: if needs_all { Acks::All } else { Acks::Leader },
        deadline: replicas.node.env.now() + timeout,
    };
    let mut topics = Vec::with_capacity(request.topic_data.len());
    let mut record_error_count = 0;
    for topic in request.topic_data {
        let mut partitions = Vec::with_capacity(topic.partition_data.len());
        let denial = denial
            .or_else(|| access.as_ref()?.check_topic(Operation::Write, &topic.name, topic.topic_id).err());
        for data in &topic.partition_data {
            if let Some(error) = denial {
                partitions.push(failed(data.index, error));
                continue;
            }

            let partition = match head.api_version {
                TOPIC_ID_VERSION.. => replicas.logs.table.by_id(topic.topic_id, data.index),
                _ => replicas.logs.table.by_name(&topic.name, data.index),
            };
            let partition = partition.filter(|it| !replicas.metadata.is_hidden(it.topic_id));
            let mut appended = match (acks, partition) {
                (-1..=1, Some(partition)) => {
                    replicas.count(Some(&partition), Traffic::Produce, 1);
                    let records = data.records.as_ref().and_then(|records| records.as_bytes());
                    let size_bytes = records.map_or(0, Bytes::len) as u64;
                    call.count_topic_use(
                        partition.topic_id,
                        &partition.topic_partition.topic,
                        Direction::Write,
                        size_bytes,
                    );
                    if let Some(kind) = zone_traffic {
                        replicas.count(Some(&partition), kind, size_bytes);
                    }

                    let index = data.index;
                    match records {
                        None => failed(index, ErrorCode::InvalidRecord),
                        Some(records)
                            if is_behind || transport.is_some() && queued::may_be_packed(&partition) =>
                        {
                            may_queue = true;
                            Appended::ToQueue { partition, records: records.clone(), index, place: None }
                        }
                        Some(records) => {
                            let transaction = transaction.as_deref();
                            append(
                                &replicas,
                                head,
                                transaction,
                                (partition, records, index),
                                policy,
                                &mut None,
                            )
                        }
                    }
                }
                (-1..=1, None) => {
                    replicas.count(None, Traffic::Produce, 1);
                    replicas.count(None, Traffic::FailedProduce, 1);
                    let key = match head.api_version {
                        TOPIC_ID_VERSION.. => TopicKey::Id(topic.topic_id),
                        _ => TopicKey::Name(topic.name.as_str().into()),
                    };
                    failed(data.index, replicas.unknown_partition(&key, data.index))
                }
                _ => failed(data.index, ErrorCode::InvalidRequiredAcks),
            };
            limit_record_errors(&mut appended, &mut record_error_count);
            partitions.push(appended);
        }

        topics.push((topic.name, topic.topic_id, partitions));
    }

    let mut queued = None;
    if let Some(transport) = transport.as_ref().filter(|_| may_queue || is_behind) {
        let mut all = Vec::from_iter(topics.iter_mut().flat_map(|(.., partitions)| partitions));
        queued = Queued::enter(transport, &call, &mut all, records_bytes);
        if queued.is_none() {
            append_queued(&replicas, head, transaction.as_deref(), &mut all, policy, &mut []);
        }
    }

    let is_counted = queued.as_ref().is_some_and(|queued| queued.is_counted());
    let all_appended = queued.is_none()
        && topics
            .iter()
            .flat_map(|(.., partitions)| partitions)
            .all(|partition| matches!(partition, Appended::Done(_) | Appended::ToCommit(..)));
    let RequestContext { head, peer, memory, .. } = call.context;
    let response = async move {
        if !all_appended {
            let transaction = transaction.as_deref();
            let mut all = Vec::from_iter(topics.iter_mut().flat_map(|(.., partitions)| partitions));
            let mut places = Vec::new();
            if let Some(queued) = &mut queued {
                places = Box::pin(queued.wait(&mut all)).await;
                // The producer retries on another connection, and a late append here could land behind those batches.
                if acks != 0 && peer.turns.is_closed() {
                    return None;
                }
                policy.deadline = replicas.node.env.now() + timeout;
                append_queued(&replicas, &head, transaction, &mut all, policy, &mut places);
            }

            // Append everything first, so that no partition's append waits for another's followers. The box keeps the
            // future of the usual request small.
            Box::pin(append_rest(&replicas, &head, transaction, all, policy, places)).await;
        }
        let _counted = queued.and_then(|queued| queued.finish(&peer, replicas.node.env.now()));

        let waiting_bytes =
            topics.iter().map(|(name, _, partitions)| name.len() + size_of_val(&partitions[..])).sum();
        mistakes::inject!(FollowersQueueBehindProducers => let waiting_bytes = usize::MAX);
        memory.keep_at_most(waiting_bytes);

        let mut responses = Vec::with_capacity(topics.len());
        for (name, topic_id, partitions) in topics {
            let mut partition_responses = Vec::with_capacity(partitions.len());
            for appended in partitions {
                partition_responses.push(finish(&replicas, appended, policy).await);
            }
            responses.push(TopicProduceResponse { name, topic_id, partition_responses });
        }

        let mut response = ProduceResponse { responses, ..ProduceResponse::default() };
        current_leader::add_to_produce(&replicas, head.api_version, &peer.listener.name, &mut response);
        respond(reply, acks, response)
    };
    match dispatch::start(response) {
        HandlerOutcome::Later(response) if is_counted => HandlerOutcome::Queued(response),
        HandlerOutcome::Later(response) if !all_appended => HandlerOutcome::Blocked(response),
        outcome => outcome,
    }
}

/// Encodes the response. With `acks=0` there is none, and an error is signalled by closing the connection.
fn respond<E: Env>(
    reply: Reply<ProduceRequest, E>,
    acks: i16,
    response: ProduceResponse,
) -> Option<crate::network::EncodedResponse<E>> {
    if acks == 0 {
        let mut partitions = response.responses.iter().flat_map(|topic| &topic.partition_responses);
        return partitions.all(|partition| partition.error_code == 0).then(Vec::new);
    }
    reply.encode(response, &[])
}

fn append<E: Env>(
    replicas: &ReplicaManager<E>,
    head: &RequestHead,
    transaction: Option<&Transaction<E>>,
    (partition, records, index): (Arc<Partition<E>>, &Bytes, i32),
    policy: AckPolicy,
    place: &mut Option<PackPlace>,
) -> Appended<E> {
    if model::is_internal_topic(&partition.topic_partition.topic)
        && head.client_id.as_deref() != Some(ADMIN_CLIENT_ID)
    {
        return failed(index, ErrorCode::InvalidTopicException);
    }

    let Some(config) = partition.if_writable(|log| Arc::clone(log.config())) else {
        return Appended::ToValidate(partition, records.clone(), index);
    };

    let validated =
        ProducedBatch::validate(records, head.api_version, &config, replicas.node.env.wall_clock());
    let batch = match validated {
        Ok(batch) => batch,
        Err(AppendError::LargeRecords) => return Appended::ToValidate(partition, records.clone(), index),
        Err(error) => return rejected(replicas, head, &partition, index, records, error),
    };

    let (partition, batch) = if batch.header().attributes.is_transactional() {
        match transaction::admit(replicas, head, transaction, (partition, batch, index)) {
            Appended::ToAppend(partition, batch, _) => (partition, batch),
            other => return other,
        }
    } else {
        (partition, batch)
    };
    if replicas.node.env.buggify(50) {
        return Appended::ToAppend(partition, batch, index);
    }

    append_inline(replicas, head, (partition, batch, index), policy, place)
}

fn append_inline<E: Env>(
    replicas: &ReplicaManager<E>,
    head: &RequestHead,
    (partition, batch, index): (Arc<Partition<E>>, ProducedBatch, i32),
    policy: AckPolicy,
    place: &mut Option<PackPlace>,
) -> Appended<E> {
    if place.take_if(|_| batch.is_rebuilt()).is_some() {
        replicas.node.metrics.transport.count_fallback(Fallback::Rebuilt, batch.size_bytes());
    }

    match partition.append_inline(&batch, policy.acks, place) {
        Ok(written) => appended(replicas, partition, &batch, index, written, policy),
        Err(PartitionError::Append(AppendError::Missing(_))) => Appended::ToAppend(partition, batch, index),
        Err(error) => refused(replicas, head, &partition, index, error),
    }
}

/// Starts the appends that were held back. `places` belong to `all` by position, and may be fewer.
fn append_queued<E: Env>(
    replicas: &ReplicaManager<E>,
    head: &RequestHead,
    transaction: Option<&Transaction<E>>,
    all: &mut [&mut Appended<E>],
    policy: AckPolicy,
    places: &mut [Option<PackPlace>],
) {
    let mut record_error_count = 0;
    for (position, appended) in all.iter_mut().enumerate() {
        if let Appended::ToQueue { partition, records, index, .. } = &**appended {
            let batch = (Arc::clone(partition), records, *index);
            let mut none = None;
            let place = places.get_mut(position).unwrap_or(&mut none);
            **appended = append(replicas, head, transaction, batch, policy, place);
        }
        limit_record_errors(appended, &mut record_error_count);
    }
}

fn appended<E: Env>(
    replicas: &ReplicaManager<E>,
    partition: Arc<Partition<E>>,
    batch: &ProducedBatch,
    index: i32,
    written: LeaderAppend,
    policy: AckPolicy,
) -> Appended<E> {
    let info = written.info;
    if !info.is_duplicate {
        replicas.count(Some(&partition), Traffic::BytesIn, batch.size_bytes() as u64);
        replicas.count(Some(&partition), Traffic::MessagesIn, batch.record_count() as u64);
    }
    if info.has_rolled {
        replicas.logs.flush_soon(&partition);
    }

    let response = PartitionProduceResponse {
        index,
        base_offset: info.first_offset.0,
        log_append_time_ms: info.log_append_time.0,
        log_start_offset: info.log_start_offset.0,
        ..PartitionProduceResponse::default()
    };

    // It starts now, so that the flushes of all partitions overlap.
    let flush = info.is_flush_due.then(|| replicas.logs.flush(&partition, info.last_offset.plus(1)).boxed());
    if info.is_flush_due || (policy.acks == Acks::All && written.awaits_followers) {
        Appended::ToCommit(partition, written, flush, response)
    } else {
        Appended::Done(response)
    }
}

/// Performs the validations, verifications and appends that could not be done inline.
async fn append_rest<E: Env>(
    replicas: &ReplicaManager<E>,
    head: &RequestHead,
    transaction: Option<&Transaction<E>>,
    mut all: Vec<&mut Appended<E>>,
    policy: AckPolicy,
    mut places: Vec<Option<PackPlace>>,
) {
    places.resize_with(all.len(), || None);
    let mut without_files = Vec::new();
    for appended in &all {
        if let Appended::ToAppend(partition, ..) | Appended::ToVerify(partition, ..) = appended {
            without_files.push(Arc::clone(partition));
        }
    }

    replicas.logs.create_logs(without_files).await;
    let mut record_error_count = 0;
    for (appended, place) in all.iter_mut().zip(&mut places) {
        validate_waiting(replicas, head, transaction, appended).await;
        limit_record_errors(appended, &mut record_error_count);
        append_waiting(replicas, head, appended, policy, place).await;
    }

    if let Some(transaction) = transaction {
        transaction.verify(replicas, head, &mut all).await;
        for (appended, place) in all.into_iter().zip(&mut places) {
            append_waiting(replicas, head, appended, policy, place).await;
        }
    }
}

async fn validate_waiting<E: Env>(
    replicas: &ReplicaManager<E>,
    head: &RequestHead,
    transaction: Option<&Transaction<E>>,
    appended: &mut Appended<E>,
) {
    let Appended::ToValidate(partition, records, index) = appended else { return };
    let partition = Arc::clone(partition);
    let index = *index;
    if let Err(error) = partition.writable(&replicas.node.env).await {
        *appended = refused(replicas, head, &partition, index, error);
        return;
    }

    let config = partition.with(|log| Arc::clone(log.config()));
    let now = replicas.node.env.wall_clock();
    let validated = storage::validate_large(&*partition, records, head.api_version, &config, now).await;
    *appended = match validated {
        Ok(batch) if batch.header().attributes.is_transactional() => {
            transaction::admit(replicas, head, transaction, (partition, batch, index))
        }
        Ok(batch) => Appended::ToAppend(partition, batch, index),
        Err(error) => rejected(replicas, head, &partition, index, records, error),
    };
}

async fn append_waiting<E: Env>(
    replicas: &ReplicaManager<E>,
    head: &RequestHead,
    appended: &mut Appended<E>,
    policy: AckPolicy,
    place: &mut Option<PackPlace>,
) {
    // Only an inline append notes the place, because that must happen under the same hold of the lock.
    if let Appended::ToAppend(partition, batch, index) = appended
        && place.is_some()
        && partition.if_writable(|_| ()).is_some()
    {
        let batch = (Arc::clone(partition), batch.clone(), *index);
        *appended = append_inline(replicas, head, batch, policy, place);
    }

    let Appended::ToAppend(partition, batch, index) = appended else { return };
    let partition = Arc::clone(partition);
    let index = *index;
    *appended = match partition.append_waiting(&replicas.node.env, batch, policy.acks).await {
        Ok(written) => self::appended(replicas, partition, batch, index, written, policy),
        Err(error) => refused(replicas, head, &partition, index, error),
    };
}

/// Waits until a partition's response is known.
async fn finish<E: Env>(
    replicas: &ReplicaManager<E>,
    appended: Appended<E>,
    policy: AckPolicy,
) -> PartitionProduceResponse {
    let (partition, written, flush, response) = match appended {
        Appended::Done(response) => return response,
        Appended::ToCommit(partition, written, flush, response) => (partition, written, flush, response),
        Appended::ToAppend(.., index)
        | Appended::ToVerify(.., index)
        | Appended::ToValidate(.., index)
        | Appended::ToQueue { index, .. } => {
            return response_of(index, ErrorCode::UnknownServerError);
        }
    };
    if let Some(flush) = flush
        && let Err(error) = flush.await
    {
        return response_of(response.index, error.code());
    }
    if policy.acks == Acks::Leader || !written.awaits_followers {
        return response;
    }

    let end = written.info.last_offset.plus(1);
    match partition.wait_for_commit(&replicas.node.env, written.epoch, end, policy.deadline).await {
        Ok(()) => response,
        Err(error) => response_of(response.index, error),
    }
}

/// Counts and reports a batch that failed validation.
fn rejected<E: Env>(
    replicas: &ReplicaManager<E>,
    head: &RequestHead,
    partition: &Partition<E>,
    index: i32,
    records: &Bytes,
    error: AppendError,
) -> Appended<E> {
    replicas.count(Some(partition), Traffic::BytesRejected, records.len() as u64);
    refused(replicas, head, partition, index, error.into())
}

fn refused<E: Env>(
    replicas: &ReplicaManager<E>,
    head: &RequestHead,
    partition: &Partition<E>,
    index: i32,
    error: PartitionError,
) -> Appended<E> {
    replicas.count(Some(partition), Traffic::FailedProduce, 1);
    if let PartitionError::Append(error) = &error {
        replicas.logs.failures.append_failed(&partition.topic_partition, error);
    }

    let mut response = response_of(index, error.code());
    if head.api_version >= ERROR_MESSAGE_VERSION {
        if let PartitionError::Append(error) = &error {
            response.record_errors = record_errors(error);
        }
        response.error_message = Some(error.to_string());
    }
    Appended::Done(response)
}

fn record_errors(error: &AppendError) -> Vec<BatchIndexAndErrorMessage> {
    let AppendError::Invalid(InvalidProduce::Records(records)) = error else { return Vec::new() };
    let named = records.iter().map(|record| BatchIndexAndErrorMessage {
        batch_index: record.batch_index,
        batch_index_error_message: Some(record.problem.to_owned()),
    });
    named.collect()
}

/// A record's error is far larger than the record can be, so the errors of one response are bounded.
fn limit_record_errors<E: Env>(appended: &mut Appended<E>, count: &mut usize) {
    if let Appended::Done(PartitionProduceResponse { record_errors, .. }) = appended
        && record_errors.len() > 1
    {
        *count += record_errors.len();
        if *count > RECORD_ERROR_COUNT_MAX {
            record_errors.truncate(1);
            record_errors.shrink_to_fit();
        }
    }
}

fn failed<E: Env>(index: i32, error: ErrorCode) -> Appended<E> {
    Appended::Done(response_of(index, error))
}

fn response_of(index: i32, error: ErrorCode) -> PartitionProduceResponse {
    PartitionProduceResponse {
        index,
        error_code: error.code(),
        base_offset: -1,
        log_append_time_ms: TimestampMs::NONE.0,
        log_start_offset: -1,
        ..PartitionProduceResponse::default()
    }
}
