//! From a frame to its handler: which APIs are served where, and how their answers are encoded.
//!
//! The table [`SERVED`] is what ApiVersions advertises. A request for anything else closes the connection, as
//! Kafka's brokers do: there is no error answer that a client could read. The exception is ApiVersions itself, which
//! returns `UNSUPPORTED_VERSION` for every version outside its advertised range.

use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use bytes::Bytes;
use env::{Env, FileOf, Part};
use model::Instant;
use security::Requester;
use wire::frame::{self, API_VERSIONS_FALLBACK_VERSION, Listener, RequestHead};
use wire::{ApiKey, Chunk, Decoder, Message, Request};

use super::SocketServer;
use super::connection::{Answer, LaterAnswer, Peer};
use super::inbox::RequestMemoryShare;
use crate::config::ListenerRole;
use crate::context::NodeContext;

/// Handles a request whose header is decoded, and whose API and version are served.
pub(crate) type RequestHandler<E> = Box<dyn Fn(RequestContext, Decoder) -> Outcome<E> + Send + Sync>;

/// What becomes of a request.
pub(crate) enum Outcome<E: Env> {
    /// It is answered; empty when the client wants no answer.
    Answer(Answer<E>),
    /// It waits for something; the next request may start.
    Later(LaterAnswer<E>),
    /// It waits for something that the next request must not overtake.
    Blocked(LaterAnswer<E>),
    /// It is not served: the connection is closed.
    Close,
    /// It cannot be read: the connection is closed.
    Malformed(String),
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
    /// What the request holds; a handler that waits as long as its client likes must do without.
    pub(crate) memory: RequestMemoryShare,
}

impl RequestContext {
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
        let (role, key) = (self.peer.listener.role, self.head.api_key);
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
    ApiKey::DescribeAcls,
    ApiKey::CreateAcls,
    ApiKey::DeleteAcls,
    ApiKey::DescribeConfigs,
    ApiKey::AlterConfigs,
    ApiKey::AlterReplicaLogDirs,
    ApiKey::DescribeLogDirs,
    ApiKey::SaslAuthenticate,
    ApiKey::CreatePartitions,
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
    ApiKey::BrokerRegistration,
    ApiKey::BrokerHeartbeat,
    ApiKey::UnregisterBroker,
    ApiKey::AllocateProducerIds,
    ApiKey::ControllerRegistration,
    ApiKey::AssignReplicasToDirs,
    ApiKey::ListConfigResources,
    ApiKey::DescribeTopicPartitions,
    ApiKey::AddRaftVoter,
    ApiKey::RemoveRaftVoter,
    ApiKey::UpdateRaftVoter,
    ApiKey::DescribeMirrorTopics,
    ApiKey::AlterMirrorTopics,
    ApiKey::MirrorAppend,
];

/// Whether ApiVersions names this API on such a listener.
pub(crate) fn is_served(role: ListenerRole, api_key: ApiKey) -> bool {
    SERVED.contains(&api_key) && frame::advertised(wire_listener(role), api_key).is_some()
}

/// Handles a frame as far as it goes at once.
pub(crate) fn handle<E: Env>(
    server: &SocketServer<E>,
    peer: &Arc<Peer>,
    requester: &Arc<Requester>,
    frame: Bytes,
    memory: RequestMemoryShare,
) -> Outcome<E> {
    let started = server.node.env.now();
    let (head, body) = match frame::decode_request(frame) {
        Ok(request) => request,
        Err(error) => return Outcome::Malformed(error.to_string()),
    };
    let (key, version) = (head.api_key, head.api_version);
    let listener = wire_listener(peer.listener.role);
    if head.is_unsupported_api_versions(listener) {
        let response = frame::unsupported_api_versions(listener);
        return finish::<wire::ApiVersionsRequest, E>(
            API_VERSIONS_FALLBACK_VERSION,
            head.correlation_id,
            response,
        );
    }
    let (peer, requester) = (Arc::clone(peer), Arc::clone(requester));
    let request = RequestContext { peer, head, requester, is_forwarded: false, memory };
    if !request.is_served() {
        return Outcome::Malformed(format!("{key} version {version} is not served"));
    }
    let charged = server.client_quotas.is_active().then(|| request.clone());
    let outcome = (server.handler)(request, body);
    if let Some(request) = charged {
        server.client_quotas.charge_request_time(&request, server.node.env.now().saturating_since(started));
    }
    server.node.metrics.count_request(key, version);
    record_time(&server.node, key, started, outcome)
}

/// Records a request's time when its response is ready, which may be later.
fn record_time<E: Env>(
    node: &Arc<NodeContext<E>>,
    key: ApiKey,
    started: Instant,
    outcome: Outcome<E>,
) -> Outcome<E> {
    let record = move |node: &NodeContext<E>| {
        node.metrics.record_request_time(key, node.env.now().saturating_since(started));
    };
    let timed = |answer: LaterAnswer<E>| -> LaterAnswer<E> {
        let node = Arc::clone(node);
        Box::pin(async move {
            let answer = answer.await;
            record(&node);
            answer
        })
    };
    match outcome {
        Outcome::Later(answer) => Outcome::Later(timed(answer)),
        Outcome::Blocked(answer) => Outcome::Blocked(timed(answer)),
        outcome => {
            record(node);
            outcome
        }
    }
}

/// Runs an answer as far as it goes at once.
pub(crate) fn start<E: Env>(answer: impl Future<Output = Option<Answer<E>>> + Send + 'static) -> Outcome<E> {
    let mut answer: LaterAnswer<E> = Box::pin(answer);
    // Whatever it waits for learns of the connection's task when that polls it again, which is at once.
    match answer.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(Some(answer)) => Outcome::Answer(answer),
        Poll::Ready(None) => Outcome::Close,
        Poll::Pending => Outcome::Later(answer),
    }
}

fn finish<R: Request, E: Env>(version: i16, correlation_id: i32, response: R::Response) -> Outcome<E> {
    match encode::<R, E>(version, correlation_id, &response, &[]) {
        Some(answer) => Outcome::Answer(answer),
        None => Outcome::Close,
    }
}

/// The answer's bytes; `files` fill the holes of [`wire::Records::External`], by index. `None`, after a log line,
/// when the version cannot express the response: a fault of ours.
pub(crate) fn encode<R: Request, E: Env>(
    version: i16,
    correlation_id: i32,
    response: &R::Response,
    files: &[Vec<Part<FileOf<E>>>],
) -> Option<Answer<E>> {
    let chunks = match frame::encode_response::<R>(version, correlation_id, response) {
        Ok(chunks) => chunks,
        Err(error) => {
            tracing::error!(%error, response = <R::Response as Message>::NAME, version, "encode response");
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
