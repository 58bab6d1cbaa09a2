//! CreateTopics, DeleteTopics, CreatePartitions. The controller decides them, and responds once the change is committed.

use env::Env;
use model::ErrorCode;
use wire::create_partitions_response::CreatePartitionsTopicResult;
use wire::create_topics_response::CreatableTopicResult;
use wire::delete_topics_response::DeletableTopicResult;
use wire::{
    CreatePartitionsRequest, CreatePartitionsResponse, CreateTopicsRequest, CreateTopicsResponse,
    DeleteTopicsRequest, DeleteTopicsResponse,
};

use super::Call;
use super::audit::PendingChanges;
use super::mutation_quota::decide_within_quota;

pub(crate) async fn create<E: Env>(call: Call<E>, request: CreateTopicsRequest) -> CreateTopicsResponse {
    let mut random = || call.node().env.random_u64();
    let decided = call
        .decide(&request, |context| {
            decide_within_quota(&call, context, &request, |request| {
                controller::decide_create_topics(context, request, &mut random)
            })
        })
        .await;
    decided.unwrap_or_else(|error| CreateTopicsResponse {
        topics: request
            .topics
            .iter()
            .map(|topic| CreatableTopicResult {
                name: topic.name.clone(),
                error_code: error.code().code(),
                error_message: Some(error.to_string()),
                ..CreatableTopicResult::default()
            })
            .collect(),
        ..CreateTopicsResponse::default()
    })
}

pub(crate) async fn delete<E: Env>(call: Call<E>, request: DeleteTopicsRequest) -> DeleteTopicsResponse {
    let version = call.version();
    let decided = call
        .decide(&request, |context| {
            decide_within_quota(&call, context, &request, |request| {
                controller::decide_delete_topics(context, request, version)
            })
        })
        .await;
    decided.unwrap_or_else(|error| {
        let failed = |name: Option<String>, topic_id| DeletableTopicResult {
            name,
            topic_id,
            error_code: error.code().code(),
            error_message: Some(error.to_string()),
        };

        let by_name = request.topic_names.iter().map(|name| failed(Some(name.clone()), model::Uuid::ZERO));
        let by_either = request.topics.iter().map(|topic| failed(topic.name.clone(), topic.topic_id));
        DeleteTopicsResponse {
            responses: by_name.chain(by_either).collect(),
            ..DeleteTopicsResponse::default()
        }
    })
}

pub(crate) async fn create_partitions<E: Env>(
    call: Call<E>,
    request: CreatePartitionsRequest,
) -> CreatePartitionsResponse {
    let mut random = || call.node().env.random_u64();
    let decided = call
        .decide(&request, |context| {
            decide_within_quota(&call, context, &request, |request| {
                controller::decide_create_partitions(context, request, &mut random)
            })
        })
        .await;
    decided.unwrap_or_else(|error| CreatePartitionsResponse {
        results: request
            .topics
            .iter()
            .map(|topic| CreatePartitionsTopicResult {
                name: topic.name.clone(),
                error_code: error.code().code(),
                error_message: Some(error.to_string()),
            })
            .collect(),
        ..CreatePartitionsResponse::default()
    })
}

/// Auto-creates a topic under this node's own principal, and returns the result's error code.
pub(crate) async fn create_implicitly<E: Env>(
    call: &Call<E>,
    topic: wire::create_topics_request::CreatableTopic,
) -> ErrorCode {
    if call.node().is_restoring(&call.image()) {
        return ErrorCode::LeaderNotAvailable;
    }

    let request = CreateTopicsRequest {
        topics: vec![topic],
        timeout_ms: call.node().config.request_timeout.as_millis() as i32,
        validate_only: false,
    };
    let mut random = || call.node().env.random_u64();
    let decide =
        |context: &controller::Context<'_>| controller::decide_create_topics(context, &request, &mut random);
    let start = call.raft().committed_offset();
    let changes = PendingChanges::for_automatic_creation(call, &request.topics[0].name);
    let decided = call.controller().request(&request, decide).await;
    if let (Some(changes), Ok(response)) = (changes, &decided) {
        changes.record(response);
    }
    call.raft().applied_from(start).await;

    match decided {
        Ok(response) => {
            response.topics.first().map_or(ErrorCode::None, |topic| ErrorCode::from_code(topic.error_code))
        }
        Err(error) => error.code(),
    }
}
