//! The five requests to a share coordinator, as [`Operation`]s.

use std::sync::Arc;

use model::ErrorCode;

use crate::state::batches;
use crate::{Operation, Outcome, ShareKey, ShareState, StateBatch};

/// A request with one kind of operation, for partitions of one group.
pub trait StateApi: wire::Request<Response: Send + Sync> + Send + Sync + 'static {
    /// The request for operations of its kind, which are sorted by key.
    fn of(operations: &[(ShareKey, Operation)]) -> Self;

    /// What it requests.
    fn operations(&self) -> Vec<(ShareKey, Operation)>;

    /// Its response.
    fn response(outcomes: &[(ShareKey, Outcome)]) -> Self::Response;

    /// The outcome for one key in a response.
    fn outcome(response: &Self::Response, key: &ShareKey) -> Outcome;
}

/// `requests` and `responds` each have the fields of a message's partition, and then the way back.
macro_rules! state_api {
    (
        $request:ident, $requests:ident::$topic:ident, $responses:ident::$result:ident;
        requests $operation:pat => { $($field:tt)* }, $data:ident => $decode:expr;
        responds $state:pat => { $($result_field:tt)* }, $found:ident => { $($state_field:tt)* }
    ) => {
        impl StateApi for wire::$request {
            fn of(operations: &[(ShareKey, Operation)]) -> Self {
                let partition = |(key, operation): &(ShareKey, Operation)| match operation {
                    $operation => Some(wire::$requests::PartitionData { partition: key.partition, $($field)* }),
                    _ => None,
                };
                let topics = operations.chunk_by(|a, b| a.0.topic_id == b.0.topic_id).map(|all| {
                    wire::$requests::$topic {
                        topic_id: all[0].0.topic_id,
                        partitions: all.iter().filter_map(partition).collect(),
                    }
                });
                let group_id = operations.first().map(|(key, _)| key.group_id.to_string()).unwrap_or_default();
                Self { group_id, topics: topics.collect() }
            }

            fn operations(&self) -> Vec<(ShareKey, Operation)> {
                let (group_id, mut operations) = (Arc::<str>::from(&*self.group_id), Vec::new());
                for topic in &self.topics {
                    for $data in &topic.partitions {
                        let (group_id, partition) = (Arc::clone(&group_id), $data.partition);
                        operations.push((ShareKey { group_id, topic_id: topic.topic_id, partition }, $decode));
                    }
                }
                operations
            }

            fn response(outcomes: &[(ShareKey, Outcome)]) -> Self::Response {
                use wire::$responses::PartitionResult;
                let partition = |&(ShareKey { partition, .. }, ref outcome): &(ShareKey, Outcome)| match outcome {
                    Ok($state) => PartitionResult { partition, $($result_field)* ..Default::default() },
                    Err(error) => {
                        let (error_code, error_message) = (error.code(), Some(error.to_string()));
                        PartitionResult { error_code, error_message, ..PartitionResult { partition, ..Default::default() } }
                    }
                };
                let results = outcomes.chunk_by(|a, b| a.0.topic_id == b.0.topic_id).map(|all| {
                    wire::$responses::$result { topic_id: all[0].0.topic_id, partitions: all.iter().map(partition).collect() }
                });
                type Response = <wire::$request as wire::Request>::Response;
                Response { results: results.collect() }
            }

            fn outcome(response: &Self::Response, key: &ShareKey) -> Outcome {
                let topics = response.results.iter().filter(|topic| topic.topic_id == key.topic_id);
                let found = topics.flat_map(|topic| &topic.partitions).find(|it| it.partition == key.partition);
                let $found = found.ok_or(ErrorCode::UnknownServerError)?;
                match ErrorCode::from_code($found.error_code) {
                    ErrorCode::None => Ok(ShareState { $($state_field)* ..ShareState::default() }),
                    error => Err(error),
                }
            }
        }
    };
}

state_api! {
    InitializeShareGroupStateRequest,
    initialize_share_group_state_request::InitializeStateData,
    initialize_share_group_state_response::InitializeStateResult;
    requests &Operation::Initialize { state_epoch, start_offset } => { state_epoch, start_offset },
        it => Operation::Initialize { state_epoch: it.state_epoch, start_offset: it.start_offset };
    responds _ => {}, it => {}
}

state_api! {
    ReadShareGroupStateRequest,
    read_share_group_state_request::ReadStateData,
    read_share_group_state_response::ReadStateResult;
    requests &Operation::Read { leader_epoch } => { leader_epoch }, it => Operation::Read { leader_epoch: it.leader_epoch };
    responds it => {
        state_epoch: it.state_epoch,
        start_offset: it.start_offset,
        state_batches: batches!(it.batches => wire::read_share_group_state_response::StateBatch),
    }, it => {
        state_epoch: it.state_epoch,
        start_offset: it.start_offset,
        batches: batches!(it.state_batches => StateBatch),
    }
}

state_api! {
    WriteShareGroupStateRequest,
    write_share_group_state_request::WriteStateData,
    write_share_group_state_response::WriteStateResult;
    requests Operation::Write(it) => {
        state_epoch: it.state_epoch,
        leader_epoch: it.leader_epoch,
        start_offset: it.start_offset,
        delivery_complete_count: it.complete_count,
        state_batches: batches!(it.batches => wire::write_share_group_state_request::StateBatch),
    }, it => Operation::Write(ShareState {
        state_epoch: it.state_epoch,
        leader_epoch: it.leader_epoch,
        start_offset: it.start_offset,
        complete_count: it.delivery_complete_count,
        batches: batches!(it.state_batches => StateBatch),
    });
    responds _ => {}, it => {}
}

state_api! {
    DeleteShareGroupStateRequest,
    delete_share_group_state_request::DeleteStateData,
    delete_share_group_state_response::DeleteStateResult;
    requests Operation::Delete => {}, it => Operation::Delete;
    responds _ => {}, it => {}
}

state_api! {
    ReadShareGroupStateSummaryRequest,
    read_share_group_state_summary_request::ReadStateSummaryData,
    read_share_group_state_summary_response::ReadStateSummaryResult;
    requests Operation::ReadSummary => { leader_epoch: 0 }, it => Operation::ReadSummary;
    responds it => {
        state_epoch: it.state_epoch,
        leader_epoch: it.leader_epoch,
        start_offset: it.start_offset,
        delivery_complete_count: it.complete_count,
    }, it => {
        state_epoch: it.state_epoch,
        leader_epoch: it.leader_epoch,
        start_offset: it.start_offset,
        complete_count: it.delivery_complete_count,
    }
}
