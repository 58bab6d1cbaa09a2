//! DescribeMirrorTopics and AlterMirrorTopics: the marks that reserve topics for mirror links.

use client::ClientError;
use env::Env;
use model::ErrorCode;
use wire::alter_mirror_topics_response::AlterMirrorTopicResult;
use wire::{
    AlterMirrorTopicsRequest, AlterMirrorTopicsResponse, DescribeMirrorTopicsRequest,
    DescribeMirrorTopicsResponse,
};

use super::Call;
use super::mutation_quota::decide_within_quota;
use crate::raft::RecordError;

pub(crate) async fn describe<E: Env>(
    call: Call<E>,
    _: DescribeMirrorTopicsRequest,
) -> DescribeMirrorTopicsResponse {
    controller::describe_mirror_topics(&call.image())
}

pub(crate) async fn alter<E: Env>(
    call: Call<E>,
    request: AlterMirrorTopicsRequest,
) -> AlterMirrorTopicsResponse {
    let mut random = || call.node().env.random_u64();
    let decided = call
        .decide(&request, |context| {
            decide_within_quota(&call, context, &request, |request| {
                controller::decide_alter_mirror_topics(context, request, &mut random)
            })
        })
        .await;
    decided.unwrap_or_else(|error| {
        let (code, message) = match error {
            RecordError::Controller(ClientError::Unsupported { .. }) => (
                ErrorCode::UnsupportedVersion,
                "the active controller is too old for mirror topics; upgrade all controllers".to_owned(),
            ),
            error => (error.code(), error.to_string()),
        };
        let topics = request.topics.iter().map(|topic| AlterMirrorTopicResult {
            name: topic.name.clone(),
            error_code: code.code(),
            error_message: Some(message.clone()),
        });
        AlterMirrorTopicsResponse { topics: topics.collect(), ..Default::default() }
    })
}
