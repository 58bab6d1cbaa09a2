//! The last requests of a client that closes its connection without waiting for their responses.

use std::time::Duration;

use client::Client;
use model::{ErrorCode, Offset, PartitionIndex, TopicPartition};
use ottla_node::{Node, NodeConfig};
use sim::{SimEnv, World};
use wire::join_group_request::JoinGroupRequestProtocol;
use wire::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use wire::{
    ConsumerGroupHeartbeatRequest, HeartbeatRequest, JoinGroupRequest, LeaveGroupRequest, OffsetCommitRequest,
};

use super::consumer_groups::{enable, heartbeat};
use super::socket::{Socket, frame_of};
use super::{HOST, TOPIC, client_of, config, create_flushed_topic, format};

const GROUP: &str = "group";

/// Runs `test` against a node that has one coordinator for all groups.
fn with_coordinator(test: impl AsyncFnOnce(&World, &Client<SimEnv>)) {
    let world = World::new(1);
    let host = world.host(HOST);
    let client = client_of(&world);
    world.block_on(async {
        format(&host).await;
        let node_config = NodeConfig { offsets_topic_partition_count: 1, ..config() };
        let _node = Node::start(host.boot(), node_config).await.unwrap();
        create_flushed_topic(&client).await;
        enable(&client).await;

        // A write then takes longer than the end of the stream needs to arrive.
        host.slow_disk(100);
        test(&world, &client).await;
    });
}

fn commit_frame(group: &str, committed_offset: i64) -> Vec<u8> {
    let partitions = vec![OffsetCommitRequestPartition { committed_offset, ..Default::default() }];
    let request = OffsetCommitRequest {
        group_id: group.to_owned(),
        generation_id_or_member_epoch: -1,
        topics: vec![OffsetCommitRequestTopic { name: TOPIC.to_owned(), partitions, ..Default::default() }],
        ..Default::default()
    };
    frame_of(&request, 8)
}

/// Sends `last` behind commits that keep the coordinator busy, and closes the connection.
async fn send_and_close(world: &World, client: &Client<SimEnv>, last: Vec<u8>) {
    let mut socket = Socket::connect(client.env(), HOST, 9092).await;
    let frames = [commit_frame("busy", 1), commit_frame("busy", 2), last];
    socket.send(frames.concat()).await.unwrap();
    drop(socket);
    world.sleep(Duration::from_secs(1)).await;
}

#[test]
fn the_last_commit_is_stored() {
    with_coordinator(async |world, client| {
        send_and_close(world, client, commit_frame(GROUP, 7)).await;

        let fetched = client.fetch_offsets(GROUP, None).await.unwrap();
        let partition = TopicPartition::new(TOPIC.to_owned(), PartitionIndex(0));
        assert_eq!(fetched.get(&partition).map(|committed| committed.offset), Some(Offset(7)));
    });
}

#[test]
fn a_classic_member_leaves() {
    with_coordinator(async |world, client| {
        let mut socket = Socket::connect(client.env(), HOST, 9092).await;
        let join = JoinGroupRequest {
            group_id: GROUP.to_owned(),
            session_timeout_ms: 45_000,
            rebalance_timeout_ms: 45_000,
            protocol_type: "test".to_owned(),
            protocols: vec![JoinGroupRequestProtocol { name: "any".to_owned(), ..Default::default() }],
            ..Default::default()
        };
        let joined = socket.request(&join, 3).await.unwrap();
        assert_eq!(joined.error_code, 0);

        let leave = LeaveGroupRequest {
            group_id: GROUP.to_owned(),
            member_id: joined.member_id.clone(),
            ..Default::default()
        };
        send_and_close(world, client, frame_of(&leave, 2)).await;

        let heartbeat = HeartbeatRequest {
            group_id: GROUP.to_owned(),
            member_id: joined.member_id,
            generation_id: joined.generation_id,
            ..Default::default()
        };
        let response = socket.request(&heartbeat, 2).await.unwrap();
        assert_eq!(ErrorCode::from_code(response.error_code), ErrorCode::UnknownMemberId);
    });
}

#[test]
fn a_member_of_a_consumer_group_leaves() {
    with_coordinator(async |world, client| {
        let joined = heartbeat(client, "member", 0).await;
        assert_eq!(joined.error_code, 0);

        let leave = ConsumerGroupHeartbeatRequest {
            group_id: GROUP.to_owned(),
            member_id: "member".to_owned(),
            member_epoch: -1,
            ..Default::default()
        };
        send_and_close(world, client, frame_of(&leave, 1)).await;

        let response = heartbeat(client, "member", joined.member_epoch).await;
        assert_eq!(ErrorCode::from_code(response.error_code), ErrorCode::UnknownMemberId);
    });
}
