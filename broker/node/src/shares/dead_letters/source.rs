//! Reads the original records of dead letters, from the disk or the bucket.

use bytes::Bytes;
use env::Env;
use model::ErrorCode;
use share::{Acquired, DeadLetter};

use super::DeadLetterError;
use crate::logs::LogOwner;
use crate::replicas::{PartitionFetch, ReplicaManager, TopicKey, read_shared};
use crate::shares::batches::{self, Batches};
use crate::shares::partition::SharePartition;

/// The size of a read, unless its first batch is larger.
pub(super) const READ_BYTES_MAX: usize = 1 << 20;

/// What the log still has of the first dead letters.
pub(super) struct Originals {
    /// Runs of whole batches.
    pub(super) batches: Vec<Bytes>,
    /// A record before this offset that `batches` lack will never be readable.
    pub(super) end: i64,
}

/// The result covers at least the first of `letters`.
pub(super) async fn read<E: Env>(
    replicas: &ReplicaManager<E>,
    shared: &SharePartition<E>,
    letters: &[DeadLetter],
) -> Result<Originals, DeadLetterError> {
    let first = letters[0].offset;
    let log_start =
        shared.log.try_with(|log| log.log_start_offset().0).ok_or(DeadLetterError::SourcePending)?;
    if first < log_start {
        return Ok(Originals { batches: Vec::new(), end: log_start });
    }

    let request = PartitionFetch {
        topic: TopicKey::Id(shared.key.topic_id),
        partition: shared.key.partition,
        current_leader_epoch: shared.epoch.0,
        fetch_offset: first,
        last_fetched_epoch: -1,
        log_start_offset: -1,
        max_bytes: READ_BYTES_MAX as i32,
    };
    let reads_committed = false;
    let is_redelivery = true;
    let read = read_shared(replicas, &request, reads_committed, is_redelivery).await;
    let part = match read.error {
        ErrorCode::None => read.parts.into_iter().next().ok_or(DeadLetterError::SourcePending)?,
        // Corruption that another replica can repair has a different code.
        ErrorCode::CorruptMessage => return Ok(Originals { batches: Vec::new(), end: first + 1 }),
        error => return Err(DeadLetterError::SourceFailed(error.to_string())),
    };

    let failed = |error: std::io::Error| DeadLetterError::SourceFailed(error.to_string());
    let found = Batches::of(part, Vec::new(), letters[letters.len() - 1].offset + 1).await.map_err(failed)?;
    let end = found.batches.last().map_or(first, |batch| batch.offsets.end);
    if end <= first {
        return Err(DeadLetterError::SourcePending);
    }

    let ranges = letters
        .iter()
        .map(|it| Acquired { offsets: it.offset..it.offset + 1, delivery_count: it.delivery_count });
    let (parts, _) = found.with(&Vec::from_iter(ranges));
    let mut batches = Vec::new();
    for part in &parts {
        batches.push(batches::read(part, 0, u64::MAX).await.map_err(failed)?);
    }
    Ok(Originals { batches, end })
}
