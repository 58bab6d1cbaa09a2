//! What the broker tells the coordinator: the topics, and the effective configs of each group.

use std::time::Duration;

use image::TopicsImage;
use model::ErrorCode;

use crate::protocol::rejection::{Rejection, reject};
use crate::protocol::time::Now;

/// The heartbeat interval of a member that waits for its assignment.
const WAITING_INTERVAL: Duration = Duration::from_millis(200);

/// What groups need to know about the cluster.
pub trait ClusterMetadata {
    /// All topics.
    fn topics(&self) -> &TopicsImage;

    /// The effective configs of a group.
    fn group_settings(&self, group_id: &str) -> ConsumerGroupSettings;

    /// The same of a share or streams group.
    fn kind_settings(&self, kind: GroupKind, group_id: &str) -> KindSettings;

    /// The effective configs that only a streams group has.
    fn streams_settings(&self, group_id: &str) -> StreamsSettings;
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

/// The group types beside classic and consumer groups.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GroupKind {
    /// KIP-932.
    Share,
    /// KIP-1071.
    Streams,
}

impl GroupKind {
    /// The name in ListGroups, configs and features.
    pub fn name(self) -> &'static str {
        match self {
            Self::Share => "share",
            Self::Streams => "streams",
        }
    }
}

/// The effective configs of such a group.
#[derive(Clone, Copy, Debug, Default)]
pub struct KindSettings {
    /// Those that consumer groups have too.
    pub timing: ConsumerGroupSettings,
    /// `group.share.max.size` or `group.streams.max.size`.
    pub size_max: usize,
}

impl KindSettings {
    pub(crate) fn heartbeat_interval_ms(&self, is_waiting: bool) -> i32 {
        self.timing
            .heartbeat_interval
            .min(if is_waiting { WAITING_INTERVAL } else { Duration::MAX })
            .as_millis() as i32
    }

    /// A timestamp in the future is another broker's, and delays nothing.
    pub(crate) fn allows_assignment(&self, last_timestamp: i64, now: Now) -> bool {
        !(0..self.timing.assignment_interval.as_millis() as i64)
            .contains(&now.wall.0.saturating_sub(last_timestamp))
    }

    pub(crate) fn check_capacity(&self, kind: GroupKind, member_count: usize) -> Result<(), Rejection> {
        if member_count < self.size_max {
            return Ok(());
        }
        reject(
            ErrorCode::GroupMaxSizeReached,
            format!("The group is full: group.{}.max.size is {}.", kind.name(), self.size_max),
        )
    }
}

/// The effective configs that only a streams group has.
#[derive(Clone, Debug, Default)]
pub struct StreamsSettings {
    /// `streams.num.standby.replicas`.
    pub standby_count: usize,
    /// `streams.initial.rebalance.delay.ms`.
    pub initial_delay: Duration,
    /// `streams.rack.aware.assignment.tags`: the client tags in which the copies of a task should differ.
    pub location_tags: Vec<String>,
    /// `streams.task.offset.interval.ms`, which members receive.
    pub task_offset_interval_ms: i32,
    /// `streams.acceptable.recovery.lag`, which members receive.
    pub acceptable_recovery_lag: i64,
}
