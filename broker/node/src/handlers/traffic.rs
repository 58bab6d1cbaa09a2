//! DescribeTraffic: the bytes that this broker has exchanged with clients, by partition.

use std::sync::Arc;

use env::Env;
use wire::describe_traffic_response::{PartitionTraffic, TopicTraffic};
use wire::{DescribeTrafficRequest, DescribeTrafficResponse};

use super::Call;
use crate::metrics::Traffic;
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
    DescribeTrafficResponse {
        elapsed_ms: call.node().env.now().saturating_since(replicas.started_at).as_millis() as i64,
        follower_bytes_out: replicas.follower_bytes_out.get() as i64,
        topics,
        ..Default::default()
    }
}
