//! Measures the lag of a worker's partitions, also of those that are paused or stopped.

mod checks;
mod stalls;

use std::collections::BTreeMap;
use std::time::Duration;

use api::mirror_worker::{Problem, Reason};
use client::{Client, ClientError, IsolationLevel, OffsetSpec};
use env::Env;
use model::TopicPartition;

use crate::clock::Now;
use crate::link::Session;
use crate::partition::PartitionState;
use crate::problem::{Side, for_link, for_partition, some_of};
use crate::tombstones;
use checks::{contradicted, kept_histories, positions};
use stalls::Stalls;

const INTERVAL: Duration = Duration::from_secs(2);
/// The interval until every partition has started.
const FIRST_INTERVAL: Duration = Duration::from_millis(250);

/// Every this many rounds, paused partitions are compared with their sources, and the copies' log starts are checked.
const THOROUGH_ROUNDS: u32 = 15;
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
    let requested = partitions.iter().map(|partition| (partition.clone(), spec)).collect();
    let listed = client.list_offsets(&requested, isolation).await;
    listed
        .into_iter()
        .map(|(topic_partition, listed)| {
            (topic_partition, listed.map(|listed| listed.offset.unwrap_or_default().0))
        })
        .collect()
}

/// Returns a problem for each copy that is held back by an open transaction. `behind` has the end
/// of each copy and of its source.
pub(crate) async fn held_back<E: Env>(
    source: &Client<E>,
    behind: &BTreeMap<TopicPartition, (i64, i64)>,
) -> Vec<Problem> {
    let requested = behind.keys().map(|partition| (partition.clone(), OffsetSpec::Latest)).collect();
    let mut problems = Vec::new();
    for (topic_partition, stable) in source.list_offsets(&requested, IsolationLevel::ReadCommitted).await {
        let (copied, end) = behind[&topic_partition];
        let stable = stable.ok().and_then(|stable| stable.offset);
        let Some(stable) = stable.filter(|stable| stable.0 < end && stable.0 <= copied) else { continue };

        // Kafka before 3.0 cannot list the producers, so the message may lack them.
        let open = source.open_transactions(&topic_partition).await.unwrap_or_default();
        let producers = if open.is_empty() {
            String::new()
        } else {
            format!(" of producer id {}", some_of(open.iter().map(|open| open.producer_id)))
        };
        let message = format!(
            "an open transaction{producers} holds back {topic_partition} at offset {stable}; commit or abort it, or wait for its timeout"
        );
        problems.push(for_partition(&topic_partition, for_link(Reason::OpenTransaction, message)));
    }
    problems
}

pub(crate) async fn run<E: Env>(session: &Session<'_, E>) {
    let link = session.link;
    session.routes().await;
    let mut was_failing = false;
    let mut rounds = 0;
    let mut positions = BTreeMap::new();
    let mut connections = None;
    let mut stalls = Stalls::default();
    loop {
        link.env()
            .sleep(if rounds < 20 && !link.monitor.lock().is_measured { FIRST_INTERVAL } else { INTERVAL })
            .await;
        rounds += 1;
        let partitions: Vec<TopicPartition> = link.monitor.lock().partitions.keys().cloned().collect();
        let now = Now::read(link.env());
        // The positions are taken before the source's ends. In the other order, a copy could
        // advance beyond the end that was read, and would be restarted as if its source had been
        // truncated.
        positions = self::positions(session, &positions);
        // The source may have been restored if it has closed its connections.
        let opened = link.source.connections_opened();
        let has_reconnected = connections.replace(opened).is_some_and(|before| before != opened);
        let (ends, contradicted) = futures::join!(
            offsets(&link.source, &partitions, OffsetSpec::Latest),
            contradicted(session, &positions, has_reconnected || rounds % THOROUGH_ROUNDS == 0),
        );
        let measured = ends
            .iter()
            .filter(|(_, end)| end.is_ok())
            .map(|(topic_partition, _)| topic_partition.clone())
            .collect();
        let mut problems: Vec<Problem> = Vec::new();
        {
            let mut state = link.monitor.lock();
            for (topic_partition, end) in ends {
                match (state.partitions.get_mut(&topic_partition), end) {
                    (Some(partition), Ok(end)) => {
                        partition.lag.observe(end, now);
                        partition.needs_start |= contradicted.contains(&topic_partition)
                            || positions.get(&topic_partition).is_some_and(|it| end < it.next);
                    }
                    (Some(_), Err(error)) => {
                        problems.push(for_partition(&topic_partition, Side::Source.failed("read", &error)))
                    }
                    (None, _) => {}
                }
            }

            let has_started =
                state.partitions.values().all(|state| state.progress.is_some() || state.problem.is_some());
            state.is_measured |= has_started;
        }
        positions.keys().for_each(|topic_partition| tombstones::check(session, topic_partition));
        // Problems are reported from the second failing round on, because one failure may be a
        // change of leader.
        let is_lasting = std::mem::replace(&mut was_failing, !problems.is_empty());
        link.monitor.set("lag", if is_lasting { problems } else { Vec::new() }, kept_histories(&positions));
        link.monitor.set("stalls", stalls.check(link, &measured).await, Vec::new());

        let is_behind = |state: &PartitionState| {
            state.is_copying
                && state.lag.records() > 0
                && state.lag.seconds(now.monotonic_ms) > TRANSACTION_PATIENCE_SECONDS
        };
        let behind: BTreeMap<TopicPartition, (i64, i64)> = {
            let state = link.monitor.lock();
            let behind = state.partitions.iter().filter(|(_, state)| is_behind(state));
            behind
                .filter_map(|(topic_partition, state)| {
                    Some((topic_partition.clone(), (state.lag.copied?, state.lag.source_end)))
                })
                .collect()
        };
        link.monitor.set("transactions", held_back(&link.source, &behind).await, Vec::new());
    }
}
