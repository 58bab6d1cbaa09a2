//! OffsetForLeaderEpoch: where an epoch ends (KIP-101, KIP-320).

use std::sync::Arc;

use env::Env;
use model::LeaderEpoch;
use storage::LogAccess;
use wire::offset_for_leader_epoch_request::OffsetForLeaderPartition;
use wire::offset_for_leader_epoch_response::{EpochEndOffset, OffsetForLeaderTopicResult};
use wire::{OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse};

use super::Call;
use crate::replicas::ReplicaManager;

pub(crate) async fn handle<E: Env>(
    replicas: Arc<ReplicaManager<E>>,
    _: Call<E>,
    request: OffsetForLeaderEpochRequest,
) -> OffsetForLeaderEpochResponse {
    for topic in &request.topics {
        for requested in &topic.partitions {
            replicas.readable(&topic.topic, requested.partition).await;
        }
    }
    let topics = request.topics.into_iter().map(|topic| OffsetForLeaderTopicResult {
        partitions: topic
            .partitions
            .iter()
            .map(|requested| epoch_end(&replicas, request.replica_id, &topic.topic, requested))
            .collect(),
        topic: topic.topic,
    });
    OffsetForLeaderEpochResponse { topics: topics.collect(), ..OffsetForLeaderEpochResponse::default() }
}

fn epoch_end<E: Env>(
    replicas: &ReplicaManager<E>,
    replica_id: i32,
    topic: &str,
    requested: &OffsetForLeaderPartition,
) -> EpochEndOffset {
    let mut response = EpochEndOffset { partition: requested.partition, ..EpochEndOffset::default() };
    let found = if replica_id >= 0 {
        replicas.partition_for_replica(topic, requested.partition)
    } else {
        replicas.partition(topic, requested.partition)
    };

    let checked = found.and_then(|partition| {
        // A follower also reports a wrong epoch, so that the client learns which of them has stale metadata.
        partition.check_replica(LeaderEpoch(requested.current_leader_epoch))?;
        partition.check_leader(LeaderEpoch(requested.current_leader_epoch))?;
        Ok(partition)
    });

    match checked {
        Err(error) => response.error_code = error.code(),
        Ok(partition) => {
            if let Some((epoch, end)) =
                partition.with(|log| log.epoch_end_offset(LeaderEpoch(requested.leader_epoch)))
            {
                response.leader_epoch = epoch.0;
                response.end_offset = end.0;
            }
        }
    }
    response
}
