//! Requests that can wait indefinitely must release their request memory for others.

mod responses;

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use client::{Connection, Lane, OffsetCommit};
use model::{NodeId, Offset, PartitionIndex, TopicPartition};
use ottla_node::{Node, NodeConfig};
use records::BatchBuilder;
use sim::{SimEnv, World};
use wire::join_group_request::JoinGroupRequestProtocol;
use wire::{DeleteGroupsRequest, FetchRequest, JoinGroupRequest, ProduceRequest, Records};

use super::pipelining::list_end;
use super::{HOST, TOPIC, client_of, config, create_flushed_topic, fetch, format, produce, start_with};

/// Half of it is available to requests of the sizes used here.
const REQUEST_MEMORY_BYTES: usize = 2 << 20;
/// The approximate size of each request. Requests other than Produce are charged five times their size.
const FRAME_BYTES: usize = 60 << 10;
const WAITING_COUNT: usize = 5;

fn large_produce() -> ProduceRequest {
    let mut batch = BatchBuilder::new();
    batch.push(model::TimestampMs(1), None, Some(&[7; 4 * FRAME_BYTES]), &[]);
    let mut request = produce();
    request.topic_data[0].partition_data[0].records = Some(Records::Bytes(batch.build()));
    request
}

/// A fetch that waits forever.
fn endless_fetch(partition_count: usize) -> FetchRequest {
    let mut request = FetchRequest { max_wait_ms: i32::MAX, min_bytes: i32::MAX, ..fetch(0) };
    let partitions = &mut request.topics[0].partitions;
    *partitions = vec![partitions[0].clone(); partition_count];
    request
}

/// Checks that a Produce on another connection completes at once, although `send` leaves requests waiting on the first
/// connection whose sizes exceed the request memory.
fn assert_others_are_not_blocked(send: impl AsyncFnOnce(&Connection<SimEnv>, &World)) {
    let world = World::new(1);
    let host = world.host(HOST);
    world.block_on(async {
        format(&host).await;
        let groups = coordinator::GroupCoordinatorConfig {
            group_initial_rebalance_delay: Duration::from_secs(100_000),
            ..Default::default()
        };
        let request_memory_bytes = REQUEST_MEMORY_BYTES;
        let request_bytes_max = REQUEST_MEMORY_BYTES;
        start_with(&host, NodeConfig { request_memory_bytes, request_bytes_max, groups, ..config() });

        let client = client_of(&world);
        create_flushed_topic(&client).await;
        // The first commit starts the group coordinators.
        let offset = OffsetCommit::from(Offset(0));
        let partition = TopicPartition::new(TOPIC.to_owned(), PartitionIndex(0));
        let committed = client.commit_offsets("group", &BTreeMap::from([(partition, offset)])).await;
        committed.into_iter().for_each(|(_, done)| done.unwrap());

        let waiting = client.broker(NodeId(1), Lane::Fetch).await.unwrap();
        send(&waiting, &world).await;
        let other = client.broker(NodeId(1), Lane::Produce).await.unwrap();
        let before = world.now();
        let produced = other.send(&large_produce(), 9).unwrap().wait().await.unwrap();
        assert_eq!(produced.responses[0].partition_responses[0].error_code, 0);

        let took = world.now().saturating_since(before);
        assert!(took < Duration::from_secs(1), "{took:?}");
    });
}

/// Lets the node read a request and reserve its memory before the next one is sent.
async fn settle(world: &World) {
    world.sleep(Duration::from_millis(100)).await;
}

#[test]
fn a_waiting_fetch_does_not_block_other_clients() {
    assert_others_are_not_blocked(async |connection, world| {
        for _ in 0..WAITING_COUNT {
            // A partition takes 16 bytes of a request of this version.
            drop(connection.send(&endless_fetch(FRAME_BYTES / 16), 4).unwrap());
            settle(world).await;
        }
    });
}

/// The group waits for more members for the whole initial rebalance delay.
#[test]
fn a_request_for_offsets_behind_a_fetch_does_not_block_other_clients() {
    assert_others_are_not_blocked(async |connection, world| {
        const PARTITION_BYTES: usize = 16;
        drop(connection.send(&endless_fetch(1), 11).unwrap());
        drop(connection.send(&list_end(3 * FRAME_BYTES / PARTITION_BYTES), 5).unwrap());
        settle(world).await;
    });
}

#[test]
fn a_waiting_join_does_not_block_other_clients() {
    assert_others_are_not_blocked(async |connection, world| {
        for _ in 0..WAITING_COUNT {
            let metadata = Bytes::from(vec![7; FRAME_BYTES]);
            let join = JoinGroupRequest {
                group_id: "group".to_owned(),
                session_timeout_ms: 1_000_000,
                rebalance_timeout_ms: i32::MAX,
                protocol_type: "consumer".to_owned(),
                protocols: vec![JoinGroupRequestProtocol { name: "range".to_owned(), metadata }],
                ..JoinGroupRequest::default()
            };

            // From version 4 on, the first response would be `MEMBER_ID_REQUIRED`.
            drop(connection.send(&join, 3).unwrap());
            settle(world).await;
        }
    });
}

/// Responses are sent in request order. A completed request holds no memory while it waits for earlier ones.
#[test]
fn responses_queued_behind_a_fetch_do_not_block_other_clients() {
    assert_others_are_not_blocked(async |connection, world| {
        drop(connection.send(&endless_fetch(1), 4).unwrap());
        for _ in 1..WAITING_COUNT {
            drop(connection.send(&large_produce(), 9).unwrap());
            settle(world).await;
        }
    });
}

/// The first group is processed long before the response is complete.
#[test]
fn delete_groups_holds_its_memory_until_it_completes() {
    let world = World::new(1);
    world.limit_time(Duration::from_secs(600));
    let host = world.host(HOST);
    let client = client_of(&world);
    world.block_on(async {
        format(&host).await;
        let node = Node::start(host.boot(), config()).await.unwrap();
        create_flushed_topic(&client).await;

        let partition = TopicPartition::new(TOPIC.to_owned(), PartitionIndex(0));
        let commit = BTreeMap::from([(partition, OffsetCommit::from(Offset(0)))]);
        client.commit_offsets("group", &commit).await.into_iter().for_each(|(_, done)| done.unwrap());

        let connection = client.broker(NodeId(1), Lane::Shared).await.unwrap();
        let others = (0..FRAME_BYTES / 16).map(|number| format!("group-{number:010}"));
        let groups_names = std::iter::once("group".to_owned()).chain(others).collect();
        let free_bytes = || node.view().request_memory_free_bytes;
        let all_free = free_bytes();

        // Deleting the first group takes seconds.
        host.slow_disk(100_000);
        let deleting = connection.send(&DeleteGroupsRequest { groups_names }, 2).unwrap();
        let until = async |is_reached: &dyn Fn() -> bool| {
            while !is_reached() {
                world.sleep(Duration::from_millis(1)).await;
            }
        };
        until(&|| free_bytes() < all_free).await;
        until(&|| free_bytes() == all_free).await;

        let released_at = world.now();
        assert_eq!(deleting.wait().await.unwrap().results[0].error_code, 0);
        let took = world.now().saturating_since(released_at);
        assert!(took < Duration::from_millis(500), "memory was released {took:?} before the response");
    });
}

/// At the limit of in-flight requests the node stops reading, so it would not notice that the client has disconnected.
#[test]
fn a_connection_that_only_waits_is_closed_as_an_idle_one() {
    let world = World::new(1);
    let host = world.host(HOST);
    let client = client_of(&world);
    world.block_on(async {
        format(&host).await;
        start_with(&host, NodeConfig { connection_idle_max: Duration::from_secs(60), ..config() });
        create_flushed_topic(&client).await;
        let connection = client.broker(NodeId(1), Lane::Fetch).await.unwrap();
        let waiting: Vec<_> =
            (0..WAITING_COUNT).map(|_| connection.send(&endless_fetch(1), 4).unwrap()).collect();
        let before = world.now();
        for fetch in waiting {
            assert!(fetch.wait().await.is_err());
        }
        assert!(world.now().saturating_since(before) < Duration::from_secs(70));
    });
}
