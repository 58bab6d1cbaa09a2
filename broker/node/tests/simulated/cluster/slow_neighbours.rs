//! A stalled partition, a large deletion or a paused follower holds up nothing else.

use client::Lane;

use super::*;

const SECOND: Duration = Duration::from_secs(1);

/// Creates a topic and writes to it every second, for longer than a broker's session.
async fn assert_others_go_on(world: &World, client: &Client<SimEnv>) {
    for round in 0..15 {
        let topic = format!("other-{round}");
        let began = world.now();
        create(client, &topic, 3).await;
        write(client, &topic, 0..30).await;
        let took = world.now().saturating_since(began);
        assert!(took < 8 * SECOND, "round {round} took {took:?}");
        assert_eq!(client.refresh().await.unwrap().brokers.len(), NODES.len(), "a broker is fenced");
        world.sleep(SECOND).await;
    }
}

#[test]
fn a_stalled_partition_holds_up_neither_the_controller_nor_a_controlled_shutdown() {
    let (world, hosts) = new_world(1, 300);
    world.block_on(async {
        let (nodes, client) = start_all_into(&world, &hosts).await;
        create(&client, TOPIC, 3).await;
        write(&client, TOPIC, 0..60).await;
        let controller = client.describe_quorum().await.unwrap().leader;
        let led = client
            .topic(TOPIC)
            .await
            .unwrap()
            .partitions
            .iter()
            .position(|it| it.leader == controller)
            .unwrap();
        let position = nodes.lock().unwrap().iter().position(|it| it.view().quorum.is_some()).unwrap();
        let host = &hosts[controller.0 as usize - 1];
        host.stall_log(&format!("{TOPIC}-{led}"));
        crate::dynamic_configs::set(
            &client,
            client::ConfigResource::topic(TOPIC),
            "retention.ms",
            "86400000",
        )
        .await;
        assert_others_go_on(&world, &client).await;

        let node = nodes.lock().unwrap().remove(position);
        let began = world.now();
        assert!(!node.stop().await, "a log that was not closed must be recovered");
        assert!(world.now().saturating_since(began) < 20 * SECOND);
        host.kill();
        host.end_stall();
        write(&client, TOPIC, 60..120).await;
        start(host, controller.0);
        reassign(&world, &client, &TopicPartition::new(TOPIC, PartitionIndex(led as i32)), &[controller.0])
            .await;
        read(&client, TOPIC, 0..120).await;
    });
}

#[test]
fn the_controller_responds_while_its_own_broker_cannot_remove_a_log() {
    let (world, hosts) = new_world(1, 120);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create(&client, TOPIC, 3).await;
        write(&client, TOPIC, 0..60).await;
        let controller = client.describe_quorum().await.unwrap().leader;
        hosts[controller.0 as usize - 1].stall_log(&format!("{TOPIC}-0"));

        let delete = async { client.delete_topics(&[TOPIC.to_owned()]).await.remove(0).1.unwrap() };
        let create_another = async {
            world.sleep(SECOND / 10).await;
            let began = world.now();
            create(&client_of(&world, &NODES), "other", 3).await;
            world.now().saturating_since(began)
        };
        let ((), took) = futures::join!(delete, create_another);
        assert!(took < SECOND / 2, "the creation took {took:?}");
    });
}

#[test]
fn a_slow_deletion_fences_nobody_and_the_next_topic_of_its_name_is_empty() {
    let (world, hosts) = new_world(1, 900);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        let topic = CreateTopic {
            name: TOPIC.to_owned(),
            partition_count: Some(400),
            replication_factor: Some(3),
            ..CreateTopic::default()
        };
        client.create_topics(&[topic], false).await.remove(0).1.unwrap();
        write(&client, TOPIC, 0..2000).await;

        let controller = client.describe_quorum().await.unwrap().leader;
        hosts[controller.0 as usize - 1].slow_disk(30);
        client.delete_topics(&[TOPIC.to_owned()]).await.remove(0).1.unwrap();
        create(&client, TOPIC, 3).await;
        assert_others_go_on(&world, &client).await;

        client.all_topics().await.unwrap();
        write(&client, TOPIC, 0..60).await;
        let expected = (0..PARTITION_COUNT)
            .map(|index| (TopicPartition::new(TOPIC, PartitionIndex(index)), OffsetSpec::Latest))
            .collect();
        let ends = client.list_offsets(&expected, IsolationLevel::ReadUncommitted).await;
        assert_eq!(ends.into_iter().map(|(_, end)| end.unwrap().offset.unwrap().0).sum::<i64>(), 60);
    });
}

#[test]
fn a_group_is_listed_while_its_commit_waits_for_a_paused_follower() {
    let (world, hosts) = new_world(1, 120);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create(&client, TOPIC, 3).await;
        commit(&client, 1).await;
        world.sleep(SECOND).await;

        let list = async |node: i32| {
            let connection = client.broker(NodeId(node), Lane::Fetch).await.unwrap();
            let response =
                connection.request(&wire::ListGroupsRequest::default(), 30 * SECOND).await.unwrap();
            (ErrorCode::from_code(response.error_code), response.groups.len())
        };

        let listed = futures::future::join_all(NODES.map(&list)).await;
        let coordinator = listed.iter().position(|it| *it == (ErrorCode::None, 1)).unwrap();
        let follower = &hosts[(coordinator + 1) % NODES.len()];
        follower.pause();

        let listing = async {
            world.sleep(SECOND / 10).await;
            assert_eq!(list(NODES[coordinator]).await, (ErrorCode::None, 1));
            follower.resume();
        };
        futures::join!(commit(&client, 2), listing);
    });
}

#[test]
fn a_partition_whose_log_is_being_created_is_not_unknown() {
    let (world, hosts) = new_world(1, 120);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        let node = client.describe_quorum().await.unwrap().leader.0 % 3 + 1;
        hosts[node as usize - 1].slow_disk(30);

        let connection = client.broker(NodeId(node), Lane::Fetch).await.unwrap();
        let topic = wire::describe_producers_request::TopicRequest {
            name: TOPIC.into(),
            partition_indexes: vec![0, 1, 2],
        };
        let request = wire::DescribeProducersRequest { topics: vec![topic] };
        let first_known = async {
            loop {
                let response = connection.request(&request, 30 * SECOND).await.unwrap();
                let errors =
                    response.topics[0].partitions.iter().map(|it| ErrorCode::from_code(it.error_code));
                if errors.clone().any(|error| error != ErrorCode::UnknownTopicOrPartition) {
                    return errors.collect::<Vec<_>>();
                }
            }
        };
        let (errors, ()) = futures::join!(first_known, create(&client, TOPIC, 3));
        assert_eq!(errors, [ErrorCode::NotLeaderOrFollower; 3]);
    });
}
