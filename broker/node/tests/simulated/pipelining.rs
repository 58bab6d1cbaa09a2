//! Offsets that a client asks for while earlier requests on its connection still wait.

use std::time::Duration;

use client::Lane;
use model::NodeId;
use sim::World;
use wire::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use wire::offset_for_leader_epoch_request::{OffsetForLeaderPartition, OffsetForLeaderTopic};
use wire::{FetchRequest, ListOffsetsRequest, OffsetForLeaderEpochRequest};

use super::{HOST, TOPIC, client_of, create_flushed_topic, fetch, format, produce, start};

const LATEST_TIMESTAMP: i64 = -1;

/// Asks `count` times for the end of the partition.
pub(crate) fn list_end(count: usize) -> ListOffsetsRequest {
    let partition = ListOffsetsPartition { timestamp: LATEST_TIMESTAMP, ..Default::default() };
    let topic = ListOffsetsTopic { name: TOPIC.to_owned(), partitions: vec![partition; count] };
    ListOffsetsRequest { replica_id: -1, topics: vec![topic], ..Default::default() }
}

/// Java's consumer keeps the end that it has heard last. With one before its position, its lag is negative, and Kafka
/// Streams processes nothing more in that task until the partition gets another record.
#[test]
fn an_end_offset_is_not_before_the_records_of_an_earlier_fetch() {
    let world = World::new(1);
    let host = world.host(HOST);
    let client = client_of(&world);
    world.block_on(async {
        format(&host).await;
        start(&host);
        create_flushed_topic(&client).await;
        world.sleep(Duration::from_secs(1)).await;

        let consumer = client.broker(NodeId(1), Lane::Fetch).await.unwrap();
        let producer = client.broker(NodeId(1), Lane::Produce).await.unwrap();
        let waiting = |offset| FetchRequest { max_wait_ms: 10_000, min_bytes: 1, ..fetch(offset) };
        let produce_later = async || {
            world.sleep(Duration::from_secs(1)).await;
            producer.send(&produce(), 9).unwrap().wait().await.unwrap();
        };

        let fetched = consumer.send(&waiting(0), 11).unwrap();
        let listed = consumer.send(&list_end(1), 5).unwrap();
        produce_later().await;
        assert_eq!(fetched.wait().await.unwrap().responses[0].partitions[0].high_watermark, 1);
        assert_eq!(listed.wait().await.unwrap().topics[0].partitions[0].offset, 1);

        let topic = OffsetForLeaderTopic {
            topic: TOPIC.to_owned(),
            partitions: vec![OffsetForLeaderPartition::default()],
        };
        let end_of_epoch = OffsetForLeaderEpochRequest { replica_id: -1, topics: vec![topic] };
        let fetched = consumer.send(&waiting(1), 11).unwrap();
        let found = consumer.send(&end_of_epoch, 3).unwrap();
        produce_later().await;
        assert_eq!(fetched.wait().await.unwrap().responses[0].partitions[0].high_watermark, 2);
        assert_eq!(found.wait().await.unwrap().topics[0].partitions[0].end_offset, 2);
    });
}
