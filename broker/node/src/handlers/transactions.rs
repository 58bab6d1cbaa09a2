//! AddPartitionsToTxn, AddOffsetsToTxn, EndTxn, DescribeTransactions and ListTransactions.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use env::Env;
use image::MetadataImage;
use model::{ErrorCode, PartitionIndex, TopicPartition};
use transactions::{ListFilter, Producer, Request, TransactionVersion};
use wire::add_partitions_to_txn_request::AddPartitionsToTxnTopic;
use wire::add_partitions_to_txn_response::{
    AddPartitionsToTxnPartitionResult, AddPartitionsToTxnResult, AddPartitionsToTxnTopicResult,
};
use wire::describe_transactions_response::TransactionState;
use wire::{
    AddOffsetsToTxnRequest, AddOffsetsToTxnResponse, AddPartitionsToTxnRequest, AddPartitionsToTxnResponse,
    DescribeTransactionsRequest, DescribeTransactionsResponse, EndTxnRequest, EndTxnResponse,
    ListTransactionsRequest, ListTransactionsResponse,
};

use super::Call;
use crate::coordinators::{Coordinators, OFFSETS_TOPIC, TransactionPartitions};

/// The first version of AddPartitionsToTxn, AddOffsetsToTxn and EndTxn whose clients know `PRODUCER_FENCED`.
const FENCED_VERSION: i16 = 2;
/// The first AddPartitionsToTxn that brokers send, with several transactions.
pub(super) const BATCHED_VERSION: i16 = 4;
/// The first EndTxn that bumps the epoch.
const EPOCH_BUMP_VERSION: i16 = 5;

/// The code of `error` for a client that may predate `PRODUCER_FENCED`.
pub(super) fn error_code(error: ErrorCode, knows_fenced: bool) -> i16 {
    match error {
        ErrorCode::ProducerFenced if !knows_fenced => ErrorCode::InvalidProducerEpoch.code(),
        error => error.code(),
    }
}

/// The partitions of a request, sorted and each once. A topic's name can be 32 KiB long, so it is not copied for each of
/// its partitions until the topic is known to exist.
pub(super) struct RequestedPartitions<'a>(BTreeMap<&'a str, BTreeSet<i32>>);

impl<'a> RequestedPartitions<'a> {
    pub(super) fn from_topics(topics: &'a [AddPartitionsToTxnTopic]) -> Self {
        let mut by_topic = BTreeMap::<_, BTreeSet<_>>::new();
        for topic in topics.iter().filter(|topic| !topic.partitions.is_empty()) {
            by_topic.entry(topic.name.as_str()).or_default().extend(&topic.partitions);
        }
        Self(by_topic)
    }

    /// The results if no partition is added. `refusal` returns the error of a whole topic, if it has one.
    pub(super) fn refused(
        &self,
        image: &MetadataImage,
        refusal: impl Fn(&str) -> Option<ErrorCode>,
    ) -> Vec<AddPartitionsToTxnTopicResult> {
        let for_topic = |(name, indexes): (&&str, &BTreeSet<i32>)| {
            let refusal = refusal(name);
            let topic = image.topic(name);
            topic_result(name, indexes, |index| {
                let exists = topic.is_some_and(|topic| topic.partitions.contains_key(&PartitionIndex(index)));
                let error = if exists {
                    ErrorCode::OperationNotAttempted
                } else {
                    ErrorCode::UnknownTopicOrPartition
                };
                refusal.unwrap_or(error).code()
            })
        };
        self.0.iter().map(for_topic).collect()
    }

    /// All partitions, if they all exist.
    fn existing(&self, image: &MetadataImage) -> Option<Vec<TopicPartition>> {
        let mut partitions = Vec::new();
        for (name, indexes) in &self.0 {
            let topic = image.topic(name)?;
            for index in indexes.iter().copied().map(PartitionIndex) {
                topic.partitions.get(&index)?;
                partitions.push(TopicPartition::new(*name, index));
            }
        }
        Some(partitions)
    }
}

fn topic_result(
    name: &str,
    indexes: &BTreeSet<i32>,
    mut code_of: impl FnMut(i32) -> i16,
) -> AddPartitionsToTxnTopicResult {
    let results = indexes.iter().map(|index| AddPartitionsToTxnPartitionResult {
        partition_index: *index,
        partition_error_code: code_of(*index),
    });
    AddPartitionsToTxnTopicResult { name: name.to_owned(), results_by_partition: results.collect() }
}

pub(crate) async fn add_partitions<E: Env>(
    coordinators: Arc<Coordinators<E>>,
    call: Call<E>,
    request: AddPartitionsToTxnRequest,
) -> AddPartitionsToTxnResponse {
    let mut response = AddPartitionsToTxnResponse::default();
    if call.version() < BATCHED_VERSION {
        let id = &request.v3_and_below_transactional_id;
        let producer = Producer::new(request.v3_and_below_producer_id, request.v3_and_below_producer_epoch);
        response.results_by_topic_v3_and_below = add(
            &coordinators,
            &call,
            id,
            producer,
            &request.v3_and_below_topics,
            /* verify_only */ false,
        )
        .await;
        return response;
    }

    let added = request.transactions.iter().map(|transaction| async {
        let id = &transaction.transactional_id;
        let verify_only = transaction.verify_only;
        let producer = Producer::new(transaction.producer_id, transaction.producer_epoch);
        let topic_results = add(&coordinators, &call, id, producer, &transaction.topics, verify_only);
        AddPartitionsToTxnResult { transactional_id: id.clone(), topic_results: topic_results.await }
    });
    response.results_by_transaction = futures::future::join_all(added).await;
    response
}

async fn add<E: Env>(
    coordinators: &Coordinators<E>,
    call: &Call<E>,
    transactional_id: &str,
    producer: Producer,
    topics: &[AddPartitionsToTxnTopic],
    verify_only: bool,
) -> Vec<AddPartitionsToTxnTopicResult> {
    let requested = RequestedPartitions::from_topics(topics);
    let image = call.image();
    let version = call.version();
    let Some(partitions) = requested.existing(&image) else { return requested.refused(&image, |_| None) };
    let added = TransactionPartitions { transactional_id, producer, partitions: &partitions, verify_only };

    // A broker adds partitions only for clients of transaction version 2.
    let protocol = if version < BATCHED_VERSION { TransactionVersion::V0 } else { TransactionVersion::V2 };
    let errors = coordinators.transactions.add_partitions(added, protocol).await;
    let mut errors = errors.into_iter();
    let mut next_code = |_: i32| {
        error_code(errors.next().unwrap_or(ErrorCode::UnknownServerError), version >= FENCED_VERSION)
    };
    requested.0.iter().map(|(name, indexes)| topic_result(name, indexes, &mut next_code)).collect()
}

pub(crate) async fn add_offsets<E: Env>(
    coordinators: Arc<Coordinators<E>>,
    call: Call<E>,
    request: AddOffsetsToTxnRequest,
) -> AddOffsetsToTxnResponse {
    // The offsets topic is created later, when the client looks for the group's coordinator.
    let existing_count = call.image().topic(OFFSETS_TOPIC).map(|topic| topic.partitions.len() as i32);
    let count = existing_count.unwrap_or(call.node().config.offsets_topic_partition_count);
    let partitions = &[TopicPartition::new(OFFSETS_TOPIC, model::group_partition(&request.group_id, count))];
    let producer = Producer::new(request.producer_id, request.producer_epoch);
    let add = Request::AddPartitions { producer, partitions, version: TransactionVersion::V0 };
    let error = coordinators.transactions.handle(&request.transactional_id, add).await.err();
    let error_code = error_code(error.unwrap_or(ErrorCode::None), call.version() >= FENCED_VERSION);
    AddOffsetsToTxnResponse { error_code, ..Default::default() }
}

pub(crate) async fn end<E: Env>(
    coordinators: Arc<Coordinators<E>>,
    call: Call<E>,
    request: EndTxnRequest,
) -> EndTxnResponse {
    let bumps_epoch = call.version() >= EPOCH_BUMP_VERSION;
    let end = Request::End {
        producer: Producer::new(request.producer_id, request.producer_epoch),
        is_commit: request.committed,
        version: if bumps_epoch { TransactionVersion::V2 } else { TransactionVersion::V0 },
    };

    let (next, error) = match coordinators.transactions.handle(&request.transactional_id, end).await {
        Ok(response) if bumps_epoch => (response.producer, ErrorCode::None),
        result => (Producer::NONE, result.err().unwrap_or(ErrorCode::None)),
    };
    EndTxnResponse {
        error_code: error_code(error, call.version() >= FENCED_VERSION),
        producer_id: next.id.0,
        producer_epoch: next.epoch.0,
        ..Default::default()
    }
}

pub(crate) async fn describe<E: Env>(
    coordinators: Arc<Coordinators<E>>,
    _: Call<E>,
    request: DescribeTransactionsRequest,
) -> DescribeTransactionsResponse {
    let mut response = DescribeTransactionsResponse::default();
    let mut seen = BTreeSet::new();
    // Each id once, so that a small request cannot demand a huge response.
    for id in request.transactional_ids.iter().filter(|id| seen.insert(*id)).collect::<Vec<_>>() {
        let described = coordinators.transactions.describe(id).await;
        response.transaction_states.push(described.unwrap_or_else(|error| undescribed(id, error)));
    }
    response
}

/// The entry of a transactional id that cannot be described.
pub(super) fn undescribed(transactional_id: &str, error: ErrorCode) -> TransactionState {
    TransactionState {
        error_code: error.code(),
        transactional_id: transactional_id.to_owned(),
        ..Default::default()
    }
}

pub(crate) async fn list<E: Env>(
    coordinators: Arc<Coordinators<E>>,
    call: Call<E>,
    request: ListTransactionsRequest,
) -> ListTransactionsResponse {
    let env = &call.node().env;
    let now = env.wall_clock();
    // A pattern can take long to compile.
    let (filter, request) = match request.transactional_id_pattern {
        Some(_) => env.compute(move || (ListFilter::new(&request, now), request)).await,
        None => (ListFilter::new(&request, now), request),
    };
    let listed = match filter {
        Ok(filter) => coordinators.transactions.list(&filter).await,
        Err(error) => Err(error),
    };

    match listed {
        Ok(transaction_states) => ListTransactionsResponse {
            unknown_state_filters: ListFilter::unknown_states(&request),
            transaction_states,
            ..Default::default()
        },
        Err(error) => ListTransactionsResponse { error_code: error.code(), ..Default::default() },
    }
}
