//! The broker's `group.*` and `offset*` configs.

use std::time::Duration;

use crate::groups::consumer::assignor::Assignor;

/// The settings of every [`GroupCoordinator`](crate::GroupCoordinator) of a broker, under Kafka's names and defaults.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupCoordinatorConfig {
    /// `group.min.session.timeout.ms`: shorter session timeouts are rejected.
    pub group_min_session_timeout_ms: i32,
    /// `group.max.session.timeout.ms`: longer session timeouts are rejected.
    pub group_max_session_timeout_ms: i32,
    /// `group.max.size`: the maximum number of members of a classic group.
    pub group_max_size: usize,
    /// `group.initial.rebalance.delay.ms`: how long an empty group waits for more members before its first rebalance.
    pub group_initial_rebalance_delay: Duration,
    /// `offset.metadata.max.bytes`: the maximum length of an offset's metadata, counted in UTF-16 units as Kafka does.
    pub offset_metadata_bytes_max: usize,
    /// `offsets.retention.minutes`, as a duration.
    pub offsets_retention: Duration,
    /// `offsets.retention.check.interval.ms`: the interval between checks for expired offsets.
    pub offsets_retention_check_interval: Duration,
    /// The settings of the consumer protocol.
    pub consumer: ConsumerGroupConfig,
}

/// The `group.consumer.*` settings that no group can override.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsumerGroupConfig {
    /// Whether `group.coordinator.rebalance.protocols` includes `consumer`.
    pub is_enabled: bool,
    /// `group.consumer.assignors`; the first is the default.
    pub assignors: Vec<Assignor>,
    /// `group.consumer.max.size`: the maximum number of members of a consumer group.
    pub max_size: usize,
    /// `group.consumer.max.session.timeout.ms`.
    pub session_timeout_max: Duration,
    /// Whether `group.consumer.migration.policy` lets a classic group with members become a consumer group.
    pub allows_upgrade: bool,
    /// Whether it lets a consumer group with members become a classic group.
    pub allows_downgrade: bool,
    /// `group.consumer.regex.refresh.interval.ms`: how often regular expressions are resolved while no topic changes.
    pub regex_refresh_interval: Duration,
}

impl Default for ConsumerGroupConfig {
    fn default() -> Self {
        Self {
            is_enabled: true,
            assignors: vec![Assignor::Uniform, Assignor::Range],
            max_size: i32::MAX as usize,
            session_timeout_max: Duration::from_secs(60),
            allows_upgrade: true,
            allows_downgrade: true,
            regex_refresh_interval: Duration::from_secs(600),
        }
    }
}

impl Default for GroupCoordinatorConfig {
    fn default() -> Self {
        Self {
            group_min_session_timeout_ms: 6_000,
            group_max_session_timeout_ms: 1_800_000,
            group_max_size: i32::MAX as usize,
            group_initial_rebalance_delay: Duration::from_millis(3_000),
            offset_metadata_bytes_max: 4_096,
            offsets_retention: Duration::from_secs(10_080 * 60),
            offsets_retention_check_interval: Duration::from_millis(600_000),
            consumer: ConsumerGroupConfig::default(),
        }
    }
}
