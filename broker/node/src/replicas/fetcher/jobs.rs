//! The disk work of a fetcher, as [jobs](super::lanes).

use std::collections::BTreeMap;
use std::sync::Arc;

use client::Connection;
use env::Env;
use futures::FutureExt;
use storage::LogAccess;
use wire::fetch_response::PartitionData;
use wire::{FetchResponse, Records};

use super::FetcherManager;
use super::followed::{Followed, Requested};
use super::lanes::{Job, JobKind};
use super::response::{common_end, process_partition};
use super::session::FollowerSession;
use crate::logs::{LogOwner, PartitionKey};
use crate::replicas::partition::{FollowedLeader, Partition};
use crate::replicas::truncation::Truncation;

/// A partition whose log diverges from the leader's.
type Diverged<E> = (Arc<Partition<E>>, FollowedLeader, PartitionData);

/// Flushes logs, and checkpoints their start offsets. One that still needs a flush afterwards has failed.
pub(super) fn flushes<E: Env>(
    manager: &Arc<FetcherManager<E>>,
    followed: &Followed<E>,
    keys: &[PartitionKey],
) -> Vec<Job> {
    let job = |key: &PartitionKey| {
        let requested = followed.get(key)?;
        let manager = Arc::clone(manager);
        let partition = Arc::clone(&requested.partition);
        let work = async move {
            let needs_flush = || partition.with(|log| log.needs_flush());
            let is_flushed =
                !needs_flush() || manager.logs.flush_all(&partition).await.is_ok() && !needs_flush();
            let has_failed = !is_flushed || partition.checkpoint_log_start(&manager.logs).await.is_err();
            Vec::from_iter(has_failed.then(|| partition.key()))
        };
        Some(Job { kind: JobKind::Flush, keys: vec![*key], work: work.boxed() })
    };
    keys.iter().filter_map(job).collect()
}

/// The work for a response. Truncations come before appends: those logs wait for a shared checkpoint, and the appends may
/// take long.
pub(super) fn from_response<E: Env>(
    manager: &Arc<FetcherManager<E>>,
    followed: &Followed<E>,
    session: &mut FollowerSession,
    connection: &Connection<E>,
    response: FetchResponse,
) -> Vec<Job> {
    let mut without_files: BTreeMap<usize, Vec<Arc<Partition<E>>>> = BTreeMap::new();
    let mut diverged: BTreeMap<usize, Vec<Diverged<E>>> = BTreeMap::new();
    let mut appends = Vec::new();
    for topic in response.responses {
        for data in topic.partitions {
            let key = (topic.topic_id, data.partition_index);
            let Some(requested) = followed.get(&key).filter(|_| session.contains(&key)) else { continue };
            let partition = Arc::clone(&requested.partition);
            if data.error_code == 0 && data.diverging_epoch.epoch >= 0 {
                diverged.entry(requested.dir).or_default().push((partition, requested.following, data));
                continue;
            }

            let size_bytes = data.records.as_ref().and_then(Records::as_bytes).map_or(0, |bytes| bytes.len());
            if size_bytes > 0 {
                session.on_records(key);
                manager.throttle.record(&partition, manager.node.config.node_id, size_bytes as u64);
                if !requested.has_files {
                    without_files.entry(requested.dir).or_default().push(partition);
                }
            }

            appends.push(append(manager, connection, requested, data));
        }
    }

    let creations = without_files.into_iter().map(|(dir, partitions)| {
        let manager = Arc::clone(manager);
        let work = async move { manager.logs.create_logs(partitions).map(|()| Vec::new()).await };
        Job { kind: JobKind::Write { dir }, keys: Vec::new(), work: work.boxed() }
    });
    let truncations = diverged.into_iter().map(|(dir, partitions)| {
        let keys = partitions.iter().map(|(partition, ..)| partition.key()).collect();
        Job { kind: JobKind::Write { dir }, keys, work: truncate(Arc::clone(manager), partitions).boxed() }
    });
    creations.chain(truncations).chain(appends).collect()
}

fn append<E: Env>(
    manager: &Arc<FetcherManager<E>>,
    connection: &Connection<E>,
    requested: &Requested<E>,
    data: PartitionData,
) -> Job {
    let partition = Arc::clone(&requested.partition);
    let following = requested.following;
    // Apache Kafka sends a full follower one batch anyway; Ottla sends it only what a marker waits for.
    let precede_marker = requested.is_full && manager.is_ottla(following.leader);
    let manager = Arc::clone(manager);
    let connection = connection.clone();
    let keys = vec![partition.key()];
    let work = async move {
        let processed =
            process_partition(&manager, &connection, &partition, following, data, precede_marker).await;
        let Err(reason) = processed else { return Vec::new() };

        // The address may lead to another broker than the leader.
        let reason = format!("{reason} (fetching from {})", connection.address());
        Vec::from_iter(failed(&manager, &partition, following, &reason))
    };
    Job { kind: JobKind::Write { dir: requested.dir }, keys, work: work.boxed() }
}

async fn truncate<E: Env>(
    manager: Arc<FetcherManager<E>>,
    partitions: Vec<Diverged<E>>,
) -> Vec<PartitionKey> {
    let mut truncations = Vec::new();
    let mut failures = Vec::new();
    for (partition, following, data) in partitions {
        let Some(truncation) = Truncation::begin_as_follower(&partition, following) else { continue };
        let end = common_end(&partition, &data);
        if let Err(error) = truncation.truncate_to(&manager.node.env, following, end).await {
            manager.logs.failures.log_failed(&partition.topic_partition, &error);
            failures.extend(failed(&manager, &partition, following, &error.to_string()));
        }
        manager.logs.failures.queue_corrupt_segments(&*partition);
        truncations.push(truncation);
    }

    manager.truncations.checkpoint(truncations).await;
    failures
}

/// Logs a failure and returns the partition, unless the failure is from an epoch that is over.
fn failed<E: Env>(
    manager: &FetcherManager<E>,
    partition: &Partition<E>,
    following: FollowedLeader,
    reason: &str,
) -> Option<PartitionKey> {
    partition.follows(following).then(|| {
        manager.failures.partition_failed(
            following.leader,
            &partition.topic_partition,
            reason,
            manager.node.env.now(),
        );
        partition.key()
    })
}
