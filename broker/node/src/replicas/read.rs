//! Reads the partitions of a fetch request, and waits for `min_bytes`.

use std::sync::Arc;
use std::time::Duration;

use env::{Env, FileOf, Part};
use model::{BrokerEpoch, ErrorCode, LeaderEpoch, NodeId, Offset};
use replication::EpochEnd;
use storage::{AbortedTransaction, LogAccess, ReadError, ReadRequest};

use super::fetcher::PARTITION_BYTES_MAX;
use super::isr::may_join;
use super::peers::{FULL_FOLLOWER_BYTES_MAX, others_in_sync};
use super::purgatory::FetchWaiter;
use super::{Partition, PartitionFetch, ReplicaManager};
use crate::metrics::Metrics;

/// A fetch reads no further partitions once its response lists this many aborted transactions. Each entry of a request
/// could otherwise repeat a long list for one small batch.
const ABORTED_COUNT_MAX: usize = 50_000;

/// The size limits, wait time and isolation of a fetch.
pub(crate) struct FetchParams {
    pub(crate) bytes_max: u64,
    pub(crate) bytes_min: i64,
    pub(crate) wait_max: Duration,
    pub(crate) reads_committed: bool,
    /// The fetching replica, or `None` for a consumer. A replica may read beyond the high watermark.
    pub(crate) follower: Option<(NodeId, BrokerEpoch)>,
    /// Whether a follower may serve the fetch.
    pub(crate) reads_followers: bool,
    /// The brokers that the client prefers to read from, if they have its offset (KIP-392).
    pub(crate) preferred_brokers: Vec<NodeId>,
}

/// The result of reading one partition.
pub(crate) struct PartitionRead<E: Env> {
    /// `None` if the partition is not on this broker.
    pub(crate) partition: Option<Arc<Partition<E>>>,
    pub(crate) error: ErrorCode,
    pub(crate) high_watermark: i64,
    pub(crate) last_stable_offset: i64,
    pub(crate) log_start_offset: i64,
    /// The epoch at which the client's log diverges from this one, and its end offset (KIP-320).
    pub(crate) diverging: Option<EpochEnd>,
    /// The replica that the client should read from instead, or [`NodeId::NONE`].
    pub(crate) preferred_replica: NodeId,
    /// The aborted transactions among the records, for `read_committed`. As in Kafka, it is an empty list for a partition
    /// that is not on this broker.
    pub(crate) aborted: Option<Vec<AbortedTransaction>>,
    pub(crate) parts: Vec<Part<FileOf<E>>>,
    pub(crate) size_bytes: u64,
    /// The bytes that count towards `min_bytes`. A read that stops early at a limit, because only whole batches are
    /// returned, counts as much as Apache Kafka's response with a partial last batch.
    pub(crate) filled_bytes: u64,
    pub(crate) ends_wait: bool,
    /// Where the next fetch continues; `None` if the log had nothing for this one.
    end_offset: Option<Offset>,
}

impl<E: Env> PartitionRead<E> {
    fn failed(error: ErrorCode) -> Self {
        Self {
            partition: None,
            error,
            high_watermark: -1,
            last_stable_offset: -1,
            log_start_offset: -1,
            diverging: None,
            preferred_replica: NodeId::NONE,
            aborted: None,
            parts: Vec::new(),
            size_bytes: 0,
            filled_bytes: 0,
            ends_wait: true,
            end_offset: None,
        }
    }
}

/// Reads the partitions without a denial. `denials` may be empty. A wait for records ends early when the future of
/// `memory_wanted` completes.
pub(crate) async fn read_allowed<E: Env, F: Future<Output = ()>>(
    replicas: &ReplicaManager<E>,
    memory_wanted: &impl Fn() -> F,
    partitions: &[PartitionFetch],
    denials: &[Option<ErrorCode>],
    limits: &FetchParams,
) -> Vec<PartitionRead<E>> {
    if denials.iter().all(Option::is_none) {
        return read_enough(replicas, memory_wanted, partitions, limits).await;
    }
    let allowed = partitions.iter().zip(denials).filter(|(_, denial)| denial.is_none());
    let allowed: Vec<_> = allowed.map(|(partition, _)| partition.clone()).collect();
    let mut reads = read_enough(replicas, memory_wanted, &allowed, limits).await.into_iter();
    let denied = |error| PartitionRead { aborted: Some(Vec::new()), ..PartitionRead::failed(error) };
    denials.iter().filter_map(|denial| denial.map(denied).or_else(|| reads.next())).collect()
}

/// Reads all partitions, and [verifies](crate::replicas::read_positions) the batches for clients that seek or retry.
async fn read_enough<E: Env, F: Future<Output = ()>>(
    replicas: &ReplicaManager<E>,
    memory_wanted: &impl Fn() -> F,
    partitions: &[PartitionFetch],
    limits: &FetchParams,
) -> Vec<PartitionRead<E>> {
    let mut reads = wait_for_enough(replicas, memory_wanted, partitions, limits).await;
    for (fetch, read) in partitions.iter().zip(&mut reads) {
        let (Some(partition), Some(end)) = (&read.partition, read.end_offset) else { continue };
        let offset = Offset(fetch.fetch_offset);
        let must_verify =
            partition.read_positions.lock().record(offset, end, read.size_bytes, replicas.node.env.now());
        if must_verify && let Err(error) = storage::verify_again(&**partition, offset, read.size_bytes).await
        {
            *read = PartitionRead {
                partition: Some(Arc::clone(partition)),
                ..failed_read(replicas, partition, &error)
            };
        }
    }
    reads
}

/// Reads all partitions repeatedly until there are enough bytes, an error, or the deadline passes. A fetch that holds
/// request memory stops waiting when other requests need it, so that one client's `max_wait_ms` cannot block them.
async fn wait_for_enough<E: Env, F: Future<Output = ()>>(
    replicas: &ReplicaManager<E>,
    memory_wanted: &impl Fn() -> F,
    partitions: &[PartitionFetch],
    limits: &FetchParams,
) -> Vec<PartitionRead<E>> {
    let reads = read_all(replicas, partitions, limits).await;
    if limits.wait_max.is_zero() || is_enough(&reads, limits) {
        return reads;
    }
    drop(reads);
    let mut deadline = replicas.node.env.now() + limits.wait_max;
    let _waiting = WaitingFetch::count(&replicas.node.metrics);
    loop {
        // Register before the next read, so that no later append is missed.
        let waiter = FetchWaiter::new(limits.bytes_min);
        for partition in partitions {
            if let Some(partition) = replicas.partition_by_key(&partition.topic, partition.partition) {
                let waiters = match limits.follower {
                    Some(_) => &partition.followers,
                    None => &partition.waiters,
                };
                waiters.add(&waiter);
            }
        }
        let reads = read_all(replicas, partitions, limits).await;
        if replicas.node.env.now() >= deadline || is_enough(&reads, limits) {
            return reads;
        }
        // Bytes appended between registering and reading count twice. An extra read is better than a delayed response.
        waiter.add(size_of_all(&reads));
        drop(reads);
        let left = deadline.saturating_since(replicas.node.env.now());
        tokio::select! {
            biased;
            _ = env::timeout(&replicas.node.env, left, waiter.woken()) => {}
            () = memory_wanted() => deadline = replicas.node.env.now(),
        }
    }
}

fn size_of_all<E: Env>(reads: &[PartitionRead<E>]) -> i64 {
    reads.iter().map(|read| read.size_bytes as i64).sum()
}

fn is_enough<E: Env>(reads: &[PartitionRead<E>], limits: &FetchParams) -> bool {
    let filled = || reads.iter().map(|read| read.filled_bytes as i64).sum::<i64>();
    reads.is_empty() || reads.iter().any(|read| read.ends_wait) || filled() >= limits.bytes_min
}

async fn read_all<E: Env>(
    replicas: &ReplicaManager<E>,
    partitions: &[PartitionFetch],
    limits: &FetchParams,
) -> Vec<PartitionRead<E>> {
    let mut reads = Vec::with_capacity(partitions.len());
    let mut bytes_left = limits.bytes_max;
    let mut has_records = false;
    let mut aborted_count = 0;
    for fetch in partitions {
        let read = read_one(replicas, fetch, limits, bytes_left, !has_records).await;
        bytes_left = bytes_left.saturating_sub(read.size_bytes);
        aborted_count += read.aborted.as_ref().map_or(0, Vec::len);
        if aborted_count > ABORTED_COUNT_MAX {
            bytes_left = 0;
        }
        has_records |= read.size_bytes > 0;
        reads.push(read);
    }
    reads
}

async fn read_one<E: Env>(
    replicas: &ReplicaManager<E>,
    fetch: &PartitionFetch,
    limits: &FetchParams,
    bytes_left: u64,
    at_least_one: bool,
) -> PartitionRead<E> {
    let Some(partition) = replicas.partition_by_key(&fetch.topic, fetch.partition) else {
        let unknown = PartitionRead::failed(replicas.unknown_partition(&fetch.topic, fetch.partition));
        return PartitionRead { aborted: Some(Vec::new()), ..unknown };
    };
    let read = read_partition(replicas, &partition, fetch, limits, bytes_left, at_least_one).await;
    PartitionRead { partition: Some(partition), ..read }
}

async fn read_partition<E: Env>(
    replicas: &ReplicaManager<E>,
    partition: &Partition<E>,
    fetch: &PartitionFetch,
    limits: &FetchParams,
    bytes_left: u64,
    at_least_one: bool,
) -> PartitionRead<E> {
    let checked = match limits.reads_followers {
        true => partition.check_replica(fetch.current_leader_epoch),
        false => partition.check_leader(fetch.current_leader_epoch),
    };
    if let Err(error) = checked {
        return PartitionRead::failed(error);
    }
    let (mut upper_bound, diverging, log_start_offset, high_watermark, last_stable_offset) =
        partition.with(|log| {
            let upper = match limits.follower {
                Some(_) => log.log_end_offset(),
                None if limits.reads_committed => log.last_stable_offset(),
                None => log.high_watermark(),
            };
            mistakes::inject!(ConsumersSeeWhatIsNotCommitted => let upper = log.log_end_offset());
            mistakes::inject!(OpenTransactionsAreRead => let upper = upper.max(log.high_watermark()));
            let diverging = replication::diverging_epoch(
                LeaderEpoch(fetch.last_fetched_epoch),
                Offset(fetch.fetch_offset),
                |epoch| log.epoch_end_offset(epoch).map(EpochEnd::from),
            );
            (upper, diverging, log.log_start_offset(), log.high_watermark(), log.last_stable_offset())
        });
    let nothing = || PartitionRead {
        error: ErrorCode::None,
        high_watermark: high_watermark.0,
        last_stable_offset: last_stable_offset.0,
        log_start_offset: log_start_offset.0,
        aborted: limits.reads_committed.then(Vec::new),
        ..PartitionRead::failed(ErrorCode::None)
    };
    if !limits.preferred_brokers.is_empty()
        && let Some(preferred_replica) =
            partition.readable_follower(Offset(fetch.fetch_offset), &limits.preferred_brokers)
    {
        return PartitionRead { preferred_replica, ..nothing() };
    }
    let Ok(diverging) = diverging else {
        return PartitionRead::failed(ErrorCode::OffsetOutOfRange);
    };
    if let Some(diverging) = diverging {
        return PartitionRead { diverging: Some(diverging), ..nothing() };
    }
    let mut bytes_max = fetch.max_bytes;
    // A fetch offset outside this log gets an error below, and does not count as progress.
    if let Some(follower) = limits.follower
        && (log_start_offset..=upper_bound).contains(&Offset(fetch.fetch_offset))
    {
        let log = Offset(fetch.log_start_offset)..Offset(fetch.fetch_offset);
        let may_join = || may_join(&replicas.metadata.image(), follower.0, follower.1);
        let is_full = fetch.max_bytes == FULL_FOLLOWER_BYTES_MAX;
        match partition.on_follower_fetch(follower, (log, is_full), replicas.node.env.now(), may_join) {
            Some(true) => replicas.isr.due.notify_one(),
            Some(false) => {}
            None => return PartitionRead::failed(ErrorCode::NotLeaderOrFollower),
        }
        if is_full {
            // The follower only learns the offsets that its retention needs, unless the topic may use its reserve or a
            // transaction marker waits for it.
            if !partition.with(|log| log.may_use_reserve()) {
                match partition.end_for_full_follower(follower.0) {
                    Some(end) if end.0 > fetch.fetch_offset => upper_bound = upper_bound.min(end),
                    _ => return PartitionRead { ends_wait: false, ..nothing() },
                }
            }
            bytes_max = PARTITION_BYTES_MAX;
        }
        let throttle = &replicas.leader_throttle;
        if throttle.throttled_until().is_some() && throttle.applies_to(partition, follower.0) {
            return PartitionRead { ends_wait: false, ..nothing() };
        }
    }
    let request = ReadRequest {
        offset: Offset(fetch.fetch_offset),
        bytes_max: bytes_left.min(bytes_max.max(0) as u64),
        upper_bound,
        at_least_one,
    };
    let read = match limits.reads_committed {
        true => storage::read_committed(partition, &request).await.map(|(slice, all)| (slice, Some(all))),
        false => partition.read(&request).await.map(|slice| (slice, None)),
    };
    match read {
        // Empty if the next records are not committed, or not flushed again after a crash.
        Ok((slice, aborted)) => PartitionRead {
            partition: None,
            error: ErrorCode::None,
            high_watermark: slice.high_watermark.0,
            last_stable_offset: slice.last_stable_offset.0,
            log_start_offset: slice.log_start_offset.0,
            diverging: None,
            preferred_replica: NodeId::NONE,
            aborted,
            parts: slice.parts,
            size_bytes: slice.size_bytes,
            filled_bytes: match slice.size_bytes > 0 && slice.end_offset < upper_bound {
                true => slice.size_bytes.max(request.bytes_max),
                false => slice.size_bytes,
            },
            ends_wait: slice.is_from_older_segment,
            // A corrupt header can also hide records.
            end_offset: (slice.size_bytes > 0 || at_least_one && request.offset < upper_bound)
                .then_some(slice.end_offset),
        },
        Err(error) => failed_read(replicas, partition, &error),
    }
}

fn failed_read<E: Env>(
    replicas: &ReplicaManager<E>,
    partition: &Partition<E>,
    error: &ReadError,
) -> PartitionRead<E> {
    replicas.logs.failures.read_failed(&partition.at, error);
    PartitionRead::failed(match error {
        // Clients retry this error, and the segment may be repaired soon.
        ReadError::Corrupt { .. }
            if !others_in_sync(&replicas.node, &replicas.metadata.image(), partition).is_empty() =>
        {
            ErrorCode::KafkaStorageError
        }
        error => error.code(),
    })
}

/// Counts a fetch as waiting until dropped.
struct WaitingFetch<'a>(&'a Metrics);

impl<'a> WaitingFetch<'a> {
    fn count(metrics: &'a Metrics) -> Self {
        metrics.waiting_fetches.add(1);
        Self(metrics)
    }
}

impl Drop for WaitingFetch<'_> {
    fn drop(&mut self) {
        self.0.waiting_fetches.add(-1);
    }
}
