//! Envelope: a request that a broker forwards for its client (KIP-590). It is authorized and throttled as the client's.

use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use env::{Env, Part};
use model::ErrorCode;
use wire::frame::{self, SIZE_PREFIX_BYTES};
use wire::{ApiKey, EnvelopeRequest, EnvelopeResponse};

use super::forwarding::requester_of;
use super::{Call, Router};
use crate::network::Answer;

use crate::network::dispatch::{Outcome, RequestContext};

/// What may be wrapped: what brokers cannot answer themselves.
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
    ApiKey::ElectLeaders,
    ApiKey::AlterPartitionReassignments,
    ApiKey::ListPartitionReassignments,
    ApiKey::DescribeQuorum,
    ApiKey::UpdateFeatures,
    ApiKey::UnregisterBroker,
    ApiKey::AllocateProducerIds,
    ApiKey::AddRaftVoter,
    ApiKey::RemoveRaftVoter,
    ApiKey::AlterMirrorTopics,
];

pub(crate) async fn handle<E: Env>(
    router: Arc<Router<E>>,
    call: Call<E>,
    request: EnvelopeRequest,
) -> EnvelopeResponse {
    match answer(&router, call, request).await {
        Ok(response) => EnvelopeResponse { response_data: Some(response), ..EnvelopeResponse::default() },
        Err(error) => EnvelopeResponse { error_code: error.code(), ..EnvelopeResponse::default() },
    }
}

/// The wrapped answer, with its header.
async fn answer<E: Env>(
    router: &Arc<Router<E>>,
    call: Call<E>,
    request: EnvelopeRequest,
) -> Result<Bytes, ErrorCode> {
    // The broker looks for another controller then, which it would not do for its client's answer.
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
    let context = RequestContext { head, requester, is_forwarded: true, ..call.context };
    if !context.is_served() {
        return Err(ErrorCode::UnsupportedVersion);
    }
    let answer = match router.route(context, body) {
        Outcome::Answer(answer) => Some(answer),
        Outcome::Later(answer) | Outcome::Blocked(answer) => answer.await,
        Outcome::Close | Outcome::Malformed(_) => None,
    };
    answer.map(unframed::<E>).ok_or(ErrorCode::UnsupportedVersion)
}

/// An answer without its size, in one piece. None of these has parts in files.
fn unframed<E: Env>(answer: Answer<E>) -> Bytes {
    let mut bytes = BytesMut::new();
    for part in answer {
        if let Part::Bytes(part) = part {
            bytes.extend_from_slice(&part);
        }
    }
    bytes.freeze().slice(SIZE_PREFIX_BYTES..)
}
