//! Why a write to a dead-letter queue has failed, and what an administrator can do.

use std::fmt;

use model::ErrorCode;

use super::COPY_KEY;
use super::destination::{ENABLE_KEY, PREFIX_KEY};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum DeadLetterError {
    ReservedName,
    LacksPrefix(String),
    TopicMissing,
    CreationFailed(String),
    NotEnabled,
    MirrorTopic,
    /// The original record is being downloaded, or its disk is stalled.
    SourcePending,
    SourceFailed(String),
    LeaderUnreachable(String),
    Refused(ErrorCode),
}

impl fmt::Display for DeadLetterError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::ReservedName => write!(f, "the topic's name starts with '__': use another topic"),
            Self::LacksPrefix(prefix) => write!(
                f,
                "the topic's name must start with '{prefix}': use another topic, or change {PREFIX_KEY}"
            ),
            Self::TopicMissing => write!(f, "the topic does not exist: create it with {ENABLE_KEY}=true"),
            Self::CreationFailed(error) => write!(f, "the topic cannot be created: {error}"),
            Self::NotEnabled => write!(f, "the topic accepts no dead letters: set {ENABLE_KEY}=true on it"),
            Self::MirrorTopic => {
                write!(f, "the topic is a read-only mirror topic: promote it, or use another topic")
            }
            Self::SourcePending => {
                write!(f, "reading the original record takes long: check the bucket and the disk")
            }
            Self::SourceFailed(error) => write!(
                f,
                "the original record cannot be read ({error}): check the bucket and the disk, or set \
                 {COPY_KEY}=false on the group"
            ),
            Self::LeaderUnreachable(error) => write!(f, "the topic's leader cannot be reached: {error}"),
            Self::Refused(code) => {
                let remedy = match code {
                    ErrorCode::TopicAuthorizationFailed => "allow the brokers' principal to write to it",
                    ErrorCode::InvalidRecord => "a dead letter may lack a key, so set cleanup.policy=delete",
                    ErrorCode::MessageTooLarge => "raise its max.message.bytes",
                    _ => "check its leader, in-sync replicas and disk space",
                };
                write!(f, "the topic refused the write with {code}: {remedy}")
            }
        }
    }
}
