//! Committed offsets when the group coordinator is partitioned from other nodes.

use client::Lane;
use wire::create_topics_request::CreatableTopic;
use wire::delete_topics_request::DeleteTopicState;
use wire::{CreateTopicsRequest, DeleteTopicsRequest, OffsetFetchRequest};

use super::*;

const LIMIT: Duration = Duration::from_secs(10);

/// The zero-based index of the node that coordinates `group`. Requires an earlier offset commit.
async fn coordinator_of(client: &Client<SimEnv>, group: &str) -> usize {
    let metadata = client.all_topics().await.unwrap();
    let partitions = &metadata.topics["__consumer_offsets"].partitions;
    let index = model::group_partition(group, partitions.len() as i32);
    partitions[index.0 as usize].leader.0 as usize - 1
}

/// Goal: a partitioned coordinator does not return unreplicated offsets, which its successor would not have.
#[test]
fn offsets_are_returned_only_once_replicated() {
    let (world, hosts) = new_world(0, 120);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create(&client, TOPIC, 3).await;
        commit(&client, 1).await;

        let coordinator = coordinator_of(&client, "group").await;
        // The lagging replicas stay in the ISR for a while, so the commit stays pending.
        for other in (0..hosts.len()).filter(|other| *other != coordinator) {
            world.partition(&hosts[coordinator], &hosts[other]);
        }

        let timeout = Duration::from_millis(200);
        let config = ClientConfig {
            bootstrap: vec![format!("{}:9092", hosts[coordinator].name())],
            deadline: timeout,
            request_timeout: timeout,
            retry_backoff_min: timeout,
            ..ClientConfig::default()
        };

        let impatient = Client::new(world.host("client").boot(), config).unwrap();
        let offsets = [(TopicPartition::new(TOPIC, PartitionIndex(0)), OffsetCommit::from(Offset(2)))].into();
        let committed = impatient.commit_offsets("group", &offsets).await;
        assert!(committed.into_iter().all(|(_, committed)| committed.is_err()));

        let fetched = client.fetch_offsets("group", None).await.unwrap();
        assert_eq!(fetched.into_values().map(|commit| commit.offset).collect::<Vec<_>>(), [Offset(1)]);
    });
}

/// Goal: a commit for a just recreated topic is kept, even if the coordinator's metadata still has the deleted topic of
/// that name.
#[test]
fn a_commit_for_a_recreated_topic_is_kept() {
    let (world, hosts) = new_world(0, 120);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create(&client, TOPIC, 3).await;
        commit(&client, 1).await;
        let controller = client.describe_quorum().await.unwrap().leader.0 as usize - 1;
        let mut groups = (0..).map(|number| format!("group-{number}"));
        let group = loop {
            let group = groups.next().unwrap();
            if coordinator_of(&client, &group).await != controller {
                break group;
            }
        };
        let coordinator = coordinator_of(&client, &group).await;
        let partition = TopicPartition::new(TOPIC, PartitionIndex(0));
        let commit = async |topic_id| {
            let commit = OffsetCommit { topic_id, ..OffsetCommit::from(Offset(7)) };
            let committed = client.commit_offsets(&group, &[(partition.clone(), commit)].into()).await;
            committed.into_iter().for_each(|(_, committed)| committed.unwrap());
        };
        commit(Uuid::ZERO).await;

        // Send directly to the active controller: another node might forward the deletion a second time later.
        let active = client.broker(NodeId(controller as i32 + 1), Lane::Shared).await.unwrap();
        world.partition(&hosts[coordinator], &hosts[controller]);
        let topics = vec![DeleteTopicState { name: Some(TOPIC.to_owned()), ..Default::default() }];
        let delete = DeleteTopicsRequest { topics, timeout_ms: 1000, ..Default::default() };
        assert_eq!(active.request(&delete, LIMIT).await.unwrap().responses[0].error_code, 0);
        let topic = CreatableTopic {
            name: TOPIC.to_owned(),
            num_partitions: 1,
            replication_factor: 3,
            ..Default::default()
        };
        let create = CreateTopicsRequest { topics: vec![topic], timeout_ms: 1000, validate_only: false };
        let id = active.request(&create, LIMIT).await.unwrap().topics[0].topic_id;
        let healed = async {
            world.sleep(Duration::from_millis(500)).await;
            world.heal();
        };
        futures::join!(commit(id), healed);
        world.sleep(Duration::from_secs(5)).await;
        let fetched = client.fetch_offsets(&group, None).await.unwrap();
        assert_eq!(fetched[&partition].offset, Offset(7));
    });
}

#[test]
fn a_coordinator_knows_the_ends_of_the_partitions_that_others_lead() {
    let (world, hosts) = new_world(1, 120);
    world.block_on(async {
        let (nodes, client) = start_all_into(&world, &hosts).await;
        create(&client, TOPIC, 1).await;
        write(&client, TOPIC, 0..60).await;

        let start =
            |index| (TopicPartition::new(TOPIC, PartitionIndex(index)), OffsetCommit::from(Offset(0)));
        client.commit_offsets("group", &(0..PARTITION_COUNT).map(start).collect()).await;

        let mut lags = Vec::new();
        for index in 0..NODES.len() {
            let positions = nodes.lock().unwrap()[index].group_positions();
            let positions = positions.await.unwrap();
            let view = nodes.lock().unwrap()[index].view();
            let led = view.partitions.iter().filter(|it| it.topic_partition.topic == TOPIC);
            let ends = led.map(|it| it.high_watermark.0).chain(positions.remote_ends.into_values());
            lags.extend(positions.groups.first().map(|_| ends.sum::<i64>()));
        }
        assert_eq!(lags, [60]);
    });
}

/// Isolates the coordinator of `group`, and returns the offsets that its successor has loaded.
async fn offsets_after_failover(world: &World, coordinator: i32) -> Vec<Offset> {
    let others = isolate(world, coordinator);
    world.sleep(Duration::from_secs(20)).await;

    let fetched = client_of(world, &others).fetch_offsets("group", None).await.unwrap();
    fetched.into_values().map(|commit| commit.offset).collect()
}

#[test]
fn the_next_coordinator_loads_a_commit_above_its_high_watermark() {
    let (world, hosts) = new_world(0, 120);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create(&client, TOPIC, 3).await;
        commit(&client, 1).await;
        let coordinator = NODES[coordinator_of(&client, "group").await];

        // The client gets its acknowledgement long before the followers would get the new high watermark.
        for (index, host) in hosts.iter().enumerate() {
            host.set_distance(&hosts[(index + 1) % hosts.len()], Duration::from_millis(50));
        }
        commit(&client, 2).await;

        assert_eq!(offsets_after_failover(&world, coordinator).await, [Offset(2)]);
    });
}

#[test]
fn a_former_coordinator_returns_no_offsets() {
    let (world, hosts) = new_world(0, 120);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create(&client, TOPIC, 3).await;
        commit(&client, 1).await;

        let former = NODES[coordinator_of(&client, "group").await];
        assert_eq!(offsets_after_failover(&world, former).await, [Offset(1)]);
        world.heal();
        world.sleep(Duration::from_secs(10)).await;

        let request = OffsetFetchRequest { group_id: "group".to_owned(), topics: None, ..Default::default() };
        let connection = client.broker(NodeId(former), Lane::Shared).await.unwrap();
        let response = connection.request_at(&request, 7, LIMIT).await.unwrap();
        assert_eq!(ErrorCode::from_code(response.error_code), ErrorCode::NotCoordinator);
    });
}
