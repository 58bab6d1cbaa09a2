//! Acquires records for a share fetch, and waits until there are any.

use std::sync::Arc;
use std::time::Duration;

use env::{Env, FileOf, Part};
use model::{ErrorCode, Offset};
use share::{Acquired, Demand, Limits, Refusal};

use super::batches::Batches;
use super::partition::SharePartition;
use super::{Member, NOT_LEADER, PartitionId, Shares};
use crate::logs::LogOwner;
use crate::metrics::Traffic;
use crate::replicas::{FetchWaiter, PartitionFetch, PartitionRead, TopicKey, read_shared};

/// Bounds what is verified for one partition, of which a fetch may acquire little.
const READ_BYTES_MAX: u64 = 4 << 20;
/// How often a waiting fetch repeats its reads, for stalled disks and failed downloads.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
const UNREADABLE: &str = "The broker failed to read the partition; see its log.";

pub(crate) struct ShareFetch {
    pub(crate) member: Member,
    pub(crate) session_epoch: i32,
    pub(crate) partitions: Vec<PartitionId>,
    pub(crate) limits: Limits,
    /// What is left of it, as of `bytes_max`.
    pub(crate) demand: Demand,
    pub(crate) bytes_max: u64,
    pub(crate) bytes_min: u64,
    pub(crate) wait_max: Duration,
}

pub(crate) struct Fetched<E: Env> {
    pub(crate) acquired: Vec<Acquired>,
    pub(crate) parts: Vec<Part<FileOf<E>>>,
    pub(crate) size_bytes: u64,
}

type Results<E> = Vec<(PartitionId, Result<Fetched<E>, Refusal>)>;

impl<E: Env> Shares<E> {
    /// The partitions that have records or an error. A wait ends early when the future of `memory_wanted` completes.
    pub(crate) async fn fetch<F: Future<Output = ()>>(
        self: &Arc<Self>,
        mut fetch: ShareFetch,
        memory_wanted: impl Fn() -> F,
    ) -> Results<E> {
        let env = self.env();
        let reads_committed = self.reads_committed(&fetch.member.group_id);
        let mut deadline = env.now() + fetch.wait_max;
        loop {
            let waiter = FetchWaiter::new(1);
            let mut results = Results::new();
            let mut opened = Vec::new();
            let now = env.now();
            for id in &fetch.partitions {
                match self.open(fetch.member.key(*id)) {
                    Ok(shared) => {
                        *shared.used_at.lock() = now;
                        shared.waiters.add(&waiter);
                        shared.log.waiters.add(&waiter);
                        opened.push((*id, shared));
                    }
                    Err(refusal) => results.push((*id, Err(refusal))),
                }
            }
            if now >= deadline || self.has_min_bytes(&fetch, &opened, reads_committed).await {
                for (id, shared) in &opened {
                    let fetched = self.acquire(shared, &mut fetch, reads_committed).await;
                    results.extend(fetched.transpose().map(|result| (*id, result)));
                }
            }
            // The client can do something about a new leader at once.
            let is_done =
                results.iter().any(|(_, result)| result.as_ref().err().is_none_or(|it| it.0 == NOT_LEADER.0));
            if is_done || now >= deadline || !self.is_open(&fetch.member, fetch.session_epoch) {
                return results;
            }
            // Skipping aborted records wakes this fetch itself.
            records::pause().await;
            tokio::select! {
                biased;
                _ = env::timeout(env, deadline.saturating_since(env.now()).min(CHECK_INTERVAL), waiter.woken()) => {}
                () = memory_wanted() => deadline = now,
            }
        }
    }

    async fn has_min_bytes(
        &self,
        fetch: &ShareFetch,
        opened: &[(PartitionId, Arc<SharePartition<E>>)],
        reads_committed: bool,
    ) -> bool {
        let mut missing = fetch.bytes_min.min(READ_BYTES_MAX);
        for (_, shared) in opened {
            if missing > 1
                && let Some((_, read)) = self.read(shared, fetch, reads_committed).await
            {
                missing = if read.ends_wait { 0 } else { missing.saturating_sub(read.filled_bytes) };
            }
        }
        missing <= 1
    }

    /// Reads from the first offset that can be acquired. Returns the offsets that the fetch may need too.
    async fn read(
        &self,
        shared: &SharePartition<E>,
        fetch: &ShareFetch,
        reads_committed: bool,
    ) -> Option<(std::ops::Range<i64>, PartitionRead<E>)> {
        let (log_start, high_watermark) =
            shared.log.try_with(|log| (log.log_start_offset().0, log.high_watermark().0))?;
        let (from, known_end) = shared.change(|delivery| {
            delivery.start_at(log_start);
            Some((
                delivery.next_offset(&fetch.limits).filter(|from| *from < high_watermark)?,
                delivery.offsets().end,
            ))
        })??;
        let request = PartitionFetch {
            topic: TopicKey::Id(shared.key.topic_id),
            partition: shared.key.partition,
            current_leader_epoch: shared.epoch.0,
            fetch_offset: from,
            last_fetched_epoch: -1,
            log_start_offset: -1,
            max_bytes: fetch.bytes_max.min(READ_BYTES_MAX) as i32,
        };
        let read = read_shared(&self.replicas, &request, reads_committed, from < known_end).await;
        Some((from..known_end + fetch.demand.record_count.min(fetch.limits.lock_count_max), read))
    }

    async fn acquire(
        &self,
        shared: &SharePartition<E>,
        fetch: &mut ShareFetch,
        reads_committed: bool,
    ) -> Result<Option<Fetched<E>>, Refusal> {
        if fetch.demand.record_count <= 0 || fetch.bytes_max == 0 {
            return Ok(None);
        }
        let _turn = shared.reading.lock().await;
        let Some((offsets, mut read)) = self.read(shared, fetch, reads_committed).await else {
            return Ok(None);
        };
        let part = match (read.error, read.parts.pop()) {
            (ErrorCode::None, Some(part)) => part,
            (ErrorCode::None | ErrorCode::OffsetOutOfRange, _) => return Ok(None),
            _ if !shared.is_current() => return Err(NOT_LEADER),
            (error, _) => return Err((error, UNREADABLE)),
        };
        let found = Batches::of(part, read.aborted.take().unwrap_or_default(), offsets.end).await;
        // A wrong offset in a header would archive the records before it.
        let Some(found) =
            found.ok().filter(|it| it.batches.iter().all(|batch| batch.offsets.end <= read.high_watermark))
        else {
            if let Err(error) =
                storage::verify_again(&*shared.log, Offset(offsets.start), read.size_bytes).await
            {
                self.replicas.logs.failures.read_failed(&shared.log.topic_partition, &error);
            }
            return Err((ErrorCode::KafkaStorageError, UNREADABLE));
        };
        // Under the lock, so that closing the session releases what is acquired here.
        let acquired = shared.change(|delivery| {
            let is_allowed = shared.is_current() && self.is_open(&fetch.member, fetch.session_epoch);
            is_allowed.then(|| {
                delivery.acquire(
                    &fetch.demand,
                    offsets.start,
                    &found.batches,
                    &fetch.limits,
                    self.env().now(),
                )
            })
        });
        let Some(acquired) = acquired.flatten().filter(|it| !it.is_empty()) else { return Ok(None) };
        let (parts, size_bytes) = found.with(&acquired);
        fetch.demand.record_count -= acquired.iter().map(|it| it.offsets.end - it.offsets.start).sum::<i64>();
        fetch.bytes_max = fetch.bytes_max.saturating_sub(size_bytes);
        self.replicas.count(Some(&shared.log), Traffic::BytesOut, size_bytes);
        Ok(Some(Fetched { acquired, parts, size_bytes }))
    }
}
