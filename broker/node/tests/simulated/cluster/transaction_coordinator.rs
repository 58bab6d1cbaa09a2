//! The transaction coordinator across failures and timeouts.

use super::transactional_writes::{ID, Target, Writer, summary};
use super::*;

async fn wait_for_state(world: &World, writer: &Writer, state: &str) {
    while !writer.client.describe_transaction(ID).await.is_ok_and(|described| described.state == state) {
        world.sleep(Duration::from_millis(100)).await;
    }
}

#[test]
fn the_next_coordinator_commits_an_open_transaction() {
    for seed in 0..3 {
        let (world, hosts) = new_world(seed, 300);
        world.block_on(async {
            let mut writer = Writer::start(&world, &hosts, &[]).await;
            for index in 0..PARTITION_COUNT {
                assert_eq!(writer.produce(12, index, 0).await, ErrorCode::None);
            }
            hosts[writer.find(Target::TransactionCoordinator).await.unwrap().0 as usize - 1].kill();
            writer.end(5, true).await;
            let (stable, end, aborted) = summary(&writer.read().await);
            assert!(
                stable == end && end >= 2 && aborted.is_empty(),
                "seed {seed}: {stable} {end} {aborted:?}"
            );
        });
    }
}

#[test]
fn the_next_coordinator_writes_the_markers_of_a_prepared_transaction() {
    let (world, hosts) = new_world(5, 600);
    world.block_on(async {
        let mut writer = Writer::start(&world, &hosts, &[]).await;
        let coordinator = writer.find(Target::TransactionCoordinator).await.unwrap().0;
        let leader = coordinator % 3 + 1;
        reassign(&world, &writer.client, &TopicPartition::new(TOPIC, PartitionIndex(0)), &[leader]).await;
        assert_eq!(writer.produce(12, 0, 0).await, ErrorCode::None);

        hosts[leader as usize - 1].kill();
        let observer = Writer { client: writer.client.clone(), ..writer };
        let replace_coordinator = async {
            wait_for_state(&world, &observer, "PrepareCommit").await;
            hosts[coordinator as usize - 1].kill();
            start(&hosts[leader as usize - 1], leader);
            world.sleep(Duration::from_secs(30)).await;
            start(&hosts[coordinator as usize - 1], coordinator);
        };
        futures::join!(writer.end(5, true), replace_coordinator);
        assert_eq!(summary(&writer.read().await), (2, 2, vec![]));
    });
}

#[test]
fn a_transaction_that_times_out_is_aborted_and_its_producer_is_fenced() {
    let (world, hosts) = new_world(6, 120);
    world.block_on(async {
        let mut writer = Writer::start(&world, &hosts, &[]).await;
        writer.init(15_000).await;
        assert_eq!(writer.produce(12, 0, 0).await, ErrorCode::None);
        world.sleep(Duration::from_secs(12)).await;
        assert_eq!(summary(&writer.read().await), (0, 1, vec![]));
        wait_for_state(&world, &writer, "CompleteAbort").await;
        assert_eq!(summary(&writer.read().await), (2, 2, vec![0]));
        assert_eq!(writer.produce(12, 0, 1).await, ErrorCode::InvalidProducerEpoch);
        assert_eq!(writer.produce(12, 1, 0).await, ErrorCode::InvalidProducerEpoch);
    });
}

#[test]
fn a_deleted_topic_does_not_keep_a_transaction_from_completing() {
    let (world, hosts) = new_world(7, 120);
    world.block_on(async {
        let mut writer = Writer::start(&world, &hosts, &[]).await;
        assert_eq!(writer.produce(12, 0, 0).await, ErrorCode::None);
        writer.client.delete_topics(&[TOPIC.to_owned()]).await.remove(0).1.unwrap();
        writer.end(5, true).await;
        assert_eq!(writer.client.describe_transaction(ID).await.unwrap().state, "CompleteCommit");
    });
}

/// Partition 0 cannot commit its markers, because its follower cannot reach the leader. Partition 1 has the same leader.
#[test]
fn markers_that_wait_for_a_partition_do_not_hold_up_other_transactions() {
    let (world, hosts) = new_world(8, 120);
    world.block_on(async {
        for (host, node) in hosts.iter().zip(NODES) {
            format(host, node).await;
            let mut config = config(node);
            let state = &mut config.transactions;
            state.topic_partition_count = 1;
            state.topic_replication_factor = 1;
            state.topic_isr_min = 1;
            start_with(host, config);
        }
        let mut writer = Writer { client: client_of_all(&world, &NODES).await, id: -1, epoch: -1 };
        writer.init(60_000).await;
        let coordinator = writer.find(Target::TransactionCoordinator).await.unwrap();
        let [leader, follower] = [0, 1].map(|step| NodeId((coordinator.0 + step) % 3 + 1));
        let assignments = vec![vec![leader, follower], vec![leader, coordinator]];
        let topic = CreateTopic { name: TOPIC.to_owned(), assignments, ..CreateTopic::default() };
        writer.client.create_topics(&[topic], false).await.remove(0).1.unwrap();
        world.sleep(Duration::from_secs(2)).await;
        world.partition(&hosts[leader.0 as usize - 1], &hosts[follower.0 as usize - 1]);

        let connection = writer.client.broker(coordinator, client::Lane::Shared).await.unwrap();
        for (number, partition) in [0, 0, 0, 0, 1].into_iter().enumerate() {
            let transactional_id = format!("writer-{number}");
            let init = wire::InitProducerIdRequest {
                transactional_id: Some(transactional_id.clone()),
                transaction_timeout_ms: 60_000,
                ..Default::default()
            };

            let wire::InitProducerIdResponse { producer_id, producer_epoch, .. } =
                connection.send(&init, 4).unwrap().wait().await.unwrap();
            let topic = wire::add_partitions_to_txn_request::AddPartitionsToTxnTopic {
                name: TOPIC.to_owned(),
                partitions: vec![partition],
            };
            let add = wire::AddPartitionsToTxnRequest {
                v3_and_below_transactional_id: transactional_id.clone(),
                v3_and_below_producer_id: producer_id,
                v3_and_below_producer_epoch: producer_epoch,
                v3_and_below_topics: vec![topic],
                ..Default::default()
            };
            connection.send(&add, 3).unwrap().wait().await.unwrap();

            let end = wire::EndTxnRequest { transactional_id, producer_id, producer_epoch, committed: true };
            assert_eq!(connection.send(&end, 3).unwrap().wait().await.unwrap().error_code, 0);
            world.sleep(Duration::from_millis(200)).await;
        }
        for (id, state) in [("writer-0", "PrepareCommit"), ("writer-4", "CompleteCommit")] {
            assert_eq!(writer.client.describe_transaction(id).await.unwrap().state, state);
        }
    });
}
