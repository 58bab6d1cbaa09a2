//! ListOffsets: offsets by time, and the ends of logs.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use controller::config::broker_settings;
use env::Env;
use futures::StreamExt;
use model::{ErrorCode, Instant, LeaderEpoch, Offset, TimestampMs};
use storage::{LogAccess, TimestampedOffset};
use wire::list_offsets_request::ListOffsetsPartition;
use wire::list_offsets_response::{ListOffsetsPartitionResponse, ListOffsetsTopicResponse};
use wire::{ListOffsetsRequest, ListOffsetsResponse};

use super::Call;
use crate::replicas::{ANY_REPLICA, EARLIEST, LATEST, LATEST_TIERED, PROVEN_END, ReplicaManager, by_time};

/// Special timestamps, beside `LATEST` and `EARLIEST`.
const MAX_TIMESTAMP: i64 = -3;
const EARLIEST_LOCAL: i64 = -4;
const EARLIEST_PENDING_UPLOAD: i64 = -6;
/// The first version of each special timestamp that is not in all of them.
const FIRST_VERSIONS: [(i64, i16); 4] =
    [(MAX_TIMESTAMP, 7), (EARLIEST_LOCAL, 8), (LATEST_TIERED, 9), (EARLIEST_PENDING_UPLOAD, 11)];
/// The first version whose response has a leader epoch.
const LEADER_EPOCH_VERSION: i16 = 4;
/// The first version in which a client knows OFFSET_NOT_AVAILABLE.
const NOT_AVAILABLE_VERSION: i16 = 5;
/// The replica id of consumers.
const CONSUMER: i32 = -1;
/// Only what is committed (KIP-98).
const READ_COMMITTED: i8 = 1;

/// How many partitions of a request are searched at once, if they may need the bucket.
const CONCURRENT_REMOTE_LOOKUPS: usize = 16;

/// The result when no offset matches.
const NONE: TimestampedOffset = TimestampedOffset {
    timestamp: TimestampMs::NONE,
    offset: Offset::UNKNOWN,
    leader_epoch: LeaderEpoch::NONE,
};

pub(crate) async fn handle<E: Env>(
    replicas: Arc<ReplicaManager<E>>,
    call: Call<E>,
    request: ListOffsetsRequest,
) -> ListOffsetsResponse {
    let has_epoch = call.version() >= LEADER_EPOCH_VERSION;
    let isolation = match (request.replica_id, request.isolation_level) {
        (CONSUMER, READ_COMMITTED) => FetchIsolation::TxnCommitted,
        (CONSUMER, _) => FetchIsolation::HighWatermark,
        (ANY_REPLICA, _) => FetchIsolation::AnyReplicaLogEnd,
        _ => FetchIsolation::LogEnd,
    };

    let remote_ms = match (request.timeout_ms, &replicas.remote) {
        (..=0, Some(remote)) => remote
            .context
            .setting(broker_settings::REMOTE_LIST_OFFSETS_REQUEST_TIMEOUT_MS)
            .min(i32::MAX as u64),
        (ms, _) => ms.unsigned_abs().into(),
    };
    let deadline = replicas.node.env.now() + Duration::from_millis(remote_ms);
    let concurrency = if replicas.remote.is_some() { CONCURRENT_REMOTE_LOOKUPS } else { 1 };

    let mut topics = Vec::with_capacity(request.topics.len());
    for topic in request.topics {
        let mut count: BTreeMap<i32, usize> = BTreeMap::new();
        topic
            .partitions
            .iter()
            .for_each(|requested| *count.entry(requested.partition_index).or_default() += 1);

        let mut partitions = Vec::with_capacity(topic.partitions.len());
        let distinct =
            topic.partitions.into_iter().filter_map(|it| Some((count.remove(&it.partition_index)?, it)));
        let replicas = &*replicas;
        let call = &call;
        let name = &*topic.name;
        let lookups = futures::stream::iter(distinct).map(|(count, requested)| async move {
            let found = match count {
                1 => find(replicas, call, name, &requested, isolation, deadline).await,
                // A duplicated partition gets a single error.
                _ => Err(ErrorCode::InvalidRequest),
            };
            (requested, found)
        });

        let mut lookups = lookups.buffered(concurrency);
        while let Some((requested, found)) = lookups.next().await {
            let (found, error) = match found {
                Ok(found) => (found, ErrorCode::None),
                Err(error) => (NONE, error),
            };
            partitions.push(ListOffsetsPartitionResponse {
                partition_index: requested.partition_index,
                error_code: error.code(),
                timestamp: found.timestamp.0,
                offset: found.offset.0,
                leader_epoch: if has_epoch { found.leader_epoch.0 } else { LeaderEpoch::NONE.0 },
            });
        }

        drop(lookups);
        topics.push(ListOffsetsTopicResponse { name: topic.name, partitions });
    }

    ListOffsetsResponse { topics, ..ListOffsetsResponse::default() }
}

/// The upper bound of the offsets that the requester may see.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum FetchIsolation {
    /// The last stable offset, for `read_committed` consumers.
    TxnCommitted,
    /// The high watermark, for other consumers.
    HighWatermark,
    /// The leader's log end offset, for followers.
    LogEnd,
    /// The log end offset of any replica, leader or not.
    AnyReplicaLogEnd,
}

async fn find<E: Env>(
    replicas: &ReplicaManager<E>,
    call: &Call<E>,
    topic: &str,
    requested: &ListOffsetsPartition,
    isolation: FetchIsolation,
    deadline: Instant,
) -> Result<TimestampedOffset, ErrorCode> {
    let partition = match isolation {
        FetchIsolation::LogEnd | FetchIsolation::AnyReplicaLogEnd => {
            replicas.partition_for_replica(topic, requested.partition_index)?
        }
        _ => replicas.partition(topic, requested.partition_index)?,
    };
    partition.readable(&replicas.node.env).await;

    // A follower also reports a wrong epoch, so that the client learns which of them has stale metadata.
    let client_epoch = LeaderEpoch(requested.current_leader_epoch);
    let checked = partition.check_replica(client_epoch).and_then(|_| partition.check_leader(client_epoch));
    let epoch = match (isolation, checked) {
        (FetchIsolation::AnyReplicaLogEnd, Err(ErrorCode::NotLeaderOrFollower)) => {
            partition.following().map_or(LeaderEpoch::NONE, |following| following.epoch)
        }
        (_, led) => led?,
    };

    if isolation == FetchIsolation::AnyReplicaLogEnd && requested.timestamp == PROVEN_END {
        let end = replicas.fsync_proofs.proven_end(&partition).ok_or(ErrorCode::OffsetNotAvailable)?;
        return Ok(TimestampedOffset { offset: end.offset, leader_epoch: end.epoch, ..NONE });
    }

    let first = FIRST_VERSIONS.iter().find(|(timestamp, _)| *timestamp == requested.timestamp);
    let is_unknown = requested.timestamp < EARLIEST && first.is_none();
    if is_unknown || first.is_some_and(|(_, version)| call.version() < *version) {
        return Err(ErrorCode::UnsupportedVersion);
    }

    // Until a new leader's high watermark has caught up, the latest offset could go backwards (KIP-207).
    let has_caught_up = matches!(isolation, FetchIsolation::LogEnd | FetchIsolation::AnyReplicaLogEnd)
        || partition.has_caught_up();
    let (upper_bound, start, start_epoch) = partition.with(|log| {
        let upper = match isolation {
            FetchIsolation::TxnCommitted => log.last_stable_offset(),
            FetchIsolation::HighWatermark => log.high_watermark(),
            FetchIsolation::LogEnd | FetchIsolation::AnyReplicaLogEnd => log.log_end_offset(),
        };
        let start = log.log_start_offset();
        (upper, start, log.leader_epochs().epoch_at(start))
    });

    let not_available = match call.version() {
        NOT_AVAILABLE_VERSION.. => ErrorCode::OffsetNotAvailable,
        _ => ErrorCode::LeaderNotAvailable,
    };
    let at = |offset, leader_epoch| TimestampedOffset { timestamp: TimestampMs::NONE, offset, leader_epoch };

    match requested.timestamp {
        LATEST if !has_caught_up => Err(not_available),
        LATEST => Ok(at(upper_bound, epoch)),
        EARLIEST => Ok(at(start, start_epoch.unwrap_or(LeaderEpoch::NONE))),
        which @ (EARLIEST_LOCAL | LATEST_TIERED | EARLIEST_PENDING_UPLOAD) => partition.with(|log| {
            let offset = match (which, log.config().tiering.and(log.uploaded())) {
                (EARLIEST_LOCAL, _) => log.local_start_offset(),
                // A new leader has not read the bucket yet.
                (_, None) if log.config().tiering.is_some() => return Err(not_available),
                (LATEST_TIERED, Some(uploaded)) if uploaded.end > start => uploaded.end.plus(-1),
                (EARLIEST_PENDING_UPLOAD, Some(uploaded)) if uploaded.end > start => uploaded.end,
                _ => return Ok(NONE),
            };
            Ok(at(offset, log.leader_epochs().epoch_at(offset).unwrap_or(LeaderEpoch::NONE)))
        }),
        timestamp => {
            let timestamp = Some(TimestampMs(timestamp)).filter(|at| at.0 != MAX_TIMESTAMP);
            match by_time(replicas, &partition, timestamp, deadline).await? {
                Some(found) if found.offset < upper_bound => Ok(found),
                Some(_) if !has_caught_up => Err(not_available),
                _ => Ok(NONE),
            }
        }
    }
}
