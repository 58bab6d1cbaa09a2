//! Throughput and lag over the last minutes, from the differences between snapshots.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use client::{Client, IsolationLevel, OffsetSpec};
use env::machine::Machine;
use model::{TimestampMs, TopicPartition};
use serde::Serialize;

use super::{Snapshot, take, total};

const SPAN_MS: i64 = 15 * 60_000;
/// Over a shorter time a rate is noise.
const INTERVAL_MS_MIN: i64 = 4_000;
/// After a longer time without a snapshot, the history has a gap.
const INTERVAL_MS_MAX: i64 = 60_000;
/// In a cluster with more groups, only their total lag has a history.
const GROUPS_MAX: usize = 200;
const ESTIMATE_STEP_MS: i64 = 20_000;
const ESTIMATE_STEPS: i64 = 15;
const ESTIMATE_PARTITIONS_MAX: usize = 500;

#[derive(Clone, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Point {
    pub time_ms: i64,
    /// Offsets per second.
    pub records: Option<f64>,
    /// The growth of the leaders' logs per second.
    pub bytes: Option<f64>,
    pub lag: Option<i64>,
    /// Whether `records` is from the records' timestamps, because the console was not watching yet.
    pub is_estimate: bool,
    #[serde(skip)]
    pub group_lags: BTreeMap<String, i64>,
}

#[derive(Default)]
pub struct History {
    pub points: VecDeque<Point>,
    /// Each topic's offsets per second in the last interval.
    pub rates: BTreeMap<String, f64>,
    /// The snapshot of the last point.
    last: Option<Arc<Snapshot>>,
    needs_estimate: bool,
}

/// Kafka's and Ottla's own topics are not the applications' traffic.
fn counts(partition: &TopicPartition) -> bool {
    admin::state_topics::contents(&partition.topic).is_none()
}

impl History {
    pub fn add(&mut self, now: &Arc<Snapshot>) {
        let elapsed_ms = self.last.as_ref().map(|last| now.time_ms - last.time_ms);
        // The last rates do not stand in for those of partitions that have stopped responding.
        let has_lost_partitions = self.last.as_ref().is_some_and(|last| now.ranges.len() < last.ranges.len());
        if elapsed_ms.is_some_and(|elapsed| (0..INTERVAL_MS_MIN).contains(&elapsed)) && !has_lost_partitions {
            return;
        }

        self.points.retain(|point| (now.time_ms - SPAN_MS..now.time_ms).contains(&point.time_ms));
        self.needs_estimate |= self.points.is_empty();
        let mut point = Point { time_ms: now.time_ms, ..Default::default() };
        if let Ok(groups) = &now.groups {
            let lags: Vec<_> = groups.iter().map(|group| (&group.listed.id, now.group_lag(group))).collect();
            point.lag = now.total_lag().known;
            if lags.len() <= GROUPS_MAX {
                point.group_lags =
                    lags.into_iter().filter_map(|(id, lag)| Some((id.clone(), lag?))).collect();
            }
        }

        self.rates.clear();
        let last = self.last.replace(Arc::clone(now));
        if let Some((last, elapsed_ms)) = last.zip(elapsed_ms.filter(|it| (1..=INTERVAL_MS_MAX).contains(it)))
        {
            self.measure(&last, now, elapsed_ms as f64 / 1000.0, &mut point);
        }
        self.points.push_back(point);
    }

    fn measure(&mut self, last: &Snapshot, now: &Snapshot, seconds: f64, point: &mut Point) {
        let mut records = Some(0);
        let mut bytes = Some(0);
        let mut topics = BTreeMap::new();
        let growth = |from: Option<i64>, to: Option<i64>| Some(to?.saturating_sub(from?).max(0));
        for (topic_partition, partition) in now.partitions() {
            // A topic that was created again has unrelated offsets.
            let id = |snapshot: &Snapshot| {
                snapshot.metadata.topics.get(&topic_partition.topic).map(|topic| topic.id)
            };
            if id(last) != id(now) {
                continue;
            }

            let end = |snapshot: &Snapshot| snapshot.ranges.get(&topic_partition).map(|range| range.end.0);
            let added = growth(end(last), end(now));
            if counts(&topic_partition) {
                records = total([records, added]);
                bytes = total([
                    bytes,
                    growth(
                        last.size(&topic_partition, partition.leader),
                        now.size(&topic_partition, partition.leader),
                    ),
                ]);
            }

            let sum = topics.entry(topic_partition.topic).or_insert(Some(0));
            *sum = total([*sum, added]);
        }

        let rate = |count: i64| count as f64 / seconds;
        self.rates = topics.into_iter().filter_map(|(topic, count)| Some((topic, rate(count?)))).collect();
        point.records = records.map(rate);
        point.bytes = bytes.filter(|_| now.log_dirs.values().any(Result::is_ok)).map(rate);
    }

    /// Whether the history has just begun.
    pub fn take_need_for_estimate(&mut self) -> bool {
        std::mem::take(&mut self.needs_estimate)
    }

    /// Puts the result of [`estimate`] before the measured points.
    pub fn prepend(&mut self, newest_first: Vec<Point>) {
        for point in newest_first {
            match self.points.front_mut() {
                Some(first) if first.time_ms == point.time_ms => {
                    first.records = point.records;
                    first.is_estimate = true;
                }
                Some(first) if first.time_ms < point.time_ms => {}
                _ => self.points.push_front(point),
            }
        }
    }
}

/// The records per second in the five minutes before a snapshot, newest first, by lookups of timestamps.
pub async fn estimate(client: &Client<Machine>, snapshot: &Snapshot) -> Vec<Point> {
    if snapshot
        .partitions()
        .any(|(partition, _)| counts(&partition) && !snapshot.ranges.contains_key(&partition))
    {
        return Vec::new();
    }

    let mut ends: BTreeMap<TopicPartition, i64> = (snapshot.ranges.iter())
        .filter(|(partition, range)| counts(partition) && range.end > range.start)
        .map(|(partition, range)| (partition.clone(), range.end.0))
        .collect();
    let partitions: Vec<_> = ends.keys().cloned().collect();

    let mut points = Vec::new();
    for step in (0..ESTIMATE_STEPS).filter(|_| partitions.len() <= ESTIMATE_PARTITIONS_MAX) {
        let time_ms = snapshot.time_ms - step * ESTIMATE_STEP_MS;
        let spec = OffsetSpec::At(TimestampMs(time_ms - ESTIMATE_STEP_MS));
        let starts = take::offsets(client, &partitions, spec, IsolationLevel::ReadUncommitted).await;
        if starts.len() < partitions.len() {
            break;
        }

        let mut count = 0.0;
        for (end, start) in ends.values_mut().zip(starts.into_values()) {
            let start = start.map_or(*end, |start| start.0.min(*end));
            count += (std::mem::replace(end, start) - start) as f64;
        }

        let records = Some(count * 1000.0 / ESTIMATE_STEP_MS as f64);
        points.push(Point { time_ms, records, is_estimate: true, ..Default::default() });
    }
    points
}
