//! OffsetCommit.

use std::sync::Arc;

use coordinator::{GroupRequest, GroupResponse};
use env::Env;
use wire::{OffsetCommitRequest, OffsetCommitResponse};

use super::Call;
use super::groups::send_to_coordinator;
use crate::coordinators::Coordinators;

pub(crate) async fn handle<E: Env>(
    coordinators: Arc<Coordinators<E>>,
    call: Call<E>,
    request: OffsetCommitRequest,
) -> OffsetCommitResponse {
    let group_id = request.group_id.clone();
    match send_to_coordinator(&coordinators, &call, &group_id, GroupRequest::OffsetCommit(request)).await {
        GroupResponse::OffsetCommit(response) => response,
        other => unreachable!("the coordinator returned a response of another API: {other:?}"),
    }
}
