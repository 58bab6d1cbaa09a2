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
