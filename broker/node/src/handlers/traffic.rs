//! DescribeTraffic: the bytes that this broker has exchanged with clients, by partition, and with other zones, by topic.

use std::sync::Arc;

use env::Env;
use wire::describe_traffic_response::{PartitionTraffic, TopicTraffic, TopicZoneTraffic, TransportFallback};
use wire::{DescribeTrafficRequest, DescribeTrafficResponse};

use super::Call;
use crate::logs::LogOwner;
use crate::metrics::{Fallback, Traffic, TrafficCounts};
use crate::replicas::ReplicaManager;

pub(crate) async fn describe<E: Env>(
    replicas: Arc<ReplicaManager<E>>,
    call: Call<E>,
    _: DescribeTrafficRequest,
) -> DescribeTrafficResponse {
    let mut topics = Vec::<TopicTraffic>::new();
    for partition in replicas.logs.table.all() {
        let counts = partition.traffic.get();
        let [bytes_in, bytes_out] =
            [Traffic::BytesIn, Traffic::LeaderBytesOut].map(|kind| counts.count(kind) as i64);
        let traffic = PartitionTraffic { index: partition.topic_partition.partition.0, bytes_in, bytes_out };
        match topics.last_mut() {
            _ if bytes_in == 0 && bytes_out == 0 => {}
            Some(last) if last.name == partition.topic_partition.topic => last.partitions.push(traffic),
            _ => topics.push(TopicTraffic {
                name: partition.topic_partition.topic.clone(),
                partitions: vec![traffic],
            }),
        }
    }

    let metrics = &call.node().metrics;
    let fallbacks = Fallback::ALL.into_iter().map(|cause| TransportFallback {
        cause: cause.name().to_owned(),
        size_bytes: metrics.transport.fallback_bytes(cause) as i64,
    });
    DescribeTrafficResponse {
        zone_topics: zone_topics(&replicas),
        fallbacks: fallbacks.filter(|fallback| fallback.size_bytes > 0).collect(),
        bucket_writes: (metrics.transport.writes.requests.get() + metrics.remote.copy.requests.get()) as i64,
        bucket_reads: (metrics.transport.reads.requests.get() + metrics.remote.fetch.requests.get()) as i64,
        elapsed_ms: call.node().env.now().saturating_since(replicas.started_at).as_millis() as i64,
        follower_bytes_out: replicas.follower_bytes_out.get() as i64,
        topics,
        ..Default::default()
    }
}

/// The topics with any traffic on this broker, if it has a rack.
fn zone_topics<E: Env>(replicas: &ReplicaManager<E>) -> Vec<TopicZoneTraffic> {
    if replicas.node.config.rack.is_none() {
        return Vec::new();
    }

    let mut topics = Vec::new();
    for partitions in replicas.logs.table.all().chunk_by(|one, next| one.topic_id == next.topic_id) {
        let mut counts = TrafficCounts::default();
        for partition in partitions {
            counts += partition.traffic.get();
        }

        let count = |kind| counts.count(kind) as i64;
        if [Traffic::BytesIn, Traffic::BytesOut, Traffic::ReplicationBytesOut].map(count) == [0; 3] {
            continue;
        }
        topics.push(TopicZoneTraffic {
            name: partitions[0].topic_partition.topic.clone(),
            uses_bucket: partitions[0].try_with(|log| log.config().has_bucket_transport) == Some(true),
            bytes_in: count(Traffic::BytesIn),
            cross_zone_bytes_in: count(Traffic::CrossZoneBytesIn),
            cross_zone_bytes_out: count(Traffic::CrossZoneBytesOut),
            cross_zone_replicated_bytes: count(Traffic::CrossZoneReplicationBytes),
            unknown_zone_bytes_in: count(Traffic::UnknownZoneBytesIn),
            unknown_zone_bytes_out: count(Traffic::UnknownZoneBytesOut),
            packed_bytes: count(Traffic::PackedBytes),
        });
    }
    topics
}
