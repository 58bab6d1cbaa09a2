//! ShareFetch, and in a submodule ShareAcknowledge.
//!
//! A fetch updates its session, stores its acknowledgements, and acquires records last. In this order the
//! acknowledgements free locks for the same fetch, and no new lock runs out while they are being stored.

mod acknowledgements;
mod validation;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::ErrorCode;
use security::quota::QuotaKind;
use share::{Acknowledgements, AcquireMode, AcquireRequest, Acquired, ShareError};
use wire::share_fetch_response::{AcquiredRecords, NodeEndpoint, PartitionData, ShareFetchableTopicResponse};
use wire::{Records, ShareFetchRequest, ShareFetchResponse};

use super::Call;
use super::current_leader::Leaders;
use super::reply::Reply;
use crate::network::{Direction, EncodedResponse};
use crate::shares::{
    FetchResults, Fetched, INITIAL_EPOCH, Member, PartitionId, SessionOwner, ShareFetch, Shares,
};
pub(crate) use acknowledgements::acknowledge;
use acknowledgements::{ByPartition, TakeAcknowledgements, store_acknowledgements};
use validation::{RequestError, check_read_permission, validate_member};

/// The value of `ShareAcquireMode` for [`AcquireMode::RecordLimit`].
const RECORD_LIMIT_MODE: i8 = 1;

const RENEWAL_FETCHES: ShareError =
    ShareError::invalid_request("With IsRenewAck, MaxBytes, MinBytes, MaxRecords and MaxWaitMs must be 0.");
const OPENING_ACKNOWLEDGES: ShareError =
    ShareError::invalid_request("The request that opens a share session cannot acknowledge records.");

pub(crate) async fn fetch<E: Env>(
    shares: Arc<Shares<E>>,
    call: Call<E>,
    mut request: ShareFetchRequest,
    mut reply: Reply<ShareFetchRequest, E>,
) -> Option<EncodedResponse<E>> {
    let mut response = ShareFetchResponse::default();
    let named = request.take_acknowledgements();
    let fetch = match begin_or_back_off(&shares, &call, &mut request, &named).await {
        Ok(fetch) => fetch,
        Err(error) => {
            response.error_code = error.code.code();
            response.error_message = Some(error.message);
            return reply.encode(response, &[]);
        }
    };
    response.acquisition_lock_timeout_ms = fetch.limits.lock_duration.as_millis() as i32;

    let mut partitions = BTreeMap::<PartitionId, PartitionData>::new();
    let stored =
        store_acknowledgements(&shares, &call, &fetch.member, fetch.session_epoch, named, &fetch.limits)
            .await;
    for (id, result) in stored {
        // Every partition that the request names is in the response, also without an error.
        let data = partitions.entry(id).or_default();
        if let Err(error) = result {
            data.acknowledge_error_code = error.code.code();
            data.acknowledge_error_message = Some(error.message.to_owned());
        }
    }

    let mut files = Vec::new();
    let mut total_bytes = 0;
    let zone_traffic = call.zone_traffic("", Direction::Read);
    for (id, result) in acquire_authorized(&shares, &call, fetch).await {
        let data = partitions.entry(id).or_default();
        match result {
            Ok(Fetched { acquired, parts, size_bytes }) => {
                data.records =
                    Some(Records::External { id: files.len() as u32, size_bytes: size_bytes as u32 });
                data.acquired_records = acquired.iter().map(acquired_records).collect();
                files.push(parts);
                total_bytes += size_bytes;
                count_read(&call, id, size_bytes);
                if let Some(kind) = zone_traffic {
                    let partition = shares.replicas.logs.table.by_id(id.topic_id, id.index);
                    shares.replicas.count(partition.as_deref(), kind, size_bytes);
                }
            }
            Err(error) => {
                data.error_code = error.code.code();
                data.error_message = Some(error.message.to_owned());
            }
        }
    }

    reply.charge(QuotaKind::Fetch, total_bytes);
    add_partitions(&shares, &call, partitions, &mut response);
    reply.encode(response, &files)
}

/// Like [`begin`], but waits before it reports the session limit, because the client would retry at once.
async fn begin_or_back_off<E: Env>(
    shares: &Arc<Shares<E>>,
    call: &Call<E>,
    request: &mut ShareFetchRequest,
    named: &ByPartition<Acknowledgements>,
) -> Result<ShareFetch, RequestError> {
    let error = match begin(shares, call, request, named) {
        Err(error) if error.code == ErrorCode::ShareSessionLimitReached => error,
        result => return result,
    };

    env::timeout(&call.node().env, wait_max(request), call.memory.release_requested()).await;

    // An existing session that outgrew the memory limit has been closed, so only an opening request can be retried.
    if request.share_session_epoch != INITIAL_EPOCH {
        return Err(error);
    }

    // Another session may have closed meanwhile. The request has used up its waiting time.
    request.max_wait_ms = 0;
    begin(shares, call, request, named)
}

/// Validates a fetch and updates its session.
fn begin<E: Env>(
    shares: &Arc<Shares<E>>,
    call: &Call<E>,
    request: &ShareFetchRequest,
    named: &ByPartition<Acknowledgements>,
) -> Result<ShareFetch, RequestError> {
    let member = validate_member(call, request.group_id.as_deref(), request.member_id.as_deref())?;
    let fetch_limits = [request.max_bytes, request.min_bytes, request.max_records, request.max_wait_ms];
    if request.is_renew_ack && fetch_limits.iter().any(|limit| *limit != 0) {
        return Err(RENEWAL_FETCHES.into());
    }

    let session_epoch = request.share_session_epoch;
    if session_epoch == INITIAL_EPOCH {
        open_session(shares, call, &member, named)?;
    }
    let named_ids: Vec<_> = named.keys().copied().collect();
    let partitions =
        shares.update_session(&member, session_epoch, &named_ids, &forgotten_partitions(request))?;

    let bytes_max = response_bytes_max(call, request);
    let mode = match request.share_acquire_mode {
        RECORD_LIMIT_MODE => AcquireMode::RecordLimit,
        _ => AcquireMode::BatchOptimized,
    };
    Ok(ShareFetch {
        request: AcquireRequest {
            member_id: Arc::clone(&member.id),
            record_count: request.max_records.into(),
            mode,
            range_size: request.batch_size.into(),
        },
        limits: shares.limits(&member.group_id),
        member,
        session_epoch,
        partitions,
        bytes_max: bytes_max as u64,
        bytes_min: request.min_bytes.clamp(0, bytes_max) as u64,
        wait_max: wait_max(request),
    })
}

fn open_session<E: Env>(
    shares: &Arc<Shares<E>>,
    call: &Call<E>,
    member: &Member,
    named: &ByPartition<Acknowledgements>,
) -> Result<(), ShareError> {
    let acknowledges_nothing =
        named.values().all(|parsed| parsed.as_ref().is_ok_and(Acknowledgements::is_empty));
    if !acknowledges_nothing {
        return Err(OPENING_ACKNOWLEDGES);
    }

    let owner = call.peer.session_owner.get_or_init(|| Box::new(shares.new_session_owner()));
    let owner = owner.downcast_ref::<SessionOwner<E>>().expect("it is set only here");
    shares.open_session(member, owner)
}

fn forgotten_partitions(request: &ShareFetchRequest) -> Vec<PartitionId> {
    let mut forgotten = Vec::new();
    for topic in &request.forgotten_topics_data {
        forgotten
            .extend(topic.partitions.iter().map(|&index| PartitionId { topic_id: topic.topic_id, index }));
    }
    forgotten
}

/// The lowest of the limits of the request, the broker and the client's quota.
fn response_bytes_max<E: Env>(call: &Call<E>, request: &ShareFetchRequest) -> i32 {
    let quota_bytes = match call.remaining_quota(QuotaKind::Fetch) {
        None => i32::MAX,
        Some(bytes) if bytes < 0.0 => 0,
        Some(bytes) => bytes.max(1.0) as i32,
    };
    request.max_bytes.min(call.node().config.fetch_bytes_max).min(quota_bytes).max(0)
}

fn wait_max(request: &ShareFetchRequest) -> Duration {
    Duration::from_millis(request.max_wait_ms.max(0) as u64)
}

/// Acquires records in the partitions that the client may read. The others get an error.
async fn acquire_authorized<E: Env>(
    shares: &Arc<Shares<E>>,
    call: &Call<E>,
    mut fetch: ShareFetch,
) -> FetchResults<E> {
    let access = call.access();
    let mut results = FetchResults::new();
    if fetch.bytes_max == 0 || fetch.request.record_count <= 0 {
        return results;
    }

    fetch.partitions.retain(|&id| match check_read_permission(access.as_ref(), id.topic_id) {
        Ok(()) => true,
        Err(error) => {
            results.push((id, Err(error)));
            false
        }
    });

    // A consumer of an idle topic uses it too.
    for partitions in fetch.partitions.chunk_by(|one, other| one.topic_id == other.topic_id) {
        count_read(call, partitions[0], 0);
    }

    results.extend(shares.fetch(fetch, || call.memory.release_requested()).await);
    results
}

fn count_read<E: Env>(call: &Call<E>, partition: PartitionId, size_bytes: u64) {
    if let Some(topic) = call.image().topic_by_id(partition.topic_id) {
        call.count_topic_use(topic.id, &topic.name, Direction::Read, size_bytes);
    }
}

fn acquired_records(acquired: &Acquired) -> AcquiredRecords {
    AcquiredRecords {
        first_offset: acquired.offsets.start.0,
        last_offset: acquired.offsets.end.0 - 1,
        delivery_count: acquired.delivery_count,
    }
}

/// Adds the partitions to the response by topic, with the new leaders of those that this broker does not lead.
fn add_partitions<E: Env>(
    shares: &Shares<E>,
    call: &Call<E>,
    partitions: BTreeMap<PartitionId, PartitionData>,
    response: &mut ShareFetchResponse,
) {
    let mut leaders = Leaders::new(&shares.replicas);
    let not_leader = ErrorCode::NotLeaderOrFollower.code();

    for (PartitionId { topic_id, index }, mut data) in partitions {
        data.partition_index = index;
        data.records.get_or_insert(Records::Bytes(Default::default()));
        if data.error_code == not_leader || data.acknowledge_error_code == not_leader {
            (data.current_leader.leader_id, data.current_leader.leader_epoch) =
                leaders.find("", topic_id, index);
        }

        match response.responses.last_mut() {
            Some(topic) if topic.topic_id == topic_id => topic.partitions.push(data),
            _ => response.responses.push(ShareFetchableTopicResponse { topic_id, partitions: vec![data] }),
        }
    }

    response.node_endpoints = leaders.endpoints(&call.peer.listener.name, |node_id, host, port, rack| {
        NodeEndpoint { node_id, host, port, rack }
    });
}
