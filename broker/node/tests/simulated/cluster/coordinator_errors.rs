//! The errors of the broker that is a group's coordinator, while it cannot serve the group.

use client::Lane;
use wire::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use wire::{DescribeGroupsRequest, FindCoordinatorRequest, OffsetCommitRequest, OffsetFetchRequest};

use super::*;

const LIMIT: Duration = Duration::from_secs(20);

async fn send<R: wire::Request>(
    client: &Client<SimEnv>,
    node: i32,
    request: &R,
    version: i16,
) -> R::Response {
    let connection = client.broker(NodeId(node), Lane::Shared).await.unwrap();
    connection.request_at(request, version, LIMIT).await.unwrap()
}

async fn find(client: &Client<SimEnv>, node: i32) -> Option<i32> {
    let request = FindCoordinatorRequest { key: "group".to_owned(), ..Default::default() };
    let found = send(client, node, &request, 3).await;
    (found.error_code == 0).then_some(found.node_id)
}

async fn commit_at(client: &Client<SimEnv>, node: i32) -> ErrorCode {
    let partitions = vec![OffsetCommitRequestPartition::default()];
    let topics = vec![OffsetCommitRequestTopic { name: TOPIC.to_owned(), partitions, ..Default::default() }];
    let request = OffsetCommitRequest { group_id: "group".to_owned(), topics, ..Default::default() };
    ErrorCode::from_code(send(client, node, &request, 8).await.topics[0].partitions[0].error_code)
}

#[test]
fn the_coordinator_that_was_just_named_does_not_deny_it() {
    for seed in 0..12 {
        let (world, hosts) = new_world(seed, 120);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            create(&client, TOPIC, 3).await;
            hosts.iter().for_each(|host| host.slow_disk(5));

            let commit_first = async |node| {
                let coordinator = loop {
                    if let Some(coordinator) = find(&client, node).await {
                        break coordinator;
                    }
                };
                commit_at(&client, coordinator).await
            };
            for error in futures::future::join_all(NODES.map(commit_first)).await {
                let expected = [ErrorCode::None, ErrorCode::CoordinatorLoadInProgress];
                assert!(expected.contains(&error), "seed {seed}: {error}");
            }

            let other = find(&client, 1).await.unwrap() % 3 + 1;
            assert_eq!(commit_at(&client, other).await, ErrorCode::NotCoordinator);
        });
    }
}

#[test]
fn a_commit_that_times_out_on_a_follower_gets_coordinator_not_available() {
    let (world, hosts) = new_world(0, 120);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create(&client, TOPIC, 3).await;
        commit(&client, 1).await;
        let controller = client.describe_quorum().await.unwrap().leader.0;
        let coordinator = controller % 3 + 1;
        let follower = (controller + 1) % 3 + 1;
        let partition = TopicPartition::new("__consumer_offsets", model::group_partition("group", 50));
        reassign(&world, &client, &partition, &[coordinator]).await;
        reassign(&world, &client, &partition, &[coordinator, follower]).await;
        world.sleep(Duration::from_secs(3)).await;
        commit(&client, 2).await;
        // Both brokers still reach the controller, so the follower stays in the ISR until it has lagged for 30 seconds.
        world.partition(&hosts[coordinator as usize - 1], &hosts[follower as usize - 1]);
        assert_eq!(commit_at(&client, coordinator).await, ErrorCode::CoordinatorNotAvailable);

        let describe = DescribeGroupsRequest { groups: vec!["group".to_owned()], ..Default::default() };
        let described = send(&client, coordinator, &describe, 5).await;
        assert_eq!(described.groups[0].error_code, ErrorCode::CoordinatorNotAvailable.code());
        // Kafka makes this exception for older consumers.
        let fetch = OffsetFetchRequest { group_id: "group".to_owned(), topics: None, ..Default::default() };
        assert_eq!(send(&client, coordinator, &fetch, 7).await.error_code, ErrorCode::NotCoordinator.code());
    });
}
