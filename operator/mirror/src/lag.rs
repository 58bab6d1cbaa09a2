//! Measures the lag of a worker's partitions, also of those that are paused or stopped.

use std::collections::BTreeMap;
use std::time::Duration;

use api::kafka_mirror_link::LinkState;
use api::mirror_worker::{Problem, Reason};
use client::{Client, ClientError, IsolationLevel, OffsetSpec};
use env::Env;
use model::TopicPartition;

use crate::findings::Finding;
use crate::link::Session;
use crate::partition::PartitionState;
use crate::problem::{Side, of_link, of_partition, some_of};

const INTERVAL: Duration = Duration::from_secs(2);
/// The interval until every partition has started.
const FIRST_INTERVAL: Duration = Duration::from_millis(250);

/// Every this many rounds, paused partitions are compared with their sources.
const PAUSED_COMPARISON_ROUNDS: u32 = 30;
/// How long an open transaction may hold a copy back before it is a problem.
const TRANSACTION_PATIENCE_SECONDS: f64 = 60.0;

pub(crate) type Offsets = BTreeMap<TopicPartition, Result<i64, ClientError>>;

/// The log starts or high watermarks of partitions.
pub(crate) async fn offsets<E: Env>(
    client: &Client<E>,
    partitions: &[TopicPartition],
    spec: OffsetSpec,
) -> Offsets {
    list(client, partitions, spec, IsolationLevel::ReadUncommitted).await
}

/// The last stable offsets of partitions.
pub(crate) async fn stable_offsets<E: Env>(client: &Client<E>, partitions: &[TopicPartition]) -> Offsets {
    list(client, partitions, OffsetSpec::Latest, IsolationLevel::ReadCommitted).await
}

async fn list<E: Env>(
    client: &Client<E>,
    partitions: &[TopicPartition],
    spec: OffsetSpec,
    isolation: IsolationLevel,
) -> Offsets {
    let wanted = partitions.iter().map(|partition| (partition.clone(), spec)).collect();
    let listed = client.list_offsets(&wanted, isolation).await;
    listed
        .into_iter()
        .map(|(at, listed)| (at, listed.map(|listed| listed.offset.unwrap_or_default().0)))
        .collect()
}

/// Names the open transactions at which copies stand. `behind` has the end of each copy and of its source.
pub(crate) async fn held_back<E: Env>(
    source: &Client<E>,
    behind: &BTreeMap<TopicPartition, (i64, i64)>,
) -> Vec<Problem> {
    let wanted = behind.keys().map(|partition| (partition.clone(), OffsetSpec::Latest)).collect();
    let mut problems = Vec::new();
    for (at, stable) in source.list_offsets(&wanted, IsolationLevel::ReadCommitted).await {
        let (copied, end) = behind[&at];
        let stable = stable.ok().and_then(|stable| stable.offset);
        let Some(stable) = stable.filter(|stable| stable.0 < end && stable.0 <= copied) else { continue };
        // Kafka before 3.0 does not name the producers.
        let open = source.open_transactions(&at).await.unwrap_or_default();
        let producers = match open.is_empty() {
            true => String::new(),
            false => format!(" of producer id {}", some_of(open.iter().map(|open| open.producer_id))),
        };
        let message = format!(
            "an open transaction{producers} holds back {at} at offset {stable}; commit or abort it, or wait for its timeout"
        );
        problems.push(of_partition(&at, of_link(Reason::OpenTransaction, message)));
    }
    problems
}

/// How far a partition was copied before its offsets were listed.
struct Position {
    next: i64,
    target: TopicPartition,
    /// The copy reaches at least this offset.
    target_end: i64,
    is_paused: bool,
}

fn positions<E: Env>(session: &Session<'_, E>) -> BTreeMap<TopicPartition, Position> {
    let position = |(at, partition): (&TopicPartition, &PartitionState)| {
        let progress = partition.progress.as_ref().filter(|_| partition.problem.is_none())?;
        let is_paused = partition.route.state == LinkState::Paused;
        let target_end = match session.link.keeps_offsets() {
            // Before its first fetch, a copy may be shorter than where it starts.
            true => progress
                .epochs
                .first()
                .filter(|(_, first)| *first < progress.next)
                .map_or(0, |_| progress.next),
            false => progress.map.last_record().map_or(0, |(_, last)| last + 1),
        };
        Some((
            at.clone(),
            Position { next: progress.next, target: partition.route.target_of(at), target_end, is_paused },
        ))
    };
    session.link.monitor.lock().partitions.iter().filter_map(position).collect()
}

/// Stores a warning if the copy of a compacted partition has been behind for so long that it may miss tombstones.
pub(crate) fn check_tombstones<E: Env>(session: &Session<'_, E>, at: &TopicPartition) {
    let state = session.link.monitor.lock();
    let Some(PartitionState { route, lag, progress: Some(progress), tombstone_ms: Some(limit), .. }) =
        state.partitions.get(at)
    else {
        return;
    };
    let earlier = state.base.earlier_lags.get(&at.topic).filter(|_| !lag.has_caught_up);
    let earlier = earlier.map(|lag| lag.measured_at_ms.saturating_sub((lag.seconds * 1000.0) as i64));
    let since =
        earlier.into_iter().chain(lag.seen_complete_at).min().unwrap_or(i64::MAX).max(progress.began_at_ms);
    if lag.records() > 0 && lag.measured_at.saturating_sub(since) > *limit {
        let message = format!(
            "the copy of {at} has been further behind than delete.retention.ms ({limit}), so keys that were deleted on the \
             source may stay in the copy; raise that config, and see docs/concepts/mirroring.md#copying-a-topic-again"
        );
        session.raise(
            &route.copy_id,
            &Finding::new(Reason::TombstonesAtRisk, at, (progress.next, lag.source_end), message),
        );
    }
}

pub(crate) async fn run<E: Env>(session: &Session<'_, E>) {
    let link = session.link;
    session.routes().await;
    let (mut was_failing, mut rounds) = (false, 0);
    loop {
        link.env()
            .sleep(if rounds < 20 && !link.monitor.lock().is_measured { FIRST_INTERVAL } else { INTERVAL })
            .await;
        rounds += 1;
        let partitions: Vec<TopicPartition> = link.monitor.lock().partitions.keys().cloned().collect();
        let now = link.env().wall_clock().0;
        let positions = positions(session);
        let paused = positions.iter().filter(|(_, position)| position.is_paused).map(|(at, _)| at.clone());
        let (paused, copies) =
            (Vec::from_iter(paused), Vec::from_iter(positions.values().map(|it| it.target.clone())));
        let (ends, starts, copy_ends) = futures::join!(
            offsets(&link.source, &partitions, OffsetSpec::Latest),
            offsets(&link.source, &paused, OffsetSpec::Earliest),
            offsets(&link.target, &copies, OffsetSpec::Latest),
        );
        let mut problems: Vec<Problem> = Vec::new();
        {
            let mut state = link.monitor.lock();
            for (at, position) in &positions {
                let holds = |offsets: &Offsets, at, test: &dyn Fn(i64) -> bool| matches!(offsets.get(at), Some(Ok(offset)) if test(*offset));
                // A paused partition fetches nothing, and an idle one writes nothing, that would show these.
                let needs_start = holds(&starts, at, &|start| start > position.next)
                    || holds(&ends, at, &|end| end < position.next)
                    || holds(&copy_ends, &position.target, &|end| end < position.target_end)
                    || position.is_paused && rounds % PAUSED_COMPARISON_ROUNDS == 0;
                state
                    .partitions
                    .get_mut(at)
                    .into_iter()
                    .for_each(|partition| partition.needs_start |= needs_start);
            }
            for (at, end) in ends {
                match (state.partitions.get_mut(&at), end) {
                    (Some(partition), Ok(end)) => partition.lag.observe(end, now),
                    (Some(_), Err(error)) => {
                        problems.push(of_partition(&at, Side::Source.failed("read", &error)))
                    }
                    (None, _) => {}
                }
            }
            let has_started =
                state.partitions.values().all(|state| state.progress.is_some() || state.problem.is_some());
            state.is_measured |= has_started;
        }
        positions.keys().for_each(|at| check_tombstones(session, at));
        // One failure may be a change of leader.
        let is_lasting = std::mem::replace(&mut was_failing, !problems.is_empty());
        link.monitor.set("lag", if is_lasting { problems } else { Vec::new() }, Vec::new());
        let is_behind = |state: &PartitionState| {
            state.is_copying
                && state.lag.records() > 0
                && state.lag.seconds(now) > TRANSACTION_PATIENCE_SECONDS
        };
        let behind: BTreeMap<TopicPartition, (i64, i64)> = {
            let state = link.monitor.lock();
            let behind = state.partitions.iter().filter(|(_, state)| is_behind(state));
            behind
                .filter_map(|(at, state)| Some((at.clone(), (state.lag.copied?, state.lag.source_end))))
                .collect()
        };
        link.monitor.set("transactions", held_back(&link.source, &behind).await, Vec::new());
    }
}
