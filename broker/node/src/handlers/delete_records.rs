//! DeleteRecords: advances log start offsets, and responds once all live replicas have done so (KIP-107).

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::{ErrorCode, Instant, LeaderEpoch, NodeId, Offset};
use storage::{LogAccess, ReadError};
use wire::delete_records_request::DeleteRecordsPartition;
use wire::delete_records_response::{DeleteRecordsPartitionResult, DeleteRecordsTopicResult};
use wire::{DeleteRecordsRequest, DeleteRecordsResponse};

use super::Call;
use super::audit::{Trail, partition_key};
use crate::replicas::{Partition, ReplicaManager};

/// Stands for the high watermark.
const HIGH_WATERMARK: i64 = -1;
/// "Not known".
const NO_LOW_WATERMARK: i64 = -1;

pub(crate) async fn handle<E: Env>(
    replicas: Arc<ReplicaManager<E>>,
    call: Call<E>,
    request: DeleteRecordsRequest,
) -> DeleteRecordsResponse {
    let replicas = &*replicas;
    let deadline = replicas.node.env.now() + Duration::from_millis(request.timeout_ms.max(0) as u64);
    // Start all deletions before waiting for any.
    let begun = request.topics.into_iter().map(|topic| {
        let begin = |requested: &DeleteRecordsPartition| {
            (requested.partition_index, begin(replicas, &call.trail, &topic.name, requested))
        };
        let partitions: Vec<_> = topic.partitions.iter().map(begin).collect();
        (topic.name, partitions)
    });

    let mut topics = Vec::new();
    for (name, begun) in begun.collect::<Vec<_>>() {
        let mut partitions = Vec::new();
        for (partition_index, begun) in begun {
            let (low_watermark, error) = match begun {
                Ok((partition, start)) => end(replicas, &partition, start, deadline).await,
                Err(error) => (NO_LOW_WATERMARK, error),
            };
            let error_code = error.code();
            partitions.push(DeleteRecordsPartitionResult { partition_index, low_watermark, error_code });
        }
        topics.push(DeleteRecordsTopicResult { name, partitions });
    }

    DeleteRecordsResponse { topics, ..DeleteRecordsResponse::default() }
}

/// Advances the leader's log start offset and returns it.
fn begin<E: Env>(
    replicas: &ReplicaManager<E>,
    trail: &Trail,
    topic: &str,
    requested: &DeleteRecordsPartition,
) -> Result<(Arc<Partition<E>>, Offset), ErrorCode> {
    if model::is_internal_topic(topic) {
        return Err(ErrorCode::InvalidTopicException);
    }

    let partition = replicas.partition(topic, requested.partition_index)?;
    partition.check_leader(LeaderEpoch::NONE)?;
    check_policies(replicas, topic)?;

    let start = partition.with(|log| {
        trail.note_previous(&partition_key(topic, requested.partition_index), log.log_start_offset().0);

        let policy = log.config().cleanup_policy;
        let read_only = log.config().mirror_link.as_deref().map(storage::ReadOnly::from_mark);
        if policy.compact && !policy.delete || read_only.is_some_and(|it| !it.allows_delete_records()) {
            return Err(ErrorCode::PolicyViolation);
        }
        let offset = (requested.offset != HIGH_WATERMARK).then_some(Offset(requested.offset));
        log.delete_records(offset).map_err(|error: ReadError| error.code())
    });
    Ok((partition, start?))
}

/// The response has no field for a message, so only the log names the policy.
fn check_policies<E: Env>(replicas: &ReplicaManager<E>, topic: &str) -> Result<(), ErrorCode> {
    let node = &replicas.node;
    let image = replicas.metadata.image();
    let verdict = controller::check_record_deletion(&node.policies, node.configs(&image), topic);

    node.policy_reporter.report(node.policies.take_journal(), node.env.now());
    verdict.map_err(|error| error.code)
}

/// Makes the deletion durable if the topic has a flush policy, and waits for the followers until the request's deadline.
async fn end<E: Env>(
    replicas: &ReplicaManager<E>,
    partition: &Partition<E>,
    start: Offset,
    deadline: Instant,
) -> (i64, ErrorCode) {
    if partition.checkpoint_log_start(&replicas.logs).await.is_err() {
        return (NO_LOW_WATERMARK, ErrorCode::KafkaStorageError);
    }

    let is_alive = |node: NodeId| {
        replicas.metadata.image().cluster.brokers.get(&node).is_some_and(|other| !other.fenced)
    };
    match partition.wait_for_low_watermark(&replicas.node.env, start, deadline, is_alive).await {
        Ok(low_watermark) => (low_watermark.0, ErrorCode::None),
        Err(error) => (start.0, error),
    }
}
