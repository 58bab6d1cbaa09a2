//! Coordinator batches that are larger than `max.message.bytes` of their topic.

use client::{Lane, UpgradeType};
use wire::join_group_request::JoinGroupRequestProtocol;
use wire::sync_group_request::SyncGroupRequestAssignment;
use wire::{ConsumerGroupHeartbeatRequest, FindCoordinatorRequest, JoinGroupRequest, SyncGroupRequest};

use super::log_lines::LogLines;
use super::transactional_writes::{Writer, summary};
use super::*;

const GROUP: &str = "group";
/// Less than any batch of a coordinator.
const TINY_LIMIT: [(&str, &str); 1] = [("message.max.bytes", "100")];

async fn coordinator(client: &Client<SimEnv>) -> NodeId {
    // Retries until the coordinator has loaded.
    client.fetch_offsets(GROUP, None).await.unwrap();
    let request = FindCoordinatorRequest { key: GROUP.to_owned(), ..Default::default() };
    NodeId(client.any_broker().await.unwrap().send(&request, 3).unwrap().wait().await.unwrap().node_id)
}

async fn send<R: wire::Request>(client: &Client<SimEnv>, request: &R, version: i16) -> R::Response {
    let connection = client.broker(coordinator(client).await, Lane::Shared).await.unwrap();
    connection.request_at(request, version, Duration::from_secs(20)).await.unwrap()
}

/// Makes the only member of a classic group store an assignment of this size.
async fn sync_alone(client: &Client<SimEnv>, size_bytes: usize) -> ErrorCode {
    let join = JoinGroupRequest {
        group_id: GROUP.to_owned(),
        session_timeout_ms: 300_000,
        rebalance_timeout_ms: 300_000,
        protocol_type: "connect".to_owned(),
        protocols: vec![JoinGroupRequestProtocol { name: "default".to_owned(), ..Default::default() }],
        ..Default::default()
    };

    let joined = send(client, &join, 3).await;
    let assignment = SyncGroupRequestAssignment {
        member_id: joined.member_id.clone(),
        assignment: vec![7; size_bytes].into(),
    };
    let sync = SyncGroupRequest {
        group_id: GROUP.to_owned(),
        generation_id: joined.generation_id,
        member_id: joined.member_id,
        assignments: vec![assignment],
        ..Default::default()
    };
    ErrorCode::from_code(send(client, &sync, 2).await.error_code)
}

/// Kills the group's coordinator, and returns the state and member count that the next one has loaded.
async fn fail_over(client: &Client<SimEnv>, hosts: &[Host; 3]) -> (String, usize) {
    hosts[coordinator(client).await.0 as usize - 1].kill();
    let group = client.describe_groups(&[GROUP.to_owned()]).await.remove(0).1.unwrap();
    (group.state, group.members.len())
}

#[test]
fn a_consumer_group_is_assigned_beyond_the_limit() {
    let (world, hosts) = new_world(1, 120);
    world.block_on(async {
        let client = Writer::start(&world, &hosts, &TINY_LIMIT).await.client;
        client
            .update_features(&[("group.version".to_owned(), (1, UpgradeType::Upgrade))].into())
            .await
            .unwrap();
        world.sleep(Duration::from_secs(1)).await;

        let join = ConsumerGroupHeartbeatRequest {
            group_id: GROUP.to_owned(),
            member_id: "member".to_owned(),
            rebalance_timeout_ms: 60_000,
            // A job resolves it, and no request waits for the job's records.
            subscribed_topic_regex: Some(TOPIC.to_owned()),
            topic_partitions: Some(Vec::new()),
            ..Default::default()
        };

        let member_epoch = send(&client, &join, 1).await.member_epoch;
        world.sleep(Duration::from_secs(2)).await;
        let assigned = send(&client, &ConsumerGroupHeartbeatRequest { member_epoch, ..join }, 1).await;
        assert_eq!(
            assigned.assignment.unwrap().topic_partitions[0].partitions.len(),
            PARTITION_COUNT as usize
        );
        assert_eq!(fail_over(&client, &hosts).await, ("Stable".to_owned(), 1));
    });
}

#[test]
fn a_classic_group_is_stored_beyond_the_limit() {
    let (world, hosts) = new_world(2, 120);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        assert_eq!(sync_alone(&client, 3 << 20).await, ErrorCode::None);
        assert_eq!(fail_over(&client, &hosts).await, ("Stable".to_owned(), 1));
    });
}

#[test]
fn a_transaction_ends_beyond_the_limit() {
    let (world, hosts) = new_world(3, 120);
    world.block_on(async {
        let mut writer = Writer::start(&world, &hosts, &TINY_LIMIT).await;
        writer.add_partition(0).await;
        writer.end(5, true).await;
        assert_eq!(summary(&writer.read().await), (1, 1, vec![]));
    });
}

#[test]
fn a_batch_that_is_too_large_gets_an_error_and_a_warning() {
    let (log, _guard) = LogLines::capture("ottla_node::coordinators::runtime::batch");
    let (world, hosts) = new_world(4, 120);
    world.block_on(async {
        let client = Writer::start(&world, &hosts, &TINY_LIMIT).await.client;
        let offsets = [(TopicPartition::new(TOPIC, PartitionIndex(0)), OffsetCommit::from(Offset(1)))].into();
        for _ in 0..2 {
            let refused = client.commit_offsets("committer", &offsets).await.remove(0).1.unwrap_err();
            assert_eq!(refused.code(), Some(ErrorCode::InvalidCommitOffsetSize));
        }

        assert_eq!(sync_alone(&client, 17 << 20).await, ErrorCode::UnknownServerError);
        let lines = log.take();
        assert_eq!(lines.len(), 2, "{lines:?}");

        for (line, key) in lines.iter().zip(["committer", GROUP]) {
            assert!(line.starts_with("WARN") && line.contains("raise max.message.bytes"), "{line}");
            assert!(line.contains(&format!("key={key:?}")), "{line}");
        }
    });
}
