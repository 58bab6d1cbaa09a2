//! Finds the partitions that have committed records to copy and do not advance, whatever the cause is.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use api::kafka_mirror_link::LinkState;
use api::mirror_worker::{Problem, Reason};
use client::Client;
use env::Env;
use model::{Instant, TopicPartition};

use super::stable_offsets;
use crate::link::Link;
use crate::partition::PartitionState;
use crate::problem::{for_link, for_partition};

/// How long a failing partition may stand still before it is reported. That is longer than it takes
/// to replace a silent connection.
const PATIENCE: Duration = Duration::from_secs(20);
/// How long a partition without failures may wait for its turn while others are copied.
const TURN_PATIENCE: Duration = Duration::from_secs(600);

/// The partitions of a worker that are behind, and how long they have not advanced.
#[derive(Default)]
pub(super) struct Stalls {
    /// For each partition that is behind: the source offset that its copy has reached, and since when it waits there.
    waiting: BTreeMap<TopicPartition, (i64, Instant)>,
    /// When any waiting partition last advanced.
    advanced_at: Instant,
}

impl Stalls {
    /// Returns a problem for each of the `measured` partitions that is stalled.
    pub(super) async fn check<E: Env>(
        &mut self,
        link: &Link<E>,
        measured: &BTreeSet<TopicPartition>,
    ) -> Vec<Problem> {
        let suspects = self.update(link, measured);
        let stable_ends = stable_offsets(&link.source, &suspects).await;

        let state = link.monitor.lock();
        let mut problems = Vec::new();
        for (partition, stable_end) in stable_ends {
            let Some(&(copied, since)) = self.waiting.get(&partition) else { continue };
            if stable_end.is_ok_and(|end| end <= copied) {
                // The partition waits for an open transaction, which is reported as a problem of
                // its own.
                self.waiting.remove(&partition);
            } else if let Some(current) = state.partitions.get(&partition)
                && current.lag.copied == Some(copied)
            {
                problems.push(problem(link, &partition, current, since));
            }
        }
        problems
    }

    /// Notes the current positions, and returns the partitions that have waited too long.
    fn update<E: Env>(&mut self, link: &Link<E>, measured: &BTreeSet<TopicPartition>) -> Vec<TopicPartition> {
        let now = link.env().now();
        let state = link.monitor.lock();
        let earlier = std::mem::take(&mut self.waiting);
        for (partition, current) in &state.partitions {
            let Some(copied) = current.lag.copied else { continue };
            let since = match earlier.get(partition) {
                Some(&(offset, since)) if offset == copied => since,
                Some(_) => {
                    self.advanced_at = now;
                    now
                }
                None => now,
            };
            let should_copy = current.route.state != LinkState::Paused && current.problem.is_none();
            if should_copy && current.lag.records() > 0 && measured.contains(partition) {
                self.waiting.insert(partition.clone(), (copied, since));
            }
        }

        let is_worker_stalled = now.saturating_since(self.advanced_at.max(state.throttled_until)) >= PATIENCE;
        let overdue = self.waiting.iter().filter(|(partition, (_, since))| {
            let is_failing = is_worker_stalled || state.partitions[*partition].retried.is_some();
            now.saturating_since(*since) >= if is_failing { PATIENCE } else { TURN_PATIENCE }
        });
        overdue.map(|(partition, _)| partition.clone()).collect()
    }
}

fn problem<E: Env>(
    link: &Link<E>,
    partition: &TopicPartition,
    state: &PartitionState,
    since: Instant,
) -> Problem {
    let cause = match &state.retried {
        Some(failure) => &failure.message,
        None => "no request has failed, so check the bandwidth to both brokers, and their quotas",
    };
    let message = format!(
        "no record of {partition} was copied from {} to {} for {} s, although it is {} offsets behind: {cause}",
        leader(&link.source, partition),
        leader(&link.target, &state.route.target_of(partition)),
        link.env().now().saturating_since(since).as_secs(),
        state.lag.records(),
    );
    for_partition(partition, for_link(Reason::NoProgress, message))
}

/// The address of a partition's leader.
fn leader<E: Env>(client: &Client<E>, partition: &TopicPartition) -> String {
    let metadata = client.metadata();
    let leader = metadata.leader(&partition.topic, partition.partition);
    match leader.and_then(|(id, _)| metadata.brokers.get(&id)) {
        Some(broker) => format!("{}:{}", broker.host, broker.port),
        None => "an unknown leader".to_owned(),
    }
}
