//! ShareFetch and ShareAcknowledge. A fetch stores its acknowledgements first, and acquires records last.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use coordinator::{GroupKind, is_share_member_id};
use env::Env;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use model::{ErrorCode, Uuid};
use security::acl::Operation;
use security::quota::QuotaKind;
use share::{Acknowledgements, Demand, Limits, Refusal};
use wire::share_fetch_response::{AcquiredRecords, NodeEndpoint, PartitionData, ShareFetchableTopicResponse};
use wire::{
    Records, ShareAcknowledgeRequest, ShareAcknowledgeResponse, ShareFetchRequest, ShareFetchResponse,
};

use super::Call;
use super::authorization::Access;
use super::current_leader::Leaders;
use super::group_kinds::why_disabled;
use super::reply::Reply;
use crate::network::EncodedResponse;
use crate::shares::{
    FINAL_EPOCH, Fetched, INITIAL_EPOCH, Member, PartitionId, SessionOwner, ShareFetch, Shares,
};

const RECORD_LIMIT_MODE: i8 = 1;
const CONCURRENT_PARTITIONS: usize = 256;

type ByPartition<T> = BTreeMap<PartitionId, Result<T, Refusal>>;
/// The error of a whole request, with its message.
type Failure = (ErrorCode, String);

fn owned((code, message): Refusal) -> Failure {
    (code, message.to_owned())
}

fn fields(outcome: Result<(), Refusal>) -> (i16, Option<String>) {
    outcome.err().map_or((0, None), |(code, message)| (code.code(), Some(message.to_owned())))
}

/// Takes the partitions out of either request, each with its acknowledgements.
macro_rules! acknowledgements {
    ($request:ident) => {{
        let mut all = ByPartition::new();
        for topic in std::mem::take(&mut $request.topics) {
            for partition in topic.partitions {
                let id = (topic.topic_id, partition.partition_index);
                let parsed =
                    all.remove(&id).unwrap_or(Ok(Acknowledgements::default())).and_then(|mut parsed| {
                        for it in partition.acknowledgement_batches {
                            parsed.add(
                                it.first_offset,
                                it.last_offset,
                                &it.acknowledge_types,
                                $request.is_renew_ack,
                            )?;
                        }
                        Ok(parsed)
                    });
                all.insert(id, parsed);
            }
        }
        all
    }};
}

fn member<E: Env>(call: &Call<E>, group_id: Option<&str>, id: Option<&str>) -> Result<Member, Failure> {
    match (why_disabled(call, GroupKind::Share), group_id, id) {
        (Some(message), ..) => Err((ErrorCode::UnsupportedVersion, message)),
        (_, Some(group_id), Some(id)) if !group_id.is_empty() && is_share_member_id(id) => {
            Ok(Member { group_id: group_id.into(), id: id.into() })
        }
        _ => Err(owned((
            ErrorCode::InvalidRequest,
            "The request needs a GroupId, and a MemberId of 1 to 36 characters.",
        ))),
    }
}

fn check_read(access: &Option<Access>, (topic_id, _): PartitionId) -> Result<(), Refusal> {
    let checked = access
        .as_ref()
        .filter(|_| topic_id != Uuid::ZERO)
        .map_or(Ok(()), |it| it.check_topic(Operation::Read, "", topic_id));
    checked.map_err(|error| (error, "The topic does not exist, or the client lacks READ on it."))
}

/// Stores the acknowledgements, and then closes the session if that is requested.
async fn store<E: Env>(
    shares: &Shares<E>,
    call: &Call<E>,
    (member, epoch): (&Member, i32),
    all: ByPartition<Acknowledgements>,
    limits: &Limits,
) -> ByPartition<()> {
    let access = call.access();
    let mut outcomes = ByPartition::new();
    let mut storing = FuturesUnordered::new();
    for (id, parsed) in all {
        match (parsed, check_read(&access, id)) {
            (Ok(parsed), _) if parsed.is_empty() => outcomes.extend([(id, Ok(()))]),
            (Ok(parsed), Ok(())) => {
                storing.push(async move { (id, shares.acknowledge(member, id, parsed, limits).await) })
            }
            (Err(refusal), _) | (_, Err(refusal)) => outcomes.extend([(id, Err(refusal))]),
        }
        if storing.len() == CONCURRENT_PARTITIONS {
            outcomes.extend(storing.next().await);
        }
    }
    while let Some((id, outcome)) = storing.next().await {
        outcomes.insert(id, outcome);
    }
    if epoch == FINAL_EPOCH {
        shares.close_session(member);
    }
    outcomes
}

pub(crate) async fn acknowledge<E: Env>(
    shares: Arc<Shares<E>>,
    call: Call<E>,
    mut request: ShareAcknowledgeRequest,
) -> ShareAcknowledgeResponse {
    use wire::share_acknowledge_response::{NodeEndpoint, PartitionData, ShareAcknowledgeTopicResponse};
    let epoch = request.share_session_epoch;
    let mut response = ShareAcknowledgeResponse::default();
    let member = member(&call, request.group_id.as_deref(), request.member_id.as_deref()).and_then(
        |member| match epoch {
            INITIAL_EPOCH => {
                Err(owned((ErrorCode::InvalidShareSessionEpoch, "Only ShareFetch opens a share session.")))
            }
            _ => shares.update_session(&member, epoch, &[], &[]).map(|_| member).map_err(owned),
        },
    );
    let member = match member {
        Ok(member) => member,
        Err((code, message)) => {
            return ShareAcknowledgeResponse {
                error_code: code.code(),
                error_message: Some(message),
                ..response
            };
        }
    };
    let limits = shares.limits(&member.group_id);
    let mut leaders = Leaders::new(&shares.replicas);
    for ((topic_id, partition_index), outcome) in
        store(&shares, &call, (&member, epoch), acknowledgements!(request), &limits).await
    {
        let (error_code, error_message) = fields(outcome);
        let mut data = PartitionData { partition_index, error_code, error_message, ..Default::default() };
        if error_code == ErrorCode::NotLeaderOrFollower.code() {
            (data.current_leader.leader_id, data.current_leader.leader_epoch) =
                leaders.find("", topic_id, partition_index);
        }
        match response.responses.last_mut() {
            Some(last) if last.topic_id == topic_id => last.partitions.push(data),
            _ => response.responses.push(ShareAcknowledgeTopicResponse { topic_id, partitions: vec![data] }),
        }
    }
    response.node_endpoints = leaders.endpoints(&call.peer.listener.name, |node_id, host, port, rack| {
        NodeEndpoint { node_id, host, port, rack }
    });
    ShareAcknowledgeResponse {
        acquisition_lock_timeout_ms: limits.lock_duration.as_millis() as i32,
        ..response
    }
}

/// Validates a fetch and updates its session.
fn begin<E: Env>(
    shares: &Arc<Shares<E>>,
    call: &Call<E>,
    request: &ShareFetchRequest,
    named: &ByPartition<Acknowledgements>,
) -> Result<ShareFetch, Failure> {
    let member = member(call, request.group_id.as_deref(), request.member_id.as_deref())?;
    let session_epoch = request.share_session_epoch;
    let invalid = |message| Err(owned((ErrorCode::InvalidRequest, message)));
    if request.is_renew_ack
        && [request.max_bytes, request.min_bytes, request.max_records, request.max_wait_ms] != [0; 4]
    {
        return invalid("With IsRenewAck, MaxBytes, MinBytes, MaxRecords and MaxWaitMs must be 0.");
    }
    if session_epoch == INITIAL_EPOCH {
        if !named.values().all(|it| it.as_ref().is_ok_and(Acknowledgements::is_empty)) {
            return invalid("The request that opens a share session cannot acknowledge records.");
        }
        let owner = call.peer.session_owner.get_or_init(|| Box::new(shares.new_owner()));
        shares
            .open_session(&member, owner.downcast_ref::<SessionOwner<E>>().expect("it is set only here"))
            .map_err(owned)?;
    }
    let forgotten = request
        .forgotten_topics_data
        .iter()
        .flat_map(|topic| topic.partitions.iter().map(|index| (topic.topic_id, *index)));
    let partitions = shares
        .update_session(
            &member,
            session_epoch,
            &Vec::from_iter(named.keys().copied()),
            &Vec::from_iter(forgotten),
        )
        .map_err(owned)?;
    let quota_bytes = call
        .remaining_quota(QuotaKind::Fetch)
        .map_or(i32::MAX, |bytes| if bytes < 0.0 { 0 } else { bytes.max(1.0) as i32 });
    let bytes_max = request.max_bytes.min(call.node().config.fetch_bytes_max).min(quota_bytes).max(0);
    let demand = Demand {
        member_id: Arc::clone(&member.id),
        record_count: request.max_records.into(),
        is_exact: request.share_acquire_mode == RECORD_LIMIT_MODE,
        range_size: request.batch_size.into(),
    };
    let bytes_min = request.min_bytes.clamp(0, bytes_max) as u64;
    let bytes_max = bytes_max as u64;
    Ok(ShareFetch {
        limits: shares.limits(&member.group_id),
        member,
        session_epoch,
        partitions,
        demand,
        bytes_max,
        bytes_min,
        wait_max: wait_max(request),
    })
}

fn wait_max(request: &ShareFetchRequest) -> Duration {
    Duration::from_millis(request.max_wait_ms.max(0) as u64)
}

pub(crate) async fn fetch<E: Env>(
    shares: Arc<Shares<E>>,
    call: Call<E>,
    mut request: ShareFetchRequest,
    mut reply: Reply<ShareFetchRequest, E>,
) -> Option<EncodedResponse<E>> {
    let named = acknowledgements!(request);
    let mut response = ShareFetchResponse::default();
    let mut begun = begin(&shares, &call, &request, &named);
    if matches!(begun, Err((ErrorCode::ShareSessionLimitReached, _))) {
        // The client would retry at once.
        env::timeout(&call.node().env, wait_max(&request), call.memory.requested()).await;

        // Another session may have closed meanwhile.
        if request.share_session_epoch == INITIAL_EPOCH {
            request.max_wait_ms = 0;
            begun = begin(&shares, &call, &request, &named);
        }
    }

    let mut fetch = match begun {
        Ok(fetch) => fetch,
        Err((code, message)) => {
            return reply.encode(
                ShareFetchResponse { error_code: code.code(), error_message: Some(message), ..response },
                &[],
            );
        }
    };
    response.acquisition_lock_timeout_ms = fetch.limits.lock_duration.as_millis() as i32;
    let mut partitions = BTreeMap::<PartitionId, PartitionData>::new();
    let mut files = Vec::new();
    for (id, outcome) in
        store(&shares, &call, (&fetch.member, fetch.session_epoch), named, &fetch.limits).await
    {
        let data = partitions.entry(id).or_default();
        (data.acknowledge_error_code, data.acknowledge_error_message) = fields(outcome);
    }
    let access = call.access();
    let mut results = Vec::new();
    let mut total_bytes = 0;
    if fetch.bytes_max > 0 && fetch.demand.record_count > 0 {
        fetch.partitions.retain(|id| {
            check_read(&access, *id).map_err(|refusal| results.push((*id, Err(refusal)))).is_ok()
        });
        results.extend(shares.fetch(fetch, || call.memory.requested()).await);
    }
    for (id, result) in results {
        let data = partitions.entry(id).or_default();
        match result {
            Ok(Fetched { acquired, parts, size_bytes }) => {
                data.records =
                    Some(Records::External { id: files.len() as u32, size_bytes: size_bytes as u32 });
                data.acquired_records = Vec::from_iter(acquired.iter().map(|it| AcquiredRecords {
                    first_offset: it.offsets.start,
                    last_offset: it.offsets.end - 1,
                    delivery_count: it.delivery_count,
                }));
                files.push(parts);
                total_bytes += size_bytes;
            }
            Err(refusal) => (data.error_code, data.error_message) = fields(Err(refusal)),
        }
    }
    reply.charge(QuotaKind::Fetch, total_bytes);
    add_partitions(&shares, &call, partitions, &mut response);
    reply.encode(response, &files)
}

fn add_partitions<E: Env>(
    shares: &Shares<E>,
    call: &Call<E>,
    partitions: BTreeMap<PartitionId, PartitionData>,
    response: &mut ShareFetchResponse,
) {
    let mut leaders = Leaders::new(&shares.replicas);
    for ((topic_id, index), mut data) in partitions {
        data.partition_index = index;
        data.records.get_or_insert(Records::Bytes(Default::default()));
        if [data.error_code, data.acknowledge_error_code].contains(&ErrorCode::NotLeaderOrFollower.code()) {
            (data.current_leader.leader_id, data.current_leader.leader_epoch) =
                leaders.find("", topic_id, index);
        }
        match response.responses.last_mut() {
            Some(last) if last.topic_id == topic_id => last.partitions.push(data),
            _ => response.responses.push(ShareFetchableTopicResponse { topic_id, partitions: vec![data] }),
        }
    }
    response.node_endpoints = leaders.endpoints(&call.peer.listener.name, |node_id, host, port, rack| {
        NodeEndpoint { node_id, host, port, rack }
    });
}
