//! Group coordinators on a failing disk.

use std::collections::BTreeMap;
use std::time::Duration;

use client::{Lane, OffsetCommit};
use model::{ErrorCode, NodeId, Offset, PartitionIndex, TopicPartition};
use ottla_node::{Node, NodeConfig};
use sim::{DiskFault, World};
use wire::FindCoordinatorRequest;

use super::{HOST, TOPIC, client_of, config, create_flushed_topic, format};

/// Coordinators share the disk with all other partitions. A disk failure in their log stops the whole node.
#[test]
fn a_disk_failure_in_a_coordinator_log_stops_the_node() {
    let world = World::new(1);
    let host = world.host(HOST);
    world.block_on(async {
        format(&host).await;
        let process = host.start(|env| async move {
            let flushed = [("log.flush.interval.messages".to_owned(), "1".to_owned())];
            let node = Node::start(env, NodeConfig { static_config: flushed.into(), ..config() });
            let reason = node.await.unwrap().failed().await;
            assert!(reason.message.contains("__consumer_offsets"), "{reason}");
        });

        let client = client_of(&world);
        create_flushed_topic(&client).await;
        let partition = TopicPartition::new(TOPIC.to_owned(), PartitionIndex(0));
        let commit = |offset| BTreeMap::from([(partition.clone(), OffsetCommit::from(Offset(offset)))]);
        client.commit_offsets("group", &commit(1)).await.into_iter().for_each(|(_, done)| done.unwrap());

        // Wait until the new logs are flushed, so that only the commit's fsync can fail.
        world.sleep(Duration::from_secs(5)).await;
        host.fail_disk(DiskFault::Sync, 1);

        let second = commit(2);
        let (committed, ()) = futures::join!(client.commit_offsets("group", &second), process.ended());
        assert!(committed.into_iter().all(|(_, done)| done.is_err()));
    });
}

/// A coordinator that cannot read its log because file handles ran out retries the load.
#[test]
fn groups_are_loaded_once_there_is_a_file_handle() {
    // Try every count, so that the test need not know which open belongs to the load and which to opening the log.
    for refused_count in 1..=24 {
        let world = World::new(1);
        let host = world.host(HOST);
        let client = client_of(&world);
        world.block_on(async {
            format(&host).await;
            let node_config = || NodeConfig { offsets_topic_partition_count: 1, ..config() };
            let node = Node::start(host.boot(), node_config()).await.unwrap();
            create_flushed_topic(&client).await;

            let partition = TopicPartition::new(TOPIC.to_owned(), PartitionIndex(0));
            let commit = BTreeMap::from([(partition.clone(), OffsetCommit::from(Offset(7)))]);
            client.commit_offsets("group", &commit).await.into_iter().for_each(|(_, done)| done.unwrap());
            assert!(node.stop().await);

            host.lose_power();
            host.refuse_opens("__consumer_offsets", refused_count);
            let _node = Node::start(host.boot(), node_config()).await.unwrap();
            world.sleep(Duration::from_secs(60)).await;
            assert_eq!(host.refused_opens_left(), 0, "{refused_count}");

            let fetched = client.fetch_offsets("group", None).await.unwrap();
            assert_eq!(fetched[&partition].offset, Offset(7), "{refused_count}");
        });
    }
}

/// The error must not be retriable, or clients would retry forever.
#[test]
fn a_malformed_share_key_is_rejected_with_a_non_retriable_error() {
    let world = World::new(1);
    let host = world.host(HOST);
    let client = client_of(&world);
    world.block_on(async {
        format(&host).await;
        let _node = Node::start(host.boot(), config()).await.unwrap();
        let connection = client.broker(NodeId(1), Lane::Shared).await.unwrap();
        let key_type = 2;
        let single = FindCoordinatorRequest { key: "id".to_owned(), key_type, ..Default::default() };
        let found = connection.send(&single, 3).unwrap().wait().await.unwrap();
        assert_eq!(found.error_code, ErrorCode::InvalidRequest.code());
        assert!(found.error_message.unwrap().contains("GROUP:TOPIC_ID:PARTITION"));

        let batched = FindCoordinatorRequest {
            coordinator_keys: vec!["id".to_owned()],
            key_type,
            ..Default::default()
        };
        let found = connection.send(&batched, 6).unwrap().wait().await.unwrap().coordinators.remove(0);
        assert_eq!(found.error_code, ErrorCode::InvalidRequest.code());
        assert!(found.error_message.unwrap().contains("GROUP:TOPIC_ID:PARTITION"));
    });
}
