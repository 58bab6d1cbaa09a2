//! The consumer group protocol on a node: its feature, its jobs and its log.

use std::time::Duration;

use client::{Client, Lane};
use model::{ErrorCode, NodeId};
use ottla_node::Node;
use sim::{SimEnv, World};
use wire::update_features_request::FeatureUpdateKey;
use wire::{ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse, UpdateFeaturesRequest};

use super::{HOST, TOPIC, client_of, config, create_flushed_topic, format};

async fn heartbeat(client: &Client<SimEnv>, member_epoch: i32) -> ConsumerGroupHeartbeatResponse {
    let request = ConsumerGroupHeartbeatRequest {
        group_id: "group".to_owned(),
        member_id: "member".to_owned(),
        member_epoch,
        rebalance_timeout_ms: 60_000,
        subscribed_topic_regex: Some(format!("{TOPIC}.*")),
        topic_partitions: Some(Vec::new()),
        ..Default::default()
    };
    let connection = client.broker(NodeId(1), Lane::Shared).await.unwrap();
    connection.send(&request, 1).unwrap().wait().await.unwrap()
}

#[test]
fn a_member_needs_the_feature_and_keeps_its_assignment_across_a_restart() {
    let world = World::new(1);
    let host = world.host(HOST);
    world.block_on(async {
        format(&host).await;
        let node = Node::start(host.boot(), config()).await.unwrap();
        let client = client_of(&world);
        create_flushed_topic(&client).await;
        let refused = heartbeat(&client, 0).await;
        assert_eq!(refused.error_code, ErrorCode::UnsupportedVersion.code());
        assert!(refused.error_message.unwrap().contains("group.version"));

        let update = FeatureUpdateKey {
            feature: "group.version".to_owned(),
            max_version_level: 1,
            ..Default::default()
        };
        let raise = UpdateFeaturesRequest { feature_updates: vec![update], ..Default::default() };
        let connection = client.broker(NodeId(1), Lane::Shared).await.unwrap();
        assert_eq!(connection.send(&raise, 2).unwrap().wait().await.unwrap().error_code, 0);
        // This creates the offsets topic.
        client.fetch_offsets("group", None).await.unwrap();
        let joined = heartbeat(&client, 0).await;
        assert_eq!((joined.error_code, joined.assignment.unwrap().topic_partitions.len()), (0, 0));
        world.sleep(Duration::from_secs(1)).await;
        let assigned = heartbeat(&client, joined.member_epoch).await;
        assert_eq!(assigned.assignment.as_ref().unwrap().topic_partitions[0].partitions, [0]);

        assert!(node.stop().await);
        host.lose_power();
        let _node = Node::start(host.boot(), config()).await.unwrap();
        let client = client_of(&world);
        let group = client.describe_groups(&["group".to_owned()]).await.remove(0).1.unwrap();
        assert_eq!((group.kind, group.state.as_str(), group.members.len()), ("Consumer", "Stable", 1));
        assert_eq!(heartbeat(&client, assigned.member_epoch).await, assigned);
        world.sleep(Duration::from_secs(46)).await;
        assert_eq!(
            heartbeat(&client, assigned.member_epoch).await.error_code,
            ErrorCode::UnknownMemberId.code()
        );
    });
}
