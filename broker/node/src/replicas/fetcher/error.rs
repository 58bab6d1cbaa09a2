//! Why a follower could not apply the response for one partition. The partition then backs off, and is fetched again.

use client::ClientError;
use model::{ErrorCode, LeaderEpoch, Offset};
use storage::{AppendError, LogError};

#[derive(Debug, thiserror::Error)]
pub(super) enum ReplicationError {
    /// The leader's response has this error for the partition.
    #[error("{0}")]
    Leader(ErrorCode),
    /// A query of the leader's offsets or epochs has failed.
    #[error(transparent)]
    Query(#[from] ClientError),
    #[error("the batch at offset {offset} has leader epoch {epoch}, not one from {lowest} to {highest}")]
    ImpossibleEpoch { offset: Offset, epoch: LeaderEpoch, lowest: LeaderEpoch, highest: LeaderEpoch },
    #[error(transparent)]
    Append(#[from] AppendError),
    #[error(transparent)]
    Log(#[from] LogError),
    #[error("waiting for the state at the end of the uploaded records")]
    HistoryPending,
    #[error("the topic is tiered, and this broker has no bucket")]
    NoBucket,
    #[error("the topic is not tiered on this broker")]
    NotTiered,
}
