//! Turns the disk work of a fetcher into jobs for its [lanes](super::lanes).
//!
//! A response gives each log directory up to three kinds of jobs, in this order:
//!
//! 1. One job creates the files of all logs that get their first records, concurrently.
//! 2. One job truncates all diverging logs, which then share one checkpoint.
//! 3. One job for each other partition applies its response. These come last, because appends may take long.

use std::collections::BTreeMap;
use std::sync::Arc;

use client::Connection;
use env::Env;
use futures::FutureExt;
use model::{ErrorCode, LeaderEpoch, Offset};
use replication::EpochEnd;
use storage::LogAccess;
use wire::fetch_response::PartitionData;
use wire::{FetchResponse, Records};

use super::FetcherManager;
use super::error::ReplicationError;
use super::followed::{Followed, FollowedPartition};
use super::lanes::{Job, JobKind, JobOutcome};
use super::response::{Follower, common_end};
use super::session::FollowerSession;
use crate::logs::{LogOwner, PartitionKey};
use crate::metrics::Fallback;
use crate::replicas::partition::{FollowedLeader, Partition};
use crate::replicas::truncation::Truncation;

/// A partition whose log diverges from the leader's.
struct Diverged<E: Env> {
    partition: Arc<Partition<E>>,
    following: FollowedLeader,
    leader_epoch_end: EpochEnd,
}

/// The jobs that flush these logs, and checkpoint their start offsets.
pub(super) fn flushes<E: Env>(
    manager: &Arc<FetcherManager<E>>,
    followed: &Followed<E>,
    keys: &[PartitionKey],
) -> Vec<Job> {
    let mut jobs = Vec::new();
    for &key in keys {
        let Some(followed) = followed.get(&key) else { continue };
        let manager = Arc::clone(manager);
        let partition = Arc::clone(&followed.partition);

        let work = async move {
            match make_durable(&manager, &partition).await {
                JobOutcome::Succeeded => Vec::new(),
                JobOutcome::Failed => vec![key],
            }
        };
        jobs.push(Job { kind: JobKind::Flush, keys: vec![key], work: work.boxed() });
    }
    jobs
}

/// The jobs that apply a response. Also reports its records to the session and the throttle.
pub(super) fn from_response<E: Env>(
    manager: &Arc<FetcherManager<E>>,
    followed: &Followed<E>,
    session: &mut FollowerSession,
    connection: &Connection<E>,
    response: FetchResponse,
) -> Vec<Job> {
    let mut new_logs_by_dir = BTreeMap::<usize, Vec<_>>::new();
    let mut diverged_by_dir = BTreeMap::<usize, Vec<_>>::new();
    let mut appends = Vec::new();

    for topic in response.responses {
        for mut data in topic.partitions {
            let key = (topic.topic_id, data.partition_index);
            let Some(followed) = followed.get(&key) else { continue };
            if !session.contains(&key) {
                continue;
            }

            let partition = Arc::clone(&followed.partition);
            if let Some(leader_epoch_end) = diverging_epoch(&data) {
                let diverged = Diverged { partition, following: followed.following, leader_epoch_end };
                diverged_by_dir.entry(followed.dir).or_default().push(diverged);
                continue;
            }

            resolve_references(manager, followed.following, &mut data);
            let size_bytes = data.records.as_ref().and_then(Records::as_bytes).map_or(0, |bytes| bytes.len());
            if size_bytes > 0 {
                session.on_records(key);
                manager.throttle.record(&partition, manager.node.config.node_id, size_bytes as u64);
                if !followed.has_files {
                    new_logs_by_dir.entry(followed.dir).or_default().push(partition);
                }
            }
            appends.push(append_job(manager, connection, followed, data));
        }
    }

    let creations = new_logs_by_dir.into_iter().map(|(dir, logs)| creation_job(manager, dir, logs));
    let truncations = diverged_by_dir.into_iter().map(|(dir, logs)| truncation_job(manager, dir, logs));
    creations.chain(truncations).chain(appends).collect()
}

/// Replaces references by the batches that they stand for, so that all later steps see an ordinary response.
fn resolve_references<E: Env>(
    manager: &FetcherManager<E>,
    following: FollowedLeader,
    data: &mut PartitionData,
) {
    let references = std::mem::take(&mut data.batch_references);
    if references.is_empty() {
        return;
    }

    let resolved = manager.held.resolve(following.leader, &references);
    manager.node.metrics.transport.count_fallback(Fallback::Unresolved, resolved.unresolved_bytes);
    data.records = Some(Records::Bytes(resolved.records));
}

fn diverging_epoch(data: &PartitionData) -> Option<EpochEnd> {
    let diverging = &data.diverging_epoch;
    if data.error_code != ErrorCode::None.code() || diverging.epoch < 0 {
        return None;
    }
    Some(EpochEnd { epoch: LeaderEpoch(diverging.epoch), end: Offset(diverging.end_offset) })
}

/// The job pauses no partition and reports no failure, because each of its partitions also has an append job.
fn creation_job<E: Env>(
    manager: &Arc<FetcherManager<E>>,
    dir: usize,
    partitions: Vec<Arc<Partition<E>>>,
) -> Job {
    let manager = Arc::clone(manager);
    let work = async move {
        manager.logs.create_logs(partitions).await;
        Vec::new()
    };
    Job { kind: JobKind::Write { dir }, keys: Vec::new(), work: work.boxed() }
}

fn truncation_job<E: Env>(manager: &Arc<FetcherManager<E>>, dir: usize, logs: Vec<Diverged<E>>) -> Job {
    let keys = logs.iter().map(|diverged| diverged.partition.key()).collect();
    Job { kind: JobKind::Write { dir }, keys, work: truncate(Arc::clone(manager), logs).boxed() }
}

fn append_job<E: Env>(
    manager: &Arc<FetcherManager<E>>,
    connection: &Connection<E>,
    followed: &FollowedPartition<E>,
    data: PartitionData,
) -> Job {
    let follower = Follower {
        manager: Arc::clone(manager),
        connection: connection.clone(),
        partition: Arc::clone(&followed.partition),
        following: followed.following,
        // Apache Kafka sends a full follower one batch anyway. Ottla sends it only what a marker waits for.
        records_precede_marker: followed.is_full && manager.is_ottla(followed.following.leader),
    };

    let work = async move {
        let mut failed = Vec::new();
        match follower.apply(data).await {
            Ok(()) => {}
            // The restore's own status says how far the leader has come, and what holds it up.
            Err(error) if is_leader_restoring(&follower, &error) => failed.push(follower.partition.key()),
            Err(error) => {
                // Name the address, because it may lead to another broker than the leader.
                let reason = format!("{error} (fetching from {})", follower.connection.address());
                record_failure(
                    &follower.manager,
                    &follower.partition,
                    follower.following,
                    &reason,
                    &mut failed,
                );
            }
        }
        failed
    };
    Job {
        kind: JobKind::Write { dir: followed.dir },
        keys: vec![followed.partition.key()],
        work: work.boxed(),
    }
}

/// Whether `error` only says that the leader is still downloading the partition, which may take hours.
fn is_leader_restoring<E: Env>(follower: &Follower<E>, error: &ReplicationError) -> bool {
    if !matches!(error, ReplicationError::Leader(ErrorCode::NotLeaderOrFollower)) {
        return false;
    }
    // An error from an epoch that is over must not make the partition back off from its new leader.
    if !follower.partition.follows(follower.following) {
        return false;
    }

    let image = follower.manager.metadata.image();
    image.is_restoring() || image.is_hidden(follower.partition.topic_id)
}

async fn make_durable<E: Env>(manager: &FetcherManager<E>, partition: &Arc<Partition<E>>) -> JobOutcome {
    let needs_flush = || partition.with(|log| log.needs_flush());
    if needs_flush() {
        let result = manager.logs.flush_all(partition).await;
        // A log that still needs a flush must back off too, or the fetcher would spin.
        if result.is_err() || needs_flush() {
            return JobOutcome::Failed;
        }
    }

    match partition.checkpoint_log_start(&manager.logs).await {
        Ok(()) => JobOutcome::Succeeded,
        Err(_) => JobOutcome::Failed,
    }
}

/// Truncates logs, and returns the partitions that have failed.
async fn truncate<E: Env>(manager: Arc<FetcherManager<E>>, logs: Vec<Diverged<E>>) -> Vec<PartitionKey> {
    let mut truncations = Vec::new();
    let mut failed = Vec::new();

    for Diverged { partition, following, leader_epoch_end } in logs {
        let Some(truncation) = Truncation::begin_as_follower(&partition, following) else { continue };
        let end = common_end(&partition, leader_epoch_end);
        if let Err(error) = truncation.truncate_to(&manager.node.env, following, end).await {
            manager.logs.failures.log_failed(&partition.topic_partition, &error);
            record_failure(&manager, &partition, following, &error.to_string(), &mut failed);
        }

        manager.logs.failures.queue_corrupt_segments(&*partition);
        truncations.push(truncation);
    }

    manager.truncations.checkpoint(truncations).await;
    failed
}

/// Logs a failure and adds its partition to `failed`, unless the failure is from an epoch that is over.
fn record_failure<E: Env>(
    manager: &FetcherManager<E>,
    partition: &Partition<E>,
    following: FollowedLeader,
    reason: &str,
    failed: &mut Vec<PartitionKey>,
) {
    if !partition.follows(following) {
        return;
    }

    let now = manager.node.env.now();
    manager.failures.partition_failed(following.leader, &partition.topic_partition, reason, now);
    failed.push(partition.key());
}
