//! Writes the markers that end transactions to the partitions that this broker leads.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::{CoordinatorEpoch, ErrorCode, ProducerEpoch, ProducerId};
use storage::TransactionMarker;
use wire::write_txn_markers_request::WritableTxnMarker;
use wire::write_txn_markers_response::{
    WritableTxnMarkerPartitionResult, WritableTxnMarkerResult, WritableTxnMarkerTopicResult,
};
use wire::{WriteTxnMarkersRequest, WriteTxnMarkersResponse};

use super::{Groups, OFFSETS_TOPIC};
use crate::replicas::{LeaderAppend, Partition, PartitionError, ReplicaManager};

/// How long the in-sync replicas may take to fetch a marker. It is shorter than the sender's request timeout, so that one
/// slow partition does not make it resend the markers of the others.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(5);
/// The first `transaction.version` that bumps the producer's epoch at the end of each transaction.
const EPOCH_BUMP_VERSION: i8 = 2;

/// The error code of each producer id, topic and partition.
type Results<'a> = BTreeMap<i64, BTreeMap<&'a str, BTreeMap<i32, ErrorCode>>>;

/// Appends all markers in order, and returns once each is committed or has failed.
pub(crate) async fn write_markers<E: Env>(
    replicas: &ReplicaManager<E>,
    groups: &Groups<E>,
    request: &WriteTxnMarkersRequest,
) -> WriteTxnMarkersResponse {
    let mut results = Results::new();
    let mut appends = Vec::new();
    for entry in &request.markers {
        let marker = marker_of(entry);
        for topic in &entry.topics {
            for index in &topic.partition_indexes {
                let appended = append(replicas, groups, (&topic.name, *index), marker).await;
                appends.push(((entry.producer_id, topic.name.as_str(), *index), appended));
            }
        }
    }

    let deadline = replicas.node.env.now() + COMMIT_TIMEOUT;
    let mut commits = Vec::with_capacity(appends.len());
    for (key, appended) in appends {
        commits.push(async move {
            let committed = match appended {
                Ok((partition, written)) => replicas.wait_for_append(&partition, written, deadline).await,
                Err(error) => Err(error),
            };
            (key, committed.err().unwrap_or(ErrorCode::None))
        });
    }

    for ((producer_id, topic, index), error) in futures::future::join_all(commits).await {
        results.entry(producer_id).or_default().entry(topic).or_default().insert(index, error);
    }
    response(results)
}

fn marker_of(entry: &WritableTxnMarker) -> TransactionMarker {
    TransactionMarker {
        producer_id: ProducerId(entry.producer_id),
        producer_epoch: ProducerEpoch(entry.producer_epoch),
        coordinator_epoch: CoordinatorEpoch(entry.coordinator_epoch),
        is_commit: entry.transaction_result,
        has_bumped_epoch: entry.transaction_version >= EPOCH_BUMP_VERSION,
    }
}

async fn append<E: Env>(
    replicas: &ReplicaManager<E>,
    groups: &Groups<E>,
    (topic, index): (&str, i32),
    marker: TransactionMarker,
) -> Result<(Arc<Partition<E>>, LeaderAppend), ErrorCode> {
    let partition = replicas.logs.table.by_name(topic, index).ok_or(ErrorCode::UnknownTopicOrPartition)?;
    if marker.producer_id.0 < 0 || marker.producer_epoch.0 < 0 {
        return Err(ErrorCode::InvalidRequest);
    }

    let appended = match topic {
        // The group coordinator must apply the marker too, or the transaction's offsets would stay
        // pending.
        OFFSETS_TOPIC => groups.runtime.append_marker(partition.topic_partition.partition, marker).await,
        _ => partition.append_marker(&replicas.node.env, marker).await,
    };
    let written = appended.map_err(|error| {
        if let PartitionError::Append(error) = &error {
            replicas.logs.failures.append_failed(&partition.topic_partition, error);
        }
        tracing::debug!(partition = %partition.topic_partition, producer_id = marker.producer_id.0, %error, "rejected a transaction marker");
        error.code()
    })?;
    if written.info.has_rolled {
        replicas.logs.flush_soon(&partition);
    }
    Ok((partition, written))
}

fn response(results: Results<'_>) -> WriteTxnMarkersResponse {
    let markers = results.into_iter().map(|(producer_id, topics)| {
        let topics = topics.into_iter().map(|(name, partitions)| {
            let partitions = partitions.into_iter().map(|(partition_index, error)| {
                WritableTxnMarkerPartitionResult { partition_index, error_code: error.code() }
            });
            WritableTxnMarkerTopicResult { name: name.to_owned(), partitions: partitions.collect() }
        });
        WritableTxnMarkerResult { producer_id, topics: topics.collect() }
    });
    WriteTxnMarkersResponse { markers: markers.collect() }
}
