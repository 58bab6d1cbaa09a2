//! DeleteRecords: moves the start of logs, and answers once all replicas that run have deleted what was before (KIP-107).

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::{ErrorCode, Instant, NodeId, Offset};
use storage::{LogAccess, ReadError};
use wire::delete_records_request::DeleteRecordsPartition;
use wire::delete_records_response::{DeleteRecordsPartitionResult, DeleteRecordsTopicResult};
use wire::{DeleteRecordsRequest, DeleteRecordsResponse};

use super::Call;
use crate::replicas::{Partition, ReplicaManager};

/// Stands for the high watermark.
const HIGH_WATERMARK: i64 = -1;
/// "Not known".
const NO_LOW_WATERMARK: i64 = -1;

pub(crate) async fn handle<E: Env>(
    replicas: Arc<ReplicaManager<E>>,
    _: Call<E>,
    request: DeleteRecordsRequest,
) -> DeleteRecordsResponse {
    let replicas = &*replicas;
    let deadline = replicas.node.env.now() + Duration::from_millis(request.timeout_ms.max(0) as u64);
    // All are begun before the first is waited for.
    let begun = request.topics.into_iter().map(|topic| {
        let begin =
            |asked: &DeleteRecordsPartition| (asked.partition_index, begin(replicas, &topic.name, asked));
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

/// Deletes on this leader, and says from where on it has records now.
fn begin<E: Env>(
    replicas: &ReplicaManager<E>,
    topic: &str,
    asked: &DeleteRecordsPartition,
) -> Result<(Arc<Partition<E>>, Offset), ErrorCode> {
    if model::is_internal_topic(topic) {
        return Err(ErrorCode::InvalidTopicException);
    }
    let partition = replicas.partition(topic, asked.partition_index)?;
    partition.check_leader(-1)?;
    let start = partition.with(|log| {
        let policy = log.config().cleanup_policy;
        if policy.compact && !policy.delete || log.config().mirror_link.is_some() {
            return Err(ErrorCode::PolicyViolation);
        }
        let offset = (asked.offset != HIGH_WATERMARK).then_some(Offset(asked.offset));
        log.delete_records(offset).map_err(|error: ReadError| error.code())
    });
    Ok((partition, start?))
}

/// Waits for the other replicas, as long as the client does.
async fn end<E: Env>(
    replicas: &ReplicaManager<E>,
    partition: &Partition<E>,
    start: Offset,
    deadline: Instant,
) -> (i64, ErrorCode) {
    let runs = |node: NodeId| {
        replicas.metadata.image().cluster.brokers.get(&node).is_some_and(|other| !other.fenced)
    };
    match partition.deleted(&replicas.node.env, start, deadline, runs).await {
        Ok(low_watermark) => (low_watermark.0, ErrorCode::None),
        Err(error) => (start.0, error),
    }
}
