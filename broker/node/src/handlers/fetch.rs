//! Fetch: reads ranges of files for each partition, and waits for more when there is too little (see [`read_allowed`]).
//!
//! The response holds file ranges, which go from the page cache to the socket without passing through here.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use env::Env;
use model::zones::{ClientZone, LEADERS_ONLY_RACK};
use model::{BrokerEpoch, ErrorCode, LeaderEpoch, NodeId, Offset};
use security::acl::Operation;
use security::quota::QuotaKind;
use wire::fetch_response::{AbortedTransaction, FetchableTopicResponse, PartitionData};
use wire::{FetchRequest, FetchResponse, Records};

use super::authorization::Access;
use super::reply::Reply;
use super::{Call, current_leader};
use crate::logs::LogOwner;
use crate::metrics::Traffic;
use crate::network::dispatch::{self, HandlerOutcome, RequestContext};
use crate::network::{Direction, EncodedResponse, PeerKind, names_other_broker};
use crate::replicas::{
    ANY_REPLICA, Activity, FetchContext, FetchParams, FollowerId, IsolationLevel, PartitionFetch,
    PartitionRead, PartitionResult, ReadConditions, ReplicaManager, SessionRequest, SessionResponse,
    TopicKey, read_allowed,
};

/// The first version that names topics by id.
const TOPIC_ID_VERSION: i16 = 13;
/// The clients that cannot read past a batch without records send earlier versions than this.
const EMPTY_BATCH_VERSION: i16 = 12;
/// The first version whose clients send their rack and follow a preferred read replica (KIP-392).
const REPLICA_CHOICE_VERSION: i16 = 11;
/// The isolation level `read_committed` (KIP-98).
const READ_COMMITTED: i8 = 1;
/// A fetch of up to this many partitions gives up the memory for its response when it starts to wait for records. A few
/// idle consumers would otherwise keep ending each other's waits.
const UNRESERVED_PARTITION_COUNT_MAX: usize = 4000;

pub(crate) fn handle<E: Env>(
    replicas: Arc<ReplicaManager<E>>,
    call: Call<E>,
    request: FetchRequest,
    reply: Reply<FetchRequest, E>,
) -> HandlerOutcome<E> {
    dispatch::start(async move { fetch(&replicas, &call, request, reply).await })
}

async fn fetch<E: Env>(
    replicas: &ReplicaManager<E>,
    call: &Call<E>,
    request: FetchRequest,
    reply: Reply<FetchRequest, E>,
) -> Option<EncodedResponse<E>> {
    let RequestContext { peer, head, memory, .. } = &call.context;
    let uses_topic_ids = head.api_version >= TOPIC_ID_VERSION;
    let replica_id =
        if head.api_version >= 15 { request.replica_state.replica_id } else { request.replica_id };
    let replica = FollowerId {
        node_id: NodeId(replica_id),
        broker_epoch: BrokerEpoch(request.replica_state.replica_epoch),
    };
    let access = call.access();
    let is_denied_replica = replica_id >= 0
        && access.as_ref().is_some_and(|access| !access.check_cluster(Operation::ClusterAction));
    let follower = (replica_id >= 0 && !is_denied_replica).then_some(replica);
    let failure = |error: ErrorCode| FetchResponse { error_code: error.code(), ..FetchResponse::default() };
    if follower.is_some() && !call.may_replicate() {
        tracing::warn!(peer = %peer.address, replica_id, "rejected a replica fetch on a client listener");
        return reply.encode(failure(ErrorCode::ClusterAuthorizationFailed), &[]);
    }

    if follower.is_some() {
        call.mark_as_node();
    } else if replica_id != ANY_REPLICA {
        *peer.kind.lock() = PeerKind::Consumer;
    }

    // Any client can claim a replica id, which must not end its quotas.
    let is_client = call.has_quotas() && !names_other_broker(call.client_id(), call.node(), &call.image());
    peer.is_replica.store(follower.is_some() && !is_client, Ordering::Relaxed);
    peer.is_node.fetch_and(!is_client, Ordering::Relaxed);

    // A response far beyond the quota would mute the connection for longer than the client waits.
    let quota = || call.remaining_quota(QuotaKind::Fetch).filter(|_| follower.is_none());
    let is_over_quota = || quota().is_some_and(|bytes| bytes < 0.0);
    let quota_bytes = quota().map_or(i32::MAX, |bytes| if bytes < 0.0 { 0 } else { bytes.max(1.0) as i32 });
    let bytes_max = request.max_bytes.min(replicas.node.config.fetch_bytes_max).min(quota_bytes);
    let may_choose = follower.is_none() && head.api_version >= REPLICA_CHOICE_VERSION;
    let access = access.filter(|_| follower.is_none());
    let limits = FetchParams {
        bytes_max: bytes_max.max(0) as u64,
        at_least_one: quota_bytes > 0,
        bytes_min: i64::from(request.min_bytes.min(bytes_max)),
        wait_max: Duration::from_millis(request.max_wait_ms.max(0) as u64),
        conditions: ReadConditions {
            isolation: match request.isolation_level {
                READ_COMMITTED => IsolationLevel::ReadCommitted,
                _ => IsolationLevel::ReadUncommitted,
            },
            follower,
            needs_records: follower.is_none() && head.api_version < EMPTY_BATCH_VERSION,
            reads_followers: may_choose,
            // A broker that repairs its log fetches from the replica that it has chosen.
            preferred_brokers: if may_choose && replica_id != ANY_REPLICA {
                preferred_brokers(call, &request.rack_id)
            } else {
                Vec::new()
            },
            acl_version: access.as_ref().map(|access| access.control.version()),
            groups: access.as_ref().map(|access| access.requester.groups().clone()).unwrap_or_default(),
            deposed_count: replicas.deposed_count.load(Ordering::Acquire),
        },
    };

    let zone_traffic = match follower {
        Some(follower) => replication_traffic(call, follower.node_id),
        None => call.zone_traffic(&request.rack_id, Direction::Read),
    };
    let session = session_request(request, uses_topic_ids, &limits.conditions);
    let session_epoch = session.epoch;
    if replicas.node.env.buggify(200) {
        // Simulates an eviction from the session cache.
        replicas.fetch_sessions.forget(session.id);
    }

    let mut context = match replicas.fetch_sessions.begin(session, replicas.node.env.now()) {
        Ok(context) => context,
        Err(error) => {
            tracing::debug!(%error, session_epoch, "rejected a fetch because of its session");
            return reply.encode(failure(error), &[]);
        }
    };

    let deny = |partitions: &[PartitionFetch]| match &access {
        Some(access) => denials(access, partitions, is_denied_replica),
        None => Vec::new(),
    };
    let is_small = context.partitions.len() <= UNRESERVED_PARTITION_COUNT_MAX;
    let memory_release_requested = || {
        if is_small {
            memory.keep_for_response(0);
        }
        memory.release_requested()
    };

    let mut reads = read_allowed(replicas, &memory_release_requested, &mut context, deny, &limits).await;
    if is_over_quota() {
        // Other connections have used it while this fetch waited.
        reads.iter_mut().for_each(PartitionRead::withhold_records);
    }

    if !limits.conditions.preferred_brokers.is_empty() {
        record_redirects(call, &context, &reads);
    }
    respond(replicas, call, reply, &context, &limits.conditions, zone_traffic, reads)
}

/// For each partition, why the client may not read it.
fn denials(
    access: &Access,
    partitions: &[PartitionFetch],
    is_denied_replica: bool,
) -> Vec<Option<ErrorCode>> {
    let of_topics = partitions.chunk_by(|one, other| one.topic == other.topic).flat_map(|partitions| {
        let denial = match &partitions[0].topic {
            _ if is_denied_replica => Some(ErrorCode::TopicAuthorizationFailed),
            TopicKey::Name(name) => access.check_topic(Operation::Read, name, model::Uuid::ZERO).err(),
            TopicKey::Id(model::Uuid::ZERO) => Some(ErrorCode::UnknownTopicId),
            TopicKey::Id(id) => access.check_topic(Operation::Read, "", *id).err(),
        };
        std::iter::repeat_n(denial, partitions.len())
    });
    of_topics.collect()
}

/// The brokers in the client's zone, if it should read from one of them instead of this broker.
fn preferred_brokers<E: Env>(call: &Call<E>, rack: &str) -> Vec<NodeId> {
    let node = call.node();
    if !node.has_follower_reads() || rack == LEADERS_ONLY_RACK {
        return Vec::new();
    }
    let Some(zone) = call.client_zone(rack) else { return Vec::new() };

    let is_in_zone = |rack: &Option<String>| rack.as_deref().is_some_and(|rack| zone.is(rack));
    let has_asked = matches!(zone, ClientZone::Rack(_));
    if is_in_zone(&node.config.rack) || !has_asked && call.peer.redirects.lock().are_suspended(call.received)
    {
        return Vec::new();
    }

    let image = call.image();
    let listener = &call.peer.listener.name;
    let brokers = image.cluster.brokers.values();
    let nearer = brokers
        .filter(|other| !other.fenced && is_in_zone(&other.rack) && other.endpoint(listener).is_some());
    nearer.map(|other| other.id).collect()
}

fn record_redirects<E: Env>(call: &Call<E>, context: &FetchContext, reads: &[PartitionRead<E>]) {
    let redirected =
        context.partitions.iter().zip(reads).filter(|(_, read)| read.preferred_replica != NodeId::NONE);
    let positions =
        redirected.filter_map(|(fetch, read)| Some((read.partition.as_ref()?.key(), fetch.fetch_offset)));
    if let Some(lowest) = positions.min() {
        call.peer.redirects.lock().record(lowest, call.received);
    }
}

/// The counter for the records that a follower is sent, if it is in another zone.
fn replication_traffic<E: Env>(call: &Call<E>, follower: NodeId) -> Option<Traffic> {
    let node = call.node();
    node.config.rack.as_ref()?;
    let crosses = node.is_in_other_zone(call.image().cluster.brokers.get(&follower)?);
    crosses.then_some(Traffic::CrossZoneReplicationBytes)
}

fn session_request(
    request: FetchRequest,
    uses_topic_ids: bool,
    conditions: &ReadConditions,
) -> SessionRequest<'_> {
    let key = |name: String, id| if uses_topic_ids { TopicKey::Id(id) } else { TopicKey::Name(name.into()) };
    let mut partitions = Vec::new();
    for topic in request.topics {
        let topic_key = key(topic.topic, topic.topic_id);
        partitions.extend(topic.partitions.iter().map(|partition| PartitionFetch {
            topic: topic_key.clone(),
            partition: partition.partition,
            // In a fetch, Apache Kafka takes every negative epoch for none.
            current_leader_epoch: LeaderEpoch(partition.current_leader_epoch).max(LeaderEpoch::NONE),
            fetch_offset: Offset(partition.fetch_offset),
            last_fetched_epoch: LeaderEpoch(partition.last_fetched_epoch),
            log_start_offset: Offset(partition.log_start_offset),
            max_bytes: partition.partition_max_bytes,
        }));
    }

    let mut forgotten = Vec::new();
    for topic in request.forgotten_topics_data {
        let topic_key = key(topic.topic, topic.topic_id);
        forgotten.extend(topic.partitions.iter().map(|partition| (topic_key.clone(), *partition)));
    }

    SessionRequest {
        id: request.session_id,
        epoch: request.session_epoch,
        uses_topic_ids,
        partitions,
        forgotten,
        conditions,
    }
}

fn respond<E: Env>(
    replicas: &ReplicaManager<E>,
    call: &Call<E>,
    mut reply: Reply<FetchRequest, E>,
    context: &FetchContext,
    conditions: &ReadConditions,
    zone_traffic: Option<Traffic>,
    reads: Vec<PartitionRead<E>>,
) -> Option<EncodedResponse<E>> {
    let follower = conditions.follower.map(|follower| follower.node_id);
    if follower.is_none() {
        reply.charge(QuotaKind::Fetch, reads.iter().map(|read| read.size_bytes).sum());
    }

    let results: Vec<_> = reads.iter().map(PartitionRead::for_session).collect();
    let SessionResponse { session_id, included } =
        replicas.fetch_sessions.finish(context, conditions, &results, replicas.node.env.now(), || {
            replicas.node.env.random_u64()
        });
    if follower.is_none() {
        count_reads(call, session_id, &reads);
    }

    let mut response = FetchResponse { session_id, ..FetchResponse::default() };
    let mut files = Vec::new();
    for ((fetch, mut read), is_included) in context.partitions.iter().zip(reads).zip(included) {
        let references = match follower.filter(|_| replicas.node.config.transport.is_some()) {
            Some(follower) => read.replace_by_references(follower, fetch),
            None => Vec::new(),
        };

        let partition = read.partition.as_deref();
        replicas.count(partition, Traffic::Fetch, 1);
        if !read.error.is_none() && read.activity != Activity::Stalled {
            replicas.count(partition, Traffic::FailedFetch, 1);
        }
        if !is_included {
            continue;
        }

        let out = if follower.is_some() { Traffic::ReplicationBytesOut } else { Traffic::BytesOut };
        replicas.count(partition, out, read.size_bytes);
        if let (Some(follower), Some(partition), 1..) = (follower, partition, read.size_bytes) {
            replicas.leader_throttle(partition).record(partition, follower, read.size_bytes);
        }

        let mut data = partition_data(fetch.partition, &read, files.len() as u32);
        if !references.is_empty() {
            replicas.count(partition, Traffic::PackedBytes, read.size_bytes);
            data.records = Some(Records::Bytes(bytes::Bytes::new()));
            data.batch_references = references;
        } else if let Some(kind) = zone_traffic {
            replicas.count(partition, kind, read.size_bytes);
        }
        files.push(read.parts);
        let (topic, topic_id) = match &fetch.topic {
            TopicKey::Name(name) => (name.to_string(), model::Uuid::ZERO),
            TopicKey::Id(id) => (String::new(), *id),
        };
        match response.responses.last_mut() {
            Some(last) if last.topic == topic && last.topic_id == topic_id => last.partitions.push(data),
            _ => response.responses.push(FetchableTopicResponse { topic, topic_id, partitions: vec![data] }),
        }
    }

    current_leader::add_to_fetch(replicas, call, &mut response);
    reply.encode(response, &files)
}

/// Notes a consumer's topics. Those that are idle in its session are not among `reads`.
fn count_reads<E: Env>(call: &Call<E>, session_id: i32, reads: &[PartitionRead<E>]) {
    call.peer.activity.lock().fetch_session_id = session_id;
    for read in reads.iter().filter(|read| read.error.is_none()) {
        if let Some(partition) = &read.partition {
            call.count_topic_use(
                partition.topic_id,
                &partition.topic_partition.topic,
                Direction::Read,
                read.size_bytes,
            );
        }
    }
}

fn partition_data<E: Env>(partition_index: i32, read: &PartitionRead<E>, file_id: u32) -> PartitionData {
    let mut data = PartitionData {
        partition_index,
        error_code: read.error.code(),
        high_watermark: read.high_watermark.0,
        last_stable_offset: read.last_stable_offset.0,
        log_start_offset: read.log_start_offset.0,
        preferred_read_replica: read.preferred_replica.0,
        records: Some(match read.size_bytes {
            0 => Records::Bytes(bytes::Bytes::new()),
            size_bytes => Records::External { id: file_id, size_bytes: size_bytes as u32 },
        }),
        aborted_transactions: read.aborted.as_ref().map(|transactions| {
            let transactions = transactions.iter().map(|transaction| AbortedTransaction {
                producer_id: transaction.producer_id.0,
                first_offset: transaction.first_offset.0,
            });
            transactions.collect()
        }),
        ..PartitionData::default()
    };
    if let Some(diverging) = read.diverging {
        data.diverging_epoch.epoch = diverging.epoch.0;
        data.diverging_epoch.end_offset = diverging.end.0;
    }
    data
}

impl<E: Env> PartitionRead<E> {
    fn for_session(&self) -> PartitionResult {
        PartitionResult {
            error: self.error,
            high_watermark: self.high_watermark,
            log_start_offset: self.log_start_offset,
            has_records: self.size_bytes > 0,
            redirects: self.diverging.is_some() || self.preferred_replica != NodeId::NONE,
            activity: self.activity,
        }
    }
}
