//! DescribeProducers: the producer state of a replica, leader or follower (KIP-664).

use std::sync::Arc;

use env::Env;
use model::{ErrorCode, ProducerId};
use storage::{LogAccess, ProducerEntry};
use wire::describe_producers_response::{PartitionResponse, ProducerState, TopicResponse};
use wire::{DescribeProducersRequest, DescribeProducersResponse};

use super::Call;
use crate::replicas::ReplicaManager;

pub(crate) async fn handle<E: Env>(
    replicas: Arc<ReplicaManager<E>>,
    _: Call<E>,
    request: DescribeProducersRequest,
) -> DescribeProducersResponse {
    for topic in &request.topics {
        for index in &topic.partition_indexes {
            replicas.readable(&topic.name, *index).await;
        }
    }

    // A partition is described once, so that a small request cannot build an arbitrarily large response.
    let mut seen = std::collections::BTreeSet::new();
    let topics = request.topics.iter().map(|topic| {
        let indexes = topic.partition_indexes.iter().filter(|index| seen.insert((&topic.name, **index)));
        let partitions = indexes.map(|index| describe(&replicas, &topic.name, *index));
        TopicResponse { name: topic.name.clone(), partitions: partitions.collect() }
    });
    DescribeProducersResponse { topics: topics.collect(), ..DescribeProducersResponse::default() }
}

fn describe<E: Env>(replicas: &ReplicaManager<E>, topic: &str, partition_index: i32) -> PartitionResponse {
    let mut response = PartitionResponse { partition_index, ..PartitionResponse::default() };
    if let Err(error) = model::validate_topic_name(topic) {
        response.error_code = ErrorCode::InvalidTopicException.code();
        response.error_message = Some(error.to_string());
        return response;
    }

    match replicas.partition(topic, partition_index) {
        Ok(partition) => {
            response.active_producers =
                partition.with(|log| log.producers().entries().map(producer_state).collect());
        }
        Err(error) => response.error_code = error.code(),
    }
    response
}

fn producer_state((id, entry): (ProducerId, &ProducerEntry)) -> ProducerState {
    ProducerState {
        producer_id: id.0,
        producer_epoch: i32::from(entry.epoch.0),
        last_sequence: entry.last_sequence(),
        last_timestamp: entry.last_timestamp.0,
        coordinator_epoch: entry.coordinator_epoch.0,
        current_txn_start_offset: entry.transaction_first_offset.map_or(-1, |offset| offset.0),
    }
}
