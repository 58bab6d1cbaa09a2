//! Why a backup or a restore cannot go on.

use remote::{RemoteError, RemoteErrorKind};

/// The reasons of problems, as conditions show them. A failure of the bucket has the name of its kind.
pub mod reasons {
    /// No point has what was asked for.
    pub const NOT_FOUND: &str = "RecoveryPointNotFound";
    /// The backup has several topics with the name.
    pub const AMBIGUOUS_TOPIC: &str = "AmbiguousTopic";
    /// The point is older than an earlier restore, whose records the new one would lack.
    pub const SUPERSEDED: &str = "RecoveryPointSuperseded";
    /// The bucket's owner may still be running.
    pub const BUCKET_IN_USE: &str = "BucketInUse";
    /// The cluster has a topic with the name.
    pub const TOPIC_EXISTS: &str = "TopicExists";
    /// A group whose offsets are to be restored has members.
    pub const GROUP_NOT_EMPTY: &str = "GroupNotEmpty";
    /// The request contradicts itself, the backup or the cluster.
    pub const INVALID: &str = "InvalidRestore";
    /// A topic policy refuses the restored topic.
    pub const POLICY_VIOLATION: &str = "PolicyViolation";
    /// A broker lacks the disk space.
    pub const DISK_FULL: &str = "RestoreDiskFull";
    /// The cluster's feature level is too low.
    pub const NOT_ENABLED: &str = "RemoteStorageNotEnabled";
    /// What a restore shows for a problem that may pass by itself.
    pub const WAITING: &str = "RestoreWaiting";
}

/// What a point or a restore waits for, or why it is refused.
#[derive(Clone, Debug)]
pub struct Problem {
    /// Empty if it may pass by itself.
    pub reason: String,
    /// What failed, and what to do.
    pub detail: String,
}

impl Problem {
    /// One that needs an administrator.
    pub fn new(reason: &str, detail: impl Into<String>) -> Self {
        Self { reason: reason.to_owned(), detail: detail.into() }
    }

    /// One that may pass by itself.
    pub fn waiting(detail: impl Into<String>) -> Self {
        Self::new("", detail)
    }

    /// Names the partition that has the problem.
    pub fn for_partition(self, topic: &str, index: i32) -> Self {
        Self { detail: format!("partition {topic}-{index}: {}", self.detail), ..self }
    }

    /// Keeps the first of some problems, or else the first that does not pass by itself.
    pub fn keep_if_graver(self, gravest: &mut Option<Self>) {
        if gravest.as_ref().is_none_or(|known| known.reason.is_empty() && !self.reason.is_empty()) {
            *gravest = Some(self);
        }
    }
}

impl From<RemoteError> for Problem {
    fn from(error: RemoteError) -> Self {
        Self::new(if error.kind == RemoteErrorKind::Retry { "" } else { error.kind.name() }, error.message)
    }
}
