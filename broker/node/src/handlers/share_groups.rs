//! The requests of share groups to the group coordinator, and of brokers to the share coordinator.

use std::sync::Arc;

use coordinator::{GroupKind, GroupRequest, GroupResponse};
use env::Env;
use futures::StreamExt;
use model::ErrorCode;
use share::StateApi;

use super::Call;
use super::group_kinds::{describe_handler, send};
use super::response_size::{REPEAT_COUNT_MAX, at_most};
use crate::coordinators::Coordinators;

/// The most operations of one request that wait for their commit at the same time.
const CONCURRENT_OPERATIONS: usize = 256;

/// Defines a handler that passes its request on to the group's coordinator.
macro_rules! handler {
    ($name:ident, $request:ident, $variant:ident) => {
        pub(crate) async fn $name<E: Env>(
            coordinators: Arc<Coordinators<E>>,
            call: Call<E>,
            request: wire::$request,
        ) -> <wire::$request as wire::Request>::Response {
            let group_id = request.group_id.clone();
            let request = GroupRequest::$variant(request);
            match send(&coordinators, &call, GroupKind::Share, group_id, request).await {
                GroupResponse::$variant(response) => response,
                other => unreachable!("the coordinator returned a response of another API: {other:?}"),
            }
        }
    };
}

handler!(heartbeat, ShareGroupHeartbeatRequest, ShareGroupHeartbeat);
handler!(alter_offsets, AlterShareGroupOffsetsRequest, AlterShareGroupOffsets);
handler!(delete_offsets, DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsets);
describe_handler!(
    GroupKind::Share,
    ShareGroupDescribeRequest,
    share_group_describe_response::ShareGroupDescribeResponse,
    describe_share_group
);

/// Handles any of the five requests to a share coordinator. Only a listener for brokers accepts them.
pub(crate) async fn state<E: Env, R: StateApi>(
    coordinators: Arc<Coordinators<E>>,
    call: Call<E>,
    request: R,
) -> R::Response {
    let store = &coordinators.groups.store;
    let is_allowed = call.may_replicate();

    // Repeating a partition must not turn a small request into a huge response.
    let mut operations = request.operations();
    let mut is_within_limit = at_most(REPEAT_COUNT_MAX);
    operations.retain(|(key, _)| !key.group_id.is_empty() && is_within_limit((key.topic_id, key.partition)));

    let pending = futures::stream::iter(operations).map(|(key, operation)| async move {
        let result = if is_allowed {
            store.handle(&key, &operation).await
        } else {
            Err(ErrorCode::ClusterAuthorizationFailed)
        };
        (key, result)
    });
    let results: Vec<_> = pending.buffered(CONCURRENT_OPERATIONS).collect().await;
    R::response(&results)
}
