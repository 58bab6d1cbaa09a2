//! Reads the original records of dead letters, from the disk or the bucket.
//!
//! A record that can never be read again is reported as missing, and its letter goes without a copy. Every other
//! failure is an error, which the caller retries.

use bytes::Bytes;
use env::Env;
use model::{ErrorCode, Offset};
use share::{Acquired, DeadLetter};

use super::DeadLetterError;
use crate::logs::LogOwner;
use crate::replicas::{IsolationLevel, ReplicaManager, ShareDelivery, read_shared};
use crate::shares::batches::{BatchIndex, read_part};
use crate::shares::partition::SharePartition;

/// The size of a read, unless its first batch is larger.
pub(super) const READ_BYTES_MAX: usize = 1 << 20;

/// What the log still has of the first dead letters.
pub(super) struct Originals {
    /// Runs of whole batches.
    pub(super) batches: Vec<Bytes>,
    /// A record before this offset that `batches` lack will never be readable.
    pub(super) end: Offset,
}

/// Makes one read, which covers at least the first of `letters`. The letters must ascend, and not be empty.
pub(super) async fn read<E: Env>(
    replicas: &ReplicaManager<E>,
    partition: &SharePartition<E>,
    letters: &[DeadLetter],
) -> Result<Originals, DeadLetterError> {
    let first = letters[0].offset;
    let log_start =
        partition.log.try_with(|log| log.log_start_offset()).ok_or(DeadLetterError::SourcePending)?;
    if first < log_start {
        return Ok(Originals { batches: Vec::new(), end: log_start });
    }

    let request = partition.read_request(first, READ_BYTES_MAX as i32);
    let read =
        read_shared(replicas, &request, IsolationLevel::ReadUncommitted, ShareDelivery::Repeated).await;
    let part = match read.error {
        ErrorCode::None => read.parts.into_iter().next().ok_or(DeadLetterError::SourcePending)?,
        // Corruption that another replica can repair has a different code.
        ErrorCode::CorruptMessage => return Ok(Originals { batches: Vec::new(), end: first.plus(1) }),
        error => return Err(DeadLetterError::SourceFailed(error.to_string())),
    };

    let failed = |error: std::io::Error| DeadLetterError::SourceFailed(error.to_string());
    let last = letters[letters.len() - 1].offset;
    let index = BatchIndex::scan(part, Vec::new(), last.plus(1)).await.map_err(failed)?;
    let end = index.batches.last().map_or(first, |batch| batch.offsets.end);
    if end <= first {
        return Err(DeadLetterError::SourcePending);
    }

    let ranges: Vec<_> = letters
        .iter()
        .map(|letter| Acquired {
            offsets: letter.offset..letter.offset.plus(1),
            delivery_count: letter.delivery_count,
        })
        .collect();
    let mut batches = Vec::new();
    for part in &index.select(&ranges).parts {
        batches.push(read_part(part, 0, u64::MAX).await.map_err(failed)?);
    }
    Ok(Originals { batches, end })
}
