//! ElectLeaders, AlterPartitionReassignments, ListPartitionReassignments.

use controller::Decision;
use env::Env;
use model::ErrorCode;
use wire::{
    AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse, ElectLeadersRequest,
    ElectLeadersResponse, ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse,
};

use super::Call;

/// The first ElectLeaders whose response has a top-level error code.
const ELECTION_ERROR_VERSION: i16 = 1;

pub(crate) async fn elect_leaders<E: Env>(
    call: Call<E>,
    request: ElectLeadersRequest,
) -> ElectLeadersResponse {
    let decided = call.decide(&request, |context| controller::decide_elect_leaders(context, &request)).await;
    let mut response = decided
        .unwrap_or_else(|error| controller::failed_election(&request, error.code(), &error.to_string()));
    if call.version() < ELECTION_ERROR_VERSION {
        response.error_code = ErrorCode::None.code();
    }
    response
}

pub(crate) async fn alter<E: Env>(
    call: Call<E>,
    request: AlterPartitionReassignmentsRequest,
) -> AlterPartitionReassignmentsResponse {
    let decided = call
        .decide(&request, |context| controller::decide_alter_partition_reassignments(context, &request))
        .await;
    decided.unwrap_or_else(|error| AlterPartitionReassignmentsResponse {
        error_code: error.code().code(),
        error_message: Some(error.to_string()),
        ..AlterPartitionReassignmentsResponse::default()
    })
}

pub(crate) async fn list<E: Env>(
    call: Call<E>,
    request: ListPartitionReassignmentsRequest,
) -> ListPartitionReassignmentsResponse {
    // Only the active controller knows of reassignments just started through another broker.
    let list = |context: &controller::Context<'_>| {
        Decision::unchanged(controller::list_partition_reassignments(context.image, &request))
    };
    call.decide(&request, list).await.unwrap_or_else(|error| ListPartitionReassignmentsResponse {
        error_code: error.code().code(),
        error_message: Some(error.to_string()),
        ..ListPartitionReassignmentsResponse::default()
    })
}
