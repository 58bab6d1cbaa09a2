//! Replica fetchers: one task for each broker that leads partitions which this broker follows.
//!
//! Each fetch starts at the log end offset, which also reports the follower's progress. The fetcher appends the records,
//! and truncates those that diverge from the leader's epochs (KIP-101). A partition that fails backs off; the others
//! continue.

mod epochs;
mod first_copy;
mod session;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use client::{ClientError, Connection};
use controller::MIRROR_FEATURE;
use env::Env;
use futures::FutureExt;
use model::{ErrorCode, Instant, LeaderEpoch, NodeId, Offset};
use parking_lot::Mutex;
use records::Batches;
use replication::{EpochEnd, OutOfRange};
use storage::{AppendError, LogAccess, LogError};
use tokio::sync::Notify;
use wire::fetch_request::{FetchPartition, ReplicaState};
use wire::fetch_response::PartitionData;
use wire::{FetchRequest, Records};

use super::Logs;
use super::partition::{FollowedLeader, Partition};
use super::peers::{FULL_FOLLOWER_BYTES_MAX, connect};
use super::throttle::ReplicationThrottle;
use super::truncation::{Truncation, Truncations};
use crate::context::NodeContext;
use crate::logs::{LogOwner, PartitionKey};
use crate::raft::MetadataCache;
use epochs::{epochs_in_gaps, leader_log_range};
use session::FollowerSession;

/// How long a follower waits after a failure (`replica.fetch.backoff.ms`).
const BACKOFF: Duration = Duration::from_secs(1);
/// A partition's first backoff, which doubles up to [`BACKOFF`]. It is short because the new leader usually just lacks
/// the latest metadata, and writes wait meanwhile.
const BACKOFF_MIN: Duration = Duration::from_millis(20);
/// How long the leader may wait for new records (`replica.fetch.wait.max.ms`).
const WAIT_MAX: Duration = Duration::from_millis(500);
/// The size limit for a partition (`replica.fetch.max.bytes`).
pub(super) const PARTITION_BYTES_MAX: i32 = 1 << 20;

/// The errors of a leader whose fetch session is lost or out of step. The next request is a full fetch.
const SESSION_ERRORS: [ErrorCode; 2] =
    [ErrorCode::FetchSessionIdNotFound, ErrorCode::InvalidFetchSessionEpoch];

/// Fetches partitions from one leader.
struct ReplicaFetcher<E: Env> {
    leader: NodeId,
    partitions: Mutex<BTreeMap<PartitionKey, Arc<Partition<E>>>>,
    changed: Notify,
    /// The broker epoch of the leader.
    broker_epoch: AtomicI64,
    /// Notified when the leader's broker epoch changes. A host that lost power does not close its connections, so a
    /// pending fetch would otherwise wait for its timeout.
    restarted: Notify,
}

/// The fetchers of this broker, one for each leader that it follows.
pub(super) struct FetcherManager<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    logs: Arc<Logs<E>>,
    truncations: Arc<Truncations<E>>,
    throttle: ReplicationThrottle<E>,
    fetchers: Mutex<BTreeMap<NodeId, Arc<ReplicaFetcher<E>>>>,
}

impl<E: Env> FetcherManager<E> {
    pub(super) fn new(
        node: &Arc<NodeContext<E>>,
        metadata: &Arc<MetadataCache>,
        logs: &Arc<Logs<E>>,
        truncations: &Arc<Truncations<E>>,
    ) -> Self {
        Self {
            node: Arc::clone(node),
            metadata: Arc::clone(metadata),
            logs: Arc::clone(logs),
            truncations: Arc::clone(truncations),
            throttle: ReplicationThrottle::of_follower(node, metadata),
            fetchers: Mutex::default(),
        }
    }

    /// Starts fetching a partition from the leader that it now [follows](Partition::follow). The previous fetcher drops
    /// it by itself.
    pub(crate) fn fetch(self: &Arc<Self>, partition: &Arc<Partition<E>>, leader: NodeId) {
        let mut fetchers = self.fetchers.lock();
        let fetcher = fetchers.entry(leader).or_insert_with(|| {
            let fetcher = Arc::new(ReplicaFetcher {
                leader,
                partitions: Mutex::default(),
                changed: Notify::new(),
                broker_epoch: AtomicI64::new(-1),
                restarted: Notify::new(),
            });
            self.node.spawn("follow", Arc::clone(&fetcher).run(Arc::clone(self)));
            fetcher
        });
        let broker_epoch =
            self.metadata.image().cluster.brokers.get(&leader).map_or(-1, |leader| leader.epoch.0);
        if fetcher.broker_epoch.swap(broker_epoch, Ordering::Relaxed) != broker_epoch {
            fetcher.restarted.notify_one();
        }
        fetcher.partitions.lock().insert(partition.key(), Arc::clone(partition));
        fetcher.changed.notify_one();
    }

    /// Removes all partitions from all fetchers.
    pub(crate) fn clear(&self) {
        for fetcher in self.fetchers.lock().values() {
            fetcher.partitions.lock().clear();
        }
    }

    /// Whether a broker has registered with a feature that Apache Kafka lacks.
    fn is_ottla(&self, broker: NodeId) -> bool {
        let image = self.metadata.image();
        image.cluster.brokers.get(&broker).is_some_and(|broker| broker.features.contains_key(MIRROR_FEATURE))
    }
}

/// A partition in a fetch request, and the leader epoch in which it was requested.
struct RequestedPartition<E: Env> {
    partition: Arc<Partition<E>>,
    following: FollowedLeader,
}

impl<E: Env> ReplicaFetcher<E> {
    async fn run(self: Arc<Self>, manager: Arc<FetcherManager<E>>) {
        // The end and the length of the backoff of each partition that failed recently.
        let mut backoff: HashMap<PartitionKey, (Instant, Duration)> = HashMap::new();
        let mut connection = None;
        let (throttle, own_id) = (&manager.throttle, manager.node.config.node_id);
        // The partition that last got records. The next fetch starts after it, so that none starves when responses are
        // full.
        let mut last = None;
        // Fetches must carry the broker epoch, because a restarted follower may have lost records.
        manager.node.registered().await;
        loop {
            let now = manager.node.env.now();
            backoff.retain(|_, (until, _)| *until + BACKOFF > now);
            let backoff_end = backoff.values().map(|(until, _)| *until).filter(|until| *until > now).min();
            let throttled_until = throttle.throttled_until();
            let is_paused = |key: &PartitionKey, partition: &Partition<E>| {
                backoff.get(key).is_some_and(|(until, _)| *until > now)
                    || throttled_until.is_some() && throttle.applies_to(partition, own_id)
            };
            let requested = self.fetchable(is_paused);
            if requested.is_empty() {
                let next = backoff_end.into_iter().chain(throttled_until).min();
                let wait = async {
                    match next {
                        Some(until) => manager.node.env.sleep_until(until).await,
                        None => std::future::pending().await,
                    }
                };
                tokio::select! {
                    biased;
                    () = self.changed.notified() => {}
                    () = wait => {}
                }
                continue;
            }
            let wait_max =
                backoff_end.map_or(WAIT_MAX, |at| at.saturating_since(now).clamp(BACKOFF_MIN, WAIT_MAX));
            match self.fetch_once(&manager, &mut connection, &requested, wait_max, &mut last).await {
                Ok(_) if manager.node.env.buggify(200) => connection = None,
                Ok(_) if manager.node.env.buggify(50) => manager.node.env.sleep(BACKOFF / 8).await,
                Ok(failed) => {
                    for key in failed {
                        let delay =
                            backoff.get(&key).map_or(BACKOFF_MIN, |(_, delay)| BACKOFF.min(*delay * 2));
                        backoff.insert(key, (manager.node.env.now() + delay, delay));
                    }
                }
                Err(error) => {
                    tracing::debug!(leader = self.leader.0, %error, "failed to fetch from the leader; retrying");
                    connection = None;
                    manager.node.env.sleep(BACKOFF).await;
                }
            }
        }
    }

    /// The partitions that still follow this leader and are not paused.
    fn fetchable(
        &self,
        is_paused: impl Fn(&PartitionKey, &Partition<E>) -> bool,
    ) -> BTreeMap<PartitionKey, RequestedPartition<E>> {
        let mut requested = BTreeMap::new();
        self.partitions.lock().retain(|key, partition| {
            let following = partition.following().filter(|following| following.leader == self.leader);
            if let Some(following) = following.filter(|_| !is_paused(key, partition)) {
                requested.insert(*key, RequestedPartition { partition: Arc::clone(partition), following });
            }
            following.is_some()
        });
        requested
    }

    /// Fetches once. Returns the partitions that have failed.
    async fn fetch_once(
        &self,
        manager: &Arc<FetcherManager<E>>,
        connection: &mut Option<(Connection<E>, FollowerSession)>,
        requested: &BTreeMap<PartitionKey, RequestedPartition<E>>,
        wait_max: Duration,
        last: &mut Option<PartitionKey>,
    ) -> Result<Vec<PartitionKey>, ClientError> {
        let unflushed = flush_due(manager, requested).await;
        if !unflushed.is_empty() {
            return Ok(unflushed);
        }
        let (connection, session) = match connection {
            Some(connected) if !connected.0.is_closed() => connected,
            connection => {
                // Earlier restarts do not affect the new connection.
                self.restarted.notified().now_or_never();
                connection.insert((
                    connect(&manager.node, &manager.metadata, self.leader).await?,
                    FollowerSession::default(),
                ))
            }
        };
        let is_after_last = |key: &PartitionKey| last.is_some_and(|last| *key > last);
        let rotated = requested.iter().filter(|(key, _)| is_after_last(key));
        let rotated = rotated.chain(requested.iter().filter(|(key, _)| !is_after_last(key)));
        let mut reported_full = BTreeSet::new();
        let fetch = rotated.map(|(key, RequestedPartition { partition, following })| {
            let (fetch_offset, epoch, log_start, is_full) = partition.with(|log| {
                (
                    log.log_end_offset(),
                    log.leader_epochs().latest(),
                    log.log_start_offset(),
                    log.space().is_full(),
                )
            });
            reported_full.extend(is_full.then_some(*key));
            let fetch = FetchPartition {
                partition: key.1,
                current_leader_epoch: following.epoch.0,
                fetch_offset: fetch_offset.0,
                last_fetched_epoch: epoch.unwrap_or(LeaderEpoch::NONE).0,
                log_start_offset: log_start.0,
                partition_max_bytes: if is_full { FULL_FOLLOWER_BYTES_MAX } else { PARTITION_BYTES_MAX },
                ..FetchPartition::default()
            };
            (*key, fetch)
        });
        let leader_count = manager.fetchers.lock().len();
        let request = FetchRequest {
            replica_state: ReplicaState {
                replica_id: manager.node.config.node_id.0,
                replica_epoch: manager.node.epoch().0,
            },
            max_wait_ms: wait_max.as_millis() as i32,
            min_bytes: 1,
            max_bytes: manager.node.config.memory.replica_fetch_bytes(leader_count),
            ..FetchRequest::default()
        };
        let request = session.build_request(request, fetch, |key| requested.contains_key(key));
        let response = tokio::select! {
            biased;
            () = self.restarted.notified() => {
                return Err(ClientError::NotAvailable(format!("broker {} was restarted", self.leader)));
            }
            response = connection.request(&request, manager.node.config.request_timeout) => response?,
        };
        session.on_response(&response);
        if SESSION_ERRORS.contains(&ErrorCode::from_code(response.error_code)) {
            return Ok(Vec::new());
        }
        ClientError::check(|| format!("fetch from broker {}", self.leader), response.error_code, None)?;
        let mut appended_to = Vec::new();
        for topic in &response.responses {
            let with_records =
                topic.partitions.iter().filter(|data| data.records.as_ref().is_some_and(has_bytes));
            let requested =
                with_records.filter_map(|data| requested.get(&(topic.topic_id, data.partition_index)));
            appended_to.extend(requested.map(|requested| Arc::clone(&requested.partition)));
        }
        manager.logs.create_logs(appended_to).await;
        let responses = response.responses.into_iter().flat_map(|topic| {
            topic.partitions.into_iter().map(move |data| ((topic.topic_id, data.partition_index), data))
        });
        // Truncations come first: those logs wait for a shared checkpoint, and the appends may take long.
        let (diverged, others): (Vec<_>, Vec<_>) =
            responses.partition(|(_, data)| data.error_code == 0 && data.diverging_epoch.epoch >= 0);
        let (mut truncations, mut failed) = (Vec::new(), Vec::new());
        let mut fail = |key, partition: &Partition<E>, following, reason: String| {
            // Ignore failures from an epoch that is over.
            if partition.follows(following) {
                tracing::debug!(partition = %partition.at, reason, "failed to replicate a partition; backing off");
                failed.push(key);
            }
        };
        for (key, data) in diverged {
            let Some(RequestedPartition { partition, following }) = requested.get(&key) else { continue };
            let Some(truncation) = Truncation::begin_as_follower(partition, *following) else { continue };
            let end = common_end(partition, &data);
            if let Err(error) = truncation.truncate_to(&manager.node.env, *following, end).await {
                manager.logs.failures.log_failed(&partition.at, &error);
                fail(key, partition, *following, error.to_string());
            }
            manager.logs.failures.queue_corrupt_segments(&**partition);
            truncations.push(truncation);
        }
        manager.truncations.checkpoint(truncations).await;
        for (key, data) in others {
            let Some(RequestedPartition { partition, following }) = requested.get(&key) else { continue };
            if let Some(bytes) =
                data.records.as_ref().filter(|records| has_bytes(records)).and_then(Records::as_bytes)
            {
                *last = Some(key);
                let (own_id, size_bytes) = (manager.node.config.node_id, bytes.len() as u64);
                manager.throttle.record(partition, own_id, size_bytes);
            }
            // Apache Kafka sends a full follower one batch anyway; Ottla sends it only what a marker waits for.
            let precede_marker = reported_full.contains(&key) && manager.is_ottla(self.leader);
            let processed =
                process_partition(manager, connection, partition, *following, data, precede_marker);
            if let Err(reason) = processed.await {
                fail(key, partition, *following, reason);
            }
        }
        Ok(failed)
    }
}

/// Flushes the logs that `flush.messages` requires to be flushed, for example after this node was their leader. The
/// leader treats everything before a follower's fetch offset as flushed. Returns the partitions that have failed.
async fn flush_due<E: Env>(
    manager: &FetcherManager<E>,
    requested: &BTreeMap<PartitionKey, RequestedPartition<E>>,
) -> Vec<PartitionKey> {
    let mut failed = Vec::new();
    for (key, RequestedPartition { partition, .. }) in requested {
        if partition.with(|log| log.unflushed_count() >= log.config().flush_messages)
            && manager.logs.flush_all(partition).await.is_err()
        {
            failed.push(*key);
        }
    }
    failed
}

fn has_bytes(records: &Records) -> bool {
    records.as_bytes().is_some_and(|bytes| !bytes.is_empty())
}

/// The offset to truncate to, for a response with a diverging epoch.
fn common_end<E: Env>(partition: &Partition<E>, data: &PartitionData) -> Offset {
    let diverging = &data.diverging_epoch;
    let leader = EpochEnd { epoch: LeaderEpoch(diverging.epoch), end: Offset(diverging.end_offset) };
    partition.with(|log| {
        let own = log.epoch_end_offset(leader.epoch).map(EpochEnd::from);
        let end = replication::truncation_offset(leader, own, log.log_start_offset());
        mistakes::inject!(FollowerCutsToItsHighWatermark if own.is_some() => return end.min(leader.end).min(log.high_watermark()));
        end
    })
}

/// Rejects leader epochs that decrease or exceed the leader's. The CRC does not cover them, and a log that ends in an epoch that
/// the leader does not know can never fetch again.
fn check_epochs<E: Env>(
    partition: &Partition<E>,
    following: FollowedLeader,
    records: &Bytes,
) -> Result<(), String> {
    if records.is_empty() {
        return Ok(());
    }
    let last = partition.with(|log| log.leader_epochs().epoch_of(log.log_end_offset().plus(-1)));
    let mut last = last.unwrap_or(LeaderEpoch::NONE);
    for header in Batches::new(records).flatten().map(|batch| batch.header) {
        let (offset, epoch) = (header.base_offset, header.leader_epoch);
        if epoch != LeaderEpoch::NONE && !(last..=following.epoch).contains(&epoch) {
            return Err(format!(
                "the batch at offset {offset} has leader epoch {epoch}, not one from {last} to {}",
                following.epoch
            ));
        }
        last = last.max(epoch);
    }
    Ok(())
}

/// Warns, at exponentially growing intervals, that the leader sends corrupt batches or cannot read its log.
fn report_stall<E: Env>(partition: &Partition<E>, following: FollowedLeader, error: &dyn std::fmt::Display) {
    let attempts = partition.stalled_fetch_count.fetch_add(1, Ordering::Relaxed).wrapping_add(1);
    if attempts.is_power_of_two() {
        let offset = partition.with(|log| log.log_end_offset());
        tracing::warn!(partition = %partition.at, leader = following.leader.0, offset = offset.0, %error, attempts,
            "failed to replicate corrupt or unreadable records of the leader; retrying until the leader has repaired them");
    }
}

/// Processes the response for one partition that has no diverging epoch.
async fn process_partition<E: Env>(
    manager: &FetcherManager<E>,
    connection: &Connection<E>,
    partition: &Arc<Partition<E>>,
    following: FollowedLeader,
    data: PartitionData,
    precede_marker: bool,
) -> Result<(), String> {
    let storage_failed = |error: LogError| {
        manager.logs.failures.log_failed(&partition.at, &error);
        error.to_string()
    };
    match ErrorCode::from_code(data.error_code) {
        ErrorCode::None => {
            let records = match data.records {
                Some(Records::Bytes(bytes)) => bytes,
                _ => Bytes::new(),
            };
            let (high_watermark, log_start) = (Offset(data.high_watermark), Offset(data.log_start_offset));
            if first_copy::must_restart(manager, partition, following.leader, (&records, high_watermark)) {
                let Some(truncation) = Truncation::begin_as_follower(partition, following) else {
                    return Ok(());
                };
                tracing::info!(partition = %partition.at, leader = following.leader.0,
                    "restarting the first copy of a compacted partition, because its leader may have removed tombstones or \
                     markers of the records copied so far");
                let truncated =
                    truncation.truncate_fully_and_start_at(&manager.node.env, following, log_start).await;
                manager.truncations.checkpoint(vec![truncation]).await;
                return truncated.map_err(storage_failed);
            }
            // The leader's log may start within a batch. If this log was truncated to that offset, because the leader
            // knows no earlier end of its old epoch, the leader has deleted all records that remain here.
            let (start, end) = partition.with(|log| (log.log_start_offset(), log.log_end_offset()));
            if (start == end || end <= log_start)
                && let Some(Ok(first)) = Batches::new(&records).next()
                && first.header.base_offset < end
            {
                let Some(truncation) = Truncation::begin_as_follower(partition, following) else {
                    return Ok(());
                };
                let truncated = truncation
                    .truncate_fully_and_start_at(&manager.node.env, following, first.header.base_offset)
                    .await;
                manager.truncations.checkpoint(vec![truncation]).await;
                truncated.map_err(storage_failed)?;
            }
            if let Err(reason) = check_epochs(partition, following, &records) {
                report_stall(partition, following, &reason);
                return Err(reason);
            }
            let epochs = epochs_in_gaps(&manager.node, connection, partition, following, &records).await;
            let epochs = epochs.map_err(|error| error.to_string())?;
            let replicated = partition
                .replicate(following, (&records, precede_marker), &epochs, high_watermark, log_start)
                .await;
            let info = replicated.map_err(|error| {
                if matches!(error, AppendError::Invalid(_) | AppendError::UnexpectedOffset { .. }) {
                    report_stall(partition, following, &error);
                }
                manager.logs.failures.append_failed(&partition.at, &error);
                error.to_string()
            })?;
            let Some(info) = info else { return Ok(()) };
            partition.stalled_fetch_count.store(0, Ordering::Relaxed);
            if info.has_rolled {
                manager.logs.flush_soon(partition);
            }
            // Epoch starts in offset gaps cannot be recovered from the batches, so they need a flush.
            match info.is_flush_due || epochs.latest().is_some() {
                true => manager
                    .logs
                    .flush(partition, info.last_offset.plus(1))
                    .await
                    .map_err(|error| error.to_string()),
                false => Ok(()),
            }
        }
        ErrorCode::OffsetOutOfRange => {
            let leader_range = leader_log_range(&manager.node, connection, partition, following).await;
            let leader_range = leader_range.map_err(|error| error.to_string())?;
            let end = partition.with(|log| log.log_end_offset());
            let Some(truncation) = Truncation::begin_as_follower(partition, following) else { return Ok(()) };
            let truncated = match replication::out_of_range(end, leader_range) {
                OutOfRange::TruncateTo(offset) => {
                    truncation.truncate_to(&manager.node.env, following, offset).await
                }
                OutOfRange::RestartAt(offset) => {
                    truncation.truncate_fully_and_start_at(&manager.node.env, following, offset).await
                }
                OutOfRange::Retry => return Ok(()),
            };
            manager.logs.failures.queue_corrupt_segments(&**partition);
            manager.truncations.checkpoint(vec![truncation]).await;
            truncated.map_err(storage_failed)
        }
        error @ (ErrorCode::CorruptMessage | ErrorCode::KafkaStorageError) => {
            report_stall(partition, following, &error);
            Err(error.to_string())
        }
        // Usually the metadata of a new leader has not arrived yet.
        error => Err(error.to_string()),
    }
}
