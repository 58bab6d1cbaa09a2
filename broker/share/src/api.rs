//! Translates between [`Operation`]s and the five requests to a share coordinator.
//!
//! All five requests have the same shape: a group, its topics, and their partitions. So do their responses. A macro
//! implements that shape once, and each use of it lists only the fields of a partition.

use std::sync::Arc;

use model::{ErrorCode, LeaderEpoch, Offset, Uuid};

use crate::state::convert_batches;
use crate::{Operation, OperationResult, ShareKey, ShareState};

/// A request with one kind of operation, for partitions of one group.
pub trait StateApi: wire::Request<Response: Send + Sync> + Send + Sync + 'static {
    /// Builds the request. The operations must be of its kind, and sorted by key.
    fn from_operations(operations: &[(ShareKey, Operation)]) -> Self;

    /// The operations in the request.
    fn operations(&self) -> Vec<(ShareKey, Operation)>;

    /// Builds the response.
    fn response(results: &[(ShareKey, OperationResult)]) -> Self::Response;

    /// The result for one key in a response.
    fn result_for(response: &Self::Response, key: &ShareKey) -> OperationResult;
}

/// Groups neighbouring entries of the same topic.
fn by_topic<T>(entries: &[(ShareKey, T)]) -> impl Iterator<Item = (Uuid, &[(ShareKey, T)])> {
    entries.chunk_by(|(key, _), (next, _)| key.topic_id == next.topic_id).map(|run| {
        let (first_key, _) = &run[0];
        (first_key.topic_id, run)
    })
}

/// Implements [`StateApi`] from the names of the wire types and four conversions for one partition:
///
/// - `encode_request`: from an operation to the fields of a `PartitionData`.
/// - `decode_request`: from a `PartitionData` to the operation.
/// - `encode_response`: from a state to the fields of a `PartitionResult`.
/// - `decode_response`: from a `PartitionResult` to the fields of the state.
macro_rules! state_api {
    (
        request: $request:ident,
        request_topic: $requests:ident::$request_topic:ident,
        response_topic: $responses:ident::$response_topic:ident,
        encode_request: $operation:pat => { $($request_field:tt)* },
        decode_request: $data:ident => $decoded_operation:expr,
        encode_response: $state:pat => { $($response_field:tt)* },
        decode_response: $result:ident => { $($state_field:tt)* },
    ) => {
        impl StateApi for wire::$request {
            fn from_operations(operations: &[(ShareKey, Operation)]) -> Self {
                use wire::$requests::{PartitionData, $request_topic};

                let encode = |(key, operation): &(ShareKey, Operation)| match operation {
                    $operation => Some(PartitionData { partition: key.partition, $($request_field)* }),
                    _ => None,
                };
                let topics = by_topic(operations).map(|(topic_id, operations)| $request_topic {
                    topic_id,
                    partitions: operations.iter().filter_map(encode).collect(),
                });

                let group_id = operations.first().map(|(key, _)| key.group_id.to_string());
                Self { group_id: group_id.unwrap_or_default(), topics: topics.collect() }
            }

            fn operations(&self) -> Vec<(ShareKey, Operation)> {
                let group_id = Arc::<str>::from(&*self.group_id);
                let mut operations = Vec::new();
                for topic in &self.topics {
                    for $data in &topic.partitions {
                        let key = ShareKey {
                            group_id: Arc::clone(&group_id),
                            topic_id: topic.topic_id,
                            partition: $data.partition,
                        };
                        operations.push((key, $decoded_operation));
                    }
                }
                operations
            }

            fn response(results: &[(ShareKey, OperationResult)]) -> Self::Response {
                use wire::$responses::{PartitionResult, $response_topic};
                type Response = <wire::$request as wire::Request>::Response;

                let encode = |(key, result): &(ShareKey, OperationResult)| {
                    let empty = PartitionResult { partition: key.partition, ..Default::default() };
                    match result {
                        Ok($state) => PartitionResult { $($response_field)* ..empty },
                        Err(error) => PartitionResult {
                            error_code: error.code(),
                            error_message: Some(error.to_string()),
                            ..empty
                        },
                    }
                };
                let topics = by_topic(results).map(|(topic_id, results)| $response_topic {
                    topic_id,
                    partitions: results.iter().map(encode).collect(),
                });
                Response { results: topics.collect() }
            }

            fn result_for(response: &Self::Response, key: &ShareKey) -> OperationResult {
                let $result = response
                    .results
                    .iter()
                    .filter(|topic| topic.topic_id == key.topic_id)
                    .flat_map(|topic| &topic.partitions)
                    .find(|result| result.partition == key.partition)
                    .ok_or(ErrorCode::UnknownServerError)?;

                match ErrorCode::from_code($result.error_code) {
                    ErrorCode::None => Ok(ShareState { $($state_field)* ..ShareState::default() }),
                    error => Err(error),
                }
            }
        }
    };
}

state_api! {
    request: InitializeShareGroupStateRequest,
    request_topic: initialize_share_group_state_request::InitializeStateData,
    response_topic: initialize_share_group_state_response::InitializeStateResult,
    encode_request: Operation::Initialize { state_epoch, start_offset } => {
        state_epoch: *state_epoch,
        start_offset: start_offset.0,
    },
    decode_request: data => Operation::Initialize {
        state_epoch: data.state_epoch,
        start_offset: Offset(data.start_offset),
    },
    encode_response: _ => {},
    decode_response: result => {},
}

state_api! {
    request: ReadShareGroupStateRequest,
    request_topic: read_share_group_state_request::ReadStateData,
    response_topic: read_share_group_state_response::ReadStateResult,
    encode_request: Operation::Read { leader_epoch } => { leader_epoch: leader_epoch.0 },
    decode_request: data => Operation::Read { leader_epoch: LeaderEpoch(data.leader_epoch) },
    encode_response: state => {
        state_epoch: state.state_epoch,
        start_offset: state.start_offset.0,
        state_batches: convert_batches(&state.batches),
    },
    decode_response: result => {
        state_epoch: result.state_epoch,
        start_offset: Offset(result.start_offset),
        batches: convert_batches(&result.state_batches),
    },
}

state_api! {
    request: WriteShareGroupStateRequest,
    request_topic: write_share_group_state_request::WriteStateData,
    response_topic: write_share_group_state_response::WriteStateResult,
    encode_request: Operation::Write(change) => {
        state_epoch: change.state_epoch,
        leader_epoch: change.leader_epoch.0,
        start_offset: change.start_offset.0,
        delivery_complete_count: change.complete_count,
        state_batches: convert_batches(&change.batches),
    },
    decode_request: data => Operation::Write(ShareState {
        state_epoch: data.state_epoch,
        leader_epoch: LeaderEpoch(data.leader_epoch),
        start_offset: Offset(data.start_offset),
        complete_count: data.delivery_complete_count,
        batches: convert_batches(&data.state_batches),
    }),
    encode_response: _ => {},
    decode_response: result => {},
}

state_api! {
    request: DeleteShareGroupStateRequest,
    request_topic: delete_share_group_state_request::DeleteStateData,
    response_topic: delete_share_group_state_response::DeleteStateResult,
    encode_request: Operation::Delete => {},
    decode_request: data => Operation::Delete,
    encode_response: _ => {},
    decode_response: result => {},
}

state_api! {
    request: ReadShareGroupStateSummaryRequest,
    request_topic: read_share_group_state_summary_request::ReadStateSummaryData,
    response_topic: read_share_group_state_summary_response::ReadStateSummaryResult,
    encode_request: Operation::ReadSummary => { leader_epoch: 0 },
    decode_request: data => Operation::ReadSummary,
    encode_response: state => {
        state_epoch: state.state_epoch,
        leader_epoch: state.leader_epoch.0,
        start_offset: state.start_offset.0,
        delivery_complete_count: state.complete_count,
    },
    decode_response: result => {
        state_epoch: result.state_epoch,
        leader_epoch: LeaderEpoch(result.leader_epoch),
        start_offset: Offset(result.start_offset),
        complete_count: result.delivery_complete_count,
    },
}
