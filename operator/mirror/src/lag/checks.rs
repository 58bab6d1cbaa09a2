//! Finds, from offsets alone, the partitions whose copies may no longer agree with their sources.

use std::collections::{BTreeMap, BTreeSet};

use api::kafka_mirror_link::LinkState;
use api::mirror_worker::{Problem, Reason};
use client::OffsetSpec;
use env::Env;
use model::TopicPartition;

use super::{Offsets, offsets};
use crate::link::Session;
use crate::partition::{PartitionState, Progress};
use crate::problem::for_topic;

/// How far a partition was copied before its offsets were listed.
pub(super) struct Position {
    pub(super) next: i64,
    target: TopicPartition,
    /// The copy reaches at least this offset.
    target_end: i64,
    /// The copy starts at this offset or later.
    target_start: i64,
    is_paused: bool,
    /// The progress, while the copy keeps records from before the source's log start.
    history: Option<Box<Progress>>,
}

/// The current position of each partition that is started and has no problem. `earlier` has the
/// positions of the previous round.
pub(super) fn positions<E: Env>(
    session: &Session<'_, E>,
    earlier: &BTreeMap<TopicPartition, Position>,
) -> BTreeMap<TopicPartition, Position> {
    let position = |(topic_partition, partition): (&TopicPartition, &PartitionState)| {
        let progress = partition.progress.as_ref().filter(|_| partition.problem.is_none())?;
        let is_paused = partition.route.state == LinkState::Paused;
        let target_end = if session.link.keeps_offsets() {
            // Before its first fetch, a copy may be shorter than where it starts.
            progress.epochs.first().filter(|(_, first)| *first < progress.next).map_or(0, |_| progress.next)
        } else if earlier.get(topic_partition).is_some_and(|it| it.next == progress.next)
            && progress.map.last_marker().is_some()
        {
            // A transaction's marker is written after its commit, so it is expected only once the
            // progress has stood for a round.
            progress.map.end()
        } else {
            progress.map.last_record().map_or(0, |(_, last)| last + 1)
        };

        let follows = partition.follows_log_start && partition.is_copying;
        let target_start = if follows { partition.lag.source_start.min(target_end) } else { 0 };
        let history = partition.keeps_history.then(|| Box::new(progress.clone()));
        let target = partition.route.target_of(topic_partition);
        Some((
            topic_partition.clone(),
            Position { next: progress.next, target, target_end, target_start, is_paused, history },
        ))
    };
    session.link.monitor.lock().partitions.iter().filter_map(position).collect()
}

/// The partitions whose logs contradict their positions. A paused partition fetches nothing that would show that, and an
/// idle one writes nothing.
pub(super) async fn contradicted<E: Env>(
    session: &Session<'_, E>,
    positions: &BTreeMap<TopicPartition, Position>,
    is_thorough: bool,
) -> BTreeSet<TopicPartition> {
    let link = session.link;
    let sources = Vec::from_iter(
        positions
            .iter()
            .filter(|(_, it)| it.is_paused || it.history.is_some())
            .map(|(partition, _)| partition.clone()),
    );

    let copies = Vec::from_iter(positions.values().map(|it| it.target.clone()));
    let following = Vec::from_iter(
        positions
            .values()
            .filter(|it| is_thorough && it.target_start > 0 || it.history.is_some())
            .map(|it| it.target.clone()),
    );

    let (starts, copy_starts, copy_ends) = futures::join!(
        offsets(&link.source, &sources, OffsetSpec::Earliest),
        offsets(&link.target, &following, OffsetSpec::Earliest),
        offsets(&link.target, &copies, OffsetSpec::Latest),
    );
    let listed = |offsets: &Offsets, partition| offsets.get(partition)?.as_ref().ok().copied();
    let contradicted = positions.iter().filter(|(partition, it)| {
        let both_starts = listed(&copy_starts, &it.target).zip(listed(&starts, *partition));
        listed(&starts, *partition).is_some_and(|start| start > it.next)
            || it
                .history
                .as_ref()
                .zip(both_starts)
                .is_some_and(|(it, (copy, source))| !it.keeps_history(copy, source))
            || listed(&copy_starts, &it.target).is_some_and(|start| start < it.target_start)
            || listed(&copy_ends, &it.target).is_some_and(|end| end < it.target_end)
            || it.is_paused && is_thorough
    });
    contradicted.map(|(partition, _)| partition.clone()).collect()
}

/// A warning for each topic that keeps records from before its source's log start.
pub(super) fn kept_histories(positions: &BTreeMap<TopicPartition, Position>) -> Vec<Problem> {
    let mut follows: BTreeMap<&str, bool> = BTreeMap::new();
    for (partition, progress) in
        positions.iter().filter_map(|(partition, it)| Some((partition, it.history.as_ref()?)))
    {
        *follows.entry(&partition.topic).or_insert(true) &= progress.history_follows;
    }

    let warning = |(topic, follows): (&str, bool)| {
        let outlook = if follows {
            "they go when the source next deletes records, unless you add retention.ms to configs.exclude"
        } else {
            "it does not follow the source's deletions until they have expired; to end that sooner, lower \
                      the topic's retention.ms on the target"
        };
        let message = format!("topic {topic} on the target has older records than the source, and {outlook}");
        for_topic(Reason::OlderRecordsKept, topic, message)
    };
    follows.into_iter().map(warning).collect()
}
