//! The APIs of classic groups, and those for groups of every kind. Requests are passed to the group coordinator unchanged.

use std::sync::Arc;

use coordinator::{GroupCoordinator, GroupRequest, GroupResponse};
use env::Env;
use model::ErrorCode;
use security::acl::{Operation, ResourceType};
use wire::delete_groups_response::DeletableGroupResult;
use wire::{
    DeleteGroupsRequest, DeleteGroupsResponse, DescribeGroupsRequest, DescribeGroupsResponse,
    HeartbeatRequest, HeartbeatResponse, JoinGroupRequest, JoinGroupResponse, LeaveGroupRequest,
    LeaveGroupResponse, ListGroupsRequest, ListGroupsResponse, OffsetDeleteRequest, OffsetDeleteResponse,
    SyncGroupRequest, SyncGroupResponse,
};

use super::Call;
use super::audit::note_replaced_offsets;
use super::metadata::NO_OPERATIONS;
use super::response_size::{GroupReads, REPEAT_COUNT_MAX, at_most};
use crate::coordinators::{Caller, Coordinators, TopicFilter};
use crate::network::RequestMemoryShare;

/// The operations on a group (KIP-430), as bits: read, delete, describe, describe configs, alter configs.
pub(super) const GROUP_OPERATIONS: i32 = 1 << 3 | 1 << 6 | 1 << 8 | 1 << 10 | 1 << 11;

/// Passes a request for a single group to its coordinator.
pub(super) async fn send_to_coordinator<E: Env>(
    coordinators: &Coordinators<E>,
    call: &Call<E>,
    group_id: &str,
    request: GroupRequest,
) -> GroupResponse {
    send_and_release(coordinators, call, &call.memory, group_id, request).await
}

/// Like [`send_to_coordinator`], and releases `memory` once the coordinator has processed the request.
async fn send_and_release<E: Env>(
    coordinators: &Coordinators<E>,
    call: &Call<E>,
    memory: &RequestMemoryShare,
    group_id: &str,
    request: GroupRequest,
) -> GroupResponse {
    let topic_filter = || -> TopicFilter {
        let access = call.access();
        Box::new(move |topic| {
            access
                .as_ref()
                .is_none_or(|access| access.reveals(Operation::Describe, ResourceType::Topic, topic))
        })
    };
    let before_decision = |coordinator: &GroupCoordinator, request: &GroupRequest| {
        if call.trail.is_kept() {
            note_replaced_offsets(&call.trail, coordinator, request, &call.image());
        }
    };

    let caller = Caller {
        version: call.version(),
        client_id: call.client_id(),
        // As Java prints an address without a host name.
        client_host: format!("/{}", call.peer.address.ip()),
        topic_filter: &topic_filter,
        before_decision: &before_decision,
    };
    coordinators.groups.handle(group_id, &caller, request, &call.image(), || memory.release()).await
}

macro_rules! group_handler {
    ($name:ident, $request:ty, $response:ty, $variant:ident) => {
        pub(crate) async fn $name<E: Env>(
            coordinators: Arc<Coordinators<E>>,
            call: Call<E>,
            request: $request,
        ) -> $response {
            let group_id = request.group_id.clone();
            match send_to_coordinator(&coordinators, &call, &group_id, GroupRequest::$variant(request)).await
            {
                GroupResponse::$variant(response) => response,
                other => unreachable!("the coordinator returned a response of another API: {other:?}"),
            }
        }
    };
}

group_handler!(join, JoinGroupRequest, JoinGroupResponse, JoinGroup);
group_handler!(sync, SyncGroupRequest, SyncGroupResponse, SyncGroup);
group_handler!(heartbeat, HeartbeatRequest, HeartbeatResponse, Heartbeat);
group_handler!(leave, LeaveGroupRequest, LeaveGroupResponse, LeaveGroup);
group_handler!(delete_offsets, OffsetDeleteRequest, OffsetDeleteResponse, OffsetDelete);

pub(crate) async fn describe<E: Env>(
    coordinators: Arc<Coordinators<E>>,
    call: Call<E>,
    request: DescribeGroupsRequest,
) -> DescribeGroupsResponse {
    let image = call.image();
    let mut groups = Vec::with_capacity(request.groups.len());
    let group_ids = at_most_twice(request.groups, |id| Some(id));
    let mut reads = GroupReads::new(&call.memory, group_ids.len());
    for group_id in group_ids {
        let version = call.version();
        let described = coordinators
            .groups
            .with_coordinator(&group_id, &image, |coordinator| {
                let group = coordinator.describe_group(&group_id, version);
                reads.add(
                    group
                        .members
                        .iter()
                        .map(|member| member.member_metadata.len() + member.member_assignment.len()),
                );
                group
            })
            .await;

        let mut described =
            described.unwrap_or_else(|error| wire::describe_groups_response::DescribedGroup {
                group_id,
                error_code: error.code(),
                ..Default::default()
            });

        described.authorized_operations = if !request.include_authorized_operations {
            NO_OPERATIONS
        } else if described.error_code == 0 {
            GROUP_OPERATIONS
        } else {
            NO_OPERATIONS
        };
        groups.push(described);
    }

    DescribeGroupsResponse { groups, ..DescribeGroupsResponse::default() }
}

/// Kafka describes a group as often as a request names it. With a limit, a small request cannot demand a huge response.
/// `group_id` returns the group of an entry that asks for all of it.
pub(super) fn at_most_twice<T>(mut entries: Vec<T>, group_id: impl Fn(&T) -> Option<&String>) -> Vec<T> {
    let mut is_within_limit = at_most(REPEAT_COUNT_MAX);
    entries.retain(|entry| group_id(entry).is_none_or(|id| is_within_limit(id.clone())));
    entries
}

pub(crate) async fn list<E: Env>(
    coordinators: Arc<Coordinators<E>>,
    _: Call<E>,
    request: ListGroupsRequest,
) -> ListGroupsResponse {
    let listed = coordinators.groups.each_coordinator(|coordinator| coordinator.list_groups(&request)).await;
    match listed {
        Ok(groups) => ListGroupsResponse {
            groups: groups.into_iter().flatten().collect(),
            ..ListGroupsResponse::default()
        },
        Err(error) => ListGroupsResponse { error_code: error.code(), ..ListGroupsResponse::default() },
    }
}

/// Each group is deleted by its own coordinator.
pub(crate) async fn delete<E: Env>(
    coordinators: Arc<Coordinators<E>>,
    call: Call<E>,
    request: DeleteGroupsRequest,
) -> DeleteGroupsResponse {
    let mut results = Vec::with_capacity(request.groups_names.len());
    let mut seen = std::collections::BTreeSet::new();
    for group_id in request.groups_names.into_iter().filter(|group_id| seen.insert(group_id.clone())) {
        let one = DeleteGroupsRequest { groups_names: vec![group_id.clone()] };
        // The remaining group names still occupy the request's memory, so it is not released.
        let nothing = RequestMemoryShare::default();
        let response =
            send_and_release(&coordinators, &call, &nothing, &group_id, GroupRequest::DeleteGroups(one))
                .await;

        match response {
            GroupResponse::DeleteGroups(response) => results.extend(response.results),
            _ => results.push(DeletableGroupResult {
                group_id,
                error_code: ErrorCode::UnknownServerError.code(),
                ..Default::default()
            }),
        }
    }

    DeleteGroupsResponse { results, ..DeleteGroupsResponse::default() }
}
