//! From an API key to its handler, by way of the authorization and the audit events that the request declares.

use std::sync::Arc;

use env::Env;
use wire::{ApiKey, Decoder, Limits};

use super::audit::{DeclaredChanges, PendingChanges};
use super::authorization::{RequiredRights, Verdict};
use super::reply::Reply;
use super::{Call, CommonParts, response_size};
use crate::backup::Backup;
use crate::config::ListenerRole;
use crate::coordinators::Coordinators;
use crate::handlers as h;
use crate::network::dispatch::{HandlerOutcome, RequestContext, start};
use crate::network::{Demand, Turn};
use crate::replicas::ReplicaManager;
use crate::shares::Shares;
use crate::transport::Transport;

/// The parts of a node with the broker role.
#[derive(Clone)]
pub(crate) struct BrokerParts<E: Env> {
    pub(crate) replicas: Arc<ReplicaManager<E>>,
    pub(crate) coordinators: Arc<Coordinators<E>>,
    pub(crate) shares: Arc<Shares<E>>,
    /// `None` without a bucket.
    pub(crate) backup: Option<Arc<Backup<E>>>,
    /// `None` without bucket transport.
    pub(crate) transport: Option<Arc<Transport<E>>>,
}

/// Gives each request to its handler, with the part that the handler needs.
pub(crate) struct Router<E: Env> {
    common: Arc<CommonParts<E>>,
    /// `None` on a controller-only node, whose listeners serve no API that needs them.
    broker: Option<BrokerParts<E>>,
}

/// A request that must wait for the memory for its response. It is decoded again afterwards.
struct Deferred {
    context: RequestContext,
    body: Decoder,
    demand: Demand,
}

type Routed<E> = Result<HandlerOutcome<E>, Box<Deferred>>;

impl<E: Env> Router<E> {
    pub(crate) fn new(common: CommonParts<E>, broker: Option<BrokerParts<E>>) -> Self {
        Self { common: Arc::new(common), broker }
    }

    pub(crate) fn route(self: &Arc<Self>, context: RequestContext, body: Decoder) -> HandlerOutcome<E> {
        // A request must see what its connection has produced before it. Produce takes its turn itself.
        if context.peer.turns.unfinished_count() > 0 && context.head.api_key != ApiKey::Produce {
            let router = Arc::clone(self);
            let mut turn = Turn::take(&context.peer);
            return HandlerOutcome::Blocked(Box::pin(async move {
                turn.wait().await;
                drop(turn);
                router.route(context, body).response().await
            }));
        }

        self.try_route(Call::new(&self.common, context), body).unwrap_or_else(|deferred| {
            let router = Arc::clone(self);
            HandlerOutcome::Blocked(Box::pin(async move {
                let Deferred { mut context, body, demand } = *deferred;
                context.admit(&router.common.node.env, demand).await;
                router.route(context, body).response().await
            }))
        })
    }

    fn try_route(self: &Arc<Self>, call: Call<E>, body: Decoder) -> Routed<E> {
        match call.head.api_key {
            _ if h::backup::must_await_restore(&call) => Ok(HandlerOutcome::Close),
            ApiKey::Fetch if call.peer.listener.role == ListenerRole::Controller => {
                authorize(call, body, h::quorum::fetch)
            }
            ApiKey::Envelope => respond_with(self, call, body, h::envelope::handle),
            ApiKey::Metadata => respond(call, body, h::metadata::handle),
            ApiKey::FindCoordinator => respond(call, body, h::find_coordinator::handle),
            ApiKey::ApiVersions => respond(call, body, h::api_versions::handle),
            ApiKey::CreateTopics => respond(call, body, h::topics::create),
            ApiKey::DeleteTopics => respond(call, body, h::topics::delete),
            ApiKey::CreatePartitions => respond(call, body, h::topics::create_partitions),
            ApiKey::DescribeConfigs => respond(call, body, h::configs::describe),
            ApiKey::AlterConfigs => respond(call, body, h::configs::alter),
            ApiKey::IncrementalAlterConfigs => respond(call, body, h::configs::alter_incrementally),
            ApiKey::ListConfigResources => respond(call, body, h::configs::list_resources),
            ApiKey::ElectLeaders => respond(call, body, h::reassignments::elect_leaders),
            ApiKey::AlterPartitionReassignments => respond(call, body, h::reassignments::alter),
            ApiKey::ListPartitionReassignments => respond(call, body, h::reassignments::list),
            ApiKey::DescribeQuorum => respond(call, body, h::cluster::describe_quorum),
            ApiKey::UpdateFeatures => respond(call, body, h::cluster::update_features),
            ApiKey::Vote => respond(call, body, h::quorum::vote),
            ApiKey::BeginQuorumEpoch => respond(call, body, h::quorum::begin_epoch),
            ApiKey::EndQuorumEpoch => respond(call, body, h::quorum::end_epoch),
            ApiKey::FetchSnapshot => respond(call, body, h::quorum::fetch_snapshot),
            ApiKey::BrokerRegistration => respond(call, body, h::brokers::register),
            ApiKey::BrokerHeartbeat => respond(call, body, h::brokers::heartbeat),
            ApiKey::AlterPartition => respond(call, body, h::brokers::alter_partition),
            ApiKey::AssignReplicasToDirs => respond(call, body, h::brokers::assign_replicas),
            ApiKey::UnregisterBroker => respond(call, body, h::brokers::unregister),
            ApiKey::UnregisterController => respond(call, body, h::brokers::unregister_controller),
            ApiKey::AllocateProducerIds => respond(call, body, h::brokers::allocate_producer_ids),
            ApiKey::ControllerRegistration => respond(call, body, h::brokers::register_controller),
            ApiKey::DescribeCluster => respond(call, body, h::cluster::describe),
            ApiKey::DescribeTopicPartitions => respond(call, body, h::describe_topic_partitions::handle),
            ApiKey::AddRaftVoter => respond(call, body, h::voters::add),
            ApiKey::RemoveRaftVoter => respond(call, body, h::voters::remove),
            ApiKey::UpdateRaftVoter => respond(call, body, h::voters::update),
            ApiKey::SaslHandshake => respond(call, body, h::security::unexpected_handshake),
            ApiKey::SaslAuthenticate => respond(call, body, h::security::unexpected_token),
            ApiKey::DescribeAcls => respond(call, body, h::security::describe_acls),
            ApiKey::CreateAcls => respond(call, body, h::security::create_acls),
            ApiKey::DeleteAcls => respond(call, body, h::security::delete_acls),
            ApiKey::DescribeClientQuotas => respond(call, body, h::security::describe_quotas),
            ApiKey::AlterClientQuotas => respond(call, body, h::security::alter_quotas),
            ApiKey::DescribeUserScramCredentials => respond(call, body, h::security::describe_credentials),
            ApiKey::AlterUserScramCredentials => respond(call, body, h::security::alter_credentials),
            ApiKey::CreateDelegationToken => respond(call, body, h::delegation_tokens::create),
            ApiKey::RenewDelegationToken => respond(call, body, h::delegation_tokens::renew),
            ApiKey::ExpireDelegationToken => respond(call, body, h::delegation_tokens::expire),
            ApiKey::DescribeDelegationToken => respond(call, body, h::delegation_tokens::describe),
            ApiKey::DescribeAccess => authorize(call, body, h::describe_access::handle),
            ApiKey::DescribeSession => respond(call, body, h::clients::describe_session),
            ApiKey::DescribeMirrorTopics => respond(call, body, h::mirror_topics::describe),
            ApiKey::AlterMirrorTopics => respond(call, body, h::mirror_topics::alter),
            ApiKey::AlterBackupState => respond(call, body, h::backup::alter_state),
            ApiKey::DescribeResourceOwners => respond(call, body, h::backup::describe_owners),
            ApiKey::AlterResourceOwners => respond(call, body, h::backup::alter_owners),
            _ => self.broker.as_ref().map_or(Ok(HandlerOutcome::Close), |broker| broker.route(call, body)),
        }
    }
}

impl<E: Env> BrokerParts<E> {
    fn route(&self, call: Call<E>, body: Decoder) -> Routed<E> {
        let Self { replicas, coordinators, .. } = self;
        match call.head.api_key {
            ApiKey::Produce => {
                authorize(call, body, |call, request, reply| h::produce::handle(self, call, request, reply))
            }
            ApiKey::Fetch => authorize(call, body, |call, request, reply| {
                h::fetch::handle(Arc::clone(replicas), call, request, reply)
            }),
            ApiKey::ListOffsets => respond_with(replicas, call, body, h::list_offsets::handle),
            ApiKey::OffsetCommit => respond_with(coordinators, call, body, h::offset_commit::handle),
            ApiKey::OffsetFetch => respond_with(coordinators, call, body, h::offset_fetch::handle),
            ApiKey::JoinGroup => respond_with(coordinators, call, body, h::groups::join),
            ApiKey::Heartbeat => respond_with(coordinators, call, body, h::groups::heartbeat),
            ApiKey::LeaveGroup => respond_with(coordinators, call, body, h::groups::leave),
            ApiKey::SyncGroup => respond_with(coordinators, call, body, h::groups::sync),
            ApiKey::ConsumerGroupHeartbeat => {
                respond_with(coordinators, call, body, h::consumer_groups::heartbeat)
            }
            ApiKey::ConsumerGroupDescribe => {
                respond_with(coordinators, call, body, h::consumer_groups::describe)
            }
            ApiKey::DescribeGroups => respond_with(coordinators, call, body, h::groups::describe),
            ApiKey::ListGroups => respond_with(coordinators, call, body, h::groups::list),
            ApiKey::DeleteGroups => respond_with(coordinators, call, body, h::groups::delete),
            ApiKey::OffsetDelete => respond_with(coordinators, call, body, h::groups::delete_offsets),
            ApiKey::DeleteRecords => respond_with(replicas, call, body, h::delete_records::handle),
            ApiKey::InitProducerId => respond_with(coordinators, call, body, h::init_producer_id::handle),
            ApiKey::AddPartitionsToTxn => {
                respond_with(coordinators, call, body, h::transactions::add_partitions)
            }
            ApiKey::AddOffsetsToTxn => respond_with(coordinators, call, body, h::transactions::add_offsets),
            ApiKey::EndTxn => respond_with(coordinators, call, body, h::transactions::end),
            ApiKey::DescribeTransactions => respond_with(coordinators, call, body, h::transactions::describe),
            ApiKey::ListTransactions => respond_with(coordinators, call, body, h::transactions::list),
            ApiKey::OffsetForLeaderEpoch => {
                respond_with(replicas, call, body, h::offset_for_leader_epoch::handle)
            }
            ApiKey::WriteTxnMarkers => {
                respond(call, body, |_, request| h::write_txn_markers::handle(self.clone(), request))
            }
            ApiKey::TxnOffsetCommit => respond_with(coordinators, call, body, h::txn_offset_commit::handle),
            ApiKey::DescribeProducers => respond_with(replicas, call, body, h::describe_producers::handle),
            ApiKey::DescribeTraffic => respond_with(replicas, call, body, h::traffic::describe),
            ApiKey::DescribeClients => respond_with(replicas, call, body, h::clients::describe),
            ApiKey::DescribeBrokerProblems => {
                respond(call, body, |_, request| h::broker_problems::describe(self.clone(), request))
            }
            ApiKey::LoadPack => respond(call, body, |call, request| {
                h::load_pack::handle(self.transport.clone(), call, request)
            }),
            ApiKey::DescribeFollowerLag => respond_with(replicas, call, body, h::follower_lag::describe),
            ApiKey::DescribeRemoteStorage => {
                respond(call, body, |call, request| h::remote_storage::describe(self.clone(), call, request))
            }
            ApiKey::CheckBackupPartitions => {
                respond(call, body, |call, request| h::backup::check_partitions(self.clone(), call, request))
            }
            ApiKey::AccessBackupSecret => {
                respond(call, body, |call, request| h::backup::access_secret(self.clone(), call, request))
            }
            ApiKey::ManageBackup => {
                respond(call, body, |_, request| h::backup::manage(self.clone(), request))
            }
            ApiKey::RestoreTopic => {
                respond(call, body, |call, request| h::backup::restore_topic(self.clone(), call, request))
            }
            ApiKey::ListRecoveryPoints => {
                respond(call, body, |_, request| h::backup::list_points(self.clone(), request))
            }
            ApiKey::CutBackup => {
                respond(call, body, |call, request| h::backup::cut(self.clone(), call, request))
            }
            ApiKey::CopyGroupOffsets => {
                respond(call, body, |call, request| h::backup::copy_offsets(self.clone(), call, request))
            }
            ApiKey::DescribeLogDirs => respond_with(&replicas.logs, call, body, h::log_dirs::describe),
            ApiKey::AlterReplicaLogDirs => {
                respond_with(&replicas.logs, call, body, h::log_dirs::alter_replicas)
            }
            ApiKey::MirrorAppend => authorize(call, body, |call, request, reply| {
                h::mirror_append::handle(Arc::clone(replicas), call, request, reply)
            }),
            _ => self.route_group_kinds(call, body),
        }
    }

    /// The APIs of share and streams groups.
    fn route_group_kinds(&self, call: Call<E>, body: Decoder) -> Routed<E> {
        let Self { shares, coordinators, .. } = self;
        match call.head.api_key {
            ApiKey::ShareFetch => authorize(call, body, |call, request, reply| {
                start(h::share_fetch::fetch(Arc::clone(shares), call, request, reply))
            }),
            ApiKey::ShareAcknowledge => respond_with(shares, call, body, h::share_fetch::acknowledge),
            ApiKey::DescribeShareGroupOffsets => {
                respond(call, body, |call, request| h::share_offsets::describe(self.clone(), call, request))
            }
            ApiKey::ShareGroupHeartbeat => respond_with(coordinators, call, body, h::share_groups::heartbeat),
            ApiKey::ShareGroupDescribe => respond_with(coordinators, call, body, h::share_groups::describe),
            ApiKey::AlterShareGroupOffsets => {
                respond_with(coordinators, call, body, h::share_groups::alter_offsets)
            }
            ApiKey::DeleteShareGroupOffsets => {
                respond_with(coordinators, call, body, h::share_groups::delete_offsets)
            }
            ApiKey::StreamsGroupHeartbeat => {
                respond_with(coordinators, call, body, h::streams_groups::heartbeat)
            }
            ApiKey::StreamsGroupDescribe => {
                respond_with(coordinators, call, body, h::streams_groups::describe_with_topology)
            }
            ApiKey::StreamsGroupTopologyDescriptionUpdate => {
                respond_with(coordinators, call, body, h::streams_groups::update_topology_description)
            }
            ApiKey::InitializeShareGroupState => respond_with(
                coordinators,
                call,
                body,
                h::share_groups::state::<E, wire::InitializeShareGroupStateRequest>,
            ),
            ApiKey::ReadShareGroupState => respond_with(
                coordinators,
                call,
                body,
                h::share_groups::state::<E, wire::ReadShareGroupStateRequest>,
            ),
            ApiKey::WriteShareGroupState => respond_with(
                coordinators,
                call,
                body,
                h::share_groups::state::<E, wire::WriteShareGroupStateRequest>,
            ),
            ApiKey::DeleteShareGroupState => respond_with(
                coordinators,
                call,
                body,
                h::share_groups::state::<E, wire::DeleteShareGroupStateRequest>,
            ),
            ApiKey::ReadShareGroupStateSummary => respond_with(
                coordinators,
                call,
                body,
                h::share_groups::state::<E, wire::ReadShareGroupStateSummaryRequest>,
            ),
            _ => Ok(HandlerOutcome::Close),
        }
    }
}

/// Decodes the body as `R`, reserves the memory for its response, checks the permissions that `R` declares, and runs `handler`
/// unless the whole request is denied. This is the only way from a frame to a handler. Bytes behind the body are ignored,
/// as Kafka's brokers do.
fn authorize<R: RequiredRights + DeclaredChanges, E: Env>(
    mut call: Call<E>,
    mut body: Decoder,
    handler: impl FnOnce(Call<E>, R, Reply<R, E>) -> HandlerOutcome<E>,
) -> Routed<E> {
    let body_start = body.position();
    let bytes_max = call.node().config.memory.response_bytes_max;
    let (mut request, demand) = match response_size::decode::<R>(&mut body, call.version(), bytes_max) {
        Ok(decoded) => decoded,
        Err(refusal) => return Ok(HandlerOutcome::Malformed(refusal.to_string())),
    };
    if !call.context.try_admit(demand) {
        let body = body.restart(body_start, Limits::REQUEST);
        return Err(Box::new(Deferred { context: call.context, body, demand }));
    }

    let mut reply = Reply::to(&call);
    if let Some(access) = call.access() {
        match request.authorize(&access) {
            Verdict::Allow => {}
            Verdict::Deny(response) => {
                return Ok(reply.encode(response, &[]).map_or(HandlerOutcome::Close, HandlerOutcome::Ready));
            }
            Verdict::Amend(amendment) => reply.amend(amendment, access),
        }
    }

    if is_node_request(&call) {
        call.mark_as_node();
    }
    reply.record_changes(PendingChanges::begin(&mut call, &request));
    Ok(handler(call, request, reply))
}

/// Whether only nodes make this request. The handler of a broker's Fetch decides that itself.
fn is_node_request<E: Env>(call: &Call<E>) -> bool {
    use ApiKey::*;
    match call.head.api_key {
        Fetch => call.peer.listener.role == ListenerRole::Controller,
        WriteTxnMarkers
        | CheckBackupPartitions
        | CopyGroupOffsets
        | CutBackup
        | LoadPack
        | InitializeShareGroupState
        | ReadShareGroupState
        | WriteShareGroupState
        | DeleteShareGroupState
        | ReadShareGroupStateSummary => call.may_replicate(),
        AddPartitionsToTxn => call.version() >= h::transactions::BATCHED_VERSION && call.may_replicate(),
        Vote
        | BeginQuorumEpoch
        | EndQuorumEpoch
        | FetchSnapshot
        | UpdateRaftVoter
        | BrokerRegistration
        | BrokerHeartbeat
        | ControllerRegistration
        | AlterPartition
        | AssignReplicasToDirs
        | AllocateProducerIds
        | AlterBackupState
        | Envelope => true,
        _ => false,
    }
}

/// [`authorize`] for a handler that only returns a response.
fn respond<R: RequiredRights + DeclaredChanges + 'static, E: Env, F>(
    call: Call<E>,
    body: Decoder,
    handler: impl FnOnce(Call<E>, R) -> F,
) -> Routed<E>
where
    F: Future<Output = R::Response> + Send + 'static,
{
    authorize(call, body, |call, request, reply| {
        let response = handler(call, request);
        start(async move { reply.encode(response.await, &[]) })
    })
}

/// [`respond`] for a handler that needs a part.
fn respond_with<P, R: RequiredRights + DeclaredChanges + 'static, E: Env, F>(
    part: &Arc<P>,
    call: Call<E>,
    body: Decoder,
    handler: impl FnOnce(Arc<P>, Call<E>, R) -> F,
) -> Routed<E>
where
    F: Future<Output = R::Response> + Send + 'static,
{
    respond(call, body, |call, request| handler(Arc::clone(part), call, request))
}
