//! Acquires records for a share fetch, and waits until there are any.
//!
//! A fetch makes attempts until one has records, a partition has a new leader, or the time is over. In each attempt it:
//!
//! 1. Opens its share partitions and registers with them and their logs, so that it misses no later wake-up.
//! 2. Checks that the logs have the minimum of bytes. This locks nothing, so no lock runs out while a fetch waits.
//! 3. Reads each log from the first available offset, indexes the batches, and locks records in them.
//!
//! One fetch at a time does the third step for a share partition. Others would read the same records in vain.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use env::{Env, FileOf, Part};
use model::{ErrorCode, Instant, Offset};
use share::{AcquireRequest, Acquired, Limits, LogBatch, ShareError};

use super::batches::{BatchIndex, SelectedBatches};
use super::partition::SharePartition;
use super::{Member, NOT_LEADER, PartitionId, Shares};
use crate::logs::LogOwner;
use crate::metrics::Traffic;
use crate::replicas::{FetchWaiter, IsolationLevel, PartitionRead, ShareDelivery, read_shared};

/// The largest read of one partition. All of a read is verified, although the fetch may acquire little of it.
const READ_BYTES_MAX: u64 = 4 << 20;
/// How often a waiting fetch repeats its reads without a wake-up, because of stalled disks and failed downloads.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
const UNREADABLE: &str = "The broker failed to read the partition; see its log.";

/// A validated ShareFetch request.
pub(crate) struct ShareFetch {
    pub(crate) member: Member,
    pub(crate) session_epoch: i32,
    pub(crate) partitions: Vec<PartitionId>,
    pub(crate) limits: Limits,
    /// The records still to acquire. Each partition subtracts what it contributes.
    pub(crate) request: AcquireRequest,
    /// The bytes that the response can still take.
    pub(crate) bytes_max: u64,
    pub(crate) bytes_min: u64,
    pub(crate) wait_max: Duration,
}

/// The records that a fetch has acquired in one partition.
pub(crate) struct Fetched<E: Env> {
    pub(crate) acquired: Vec<Acquired>,
    /// The whole batches that contain those records.
    pub(crate) parts: Vec<Part<FileOf<E>>>,
    pub(crate) size_bytes: u64,
}

/// The partitions that have records or an error.
pub(crate) type FetchResults<E> = Vec<(PartitionId, Result<Fetched<E>, ShareError>)>;

/// A read of the log from the first offset that can be acquired.
struct AvailableRead<E: Env> {
    /// The offsets among which the fetch can find its records. The read may end before or after them.
    candidates: Range<Offset>,
    read: PartitionRead<E>,
}

impl<E: Env> Shares<E> {
    /// Runs a fetch. It stops waiting when a future of `memory_pressure` completes.
    pub(crate) async fn fetch<F: Future<Output = ()>>(
        self: &Arc<Self>,
        mut fetch: ShareFetch,
        memory_pressure: impl Fn() -> F,
    ) -> FetchResults<E> {
        let env = self.env();
        let isolation = self.isolation_level(&fetch.member.group_id);
        let mut deadline = env.now() + fetch.wait_max;

        loop {
            let waiter = FetchWaiter::new(1);
            let mut results = FetchResults::new();
            let now = env.now();
            let is_last_attempt = now >= deadline;

            let partitions = self.open_and_watch(&fetch, &waiter, now, &mut results);
            if is_last_attempt || self.has_min_bytes(&fetch, &partitions, isolation).await {
                for partition in &partitions {
                    match self.acquire(partition, &mut fetch, isolation).await {
                        Ok(None) => {}
                        Ok(Some(fetched)) => results.push((partition.id(), Ok(fetched))),
                        Err(error) => results.push((partition.id(), Err(error))),
                    }
                }
            }
            if ends_wait(&results)
                || is_last_attempt
                || !self.is_session_open(&fetch.member, fetch.session_epoch)
            {
                return results;
            }

            // Skipping aborted records wakes this very fetch. Yield, so that a long run of them starves no other task.
            records::pause().await;
            let wait = deadline.saturating_since(env.now()).min(CHECK_INTERVAL);
            tokio::select! {
                biased;
                _ = env::timeout(env, wait, waiter.woken()) => {}
                () = memory_pressure() => deadline = now,
            }
        }
    }

    /// Opens the share partitions of a fetch and registers `waiter` with them. Adds those that fail to `results`.
    fn open_and_watch(
        self: &Arc<Self>,
        fetch: &ShareFetch,
        waiter: &Arc<FetchWaiter>,
        now: Instant,
        results: &mut FetchResults<E>,
    ) -> Vec<Arc<SharePartition<E>>> {
        let mut partitions = Vec::new();
        for &id in &fetch.partitions {
            match self.open_partition(fetch.member.key(id)) {
                Ok(partition) => {
                    *partition.last_fetch_time.lock() = now;
                    partition.waiters.add(waiter);
                    partition.log.waiters.add(waiter);
                    partitions.push(partition);
                }
                Err(error) => results.push((id, Err(error))),
            }
        }
        partitions
    }

    /// Whether the logs have enough bytes to try acquiring. A single missing byte needs no read: acquiring finds out.
    async fn has_min_bytes(
        &self,
        fetch: &ShareFetch,
        partitions: &[Arc<SharePartition<E>>],
        isolation: IsolationLevel,
    ) -> bool {
        let mut missing_bytes = fetch.bytes_min.min(READ_BYTES_MAX);
        for partition in partitions {
            if missing_bytes <= 1 {
                break;
            }

            let Some(available) = self.read_available(partition, fetch, isolation).await else { continue };
            if available.read.ends_wait {
                return true;
            }
            missing_bytes = missing_bytes.saturating_sub(available.read.filled_bytes);
        }
        missing_bytes <= 1
    }

    /// Acquires records of one partition, and subtracts them from what `fetch` still needs.
    async fn acquire(
        &self,
        partition: &SharePartition<E>,
        fetch: &mut ShareFetch,
        isolation: IsolationLevel,
    ) -> Result<Option<Fetched<E>>, ShareError> {
        if fetch.request.record_count <= 0 || fetch.bytes_max == 0 {
            return Ok(None);
        }

        let _turn = partition.fetch_turn.lock().await;
        let Some(mut available) = self.read_available(partition, fetch, isolation).await else {
            return Ok(None);
        };
        let Some(index) = self.index_batches(partition, &mut available).await? else { return Ok(None) };

        let acquired = self.lock_records(partition, fetch, available.candidates.start, &index.batches);
        if acquired.is_empty() {
            return Ok(None);
        }

        let SelectedBatches { parts, size_bytes } = index.select(&acquired);
        fetch.request.record_count -= acquired.iter().map(Acquired::record_count).sum::<i64>();
        fetch.bytes_max = fetch.bytes_max.saturating_sub(size_bytes);
        self.replicas.count(Some(&partition.log), Traffic::BytesOut, size_bytes);
        Ok(Some(Fetched { acquired, parts, size_bytes }))
    }

    /// Reads from the first available offset. `None` if there is none, the state is not loaded, or the log is stalled.
    async fn read_available(
        &self,
        partition: &SharePartition<E>,
        fetch: &ShareFetch,
        isolation: IsolationLevel,
    ) -> Option<AvailableRead<E>> {
        let committed = partition.log.try_with(|log| log.log_start_offset()..log.high_watermark())?;
        let (next_offset, in_flight) = partition.with_delivery(|delivery| {
            delivery.archive_deleted(committed.start);
            (delivery.next_offset(&fetch.limits), delivery.offsets())
        })?;
        let offset = next_offset?;
        if offset >= committed.end {
            return None;
        }

        let request = partition.read_request(offset, fetch.bytes_max.min(READ_BYTES_MAX) as i32);
        let delivery = if offset < in_flight.end { ShareDelivery::Repeated } else { ShareDelivery::First };
        let read = read_shared(&self.replicas, &request, isolation, delivery).await;

        let new_record_count_max = fetch.request.record_count.min(fetch.limits.lock_count_max);
        Some(AvailableRead { candidates: offset..in_flight.end.plus(new_record_count_max), read })
    }

    /// Takes the records out of a read and finds their batches. `None` if it has no records.
    async fn index_batches(
        &self,
        partition: &SharePartition<E>,
        available: &mut AvailableRead<E>,
    ) -> Result<Option<BatchIndex<FileOf<E>>>, ShareError> {
        let AvailableRead { candidates, read } = available;
        match read.error {
            ErrorCode::None => {}
            // Retention has just deleted the records. The next attempt starts after them.
            ErrorCode::OffsetOutOfRange => return Ok(None),
            _ if !partition.is_current() => return Err(NOT_LEADER),
            code => return Err(ShareError::new(code, UNREADABLE)),
        }
        let Some(part) = read.parts.pop() else { return Ok(None) };
        let aborted = read.aborted.take().unwrap_or_default();

        // A corrupt offset in a header would look like a gap from compaction, and the records in it would be archived.
        if let Ok(index) = BatchIndex::scan(part, aborted, candidates.end).await
            && index.ends_by(read.high_watermark)
        {
            return Ok(Some(index));
        }

        if let Err(error) = storage::verify_again(&*partition.log, candidates.start, read.size_bytes).await {
            self.replicas.logs.failures.read_failed(&partition.log.topic_partition, &error);
        }
        Err(ShareError::new(ErrorCode::KafkaStorageError, UNREADABLE))
    }

    fn lock_records(
        &self,
        partition: &SharePartition<E>,
        fetch: &ShareFetch,
        read_offset: Offset,
        batches: &[LogBatch],
    ) -> Vec<Acquired> {
        let acquired = partition.with_delivery(|delivery| {
            // This check is under the delivery's mutex, so a session that closes after it releases these records too.
            if !partition.is_current() || !self.is_session_open(&fetch.member, fetch.session_epoch) {
                return Vec::new();
            }
            delivery.acquire(&fetch.request, read_offset, batches, &fetch.limits, self.env().now())
        });
        acquired.unwrap_or_default()
    }
}

/// Whether the client can act on the results at once. After any other error it would only repeat its fetch.
fn ends_wait<E: Env>(results: &FetchResults<E>) -> bool {
    results.iter().any(|(_, result)| match result {
        Ok(_) => true,
        Err(error) => error.code == ErrorCode::NotLeaderOrFollower,
    })
}
