//! The errors of an append as leader, and their codes for the client.

use model::ErrorCode;
use storage::AppendError;

/// Why a batch was not appended.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PartitionError {
    #[error("this node does not lead the partition")]
    NotLeader,
    #[error("fewer replicas are in sync than min.insync.replicas requires")]
    NotEnoughReplicas,
    #[error(
        "fewer in-sync replicas have free disk space than min.insync.replicas requires; delete topics, lower their \
         retention or enlarge the volumes"
    )]
    FollowersFull,
    #[error("an earlier batch of this producer was rejected with {0}; send that batch again first")]
    BehindRefusedBatch(ErrorCode),
    #[error(
        "the transaction coordinator did not confirm that the partition belongs to the transaction: {cause}"
    )]
    NotVerified { code: ErrorCode, cause: ErrorCode },
    #[error(transparent)]
    Append(#[from] AppendError),
}

impl PartitionError {
    /// The error code for the client.
    pub(crate) fn code(&self) -> ErrorCode {
        match self {
            PartitionError::NotLeader => ErrorCode::NotLeaderOrFollower,
            PartitionError::NotEnoughReplicas | PartitionError::FollowersFull => ErrorCode::NotEnoughReplicas,
            PartitionError::BehindRefusedBatch(code) | PartitionError::NotVerified { code, .. } => *code,
            PartitionError::Append(error) => error.code(),
        }
    }
}
