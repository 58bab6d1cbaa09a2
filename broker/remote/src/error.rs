//! Why work with the bucket failed.

use env::{BucketError, BucketErrorKind};

/// A failure, as the status shows it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct RemoteError {
    /// The cause.
    pub kind: RemoteErrorKind,
    /// What failed, and what to do.
    pub message: String,
}

/// The cause of a [`RemoteError`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RemoteErrorKind {
    /// The store does not respond, or responds with errors.
    Unreachable,
    /// The bucket does not exist.
    NoBucket,
    /// The store does not accept the credentials.
    InvalidCredentials,
    /// The credentials lack a permission, or the state of an object or of its KMS key forbids the request.
    Denied,
    /// The store overwrites objects although a write's condition does not hold.
    IgnoresConditions,
    /// This cluster only reads the bucket.
    OtherOwner,
    /// A log and its head contradict each other.
    Conflict,
    /// An object is missing or corrupt.
    Missing,
    /// The log, the head or the leader has changed meanwhile. No status shows it.
    Retry,
}

impl RemoteErrorKind {
    /// The kinds that a status can show.
    pub const REPORTED: [Self; 8] = [
        Self::Unreachable,
        Self::NoBucket,
        Self::InvalidCredentials,
        Self::Denied,
        Self::IgnoresConditions,
        Self::OtherOwner,
        Self::Conflict,
        Self::Missing,
    ];

    /// The reason in conditions and metrics.
    pub fn name(self) -> &'static str {
        match self {
            Self::Unreachable | Self::Retry => "BucketUnreachable",
            Self::NoBucket => "BucketNotFound",
            Self::InvalidCredentials => "InvalidBucketCredentials",
            Self::Denied => "BucketAccessDenied",
            Self::IgnoresConditions => "BucketIgnoresConditions",
            Self::OtherOwner => "BucketOwnedByOtherCluster",
            Self::Conflict => "RemoteLogConflict",
            Self::Missing => "RemoteRecordsMissing",
        }
    }

    /// Whether the failure concerns one partition, and not the whole bucket.
    pub fn affects_one_partition(self) -> bool {
        matches!(self, Self::Conflict | Self::Missing)
    }
}

const RESTORE_ADVICE: &str = "restore it, and check the others with `ottla remote verify`";
const DENIED_ADVICE: &str = "allow reading, writing, listing and deleting objects and the use of their KMS key, \
                             and keep them out of archive storage";

impl RemoteError {
    /// The message says what failed, and what to do.
    pub fn new(kind: RemoteErrorKind, message: impl Into<String>) -> Self {
        Self { kind, message: message.into() }
    }

    /// One of the kind [`RemoteErrorKind::Retry`].
    pub fn retry(message: impl Into<String>) -> Self {
        Self::new(RemoteErrorKind::Retry, message)
    }

    /// The error for an object that cannot be decoded.
    pub fn corrupt(key: &str, reason: impl std::fmt::Display) -> Self {
        Self::new(
            RemoteErrorKind::Missing,
            format!("the object {key} is corrupt: {reason}; {RESTORE_ADVICE}"),
        )
    }

    /// The error for an object that should exist.
    pub fn missing(key: &str) -> Self {
        Self::new(RemoteErrorKind::Missing, format!("the object {key} is missing; {RESTORE_ADVICE}"))
    }

    /// Whether a read has failed because of its object, so that repeating it does not help.
    pub fn is_corruption(&self) -> bool {
        matches!(self.kind, RemoteErrorKind::Missing | RemoteErrorKind::Denied)
    }

    /// The error for a failed request. `action` completes "failed to".
    pub fn from_request(action: std::fmt::Arguments<'_>, error: &BucketError) -> Self {
        let (kind, advice) = match error.kind {
            BucketErrorKind::NotFound => (RemoteErrorKind::Missing, RESTORE_ADVICE),
            BucketErrorKind::ConditionFailed => (RemoteErrorKind::Retry, "retrying"),
            BucketErrorKind::NoBucket => (RemoteErrorKind::NoBucket, "create the bucket, or correct its URL"),
            BucketErrorKind::InvalidCredentials => {
                (RemoteErrorKind::InvalidCredentials, "correct the credentials")
            }
            BucketErrorKind::Denied => (RemoteErrorKind::Denied, DENIED_ADVICE),
            BucketErrorKind::Throttled => (
                RemoteErrorKind::Unreachable,
                "the store keeps throttling requests, so check its load and its rate limits",
            ),
            BucketErrorKind::ChecksumMismatch => (
                RemoteErrorKind::Unreachable,
                "uploads keep arriving corrupt, so check the network and any proxy",
            ),
            BucketErrorKind::Unavailable => {
                (RemoteErrorKind::Unreachable, "check the store and its endpoint")
            }
        };

        Self::new(kind, format!("failed to {action}: {error}; {advice}"))
    }
}
