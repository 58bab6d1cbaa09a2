//! Followers: one task for each broker that leads partitions which are kept here too.
//!
//! A round asks the leader for everything behind each log's end, which also says how far this node is, appends what comes,
//! and cuts off what the leader never had (KIP-101, by epochs alone). A partition that fails waits a while; the others go on.

mod epochs;
mod session;

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use client::{ClientError, Connection};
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
use super::partition::{Following, Partition};
use super::peers::connect;
use super::throttle::ReplicationThrottle;
use super::truncation::{Cut, Truncations};
use crate::context::NodeContext;
use crate::logs::{LogOwner, PartitionKey};
use crate::raft::MetadataCache;
use epochs::{epochs_in_holes, log_of_leader};
use session::FollowerSession;

/// How long a follower waits after a failure (`replica.fetch.backoff.ms`).
const BACKOFF: Duration = Duration::from_secs(1);
/// How long a partition rests after its first one, and twice as long each time up to that. Mostly its leader has only not
/// heard yet that it leads, and writes wait meanwhile.
const REST_MIN: Duration = Duration::from_millis(20);
/// How long a leader may wait for news (`replica.fetch.wait.max.ms`).
const WAIT_MAX: Duration = Duration::from_millis(500);
/// How much is fetched of one partition, and in all (`replica.fetch.max.bytes`, `replica.fetch.response.max.bytes`).
const PARTITION_BYTES_MAX: i32 = 1 << 20;
const RESPONSE_BYTES_MAX: i32 = 10 << 20;

/// What a leader says that has forgotten a session, or remembers it otherwise: it is told all again.
const SESSION_ERRORS: [ErrorCode; 2] =
    [ErrorCode::FetchSessionIdNotFound, ErrorCode::InvalidFetchSessionEpoch];

/// One broker, and what is fetched from it.
struct Source<E: Env> {
    leader: NodeId,
    partitions: Mutex<BTreeMap<PartitionKey, Arc<Partition<E>>>>,
    changed: Notify,
    /// The leader's process that is fetched from.
    process: AtomicI64,
    /// There is another one: who waits for an answer of the last may wait for long, as a host that lost its power says
    /// nothing.
    restarted: Notify,
}

/// The fetchers of this broker, one for each leader that it follows.
pub(super) struct FetcherManager<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    logs: Arc<Logs<E>>,
    truncations: Arc<Truncations<E>>,
    throttle: ReplicationThrottle<E>,
    sources: Mutex<BTreeMap<NodeId, Arc<Source<E>>>>,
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
            sources: Mutex::default(),
        }
    }

    /// Fetches a partition from the leader that it [follows](Partition::follow) now. Whom it followed before finds out by
    /// itself.
    pub(crate) fn fetch(self: &Arc<Self>, partition: &Arc<Partition<E>>, leader: NodeId) {
        let mut sources = self.sources.lock();
        let source = sources.entry(leader).or_insert_with(|| {
            let source = Arc::new(Source {
                leader,
                partitions: Mutex::default(),
                changed: Notify::new(),
                process: AtomicI64::new(-1),
                restarted: Notify::new(),
            });
            self.node.spawn("follow", Arc::clone(&source).run(Arc::clone(self)));
            source
        });
        let process = self.metadata.image().cluster.brokers.get(&leader).map_or(-1, |leader| leader.epoch.0);
        if source.process.swap(process, Ordering::Relaxed) != process {
            source.restarted.notify_one();
        }
        source.partitions.lock().insert(partition.key(), Arc::clone(partition));
        source.changed.notify_one();
    }

    /// Lets go of all partitions.
    pub(crate) fn clear(&self) {
        for source in self.sources.lock().values() {
            source.partitions.lock().clear();
        }
    }
}

/// A partition as it was asked for.
struct Asked<E: Env> {
    partition: Arc<Partition<E>>,
    following: Following,
}

impl<E: Env> Source<E> {
    async fn run(self: Arc<Self>, manager: Arc<FetcherManager<E>>) {
        // The partitions that have failed lately: until when each rests, and for how long.
        let mut resting: HashMap<PartitionKey, (Instant, Duration)> = HashMap::new();
        let mut connection = None;
        let (throttle, own_id) = (&manager.throttle, manager.node.config.node_id);
        // Who got records last. The next round begins behind it, so that none starves when a response is full.
        let mut last = None;
        // A leader has to know whose records it counts: a process that ended may have lost some.
        manager.node.registered().await;
        loop {
            let now = manager.node.env.now();
            resting.retain(|_, (until, _)| *until + BACKOFF > now);
            let rested_at = resting.values().map(|(until, _)| *until).filter(|until| *until > now).min();
            let spent_until = throttle.spent_until();
            let rests = |key: &PartitionKey, partition: &Partition<E>| {
                resting.get(key).is_some_and(|(until, _)| *until > now)
                    || spent_until.is_some() && throttle.holds_for(partition, own_id)
            };
            let asked = self.asked(rests);
            if asked.is_empty() {
                let next = rested_at.into_iter().chain(spent_until).min();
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
                rested_at.map_or(WAIT_MAX, |at| at.saturating_since(now).clamp(REST_MIN, WAIT_MAX));
            match self.round(&manager, &mut connection, &asked, wait_max, &mut last).await {
                Ok(_) if manager.node.env.buggify(200) => connection = None,
                Ok(_) if manager.node.env.buggify(50) => manager.node.env.sleep(BACKOFF / 8).await,
                Ok(failed) => {
                    for key in failed {
                        let rest = resting.get(&key).map_or(REST_MIN, |(_, rest)| BACKOFF.min(*rest * 2));
                        resting.insert(key, (manager.node.env.now() + rest, rest));
                    }
                }
                Err(error) => {
                    tracing::debug!(leader = self.leader.0, %error, "fetch from a leader");
                    connection = None;
                    manager.node.env.sleep(BACKOFF).await;
                }
            }
        }
    }

    /// The partitions that still follow this leader, but for those that rest.
    fn asked(
        &self,
        rests: impl Fn(&PartitionKey, &Partition<E>) -> bool,
    ) -> BTreeMap<PartitionKey, Asked<E>> {
        let mut asked = BTreeMap::new();
        self.partitions.lock().retain(|key, partition| {
            let following = partition.following().filter(|following| following.leader == self.leader);
            if let Some(following) = following.filter(|_| !rests(key, partition)) {
                asked.insert(*key, Asked { partition: Arc::clone(partition), following });
            }
            following.is_some()
        });
        asked
    }

    /// Fetches once. Returns the partitions that have failed.
    async fn round(
        &self,
        manager: &Arc<FetcherManager<E>>,
        connection: &mut Option<(Connection<E>, FollowerSession)>,
        asked: &BTreeMap<PartitionKey, Asked<E>>,
        wait_max: Duration,
        last: &mut Option<PartitionKey>,
    ) -> Result<Vec<PartitionKey>, ClientError> {
        let unflushed = flush_due(manager, asked).await;
        if !unflushed.is_empty() {
            return Ok(unflushed);
        }
        let (connection, session) = match connection {
            Some(connected) if !connected.0.is_closed() => connected,
            connection => {
                // What was restarted before is what is connected to now.
                self.restarted.notified().now_or_never();
                connection.insert((
                    connect(&manager.node, &manager.metadata, self.leader).await?,
                    FollowerSession::default(),
                ))
            }
        };
        let behind = |key: &PartitionKey| last.is_some_and(|last| *key > last);
        let turns = asked.iter().filter(|(key, _)| behind(key));
        let turns = turns.chain(asked.iter().filter(|(key, _)| !behind(key)));
        let wanted = turns.map(|(key, Asked { partition, following })| {
            let (fetch_offset, epoch, log_start) = partition
                .with(|log| (log.log_end_offset(), log.leader_epochs().latest(), log.log_start_offset()));
            let wanted = FetchPartition {
                partition: key.1,
                current_leader_epoch: following.epoch.0,
                fetch_offset: fetch_offset.0,
                last_fetched_epoch: epoch.unwrap_or(LeaderEpoch::NONE).0,
                log_start_offset: log_start.0,
                partition_max_bytes: PARTITION_BYTES_MAX,
                ..FetchPartition::default()
            };
            (*key, wanted)
        });
        let request = FetchRequest {
            replica_state: ReplicaState {
                replica_id: manager.node.config.node_id.0,
                replica_epoch: manager.node.epoch().0,
            },
            max_wait_ms: wait_max.as_millis() as i32,
            min_bytes: 1,
            max_bytes: RESPONSE_BYTES_MAX,
            ..FetchRequest::default()
        };
        let request = session.ask(request, wanted, |key| asked.contains_key(key));
        let response = tokio::select! {
            biased;
            () = self.restarted.notified() => {
                return Err(ClientError::NotAvailable(format!("broker {} was restarted", self.leader)));
            }
            response = connection.request(&request, manager.node.config.request_timeout) => response?,
        };
        session.answered(&response);
        if SESSION_ERRORS.contains(&ErrorCode::from_code(response.error_code)) {
            return Ok(Vec::new());
        }
        ClientError::check(|| format!("fetch from broker {}", self.leader), response.error_code, None)?;
        let mut appended_to = Vec::new();
        for topic in &response.responses {
            let with_records =
                topic.partitions.iter().filter(|data| data.records.as_ref().is_some_and(has_bytes));
            let asked = with_records.filter_map(|data| asked.get(&(topic.topic_id, data.partition_index)));
            appended_to.extend(asked.map(|asked| Arc::clone(&asked.partition)));
        }
        manager.logs.create_logs(appended_to).await;
        let answers = response.responses.into_iter().flat_map(|topic| {
            topic.partitions.into_iter().map(move |data| ((topic.topic_id, data.partition_index), data))
        });
        // What is to be cut comes first: those logs wait for one checkpoint, and the others may take long.
        let (diverged, others): (Vec<_>, Vec<_>) =
            answers.partition(|(_, data)| data.error_code == 0 && data.diverging_epoch.epoch >= 0);
        let (mut cuts, mut failed) = (Vec::new(), Vec::new());
        let mut fail = |key, partition: &Partition<E>, following, reason: String| {
            // Of an epoch that is over by now it says nothing that counts.
            if partition.follows(following) {
                tracing::debug!(partition = %partition.at, reason, "follow");
                failed.push(key);
            }
        };
        for (key, data) in diverged {
            let Some(Asked { partition, following }) = asked.get(&key) else { continue };
            let Some(cut) = Cut::begin_as_follower(partition, *following) else { continue };
            let end = common_end(partition, &data);
            if let Err(error) = cut.truncate_to(&manager.node.env, *following, end).await {
                manager.logs.failures.log_failed(&partition.at, &error);
                fail(key, partition, *following, error.to_string());
            }
            manager.logs.failures.queue_corrupt_segments(&**partition);
            cuts.push(cut);
        }
        manager.truncations.checkpoint(cuts).await;
        for (key, data) in others {
            let Some(Asked { partition, following }) = asked.get(&key) else { continue };
            if let Some(bytes) =
                data.records.as_ref().filter(|records| has_bytes(records)).and_then(Records::as_bytes)
            {
                *last = Some(key);
                let (own_id, size_bytes) = (manager.node.config.node_id, bytes.len() as u64);
                manager.throttle.copied(partition, own_id, size_bytes);
            }
            if let Err(reason) = take(manager, connection, partition, *following, data).await {
                fail(key, partition, *following, reason);
            }
        }
        Ok(failed)
    }
}

/// Flushes where `flush.messages` asks for it and nobody has, as after this node has led: a leader takes all that a follower
/// tells of for flushed. Returns the partitions that have failed.
async fn flush_due<E: Env>(
    manager: &FetcherManager<E>,
    asked: &BTreeMap<PartitionKey, Asked<E>>,
) -> Vec<PartitionKey> {
    let mut failed = Vec::new();
    for (key, Asked { partition, .. }) in asked {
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

/// Up to where this log may be the same as the leader's, which has answered with a diverging epoch.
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

/// Refuses leader epochs that decrease or exceed the leader's. The CRC does not cover them, and a log that ends in an epoch that
/// the leader does not know can never fetch again.
fn check_epochs<E: Env>(
    partition: &Partition<E>,
    following: Following,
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

/// Warns, ever more rarely, that the leader sends corrupt batches or cannot read its log.
fn report_stall<E: Env>(partition: &Partition<E>, following: Following, error: &dyn std::fmt::Display) {
    let attempts = partition.stalled_fetch_count.fetch_add(1, Ordering::Relaxed).wrapping_add(1);
    if attempts.is_power_of_two() {
        let offset = partition.with(|log| log.log_end_offset());
        tracing::warn!(partition = %partition.at, leader = following.leader.0, offset = offset.0, %error, attempts,
            "failed to replicate corrupt or unreadable records of the leader; retrying until the leader has repaired them");
    }
}

/// What the leader has answered about one partition whose epochs do not diverge.
async fn take<E: Env>(
    manager: &FetcherManager<E>,
    connection: &Connection<E>,
    partition: &Arc<Partition<E>>,
    following: Following,
    data: PartitionData,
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
            // The leader's log may start within a batch. Where that is also how far this log was cut, since the leader knows no
            // earlier end of its old epoch, all that is left of it is deleted at the leader.
            let (start, end) = partition.with(|log| (log.log_start_offset(), log.log_end_offset()));
            if (start == end || end <= log_start)
                && let Some(Ok(first)) = Batches::new(&records).next()
                && first.header.base_offset < end
            {
                let Some(cut) = Cut::begin_as_follower(partition, following) else { return Ok(()) };
                let truncated = cut
                    .truncate_fully_and_start_at(&manager.node.env, following, first.header.base_offset)
                    .await;
                manager.truncations.checkpoint(vec![cut]).await;
                truncated.map_err(storage_failed)?;
            }
            if let Err(reason) = check_epochs(partition, following, &records) {
                report_stall(partition, following, &reason);
                return Err(reason);
            }
            let epochs = epochs_in_holes(&manager.node, connection, partition, following, &records).await;
            let epochs = epochs.map_err(|error| error.to_string())?;
            let replicated =
                partition.replicate(following, &records, &epochs, high_watermark, log_start).await;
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
            // The batches do not say again what the leader has said of epochs.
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
            let leaders = log_of_leader(&manager.node, connection, partition, following).await;
            let leaders = leaders.map_err(|error| error.to_string())?;
            let end = partition.with(|log| log.log_end_offset());
            let Some(cut) = Cut::begin_as_follower(partition, following) else { return Ok(()) };
            let truncated = match replication::out_of_range(end, leaders) {
                OutOfRange::TruncateTo(offset) => cut.truncate_to(&manager.node.env, following, offset).await,
                OutOfRange::RestartAt(offset) => {
                    cut.truncate_fully_and_start_at(&manager.node.env, following, offset).await
                }
                OutOfRange::Retry => return Ok(()),
            };
            manager.logs.failures.queue_corrupt_segments(&**partition);
            manager.truncations.checkpoint(vec![cut]).await;
            truncated.map_err(storage_failed)
        }
        error @ (ErrorCode::CorruptMessage | ErrorCode::KafkaStorageError) => {
            report_stall(partition, following, &error);
            Err(error.to_string())
        }
        // Metadata of a new leader is on its way.
        error => Err(error.to_string()),
    }
}
