//! Reads the partitions of a fetch request, and waits for `min_bytes`.
//!
//! A fetch first reads all its partitions, and responds at once if that gives enough. Otherwise it registers with the
//! partitions, reads again, and sleeps until it is woken or its time is over. It repeats that, and the last reads are
//! its response. Repeating them is cheap, because a read only finds ranges of files and copies no records.
//!
//! Last, the batches for a client that seeks or retries are [verified](super::read_positions).

mod fillers;
mod partition_query;
mod partition_read;

use std::sync::Arc;
use std::time::Duration;

use controller::config::broker_settings;
use env::Env;
use model::{ErrorCode, Instant, Offset, PartitionIndex};
use storage::ReadError;

use super::{
    Activity, FetchContext, FetchParams, FetchWaiter, IsolationLevel, Partition, PartitionFetch,
    ReadConditions, ReplicaManager,
};
use crate::context::STALL_CHECK_INTERVAL;
use crate::metrics::Metrics;
use partition_query::PartitionQuery;
pub(crate) use partition_read::PartitionRead;
use partition_read::failed_read;

/// A fetch reads no further partitions once its response lists this many aborted transactions. Each entry of a request
/// could otherwise repeat a long list for one small batch.
const ABORTED_COUNT_MAX: usize = 50_000;

/// How often a waiting fetch repeats its request for a download, which may have failed or been given up.
const DOWNLOAD_CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// The error of each partition that a fetch must not read, by its index in the fetch. Missing entries count as `None`.
type Denials = Vec<Option<ErrorCode>>;

/// Whether a share group has had the records of a read before.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ShareDelivery {
    First,
    /// Corruption may be why the records are needed again, so the read is verified.
    Repeated,
}

/// Runs a fetch, and returns a read for each partition of `context`. Idle partitions that change meanwhile are added.
///
/// `deny` returns the errors for those of some partitions that the client may not read. The fetch stops waiting when a
/// future of `memory_release_requested` completes, so that one client's `max_wait_ms` cannot block requests that need memory.
pub(crate) async fn read_allowed<E: Env, F: Future<Output = ()>>(
    replicas: &ReplicaManager<E>,
    memory_release_requested: &impl Fn() -> F,
    context: &mut FetchContext,
    deny: impl Fn(&[PartitionFetch]) -> Denials,
    params: &FetchParams,
) -> Vec<PartitionRead<E>> {
    let mut reads = wait_for_enough(replicas, memory_release_requested, context, deny, params).await;

    for (fetch, read) in context.partitions.iter().zip(&mut reads) {
        let Some(partition) = &read.partition else { continue };
        let Some(next_offset) = read.end_offset else { continue };

        let verified =
            verify_unless_sequential(replicas, partition, fetch.fetch_offset, next_offset, read.size_bytes)
                .await;
        if let Err(error) = verified {
            let failed = failed_read(replicas, partition, &error);
            *read = PartitionRead { partition: Some(Arc::clone(partition)), ..failed };
        }
    }
    reads
}

/// Reads a leader's log for a share group, without waiting for records. The result has at most one part.
pub(crate) async fn read_shared<E: Env>(
    replicas: &ReplicaManager<E>,
    fetch: &PartitionFetch,
    isolation: IsolationLevel,
    delivery: ShareDelivery,
) -> PartitionRead<E> {
    let conditions = &ReadConditions { isolation, ..ReadConditions::default() };
    let query = PartitionQuery {
        replicas,
        fetch,
        conditions,
        watcher: None,
        bytes_left: u64::MAX,
        at_least_one: true,
        peeks: true,
    };
    let read = query.read().await;
    // A share fetch uses one part, and would archive the records of any part before it.
    assert!(read.parts.len() <= 1, "a read for a share group covers one segment or block");

    if delivery == ShareDelivery::First || read.end_offset.is_none() {
        return read;
    }
    let Some(partition) = &read.partition else { return read };

    // The group may acquire only some of the records, so the offset of its next read is not known.
    let verified =
        verify_unless_sequential(replicas, partition, fetch.fetch_offset, Offset::UNKNOWN, read.size_bytes)
            .await;
    match verified {
        Ok(()) => read,
        Err(error) => failed_read(replicas, partition, &error),
    }
}

async fn verify_unless_sequential<E: Env>(
    replicas: &ReplicaManager<E>,
    partition: &Partition<E>,
    offset: Offset,
    next_offset: Offset,
    size_bytes: u64,
) -> Result<(), ReadError> {
    let now = replicas.node.env.now();
    let must_verify = partition.read_positions.lock().record(offset, next_offset, size_bytes, now);
    if must_verify {
        storage::verify_again(partition, offset, size_bytes).await?;
    }
    Ok(())
}

/// Reads all partitions repeatedly until there are enough bytes, there is an error, or the deadline passes.
async fn wait_for_enough<E: Env, F: Future<Output = ()>>(
    replicas: &ReplicaManager<E>,
    memory_release_requested: &impl Fn() -> F,
    context: &mut FetchContext,
    deny: impl Fn(&[PartitionFetch]) -> Denials,
    params: &FetchParams,
) -> Vec<PartitionRead<E>> {
    let env = &replicas.node.env;
    let mut denials = deny(&context.partitions);
    let mut reads = read_all(replicas, context, &denials, params).await;

    // A follower gets the error for an unknown partition at once, and retries. Usually this leader just lacks the
    // latest metadata, and writes wait for the follower meanwhile.
    if params.conditions.follower.is_none() {
        deny_unknown(replicas, &context.partitions, &mut reads, &mut denials);
    }

    let denied_count = denials.iter().flatten().count();
    let may_read_any = context.has_idle() || denied_count < context.partitions.len();
    let wait_max = wait_max(replicas, &reads, params);
    if wait_max.is_zero() || !may_read_any || is_enough(&reads, params) {
        return reads;
    }
    drop(reads);

    let mut deadline = env.now() + wait_max;
    let _waiting = WaitingFetch::count(&replicas.node.metrics);
    loop {
        // Register before the next read, so that no later append is missed.
        let waiter = FetchWaiter::new(params.bytes_min.max(1));
        let known_count = context.partitions.len();
        replicas.fetch_sessions.add_changed(context, &waiter, env.now());
        denials.extend(deny(&context.partitions[known_count..]));
        register(replicas, &context.partitions, &params.conditions, &waiter);

        let reads = read_all(replicas, context, &denials, params).await;
        if env.now() >= deadline || is_enough(&reads, params) {
            return reads;
        }

        // Bytes appended between registering and reading count twice. An extra read is better than a delayed response.
        waiter.add(total_bytes(&reads));
        let sleep = time_until_next_read(env, &reads, deadline);
        // A sleeping fetch must not keep files open.
        drop(reads);

        tokio::select! {
            biased;
            _ = env::timeout(env, sleep, waiter.woken()) => {}
            () = memory_release_requested() => deadline = env.now(),
        }
    }
}

/// Reads each partition once, in order, within the size limit of the whole fetch.
async fn read_all<E: Env>(
    replicas: &ReplicaManager<E>,
    context: &FetchContext,
    denials: &[Option<ErrorCode>],
    params: &FetchParams,
) -> Vec<PartitionRead<E>> {
    let conditions = &params.conditions;
    let mut reads = Vec::with_capacity(context.partitions.len());
    let mut bytes_left = params.bytes_max;
    let mut at_least_one = params.at_least_one;
    let mut aborted_count = 0;

    for (index, fetch) in context.partitions.iter().enumerate() {
        if let Some(Some(error)) = denials.get(index) {
            reads.push(PartitionRead::denied(*error));
            continue;
        }

        let watcher = context.watcher(index);
        let query =
            PartitionQuery { replicas, fetch, conditions, watcher, bytes_left, at_least_one, peeks: false };
        let read =
            if conditions.needs_records { fillers::read_past(&query).await } else { query.read().await };

        if read.size_bytes > 0 {
            bytes_left = bytes_left.saturating_sub(read.size_bytes);
            at_least_one = false;
        }
        aborted_count += read.aborted.as_ref().map_or(0, Vec::len);
        if aborted_count > ABORTED_COUNT_MAX {
            bytes_left = 0;
        }
        reads.push(read);
    }
    reads
}

/// Treats partitions that are not in the metadata as denied. The fetch then waits for its others, as in Apache Kafka.
fn deny_unknown<E: Env>(
    replicas: &ReplicaManager<E>,
    partitions: &[PartitionFetch],
    reads: &mut [PartitionRead<E>],
    denials: &mut Denials,
) {
    for (index, read) in reads.iter_mut().enumerate().filter(|(_, read)| read.partition.is_none()) {
        let image = replicas.metadata.image();
        let fetch = &partitions[index];
        let topic = fetch.topic.find(&image);
        if topic.is_some_and(|topic| topic.partitions.contains_key(&PartitionIndex(fetch.partition))) {
            continue;
        }

        denials.resize(partitions.len(), None);
        denials[index] = Some(read.error);
        read.ends_wait = false;
    }
}

/// Makes appends wake the fetch of a follower, and commits that of a consumer.
fn register<E: Env>(
    replicas: &ReplicaManager<E>,
    partitions: &[PartitionFetch],
    conditions: &ReadConditions,
    waiter: &Arc<FetchWaiter>,
) {
    for fetch in partitions {
        let Some(partition) = replicas.partition_by_key(&fetch.topic, fetch.partition) else { continue };
        match conditions.follower {
            Some(_) => partition.followers.add(waiter),
            None => partition.waiters.add(waiter),
        }
    }
}

/// How long a fetch may wait. As in Kafka, it waits for a download even if it would not wait for new records.
fn wait_max<E: Env>(
    replicas: &ReplicaManager<E>,
    reads: &[PartitionRead<E>],
    params: &FetchParams,
) -> Duration {
    if let Some(remote) = &replicas.remote
        && awaits_download(reads)
    {
        let download_wait =
            Duration::from_millis(remote.context.setting(broker_settings::REMOTE_FETCH_MAX_WAIT_MS));
        return params.wait_max.max(download_wait);
    }
    params.wait_max
}

/// How long a fetch may sleep. Nothing wakes it when a throttle or a stall ends, or when a download is given up.
fn time_until_next_read<E: Env>(env: &E, reads: &[PartitionRead<E>], deadline: Instant) -> Duration {
    let mut sleep = deadline.saturating_since(env.now());

    let throttled_until = reads.iter().filter_map(|read| read.throttled_until).min();
    mistakes::inject!(ThrottledFetchSleepsOn => let throttled_until = None);
    if let Some(until) = throttled_until {
        sleep = sleep.min(until.saturating_since(env.now()));
    }
    if reads.iter().any(|read| read.is_downloading) {
        sleep = sleep.min(DOWNLOAD_CHECK_INTERVAL);
    }
    if reads.iter().any(|read| read.activity == Activity::Stalled) {
        sleep = sleep.min(STALL_CHECK_INTERVAL);
    }
    sleep
}

fn is_enough<E: Env>(reads: &[PartitionRead<E>], params: &FetchParams) -> bool {
    if reads.iter().any(|read| read.ends_wait) {
        return true;
    }

    let filled_bytes: i64 = reads.iter().map(|read| read.filled_bytes as i64).sum();
    filled_bytes >= params.bytes_min && !awaits_download(reads)
}

/// Whether the response would be empty only because of a download.
fn awaits_download<E: Env>(reads: &[PartitionRead<E>]) -> bool {
    reads.iter().any(|read| read.is_downloading) && total_bytes(reads) == 0
}

fn total_bytes<E: Env>(reads: &[PartitionRead<E>]) -> i64 {
    reads.iter().map(|read| read.size_bytes as i64).sum()
}

/// A guard that counts a fetch as waiting until it is dropped.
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
