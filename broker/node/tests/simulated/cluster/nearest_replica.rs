//! Consumers read from a replica in their own rack (KIP-392).

use client::Lane;
use wire::fetch_request::{FetchPartition, FetchTopic};
use wire::fetch_response::PartitionData;
use wire::{FetchRequest, Records};

use super::*;

/// Each node in a rack of its own.
async fn start_in_racks(world: &World, hosts: &[Host; 3]) -> Client<SimEnv> {
    for (host, node) in hosts.iter().zip(NODES) {
        format(host, node).await;
        let rack = Some(format!("rack-{node}"));
        start_with(host, NodeConfig { rack, has_rack_aware_replica_selector: true, ..config(node) });
    }
    client_of_all(world, &NODES).await
}

/// Fetches the first partition from `node` as a consumer in this rack.
async fn fetch(client: &Client<SimEnv>, node: NodeId, rack: i32, offset: i64) -> PartitionData {
    let topic = client.topic(TOPIC).await.unwrap();
    let partition = FetchPartition {
        fetch_offset: offset,
        current_leader_epoch: topic.partitions[0].leader_epoch.0,
        partition_max_bytes: 1 << 20,
        ..FetchPartition::default()
    };

    let topic = FetchTopic { topic_id: topic.id, partitions: vec![partition], ..FetchTopic::default() };
    let request = FetchRequest {
        rack_id: format!("rack-{rack}"),
        topics: vec![topic],
        max_bytes: 1 << 20,
        max_wait_ms: 5000,
        min_bytes: 1,
        ..FetchRequest::default()
    };
    let connection = client.broker(node, Lane::Fetch).await.unwrap();
    let mut response = connection.request(&request, Duration::from_secs(10)).await.unwrap();
    response.responses.remove(0).partitions.remove(0)
}

fn has_records(response: &PartitionData) -> bool {
    matches!(&response.records, Some(Records::Bytes(bytes)) if !bytes.is_empty())
}

/// Goal: the leader redirects a consumer to an in-sync follower in its rack, which returns committed records.
#[test]
fn a_consumer_reads_in_its_rack() {
    let (world, hosts) = new_world(1, 120);
    world.block_on(async {
        let client = start_in_racks(&world, &hosts).await;
        create(&client, TOPIC, 3).await;
        write(&client, TOPIC, 0..60).await;
        let leader = client.topic(TOPIC).await.unwrap().partitions[0].leader;
        let near = NODES.into_iter().find(|node| NodeId(*node) != leader).unwrap();

        let sent_at = world.now();
        let redirected = fetch(&client, leader, near, 0).await;
        assert_eq!((redirected.error_code, redirected.preferred_read_replica), (0, near));
        assert!(!has_records(&redirected));
        assert!(world.now().saturating_since(sent_at) < Duration::from_secs(1), "the redirect must not wait");
        let fetched = fetch(&client, NodeId(near), near, 0).await;
        assert_eq!((fetched.error_code, fetched.preferred_read_replica), (0, -1));
        assert!(has_records(&fetched));
        // The leader returns records itself for its own rack, and for a rack without a replica.
        for rack in [leader.0, 9] {
            let fetched = fetch(&client, leader, rack, 0).await;
            assert_eq!((fetched.preferred_read_replica, has_records(&fetched)), (-1, true));
        }
        // A stopped follower soon leaves the ISR.
        hosts[near as usize - 1].kill();
        while !has_records(&fetch(&client, leader, near, 0).await) {
            world.sleep(Duration::from_millis(500)).await;
        }
    });
}

/// Goal: a fetch that waits at a follower returns new records as soon as they are committed.
#[test]
fn a_consumer_waits_at_a_follower() {
    let (world, hosts) = new_world(2, 120);
    world.block_on(async {
        let client = start_in_racks(&world, &hosts).await;
        create(&client, TOPIC, 3).await;
        write(&client, TOPIC, 0..60).await;

        let leader = client.topic(TOPIC).await.unwrap().partitions[0].leader;
        let near = NODES.into_iter().find(|node| NodeId(*node) != leader).unwrap();
        let end = fetch(&client, leader, leader.0, 0).await.high_watermark;
        let writing = async {
            world.sleep(Duration::from_secs(1)).await;
            write(&client, TOPIC, 60..120).await;
            world.now()
        };
        let (fetched, acknowledged_at) = futures::join!(fetch(&client, NodeId(near), near, end), writing);
        assert!(has_records(&fetched), "{fetched:?}");

        let delay = world.now().saturating_since(acknowledged_at);
        assert!(delay < Duration::from_millis(50), "{delay:?}");
    });
}
