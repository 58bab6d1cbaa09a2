//! The consumer group protocol on a node: its feature, its jobs, its configs and its log.

use std::path::Path;
use std::time::Duration;

use client::{Client, Lane};
use model::{ErrorCode, NodeId};
use ottla_node::{Node, NodeConfig};
use sim::{SimEnv, World};
use storage::OffsetCheckpoint;
use wire::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use wire::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use wire::update_features_request::FeatureUpdateKey;
use wire::{
    ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse, IncrementalAlterConfigsRequest,
    OffsetCommitRequest, UpdateFeaturesRequest,
};

use super::{DIR, HOST, TOPIC, client_of, config, create_flushed_topic, format};

const TOPIC_RESOURCE: i8 = 2;
const GROUP_RESOURCE: i8 = 32;

pub(crate) async fn heartbeat(
    client: &Client<SimEnv>,
    member_id: &str,
    member_epoch: i32,
) -> ConsumerGroupHeartbeatResponse {
    let request = ConsumerGroupHeartbeatRequest {
        group_id: "group".to_owned(),
        member_id: member_id.to_owned(),
        member_epoch,
        rebalance_timeout_ms: 60_000,
        subscribed_topic_regex: Some(format!("{TOPIC}.*")),
        topic_partitions: Some(Vec::new()),
        ..Default::default()
    };
    let connection = client.broker(NodeId(1), Lane::Shared).await.unwrap();
    connection.send(&request, 1).unwrap().wait().await.unwrap()
}

/// Raises `group.version`, and creates the offsets topic.
pub(crate) async fn enable(client: &Client<SimEnv>) {
    let update =
        FeatureUpdateKey { feature: "group.version".to_owned(), max_version_level: 1, ..Default::default() };
    let raise = UpdateFeaturesRequest { feature_updates: vec![update], ..Default::default() };
    let connection = client.broker(NodeId(1), Lane::Shared).await.unwrap();
    assert_eq!(connection.send(&raise, 2).unwrap().wait().await.unwrap().error_code, 0);
    client.fetch_offsets("group", None).await.unwrap();
}

async fn set_configs(client: &Client<SimEnv>, resource_type: i8, name: &str, configs: &[(&str, &str)]) {
    let configs = configs.iter().map(|&(name, value)| AlterableConfig {
        name: name.to_owned(),
        config_operation: 0,
        value: Some(value.to_owned()),
    });
    let resource =
        AlterConfigsResource { resource_type, resource_name: name.to_owned(), configs: configs.collect() };
    let request = IncrementalAlterConfigsRequest { resources: vec![resource], validate_only: false };
    let connection = client.broker(NodeId(1), Lane::Shared).await.unwrap();
    let response = connection.send(&request, 1).unwrap().wait().await.unwrap();
    assert_eq!(response.responses[0].error_code, 0, "{response:?}");
}

async fn commit(client: &Client<SimEnv>, member_epoch: i32, committed_offset: i64) -> ErrorCode {
    let partitions = vec![OffsetCommitRequestPartition { committed_offset, ..Default::default() }];
    let request = OffsetCommitRequest {
        group_id: "group".to_owned(),
        member_id: "member".to_owned(),
        generation_id_or_member_epoch: member_epoch,
        topics: vec![OffsetCommitRequestTopic { name: TOPIC.to_owned(), partitions, ..Default::default() }],
        ..Default::default()
    };
    let connection = client.broker(NodeId(1), Lane::Shared).await.unwrap();
    let response = connection.send(&request, 9).unwrap().wait().await.unwrap();
    ErrorCode::from_code(response.topics[0].partitions[0].error_code)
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
        let refused = heartbeat(&client, "member", 0).await;
        assert_eq!(refused.error_code, ErrorCode::UnsupportedVersion.code());
        assert!(refused.error_message.unwrap().contains("group.version"));

        enable(&client).await;
        let joined = heartbeat(&client, "member", 0).await;
        assert_eq!((joined.error_code, joined.assignment.unwrap().topic_partitions.len()), (0, 0));
        world.sleep(Duration::from_secs(1)).await;
        let assigned = heartbeat(&client, "member", joined.member_epoch).await;
        assert_eq!(assigned.assignment.as_ref().unwrap().topic_partitions[0].partitions, [0]);

        assert!(node.stop().await);
        host.lose_power();
        let _node = Node::start(host.boot(), config()).await.unwrap();
        let client = client_of(&world);
        let group = client.describe_groups(&["group".to_owned()]).await.remove(0).1.unwrap();
        assert_eq!((group.kind, group.state.as_str(), group.members.len()), ("Consumer", "Stable", 1));
        assert_eq!(heartbeat(&client, "member", assigned.member_epoch).await, assigned);
        world.sleep(Duration::from_secs(46)).await;
        let expired = heartbeat(&client, "member", assigned.member_epoch).await;
        assert_eq!(expired.error_code, ErrorCode::UnknownMemberId.code());
    });
}

#[test]
fn a_group_is_loaded_from_a_compacted_log() {
    let world = World::new(1);
    let host = world.host(HOST);
    let config = || NodeConfig { offsets_topic_partition_count: 1, ..config() };
    world.block_on(async {
        format(&host).await;
        let env = host.boot();
        let node = Node::start(env.clone(), config()).await.unwrap();
        let client = client_of(&world);
        create_flushed_topic(&client).await;
        enable(&client).await;
        let eager =
            [("segment.ms", "1"), ("min.cleanable.dirty.ratio", "0.01"), ("delete.retention.ms", "1")];
        set_configs(&client, TOPIC_RESOURCE, "__consumer_offsets", &eager).await;
        let own = [("consumer.heartbeat.interval.ms", "7000"), ("consumer.session.timeout.ms", "55000")];
        set_configs(&client, GROUP_RESOURCE, "group", &own).await;

        let mut last = heartbeat(&client, "member", 0).await;
        world.sleep(Duration::from_secs(2)).await;
        let first_epoch = heartbeat(&client, "member", last.member_epoch).await.member_epoch;
        last.member_epoch = first_epoch;
        for round in 0..20 {
            let visitor = format!("visitor-{round}");
            assert_eq!(heartbeat(&client, &visitor, 0).await.error_code, 0);
            assert_eq!(heartbeat(&client, &visitor, -1).await.error_code, 0);
            world.sleep(Duration::from_secs(3)).await;
            last = heartbeat(&client, "member", last.member_epoch).await;
            assert_eq!(commit(&client, last.member_epoch, round).await, ErrorCode::None);
        }
        assert_eq!(last.heartbeat_interval_ms, 7_000);
        let cleaned = OffsetCheckpoint::Cleaner.read(&env, Path::new(DIR)).await.unwrap();
        assert!(cleaned.values().any(|offset| offset.0 > 100), "{cleaned:?}");

        assert!(node.stop().await);
        let node = Node::start(host.boot(), config()).await.unwrap();
        let client = client_of(&world);
        let committed = client.fetch_offsets("group", None).await.unwrap();
        assert_eq!(committed.values().map(|commit| commit.offset.0).collect::<Vec<_>>(), [19]);
        assert_eq!(heartbeat(&client, "member", last.member_epoch).await, last);
        assert_eq!(
            commit(&client, first_epoch, 20).await,
            ErrorCode::None,
            "it has held the partition since"
        );
        assert_eq!(commit(&client, first_epoch - 1, 21).await, ErrorCode::StaleMemberEpoch);

        // The metrics see the group, whose member lasts for the group's own session timeout.
        for (seconds, member_count) in [(50, 1), (10, 0)] {
            world.sleep(Duration::from_secs(seconds)).await;
            let view = node.group_positions().await.unwrap().groups.remove(0);
            assert_eq!((view.member_count, view.offsets), (member_count, vec![(TOPIC.into(), 0, 20)]));
        }
    });
}
