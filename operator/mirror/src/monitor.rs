//! The state of a worker that its report and its metrics show.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::mirror_worker::{Problem, Report, TopicReport, TopicState};
use model::{Instant, TopicPartition};
use parking_lot::{Mutex, MutexGuard};

use crate::clock::Now;
use crate::meter::{Meter, Summary};
use crate::partition::PartitionState;
use crate::problem::for_partition;

/// A handle to a worker's state; clones share it.
#[derive(Clone, Default)]
pub struct Monitor {
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
pub(crate) struct State {
    pub(crate) clock: Option<Box<dyn Fn() -> Now + Send>>,
    /// The report without problems and figures.
    pub(crate) base: Report,
    pub(crate) is_discovered: bool,
    pub(crate) is_measured: bool,
    /// Until when `maxBytesPerSecond` keeps the worker from fetching.
    pub(crate) throttled_until: Instant,
    /// The activities that have to report once before the report is current.
    pub(crate) awaited: Vec<&'static str>,
    /// The worker's own partitions, by their names on the source.
    pub(crate) partitions: BTreeMap<TopicPartition, PartitionState>,
    /// The latency of copying each group's offset, by group and target partition.
    pub(crate) checkpoints: BTreeMap<(String, TopicPartition), Meter>,
    /// Problems and warnings, by the activity that found them.
    outcomes: BTreeMap<&'static str, (Vec<Problem>, Vec<Problem>)>,
}

/// The figures of one partition.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct PartitionStats {
    /// The topic's name on the source.
    pub topic: String,
    /// The topic's name on the target.
    pub target_topic: String,
    /// The partition.
    pub partition: i32,
    /// Whether the partition is being copied.
    pub is_copying: bool,
    /// Offsets between the end of the copy and the source's high watermark.
    pub lag_records: u64,
    /// How long ago the copy was last known to be complete.
    pub lag_seconds: f64,
    /// Records that this worker has copied.
    pub record_count: u64,
    /// Bytes that this worker has written.
    pub byte_count: u64,
    /// Records per second.
    pub record_rate: f64,
    /// Bytes per second.
    pub byte_rate: f64,
    /// The time from the newest timestamp of a batch to its fetch.
    pub record_age_ms: Summary,
    /// The time from the newest timestamp of a batch to the target's acknowledgement.
    pub replication_latency_ms: Summary,
}

/// The figures of one group's offset in one partition.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct CheckpointStats {
    /// The group.
    pub group: String,
    /// The topic's name on the target.
    pub target_topic: String,
    /// The partition.
    pub partition: i32,
    /// The time from reading the offset on the source to storing its translation.
    pub latency_ms: Summary,
}

impl State {
    fn now(&self) -> Now {
        self.clock.as_ref().map_or_else(Now::default, |clock| clock())
    }

    /// Forgets what belongs to a generation of the group. Lag and counters stay.
    pub(crate) fn end_generation(&mut self) {
        self.base.workers = 0;
        self.base.buffered_bytes = 0;
        self.base.recopy = None;
        self.base.source_clients = None;
        self.is_discovered = false;
        self.is_measured = false;
        self.outcomes.retain(|activity, _| ["group", "failover"].contains(activity));
        self.checkpoints.clear();

        for partition in self.partitions.values_mut() {
            partition.progress = None;
            partition.is_dirty = false;
            partition.is_copying = false;
        }
    }
}

impl Monitor {
    pub(crate) fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// Replaces what an activity has found, and logs what is new.
    pub(crate) fn set(&self, activity: &'static str, problems: Vec<Problem>, warnings: Vec<Problem>) {
        let mut state = self.lock();
        state.awaited.retain(|awaited| *awaited != activity);
        let old = state.outcomes.entry(activity).or_default();
        let key = |problem: &Problem| (problem.reason, problem.topic.clone(), problem.partition);
        let known: std::collections::BTreeSet<_> = old.0.iter().chain(&old.1).map(key).collect();
        for new in problems.iter().chain(&warnings).filter(|new| !known.contains(&key(new))) {
            tracing::warn!(reason = ?new.reason, topic = new.topic, "{}", new.message);
        }
        *old = (problems, warnings);
    }

    /// Sets or clears the one problem of an activity.
    pub(crate) fn set_outcome<T>(&self, activity: &'static str, outcome: Result<T, Problem>) {
        self.set(activity, outcome.err().into_iter().collect(), Vec::new());
    }

    /// The worker's report.
    pub fn report(&self) -> Report {
        let state = self.lock();
        let now = state.now();
        let mut report = Report { time_ms: now.wall_ms, ..state.base.clone() };
        report.is_current = state.is_discovered && state.is_measured && state.awaited.is_empty();
        for (problems, warnings) in state.outcomes.values() {
            report.problems.extend(problems.iter().cloned());
            report.warnings.extend(warnings.iter().cloned());
        }

        for (topic_partition, partition) in &state.partitions {
            let topic = report.topics.entry(topic_partition.topic.clone());
            let topic = topic.or_insert_with(|| TopicReport {
                target: partition.route.target.clone(),
                ..Default::default()
            });
            let lag = &partition.lag;
            let seconds = partition.lag.seconds(now.monotonic_ms);
            topic.partitions += 1;
            topic.source_records += u64::try_from(lag.source_end - lag.source_start).unwrap_or(0);
            topic.lag_records += lag.records();
            topic.measured_at_ms =
                Some(topic.measured_at_ms.unwrap_or(i64::MAX).min(lag.measured_at.wall_ms));
            topic.lag_seconds = topic.lag_seconds.max(seconds);

            if let Some(problem) = &partition.problem {
                topic.state = topic.state.max(TopicState::Failed);
                report.problems.push(for_partition(topic_partition, problem.clone()));
            } else if partition.progress.is_none() {
                topic.state = topic.state.max(TopicState::Pending);
            }
        }

        if report.is_current {
            let is_unmeasured = |topic: &TopicReport| {
                topic.measured_at_ms.map_or(topic.state == TopicState::Failed, |time| time == 0)
            };
            report.earlier_lags.retain(|name, _| report.topics.get(name).is_some_and(is_unmeasured));
        }

        report.keep_most_important();
        report
    }

    /// The figures of the worker's partitions.
    pub fn partitions(&self) -> Vec<PartitionStats> {
        let state = self.lock();
        let now = state.now().monotonic_ms;
        let stats = |(topic_partition, partition): (&TopicPartition, &PartitionState)| PartitionStats {
            topic: topic_partition.topic.clone(),
            target_topic: partition.route.target.clone(),
            partition: topic_partition.partition.0,
            is_copying: partition.is_copying && partition.problem.is_none(),
            lag_records: partition.lag.records(),
            lag_seconds: partition.lag.seconds(now),
            record_count: partition.record_count,
            byte_count: partition.byte_count,
            record_rate: partition.meters.records.rate(now),
            byte_rate: partition.meters.bytes.rate(now),
            record_age_ms: partition.meters.age_ms.summary(now),
            replication_latency_ms: partition.meters.latency_ms.summary(now),
        };
        state.partitions.iter().map(stats).collect()
    }

    /// The figures of the group offsets that the worker has copied.
    pub fn checkpoints(&self) -> Vec<CheckpointStats> {
        let state = self.lock();
        let stats = |((group, partition), meter): (&(String, TopicPartition), &Meter)| CheckpointStats {
            group: group.clone(),
            target_topic: partition.topic.clone(),
            partition: partition.partition.0,
            latency_ms: meter.summary(state.now().monotonic_ms),
        };
        state.checkpoints.iter().map(stats).collect()
    }
}
