//! Groups of the consumer protocol (KIP-848), in which the coordinator assigns the partitions.
//!
//! Three epochs order a rebalance. The *group epoch* grows when members, subscriptions or topics change. An assignor then
//! computes a *target assignment*, and the *assignment epoch* catches up. Each member moves to its target with its own
//! heartbeats: it first revokes what it must give up, then its *member epoch* catches up, and it gets each new partition
//! once the previous owner has released it. So no partition ever has two owners, and no member waits for the whole group.
//!
//! Members of the classic protocol can be in such a group while an application is being migrated.

mod assignor;
mod classic_members;
mod conversion;
mod describe;
mod group;
mod heartbeat;
mod job;
mod member;
mod offset_validation;
mod pattern;
mod reconciliation;
mod record;
mod transition;

use std::time::Duration;

use image::TopicsImage;
use model::ErrorCode;

pub use assignor::Assignor;
pub use group::ConsumerGroupState;
pub use heartbeat::validate_consumer_heartbeat;
pub use job::{Job, JobResult};
pub use pattern::TopicPattern;
pub use record::ConsumerRecord;

pub(crate) use group::{ConsumerGroup, INITIAL_EPOCH};
pub(crate) use heartbeat::{ID_BYTES_MAX, heartbeat_failure};
pub(crate) use member::{
    JOIN_EPOCH, LEAVE_EPOCH, Partition, Partitions, STATIC_LEAVE_EPOCH, by_topic, for_topic,
};
pub(crate) use offset_validation::{CommitKind, OFFSET_COMMIT_MEMBER_EPOCH};
pub(crate) use transition::{MemberTimer, fnv};

/// What groups need to know about the cluster.
pub trait ClusterMetadata {
    /// All topics.
    fn topics(&self) -> &TopicsImage;

    /// The effective configs of a group.
    fn group_settings(&self, group_id: &str) -> ConsumerGroupSettings;

    /// The same of a share or streams group.
    fn kind_settings(&self, kind: crate::GroupKind, group_id: &str) -> crate::KindSettings;

    /// The effective configs that only a streams group has.
    fn streams_settings(&self, group_id: &str) -> crate::StreamsSettings;
}

/// The configs that each group can override.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ConsumerGroupSettings {
    /// `consumer.session.timeout.ms`.
    pub session_timeout: Duration,
    /// `consumer.heartbeat.interval.ms`.
    pub heartbeat_interval: Duration,
    /// `consumer.assignment.interval.ms`: the minimum time between two target assignments.
    pub assignment_interval: Duration,
}

impl Default for ConsumerGroupSettings {
    fn default() -> Self {
        Self {
            session_timeout: Duration::from_secs(45),
            heartbeat_interval: Duration::from_secs(5),
            assignment_interval: Duration::from_secs(1),
        }
    }
}

/// Why a request was rejected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Rejection {
    pub(crate) code: ErrorCode,
    pub(crate) message: String,
}

pub(crate) fn reject<T>(code: ErrorCode, message: impl Into<String>) -> Result<T, Rejection> {
    Err(Rejection { code, message: message.into() })
}

impl From<Rejection> for ErrorCode {
    fn from(rejection: Rejection) -> Self {
        rejection.code
    }
}

/// A timeout from a request or a record; a negative one is zero.
pub(crate) fn millis(milliseconds: i32) -> Duration {
    Duration::from_millis(u64::try_from(milliseconds).unwrap_or(0))
}
