//! From a frame to its handler: which APIs are served where, and how their responses are encoded.
//!
//! The table [`SERVED`] is what ApiVersions advertises. A request for anything else closes the connection, as
//! Kafka's brokers do: there is no error response that a client could read. The exception is ApiVersions itself, which
//! returns `UNSUPPORTED_VERSION` for every version outside its advertised range.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use env::{Env, FileOf, Part};
use model::Instant;
use security::Requester;
use wire::frame::{self, API_VERSIONS_FALLBACK_VERSION, Listener, RequestHead};
use wire::{ApiKey, Chunk, Decoder, Message, Request};

use super::SocketServer;
use super::connection::{EncodedResponse, PendingResponse};
use super::frame_reader::Frame;
use super::memory::{Budget, Demand, RequestMemoryShare};
use super::peer::Peer;
use super::timeline::Timeline;
use crate::config::ListenerRole;

/// A follower's fetch that waits this long for memory counts as delayed.
const REPLICA_DELAY_MAX: Duration = Duration::from_millis(500);

/// Handles a request whose header is decoded, and whose API and version are served.
pub(crate) type RequestHandler<E> = Box<dyn Fn(RequestContext, Decoder) -> HandlerOutcome<E> + Send + Sync>;

/// The result of handling a request.
pub(crate) enum HandlerOutcome<E: Env> {
    /// The response is ready; empty if the client expects none.
    Ready(EncodedResponse<E>),
    /// The response is pending; the next request may start.
    Later(PendingResponse<E>),
    /// Like `Later`, for a request that has a [turn](super::turns) and is counted in the pool of the bucket transport. Many
    /// more of these may be in flight.
    Queued(PendingResponse<E>),
    /// The response is pending, and the next request must not overtake this one.
    Blocked(PendingResponse<E>),
    /// It is not served: the connection is closed.
    Close,
    /// It cannot be read, or would need too much memory: the connection is closed.
    Malformed(String),
}

impl<E: Env> HandlerOutcome<E> {
    /// Waits for the response; `None` closes the connection.
    pub(crate) async fn response(self) -> Option<EncodedResponse<E>> {
        match self {
            HandlerOutcome::Ready(response) => Some(response),
            HandlerOutcome::Later(response)
            | HandlerOutcome::Queued(response)
            | HandlerOutcome::Blocked(response) => response.await,
            HandlerOutcome::Close | HandlerOutcome::Malformed(_) => None,
        }
    }
}

/// The request as a handler sees it, beside its body.
#[derive(Clone)]
pub(crate) struct RequestContext {
    pub(crate) peer: Arc<Peer>,
    pub(crate) head: RequestHead,
    /// The principal and the client's address.
    pub(crate) requester: Arc<Requester>,
    /// Whether it came in an Envelope, so that `peer` is a broker and not the client.
    pub(crate) is_forwarded: bool,
    /// Whether it is the first ApiVersions of its connection, before which no peer can show who it is.
    pub(crate) opens_connection: bool,
    /// The request's memory. A handler whose wait time the client controls must release it on demand.
    pub(crate) memory: RequestMemoryShare,
    pub(crate) budget: Budget,
    /// See [`Frame::received`].
    pub(crate) received: Instant,
    /// Whether it has waited for the memory for its response, and got it.
    pub(crate) is_admitted: bool,
}

impl RequestContext {
    /// Takes the memory for the response if that needs no waiting.
    pub(crate) fn try_admit(&mut self, demand: Demand) -> bool {
        if self.is_admitted {
            return true;
        }

        let memory = &self.peer.memory;
        if demand.may_be_large && !memory.unsent(self.budget).has_room() {
            return false;
        }

        memory
            .for_response(self.budget)
            .take(demand.reserved_bytes)
            .map(|share| self.memory.add(share))
            .is_ok()
    }

    /// Waits for the memory for the response.
    pub(crate) async fn admit<E: Env>(&mut self, env: &E, demand: Demand) {
        let memory = &self.peer.memory;
        self.memory.add(memory.for_response(self.budget).wait_for(demand.reserved_bytes).await);
        if demand.may_be_large {
            memory.unsent(self.budget).drained(env, self.received).await;
        }
        self.is_admitted = true;
    }

    pub(crate) fn version(&self) -> i16 {
        self.head.api_version
    }

    pub(crate) fn client_id(&self) -> &str {
        self.head.client_id.as_deref().unwrap_or_default()
    }

    /// Which kind of listener the request came in on.
    pub(crate) fn listener(&self) -> Listener {
        wire_listener(self.peer.listener.role)
    }

    /// Whether the API and its version are served on the listener that the request came in on.
    pub(crate) fn is_served(&self) -> bool {
        let role = self.peer.listener.role;
        let key = self.head.api_key;
        is_served(role, key) && frame::is_accepted(wire_listener(role), key, self.version())
    }
}

fn wire_listener(role: ListenerRole) -> Listener {
    match role {
        ListenerRole::Broker => Listener::Broker,
        ListenerRole::Controller => Listener::Controller,
    }
}

/// The APIs that are served, in order of key. On the controller's listener those that Kafka offers there.
pub(crate) const SERVED: &[ApiKey] = &[
    ApiKey::Produce,
    ApiKey::Fetch,
    ApiKey::ListOffsets,
    ApiKey::Metadata,
    ApiKey::OffsetCommit,
    ApiKey::OffsetFetch,
    ApiKey::FindCoordinator,
    ApiKey::JoinGroup,
    ApiKey::Heartbeat,
    ApiKey::LeaveGroup,
    ApiKey::SyncGroup,
    ApiKey::DescribeGroups,
    ApiKey::ListGroups,
    ApiKey::SaslHandshake,
    ApiKey::ApiVersions,
    ApiKey::CreateTopics,
    ApiKey::DeleteTopics,
    ApiKey::DeleteRecords,
    ApiKey::InitProducerId,
    ApiKey::OffsetForLeaderEpoch,
    ApiKey::AddPartitionsToTxn,
    ApiKey::AddOffsetsToTxn,
    ApiKey::EndTxn,
    ApiKey::WriteTxnMarkers,
    ApiKey::TxnOffsetCommit,
    ApiKey::DescribeAcls,
    ApiKey::CreateAcls,
    ApiKey::DeleteAcls,
    ApiKey::DescribeConfigs,
    ApiKey::AlterConfigs,
    ApiKey::AlterReplicaLogDirs,
    ApiKey::DescribeLogDirs,
    ApiKey::SaslAuthenticate,
    ApiKey::CreatePartitions,
    ApiKey::CreateDelegationToken,
    ApiKey::RenewDelegationToken,
    ApiKey::ExpireDelegationToken,
    ApiKey::DescribeDelegationToken,
    ApiKey::DeleteGroups,
    ApiKey::ElectLeaders,
    ApiKey::IncrementalAlterConfigs,
    ApiKey::AlterPartitionReassignments,
    ApiKey::ListPartitionReassignments,
    ApiKey::OffsetDelete,
    ApiKey::DescribeClientQuotas,
    ApiKey::AlterClientQuotas,
    ApiKey::DescribeUserScramCredentials,
    ApiKey::AlterUserScramCredentials,
    ApiKey::Vote,
    ApiKey::BeginQuorumEpoch,
    ApiKey::EndQuorumEpoch,
    ApiKey::DescribeQuorum,
    ApiKey::AlterPartition,
    ApiKey::UpdateFeatures,
    ApiKey::Envelope,
    ApiKey::FetchSnapshot,
    ApiKey::DescribeCluster,
    ApiKey::DescribeProducers,
    ApiKey::BrokerRegistration,
    ApiKey::BrokerHeartbeat,
    ApiKey::UnregisterBroker,
    ApiKey::UnregisterController,
    ApiKey::DescribeTransactions,
    ApiKey::ListTransactions,
    ApiKey::AllocateProducerIds,
    ApiKey::ConsumerGroupHeartbeat,
    ApiKey::ConsumerGroupDescribe,
    ApiKey::ControllerRegistration,
    ApiKey::AssignReplicasToDirs,
    ApiKey::ListConfigResources,
    ApiKey::DescribeTopicPartitions,
    ApiKey::ShareGroupHeartbeat,
    ApiKey::ShareGroupDescribe,
    ApiKey::ShareFetch,
    ApiKey::ShareAcknowledge,
    ApiKey::AddRaftVoter,
    ApiKey::RemoveRaftVoter,
    ApiKey::UpdateRaftVoter,
    ApiKey::InitializeShareGroupState,
    ApiKey::ReadShareGroupState,
    ApiKey::WriteShareGroupState,
    ApiKey::DeleteShareGroupState,
    ApiKey::ReadShareGroupStateSummary,
    ApiKey::StreamsGroupHeartbeat,
    ApiKey::StreamsGroupDescribe,
    ApiKey::DescribeShareGroupOffsets,
    ApiKey::AlterShareGroupOffsets,
    ApiKey::DeleteShareGroupOffsets,
    ApiKey::StreamsGroupTopologyDescriptionUpdate,
    ApiKey::DescribeMirrorTopics,
    ApiKey::AlterMirrorTopics,
    ApiKey::MirrorAppend,
    ApiKey::DescribeAccess,
    ApiKey::DescribeRemoteStorage,
    ApiKey::AlterBackupState,
    ApiKey::CheckBackupPartitions,
    ApiKey::CopyGroupOffsets,
    ApiKey::DescribeResourceOwners,
    ApiKey::AlterResourceOwners,
    ApiKey::DescribeTraffic,
    ApiKey::ManageBackup,
    ApiKey::RestoreTopic,
    ApiKey::ListRecoveryPoints,
    ApiKey::DescribeFollowerLag,
    ApiKey::DescribeClients,
    ApiKey::DescribeSession,
    ApiKey::CutBackup,
    ApiKey::DescribeBrokerProblems,
    ApiKey::AccessBackupSecret,
    ApiKey::LoadPack,
];

/// Whether ApiVersions names this API on such a listener.
pub(crate) fn is_served(role: ListenerRole, api_key: ApiKey) -> bool {
    SERVED.contains(&api_key) && frame::advertised(wire_listener(role), api_key).is_some()
}

/// Handles a frame until it has to wait. There is a timeline if a handler has run.
pub(super) fn handle<E: Env>(
    server: &SocketServer<E>,
    peer: &Arc<Peer>,
    requester: &Arc<Requester>,
    Frame { bytes, budget, share: memory, received }: Frame,
) -> (HandlerOutcome<E>, Option<Timeline>) {
    let started = server.node.env.now();
    let size_bytes = frame::SIZE_PREFIX_BYTES + bytes.len();
    let (head, body) = match frame::decode_request(bytes) {
        Ok(request) => request,
        Err(error) => return (HandlerOutcome::Malformed(error.to_string()), None),
    };
    peer.activity.lock().count_request(&head, size_bytes, started);

    let key = head.api_key;
    let version = head.api_version;
    let listener = wire_listener(peer.listener.role);

    if head.is_unsupported_api_versions(listener) {
        let response = frame::unsupported_api_versions(listener);
        let outcome = finish::<wire::ApiVersionsRequest, E>(
            API_VERSIONS_FALLBACK_VERSION,
            head.correlation_id,
            response,
        );
        return (outcome, None);
    }

    let request = RequestContext {
        peer: Arc::clone(peer),
        head,
        requester: Arc::clone(requester),
        is_forwarded: false,
        opens_connection: key == ApiKey::ApiVersions && !peer.has_negotiated.swap(true, Ordering::Relaxed),
        memory,
        budget,
        received,
        is_admitted: false,
    };
    if !request.is_served() {
        return (HandlerOutcome::Malformed(format!("{key} version {version} is not served")), None);
    }

    let charged = server.client_quotas.is_active().then(|| request.clone());
    let outcome = (server.handler)(request, body);
    let handled = server.node.env.now();
    if let Some(request) = charged {
        server.client_quotas.charge_request_time(&request, handled.saturating_since(started));
    }
    if started.saturating_since(received) >= REPLICA_DELAY_MAX && peer.is_replica.load(Ordering::Relaxed) {
        server.node.metrics.delayed_replica_fetches.add(1);
    }

    server.node.metrics.count_request(key, version);
    (outcome, Some(Timeline { key, received, started, handled, ready: handled }))
}

/// Polls a response once, so that one that is ready needs no further scheduling.
pub(crate) fn start<E: Env>(
    response: impl Future<Output = Option<EncodedResponse<E>>> + Send + 'static,
) -> HandlerOutcome<E> {
    let mut response: PendingResponse<E> = Box::pin(response);
    // The connection's task polls it again immediately, which registers the real waker.
    match response.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(Some(response)) => HandlerOutcome::Ready(response),
        Poll::Ready(None) => HandlerOutcome::Close,
        Poll::Pending => HandlerOutcome::Later(response),
    }
}

fn finish<R: Request, E: Env>(version: i16, correlation_id: i32, response: R::Response) -> HandlerOutcome<E> {
    match encode::<R, E>(version, correlation_id, &response, &[]) {
        Some(response) => HandlerOutcome::Ready(response),
        None => HandlerOutcome::Close,
    }
}

/// Encodes a response; `files` supplies the [`wire::Records::External`] ranges by index. Logs an error and returns `None`
/// if the version cannot represent the response, which is a bug.
pub(crate) fn encode<R: Request, E: Env>(
    version: i16,
    correlation_id: i32,
    response: &R::Response,
    files: &[Vec<Part<FileOf<E>>>],
) -> Option<EncodedResponse<E>> {
    let chunks = match frame::encode_response::<R>(version, correlation_id, response) {
        Ok(chunks) => chunks,
        Err(error) => {
            tracing::error!(%error, response = <R::Response as Message>::NAME, version, "failed to encode a response, which is a bug in Ottla; the client does not receive it");
            return None;
        }
    };

    let mut parts = Vec::with_capacity(chunks.len());
    for chunk in chunks {
        match chunk {
            Chunk::Bytes(bytes) => parts.push(Part::Bytes(bytes)),
            Chunk::External { id, .. } => parts.extend(files.get(id as usize).into_iter().flatten().cloned()),
        }
    }
    Some(parts)
}
