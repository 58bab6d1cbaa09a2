//! The APIs of streams groups (KIP-1071).
//!
//! Kafka keeps topology descriptions (KIP-1331) in a Java plug-in. Ottla responds as Kafka does without one.

use std::sync::Arc;
use std::time::Duration;

use coordinator::{GroupKind, GroupRequest, GroupResponse};
use env::Env;
use model::ErrorCode;
use wire::create_topics_request::CreatableTopic;
use wire::{ApiKey, CreateTopicsRequest, StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse};

use super::Call;
use super::audit::PendingChanges;
use super::group_kinds::{describe_handler, send, why_disabled};
use crate::coordinators::Coordinators;

const CREATE_TOPICS_VERSION: i16 = 7;
/// Later heartbeats create the others.
const CREATED_COUNT_MAX: usize = 32;
const CREATION_LIMIT: Duration = Duration::from_secs(5);
/// The heartbeat interval once topics are created.
const CREATED_INTERVAL_MS: i32 = 200;
/// The code of the heartbeat status that names the topics to create.
const MISSING_INTERNAL_TOPICS: i8 = 3;
/// The status of a topology description that was requested, but does not exist.
const DESCRIPTION_NOT_STORED: i8 = 1;

describe_handler!(
    GroupKind::Streams,
    StreamsGroupDescribeRequest,
    streams_group_describe_response::StreamsGroupDescribeResponse,
    describe_streams_group
);

/// StreamsGroupDescribe.
pub(crate) async fn describe_with_topology<E: Env>(
    coordinators: Arc<Coordinators<E>>,
    call: Call<E>,
    request: wire::StreamsGroupDescribeRequest,
) -> wire::StreamsGroupDescribeResponse {
    let includes_description = request.include_topology_description;
    let mut response = describe(coordinators, call, request).await;
    if includes_description {
        for group in response.groups.iter_mut().filter(|group| group.error_code == 0) {
            group.topology_description_status = DESCRIPTION_NOT_STORED;
        }
    }
    response
}

/// StreamsGroupTopologyDescriptionUpdate, which no heartbeat response requests.
pub(crate) async fn update_topology_description<E: Env>(
    _: Arc<Coordinators<E>>,
    call: Call<E>,
    _: wire::StreamsGroupTopologyDescriptionUpdateRequest,
) -> wire::StreamsGroupTopologyDescriptionUpdateResponse {
    let not_stored =
        || "This cluster stores no topology descriptions. The group works without one.".to_owned();
    wire::StreamsGroupTopologyDescriptionUpdateResponse {
        error_code: ErrorCode::UnsupportedVersion.code(),
        error_message: Some(why_disabled(&call, GroupKind::Streams).unwrap_or_else(not_stored)),
        ..Default::default()
    }
}

pub(crate) async fn heartbeat<E: Env>(
    coordinators: Arc<Coordinators<E>>,
    call: Call<E>,
    request: StreamsGroupHeartbeatRequest,
) -> StreamsGroupHeartbeatResponse {
    let group_id = request.group_id.clone();
    let request = GroupRequest::StreamsGroupHeartbeat(Box::new(request));
    let GroupResponse::StreamsGroupHeartbeat(mut response, topics) =
        send(&coordinators, &call, GroupKind::Streams, group_id, request).await
    else {
        unreachable!("the coordinator returned a response of another API");
    };

    let mut statuses = response.status.iter_mut().flatten();
    if let Some(status) = statuses.find(|status| status.status_code == MISSING_INTERNAL_TOPICS) {
        match Box::pin(create(call, topics)).await {
            Ok(()) => {
                response.heartbeat_interval_ms = response.heartbeat_interval_ms.min(CREATED_INTERVAL_MS)
            }
            Err(reason) => status.status_detail += &format!(" Failed to create {reason}"),
        }
    }
    response
}

/// Creates internal topics as if the client had requested it, with its permissions and quota.
async fn create<E: Env>(mut call: Call<E>, mut topics: Vec<CreatableTopic>) -> Result<(), String> {
    call.context.head.api_key = ApiKey::CreateTopics;
    call.context.head.api_version = CREATE_TOPICS_VERSION;
    if let Some(topic) =
        call.access().and_then(|access| topics.iter().find(|it| !access.check_topic_creation(&it.name)))
    {
        return Err(format!("{}: the client needs CREATE on that topic.", topic.name));
    }

    topics.truncate(CREATED_COUNT_MAX);
    let env = call.node().env.clone();
    let request = CreateTopicsRequest { topics, ..Default::default() };
    let changes = PendingChanges::begin(&mut call, &request);
    let response = env::timeout(&env, CREATION_LIMIT, super::topics::create(call, request)).await;
    let response = response.ok_or("them: the controller does not respond.")?;
    if let Some(changes) = changes {
        changes.record(&response);
    }

    response.topics.into_iter().try_for_each(|it| match ErrorCode::from_code(it.error_code) {
        ErrorCode::None | ErrorCode::TopicAlreadyExists => Ok(()),
        error => Err(format!("{}: {}", it.name, it.error_message.unwrap_or(error.to_string()))),
    })
}
