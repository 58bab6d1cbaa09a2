//! From a frame to its handler: which APIs are served where, and how their answers are encoded.
//!
//! The table [`SERVED`] is what ApiVersions advertises. A request for anything else closes the connection, as
//! Kafka's brokers do: there is no error answer that a client could read. The exception is ApiVersions itself, which
//! returns `UNSUPPORTED_VERSION` for every version outside its advertised range.

use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use bytes::Bytes;
use env::{Env, FileOf, Part};
use security::Requester;
use wire::frame::{self, API_VERSIONS_FALLBACK_VERSION, Listener, RequestHead};
use wire::{ApiKey, Chunk, Decoder, Message, Request};

use crate::broker::Broker;
use crate::config::ListenerRole;
use crate::handlers;
use crate::handlers::authorization::{Access, RequiredRights, Verdict};
use crate::network::connection::{Answer, LaterAnswer, Peer};
use crate::network::inbox::RequestMemoryShare;

pub(crate) use crate::handlers::reply::{Reply, set_throttle_time};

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
pub(crate) struct Call<E: Env> {
    pub(crate) broker: Arc<Broker<E>>,
    pub(crate) peer: Arc<Peer>,
    pub(crate) head: RequestHead,
    /// The principal and the client's address.
    pub(crate) requester: Arc<Requester>,
    /// Whether it came in an Envelope, so that `peer` is a broker and not the client.
    pub(crate) is_forwarded: bool,
    /// What the request holds; a handler that waits as long as its client likes must do without.
    pub(crate) memory: RequestMemoryShare,
}

impl<E: Env> Call<E> {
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

    /// The principal's rights; `None` if it has all, as a super user or without an authorizer.
    pub(crate) fn access(&self) -> Option<Access> {
        let control =
            self.broker.access_control.as_ref().filter(|control| !control.is_super_user(&self.requester))?;
        Some(Access {
            control: Arc::clone(control),
            requester: Arc::clone(&self.requester),
            image: self.broker.image(),
            listener: self.listener(),
            api: self.head.api_key,
            version: self.version(),
        })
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
    broker: &Arc<Broker<E>>,
    peer: &Arc<Peer>,
    requester: &Arc<Requester>,
    frame: Bytes,
    memory: RequestMemoryShare,
) -> Outcome<E> {
    let started = broker.env.now();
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
    let call = Call { broker: Arc::clone(broker), peer, head, requester, is_forwarded: false, memory };
    if !is_routed(&call) {
        return Outcome::Malformed(format!("{key} version {version} is not served"));
    }
    let charged = broker.client_quotas.is_active().then(|| call.clone());
    let outcome = route(call, body);
    if let Some(call) = charged {
        call.charge_request_time(broker.env.now().saturating_since(started));
    }
    broker.metrics.request(key, version, &broker.env, started, outcome)
}

/// Whether a request is served where it came in.
pub(crate) fn is_routed<E: Env>(call: &Call<E>) -> bool {
    let (role, key) = (call.peer.listener.role, call.head.api_key);
    is_served(role, key) && frame::is_accepted(wire_listener(role), key, call.version())
}

pub(crate) fn route<E: Env>(call: Call<E>, body: Decoder) -> Outcome<E> {
    use handlers as h;
    match call.head.api_key {
        ApiKey::Produce => authorize(call, body, h::produce::handle),
        ApiKey::Fetch if call.peer.listener.role == ListenerRole::Controller => {
            authorize(call, body, h::quorum::fetch)
        }
        ApiKey::Fetch => authorize(call, body, h::fetch::handle),
        ApiKey::ListOffsets => answer(call, body, h::list_offsets::handle),
        ApiKey::Metadata => answer(call, body, h::metadata::handle),
        ApiKey::OffsetCommit => answer(call, body, h::offset_commit::handle),
        ApiKey::OffsetFetch => answer(call, body, h::offset_fetch::handle),
        ApiKey::FindCoordinator => answer(call, body, h::find_coordinator::handle),
        ApiKey::JoinGroup => answer(call, body, h::groups::join),
        ApiKey::Heartbeat => answer(call, body, h::groups::heartbeat),
        ApiKey::LeaveGroup => answer(call, body, h::groups::leave),
        ApiKey::SyncGroup => answer(call, body, h::groups::sync),
        ApiKey::DescribeGroups => answer(call, body, h::groups::describe),
        ApiKey::ListGroups => answer(call, body, h::groups::list),
        ApiKey::DeleteGroups => answer(call, body, h::groups::delete),
        ApiKey::OffsetDelete => answer(call, body, h::groups::delete_offsets),
        ApiKey::ApiVersions => answer(call, body, h::api_versions::handle),
        ApiKey::CreateTopics => answer(call, body, h::topics::create),
        ApiKey::DeleteTopics => answer(call, body, h::topics::delete),
        ApiKey::CreatePartitions => answer(call, body, h::topics::create_partitions),
        ApiKey::DeleteRecords => answer(call, body, h::delete_records::handle),
        ApiKey::InitProducerId => answer(call, body, h::init_producer_id::handle),
        ApiKey::OffsetForLeaderEpoch => answer(call, body, h::offset_for_leader_epoch::handle),
        ApiKey::DescribeConfigs => answer(call, body, h::configs::describe),
        ApiKey::AlterConfigs => answer(call, body, h::configs::alter),
        ApiKey::IncrementalAlterConfigs => answer(call, body, h::configs::alter_incrementally),
        ApiKey::ListConfigResources => answer(call, body, h::configs::list_resources),
        ApiKey::DescribeLogDirs => answer(call, body, h::log_dirs::describe),
        ApiKey::AlterReplicaLogDirs => answer(call, body, h::log_dirs::alter_replicas),
        ApiKey::ElectLeaders => answer(call, body, h::reassignments::elect_leaders),
        ApiKey::AlterPartitionReassignments => answer(call, body, h::reassignments::alter),
        ApiKey::ListPartitionReassignments => answer(call, body, h::reassignments::list),
        ApiKey::DescribeQuorum => answer(call, body, h::cluster::describe_quorum),
        ApiKey::UpdateFeatures => answer(call, body, h::cluster::update_features),
        ApiKey::Vote => answer(call, body, h::quorum::vote),
        ApiKey::BeginQuorumEpoch => answer(call, body, h::quorum::begin_epoch),
        ApiKey::EndQuorumEpoch => answer(call, body, h::quorum::end_epoch),
        ApiKey::FetchSnapshot => answer(call, body, h::quorum::fetch_snapshot),
        ApiKey::BrokerRegistration => answer(call, body, h::brokers::register),
        ApiKey::BrokerHeartbeat => answer(call, body, h::brokers::heartbeat),
        ApiKey::AlterPartition => answer(call, body, h::brokers::alter_partition),
        ApiKey::AssignReplicasToDirs => answer(call, body, h::brokers::assign_replicas),
        ApiKey::UnregisterBroker => answer(call, body, h::brokers::unregister),
        ApiKey::Envelope => answer(call, body, h::envelope::handle),
        ApiKey::AllocateProducerIds => answer(call, body, h::brokers::allocate_producer_ids),
        ApiKey::ControllerRegistration => answer(call, body, h::brokers::register_controller),
        ApiKey::DescribeCluster => answer(call, body, h::cluster::describe),
        ApiKey::DescribeTopicPartitions => answer(call, body, h::describe_topic_partitions::handle),
        ApiKey::AddRaftVoter => answer(call, body, h::voters::add),
        ApiKey::RemoveRaftVoter => answer(call, body, h::voters::remove),
        ApiKey::UpdateRaftVoter => answer(call, body, h::voters::update),
        ApiKey::SaslHandshake => answer(call, body, h::security::unexpected_handshake),
        ApiKey::SaslAuthenticate => answer(call, body, h::security::unexpected_token),
        ApiKey::DescribeAcls => answer(call, body, h::security::describe_acls),
        ApiKey::CreateAcls => answer(call, body, h::security::create_acls),
        ApiKey::DeleteAcls => answer(call, body, h::security::delete_acls),
        ApiKey::DescribeClientQuotas => answer(call, body, h::security::describe_quotas),
        ApiKey::AlterClientQuotas => answer(call, body, h::security::alter_quotas),
        ApiKey::DescribeUserScramCredentials => answer(call, body, h::security::describe_credentials),
        ApiKey::AlterUserScramCredentials => answer(call, body, h::security::alter_credentials),
        ApiKey::DescribeMirrorTopics => answer(call, body, h::mirror_topics::describe),
        ApiKey::AlterMirrorTopics => answer(call, body, h::mirror_topics::alter),
        ApiKey::MirrorAppend => authorize(call, body, h::mirror_append::handle),
        _ => Outcome::Close,
    }
}

/// Decodes the body as `R`, checks the rights that `R` declares, and runs `handler` unless the whole request is denied.
/// This is the only way from a frame to a handler. Bytes behind the body are ignored, as Kafka's brokers do.
fn authorize<R: RequiredRights, E: Env>(
    call: Call<E>,
    mut body: Decoder,
    handler: impl FnOnce(Call<E>, R, Reply<R, E>) -> Outcome<E>,
) -> Outcome<E> {
    let mut request = match R::decode(&mut body, call.version()) {
        Ok(request) => request,
        Err(error) => return Outcome::Malformed(error.to_string()),
    };
    let mut reply = Reply::to(&call);
    if let Some(access) = call.access() {
        match request.authorize(&access) {
            Verdict::Allow => {}
            Verdict::Deny(response) => {
                return reply.encode(response, &[]).map_or(Outcome::Close, Outcome::Answer);
            }
            Verdict::Amend(amendment) => reply.amend(amendment, access),
        }
    }
    handler(call, request, reply)
}

/// [`authorize`] for a handler that only returns a response.
fn answer<R: RequiredRights + 'static, E: Env, F>(
    call: Call<E>,
    body: Decoder,
    handler: impl FnOnce(Call<E>, R) -> F,
) -> Outcome<E>
where
    F: Future<Output = R::Response> + Send + 'static,
{
    authorize(call, body, |call, request, reply| {
        let response = handler(call, request);
        start(async move { reply.encode(response.await, &[]) })
    })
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
