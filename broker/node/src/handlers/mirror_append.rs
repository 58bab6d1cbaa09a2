//! MirrorAppend: a mirror link appends batches at their own offsets, raises the log start offset, or probes the log end.
//!
//! As with Produce, all appends of a request are made before the connection's next request starts; only the waits for
//! flushes and followers overlap with later requests.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use env::Env;
use futures::FutureExt;
use futures::future::BoxFuture;
use model::{ErrorCode, Instant, LeaderEpoch, Offset, Uuid};
use security::quota::QuotaKind;
use storage::{LogAccess, LogError, MirroredBatches};
use wire::mirror_append_request::{MirrorAppendPartition, MirrorAppendTopic};
use wire::mirror_append_response::{MirrorAppendPartitionResult, MirrorAppendTopicResult};
use wire::{MirrorAppendRequest, MirrorAppendResponse, Records};

use super::Call;
use super::reply::Reply;
use super::response_size::RESULT_BYTES;
use crate::metrics::Traffic;
use crate::network::Direction;
use crate::network::dispatch::{self, HandlerOutcome};
use crate::replicas::{Partition, PartitionError, ReplicaManager, TopicKey};

/// An offset field that is not set.
const UNSET: i64 = -1;

/// A partition whose log end has to be committed before the response.
struct Pending<E: Env> {
    partition: Arc<Partition<E>>,
    epoch: LeaderEpoch,
    end: Offset,
    /// The running flush, if the topic requires one.
    flush: Option<BoxFuture<'static, Result<(), LogError>>>,
}

pub(crate) fn handle<E: Env>(
    replicas: Arc<ReplicaManager<E>>,
    call: Call<E>,
    mut request: MirrorAppendRequest,
    mut reply: Reply<MirrorAppendRequest, E>,
) -> HandlerOutcome<E> {
    let records = request.topics.iter().flat_map(|topic| &topic.partitions).flat_map(|data| &data.records);
    reply.charge(QuotaKind::Produce, records.map(|records| records.size_bytes() as u64).sum());
    let deadline = replicas.node.env.now() + Duration::from_millis(request.timeout_ms.max(0) as u64);
    let all_appended = Arc::new(AtomicBool::new(false));
    let appended = Arc::clone(&all_appended);
    let outcome = dispatch::start(async move {
        let replicas = &*replicas;
        let link = request.link.as_str();
        create_logs(replicas, &request).await;

        let mut begun = Vec::new();
        for topic in &request.topics {
            for data in &topic.partitions {
                begun.push(begin(replicas, &call, link, topic, data).await);
            }
        }

        appended.store(true, Ordering::Relaxed);
        // The records are freed before the wait for followers.
        let partitions = request.topics.iter_mut().flat_map(|topic| &mut topic.partitions);
        partitions
            .flat_map(|data| &mut data.records)
            .for_each(|records| *records = Records::Bytes(Bytes::new()));
        call.memory.keep_at_most(begun.len() * RESULT_BYTES);

        let mut begun = begun.into_iter();
        let mut topics = Vec::new();
        for topic in &request.topics {
            let mut partitions = Vec::with_capacity(topic.partitions.len());
            for (data, begun) in topic.partitions.iter().zip(&mut begun) {
                partitions.push(match begun {
                    Ok(mut pending) => match finish(replicas, link, data, &mut pending, deadline).await {
                        Ok(()) => result(data, ErrorCode::None, pending.end.0),
                        Err(code) => result(data, code, UNSET),
                    },
                    Err(failure) => failure,
                });
            }
            topics.push(MirrorAppendTopicResult { name: topic.name.clone(), partitions });
        }

        reply.encode(MirrorAppendResponse { topics, ..Default::default() }, &[])
    });

    match outcome {
        HandlerOutcome::Later(response) if !all_appended.load(Ordering::Relaxed) => {
            HandlerOutcome::Blocked(response)
        }
        outcome => outcome,
    }
}

/// Whether a partition's entry only asks for the log end.
pub(crate) fn is_probe(data: &MirrorAppendPartition) -> bool {
    data.records.is_none() && data.expected_end_offset == UNSET && data.log_start_offset == UNSET
}

fn find<E: Env>(
    replicas: &ReplicaManager<E>,
    topic: &MirrorAppendTopic,
    index: i32,
) -> Result<Arc<Partition<E>>, ErrorCode> {
    match topic.topic_id {
        Uuid::ZERO => replicas.partition(&topic.name, index),
        id => replicas
            .logs
            .table
            .by_id(id, index)
            .ok_or_else(|| replicas.unknown_partition(&TopicKey::Id(id), index)),
    }
}

/// Creates, concurrently, the files of the link's logs that get their first records.
async fn create_logs<E: Env>(replicas: &ReplicaManager<E>, request: &MirrorAppendRequest) {
    let mut new = Vec::new();
    for topic in &request.topics {
        let written = topic.partitions.iter().filter(|data| data.records.is_some());
        new.extend(written.filter_map(|data| find(replicas, topic, data.index).ok()).filter(|partition| {
            partition.with(|log| !log.has_files() && log.check_mirror(&request.link, None).is_ok())
        }));
    }
    if !new.is_empty() {
        replicas.logs.create_logs(new).await;
    }
}

/// Appends a partition's records, if it has any.
async fn begin<E: Env>(
    replicas: &ReplicaManager<E>,
    call: &Call<E>,
    link: &str,
    topic: &MirrorAppendTopic,
    data: &MirrorAppendPartition,
) -> Result<Pending<E>, MirrorAppendPartitionResult> {
    let partition = find(replicas, topic, data.index).map_err(|code| result(data, code, UNSET))?;
    if !is_probe(data) {
        let size_bytes = data.records.as_ref().map_or(0, Records::size_bytes) as u64;
        call.count_topic_use(
            partition.topic_id,
            &partition.topic_partition.topic,
            Direction::Write,
            size_bytes,
        );
    }

    let failed = |error: PartitionError| MirrorAppendPartitionResult {
        error_message: Some(error.to_string()),
        ..result(data, error.code(), partition.with(|log| log.log_end_offset()).0)
    };
    let expected_end = Offset(data.expected_end_offset);
    let records = data.records.as_ref().and_then(|records| records.as_bytes());
    let Some(records) = records.filter(|records| !records.is_empty()) else {
        let expected_end = Some(expected_end).filter(|end| end.0 != UNSET);
        let (epoch, end) = partition.mirror_end(link, expected_end).map_err(failed)?;
        return Ok(Pending { partition, epoch, end, flush: None });
    };

    let count = |kind, count| replicas.count(Some(&partition), kind, count);
    count(Traffic::Produce, 1);
    let append = async {
        // Before validation, so that a fenced or misplaced request costs no decompression.
        partition.mirror_end(link, Some(expected_end))?;
        let validated = MirroredBatches::validate(&*partition, records).await;
        let batches = validated.inspect_err(|_| count(Traffic::BytesRejected, records.len() as u64))?;
        let appended = partition.append_mirrored(&replicas.node.env, link, expected_end, &batches).await?;
        count(Traffic::BytesIn, batches.size_bytes() as u64);
        count(Traffic::MessagesIn, batches.record_count());
        Ok(appended)
    };

    let (epoch, info) = append.await.map_err(|error: PartitionError| {
        count(Traffic::FailedProduce, 1);
        if let PartitionError::Append(error) = &error {
            replicas.logs.failures.append_failed(&partition.topic_partition, error);
        }
        failed(error)
    })?;
    if info.has_rolled {
        replicas.logs.flush_soon(&partition);
    }

    let end = info.last_offset.plus(1);
    let flush = info.is_flush_due.then(|| replicas.logs.flush(&partition, end).boxed());
    Ok(Pending { partition, epoch, end, flush })
}

/// Waits until the log end is committed, and then raises the log start offset.
async fn finish<E: Env>(
    replicas: &ReplicaManager<E>,
    link: &str,
    data: &MirrorAppendPartition,
    Pending { partition, epoch, end, flush }: &mut Pending<E>,
    deadline: Instant,
) -> Result<(), ErrorCode> {
    if let Some(flush) = flush {
        flush.await.map_err(|error| error.code())?;
    }

    match partition.wait_for_commit(&replicas.node.env, *epoch, *end, deadline).await {
        // Nothing was written, and the high watermark has reached the log end.
        Err(ErrorCode::NotEnoughReplicasAfterAppend) if data.records.is_none() => {}
        committed => committed?,
    }

    if data.log_start_offset > 0 {
        partition.raise_mirror_start(link, Offset(data.log_start_offset))?;
        partition.checkpoint_log_start(&replicas.logs).await.map_err(|_| ErrorCode::KafkaStorageError)?;
    }
    Ok(())
}

fn result(data: &MirrorAppendPartition, code: ErrorCode, log_end_offset: i64) -> MirrorAppendPartitionResult {
    MirrorAppendPartitionResult {
        index: data.index,
        error_code: code.code(),
        error_message: None,
        log_end_offset,
    }
}
