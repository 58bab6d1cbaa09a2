//! Produce: checks each partition's batch and appends it, inline wherever nothing has to be fetched from disk first.
//!
//! All appends of a request are made before the next request of the connection starts, so that a producer's batches
//! keep their order; only the waits for `flush.messages` and for followers overlap with later requests.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use env::Env;
use model::{ErrorCode, Instant, TimestampMs};
use records::InvalidProduce;
use security::acl::Operation;
use security::quota::QuotaKind;
use storage::{AppendError, LogAccess, LogError, ProducedBatch};
use wire::frame::RequestHead;
use wire::produce_response::{BatchIndexAndErrorMessage, PartitionProduceResponse, TopicProduceResponse};
use wire::{ProduceRequest, ProduceResponse};

use crate::broker::Broker;
use crate::metrics::Traffic;
use crate::network::dispatch::{self, Call, Outcome, Reply};
use crate::replicas::fetch_session::TopicKey;
use crate::replicas::partition::{Partition, PartitionError, Written};

/// The first version that says what is wrong beside the code.
const ERROR_MESSAGE_VERSION: i16 = 8;
/// The first version that names topics by id.
const TOPIC_ID_VERSION: i16 = 13;

/// What a request wants to be true before it is answered.
#[derive(Clone, Copy)]
struct Terms {
    /// All in-sync replicas have its records (`acks=all`).
    needs_all: bool,
    /// How long it waits for them.
    deadline: Instant,
}

/// What came of one partition of a request.
enum Appended<E: Env> {
    /// The answer is known.
    Done(PartitionProduceResponse),
    /// Appended; a flush or followers have to come before the answer.
    ToCommit(Arc<Partition<E>>, Written, PartitionProduceResponse),
    /// Parts of the log must be fetched before the append.
    ToAppend(Arc<Partition<E>>, ProducedBatch, i32),
    /// The records are too large to be checked at once.
    ToValidate(Arc<Partition<E>>, Bytes, i32),
}

pub(crate) fn handle<E: Env>(
    call: Call<E>,
    request: ProduceRequest,
    mut reply: Reply<ProduceRequest, E>,
) -> Outcome<E> {
    let access = call.access();
    let denial = access.as_ref().and_then(|access| access.check_transaction(&request).err());
    let records = request
        .topic_data
        .iter()
        .flat_map(|topic| &topic.partition_data)
        .filter_map(|data| data.records.as_ref()?.as_bytes());
    reply.charge(QuotaKind::Produce, records.map(|records| records.len() as u64).sum());
    let Call { broker, head, .. } = call;
    let acks = request.acks;
    let timeout = Duration::from_millis(request.timeout_ms.max(0) as u64);
    let terms = Terms { needs_all: acks == -1, deadline: broker.env.now() + timeout };
    let mut topics = Vec::with_capacity(request.topic_data.len());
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
                TOPIC_ID_VERSION.. => broker.partitions.by_id(topic.topic_id, data.index),
                _ => broker.partitions.by_name(&topic.name, data.index),
            };
            let appended = match (acks, partition) {
                (-1..=1, Some(partition)) => {
                    broker.count(Some(&partition), Traffic::Produce, 1);
                    let records = data.records.as_ref().and_then(|records| records.as_bytes());
                    append(&broker, &head, partition, data.index, records, terms)
                }
                (-1..=1, None) => {
                    broker.count(None, Traffic::Produce, 1);
                    broker.count(None, Traffic::FailedProduce, 1);
                    let key = match head.api_version {
                        TOPIC_ID_VERSION.. => TopicKey::Id(topic.topic_id),
                        _ => TopicKey::Name(topic.name.as_str().into()),
                    };
                    failed(data.index, broker.unknown_partition(&key, data.index))
                }
                _ => failed(data.index, ErrorCode::InvalidRequiredAcks),
            };
            partitions.push(appended);
        }
        topics.push((topic.name, topic.topic_id, partitions));
    }
    let all_appended = topics
        .iter()
        .flat_map(|(.., partitions)| partitions)
        .all(|partition| matches!(partition, Appended::Done(_) | Appended::ToCommit(..)));
    let answer = async move {
        if !all_appended {
            let all = topics.iter().flat_map(|(.., partitions)| partitions);
            let waiting = all.filter_map(|appended| match appended {
                Appended::ToAppend(partition, ..) => Some(Arc::clone(partition)),
                _ => None,
            });
            broker.create_logs(waiting.collect()).await;
            // Nobody's records wait for the followers of others.
            for appended in topics.iter_mut().flat_map(|(.., partitions)| partitions) {
                append_rest(&broker, &head, appended, terms).await;
            }
        }
        let mut responses = Vec::with_capacity(topics.len());
        for (name, topic_id, partitions) in topics {
            let mut partition_responses = Vec::with_capacity(partitions.len());
            for appended in partitions {
                partition_responses.push(finish(&broker, appended, terms).await);
            }
            responses.push(TopicProduceResponse { name, topic_id, partition_responses });
        }
        respond(reply, acks, responses)
    };
    match dispatch::start(answer) {
        Outcome::Later(answer) if !all_appended => Outcome::Blocked(answer),
        outcome => outcome,
    }
}

/// The answer's bytes. With `acks=0` the client reads none: an error can only be told by closing the connection.
fn respond<E: Env>(
    reply: Reply<ProduceRequest, E>,
    acks: i16,
    responses: Vec<TopicProduceResponse>,
) -> Option<crate::network::connection::Answer<E>> {
    if acks == 0 {
        let mut partitions = responses.iter().flat_map(|topic| &topic.partition_responses);
        return partitions.all(|partition| partition.error_code == 0).then(Vec::new);
    }
    reply.encode(ProduceResponse { responses, ..ProduceResponse::default() }, &[])
}

fn append<E: Env>(
    broker: &Broker<E>,
    head: &RequestHead,
    partition: Arc<Partition<E>>,
    index: i32,
    records: Option<&Bytes>,
    terms: Terms,
) -> Appended<E> {
    let Some(records) = records else { return failed(index, ErrorCode::InvalidRecord) };
    if broker.is_reserved_for_coordinators(&partition.at.topic, &head.client_id) {
        return failed(index, ErrorCode::InvalidTopicException);
    }
    let config = partition.with(|log| Arc::clone(log.config()));
    let validated = ProducedBatch::validate(records, head.api_version, &config, broker.env.wall_clock());
    let batch = match validated {
        Ok(batch) => batch,
        Err(AppendError::LargeRecords) => return Appended::ToValidate(partition, records.clone(), index),
        Err(error) => return rejected(broker, head, &partition, index, records, error),
    };
    if broker.env.buggify(50) {
        return Appended::ToAppend(partition, batch, index);
    }
    match partition.append_inline(&batch, terms.needs_all) {
        Ok(written) => appended(broker, partition, &batch, index, written, terms),
        Err(PartitionError::Append(AppendError::Missing(_))) => Appended::ToAppend(partition, batch, index),
        Err(error) => refused(broker, head, &partition, index, error),
    }
}

fn appended<E: Env>(
    broker: &Broker<E>,
    partition: Arc<Partition<E>>,
    batch: &ProducedBatch,
    index: i32,
    written: Written,
    terms: Terms,
) -> Appended<E> {
    let info = written.info;
    if !info.is_duplicate {
        broker.count(Some(&partition), Traffic::BytesIn, batch.size_bytes() as u64);
        broker.count(Some(&partition), Traffic::MessagesIn, batch.record_count() as u64);
    }
    if info.has_rolled {
        broker.flusher.flush_soon(&partition);
    }
    let response = PartitionProduceResponse {
        index,
        base_offset: info.first_offset.0,
        log_append_time_ms: info.log_append_time.0,
        log_start_offset: info.log_start_offset.0,
        ..PartitionProduceResponse::default()
    };
    match info.is_flush_due || (terms.needs_all && written.awaits_followers) {
        true => Appended::ToCommit(partition, written, response),
        false => Appended::Done(response),
    }
}

/// Appends what could not be at once.
async fn append_rest<E: Env>(
    broker: &Broker<E>,
    head: &RequestHead,
    appended: &mut Appended<E>,
    terms: Terms,
) {
    if let Appended::ToValidate(partition, records, index) = appended {
        let (partition, index) = (Arc::clone(partition), *index);
        let config = partition.with(|log| Arc::clone(log.config()));
        let now = broker.env.wall_clock();
        let validated = storage::validate_large(&*partition, records, head.api_version, &config, now).await;
        *appended = match validated {
            Ok(batch) => Appended::ToAppend(partition, batch, index),
            Err(error) => rejected(broker, head, &partition, index, records, error),
        };
    }
    if let Appended::ToAppend(partition, batch, index) = appended {
        let (partition, index) = (Arc::clone(partition), *index);
        *appended = match partition.append_waiting(&broker.env, batch, terms.needs_all).await {
            Ok(written) => self::appended(broker, partition, batch, index, written, terms),
            Err(error) => refused(broker, head, &partition, index, error),
        };
    }
}

/// Waits for what the answer needs.
async fn finish<E: Env>(broker: &Broker<E>, appended: Appended<E>, terms: Terms) -> PartitionProduceResponse {
    let (partition, written, response) = match appended {
        Appended::Done(response) => return response,
        Appended::ToCommit(partition, written, response) => (partition, written, response),
        Appended::ToAppend(.., index) | Appended::ToValidate(.., index) => {
            return response_of(index, ErrorCode::UnknownServerError);
        }
    };
    match commit(broker, &partition, written, terms).await {
        Ok(()) => response,
        Err(error) => response_of(response.index, error),
    }
}

/// Waits until a batch is on disk and with the followers, as far as the topic and the request ask for that.
async fn commit<E: Env>(
    broker: &Broker<E>,
    partition: &Arc<Partition<E>>,
    written: Written,
    terms: Terms,
) -> Result<(), ErrorCode> {
    let end = written.info.last_offset.plus(1);
    if written.info.is_flush_due {
        let failed = |error: LogError| {
            broker.log_failed(&partition.at, &error);
            error.code()
        };
        partition.flush(&broker.env, end).await.map_err(failed)?;
    }
    match terms.needs_all && written.awaits_followers {
        true => partition.committed(&broker.env, written.epoch, end, terms.deadline).await,
        false => Ok(()),
    }
}

/// The batch breaks a rule.
fn rejected<E: Env>(
    broker: &Broker<E>,
    head: &RequestHead,
    partition: &Partition<E>,
    index: i32,
    records: &Bytes,
    error: AppendError,
) -> Appended<E> {
    broker.count(Some(partition), Traffic::BytesRejected, records.len() as u64);
    refused(broker, head, partition, index, error.into())
}

fn refused<E: Env>(
    broker: &Broker<E>,
    head: &RequestHead,
    partition: &Partition<E>,
    index: i32,
    error: PartitionError,
) -> Appended<E> {
    broker.count(Some(partition), Traffic::FailedProduce, 1);
    if let PartitionError::Append(error) = &error {
        broker.append_failed(partition, error);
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
