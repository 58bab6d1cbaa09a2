//! The failures of a follower's fetches, by leader. Those that last are logged, and explain the [lag](super::lag).

use std::collections::BTreeMap;
use std::time::Duration;

use client::{ClientError, FailureStreak};
use model::{Instant, NodeId, TopicPartition};
use parking_lot::Mutex;

use crate::config::NodeConfig;

/// A partition has recovered if it has not failed for this many of its longest pauses between two attempts.
const RECOVERY_PAUSE_COUNT: u32 = 3;

pub(super) struct FetchFailures {
    /// The failures of whole requests, or of connecting.
    requests: Mutex<BTreeMap<NodeId, RequestFailure>>,
    /// One failing partition for each leader. It stands for all that fail, which bounds memory and log lines.
    partitions: Mutex<BTreeMap<NodeId, PartitionFailure>>,
    /// The time without a failure after which a partition counts as recovered. Its successes are not recorded,
    /// because every fetch would pay for that.
    recovered_after: Duration,
}

struct RequestFailure {
    streak: FailureStreak,
    /// The error of the last warning, or else the first. So a status that shows it is not rewritten after each
    /// attempt.
    error: String,
}

struct PartitionFailure {
    partition: TopicPartition,
    streak: FailureStreak,
    last_failed_at: Instant,
    /// `None` until the failure has lasted. Each new leader rejects fetches for a moment.
    error: Option<String>,
}

impl FetchFailures {
    pub(super) fn new(config: &NodeConfig) -> Self {
        let pause_max = config.cluster.replica_fetch_backoff + config.cluster.replica_fetch_wait_max;
        Self {
            requests: Mutex::default(),
            partitions: Mutex::default(),
            recovered_after: pause_max * RECOVERY_PAUSE_COUNT,
        }
    }

    pub(super) fn request_failed(&self, leader: NodeId, error: &ClientError, now: Instant) {
        let mut requests = self.requests.lock();
        let new = || RequestFailure { streak: FailureStreak::default(), error: error.to_string() };
        let failure = requests.entry(leader).or_insert_with(new);

        let Some(duration) = failure.streak.record_failure(now) else {
            tracing::debug!(leader = leader.0, %error, "failed to fetch from the leader; retrying");
            return;
        };
        failure.error = error.to_string();
        tracing::warn!(leader = leader.0, failing_for_s = duration.as_secs(), %error,
            "cannot fetch from the leader, so this broker's replicas fall behind; retrying. Check the leader's advertised \
             address, and the TLS and SASL settings of the inter-broker listener");
    }

    pub(super) fn request_succeeded(&self, leader: NodeId) {
        let failure = self.requests.lock().remove(&leader);
        if failure.is_some_and(|mut failure| failure.streak.record_success()) {
            tracing::info!(leader = leader.0, "fetches from the leader succeed again");
        }
    }

    /// Drops the failure of a leader from which there is nothing to fetch.
    pub(super) fn forget_requests(&self, leader: NodeId) {
        self.requests.lock().remove(&leader);
    }

    pub(super) fn partition_failed(
        &self,
        leader: NodeId,
        partition: &TopicPartition,
        error: &str,
        now: Instant,
    ) {
        tracing::debug!(%partition, error, "failed to replicate a partition; backing off");

        let mut partitions = self.partitions.lock();
        partitions.retain(|_, failure| now <= failure.last_failed_at + self.recovered_after);
        let failure = partitions.entry(leader).or_insert_with(|| PartitionFailure {
            partition: partition.clone(),
            streak: FailureStreak::default(),
            last_failed_at: now,
            error: None,
        });
        if failure.partition != *partition {
            return;
        }

        failure.last_failed_at = now;
        if let Some(duration) = failure.streak.record_failure(now) {
            failure.error = Some(format!("cannot replicate partition {partition}: {error}"));
            tracing::warn!(%partition, leader = leader.0, failing_for_s = duration.as_secs(), error,
                "cannot replicate a partition, so its replica falls behind; retrying. Check the leader's log and its advertised address");
        }
    }

    /// Why fetches from `leader` fail, if they do.
    pub(super) fn current_error(&self, leader: NodeId, now: Instant) -> Option<String> {
        if let Some(failure) = self.requests.lock().get(&leader) {
            return Some(failure.error.clone());
        }

        let partitions = self.partitions.lock();
        let failure = partitions.get(&leader)?;
        if now > failure.last_failed_at + self.recovered_after {
            return None;
        }
        failure.error.clone()
    }
}
