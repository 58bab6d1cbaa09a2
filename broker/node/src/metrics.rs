//! A node's metrics, as plain atomics. `server` names and exports them.

mod request_times;
mod transport;
mod users;

use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};

use image::{LEADER_RECOVERING, MetadataImage, PartitionRegistration};
use model::{NodeId, PartitionIndex};
use wire::{ApiKey, MetadataRecord};

pub use request_times::{Durations, Phase, RequestTimes};
pub use transport::{Fallback, TransportMetrics};
pub use users::{UserCounters, UserMetrics};

/// The number of versions counted separately per API. All of Kafka's versions are lower.
const VERSION_COUNT_MAX: usize = 20;

/// A number that only grows.
#[derive(Debug, Default)]
pub struct Counter(AtomicU64);

impl Counter {
    /// Adds `count`.
    pub fn add(&self, count: u64) {
        self.0.fetch_add(count, Ordering::Relaxed);
    }

    /// The number so far.
    pub fn get(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}

/// A number that goes up and down.
#[derive(Debug, Default)]
pub struct Gauge(AtomicI64);

impl Gauge {
    /// Adds `delta` and returns the new value.
    pub fn add(&self, delta: i64) -> i64 {
        self.0.fetch_add(delta, Ordering::Relaxed) + delta
    }

    /// Sets the value.
    pub fn set(&self, value: i64) {
        self.0.store(value, Ordering::Relaxed);
    }

    /// The value now.
    pub fn get(&self) -> i64 {
        self.0.load(Ordering::Relaxed)
    }
}

/// The dead letters of the share partitions that a broker leads.
#[derive(Debug, Default)]
pub struct DeadLetterMetrics {
    /// Records that were written to a queue.
    pub written: Counter,
    /// Written records whose key and value could not be copied.
    pub uncopied: Counter,
    /// Records that waited for a queue when it was switched off.
    pub discarded: Counter,
    /// Records that got no dead letter, because they had been in the queue before.
    pub looped: Counter,
    /// Share partitions whose writes keep failing.
    pub blocked_partitions: Gauge,
}

/// The kinds of traffic that are counted, per topic and in total.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Traffic {
    /// Records that producers sent.
    MessagesIn,
    /// Bytes of record batches that producers sent.
    BytesIn,
    /// Bytes of record batches that consumers were sent.
    BytesOut,
    /// Those of them that a leader sent. Only partitions count them.
    LeaderBytesOut,
    /// Bytes of record batches that followers were sent.
    ReplicationBytesOut,
    /// Bytes that producers in another zone sent.
    CrossZoneBytesIn,
    /// Bytes that consumers in another zone were sent.
    CrossZoneBytesOut,
    /// Bytes that followers in another zone were sent.
    CrossZoneReplicationBytes,
    /// Bytes that producers whose zone is not known sent to a broker with a rack.
    UnknownZoneBytesIn,
    /// The same for consumers.
    UnknownZoneBytesOut,
    /// Bytes for which followers were sent references, because they had them from the bucket.
    PackedBytes,
    /// Bytes of record batches that were refused.
    BytesRejected,
    /// Partitions in produce requests.
    Produce,
    /// Partitions in fetch requests.
    Fetch,
    /// Partitions in produce requests that were refused.
    FailedProduce,
    /// Partitions in fetch requests that were refused.
    FailedFetch,
}

const TRAFFIC_COUNT: usize = Traffic::FailedFetch as usize + 1;

/// Counts of each [`Traffic`].
#[derive(Debug, Default)]
pub struct TrafficCounters([Counter; TRAFFIC_COUNT]);

impl TrafficCounters {
    /// Counts `count` more.
    pub fn add(&self, kind: Traffic, count: u64) {
        self.0[kind as usize].add(count);
    }

    /// What was counted so far.
    pub fn get(&self) -> TrafficCounts {
        TrafficCounts(std::array::from_fn(|kind| self.0[kind].get()))
    }
}

/// A snapshot of [`TrafficCounters`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TrafficCounts([u64; TRAFFIC_COUNT]);

impl TrafficCounts {
    /// The count of one kind.
    pub fn count(&self, kind: Traffic) -> u64 {
        self.0[kind as usize]
    }
}

impl std::ops::AddAssign for TrafficCounts {
    fn add_assign(&mut self, other: Self) {
        for (count, other) in self.0.iter_mut().zip(other.0) {
            *count += other;
        }
    }
}

/// The metrics of one API.
#[derive(Debug, Default)]
pub struct ApiMetrics {
    /// Requests by version.
    pub requests: [Counter; VERSION_COUNT_MAX],
    /// The times of requests whose responses have been sent.
    pub times: RequestTimes,
}

/// The requests to the bucket.
#[derive(Debug, Default)]
pub struct RemoteMetrics {
    /// Writes.
    pub copy: RemoteRequests,
    /// Reads and listings.
    pub fetch: RemoteRequests,
    /// Deletions.
    pub delete: RemoteRequests,
    /// Objects and recovery points that exist although a listing has lacked them.
    pub unlisted_objects: Counter,
    /// How long recovery points have delayed the commits of transactions.
    pub commit_pauses: PauseHistogram,
}

/// The lengths of pauses, which last a second at most.
#[derive(Debug, Default)]
pub struct PauseHistogram {
    /// For each of [`PauseHistogram::LIMITS_MS`], how many were no longer.
    pub buckets: [Counter; Self::LIMITS_MS.len()],
    /// How many there were.
    pub count: Counter,
    /// Their sum.
    pub sum_micros: Counter,
}

impl PauseHistogram {
    /// The upper limits of the buckets.
    pub const LIMITS_MS: [u64; 10] = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000];

    pub(crate) fn record(&self, length: std::time::Duration) {
        let micros = length.as_micros() as u64;
        self.count.add(1);
        self.sum_micros.add(micros);

        for (bucket, limit_ms) in self.buckets.iter().zip(Self::LIMITS_MS) {
            bucket.add(u64::from(micros <= limit_ms * 1000));
        }
    }
}

/// The requests of one kind.
#[derive(Debug, Default)]
pub struct RemoteRequests {
    /// All of them.
    pub requests: Counter,
    /// Those that failed, or whose response was corrupt.
    pub errors: Counter,
    /// The bytes that were transferred.
    pub bytes: Counter,
}

/// The metrics of a node.
#[derive(Debug)]
pub struct Metrics {
    apis: Vec<ApiMetrics>,
    /// The traffic of all topics, including deleted and unknown ones.
    pub traffic: TrafficCounters,
    /// The traffic of each principal.
    pub users: UserMetrics,
    /// Tiered storage.
    pub remote: RemoteMetrics,
    /// The bucket transport.
    pub transport: TransportMetrics,
    /// Fetches that wait for data.
    pub waiting_fetches: Gauge,
    /// Followers' fetches that waited for request memory for half a second or longer.
    pub delayed_replica_fetches: Counter,
    /// Open connections.
    pub connections: Gauge,
    /// Connections accepted so far.
    pub connections_accepted: Counter,
    /// Connections refused by a limit.
    pub connections_refused: Counter,
    /// SASL logins and re-authentications that succeeded.
    pub successful_authentications: Counter,
    /// Connections that were closed because their TLS handshake or SASL login failed, or their session ended.
    pub failed_authentications: Counter,
    /// Operations that ACLs denied, or would have denied.
    pub authorization_denials: Counter,
    /// Times that a client exceeded a quota.
    pub throttled_requests: Counter,
    /// The dead-letter queues of share groups.
    pub dead_letters: DeadLetterMetrics,
    /// Log directories that failed.
    pub offline_log_dirs: Gauge,
    /// Corrupt or unreadable segments that wait for a repair.
    pub corrupt_segments: Gauge,
    /// The longest time for which a log has been due for compaction without a completed pass.
    pub compaction_overdue_seconds: Gauge,
    /// Segments that a repair has rewritten.
    pub repaired_segments: Counter,
    /// Replicas removed from the ISRs of partitions led here, by this leader or by the controller.
    pub isr_shrinks: Counter,
    /// Replicas added to the ISRs of partitions led here.
    pub isr_expands: Counter,
    /// AlterPartition updates from this node that failed.
    pub isr_updates_failed: Counter,
    /// Partition leader elections by this node as the active controller.
    pub leader_elections: Counter,
    /// Elections of leaders that may lack committed records.
    pub unclean_leader_elections: Counter,
}

impl Default for Metrics {
    fn default() -> Self {
        Self {
            apis: ApiKey::ALL.iter().map(|_| ApiMetrics::default()).collect(),
            traffic: TrafficCounters::default(),
            users: UserMetrics::default(),
            remote: RemoteMetrics::default(),
            transport: TransportMetrics::default(),
            waiting_fetches: Gauge::default(),
            delayed_replica_fetches: Counter::default(),
            connections: Gauge::default(),
            connections_accepted: Counter::default(),
            connections_refused: Counter::default(),
            successful_authentications: Counter::default(),
            failed_authentications: Counter::default(),
            authorization_denials: Counter::default(),
            throttled_requests: Counter::default(),
            dead_letters: DeadLetterMetrics::default(),
            offline_log_dirs: Gauge::default(),
            corrupt_segments: Gauge::default(),
            compaction_overdue_seconds: Gauge::default(),
            repaired_segments: Counter::default(),
            isr_shrinks: Counter::default(),
            isr_expands: Counter::default(),
            isr_updates_failed: Counter::default(),
            leader_elections: Counter::default(),
            unclean_leader_elections: Counter::default(),
        }
    }
}

impl Metrics {
    /// The metrics of one API.
    pub fn api(&self, key: ApiKey) -> &ApiMetrics {
        &self.apis[key.index()]
    }

    /// Counts the ISR shrinks and expansions of a partition led here.
    pub(crate) fn isr_changed(&self, before: &PartitionRegistration, now: &PartitionRegistration) {
        let count =
            |some: &[NodeId], others: &[NodeId]| some.iter().filter(|id| !others.contains(id)).count();
        self.isr_shrinks.add(count(&before.isr, &now.isr) as u64);
        self.isr_expands.add(count(&now.isr, &before.isr) as u64);
    }

    /// Counts the leader elections in `records`, which were decided on `image`.
    pub(crate) fn count_elections(&self, image: &MetadataImage, records: &[(MetadataRecord, i16)]) {
        for (record, _) in records {
            let MetadataRecord::PartitionChange(change) = record else { continue };
            let leader = NodeId(change.leader);
            let before = image.partition(change.topic_id, PartitionIndex(change.partition_id));
            // The record may also take the leader away, or name the same one for a new epoch.
            let Some(before) = before.filter(|before| leader.0 >= 0 && before.leader != leader) else {
                continue;
            };
            self.leader_elections.add(1);
            let is_unclean = before.changed(change).leader_recovery_state == LEADER_RECOVERING;
            self.unclean_leader_elections.add(u64::from(is_unclean && !image.is_hidden(change.topic_id)));
        }
    }

    pub(crate) fn count_request(&self, key: ApiKey, version: i16) {
        self.api(key).requests[(version as usize).min(VERSION_COUNT_MAX - 1)].add(1);
    }
}
