//! WriteTxnMarkers: from a transaction coordinator, or from an administrator who aborts a hanging transaction (KIP-664).

use std::collections::BTreeMap;

use env::Env;
use wire::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};
use wire::write_txn_markers_response::{
    WritableTxnMarkerPartitionResult, WritableTxnMarkerResult, WritableTxnMarkerTopicResult,
};
use wire::{WriteTxnMarkersRequest, WriteTxnMarkersResponse};

use super::BrokerParts;
use crate::coordinators::write_markers;

/// How many markers of a request wait for their commit at a time. Each takes memory meanwhile.
pub(super) const MARKER_COUNT_MAX: usize = 2000;

pub(crate) async fn handle<E: Env>(
    broker: BrokerParts<E>,
    request: WriteTxnMarkersRequest,
) -> WriteTxnMarkersResponse {
    let mut responses = Vec::new();
    for part in split(request, MARKER_COUNT_MAX) {
        responses.push(write_markers(&broker.replicas, &broker.coordinators.groups, &part).await);
    }
    merge(responses)
}

/// Requests with at most `count_max` partitions each, in the same order.
fn split(request: WriteTxnMarkersRequest, count_max: usize) -> Vec<WriteTxnMarkersRequest> {
    let topics = request.markers.iter().flat_map(|marker| &marker.topics);
    if topics.map(|topic| topic.partition_indexes.len()).sum::<usize>() <= count_max {
        return vec![request];
    }

    let mut parts = Vec::new();
    let mut markers = Vec::new();
    let mut count = 0;
    for mut marker in request.markers {
        for topic in std::mem::take(&mut marker.topics) {
            for indexes in topic.partition_indexes.chunks(count_max) {
                if count + indexes.len() > count_max {
                    parts.push(WriteTxnMarkersRequest { markers: std::mem::take(&mut markers) });
                    count = 0;
                }
                count += indexes.len();
                let topic =
                    WritableTxnMarkerTopic { name: topic.name.clone(), partition_indexes: indexes.to_vec() };
                markers.push(WritableTxnMarker { topics: vec![topic], ..marker.clone() });
            }
        }
    }

    parts.push(WriteTxnMarkersRequest { markers });
    parts
}

/// One response that has each producer, topic and partition once.
fn merge(mut responses: Vec<WriteTxnMarkersResponse>) -> WriteTxnMarkersResponse {
    if responses.len() == 1 {
        return responses.remove(0);
    }

    let mut all = BTreeMap::<i64, BTreeMap<String, Vec<WritableTxnMarkerPartitionResult>>>::new();
    for marker in responses.into_iter().flat_map(|response| response.markers) {
        let topics = all.entry(marker.producer_id).or_default();
        for topic in marker.topics {
            topics.entry(topic.name).or_default().extend(topic.partitions);
        }
    }

    let topic = |(name, mut partitions): (String, Vec<WritableTxnMarkerPartitionResult>)| {
        // The last result of a repeated partition counts.
        partitions.reverse();
        partitions.sort_by_key(|partition| partition.partition_index);
        partitions.dedup_by_key(|partition| partition.partition_index);
        WritableTxnMarkerTopicResult { name, partitions }
    };

    let markers = all.into_iter().map(|(producer_id, topics)| WritableTxnMarkerResult {
        producer_id,
        topics: topics.into_iter().map(topic).collect(),
    });
    WriteTxnMarkersResponse { markers: markers.collect() }
}
