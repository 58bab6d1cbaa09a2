//! Finds a record by its time, on the disk and in the bucket.
//!
//! The disk is searched first, so that a segment that is deleted meanwhile is then searched in the bucket. A match in the
//! bucket has the lower offset, and therefore wins.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::{ErrorCode, Instant, TimestampMs};
use storage::{LogAccess, ReadError, TimestampedOffset};

use super::{Partition, Remote, ReplicaManager};
use crate::remote::{RemoteErrorKind, TimeQuery};

/// The pause before a lookup in the bucket is repeated.
const REMOTE_RETRY_BACKOFF: Duration = Duration::from_millis(50);

/// The first record at or after `timestamp`. With `None`, the record with the largest timestamp.
pub(crate) async fn by_time<E: Env>(
    replicas: &ReplicaManager<E>,
    partition: &Arc<Partition<E>>,
    timestamp: Option<TimestampMs>,
    deadline: Instant,
) -> Result<Option<TimestampedOffset>, ErrorCode> {
    let local = local_by_time(replicas, partition, timestamp).await?;
    let Some(remote) = &replicas.remote else { return Ok(local) };

    let query = match timestamp {
        Some(timestamp) => TimeQuery::From(timestamp),
        None => TimeQuery::Largest(local.map_or(TimestampMs(0), |record| record.timestamp)),
    };

    let env = &replicas.node.env;
    let search = Box::pin(remote_by_time(env, remote, partition, query));
    let searched = env::timeout(env, deadline.saturating_since(env.now()), search).await;
    let in_bucket = searched.unwrap_or(Err(ErrorCode::RequestTimedOut))?;
    Ok(in_bucket.or(local))
}

async fn remote_by_time<E: Env>(
    env: &E,
    remote: &Arc<Remote<E>>,
    partition: &Arc<Partition<E>>,
    query: TimeQuery,
) -> Result<Option<TimestampedOffset>, ErrorCode> {
    loop {
        let only_in_bucket = partition.with(|log| log.log_start_offset()..log.local_start_offset());
        if only_in_bucket.is_empty() {
            return Ok(None);
        }

        match remote.reads.find_time(partition, only_in_bucket, query).await {
            Ok(found) => return Ok(found),
            Err(error) if error.kind == RemoteErrorKind::Retry => env.sleep(REMOTE_RETRY_BACKOFF).await,
            Err(error) => {
                tracing::debug!(partition = %partition.topic_partition, %error,
                    "failed to look up a time in the bucket; the client retries");
                return Err(ErrorCode::KafkaStorageError);
            }
        }
    }
}

async fn local_by_time<E: Env>(
    replicas: &ReplicaManager<E>,
    partition: &Arc<Partition<E>>,
    timestamp: Option<TimestampMs>,
) -> Result<Option<TimestampedOffset>, ErrorCode> {
    let search = partition.lasting_read(&replicas.node, |partition| async move {
        match timestamp {
            Some(timestamp) => storage::offset_for_timestamp(&*partition, timestamp).await,
            None => storage::max_timestamp_offset(&*partition).await,
        }
    });
    let report = |error: ReadError| {
        replicas.logs.failures.read_failed(&partition.topic_partition, &error);
        error.code()
    };

    let Some(record) = search.await.map_err(report)? else { return Ok(None) };
    storage::verify_again(&**partition, record.offset, 0).await.map_err(report)?;
    Ok(Some(record))
}
