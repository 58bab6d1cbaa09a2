//! Reads the partitions of a fetch request, and waits for `min_bytes`.

mod partition_read;

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::{ErrorCode, Offset, PartitionIndex};

use super::fetch_session::{Activity, ReadConditions};
use super::purgatory::FetchWaiter;
use super::{FetchContext, PartitionFetch, ReplicaManager};
use crate::context::STALL_CHECK_INTERVAL;
use crate::metrics::Metrics;
pub(crate) use partition_read::PartitionRead;
use partition_read::{PartitionQuery, failed_read};

/// A fetch reads no further partitions once its response lists this many aborted transactions. Each entry of a request
/// could otherwise repeat a long list for one small batch.
const ABORTED_COUNT_MAX: usize = 50_000;

/// How often a waiting fetch repeats its demand for a download, which may have failed or been given up.
const DOWNLOAD_CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// The size limits, wait time and isolation of a fetch.
pub(crate) struct FetchParams {
    pub(crate) bytes_max: u64,
    /// Whether the first batch is returned even if it is larger.
    pub(crate) at_least_one: bool,
    pub(crate) bytes_min: i64,
    pub(crate) wait_max: Duration,
    pub(crate) conditions: ReadConditions,
}

/// Reads the partitions of `context`, which gains the idle ones that change meanwhile, and
/// [verifies](crate::replicas::read_positions) the batches for clients that seek or retry. `deny` says for each of some
/// partitions why the client may not read it, or returns nothing if it may read all. A wait for records ends early when
/// the future of `memory_requested` completes.
pub(crate) async fn read_allowed<E: Env, F: Future<Output = ()>>(
    replicas: &ReplicaManager<E>,
    memory_requested: &impl Fn() -> F,
    context: &mut FetchContext,
    deny: impl Fn(&[PartitionFetch]) -> Vec<Option<ErrorCode>>,
    limits: &FetchParams,
) -> Vec<PartitionRead<E>> {
    let mut reads = wait_for_enough(replicas, memory_requested, context, deny, limits).await;
    for (fetch, read) in context.partitions.iter().zip(&mut reads) {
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

/// Reads a leader's log for a share fetch, without waiting. A redelivery is verified, because corruption may be its cause.
pub(crate) async fn read_shared<E: Env>(
    replicas: &ReplicaManager<E>,
    fetch: &PartitionFetch,
    reads_committed: bool,
    is_redelivery: bool,
) -> PartitionRead<E> {
    let (follower, reads_followers, preferred_brokers, acl_version, deposed_count) = Default::default();
    let conditions = &ReadConditions {
        reads_committed,
        follower,
        reads_followers,
        preferred_brokers,
        acl_version,
        deposed_count,
    };

    let read = PartitionQuery {
        replicas,
        fetch,
        conditions,
        watcher: None,
        bytes_left: u64::MAX,
        at_least_one: true,
        peeks: true,
    }
    .read()
    .await;

    let Some(partition) = read.partition.as_ref().filter(|_| is_redelivery && read.end_offset.is_some())
    else {
        return read;
    };

    let offset = Offset(fetch.fetch_offset);
    let must_verify = partition.read_positions.lock().record(
        offset,
        Offset::UNKNOWN,
        read.size_bytes,
        replicas.node.env.now(),
    );
    if must_verify && let Err(error) = storage::verify_again(&**partition, offset, read.size_bytes).await {
        return failed_read(replicas, partition, &error);
    }
    read
}

/// Reads all partitions repeatedly until there are enough bytes, an error, or the deadline passes. A fetch that holds
/// request memory stops waiting when other requests need it, so that one client's `max_wait_ms` cannot block them.
async fn wait_for_enough<E: Env, F: Future<Output = ()>>(
    replicas: &ReplicaManager<E>,
    memory_requested: &impl Fn() -> F,
    context: &mut FetchContext,
    deny: impl Fn(&[PartitionFetch]) -> Vec<Option<ErrorCode>>,
    limits: &FetchParams,
) -> Vec<PartitionRead<E>> {
    let mut denials = deny(&context.partitions);
    let mut reads = read_all(replicas, context, &denials, limits).await;
    // A follower retries soon instead: its leader usually just lacks the latest metadata, and writes wait meanwhile.
    if limits.conditions.follower.is_none() {
        deny_unknown(replicas, &context.partitions, &mut reads, &mut denials);
    }

    let may_read_any = context.has_idle() || denials.iter().flatten().count() < context.partitions.len();
    // As in Kafka, a fetch waits for a download even if it would not wait for new records.
    let wait_max = match replicas.remote.as_ref().filter(|_| awaits_download(&reads)) {
        Some(remote) => {
            limits.wait_max.max(Duration::from_millis(remote.setting("remote.fetch.max.wait.ms")))
        }
        None => limits.wait_max,
    };
    if wait_max.is_zero() || !may_read_any || is_enough(&reads, limits) {
        return reads;
    }

    drop(reads);
    let mut deadline = replicas.node.env.now() + wait_max;
    let _waiting = WaitingFetch::count(&replicas.node.metrics);
    loop {
        // Register before the next read, so that no later append is missed.
        let waiter = FetchWaiter::new(limits.bytes_min.max(1));
        let known_count = context.partitions.len();
        replicas.fetch_sessions.add_changed(context, &waiter, replicas.node.env.now());
        denials.extend(deny(&context.partitions[known_count..]));

        for partition in &context.partitions {
            if let Some(partition) = replicas.partition_by_key(&partition.topic, partition.partition) {
                let waiters = match limits.conditions.follower {
                    Some(_) => &partition.followers,
                    None => &partition.waiters,
                };
                waiters.add(&waiter);
            }
        }

        let reads = read_all(replicas, context, &denials, limits).await;
        if replicas.node.env.now() >= deadline || is_enough(&reads, limits) {
            return reads;
        }

        // Bytes appended between registering and reading count twice. An extra read is better than a delayed response.
        waiter.add(size_of_all(&reads));
        let mut left = deadline.saturating_since(replicas.node.env.now());
        let throttled_until = reads.iter().filter_map(|read| read.throttled_until).min();
        mistakes::inject!(ThrottledFetchSleepsOn => let throttled_until = None);
        if let Some(until) = throttled_until {
            left = left.min(until.saturating_since(replicas.node.env.now()));
        }
        if reads.iter().any(|read| read.is_downloading) {
            left = left.min(DOWNLOAD_CHECK_INTERVAL);
        }
        if reads.into_iter().any(|read| read.activity == Activity::Stalled) {
            left = left.min(STALL_CHECK_INTERVAL);
        }

        tokio::select! {
            biased;
            _ = env::timeout(&replicas.node.env, left, waiter.woken()) => {}
            () = memory_requested() => deadline = replicas.node.env.now(),
        }
    }
}

/// Makes the fetch wait for its other partitions if some are not in the metadata, as Apache Kafka does.
fn deny_unknown<E: Env>(
    replicas: &ReplicaManager<E>,
    partitions: &[PartitionFetch],
    reads: &mut [PartitionRead<E>],
    denials: &mut Vec<Option<ErrorCode>>,
) {
    for (index, read) in reads.iter_mut().enumerate().filter(|(_, read)| read.partition.is_none()) {
        let image = replicas.metadata.image();
        let PartitionFetch { topic, partition, .. } = &partitions[index];
        if topic.find(&image).is_none_or(|topic| !topic.partitions.contains_key(&PartitionIndex(*partition)))
        {
            denials.resize(partitions.len(), None);
            denials[index] = Some(read.error);
            read.ends_wait = false;
        }
    }
}

fn size_of_all<E: Env>(reads: &[PartitionRead<E>]) -> i64 {
    reads.iter().map(|read| read.size_bytes as i64).sum()
}

fn is_enough<E: Env>(reads: &[PartitionRead<E>], limits: &FetchParams) -> bool {
    let filled = || reads.iter().map(|read| read.filled_bytes as i64).sum::<i64>();
    reads.iter().any(|read| read.ends_wait) || filled() >= limits.bytes_min && !awaits_download(reads)
}

/// Whether the response would be empty only because of a download.
fn awaits_download<E: Env>(reads: &[PartitionRead<E>]) -> bool {
    reads.iter().any(|read| read.is_downloading) && size_of_all(reads) == 0
}

async fn read_all<E: Env>(
    replicas: &ReplicaManager<E>,
    context: &FetchContext,
    denials: &[Option<ErrorCode>],
    limits: &FetchParams,
) -> Vec<PartitionRead<E>> {
    let mut reads = Vec::with_capacity(context.partitions.len());
    let mut bytes_left = limits.bytes_max;
    let mut at_least_one = limits.at_least_one;
    let mut aborted_count = 0;
    for (index, fetch) in context.partitions.iter().enumerate() {
        if let Some(Some(error)) = denials.get(index) {
            reads.push(PartitionRead::denied(*error));
            continue;
        }

        let conditions = &limits.conditions;
        let watcher = context.watcher(index);
        let read =
            PartitionQuery { replicas, fetch, conditions, watcher, bytes_left, at_least_one, peeks: false }
                .read()
                .await;
        bytes_left = bytes_left.saturating_sub(read.size_bytes);
        aborted_count += read.aborted.as_ref().map_or(0, Vec::len);
        if aborted_count > ABORTED_COUNT_MAX {
            bytes_left = 0;
        }

        at_least_one &= read.size_bytes == 0;
        reads.push(read);
    }
    reads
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
