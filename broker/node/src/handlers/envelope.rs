//! Envelope: a request that a broker forwards for its client (KIP-590). It is authorized and throttled as the client's.

use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use env::{Env, Part};
use model::ErrorCode;
use wire::frame::{self, SIZE_PREFIX_BYTES};
use wire::{ApiKey, EnvelopeRequest, EnvelopeResponse};

use super::forwarding::requester_of;
use super::{Call, Router};
use crate::network::EncodedResponse;

use crate::network::dispatch::{HandlerOutcome, RequestContext};

/// The APIs that brokers forward to the controller.
const FORWARDABLE: &[ApiKey] = &[
    ApiKey::CreateTopics,
    ApiKey::DeleteTopics,
    ApiKey::CreatePartitions,
    ApiKey::AlterConfigs,
    ApiKey::IncrementalAlterConfigs,
    ApiKey::CreateAcls,
    ApiKey::DeleteAcls,
    ApiKey::AlterClientQuotas,
    ApiKey::AlterUserScramCredentials,
    ApiKey::CreateDelegationToken,
    ApiKey::RenewDelegationToken,
    ApiKey::ExpireDelegationToken,
    ApiKey::ElectLeaders,
    ApiKey::AlterPartitionReassignments,
    ApiKey::ListPartitionReassignments,
    ApiKey::DescribeQuorum,
    ApiKey::UpdateFeatures,
    ApiKey::UnregisterBroker,
    ApiKey::UnregisterController,
    ApiKey::AllocateProducerIds,
    ApiKey::AddRaftVoter,
    ApiKey::RemoveRaftVoter,
    ApiKey::AlterMirrorTopics,
    ApiKey::AlterResourceOwners,
];

pub(crate) async fn handle<E: Env>(
    router: Arc<Router<E>>,
    call: Call<E>,
    request: EnvelopeRequest,
) -> EnvelopeResponse {
    match handle_enclosed(&router, call, request).await {
        Ok(response) => EnvelopeResponse { response_data: Some(response), ..EnvelopeResponse::default() },
        Err(error) => EnvelopeResponse { error_code: error.code(), ..EnvelopeResponse::default() },
    }
}

/// Handles the enclosed request, and returns its response with the header.
async fn handle_enclosed<E: Env>(
    router: &Arc<Router<E>>,
    call: Call<E>,
    request: EnvelopeRequest,
) -> Result<Bytes, ErrorCode> {
    // An error on the Envelope makes the broker find the new controller; one in the enclosed response would not.
    if !call.raft().is_active() {
        return Err(ErrorCode::NotController);
    }

    let requester = requester_of(&request)?.into();
    let Ok((head, body)) = frame::decode_request(request.request_data) else {
        return Err(ErrorCode::UnsupportedVersion);
    };
    if !FORWARDABLE.contains(&head.api_key) {
        return Err(ErrorCode::InvalidRequest);
    }

    let peer = call.peer.address;
    let context = RequestContext { head, requester, is_forwarded: true, is_admitted: false, ..call.context };
    if !context.is_served() {
        return Err(ErrorCode::UnsupportedVersion);
    }

    let outcome = router.route(context, body);
    if let HandlerOutcome::Malformed(reason) = &outcome {
        tracing::info!(%peer, reason, "refused a request that a broker forwarded");
        return Err(ErrorCode::InvalidRequest);
    }

    let response = outcome.response().await;
    response.map(unframed::<E>).ok_or(ErrorCode::UnsupportedVersion)
}

/// A response in one buffer, without its size prefix. Forwardable responses have no file ranges.
fn unframed<E: Env>(response: EncodedResponse<E>) -> Bytes {
    let mut bytes = BytesMut::new();
    for part in response {
        if let Part::Bytes(part) = part {
            bytes.extend_from_slice(&part);
        }
    }
    bytes.freeze().slice(SIZE_PREFIX_BYTES..)
}
