//! Changes to the voter set: AddRaftVoter, RemoveRaftVoter, UpdateRaftVoter (KIP-853). The quorum's leader decides. A
//! broker forwards its clients' requests, and a controller that is not the leader returns an error.

use std::time::Duration;

use env::Env;
use model::{ErrorCode, LeaderEpoch, NodeId, Uuid};
use quorum::{ChangeStage, ReplicaKey, Reply, Request, Voter, VoterChange, VoterEndpoint};
use wire::update_raft_voter_response::CurrentLeader;
use wire::{
    AddRaftVoterRequest, AddRaftVoterResponse, RemoveRaftVoterRequest, RemoveRaftVoterResponse,
    UpdateRaftVoterRequest, UpdateRaftVoterResponse,
};

use super::Call;
use super::quorum::submit;
use crate::config::ListenerRole;

/// A leader that removes itself responds and resigns at once. Its response may arrive this long after the resignation.
const RESIGNATION_GRACE: Duration = Duration::from_secs(2);

fn key(id: i32, directory_id: Uuid) -> ReplicaKey {
    ReplicaKey { id: NodeId(id), directory_id }
}

/// Whether this broker must forward the request to the leader.
fn is_forwarded<E: Env>(call: &Call<E>) -> bool {
    call.peer.listener.role == ListenerRole::Broker && call.raft().describe().is_none()
}

fn check_cluster<E: Env>(call: &Call<E>, cluster_id: Option<&str>) -> Result<(), ErrorCode> {
    match cluster_id {
        Some(cluster_id) if cluster_id != call.node().cluster_id() => Err(ErrorCode::InconsistentClusterId),
        _ => Ok(()),
    }
}

async fn change<E: Env>(
    call: &Call<E>,
    epoch: Option<LeaderEpoch>,
    change: VoterChange,
    stage: ChangeStage,
) -> Result<Reply, ErrorCode> {
    let reply = submit(call, Request::ChangeVoters { epoch, change, stage }).await?;
    if reply.error.is_none() { Ok(reply) } else { Err(reply.error) }
}

/// The error message for a failed voter change.
fn reason(error: ErrorCode) -> Option<String> {
    let reason = match error {
        ErrorCode::None => return None,
        ErrorCode::RequestTimedOut => {
            "the voters cannot be changed now: the leader is new, the last change is not committed yet, or too few \
             of the new voters are reachable and caught up"
        }
        ErrorCode::UnsupportedVersion => "changing voters requires kraft.version 1 or later",
        ErrorCode::DuplicateVoter => "a node with this ID is already a voter",
        ErrorCode::VoterNotFound => "no voter has this node ID and directory ID",
        ErrorCode::InvalidRequest => {
            "a voter needs a directory ID, a controller listener and support for the cluster's kraft.version, and \
            the last voter cannot be removed"
        }
        ErrorCode::InconsistentClusterId => "the request's cluster ID does not match this cluster",
        error => return Some(error.to_string()),
    };
    Some(reason.to_owned())
}

pub(crate) async fn add<E: Env>(call: Call<E>, request: AddRaftVoterRequest) -> AddRaftVoterResponse {
    let respond = |error: ErrorCode| AddRaftVoterResponse {
        error_code: error.code(),
        error_message: reason(error),
        ..AddRaftVoterResponse::default()
    };
    if is_forwarded(&call) {
        let forwarded = call.forward(&request, Duration::ZERO).await;
        return forwarded.unwrap_or_else(|error| respond(error.code()));
    }
    respond(add_voter(&call, request).await.err().unwrap_or(ErrorCode::None))
}

async fn add_voter<E: Env>(call: &Call<E>, request: AddRaftVoterRequest) -> Result<(), ErrorCode> {
    check_cluster(call, request.cluster_id.as_deref())?;
    let endpoint = |listener: wire::add_raft_voter_request::Listener| VoterEndpoint {
        listener: listener.name,
        host: listener.host,
        port: listener.port,
    };

    let endpoints = request.listeners.into_iter().map(endpoint).collect();
    let voter = Voter::new(key(request.voter_id, request.voter_directory_id), endpoints);
    change(call, None, VoterChange::Add(voter.clone()), ChangeStage::Possible).await?;

    // An unreachable node must not become a voter.
    let kraft_versions = call.raft().kraft_versions_of(&voter).await.map_err(|error| {
        tracing::info!(node = request.voter_id, %error, "rejected a new voter: failed to query its supported kraft.version");
        ErrorCode::RequestTimedOut
    })?;
    let stage = if request.ack_when_committed { ChangeStage::Committed } else { ChangeStage::Appended };
    change(call, None, VoterChange::Add(Voter { kraft_versions, ..voter }), stage).await.map(drop)
}

pub(crate) async fn remove<E: Env>(
    call: Call<E>,
    request: RemoveRaftVoterRequest,
) -> RemoveRaftVoterResponse {
    let respond = |error: ErrorCode| RemoveRaftVoterResponse {
        error_code: error.code(),
        error_message: reason(error),
        ..RemoveRaftVoterResponse::default()
    };
    if is_forwarded(&call) {
        let forwarded = call.forward(&request, RESIGNATION_GRACE).await;
        return forwarded.unwrap_or_else(|error| respond(error.code()));
    }

    let removed = async {
        check_cluster(&call, request.cluster_id.as_deref())?;
        let voter = key(request.voter_id, request.voter_directory_id);
        change(&call, None, VoterChange::Remove(voter), ChangeStage::Committed).await
    };
    respond(removed.await.err().unwrap_or(ErrorCode::None))
}

/// Updates a voter's endpoints and supported versions.
pub(crate) async fn update<E: Env>(
    call: Call<E>,
    request: UpdateRaftVoterRequest,
) -> UpdateRaftVoterResponse {
    let endpoint = |listener: wire::update_raft_voter_request::Listener| VoterEndpoint {
        listener: listener.name,
        host: listener.host,
        port: listener.port,
    };
    let levels = &request.k_raft_version_feature;
    let voter = Voter {
        key: key(request.voter_id, request.voter_directory_id),
        endpoints: request.listeners.into_iter().map(endpoint).collect(),
        kraft_versions: levels.min_supported_version..=levels.max_supported_version,
    };

    let updated = async {
        check_cluster(&call, request.cluster_id.as_deref())?;
        let epoch = Some(LeaderEpoch(request.current_leader_epoch));
        change(&call, epoch, VoterChange::Update(voter), ChangeStage::Appended).await
    };
    let error = updated.await.err().unwrap_or(ErrorCode::None);
    let leader = *call.raft().leader().borrow();
    let address = leader.node.and_then(|leader| call.raft().address_of(leader)).unwrap_or_default();
    UpdateRaftVoterResponse {
        error_code: error.code(),
        current_leader: CurrentLeader {
            leader_id: leader.node.unwrap_or(NodeId::NONE).0,
            leader_epoch: leader.epoch.0,
            host: address.host,
            port: i32::from(address.port),
        },
        ..UpdateRaftVoterResponse::default()
    }
}
