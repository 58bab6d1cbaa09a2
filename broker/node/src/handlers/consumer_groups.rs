//! ConsumerGroupHeartbeat and ConsumerGroupDescribe, the APIs of the consumer group protocol (KIP-848).

use std::sync::Arc;

use coordinator::{GroupRequest, GroupResponse, validate_consumer_heartbeat};
use env::Env;
use model::ErrorCode;
use wire::consumer_group_describe_response::DescribedGroup;
use wire::{
    ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse, ConsumerGroupHeartbeatRequest,
    ConsumerGroupHeartbeatResponse,
};

use super::Call;
use super::groups::{GROUP_OPERATIONS, at_most_twice, send_to_coordinator};
use super::response_size::GroupReads;
use crate::coordinators::Coordinators;

/// The message of UNSUPPORTED_VERSION, if the protocol is disabled.
fn why_disabled<E: Env>(call: &Call<E>) -> Option<&'static str> {
    if call.image().features.level("group.version") < 1 {
        Some(
            "The consumer group protocol is disabled. Raise the feature group.version to 1, or use group.protocol=classic.",
        )
    } else if !call.node().config.groups.consumer.is_enabled {
        Some(
            "The consumer group protocol is disabled by group.coordinator.rebalance.protocols. Use group.protocol=classic.",
        )
    } else {
        None
    }
}

/// Validates a heartbeat. A regular expression can take long to compile, so that happens on another thread.
async fn validated<E: Env>(
    call: &Call<E>,
    request: ConsumerGroupHeartbeatRequest,
) -> (ConsumerGroupHeartbeatRequest, Result<(), ConsumerGroupHeartbeatResponse>) {
    let config = &call.node().config.groups;
    let version = call.version();
    if request.subscribed_topic_regex.as_ref().is_none_or(String::is_empty) {
        let result = validate_consumer_heartbeat(config, &request, version);
        return (request, result);
    }

    let config = config.clone();
    let validate = move || {
        let result = validate_consumer_heartbeat(&config, &request, version);
        (request, result)
    };
    call.node().env.compute(validate).await
}

pub(crate) async fn heartbeat<E: Env>(
    coordinators: Arc<Coordinators<E>>,
    call: Call<E>,
    request: ConsumerGroupHeartbeatRequest,
) -> ConsumerGroupHeartbeatResponse {
    if let Some(message) = why_disabled(&call) {
        return ConsumerGroupHeartbeatResponse {
            error_code: ErrorCode::UnsupportedVersion.code(),
            error_message: Some(message.to_owned()),
            ..Default::default()
        };
    }

    let request = match validated(&call, request).await {
        (request, Ok(())) => request,
        (_, Err(response)) => return response,
    };
    let group_id = request.group_id.clone();

    match send_to_coordinator(&coordinators, &call, &group_id, GroupRequest::ConsumerGroupHeartbeat(request))
        .await
    {
        GroupResponse::ConsumerGroupHeartbeat(response) => response,
        other => unreachable!("the coordinator returned a response of another API: {other:?}"),
    }
}

pub(crate) async fn describe<E: Env>(
    coordinators: Arc<Coordinators<E>>,
    call: Call<E>,
    request: ConsumerGroupDescribeRequest,
) -> ConsumerGroupDescribeResponse {
    let image = call.image();
    let disabled = why_disabled(&call);
    let mut groups = Vec::with_capacity(request.group_ids.len());
    let group_ids = at_most_twice(request.group_ids, |id| Some(id));
    let mut reads = GroupReads::new(&call.memory, group_ids.len());
    for group_id in group_ids {
        let described = match disabled {
            Some(_) => Err(ErrorCode::UnsupportedVersion),
            None if group_id.is_empty() => Err(ErrorCode::InvalidGroupId),
            None => {
                let read = coordinators.groups.with_coordinator(&group_id, &image, |coordinator| {
                    let group = coordinator.describe_consumer_group(&group_id, &image.topics);
                    let topics = group.members.iter().flat_map(|member| &member.subscribed_topic_names);
                    reads.add(topics.map(String::len));
                    group
                });
                read.await
            }
        };

        let mut described = described.unwrap_or_else(|error| DescribedGroup {
            group_id,
            error_code: error.code(),
            error_message: disabled.map(str::to_owned),
            ..Default::default()
        });
        if request.include_authorized_operations && described.error_code == 0 {
            described.authorized_operations = GROUP_OPERATIONS;
        }
        groups.push(described);
    }

    ConsumerGroupDescribeResponse { groups, ..Default::default() }
}
