//! Finds a record by its time, on the disk and in the bucket.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::{ErrorCode, Instant, TimestampMs};
use storage::{LogAccess, TimestampedOffset};

use super::{Partition, ReplicaManager};
use crate::remote::{RemoteErrorKind, TimeQuery};

/// The pause before a lookup in the bucket is repeated.
const REMOTE_RETRY_BACKOFF: Duration = Duration::from_millis(50);

/// The record with the largest timestamp, or the first one at or after a time.
pub(crate) async fn by_time<E: Env>(
    replicas: &ReplicaManager<E>,
    partition: &Arc<Partition<E>>,
    timestamp: Option<TimestampMs>,
    deadline: Instant,
) -> Result<Option<TimestampedOffset>, ErrorCode> {
    // The disk comes first, so that a segment that is deleted meanwhile is then searched in the bucket.
    let env = &replicas.node.env;
    let local = local_by_time(replicas, partition, timestamp).await?;
    let Some(remote) = &replicas.remote else { return Ok(local) };
    let query = timestamp
        .map_or(TimeQuery::Largest(local.map_or(TimestampMs(0), |it| it.timestamp)), TimeQuery::From);
    let search = Box::pin(async {
        loop {
            let offsets = partition.with(|log| log.log_start_offset()..log.local_start_offset());
            if offsets.is_empty() {
                return Ok(local);
            }
            match remote.find_time(partition, offsets, query).await {
                Ok(found) => return Ok(found.or(local)),
                Err(error) if error.kind == RemoteErrorKind::Retry => env.sleep(REMOTE_RETRY_BACKOFF).await,
                Err(error) => {
                    tracing::debug!(partition = %partition.topic_partition, %error, "failed to look up a time in the bucket; the client retries");
                    return Err(ErrorCode::KafkaStorageError);
                }
            }
        }
    });
    env::timeout(env, deadline.saturating_since(env.now()), search)
        .await
        .unwrap_or(Err(ErrorCode::RequestTimedOut))
}

async fn local_by_time<E: Env>(
    replicas: &ReplicaManager<E>,
    partition: &Arc<Partition<E>>,
    timestamp: Option<TimestampMs>,
) -> Result<Option<TimestampedOffset>, ErrorCode> {
    let found = partition.lasting_read(&replicas.node, |partition| async move {
        match timestamp {
            Some(timestamp) => storage::offset_for_timestamp(&*partition, timestamp).await,
            None => storage::max_timestamp_offset(&*partition).await,
        }
    });
    let found = match found.await {
        Ok(Some(record)) => {
            storage::verify_again(&**partition, record.offset, 0).await.map(|()| Some(record))
        }
        found => found,
    };
    found.map_err(|error| {
        replicas.logs.failures.read_failed(&partition.topic_partition, &error);
        error.code()
    })
}
